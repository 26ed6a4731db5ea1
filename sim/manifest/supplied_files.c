/* The files of a pod that the cluster supplies: its service account, and the certificates that a
 * Job or cert-manager would issue. */
#include <ctype.h>

#include "base/text.h"
#include "reading.h"

#define ACCOUNT_PATH "/var/run/secrets/kubernetes.io/serviceaccount"
#define PATH_BYTES   LABEL_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZ_./"
#define NAMES_MAX    256
#define SECRETS_MAX  16
#define SETTING_MAX  40

/* The etcd container follows the init containers. */
static struct manifest_container *container_at(struct manifest *m, size_t index)
{
    return index < m->init_containers.count ? &m->init_containers.items[index] : &m->container;
}

static bool mounts_account(struct reading *r)
{
    static const char key[] = "automountServiceAccountToken";
    const struct object *account = object_find(
        r, "ServiceAccount", field_text(r, r->pod_spec, "serviceAccountName", "default"));
    return field_bool(r, r->pod_spec, key,
                      field_bool(r, account != NULL ? account->tree : NULL, key, true));
}

/* No API server is simulated, so the token and the CA are of no use. */
static void add_account(struct reading *r)
{
    struct manifest *m = r->manifest;
    const char *const files[][2] = {
        {"namespace", m->namespace_name}, {"token", "token"}, {"ca.crt", ""}};
    struct manifest_volume volume = {.name = "service.account", .kind = MANIFEST_FILES};
    for (size_t i = 0; i < COUNT(files); i++) {
        *ARRAY_PUSH(r->mem, volume.files) = (struct manifest_file){
            .path = files[i][0], .bytes = slice_str(files[i][1]), .mode = 0644};
    }
    for (size_t i = 0; i <= m->init_containers.count; i++) {
        struct manifest_container *c = container_at(m, i);
        bool has_own = false;
        ARRAY_EACH (mount, c->mounts) {
            has_own |= strcmp(mount->path, ACCOUNT_PATH) == 0;
        }
        if (!has_own) {
            *ARRAY_PUSH(r->mem, c->mounts) =
                (struct manifest_mount){.volume = m->volumes.count, .path = ACCOUNT_PATH};
        }
    }
    *ARRAY_PUSH(r->mem, m->volumes) = volume;
}

/* Certificates ----------------------------------------------------------------------------------*/

static enum pod_field content_by_name(struct reading *r, const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = text_printf(r->mem, "^%s$", slash != NULL ? slash + 1 : path);
    if (!text_has_any(name, ".crt$|.cert$|.pem$|.key$")) {
        return POD_FIELD_NONE;
    }
    if (strstr(name, "key") != NULL) {
        return POD_FIELD_TLS_KEY;
    }
    return text_has_any(name, "^ca.|^ca-|^ca_|-ca.|_ca.|cacert|CA") ? POD_FIELD_TLS_CA
                                                                    : POD_FIELD_TLS_CERTIFICATE;
}

/* Returns what the flag, variable or YAML key before `value`, a place in `text`, expects. */
static enum pod_field content_by_setting(const char *text, const char *value)
{
    char word[SETTING_MAX + 1] = "";
    char *name = word + SETTING_MAX;
    while (value > text && strchr("=: \"'", value[-1]) != NULL) {
        value--;
    }
    for (; value > text && name > word && strchr(PATH_BYTES, value[-1]) != NULL; value--) {
        *--name = (char)(value[-1] == '_' ? '-' : tolower(value[-1]));
    }
    if (text_has_any(name, "trusted-ca-file|-cacert")) {
        return POD_FIELD_TLS_CA;
    }
    static const char *const prefixes[] = {"--", "etcd-", "peer-", "client-"};
    for (size_t i = 0; i < COUNT(prefixes); i++) {
        name += slice_starts_with(slice_str(name), prefixes[i]) ? strlen(prefixes[i]) : 0;
    }
    if (strcmp(name, "key-file") == 0) {
        return POD_FIELD_TLS_KEY;
    }
    return strcmp(name, "cert-file") == 0 ? POD_FIELD_TLS_CERTIFICATE : POD_FIELD_NONE;
}

/* Returns a bit for each pod_field that a setting expects of this file of the mounted volume. */
static unsigned uses_of(const struct reading *r, const struct manifest_mount *mount,
                        const char *name)
{
    if (mount->sub_path != NULL && strcmp(mount->sub_path, name) != 0) {
        return 0;
    }
    struct buf path = {.mem = r->mem};
    unsigned uses = 0;
    buf_add_str(&path, mount->path);
    if (mount->sub_path == NULL) {
        buf_printf(&path, "/%s", name);
    }
    for (const char *at = r->pod_text; path.len > 0 && (at = strstr(at, buf_cstr(&path))) != NULL;
         at += path.len) {
        if (at[path.len] == '\0' || strchr(PATH_BYTES, at[path.len]) == NULL) {
            uses |= 1U << content_by_setting(r->pod_text, at);
        }
    }
    buf_fini(&path);
    return uses & ~(1U << POD_FIELD_NONE);
}

/* The name decides only if the use does not: cert-manager calls a CA's certificate tls.crt too. */
static enum pod_field content_of(struct reading *r, const struct missing_secret *secret,
                                 const char *name)
{
    unsigned uses = 0;
    for (size_t i = 0; i <= r->manifest->init_containers.count; i++) {
        ARRAY_EACH (mount, container_at(r->manifest, i)->mounts) {
            uses |= mount->volume == secret->volume ? uses_of(r, mount, name) : 0;
        }
    }
    return __builtin_popcount(uses) == 1 ? (enum pod_field)__builtin_ctz(uses)
                                         : content_by_name(r, name);
}

static void add_names_of_mount(struct reading *r, const struct manifest_mount *mount,
                               struct text_list *names)
{
    const char *prefix = text_printf(r->mem, "%s/", mount->path);
    if (mount->sub_path != NULL) {
        text_list_add(names, mount->sub_path, r->mem);
        return;
    }
    for (const char *at = r->pod_text;
         names->count < NAMES_MAX && (at = strstr(at, prefix)) != NULL;) {
        at += strlen(prefix);
        const size_t len = strspn(at, PATH_BYTES);
        if (len > 0) {
            text_list_add(names, mem_strdup(r->mem, at, len), r->mem);
        }
        at += len;
    }
}

/* Returns the paths of its `items`, or else those that the pod names below its mounts. */
static struct text_list names_of(struct reading *r, const struct missing_secret *secret)
{
    const struct tree *items = field_maps(r, secret->reference, "items");
    struct text_list names = {0};
    TREE_EACH (item, items) {
        text_list_add(&names, field_relative_path(r, item, field_required(r, item, "path")),
                      r->mem);
    }
    for (size_t i = 0; i <= r->manifest->init_containers.count && items == NULL; i++) {
        ARRAY_EACH (mount, container_at(r->manifest, i)->mounts) {
            if (mount->volume == secret->volume) {
                add_names_of_mount(r, mount, &names);
            }
        }
    }
    return names;
}

/* The kubelet verifies no certificate, so only a peer or another program of the pod can. */
static bool may_verify_names(const struct reading *r)
{
    const struct manifest_container *c = &r->manifest->container;
    const char *slash = strrchr(c->args.items[0], '/');
    bool has_programs = strcmp(slash != NULL ? slash + 1 : c->args.items[0], "etcd") != 0 ||
                        r->manifest->init_containers.count > 0 ||
                        c->post_start.kind == HANDLER_EXEC || c->pre_stop.kind == HANDLER_EXEC;
    for (size_t i = 0; i < POD_PROBE_KINDS; i++) {
        has_programs |= c->probes[i].handler.kind == HANDLER_EXEC;
    }
    return has_programs ||
           text_has_any(r->pod_text, "peer-cert-file|PEER_CERT_FILE|peer-transport-security");
}

/* Returns false if the Secret has other files than those of TLS. */
static bool issue(struct reading *r, const struct missing_secret *secret)
{
    const struct tree *t = secret->reference;
    const char *name = field_text(r, t, "secretName", field_text(r, t, "name", ""));
    const struct text_list names = names_of(r, secret);
    struct manifest_volume *volume = &r->manifest->volumes.items[secret->volume];
    enum pod_field contents[NAMES_MAX] = {0};
    bool is_of_tls = names.count > 0 && names.count < NAMES_MAX;
    for (size_t i = 0; i < names.count && is_of_tls; i++) {
        contents[i] = content_of(r, secret, names.items[i]);
        is_of_tls = contents[i] != POD_FIELD_NONE;
    }
    if (!is_of_tls) {
        return false;
    }
    if (!r->options->target->tls) {
        reading_omit(r, t, ALWAYS,
                     "the Secret %s is not in the manifest; pass --tls to fill it with Quorate's "
                     "certificates, or supply it with a further --manifest",
                     name);
        return true;
    }
    for (size_t i = 0; i < names.count; i++) {
        *ARRAY_PUSH(r->mem, volume->files) = (struct manifest_file){
            .path = names.items[i], .field = contents[i], .mode = secret->mode};
    }
    reading_warn(r, "the Secret %s has the certificates of --tls, so the real ones are not tested",
                 name);
    if (!may_verify_names(r)) {
        return true;
    }
    reading_omit(r, t, MANIFEST_ON_FAILURE,
                 "the real certificates of the Secret %s may have other names than those of --tls; "
                 "supply it with a further --manifest",
                 name);
    return true;
}

void supplied_files_add(struct reading *r)
{
    ARRAY_EACH (secret, r->missing_secrets) {
        if (r->missing_secrets.count > SECRETS_MAX || !issue(r, secret)) {
            (void)object_referred(r, "Secret", secret->reference); /* which names the omission */
        }
    }
    if (mounts_account(r)) {
        add_account(r);
    }
}

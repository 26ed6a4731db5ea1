/* The files of a pod that the cluster supplies: its service account, and the certificates that a
 * Job or cert-manager would issue. */
#include "reading.h"

#define ACCOUNT_PATH "/var/run/secrets/kubernetes.io/serviceaccount"
#define PATH_BYTES   LABEL_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZ_./"
#define NAMES_MAX    256
#define SECRETS_MAX  16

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

static enum pod_field content_of(struct reading *r, const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = manifest_format(r->mem, "^%s$", slash != NULL ? slash + 1 : path);
    if (!text_has_any(name, ".crt$|.cert$|.pem$|.key$")) {
        return POD_FIELD_NONE;
    }
    if (strstr(name, "key") != NULL) {
        return POD_FIELD_TLS_KEY;
    }
    return text_has_any(name, "^ca.|^ca-|^ca_|-ca.|_ca.|cacert|CA") ? POD_FIELD_TLS_CA
                                                                    : POD_FIELD_TLS_CERTIFICATE;
}

static void add_names_of_mount(struct reading *r, const struct manifest_mount *mount,
                               struct text_list *names)
{
    const char *prefix = manifest_format(r->mem, "%s/", mount->path);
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
    bool is_of_tls = names.count > 0 && names.count < NAMES_MAX;
    for (size_t i = 0; i < names.count && is_of_tls; i++) {
        is_of_tls = content_of(r, names.items[i]) != POD_FIELD_NONE;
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
            .path = names.items[i], .field = content_of(r, names.items[i]), .mode = secret->mode};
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

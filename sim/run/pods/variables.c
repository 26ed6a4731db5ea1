/* The environment of a pod's containers. */
#include "base/each.h"
#include "cluster/tls.h"
#include "impl.h"
#include "pods/container.h"
#include "pods/network.h"
#include "target/target.h"

/* Linux executes no program with a longer argument or variable. */
#define EXPANDED_MAX 131072
#define RUNTIME_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static const char *list_peers(struct timeline *t)
{
    struct buf peers = {.mem = t->mem};
    for (uint64_t rest = t->pods->replicas; rest != 0; rest &= rest - 1) {
        const struct member_spec *spec = t->members[__builtin_ctzll(rest)].spec;
        buf_printf(&peers, "%s%s=%s", peers.len > 0 ? "," : "", spec->name, spec->peer_url);
    }
    return buf_cstr(&peers);
}

static const char *count_replicas(struct timeline *t)
{
    return journal_text(t->journal, "%d", __builtin_popcountll(t->pods->replicas));
}

static struct env_var *find(const struct pod *pod, struct slice name)
{
    for (size_t i = 0; i < pod->vars.count; i++) {
        if (slice_eq_str(name, pod->vars.items[i].name)) {
            return &pod->vars.items[i];
        }
    }
    return NULL;
}

static void set_default(struct pod *pod, const char *name, const char *value)
{
    if (find(pod, slice_str(name)) == NULL) {
        *PUSH(pod->t, pod->vars) = (struct env_var){name, value};
    }
}

static void add_for_start_command(struct pod *pod)
{
    struct timeline *t = pod->t;
    struct journal *journal = t->journal;
    const struct member_spec *spec = pod->m->spec;
    const char *host = spec->dns_name != NULL ? spec->dns_name : spec->host;
    set_default(pod, "QUORATE_NAME", spec->name);
    set_default(pod, "QUORATE_HOST", pod->address);
    set_default(pod, "QUORATE_DIR", TASK_OWN_DIR);
    set_default(pod, "QUORATE_PEER_URL", spec->peer_url);
    set_default(pod, "QUORATE_CLIENT_URL",
                journal_text(journal, "%s://%s:%d",
                             journal_clients_have_tls(journal) ? "https" : "http", host,
                             (int)spec->client_port));
    set_default(pod, "QUORATE_PEERS", list_peers(t));
    set_default(pod, "QUORATE_REPLICAS", count_replicas(t));
    set_default(pod, "QUORATE_REVISION", journal_text(journal, "%u", t->pods->revision));
    if (t->s->pod_domain != NULL) {
        set_default(pod, "QUORATE_DOMAIN", t->s->pod_domain);
    }
}

static void add_from_chart(struct pod *pod, const struct manifest_container *container)
{
    pods_service_variables(pod, set_default);
    ARRAY_EACH (variable, container->variables) {
        const char *value = variable->value;
        if (variable->field != POD_FIELD_NONE) {
            value = pod_field_value(pod, variable->field);
        } else if (variable->expands) {
            value = pod_expand(pod, value);
        }
        set_default(pod, variable->name, value);
        find(pod, slice_str(variable->name))->value = value;
    }
}

void pod_configure(struct pod *pod, const struct manifest_container *container)
{
    const struct journal *journal = pod->t->journal;
    const struct app_image *image = container_image(pod, container);
    pod->vars.count = 0;
    pod->expandable = SIZE_MAX;
    if (pod->t->pods->chart != NULL) {
        add_from_chart(pod, container);
    } else {
        add_for_start_command(pod);
    }
    pod->expandable = pod->vars.count;
    set_default(pod, "HOSTNAME", pod->m->spec->name);
    set_default(pod, "PYTHONUNBUFFERED", "1");
    ARRAY_EACH (variable, journal->options.target->variables) {
        set_default(pod, variable->name, variable->value);
    }
    for (size_t i = 0; image != NULL && i < image->env.count; i++) {
        set_default(pod, image->env.items[i].name, image->env.items[i].value);
    }
    if (pod->t->pods->chart != NULL) {
        set_default(pod, "PATH", RUNTIME_PATH);
    }
}

void pod_add_present_replicas(struct pod *pod)
{
    if (pod->t->pods->chart == NULL) {
        set_default(pod, "QUORATE_REPLICAS_NOW", count_replicas(pod->t));
    }
}

const char *pod_field_value(struct pod *pod, enum pod_field field)
{
    struct journal *journal = pod->t->journal;
    switch (field) {
    case POD_FIELD_NAME: return pod->m->spec->name;
    case POD_FIELD_ORDINAL: return journal_text(journal, "%zu", pod->ordinal);
    case POD_FIELD_UID:
        return journal_text(journal, "%04zx%04x-0000-4000-8000-000000000000", pod->ordinal,
                            pod->generation & 0xffff);
    case POD_FIELD_ADDRESS: return pod->address;
    case POD_FIELD_NODE_NAME: return journal_text(journal, "node-%zu", pod->ordinal);
    case POD_FIELD_TLS_CA: return cluster_tls_texts(&pod->t->cluster, pod->m).authorities;
    case POD_FIELD_TLS_CERTIFICATE: return cluster_tls_texts(&pod->t->cluster, pod->m).certificate;
    case POD_FIELD_TLS_KEY: return cluster_tls_texts(&pod->t->cluster, pod->m).key;
    case POD_FIELD_NODE_ADDRESS: return journal_text(journal, "10.255.0.%zu", pod->ordinal + 1);
    default: return "";
    }
}

/* Returns the value for $(NAME); NULL: it stays as it is. */
typedef const char *lookup_function(const struct pod *pod, struct slice name);

static const char *present_value(const struct pod *pod, struct slice name)
{
    const struct env_var *var = find(pod, name);
    return var != NULL && (size_t)(var - pod->vars.items) < pod->expandable ? var->value : NULL;
}

static const char *written_value(const struct pod *pod, struct slice name)
{
    const char *value = NULL;
    ARRAY_EACH (variable, pod->manifest->container.variables) {
        if (!variable->is_imported && slice_eq_str(name, variable->name)) {
            value = variable->expands ? variable->value : "";
        }
    }
    return value;
}

static const char *expand(struct pod *pod, const char *text, lookup_function *lookup)
{
    struct buf out = {.mem = pod->t->mem};
    while (*text != '\0') {
        const char *end = text[0] == '$' && text[1] == '(' ? strchr(text, ')') : NULL;
        if (end == NULL) {
            buf_add_u8(&out, (uint8_t)*text);
            text += text[0] == '$' && text[1] == '$' ? 2 : 1;
            continue;
        }
        const size_t len = (size_t)(end + 1 - text);
        const char *value = lookup(pod, slice_of(text + 2, len - 3));
        if (value != NULL && out.len < EXPANDED_MAX) {
            buf_add_str(&out, value);
        } else {
            buf_add(&out, text, len);
        }
        text += len;
    }
    return buf_cstr(&out);
}

static struct text_list expand_all(struct pod *pod, struct text_list words, lookup_function *lookup)
{
    struct text_list expanded = {0};
    for (size_t i = 0; i < words.count; i++) {
        text_list_add(&expanded, expand(pod, words.items[i], lookup), pod->t->mem);
    }
    return expanded;
}

const char *pod_expand(struct pod *pod, const char *text)
{
    return expand(pod, text, present_value);
}

struct text_list pod_expand_all(struct pod *pod, struct text_list words)
{
    return pod->t->pods->chart != NULL ? expand_all(pod, words, present_value) : words;
}

struct text_list pod_expand_probe(struct pod *pod, struct text_list words)
{
    return expand_all(pod, words, written_value);
}

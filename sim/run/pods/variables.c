/* The environment of a pod's containers. */
#include "base/each.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/text.h"
#include "cluster/tls.h"
#include "impl.h"
#include "pods/container.h"
#include "pods/network.h"
#include "target/target.h"

/* Linux executes no program with a longer argument or variable. */
#define EXPANDED_MAX    131072
#define SUBSTITUTED_MAX (16 << 20) /* in all variables of a container, or in one command */
#define RUNTIME_PATH    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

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
    return text_printf(t->journal->mem, "%d", __builtin_popcountll(t->pods->replicas));
}

/* The variables for which $(NAME) can stand. */
struct scope {
    struct pod *pod;
    struct map by_hash; /* of struct env_var; after a collision, a name has the next free key */
    size_t substituted; /* bytes so far */
};

static struct scope scope_of(struct pod *pod)
{
    struct scope scope = {.pod = pod};
    map_init(&scope.by_hash, pod->t->mem);
    return scope;
}

/* Returns the key that has the name, or else the free one for it. */
static uint64_t key_of(const struct scope *scope, struct slice name)
{
    for (uint64_t key = hash64(name.ptr, name.len, 0);; key++) {
        const struct env_var *var = map_get(&scope->by_hash, key);
        if (var == NULL || slice_eq_str(name, var->name)) {
            return key;
        }
    }
}

static struct env_var *find(const struct scope *scope, struct slice name)
{
    return map_get(&scope->by_hash, key_of(scope, name));
}

/* It replaces a variable of its name, and must not move while the scope is in use. */
static void enter(struct scope *scope, struct env_var *var)
{
    map_put(&scope->by_hash, key_of(scope, slice_str(var->name)), var);
}

static const char *expand(struct scope *scope, const char *text)
{
    struct buf out = {.mem = scope->pod->t->mem};
    const char *last_end = strrchr(text, ')');
    while (*text != '\0') {
        if (text[0] != '$' || text[1] != '(' || last_end == NULL || last_end < text) {
            buf_add_u8(&out, (uint8_t)*text);
            text += text[0] == '$' && text[1] == '$' ? 2 : 1;
            continue;
        }
        const size_t len = strcspn(text, ")") + 1;
        const struct env_var *var = find(scope, slice_of(text + 2, len - 3));
        if (var != NULL && out.len < EXPANDED_MAX && scope->substituted <= SUBSTITUTED_MAX) {
            scope->substituted += strlen(var->value);
            buf_add_str(&out, var->value);
        } else {
            buf_add(&out, text, len);
        }
        text += len;
    }
    return buf_cstr(&out);
}

static void scope_fini(struct scope *scope)
{
    if (scope->substituted > SUBSTITUTED_MAX) {
        pods_omit(scope->pod->t->pods, "variables",
                  "the $(NAME) in a container stand for more than 16 MiB; use shorter values");
    }
    map_fini(&scope->by_hash);
}

static void append(struct pod *pod, const char *name, const char *value)
{
    *PUSH(pod->t, pod->vars) = (struct env_var){name, value};
}

static void set_default(struct pod *pod, const char *name, const char *value)
{
    ARRAY_EACH (var, pod->vars) {
        if (strcmp(var->name, name) == 0) {
            return;
        }
    }
    append(pod, name, value);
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
                text_printf(journal->mem, "%s://%s:%d",
                            journal_clients_have_tls(journal) ? "https" : "http", host,
                            (int)spec->client_port));
    set_default(pod, "QUORATE_PEERS", list_peers(t));
    set_default(pod, "QUORATE_REPLICAS", count_replicas(t));
    set_default(pod, "QUORATE_REVISION", text_printf(journal->mem, "%u", t->pods->revision));
    if (t->s->pod_domain != NULL) {
        set_default(pod, "QUORATE_DOMAIN", t->s->pod_domain);
    }
}

/* Lists all variables first, so that they do not move, and then merges those with one name. */
static void add_from_chart(struct pod *pod, const struct manifest_container *container)
{
    pods_service_variables(pod, append);
    const size_t links = pod->vars.count;
    ARRAY_EACH (variable, container->variables) {
        append(pod, variable->name,
               variable->field != POD_FIELD_NONE ? pod_field_value(pod, variable->field)
                                                 : variable->value);
    }
    struct scope scope = scope_of(pod);
    size_t kept = 0;
    for (size_t i = 0; i < pod->vars.count; i++) {
        struct env_var var = pod->vars.items[i];
        if (i >= links && container->variables.items[i - links].expands) {
            var.value = expand(&scope, var.value);
        }
        struct env_var *earlier = find(&scope, slice_str(var.name));
        if (earlier == NULL) {
            pod->vars.items[kept] = var;
            enter(&scope, &pod->vars.items[kept++]);
        } else if (i >= links) {
            earlier->value = var.value;
        }
    }
    pod->vars.count = kept;
    scope_fini(&scope);
}

void pod_configure(struct pod *pod, const struct manifest_container *container)
{
    const struct journal *journal = pod->t->journal;
    const struct app_image *image = container_image(pod, container);
    pod->vars.count = 0;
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
    case POD_FIELD_ORDINAL: return text_printf(journal->mem, "%zu", pod->ordinal);
    case POD_FIELD_UID:
        return text_printf(journal->mem, "%04zx%04x-0000-4000-8000-000000000000", pod->ordinal,
                           pod->generation & 0xffff);
    case POD_FIELD_ADDRESS: return pod->address;
    case POD_FIELD_NODE_NAME: return text_printf(journal->mem, "node-%zu", pod->ordinal);
    case POD_FIELD_TLS_CA: return cluster_tls_texts(&pod->t->cluster, pod->m).authorities;
    case POD_FIELD_TLS_CERTIFICATE: return cluster_tls_texts(&pod->t->cluster, pod->m).certificate;
    case POD_FIELD_TLS_KEY: return cluster_tls_texts(&pod->t->cluster, pod->m).key;
    case POD_FIELD_NODE_ADDRESS: return text_printf(journal->mem, "10.255.0.%zu", pod->ordinal + 1);
    default: return "";
    }
}

static struct text_list expand_all(struct scope *scope, struct text_list words)
{
    struct text_list expanded = {0};
    for (size_t i = 0; i < words.count; i++) {
        text_list_add(&expanded, expand(scope, words.items[i]), scope->pod->t->mem);
    }
    return expanded;
}

static struct scope present_scope(struct pod *pod)
{
    struct scope scope = scope_of(pod);
    for (size_t i = 0; i < pod->expandable; i++) {
        enter(&scope, &pod->vars.items[i]);
    }
    return scope;
}

const char *pod_expand(struct pod *pod, const char *text)
{
    struct scope scope = present_scope(pod);
    text = expand(&scope, text);
    scope_fini(&scope);
    return text;
}

struct text_list pod_expand_all(struct pod *pod, struct text_list words)
{
    if (pod->t->pods->chart != NULL) {
        struct scope scope = present_scope(pod);
        words = expand_all(&scope, words);
        scope_fini(&scope);
    }
    return words;
}

struct text_list pod_expand_probe(struct pod *pod, struct text_list words)
{
    const struct manifest_container *container = &pod->manifest->container;
    struct env_var *written =
        mem_zalloc(pod->t->mem, container->variables.count + 1, sizeof(*written));
    struct scope scope = scope_of(pod);
    for (size_t i = 0; i < container->variables.count; i++) {
        const struct manifest_variable *variable = &container->variables.items[i];
        if (!variable->is_imported) {
            written[i] = (struct env_var){variable->name, variable->expands ? variable->value : ""};
            enter(&scope, &written[i]);
        }
    }
    words = expand_all(&scope, words);
    scope_fini(&scope);
    mem_free(pod->t->mem, written);
    return words;
}

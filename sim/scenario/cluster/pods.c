/* Reads `pods`, which puts the members behind a headless service, and `members: replicas`, which
 * leaves their number to the chart. */
#include "base/macros.h"
#include "base/text.h"
#include "cases/expand.h"
#include "scenario/pod_naming.h"
#include "syntax/map_edits.h"
#include "syntax/schema.h"

#define POD_DOMAIN     "etcd.default.svc.cluster.local"
#define DOMAIN_LEN_MAX 180 /* with the name of a member, it has to fit into a name of DNS */

static void read_domain(struct parser *p, void *into, const struct tree *t)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789-.";
    const char *text;
    (void)into;
    if (!value_text(p, t, "`domain`", &text)) {
        return;
    }
    if (t->len == 0 || t->len > DOMAIN_LEN_MAX || strspn(text, allowed) < t->len || *text == '.' ||
        text[t->len - 1] == '.' || strstr(text, "..") != NULL || is_ipv4(text)) {
        diagnostic_add(p->m, t->at, "`domain` is a name such as " POD_DOMAIN ", not \"%s\"", text);
    } else {
        p->s->pod_domain = text;
    }
}

/* pods_take_size has read the value. */
static void check_min_replicas(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    if (p->s->min_replicas == 0) {
        diagnostic_add(p->m, t->at, "`min-replicas` needs `members: replicas`");
    }
}

static const struct key_rule pods_keys[] = {
    {"domain", read_domain, "text",
     "Name in DNS that lists all pods, each of which is MEMBER.DOMAIN; default: " POD_DOMAIN},
    {"slow-start", IN(struct scenario, pods_start_slowly), "bool",
     "Lets the etcd of each pod that replaces another take 10s or more between opening its ports "
     "and serving; default: false"},
    {"min-replicas", check_min_replicas, "1..7",
     "With `members: replicas`, the number of pods below which the case is not run; default: 1"},
};

void pods_read(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    p->s->pods_at = t->at;
    p->s->pod_domain = POD_DOMAIN;
    MAP_READ(p, t, "`pods`", pods_keys, p->s);
    if (p->naming != NULL) {
        p->s->pod_domain = text_copy(p->mem, p->naming->domain);
    }
}

static struct tree *pod_name(struct parser *p, struct position at, size_t ordinal)
{
    return tree_text(p->mem, at, text_printf(p->mem, "etcd-%zu", ordinal));
}

static struct tree *pod_names(struct parser *p, struct position at, size_t first, size_t end)
{
    struct tree *list = tree_empty(p, TREE_LIST, at);
    for (size_t i = first; i < end; i++) {
        tree_append(p, list, NULL, pod_name(p, at, i));
    }
    return list;
}

static const struct tree *size_values(struct parser *p, struct position at, size_t count)
{
    const struct {
        const char *name;
        const struct tree *value;
    } rows[] = {{"replicas", tree_text(p->mem, at, text_printf(p->mem, "%zu", count))},
                {"last", pod_name(p, at, count - 1)},
                {"all-but-first", pod_names(p, at, 1, count)},
                {"all-but-last", pod_names(p, at, 0, count - 1)}};
    struct tree *map = tree_empty(p, TREE_MAP, at);
    for (size_t i = 0; i < COUNT(rows); i++) {
        tree_append(p, map, tree_text(p->mem, at, rows[i].name), rows[i].value);
    }
    return map;
}

const struct tree *pods_take_size(struct expansion *e, const struct tree *root)
{
    struct parser *p = e->p;
    const struct tree *members = tree_get(root, "members");
    if (members == NULL || members->kind != TREE_SCALAR || strcmp(members->text, "replicas") != 0) {
        return root;
    }
    const struct tree *pods = tree_get(root, "pods");
    const struct tree *stated = pods != NULL ? tree_get(pods, "min-replicas") : NULL;
    uint64_t least = 1;
    if (pods == NULL) {
        diagnostic_add(p->m, members->at, "`members: replicas` needs `pods: {}`");
    } else if (stated != NULL &&
               !value_number(p, expand(e, stated), "`min-replicas`", 1, POD_REPLICAS_MAX, &least)) {
        least = 1;
    }
    p->s->min_replicas = (size_t)least;
    p->s->replicas = p->replicas != 0 ? p->replicas : MAX(POD_REPLICAS_USUAL, p->s->min_replicas);
    const size_t count = MAX(p->s->replicas, p->s->min_replicas);
    e->size = size_values(p, members->at, count);
    struct tree *sized = tree_copy_map(root, p->mem);
    for (size_t i = 0; i < sized->count; i++) {
        if (sized->items[i] == members) {
            sized->items[i] = pod_names(p, members->at, 0, count);
        }
    }
    return sized;
}

void pods_schema(struct json *j)
{
    SCHEMA_TABLE(j, "pods", "", pods_keys);
}

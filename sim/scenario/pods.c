/* Reads `pods`, which puts the members behind a headless service. */
#include "base/text.h"
#include "schema.h"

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

static const struct key_rule pods_keys[] = {
    {"domain", read_domain, "text",
     "Name in DNS that lists all pods, each of which is MEMBER.DOMAIN; default: " POD_DOMAIN},
    {"slow-start", IN(struct scenario, pods_start_slowly), "bool",
     "Lets the etcd of each pod that replaces another take 10s or more between opening its ports "
     "and serving; default: false"},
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

void pods_schema(struct json *j)
{
    SCHEMA_TABLE(j, "pods", "", pods_keys);
}

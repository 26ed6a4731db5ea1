/* Keeps members from the addresses of the other machines that their scenario needs. */
#include "scenario/service_addresses.h"

#include "base/fmt.h"
#include "parser.h"

static bool has_instance_at(const struct scenario *s, const char *address)
{
    char own[32];
    for (size_t i = 0; i < s->instance_count; i++) {
        fmt(own, sizeof(own), INSTANCE_ADDRESS_PREFIX "%zu", i + 1);
        if (strcmp(own, address) == 0) {
            return true;
        }
    }
    return false;
}

bool scenario_has_foreign_cluster(const struct scenario *s)
{
    const struct nemesis_spec *changes = &s->nemesis[NEMESIS_MEMBERSHIP];
    bool needed =
        changes->mean_ns != 0 && (changes->variants & (UINT32_C(1) << DRAW_FOREIGN_START)) != 0;
    for (size_t i = 0; i < s->step_count; i++) {
        needed = needed || s->steps[i].action.dir == DIR_FOREIGN;
    }
    return needed;
}

/* Returns what the scenario has at this address; NULL: nothing. */
static const char *service_at(const struct scenario *s, const char *address)
{
    if (strcmp(address, DISCOVERY_ADDRESS) == 0 && s->discovery != 0) {
        return "the discovery service";
    }
    if (strcmp(address, FOREIGN_CLUSTER_ADDRESS) == 0 && scenario_has_foreign_cluster(s)) {
        return "the cluster from which a `foreign` directory comes";
    }
    return has_instance_at(s, address) ? "an instance of an application" : NULL;
}

static void check(struct parser *p, const char *address, struct position at)
{
    const char *service = address != NULL ? service_at(p->s, address) : NULL;
    if (service != NULL) {
        diagnostic_add(p->m, at, "%s is the address of %s; choose another one", address, service);
    }
}

void service_addresses_check(struct parser *p)
{
    for (size_t i = 0; i < p->s->member_count; i++) {
        const struct member_spec *m = &p->s->members[i];
        check(p, m->startable ? m->host : NULL, m->at);
    }
    for (size_t i = 0; i < p->s->step_count; i++) {
        check(p, p->s->steps[i].action.address, p->s->steps[i].action.at);
    }
}

/* Decides which runs are worth trying on one checkpoint. A wrong guess only costs time. */
#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "scenario/difference.h"
#include "scenario/service_addresses.h"
#include "scenario/tree.h"
#include "scenario/upgrade.h"

static uint64_t add_text(uint64_t hash, const char *text)
{
    return text != NULL ? hash64(text, strlen(text), hash) : hash;
}

static uint64_t add_flags(uint64_t hash, const struct flag_list *flags)
{
    ARRAY_EACH (flag, *flags) {
        hash = add_text(add_text(hash, flag->name), flag->value);
    }
    return hash;
}

static uint64_t add_members(uint64_t hash, const struct scenario *s)
{
    for (const struct member_spec *m = s->members; m < s->members + s->listed_count; m++) {
        hash = add_text(add_text(add_text(hash, m->name), m->peer_url), m->client_url);
        hash = add_flags(hash, &m->flags);
    }
    return add_flags(hash, &s->flags);
}

/* A member gets the patches for failpoints, and the addresses in its certificate, at its start. */
static uint64_t add_steps(uint64_t hash, const struct scenario *s)
{
    bool has_failpoints = s->failpoints.chance_ppm != 0;
    for (const struct step *step = s->steps; step < s->steps + s->step_count; step++) {
        const struct action *a = &step->action;
        has_failpoints |= action_has_failpoint(a);
        hash = action_has_failpoint(a) ? add_text(hash, a->failpoint.function) : hash;
        hash = s->tls != TLS_NOWHERE ? add_text(hash, a->address) : hash;
    }
    return hash64_mix(hash, has_failpoints);
}

uint64_t scenario_warm_up_hash(const struct scenario *s)
{
    static const char *const keys[] = {"configuration", "dns",        "tls",
                                       "sites",         "round-trip", "learners",
                                       "hosts",         "discovery",  "runbook"};
    if (s->cold || s->data.given || s->swarm || s->configuration.is_random ||
        s->listed_least != 0 || s->checkpoint.seeds > 1) {
        return 0;
    }
    const bool has_first_keys = s->puts_first_keys || scenario_has_upgrade(s);
    /* The delays of a command in the warm-up depend on the number of machines before its own. */
    const bool has_commands = s->leader_given || has_first_keys;
    const uint64_t numbers[] = {s->leader_given ? s->leader + 1 : 0,
                                has_first_keys,
                                has_commands ? s->member_count + s->instance_count : 0,
                                s->boots_quickly,
                                s->collects_rarely,
                                (uint64_t)s->latency_max_ns,
                                (uint64_t)s->sync_max_ns,
                                (uint64_t)s->sync_min_ns,
                                s->file_system,
                                scenario_has_foreign_cluster(s)};
    uint64_t hash = add_steps(add_members(hash64(numbers, sizeof(numbers), 0), s), s);
    for (size_t i = 0; i < COUNT(keys); i++) {
        const struct tree *value = tree_get(s->root, keys[i]);
        hash = value != NULL ? tree_add_to_hash(value, "", hash + i) : hash;
    }
    return hash | 1;
}

/* Checks applied entries: members that applied the same entries must have the same state and
 * configuration. */
#include "base/bisect.h"
#include "env/state_hash.h"
#include "internal.h"

bool ids_have(const member_id_t *ids, size_t count, member_id_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == id) {
            return true;
        }
    }
    return false;
}

static bool config_has_voter(const struct config *config, member_id_t id)
{
    return ids_have(config->voters, config->voter_count, id);
}

bool config_lets_lead(const struct invariants *c, const struct config *config, member_id_t id)
{
    size_t at = 0;
    while (at < c->configs.count && c->configs.items[at] != config) {
        at++;
    }
    return config_has_voter(config, id) ||
           (at > 0 && at < c->configs.count && config_has_voter(c->configs.items[at - 1], id) &&
            !ids_have(config->voters + config->voter_count, config->learner_count, id));
}

static struct outcome *outcome_at(struct invariants *c, index_t index)
{
    while (c->outcomes.count < index) {
        *ARRAY_PUSH(c->mem, c->outcomes) = (struct outcome){0};
    }
    return &c->outcomes.items[index - 1];
}

/* Writes the line of a violation that says in what two states differ, and returns these parts. */
static unsigned write_difference(const struct outcome *a, const struct outcome *b, struct buf *out)
{
    static const char *const names[] = {"keys or their history", "members", "leases",
                                        "users or roles", "alarms"};
    unsigned parts = 0;
    for (unsigned i = 0; i <= OBS_PART_COUNT; i++) {
        uint64_t differs =
            i < OBS_PART_COUNT
                ? (uint16_t)((a->state_parts ^ b->state_parts) >> (i * OBS_PART_BITS))
                : (a->state_hash ^ b->state_hash) & OBS_ALARM_BITS;
        if (differs != 0) {
            buf_printf(out, "%s %s", out->len == 0 ? "\nthe states differ in their" : ", and their",
                       names[i]);
            parts |= 1U << i;
        }
    }
    return parts;
}

void invariants_state_at(struct invariants *c, struct member *m, index_t index,
                         const struct obs_event *obs)
{
    struct outcome *outcome = outcome_at(c, index);
    bool applies = obs->kind == OBS_APPLY;
    const struct outcome own = {
        .state_hash = applies ? obs->apply.state_hash : obs->snapshot.state_hash,
        .state_parts = applies ? obs->apply.state_parts : obs->snapshot.state_parts,
        .revision = applies ? obs->apply.revision : obs->snapshot.revision,
        .by = m};
    c->tested[RULE_STATE_HASH] += outcome->by != NULL;
    if (outcome->by == NULL || (outcome->other_members && outcome->revision == own.revision)) {
        *outcome = own;
    } else if (outcome->state_hash != own.state_hash || outcome->revision != own.revision) {
        struct buf difference = {.mem = c->mem};
        const struct invariants_states states = {index,
                                                 {own.revision, outcome->revision},
                                                 {own.state_hash, outcome->state_hash},
                                                 write_difference(&own, outcome, &difference)};
        violate(c, RULE_STATE_HASH,
                "after entry %llu, %s is at revision %lld with state hash %016llx, but %s was at "
                "revision %lld with state hash %016llx%s",
                (unsigned long long)index, m->place->name, (long long)own.revision,
                (unsigned long long)own.state_hash, place_name(c, outcome->by->place),
                (long long)outcome->revision, (unsigned long long)outcome->state_hash,
                buf_cstr(&difference))
            ->states = states;
    }
}

void invariants_apply(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    index_t index = obs->apply.index;
    c->performed++;
    if (index <= m->applied || obs->apply.revision < m->revision) {
        violate(c, RULE_MONOTONIC,
                "%s applies entry %llu (revision %lld) after entry %llu (revision %lld)",
                m->place->name, (unsigned long long)index, (long long)obs->apply.revision,
                (unsigned long long)m->applied, (long long)m->revision);
        return;
    }
    m->applied = index;
    m->revision = obs->apply.revision;
    c->tested[RULE_COMMIT_SAME]++;
    if (index > m->commit || index > c->committed.count) {
        violate(c, RULE_COMMIT_SAME,
                "%s applies entry %llu, although its commit index is only %llu", m->place->name,
                (unsigned long long)index, (unsigned long long)m->commit);
        return;
    }
    struct cell cell = c->committed.items[index - 1];
    if (cell.term != 0 && cell.term != obs->apply.term) {
        violate(c, RULE_COMMIT_SAME,
                "%s applies entry %llu of term %llu, where one of term %llu was committed",
                m->place->name, (unsigned long long)index, (unsigned long long)obs->apply.term,
                (unsigned long long)cell.term);
    }
    invariants_state_at(c, m, index, obs);
}

static bool same_ids(const member_id_t *a, size_t a_count, const member_id_t *b, size_t b_count)
{
    return a_count == b_count && (a_count == 0 || memcmp(a, b, a_count * sizeof(*a)) == 0);
}

/* Returns how many IDs are in `a` but not in `b`. */
static size_t missing(const member_id_t *a, size_t a_count, const member_id_t *b, size_t b_count)
{
    size_t count = 0;
    for (size_t i = 0; i < a_count; i++) {
        count += !ids_have(b, b_count, a[i]);
    }
    return count;
}

static void check_step(struct invariants *c, const struct member *m, const struct config *from,
                       const struct config *to)
{
    size_t came = missing(to->voters, to->voter_count, from->voters, from->voter_count);
    size_t went = missing(from->voters, from->voter_count, to->voters, to->voter_count);
    c->tested[RULE_CONF_STEP]++;
    if (came + went > 1) {
        violate(c, RULE_CONF_STEP, "%s changes more than one voter with entry %llu: %s; then %s",
                m->place->name, (unsigned long long)to->index, config_words(c, from),
                config_words(c, to));
    }
}

static struct config *config_new(struct invariants *c, const struct obs_event *obs)
{
    size_t count = obs->config.voter_count + obs->config.learner_count;
    struct config *config = mem_zalloc(c->mem, 1, sizeof(*config) + count * sizeof(member_id_t));
    config->index = obs->config.index;
    config->voter_count = obs->config.voter_count;
    config->learner_count = obs->config.learner_count;
    config->voters = (member_id_t *)(config + 1);
    if (config->voter_count > 0) {
        memcpy(config->voters, obs->config.voters, config->voter_count * sizeof(member_id_t));
    }
    if (config->learner_count > 0) {
        memcpy(config->voters + config->voter_count, obs->config.learners,
               config->learner_count * sizeof(member_id_t));
    }
    return config;
}

/* Returns the configuration of the entry in this event. The first member that reports it defines
 * it; a later report that differs is a violation. */
static const struct config *config_at(struct invariants *c, const struct member *m,
                                      const struct obs_event *obs)
{
    size_t at;
    BISECT(at, c->configs.count, c->configs.items[at]->index <= obs->config.index);
    if (at > 0 && c->configs.items[at - 1]->index == obs->config.index) {
        const struct config *known = c->configs.items[at - 1];
        if (!same_ids(known->voters, known->voter_count, obs->config.voters,
                      obs->config.voter_count) ||
            !same_ids(known->voters + known->voter_count, known->learner_count,
                      obs->config.learners, obs->config.learner_count)) {
            violate(c, RULE_CONF_SAME,
                    "%s has a different configuration at entry %llu than was reported before: %s",
                    m->place->name, (unsigned long long)obs->config.index, config_words(c, known));
        }
        return known;
    }
    c->configs.items = array_room(c->mem, c->configs.items, c->configs.count, &c->configs.cap,
                                  sizeof(struct config *));
    memmove(c->configs.items + at + 1, c->configs.items + at,
            (c->configs.count - at) * sizeof(*c->configs.items));
    c->configs.items[at] = config_new(c, obs);
    c->configs.count++;
    if (at > 0) {
        check_step(c, m, c->configs.items[at - 1], c->configs.items[at]);
    }
    return c->configs.items[at];
}

/* Returns the configuration that a snapshot at this index must contain: the newest one that was
 * made by an entry up to this index. */
static const struct config *config_before(struct invariants *c, const struct member *m,
                                          const struct obs_event *obs)
{
    size_t at;
    BISECT(at, c->configs.count, c->configs.items[at]->index <= obs->config.index);
    struct obs_event known = *obs;
    known.config.index = at > 0 ? c->configs.items[at - 1]->index : obs->config.index;
    return config_at(c, m, &known);
}

void invariants_config(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    c->performed++;
    /* The first entries of a new cluster count as one change: a member that creates the cluster
     * activates them at once, a member that reads them from its disk activates one after the
     * other. */
    if (obs->config.voter_count == 0 || obs->config.index < c->bootstrap_last) {
        m->config = NULL;
        return;
    }
    c->tested[RULE_CONF_SAME]++;
    if (obs->config.index > m->commit) {
        violate(c, RULE_CONF_SAME,
                "%s activates the configuration of entry %llu, which is not "
                "committed",
                m->place->name, (unsigned long long)obs->config.index);
    }
    m->config = obs->config.restored ? config_before(c, m, obs) : config_at(c, m, obs);
    if (m->role == OBS_LEADER && !config_lets_lead(c, m->config, m->id)) {
        violate(c, RULE_LEADER_VOTER, "%s leads in term %llu, although it is not a voter",
                m->place->name, (unsigned long long)m->term);
    }
}

void invariants_read(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    c->performed++;
    c->tested[RULE_READ_APPLIED] += !obs->read.serializable;
    if (!obs->read.serializable && obs->read.applied < obs->read.read_index) {
        violate(c, RULE_READ_APPLIED,
                "%s serves a read with read index %llu, although it has applied only entry %llu",
                m->place->name, (unsigned long long)obs->read.read_index,
                (unsigned long long)obs->read.applied);
    }
}

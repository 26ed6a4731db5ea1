/* Checks commits: what a leader may commit, and that no member commits a different entry. */
#include "base/text.h"
#include "internal.h"

/* True if a power failure now would leave the entry on one of the voter's machines. */
static bool holds(const struct member *voter, index_t index, struct cell cell)
{
    for (; voter != NULL; voter = voter->copy) {
        if (voter->durable >= index && !cells_differ(cell_at(voter, index), cell)) {
            return true;
        }
    }
    return false;
}

static void check_quorum(struct invariants *c, const struct member *m, index_t index)
{
    struct cell cell = cell_at(m, index);
    size_t count = 0;
    c->performed++;
    c->tested[RULE_COMMIT_QUORUM]++;
    if (m->config == NULL) {
        violate(c, RULE_COMMIT_QUORUM, "%s commits entry %llu without a configuration",
                m->place->name, (unsigned long long)index);
        return;
    }
    for (size_t i = 0; i < m->config->voter_count; i++) {
        count += holds(invariants_member_find(c, m->config->voters[i]), index, cell);
    }
    if (count >= config_quorum(m->config)) {
        return;
    }
    struct buf who;
    buf_init(&who, c->mem);
    for (size_t i = 0; i < m->config->voter_count; i++) {
        const struct member *voter = invariants_member_find(c, m->config->voters[i]);
        buf_printf(&who, "%s%s: durable through %llu%s", text_comma(i),
                   member_name(c, m->config->voters[i]),
                   (unsigned long long)(voter == NULL ? 0 : voter->durable),
                   voter != NULL && voter->durable >= index && !holds(voter, index, cell)
                       ? ", but with a different entry there"
                       : "");
    }
    violate(c, RULE_COMMIT_QUORUM,
            "%s commits entry %llu in term %llu, which is durable on only %zu voters; the quorum "
            "is %zu (%s)",
            m->place->name, (unsigned long long)index, (unsigned long long)m->term, count,
            config_quorum(m->config), buf_cstr(&who));
}

void invariants_config_age(struct invariants *c, const struct member *m)
{
    c->performed++;
    c->tested[RULE_CONF_STALE] += m->config != NULL && c->configs.count > 2;
    if (m->config == NULL || c->configs.count < 2) {
        return;
    }
    /* The leader may not have applied the newest membership change yet, so its configuration must
     * be one of the two newest. */
    const struct config *newest = c->configs.items[c->configs.count - 1];
    const struct config *before = c->configs.items[c->configs.count - 2];
    if (m->config != newest && m->config != before) {
        violate(c, RULE_CONF_STALE,
                "%s uses the outdated configuration of entry %llu: %s; the newest is %s",
                m->place->name, (unsigned long long)m->config->index, config_words(c, m->config),
                config_words(c, newest));
    }
}

/* Reports a leader of a later term that lacks the entry which a leader of an earlier term commits
 * now. */
static void check_successor(struct invariants *c, const struct member *m, index_t index)
{
    for (size_t i = c->terms.count; i > 0 && c->terms.items[i - 1]->term > m->term; i--) {
        const struct term_log *term = c->terms.items[i - 1];
        const struct member *leader = term->leader;
        if (leader == NULL || leader->role != OBS_LEADER || leader->term != term->term) {
            continue;
        }
        c->performed++;
        if (member_last(leader) < index ||
            cells_differ(cell_at(m, index), cell_at(leader, index))) {
            violate(c, RULE_LEADER_COMPLETE,
                    "%s commits entry %llu in term %llu, and %s leads in term %llu without it",
                    m->place->name, (unsigned long long)index, (unsigned long long)m->term,
                    place_name(c, leader->place), (unsigned long long)leader->term);
        }
    }
}

/* True for the first entries of a new cluster, which all initial members commit without a
 * leader. */
static bool is_bootstrap(struct invariants *c, const struct member *m, index_t index)
{
    const struct term_log *first = term_log_at(c, 1, false);
    return cell_at(m, index).term == 1 && (first == NULL || first->leader == NULL);
}

static void commit_new(struct invariants *c, struct member *m, index_t index)
{
    if (m->role == OBS_LEADER) {
        term_t term = cell_at(m, index).term;
        c->tested[RULE_COMMIT_TERM]++;
        if (term != m->term && term != 0) {
            violate(
                c, RULE_COMMIT_TERM,
                "%s commits entry %llu of the earlier term %llu by counting replicas, in term %llu",
                m->place->name, (unsigned long long)index, (unsigned long long)term,
                (unsigned long long)m->term);
        }
        check_quorum(c, m, index);
        invariants_config_age(c, m);
        check_successor(c, m, index);
        term_log_at(c, m->term, true)->committed = index;
    } else if (is_bootstrap(c, m, index)) {
        c->bootstrap_last = index;
        c->committed_at_first = index;
    } else {
        violate(c, RULE_COMMIT_LEADER,
                "%s counts entry %llu as committed, but no leader has committed it", m->place->name,
                (unsigned long long)index);
    }
    for (index_t i = c->committed.count + 1; i <= index; i++) {
        struct cell cell = cell_at(m, i);
        *ARRAY_PUSH(c->mem, c->committed) = cell;
    }
}

void invariants_commit(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    index_t index = obs->commit.index;
    c->performed++;
    c->tested[RULE_COMMIT_LEADER] += m->role != OBS_LEADER;
    if (index < m->commit) {
        violate(c, RULE_MONOTONIC, "%s lowers its commit index from %llu to %llu", m->place->name,
                (unsigned long long)m->commit, (unsigned long long)index);
        return;
    }
    if (index > member_last(m)) {
        violate(c, RULE_LOG_SHAPE, "%s commits entry %llu, although its log ends at %llu",
                m->place->name, (unsigned long long)index, (unsigned long long)member_last(m));
        return;
    }
    /* Equal chained hashes at the last entry mean equal entries before it. */
    index_t known = index < c->committed.count ? index : c->committed.count;
    if (known > 0) {
        struct cell own = cell_at(m, known);
        struct cell theirs = c->committed.items[known - 1];
        if (cells_differ(own, theirs)) {
            violate(c, RULE_COMMIT_SAME,
                    "%s commits entry %llu of term %llu, where entry %llu of term %llu was "
                    "committed",
                    m->place->name, (unsigned long long)known, (unsigned long long)own.term,
                    (unsigned long long)known, (unsigned long long)theirs.term);
        }
    }
    if (index > c->committed.count) {
        commit_new(c, m, index);
    }
    m->commit = index;
    cells_share(c, m);
}

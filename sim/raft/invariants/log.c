/* Logs: which entries each member holds, which of them are durable, and that no two members
 * disagree. */
#include "base/bisect.h"
#include "base/hash.h"
#include "internal.h"

#define SHARE_MIN 1024 /* copies of committed entries are freed in groups of at least this size */

struct term_log *term_log_at(struct invariants *c, term_t term, bool create)
{
    size_t low;
    BISECT(low, c->terms.count, c->terms.items[low]->term < term);
    if (low < c->terms.count && c->terms.items[low]->term == term) {
        return c->terms.items[low];
    }
    if (!create) {
        return NULL;
    }
    c->terms.items = array_room(c->mem, c->terms.items, c->terms.count, &c->terms.cap,
                                sizeof(struct term_log *));
    struct term_log **at = c->terms.items + low;
    memmove(at + 1, at, (c->terms.count - low) * sizeof(struct term_log *));
    c->terms.count++;
    *at = mem_zalloc(c->mem, 1, sizeof(**at));
    (*at)->term = term;
    return *at;
}

struct cell cell_at(const struct member *m, index_t index)
{
    if (index == m->base) {
        return m->base_cell;
    }
    if (index < m->base || index > member_last(m)) {
        return (struct cell){0, 0};
    }
    size_t at = (size_t)(index - m->base - 1);
    return at < m->shared ? m->place->invariants->committed.items[index - 1]
                          : m->cells[at - m->shared];
}

void cells_keep(struct member *m, size_t count)
{
    m->count = count;
    m->shared = m->shared < count ? m->shared : count;
}

void cells_share(const struct invariants *c, struct member *m)
{
    size_t known = m->commit > m->base ? (size_t)(m->commit - m->base) : 0;
    size_t before = m->shared;
    if (known < before + SHARE_MIN) {
        return;
    }
    while (m->shared < known) {
        const struct cell *own = &m->cells[m->shared - before];
        const struct cell *committed = &c->committed.items[m->base + m->shared];
        if (own->term != committed->term || own->chain != committed->chain) {
            break;
        }
        m->shared++;
    }
    size_t freed = m->shared - before;
    memmove(m->cells, m->cells + freed, (m->count - m->shared) * sizeof(*m->cells));
}

static void push(struct invariants *c, struct member *m, struct cell cell)
{
    size_t own = m->count - m->shared;
    m->cells = array_room(c->mem, m->cells, own, &m->cap, sizeof(*m->cells));
    m->cells[own] = cell;
    m->count++;
}

/* One leader creates the entries of a term, one after the other. An entry of this term must
 * therefore be known already or be the next one. */
static void match(struct invariants *c, const struct member *m, struct term_log *log, index_t index,
                  uint64_t chain)
{
    c->performed++;
    if (log->chains.count == 0) {
        log->first = index;
    }
    index_t end = log->first + log->chains.count;
    c->tested[RULE_LOG_MATCHING]++;
    if (index < log->first || index > end) {
        violate(c, RULE_LOG_MATCHING,
                "%s has entry %llu of term %llu, which no leader appended: that term's entries "
                "are %llu to %llu",
                m->place->name, (unsigned long long)index, (unsigned long long)log->term,
                (unsigned long long)log->first, (unsigned long long)(end - 1));
        return;
    }
    if (index == end) {
        *ARRAY_PUSH(c->mem, log->chains) = chain;
    } else if (log->chains.items[index - log->first] != chain) {
        violate(c, RULE_LOG_MATCHING,
                "%s has a different entry %llu of term %llu, or different entries before it, than "
                "the first member that had it",
                m->place->name, (unsigned long long)index, (unsigned long long)log->term);
    }
}

static void append_one(struct invariants *c, struct member *m, const struct obs_entry *entry,
                       struct term_log **log)
{
    struct cell before = cell_at(m, member_last(m));
    index_t index = member_last(m) + 1;
    c->tested[RULE_LOG_SHAPE]++;
    if (entry->term < before.term || entry->term > m->term) {
        violate(c, RULE_LOG_SHAPE,
                "%s, in term %llu, appends entry %llu of term %llu after one of term %llu",
                m->place->name, (unsigned long long)m->term, (unsigned long long)index,
                (unsigned long long)entry->term, (unsigned long long)before.term);
    }
    uint64_t chain = 0;
    if (before.chain != 0) {
        chain = hash64_mix(hash64_mix(before.chain, entry->term), entry->hash);
        chain += chain == 0;
        if (*log == NULL || (*log)->term != entry->term) {
            *log = term_log_at(c, entry->term, true);
        }
        match(c, m, *log, index, chain);
    }
    push(c, m, (struct cell){entry->term, chain});
}

/* Replaces the member's log by the one that it read at its boot. */
static void replace_log(struct invariants *c, struct member *m, index_t first)
{
    struct cell base = {0, CHAIN_EMPTY};
    if (first > 1) {
        base =
            first - 1 <= c->committed.count ? c->committed.items[first - 2] : (struct cell){0, 0};
    }
    m->base = first - 1;
    m->base_cell = base;
    cells_keep(m, 0);
    m->log_to_come = false;
}

static void log_was_read(struct invariants *c, struct member *m)
{
    const struct cell now = cell_at(m, m->boot_durable);
    const struct cell then = m->durable_cell;
    c->performed++;
    if (m->boot_durable > m->base && cells_differ(then, now)) {
        violate(
            c, RULE_DURABLE_KEPT,
            "%s restarts with a log that differs, up to entry %llu, from the one that was durable",
            m->place->name, (unsigned long long)m->boot_durable);
    }
}

void invariants_append(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    index_t first = obs->append.first;
    index_t last = member_last(m);
    struct term_log *log = NULL;
    bool boot = m->log_to_come;
    c->performed++;
    if (boot) {
        replace_log(c, m, obs->append.first);
    } else if (first > last + 1 || first <= m->base) {
        violate(c, RULE_LOG_SHAPE,
                "%s appends from entry %llu, which does not fit its log of entries %llu to %llu",
                m->place->name, (unsigned long long)first, (unsigned long long)m->base + 1,
                (unsigned long long)last);
        return;
    } else if (first <= last) {
        const struct obs_event cut = {.truncate = {first}};
        invariants_truncate(c, m, &cut);
    }
    for (size_t i = 0; i < obs->append.count; i++) {
        append_one(c, m, &obs->append.entries[i], &log);
    }
    if (boot) {
        log_was_read(c, m);
        invariants_recovered(c, m);
        return;
    }
    term_t newest = obs->append.count > 0 ? cell_at(m, member_last(m)).term : 0;
    if (newest == m->term) {
        m->own_term = m->term;
        m->own_last = member_last(m);
    }
    c->tested[RULE_APPEND_ONLY] += obs->append.by_leader;
    if (obs->append.by_leader && (m->role != OBS_LEADER || newest != m->term)) {
        violate(c, RULE_APPEND_ONLY,
                "%s appends its own entry %llu of term %llu, although it is %s in term %llu",
                m->place->name, (unsigned long long)first, (unsigned long long)newest,
                obs_role_name(m->role), (unsigned long long)m->term);
    }
}

void invariants_truncate(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    index_t from = obs->truncate.index;
    c->performed++;
    if (from > member_last(m)) {
        return;
    }
    c->tested[RULE_COMMITTED_KEPT]++;
    c->tested[RULE_ACKNOWLEDGED]++;
    if (m->role == OBS_LEADER) {
        violate(c, RULE_APPEND_ONLY, "%s leads in term %llu, and truncates its log from entry %llu",
                m->place->name, (unsigned long long)m->term, (unsigned long long)from);
    }
    if (from <= m->commit || from <= m->base) {
        violate(c, RULE_COMMIT_SAME, "%s truncates entry %llu, which it knows is committed",
                m->place->name, (unsigned long long)from);
        return;
    }
    const struct cell cut = cell_at(m, from);
    /* A late message of a leader may remove an entry that only a leader of a later term has
     * committed. That leader then sends the entry again. */
    if (from <= committed_through(c, m->term) && cut.chain != 0 &&
        cut.chain == c->committed.items[from - 1].chain) {
        violate(c, RULE_COMMITTED_KEPT,
                "%s truncates entry %llu of term %llu, which is committed, although the member's "
                "own commit index is only %llu",
                m->place->name, (unsigned long long)from, (unsigned long long)cut.term,
                (unsigned long long)m->commit);
    }
    if (m->own_term == m->term && from <= m->own_last) {
        violate(c, RULE_ACKNOWLEDGED,
                "%s truncates entry %llu in term %llu, in which it had accepted entries through "
                "%llu from the leader",
                m->place->name, (unsigned long long)from, (unsigned long long)m->term,
                (unsigned long long)m->own_last);
    }
    cells_keep(m, (size_t)(from - m->base - 1));
    m->durable = m->durable < from - 1 ? m->durable : from - 1;
    m->cut_low = m->cut_low < from ? m->cut_low : from;
    m->own_last = m->own_last < from - 1 ? m->own_last : from - 1;
}

void invariants_boot_log(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    index_t last = obs->boot.last;
    c->performed++;
    c->tested[RULE_DURABLE_KEPT] += m->durable > 0;
    if (last < m->durable) {
        violate(c, RULE_DURABLE_KEPT,
                "%s restarts with a log that ends at entry %llu, although entry %llu was durable",
                m->place->name, (unsigned long long)last, (unsigned long long)m->durable);
        m->durable = last;
    }
    if (obs->boot.commit > c->committed.count && c->committed.count > 0 &&
        obs->boot.commit > c->recovered_last) {
        violate(c, RULE_COMMIT_LEADER,
                "%s restarts with entry %llu committed, but no leader committed it", m->place->name,
                (unsigned long long)obs->boot.commit);
    }
    m->boot_durable = m->durable;
    m->durable_cell = cell_at(m, m->durable);
    /* Until the member reports its log, only the durable part of the log is known. */
    if (member_last(m) > m->durable && m->durable >= m->base) {
        cells_keep(m, (size_t)(m->durable - m->base));
    }
    while (member_last(m) < last) {
        push(c, m, (struct cell){0, 0});
    }
    m->log_to_come = last >= obs->boot.first && last > 0;
    if (last < obs->boot.first) {
        /* the boot replaces the member's log by an empty one, which no append event will report */
        replace_log(c, m, obs->boot.first);
    }
    m->durable = m->boot_claim_false ? m->durable : last;
    m->cut_low = UINT64_MAX;
    m->own_term = 0;
    m->own_last = 0;
}

void invariants_persisted(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    const struct invariants_place *place = m->place;
    c->performed++;
    c->tested[RULE_DURABLE_TRUE] += place->survives != NULL && obs->persisted.file != NULL;
    if (place->survives != NULL && obs->persisted.file != NULL &&
        !place->survives(place->disk, obs->persisted.file, obs->persisted.offset,
                         obs->persisted.length)) {
        violate(c, RULE_DURABLE_TRUE,
                "%s reports its log as durable through entry %llu, but %s would lose bytes of "
                "[%llu, %llu)",
                place->name, (unsigned long long)obs->persisted.index, obs->persisted.file,
                (unsigned long long)obs->persisted.offset,
                (unsigned long long)(obs->persisted.offset + obs->persisted.length));
        m->boot_claim_false = !m->running;
        return;
    }
    if (!m->running) {
        return; /* a process that has not booted yet reports its log with its boot event */
    }
    votes_durable(c, m, obs->persisted.hard_term, obs->persisted.hard_vote);
    index_t index = obs->persisted.index;
    struct cell cell = cell_at(m, index);
    if (index <= member_last(m) && (cell.term == obs->persisted.term || cell.term == 0)) {
        m->cut_low = UINT64_MAX;
    } else {
        /* Entries that were overwritten after this write started are not durable. */
        index = index < m->cut_low ? index : m->cut_low - 1;
        index = index < member_last(m) ? index : member_last(m);
    }
    m->durable = index > m->durable ? index : m->durable;
}

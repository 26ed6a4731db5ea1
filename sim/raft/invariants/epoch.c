/* Starts the check of a new cluster epoch. The epoch continues the log of the member that began it,
 * as far as that member kept its log. The check of the old epoch continues to check the members
 * that still belong to it. */
#include "base/map.h"
#include "env/state_hash.h"
#include "internal.h"

static void *copy_items(struct mem *mem, const void *items, size_t count, size_t size)
{
    void *copy = mem_zalloc(mem, count + 1, size);
    if (count > 0) {
        memcpy(copy, items, count * size);
    }
    return copy;
}

static void copy_terms(struct invariants *c, const struct invariants *from, index_t kept)
{
    for (size_t i = 0; i < from->terms.count; i++) {
        const struct term_log *old = from->terms.items[i];
        /* Leaders are not copied: the same term may have a different leader in each epoch. */
        for (size_t k = 0; k < old->chains.count && old->first + k <= kept; k++) {
            struct term_log *term = term_log_at(c, old->term, true);
            term->first = old->first;
            *ARRAY_PUSH(c->mem, term->chains) = old->chains.items[k];
        }
    }
}

/* Copies the durable term of the member that began the epoch, and its log as far as the epoch
 * continues it: the member must not lose them in the new epoch either. */
static void copy_survivor(struct invariants *c, const struct member *old, index_t kept)
{
    struct member *m = mem_zalloc(c->mem, 1, sizeof(*m));
    index_t last = member_last(old) < kept ? member_last(old) : kept;
    m->id = old->id;
    m->place = old->place;
    m->was_running = old->was_running;
    m->boot = old->boot;
    m->durable_term = old->durable_term;
    m->base = old->base;
    m->base_cell = old->base_cell;
    m->count = last > old->base ? (size_t)(last - old->base) : 0;
    m->cap = m->count + 1;
    m->cells = mem_alloc(c->mem, m->cap * sizeof(*m->cells));
    for (size_t i = 0; i < m->count; i++) {
        m->cells[i] = cell_at(old, m->base + 1 + i);
    }
    m->durable = old->durable < last ? old->durable : last;
    m->cut_low = UINT64_MAX;
    list_push_back(&c->members, &m->link);
    (void)map_put(&c->by_id, m->id, m);
}

struct invariants *invariants_fork(struct invariants *from, member_id_t survivor, index_t kept,
                                   index_t last)
{
    struct invariants *c = invariants_new();
    const struct member *old = invariants_member_find(from, survivor);
    size_t count = kept < from->committed.count ? (size_t)kept : from->committed.count;
    c->committed.items =
        copy_items(c->mem, from->committed.items, count, sizeof(*from->committed.items));
    c->committed.count = count;
    c->committed_at_first = count;
    c->committed.cap = count + 1;
    size_t outcomes = count < from->outcomes.count ? count : from->outcomes.count;
    c->outcomes.items =
        copy_items(c->mem, from->outcomes.items, outcomes, sizeof(*from->outcomes.items));
    c->outcomes.count = outcomes;
    c->outcomes.cap = outcomes + 1;
    c->bootstrap_last = from->bootstrap_last;
    c->recovered_last = last;
    copy_terms(c, from, kept);
    for (size_t i = 0; i < from->configs.count && from->configs.items[i]->index <= kept; i++) {
        struct config *config = copy_items(c->mem, from->configs.items[i], 1, sizeof(*config));
        config->voters =
            copy_items(c->mem, config->voters, config->voter_count + config->learner_count,
                       sizeof(member_id_t));
        *ARRAY_PUSH(c->mem, c->configs) = config;
    }
    if (old != NULL) {
        copy_survivor(c, old, kept);
    }
    return c;
}

struct invariants *invariants_split(struct invariants *from, index_t kept)
{
    return invariants_fork(from, 0, kept, 0);
}

void invariants_forget_state(struct invariants *c, index_t index)
{
    if (index > 0 && index <= c->outcomes.count) {
        c->outcomes.items[index - 1].by = NULL;
    }
}

void invariants_drop_alarms(struct invariants *c, index_t index)
{
    if (index > 0 && index <= c->outcomes.count) {
        c->outcomes.items[index - 1].state_hash &= ~OBS_ALARM_BITS;
    }
}

void invariants_begin_at_database(struct invariants *c)
{
    for (size_t i = 0; i < c->committed.count; i++) {
        c->committed.items[i].term = 1;
    }
    c->terms.count = 0;
    c->configs.count = 0;
    if (c->outcomes.count > 0 && c->outcomes.count == c->committed.count) {
        c->outcomes.items[c->outcomes.count - 1].other_members = true;
    }
}

index_t invariants_common(const struct invariants *c, const struct invariants_place *place)
{
    const struct member *m = place->member;
    index_t index = m != NULL ? member_last(m) : 0;
    index = index < c->committed.count ? index : c->committed.count;
    while (index > 0 && index > m->base &&
           cells_differ(cell_at(m, index), c->committed.items[index - 1])) {
        index--;
    }
    return index;
}

/* Adds the entries of the member's log to those of their terms, if no other member has. */
static void adopt_entries(struct invariants *c, const struct member *m)
{
    for (index_t i = m->base + 1; i <= member_last(m); i++) {
        struct cell cell = cell_at(m, i);
        struct term_log *log = cell.chain != 0 ? term_log_at(c, cell.term, true) : NULL;
        if (log != NULL && (log->chains.count == 0 || i == log->first + log->chains.count)) {
            log->first = log->chains.count == 0 ? i : log->first;
            *ARRAY_PUSH(c->mem, log->chains) = cell.chain;
        }
    }
}

static struct ballots copy_ballots(struct mem *mem, const struct ballots *from)
{
    return (struct ballots){copy_items(mem, from->items, from->count, sizeof(*from->items)),
                            from->count, from->count + 1};
}

void invariants_adopt(struct invariants_place *to, struct invariants_place *from)
{
    struct invariants *c = to->invariants;
    const struct member *old = from->member;
    struct member *m = mem_alloc(c->mem, sizeof(*m));
    *m = *old;
    m->place = to;
    m->said = copy_ballots(c->mem, &old->said);
    m->durable_votes = copy_ballots(c->mem, &old->durable_votes);
    m->shared = 0;
    m->cap = m->count + 1;
    m->cells = mem_alloc(c->mem, m->cap * sizeof(*m->cells));
    for (size_t i = 0; i < m->count; i++) {
        m->cells[i] = cell_at(old, m->base + 1 + i);
    }
    m->config = NULL;
    for (size_t i = 0; i < c->configs.count && old->config != NULL; i++) {
        m->config =
            c->configs.items[i]->index == old->config->index ? c->configs.items[i] : m->config;
    }
    m->copy = invariants_member_find(c, m->id);
    list_push_back(&c->members, &m->link);
    (void)map_put(&c->by_id, m->id, m);
    to->member = m;
    adopt_entries(c, m);
    invariants_ended(from);
    invariants_amnesia(from);
}

void invariants_recovered(struct invariants *c, const struct member *m)
{
    while (c->committed.count < c->recovered_last && c->committed.count < member_last(m)) {
        struct cell next = cell_at(m, c->committed.count + 1);
        *ARRAY_PUSH(c->mem, c->committed) = next;
        c->committed_at_first = c->committed.count;
    }
}

bool invariants_names(const struct invariants *c, member_id_t id)
{
    if (invariants_member_find(c, id) != NULL) {
        return true;
    }
    for (size_t i = 0; i < c->configs.count; i++) {
        const struct config *config = c->configs.items[i];
        if (ids_have(config->voters, config->voter_count + config->learner_count, id)) {
            return true;
        }
    }
    return false;
}

revision_t invariants_revision(const struct invariants *c, index_t index)
{
    size_t at = index < c->outcomes.count ? (size_t)index : c->outcomes.count;
    while (at > 0 && c->outcomes.items[at - 1].by == NULL) {
        at--;
    }
    return at > 0 ? c->outcomes.items[at - 1].revision : 0;
}

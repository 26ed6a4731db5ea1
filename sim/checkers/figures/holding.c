/* The figures of clients that hold a lease, a lock or a leadership. */
#include "impl.h"

#include "base/each.h"
#include "base/macros.h"

struct gaps {
    int64_t sum_ns;
    int64_t longest_ns;
    bool is_open;    /* nobody holds it at the end of the timeline */
    int64_t open_ns; /* how much of that last gap lies within the interval */
    bool held;       /* at some time of the interval */
};

/* True if the client of the change can hold what this client of the group wants to hold. */
static bool competes(const struct scenario *s, const struct hold_change *c, size_t group,
                     size_t number)
{
    enum hold_kind kind = s->loads[group].hold;
    bool writes = s->loads[group].renew_by == RENEW_BY_WRITE;
    return kind == HOLD_LEASE ? c->group == group && c->number == number
                              : s->loads[c->group].hold == kind &&
                                    (s->loads[c->group].renew_by == RENEW_BY_WRITE) == writes;
}

static void add_gap(const struct measuring *m, struct gaps *gaps, int64_t from_ns, int64_t to_ns)
{
    int64_t length_ns = figure_overlap_ns(m, from_ns, to_ns);
    gaps->sum_ns += length_ns;
    gaps->longest_ns = length_ns > gaps->longest_ns ? length_ns : gaps->longest_ns;
}

/* True if the first hold came later than the few round trips that it always takes can explain: a
 * fault has begun before it, or a request of the group has failed. */
static bool was_hindered(const struct journal *journal, size_t group, int64_t held_ns)
{
    bool hindered = journal->faults.count > 0 && journal->faults.items[0].from_ns < held_ns;
    for (size_t i = 0; i < journal->ops.count && journal->ops.items[i].call_ns < held_ns; i++) {
        const struct op *op = &journal->ops.items[i];
        hindered = hindered || (op->load && op->group == group && op->outcome != LOAD_OK &&
                                request_end_ns(journal, op) < held_ns);
    }
    return hindered;
}

static struct gaps gaps_of(const struct measuring *m, size_t group, size_t number)
{
    const struct journal *journal = m->journal;
    struct gaps gaps = {0};
    int64_t changed_ns = journal->zero_ns;
    size_t holders = 0;
    bool ever = false;
    for (size_t i = 0;
         i < journal->holds.count && journal->holds.items[i].time_ns <= journal->end_ns; i++) {
        const struct hold_change *c = &journal->holds.items[i];
        if (!competes(journal->s, c, group, number)) {
            continue;
        }
        if (holders == 0 && (ever || figure_has_first_wait(m, c->time_ns) ||
                             was_hindered(journal, group, c->time_ns))) {
            add_gap(m, &gaps, changed_ns, c->time_ns);
        }
        gaps.held = gaps.held || (holders > 0 && changed_ns < m->to_ns && c->time_ns >= m->from_ns);
        holders = c->held ? holders + 1 : holders - 1;
        changed_ns = c->time_ns;
        ever = true;
    }
    if (holders == 0 && (ever || figure_has_first_wait(m, journal->end_ns) ||
                         was_hindered(journal, group, journal->end_ns))) {
        add_gap(m, &gaps, changed_ns, journal->end_ns);
        gaps.is_open = true;
        gaps.open_ns = figure_overlap_ns(m, changed_ns, journal->end_ns);
    }
    gaps.held = gaps.held || (holders > 0 && changed_ns < m->to_ns);
    return gaps;
}

/* Returns when it was first held after the timeline; INT64_MAX: never. */
static int64_t held_again_ns(const struct journal *journal, size_t group, size_t number)
{
    ARRAY_EACH (c, journal->holds) {
        if (c->time_ns > journal->end_ns && c->held && competes(journal->s, c, group, number)) {
            return c->time_ns;
        }
    }
    return INT64_MAX;
}

void measure_holding(struct measuring *m, size_t group)
{
    const struct journal *journal = m->journal;
    struct bounds sum = {0};
    struct bounds longest = {0};
    bool held = false;
    int64_t losses = 0;
    if (group >= journal->s->load_count ||
        !figure_fits_group(journal->s, FIGURE_HOLD_LOSSES, group)) {
        return;
    }
    for (size_t i = 0; i < journal->holds.count; i++) {
        const struct hold_change *c = &journal->holds.items[i];
        losses +=
            c->group == group && !c->held && c->time_ns >= m->from_ns && c->time_ns < m->to_ns;
    }
    for (size_t number = 1; number <= journal->s->loads[group].clients; number++) {
        struct gaps gaps = gaps_of(m, group, number);
        sum.lower = MAX(sum.lower, gaps.sum_ns);
        longest.lower = MAX(longest.lower, gaps.longest_ns);
        held = held || gaps.held;
        if (gaps.is_open) {
            const int64_t over_ns = held_again_ns(journal, group, number);
            add_rest_of_period(m, gaps.sum_ns, over_ns, &sum);
            add_rest_of_period(m, gaps.open_ns, over_ns, &longest);
        }
    }
    if (held) {
        figure_add(m, FIGURE_HOLD_LOSSES, group, losses);
    }
    figure_add_bounded(m, FIGURE_WITHOUT_HOLDER, group, sum.lower, sum);
    figure_add_bounded(m, FIGURE_HOLDER_GAP, group, longest.lower, longest);
}

/* The figures of clients that hold a lease, a lock or a leadership. */
#include "impl.h"

struct gaps {
    int64_t sum_ns;
    int64_t longest_ns;
};

/* True if the client of the change can hold what this client of the group wants to hold. */
static bool competes(const struct scenario *s, const struct hold_change *c, size_t group,
                     size_t number)
{
    enum hold_kind kind = s->loads[group].hold;
    return kind == HOLD_LEASE ? c->group == group && c->number == number
                              : s->loads[c->group].hold == kind;
}

static void add_gap(const struct measuring *m, struct gaps *gaps, int64_t from_ns, int64_t to_ns)
{
    int64_t length_ns = figure_overlap_ns(m, from_ns, to_ns);
    gaps->sum_ns += length_ns;
    gaps->longest_ns = length_ns > gaps->longest_ns ? length_ns : gaps->longest_ns;
}

static struct gaps gaps_of(const struct measuring *m, size_t group, size_t number)
{
    const struct journal *journal = m->journal;
    struct gaps gaps = {0, 0};
    int64_t free_ns = journal->zero_ns;
    size_t holders = 0;
    bool ever = false;
    for (size_t i = 0;
         i < journal->holds.count && journal->holds.items[i].time_ns <= journal->end_ns; i++) {
        const struct hold_change *c = &journal->holds.items[i];
        if (!competes(journal->s, c, group, number)) {
            continue;
        }
        if (c->held && holders == 0 && ever) {
            add_gap(m, &gaps, free_ns, c->time_ns);
        }
        holders = c->held ? holders + 1 : holders - 1;
        free_ns = c->time_ns;
        ever = true;
    }
    if (holders == 0) {
        add_gap(m, &gaps, free_ns, journal->end_ns);
    }
    return gaps;
}

void measure_holding(struct measuring *m, size_t group)
{
    const struct journal *journal = m->journal;
    struct gaps worst = {0, 0};
    int64_t losses = 0;
    if (group >= journal->s->load_count || journal->s->loads[group].hold == HOLD_NOTHING) {
        return;
    }
    for (size_t i = 0; i < journal->holds.count; i++) {
        const struct hold_change *c = &journal->holds.items[i];
        losses +=
            c->group == group && !c->held && c->time_ns >= m->from_ns && c->time_ns < m->to_ns;
    }
    for (size_t number = 1; number <= journal->s->loads[group].clients; number++) {
        struct gaps gaps = gaps_of(m, group, number);
        worst.sum_ns = gaps.sum_ns > worst.sum_ns ? gaps.sum_ns : worst.sum_ns;
        worst.longest_ns = gaps.longest_ns > worst.longest_ns ? gaps.longest_ns : worst.longest_ns;
    }
    figure_add(m, FIGURE_HOLD_LOSSES, group, losses);
    figure_add(m, FIGURE_WITHOUT_HOLDER, group, worst.sum_ns);
    figure_add(m, FIGURE_HOLDER_GAP, group, worst.longest_ns);
}

/* Collects the figures of the cluster and of each group. */
#include "impl.h"

void figure_add(struct measuring *m, enum figure_kind kind, size_t group, int64_t value)
{
    *ARRAY_PUSH(m->figures.mem, m->figures.list) = (struct figure){kind, group, value};
}

int64_t figure_overlap_ns(const struct measuring *m, int64_t from_ns, int64_t to_ns)
{
    from_ns = from_ns > m->from_ns ? from_ns : m->from_ns;
    to_ns = to_ns < m->to_ns ? to_ns : m->to_ns;
    return to_ns > from_ns ? to_ns - from_ns : 0;
}

struct figures figures_during(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    struct measuring m = {.journal = journal,
                          .from_ns = from_ns > journal->zero_ns ? from_ns : journal->zero_ns,
                          .to_ns = to_ns < journal->end_ns ? to_ns : journal->end_ns,
                          .figures = {.mem = journal->mem}};
    if (m.from_ns >= m.to_ns) {
        return m.figures;
    }
    measure_write_outage(&m, GROUP_CLUSTER);
    measure_leadership(&m);
    for (size_t group = 0; group < scenario_group_count(journal->s); group++) {
        measure_requests(&m, group);
        measure_write_outage(&m, group);
        measure_watch_delay(&m, group);
        measure_holding(&m, group);
    }
    return m.figures;
}

struct figures figures_of_run(const struct journal *journal)
{
    return figures_during(journal, journal->zero_ns, journal->end_ns);
}

void figures_fini(struct figures *figures)
{
    mem_free(figures->mem, figures->list.items);
    *figures = (struct figures){.mem = figures->mem};
}

const struct figure *figures_find(const struct figures *figures, enum figure_kind kind,
                                  size_t group)
{
    for (size_t i = 0; i < figures->list.count; i++) {
        if (figures->list.items[i].kind == kind && figures->list.items[i].group == group) {
            return &figures->list.items[i];
        }
    }
    return NULL;
}

size_t figures_rank(size_t count, size_t percent)
{
    return (count * percent + 99) / 100 - 1;
}

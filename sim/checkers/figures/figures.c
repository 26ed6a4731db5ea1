/* Collects the figures of the cluster and of each group. */
#include "base/macros.h"
#include "impl.h"

void figure_add(struct measuring *m, enum figure_kind kind, size_t group, int64_t value)
{
    figure_add_bounded(m, kind, group, value, (struct bounds){value, value, 0});
}

void figure_add_bounded(struct measuring *m, enum figure_kind kind, size_t group, int64_t value,
                        struct bounds bounds)
{
    bounds.lower = MIN(bounds.lower, value);
    bounds.upper = MAX(bounds.upper, value);
    bounds.unseen = bounds.lower != bounds.upper ? bounds.unseen : 0;
    *ARRAY_PUSH(m->figures.mem, m->figures.list) =
        (struct figure){.kind = kind, .group = group, .value = value, .bounds = bounds};
}

void figure_add_instance(struct measuring *m, enum figure_kind kind, size_t group, size_t instance,
                         struct bounds bounds)
{
    struct figures *figures = &m->figures;
    figure_add_bounded(m, kind, group, bounds.lower, bounds);
    const struct figure own = figures->list.items[--figures->list.count];
    *ARRAY_PUSH(figures->mem, figures->of_instances) =
        (struct instance_figure){own, instance, m->journal->instances[instance].name};
    const struct figure *others = figures_find(figures, kind, group);
    bounds = own.bounds;
    if (others != NULL) { /* it is the last one */
        bounds.lower = MAX(bounds.lower, others->bounds.lower);
        bounds.upper = MAX(bounds.upper, others->bounds.upper);
        bounds.unseen |= others->bounds.unseen;
        figures->list.count--;
    }
    figure_add_bounded(m, kind, group, bounds.lower, bounds);
}

int64_t figure_overlap_ns(const struct measuring *m, int64_t from_ns, int64_t to_ns)
{
    from_ns = from_ns > m->from_ns ? from_ns : m->from_ns;
    to_ns = to_ns < m->to_ns ? to_ns : m->to_ns;
    return to_ns > from_ns ? to_ns - from_ns : 0;
}

bool figure_has_first_wait(const struct measuring *m, int64_t held_ns)
{
    return m->from_ns > m->journal->zero_ns || (held_ns >= m->to_ns && m->rest_ns == 0);
}

void measure_group(struct measuring *m, size_t group)
{
    if (group == GROUP_CLUSTER) {
        measure_write_outage(m, GROUP_CLUSTER);
        measure_leadership(m);
        measure_server(m);
    } else if (group == GROUP_COMMAND) {
        measure_app_calls(m, group);
    } else if (scenario_group_app(m->journal->s, group) != NULL) {
        measure_leaders(m, group);
        measure_app_calls(m, group);
    } else {
        measure_requests(m, group);
        measure_write_outage(m, group);
        measure_watch_delay(m, group);
        measure_watch_staleness(m, group);
        measure_holding(m, group);
    }
}

static struct figures measure_all(struct measuring m)
{
    const struct journal *journal = m.journal;
    m.from_ns = MAX(m.from_ns, journal->zero_ns);
    m.to_ns = MIN(m.to_ns, journal->end_ns);
    m.figures.mem = journal->mem;
    if (m.from_ns >= m.to_ns) {
        return m.figures;
    }
    if (journal->member_count > 0) {
        measure_group(&m, GROUP_CLUSTER);
    }
    for (size_t group = 0; group < scenario_group_count(journal->s); group++) {
        measure_group(&m, group);
        if (scenario_group_app(journal->s, group) != NULL) {
            measure_app_connections(&m, group);
            measure_watch_lag(&m, group);
        }
    }
    measure_group(&m, GROUP_COMMAND);
    measure_app_connections(&m, GROUP_COMMAND);
    for (size_t i = 0; i < m.figures.list.count && m.is_provisional; i++) {
        widen_for_rest_of_run(&m, &m.figures.list.items[i]);
    }
    return m.figures;
}

struct figures figures_during(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    return measure_all((struct measuring){.journal = journal, .from_ns = from_ns, .to_ns = to_ns});
}

struct figures figures_so_far(const struct journal *journal, int64_t from_ns, int64_t to_ns,
                              int64_t rest_ns)
{
    return measure_all((struct measuring){.journal = journal,
                                          .from_ns = from_ns,
                                          .to_ns = to_ns,
                                          .is_provisional = true,
                                          .rest_ns = rest_ns});
}

struct figures figures_of_run(const struct journal *journal)
{
    return figures_during(journal, journal->zero_ns, journal->end_ns);
}

void figures_fini(struct figures *figures)
{
    mem_free(figures->mem, figures->list.items);
    mem_free(figures->mem, figures->of_instances.items);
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

/* True if the group has requests of one of the workloads in the set. */
static bool sends(const struct load_spec *load, uint64_t set)
{
    return (scenario_workloads_of(load) & set) != 0 && load->hold == HOLD_NOTHING;
}

bool figure_fits_group(const struct scenario *s, enum figure_kind kind, size_t group)
{
    const struct app_spec *app = scenario_group_app(s, group);
    if (app != NULL) {
        return (figure_types[kind].scopes & OF_APP) != 0 && app->patterns[SIGN_LEADS] != NULL;
    }
    const int64_t probe_ns[] = {s->probe.put_ns, s->probe.get_ns, s->probe.serializable_ns};
    const struct load_spec *load = group < s->load_count ? &s->loads[group] : NULL;
    bool probes = load == NULL && probe_ns[group - s->load_count] != 0;
    switch (kind) {
    case FIGURE_SERVED: return load != NULL || probes;
    case FIGURE_LATENCY_P50:
    case FIGURE_LATENCY_P99:
    case FIGURE_LATENCY_MAX:
        return load != NULL ? sends(load, workloads_with(WORK_ONE_CALL)) : probes;
    case FIGURE_WATCH_DELAY_P99:
    case FIGURE_WATCH_DELAY_MAX:
        return load != NULL && sends(load, bit(LOAD_OP_WATCH)) && sends(load, bit(LOAD_OP_PUT)) &&
               !sends(load, workloads_with(WORK_SEEDED));
    case FIGURE_WATCH_STALENESS:
    case FIGURE_MISSED_EVENTS: return load != NULL && load->hold == HOLD_WATCH;
    case FIGURE_HOLD_LOSSES:
    case FIGURE_WITHOUT_HOLDER:
    case FIGURE_HOLDER_GAP:
        return load != NULL && load->hold != HOLD_NOTHING && load->hold != HOLD_WATCH;
    default: return false;
    }
}

bool figure_covers_rest_of_run(const struct journal *journal, enum figure_kind kind, int64_t to_ns)
{
    return (kind == FIGURE_MOST_LEADERS || kind == FIGURE_SEVERAL_LEADERS) &&
           to_ns >= journal->end_ns;
}

size_t figures_rank(size_t count, size_t percent)
{
    return (count * percent + 99) / 100 - 1;
}

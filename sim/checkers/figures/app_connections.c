/* How many connections the instances of an application had open to members. */
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

/* Returns the highest count within the interval, with the first time at which it held. */
static struct app_connection_count peak_of(const struct measuring *m,
                                           const struct instance_view *view)
{
    struct app_connection_count peak = {.time_ns = m->from_ns};
    ARRAY_EACH (count, view->requests.connections) {
        if (count->time_ns <= m->from_ns) {
            peak.open = count->open;
        } else if (count->time_ns < m->to_ns && count->open > peak.open) {
            peak = *count;
        }
    }
    return peak;
}

void measure_app_connections(struct measuring *m, size_t group)
{
    const struct instances all = all_instances_of(m->journal, group);
    bool has_connected = false;
    ARRAY_EACH (view, all) {
        has_connected |= view->requests.connections.count > 0;
    }
    for (size_t i = 0; i < all.count && has_connected; i++) {
        const int64_t most = peak_of(m, &all.items[i]).open;
        figure_add_instance(m, FIGURE_OPEN_CONNECTIONS, group,
                            (size_t)(&all.items[i] - m->journal->instances),
                            (struct bounds){most, most, 0});
    }
}

static void write_peak(const struct journal *journal, const struct instance_view *view,
                       struct app_connection_count peak, struct buf *out)
{
    int64_t opened = 0;
    int64_t before = 0;
    ARRAY_EACH (count, view->requests.connections) {
        if (count->time_ns <= peak.time_ns) {
            opened += count->open > before;
            before = count->open;
        }
    }
    buf_printf(out, "%s had %lld connections open at ", view->name, (long long)peak.open);
    format_time(journal, peak.time_ns, out);
    buf_printf(out, "s; it had opened %lld by then", (long long)opened);
}

struct failure_origin explain_app_connections(const struct measuring *m,
                                              const struct figure *figure, struct buf *out)
{
    const struct instances all = all_instances_of(m->journal, figure->group);
    struct failure_origin origin = {.from_ns = m->from_ns, .to_ns = m->to_ns};
    ARRAY_EACH (view, all) {
        const struct app_connection_count peak = peak_of(m, view);
        if (peak.open >= figure->value) {
            origin.to_ns = peak.time_ns;
            origin.instances = instance_bit((size_t)(view - m->journal->instances));
            write_peak(m->journal, view, peak, out);
            break;
        }
    }
    return origin;
}

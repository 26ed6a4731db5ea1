#include "calls_axis.h"

#include "base/text.h"

#define AXIS_PAD  48 /* before the first time and after the last */
#define GAP_LEAST 20

/* Returns how many times on the axis are before this one. */
static size_t rank_of(const struct calls_axis *a, int64_t time_ns)
{
    size_t rank = 0;
    while (rank < a->time_count && a->times_ns[rank] < time_ns) {
        rank++;
    }
    return rank;
}

static void add_time(struct calls_axis *a, int64_t time_ns)
{
    size_t at = rank_of(a, time_ns);
    if (time_ns != INT64_MAX && (at == a->time_count || a->times_ns[at] != time_ns)) {
        a->time_count++;
        memmove(&a->times_ns[at + 1], &a->times_ns[at], (a->time_count - 1 - at) * sizeof(time_ns));
        a->times_ns[at] = time_ns;
    }
}

static int part_of(int pixels, int64_t part, int64_t whole)
{
    return whole > 0 ? (int)((double)pixels * (double)part / (double)whole) : 0;
}

void axis_make(struct calls_axis *a, const struct wrong_answer *w, bool has_times)
{
    for (size_t i = 0; i < w->calls.count; i++) {
        const struct shown_call *call = &w->calls.items[i];
        add_time(a, call->sent_ns);
        add_time(a, call->answered_ns);
        for (size_t k = 0; k < call->earlier.count; k++) {
            add_time(a, call->earlier.items[k].at_ns);
        }
    }
    const int64_t *times = a->times_ns;
    int gaps = (int)a->time_count - 1;
    int room = a->right - a->left - 2 * AXIS_PAD;
    int least = gaps > 0 && (!has_times || gaps * GAP_LEAST > room) ? room / gaps : GAP_LEAST;
    a->decimals = 3;
    for (int i = 0; i <= gaps; i++) {
        a->xs[i] = a->left + AXIS_PAD + i * least +
                   part_of(room - gaps * least, times[i] - times[0], times[gaps] - times[0]);
        int64_t gap_ns = i > 0 ? times[i] - times[i - 1] : SEC_NS;
        int decimals = gap_ns >= MS_NS ? 3 : gap_ns >= 100 * US_NS ? 4 : gap_ns >= US_NS ? 6 : 9;
        a->decimals = decimals > a->decimals ? decimals : a->decimals;
    }
}

int axis_x(const struct calls_axis *a, int64_t time_ns)
{
    const int64_t *times = a->times_ns;
    size_t last = a->time_count - 1;
    size_t at = rank_of(a, time_ns);
    int64_t pad_ns = (times[last] - times[0]) / 8 + 1;
    if (at == 0) {
        return time_ns < times[0] - pad_ns
                   ? a->left
                   : a->xs[0] - part_of(AXIS_PAD, times[0] - time_ns, pad_ns);
    }
    if (at > last) {
        return time_ns > times[last] + pad_ns
                   ? a->right
                   : a->xs[last] + part_of(a->right - a->xs[last], time_ns - times[last], pad_ns);
    }
    return a->xs[at - 1] +
           part_of(a->xs[at] - a->xs[at - 1], time_ns - times[at - 1], times[at] - times[at - 1]);
}

const char *axis_seconds(const struct calls_axis *a, struct mem *mem, int64_t ns)
{
    int64_t unit = 1;
    for (int i = a->decimals; i < 9; i++) {
        unit *= 10;
    }
    int64_t units = ((ns < 0 ? -ns : ns) + unit / 2) / unit;
    return text_printf(mem, "%s%lld.%0*lld", ns < 0 ? "-" : "",
                       (long long)(units / (SEC_NS / unit)), a->decimals,
                       (long long)(units % (SEC_NS / unit)));
}

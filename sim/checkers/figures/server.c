/* The figures that etcd itself reports: the size of its database, metrics, and warnings in its log.
 */
#include "impl.h"

#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

#define BUCKETS_MAX 32

static bool counts(const struct measuring *m, const struct metric_sample *s, enum figure_kind kind)
{
    return s->kind == kind && s->time_ns >= m->from_ns && s->time_ns <= m->to_ns;
}

/* Returns the bound of the bucket that has a member's 99th percentile; the last finite bound if it
 * lies beyond that, and then sets *is_beyond. */
static int64_t p99_of(const struct measuring *m, enum figure_kind kind, size_t member,
                      bool *is_beyond)
{
    int64_t bounds_ns[BUCKETS_MAX];
    int64_t sums[BUCKETS_MAX] = {0};
    size_t count = 0;
    for (size_t i = 0; i < m->journal->metrics.count; i++) {
        const struct metric_sample *s = &m->journal->metrics.items[i];
        size_t k = 0;
        while (k < count && bounds_ns[k] != s->bound_ns) {
            k++;
        }
        if (counts(m, s, kind) && s->member == member && k < BUCKETS_MAX) {
            count += k == count;
            bounds_ns[k] = s->bound_ns;
            sums[k] += s->growth;
        }
    }
    if (count < 2 || sums[count - 1] == 0) {
        return NOT_MEASURED;
    }
    size_t k = 0;
    while (k + 1 < count && (size_t)sums[k] <= figures_rank((size_t)sums[count - 1], 99)) {
        k++;
    }
    *is_beyond |= k + 1 == count;
    return bounds_ns[k + 1 < count ? k : count - 2];
}

static int64_t metric_of(const struct measuring *m, enum figure_kind kind, size_t member)
{
    int64_t value = NOT_MEASURED;
    for (size_t i = 0; i < m->journal->metrics.count; i++) {
        const struct metric_sample *s = &m->journal->metrics.items[i];
        if (!counts(m, s, kind) || s->member != member) {
            continue;
        }
        if (kind == FIGURE_FAILED_PROPOSALS) {
            value = (value > 0 ? value : 0) + s->growth;
        } else if (kind != FIGURE_PENDING_PROPOSALS || s->value > value) {
            value = s->value;
        }
    }
    return value;
}

/* Each figure is that of the worst member. */
static void measure_metrics(struct measuring *m)
{
    for (enum figure_kind kind = FIGURE_DATABASE; kind <= FIGURE_BACKEND_COMMIT; kind++) {
        int64_t worst = NOT_MEASURED;
        bool is_beyond = false;
        for (size_t i = 0; i < m->journal->member_count; i++) {
            int64_t value = figure_types[kind].unit == UNIT_DURATION
                                ? p99_of(m, kind, i, &is_beyond)
                                : metric_of(m, kind, i);
            worst = value > worst ? value : worst;
        }
        if (is_beyond) {
            figure_add_bounded(m, kind, GROUP_CLUSTER, 2 * worst,
                               (struct bounds){worst, FIGURE_UNBOUNDED, UNSEEN_BUCKET});
        } else if (worst != NOT_MEASURED) {
            figure_add(m, kind, GROUP_CLUSTER, worst);
        }
    }
}

static void measure_database(struct measuring *m)
{
    const struct journal *journal = m->journal;
    struct buf bytes = {.mem = journal->mem};
    ProtobufCMessage *answer = NULL;
    int64_t size = 0;
    for (size_t i = journal->calls.calls.count; i-- > 0 && answer == NULL;) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call_is_own(call) && call->method == METHOD_STATUS && call->end == CALL_END_OK &&
            call->end_ns >= m->from_ns && call->end_ns <= m->to_ns &&
            pb_unpack(journal->mem, &etcdserverpb__status_response__descriptor,
                      call_bytes_read(call->answer, &bytes), &pb_limits_request, &answer) == 0) {
            size = ((Etcdserverpb__StatusResponse *)answer)->dbsize;
        }
    }
    if (size > 0) { /* a driver does not report it */
        figure_add(m, FIGURE_DATABASE, GROUP_CLUSTER, size);
    }
    pb_free(journal->mem, answer);
    buf_fini(&bytes);
}

void measure_server(struct measuring *m)
{
    const struct journal *journal = m->journal;
    measure_metrics(m);
    if (!journal->system->logs_slowness) {
        return;
    }
    if (figures_find(&m->figures, FIGURE_DATABASE, GROUP_CLUSTER) == NULL) {
        measure_database(m);
    }
    for (enum figure_kind kind = FIGURE_SLOW_REQUESTS; kind <= FIGURE_LATE_HEARTBEATS; kind++) {
        int64_t count = 0;
        for (size_t i = 0; i < journal->slowness.count; i++) {
            const struct slowness *line = &journal->slowness.items[i];
            count += line->kind == kind && line->time_ns >= m->from_ns && line->time_ns < m->to_ns;
        }
        figure_add(m, kind, GROUP_CLUSTER, count);
    }
}

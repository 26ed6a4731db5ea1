/* The times in which the cluster had one leader and no faults. Leases must expire then, watches
 * must get their events, and no member lags. */
#include "answers/answers.h"
#include "base/sort.h"
#include "impl.h"

struct interval {
    int64_t from_ns;
    int64_t to_ns;
};

struct finding {
    struct journal *journal;
    ARRAY(struct interval) troubles;
};

static void add(struct finding *f, int64_t from_ns, int64_t to_ns)
{
    *PUSH(f->journal, f->troubles) = (struct interval){from_ns, to_ns};
}

static void add_track(struct finding *f, const struct oracle_track *track)
{
    for (size_t i = 0; i < track->count; i++) {
        if (track->spans[i].state != ORACLE_MUST) {
            add(f, track->spans[i].from_ns, track->spans[i].to_ns);
        }
    }
}

int64_t fault_silence_end_ns(const struct journal *journal, const struct fault *fault)
{
    if (fault->to_ns == NEVER_NS) {
        return INT64_MAX / 2;
    }
    /* Waits between retransmissions double, so they last at most as long as the cut. */
    bool backs_off = journal->s->tcp_backoff && strcmp(fault->kind, "clock") != 0;
    return fault->to_ns + (backs_off ? fault->to_ns - fault->from_ns + TCP_BACKOFF_FIRST_NS : 0);
}

/* Members need up to the oracle's bound to recover from each of these. */
static void add_events(struct finding *f)
{
    const struct journal *journal = f->journal;
    const struct prediction *oracle = &journal->oracle;
    for (size_t i = 0; i < oracle->samples.count; i++) {
        const struct oracle_sample *s = &oracle->samples.items[i];
        if (((s->running | s->paused) & ~(s->answer.set & s->published)) != 0) {
            add(f, s->time_ns,
                i + 1 < oracle->samples.count ? s[1].time_ns + oracle->bound_ns : INT64_MAX);
        }
    }
    for (size_t i = 0; i < journal->faults.count; i++) {
        const struct fault *fault = &journal->faults.items[i];
        if (strcmp(fault->kind, "link") == 0 || strcmp(fault->kind, "partition") == 0 ||
            strcmp(fault->kind, "clock") == 0 ||
            (journal->s->tcp_backoff && strcmp(fault->kind, "power-off") == 0)) {
            add(f, fault->from_ns, fault_silence_end_ns(journal, fault) + oracle->bound_ns);
        }
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        int64_t time_ns = journal->roles.items[i].time_ns;
        add(f, time_ns, time_ns + oracle->timeouts.election_ns);
    }
}

/* No lease ends during the alarm CORRUPT. It may last from a request that raises it, or from the
 * last successful write before a refusal for it, until a later write succeeds. */
static void add_corruption(struct finding *f)
{
    const struct call_log *log = &f->journal->calls;
    int64_t healthy_ns = 0;
    struct interval alarm = {INT64_MAX, 0};
    for (size_t i = 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        bool raises = call_raises_corrupt(call, f->journal->mem);
        bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                      call->method == METHOD_LEASE_GRANT;
        if (raises || call->status == GRPC_DATA_LOSS) {
            int64_t from_ns = raises ? call->sent_ns : healthy_ns;
            alarm.from_ns = from_ns < alarm.from_ns ? from_ns : alarm.from_ns;
            alarm.to_ns = call->end_ns > alarm.to_ns ? call->end_ns : alarm.to_ns;
        } else if (writes && call->end == CALL_END_OK && call->queued_ns > alarm.to_ns) {
            if (alarm.from_ns != INT64_MAX) {
                add(f, alarm.from_ns, call->end_ns);
            }
            alarm.from_ns = INT64_MAX;
            healthy_ns = call->queued_ns;
        }
    }
    add(f, alarm.from_ns, INT64_MAX);
}

static int by_beginning(const void *a, const void *b, void *ctx)
{
    const struct interval *x = a;
    const struct interval *y = b;
    (void)ctx;
    return (x->from_ns > y->from_ns) - (x->from_ns < y->from_ns);
}

/* Returns the part of the settle phase after the last election, and after the end of the alarm
 * CORRUPT. Members that it has not healed may still have faults. */
static struct answers_calm settled_time(const struct journal *journal)
{
    struct answers_calm calm = {.from_ns = journal->end_ns, .to_ns = journal_now(journal)};
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *change = &journal->roles.items[i];
        if (change->role == OBS_LEADER && change->time_ns > calm.from_ns) {
            calm.from_ns = change->time_ns;
        }
    }
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->route->client->source == SOURCE_SETTLE && call->method == METHOD_ALARM &&
            call->end != CALL_END_NONE && call->end_ns > calm.from_ns) {
            calm.from_ns = call->end_ns;
        }
    }
    return calm;
}

size_t calms_find(struct journal *journal, const struct answers_calm **found)
{
    struct finding f = {.journal = journal};
    ARRAY(struct answers_calm) calms = {0};
    /* Polling does not show that no member lags. */
    if (!journal_is_polled(journal) && journal->end_ns > journal->zero_ns) {
        add_track(&f, &journal->oracle.writes);
        add_track(&f, &journal->oracle.predicted);
        add_events(&f);
        add_corruption(&f);
        add(&f, journal->end_ns, INT64_MAX);
    }
    sort_stable(f.troubles.items, f.troubles.count, sizeof(struct interval), by_beginning, NULL,
                journal->mem);
    int64_t from_ns = journal->zero_ns;
    for (size_t i = 0; i < f.troubles.count; i++) {
        const struct interval *trouble = &f.troubles.items[i];
        if (trouble->from_ns > from_ns) {
            *PUSH(journal, calms) = (struct answers_calm){from_ns, trouble->from_ns, true};
        }
        from_ns = trouble->to_ns > from_ns ? trouble->to_ns : from_ns;
    }
    if (journal->settle.done && journal->settle.healed != 0 &&
        journal_leader(journal) != SIZE_MAX) {
        *PUSH(journal, calms) = settled_time(journal);
    }
    mem_free(journal->mem, f.troubles.items);
    *found = calms.items;
    return calms.count;
}

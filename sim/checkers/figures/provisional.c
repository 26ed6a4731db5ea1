/* The figures of a run that was cut short. Their bounds contain every value that the whole run can
 * still have, so a limit that both bounds miss is violated for good. */
#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

/* How a figure can change while its interval goes on. */
enum growth {
    GROWS,           /* a count, a sum or a maximum */
    GROWS_WITH_TIME, /* by no more than the time that passes */
    BY_REQUESTS,     /* its bounds already allow for later_requests */
    VARIES
};

static enum growth growth_of(enum figure_kind kind)
{
    switch (kind) {
    case FIGURE_WRITE_OUTAGE:
    case FIGURE_ELECTIONS:
    case FIGURE_FAILED_PROPOSALS:
    case FIGURE_PENDING_PROPOSALS:
    case FIGURE_SLOW_REQUESTS:
    case FIGURE_SLOW_SYNCS:
    case FIGURE_LATE_HEARTBEATS:
    case FIGURE_WATCH_DELAY_MAX:
    case FIGURE_WATCH_STALENESS:
    case FIGURE_MISSED_EVENTS:
    case FIGURE_HOLD_LOSSES:
    case FIGURE_MOST_LEADERS:
    case FIGURE_LEADER_CHANGES:
    case FIGURE_WITHOUT_HOLDER:
    case FIGURE_HOLDER_GAP:
    case FIGURE_CALLS_SERVED:
    case FIGURE_CALLS_FAILED:
    case FIGURE_CALLS_REJECTED:
    case FIGURE_CALLS_IN_FAULTS:
    case FIGURE_LOST_LEASES:
    case FIGURE_CANCELED_WATCHES:
    case FIGURE_OPEN_CONNECTIONS:
    case FIGURE_WATCH_LAG:
    case FIGURE_UNSERVED: return GROWS;
    case FIGURE_WITHOUT_LEADER:
    case FIGURE_SEVERAL_LEADERS: return GROWS_WITH_TIME;
    case FIGURE_REQUESTS:
    case FIGURE_SERVED:
    case FIGURE_LATENCY_P50:
    case FIGURE_LATENCY_P99:
    case FIGURE_LATENCY_MAX: return BY_REQUESTS;
    case FIGURE_DATABASE:
    case FIGURE_DATABASE_USED:
    case FIGURE_WAL_SYNC:
    case FIGURE_BACKEND_COMMIT:
    case FIGURE_WATCH_DELAY_P99:
    case FIGURE_KIND_COUNT: break;
    }
    return VARIES;
}

static int64_t later_recorded(const struct measuring *m, size_t group)
{
    int64_t left = (int64_t)m->journal->s->loads[group].request_count;
    ARRAY_EACH (op, m->journal->ops) {
        left -= op->load && op->group == group && op->call_ns < m->to_ns;
    }
    return MAX(left, 0);
}

int64_t later_requests(const struct measuring *m, size_t group)
{
    const struct scenario *s = m->journal->s;
    int64_t clients = 1;
    int64_t period_ns = 0;
    if (m->rest_ns == 0) {
        return 0;
    }
    if (group >= s->load_count) {
        const int64_t probe_ns[] = {s->probe.put_ns, s->probe.get_ns, s->probe.serializable_ns};
        period_ns = probe_ns[group - s->load_count];
    } else {
        const struct load_spec *load = &s->loads[group];
        if (load->hold != HOLD_NOTHING || load->retries > 0) {
            return REQUESTS_UNBOUNDED;
        }
        if (load->recorded) {
            return later_recorded(m, group);
        }
        clients = (int64_t)load->clients;
        period_ns = load->rate > 0 ? clients * load->rate_ns / (int64_t)load->rate : 0;
    }
    if (period_ns == 0 || m->rest_ns == INT64_MAX) {
        return REQUESTS_UNBOUNDED;
    }
    /* On real processes, requests that are already due may still be unsent. */
    const int64_t late_ns =
        journal_can(m->journal, HAS_VIRTUAL_TIME) ? 0 : m->journal->platform.slack_ns;
    return clients * MIN((m->rest_ns + late_ns) / period_ns + 1, REQUESTS_UNBOUNDED / clients);
}

bool figures_have_open_request(const struct journal *journal, int64_t before_ns)
{
    ARRAY_EACH (op, journal->ops) {
        if (op->call_ns < before_ns && op->service != SERVICE_COUNT &&
            !request_ended(journal, op)) {
            return true;
        }
    }
    return false;
}

static bool has_later_write(const struct measuring *m, size_t group)
{
    ARRAY_EACH (op, m->journal->ops) {
        if (op->call_ns >= m->to_ns && op->service == SERVICE_WRITES &&
            request_is_served(m->journal, op) &&
            (group == GROUP_CLUSTER || request_group(m->journal, op) == group)) {
            return true;
        }
    }
    return false;
}

/* True if what happens after the run's end can raise the figure of an interval that is over: a
 * further failed attempt adds the pause before it to an outage, a put is acknowledged, an open call
 * meets a fault, or a poll shows a change of roles. */
static bool may_grow_afterwards(const struct measuring *m, const struct figure *f)
{
    const struct journal *journal = m->journal;
    const int64_t since_ns = journal->end_ns - m->to_ns;
    switch (f->kind) {
    case FIGURE_WRITE_OUTAGE: return since_ns <= REPETITION_NS && !has_later_write(m, f->group);
    case FIGURE_WATCH_STALENESS:
    case FIGURE_WATCH_LAG:
    case FIGURE_MISSED_EVENTS: return figures_have_open_request(journal, m->to_ns);
    case FIGURE_CALLS_IN_FAULTS:
        return figures_find(&m->figures, FIGURE_CALLS_SERVED, f->group)->bounds.unseen != 0;
    case FIGURE_WITHOUT_LEADER: return since_ns < roles_delay_ns(journal);
    default: return false;
    }
}

void widen_for_rest_of_run(const struct measuring *m, struct figure *f)
{
    const enum growth growth = growth_of(f->kind);
    struct bounds *b = &f->bounds;
    if (figure_covers_rest_of_run(m->journal, f->kind, m->to_ns)) {
        b->upper = FIGURE_UNBOUNDED;
        return;
    }
    if (growth == BY_REQUESTS || (m->rest_ns == 0 && !may_grow_afterwards(m, f))) {
        return;
    }
    const int64_t unseen_ns = f->kind == FIGURE_WITHOUT_LEADER ? roles_delay_ns(m->journal) : 0;
    const bool is_limited =
        growth == GROWS_WITH_TIME && m->rest_ns != INT64_MAX && b->upper != FIGURE_UNBOUNDED;
    b->lower = growth == VARIES ? 0 : MAX(b->lower - unseen_ns, 0);
    b->upper = is_limited ? b->upper + m->rest_ns + unseen_ns : FIGURE_UNBOUNDED;
}

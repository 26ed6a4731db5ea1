#include "pod_history.h"

#include "base/assert.h"
#include "journal/call_parts.h"

#define HARMS (~(unsigned)STARTS_MEMBER)

const struct pod_event *pod_event_before(const struct journal *journal, unsigned kinds,
                                         size_t member, int64_t time_ns)
{
    for (size_t i = journal->pods->events.count; i-- > 0;) {
        const struct pod_event *event = &journal->pods->events.items[i];
        if ((kinds & KIND(event->kind)) != 0 && event->time_ns <= time_ns &&
            (member == SIZE_MAX ||
             (event->kind != POD_EVENT_REPLICAS && event->member == member))) {
            return event;
        }
    }
    return NULL;
}

uint64_t pod_replicas_at(const struct journal *journal, int64_t time_ns)
{
    const struct pod_event *event =
        pod_event_before(journal, KIND(POD_EVENT_REPLICAS), SIZE_MAX, time_ns);
    return event != NULL ? event->replicas : 0;
}

/* The journal lists the steps that delete pods among the faults. */
static bool is_deletion(const struct journal *journal, const struct fault *fault, size_t member)
{
    const struct pod_event *deletion = pod_event_before(journal, DELETIONS, member, fault->from_ns);
    const bool ends_replica = (pod_replicas_at(journal, fault->from_ns - 1) &
                               ~pod_replicas_at(journal, fault->from_ns) & bit(member)) != 0;
    return (fault->effects & HARMS) == ENDS_PROCESS &&
           (ends_replica || (deletion != NULL && deletion->time_ns == fault->from_ns));
}

bool pod_met_fault(const struct journal *journal, size_t member, unsigned effects, int64_t from_ns,
                   int64_t to_ns)
{
    ASSERT(member < ORACLE_MEMBERS_MAX);
    ARRAY_EACH (fault, journal->faults) {
        const int64_t open_ns = fault->once ? fault->from_ns : journal_observed_ns(journal);
        if ((fault->victims & bit(member)) != 0 && (fault->effects & effects) != 0 &&
            fault->from_ns <= to_ns &&
            (fault->to_ns != NEVER_NS ? fault->to_ns : open_ns) >= from_ns &&
            !is_deletion(journal, fault, member)) {
            return true;
        }
    }
    return false;
}

bool pod_loads(const struct journal *journal, size_t member, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (fault, journal->faults) {
        if (strcmp(fault->kind, POD_SLOW_START) == 0 && fault->victims == bit(member) &&
            fault->from_ns <= to_ns && (fault->to_ns == NEVER_NS || fault->to_ns >= from_ns)) {
            return true;
        }
    }
    return false;
}

/* True if the pod exists at this time, and has been ready since it was created. Without a chart
 * there are no probes, so a pod is ready while its member serves as a voter. */
static bool has_started(const struct journal *journal, size_t member, int64_t time_ns)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    const struct pod_event *life =
        pod_event_before(journal, DELETIONS | KIND(POD_EVENT_CREATED), member, time_ns);
    if (life == NULL || life->kind != POD_EVENT_CREATED || sample == NULL) {
        return false;
    }
    if (pods_have_chart(&journal->options.apps.member)) {
        const struct pod_event *ready =
            pod_event_before(journal, KIND(POD_EVENT_READY), member, time_ns);
        return ready != NULL && ready > life;
    }
    for (; sample != NULL; sample = journal_sample_at(journal, sample->time_ns - 1)) {
        if ((sample->running & sample->published & bit(member)) != 0 &&
            config_votes(&sample->newest, sample->ids[member])) {
            return true;
        }
        if (sample->time_ns <= life->time_ns) {
            break;
        }
    }
    return false;
}

static bool overlaps_with(const struct journal *journal, const struct pod_event *deletion,
                          size_t other, int64_t until_ns)
{
    const int64_t time_ns = deletion->time_ns;
    const struct pod_event *last = pod_event_before(journal, DELETIONS, other, until_ns);
    const struct pod_event *life =
        pod_event_before(journal, KIND(POD_EVENT_CREATED) | KIND(POD_EVENT_GONE), other, time_ns);
    const bool is_updated = last != NULL && last->kind == POD_EVENT_UPDATED;
    if (is_updated && deletion->kind == POD_EVENT_SCALED_DOWN) {
        return false; /* the chart's policy lets the controller do both at once */
    }
    if (last != NULL && last->time_ns >= time_ns) {
        return true;
    }
    const bool counts = (pod_replicas_at(journal, time_ns) & bit(other)) != 0 ||
                        (life != NULL && life->kind == POD_EVENT_CREATED);
    return counts && !has_started(journal, other, time_ns);
}

bool pod_deletion_overlaps(const struct facts *facts, const struct pod_event *deletion,
                           int64_t until_ns)
{
    for (size_t i = 0; i < facts->journal->member_count && deletion->kind != POD_EVENT_UPDATED;
         i++) {
        if (i != deletion->member && overlaps_with(facts->journal, deletion, i, until_ns)) {
            return true;
        }
    }
    return false;
}

/* Returns the members that were leaders at some moment between these times. */
static uint64_t leaders_between(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    uint64_t leaders = 0;
    ARRAY_EACH (change, journal->roles) {
        if (change->time_ns <= to_ns && !change->down && change->role == OBS_LEADER) {
            leaders |= bit(change->member);
        } else if (change->time_ns < from_ns) {
            leaders &= ~bit(change->member);
        }
    }
    return leaders;
}

bool pod_was_hindered(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    const struct oracle_sample *sample = journal_sample_at(journal, to_ns);
    if (sample == NULL || pod_met_fault(journal, member, HARMS, from_ns, to_ns)) {
        return true;
    }
    size_t unaffected = sample->newest.voter_count;
    for (size_t i = 0; i < journal->member_count; i++) {
        if (i != member && config_votes(&sample->newest, sample->ids[i]) &&
            (pod_met_fault(journal, i, HARMS, from_ns, to_ns) ||
             facts_link_fault(facts, member, i, from_ns, to_ns) ||
             facts_delayed(facts, member, bit(i), from_ns, to_ns))) {
            unaffected--;
        }
    }
    /* A slow leader holds up all members. */
    return unaffected < oracle_quorum(sample->newest.voter_count) ||
           facts_may_affect(facts, leaders_between(journal, from_ns, to_ns),
                            SLOWS_MEMBER | STRAINS_DISK | HOLDS_THREAD, from_ns, to_ns);
}

static void note_requests(const struct instance_view *view, bool is_pod, enum call_method method,
                          int64_t time_ns, struct member_request *last)
{
    ARRAY_EACH (request, view->requests.list) {
        if (request->method == method && request->result != APP_REJECTED &&
            request->sent_ns <= time_ns && request->sent_ns > last->sent_ns) {
            *last = (struct member_request){request->sent_ns, is_pod ? view->name : NULL};
        }
    }
}

struct member_request member_request_before(const struct journal *journal, enum call_method method,
                                            int64_t time_ns)
{
    struct member_request last = {.sent_ns = NEVER_NS};
    ARRAY_EACH (call, journal->calls.calls) {
        if (call_is_own(call) && call->method == method && call->queued_ns <= time_ns &&
            !call_is_refused(call)) {
            last.sent_ns = call->queued_ns;
        }
    }
    for (size_t i = 0; i < journal->instance_count; i++) {
        note_requests(&journal->instances[i], false, method, time_ns, &last);
    }
    for (size_t i = 0; i < journal->pod_commands.count; i++) {
        note_requests(journal->pod_commands.items[i], true, method, time_ns, &last);
    }
    return last;
}

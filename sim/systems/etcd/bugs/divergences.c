/* Asks the rows for the bug that has made members differ. journal/divergence.h finds where they
 * differ. */
#include "evidence.h"
#include "journal/call_parts.h"

/* Returns the revision that polls showed for the member last before this time, or with `after`
 * first after it. Without such a poll, every revision is possible. */
static revision_t polled_revision(const struct journal *journal, size_t member, int64_t time_ns,
                                  bool after)
{
    revision_t revision = 0;
    ARRAY_EACH (poll, journal->polls) {
        if (poll->member != member || poll->revision == 0) {
            continue;
        }
        if (poll->time_ns > time_ns) {
            return after ? poll->revision : revision;
        }
        revision = poll->revision;
    }
    return after ? INT64_MAX : revision;
}

/* True for a call of the Lease, Lock or Election service that can have made the revision at which
 * the members diverge. Such calls write keys without naming them, so journal_divergence omits them.
 */
static bool is_indirect_write(struct journal *journal, const struct divergence *d,
                              const struct call *call)
{
    bool waits = call->method == METHOD_LOCK || call->method == METHOD_CAMPAIGN;
    bool writes = waits || call->method == METHOD_LEASE_REVOKE || call->method == METHOD_UNLOCK ||
                  call->method == METHOD_PROCLAIM || call->method == METHOD_RESIGN;
    if (!writes || call->sent_ns > proven_ns(d)) {
        return false;
    }
    bool at_skipper = member_of(journal, call) == d->skipped_by;
    if (call->end == CALL_END_OK ? at_skipper : call_is_refused(call) && !at_skipper) {
        return false;
    }
    /* Every response begins with its header. */
    const Etcdserverpb__CompactionResponse *response = call_response(call, journal->mem);
    if (response != NULL && response->header != NULL && !waits) {
        return response->header->revision > d->agreed && response->header->revision <= d->revision;
    }
    return polled_revision(journal, d->applied_by, call->sent_ns, false) < d->revision &&
           polled_revision(journal, d->applied_by, call->end_ns, true) > d->agreed;
}

static bool is_rival(const struct divergence *d, uint32_t index)
{
    for (size_t i = 0; d->call != CALL_NONE && i <= d->rivals && i < DIVERGENCE_FITTING_MAX; i++) {
        if (d->fitting[i] == index) {
            return true;
        }
    }
    return false;
}

/* Looks for the evidence of a bug at the other calls that can have caused the divergence. */
static struct responses_split *by_other_call(struct journal *journal, const struct divergence *d)
{
    for (uint32_t i = 0; i < journal->calls.calls.count; i++) {
        bool is_indirect = is_indirect_write(journal, d, call_at(journal, i));
        if (!is_indirect && !is_rival(d, i)) {
            continue;
        }
        struct divergence other = *d;
        other.call = i;
        const struct symptom s = {SYMPTOM_RIVAL_CALL, .divergence = &other,
                                  .first_choice = is_indirect ? i : d->call};
        struct responses_split *split = claim_split(journal, &s);
        if (split != NULL) {
            split->call = split->call != CALL_NONE ? split->call : i;
            return split;
        }
    }
    return NULL;
}

const struct responses_split *etcd_split(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct divergence d = journal_divergence(journal);
    struct symptom s = {SYMPTOM_DIVERGENCE, .facts = facts, .divergence = &d};
    struct responses_split *split = NULL;
    if (d.found) {
        split = claim_split(journal, &s);
        split = split != NULL ? split : by_other_call(journal, &d);
        if (split != NULL && split->call == CALL_NONE) {
            split->call = d.call;
        }
    }
    ARRAY_EACH (it, *journal->incidents) {
        s.process = it;
        if (it->kind == INCIDENT_PROCESS) {
            s.kind = SYMPTOM_PROCESS_START;
            split = earlier_split(split, claim_earliest_split(journal, &s));
        }
        if (it->kind == INCIDENT_PROCESS && it->to_ns != INT64_MAX) {
            s.kind = SYMPTOM_PROCESS_END;
            split = earlier_split(split, claim_earliest_split(journal, &s));
        }
    }
    return split;
}

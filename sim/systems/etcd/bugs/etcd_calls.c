/* Names the known bugs of etcd by which a healthy member mishandles one call, or does not catch up
 * with a healthy leader. */
#include "base/duration.h"
#include "etcd.h"

#define FOLLOWER_LAG_NS (100 * MS_NS)

static struct bug_match match_follower_promotion(struct journal *journal, const struct call *call)
{
    size_t member = member_of(journal, call);
    if (call->route->user == NULL || incident_during(journal->incidents, INCIDENT_LEADER, member,
                                                     call->sent_ns, call->sent_ns) != NULL) {
        return (struct bug_match){0};
    }
    return etcd_match(
        journal, BUG_FOLLOWER_CANNOT_PROMOTE, member, call->sent_ns,
        journal_text(journal,
                     "%s was a follower when it got the MemberPromote of the user %s at %s",
                     journal->members[member].spec->name, call->route->user,
                     etcd_seconds(journal, call->sent_ns)));
}

/* Raft logs each configuration with learners when it switches to it. A promotion switches too, but
 * only once its entry is committed, so the addition has to precede it without such a line. */
static struct bug_match match_early_promotion(struct journal *journal, const struct call *call)
{
    const struct incidents *all = journal->incidents;
    const struct incident *leader =
        incident_during(all, INCIDENT_LEADER, SIZE_MAX, call->sent_ns, call->sent_ns);
    const struct call *addition = NULL;
    for (const struct call *other = call_at(journal, 0); other < call; other++) {
        if (other->method == METHOD_MEMBER_ADD && other->end == CALL_END_OK) {
            addition = other;
        }
    }
    if (leader == NULL || addition == NULL ||
        incident_during(all, INCIDENT_HAS_LEARNER, leader->member, addition->sent_ns,
                        call->sent_ns) != NULL ||
        incident_during(all, INCIDENT_HAS_LEARNER, leader->member, call->sent_ns, call->end_ns) ==
            NULL) {
        return (struct bug_match){0};
    }
    return etcd_match(journal, BUG_UNSTARTED_PROMOTED, leader->member, call->sent_ns,
                      journal_text(journal,
                                   "the leader %s had not passed the MemberAdd of %s to Raft when "
                                   "the promotion was requested at %s",
                                   leader->name, etcd_seconds(journal, addition->sent_ns),
                                   etcd_seconds(journal, call->sent_ns)));
}

/* Looks for a connection between the lagging member and its leader that has outlived a power
 * failure of its other end: the member's stream of messages, or the leader's transfer of a
 * snapshot. */
static struct bug_match match_dead_connection(struct journal *journal, const struct failure *f)
{
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        bool is_stream = it->kind == INCIDENT_STREAM;
        if ((!is_stream && it->kind != INCIDENT_SENDING) || it->to_ns < f->time_ns - SEC_NS) {
            continue;
        }
        size_t peer = journal_find_ever(journal, it->number);
        if (peer == SIZE_MAX || (bit(peer) | bit(it->member)) != f->members) {
            continue;
        }
        const struct incident *off =
            incident_during(all, INCIDENT_POWER_OFF, peer, it->from_ns, f->time_ns);
        bool leads =
            incident_during(all, INCIDENT_LEADER, it->member, f->time_ns, f->time_ns) != NULL;
        if (off != NULL && off->from_ns > it->from_ns && !(is_stream && leads)) {
            return etcd_match(
                journal, is_stream ? BUG_DEAD_STREAM : BUG_SNAPSHOT_WAITS, it->member, it->from_ns,
                journal_text(journal,
                             "%s still waited on its connection to %s, which lost power at %s",
                             it->name, off->name, etcd_seconds(journal, off->from_ns)));
        }
    }
    return (struct bug_match){0};
}

struct bug_match etcd_match_failed_health(struct journal *journal, size_t member, int64_t from_ns,
                                          int64_t to_ns)
{
    if (incident_during(journal->incidents, INCIDENT_HEALTH_DENIED, member, from_ns, to_ns) ==
        NULL) {
        return (struct bug_match){0};
    }
    /* A follower applies a change after its response. */
    int64_t since_ns = from_ns - FOLLOWER_LAG_NS;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method >= METHOD_AUTH_ENABLE && call_may_change(call) && call->sent_ns < to_ns &&
            call->end_ns > since_ns) {
            return etcd_match(
                journal, BUG_HEALTH_DURING_AUTH_CHANGE, member, from_ns,
                journal_text(journal,
                             "%s denied the read of its own health check during the %s of %s",
                             journal->members[member].spec->name, call_method_name(call->method),
                             etcd_seconds(journal, call->sent_ns)));
        }
    }
    return (struct bug_match){0};
}

void etcd_name_call(struct journal *journal, struct failure *f)
{
    if (f->row == rule_at(RULE_CATCHES_UP) && !is_match(&f->match)) {
        f->match = match_dead_connection(journal, f);
    }
    const struct call *call = f->calls.failed != 0 ? call_at(journal, f->calls.failed - 1) : NULL;
    if (call == NULL || call->method != METHOD_MEMBER_PROMOTE || is_match(&f->match)) {
        return;
    }
    if (f->row == rule_at(RULE_CALL_PROMPT)) {
        f->match = match_follower_promotion(journal, call);
    } else if (f->row == rule_at(RULE_STRICT_CHECK) && call->end == CALL_END_OK) {
        f->match = match_early_promotion(journal, call);
    }
}

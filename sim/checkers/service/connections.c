/* Why a client has lost a connection, or was told that its member stops. The cause has to hit that
 * member, and that connection. */
#include "impl.h"
#include "journal/incident.h"

/* True if the member has answered a call that was sent to it after the first time, by the second.
 */
static bool has_answered(const struct journal *journal, size_t member, int64_t from_ns,
                         int64_t to_ns)
{
    const struct call_log *log = &journal->calls;
    for (size_t i = 0; i < log->calls.count && log->calls.items[i].queued_ns <= to_ns; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns > from_ns && call->end == CALL_END_OK && call->end_ns <= to_ns &&
            member_of(journal, call) == member) {
            return true;
        }
    }
    return false;
}

/* Returns when the first period begins from this time on; NOT_YET_NS: none does. */
static int64_t next_begin_ns(const struct periods *p, int64_t from_ns)
{
    size_t next = periods_first_until(p, from_ns);
    next += next < p->count && p->items[next].from_ns < from_ns;
    return next < p->count ? p->items[next].from_ns : NOT_YET_NS;
}

bool knew_its_removal(const struct facts *facts, size_t member, int64_t time_ns)
{
    const struct journal *journal = facts->journal;
    return incident_during(journal->incidents, INCIDENT_LEAVING, member, time_ns, time_ns) !=
               NULL &&
           removal_was_requested(journal, facts_id_at(facts, member, time_ns));
}

bool member_was_ending(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct member_facts *m = &facts->members[member];
    int64_t due_ns = to_ns + facts->limits.exit_ns;
    /* `down` lacks the end of a process that had no role yet, and `absent` the end of one that was
     * replaced at once. */
    int64_t down_ns = next_begin_ns(&m->down, from_ns);
    int64_t absent_ns = next_begin_ns(&m->absent, from_ns);
    int64_t exit_ns = down_ns < absent_ns ? down_ns : absent_ns;
    if (exit_ns <= due_ns || periods_meet(&m->leaving, from_ns, to_ns)) {
        return true;
    }
    bool delayed = periods_meet(&m->bad_disk, from_ns, due_ns) ||
                   facts_hit(facts, member, PAUSES_MEMBER | SLOWS_MEMBER, from_ns, due_ns);
    return delayed && exit_ns != NOT_YET_NS &&
           !has_answered(facts->journal, member, to_ns, exit_ns);
}

/* True if a fault may have reset the connection. A reset comes with the bytes that it hits, so it
 * waits for a further fault of the link, and until the member has read those before them. */
static bool was_reset(const struct facts *facts, const struct call *call, size_t member)
{
    int64_t since_ns = facts_unread_since_ns(facts, member, call->end_ns) - facts->limits.write_ns -
                       facts_lag_ns(facts, call->end_ns);
    return facts_hit(facts, member, BREAKS_CONNECTIONS, call->dialled_ns, call->end_ns) &&
           (facts_client_fault(facts, member, since_ns, call->end_ns) ||
            facts_client_half_open(facts, member, call->dialled_ns, call->end_ns));
}

/* True if a side may have closed the connection because its ping got no answer. */
static bool missed_ping(const struct facts *facts, const struct call *call, size_t member)
{
    int64_t ping_ns = call->end_ns - facts->limits.client_ping_ns;
    int64_t answer_ns = ping_ns + facts->limits.round_trip_ns + facts_lag_ns(facts, call->end_ns);
    return flag_is_lowered(facts->journal, "grpc-keepalive-timeout") ||
           facts_hit(facts, member, PAUSES_MEMBER, ping_ns, answer_ns) ||
           facts_hit(facts, member, CUTS_LINKS, ping_ns, answer_ns) ||
           facts_client_loss(facts, member, ping_ns, answer_ns) ||
           (answer_ns >= call->end_ns &&
            facts_hit(facts, member, DELAYS_MESSAGES | SLOWS_MEMBER, ping_ns, answer_ns));
}

bool connection_may_end(const struct facts *facts, const struct call *call, size_t member,
                        bool stops)
{
    struct journal *journal = facts->journal;
    if (member_was_ending(facts, member, stops ? call->sent_ns : call->dialled_ns, call->end_ns) ||
        (!stops && was_reset(facts, call, member))) {
        return true;
    }
    if (knew_its_removal(facts, member, call->end_ns)) {
        rule_exempted(journal, RULE_CONNECTION, EXEMPTION_UNSEEN_REMOVAL);
        return true;
    }
    if (stops || (call->resumed_ns == 0 && !missed_ping(facts, call, member))) {
        return false;
    }
    rule_exempted(journal, RULE_CONNECTION,
                  call->resumed_ns != 0 ? EXEMPTION_SLOW_READER : EXEMPTION_MISSED_PING);
    return true;
}

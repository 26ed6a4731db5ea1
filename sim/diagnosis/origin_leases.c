/* The origin of a lease that has expired too early or too late. */
#include "base/text.h"
#include "origin.h"
#include "pb/rpc.pb-c.h"
#include "rafthttp/message_log.h"

/* Reads of users, roles and alarms go through Raft as well. */
static bool had_open_write(const struct inquiry *q, const char *member, int64_t time_ns)
{
    ARRAY_EACH (call, q->journal->calls.calls) {
        if (call->sent_ns <= time_ns && call->end_ns >= time_ns &&
            call->first_message == CALL_NONE && !method_is_range(call->method) &&
            call->method != METHOD_WATCH && call->method != METHOD_LEASE_KEEP_ALIVE &&
            strcmp(call_member_name(q->journal->s, call), member) == 0) {
            return true;
        }
    }
    return false;
}

/* Only a leader revokes expired leases. A former leader that still does so has to forward its
 * proposal, which shows in the messages. */
static bool blame_proposer(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    const struct message_log *log = journal->platform.messages;
    for (size_t i = 0; log != NULL && i < log->messages.count; i++) {
        const struct logged_message *m = &log->messages.items[i];
        if (m->message.type != ETCD_PROPOSAL || m->sent_ns < q->origin.from_ns ||
            m->sent_ns > q->scene->failed_ns || had_open_write(q, m->sender, m->sent_ns)) {
            continue;
        }
        ARRAY_EACH (led, journal->roles) {
            if (!led->down && led->role == OBS_LEADER && led->time_ns < m->sent_ns &&
                led->time_ns > last_exit_ns(journal, led->member, m->sent_ns) &&
                strcmp(inquiry_name(q, led->member), m->sender) == 0) {
                q->origin.acted_ns = m->sent_ns;
                inquiry_blame(q, led->member,
                              text_printf(q->scene->mem,
                                          "had been the leader, and at %s forwarded to %s a "
                                          "proposal that no client had sent",
                                          inquiry_time(q, m->sent_ns), m->receiver));
                return true;
            }
        }
    }
    return false;
}

/* Returns the TTL with which the lease was granted; 0: not known. */
static int64_t ttl_ns(const struct inquiry *q)
{
    const struct subjects *subjects = &q->scene->subjects;
    ARRAY_EACH (call, q->journal->calls.calls) {
        const Etcdserverpb__LeaseGrantResponse *grant =
            call->method == METHOD_LEASE_GRANT ? call_response(call, q->scene->mem) : NULL;
        if (grant != NULL && subjects->lease_count > 0 && grant->id == subjects->leases[0]) {
            return MIN(MAX(grant->ttl, 0), INT32_MAX) * SEC_NS;
        }
    }
    return 0;
}

/* A new leader gives each lease its whole TTL again, and an election timeout more. */
static void inquire_late_lease(struct inquiry *q, size_t leader, int64_t elected_ns)
{
    const int64_t election_ns = q->journal->oracle.timeouts.election_ns;
    const int64_t due_ns = MAX(q->origin.from_ns, elected_ns + election_ns) + ttl_ns(q);
    const char *why = "was the leader, and so decided when the lease expired";
    if (ttl_ns(q) != 0 && due_ns < q->scene->failed_ns) {
        why = text_printf(q->scene->mem,
                          "had been the leader since %s, and did not revoke the lease at about %s",
                          inquiry_time(q, elected_ns), inquiry_time(q, due_ns));
        q->origin.from_ns = q->origin.acted_ns = due_ns;
        q->origin.to_ns = MIN(q->scene->failed_ns, due_ns + CLOSE_NS);
    }
    inquiry_blame(q, leader, why);
}

/* Returns the member that acknowledged the last renewal as a leader after another one had been
 * elected; SIZE_MAX: none did. */
static size_t deposed_renewer(const struct inquiry *q)
{
    const struct journal *journal = q->journal;
    const struct call *renewal = inquiry_call(q, q->scene->earlier);
    const uint64_t set = renewal != NULL ? call_member_set(journal, renewal) : 0;
    const size_t believed =
        set != 0 ? leader_known_to(journal, (size_t)__builtin_ctzll(set), q->origin.from_ns)
                 : SIZE_MAX;
    const size_t leader = leader_at(journal, q->origin.from_ns);
    return leader != SIZE_MAX && leader != believed ? believed : SIZE_MAX;
}

void inquire_lease(struct inquiry *q)
{
    const size_t first = leader_at(q->journal, q->origin.from_ns);
    const size_t last = leader_at(q->journal, q->scene->failed_ns);
    const int64_t elected_ns =
        last != SIZE_MAX ? role_at(q->journal, last, q->scene->failed_ns)->time_ns : NEVER_NS;
    const size_t deposed = deposed_renewer(q);
    q->origin.acted_ns = 0;
    q->origin.members |= first != SIZE_MAX ? bit(first) : 0;
    if (q->f->row == rule_at(RULE_LEASE_LATE) && last != SIZE_MAX) {
        inquire_late_lease(q, last, elected_ns);
    } else if (q->f->row == rule_at(RULE_LEASE_EARLY) && blame_proposer(q)) {
        q->origin.from_ns = MAX(q->origin.from_ns, q->origin.acted_ns - CLOSE_NS);
    } else if (deposed != SIZE_MAX) {
        q->origin.acted_ns = q->origin.from_ns;
        q->origin.to_ns = MIN(q->scene->failed_ns, q->origin.from_ns + CLOSE_NS);
        inquiry_blame(q, deposed,
                      "renewed the lease as a leader after another one had been elected");
    } else if (last != SIZE_MAX && elected_ns <= q->origin.from_ns) {
        inquiry_blame(q, last, "was the leader, and so decided when the lease expired");
    } else if (last != SIZE_MAX) {
        q->origin.members |= bit(last);
        q->origin.why = text_printf(q->scene->mem,
                                    "%s was elected at %s, which renews all leases, but this one "
                                    "was then reported as expired",
                                    inquiry_name(q, last), inquiry_time(q, elected_ns));
    } else {
        q->origin.why = "the leader revokes leases, but the leader changed in this time";
    }
}

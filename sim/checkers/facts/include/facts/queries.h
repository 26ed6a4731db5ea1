/* Questions about the past of a run. Spans of time include both of their ends. */
#ifndef FACTS_QUERIES_H
#define FACTS_QUERIES_H

#include "facts/facts.h"

/* faults.c; `effects` is a set of enum effect, of which one suffices. */
/* True if such a fault was in force at some moment between the times. */
bool facts_meet(const struct facts *facts, unsigned effects, int64_t from_ns, int64_t to_ns);
/* The same for a fault of one member, or of its links to clients. */
bool facts_hit(const struct facts *facts, size_t member, unsigned effects, int64_t from_ns,
               int64_t to_ns);
/* The same, unless the fault hits only other members, or links that lead to other members. */
bool facts_may_affect(const struct facts *facts, uint64_t members, unsigned effects,
                      int64_t from_ns, int64_t to_ns);
/* True if a step with such an effect has fired by this time. */
bool facts_had(const struct facts *facts, unsigned effects, int64_t time_ns);
/* Returns for how long after its end a fault that has begun by this time can delay messages. */
int64_t facts_lag_ns(const struct facts *facts, int64_t time_ns);
/* True if a fault cut or impaired the link between two members at some moment between the times. */
bool facts_link_fault(const struct facts *facts, size_t a, size_t b, int64_t from_ns,
                      int64_t to_ns);
/* True if a fault may have made a message between the member and one of `others` arrive late
 * between these times. */
bool facts_delayed(const struct facts *facts, size_t member, uint64_t others, int64_t from_ns,
                   int64_t to_ns);
/* True if a fault may have delayed a message between the two members, or if one of them has lost
 * power less than etcd's stream timeout before. */
bool facts_streams_may_hang(const struct facts *facts, size_t a, size_t b, int64_t from_ns,
                            int64_t to_ns);
/* True if a fault may have delayed the bytes between a client and the member in this time. */
bool facts_client_fault(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns);
/* True if packets between a client and the member may have been lost in this time, or have waited
 * for their retransmission. */
bool facts_client_loss(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns);
/* True if a fault may have reset only the member's side of a client's connection in this time. The
 * client learns of that when it next sends, however late. */
bool facts_client_half_open(const struct facts *facts, size_t member, int64_t from_ns,
                            int64_t to_ns);
/* Returns since when the bytes can have waited that a member reads at this time: since the
 * beginning of the pauses and slow turns that reach up to it. */
int64_t facts_unread_since_ns(const struct facts *facts, size_t member, int64_t time_ns);
/* Returns the sum of the forward jumps of a member's clock that were shorter than `below_ns`. */
int64_t facts_jumps_ns(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns,
                       int64_t below_ns);
/* True if some command runs on a host of its own, which may have faults. */
bool facts_commands_have_hosts(const struct facts *facts);

/* app_faults.c: returns when, from this time on, a fault of its application can first delay the
 * call or a message of its stream; INT64_MAX: never. */
int64_t facts_app_undisturbed_until(const struct facts *facts, const struct call *call,
                                    int64_t time_ns);
/* Returns until when faults of its application can have held up a request of the call that was sent
 * at this time; that time itself if there were none. */
int64_t facts_app_arrived_by(const struct facts *facts, const struct call *call, int64_t sent_ns);

/* What the oracle was told and has answered at one moment. Sets have bit i for member i. */
struct moment {
    bool known;    /* false before the first answer; then all is 0 */
    uint64_t must; /* the quorum that fulfils the conditions of *must*; 0: there is none */
    uint64_t running;
    uint64_t published;
    size_t voters; /* of the newest configuration */
    size_t learners;
};

/* samples.c; the oracle is not asked after the timeline. */
struct moment facts_at(const struct facts *facts, int64_t time_ns);
/* Returns the ID that a member had at this time; 0: it is not known. */
member_id_t facts_id_at(const struct facts *facts, size_t member, int64_t time_ns);
/* True if the member served clients all this time, and its processor was not slow. */
bool facts_unhindered(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns);
/* True if all members of the cluster served clients in the quorum of *must* all this time. */
bool facts_all_present(const struct facts *facts, int64_t from_ns, int64_t to_ns);
/* The same for a member and the one with the ID `other`. */
bool facts_both_present(const struct facts *facts, size_t member, member_id_t other,
                        int64_t from_ns, int64_t to_ns);
/* True if a member may take another one for too old for a request at this time: one has or had an
 * older feature level, and not all have been present since its upgrade. */
bool facts_may_lack_level(const struct facts *facts, int64_t time_ns);
/* True if the disks of all running members worked all this time. */
bool facts_disks_worked(const struct facts *facts, int64_t from_ns, int64_t to_ns);

/* states.c */
/* Returns how late polling can show a change. Its requests can wait for commits of the database. */
int64_t facts_view_lag_ns(const struct facts *facts);
/* True if the journal has the member's roles and configurations of this time, at most that
 * late. A fault can keep a member from responding to polls. */
bool facts_view_is_fresh(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns);
/* Returns when the member's last process up to this time was started. */
int64_t facts_started_ns(const struct facts *facts, size_t member, int64_t time_ns);

struct key_space_range {
    uint64_t least_bytes; /* only if members have a quota */
    revision_t most_removed;
};

/* Returns bounds for the key space of a member when it accepted or answered requests. */
struct key_space_range facts_key_space_during(const struct facts *facts, size_t member,
                                              int64_t from_ns, int64_t to_ns);

struct size_range {
    uint64_t least_bytes;
    uint64_t most_bytes; /* UINT64_MAX: not known */
};

/* Returns bounds for the database size of an etcd member with a quota, from the polls around. */
struct size_range facts_database_during(const struct facts *facts, size_t member, int64_t from_ns,
                                        int64_t to_ns);

/* links.c */
/* Returns the earliest time at which the link can have come up that a member has to the other one
 * at `time_ns`. The result is later than `time_ns` if the member has noticed that the link is down.
 * With `sees_exits`, it notices the exit of a process even if no stream shows it that exit.
 */
int64_t facts_link_since_ns(const struct facts *facts, size_t member, size_t other, int64_t time_ns,
                            bool sees_exits);

/* addresses.c */
/* True if the member has moved, and the update that should have told the cluster has failed. */
bool facts_move_is_in_doubt(const struct facts *facts, size_t member);

/* oracle_input.c */
/* True if the oracle cannot count on running members now, because their member lists are outdated.
 */
bool facts_members_are_outdated(const struct facts *facts);

/* dials.c */
/* Returns the times of the timeline in which the member accepts clients, and has done so for longer
 * than any of them waits between two attempts. They live as long as the run. */
struct periods facts_connected(const struct facts *facts, size_t member);

/* fault_free_periods.c */
/* Returns the times of the timeline in which the cluster had one leader, and no member or client a
 * fault. Then no member lags. They live as long as the run. */
struct periods facts_calm(const struct facts *facts);
/* Finds the part of the settle phase in which the healed members had one leader and no alarm
 * CORRUPT. Returns false if there is none. */
bool facts_settled(const struct facts *facts, struct period *settled);

/* ordinary_work.c */
/* It is no ordinary work to send a larger key space, or to compact it in small batches. */
#define ORDINARY_STORE_BYTES (UINT64_C(1) << 20)
bool facts_have_short_turns(const struct facts *facts);
/* True if the work was ordinary in this time and the second before. Large requests and answers
 * count only after facts_finish: they delay the connections of clients, and not the members. */
bool facts_ordinary(const struct facts *facts, int64_t from_ns, int64_t to_ns);
/* The same without regard to slow processors. */
bool facts_ordinary_data(const struct facts *facts, int64_t from_ns, int64_t to_ns);
/* Likewise, with the CPUs of only this set of members. */
bool facts_ordinary_on(const struct facts *facts, uint64_t members, int64_t from_ns, int64_t to_ns);

/* lease_time.c; not for members that are polled */
/* A lease that no client renews any more. */
struct idle_lease {
    int64_t touched_ns; /* by when it was last granted or renewed */
    int64_t ttl_ns;
    int64_t queue_ns; /* how long it may wait for the ends of other leases */
};

/* True if by this time some leader has been in office for long enough to end the lease. */
bool facts_lease_is_late(const struct facts *facts, const struct idle_lease *lease,
                         int64_t time_ns);
/* True if, moreover, no fault explains that it has not done so. */
bool facts_lease_is_overdue(const struct facts *facts, const struct idle_lease *lease,
                            int64_t time_ns);

/* alarms.c */
/* True if an alarm that a client has raised can have been in force between the times. */
bool facts_alarm_raised(const struct facts *facts, int type, int64_t from_ns, int64_t to_ns);

/* transfers.c */
/* Finds the next time in which a leader may have been handing over because a client has asked for
 * it. As in etcd, such a leader drops forwarded proposals. *cursor begins at 0. */
bool facts_next_transfer(const struct facts *facts, size_t *cursor, struct period *transfer);

#endif

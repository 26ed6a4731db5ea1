/* When a lease has to end. As in etcd, only the leader measures its time, and each new leader
 * begins again. So one leader has to stay in office for the whole time to live, and then needs a
 * quorum without faults for a moment. Faults of other members, and of that quorum before the lease
 * has expired, do not matter. */
#include "impl.h"
#include "journal/rule_results.h"

/* Returns when the leader has measured so much time since `from_ns`; NOT_YET_NS: never. A stall
 * does not count, nor does the time since the leader's last look at its clock before it. */
static int64_t measured_ns(const struct facts *facts, const struct periods *stalls, int64_t from_ns,
                           int64_t length_ns)
{
    int64_t look_ns = facts->limits.unnoticed_jump_ns;
    int64_t until_ns = from_ns + limits_with_drift_ns(length_ns + look_ns);
    for (size_t i = periods_first_until(stalls, from_ns - look_ns);
         i < stalls->count && stalls->items[i].from_ns <= until_ns; i++) {
        const struct period *stall = &stalls->items[i];
        if (stall->to_ns == NOT_YET_NS) {
            return NOT_YET_NS;
        }
        int64_t begin_ns = stall->from_ns > from_ns ? stall->from_ns : from_ns;
        until_ns += (stall->to_ns > begin_ns ? stall->to_ns - begin_ns : 0) + 2 * look_ns;
    }
    return until_ns;
}

/* Returns when the leader proposes the end of the lease, if it is still in office. */
static int64_t expiry_ns(const struct facts *facts, const struct office *office,
                         const struct periods *stalls, const struct idle_lease *lease)
{
    int64_t renewed_ns = measured_ns(facts, stalls, lease->touched_ns, lease->ttl_ns);
    int64_t elected_ns =
        measured_ns(facts, stalls, office->from_ns, facts->limits.lease_bonus_ns + lease->ttl_ns);
    return renewed_ns > elected_ns ? renewed_ns : elected_ns;
}

/* Returns the time from then until the end is applied. */
static int64_t ending_ns(const struct facts *facts, const struct idle_lease *lease,
                         int64_t write_ns)
{
    return facts->limits.lease_again_ns + lease->queue_ns + facts->limits.heartbeat_ns +
           2 * write_ns;
}

bool facts_lease_is_late(const struct facts *facts, const struct idle_lease *lease, int64_t time_ns)
{
    static const struct periods no_stalls;
    for (size_t i = 0; i < facts->offices.count && facts->offices.items[i].from_ns < time_ns; i++) {
        const struct office *office = &facts->offices.items[i];
        int64_t due_ns = expiry_ns(facts, office, &no_stalls, lease) +
                         ending_ns(facts, lease, facts->limits.write_ns);
        if (due_ns <= time_ns && due_ns <= office->to_ns) {
            return true;
        }
    }
    return false;
}

/* True if the leader was prompt for long enough between the times, without the alarm CORRUPT. */
static bool had_time_to_end(const struct facts *facts, const struct office *office,
                            const struct idle_lease *lease, int64_t from_ns, int64_t to_ns)
{
    const struct member_facts *m = &facts->members[office->member];
    const struct prompt_time *first = prompt_after(facts, office->member, from_ns);
    for (const struct prompt_time *time = first;
         first != NULL && time < m->prompt.items + m->prompt.count && time->from_ns < to_ns;
         time++) {
        if (time->leader != office->member || time->term != office->term) {
            continue;
        }
        int64_t free_ns = time->from_ns + facts_lag_ns(facts, to_ns);
        int64_t begin_ns = free_ns > from_ns ? free_ns : from_ns;
        int64_t end_ns = time->to_ns < to_ns ? time->to_ns : to_ns;
        int64_t needed_ns = ending_ns(facts, lease, facts->limits.write_ns);
        if (end_ns - begin_ns < needed_ns) {
            continue;
        }
        for (size_t i = periods_first_until(&facts->corrupt, begin_ns);
             i < facts->corrupt.count && facts->corrupt.items[i].from_ns - needed_ns <= begin_ns;
             i++) {
            begin_ns = facts->corrupt.items[i].to_ns;
        }
        if (end_ns - begin_ns >= needed_ns &&
            rule_needs(facts->journal, RULE_LEASE_LATE, NEED_ORDINARY,
                       facts_ordinary(facts, end_ns - needed_ns, end_ns))) {
            return true;
        }
    }
    return false;
}

bool facts_lease_is_overdue(const struct facts *facts, const struct idle_lease *lease,
                            int64_t time_ns)
{
    const struct journal *journal = facts->journal;
    /* Prompt times are only known for the timeline. */
    time_ns = time_ns < journal->end_ns ? time_ns : journal->end_ns;
    for (size_t i = 0; i < facts->offices.count && facts->offices.items[i].from_ns < time_ns; i++) {
        const struct office *office = &facts->offices.items[i];
        int64_t from_ns = expiry_ns(facts, office, &facts->members[office->member].stalled, lease);
        int64_t to_ns = office->to_ns < time_ns ? office->to_ns : time_ns;
        if (office->epoch == journal->epoch && from_ns < to_ns &&
            had_time_to_end(facts, office, lease, from_ns, to_ns)) {
            return true;
        }
    }
    return false;
}

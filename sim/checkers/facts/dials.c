/* When a client that keeps its connections has to have one to a member. As in gRPC, it waits for a
 * second after a failed attempt, and 1.6 times as long after each further one, give or take a fifth
 * (core/client/policy.h). So it waits for at most nine tenths of the time for which it has failed.
 */
#include "impl.h"

/* Returns the times in which an attempt to connect to the member may fail or take long. */
static struct periods find_obstacles(const struct facts *facts, size_t member)
{
    const struct journal *journal = facts->journal;
    const struct member_facts *m = &facts->members[member];
    /* A member whose disk fails closes its port, and may exit much later. */
    const struct periods *states[] = {&m->closed, &m->leaving, &m->stalled, &m->bad_disk};
    struct periods all = {0};
    for (size_t k = 0; k < sizeof(states) / sizeof(states[0]); k++) {
        for (size_t i = 0; i < states[k]->count; i++) {
            periods_add(&all, journal->mem, states[k]->items[i].from_ns, states[k]->items[i].to_ns);
        }
    }
    ARRAY_EACH (fault, journal->faults) {
        if ((fault->client_links & bit(member)) != 0 ||
            (fault->victims & bit(member) &&
             (fault->effects & (SILENCES_HOST | SLOWS_MEMBER)) != 0)) {
            periods_add(&all, journal->mem, fault->from_ns,
                        fault_silence_end_ns(journal, fault) + fault->lag_ns +
                            facts->limits.retransmit_ns);
        }
    }
    periods_add(&all, journal->mem, journal->end_ns, NOT_YET_NS);
    periods_order(&all, journal->mem);
    return all;
}

/* Returns when the next attempt has begun, if attempts have failed between the times. */
static int64_t redial_ns(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct limits *limits = &facts->limits;
    int64_t wait_ns = limits->backoff_first_ns + (to_ns - from_ns) / 10 * 9;
    /* An attempt that a machine accepted before it lost its power stays without an answer. */
    bool hangs = facts_hit(facts, member, SILENCES_HOST | DAMAGES_DATA, from_ns, to_ns);
    return to_ns + (wait_ns < limits->backoff_most_ns ? wait_ns : limits->backoff_most_ns) +
           (hangs ? limits->connect_timeout_ns : 0);
}

struct periods facts_connected(const struct facts *facts, size_t member)
{
    const struct journal *journal = facts->journal;
    struct periods obstacles = find_obstacles(facts, member);
    struct periods connected = {0};
    int64_t failing_ns = journal->zero_ns; /* since when attempts may have failed */
    for (size_t i = 0; i + 1 < obstacles.count; i++) {
        int64_t from_ns = obstacles.items[i].to_ns;
        int64_t to_ns = obstacles.items[i + 1].from_ns;
        from_ns = from_ns > journal->zero_ns ? redial_ns(facts, member, failing_ns, from_ns)
                                             : journal->zero_ns;
        if (from_ns + journal->oracle.bound_local_ns < to_ns) {
            periods_add(&connected, journal->mem, from_ns, to_ns);
            failing_ns = to_ns;
        }
    }
    mem_free(journal->mem, obstacles.items);
    return connected;
}

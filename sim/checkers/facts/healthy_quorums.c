/* Follows for how long each healthy quorum (oracle/oracle.h) has been one, and records when its
 * members had to serve.
 *
 * Learners do not matter, and a new member that is still starting with an outdated
 * --initial-cluster does not count towards a quorum.
 *
 * A voter outside the quorum can still disturb it. If such a voter has a faulty disk, CPU or link,
 * it is usually treated as down, and writes must succeed. The exception is a faulty voter that is
 * the leader or starts an election, and whose messages reach the quorum. On real processes and on
 * other stores, votes cannot be seen, so such an election could be missed between two polls. There,
 * a quorum that receives a faulty voter's messages counts as healthy only while the leader is one
 * of its own members. */
#include "impl.h"

static bool is_impaired(const struct member_view *m)
{
    return !m->disk_is_well || m->cpu_slow_ns > 0 || m->held_threads > 0 || m->on_damaged_disk ||
           m->copied;
}

static void view_member(struct facts *facts, size_t i)
{
    const struct journal *journal = facts->journal;
    const struct member_view *m = &journal->members[i];
    struct oracle_member *o = &facts->following->view.members[i];
    uint64_t misaddressed = facts->following->misaddressed;
    /* No snapshot reaches a misaddressed member, so it may be unable to catch up. */
    o->impaired = is_impaired(m) || ((misaddressed & bit(i)) != 0 && !o->prompt);
    o->plain = (misaddressed & bit(i)) != 0 ? m->plain_to & ~misaddressed : m->plain_to;
    o->plain &= ~m->silent_to;
    o->contends = m->role == OBS_LEADER;
    o->term = m->term;
    o->follows = 0;
    if (journal_sees_elections(journal)) {
        size_t leader = m->leader != 0 ? journal_find_member(journal, m->leader) : SIZE_MAX;
        o->contends = m->role == OBS_LEADER || m->role == OBS_CANDIDATE;
        o->follows = leader != SIZE_MAX ? bit(leader) : 0;
    }
}

static void extend(struct facts *facts, struct periods *p, int64_t from_ns, int64_t to_ns)
{
    if (from_ns >= to_ns) {
        return;
    }
    if (p->count > 0 && p->items[p->count - 1].to_ns == from_ns) {
        p->items[p->count - 1].to_ns = to_ns;
    } else {
        periods_add(p, facts->journal->mem, from_ns, to_ns);
    }
}

/* Returns since when the oldest quorum with one of these members has been healthy. */
static int64_t oldest_since_ns(const struct healthy_quorums *h, uint64_t members)
{
    int64_t since_ns = NOT_YET_NS;
    for (size_t i = 0; i < h->now.count; i++) {
        if ((h->now.sets[i] & members) != 0) {
            since_ns = MIN(since_ns, h->since_ns[i]);
        }
    }
    return since_ns;
}

/* Adds the part of the time since the last update in which one of these members had to serve. */
static void record(struct facts *facts, struct periods *p, uint64_t members, int64_t now_ns)
{
    const struct healthy_quorums *h = &facts->following->healthy;
    int64_t since_ns = oldest_since_ns(h, members & h->now.voting);
    if (since_ns != NOT_YET_NS) {
        extend(facts, p, MAX(h->updated_ns, since_ns + facts->journal->oracle.bound_ns), now_ns);
    }
}

static void record_all(struct facts *facts)
{
    struct healthy_quorums *h = &facts->following->healthy;
    int64_t now_ns = journal_now(facts->journal);
    bool is_later = facts->journal->phase > RUN_TIMELINE;
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        struct member_facts *m = &facts->members[i];
        record(facts, is_later ? &m->must_serve_later : &m->must_serve, bit(i), now_ns);
    }
    if (!is_later) {
        record(facts, &h->demanded, h->reached, now_ns);
    }
    h->updated_ns = now_ns;
}

/* Replaces the quorums. Those that were healthy before keep their times. */
static void replace_quorums(struct facts *facts, const struct oracle_quorums *next)
{
    struct healthy_quorums *h = &facts->following->healthy;
    int64_t since_ns[ORACLE_QUORUMS_MAX];
    int64_t fresh_ns = NOT_YET_NS;
    size_t old = 0;
    for (size_t i = 0; i < next->count; i++) {
        while (old < h->now.count && h->now.sets[old] > next->sets[i]) {
            old++;
        }
        bool stays = old < h->now.count && h->now.sets[old] == next->sets[i];
        if (!stays && fresh_ns == NOT_YET_NS) {
            fresh_ns = faults_linger_until_ns(facts);
        }
        since_ns[i] = stays ? h->since_ns[old] : fresh_ns;
    }
    memcpy(h->since_ns, since_ns, next->count * sizeof(since_ns[0]));
    memcpy(h->now.sets, next->sets, next->count * sizeof(next->sets[0]));
    h->now.count = next->count;
    h->now.voting = next->voting;
}

void healthy_update(struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct following *f = facts->following;
    struct oracle_quorums next;
    record_all(facts);
    f->healthy.reached = 0;
    f->view.hides_campaigns = !journal_sees_elections(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        view_member(facts, i);
        f->healthy.reached |= journal->members[i].reached ? bit(i) : 0;
    }
    oracle_healthy_quorums(&f->view, &next);
    if (f->disturbed || epochs_overlap(journal) ||
        !oracle_elections_are_sure(&journal->oracle.timeouts)) {
        next.count = 0;
    }
    replace_quorums(facts, &next);
    for (size_t i = 0; i < journal->member_count; i++) {
        journal->oracle.healthy_since_ns[i] = oldest_since_ns(&f->healthy, next.voting & bit(i));
    }
}

/* The prompt times of a polled leader are not in facts.leader.track. They count if they are so long
 * that a series of failed writes would show. */
static void demand_of_polled_leaders(struct facts *facts)
{
    struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->member_count; i++) {
        ARRAY_EACH (time, facts->members[i].prompt) {
            int64_t to_ns = MIN(time->to_ns, journal->end_ns);
            if (time->leader == i && to_ns - time->from_ns >= facts->limits.accepted_ns) {
                oracle_track_demand(&journal->oracle.predicted, time->from_ns, to_ns);
            }
        }
    }
}

void healthy_end_timeline(struct facts *facts)
{
    struct journal *journal = facts->journal;
    record_all(facts);
    ARRAY_EACH (p, facts->following->healthy.demanded) {
        oracle_track_demand(&journal->oracle.predicted, p->from_ns, p->to_ns);
    }
    if (facts_are_polled(facts)) {
        demand_of_polled_leaders(facts);
    }
}

void healthy_finish(struct facts *facts)
{
    record_all(facts);
}

/* Writes into the journal when simulated connections wait for a retransmission. */
#include "base/each.h"
#include "base/macros.h"
#include "run.h"

static struct run *run_of(struct tcp_observer *observer)
{
    return container_of(observer, struct run, tcp_observer);
}

static size_t member_on(const struct run *run, size_t machine)
{
    const struct cluster *cluster = &run->timeline->cluster;
    for (size_t i = 0; i < cluster->member_count; i++) {
        if (cluster->members[i].host != NULL && cluster->members[i].host->index == machine) {
            return i;
        }
    }
    return TCP_NO_MEMBER;
}

/* Derives the state of members from the waits that have not ended. */
static void summarize(struct run *run)
{
    struct journal *journal = run->journal;
    struct tcp_record *tcp = &journal->tcp;
    uint64_t silent_to[SCENARIO_MEMBERS_MAX] = {0};
    tcp->waiting_since_ns = TCP_STILL_WAITS_NS;
    tcp->obstructs = false;
    for (size_t i = 0; i < run->open_waits.count; i++) {
        const struct tcp_wait *wait = &tcp->waits.items[run->open_waits.items[i]];
        size_t a = MIN(wait->from, wait->to);
        size_t b = MAX(wait->from, wait->to);
        bool obstructs = wait->closed_ns == TCP_STILL_WAITS_NS;
        tcp->obstructs |= obstructs;
        if (a == TCP_NO_MEMBER) {
            continue;
        }
        tcp->waiting_since_ns = MIN(tcp->waiting_since_ns, wait->open_ns);
        if (obstructs && b != TCP_NO_MEMBER) {
            silent_to[a] |= bit(b);
            silent_to[b] |= bit(a);
        }
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        struct member_view *m = &journal->members[i];
        run->timeline->cluster.changed |= m->silent_to != silent_to[i];
        m->silent_to = silent_to[i];
    }
}

static size_t on_began(struct tcp_observer *observer, const struct tcp_wait *given)
{
    struct run *run = run_of(observer);
    struct journal *journal = run->journal;
    struct tcp_wait *wait = PUSH(journal, journal->tcp.waits);
    *wait = *given;
    wait->from = member_on(run, given->from);
    wait->to = member_on(run, given->to);
    *PUSH(run, run->open_waits) = journal->tcp.waits.count - 1;
    summarize(run);
    return journal->tcp.waits.count - 1;
}

static void on_closed(struct tcp_observer *observer, size_t number)
{
    struct run *run = run_of(observer);
    struct tcp_record *tcp = &run->journal->tcp;
    if (tcp->waits.items[number].closed_ns == TCP_STILL_WAITS_NS) {
        tcp->waits.items[number].closed_ns = tcp->obstructed_ns = journal_now(run->journal);
    }
    summarize(run);
}

static void on_ended(struct tcp_observer *observer, size_t number)
{
    struct run *run = run_of(observer);
    struct journal *journal = run->journal;
    struct tcp_wait *wait = &journal->tcp.waits.items[number];
    wait->until_ns = journal_now(journal);
    for (size_t i = 0; i < run->open_waits.count; i++) {
        if (run->open_waits.items[i] == number) {
            run->open_waits.items[i] = run->open_waits.items[--run->open_waits.count];
            break;
        }
    }
    bool concerns_member = MIN(wait->from, wait->to) != TCP_NO_MEMBER;
    for (size_t i = 0; i < journal->faults.count && concerns_member; i++) {
        struct fault *fault = &journal->faults.items[i];
        if (fault->to_ns == NEVER_NS || fault->to_ns >= wait->open_ns) {
            fault->waited_ns = wait->until_ns;
        }
    }
    on_closed(observer, number);
}

void tcp_waits_init(struct run *run)
{
    run->tcp_observer = (struct tcp_observer){on_began, on_closed, on_ended};
}

/* Compares the answers of members with what the oracle says about the present leader
 * (oracle_present): while it leads a quorum without faults, each write that one of these members
 * has accepted must be answered in time. This checkers the writes of every client, whatever member
 * the client has chosen. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

static void fail_write(struct service_checkers *checkers, const struct accepted *a,
                       const char *what)
{
    char within[32];
    duration_format(within, sizeof(within), checkers->facts->limits.accepted_ns);
    const char *first =
        text_printf(checkers->journal->mem, "%s %s a write, although its quorum was healthy",
                    checkers->journal->members[a->member].spec->name, what);
    const char *text =
        text_printf(checkers->journal->mem, "accepted at %s, due within %s, leader %s",
                    failure_time(checkers->journal, a->call_ns), within,
                    checkers->journal->members[checkers->facts->leader.now.leader].spec->name);
    uint64_t members = bit(a->member) | bit(checkers->facts->leader.now.leader);
    rule_broken(
        checkers->journal, RULE_WRITE_DEADLINE,
        (struct breach){
            .what = first, .details = text, .members = members, .origin.from_ns = a->call_ns});
}

void deadline_check(struct service_checkers *checkers)
{
    ARRAY_EACH (a, checkers->accepted) {
        int64_t due_ns = a->call_ns + checkers->facts->limits.accepted_ns;
        if (journal_now(checkers->journal) <= due_ns) {
            return;
        }
        if (deadline_applies(checkers->facts, RULE_WRITE_DEADLINE, a->call_ns, due_ns)) {
            fail_write(checkers, a, "has not completed");
            checkers->accepted.count = 0;
        }
    }
}

/* Keeps the writes that still must be answered: the leader, the member that has accepted the write,
 * and further members, together a quorum, were prompt all the time since then. */
static void narrow(struct service_checkers *checkers, const struct present_leader *leader)
{
    size_t quorum =
        oracle_quorum(checkers->journal->members[leader->now.leader].config.voter_count);
    size_t kept = 0;
    for (size_t i = 0; i < checkers->accepted.count; i++) {
        struct accepted a = checkers->accepted.items[i];
        uint64_t needed = bit(a.member) | bit(leader->now.leader);
        a.set &= leader->now.set;
        if ((a.set & needed) == needed && (size_t)__builtin_popcountll(a.set) >= quorum) {
            checkers->accepted.items[kept++] = a;
        }
    }
    checkers->accepted.count = kept;
}

void deadline_update(struct service_checkers *checkers)
{
    if (checkers->facts->leader.stays) {
        narrow(checkers, &checkers->facts->leader);
    } else {
        checkers->accepted.count = 0;
    }
}

static void answered(struct service_checkers *checkers, const struct member_view *m,
                     const struct obs_event *e)
{
    for (size_t i = 0; i < checkers->accepted.count; i++) {
        struct accepted *a = &checkers->accepted.items[i];
        if (a->member != m->index || a->id != e->answer.id) {
            continue;
        }
        /* The member's clock may be faster than the simulation's. */
        bool ended = journal_now(checkers->journal) >= a->end_ns - checkers->facts->limits.write_ns;
        if (e->answer.status == GRPC_UNAVAILABLE && !checkers->facts->leader.changed && !ended) {
            fail_write(checkers, a, "has refused");
        } else if (deadline_applies(checkers->facts, RULE_WRITE_DEADLINE, a->call_ns,
                                    journal_now(checkers->journal))) {
            rule_held(checkers->journal, RULE_WRITE_DEADLINE);
        }
        checkers->accepted.count--;
        memmove(a, a + 1, (checkers->accepted.count - i) * sizeof(*a));
        return;
    }
}

static bool is_write(const char *method)
{
    return strcmp(method, "Put") == 0 || strcmp(method, "DeleteRange") == 0 ||
           strcmp(method, "Txn") == 0;
}

void deadline_observed(struct service_checkers *checkers, const struct member_view *m,
                       const struct obs_event *e)
{
    const struct present_leader *leader = &checkers->facts->leader;
    int64_t now_ns = journal_now(checkers->journal);
    if (e->kind == OBS_ANSWER) {
        deadline_check(checkers);
        answered(checkers, m, e);
    } else if (e->kind == OBS_REQUEST && checkers->journal->phase == RUN_TIMELINE &&
               leader->track.now == ORACLE_SOUND && (leader->track.set & bit(m->index)) != 0 &&
               is_write(e->request.method) &&
               rule_applies(checkers->journal, RULE_WRITE_DEADLINE)) {
        bool has_level = strcmp(e->request.method, "Txn") != 0 ||
                         (checkers->journal->epochs.items[m->epoch].complete &&
                          !facts_may_lack_level(checkers->facts, now_ns));
        if (!rule_needs(checkers->journal, RULE_WRITE_DEADLINE, NEED_FEATURE_LEVEL, has_level)) {
            return;
        }
        *PUSH(checkers->journal, checkers->accepted) =
            (struct accepted){.member = m->index,
                              .id = e->request.id,
                              .call_ns = now_ns,

                              .end_ns = now_ns + e->request.left_ns,
                              .set = leader->track.set};
    }
}

/* Checks that a leader which is told to stop while all voters are prompt gets a successor before
 * any election timeout expires. etcd first waits for the open calls of its clients, and stays
 * the leader meanwhile, so its limit starts after that. */
#include <signal.h>

#include "base/text.h"
#include "impl.h"
#include "journal/incident.h"

/* Returns the voters of the leader's configuration if all of them are in `prompt`; otherwise 0. */
static uint64_t all_voters_in(const struct journal *journal, const struct member_view *leader,
                              uint64_t prompt)
{
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        set |= config_votes(&leader->config, journal->members[i].id) ? prompt & bit(i) : 0;
    }
    return (size_t)__builtin_popcountll(set) == leader->config.voter_count ? set : 0;
}

/* True if a membership change or a transfer may be under way. */
static bool met_other_request(const struct journal *journal, int64_t from_ns)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if ((is_change(call->method) || call->method == METHOD_MOVE_LEADER) &&
            call->sent_order != CALL_NONE && call->end_ns >= from_ns) {
            return true;
        }
    }
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        ARRAY_EACH (request, others_requests(journal, i)->list) {
            if ((is_change(request->method) || request->method == METHOD_MOVE_LEADER) &&
                request->end_ns >= from_ns) {
                return true;
            }
        }
    }
    return false;
}

static bool had_open_call(const struct journal *journal, size_t member, int64_t since_ns)
{
    ARRAY_EACH (call, journal->calls.calls) {
        bool was_open = call->end == CALL_END_NONE || call->end_ns >= since_ns;
        if (was_open && call->route != NULL && member_of(journal, call) == member) {
            return true;
        }
    }
    return apps_had_open_call(journal, member, since_ns);
}

/* Returns until when the leader is known to have waited for its clients: until it began the
 * transfer, or else for as long as it ran and sent heartbeats. */
static int64_t drained_ns(const struct facts *facts, const struct hand_over *h)
{
    const struct journal *journal = facts->journal;
    const struct member_view *m = &journal->members[h->leader];
    const struct incident *transfer = incident_during(journal->incidents, INCIDENT_TRANSFER,
                                                      h->leader, h->since_ns, h->running_ns);
    size_t beats = m->worked_ns[OBS_WORK_HEARTBEAT].count;
    int64_t until_ns = h->running_ns;
    if (transfer != NULL) {
        until_ns = transfer->from_ns;
    } else if (beats > 0) {
        until_ns = MIN(until_ns, m->worked_ns[OBS_WORK_HEARTBEAT].items[beats - 1]);
    }
    return MIN(MAX(until_ns, h->since_ns), h->since_ns + facts->limits.drain_ns);
}

/* Returns when the limit starts. */
static int64_t start_ns(const struct facts *facts, const struct hand_over *h)
{
    return h->drains ? drained_ns(facts, h) : h->since_ns;
}

static int64_t due_ns(const struct facts *facts, const struct hand_over *h)
{
    return start_ns(facts, h) + facts->limits.hand_over_ns;
}

static bool has_to_hand_over(const struct facts *facts, const struct hand_over *h)
{
    struct journal *journal = facts->journal;
    return is_due_of_all(facts, RULE_HANDS_OVER, h->since_ns) &&
           has_time_to_transfer(facts, RULE_HANDS_OVER) &&
           rule_needs(journal, RULE_HANDS_OVER, NEED_LONE_REQUEST,
                      !met_other_request(journal, h->since_ns - journal->oracle.bound_ns));
}

/* True if no follower's election timeout can have expired since this time. With slow writes the
 * limit is longer than that, and a later successor does not prove a leadership transfer. */
static bool precedes_timeouts(const struct facts *facts, int64_t since_ns)
{
    const struct oracle_timeouts *t = &facts->journal->oracle.timeouts;
    int64_t first_ns = MAX(t->election_least_ns - facts->limits.heartbeat_ns, t->election_ns / 2);
    return rule_needs(facts->journal, RULE_HANDS_OVER, NEED_QUICK_WRITES,
                      journal_now(facts->journal) - since_ns <= first_ns);
}

static bool has_successor(const struct journal *journal, const struct hand_over *h)
{
    for (uint64_t rest = h->set; rest != 0; rest &= rest - 1) {
        const struct member_view *m = &journal->members[__builtin_ctzll(rest)];
        if (m->role == OBS_LEADER && m->running && m->term > h->term) {
            return true;
        }
    }
    return false;
}

/* True if the followers run without a fault, and the leader does so too or has exited by itself. */
static bool is_undisturbed(const struct journal *journal, const struct hand_over *h)
{
    for (uint64_t rest = h->set; rest != 0; rest &= rest - 1) {
        const struct member_view *m = &journal->members[__builtin_ctzll(rest)];
        bool has_exited = h->has_exited || (!m->running && m->exit_code == -SIGTERM);
        if (m->index == h->leader ? !has_exited && !is_well(m) : m->stopping || !is_well(m)) {
            return false;
        }
    }
    return true;
}

static void fail(struct journal *journal, const struct hand_over *h)
{
    const char *what = text_printf(journal->mem, "no member has taken over from %s",
                                   journal->members[h->leader].spec->name);
    const char *text =
        text_printf(journal->mem, "it got SIGTERM at %s", failure_time(journal, h->since_ns));
    rule_broken(journal, RULE_HANDS_OVER,
                (struct breach){.what = what,
                                .details = text,
                                .members = bit(h->leader),
                                .origin.from_ns = h->since_ns});
}

/* Returns true if the case stays open. */
static bool check_hand_over(struct facts *facts, struct hand_over *h)
{
    struct journal *journal = facts->journal;
    const struct member_view *leader = &journal->members[h->leader];
    int64_t now_ns = journal_now(journal);
    h->running_ns = leader->running && leader->stopping ? now_ns : h->running_ns;
    if (has_successor(journal, h)) {
        if (!has_to_hand_over(facts, h) || !precedes_timeouts(facts, start_ns(facts, h))) {
            return false;
        }
        if (h->drains) {
            rule_exempted(journal, RULE_HANDS_OVER, EXEMPTION_CLIENT_DRAIN);
        } else {
            rule_held(journal, RULE_HANDS_OVER);
        }
        return false;
    }
    if (!is_undisturbed(journal, h)) {
        (void)rule_needs(journal, RULE_HANDS_OVER, NEED_PROMPT_MEMBER, !h->drains);
        return false;
    }
    if (!h->drains && now_ns >= due_ns(facts, h)) {
        h->drains = facts_are_polled(facts) && had_open_call(journal, h->leader, h->since_ns);
    }
    if (now_ns < due_ns(facts, h)) {
        facts_due_at(facts, due_ns(facts, h));
        return true;
    }
    bool is_faulty = facts_may_affect(facts, h->set, ~(unsigned)(STARTS_MEMBER | ENDS_PROCESS),
                                      h->since_ns, now_ns);
    if (rule_needs(journal, RULE_HANDS_OVER, NEED_PROMPT_MEMBER, !is_faulty) &&
        has_to_hand_over(facts, h)) {
        fail(journal, h);
    }
    return false;
}

/* Opens a case if the leader has been told to stop since the last call. */
static void look_for_stop(struct service_checkers *checkers, const struct member_view *leader,
                          uint64_t prompt)
{
    struct hand_over *next = &checkers->next_hand_over;
    const struct member_view *former = &checkers->journal->members[next->leader];
    if (next->set != 0 && former->running && former->stopping) {
        checkers->hand_over = *next;
        checkers->hand_over.since_ns = journal_now(checkers->journal);
    }
    *next = (struct hand_over){0};
    if (leader != NULL && leader->config.voter_count > 1) {
        next->set = all_voters_in(checkers->journal, leader, prompt);
        next->leader = leader->index;
        next->term = leader->term;
    }
}

void hand_over_update(struct service_checkers *checkers, const struct member_view *leader,
                      uint64_t prompt)
{
    look_for_stop(checkers, leader, prompt);
    if (checkers->hand_over.set != 0 && !check_hand_over(checkers->facts, &checkers->hand_over)) {
        checkers->hand_over.set = 0;
    }
}

void hand_over_observed(struct service_checkers *checkers, const struct member_view *m,
                        const struct obs_event *e)
{
    if (e->kind == OBS_EXIT && m->index == checkers->hand_over.leader) {
        checkers->hand_over.has_exited = true;
    }
}

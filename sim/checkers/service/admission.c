/* Which calls a member takes, by its role during the call. As in etcd, a learner serves only the
 * status, serializable reads and backups, and a client can ask to be served only by a member that
 * knows a leader. */
#include "impl.h"

static bool is_for_learners(struct journal *journal, const struct call *call)
{
    return call->method == METHOD_STATUS || call->method == METHOD_SNAPSHOT ||
           (call->method == METHOD_RANGE && call_is_serializable_range(call, journal->mem));
}

/* True if the member was a learner from the call until this time. A polled one has to show that
 * again afterwards; it cannot have been a voter in between. */
static bool was_learner(const struct facts *facts, const struct call *call, size_t member,
                        int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    const struct member_facts *roles = &facts->members[member];
    if (!periods_cover(&roles->learner, call->sent_ns, to_ns)) {
        return false;
    }
    bool shown = journal_can(journal, SEES_EVENTS);
    for (size_t i = 0; i < journal->polls.count && !shown && call->method <= METHOD_TXN; i++) {
        const struct applied_poll *poll = &journal->polls.items[i];
        shown = poll->member == member && poll->time_ns - facts->limits.state_known_ns > to_ns;
        to_ns = shown ? poll->time_ns : to_ns;
    }
    return shown && periods_cover(&roles->learner, call->sent_ns, to_ns) &&
           !periods_meet(&roles->down, call->sent_ns, to_ns);
}

static const char *mistake_of_refusal(const struct facts *facts, size_t member,
                                      const struct call *call, struct slice error)
{
    const struct member_facts *roles = &facts->members[member];
    int64_t from_ns = call->sent_ns - facts_view_lag_ns(facts);
    int64_t to_ns = call->end_ns + facts_view_lag_ns(facts);
    if (periods_meet(&roles->down, call->sent_ns, call->end_ns)) {
        return NULL;
    }
    if (slice_eq_str(error, err_text(ERR_ETCD_LEARNER_RPC))) {
        return periods_meet(&roles->learner, from_ns, to_ns)
                   ? NULL
                   : "the member refused the call as unsupported for a learner, but was not a "
                     "learner";
    }
    if (!slice_eq_str(error, err_text(ERR_ETCD_NO_LEADER))) {
        return NULL;
    }
    if (call->method == METHOD_WATCH && !call->needs_leader) {
        return "a watch that does not require a leader was canceled because there was none";
    }
    /* Renewals that need a leader end with each change of it. */
    bool renews = call->method == METHOD_LEASE_KEEP_ALIVE && call->needs_leader;
    return renews || periods_meet(&roles->leaderless, from_ns, to_ns)
               ? NULL
               : "the call was refused for the lack of a leader, but the member knew one";
}

/* True if the member has lost its leader at this time by removing itself. Polls show that at once,
 * but etcd keeps the leader role until its next quorum check fails. */
static bool was_removed_as_leader(const struct facts *facts, size_t member, int64_t time_ns)
{
    bool led = false;
    ARRAY_EACH (change, facts->journal->roles) {
        if (change->member == member && change->time_ns < time_ns) {
            led = !change->down && change->role == OBS_LEADER;
        }
    }
    return led && facts_are_polled(facts) &&
           periods_meet(&facts->members[member].leaving, time_ns,
                        time_ns + facts_view_lag_ns(facts));
}

/* The client of a watch that needs a leader has to be told that its member has none. Such a client,
 * as the API server of Kubernetes is, relies on that to move to another member. */
static void check_waiting(const struct facts *facts, const struct call *call, size_t member,
                          int64_t heard_ns)
{
    struct journal *journal = facts->journal;
    const struct member_facts *roles = &facts->members[member];
    const struct periods *p = &roles->leaderless;
    for (size_t i = periods_first_until(p, heard_ns);
         i < p->count && p->items[i].from_ns < call->end_ns; i++) {
        int64_t from_ns = p->items[i].from_ns > heard_ns ? p->items[i].from_ns : heard_ns;
        int64_t due_ns = from_ns + facts->limits.leaderless_ns;
        if (due_ns < MIN(call->end_ns, journal->end_ns) &&
            was_removed_as_leader(facts, member, p->items[i].from_ns)) {
            rule_exempted(journal, RULE_LEADERLESS, EXEMPTION_REMOVED_LEADER);
            due_ns += facts->limits.request_timeout_ns;
        }
        int64_t since_ns = from_ns - facts_lag_ns(facts, due_ns);
        if (due_ns >= journal->end_ns || due_ns >= p->items[i].to_ns ||
            periods_meet(&roles->down, call->sent_ns, due_ns) ||
            !deadline_applies_to(facts, RULE_LEADERLESS, bit(member), from_ns, due_ns) ||
            !facts_unhindered(facts, member, since_ns, due_ns) ||
            !is_free_of_disk(facts, RULE_LEADERLESS, member, from_ns, due_ns) ||
            !rule_needs(journal, RULE_LEADERLESS, NEED_SOUND_LINKS,
                        !facts_client_fault(facts, member, since_ns, due_ns))) {
            continue;
        }
        if (due_ns < call->end_ns) {
            fail_member_answer(journal, call, RULE_LEADERLESS,
                               "a watch that requires a leader stayed open for four election "
                               "timeouts without one");
        } else if (call->end == CALL_END_ERROR) {
            rule_held(journal, RULE_LEADERLESS);
        }
        return;
    }
}

static void check_call(const struct facts *facts, const struct call *call, size_t member)
{
    struct journal *journal = facts->journal;
    const struct member_facts *roles = &facts->members[member];
    int64_t served_ns = call_first_response_ns(&journal->calls, call);
    served_ns = served_ns == INT64_MAX && call->end == CALL_END_OK ? call->end_ns : served_ns;
    bool served = served_ns != INT64_MAX;
    if (!served && call->end != CALL_END_ERROR) {
        return;
    }
    if (was_learner(facts, call, member, served ? served_ns : call->end_ns) &&
        !is_for_learners(journal, call)) {
        if (served) {
            fail_member_answer(journal, call, RULE_LEARNER_SERVES, "a learner has served the call");
            return;
        }
        rule_held(journal, RULE_LEARNER_SERVES);
    }
    int64_t lag_ns = facts_view_lag_ns(facts);
    int64_t decided_ns = call->end == CALL_END_ERROR ? call->end_ns : served_ns;
    if (!rule_applies(journal, RULE_ROLE_SERVES)) {
        return;
    }
    const char *mistake = NULL;
    if (served && call->needs_leader && !periods_meet(&roles->down, call->sent_ns, served_ns) &&
        periods_cover(&roles->leaderless, call->sent_ns - lag_ns, served_ns + lag_ns)) {
        mistake = "the call requires a leader, but was served by a member that had none";
    } else if (call->end == CALL_END_ERROR) {
        mistake = mistake_of_refusal(facts, member, call, error_of(journal, call));
    }
    if (mistake != NULL) {
        if (rule_needs(journal, RULE_ROLE_SERVES, NEED_FRESH_VIEW,
                       facts_view_is_fresh(facts, member, call->sent_ns, decided_ns))) {
            fail_member_answer(journal, call, RULE_ROLE_SERVES, mistake);
        }
        return;
    }
    rule_held(journal, RULE_ROLE_SERVES);
    /* Watches of commands are left out: the journal does not show when their process ended. */
    if (served && call->method == METHOD_WATCH && call->needs_leader && call->resumed_ns == 0 &&
        call->route->client->source == SOURCE_LOAD) {
        check_waiting(facts, call, member, served_ns);
    }
}

void check_admission(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    size_t failures = journal->failures.count;
    for (size_t i = 0; i < journal->calls.calls.count && journal->failures.count == failures; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        size_t member = member_of(journal, call);
        if (member != SIZE_MAX) {
            check_call(facts, call, member);
        }
    }
}

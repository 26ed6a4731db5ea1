/* Checks the flags without which a member would still give right answers in time. Each is checked
 * if all members have the same value. */
#include "base/bisect.h"
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "journal/halt.h"
#include "journal/incident.h"
#include "pb/rpc.pb-c.h"

#define UNSTEADY_TIME (SLOWS_MEMBER | SHIFTS_CLOCK | PAUSES_MEMBER)
/* A member that has answered so many calls at different times has had a turn with a self-check. */
#define SELF_CHECK_CALLS 200

static struct flag_value value_of(struct journal *journal, const char *name)
{
    const struct flag_value value = flag_common(journal, name);
    (void)rule_needs(journal, RULE_FLAG, NEED_USUAL_FLAGS, value.text != NULL);
    return value;
}

static bool flag_is(struct journal *journal, const char *name, const char *beginning)
{
    const char *text = value_of(journal, name).text;
    return text != NULL && slice_starts_with(slice_str(text), beginning);
}

/* Returns 0 unless all members have the same time. */
static int64_t flag_ns(struct journal *journal, const char *name)
{
    const struct flag_value value = value_of(journal, name);
    return value.number < (uint64_t)journal->end_ns ? (int64_t)value.number : 0;
}

static struct failure *fail(struct journal *journal, size_t member, const char *flag,
                            const char *what)
{
    what = text_printf(journal->mem, "%s ignores --%s: %s", journal->members[member].spec->name,
                       flag, what);
    return rule_broken(
        journal, RULE_FLAG,
        (struct breach){.what = what, .place = flag_short_name(flag), .members = bit(member)});
}

static void demand(struct journal *journal, bool held, size_t member, const char *flag,
                   const char *what)
{
    if (held) {
        rule_held(journal, RULE_FLAG);
    } else if (!journal_has_failure(journal, rule_at(RULE_FLAG), flag_short_name(flag))) {
        (void)fail(journal, member, flag, what);
    }
}

static bool has_worked(const struct member_view *m, enum obs_work work, int64_t from_ns,
                       int64_t to_ns)
{
    size_t at;
    BISECT(at, m->worked_ns[work].count, m->worked_ns[work].items[at] < from_ns);
    return at < m->worked_ns[work].count && m->worked_ns[work].items[at] <= to_ns;
}

/* At events -------------------------------------------------------------------------------------*/

static void check_campaign(struct service_checkers *checkers, const struct member_view *m)
{
    struct journal *journal = checkers->journal;
    const struct checked_member *note = &checkers->notes[m->index];
    for (size_t i = journal->roles.count; i-- > 0 && m->role == OBS_CANDIDATE;) {
        const struct role_change *c = &journal->roles.items[i];
        if (c->role == OBS_LEADER && c->term + 1 == m->term &&
            (may_have_handed_over(checkers->facts, c->member, c->term) ||
             checkers->facts->members[c->member].transfer_term > c->term)) {
            rule_exempted_as(journal, RULE_FLAG, EXEMPTION_HAND_OVER, NULL,
                             !note->is_pre_candidate && flag_is(journal, "pre-vote", "true"));
            return;
        }
    }
    if (flag_is(journal, "pre-vote", "false")) {
        demand(journal, m->role == OBS_CANDIDATE, m->index, "pre-vote", "it asks for pre-votes");
    } else if (m->role == OBS_CANDIDATE && flag_is(journal, "pre-vote", "true")) {
        /* Messages that leave late can make a pre-candidate look like a follower. */
        if (!note->is_pre_candidate && facts_are_polled(checkers->facts) &&
            m->term == note->asked_term) {
            rule_exempted(journal, RULE_FLAG, EXEMPTION_LATE_MESSAGE);
        } else {
            demand(journal, note->is_pre_candidate, m->index, "pre-vote",
                   "it raises its term without pre-votes");
        }
    }
    static const char advance[] = "initial-election-tick-advance";
    if (!note->has_campaigned && flag_is(journal, advance, "false") &&
        !facts_had(checkers->facts, SHIFTS_CLOCK, NOT_YET_NS)) {
        demand(journal,
               journal_now(journal) - note->booted_ns >=
                   journal->oracle.timeouts.election_least_ns / 10 * 9,
               m->index, advance, "it campaigns within an election timeout of its start");
    }
}

void flags_observed(struct service_checkers *checkers, const struct member_view *m,
                    const struct obs_event *e)
{
    static const char initial[] = "experimental-initial-corrupt-check";
    struct journal *journal = checkers->journal;
    struct checked_member *note = &checkers->notes[m->index];
    bool is_polled = facts_are_polled(checkers->facts);
    if (!journal_sees_elections(journal)) {
        return;
    }
    if (e->kind == OBS_BOOT) {
        note->booted_ns = is_polled
                              ? facts_started_ns(checkers->facts, m->index, journal_now(journal))
                              : journal_now(journal);
        note->too_new = 0;
        const struct flag_value wal_dir = value_of(journal, "wal-dir");
        note->wal_dir = wal_dir.is_default ? NULL : wal_dir.text;
    } else if (e->kind == OBS_ROLE && m->config.voter_count > 1 &&
               (m->role == OBS_CANDIDATE || m->role == OBS_PRE_CANDIDATE)) {
        check_campaign(checkers, m);
    } else if (e->kind == OBS_PUBLISHED && !is_polled && flag_is(journal, initial, "true")) {
        demand(journal, has_worked(m, OBS_WORK_COMPARISON, note->booted_ns, INT64_MAX), m->index,
               initial, "it serves clients without comparing its hash with its peers");
    } else if (e->kind == OBS_REQUEST && m->has_level_0 &&
               strcmp(e->request.method, "LeaseGrant") == 0) {
        note->too_new = e->request.id;
    } else if (e->kind == OBS_ANSWER && note->too_new != 0 && e->answer.id == note->too_new) {
        demand(journal, e->answer.status != GRPC_OK, m->index, "max-feature-level",
               "it grants a lease");
    } else if (e->kind == OBS_PERSISTED && e->persisted.file != NULL && note->wal_dir != NULL) {
        demand(journal, strstr(e->persisted.file, note->wal_dir) != NULL, m->index, "wal-dir",
               "it writes its log elsewhere");
        note->wal_dir = NULL;
    }
    note->is_pre_candidate = m->role == OBS_PRE_CANDIDATE;
    note->asked_term = m->role == OBS_PRE_CANDIDATE ? m->term + 1 : note->asked_term;
}

/* After the run ---------------------------------------------------------------------------------*/

/* Returns true if a known bug explains the gap, so that later ones have to be checked. */
static bool report_gap(struct journal *journal, size_t leader, const char *flag, int64_t from_ns)
{
    struct failure *f =
        fail(journal, leader, flag,
             text_printf(journal->mem,
                         "as a leader without faults, it has skipped an interval after %ss",
                         failure_time(journal, from_ns)));
    f->origin.from_ns = from_ns;
    return journal_explains(journal, f);
}

/* True if a polled follower lacked a stream from its leader in this time, and got one soon after.
 * Only the messages that reach a connection are seen. */
static bool was_reconnecting(const struct facts *facts, size_t member, size_t leader,
                             int64_t from_ns, int64_t to_ns)
{
    bool is_renewed = false;
    ARRAY_EACH (it, *facts->journal->incidents) {
        if (it->kind != INCIDENT_STREAM || it->member != member ||
            journal_find_ever(facts->journal, it->number) != leader) {
            continue;
        }
        if (it->from_ns <= from_ns && it->to_ns >= to_ns) {
            return false;
        }
        is_renewed |= it->from_ns >= from_ns && it->from_ns <= to_ns + facts->limits.dial_ns;
    }
    return is_renewed;
}

/* The leader of a prompt follower has to do the work in each period. */
static void check_periodic(const struct facts *facts, enum obs_work work, const char *flag,
                           int64_t more_ns)
{
    struct journal *journal = facts->journal;
    int64_t interval_ns = flag_ns(journal, flag);
    int64_t period_ns = interval_ns / 2 * 3 + more_ns;
    /* A run that is halted in its warm-up has not reached the end of its empty timeline. */
    int64_t end_ns = MIN(journal->end_ns, journal_now(journal));
    for (size_t m = 0; m < journal->member_count && interval_ns > 0; m++) {
        ARRAY_EACH (time, facts->members[m].prompt) {
            int64_t to_ns = MIN(time->to_ns, end_ns);
            bool checked = m != time->leader &&
                           !facts_hit(facts, time->leader, UNSTEADY_TIME, time->from_ns, to_ns);
            bool is_in_gap = false;
            for (int64_t at_ns = time->from_ns; checked && at_ns + period_ns < to_ns;
                 at_ns += period_ns) {
                bool worked =
                    has_worked(&journal->members[time->leader], work, at_ns, at_ns + period_ns);
                if (worked) {
                    rule_held(journal, RULE_FLAG);
                } else if (!rule_needs(journal, RULE_FLAG, NEED_SOUND_LINKS,
                                       !was_reconnecting(facts, m, time->leader, at_ns,
                                                         at_ns + period_ns))) {
                    continue;
                } else if (!is_in_gap && !report_gap(journal, time->leader, flag, at_ns)) {
                    return;
                }
                is_in_gap = !worked;
            }
        }
    }
}

/* True if another call is open in this time: of the same client, or else one that may renew or end
 * the lease. The later requests of a stream may be for any lease. */
static bool meets_call(const struct journal *journal, const struct call *call, int64_t lease,
                       struct period during)
{
    ARRAY_EACH (c, journal->calls.calls) {
        if (c == call || c->queued_ns > during.to_ns || c->end_ns < during.from_ns) {
            continue;
        }
        bool touches =
            c->method == METHOD_LEASE_KEEP_ALIVE ||
            (c->method == METHOD_LEASE_REVOKE && target_of(journal, c) == (uint64_t)lease);
        if (lease == 0 ? c->route->client == call->route->client : touches) {
            return true;
        }
    }
    return false;
}

/* Checks a grant after which a checkpoint was due. Returns when that was; 0: none was. */
static int64_t check_checkpoint(const struct facts *facts, const struct call *call, size_t member,
                                int64_t interval_ns)
{
    struct journal *journal = facts->journal;
    const struct period due = {call->sent_ns,
                               call->end_ns + interval_ns + SEC_NS / 2 + facts->limits.write_ns};
    Etcdserverpb__LeaseGrantResponse *granted = call_response(call, journal->mem);
    const struct prompt_time *time =
        prompt_during(facts, member, due.from_ns - facts_lag_ns(facts, due.to_ns), due.to_ns);
    bool is_due = time != NULL && granted->ttl > (due.to_ns - due.from_ns) / SEC_NS &&
                  !periods_meet(&facts->corrupt, due.from_ns, due.to_ns) &&
                  !facts_meet(facts, UNSTEADY_TIME, due.from_ns, due.to_ns) &&
                  !meets_call(journal, call, granted->id, due);
    pb_free(journal->mem, &granted->base);
    if (is_due) {
        demand(journal,
               has_worked(&journal->members[time->leader], OBS_WORK_CHECKPOINT, due.from_ns,
                          INT64_MAX),
               time->leader, "experimental-enable-lease-checkpoint",
               "a lease has outlived the interval without a checkpoint");
    }
    return is_due ? due.to_ns : 0;
}

/* True if the call is a watch whose connection was silent for so long that a ping was due. */
static bool check_ping(const struct facts *facts, const struct call *call, size_t member,
                       int64_t interval_ns)
{
    struct journal *journal = facts->journal;
    struct period silent = {0, 0};
    for (uint32_t i = call->first_message; i != CALL_NONE;
         i = journal->calls.messages.items[i].next) {
        silent.from_ns = journal->calls.messages.items[i].at_ns;
    }
    silent.to_ns = silent.from_ns + 2 * interval_ns + facts->limits.write_ns;
    bool due = silent.from_ns != 0 && silent.to_ns < call->end_ns &&
               prompt_during(facts, member, call->sent_ns, silent.to_ns) != NULL &&
               !facts_meet(facts, ~0U, call->sent_ns, silent.to_ns) &&
               !meets_call(journal, call, 0, silent);
    if (due) {
        demand(journal,
               has_worked(&journal->members[member], OBS_WORK_PING, call->sent_ns, INT64_MAX),
               member, "grpc-keepalive-interval", "it has not pinged a silent client");
    }
    return due;
}

static void check_token(struct journal *journal, const struct call *call, size_t member)
{
    Etcdserverpb__AuthenticateResponse *answer = call_response(call, journal->mem);
    demand(journal, strchr(answer->token, '.') != strrchr(answer->token, '.'), member, "auth-token",
           "its token is not signed");
    pb_free(journal->mem, &answer->base);
}

/* Returns the interval of lease checkpoints; 0: they are not checked. */
static int64_t checked_checkpoint_ns(struct journal *journal)
{
    if (!flag_is(journal, "experimental-enable-lease-checkpoint", "true")) {
        return 0;
    }
    if (others_may_have_sent(journal, METHOD_LEASE_KEEP_ALIVE) ||
        others_may_have_sent(journal, METHOD_LEASE_REVOKE)) {
        rule_exempted(journal, RULE_FLAG, EXEMPTION_OTHER_CLIENT);
        return 0;
    }
    return flag_ns(journal, "experimental-lease-checkpoint-interval");
}

/* Checks the flags whose effects only the built-in server reports. */
static void check_reported_work(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    bool times = flag_is(journal, "metrics", "extensive");
    int64_t ping_ns = !flag_is_default(journal, "grpc-keepalive-timeout")
                          ? 0
                          : flag_ns(journal, "grpc-keepalive-interval");
    int64_t checkpoint_ns = checked_checkpoint_ns(journal);
    int64_t checked_ns = 0;
    size_t answered[SCENARIO_MEMBERS_MAX] = {0};
    int64_t answered_ns[SCENARIO_MEMBERS_MAX] = {0};
    /* A comparison waits up to a request timeout for the other members. */
    check_periodic(facts, OBS_WORK_COMPARISON, "experimental-corrupt-check-time",
                   6 * SEC_NS + 2 * journal->oracle.timeouts.election_ns);
    ARRAY_EACH (call, journal->calls.calls) {
        bool ok = call->end == CALL_END_OK;
        size_t member = ok || (call->method == METHOD_WATCH && call->sent_order != CALL_NONE)
                            ? member_of(journal, call)
                            : SIZE_MAX;
        if (member == SIZE_MAX) {
            continue;
        }
        const struct member_view *m = &journal->members[member];
        if (call->method == METHOD_WATCH) {
            ping_ns = ping_ns > 0 && check_ping(facts, call, member, ping_ns) ? 0 : ping_ns;
        } else if (call->method == METHOD_LEASE_GRANT && checkpoint_ns > 0 &&
                   call->sent_ns > checked_ns) {
            checked_ns = check_checkpoint(facts, call, member, checkpoint_ns);
        } else if (call->route->client->source == SOURCE_SETTLE && times) {
            demand(journal, m->worked_ns[OBS_WORK_CALL_TIMED].count > 0, member, "metrics",
                   "it has not timed a call");
        }
        if (ok && call->sent_ns >= answered_ns[member]) {
            answered_ns[member] = call->end_ns;
            if (++answered[member] == SELF_CHECK_CALLS && flag_is(journal, "self-check", "true")) {
                demand(journal, m->worked_ns[OBS_WORK_SELF_CHECK].count > 0, member, "self-check",
                       "it has never checked itself");
            }
        }
    }
}

/* The checker of responses accepts a refusal of these calls, because releases of etcd differ. */
static void check_lax_authorization(struct journal *journal)
{
    if (!journal->system->imitates_etcd || !flag_is_always(journal, "auth-strict", "false")) {
        return;
    }
    ARRAY_EACH (call, journal->calls.calls) {
        const bool is_open = call->method == METHOD_MEMBER_LIST || call->method == METHOD_STATUS;
        if (is_open && call_has_error(call, ERR_ETCD_USER_EMPTY, journal->mem) &&
            member_of(journal, call) != SIZE_MAX) {
            demand(journal, false, member_of(journal, call), "auth-strict",
                   "it asks for a user before it tells its status or members");
        }
    }
}

void check_flag_effects(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    bool signs = flag_is(journal, "auth-token", "jwt");
    check_periodic(facts, OBS_WORK_HEARTBEAT, "heartbeat-interval",
                   journal->system->blocks_on_disk ? facts->limits.write_ns : 5 * MS_NS);
    ARRAY_EACH (call, journal->calls.calls) {
        if (signs && call->method == METHOD_AUTHENTICATE && call->end == CALL_END_OK &&
            member_of(journal, call) != SIZE_MAX) {
            check_token(journal, call, member_of(journal, call));
        }
    }
    check_lax_authorization(journal);
    if (!facts_are_polled(facts)) {
        check_reported_work(facts);
    }
}

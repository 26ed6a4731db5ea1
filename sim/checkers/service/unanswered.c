/* Checks that members answer the unary calls of every client, whatever the method. A prompt member
 * (facts/facts.h) answers soon, and does not say that it lacks a leader. Any other member that
 * runs answers reads and writes by its request timeout. A call counts only if no fault affected the
 * links between clients and its member. Only for the simulator. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "journal/halt.h"
#include "pb/rpc.pb-c.h"

/* Quick calls to a member within this time are counted alike, which saves looking at all faults. */
#define ALIKE_NS (100 * MS_NS)

struct waiting {
    const struct facts *facts;
    const struct limits *limits;
    struct journal *journal;
    bool has_level; /* true if the cluster certainly accepts every kind of entry */
    bool has_hosts; /* true if a command has a host of its own, which may have faults */
    struct surroundings {
        int64_t from_ns;
        int64_t to_ns;
        bool prompt; /* a late call that was sent in this time would have broken call/prompt */
        bool local;  /* likewise, call/local */
    } around[SCENARIO_MEMBERS_MAX];
};

/* Which calls are checked
 * ------------------------------------------------------------------------*/

static bool is_unary(enum call_method method)
{
    return method != METHOD_LEASE_KEEP_ALIVE && method != METHOD_SNAPSHOT &&
           method != METHOD_WATCH && method != METHOD_OBSERVE;
}

/* True if the call waits until a compaction has removed its revisions. */
static bool waits_for_compaction(struct journal *journal, const struct call *call)
{
    if (call->method != METHOD_COMPACT) {
        return call->method == METHOD_HASH || call->method == METHOD_HASH_KV ||
               call->method == METHOD_DEFRAGMENT;
    }
    Etcdserverpb__CompactionRequest *request = call_request(call, journal->mem);
    bool physical = request->physical;
    pb_free(journal->mem, &request->base);
    return physical;
}

/* False for the calls that wait for other clients or a transfer. They have rules of their own. */
static bool is_prompt_method(enum call_method method)
{
    return method != METHOD_LOCK && method != METHOD_CAMPAIGN && method != METHOD_MOVE_LEADER;
}

static bool has_level(const struct waiting *w, const struct call *call)
{
    return w->has_level || (call->route->user == NULL && call->method != METHOD_TXN &&
                            call->method != METHOD_MEMBER_ADD && call->method <= METHOD_HASH_KV);
}

/* The process of a command without an answer may have been ended, and applications take faults. */
static bool is_sender_sound(const struct waiting *w, const struct call *call)
{
    enum call_source source = call->route->client->source;
    return source == SOURCE_COMMAND ? !w->has_hosts && call->end != CALL_END_NONE
                                    : !call_is_read_from_connection(call);
}

/* True if the call waits for small batches, or its missing answer may be large. */
static bool may_be_large(const struct waiting *w, const struct call *call, size_t member)
{
    bool large_store = w->facts->members[member].most_bytes > ORDINARY_STORE_BYTES;
    if (waits_for_compaction(w->journal, call)) {
        return has_small_batches(w->journal) || large_store;
    }
    return large_store && call->end != CALL_END_OK &&
           (method_is_range(call->method) || call->method == METHOD_TXN);
}

/* True if the rule has its preconditions for a call that is due at this time. */
static bool is_checked(const struct waiting *w, const struct call *call, size_t member,
                       enum rule_name rule, int64_t due_ns)
{
    int64_t since_ns = call->sent_ns - facts_lag_ns(w->facts, due_ns);
    uint64_t members = rule == RULE_CALL_PROMPT ? UINT64_MAX : bit(member);
    return deadline_applies_to(w->facts, rule, members, call->sent_ns, due_ns) &&
           rule_needs(w->journal, rule, NEED_ORDINARY, !may_be_large(w, call, member)) &&
           rule_needs(w->journal, rule, NEED_SOUND_LINKS,
                      is_sender_sound(w, call) &&
                          !facts_client_fault(w->facts, member, since_ns, due_ns));
}

/* True if the leader may have had another membership change in its log, so that it ignored this
 * one, as etcd does. */
static bool met_other_change(struct waiting *w, const struct call *call, int64_t due_ns)
{
    const struct call_log *log = &w->journal->calls;
    /* A follower may answer before the leader has applied the entry. */
    int64_t applied_ns = w->limits->write_ns + facts_lag_ns(w->facts, due_ns);
    bool possible = false;
    ARRAY_EACH (other, log->calls) {
        if (other == call || !is_change(other->method) || other->sent_ns > due_ns ||
            peer_urls_are_malformed(w->journal, other)) {
            continue;
        }
        bool refused = other->end == CALL_END_ERROR &&
                       load_outcome_of(error_of(w->journal, other)) == LOAD_REFUSED;
        if (facts_are_polled(w->facts) && other->end_ns >= call->sent_ns - applied_ns) {
            return true; /* polling shows no change that leaves the voters and learners as they are
                          */
        }
        possible |=
            (other->end != CALL_END_OK && !refused) || other->end_ns >= call->sent_ns - applied_ns;
        if (!possible && !refused && other->method == METHOD_MEMBER_ADD) {
            Etcdserverpb__MemberAddRequest *add = call_request(other, w->journal->mem);
            possible = add->autopromote;
            pb_free(w->journal->mem, &add->base);
        }
    }
    return possible && periods_meet(&w->facts->changes, call->sent_ns, due_ns);
}

/* When they are due -----------------------------------------------------------------------------*/

/* True if the member ran and knew no leader from `from_ns` until its own election for this time. It
 * keeps the requests of that time and proposes them then. */
static bool kept_until_elected(const struct journal *journal, size_t member,
                               const struct prompt_time *time, int64_t from_ns)
{
    term_t term = time->term;
    for (size_t i = journal->roles.count; i-- > 0;) {
        const struct role_change *change = &journal->roles.items[i];
        /* A later term may come earlier, if the member's disk was replaced since. */
        if (change->member != member || (change->term > term && change->time_ns > time->from_ns)) {
            continue;
        }
        bool elected = change->role == OBS_LEADER && change->term == term;
        if (change->down || (change->leader != 0 && !elected)) {
            return false;
        }
        if (change->time_ns < from_ns) {
            return true;
        }
    }
    return false;
}

/* True if a member answers the call from its own state, without a leader. */
static bool is_local(struct journal *journal, const struct call *call)
{
    if (call->route->user != NULL) {
        return false; /* the member may not have applied the login yet */
    }
    if (call->method == METHOD_MEMBER_LIST) {
        /* The only field of its request is `linearizable`, which etcd 3.4 ignores. */
        return call_bytes_length(call->request) == 0 ||
               etcd_minor_of(journal, member_of(journal, call), call->sent_ns) == 4;
    }
    return call->method == METHOD_STATUS || call->method == METHOD_LEASE_LEASES ||
           call_is_serializable_range(call, journal->mem);
}

/* Returns when a prompt member has to answer a call that was sent at this time; NOT_YET_NS: the
 * member was not prompt for long enough. */
static int64_t prompt_due_ns(const struct waiting *w, size_t member, int64_t sent_ns,
                             int64_t end_ns)
{
    const struct prompt_time *time = prompt_after(w->facts, member, sent_ns);
    if (time == NULL) {
        return NOT_YET_NS;
    }
    int64_t free_ns = time->from_ns + facts_lag_ns(w->facts, end_ns);
    int64_t due_ns = (sent_ns < free_ns ? free_ns : sent_ns) + w->limits->prompt_ns;
    bool kept =
        sent_ns >= free_ns ||
        (time->leader == member && !facts_are_polled(w->facts) &&
         (sent_ns >= time->from_ns || kept_until_elected(w->journal, member, time, sent_ns)));
    return kept && due_ns < time->to_ns && due_ns < w->journal->end_ns ? due_ns : NOT_YET_NS;
}

static bool has_run(const struct waiting *w, size_t member, int64_t sent_ns, int64_t due_ns)
{
    return due_ns < w->journal->end_ns &&
           facts_unhindered(w->facts, member, sent_ns - facts_lag_ns(w->facts, due_ns), due_ns);
}

/* Returns when the member's request timeout has to end the call; NOT_YET_NS: it has not waited for
 * one. A read may first wait for the timeout of the round before its own. */
static int64_t timeout_due_ns(const struct waiting *w, const struct call *call)
{
    enum call_method method = call->method;
    bool one_timeout = method == METHOD_LEASE_TIME_TO_LIVE || method == METHOD_PUT ||
                       method == METHOD_DELETE_RANGE || method == METHOD_COMPACT ||
                       method == METHOD_ALARM || method == METHOD_LEASE_GRANT ||
                       method == METHOD_LEASE_REVOKE || method == METHOD_ROLE_ADD ||
                       method == METHOD_ROLE_DELETE;
    int64_t timeout_ns = w->limits->request_timeout_ns * (one_timeout ? 1 : 2);
    int64_t due_ns = call->sent_ns + limits_with_drift_ns(timeout_ns) + w->limits->timeout_late_ns;
    if (call->end_ns - call->sent_ns < w->limits->request_least_ns / 100 * 98 ||
        (!one_timeout && method != METHOD_RANGE) || call->route->user != NULL ||
        waits_for_compaction(w->journal, call)) {
        return NOT_YET_NS;
    }
    return due_ns;
}

/* The check ---------------------------------------------------------------------------------*/

static void fail(struct journal *journal, const struct call *call, size_t member, const char *what,
                 enum rule_name rule, int64_t time_ns)
{
    const char *first =
        text_printf(journal->mem, "%s %s", journal->members[member].spec->name, what);
    const char *text =
        text_printf(journal->mem, "%s: %s sent at %s, %s at %s", call->route->client->name,
                    call_method_name(call->method), failure_time(journal, call->sent_ns),
                    time_ns < call->end_ns ? "due" : "refused", failure_time(journal, time_ns));
    const struct breach breach = {.what = first,
                                  .details = text,
                                  .members = bit(member),
                                  .op = op_of_call(journal, call),
                                  .call = call};
    if (rule == RULE_CALL_PROMPT) {
        rule_broken(journal, rule, breach); /* see repeats_until_ns */
    } else {
        rule_broken_once(journal, rule, breach);
    }
}

static bool was_refused_for_leader(struct waiting *w, const struct call *call, size_t member)
{
    if (call->end != CALL_END_ERROR || call->status != GRPC_UNAVAILABLE ||
        prompt_during(w->facts, member, call->sent_ns, call->end_ns) == NULL) {
        return false;
    }
    struct slice text = error_of(w->journal, call);
    return slice_eq_str(text, err_text(ERR_ETCD_NO_LEADER)) ||
           slice_eq_str(text, err_text(ERR_ETCD_LEADER_CHANGED)) ||
           slice_eq_str(text, err_text(ERR_ETCD_STOPPED));
}

/* Checks a call that any running member has to end by this time. */
static void check_running(struct waiting *w, const struct call *call, size_t member,
                          enum rule_name rule, int64_t due_ns, const char *what)
{
    if (!has_run(w, member, call->sent_ns, due_ns) || !is_checked(w, call, member, rule, due_ns) ||
        !is_free_of_disk(w->facts, rule, member, call->sent_ns, due_ns)) {
        return;
    }
    if (call->end_ns > due_ns) {
        fail(w->journal, call, member, what, rule, due_ns);
    } else if (call->end != CALL_END_ABANDONED) {
        rule_held(w->journal, rule);
    }
}

static void check_prompt(struct waiting *w, const struct call *call, size_t member)
{
    struct journal *journal = w->journal;
    int64_t due_ns = prompt_due_ns(w, member, call->sent_ns, call->end_ns);
    if (due_ns == NOT_YET_NS) {
        /* A prompt member has no deadline only while an earlier fault may delay messages. */
        due_ns = call->sent_ns + w->limits->prompt_ns;
        (void)rule_needs(journal, RULE_CALL_PROMPT, NEED_SOUND_LINKS,
                         call->end_ns <= due_ns ||
                             prompt_during(w->facts, member, call->sent_ns, due_ns) == NULL);
    } else if ((call->end_ns <= due_ns && call->end == CALL_END_ABANDONED) ||
               !is_checked(w, call, member, RULE_CALL_PROMPT, due_ns) ||
               !rule_needs(journal, RULE_CALL_PROMPT, NEED_FEATURE_LEVEL, has_level(w, call))) {
        return;
    } else if (call->end_ns <= due_ns) {
        rule_held(journal, RULE_CALL_PROMPT);
    } else if (is_change(call->method) && met_other_change(w, call, due_ns)) {
        rule_exempted(journal, RULE_CALL_PROMPT, EXEMPTION_CHANGE_IN_LOG);
    } else {
        fail(journal, call, member, "has not responded to a call, although it was healthy",
             RULE_CALL_PROMPT, due_ns);
    }
}

/* True if the member has answered a Range that was sent in this time, so that it had its keys. */
static bool has_read_keys(const struct waiting *w, size_t member, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (call, w->journal->calls.calls) {
        if (call->method == METHOD_RANGE && call->end == CALL_END_OK && call->sent_ns > from_ns &&
            call->end_ns <= to_ns && member_of(w->journal, call) == member) {
            return true;
        }
    }
    return false;
}

/* True if a Range may be late because the member loads the keys of a large snapshot from a disk
 * with a fault. A lowered --large-snapshot-bytes makes a member treat small snapshots as large. */
static bool awaits_large_snapshot(const struct waiting *w, const struct call *call, size_t member,
                                  int64_t due_ns)
{
    const struct member_facts *known = &w->facts->members[member];
    if (call->method != METHOD_RANGE || call->end_ns <= due_ns) {
        return false;
    }
    size_t installs = periods_first_until(&known->installs, due_ns + 1);
    if (installs == 0) {
        return false;
    }
    int64_t installed_ns = known->installs.items[installs - 1].to_ns;
    bool is_large = known->most_bytes > ORDINARY_STORE_BYTES ||
                    flag_is_lowered(w->journal, "large-snapshot-bytes");
    return is_large && installed_ns > facts_started_ns(w->facts, member, due_ns) &&
           periods_meet(&known->bad_disk, installed_ns, due_ns) &&
           !has_read_keys(w, member, installed_ns, due_ns);
}

static void check_call(struct waiting *w, const struct call *call, size_t member)
{
    if (is_prompt_method(call->method)) {
        check_prompt(w, call, member);
    }
    int64_t local_due_ns = call->sent_ns + w->limits->local_ns;
    if (is_local(w->journal, call) &&
        rule_needs(w->journal, RULE_CALL_LOCAL, NEED_ORDINARY,
                   !awaits_large_snapshot(w, call, member, local_due_ns))) {
        check_running(w, call, member, RULE_CALL_LOCAL, local_due_ns,
                      "has not responded to a call that needs no other member");
    }
    check_running(w, call, member, RULE_CALL_TIMEOUT, timeout_due_ns(w, call),
                  "has not responded to a call, not even with an error at its request timeout");
}

/* Counts a call that was answered before any deadline, for the rules that it could have broken. */
static void count_quick(struct waiting *w, const struct call *call, size_t member)
{
    struct surroundings *s = &w->around[member];
    int64_t from_ns = call->sent_ns;
    if (from_ns < s->from_ns || from_ns >= s->to_ns) {
        int64_t due_ns = from_ns + ALIKE_NS + w->limits->prompt_ns;
        int64_t since_ns = from_ns - facts_lag_ns(w->facts, due_ns);
        bool sound = !facts_client_fault(w->facts, member, since_ns, due_ns);
        *s = (struct surroundings){
            from_ns, from_ns + ALIKE_NS,
            .prompt = sound && deadline_applies(w->facts, RULE_CALL_PROMPT, from_ns, due_ns) &&
                      prompt_during(w->facts, member, since_ns, due_ns) != NULL,
            .local = sound &&
                     deadline_applies_to(w->facts, RULE_CALL_LOCAL, bit(member), from_ns, due_ns) &&
                     has_run(w, member, from_ns, due_ns)};
    }
    if (s->prompt && is_prompt_method(call->method) && has_level(w, call)) {
        rule_held(w->journal, RULE_CALL_PROMPT);
    }
    /* Ranges are left out, because each would have to be unpacked. */
    if (s->local && call->method != METHOD_RANGE && is_local(w->journal, call)) {
        rule_held(w->journal, RULE_CALL_LOCAL);
    }
}

static void read_scenario(struct waiting *w)
{
    const struct journal *journal = w->journal;
    const struct moment first = facts_at(w->facts, journal->zero_ns - 1);
    w->has_level = first.voters > 0 &&
                   (size_t)__builtin_popcountll(first.published) >= first.voters + first.learners &&
                   journal->epochs.count == 1 && flag_is_default(journal, "max-feature-level");
    w->has_level = w->has_level || !journal->system->has_feature_levels;
    w->has_hosts = facts_commands_have_hosts(w->facts);
}

/* Returns the time before which a further late call would tell nothing new, after the failures
 * from this index on. A known bug of etcd must not hide later calls, and neither must a late
 * MemberPromote. */
static int64_t repeats_until_ns(struct journal *journal, size_t first, int64_t until_ns)
{
    if (journal->system->recognise == NULL) {
        return rule_has_failed(journal, RULE_CALL_PROMPT) ? INT64_MAX : until_ns;
    }
    for (size_t i = first; i < journal->failures.count; i++) {
        const struct failure *f = &journal->failures.items[i];
        const struct call *call = f->row == rule_at(RULE_CALL_PROMPT)
                                      ? &journal->calls.calls.items[f->calls.failed - 1]
                                      : NULL;
        if (call != NULL && call->method != METHOD_MEMBER_PROMOTE) {
            until_ns = journal_explains(journal, f) ? call->end_ns : INT64_MAX;
        }
    }
    return until_ns;
}

void check_unanswered(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct waiting w = {.facts = facts, .limits = &facts->limits, .journal = journal};

    read_scenario(&w);
    size_t failures = 0;
    int64_t until_ns = INT64_MIN;
    ARRAY_EACH (call, journal->calls.calls) {
        until_ns = repeats_until_ns(journal, failures, until_ns);
        failures = journal->failures.count;
        bool counts =
            call->sent_order != CALL_NONE && is_unary(call->method) && call->sent_ns > until_ns;
        size_t member = counts ? member_of(journal, call) : SIZE_MAX;
        if (member == SIZE_MAX) {
            continue;
        }
        if (was_refused_for_leader(&w, call, member)) {
            const char *error = (const char *)error_of(journal, call).ptr;
            fail(
                journal, call, member,
                text_printf(journal->mem, "has refused a call, although it was healthy: %s", error),
                RULE_CALL_PROMPT, call->end_ns);
        } else if (call->end_ns - call->sent_ns > facts->limits.local_ns) {
            check_call(&w, call, member);
        } else if (call->end == CALL_END_OK && is_sender_sound(&w, call)) {
            count_quick(&w, call, member);
        }
    }
}

/* Checks that members answer the unary calls of every client, whatever the method. A prompt member
 * (facts/facts.h) answers soon, and does not say that it lacks a leader. Any other member that
 * runs answers reads and writes by its request timeout. A call counts only if no fault affected the
 * links between clients and its member. Only for the simulator. */
#include "base/duration.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

/* A call needs at most this many times as long as a write. A login reads, hashes and writes. */
#define STAGES 3
/* The default number of records that a step of a compaction removes. */
#define COMPACTION_BATCH 1000

struct waiting {
    const struct facts *facts;
    const struct limits *limits;
    struct journal *journal;
    struct buf scratch;
    bool has_level;       /* true if the cluster certainly accepts every kind of entry */
    bool has_hosts;       /* true if a command has a host of its own, which may have faults */
    bool compacts_slowly; /* true if the steps of a compaction are shorter than by default */
    int64_t aftermath_ns;
    size_t summed; /* number of calls whose requests are in `bytes` */
    uint64_t bytes;
    uint64_t largest; /* the bytes of the largest of these requests */
};

/* Which calls are judged ------------------------------------------------------------------------*/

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

/* True if the call may wait for something that is not its member's fault: for other clients, for a
 * transfer (transfers.c), for the feature level, or for the steps of a compaction, which a slow
 * reader also holds up. */
static bool may_wait(const struct waiting *w, const struct call *call)
{
    enum call_method method = call->method;
    bool basic = call->route->user == NULL && method != METHOD_TXN && method != METHOD_MEMBER_ADD &&
                 method <= METHOD_HASH_KV;
    return method == METHOD_LOCK || method == METHOD_CAMPAIGN || method == METHOD_MOVE_LEADER ||
           (!basic && !w->has_level) ||
           (waits_for_compaction(w->journal, call) &&
            (w->compacts_slowly || method == METHOD_COMPACT));
}

/* True if the leader may have had another membership change in its log, so that it ignored this
 * one, as etcd does. */
static bool met_other_change(struct waiting *w, const struct call *call, size_t member,
                             int64_t due_ns)
{
    size_t leader = prompt_after(w->facts, member, call->sent_ns)->leader;
    const struct call_log *log = &w->journal->calls;
    /* A follower may answer before the leader has applied the entry. */
    int64_t applied_ns = w->limits->write_ns + w->aftermath_ns;
    bool possible = false;
    for (const struct call *other = log->calls.items;
         other < log->calls.items + log->calls.count && !possible; other++) {
        if (other == call || !is_change(other->method) || other->sent_ns > due_ns ||
            peer_urls_are_malformed(w->journal, other)) {
            continue;
        }
        bool refused = other->end == CALL_END_ERROR &&
                       load_outcome_of(call_bytes_read(other->answer, &w->scratch)) == LOAD_REFUSED;
        possible = (other->end != CALL_END_OK && !refused) ||
                   other->end_ns >= call->sent_ns - applied_ns ||
                   other->end_ns + facts_leader_backlog_ns(w->facts, leader, other->end_ns,
                                                           call->sent_ns) >=
                       call->sent_ns - applied_ns;
        if (!possible && !refused && other->method == METHOD_MEMBER_ADD) {
            Etcdserverpb__MemberAddRequest *add = call_request(other, w->journal->mem);
            possible = add->autopromote;
            pb_free(w->journal->mem, &add->base);
        }
    }
    /* The leader applies the other change after its backlog, possibly after the timeline. */
    int64_t backlog_ns =
        facts_leader_backlog_ns(w->facts, leader, call->sent_ns, w->journal->end_ns);
    return possible && (periods_meet(&w->facts->changes, call->sent_ns, due_ns + backlog_ns) ||
                        (backlog_ns > 0 && call->sent_ns + backlog_ns >= w->journal->end_ns));
}

/* When they are due -----------------------------------------------------------------------------*/

/* Returns the number of ranges in the branches of a transaction. Each can return the same value. */
static uint64_t count_reads(struct journal *journal, const struct call *call)
{
    Etcdserverpb__TxnRequest *txn = call_request(call, journal->mem);
    uint64_t count = 0;
    for (size_t i = 0; txn != NULL && i < txn->n_success + txn->n_failure; i++) {
        const Etcdserverpb__RequestOp *op =
            i < txn->n_success ? txn->success[i] : txn->failure[i - txn->n_success];
        count += op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
    }
    pb_free(journal->mem, (ProtobufCMessage *)txn);
    return count;
}

/* Returns the time to transfer all that clients have sent until the call, which it may read; or its
 * answer, which is larger if a transaction reads a value many times. */
static int64_t transfer_ns(struct waiting *w, const struct call *call)
{
    const struct call_log *log = &w->journal->calls;
    for (; w->summed < log->calls.count && log->calls.items[w->summed].queued_ns <= call->sent_ns;
         w->summed++) {
        uint64_t len = call_bytes_read(log->calls.items[w->summed].request, &w->scratch).len;
        w->bytes += len;
        w->largest = len > w->largest ? len : w->largest;
    }
    uint64_t answer = call->method == METHOD_TXN && call->end != CALL_END_OK
                          ? count_reads(w->journal, call) * w->largest
                          : call_bytes_read(call->answer, &w->scratch).len;
    return limits_carry_ns(w->limits, answer > w->bytes ? answer : w->bytes);
}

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

/* Returns the time in which a prompt member answers. A lost read round is repeated with the next
 * heartbeat. */
static int64_t bound_ns(const struct waiting *w, const struct prompt_time *time)
{
    return w->limits->ask_again_ns + w->limits->heartbeat_ns + STAGES * time->delay_ns;
}

/* True if the call took longer than that while its member was prompt. Locks and campaigns wait for
 * other clients, and the judge of answers has their limit. */
static bool is_late(const struct waiting *w, const struct call *call)
{
    size_t member = journal_find_endpoint(w->journal, call->route->endpoint);
    const struct prompt_time *time =
        member != SIZE_MAX ? prompt_during(w->facts, member, call->sent_ns, call->sent_ns) : NULL;
    if (time == NULL || call->method == METHOD_LOCK || call->method == METHOD_CAMPAIGN) {
        return false;
    }
    int64_t due_ns = call->sent_ns + bound_ns(w, time);
    return due_ns < call->end_ns && due_ns < time->to_ns && due_ns < w->journal->end_ns;
}

/* True if a member answers the call from its own state, without a leader. */
static bool is_local(struct journal *journal, const struct call *call)
{
    if (call->route->user != NULL) {
        return false; /* the member may not have applied the login yet */
    }
    return call->method == METHOD_STATUS || call->method == METHOD_MEMBER_LIST ||
           call->method == METHOD_LEASE_LEASES || call_is_serializable_range(call, journal->mem);
}

/* Returns how long the call may wait until its member or the leader has applied a large deletion or
 * a backlog. Both apply at the same time. */
static int64_t deletion_ns(const struct waiting *w, const struct call *call, size_t member,
                           size_t leader)
{
    if (is_local(w->journal, call)) {
        return 0;
    }
    int64_t own_ns = facts_deletion_ns(w->facts, member, call->sent_ns, call->end_ns);
    /* Only the leader knows the time to live, and it answers after a read round. */
    int64_t leader_ns = call->method == METHOD_LEASE_TIME_TO_LIVE
                            ? facts_leader_backlog_ns(w->facts, leader, call->sent_ns, call->end_ns)
                            : 0;
    return own_ns > leader_ns ? own_ns : leader_ns;
}

/* Returns when a prompt member had to answer the call, if it did not; otherwise NOT_YET_NS. */
static int64_t missed_when_prompt(struct waiting *w, const struct call *call, size_t member)
{
    const struct prompt_time *time = prompt_after(w->facts, member, call->sent_ns);
    if (time == NULL) {
        return NOT_YET_NS;
    }
    int64_t free_ns = time->from_ns + w->aftermath_ns;
    int64_t due_ns = (call->sent_ns < free_ns ? free_ns : call->sent_ns) + bound_ns(w, time);
    if (call->end_ns <= due_ns || may_wait(w, call)) {
        return NOT_YET_NS;
    }
    due_ns += transfer_ns(w, call) + deletion_ns(w, call, member, time->leader) +
              facts_slow_read_ns(w->facts, member, call);
    if (call->end_ns <= due_ns || due_ns >= time->to_ns || due_ns >= w->journal->end_ns) {
        return NOT_YET_NS;
    }
    bool kept =
        call->sent_ns >= free_ns ||
        (time->leader == member && (call->sent_ns >= time->from_ns ||
                                    kept_until_elected(w->journal, member, time, call->sent_ns)));
    return kept ? due_ns : NOT_YET_NS;
}

/* True if the call was still open at this time, although its member had run since it was sent. */
static bool is_overdue(const struct waiting *w, const struct call *call, size_t member,
                       int64_t due_ns)
{
    return call->end_ns > due_ns && due_ns < w->journal->end_ns &&
           facts_unhindered(w->facts, member, call->sent_ns - w->aftermath_ns, due_ns);
}

/* Returns when the member's request timeout had to end the call, if it did not; otherwise
 * NOT_YET_NS. A read may first wait for the timeout of the round before its own. */
static int64_t missed_at_timeout(struct waiting *w, const struct call *call, size_t member)
{
    enum call_method method = call->method;
    bool one_timeout = method == METHOD_LEASE_TIME_TO_LIVE || method == METHOD_PUT ||
                       method == METHOD_DELETE_RANGE || method == METHOD_COMPACT ||
                       method == METHOD_ALARM || method == METHOD_LEASE_GRANT ||
                       method == METHOD_LEASE_REVOKE || method == METHOD_ROLE_ADD ||
                       method == METHOD_ROLE_DELETE;
    int64_t timeout_ns = w->limits->request_timeout_ns * (one_timeout ? 1 : 2);
    int64_t due_ns = call->sent_ns + limits_with_drift_ns(timeout_ns) + w->limits->timeout_late_ns;
    if (call->end_ns <= due_ns || (!one_timeout && method != METHOD_RANGE) ||
        call->route->user != NULL || waits_for_compaction(w->journal, call)) {
        return NOT_YET_NS;
    }
    return is_overdue(w, call, member, due_ns) ? due_ns : NOT_YET_NS;
}

/* Returns when the member had to answer a local call, if it did not; otherwise NOT_YET_NS. */
static int64_t missed_locally(struct waiting *w, const struct call *call, size_t member)
{
    int64_t due_ns = call->sent_ns + w->limits->ask_again_ns + w->limits->write_ns;
    if (call->end_ns <= due_ns || !is_local(w->journal, call)) {
        return NOT_YET_NS;
    }
    return is_overdue(w, call, member, due_ns) ? due_ns : NOT_YET_NS;
}

/* The judgement ---------------------------------------------------------------------------------*/

static void fail(struct journal *journal, const struct call *call, size_t member, const char *what,
                 enum rule_name rule, int64_t time_ns)
{
    struct buf text = {.mem = journal->mem};
    const char *first = journal_text(journal, "%s %s", journal->members[member].spec->name, what);
    buf_printf(&text, "%s: %s sent at ", call->route->client->name, call_method_name(call->method));
    format_time(journal, call->sent_ns, &text);
    buf_add_str(&text, time_ns < call->end_ns ? ", due at " : ", refused at ");
    format_time(journal, time_ns, &text);
    rule_broken(journal, rule,
                (struct breach){.what = first,
                                .details = buf_cstr(&text),
                                .op = op_of_call(journal, call),
                                .call = call});
}

static bool was_refused_for_leader(struct waiting *w, const struct call *call, size_t member)
{
    if (call->end != CALL_END_ERROR || call->status != GRPC_UNAVAILABLE ||
        prompt_during(w->facts, member, call->sent_ns, call->end_ns) == NULL) {
        return false;
    }
    struct slice text = call_bytes_read(call->answer, &w->scratch);
    return slice_eq_str(text, err_text(ERR_ETCD_NO_LEADER)) ||
           slice_eq_str(text, err_text(ERR_ETCD_LEADER_CHANGED)) ||
           slice_eq_str(text, err_text(ERR_ETCD_STOPPED));
}

/* Judges a call that any running member had to end by `due_ns`; NOT_YET_NS: it did, or did not have
 * to. Returns false if the call fails the run. */
static bool judge_running(struct waiting *w, const struct call *call, size_t member,
                          enum rule_name rule, int64_t due_ns, const char *what)
{
    if (due_ns == NOT_YET_NS) {
        return true;
    }
    due_ns += transfer_ns(w, call);
    if (!is_overdue(w, call, member, due_ns)) {
        rule_excused(w->journal, rule, EXCUSE_LARGE_DATA);
        return true;
    }
    if (facts_client_fault(w->facts, member, call->sent_ns - w->aftermath_ns, due_ns)) {
        rule_excused(w->journal, rule, EXCUSE_CLIENT_LINK);
        return true;
    }
    fail(w->journal, call, member, what, rule, due_ns);
    return false;
}

/* Returns false if the call fails the run. */
static bool judge_call(struct waiting *w, const struct call *call)
{
    struct journal *journal = w->journal;
    size_t member = journal_find_endpoint(journal, call->route->endpoint);
    if (member == SIZE_MAX) {
        return true;
    }
    w->aftermath_ns = facts_lag_ns(w->facts, call->end_ns);
    if (was_refused_for_leader(w, call, member)) {
        const char *error = journal_copy(journal, call_bytes_read(call->answer, &w->scratch));
        fail(journal, call, member,
             journal_text(journal, "has refused a call that MUST pass: %s", error),
             RULE_CALL_PROMPT, call->end_ns);
        return false;
    }
    int64_t since_ns = call->sent_ns - w->aftermath_ns;
    int64_t due_ns = missed_when_prompt(w, call, member);
    if (due_ns != NOT_YET_NS && !facts_client_fault(w->facts, member, since_ns, due_ns)) {
        if (!is_change(call->method) || !met_other_change(w, call, member, due_ns)) {
            fail(journal, call, member, "has not answered a call that MUST pass", RULE_CALL_PROMPT,
                 due_ns);
            return false;
        }
    }
    return judge_running(w, call, member, RULE_CALL_LOCAL, missed_locally(w, call, member),
                         "has not answered a call that needs no other member") &&
           judge_running(w, call, member, RULE_CALL_TIMEOUT, missed_at_timeout(w, call, member),
                         "has not ended a call at its request timeout");
}

/* Returns why a call that was late at a prompt member has not failed the run. */
static enum excuse_name excuse_of(struct waiting *w, const struct call *call)
{
    size_t member = journal_find_endpoint(w->journal, call->route->endpoint);
    const struct prompt_time *time = prompt_during(w->facts, member, call->sent_ns, call->sent_ns);
    int64_t until_ns = call->end_ns < time->to_ns ? call->end_ns : time->to_ns;
    until_ns = until_ns < w->journal->end_ns ? until_ns : w->journal->end_ns;
    int64_t late_ns =
        until_ns - call->sent_ns - bound_ns(w, time) - deletion_ns(w, call, member, time->leader);
    if (may_wait(w, call) || late_ns <= 0) {
        return EXCUSE_CALL_WAITS;
    }
    if (is_change(call->method) && met_other_change(w, call, member, until_ns)) {
        return EXCUSE_CHANGE_IN_LOG;
    }
    late_ns -= facts_slow_read_ns(w->facts, member, call);
    return late_ns <= 0                      ? EXCUSE_SLOW_RANGE
           : late_ns <= transfer_ns(w, call) ? EXCUSE_LARGE_DATA
                                             : EXCUSE_SLOW_PATH;
}

/* Counts a call that was answered sooner than any of these rules demands. */
static void count_quick(struct journal *journal, const struct call *call)
{
    rule_held(journal, RULE_CALL_PROMPT);
    rule_held(journal, RULE_CALL_TIMEOUT);
    /* Ranges are left out, because each would have to be unpacked. */
    if (call->method != METHOD_RANGE && is_local(journal, call)) {
        rule_held(journal, RULE_CALL_LOCAL);
    }
}

static void read_scenario(struct waiting *w)
{
    const struct journal *journal = w->journal;
    const struct moment first = facts_at(w->facts, journal->zero_ns - 1);
    w->has_level = first.voters > 0 &&
                   (size_t)__builtin_popcountll(first.published) >= first.voters + first.learners &&
                   journal->epochs.count == 1 && !flag_is_given(journal, "max-feature-level");
    w->compacts_slowly = flag_lowest(journal, "experimental-compaction-batch-limit",
                                     COMPACTION_BATCH) < COMPACTION_BATCH;
    w->has_hosts = facts_commands_have_hosts(w->facts);
}

void judge_unanswered(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct waiting w = {
        .facts = facts, .limits = &facts->limits, .journal = journal, .scratch.mem = journal->mem};

    read_scenario(&w);
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        bool doubtful = call->route->client->source == SOURCE_COMMAND &&
                        (w.has_hosts || call->end == CALL_END_NONE);
        bool quick =
            call->end == CALL_END_OK && call->end_ns - call->sent_ns < facts->limits.ask_again_ns;
        if (call->sent_order == CALL_NONE || !is_unary(call->method)) {
            continue;
        }
        if (quick) {
            count_quick(journal, call);
            continue;
        }
        if (!doubtful && !judge_call(&w, call)) {
            break;
        }
        if (is_late(&w, call)) {
            rule_excused(journal, RULE_CALL_PROMPT,
                         doubtful ? EXCUSE_COMMAND_HOST : excuse_of(&w, call));
        }
    }
    buf_fini(&w.scratch);
}

/* Judges refusals that the model of the API leaves open, because they depend on members, disks or
 * load. Each needs a cause in the run. An alarm needs one at any time. The others are judged while
 * the oracle says *must* and the member belongs to the quorum that must serve. */
#include "answers/answers.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

#define DEFAULT_QUOTA_BYTES (UINT64_C(2) << 30)
/* What the quota counts for a key beside its name and value. */
#define KEY_OVERHEAD_BYTES 256
/* The size of the shortest operation in a transaction. */
#define TXN_OP_BYTES 6
/* No limit of a member is reached with fewer open requests, or fewer bytes in them. */
#define OVERLOAD_CALLS 1024
#define OVERLOAD_BYTES (UINT64_C(16) << 20)

/* A request that has raised an alarm, or may have. */
struct raised {
    uint64_t member;
    int type;
    const struct call *by;
    int64_t cleared_ns; /* by when a later request had cleared it; INT64_MAX: none has */
};

struct refusing {
    struct journal *journal;
    struct buf scratch;
    ARRAY(struct raised) raised;
    int64_t full_ns; /* from when the keys can have reached the quota; NEVER_NS: not computed yet */
};

/* Alarms ----------------------------------------------------------------------------------------*/

static void note_alarm(struct refusing *r, const struct call *call)
{
    Etcdserverpb__AlarmRequest *request = call_request(call, r->journal->mem);
    if (request->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE) {
        *PUSH(r->journal, r->raised) =
            (struct raised){request->memberid, request->alarm, call, INT64_MAX};
    }
    bool clears = request->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE &&
                  call->end == CALL_END_OK && r->journal->epochs.count == 1;
    for (size_t i = 0; i < r->raised.count && clears; i++) {
        struct raised *old = &r->raised.items[i];
        if (old->member == request->memberid && old->type == (int)request->alarm &&
            old->by->end == CALL_END_OK && old->by->end_order < call->sent_order &&
            call->end_ns < old->cleared_ns) {
            old->cleared_ns = call->end_ns;
        }
    }
    pb_free(r->journal->mem, &request->base);
}

/* True if a client has raised the alarm before the call ended, and none had cleared it by
 * `known_ns`, the time whose state the member certainly had. */
static bool was_raised(const struct refusing *r, int type, const struct call *call,
                       int64_t known_ns)
{
    for (size_t i = 0; i < r->raised.count; i++) {
        const struct raised *alarm = &r->raised.items[i];
        if (alarm->type == type && alarm->by->sent_ns <= call->end_ns &&
            alarm->cleared_ns >= known_ns) {
            return true;
        }
    }
    return false;
}

/* Returns the most that a request can add to the size of the keys: each key and its deletion. */
static uint64_t most_growth(struct refusing *r, const struct call *call)
{
    uint64_t bytes = call_bytes_read(call->request, &r->scratch).len;
    switch (call->method) {
    case METHOD_TXN: return 2 * (bytes + KEY_OVERHEAD_BYTES * (bytes / TXN_OP_BYTES + 1));
    case METHOD_PUT:
    case METHOD_LEASE_GRANT:
    case METHOD_LOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM: return 2 * (bytes + KEY_OVERHEAD_BYTES);
    default: return 0;
    }
}

/* Returns from when the requests together can have reached the quota. The size of etcd's database,
 * and what an application writes, cannot be told from the calls. */
static int64_t quota_reached_ns(struct refusing *r)
{
    const struct journal *journal = r->journal;
    uint64_t quota = flag_lowest(journal, "quota-backend-bytes", DEFAULT_QUOTA_BYTES);
    quota = quota != 0 ? quota : DEFAULT_QUOTA_BYTES;
    if (journal_is_unmodified(journal) && quota < DEFAULT_QUOTA_BYTES) {
        return 0;
    }
    uint64_t sum = 0;
    uint64_t largest = 0;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        uint64_t growth = most_growth(r, call);
        largest = growth > largest ? growth : largest;
        /* A short request may keep the large value of its key. */
        sum += growth + (growth > 0 && call->method != METHOD_LEASE_GRANT ? largest : 0);
        if (sum >= quota) {
            return call->queued_ns;
        }
    }
    return INT64_MAX;
}

static bool takes_space(const struct action *a)
{
    return a->kind == ACTION_DISK &&
           (a->disk.faults[DISK_FAULT_FULL].present || a->disk.faults[DISK_FAULT_FAIL].present);
}

static bool damages_data(const struct action *a)
{
    bool damages = a->kind == ACTION_DISK ? a->disk.wipe || a->disk.clone
                                          : a->kind == ACTION_START && a->dir != DIR_OWN;
    for (int kind = 0; kind < DISK_FAULT_COUNT && a->kind == ACTION_DISK; kind++) {
        damages = damages || (a->disk.faults[kind].present && disk_fault_is_silent(kind));
    }
    return damages;
}

/* True if a step with such an action has fired by this time. */
static bool has_fired(const struct journal *journal, bool (*counts)(const struct action *a),
                      int64_t time_ns)
{
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct step_record *st = &journal->steps[i];
        bool fired = st->firings > 1 || (st->firings == 1 && st->fired_ns <= time_ns);
        if (fired && counts(&journal->s->steps[i].action)) {
            return true;
        }
    }
    return false;
}

static bool may_lack_space(struct refusing *r, const struct call *call, int64_t known_ns)
{
    if (was_raised(r, ETCDSERVERPB__ALARM_TYPE__NOSPACE, call, known_ns) ||
        has_fired(r->journal, takes_space, call->end_ns)) {
        return true;
    }
    r->full_ns = r->full_ns == NEVER_NS ? quota_reached_ns(r) : r->full_ns;
    return r->full_ns <= call->end_ns;
}

/* Other refusals --------------------------------------------------------------------------------*/

/* True if a member of the cluster was outside of the quorum of *must* between the times. */
static bool member_was_away(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    const struct oracle_sample *s = journal_sample_at(journal, to_ns);
    for (; s != NULL; s = s > journal->oracle.samples.items ? s - 1 : NULL) {
        size_t members = s->newest.voter_count + s->newest.learner_count;
        if ((size_t)__builtin_popcountll(s->answer.set & s->published) < members || members == 0) {
            return true;
        }
        if (s->time_ns <= from_ns) {
            return false;
        }
    }
    return true;
}

static uint64_t open_renewals(const struct call_log *log, const struct call *stream,
                              int64_t time_ns)
{
    uint64_t open = 1;
    for (uint32_t i = stream->first_message;
         i != CALL_NONE && log->messages.items[i].at_ns <= time_ns;
         i = log->messages.items[i].next) {
        open = !log->messages.items[i].received ? open + 1 : open > 0 ? open - 1 : 0;
    }
    return open;
}

static bool was_overloaded(struct refusing *r, const struct call *call)
{
    const struct call_log *log = &r->journal->calls;
    uint64_t count = 0;
    uint64_t bytes = 0;
    for (const struct call *other = log->calls.items;
         other < log->calls.items + log->calls.count && other->queued_ns <= call->end_ns; other++) {
        if (other->sent_ns <= call->end_ns && other->end_ns >= call->sent_ns) {
            uint64_t len = call_bytes_read(other->request, &r->scratch).len;
            count += other->method == METHOD_TXN ? len / TXN_OP_BYTES + 1
                     : other->method == METHOD_LEASE_KEEP_ALIVE
                         ? open_renewals(log, other, call->end_ns)
                         : 1;
            bytes += len;
        }
    }
    return count >= OVERLOAD_CALLS || bytes >= OVERLOAD_BYTES;
}

/* True if the call was sent to a member that had to serve it. */
static bool had_to_be_served(const struct journal *journal, const struct call *call)
{
    int64_t slack_ns = journal->platform.slack_ns;
    if (call->end_ns > journal->end_ns ||
        oracle_track_during(&journal->oracle.writes, call->sent_ns, call->end_ns + slack_ns) !=
            ORACLE_MUST) {
        return false;
    }
    size_t member = journal_find_endpoint(journal, call->route->endpoint);
    return member != SIZE_MAX &&
           (journal_sample_at(journal, call->sent_ns)->answer.set & bit(member)) != 0;
}

/* Returns why the refusal is wrong, or NULL. */
static const char *mistake_of(struct refusing *r, const struct call *call, int err, bool must)
{
    const struct journal *journal = r->journal;
    int64_t known_ns = must ? call->sent_ns - journal->oracle.timeouts.election_ns -
                                  oracle_delay_ns(&journal->oracle.timeouts)
                            : INT64_MIN;
    size_t cursor = 0;
    switch (err) {
    case ERR_ETCD_NO_SPACE:
        return may_lack_space(r, call, known_ns) ? NULL
                                                 : "no client's alarm is in force, no disk was "
                                                   "faulty, and the quota is not reached";
    case ERR_ETCD_CORRUPT:
        return was_raised(r, ETCDSERVERPB__ALARM_TYPE__CORRUPT, call, known_ns) ||
                       has_fired(journal, damages_data, call->end_ns)
                   ? NULL
                   : "no alarm of a client is in force, and no disk was damaged or replaced";
    case ERR_ETCD_LEARNER_RPC: return must ? "the member is a voter" : NULL;
    case ERR_ETCD_TOO_MANY:
        return must && call->method != METHOD_SNAPSHOT && !was_overloaded(r, call)
                   ? "few requests were open"
                   : NULL;
    case ERR_ETCD_NOT_CAPABLE:
        return must && flag_next(journal, "max-feature-level", &cursor) == NULL &&
                       !member_was_away(journal, call->sent_ns, call->end_ns)
                   ? "all members run and have the same feature level"
                   : NULL;
    default: /* the strict reconfiguration check, which also keeps the last voter */
        if (must && call->method == METHOD_MEMBER_REMOVE &&
            journal_sample_at(journal, call->sent_ns)->newest.voter_count == 1) {
            return NULL;
        }
        return must && !member_was_away(journal,
                                        call->sent_ns - HEALTHY_AFTER_NS - journal->oracle.bound_ns,
                                        call->end_ns)
                   ? "all members have been running and connected for long enough"
                   : NULL;
    }
}

static int refusal_of(struct slice text)
{
    static const int refusals[] = {
        ERR_ETCD_NO_SPACE,    ERR_ETCD_CORRUPT,   ERR_ETCD_LEARNER_RPC,       ERR_ETCD_TOO_MANY,
        ERR_ETCD_NOT_CAPABLE, ERR_ETCD_UNHEALTHY, ERR_ETCD_NOT_ENOUGH_STARTED};
    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
        if (slice_starts_with(text, err_text(refusals[i]))) {
            return refusals[i];
        }
    }
    return 0;
}

/* True for an error of a request for keys that is neither the model's nor leaves its outcome open.
 */
static bool is_unknown_refusal(const struct call *call, struct slice text)
{
    return call->method <= METHOD_TXN && load_outcome_of(text) == LOAD_REFUSED &&
           !answers_judges_error(text);
}

static void fail(struct refusing *r, const struct call *call, const char *mistake)
{
    struct journal *journal = r->journal;
    struct slice error = call_bytes_read(call->answer, &r->scratch);
    struct buf text = {.mem = journal->mem};
    const char *what = journal_text(journal, "a request was refused without a reason: %.*s",
                                    (int)error.len, (const char *)error.ptr);
    buf_printf(&text, "%s\n%s: %s to %s at ", mistake, call->route->client->name,
               call_method_name(call->method), call->route->endpoint);
    format_time(journal, call->sent_ns, &text);
    rule_broken(
        journal, RULE_REFUSAL,
        (struct breach){.what = what, .details = buf_cstr(&text), .op = op_of_call(journal, call)});
}

static const char *refusal_words(struct refusing *r, int err)
{
    buf_clear(&r->scratch);
    buf_printf(&r->scratch, "refused under MUST, which the run can explain: %s", err_text(err));
    return journal_shared(r->journal, buf_slice(&r->scratch));
}

void judge_refusals(struct judge *judge)
{
    struct journal *journal = judge->journal;
    struct refusing r = {.journal = journal, .scratch.mem = journal->mem, .full_ns = NEVER_NS};
    const struct call *calls = journal->calls.calls.items;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        if (calls[i].method == METHOD_ALARM && calls[i].sent_order != CALL_NONE) {
            note_alarm(&r, &calls[i]);
        }
    }
    bool overloaded = false;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &calls[i];
        if (call->end == CALL_END_OK) {
            rule_held(journal, RULE_REFUSAL);
        }
        if (call->end != CALL_END_ERROR || call->sent_order == CALL_NONE) {
            continue;
        }
        struct slice text = call_bytes_read(call->answer, &r.scratch);
        int err = refusal_of(text);
        if (err == 0 && !is_unknown_refusal(call, text)) {
            continue;
        }
        bool must = had_to_be_served(journal, call);
        /* An application may have caused it. Only the first overload is checked, because that takes
         * a pass over all calls. */
        bool unknown = has_other_clients(journal) || (err == ERR_ETCD_TOO_MANY && overloaded);
        const char *mistake =
            err == 0  ? (must ? "etcd's API does not define this error for this method" : NULL)
            : unknown ? NULL
                      : mistake_of(&r, call, err, must);
        if (mistake != NULL) {
            fail(&r, call, mistake);
            return;
        }
        if (must) {
            overloaded = overloaded || err == ERR_ETCD_TOO_MANY;
            rule_excused_as(journal, RULE_REFUSAL, EXCUSE_REFUSAL_CAUSE, refusal_words(&r, err), 1);
        }
    }
}

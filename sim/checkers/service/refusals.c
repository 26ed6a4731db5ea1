/* Checks refusals that the model of the API leaves open, because they depend on members, disks or
 * load. Each needs a cause in the run. An alarm needs one at any time. The others are checked while
 * the oracle says *must* and the member belongs to the quorum that must serve. */
#include "base/text.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"
#include "responses/responses.h"

/* What the quota counts for a key beside its name and value. */
#define KEY_OVERHEAD_BYTES 256
/* The size of the shortest operation in a transaction. */
#define TXN_OP_BYTES 6
/* No limit of a member is reached with fewer open requests, or fewer bytes in them. */
#define OVERLOAD_CALLS 1024
#define OVERLOAD_BYTES (UINT64_C(16) << 20)

struct refusing {
    const struct facts *facts;
    struct journal *journal;
    struct buf scratch;
    int64_t full_ns; /* from when the keys can have reached the quota; NEVER_NS: not computed yet */
};

/* Alarms ----------------------------------------------------------------------------------------*/

uint64_t most_growth(const struct call *call)
{
    uint64_t bytes = call_bytes_length(call->request);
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
    uint64_t quota = flag_lowest(journal, "quota-backend-bytes");
    if (!journal_can(journal, SEES_EVENTS) && flag_is_lowered(journal, "quota-backend-bytes")) {
        return 0;
    }
    uint64_t sum = 0;
    uint64_t largest = 0;
    ARRAY_EACH (call, journal->calls.calls) {
        uint64_t growth = most_growth(call);
        largest = growth > largest ? growth : largest;
        /* A short request may keep the large value of its key. */
        sum += growth + (growth > 0 && call->method != METHOD_LEASE_GRANT ? largest : 0);
        if (sum >= quota) {
            return call->queued_ns;
        }
    }
    return INT64_MAX;
}

static bool may_lack_space(struct refusing *r, const struct call *call, int64_t known_ns)
{
    if (facts_alarm_raised(r->facts, ETCDSERVERPB__ALARM_TYPE__NOSPACE, known_ns, call->end_ns) ||
        facts_had(r->facts, TAKES_DISK_SPACE, call->end_ns)) {
        return true;
    }
    r->full_ns = r->full_ns == NEVER_NS ? quota_reached_ns(r) : r->full_ns;
    return r->full_ns <= call->end_ns;
}

/* Other refusals --------------------------------------------------------------------------------*/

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
            uint64_t len = call_bytes_length(other->request);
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
static bool had_to_be_served(const struct facts *facts, const struct call *call)
{
    const struct journal *journal = facts->journal;
    int64_t slack_ns = journal->platform.slack_ns;
    if (call->end_ns > journal->end_ns ||
        oracle_track_during(&journal->oracle.writes, call->sent_ns, call->end_ns + slack_ns) !=
            ORACLE_MUST) {
        return false;
    }
    size_t member = member_of(journal, call);
    return member != SIZE_MAX && (facts_at(facts, call->sent_ns).must & bit(member)) != 0;
}

/* Returns why the refusal is wrong, or NULL. */
static const char *mistake_of(struct refusing *r, const struct call *call, int err, bool must)
{
    const struct facts *facts = r->facts;
    const struct journal *journal = r->journal;
    /* The time whose state the member certainly had. */
    int64_t known_ns = must ? call->sent_ns - facts->limits.state_known_ns : INT64_MIN;
    switch (err) {
    case ERR_ETCD_NO_SPACE:
        return may_lack_space(r, call, known_ns) ? NULL
                                                 : "no client has raised an alarm, no disk was "
                                                   "faulty, and the quota is not reached";
    case ERR_ETCD_CORRUPT:
        return facts_alarm_raised(r->facts, ETCDSERVERPB__ALARM_TYPE__CORRUPT, known_ns,
                                  call->end_ns) ||
                       facts_had(facts, DAMAGES_DATA, call->end_ns)
                   ? NULL
                   : "no client has raised an alarm, and no disk was damaged or replaced";
    case ERR_ETCD_LEARNER_RPC: return must ? "the member is a voter" : NULL;
    case ERR_ETCD_TOO_MANY:
        return must && !was_overloaded(r, call) ? "few requests were open" : NULL;
    case ERR_ETCD_NOT_CAPABLE:
        return must && !facts_may_lack_level(facts, call->sent_ns) &&
                       facts_all_present(facts, call->sent_ns, call->end_ns)
                   ? "all members run and have the same feature level"
                   : NULL;
    default: /* the strict reconfiguration check, which also keeps the last voter */
        if (must && call->method == METHOD_MEMBER_REMOVE &&
            facts_at(facts, call->sent_ns).voters == 1) {
            return NULL;
        }
        return must && facts_all_present(facts,
                                         call->sent_ns - facts->limits.healthy_ns -
                                             journal->oracle.bound_ns,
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
           !responses_checks_error(text);
}

static void fail(struct refusing *r, const struct call *call, const char *mistake)
{
    struct journal *journal = r->journal;
    struct slice error = error_of(r->journal, call);
    const char *what = text_printf(journal->mem, "a request was refused without a reason: %.*s",
                                   (int)error.len, (const char *)error.ptr);
    const char *text = text_printf(journal->mem, "%s\n%s: %s to %s at %s", mistake,
                                   call->route->client->name, call_method_name(call->method),
                                   call->route->endpoint, failure_time(journal, call->sent_ns));
    rule_broken(journal, RULE_REFUSAL,
                (struct breach){
                    .what = what, .details = text, .op = op_of_call(journal, call), .call = call});
}

static const char *refusal_words(struct refusing *r, int err)
{
    buf_clear(&r->scratch);
    buf_printf(&r->scratch, "refused for a valid reason, although there was a quorum: %s",
               err_text(err));
    return journal_shared(r->journal, buf_slice(&r->scratch));
}

void check_refusals(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct refusing r = {
        .facts = facts, .journal = journal, .scratch.mem = journal->mem, .full_ns = NEVER_NS};
    const struct call *calls = journal->calls.calls.items;
    bool overloaded = false;
    bool has_false_alarm = false;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &calls[i];
        if (!call_is_checked(call)) {
            continue;
        }
        if (call->end == CALL_END_OK) {
            rule_held(journal, RULE_REFUSAL);
        }
        if (call->end != CALL_END_ERROR || call->sent_order == CALL_NONE) {
            continue;
        }
        struct slice text = call_bytes_read(call->answer, &r.scratch);
        int err = refusal_of(text);
        if ((err == 0 && !is_unknown_refusal(call, text)) ||
            (err == ERR_ETCD_CORRUPT && has_false_alarm)) {
            continue;
        }
        bool must = had_to_be_served(facts, call);
        /* An application may have caused it. Only the first overload is checked, because that takes
         * a pass over all calls. */
        bool unknown = err == ERR_ETCD_TOO_MANY
                           ? overloaded || history_lacks_calls(journal)
                           : others_may_have_written(journal, INT64_MIN, call->end_ns);
        const char *mistake =
            err == 0  ? (must ? "etcd's API does not define this error for this method" : NULL)
            : unknown ? NULL
                      : mistake_of(&r, call, err, must);
        if (mistake != NULL) {
            fail(&r, call, mistake);
            if (err != ERR_ETCD_CORRUPT) {
                return;
            }
            has_false_alarm = true; /* it may be a known bug, which must hide no other refusal */
            continue;
        }
        bool is_alarm = err == ERR_ETCD_CORRUPT || err == ERR_ETCD_NO_SPACE;
        if (must || (is_alarm && unknown)) {
            overloaded = overloaded || err == ERR_ETCD_TOO_MANY;
            rule_exempted_as(journal, RULE_REFUSAL, EXEMPTION_REFUSAL_CAUSE, refusal_words(&r, err),
                             1);
        }
    }
}

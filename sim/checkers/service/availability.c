/* Finds contradictions between the predictions of the oracle and the results of clients. */
#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"

static void contradict(const struct facts *facts, const struct op *op, enum rule_name rule,
                       int64_t bound)
{
    struct journal *journal = facts->journal;
    struct buf text;
    char within[32];
    buf_init(&text, journal->mem);
    duration_format(within, sizeof(within), bound);
    const char *service = scenario_service_name(op->service);
    const char *what =
        rule == RULE_CANNOT
            ? text_printf(journal->mem,
                          "%s acknowledged although the cluster had no quorum or no leader",
                          service)
            : text_printf(journal->mem,
                          "%s not served within %s, although a healthy quorum existed", service,
                          within);
    buf_printf(&text, "%s: %s, called %s", op->client, op->arg, failure_time(journal, op->call_ns));
    if (op->return_ns == NEVER_NS) {
        buf_add_str(&text, ", no response");
    } else {
        buf_printf(&text, ", %s %s", load_outcome_name(op->outcome),
                   failure_time(journal, op->return_ns));
        if (op->outcome != LOAD_OK && *op->result != '\0') {
            buf_printf(&text, ": %.*s", (int)strcspn(op->result, "\n"), op->result);
        }
    }
    const char *why = failure_why(journal, op->call_ns);
    if (*why != '\0') {
        buf_printf(&text, "\n%s", why);
    }
    rule_broken(
        journal, rule,
        (struct breach){.what = what, .details = buf_cstr(&text), .place = service, .op = op});
}

/* True if the request was served although the oracle says that it could not be. What it says about
 * the present leader applies to every client, the rest only to usual requests. A failed disk stops
 * only writes. */
static bool was_impossible(const struct facts *facts, const struct op *op)
{
    bool local = op->service == SERVICE_SERIALIZABLE;
    const struct oracle_track *track =
        local ? &facts->journal->oracle.serializable : &facts->journal->oracle.writes;
    if (op->return_ns == NEVER_NS || op->return_ns > facts->journal->end_ns ||
        op->outcome != LOAD_OK) {
        return false;
    }
    bool cannot =
        (op->usual &&
         oracle_track_during(track, op->call_ns,
                             op->return_ns + facts->journal->platform.slack_ns) == ORACLE_CANNOT) ||
        (!local &&
         oracle_track_during(&facts->leader.track, op->call_ns, op->return_ns) == ORACLE_CANNOT);
    return cannot &&
           (op->service == SERVICE_WRITES || facts_disks_worked(facts, op->call_ns, op->return_ns));
}

static int64_t end_of(const struct op *op)
{
    return op->return_ns != NEVER_NS ? op->return_ns : INT64_MAX;
}

/* Returns when the request's write was first sent, which a login can precede. */
static int64_t write_sent_ns(const struct journal *journal, const struct op *op)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->queued_ns >= op->call_ns && call->sent_ns <= end_of(op) &&
            call->end != CALL_END_OK && call_may_change(call) && op_of_call(journal, call) == op) {
            return call->sent_ns;
        }
    }
    return op->call_ns;
}

/* True if the write may have reached a leader that was handing over. */
static bool met_transfer(const struct facts *facts, const struct op *op)
{
    bool proposes = op->service == SERVICE_WRITES || op->service == SERVICE_MEMBERS;
    const int64_t sent_ns = proposes ? write_sent_ns(facts->journal, op) : 0;
    struct period transfer;
    for (size_t i = 0; proposes && facts_next_transfer(facts, &i, &transfer);) {
        if (transfer.from_ns <= sent_ns + facts->limits.forward_ns && sent_ns <= transfer.to_ns) {
            return true;
        }
    }
    return false;
}

/* True if another membership change was in progress at the same time. As in etcd, the leader then
 * ignores the later one, whose client waits until its timeout. */
static bool met_other_change(const struct journal *journal, const struct op *op)
{
    for (size_t i = 0; i < journal->ops.count && op->service == SERVICE_MEMBERS; i++) {
        const struct op *other = &journal->ops.items[i];
        if (other != op && other->service == SERVICE_MEMBERS && other->call_ns <= end_of(op) &&
            op->call_ns <= end_of(other)) {
            return true;
        }
    }
    return false;
}

static void check_prediction(const struct facts *facts, const struct op *op)
{
    const struct oracle_track *track = op->service == SERVICE_SERIALIZABLE
                                           ? &facts->journal->oracle.serializable
                                           : &facts->journal->oracle.writes;
    int64_t bound = track->bound_ns;
    int64_t limit = op->call_ns + bound;
    bool returned = op->return_ns != NEVER_NS && op->return_ns <= facts->journal->end_ns;
    if (was_impossible(facts, op)) {
        contradict(facts, op, RULE_CANNOT, bound);
        return;
    }
    if (returned && op->outcome != LOAD_OK && op->usual &&
        oracle_track_during(track, op->call_ns, op->return_ns) == ORACLE_CANNOT) {
        rule_held(facts->journal, RULE_CANNOT);
    }
    /* refusals.c checks refusals. */
    if (op->load || (returned && op->outcome == LOAD_REFUSED)) {
        return;
    }
    int64_t ended = returned && op->return_ns < limit ? op->return_ns : limit;
    if (ended > facts->journal->end_ns ||
        oracle_track_during(track, op->call_ns, ended + facts->journal->platform.slack_ns) !=
            ORACLE_MUST) {
        return;
    }
    if (returned && op->outcome == LOAD_OK && op->return_ns <= limit) {
        if (op->usual) {
            rule_held(facts->journal, RULE_SERVED);
        }
    } else if (!op->usual) {
        rule_exempted(facts->journal, RULE_SERVED, EXEMPTION_OWN_ENDPOINTS);
    } else if (gave_up_early(op, bound)) {
        rule_exempted(facts->journal, RULE_SERVED, EXEMPTION_SHORT_TIMEOUT);
    } else if (met_transfer(facts, op)) {
        rule_exempted(facts->journal, RULE_SERVED, EXEMPTION_TRANSFER);
    } else if (met_other_change(facts->journal, op)) {
        rule_exempted(facts->journal, RULE_SERVED, EXEMPTION_OTHER_CHANGE);
    } else {
        contradict(facts, op, RULE_SERVED, bound);
    }
}

size_t check_predictions(const struct facts *facts, size_t first)
{
    for (size_t i = first;
         i < facts->journal->ops.count && facts->journal->end_ns > facts->journal->zero_ns; i++) {
        const struct op *op = &facts->journal->ops.items[i];
        size_t failures = facts->journal->failures.count;
        if (!op->settling && op->service != SERVICE_COUNT && op->call_ns < facts->journal->end_ns) {
            check_prediction(facts, op);
        }
        if (facts->journal->failures.count > failures) {
            return i + 1; /* further contradictions would repeat the same failure */
        }
    }
    return facts->journal->ops.count;
}

/* After a stall that is a known bug, continues with the next write that has succeeded. */
void check_all_predictions(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct op *ops = journal->ops.items;
    for (size_t next = 0; next < journal->ops.count;) {
        size_t failures = journal->failures.count;
        next = check_predictions(facts, next);
        journal_recognise(journal, failures);
        if (journal->failures.count == failures ||
            journal->failures.items[failures].match.bug == NULL) {
            return;
        }
        int64_t stalled_ns = journal->failures.items[failures].time_ns;
        while (next < journal->ops.count &&
               (ops[next].service != SERVICE_WRITES || ops[next].outcome != LOAD_OK ||
                ops[next].return_ns == NEVER_NS || ops[next].call_ns < stalled_ns)) {
            next++;
        }
    }
}

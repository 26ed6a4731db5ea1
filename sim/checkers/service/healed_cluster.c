/* Checks that the voters of a healthy quorum respond promptly after the timeline: to the first read
 * of each, and to the write of the settle phase. Those phases wait much longer, and the other rules
 * about calls end with the timeline, so nothing else would notice a stall of a few seconds. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "journal/halt.h"
#include "journal/past_roles.h"

/* Returns when a request that was open between these times was due at the member; NOT_YET_NS: the
 * member did not have to serve for long enough in that time. */
static int64_t due_ns_of(const struct facts *facts, size_t member, int64_t sent_ns, int64_t end_ns)
{
    ARRAY_EACH (duty, facts->members[member].must_serve_later) {
        int64_t due_ns = MAX(duty->from_ns, sent_ns) + facts->limits.prompt_ns;
        if (due_ns < MIN(duty->to_ns, end_ns)) {
            return due_ns;
        }
    }
    return NOT_YET_NS;
}

/* True if small batches can add over a quarter of the time limit to a backlog of all entries. etcd
 * commits its database, with two fsyncs, after each entry that fills a batch. */
static bool batches_may_delay(const struct facts *facts)
{
    static const char flag[] = "backend-batch-limit";
    const struct journal *journal = facts->journal;
    if (!flag_is_lowered(journal, flag)) {
        return false;
    }
    uint64_t entries = journal->commit_max;
    uint64_t writes = entries * MIN(flag_highest(journal, "max-txn-ops"), UINT32_MAX);
    uint64_t further = writes / flag_lowest(journal, flag) - writes / flag_default(journal, flag);
    return 2 * (int64_t)MIN(further, entries) * journal->oracle.timeouts.sync_ns >
           facts->limits.prompt_ns / 4;
}

/* True if nothing but the cluster can have delayed the request. */
static bool is_checked(const struct facts *facts, enum rule_name rule, size_t member,
                       int64_t sent_ns, int64_t due_ns)
{
    int64_t since_ns = sent_ns - facts_lag_ns(facts, due_ns);
    return rule_needs(facts->journal, rule, NEED_ORDINARY,
                      !batches_may_delay(facts) && facts_ordinary_data(facts, sent_ns, due_ns)) &&
           rule_needs(facts->journal, rule, NEED_SOUND_LINKS,
                      !facts_client_fault(facts, member, since_ns, due_ns));
}

static const char *duration_text(struct journal *journal, int64_t time_ns)
{
    struct buf text = {.mem = journal->mem};
    format_took(time_ns, &text);
    return buf_cstr(&text);
}

/* `request` says what was late, and `call` may be NULL. */
static const struct failure *fail(struct journal *journal, enum rule_name rule, size_t member,
                                  const char *request, const struct call *call, struct period open,
                                  int64_t due_ns)
{
    size_t leader = leader_at(journal, due_ns);
    const struct breach breach = {
        .what = text_printf(journal->mem, "%s took %s to respond to %s after the timeline",
                            journal->members[member].spec->name,
                            duration_text(journal, open.to_ns - open.from_ns), request),
        .details =
            text_printf(journal->mem, "its quorum had no fault, so the response was due at %s",
                        failure_time(journal, due_ns)),
        .members = bit(member) | (leader != SIZE_MAX ? bit(leader) : 0),
        .call = call,
        .origin.from_ns = open.from_ns};
    struct failure *failure = rule_broken(journal, rule, breach);
    failure_backdate(journal, failure, due_ns);
    return failure;
}

/* Returns false if a read was not served at all, or was late and no known bug explains that. */
static bool check_first_reads(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct examination_record *record = &journal->examination;
    if (record->silent != 0) {
        return false; /* the phase has reported that */
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct period open = {record->read_sent_ns, record->read_served_ns[i]};
        if ((record->read & bit(i)) == 0 || !rule_applies(journal, RULE_EXAMINED_READ)) {
            continue;
        }
        int64_t due_ns = journal_can(journal, HAS_VIRTUAL_TIME)
                             ? due_ns_of(facts, i, open.from_ns, open.to_ns)
                             : NOT_YET_NS;
        if (due_ns == NOT_YET_NS) {
            if (rule_needs(journal, RULE_EXAMINED_READ, NEED_NO_WRITERS,
                           !others_may_have_written(journal, open.from_ns, open.to_ns))) {
                rule_held(journal, RULE_EXAMINED_READ);
            }
        } else if (is_checked(facts, RULE_EXAMINED_READ, i, open.from_ns, due_ns)) {
            const struct failure *failure = fail(journal, RULE_EXAMINED_READ, i,
                                                 "the first linearizable read", NULL, open, due_ns);
            if (!journal_explains(journal, failure)) {
                return false;
            }
        }
    }
    return true;
}

/* A write is lost if its leader hands over or is deposed. Other rules check the reason for that. */
static bool keeps_leader(const struct facts *facts, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    struct period transfer;
    for (size_t i = 0; facts_next_transfer(facts, &i, &transfer);) {
        if (transfer.from_ns <= to_ns && transfer.to_ns >= from_ns) {
            return false;
        }
    }
    size_t leader = leader_at(journal, from_ns);
    return leader != SIZE_MAX && leader == leader_at(journal, to_ns) &&
           role_at(journal, leader, from_ns)->term == role_at(journal, leader, to_ns)->term;
}

static bool is_settle_write(const struct journal *journal, const struct call *call)
{
    return call->route->client->source == SOURCE_SETTLE && call->sent_order != CALL_NONE &&
           call->queued_ns >= journal->end_ns &&
           (call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE);
}

static void check_settle_writes(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (call, journal->calls.calls) {
        size_t member = is_settle_write(journal, call) ? member_of(journal, call) : SIZE_MAX;
        if (member == SIZE_MAX) {
            continue;
        }
        int64_t due_ns = call->sent_ns + facts->limits.prompt_ns;
        int64_t to_ns = MIN(call->end_ns, due_ns);
        if (!periods_cover(&facts->members[member].must_serve_later, call->sent_ns, to_ns) ||
            !keeps_leader(facts, call->sent_ns, to_ns)) {
            continue;
        }
        if (call->end_ns <= due_ns) {
            if (call->end == CALL_END_OK) {
                rule_held(journal, RULE_SETTLE_PROMPT);
            }
        } else if (is_checked(facts, RULE_SETTLE_PROMPT, member, call->sent_ns, due_ns)) {
            const struct period open = {call->sent_ns, MIN(call->end_ns, journal_now(journal))};
            (void)fail(journal, RULE_SETTLE_PROMPT, member, "a write", call, open, due_ns);
            return;
        }
    }
}

void check_healed_cluster(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    if (check_first_reads(facts) && journal->settle.done &&
        rule_applies(journal, RULE_SETTLE_PROMPT)) {
        check_settle_writes(facts);
    }
}

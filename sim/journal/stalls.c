#include "journal/stalls.h"

#include "base/each.h"
#include "rules/table.h"

/* A sample from further away says nothing about a failure. */
#define NEAR_NS (10 * SEC_NS)

uint64_t call_member_set(const struct journal *journal, const struct call *call)
{
    const char *endpoint = call->route->endpoint;
    size_t member = endpoint != NULL ? journal_find_endpoint(journal, endpoint) : SIZE_MAX;
    return member != SIZE_MAX ? bit(member) : 0;
}

bool call_is_slow(const struct call *call)
{
    return call->sent_ns != INT64_MAX && call->end != CALL_END_OK &&
           call->first_message == CALL_NONE && call->end_ns - call->sent_ns >= SLOW_CALL_NS / 2;
}

/* Returns the last call without a response of the failure's client, or else of the testbed. */
static const struct call *unanswered_call(const struct journal *journal, const struct failure *f)
{
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[i];
        const struct call_client *client = call->route->client;
        bool belongs =
            f->calls.client != NULL
                ? strcmp(client->name, f->calls.client) == 0 && call->queued_ns == f->calls.from_ns
                : client->source == SOURCE_SETTLE && !journal->settle.done;
        if (belongs && call->sent_ns < f->time_ns && call_is_slow(call)) {
            return call;
        }
    }
    return NULL;
}

/* Returns the sample that is nearest to a time, or NULL. */
static const struct stack_sample *sample_near(const struct journal *journal, size_t member,
                                              int64_t time_ns)
{
    const struct stack_sample *best = NULL;
    int64_t best_ns = NEAR_NS;
    ARRAY_EACH (sample, journal->audit.stacks) {
        int64_t distance_ns =
            sample->time_ns > time_ns ? sample->time_ns - time_ns : time_ns - sample->time_ns;
        if (sample->member == member && distance_ns < best_ns) {
            best = sample;
            best_ns = distance_ns;
        }
    }
    return best;
}

static void add_stacks(const struct journal *journal, uint64_t members, int64_t time_ns,
                       struct buf *out)
{
    const char *last = "";
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct stack_sample *sample =
            (members & bit(i)) != 0 ? sample_near(journal, i, time_ns) : NULL;
        if (sample != NULL && *sample->text != '\0') {
            buf_printf(out, "\ngoroutines of %s at ", journal->members[i].spec->name);
            format_time(journal, sample->time_ns, out);
            buf_printf(out, "s:%s", strcmp(sample->text, last) == 0 ? " the same" : sample->text);
            last = sample->text;
        }
    }
}

/* Returns the most suspicious function of any member; between equals, one of `members`. Without a
 * leader every request waits, so that does not tell why an election has failed. */
static const char *stuck_function(const struct journal *journal, const struct failure *f,
                                  uint64_t members, int64_t time_ns)
{
    const bool is_election =
        f->row == rule_at(RULE_ELECTION_ENDS) || f->row == rule_at(RULE_STABLE_LEADER) ||
        f->row == rule_at(RULE_CHECK_QUORUM) || f->row == rule_at(RULE_TRANSFER);
    const struct stack_sample *best = NULL;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct stack_sample *sample = sample_near(journal, i, time_ns);
        if (sample != NULL && sample->stuck_function != NULL &&
            !(is_election && sample->rank == STALL_RANK_WAITS_FOR_RAFT) &&
            (best == NULL || sample->rank < best->rank ||
             (sample->rank == best->rank && (members & bit(i)) != 0))) {
            best = sample;
        }
    }
    return best != NULL ? best->stuck_function : "no-stuck-goroutine";
}

static void explain(struct journal *journal, struct failure *f)
{
    struct buf text = {.mem = journal->mem};
    const struct call *call = f->calls.failed != 0
                                  ? &journal->calls.calls.items[f->calls.failed - 1]
                                  : unanswered_call(journal, f);
    uint64_t asked = call != NULL ? call_member_set(journal, call) : 0;
    uint64_t members = f->members | asked;
    int64_t time_ns = call != NULL && call->end_ns < f->time_ns ? call->end_ns : f->time_ns;
    if (f->calls.failed == 0 && asked != 0) {
        buf_printf(&text, "\n%s did not complete the %s sent at ",
                   journal->members[__builtin_ctzll(asked)].spec->name,
                   call_method_name(call->method));
        format_time(journal, call->sent_ns, &text);
        buf_add_str(&text, "s");
    }
    add_stacks(journal, members, time_ns, &text);
    add_stacks(journal, ~members, time_ns, &text); /* the cause may be at the leader */
    if (journal->audit.stacks.count > 0) {
        f->cause = failure_cause_named(slice_str(stuck_function(journal, f, members, time_ns)));
    }
    f->text = journal_text(journal, "%s%s", f->text, buf_cstr(&text));
    buf_fini(&text);
}

void stalls_explain(struct journal *journal)
{
    for (size_t i = 0; i < journal->failures.count; i++) {
        struct failure *f = &journal->failures.items[i];
        if (f->verdict == VERDICT_STALLED && f->layout.tail == 0) {
            explain(journal, f);
        }
    }
}

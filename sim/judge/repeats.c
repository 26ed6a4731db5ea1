/* Judges the client library. The model takes each attempt as a request of its own, so it accepts a
 * write that takes effect twice because its client has sent it twice. */
#include "answers/answers.h"
#include "impl.h"

/* True if the attempt was refused before a member could act on it: unread, by a learner, or with an
 * error that the model judges, such as an invalid token. */
static bool had_no_effect(struct journal *journal, const struct call *call)
{
    struct buf scratch = {.mem = journal->mem};
    struct slice text = call_bytes_read(call->answer, &scratch);
    bool refused =
        call->end == CALL_END_ERROR &&
        (answers_judges_error(text) || slice_eq_str(text, err_text(ERR_ETCD_LEARNER_RPC)));
    buf_fini(&scratch);
    return call->end == CALL_END_UNPROCESSED || refused;
}

void judge_repeats(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct call *calls = journal->calls.calls.items;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &calls[i];
        bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                      call->method == METHOD_TXN;
        if (!writes || call->previous == CALL_NONE || call->sent_order == CALL_NONE) {
            continue;
        }
        if (had_no_effect(journal, &calls[call->previous])) {
            rule_held(journal, RULE_TWICE);
            continue;
        }
        struct buf text = {.mem = journal->mem};
        buf_printf(&text, "%s repeated a %s that may have taken effect, at ",
                   call->route->client->name, call_method_name(call->method));
        format_time(journal, call->sent_ns, &text);
        rule_broken(journal, RULE_TWICE, (struct breach){.details = buf_cstr(&text)});
        return;
    }
}

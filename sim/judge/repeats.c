/* Judges the client library. The model takes each attempt as a request of its own, so it accepts a
 * write that takes effect twice because its client has sent it twice. */
#include "impl.h"

/* True if the attempt was refused before a member could act on it: unread, or for its token. */
static bool had_no_effect(const struct call *call)
{
    return call->end == CALL_END_UNPROCESSED || call->status == GRPC_UNAUTHENTICATED ||
           call->status == GRPC_INVALID_ARGUMENT;
}

void judge_repeats(struct journal *journal)
{
    const struct call *calls = journal->calls.calls.items;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &calls[i];
        bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                      call->method == METHOD_TXN;
        if (!writes || call->previous == CALL_NONE || call->sent_order == CALL_NONE ||
            had_no_effect(&calls[call->previous])) {
            continue;
        }
        struct buf text = {.mem = journal->mem};
        buf_printf(&text,
                   "client: twice\nrule: a request takes effect at most once (thesis 6.3)\n"
                   "%s repeated a %s that may have taken effect, at ",
                   call->route->client->name, call_method_name(call->method));
        format_time(journal, call->sent_ns, &text);
        journal_fail(journal, VERDICT_UNSAFE, "client", "twice", "", buf_cstr(&text));
        return;
    }
}

/* The calls that prove an answer wrong, on the failure page. */
#include "impl.h"

#define CALLS_SHOWN 12

static void print_call(const struct journal *journal, const struct contradicting_call *call,
                       struct buf *out)
{
    struct buf text = {.mem = journal->mem};
    format_time(journal, call->sent_ns, &text);
    buf_printf(&text, "  %s to %s: %s", call->client, call->member, call->request);
    page_text(buf_cstr(&text), 4, out);
    buf_clear(&text);
    if (call->answered_ns == INT64_MAX) {
        buf_add_str(&text, "no answer");
    } else {
        format_time(journal, call->answered_ns, &text);
        buf_printf(&text, "  %s", call->answer);
    }
    buf_add_str(&text, call->wrong ? "   <- wrong" : "");
    page_text(buf_cstr(&text), 8, out);
    buf_fini(&text);
}

void print_failure_calls(const struct journal *journal, struct buf *out)
{
    const struct contradiction *c = &journal->contradiction;
    size_t hidden = c->calls.count > CALLS_SHOWN ? c->calls.count - CALLS_SHOWN : 0;
    buf_printf(out, "\n  the fewest calls that contradict each other (%zu of %zu%s)\n",
               c->calls.count, c->among, hidden > 0 ? "; the last ones" : "");
    for (size_t i = 0; i < c->calls.count; i++) {
        if (i >= hidden || c->calls.items[i].wrong) {
            print_call(journal, &c->calls.items[i], out);
        }
    }
}

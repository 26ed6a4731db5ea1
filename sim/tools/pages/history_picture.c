#include "pages/history_picture.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "messages/user_files.h"
#include "report/wrong_answer.h"

#define NO_ORDER "no order of the requests explains their responses"
#define YEAR_NS  (SEC_NS * 3600 * 24 * 365)

void history_picture_take(const struct history *h, const struct clients_verdict *v, struct mem *mem,
                          struct contradiction *out)
{
    bool by_values = strcmp(v->rule, "no-order") == 0;
    /* The search by values may name a write first, which a later read contradicts. */
    size_t wrong = by_values && v->shown_count == 2 &&
                   history_at(h, v->shown[0])->kind != HISTORY_RANGE &&
                   history_at(h, v->shown[1])->kind == HISTORY_RANGE;
    const char *what = by_values ? NO_ORDER : v->text;
    fmt(out->objection.what, sizeof(out->objection.what), "%.*s", (int)strcspn(what, "\n"), what);
    for (size_t i = 0; i < v->shown_count; i++) {
        const struct history_op *op = history_at(h, v->shown[i]);
        struct buf member = {.mem = mem};
        struct buf request = {.mem = mem};
        struct buf answer = {.mem = mem};
        if (op->member != 0) {
            buf_printf(&member, "member %llu", (unsigned long long)op->member);
        }
        history_write_request(&request, op);
        if (op->outcome != HISTORY_UNKNOWN) {
            buf_add_str(&answer, op->outcome == HISTORY_OK ? "ok" : "refused");
            history_write_answer(&answer, op);
        }
        int64_t end_ns = op->return_ns > op->call_ns ? op->return_ns : op->call_ns;
        contradiction_add(out,
                          (struct contradicting_call){
                              .client = text_copy(mem, op->client),
                              .member = buf_cstr(&member),
                              .request = buf_cstr(&request),
                              .answer = buf_cstr(&answer),
                              .sent_ns = op->call_ns,
                              .answered_ns = op->outcome != HISTORY_UNKNOWN ? end_ns : INT64_MAX,
                              .wrong = i == wrong,
                              .witness = i != wrong},
                          mem);
    }
}

/* If only one request does not fit a register, it contradicts the last write. */
static void take_named(const struct recorded *r, struct contradiction *out)
{
    out->objection = (struct objection){.what = NO_ORDER};
    for (size_t i = 0; i < r->named.count; i++) {
        const struct recorded_call *named = &r->named.items[i];
        struct buf answer = {.mem = r->mem};
        if (named->wrong) {
            buf_printf(&answer, "does not fit: %s", named->why);
        }
        contradiction_add(
            out,
            (struct contradicting_call){
                .client = text_copy_slice(r->mem, slice_of(named->text, named->place_len)),
                .member = "",
                .request =
                    named->text + named->place_len + strspn(named->text + named->place_len, ": "),
                .answer = buf_cstr(&answer),
                .sent_ns = named->call,
                .answered_ns = named->end,
                .wrong = named->wrong,
                .witness = r->of_jepsen && !named->wrong && i == 1},
            r->mem);
    }
}

int history_picture_write(const struct recorded *r, struct contradiction *calls, const char *source,
                          const char *path, struct messages *messages)
{
    struct buf lines = {.mem = r->mem};
    struct buf svg = {.mem = r->mem};
    if (calls->calls.count == 0) {
        take_named(r, calls);
    }
    if (calls->calls.count == 0) {
        messages_warn(messages, "--svg is ignored: the failure does not involve specific requests");
        return 0;
    }
    /* Times since 1970 are shown from the first of these calls on. */
    int64_t first_ns = calls->calls.items[0].sent_ns;
    calls->among = r->requests;
    contradiction_write(calls, first_ns < 0 || first_ns > YEAR_NS ? first_ns : 0, &lines);
    report_calls_svg(buf_slice(&lines), source, r->of_jepsen, &svg);
    return user_file_write(path, OUTFILE_CALLS_PICTURE, &svg, messages);
}

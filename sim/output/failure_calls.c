/* Calls and requests on the failure page. */
#include "failure.h"

#define CALLS_SHOWN  12
#define CALL_LINES   5
#define LINE_BYTES   76 /* that fit into a wrapped line, about */
#define OPS_MAX      6
#define TEXT_COLUMN  12 /* after the time */
#define WRAP_COLUMNS 2  /* by which further lines of a text are indented */

size_t page_count_lines(struct slice text)
{
    size_t count = 0;
    for (; text.len > 0; count++) {
        (void)slice_cut(&text, '\n');
    }
    return count;
}

void page_moment(const struct journal *journal, int64_t time_ns, const char *text, size_t lines,
                 struct buf *out)
{
    struct buf time = {.mem = out->mem};
    if (time_ns != INT64_MAX) {
        format_time(journal, time_ns, &time);
    }
    buf_printf(out, "%*s  ", TEXT_COLUMN - 2, buf_cstr(&time));
    for (size_t i = 0; i < lines && text != NULL && *text != '\0'; i++) {
        size_t indent = i > 0 ? TEXT_COLUMN + WRAP_COLUMNS : 0;
        size_t room = PRINT_WIDTH - (i > 0 ? indent : TEXT_COLUMN);
        size_t bytes = 0;
        const char *next = text_break(text, room, &bytes);
        bool cuts = i + 1 == lines && next != NULL && *next != '\0';
        if (cuts) {
            (void)text_break(text, room - strlen(" ..."), &bytes);
        }
        buf_printf(out, "%*s%.*s%s\n", (int)indent, "", (int)bytes, text, cuts ? " ..." : "");
        text = next;
    }
    buf_fini(&time);
}

/* Appends the request; a long one only with the items that concern the subjects. */
static void page_request(const struct scene *scene, uint32_t index, const struct subjects *brief,
                         size_t lines, struct buf *out)
{
    const struct call *call = &scene->journal->calls.calls.items[index];
    struct buf text = {.mem = scene->mem};
    buf_printf(&text, "call %u, %s to %s: ", index + 1, call->route->client->name,
               call_member_name(scene->journal->s, call));
    size_t len = text.len;
    call_write_request(call, NULL, &text);
    if (text.len > lines * LINE_BYTES) {
        text.len = len;
        call_write_request(call, brief, &text);
    }
    page_moment(scene->journal, call->sent_ns, buf_cstr(&text), lines, out);
}

void page_call(const struct scene *scene, uint32_t index, const struct subjects *brief,
               size_t lines, struct buf *out)
{
    const struct call *call = &scene->journal->calls.calls.items[index];
    struct buf text = {.mem = scene->mem};
    page_request(scene, index, brief, lines, out);
    buf_add_str(&text, "-> ");
    call_write_end(call, brief, &text);
    page_moment(scene->journal, call->end_ns, buf_cstr(&text), lines / 2, out);
}

static void print_call(const struct scene *scene, const struct contradicting_call *told,
                       struct buf *out)
{
    const struct call_log *log = &scene->journal->calls;
    const size_t most = (CALL_LINES - 1) * LINE_BYTES;
    uint32_t index = scene_call_of(log, told);
    struct buf text = {.mem = scene->mem};
    if (index != CALL_NONE) {
        page_request(scene, index, &scene->subjects, CALL_LINES, out);
    }
    buf_add_str(&text, "-> ");
    if (told->answered_ns == INT64_MAX) {
        buf_add_str(&text, "no answer");
    } else if (index != CALL_NONE && log->calls.items[index].first_message == CALL_NONE &&
               strlen(told->answer) > most / 2) {
        call_write_end(&log->calls.items[index], &scene->subjects, &text);
    } else {
        buf_add_str(&text, told->answer);
    }
    if (text.len > most) {
        text.len = most;
        buf_add_str(&text, "...");
    }
    buf_add_str(&text, told->wrong ? "   <- wrong" : "");
    page_moment(scene->journal, told->answered_ns, buf_cstr(&text), 2 * CALL_LINES, out);
}

void page_contradiction(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct contradiction *c = &journal->contradiction;
    /* Permissions depend on many calls. Those about the same users and roles say most. */
    bool by_name = c->calls.count > CALLS_SHOWN / 2 && scene->names.key_count > 0;
    bool *shown = mem_zalloc(scene->mem, c->calls.count, sizeof(bool));
    size_t count = 0;
    for (size_t i = c->calls.count; i-- > 0;) {
        const struct contradicting_call *call = &c->calls.items[i];
        shown[i] = call->wrong ||
                   (count < CALLS_SHOWN && (!by_name || scene_has_name(scene, call->request)));
        count += shown[i];
    }
    buf_printf(out, "\n  %s calls that contradict each other (%zu of %zu",
               c->fewest ? "the fewest" : "some of the", c->calls.count, c->among);
    buf_add_str(out, count == c->calls.count ? ")\n"
                     : by_name               ? "; those about its users and roles)\n"
                                             : "; the last ones)\n");
    for (size_t i = 0; i < c->calls.count; i++) {
        if (shown[i]) {
            print_call(scene, &c->calls.items[i], out);
        }
    }
}

/* The list on the page of requests that were waiting when the failure happened, and of the last
 * ones answered before it. */

static void page_op(const struct journal *journal, const struct op *op, struct buf *out)
{
    static const char *const words[] = {"ok", "refused", "unknown"};
    size_t start = out->len;
    buf_printf(out, "    %-12s %.44s   called ", op->client, op->arg);
    format_time(journal, op->call_ns, out);
    if (op->return_ns == NEVER_NS) {
        buf_add_str(out, ", not answered");
    } else {
        buf_printf(out, ", %s ", words[op->outcome]);
        format_time(journal, op->return_ns, out);
        if (op->revision != 0) {
            buf_printf(out, ", revision %lld", (long long)op->revision);
        }
    }
    for (size_t i = start; i < out->len; i++) {
        out->ptr[i] = out->ptr[i] == '\n' ? ' ' : out->ptr[i];
    }
    buf_add_str(out, "\n");
}

void page_requests(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct failure *f = scene->f;
    size_t chosen[OPS_MAX];
    size_t count = 0;
    bool taken_ok = false;
    for (size_t i = journal->ops.count; i > 0 && count < OPS_MAX; i--) {
        const struct op *op = &journal->ops.items[i - 1];
        if (op->call_event > f->event) {
            continue;
        }
        bool open = op->return_ns == NEVER_NS || op->return_event >= f->event;
        bool ok = op->return_ns != NEVER_NS && op->outcome == LOAD_OK;
        /* The newest acknowledged request is always shown: it tells since when requests have
         * failed. */
        if (open || !ok || !taken_ok) {
            chosen[count++] = i - 1;
            taken_ok = taken_ok || (ok && !open);
        }
    }
    if (count == 0) {
        return;
    }
    buf_add_str(out, "\n  requests waiting then, the last that failed before, and the last that "
                     "was acknowledged\n");
    for (size_t i = count; i > 0; i--) {
        page_op(journal, &journal->ops.items[chosen[i - 1]], out);
    }
}

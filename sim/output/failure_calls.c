/* Calls and requests on the failure page. */
#include "failure.h"

#define CALL_LINES    5
#define WRONG_LINES   20 /* for the request whose answer is wrong */
#define MESSAGE_LINES 2
#define LINE_BYTES    76  /* that fit into a wrapped line, about */
#define CAUSE_LINES   16  /* for the call by which members have diverged */
#define WHOLE_BYTES   120 /* of a request that a summary does not shorten */
#define TEXT_COLUMN   12  /* after the time */
#define WRAP_COLUMNS  2   /* by which further lines of a text are indented */

size_t page_count_lines(struct slice text)
{
    size_t count = 0;
    for (; text.len > 0; count++) {
        (void)slice_cut(&text, '\n');
    }
    return count;
}

static void page_moment(const struct journal *journal, int64_t time_ns, const char *text,
                        size_t lines, struct buf *out)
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
        while (bytes > 0 && text[bytes - 1] == ' ') {
            bytes--;
        }
        buf_printf(out, "%*s%.*s%s\n", (int)indent, "", (int)bytes, text, cuts ? " ..." : "");
        text = next;
    }
    buf_fini(&time);
}

static void add_cut(const char *text, size_t most, struct buf *out)
{
    if (strlen(text) <= most) {
        buf_add_str(out, text);
        return;
    }
    size_t len = most - strlen("...");
    while (len > 0 && ((uint8_t)text[len] & 0xC0) == 0x80) {
        len--; /* within a character of UTF-8 */
    }
    buf_printf(out, "%.*s...", (int)len, text);
}

void page_exchange(const struct journal *journal, int64_t time_ns, struct exchange_text text,
                   size_t lines, struct buf *out)
{
    struct buf whole = {.mem = out->mem};
    size_t start = out->len;
    size_t answer = text.answer != NULL ? strlen(text.answer) : 0;
    for (size_t room = lines * (PRINT_WIDTH - TEXT_COLUMN); room > LINE_BYTES / 4; room -= 2) {
        buf_clear(&whole);
        add_cut(text.request, room - (answer < room / 2 ? answer : room / 2), &whole);
        if (text.answer != NULL) {
            size_t left = room - whole.len;
            buf_add_str(&whole, " -> ");
            add_cut(text.answer, left, &whole);
        }
        buf_printf(&whole, "%s%s", text.mark != NULL ? "   <-_" : "",
                   text.mark != NULL ? text.mark : "");
        out->len = start;
        page_moment(journal, time_ns, buf_cstr(&whole), lines + 1, out);
        if (page_count_lines(slice_from(buf_slice(out), start)) <= lines) {
            break;
        }
    }
    /* The underscore has kept the mark in one line. */
    if (text.mark != NULL) {
        out->ptr[out->len - strlen(text.mark) - strlen("_\n")] = ' ';
    }
    buf_fini(&whole);
}

/* Appends the request; a long one only with the items that concern the subjects. */
static void page_request(const struct diagnosis *d, uint32_t index, const struct subjects *brief,
                         size_t lines, struct buf *out)
{
    const struct call *call = &d->journal->calls.calls.items[index];
    struct buf text = {.mem = out->mem};
    buf_printf(&text, "call %u, %s to %s: ", index + 1, call->route->client->name,
               call_member_name(d->journal->s, call));
    size_t len = text.len;
    call_write_request(call, NULL, &text);
    if (text.len > lines * LINE_BYTES) {
        text.len = len;
        call_write_request(call, brief, &text);
    }
    page_moment(d->journal, call->sent_ns, buf_cstr(&text), lines, out);
}

static void page_call(const struct diagnosis *d, uint32_t index, const struct subjects *brief,
                      size_t lines, struct buf *out)
{
    const struct call *call = &d->journal->calls.calls.items[index];
    struct buf text = {.mem = out->mem};
    page_request(d, index, brief, lines, out);
    buf_add_str(&text, "-> ");
    call_write_end(call, brief, &text);
    page_moment(d->journal, call->end_ns, buf_cstr(&text), lines / 2, out);
}

static void add_labelled(const char *label, const char *text, struct buf *out)
{
    struct buf line = {.mem = out->mem};
    buf_printf(&line, "%s: %s", label, text);
    page_text(*text != '\0' ? buf_cstr(&line) : "", 4, out);
    buf_fini(&line);
}

void page_divergence(const struct diagnosis *d, struct buf *out)
{
    const struct divergence_told *told = &d->diverged;
    if (told->text == NULL) {
        return;
    }
    add_labelled("cause", told->text, out);
    page_text(told->operations, 4, out);
    for (size_t i = 0; i < told->count && i <= told->rivals; i++) {
        page_call(d, told->calls[i], &told->subjects, i == 0 ? CAUSE_LINES : CAUSE_LINES / 4, out);
    }
    add_labelled("proof", told->proof, out);
}

void page_divergence_briefly(const struct diagnosis *d, struct buf *out)
{
    const struct divergence_told *told = &d->diverged;
    struct buf request = {.mem = out->mem};
    add_labelled("cause", told->text, out);
    if (told->count > 0) {
        call_write_request(&d->journal->calls.calls.items[told->calls[0]], &told->subjects,
                           &request);
    }
    page_text(request.len > WHOLE_BYTES ? told->operations : "", 4, out);
    page_text(told->parts, 4, out);
    buf_fini(&request);
}

static void print_call(const struct diagnosis *d, const struct contradicting_call *told,
                       struct buf *out)
{
    const struct journal *journal = d->journal;
    const struct call *call = &journal->calls.calls.items[told->index];
    struct buf text = {.mem = out->mem};
    if (told->creation != CALL_NONE) {
        buf_printf(&text, "call %u, %s to %s: %s", told->index + 1, told->client,
                   call_member_name(journal->s, call), told->request);
        page_moment(journal, told->sent_ns, buf_cstr(&text), 1, out);
    } else {
        page_request(d, told->index, &d->subjects, told->wrong ? WRONG_LINES : CALL_LINES, out);
    }
    for (size_t i = 0; i < told->earlier.count; i++) {
        const struct contradicting_message *m = &told->earlier.items[i];
        buf_clear(&text);
        buf_printf(&text, "%s %s", m->received ? "->" : "sends", m->text);
        page_moment(journal, m->at_ns, buf_cstr(&text), MESSAGE_LINES, out);
    }
    buf_clear(&text);
    buf_add_str(&text, "-> ");
    if (told->answered_ns == INT64_MAX) {
        buf_add_str(&text, "no answer");
    } else if (call->first_message == CALL_NONE &&
               strlen(told->answer) > MESSAGE_LINES * LINE_BYTES) {
        call_write_end(call, &d->subjects, &text);
    } else {
        buf_add_str(&text, told->answer);
    }
    page_exchange(journal, told->answered_ns,
                  (struct exchange_text){buf_cstr(&text), NULL, told->wrong ? "wrong" : NULL},
                  CALL_LINES, out);
    if (told->wrong && d->proof.next_progress != NULL) {
        buf_clear(&text);
        buf_add_str(&text, "-> ");
        call_write_message(&journal->calls, d->proof.next_progress, &d->subjects, &text);
        buf_add_str(&text, " (the next progress notification)");
        page_moment(journal, d->proof.next_progress->at_ns, buf_cstr(&text), MESSAGE_LINES, out);
    }
}

void page_contradiction(const struct diagnosis *d, struct buf *out)
{
    const struct contradiction *c = d->proof.calls;
    buf_printf(out, "\n  %s calls that contradict each other (%zu of %zu",
               c->fewest ? "the fewest" : "some of the", c->calls.count, c->among);
    buf_add_str(out, d->proof.shown_count == c->calls.count ? ")\n"
                     : d->proof.by_name                     ? "; those about its users and roles)\n"
                                                            : "; the last ones)\n");
    for (size_t i = 0; i < c->calls.count; i++) {
        if (d->proof.shown[i]) {
            print_call(d, &c->calls.items[i], out);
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

void page_requests(const struct diagnosis *d, struct buf *out)
{
    if (d->findings.requests.count > 0) {
        buf_add_str(out,
                    "\n  requests waiting then, the last that failed before, and the last that "
                    "was acknowledged\n");
    }
    for (size_t i = d->findings.requests.count; i-- > 0;) {
        page_op(d->journal, &d->journal->ops.items[d->findings.requests.items[i]], out);
    }
}

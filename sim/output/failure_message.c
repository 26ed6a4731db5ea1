/* The checker's message on the failure page: the rule, the details, and the last lines that a
 * process printed. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "failure.h"
#include "history/call_time.h"
#include "journal/exit_output.h"
#include "rules/table.h"

#define INDENT         4
#define SUFFIX_COLUMNS 26 /* of a line, for its indent, a member and a mark */

struct message {
    struct page *p;
    const struct diagnosis *d;
    enum page_part part;
    size_t paragraphs; /* that were added */
};

/* Removes a line and the indented ones below it from `rest`, and returns them without the last
 * newline. */
static struct slice cut_paragraph(struct slice *rest)
{
    struct slice paragraph = slice_cut(rest, '\n');
    while (slice_starts_with(*rest, " ") || slice_starts_with(*rest, "\t")) {
        paragraph.len += 1 + slice_cut(rest, '\n').len;
    }
    return paragraph;
}

bool page_lists_call(const struct page *p, struct slice text, uint32_t index)
{
    const struct journal *journal = p->d->journal;
    const struct call *call = &journal->calls.calls.items[index];
    const int64_t times[] = {call->queued_ns, call->sent_ns};
    for (size_t i = 0; i < 2 && times[i] != INT64_MAX; i++) {
        struct buf time = {.mem = p->mem};
        buf_add_u8(&time, ' ');
        call_time_write(&time, journal_time(journal, times[i]));
        for (struct slice rest = text; rest.len > 0;) {
            const struct slice line = slice_cut(&rest, '\n');
            if (text_find(line, buf_cstr(&time)) >= 0 &&
                text_find(line, call->route->client->name) >= 0) {
                return true;
            }
        }
    }
    return false;
}

/* True if the line lists the call that has failed, or the one that this contradicts. */
static bool lists_deciding_call(const struct message *m, struct slice line)
{
    const struct failure_calls *calls = &m->d->failure->calls;
    return (calls->failed != 0 && page_lists_call(m->p, line, calls->failed - 1)) ||
           (calls->earlier != 0 && page_lists_call(m->p, line, calls->earlier - 1));
}

/* Returns the line. If it lists one of the two calls that matter most, it gets what their events
 * would add: the member, and the mark. */
static const char *with_member(const struct message *m, struct slice line)
{
    const struct journal *journal = m->d->journal;
    struct buf text = {.mem = m->p->mem};
    buf_add_slice(&text, line);
    ARRAY_EACH (event, m->d->findings.events) {
        if ((event->rank == 1 || event->rank == 2) && event->call != CALL_NONE &&
            event->message == CALL_NONE && page_lists_call(m->p, line, event->call)) {
            const char *mark = event->text.mark;
            const bool has_room = print_columns(line) + SUFFIX_COLUMNS <= PRINT_WIDTH;
            buf_printf(&text, "%svia %s%s%s", has_room ? "  " : "\n    ",
                       call_member_name(journal->s, &journal->calls.calls.items[event->call]),
                       mark != NULL ? "  <- " : "", mark != NULL ? mark : "");
            break;
        }
    }
    return buf_cstr(&text);
}

/* The beginning of each paragraph ranks before the depths of one, such as a stack. */
static void add_paragraph(struct message *m, struct slice rest, bool is_essential)
{
    size_t rank = RANK_PROVES + 2 * m->paragraphs;
    is_essential |= m->paragraphs++ == 0;
    for (bool is_first = true; rest.len > 0;) {
        const struct slice line = slice_cut(&rest, '\n');
        const char *told = with_member(m, line);
        page_paragraph(m->p, told, INDENT);
        is_essential |= strlen(told) > line.len;
        /* A heading is of no use without the line below it. */
        if (!is_first || rest.len == 0 || line.len == 0 || line.ptr[line.len - 1] != ':') {
            page_add(m->p, m->part,
                     is_essential || lists_deciding_call(m, line) ? RANK_ALWAYS : rank);
            is_essential = false;
            rank += 4;
        }
        is_first = false;
    }
}

/* The conclusion of a known bug has the bug's name in place of the rule's, so this line adds it. */
static const char *law_of(const struct message *m, struct slice line)
{
    const struct failure *f = m->d->failure;
    return f->match.bug != NULL ? text_printf(m->p->mem, "rule %s: %s", f->row->id, f->row->law)
                                : text_copy_slice(m->p->mem, line);
}

/* Adds the lines from 1 to before `end`. Several failures of a run can have the same rule
 * and the same stacks. */
static void add_details(struct message *m, size_t end, bool only_law)
{
    const struct reason_layout *layout = &m->d->failure->layout;
    struct slice rest = reason_from(m->d->text, 1);
    rest.len -= end != SIZE_MAX ? reason_from(m->d->text, end).len : 0;
    for (size_t line = 1; rest.len > 0;) {
        struct slice text = line == layout->law ? slice_cut(&rest, '\n') : cut_paragraph(&rest);
        const size_t count = text.len > 0 ? page_count_lines(text) : 1;
        const bool is_result = line == layout->expected || line == layout->got;
        if (line == layout->law) {
            const bool is_told = page_has_lines(buf_cstr(&m->p->reasons), text);
            page_paragraph(m->p, is_told ? "" : law_of(m, text), INDENT);
            page_add(m->p, m->part, RANK_ALWAYS);
        } else if (layout->why != 0 && line >= layout->why) {
            (void)text_word(&text); /* the name of the part */
            add_paragraph(m, m->p->is_short ? slice_str("") : text, false);
        } else if (!only_law && count > 1 && !is_result &&
                   page_has_lines(buf_cstr(&m->p->reasons), text)) {
            struct buf first = {.mem = m->p->mem};
            buf_add_slice(&first, slice_cut(&text, '\n'));
            buf_add_str(&first, " (as above)");
            add_paragraph(m, buf_slice(&first), false);
        } else if (!only_law && text.len > 0) {
            add_paragraph(m, text, is_result);
        }
        line += count;
    }
}

/* True for a line with which Python underlines a part of the one above. */
static bool is_underline(const char *line)
{
    return strchr(line, '^') != NULL && line[strspn(line, " ^~")] == '\0';
}

/* Adds the last lines of a process. The application's own frame has the best rank, and then the
 * newest. The details may have quoted the first or the last of them. */
static void add_tail(struct message *m)
{
    const size_t begins = m->d->failure->layout.tail;
    const char *text = m->d->text;
    const char *details = text_copy_slice(
        m->p->mem, slice_of(text, strlen(text) - reason_from(text, begins - 1).len));
    const char *heading = text_copy_slice(m->p->mem, reason_line(text, begins - 1));
    struct slice rest = reason_from(text, begins);
    size_t count = page_count_lines(rest);
    if (count > 0 && page_has_lines(details, reason_line(text, begins + count - 1))) {
        heading = "its lines before that:";
        count--;
    }
    while (count > 0 && page_has_lines(details, reason_line((const char *)rest.ptr, 0))) {
        (void)slice_cut(&rest, '\n');
        count--;
    }
    page_paragraph(m->p, count > 0 ? heading : "", INDENT);
    const struct slice own = last_words_own_frame(reason_from(text, begins));
    page_add(m->p, m->part, own.len > 0 ? RANK_ALWAYS : RANK_PROVES);
    for (; count > 0; count--) {
        const struct slice line = slice_cut(&rest, '\n');
        const bool is_own = own.len > 0 && line.ptr >= own.ptr && line.ptr < own.ptr + own.len;
        const char *shown = text_copy_slice(m->p->mem, line);
        const bool is_short = m->p->is_short;
        const size_t depth = is_short ? MIN(strspn(shown, " "), PRINT_WIDTH / 4) : 0;
        page_paragraph(m->p, is_short && is_underline(shown) ? "" : shown + depth,
                       INDENT + 2 + depth);
        page_add(m->p, m->part, is_own ? RANK_ALWAYS : RANK_PROVES + 2 * (count - 1));
    }
}

/* True if the whole output of the failed command stands above the page. */
static bool is_output_shown(const struct page *p, const struct failure *f)
{
    return command_with_output(p->d->journal) != NULL &&
           (f->row == rule_at(RULE_APPLICATION_EXIT) || f->row == rule_at(RULE_APPLICATION_ENDS));
}

void page_message(struct page *p, const struct diagnosis *d, enum page_part part)
{
    const struct reason_layout *layout = &d->failure->layout;
    /* A wrong response that is blamed on the machine has no law, and keeps its whole text. */
    const struct contradiction *proof = layout->law != 0 ? d->proof.calls : NULL;
    struct message m = {p, d, part, 0};
    /* The checker's own calls give way to those of the proof. */
    add_details(&m, layout->tail != 0 ? layout->tail - 1 : SIZE_MAX, proof != NULL);
    if (proof != NULL) {
        struct buf what = {.mem = p->mem};
        buf_printf(&what, "%s%s", proof->objection.what,
                   proof->regardless ? CONTRADICTION_PROVISO : "");
        add_paragraph(&m, buf_slice(&what), true);
        add_paragraph(&m, slice_str(proof->objection.model), false);
    } else if (layout->tail != 0 && !is_output_shown(p, d->failure)) {
        add_tail(&m);
    }
    add_paragraph(&m, slice_str(d->operations), false);
    buf_printf(&p->reasons, "%s\n", d->text);
}

/* Finds the warnings and errors that the members of a store keep logging during a stall. */
#include <ctype.h>

#include "base/each.h"
#include "base/text.h"
#include "history.h"
#include "journal/crash_lines.h"

#define MESSAGES_MOST 128 /* different ones that are counted for a member */
#define SHOWN_OF_EACH 2

/* The lines of a member that differ only in their numbers. */
struct repeated {
    struct slice message; /* of the last line */
    const struct record_line *last;
    int64_t since_ns;
    size_t count;
};

static bool has_digit(struct slice word)
{
    size_t at = 0;
    while (at < word.len && !isdigit(word.ptr[at])) {
        at++;
    }
    return at < word.len;
}

/* Returns a line without its first words that have digits, such as the time and a process ID. */
static struct slice message_of(struct slice line)
{
    struct slice rest = line;
    while (has_digit(slice_cut(&rest, ' ')) && rest.len > 0) {
        line = rest = text_trim(rest);
    }
    return line;
}

/* Takes a character from a text that is not empty. A whole number counts as one '0'. */
static uint8_t take_symbol(struct slice *text)
{
    size_t digits = 0;
    while (digits < text->len && isdigit(text->ptr[digits])) {
        digits++;
    }
    const uint8_t symbol = digits > 0 ? '0' : text->ptr[0];
    *text = slice_from(*text, digits > 0 ? digits : 1);
    return symbol;
}

static bool is_same_but_for_numbers(struct slice a, struct slice b)
{
    while (a.len > 0 && b.len > 0) {
        if (take_symbol(&a) != take_symbol(&b)) {
            return false;
        }
    }
    return a.len == b.len;
}

static size_t count_warnings(const struct history *h, const struct member_view *m,
                             struct repeated found[MESSAGES_MOST])
{
    size_t count = 0;
    ARRAY_EACH (line, h->journal->record->lines) {
        if (line->time_ns < h->scene->origin.from_ns || line->time_ns > h->scene->time_ns ||
            !is_line(line, m->node, "log") || !crash_line_warns(slice_str(line->text))) {
            continue;
        }
        const struct slice message = message_of(slice_str(line->text));
        size_t i = 0;
        while (i < count && !is_same_but_for_numbers(found[i].message, message)) {
            i++;
        }
        if (i < count) {
            found[i] = (struct repeated){message, line, found[i].since_ns, found[i].count + 1};
        } else if (count < MESSAGES_MOST) {
            found[count++] = (struct repeated){message, line, line->time_ns, 1};
        }
    }
    return count;
}

static void add_most_frequent(struct history *h, const struct member_view *m)
{
    struct repeated found[MESSAGES_MOST];
    const size_t count = count_warnings(h, m, found);
    for (size_t shown = 0; shown < SHOWN_OF_EACH && count > 0; shown++) {
        struct repeated *most = found;
        for (size_t i = 1; i < count; i++) {
            most = found[i].count > most->count ? &found[i] : most;
        }
        if (most->count < 2) {
            return;
        }
        buf_printf(&h->text, "%s logs %zu times since ", m->spec->name, most->count);
        format_time(h->journal, most->since_ns, &h->text);
        buf_add_str(&h->text, ": ");
        buf_add_slice(&h->text, most->message);
        history_note(h, CLUE_WARNINGS, most->last->time_ns)->line = most->last;
        most->count = 0;
    }
}

void history_add_repeated_warnings(struct history *h)
{
    const struct scene *scene = h->scene;
    if (scene->f->verdict != VERDICT_STALLED || h->journal->platform.driver == NULL) {
        return;
    }
    for (size_t i = 0; i < h->journal->member_count; i++) {
        if (((scene->members | scene->origin.members) & bit(i)) != 0) {
            add_most_frequent(h, &h->journal->members[i]);
        }
    }
}

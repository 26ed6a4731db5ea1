/* The text of unmet expectations, with their place in the scenario file. */
#include "base/assert.h"
#include "base/duration.h"
#include "impl.h"
#include "journal/place.h"

void failure_add_line(struct buf *out, const char *name, const char *text)
{
    buf_printf(out, "\n%-9s ", name);
    for (const char *at = text; *at != '\0'; at++) {
        /* What a program printed may have several lines; each is indented. */
        if (*at == '\n' && at[1] == '\0') {
            break;
        }
        if (*at == '\n') {
            buf_printf(out, "\n%-9s ", "");
        } else {
            buf_add_u8(out, (uint8_t)*at);
        }
    }
}

void failure_add_quoted(struct buf *out, const char *name, const char *text)
{
    struct buf line;
    buf_init(&line, out->mem);
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '\n') {
            buf_add_str(&line, "\\n");
        } else {
            buf_add_u8(&line, (uint8_t)*at);
        }
    }
    failure_add_line(out, name, buf_cstr(&line));
    buf_fini(&line);
}

void failure_add_place(struct journal *journal, struct position at, struct buf *out)
{
    buf_printf(out, "%s:%d:%d: ", journal->s->path, at.line, at.column);
}

void failure_add_why(struct journal *journal, int64_t time_ns, struct buf *out)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    if (sample == NULL || sample->newest.voter_count == 0) {
        return;
    }
    struct buf why;
    buf_init(&why, journal->mem);
    format_quorum(journal, sample, &why);
    failure_add_line(out, "why", buf_cstr(&why));
}

const char *failure_place(struct journal *journal, struct position at)
{
    return journal_place(journal, at);
}

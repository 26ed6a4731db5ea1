/* The text of unmet expectations, with their place in the scenario file. */
#include "base/assert.h"
#include "base/duration.h"
#include "impl.h"
#include "journal/place.h"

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

const char *failure_place(struct journal *journal, struct position at)
{
    return journal_place(journal, at);
}

#include "messages/messages.h"

#include <stdarg.h>

#include "base/text.h"

static void pass_on(struct messages *m)
{
    if (m->show != NULL) {
        m->show(buf_slice(&m->text));
        buf_clear(&m->text);
    }
}

void messages_add(struct messages *m, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    buf_vprintf(&m->text, format, args);
    va_end(args);
    pass_on(m);
}

void messages_error(struct messages *m, const char *format, ...)
{
    va_list args;
    buf_add_str(&m->text, m->prefix);
    va_start(args, format);
    buf_vprintf(&m->text, format, args);
    va_end(args);
    messages_add(m, "\n");
}

void messages_warn(struct messages *m, const char *format, ...)
{
    va_list args;
    messages_add(m, "%swarning: ", m->prefix);
    va_start(args, format);
    buf_vprintf(&m->text, format, args);
    va_end(args);
    messages_add(m, "\n");
}

void messages_warn_lines(struct messages *m, const struct buf *lines)
{
    struct buf shown = {.mem = lines->mem};
    text_printable(&shown, buf_slice(lines));
    for (struct slice rest = buf_slice(&shown); rest.len > 0;) {
        const struct slice line = text_line(&rest);
        messages_warn(m, "%.*s", (int)line.len, (const char *)line.ptr);
    }
    buf_fini(&shown);
}

void messages_show(struct messages *m, const struct buf *text)
{
    text_printable(&m->text, buf_slice(text));
    pass_on(m);
}

int messages_report(struct messages *m, int err, struct buf *why)
{
    if (err != 0) {
        messages_error(m, "%s", buf_cstr(why));
    }
    buf_clear(why);
    return err;
}

void messages_blame(struct messages *m, const char *option, size_t index)
{
    *ARRAY_PUSH(m->text.mem, m->culprits) = (struct culprit){option, index};
}

#include "cmd.h"

#include <errno.h>
#include <stdarg.h>

#include "base/encoding.h"
#include "base/text.h"

int cmd_read_file(const char *path, size_t max, struct buf *into)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "rb");
    if (file == NULL) {
        cmd_say(stderr, "quorate: %s: %s\n", path, strerror(errno));
        return ERR_IO;
    }
    size_t got = 1;
    while (got > 0 && into->len <= max) {
        size_t want = max + 1 - into->len < 65536 ? max + 1 - into->len : 65536;
        got = fread(buf_reserve(into, want), 1, want, file);
        into->len += got;
    }
    bool failed = ferror(file) != 0;
    int reason = errno;
    if (file != stdin) {
        (void)fclose(file);
    }
    if (failed) {
        cmd_say(stderr, "quorate: %s: cannot be read: %s\n", path, strerror(reason));
        return ERR_IO;
    }
    return 0;
}

int cmd_read_text(const char *path, size_t max, struct buf *into)
{
    struct buf file;
    struct buf why;
    struct text_place place;
    size_t before = into->len;
    buf_init(&file, into->mem);
    buf_init(&why, into->mem);
    int err = cmd_read_file(path, max, &file);
    if (err == 0 && file.len > max) {
        cmd_say(stderr, "quorate: %s: longer than %zu bytes\n", path, max);
        err = ERR_LIMIT;
    }
    if (err == 0 && text_decode(buf_slice(&file), into, &place, &why) != 0) {
        into->len = before;
        buf_add_slice(into, buf_slice(&file));
    }
    buf_fini(&why);
    buf_fini(&file);
    return err;
}

void cmd_show(FILE *to, const struct buf *text)
{
    struct buf shown;
    buf_init(&shown, text->mem);
    text_printable(&shown, buf_slice(text));
    (void)fputs(buf_cstr(&shown), to);
    buf_fini(&shown);
}

void cmd_warn(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)fputs("quorate: warning: ", stderr);
    (void)vfprintf(stderr, format, args);
    (void)fputs("\n", stderr);
    va_end(args);
}

void cmd_warn_lines(const struct buf *lines)
{
    struct buf shown;
    buf_init(&shown, lines->mem);
    text_printable(&shown, buf_slice(lines));
    for (struct slice rest = buf_slice(&shown); rest.len > 0;) {
        struct slice line = text_line(&rest);
        cmd_warn("%.*s", (int)line.len, (const char *)line.ptr);
    }
    buf_fini(&shown);
}

void cmd_say(FILE *to, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vfprintf(to, format, args);
    va_end(args);
}

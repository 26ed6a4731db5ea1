#define _GNU_SOURCE /* for vasprintf */
#include "cmd.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/encoding.h"
#include "base/text.h"
#include "base/xml.h"
#include "outfile/outfile.h"
#include "shipped/shipped.h"

int cmd_read_file(const char *path, size_t max, struct buf *into)
{
    const char *embedded = shipped_embedded_text(path);
    if (embedded != NULL) {
        buf_add_str(into, embedded);
        return 0;
    }
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "rb");
    if (file == NULL) {
        cmd_say(stderr, "quorate: %s: %s\n", path, strerror(errno));
        return ERR_IO;
    }
    outfile_protect(file == stdin ? "/dev/stdin" : path);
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

/* True if GitHub would take a line that begins like this for a command, such as ::error::TEXT. */
static bool is_workflow_command(struct slice line)
{
    return slice_starts_with(line, "::") && line.len > 2 && (line.ptr[2] | 0x20) >= 'a' &&
           (line.ptr[2] | 0x20) <= 'z';
}

static struct buf *collected;

void cmd_collect_messages(struct buf *into)
{
    collected = into;
}

static void collect(struct slice text)
{
    static const char program[] = "quorate: ";
    buf_add_slice(collected,
                  slice_starts_with(text, program) ? slice_from(text, strlen(program)) : text);
}

/* Prints text in which a terminal or a CI system finds nothing to obey. */
static void print_inert(FILE *to, struct slice text)
{
    bool indent = true;
    size_t done = 0;
    if (to == stderr && collected != NULL) {
        collect(text);
        return;
    }
    for (size_t at = 0, len = 0; at < text.len; at += len) {
        struct slice rest = slice_from(text, at);
        len = indent && is_workflow_command(rest) ? 0 : xml_character_length(rest);
        indent = rest.ptr[0] == '\n' || (indent && (rest.ptr[0] == ' ' || rest.ptr[0] == '\t'));
        if (len == 0) {
            (void)fwrite(text.ptr + done, 1, at - done, to);
            (void)fprintf(to, "\\x%02x", rest.ptr[0]);
            len = 1;
            done = at + 1;
        }
    }
    if (done < text.len) {
        (void)fwrite(text.ptr + done, 1, text.len - done, to);
    }
}

__attribute__((format(printf, 2, 0))) static void print_formatted(FILE *to, const char *format,
                                                                  va_list args)
{
    char *text = NULL;
    int len = vasprintf(&text, format, args);
    if (len >= 0) {
        print_inert(to, slice_of(text, (size_t)len));
        free(text);
    }
}

void cmd_json(const struct buf *json)
{
    /* These control characters may stand in JSON's strings as they are, and nowhere else. */
    for (size_t i = 0; i < json->len; i++) {
        uint8_t c = json->ptr[i];
        bool wide = c == 0xC2 && i + 1 < json->len && json->ptr[i + 1] < 0xA0;
        if (wide || c == 0x7F) {
            (void)printf("\\u%04x", json->ptr[i += wide]);
        } else {
            (void)putchar(c);
        }
    }
}

void cmd_show(FILE *to, const struct buf *text)
{
    struct buf shown;
    buf_init(&shown, text->mem);
    text_printable(&shown, buf_slice(text));
    print_inert(to, buf_slice(&shown));
    buf_fini(&shown);
}

void cmd_warn(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_inert(stderr, slice_str("quorate: warning: "));
    print_formatted(stderr, format, args);
    print_inert(stderr, slice_str("\n"));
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
    print_formatted(to, format, args);
    va_end(args);
}

bool cmd_parse_size(const char *text, uint64_t *out)
{
    static const char *const units[] = {"KiB", "MiB", "GiB"};
    struct slice number = slice_str(text);
    unsigned shift = 0;
    for (unsigned i = 0; i < 3; i++) {
        if (number.len > 3 && memcmp(number.ptr + number.len - 3, units[i], 3) == 0) {
            shift = 10 * (i + 1);
            number.len -= 3;
            break;
        }
    }
    if (slice_to_u64(number, out) != 0 || *out > UINT64_MAX >> shift) {
        return false;
    }
    *out <<= shift;
    return true;
}

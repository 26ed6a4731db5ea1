#define _GNU_SOURCE /* for vasprintf */
#include "cmd.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/text.h"
#include "base/xml.h"
#include "secrets/secrets.h"

/* A text has already met the limit of the command that made it. */
static struct mem *text_memory(void)
{
    static struct mem_pool *pool;
    pool = pool != NULL ? pool : mem_pool_new(UINT64_MAX, -1);
    return mem_pool_mem(pool);
}

struct buf cmd_without_secrets(enum secrets_syntax syntax, struct slice text)
{
    struct buf hidden = {.mem = text_memory()};
    secrets_hide(syntax, text, &hidden);
    return hidden;
}

/* True if GitHub would take a line that begins like this for a command, such as ::error::TEXT. */
static bool is_workflow_command(struct slice line)
{
    return slice_starts_with(line, "::") && line.len > 2 && (line.ptr[2] | 0x20) >= 'a' &&
           (line.ptr[2] | 0x20) <= 'z';
}

/* Prints text in which a terminal or a CI system finds nothing to obey, and no secret. */
static void print_inert(FILE *to, struct slice original)
{
    struct buf hidden = cmd_without_secrets(SECRETS_TEXT, original);
    const struct slice text = buf_slice(&hidden);
    bool indent = true;
    size_t done = 0;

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
    buf_fini(&hidden);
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

void cmd_write(FILE *to, enum secrets_syntax syntax, const struct buf *text)
{
    struct buf hidden = cmd_without_secrets(syntax, buf_slice(text));
    if (hidden.len > 0) {
        (void)fwrite(hidden.ptr, 1, hidden.len, to);
    }
    buf_fini(&hidden);
}

void cmd_scenario(const struct buf *text)
{
    cmd_write(stdout, SECRETS_YAML, text);
    if (secrets_occur(buf_slice(text))) {
        cmd_warn("this scenario has $NAME in place of each secret; -o FILE keeps their values");
    }
}

void cmd_json(const struct buf *json)
{
    struct buf hidden = cmd_without_secrets(SECRETS_JSON, buf_slice(json));
    /* These control characters may stand in JSON's strings as they are, and nowhere else. */
    for (size_t i = 0; i < hidden.len; i++) {
        uint8_t c = hidden.ptr[i];
        bool wide = c == 0xC2 && i + 1 < hidden.len && hidden.ptr[i + 1] < 0xA0;
        if (wide || c == 0x7F) {
            (void)printf("\\u%04x", hidden.ptr[i += wide]);
        } else {
            (void)putchar(c);
        }
    }
    buf_fini(&hidden);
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

static void show_message(struct slice text)
{
    print_inert(stderr, text);
}

static void show_output(struct slice text)
{
    print_inert(stdout, text);
}

struct messages *cmd_messages(void)
{
    static struct messages messages = {.prefix = "quorate: ", .show = show_message};
    messages.text.mem = text_memory();
    return &messages;
}

struct messages *cmd_output(void)
{
    static struct messages output = {.prefix = "", .show = show_output};
    output.text.mem = text_memory();
    return &output;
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

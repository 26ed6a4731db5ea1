/* What a member has logged, for people: of each line the message, then its other fields. */
#include "base/json_read.h"
#include "base/text.h"
#include "journal/journal.h"

static bool is_frame(const struct json_reader *r)
{
    return json_text_is(r, "level") || json_text_is(r, "ts") || json_text_is(r, "stacktrace");
}

void logged_line(struct slice line, struct buf *out)
{
    struct json_reader r;
    size_t start = out->len;
    struct buf fields = {.mem = out->mem};
    struct buf *value = out; /* etcd writes the message after other fields */
    json_reader_init(&r, line);
    for (enum json_token token = json_next(&r); token != JSON_END; token = json_next(&r)) {
        if (token == JSON_KEY && is_frame(&r)) {
            token = json_skip(&r) == 0 ? token : JSON_BAD;
        } else if (token == JSON_KEY && json_text_is(&r, "msg")) {
            value = out;
        } else if (token == JSON_KEY) {
            value = &fields;
            buf_printf(value, "%s%.*s: ", fields.len == 0 ? " (" : ", ", (int)r.text.len,
                       (const char *)r.text.ptr);
        } else if (token == JSON_STRING) {
            token = json_text(&r, value) == 0 ? token : JSON_BAD;
        } else if (token == JSON_NUMBER) {
            buf_add_slice(value, r.text);
        } else if (token == JSON_TRUE || token == JSON_FALSE) {
            buf_add_str(value, token == JSON_TRUE ? "true" : "false");
        }
        if (token == JSON_BAD) {
            out->len = start;
            buf_add_slice(out, line);
            buf_fini(&fields);
            return;
        }
    }
    buf_add_slice(out, buf_slice(&fields));
    buf_add_str(out, fields.len > 0 ? ")" : "");
    buf_fini(&fields);
}

/* etcd logs each step of its start and its stop, and none of them says why it ends. */
static bool is_routine_of_etcd(struct slice line)
{
    return slice_starts_with(line, "{\"level\":\"info\"") && text_find(line, "\"caller\":") >= 0;
}

const char *logged_last(struct mem *mem, const struct member_view *m, size_t lines)
{
    struct buf out;
    struct slice before = slice_of("", 0);
    struct slice text = last_lines_of(slice_str(m->last_lines), lines);
    buf_init(&out, mem);
    while (text.len > 0) {
        struct slice line = slice_cut(&text, '\n');
        if (!slice_eq(line, before) && !is_routine_of_etcd(line)) {
            buf_add_str(&out, out.len > 0 ? "\n" : "");
            logged_line(line, &out);
        }
        before = line;
    }
    return buf_cstr(&out);
}

struct slice reason_for_end(struct slice printed)
{
    for (struct slice rest = printed; rest.len > 0; (void)slice_cut(&rest, '\n')) {
        if (slice_starts_with(rest, "panic: ") || slice_starts_with(rest, "fatal error: ")) {
            const uint8_t *from = rest.ptr;
            size_t len = rest.len;
            for (size_t i = 0; i < PRINTED_LINES; i++) {
                (void)slice_cut(&rest, '\n');
            }
            return last_lines_of(slice_of(from, len - rest.len), PRINTED_LINES);
        }
    }
    struct slice last = last_lines_of(printed, 1);
    bool is_fatal_of_etcd =
        slice_starts_with(last, "{\"level\":\"fatal\"") && text_find(last, "\"stacktrace\":") >= 0;
    return is_fatal_of_etcd ? last : last_lines_of(printed, PRINTED_LINES);
}

struct slice last_lines_of(struct slice text, size_t lines)
{
    while (text.len > 0 && text.ptr[text.len - 1] == '\n') {
        text.len--;
    }
    size_t from = text.len;
    while (from > 0 && (text.ptr[from - 1] != '\n' || --lines > 0)) {
        from--;
    }
    return slice_from(text, from);
}

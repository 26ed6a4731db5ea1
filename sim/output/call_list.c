#define _DEFAULT_SOURCE
#include "output/call_list.h"

#include <strings.h>

#include "base/json.h"
#include "base/text.h"
#include "history/call_time.h"
#include "journal/call_text.h"
#include "pb/json_stream.h"

static bool is_word(struct slice word, const char *text)
{
    return word.len == strlen(text) && strncasecmp((const char *)word.ptr, text, word.len) == 0;
}

static bool has_word(const char *list, const char *text)
{
    for (struct slice rest = slice_str(list); rest.len > 0;) {
        if (is_word(slice_cut(&rest, ','), text)) {
            return true;
        }
    }
    return false;
}

struct slice call_list_unknown_method(const char *methods)
{
    for (struct slice rest = slice_str(methods); rest.len > 0;) {
        struct slice word = slice_cut(&rest, ',');
        enum call_method method = 0;
        while (method < METHOD_COUNT && !is_word(word, call_method_name(method))) {
            method++;
        }
        if (method == METHOD_COUNT) {
            return word;
        }
    }
    return slice_of("", 0);
}

static bool is_listed(const struct run_calls *calls, const struct call_filter *f, struct slice key,
                      size_t index, struct mem *mem)
{
    const struct call *call = &calls->log->calls.items[index];
    struct subjects subjects = {.key_count = 0};
    unsigned wanted = (f->key != NULL ? CONCERNS_KEY : 0) | (f->lease != 0 ? CONCERNS_LEASE : 0);
    if ((f->number != 0 && f->number != index + 1) ||
        call->queued_ns - calls->zero_ns > f->until_ns ||
        (call->end_ns != INT64_MAX && call->end_ns - calls->zero_ns < f->from_ns) ||
        (f->methods != NULL && !has_word(f->methods, call_method_name(call->method))) ||
        (f->names != NULL && !has_word(f->names, call->route->client->name) &&
         !has_word(f->names, call_member_name(calls->s, call)))) {
        return false;
    }
    subjects_add_key(&subjects, key);
    subjects_add_lease(&subjects, f->lease);
    return wanted == 0 || (call_concerns(calls->log, call, &subjects, mem) & wanted) == wanted;
}

/* As text ---------------------------------------------------------------------------------------*/

static void write_time(const struct run_calls *calls, int64_t time_ns, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    if (time_ns != INT64_MAX) {
        call_time_write(&text, time_ns - calls->zero_ns);
    }
    buf_printf(out, "%12s  ", buf_cstr(&text));
    buf_fini(&text);
}

static void write_call(const struct run_calls *calls, const struct call_filter *f, size_t index,
                       struct buf *out)
{
    const struct call_log *log = calls->log;
    const struct call *call = &calls->log->calls.items[index];
    write_time(calls, call->sent_ns != INT64_MAX ? call->sent_ns : call->queued_ns, out);
    buf_printf(out, "call %zu, %s to %s", index + 1, call->route->client->name,
               call_member_name(calls->s, call));
    if (call->previous != CALL_NONE) {
        buf_printf(out, ", repeats call %u", call->previous + 1);
    }
    buf_add_str(out, ": ");
    call_write_request(call, NULL, out);
    size_t outside = 0;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const int64_t time_ns = log->messages.items[i].at_ns - calls->zero_ns;
        if (time_ns < f->from_ns || time_ns > f->until_ns) {
            outside++;
            continue;
        }
        buf_add_u8(out, '\n');
        write_time(calls, log->messages.items[i].at_ns, out);
        buf_add_str(out, log->messages.items[i].received ? "  -> " : "  sends ");
        call_write_message(log, &log->messages.items[i], NULL, out);
    }
    buf_add_u8(out, '\n');
    if (outside > 0) {
        write_time(calls, INT64_MAX, out);
        buf_printf(out, "  (%zu message%s at other times)\n", outside, text_plural(outside));
    }
    write_time(calls, call->end_ns, out);
    buf_add_str(out, "  -> ");
    call_write_end(call, NULL, out);
    buf_add_u8(out, '\n');
}

/* As JSON ---------------------------------------------------------------------------------------*/

static void json_time(const struct run_calls *calls, const char *key, int64_t time_ns,
                      struct json *j)
{
    json_key(j, key);
    if (time_ns == INT64_MAX) {
        json_null(j);
    } else {
        json_i64(j, time_ns - calls->zero_ns);
    }
}

static void json_words(const char *key, const char *text, struct json *j)
{
    if (text != NULL) {
        json_key_cstr(j, key, text);
    }
}

/* Writes the message as etcd's gateway does; null if it is malformed or has an unknown field. */
static void json_message(const char *key, const ProtobufCMessageDescriptor *type,
                         const struct call_bytes *bytes, struct json *j)
{
    struct buf scratch = {.mem = j->out->mem};
    struct buf text = {.mem = j->out->mem};
    struct slice packed = call_bytes_read(bytes, &scratch);
    struct pb_json_stream stream;
    pb_json_stream_init(&stream, type, packed.len, &text);
    int err = pb_json_stream_add(&stream, packed);
    json_key(j, key);
    json_null(j);
    if (err == 0) {
        j->out->len -= strlen("null");
        buf_add_slice(j->out, buf_slice(&text));
    }
    pb_json_stream_fini(&stream);
    buf_fini(&text);
    buf_fini(&scratch);
}

static void json_call(const struct run_calls *calls, size_t index, struct mem *mem, struct json *j)
{
    const struct call_log *log = calls->log;
    const struct call *call = &calls->log->calls.items[index];
    json_object(j);
    json_key_u64(j, "call", index + 1);
    if (call->previous != CALL_NONE) {
        json_key_u64(j, "repeats", call->previous + 1);
    }
    json_words("client", call->route->client->name, j);
    json_words("member", call->route->endpoint != NULL ? call_member_name(calls->s, call) : NULL,
               j);
    json_words("user", call->route->user, j);
    json_words("method", call_method_name(call->method), j);
    json_time(calls, "sent_ns", call->sent_ns, j);
    json_time(calls, "end_ns", call->end_ns, j);
    json_words("end", call_end_name(call), j);
    const struct client_method *method = call_methods[call->method];
    json_message("request", method->request, call->request, j);
    if (call->first_message == CALL_NONE && call->end == CALL_END_OK) {
        json_message("response", method->response, call->answer, j);
    }
    if (call->end == CALL_END_ERROR || call->end == CALL_END_UNPROCESSED) {
        struct buf scratch = {.mem = mem};
        json_key_u64(j, "status", call->status);
        json_key_str(j, "error", call_bytes_read(call->answer, &scratch));
        buf_fini(&scratch);
    }
    json_key_array(j, "messages");
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *m = &log->messages.items[i];
        json_object(j);
        json_time(calls, "time_ns", m->at_ns, j);
        json_message(m->received ? "response" : "request",
                     m->received ? method->response : method->request, m->bytes, j);
        json_object_end(j);
    }
    json_array_end(j);
    json_object_end(j);
}

size_t call_list_write(const struct run_calls *calls, const struct call_filter *filter, bool json,
                       struct buf *out)
{
    const struct slice key =
        key_unescape(slice_str(filter->key != NULL ? filter->key : ""), out->mem);
    struct json j;
    size_t count = 0;
    json_init(&j, out);
    if (json) {
        json_object(&j);
        json_key_array(&j, "calls");
    }
    for (size_t i = 0; i < calls->log->calls.count; i++) {
        if (!is_listed(calls, filter, key, i, out->mem)) {
            continue;
        }
        count++;
        if (json) {
            json_call(calls, i, out->mem, &j);
        } else {
            write_call(calls, filter, i, out);
        }
    }
    if (json) {
        json_array_end(&j);
        added_flags_json(&calls->added_flags, &j);
        json_object_end(&j);
        buf_add_u8(out, '\n');
    }
    return count;
}

/* As lines of a trace ---------------------------------------------------------------------------*/

/* Returns the place in `open` of the call that was sent or has ended with this order; SIZE_MAX if a
 * damaged log has none. */
static size_t find_open(struct call_cursor *c, const struct call_log *log, uint32_t order,
                        struct mem *mem)
{
    for (size_t i = 0; i < c->open.count || c->calls < log->calls.count; i++) {
        if (i == c->open.count) {
            *ARRAY_PUSH(mem, c->open) = (uint32_t)c->calls++;
        }
        const struct call *call = &log->calls.items[c->open.items[i]];
        if (call->sent_order == order || call->end_order == order) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* Like call_cursor_next, but leaves `text` empty for a call of an application. */
static bool advance(struct call_cursor *cursor, const struct run_calls *calls, int64_t before_ns,
                    struct call_line *line, struct buf *text)
{
    const struct call_log *log = calls->log;
    uint32_t order = cursor->order + 1;
    if (order > log->order) {
        return false;
    }
    const struct call_message *m =
        cursor->messages < log->messages.count ? &log->messages.items[cursor->messages] : NULL;
    m = m != NULL && m->order == order ? m : NULL;
    size_t at = m == NULL ? find_open(cursor, log, order, text->mem) : 0;
    if (at == SIZE_MAX) {
        return false;
    }
    uint32_t index = m != NULL ? m->call : cursor->open.items[at];
    const struct call *call = &log->calls.items[index];
    bool sends = m != NULL ? !m->received : call->sent_order == order;
    int64_t time_ns = m != NULL ? m->at_ns : sends ? call->sent_ns : call->end_ns;
    *line = (struct call_line){time_ns - calls->zero_ns, call->route->client->name,
                               call_member_name(calls->s, call), sends ? "call" : "reply"};
    if (line->time_ns >= before_ns) {
        return false;
    }
    cursor->order = order;
    buf_clear(text);
    if (m != NULL) {
        cursor->messages++;
    } else if (!sends) {
        cursor->open.items[at] = cursor->open.items[--cursor->open.count];
    }
    if (!call_is_own(call)) {
        return true;
    }
    buf_printf(text, "%u, %s %s %s: ", index + 1, line->client, sends ? "to" : "from",
               line->member);
    if (m != NULL) {
        call_write_message(log, m, NULL, text);
    } else {
        (sends ? call_write_request : call_write_end)(call, NULL, text);
    }
    return true;
}

bool call_cursor_next(struct call_cursor *cursor, const struct run_calls *calls, int64_t before_ns,
                      struct call_line *line, struct buf *text)
{
    while (advance(cursor, calls, before_ns, line, text)) {
        if (text->len > 0) {
            return true;
        }
    }
    return false;
}

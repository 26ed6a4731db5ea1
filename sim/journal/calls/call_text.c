#include "journal/call_text.h"

#include "base/text.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

#define BRIEF_ITEMS 3
#define BRIEF_BYTES 40
#define LONG_BYTES  100
#define WHOLE_BYTES 1024

void subjects_add_key(struct subjects *subjects, struct slice key)
{
    size_t i = 0;
    while (i < subjects->key_count && !slice_eq(subjects->keys[i], key)) {
        i++;
    }
    if (i == subjects->key_count && i < SUBJECTS_MAX && key.len > 0) {
        subjects->keys[subjects->key_count++] = key;
    }
}

void subjects_add_lease(struct subjects *subjects, int64_t lease)
{
    size_t i = 0;
    while (i < subjects->lease_count && subjects->leases[i] != lease) {
        i++;
    }
    if (i == subjects->lease_count && i < SUBJECTS_MAX && lease != 0) {
        subjects->leases[subjects->lease_count++] = lease;
    }
}

struct slice key_unescape(struct slice key, struct mem *mem)
{
    struct buf bytes = {.mem = mem};
    while (key.len > 0) {
        uint64_t byte = key.ptr[0];
        bool escaped = slice_starts_with(key, "\\x") && key.len >= 4 &&
                       slice_hex_to_u64(slice_of(key.ptr + 2, 2), &byte) == 0;
        buf_add_u8(&bytes, (uint8_t)byte);
        key = slice_from(key, escaped ? 4 : 1);
    }
    return buf_slice(&bytes);
}

static const void *field_of(const ProtobufCMessage *part, const char *name, ProtobufCType type)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(part->descriptor, name);
    bool is_plain = field != NULL && field->type == type && field->quantifier_offset == 0;
    return is_plain ? (const char *)part + field->offset : NULL;
}

static struct slice bytes_of(const ProtobufCMessage *part, const char *name)
{
    const ProtobufCBinaryData *bytes = field_of(part, name, PROTOBUF_C_TYPE_BYTES);
    return bytes != NULL ? pb_slice(*bytes) : slice_of("", 0);
}

struct slice part_key(const ProtobufCMessage *part)
{
    struct slice key = bytes_of(part, "key");
    return key.len > 0 ? key : bytes_of(part, "name");
}

int64_t part_lease(const ProtobufCMessage *part)
{
    const int64_t *id = field_of(part, "lease", PROTOBUF_C_TYPE_INT64);
    id = id != NULL ? id : field_of(part, "ID", PROTOBUF_C_TYPE_INT64);
    return id != NULL ? *id : 0;
}

/* The keys of a lock or election begin with its name. */
static bool has_key(const ProtobufCMessage *part, struct slice key)
{
    struct slice first = bytes_of(part, "key");
    struct slice end = bytes_of(part, "range_end");
    struct slice name = bytes_of(part, "name");
    if (name.len > 0 && name.len <= key.len && slice_eq(name, slice_of(key.ptr, name.len)) &&
        (name.len == key.len || key.ptr[name.len] == '/')) {
        return true;
    }
    if (end.len == 0) {
        return slice_eq(first, key);
    }
    return slice_cmp(first, key) <= 0 &&
           ((end.len == 1 && end.ptr[0] == 0) || slice_cmp(key, end) < 0);
}

struct concern {
    struct part_visitor visitor;
    const struct subjects *subjects;
    unsigned found;
};

static void visit_part(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct concern *c = container_of(visitor, struct concern, visitor);
    bool writes = part->descriptor == &etcdserverpb__put_request__descriptor ||
                  part->descriptor == &etcdserverpb__delete_range_request__descriptor;
    for (size_t i = 0; i < c->subjects->key_count; i++) {
        if (has_key(part, c->subjects->keys[i])) {
            c->found |= CONCERNS_KEY | (writes ? CONCERNS_WRITE : 0);
        }
    }
    for (size_t i = 0; i < c->subjects->lease_count; i++) {
        c->found |= part_lease(part) == c->subjects->leases[i] ? CONCERNS_LEASE : 0;
    }
}

unsigned message_concerns(const ProtobufCMessage *message, const struct subjects *subjects)
{
    struct concern c = {{visit_part}, subjects, 0};
    message_visit(message, &c.visitor);
    return c.found;
}

/* Frees the message. */
static unsigned take_concerns(ProtobufCMessage *message, const struct subjects *subjects,
                              struct mem *mem)
{
    unsigned found = message_concerns(message, subjects);
    pb_free(mem, message);
    return found;
}

unsigned call_concerns(const struct call_log *log, const struct call *call,
                       const struct subjects *subjects, struct mem *mem)
{
    unsigned found = take_concerns(call_request(call, mem), subjects, mem) |
                     take_concerns(call_response(call, mem), subjects, mem);
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        found |=
            take_concerns(call_message_unpack(log, &log->messages.items[i], mem), subjects, mem);
    }
    return found;
}

const char *call_member_name(const struct scenario *s, const struct call *call)
{
    const char *endpoint = call->route->endpoint;
    for (size_t i = 0; i < s->member_count && endpoint != NULL; i++) {
        const char *url = s->members[i].client_url;
        const char *host = url != NULL ? strstr(url, "://") : NULL;
        if (host != NULL && (strcmp(url, endpoint) == 0 || strcmp(host + 3, endpoint) == 0)) {
            return s->members[i].name;
        }
    }
    return endpoint != NULL ? endpoint : "no member";
}

static bool is_of_subjects(const void *subjects, const ProtobufCMessage *item)
{
    return message_concerns(item, subjects) != 0;
}

static size_t bytes_shown(const struct subjects *brief)
{
    if (brief == NULL) {
        return WHOLE_BYTES;
    }
    return brief->long_values ? LONG_BYTES : BRIEF_BYTES;
}

/* Frees the message. */
static void write_fields(ProtobufCMessage *message, const struct subjects *brief, struct buf *out)
{
    const struct fields_style style = {.readable = true,
                                       .no_compares = brief != NULL && brief->no_compares,
                                       .few_values = brief != NULL && brief->few_values,
                                       .bytes_most = bytes_shown(brief),
                                       .items_most = brief != NULL ? BRIEF_ITEMS : 0,
                                       .matters = is_of_subjects,
                                       .data = brief,
                                       .names_of = brief != NULL ? brief->names_of : NULL};
    if (message == NULL) {
        buf_add_str(out, "malformed");
        return;
    }
    const Etcdserverpb__ResponseHeader *const *header =
        field_of(message, "header", PROTOBUF_C_TYPE_MESSAGE);
    bool has_header = header != NULL && *header != NULL;
    if (has_header && brief != NULL && (*header)->revision == 0) {
        buf_add_str(out, "ok"); /* as from the driver of a store */
    } else if (has_header) {
        buf_printf(out, "revision %lld", (long long)(*header)->revision);
    }
    if (has_header && brief == NULL) {
        buf_printf(out, ", term %llu", (unsigned long long)(*header)->raft_term);
    }
    size_t len = out->len;
    buf_add_str(out, has_header ? " " : "");
    call_fields_as(message, &style, out);
    out->len = has_header && out->len == len + strlen(" {}") ? len : out->len;
    pb_free(out->mem, message);
}

void call_write_request(const struct call *call, const struct subjects *brief, struct buf *out)
{
    buf_printf(out, "%s ", call_method_name(call->method));
    if (call->route->user != NULL) {
        buf_printf(out, "as %s ", call->route->user);
    }
    write_fields(call_request(call, out->mem), brief, out);
}

/* Describes a call that no member has ended. */
static void write_missing_end(const struct call *call, struct buf *scratch, struct buf *out)
{
    bool is_stream = call->first_message != CALL_NONE;
    if (call->end == CALL_END_NONE && !is_stream && !call_is_read_from_connection(call)) {
        buf_add_str(out, "no response");
        return;
    }
    buf_add_str(out, is_stream ? "" : "no response; ");
    if (call->end == CALL_END_NONE) {
        buf_add_str(out, "still open at the end");
    } else if (call->was_interrupted) {
        buf_add_str(out, "still open when the program was stopped");
    } else if (call_is_read_from_connection(call)) {
        /* Its client may have given up, or have lost the connection. */
        text_printable(out,
                       is_stream ? slice_str("closed") : call_bytes_read(call->answer, scratch));
    } else {
        buf_add_str(out, is_stream ? "closed by the client" : "the client gave up");
    }
}

void call_write_end(const struct call *call, const struct subjects *brief, struct buf *out)
{
    struct buf scratch = {.mem = out->mem};
    if (call->sent_order == CALL_NONE) {
        buf_add_str(out, "not sent");
    } else if (call->end == CALL_END_NONE || call->end == CALL_END_ABANDONED) {
        write_missing_end(call, &scratch, out);
    } else if (call->end != CALL_END_OK) {
        buf_add_str(out, "error: ");
        text_printable(out, call_bytes_read(call->answer, &scratch));
    } else if (call->first_message != CALL_NONE) {
        buf_add_str(out, "end of the stream");
    } else {
        write_fields(call_response(call, out->mem), brief, out);
    }
    buf_fini(&scratch);
}

void call_write_message(const struct call_log *log, const struct call_message *message,
                        const struct subjects *brief, struct buf *out)
{
    write_fields(call_message_unpack(log, message, out->mem), brief, out);
}

const char *call_end_name(const struct call *call)
{
    static const char *const ends[] = {"none", "ok", "error", "unprocessed", "abandoned"};
    return ends[call->was_interrupted ? CALL_END_NONE : call->end];
}

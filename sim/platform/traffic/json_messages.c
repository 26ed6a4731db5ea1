/* Converts the messages and errors of etcd's JSON API. */
#include <json-c/json.h>

#include "base/macros.h"
#include "base/text.h"
#include "base/varint.h"
#include "impl.h"
#include "pb/json.h"

/* A key of a range has up to 7 values. json-c needs about 250 bytes for each. */
#define MESSAGE_VALUES_MAX 500000
#define ERROR_VALUES_MAX   1000

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

size_t json_object_len(struct json_scan *scan, struct slice text)
{
    for (; scan->len < text.len; scan->len++) {
        const uint8_t c = text.ptr[scan->len];
        if (scan->is_in_string) {
            scan->is_in_string = c != '"' || scan->is_escaped;
            scan->is_escaped = c == '\\' && !scan->is_escaped;
            continue;
        }
        if (is_blank(c)) {
            continue;
        }
        if (scan->depth == 0 && c != '{') {
            return 0;
        }
        scan->is_in_string = c == '"';
        scan->has_null_item |= c == 'n' && (scan->last == '[' || scan->last == ',');
        scan->last = c;
        if (c == '{') {
            scan->depth++;
        } else if (c == '}' && --scan->depth == 0) {
            return scan->len + 1;
        }
    }
    return 0;
}

bool json_begins_with(struct slice object, const char *name, struct slice *rest)
{
    struct slice text = text_trim(slice_from(object, 1));
    if (slice_cut(&text, '"').len > 0 || !slice_eq_str(slice_cut(&text, '"'), name)) {
        return false;
    }
    (void)slice_cut(&text, ':');
    *rest = text;
    return true;
}

/* True if the message, or one within it, has several fields of a oneof. Which of them etcd takes
 * depends on the order of a map in Go. No message of the API has more than one oneof. */
static bool is_ambiguous(const ProtobufCMessageDescriptor *type, struct slice message)
{
    size_t chosen = 0;
    for (struct reader from = reader_of(message); from.len > 0 && !from.failed;) {
        const uint64_t tag = read_varint(&from);
        const uint64_t value = read_varint(&from);
        const bool has_length = (tag & 7) == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
        const struct slice content = read_bytes(&from, has_length ? (size_t)value : 0);
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, (unsigned)(tag >> 3));
        if (((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 && ++chosen > 1) ||
            (field->type == PROTOBUF_C_TYPE_MESSAGE && is_ambiguous(field->descriptor, content))) {
            return true;
        }
    }
    return false;
}

bool message_of_json(const ProtobufCMessageDescriptor *type, struct slice text, struct buf *out)
{
    struct buf why = {.mem = out->mem};
    struct slice value;
    const bool is_message = pb_json_check(text, MESSAGE_VALUES_MAX, &value, &why) == 0 &&
                            pb_json_read(value, type, out, &why) == 0 &&
                            pb_scan(buf_slice(out), type, &pb_limits_response, NULL) == 0 &&
                            !is_ambiguous(type, buf_slice(out));
    buf_fini(&why);
    return is_message;
}

/* Returns the object at the front of the text, for json_object_put; NULL: there is none. */
static struct json_object *small_object(struct slice text, struct mem *mem)
{
    struct buf copy = {.mem = mem};
    struct slice value;
    struct json_object *tree = NULL;
    if (pb_json_check(text, ERROR_VALUES_MAX, &value, &copy) == 0) {
        /* The default hash function would ask the system for a random number. */
        json_global_set_string_hash(JSON_C_STR_HASH_PERLLIKE);
        buf_add_slice(&copy, value);
        tree = json_tokener_parse(buf_cstr(&copy));
    }
    buf_fini(&copy);
    return tree;
}

/* Returns NULL if `object` is none, or has no member of this name and type. */
static struct json_object *member_of(struct json_object *object, const char *name,
                                     enum json_type type)
{
    struct json_object *member = NULL;
    return json_object_object_get_ex(object, name, &member) && json_object_is_type(member, type)
               ? member
               : NULL;
}

enum grpc_status error_of_json(struct slice text, struct buf *out)
{
    text = slice_of(text.ptr, MIN(text.len, SHOWN_BYTES_MAX));
    struct json_object *tree = small_object(text, out->mem);
    /* A stream wraps its error, and up to etcd 3.5 calls the status `grpc_code`. */
    struct json_object *wrapped = member_of(tree, "error", json_type_object);
    struct json_object *error = wrapped != NULL ? wrapped : tree;
    struct json_object *message = member_of(error, "message", json_type_string);
    struct json_object *code = member_of(error, "grpc_code", json_type_int);
    const int status =
        json_object_get_int(code != NULL ? code : member_of(error, "code", json_type_int));
    buf_add_slice(out, message != NULL ? slice_str(json_object_get_string(message)) : text);
    json_object_put(tree);
    return status > GRPC_OK && status <= GRPC_UNAUTHENTICATED ? (enum grpc_status)status
                                                              : GRPC_UNKNOWN;
}

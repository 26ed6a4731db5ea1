/* Reads messages from JSON: json-c makes a tree of the text, from which the fields are encoded one
 * after the other. Errors have the words of Go's packages, which clients of etcd's gateway see. */
#include <json-c/json.h>

#include "base/assert.h"
#include "base/base64.h"
#include "base/fmt.h"
#include "base/varint.h"
#include "pb/json.h"

#define NAME_MAX 64
/* Maximum nesting that json-c accepts; higher than the limit of pb_json_check, which finds the
 * error first. */
#define TOKENER_DEPTH 256

enum wire_type {
    WIRE_VARINT = 0,
    WIRE_BYTES = 2
};

static void add_number(struct buf *out, uint32_t id, uint64_t value)
{
    buf_add_varint(out, (uint64_t)id << 3 | WIRE_VARINT);
    buf_add_varint(out, value);
}

static void add_bytes(struct buf *out, uint32_t id, struct slice value)
{
    buf_add_varint(out, (uint64_t)id << 3 | WIRE_BYTES);
    buf_add_varint(out, value.len);
    buf_add_slice(out, value);
}

/* Returns the content of a string, or a number as it was written. */
static struct slice text_of(struct json_object *value)
{
    const char *text = json_object_get_string(value);
    return json_object_get_type(value) == json_type_string
               ? slice_of(text, (size_t)json_object_get_string_len(value))
               : slice_str(text);
}

/* Reports that a field cannot have a value of this JSON type, as Go's encoding/json does. */
static int refuse_kind(struct json_object *value, const char *type, struct buf *why)
{
    const char *kind = "number";
    switch (json_object_get_type(value)) {
    case json_type_boolean: kind = "bool"; break;
    case json_type_string: kind = "string"; break;
    case json_type_array: kind = "array"; break;
    case json_type_object: kind = "object"; break;
    default: break;
    }
    buf_printf(why, "json: cannot unmarshal %s into Go value of type %s", kind, type);
    return ERR_INVALID;
}

struct number_type {
    const char *name;
    int64_t min;
    uint64_t max;
};

static struct number_type number_type(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_UINT32: return (struct number_type){"uint32", 0, UINT32_MAX};
    case PROTOBUF_C_TYPE_INT64: return (struct number_type){"int64", INT64_MIN, INT64_MAX};
    case PROTOBUF_C_TYPE_UINT64: return (struct number_type){"uint64", 0, UINT64_MAX};
    default: return (struct number_type){"int32", INT32_MIN, INT32_MAX};
    }
}

/* Reads a number, which may be written as a string. */
static int read_number(struct json_object *value, const struct number_type *type, uint64_t *number,
                       struct buf *why)
{
    enum json_type kind = json_object_get_type(value);
    if (kind != json_type_int && kind != json_type_double && kind != json_type_string) {
        return refuse_kind(value, type->name, why);
    }
    struct slice text = text_of(value);
    int64_t with_sign = 0;
    if (text.len > 0 && text.ptr[0] == '-') {
        bool fits = slice_to_i64(text, &with_sign) == 0 && with_sign >= type->min;
        *number = (uint64_t)with_sign;
        if (fits) {
            return 0;
        }
    } else if (slice_to_u64(text, number) == 0 && *number <= type->max) {
        return 0;
    }
    struct slice checked;
    int rv = pb_json_check(text, UINT64_MAX, &checked, why);
    if (rv == ERR_EOF) {
        buf_add_str(why, "unexpected end of JSON input");
    } else if (rv == 0) {
        buf_printf(why, "json: cannot unmarshal number %.*s into Go value of type %s",
                   (int)text.len, (const char *)text.ptr, type->name);
    }
    return ERR_INVALID;
}

static int read_enum(struct json_object *value, const ProtobufCEnumDescriptor *type,
                     uint64_t *number, struct buf *why)
{
    /* Name of the enum in Go, which has only one dot: after the package. */
    char go_name[NAME_MAX];
    size_t package = strlen(type->package_name) + 1;
    fmt(go_name, sizeof(go_name), "%s", type->name);
    for (size_t i = package; i < strlen(go_name); i++) {
        go_name[i] = go_name[i] == '.' ? '_' : go_name[i];
    }
    if (json_object_get_type(value) != json_type_string) {
        struct number_type as_number = number_type(PROTOBUF_C_TYPE_ENUM);
        as_number.name = go_name;
        return read_number(value, &as_number, number, why);
    }
    const char *name = json_object_get_string(value);
    const ProtobufCEnumValue *found = protobuf_c_enum_descriptor_get_value_by_name(type, name);
    if (found == NULL || strlen(name) != text_of(value).len) {
        buf_printf(why, "unknown value \"%s\" for enum %s", name, go_name);
        return ERR_INVALID;
    }
    *number = (uint64_t)found->value;
    return 0;
}

static int read_base64(struct slice text, struct buf *out, struct buf *why)
{
    size_t position;
    if (base64_read(out, text, BASE64_STANDARD, &position) == 0) {
        return 0;
    }
    buf_printf(why, "illegal base64 data at input byte %zu", position);
    return ERR_INVALID;
}

static int read_object(struct json_object *value, const ProtobufCMessageDescriptor *type,
                       struct buf *out, struct buf *why);

/* Appends a field that begins with its length: a sub-message, or bytes that are given in base64.
 * The content is written to a buffer of its own first, to find out its length. */
static int read_nested(struct json_object *value, const ProtobufCFieldDescriptor *field,
                       struct buf *out, struct buf *why)
{
    struct buf content;
    buf_init(&content, out->mem);
    int rv = field->type == PROTOBUF_C_TYPE_MESSAGE
                 ? read_object(value, field->descriptor, &content, why)
                 : read_base64(text_of(value), &content, why);
    if (rv == 0) {
        add_bytes(out, field->id, buf_slice(&content));
    }
    buf_fini(&content);
    return rv;
}

static int read_value(struct json_object *value, const ProtobufCFieldDescriptor *field,
                      struct buf *out, struct buf *why)
{
    enum json_type kind = json_object_get_type(value);
    uint64_t number = 0;
    int rv = 0;
    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE: return read_nested(value, field, out, why);
    case PROTOBUF_C_TYPE_BYTES:
        return kind == json_type_string ? read_nested(value, field, out, why)
                                        : refuse_kind(value, "[]uint8", why);
    case PROTOBUF_C_TYPE_STRING:
        if (kind != json_type_string) {
            return refuse_kind(value, "string", why);
        }
        add_bytes(out, field->id, text_of(value));
        return 0;
    case PROTOBUF_C_TYPE_BOOL:
        if (kind != json_type_boolean) {
            return refuse_kind(value, "bool", why);
        }
        number = json_object_get_boolean(value) != 0;
        break;
    case PROTOBUF_C_TYPE_ENUM: rv = read_enum(value, field->descriptor, &number, why); break;
    default: {
        const struct number_type type = number_type(field->type);
        rv = read_number(value, &type, &number, why);
    }
    }
    if (rv == 0) {
        add_number(out, field->id, number);
    }
    return rv;
}

/* Finds the value of a field by its name in camel case or, if there is none, by its protobuf name.
 * Returns NULL for a missing value and for null. */
static struct json_object *find(struct json_object *object, const char *name)
{
    char camel[NAME_MAX];
    size_t len = 0;
    struct json_object *value = NULL;
    for (const char *c = name; *c != '\0' && len + 1 < sizeof(camel); c++) {
        bool begins = c > name && c[-1] == '_' && *c >= 'a' && *c <= 'z';
        if (*c != '_') {
            camel[len++] = (char)(begins ? *c - 'a' + 'A' : *c);
        }
    }
    camel[len] = '\0';
    return json_object_object_get_ex(object, camel, &value) ||
                   json_object_object_get_ex(object, name, &value)
               ? value
               : NULL;
}

static int read_object(struct json_object *value, const ProtobufCMessageDescriptor *type,
                       struct buf *out, struct buf *why)
{
    if (json_object_get_type(value) != json_type_object) {
        return refuse_kind(value, "map[string]json.RawMessage", why);
    }
    int rv = 0;
    for (unsigned i = 0; i < type->n_fields && rv == 0; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        struct json_object *found = find(value, field->name);
        if (found == NULL) {
            continue;
        }
        if (field->label != PROTOBUF_C_LABEL_REPEATED) {
            rv = read_value(found, field, out, why);
            continue;
        }
        if (json_object_get_type(found) != json_type_array) {
            return refuse_kind(found, "[]json.RawMessage", why);
        }
        for (size_t at = 0; at < json_object_array_length(found) && rv == 0; at++) {
            struct json_object *item = json_object_array_get_idx(found, at);
            rv = item != NULL ? read_value(item, field, out, why) : 0;
        }
    }
    return rv;
}

int pb_json_read(struct slice value, const ProtobufCMessageDescriptor *type, struct buf *out,
                 struct buf *why)
{
    if (slice_eq_str(value, "null")) {
        return 0;
    }
    /* json-c's default hash function uses a random number of the system, so runs of the simulator
     * would differ. */
    json_global_set_string_hash(JSON_C_STR_HASH_PERLLIKE);
    struct json_tokener *tokener = json_tokener_new_ex(TOKENER_DEPTH);
    struct json_object *tree = NULL;
    if (tokener != NULL) {
        tree = json_tokener_parse_ex(tokener, (const char *)value.ptr, (int)value.len);
        if (tree == NULL && json_tokener_get_error(tokener) == json_tokener_continue) {
            /* json-c takes a number at the end of the text as complete only if another character
             * follows. */
            tree = json_tokener_parse_ex(tokener, " ", 1);
        }
        json_tokener_free(tokener);
    }
    int rv = ERR_INVALID;
    if (tree != NULL) {
        rv = read_object(tree, type, out, why);
    } else {
        buf_add_str(why, "the JSON text could not be read");
    }
    json_object_put(tree);
    return rv;
}

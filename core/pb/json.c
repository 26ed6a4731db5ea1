#include "pb/json.h"

#include "base/assert.h"
#include "base/fmt.h"
#include "base/json.h"
#include "pb/rpc.pb-c.h"

static const void *at(const ProtobufCMessage *message, size_t offset)
{
    return (const uint8_t *)message + offset;
}

static void value(struct json *json, const ProtobufCFieldDescriptor *field, const void *p)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_ENUM: json_i64(json, *(const int32_t *)p); break;
    case PROTOBUF_C_TYPE_UINT32: json_u64(json, *(const uint32_t *)p); break;
    case PROTOBUF_C_TYPE_INT64: json_i64(json, *(const int64_t *)p); break;
    case PROTOBUF_C_TYPE_UINT64: json_u64(json, *(const uint64_t *)p); break;
    case PROTOBUF_C_TYPE_BOOL: json_bool(json, *(const protobuf_c_boolean *)p != 0); break;
    case PROTOBUF_C_TYPE_STRING: json_cstr(json, *(char *const *)p); break;
    case PROTOBUF_C_TYPE_BYTES: json_base64(json, pb_slice(*(const ProtobufCBinaryData *)p)); break;
    case PROTOBUF_C_TYPE_MESSAGE: pb_json_write(json, *(ProtobufCMessage *const *)p); break;
    default: UNREACHABLE(); /* messages of etcd's API have no fields of other types */
    }
}

static bool is_default(const ProtobufCFieldDescriptor *field, const void *p)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64: return *(const uint64_t *)p == 0;
    case PROTOBUF_C_TYPE_STRING: return **(char *const *)p == '\0';
    case PROTOBUF_C_TYPE_BYTES: return ((const ProtobufCBinaryData *)p)->len == 0;
    case PROTOBUF_C_TYPE_MESSAGE: return *(void *const *)p == NULL;
    default: return *(const uint32_t *)p == 0;
    }
}

/* Writes a field of a oneof, if the message has that field. Go's structs have an object for the
 * oneof, in which the field has its name in capitalised words; the only oneof in answers is
 * `response` of ResponseOp. */
static void choice_of(struct json *json, const ProtobufCMessage *message,
                      const ProtobufCFieldDescriptor *field)
{
    char name[32];
    size_t len = 0;
    if (*(const uint32_t *)at(message, field->quantifier_offset) != field->id) {
        return;
    }
    ASSERT(message->descriptor == &etcdserverpb__response_op__descriptor);
    for (const char *c = field->name; *c != '\0' && len + 1 < sizeof(name); c++) {
        bool begins = c == field->name || c[-1] == '_';
        if (*c != '_') {
            name[len++] = (char)(begins ? *c - 'a' + 'A' : *c);
        }
    }
    name[len] = '\0';
    json_key(json, "Response");
    json_object(json);
    json_key(json, name);
    value(json, field, at(message, field->offset));
    json_object_end(json);
}

static void field_of(struct json *json, const ProtobufCMessage *message,
                     const ProtobufCFieldDescriptor *field)
{
    const void *p = at(message, field->offset);
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        if (!is_default(field, p)) {
            json_key(json, field->name);
            value(json, field, p);
        }
        return;
    }
    size_t count = *(const size_t *)at(message, field->quantifier_offset);
    if (count == 0) {
        return;
    }
    json_key(json, field->name);
    json_array(json);
    const uint8_t *items = *(const uint8_t *const *)p;
    for (size_t i = 0; i < count; i++) {
        value(json, field, items + i * pb_value_size(field->type));
    }
    json_array_end(json);
}

void pb_json_fields(struct json *json, const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    for (unsigned i = 0; i < type->n_fields; i++) {
        if ((type->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            choice_of(json, message, &type->fields[i]);
        } else {
            field_of(json, message, &type->fields[i]);
        }
    }
}

void pb_json_write(struct json *json, const ProtobufCMessage *message)
{
    json_object(json);
    pb_json_fields(json, message);
    json_object_end(json);
}

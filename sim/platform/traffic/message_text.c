/* Writes messages in words, for the trace. */
#include "impl.h"
#include "pb/rpc.pb-c.h"

#define VALUE_BYTES 48

static void write_fields(const ProtobufCMessage *message, struct buf *out);

static void write_bytes(struct slice bytes, struct buf *out)
{
    buf_add_u8(out, '"');
    for (size_t i = 0; i < bytes.len && i < VALUE_BYTES; i++) {
        uint8_t c = bytes.ptr[i];
        buf_printf(out, c >= ' ' && c <= '~' ? "%c" : "\\x%02x", c);
    }
    buf_add_str(out, bytes.len > VALUE_BYTES ? "...\"" : "\"");
}

/* Writes the item with this index of the values at `at`. Returns false for a default value. */
static bool write_value(const ProtobufCFieldDescriptor *field, const void *at, size_t i,
                        struct buf *out)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT64:
        buf_printf(out, "%lld", (long long)((const int64_t *)at)[i]);
        return ((const int64_t *)at)[i] != 0;
    case PROTOBUF_C_TYPE_UINT64: /* mostly the IDs of members */
        buf_printf(out, strstr(field->name, "ID") != NULL ? "%llx" : "%llu",
                   (unsigned long long)((const uint64_t *)at)[i]);
        return ((const uint64_t *)at)[i] != 0;
    case PROTOBUF_C_TYPE_BOOL:
        buf_add_str(out, "true");
        return ((const protobuf_c_boolean *)at)[i] != 0;
    case PROTOBUF_C_TYPE_ENUM: {
        const ProtobufCEnumValue *value =
            protobuf_c_enum_descriptor_get_value(field->descriptor, ((const int *)at)[i]);
        buf_add_str(out, value != NULL ? value->name : "?");
        return ((const int *)at)[i] != 0;
    }
    case PROTOBUF_C_TYPE_STRING: {
        const char *text = ((const char *const *)at)[i];
        write_bytes(slice_str(text != NULL ? text : ""), out);
        return text != NULL && *text != '\0';
    }
    case PROTOBUF_C_TYPE_BYTES:
        write_bytes(pb_slice(((const ProtobufCBinaryData *)at)[i]), out);
        return ((const ProtobufCBinaryData *)at)[i].len > 0;
    case PROTOBUF_C_TYPE_MESSAGE: {
        const ProtobufCMessage *inner = ((const ProtobufCMessage *const *)at)[i];
        buf_add_u8(out, '{');
        if (inner != NULL) {
            write_fields(inner, out);
        }
        buf_add_u8(out, '}');
        return inner != NULL;
    }
    default: return false;
    }
}

static void write_field(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                        struct buf *out)
{
    const void *at = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    bool repeated = field->label == PROTOBUF_C_LABEL_REPEATED;
    bool chosen = (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
    size_t count = repeated ? *(const size_t *)quantifier
                            : !chosen || *(const uint32_t *)quantifier == field->id;
    for (size_t i = 0; i < count && out->len < WORDS_BYTES; i++) {
        size_t before = out->len;
        buf_printf(out, "%s%s=", before > 0 && out->ptr[before - 1] != '{' ? " " : "", field->name);
        if (!write_value(field, repeated ? *(const void *const *)at : at, i, out) && !chosen) {
            out->len = before;
        }
    }
}

static void write_fields(const ProtobufCMessage *message, struct buf *out)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    for (const ProtobufCFieldDescriptor *f = type->fields; f < type->fields + type->n_fields; f++) {
        if (f->descriptor != &etcdserverpb__response_header__descriptor) {
            write_field(message, f, out);
            continue;
        }
        /* Of the header, only the revision of the whole answer is of interest. */
        const Etcdserverpb__ResponseHeader *const *header =
            (const void *)((const char *)message + f->offset);
        if (out->len == 0 && *header != NULL) {
            buf_printf(out, "revision=%lld", (long long)(*header)->revision);
        }
    }
}

void words_of_protobuf(const ProtobufCMessageDescriptor *type, struct slice bytes, struct buf *out)
{
    ProtobufCMessage *message = NULL;
    if (pb_unpack(out->mem, type, bytes, &pb_limits_response, &message) != 0) {
        buf_add_str(out, "(malformed)");
        return;
    }
    write_fields(message, out);
    buf_add_str(out, out->len >= WORDS_BYTES ? " ..." : "");
    pb_free(out->mem, message);
}

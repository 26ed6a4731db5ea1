/* The values of fields as text. */
#ifndef LOAD_FIELDS_H
#define LOAD_FIELDS_H

#include "pb/fields.h"

#define FIELD_NAME_BYTES 32

/* Appends a value that is a number, a boolean or an enumeration, in decimal digits. */
static inline void field_add_number(struct buf *out, const ProtobufCFieldDescriptor *field,
                                    const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_INT64) {
        buf_printf(out, "%lld", (long long)*(const int64_t *)value);
    } else if (field->type == PROTOBUF_C_TYPE_UINT64) {
        buf_printf(out, "%llu", (unsigned long long)*(const uint64_t *)value);
    } else {
        buf_printf(out, "%u", (unsigned)*(const uint32_t *)value);
    }
}

static inline bool field_is_default(const ProtobufCFieldDescriptor *field, const void *value)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE: return false;
    case PROTOBUF_C_TYPE_BYTES: return ((const ProtobufCBinaryData *)value)->len == 0;
    case PROTOBUF_C_TYPE_STRING: return **(const char *const *)value == '\0';
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64: return *(const uint64_t *)value == 0;
    default: return *(const uint32_t *)value == 0;
    }
}

/* Appends a value that is no message, without quotes. */
static inline void field_add_plain(struct buf *out, const ProtobufCFieldDescriptor *field,
                                   const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        buf_add_slice(out, pb_slice(*(const ProtobufCBinaryData *)value));
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        buf_add_str(out, *(const char *const *)value);
    } else if (field->type == PROTOBUF_C_TYPE_BOOL) {
        buf_add_str(out, field_is_default(field, value) ? "false" : "true");
    } else {
        field_add_number(out, field, value);
    }
}

#endif

#include "fields.h"

#include "base/text.h"

#define BYTES_SHOWN 40
#define TEXT_SHOWN  360

/* Returns the values of a field, and sets their number. */
static const char *values_of(const void *message, const ProtobufCFieldDescriptor *field,
                             size_t *count)
{
    const void *value = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        *count = *(const size_t *)quantifier;
        return *(const char *const *)value;
    }
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
        *count = *(const uint32_t *)quantifier == field->id;
    } else {
        *count = field->type != PROTOBUF_C_TYPE_MESSAGE || *(const void *const *)value != NULL;
    }
    return value;
}

static bool is_text(const ProtobufCFieldDescriptor *field)
{
    return field->type == PROTOBUF_C_TYPE_BYTES || field->type == PROTOBUF_C_TYPE_STRING;
}

static struct slice text_of(const ProtobufCFieldDescriptor *field, const void *value)
{
    return field->type == PROTOBUF_C_TYPE_BYTES ? pb_slice(*(const ProtobufCBinaryData *)value)
                                                : slice_str(*(const char *const *)value);
}

static int64_t number_of(const ProtobufCFieldDescriptor *field, const void *value)
{
    return pb_value_size(field->type) == sizeof(int64_t) ? *(const int64_t *)value
                                                         : *(const uint32_t *)value;
}

const char *fields_quoted(struct mem *scratch, struct slice bytes)
{
    struct buf out = {.mem = scratch};
    buf_add_u8(&out, '"');
    for (size_t i = 0; i < bytes.len && i < BYTES_SHOWN; i++) {
        uint8_t c = bytes.ptr[i];
        buf_printf(&out, c >= ' ' && c <= '~' && c != '"' && c != '\\' ? "%c" : "\\x%02x", c);
    }
    buf_add_u8(&out, '"');
    if (bytes.len > BYTES_SHOWN) {
        buf_printf(&out, "... (%zu bytes)", bytes.len);
    }
    return buf_cstr(&out);
}

static void add_value(struct buf *out, const ProtobufCFieldDescriptor *field, const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        buf_add_str(out, fields_text(out->mem, *(const void *const *)value));
        return;
    }
    if (is_text(field)) {
        buf_add_str(out, fields_quoted(out->mem, text_of(field, value)));
        return;
    }
    int64_t number = number_of(field, value);
    const ProtobufCEnumValue *named =
        field->type == PROTOBUF_C_TYPE_ENUM
            ? protobuf_c_enum_descriptor_get_value(field->descriptor, (int)number)
            : NULL;
    if (named != NULL || field->type == PROTOBUF_C_TYPE_BOOL) {
        buf_add_str(out, named != NULL ? named->name : number != 0 ? "true" : "false");
    } else if (strcmp(field->name, "lease") == 0 || strstr(field->name, "ID") != NULL) {
        buf_printf(out, "%llx", (unsigned long long)number);
    } else {
        buf_printf(out, "%lld", (long long)number);
    }
}

static void add_field(struct buf *out, const void *message, const ProtobufCFieldDescriptor *field)
{
    size_t count;
    const char *values = values_of(message, field, &count);
    bool list = field->label == PROTOBUF_C_LABEL_REPEATED;
    size_t most = out->len + TEXT_SHOWN;
    buf_add_str(out, list ? "[" : count == 0 ? "absent" : "");
    for (size_t i = 0; i < count; i++) {
        if (out->len > most) {
            buf_printf(out, ", and %zu more", count - i);
            break;
        }
        buf_add_str(out, text_comma(i));
        add_value(out, field, values + i * pb_value_size(field->type));
    }
    buf_add_str(out, list ? "]" : "");
}

static bool is_default(const void *message, const ProtobufCFieldDescriptor *field)
{
    size_t count;
    const char *value = values_of(message, field, &count);
    if (field->quantifier_offset != 0 || field->type == PROTOBUF_C_TYPE_MESSAGE) {
        return count == 0;
    }
    return is_text(field) ? text_of(field, value).len == 0 : number_of(field, value) == 0;
}

const char *fields_text(struct mem *scratch, const void *message)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)message)->descriptor;
    struct buf out = {.mem = scratch};
    buf_add_u8(&out, '{');
    for (const ProtobufCFieldDescriptor *f = type->fields;
         f != NULL && f < type->fields + type->n_fields; f++) {
        if (!is_default(message, f) && strcmp(f->name, "header") != 0) {
            buf_printf(&out, "%s%s: ", out.len > 1 ? ", " : "", f->name);
            add_field(&out, message, f);
        }
    }
    if (out.len > TEXT_SHOWN) {
        out.len = TEXT_SHOWN;
        buf_add_str(&out, "...");
    }
    buf_add_u8(&out, '}');
    return buf_cstr(&out);
}

static const char *field_difference(struct mem *scratch, const ProtobufCFieldDescriptor *field,
                                    const void *expected, const void *got)
{
    struct buf out = {.mem = scratch};
    size_t count;
    size_t got_count;
    const char *wanted = values_of(expected, field, &count);
    const char *found = values_of(got, field, &got_count);
    bool equal = count == got_count;
    for (size_t i = 0; equal && i < count; i++) {
        const void *x = wanted + i * pb_value_size(field->type);
        const void *y = found + i * pb_value_size(field->type);
        if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
            equal = is_text(field) ? slice_eq(text_of(field, x), text_of(field, y))
                                   : number_of(field, x) == number_of(field, y);
            continue;
        }
        const char *inner =
            fields_difference(scratch, *(const void *const *)x, *(const void *const *)y);
        if (inner != NULL) {
            buf_add_str(&out, field->name);
            if (field->label == PROTOBUF_C_LABEL_REPEATED) {
                buf_printf(&out, "[%zu]", i);
            }
            buf_printf(&out, ".%s", inner);
            return buf_cstr(&out);
        }
    }
    if (equal) {
        return NULL;
    }
    buf_printf(&out, "%s is ", field->name);
    add_field(&out, got, field);
    buf_add_str(&out, ", and the model expects ");
    add_field(&out, expected, field);
    return buf_cstr(&out);
}

const char *fields_difference(struct mem *scratch, const void *expected, const void *got)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)expected)->descriptor;
    const char *difference = NULL;
    for (size_t i = 0; difference == NULL && expected != got && i < type->n_fields; i++) {
        difference = field_difference(scratch, &type->fields[i], expected, got);
    }
    return difference;
}

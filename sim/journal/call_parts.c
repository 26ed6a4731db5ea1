#include "journal/call_parts.h"

void message_visit(const ProtobufCMessage *message, struct part_visitor *visitor)
{
    if (message == NULL) {
        return;
    }
    visitor->visit(visitor, message);
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const void *values = (const char *)message + field->offset;
        const void *quantifier = (const char *)message + field->quantifier_offset;
        size_t count = 1;
        if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
            continue;
        }
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            count = *(const size_t *)quantifier;
            values = *(const void *const *)values;
        } else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            count = *(const uint32_t *)quantifier == field->id;
        }
        for (size_t k = 0; k < count; k++) {
            message_visit(((const ProtobufCMessage *const *)values)[k], visitor);
        }
    }
}

bool call_is_refused(const struct call *call)
{
    switch (call->end == CALL_END_ERROR ? call->status : GRPC_OK) {
    case GRPC_INVALID_ARGUMENT:
    case GRPC_NOT_FOUND:
    case GRPC_PERMISSION_DENIED:
    case GRPC_FAILED_PRECONDITION:
    case GRPC_OUT_OF_RANGE:
    case GRPC_UNAUTHENTICATED: return true;
    default: return false;
    }
}

/* `snapshot restore --bump-revision` skips revisions, usually a billion. The checker keeps
 * something for each revision, so it checks a copy of the calls in which each bump is a single
 * revision that changes nothing. Comparisons between revisions have the same results there. */
#include <string.h>

#include "verifier.h"

/* `exact`: the number asks for the state at a revision, which is compacted if it was skipped. */
static int64_t shortened(const struct responses_facts *facts, size_t epoch, int64_t revision,
                         bool exact)
{
    for (; epoch != 0; epoch = facts->epochs[epoch].parent) {
        const struct responses_epoch *e = &facts->epochs[epoch];
        if (e->bump > 0 && revision >= e->kept + e->bump) {
            revision -= e->bump - 1;
        } else if (e->bump > 0 && revision > e->kept) {
            revision = exact ? e->kept : e->kept + 1;
        }
    }
    return revision;
}

static void shorten_message(const struct verifier *a, ProtobufCMessage *message, bool request)
{
    for (unsigned i = 0; message != NULL && i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        void *value = (char *)message + field->offset;
        const void *quantifier = (char *)message + field->quantifier_offset;
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
            *(const uint32_t *)quantifier != field->id) {
            continue;
        }
        if (field->type == PROTOBUF_C_TYPE_MESSAGE && field->label == PROTOBUF_C_LABEL_REPEATED) {
            for (size_t k = 0; k < *(const size_t *)quantifier; k++) {
                shorten_message(a, (*(ProtobufCMessage ***)value)[k], request);
            }
        } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            shorten_message(a, *(ProtobufCMessage **)value, request);
        } else if (field->type == PROTOBUF_C_TYPE_INT64 &&
                   (strstr(field->name, "revision") != NULL || strcmp(field->name, "rev") == 0)) {
            bool exact = request && (strcmp(field->name, "revision") == 0 ||
                                     strcmp(field->name, "start_revision") == 0);
            *(int64_t *)value = shortened(a->facts, a->epoch, *(int64_t *)value, exact);
        }
    }
}

/* Replaces the bytes by those of the shortened message, unless they are malformed. */
static void shorten(struct verifier *a, struct call_log *log, const struct call_bytes **bytes,
                    ProtobufCMessage *message, bool request, bool of_stream)
{
    struct buf packed = {.mem = a->scratch};
    if (message != NULL) {
        shorten_message(a, message, request);
        if (of_stream) {
            call_message_pack(message, &packed);
        } else {
            pb_pack(message, &packed);
        }
        *bytes = call_bytes_keep(log, buf_slice(&packed));
    }
    arena_empty(&a->arena);
}

static const struct call_log *shortened_log(struct verifier *a)
{
    const struct call_log *from = a->log;
    struct call_log *log = mem_alloc(a->mem, sizeof(*log));
    call_log_init(log, a->mem, from->now_ns, from->data);
    log->clients = from->clients;
    log->order = from->order;
    for (size_t i = 0; i < from->calls.count; i++) {
        struct call *call = ARRAY_PUSH(a->mem, log->calls);
        *call = from->calls.items[i];
        shorten(a, log, &call->request, call_request(call, a->scratch), true, false);
        shorten(a, log, &call->answer, call_response(call, a->scratch), false, false);
    }
    for (size_t i = 0; i < from->messages.count; i++) {
        struct call_message *m = ARRAY_PUSH(a->mem, log->messages);
        *m = from->messages.items[i];
        shorten(a, log, &m->bytes, call_message_unpack(from, m, a->scratch), !m->received, true);
    }
    return log;
}

void verifier_shorten_bumps(struct verifier *a)
{
    const struct responses_facts *real = a->facts;
    a->sent = a->log;
    for (size_t i = a->epoch; i != 0; i = real->epochs[i].parent) {
        const struct responses_epoch *e = &real->epochs[i];
        if (e->bump > 0) {
            *ARRAY_PUSH(a->mem, a->bumps) = shortened(real, e->parent, e->kept, false) + 1;
            a->skipped_revisions += e->bump - 1;
        }
    }
    if (a->bumps.count == 0) {
        return;
    }
    a->log = shortened_log(a);
    struct responses_facts *facts = memcpy(mem_alloc(a->mem, sizeof(*facts)), real, sizeof(*facts));
    struct responses_epoch *epochs = mem_zalloc(a->mem, real->epoch_count, sizeof(*epochs));
    for (size_t i = 1; i < real->epoch_count; i++) {
        epochs[i] = real->epochs[i];
        epochs[i].kept = shortened(real, epochs[i].parent, epochs[i].kept, false);
    }
    facts->epochs = epochs;
    a->facts = facts;
}

int64_t verifier_last_bump(const struct verifier *a, int64_t revision)
{
    for (size_t i = 0; i < a->bumps.count; i++) {
        if (a->bumps.items[i] <= revision) {
            return a->bumps.items[i];
        }
    }
    return -1;
}

size_t verifier_request_bytes(const struct verifier *a, const struct exchange *x)
{
    const struct call *call = &a->sent->calls.items[x->call - a->log->calls.items];
    return call_bytes_read(call->request, &(struct buf){.mem = a->scratch}).len;
}

#include "revision_writers.h"

#include "base/hash.h"
#include "journal/call_parts.h"
#include "journal/responder.h"
#include "pb/rpc.pb-c.h"

/* The call that puts a value into a key. */
struct putter {
    uint32_t call; /* CALL_NONE: several calls do */
};

struct reading {
    struct part_visitor visitor;
    const struct journal *journal;
    struct mem *mem;
    struct sightings found;
    struct map putters; /* by the hash of key and value */
    struct map kept;  /* by the hash of the key: the first call that puts it with `ignore_value` */
    struct map known; /* the sightings, by the hash of member, revision and writer */
    uint32_t call;
    int64_t time_ns;
    bool wrote;
};

static uint64_t hash_of(ProtobufCBinaryData key, ProtobufCBinaryData value)
{
    return hash64(value.data, value.len, hash64(key.data, key.len, 0));
}

static void note_put(struct reading *r, const Etcdserverpb__PutRequest *put)
{
    struct map *map = put->ignore_value ? &r->kept : &r->putters;
    uint64_t hash =
        put->ignore_value ? hash64(put->key.data, put->key.len, 0) : hash_of(put->key, put->value);
    struct putter *putter = map_get(map, hash);
    if (putter == NULL) {
        putter = mem_alloc(r->mem, sizeof(*putter));
        putter->call = r->call;
        map_put(map, hash, putter);
    } else if (putter->call != r->call && !put->ignore_value) {
        putter->call = CALL_NONE;
    }
}

static void visit_request(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct reading *r = container_of(visitor, struct reading, visitor);
    struct written *call = &r->found.calls[r->call];
    if (part->descriptor == &etcdserverpb__put_request__descriptor) {
        call->may_write = true;
        note_put(r, (const Etcdserverpb__PutRequest *)part);
    } else if (part->descriptor == &etcdserverpb__delete_range_request__descriptor) {
        call->may_write = true;
        call->may_delete = true;
    } else if (part->descriptor == &etcdserverpb__range_request__descriptor) {
        call->reads = true;
        call->reads_revision |= ((const Etcdserverpb__RangeRequest *)part)->revision != 0;
    }
}

static void add(struct reading *r, revision_t revision, uint32_t writer)
{
    const struct written *call = &r->found.calls[r->call];
    const uint64_t fields[] = {(uint64_t)revision, writer, call->member, call->epoch};
    uint64_t hash = hash64(fields, sizeof(fields), 0);
    const struct sighting seen = {
        revision, r->time_ns, writer, r->call, (uint32_t)call->member, (uint32_t)call->epoch};
    size_t *at = map_get(&r->known, hash);
    if (at == NULL) {
        at = mem_alloc(r->mem, sizeof(*at));
        *at = r->found.list.count;
        map_put(&r->known, hash, at);
        *ARRAY_PUSH(r->mem, r->found.list) = seen;
    } else if (seen.time_ns < r->found.list.items[*at].time_ns) {
        r->found.list.items[*at] = seen;
    }
}

/* A value names its writer, unless another put may have written it again. */
static void note_value(struct reading *r, const Mvccpb__KeyValue *kv)
{
    const struct call *calls = r->journal->calls.calls.items;
    const struct putter *putter = map_get(&r->putters, hash_of(kv->key, kv->value));
    const struct putter *kept = map_get(&r->kept, hash64(kv->key.data, kv->key.len, 0));
    if (putter != NULL && putter->call != CALL_NONE && kv->value.len > 0 &&
        (kept == NULL || kv->version == 1 || calls[kept->call].sent_ns > r->time_ns)) {
        add(r, kv->mod_revision, putter->call);
    }
}

static void note_event(struct reading *r, const Mvccpb__Event *event)
{
    const struct written *call = &r->found.calls[r->call];
    if (event->type == MVCCPB__EVENT__EVENT_TYPE__DELETE && event->kv != NULL) {
        *ARRAY_PUSH(r->mem, r->found.deletions) =
            (struct sighting){event->kv->mod_revision, r->time_ns,           CALL_NONE, r->call,
                              (uint32_t)call->member,  (uint32_t)call->epoch};
    }
}

static void visit_answer(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct reading *r = container_of(visitor, struct reading, visitor);
    if (part->descriptor == &mvccpb__key_value__descriptor) {
        note_value(r, (const Mvccpb__KeyValue *)part);
    } else if (part->descriptor == &mvccpb__event__descriptor) {
        note_event(r, (const Mvccpb__Event *)part);
    } else if (part->descriptor == &etcdserverpb__put_response__descriptor) {
        r->wrote = true;
    } else if (part->descriptor == &etcdserverpb__delete_range_response__descriptor) {
        r->wrote |= ((const Etcdserverpb__DeleteRangeResponse *)part)->deleted > 0;
    }
}

static void read_request(struct reading *r, const struct call *call)
{
    struct written *w = &r->found.calls[r->call];
    bool sent =
        call_is_checked(call) && call->sent_order != CALL_NONE && call->end != CALL_END_UNPROCESSED;
    w->member = sent ? call_responder(r->journal, call) : SIZE_MAX;
    w->at_any_member = sent && w->member == SIZE_MAX && call_went_to_proxy(r->journal, call);
    w->epoch = w->member != SIZE_MAX ? epoch_of_machine(r->journal, w->member, call->sent_ns) : 0;
    if (sent && call->method <= METHOD_TXN && !method_is_range(call->method)) {
        ProtobufCMessage *request = call_request(call, r->mem);
        message_visit(request, &r->visitor);
        pb_free(r->mem, request);
    }
}

static void read_answers(struct reading *r, const struct call *call)
{
    const struct call_log *log = &r->journal->calls;
    /* Every response begins with its header. */
    Etcdserverpb__CompactionResponse *response =
        call->method <= METHOD_TXN ? call_response(call, r->mem) : NULL;
    r->time_ns = call->end_ns;
    r->wrote = false;
    if (response != NULL) {
        message_visit(&response->base, &r->visitor);
        if (r->wrote && response->header != NULL) {
            r->found.calls[r->call].revision = response->header->revision;
            add(r, response->header->revision, r->call);
        }
        pb_free(r->mem, &response->base);
    }
    for (uint32_t i = call->method == METHOD_WATCH ? call->first_message : CALL_NONE;
         i != CALL_NONE; i = log->messages.items[i].next) {
        ProtobufCMessage *message = call_message_unpack(log, &log->messages.items[i], r->mem);
        r->time_ns = log->messages.items[i].at_ns;
        message_visit(message, &r->visitor);
        pb_free(r->mem, message);
    }
}

struct sightings sightings_of(const struct journal *journal, struct mem *mem)
{
    const struct call_log *log = &journal->calls;
    struct reading r = {.visitor = {visit_request}, .journal = journal, .mem = mem};
    r.found.calls = mem_zalloc(mem, log->calls.count + 1, sizeof(r.found.calls[0]));
    map_init(&r.putters, mem);
    map_init(&r.kept, mem);
    map_init(&r.known, mem);
    for (r.call = 0; r.call < log->calls.count; r.call++) {
        read_request(&r, &log->calls.items[r.call]);
    }
    r.visitor.visit = visit_answer;
    for (r.call = 0; r.call < log->calls.count; r.call++) {
        if (r.found.calls[r.call].member != SIZE_MAX) {
            read_answers(&r, &log->calls.items[r.call]);
        }
    }
    return r.found;
}

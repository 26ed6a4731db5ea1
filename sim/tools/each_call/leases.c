/* Finds the lease that an instance is using at each of its calls: the one that the call names, or
 * else the one that the instance has been granted or has renewed last. */
#include "base/macros.h"
#include "impl.h"
#include "journal/call_parts.h"

/* Returns 0 if the message has no such field, or is NULL. */
static int64_t int64_field(const ProtobufCMessage *message, const char *name)
{
    int64_t value = 0;
    for (unsigned i = 0; message != NULL && i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (field->type == PROTOBUF_C_TYPE_INT64 && strcmp(field->name, name) == 0 &&
            (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
            memcpy(&value, (const char *)message + field->offset, sizeof(value));
        }
    }
    return value;
}

struct named_lease {
    struct part_visitor visitor;
    int64_t id;
};

static void visit_lease(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct named_lease *named = container_of(visitor, struct named_lease, visitor);
    named->id = named->id != 0 ? named->id : int64_field(part, "lease");
    named->id = named->id != 0 ? named->id : int64_field(part, "ID");
}

static bool begins_ttl(const struct app_request *r)
{
    return r->method == METHOD_LEASE_GRANT || r->method == METHOD_LEASE_KEEP_ALIVE;
}

/* Returns the next request or response of a stream; NULL: there is none. `last` is the index of the
 * previous one plus 1, or 0. */
static void *next_message(const struct journal *journal, const struct call *call, bool is_response,
                          uint32_t *last)
{
    const struct call_log *log = &journal->calls;
    for (uint32_t i = *last == 0 ? call->first_message : log->messages.items[*last - 1].next;
         i != CALL_NONE; i = log->messages.items[i].next) {
        *last = i + 1;
        if (log->messages.items[i].received == is_response) {
            return call_message_unpack(log, &log->messages.items[i], journal->mem);
        }
    }
    return NULL;
}

struct stream_position {
    uint32_t request;
    uint32_t response;
};

static struct request_lease read_lease(const struct journal *journal, const struct app_request *r,
                                       struct stream_position *at)
{
    const struct call *call = &journal->calls.calls.items[r->call];
    const bool is_stream = call->first_message != CALL_NONE;
    struct named_lease named = {.visitor = {visit_lease}};
    ProtobufCMessage *request = is_stream ? next_message(journal, call, false, &at->request)
                                          : call_request(call, journal->mem);
    message_visit(request, &named.visitor);
    pb_free(journal->mem, request);
    if (!begins_ttl(r)) {
        return (struct request_lease){.id = named.id};
    }
    ProtobufCMessage *response = is_stream ? next_message(journal, call, true, &at->response)
                                           : call_response(call, journal->mem);
    const int64_t ttl_s = r->result == APP_SERVED ? int64_field(response, "TTL") : 0;
    struct request_lease lease = {.id = ttl_s > 0 ? int64_field(response, "ID") : named.id};
    lease.ttl_ns = ttl_s > 0 && ttl_s <= TTL_MAX_NS / SEC_NS ? ttl_s * SEC_NS : 0;
    pb_free(journal->mem, response);
    return lease;
}

const struct request_lease *request_leases_read(const struct journal *journal,
                                                const struct app_requests *all)
{
    struct mem *mem = journal->mem;
    struct request_lease *leases = mem_zalloc(mem, all->list.count + 1, sizeof(leases[0]));
    struct stream_position *positions =
        mem_zalloc(mem, journal->calls.calls.count + 1, sizeof(positions[0]));
    for (size_t i = 0; i < all->list.count; i++) {
        const struct app_request *r = &all->list.items[i];
        if (r->call != CALL_NONE && r->method != APP_CONNECT && r->method != METHOD_WATCH) {
            leases[i] = read_lease(journal, r, &positions[r->call]);
        }
    }
    mem_free(mem, positions);
    return leases;
}

/* Returns the index of the last grant or renewal that has ended before this request, of a lease
 * that was not revoked since; SIZE_MAX: there is none. With `id` 0, it may be of any lease. */
static size_t last_refresh(const struct app_requests *all, const struct request_lease *leases,
                           size_t request, int64_t id, struct mem *mem)
{
    struct map revoked;
    size_t found = SIZE_MAX;
    map_init(&revoked, mem);
    for (size_t i = request; i-- > 0 && found == SIZE_MAX;) {
        struct app_request *r = &all->list.items[i];
        if (r->result != APP_SERVED || r->end_ns > all->list.items[request].sent_ns ||
            (id != 0 && leases[i].id != id)) {
            continue;
        }
        if (r->method == METHOD_LEASE_REVOKE) {
            (void)map_put(&revoked, (uint64_t)leases[i].id, r);
        } else if (leases[i].ttl_ns > 0 && map_get(&revoked, (uint64_t)leases[i].id) == NULL) {
            found = i;
        }
    }
    map_fini(&revoked);
    return found;
}

struct lease_in_use lease_in_use_at(const struct app_requests *all,
                                    const struct request_lease *leases, size_t request,
                                    struct mem *mem)
{
    struct lease_in_use lease = {.ttl_ns = leases[request].ttl_ns};
    size_t last = last_refresh(all, leases, request, leases[request].id, mem);
    last = last != SIZE_MAX ? last : last_refresh(all, leases, request, 0, mem);
    if (last != SIZE_MAX) {
        const int64_t expires_ns = all->list.items[last].sent_ns + leases[last].ttl_ns;
        lease.left_ns = MAX(0, expires_ns - all->list.items[request].sent_ns);
        lease.ttl_ns = lease.ttl_ns > 0 ? lease.ttl_ns : leases[last].ttl_ns;
    }
    return lease;
}

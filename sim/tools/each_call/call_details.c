/* Reads what the list of an instance's requests does not say: the content of a Txn, the events of a
 * watch, and how long the client waits. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/app_keys.h"
#include "journal/call_keys.h"
#include "journal/key_pattern.h"
#include "pb/rpc.pb-c.h"

#define WORD_BYTES_MAX 256

/* Returns NULL if the call of the request was not recorded. */
static const struct call *call_of(const struct journal *journal, const struct app_request *request)
{
    return request->call != CALL_NONE ? &journal->calls.calls.items[request->call] : NULL;
}

/* Keys and transactions -------------------------------------------------------------------------*/

/* A Txn is named by its first write, so that taking a lock differs from releasing it. */
static void read_txn(const struct call *call, struct call_shape *shape, struct mem *mem)
{
    Etcdserverpb__TxnRequest *request = call_request(call, mem);
    Etcdserverpb__TxnResponse *response = call_response(call, mem);
    struct buf key = {.mem = mem};
    shape->operation = txn_operation((const void *)request, &key);
    shape->keys = key.len > 0 ? buf_cstr(&key) : shape->keys;
    shape->has_succeeded &= response == NULL || response->succeeded;
    pb_free(mem, (void *)request);
    pb_free(mem, (void *)response);
}

static bool was_canceled_at_once(const struct app_requests *all, size_t request)
{
    ARRAY_EACH (loss, all->losses) {
        if (loss->kind == APP_WATCH_CANCELED && loss->request == request &&
            loss->time_ns < all->list.items[request].end_ns + SEC_NS) {
            return true;
        }
    }
    return false;
}

struct call_shape call_shape_of(const struct journal *journal, const struct app_requests *all,
                                size_t request, struct mem *mem)
{
    const struct app_request *r = &all->list.items[request];
    struct call_shape shape = {.keys = r->keys, .has_succeeded = r->result == APP_SERVED};
    if (r->method == METHOD_TXN && call_of(journal, r) != NULL) {
        read_txn(call_of(journal, r), &shape, mem);
    }
    struct slice keys = slice_str(shape.keys);
    if (keys.len > 0) {
        shape.key = key_pattern(slice_cut(&keys, '\n'), mem);
    }
    if (r->method == METHOD_WATCH && shape.has_succeeded) {
        shape.has_succeeded = !was_canceled_at_once(all, request);
    }
    return shape;
}

/* Watches ---------------------------------------------------------------------------------------*/

/* A stream creates its watches in the order of their requests. */
struct watch_events watch_events_of(const struct journal *journal, const struct app_requests *all,
                                    size_t request, int64_t from_ns)
{
    const struct call_log *log = &journal->calls;
    const struct app_request *r = &all->list.items[request];
    const struct call *call = call_of(journal, r);
    struct watch_events events = {.end_ns = INT64_MAX};
    size_t creations = 1; /* that are still to come, up to its own */
    int64_t id = 0;
    for (size_t i = 0; i < request; i++) {
        creations += all->list.items[i].call == r->call;
    }
    ARRAY_EACH (watch, all->watches) {
        events.end_ns = watch->request == request ? watch->to_ns : events.end_ns;
    }
    for (uint32_t i = call != NULL ? call->first_message : CALL_NONE;
         i != CALL_NONE && events.count < 2; i = log->messages.items[i].next) {
        const struct call_message *message = &log->messages.items[i];
        Etcdserverpb__WatchResponse *response =
            message->received ? call_message_unpack(log, message, journal->mem) : NULL;
        if (response != NULL && response->created && creations > 0) {
            creations--;
            id = response->watch_id;
        }
        if (response != NULL && creations == 0 && response->watch_id == id &&
            response->n_events > 0 && message->at_ns >= from_ns &&
            message->at_ns < journal->end_ns) {
            events.count++;
            events.last_ns = message->at_ns;
        }
        pb_free(journal->mem, (void *)response);
    }
    return events;
}

static const struct watched_range *range_of(const struct app_requests *all, size_t request)
{
    for (size_t i = 0; all->keys != NULL && i < all->keys->ranges.count; i++) {
        const struct watched_range *range = all->keys->ranges.items[i];
        for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
            if (all->watches.items[watch->index].request == request) {
                return range;
            }
        }
    }
    return NULL;
}

/* True if the key can be a word of a command as it is. */
static bool is_plain(struct slice key, struct mem *mem)
{
    struct buf text = {.mem = mem};
    call_key_write(&text, key);
    const bool is_word = key.len > 0 && key.len <= WORD_BYTES_MAX && key.ptr[0] != '-' &&
                         strpbrk(key_text(buf_cstr(&text), mem), " \"'\\$") == NULL;
    buf_fini(&text);
    return is_word;
}

const char *watch_unleased_key(const struct journal *journal, const struct app_requests *all,
                               size_t request, struct mem *mem)
{
    const struct watched_range *range = range_of(all, request);
    const struct call_log *log = &journal->calls;
    const char *found = NULL;
    for (size_t i = 0; range != NULL && found == NULL && i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        Etcdserverpb__RangeResponse *read =
            method_is_range(call->method) && !call_is_own(call) ? call_response(call, mem) : NULL;
        for (size_t k = 0; read != NULL && k < read->n_kvs && found == NULL; k++) {
            const struct slice key = pb_slice(read->kvs[k]->key);
            if (read->kvs[k]->lease == 0 && key_span_has(range->span, key) && is_plain(key, mem)) {
                found = text_copy_slice(mem, key);
            }
        }
        pb_free(mem, (void *)read);
    }
    return found;
}

/* Patience --------------------------------------------------------------------------------------*/

void patience_measure(struct call_table *table, const struct journal *journal, int64_t from_ns,
                      int64_t to_ns)
{
    for (size_t i = 0; i < journal->s->instance_count; i++) {
        struct patience *patience = &table->patience[journal->s->instances[i].app];
        int64_t *of_method_ns = patience->of_method_ns;
        ARRAY_EACH (r, journal->instances[i].requests.list) {
            if (r->sent_ns < from_ns || r->sent_ns >= to_ns) {
                continue;
            }
            if (r->end_ns >= to_ns && of_method_ns[r->method] == 0) {
                of_method_ns[r->method] = INT64_MAX;
            } else if (r->end_ns < to_ns && r->result == APP_FAILED) {
                const int64_t earlier_ns = of_method_ns[r->method] % INT64_MAX;
                of_method_ns[r->method] = MAX(earlier_ns, r->end_ns - r->sent_ns);
                patience->longest_ns = MAX(patience->longest_ns, r->end_ns - r->sent_ns);
            }
        }
    }
}

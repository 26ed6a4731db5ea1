/* Listens to the calls of an application, and sums them up in its `struct app_usage`. */
#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "timeline/instances.h"

#define ERROR_BYTES     160
#define FAILED_KEYS_MAX 4096 /* further ones are not remembered */
/* A client that closes a watch this soon after a response has got what it has waited for. */
#define DELIBERATE_NS (20 * MS_NS)
/* After so many events, a new watch only counts as a success once it gets one too. */
#define BUSY_EVENTS 5
/* Deletions are periodic work, and no cleanup, once so many have each followed a pause. */
#define PERIODIC_DELETIONS 3
#define PAUSE_NS           (200 * MS_NS)
#define SIGNAL_CODE_MIN    128 /* a shell exits with this plus the signal that ended its command */

struct open_call {
    enum call_method method;
    enum app_use kind;
    bool is_health_check; /* it reads the key that `etcdctl endpoint health` reads */
    bool reads_range;
    bool only_creates;   /* it is a Txn whose comparisons all require an absent key */
    uint64_t key;        /* the hash of that of a Put */
    int64_t response_ns; /* of the last message of its stream; 0: none */
};

struct usage_listener {
    struct observer observer;
    struct app_process *process;
    struct app_usage *usage;
    struct observer *log;   /* gets each call too; may be NULL */
    struct map calls;       /* struct open_call, by client_event.call */
    struct map failed_keys; /* of Puts, by their hash */
    size_t waits;           /* open calls for which is_wait is true */
    int64_t waits_since_ns;
    int64_t deleted_ns;      /* when the last request has succeeded, if it was a deletion; else 0 */
    size_t paused_deletions; /* since the last other request */
    bool has_sent_write;
    /* Of the process that runs. 0: none. */
    int64_t sent_ns;
    uint64_t events;
    int64_t served_ns[APP_USE_KINDS];
    int64_t failed_ns[APP_USE_KINDS]; /* the last failure, if no success has followed */
};

static struct journal *journal_of(const struct usage_listener *l)
{
    return l->process->timeline->journal;
}

/* True if a fault was in force since this time, or so shortly before it that a client may still be
 * retrying. */
static bool had_fault_since(const struct journal *journal, int64_t since_ns)
{
    int64_t healed_ns = journal->phase == RUN_TIMELINE ? journal_now(journal) : journal->end_ns;
    ARRAY_EACH (fault, journal->faults) {
        int64_t open_ns = fault->once ? fault->from_ns : healed_ns;
        int64_t to_ns = fault->to_ns != NEVER_NS ? fault->to_ns : open_ns;
        if (fault_harms(fault) && since_ns <= to_ns + INSTANCE_RETRY_NS) {
            return true;
        }
    }
    return false;
}

/* Requests --------------------------------------------------------------------------------------*/

static bool is_wait(enum call_method method)
{
    return method == METHOD_WATCH || method == METHOD_OBSERVE || method == METHOD_LOCK ||
           method == METHOD_CAMPAIGN;
}

/* What the parts of a request or response are. */
struct parts {
    struct part_visitor visitor;
    const struct map *failed_keys; /* may be NULL */
    bool writes;
    bool has_key;
    bool names_health;
    bool has_range;
    bool compares_content; /* some comparison is no test for an absent key */
    bool names_failed_key; /* or reads a range, which may have one */
    uint64_t key;          /* the hash of the last one that is named */
};

static void note_key(struct parts *parts, ProtobufCBinaryData key, bool is_range)
{
    parts->key = hash64(key.data, key.len, 0);
    parts->names_failed_key |= parts->failed_keys != NULL && parts->failed_keys->count > 0 &&
                               (is_range || map_get(parts->failed_keys, parts->key) != NULL);
}

static bool requires_absence(const Etcdserverpb__Compare *compare)
{
    if (compare->result != ETCDSERVERPB__COMPARE__COMPARE_RESULT__EQUAL) {
        return false;
    }
    switch (compare->target) {
    case ETCDSERVERPB__COMPARE__COMPARE_TARGET__VERSION: return compare->version == 0;
    case ETCDSERVERPB__COMPARE__COMPARE_TARGET__CREATE: return compare->create_revision == 0;
    default: return false; /* a swap of revision 0 may come from a wrong variable */
    }
}

static void visit(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct parts *parts = container_of(visitor, struct parts, visitor);
    const ProtobufCMessageDescriptor *type = part->descriptor;
    parts->writes |= type == &etcdserverpb__put_request__descriptor ||
                     type == &etcdserverpb__put_response__descriptor ||
                     type == &etcdserverpb__delete_range_request__descriptor ||
                     type == &etcdserverpb__delete_range_response__descriptor;
    if (type == &etcdserverpb__range_response__descriptor) {
        parts->has_key |= ((const Etcdserverpb__RangeResponse *)part)->count > 0;
    } else if (type == &etcdserverpb__range_request__descriptor) {
        const Etcdserverpb__RangeRequest *range = (const void *)part;
        parts->names_health = slice_eq_str(pb_slice(range->key), "health");
        parts->has_range |= range->range_end.len > 0;
        note_key(parts, range->key, range->range_end.len > 0);
    } else if (type == &etcdserverpb__compare__descriptor) {
        parts->compares_content |= !requires_absence((const Etcdserverpb__Compare *)part);
    } else if (type == &etcdserverpb__put_request__descriptor) {
        note_key(parts, ((const Etcdserverpb__PutRequest *)part)->key, false);
    }
}

static struct parts parts_of(const ProtobufCMessage *response)
{
    struct parts parts = {.visitor.visit = visit};
    message_visit(response, &parts.visitor);
    return parts;
}

/* Returns NULL if the bytes are malformed. */
static ProtobufCMessage *unpack(struct mem *mem, const ProtobufCMessageDescriptor *type,
                                struct slice bytes)
{
    ProtobufCMessage *message = NULL;
    return pb_unpack(mem, type, bytes, &pb_limits_response, &message) == 0 ? message : NULL;
}

static void classify(struct usage_listener *l, struct open_call *call, struct slice bytes)
{
    struct mem *mem = journal_of(l)->mem;
    switch (call->method) {
    case METHOD_RANGE:
    case METHOD_PUT:
    case METHOD_TXN: {
        ProtobufCMessage *request = unpack(mem, call_methods[call->method]->request, bytes);
        struct parts parts = {.visitor.visit = visit, .failed_keys = &l->failed_keys};
        message_visit(request, &parts.visitor);
        l->usage->has_followed_up |= parts.names_failed_key;
        call->key = parts.key;
        call->kind = parts.writes || call->method == METHOD_PUT ? APP_USE_WRITE : APP_USE_READ;
        call->is_health_check = parts.names_health;
        call->reads_range = parts.has_range;
        call->only_creates = !parts.compares_content;
        pb_free(mem, request);
        break;
    }
    case METHOD_DELETE_RANGE:
    case METHOD_LOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM: call->kind = APP_USE_WRITE; break;
    case METHOD_WATCH: call->kind = APP_USE_WATCH; break;
    case METHOD_LEASE_GRANT:
    case METHOD_LEASE_KEEP_ALIVE: call->kind = APP_USE_LEASE; break;
    default: call->kind = APP_USE_NONE;
    }
}

static void note_work(struct usage_listener *l, enum call_method method)
{
    int64_t now_ns = journal_now(journal_of(l));
    bool deletes = method == METHOD_DELETE_RANGE || method == METHOD_LEASE_REVOKE;
    if (!deletes) {
        l->paused_deletions = 0;
    } else if (l->deleted_ns != 0 && now_ns >= l->deleted_ns + PAUSE_NS) {
        l->paused_deletions++;
    }
    l->deleted_ns = 0;
    if (deletes && l->paused_deletions < PERIODIC_DELETIONS) {
        l->usage->cleanup_ns = now_ns;
    } else {
        l->usage->work_ns = now_ns;
    }
}

static void begin_call(struct usage_listener *l, const struct client_event *event)
{
    struct journal *journal = journal_of(l);
    int64_t now_ns = journal_now(journal);
    struct open_call *call = mem_zalloc(journal->mem, 1, sizeof(*call));
    while (call->method + 1 < METHOD_COUNT && call_methods[call->method] != event->method) {
        call->method++;
    }
    classify(l, call, event->bytes);
    mem_free(journal->mem, map_put(&l->calls, (uintptr_t)event->call, call));
    l->usage->has_called = true;
    l->has_sent_write |= call->kind == APP_USE_WRITE;
    note_work(l, call->method);
    if (is_wait(call->method) && l->waits++ == 0) {
        l->waits_since_ns = now_ns;
    }
    if ((call->method == METHOD_PUT || call->method == METHOD_TXN) && call->kind == APP_USE_WRITE &&
        l->process->view->state == INSTANCE_LEADING) {
        l->usage->leader_wrote_ns = now_ns;
    }
}

/* Responses -------------------------------------------------------------------------------------*/

static void note_success(struct usage_listener *l, enum app_use kind)
{
    struct kind_usage *usage = &l->usage->kinds[kind];
    int64_t now_ns = journal_now(journal_of(l));
    if (l->served_ns[kind] != 0 && kind != APP_USE_WATCH) {
        usage->longest_gap_ns = MAX(usage->longest_gap_ns, now_ns - l->served_ns[kind]);
    }
    usage->has_resumed |= l->failed_ns[kind] != 0;
    usage->served_ns = l->served_ns[kind] = now_ns;
    l->failed_ns[kind] = 0;
    l->usage->has_lost_write &= kind != APP_USE_READ && kind != APP_USE_WRITE;
}

static void note_refusal(struct usage_listener *l, const struct open_call *call, struct slice error)
{
    struct method_usage *method = &l->usage->methods[call->method];
    if (call->kind != APP_USE_NONE && method->refused++ == 0) {
        struct buf text = {.mem = journal_of(l)->mem};
        text_printable(&text, slice_of(error.ptr, MIN(error.len, ERROR_BYTES)));
        method->error = buf_cstr(&text);
    }
}

/* A read of one key in a cluster without data is a health check, whatever the key's name. The
 * settle phase writes a key that no application looks for. */
static bool looks_for_data(const struct usage_listener *l, const struct open_call *call,
                           const Etcdserverpb__RangeResponse *range)
{
    bool has_data = l->has_sent_write || (journal_of(l)->phase == RUN_TIMELINE &&
                                          range->header != NULL && range->header->revision > 1);
    return !call->is_health_check && (call->reads_range || has_data);
}

/* Returns why the response is a refusal, although its status is OK; NULL: it is none. */
static const char *read_response(const struct usage_listener *l, const struct open_call *call,
                                 const ProtobufCMessage *response)
{
    struct app_usage *usage = l->usage;
    const Etcdserverpb__WatchResponse *watch = (const void *)response;
    const Etcdserverpb__TxnResponse *txn = (const void *)response;
    switch (call->method) {
    case METHOD_RANGE: {
        const Etcdserverpb__RangeResponse *range = (const void *)response;
        usage->has_found |= range->count > 0;
        usage->has_followed_up |= range->count > 0 && usage->has_failed_put;
        usage->has_missed |= looks_for_data(l, call, range);
        return NULL;
    }
    case METHOD_TXN:
        usage->has_found |=
            parts_of(response).has_key || (txn->succeeded && call->kind == APP_USE_WRITE);
        usage->has_missed |= call->kind == APP_USE_READ;
        return NULL;
    case METHOD_WATCH:
        usage->has_found |= watch->n_events > 0;
        usage->has_missed |= watch->created;
        return watch->created && watch->canceled ? "the watch was canceled at once" : NULL;
    case METHOD_LEASE_GRANT:
        usage->longest_ttl_s =
            MAX(usage->longest_ttl_s, ((const Etcdserverpb__LeaseGrantResponse *)response)->ttl);
        return NULL;
    case METHOD_LEASE_KEEP_ALIVE:
        return ((const Etcdserverpb__LeaseKeepAliveResponse *)response)->ttl <= 0
                   ? "the lease does not exist"
                   : NULL;
    default: return NULL;
    }
}

static void take_response(struct usage_listener *l, struct open_call *call, struct slice bytes)
{
    struct journal *journal = journal_of(l);
    struct method_usage *method = &l->usage->methods[call->method];
    l->usage->was_served = true;
    call->response_ns = journal_now(journal);
    if (call->method == METHOD_DELETE_RANGE || call->method == METHOD_LEASE_REVOKE) {
        l->deleted_ns = call->response_ns;
    }
    if (call->kind == APP_USE_NONE) {
        method->served++;
        return;
    }
    ProtobufCMessage *response = unpack(journal->mem, call_methods[call->method]->response, bytes);
    const char *refusal = response != NULL ? read_response(l, call, response) : NULL;
    l->usage->has_found |= response == NULL; /* it is too large to read */
    if (refusal != NULL) {
        note_refusal(l, call, slice_str(refusal));
    } else if (call->method == METHOD_WATCH && response != NULL) {
        bool has_events = ((const Etcdserverpb__WatchResponse *)response)->n_events > 0;
        method->served++;
        l->events += has_events;
        if (has_events || l->events < BUSY_EVENTS) {
            note_success(l, APP_USE_WATCH);
        }
    } else {
        bool is_mismatch = call->method == METHOD_TXN && call->kind == APP_USE_WRITE &&
                           !call->only_creates && response != NULL && !parts_of(response).writes &&
                           !((const Etcdserverpb__TxnResponse *)response)->succeeded;
        *(is_mismatch ? &method->mismatched : &method->served) += 1;
        note_success(l, call->kind);
    }
    if (call->method == METHOD_TXN && call->kind == APP_USE_WRITE &&
        l->failed_ns[APP_USE_READ] != 0) {
        note_success(l, APP_USE_READ); /* it compares, and so replaces a read */
    }
    pb_free(journal->mem, response);
}

/* The JSON API has the status in the body of its error. */
static bool is_rejection(const struct client_event *event)
{
    struct call call = {.end = CALL_END_ERROR, .status = (uint8_t)event->status};
    ptrdiff_t at = event->status == GRPC_UNKNOWN ? text_find(event->bytes, "code\":") : -1;
    if (at >= 0) {
        struct slice rest = text_trim(slice_from(event->bytes, (size_t)at + strlen("code\":")));
        call.status = 0;
        for (size_t i = 0; i < MIN(rest.len, 2) && rest.ptr[i] >= '0' && rest.ptr[i] <= '9'; i++) {
            call.status = (uint8_t)(call.status * 10 + rest.ptr[i] - '0');
        }
    }
    return event->kind == CLIENT_FINISHED && call_is_refused(&call);
}

static bool could_have_served(const struct journal *journal, struct slice error)
{
    const struct oracle_sample *sample = journal_sample_at(journal, journal_now(journal));
    return sample != NULL && sample->answer.writes == ORACLE_SOUND &&
           !had_fault_since(journal, journal_now(journal)) &&
           text_find(error, "space exceeded") < 0 && text_find(error, "corrupt cluster") < 0;
}

static void take_error(struct usage_listener *l, const struct open_call *call,
                       const struct client_event *event)
{
    struct journal *journal = journal_of(l);
    bool is_abandoned = event->kind == CLIENT_ABANDONED;
    if (is_rejection(event)) {
        note_refusal(l, call, event->bytes);
    } else if (could_have_served(journal, event->bytes)) {
        if (call->response_ns == 0 && !(is_abandoned && is_wait(call->method))) {
            note_refusal(l, call, event->bytes);
        }
    } else if (call->method == METHOD_WATCH) {
        if (!is_abandoned || journal_now(journal) > call->response_ns + DELIBERATE_NS) {
            l->failed_ns[APP_USE_WATCH] = journal_now(journal);
        }
    } else if (!is_wait(call->method)) {
        l->failed_ns[call->kind] = journal_now(journal);
        if (call->method == METHOD_PUT && l->failed_keys.count < FAILED_KEYS_MAX) {
            l->usage->has_failed_put = true;
            map_put(&l->failed_keys, call->key, l);
        }
        l->usage->has_lost_write |=
            call->kind == APP_USE_WRITE && call->method != METHOD_DELETE_RANGE;
    }
}

static void note_waiting(struct usage_listener *l)
{
    l->usage->waited_ns = journal_now(journal_of(l));
    l->process->view->met_fault |= had_fault_since(journal_of(l), l->waits_since_ns);
}

static void end_call(struct usage_listener *l, struct open_call *call,
                     const struct client_event *event)
{
    bool is_stream = call->method == METHOD_WATCH || call->method == METHOD_LEASE_KEEP_ALIVE;
    bool is_ok = event->kind == CLIENT_FINISHED && event->status == GRPC_OK;
    /* A response of the JSON API that is too large to convert comes as an error. */
    bool is_unconverted = slice_starts_with(event->bytes, "{\"header\"") ||
                          slice_starts_with(event->bytes, "{\"result\"");
    if ((is_ok && !is_stream) || is_unconverted) {
        take_response(l, call, event->bytes);
    } else if (!is_ok) {
        take_error(l, call, event);
    }
    if (is_wait(call->method)) {
        note_waiting(l);
        l->waits--;
    }
    mem_free(journal_of(l)->mem, map_remove(&l->calls, (uintptr_t)event->call));
}

static void note_page(struct usage_listener *l, struct slice path)
{
    static const char *const about_health[] = {"/health", "/livez", "/readyz", "/metrics"};
    l->usage->is_encrypted |= path.len == 0;
    l->usage->was_served = true;
    l->usage->work_ns = journal_now(journal_of(l));
    for (size_t i = 0; i < COUNT(about_health); i++) {
        l->usage->has_called |= slice_starts_with(path, about_health[i]);
    }
}

static void on_call(struct observer *observer, const struct client_event *event)
{
    struct usage_listener *l = container_of(observer, struct usage_listener, observer);
    struct open_call *call = map_get(&l->calls, (uintptr_t)event->call);
    if (l->log != NULL && event->kind != CLIENT_NOTE) {
        l->log->call(l->log, event);
    }
    if (journal_of(l)->phase == RUN_OVER) {
        return;
    }
    if (event->kind == CLIENT_NOTE) {
        note_page(l, event->bytes);
    } else if (event->kind == CLIENT_QUEUED) {
        begin_call(l, event);
    } else if (call != NULL && event->kind == CLIENT_MESSAGE_IN) {
        take_response(l, call, event->bytes);
    } else if (call != NULL &&
               (event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED)) {
        end_call(l, call, event);
    }
}

/* Processes -------------------------------------------------------------------------------------*/

struct observer *app_usage_begin(struct app_process *process)
{
    struct journal *journal = process->timeline->journal;
    if (process->listener == NULL) {
        process->listener = mem_alloc(journal->mem, sizeof(*process->listener));
        *process->listener = (struct usage_listener){
            .observer.call = on_call, .process = process, .usage = &process->view->usage};
        map_init(&process->listener->calls, journal->mem);
        map_init(&process->listener->failed_keys, journal->mem);
    }
    struct usage_listener *l = process->listener;
    memset(l->served_ns, 0, sizeof(l->served_ns));
    /* An exit with an error is one way to handle a failure, so the next process may resume. */
    const struct task *task = process->task;
    if (task->state != TASK_EXITED || task->exit_code <= 0 || task->exit_code >= SIGNAL_CODE_MIN) {
        memset(l->failed_ns, 0, sizeof(l->failed_ns));
    }
    l->sent_ns = 0;
    l->events = 0;
    if (process->observer != NULL || (journal->system->lacks & NEEDS_ETCD_API) != 0) {
        return NULL;
    }
    if (journal->record != NULL) {
        l->log =
            &call_log_client(&journal->instance_calls, process->view->name, SOURCE_TOOL)->observer;
    }
    return &l->observer;
}

void app_usage_note_bytes(struct app_process *process)
{
    struct usage_listener *l = process->listener;
    int64_t now_ns = journal_now(journal_of(l));
    process->view->met_fault = process->view->met_fault || had_fault_since(journal_of(l), now_ns);
    if (l->sent_ns != 0) {
        l->usage->longest_gap_ns = MAX(l->usage->longest_gap_ns, now_ns - l->sent_ns);
    }
    l->sent_ns = now_ns;
    if (l->usage->is_encrypted && process->view->state == INSTANCE_LEADING) {
        l->usage->leader_wrote_ns = now_ns;
    }
}

void app_usage_end(struct app_process *process)
{
    struct usage_listener *l = process->listener;
    if (l == NULL) {
        return;
    }
    int64_t now_ns = journal_now(journal_of(l));
    if (l->waits > 0) {
        note_waiting(l);
    }
    for (size_t kind = 0; kind < APP_USE_KINDS; kind++) {
        struct kind_usage *usage = &l->usage->kinds[kind];
        int64_t failed_ns = l->failed_ns[kind];
        if (failed_ns != 0 && l->served_ns[kind] != 0 &&
            now_ns - failed_ns > usage->stuck_to_ns - usage->stuck_from_ns) {
            usage->stuck_from_ns = failed_ns;
            usage->stuck_to_ns = now_ns;
            usage->was_idle =
                MAX(l->served_ns[APP_USE_READ], l->served_ns[APP_USE_WRITE]) < failed_ns;
        }
        l->served_ns[kind] = 0;
    }
}

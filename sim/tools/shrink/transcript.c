/* Writes down the calls that the clients of `load` have made in a run, as items of `calls`.
 *
 * What a random client sends depends on all that it has seen, so removing one of its requests
 * changes the later ones. Calls that are written down stay as they are. Leases get small IDs, which
 * their grants ask for, and members are named, so that the calls mean the same with other seeds. */
#include <stdlib.h>

#include "base/duration.h"
#include "base/text.h"
#include "fields.h"
#include "impl.h"
#include "journal/call_fields.h"
#include "journal/journal.h"
#include "load/script.h"
#include "pb/rpc.pb-c.h"
#include "runner/moments.h"

#define LOAD_WINDOW 65535 /* of the clients of `load` */

/* A call with all its attempts. */
struct request {
    const struct call *last;
    const struct call *sent; /* the last attempt that was sent; NULL: none */
    uint32_t first;          /* index of the first attempt */
    bool logs_in;            /* a client has sent it to get its token */
    uint64_t stream;         /* its number in the list */
};

struct event {
    struct call_item item;
    size_t order;
    struct request *request;
    bool opens;
};

struct transcript {
    const struct journal *journal;
    struct mem *mem;
    struct request *requests; /* by the index of the first attempt */
    ARRAY(struct event) events;
    struct map leases; /* by the ID in the run: the new one, as an int64_t */
};

static void join_attempts(struct transcript *t)
{
    const struct call_log *log = &t->journal->calls;
    t->requests = mem_zalloc(t->mem, log->calls.count + 1, sizeof(t->requests[0]));
    for (uint32_t i = 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        t->requests[i].first = call->previous == CALL_NONE ? i : t->requests[call->previous].first;
        struct request *r = &t->requests[t->requests[i].first];
        r->last = call;
        r->sent = call->sent_order != CALL_NONE ? call : r->sent;
    }
    for (size_t i = 0; i < log->calls.count; i++) {
        const struct call_route *route = log->calls.items[i].route;
        if (route->login != CALL_NONE) {
            t->requests[t->requests[route->login].first].logs_in = true;
        }
    }
}

/* True if the client belongs to a group of `load` that sends requests. */
static bool is_replaced(const struct scenario *s, const struct call_client *client)
{
    for (size_t i = 0; i < s->load_count && client->source == SOURCE_LOAD; i++) {
        size_t len = strlen(s->loads[i].name);
        if (strncmp(client->name, s->loads[i].name, len) == 0 && client->name[len] == '.') {
            return s->loads[i].hold == HOLD_NOTHING;
        }
    }
    return false;
}

static const char *text_of(struct mem *mem, ProtobufCMessage *message)
{
    struct buf out = {.mem = mem};
    call_fields(message, &out);
    pb_free(mem, message);
    return buf_cstr(&out);
}

static const char *user_of(struct transcript *t, const struct call_route *route)
{
    Etcdserverpb__AuthenticateRequest *login =
        call_request(&t->journal->calls.calls.items[route->login], t->mem);
    return text_printf(t->mem, "%s:%s", login->name, login->password);
}

static struct event *add_event(struct transcript *t, struct request *r, struct call_item item,
                               int64_t at_ns, const char *fields)
{
    item.fields = fields;
    item.seen.sent_ns = journal_time(t->journal, at_ns);
    item.seen.end_ns = item.streams ? item.seen.sent_ns : item.seen.end_ns;
    struct event event = {.item = item, .order = t->events.count, .request = r};
    *ARRAY_PUSH(t->mem, t->events) = event;
    return &t->events.items[event.order];
}

/* Adds what the client has done to a stream after its first request. */
static void add_stream(struct transcript *t, struct request *r, struct call_item item)
{
    const struct call_log *log = &t->journal->calls;
    const struct call *call = r->sent;
    struct call_item control = {.method = item.method, .streams = true};
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *message = &log->messages.items[i];
        if (!message->received) {
            add_event(t, r, item, message->at_ns,
                      text_of(t->mem, call_message_unpack(log, message, t->mem)));
        }
    }
    if (call->resumed_ns != 0) {
        add_event(t, r, control, call->paused_ns, script_controls[SCRIPT_STALL]);
    }
    if (call->resumed_ns != 0 && call->resumed_ns != INT64_MAX) {
        add_event(t, r, control, call->resumed_ns, script_controls[SCRIPT_READ]);
    }
    int64_t end_ns = r->last->end != CALL_END_NONE ? r->last->end_ns : journal_now(t->journal);
    add_event(t, r, control, end_ns, script_controls[SCRIPT_CLOSE]);
}

static void add_request(struct transcript *t, struct request *r)
{
    const struct call *first = &t->journal->calls.calls.items[r->first];
    const struct call *last = r->last;
    size_t member = journal_find_endpoint(t->journal, r->sent->route->endpoint);
    size_t method = 0;
    while (method < SCRIPT_METHODS && script_methods[method] != call_methods[first->method]) {
        method++;
    }
    if (method == SCRIPT_METHODS) {
        return;
    }
    bool ended = last->end != CALL_END_NONE;
    int64_t took_ns = (ended ? last->end_ns : journal_now(t->journal)) - first->queued_ns;
    struct call_item item = {
        .method = script_method_name(method),
        .streams = method < SCRIPT_STREAMS,
        .window = LOAD_WINDOW,
        .via = member != SIZE_MAX ? text_copy(t->mem, t->journal->s->members[member].name) : NULL,
        .user = r->sent->route->login != CALL_NONE ? user_of(t, r->sent->route) : NULL,
        .needs_leader = first->needs_leader,
        .seen.end_ns = ended ? journal_time(t->journal, last->end_ns) : INT64_MAX};
    if (!item.streams && last->end == CALL_END_ABANDONED) {
        item.timeout_ns = took_ns / US_NS * US_NS + US_NS * (took_ns < US_NS);
    } else if (!item.streams && took_ns > SCRIPT_TIMEOUT_NS / 2) {
        item.timeout_ns = (took_ns / SCRIPT_TIMEOUT_NS + 2) * SCRIPT_TIMEOUT_NS;
    }
    const char *fields = text_of(t->mem, call_request(first, t->mem));
    add_event(t, r, item, first->queued_ns, fields)->opens = item.streams;
    if (item.streams) {
        add_stream(t, r, item);
    }
}

static int by_time(const void *a, const void *b)
{
    const struct event *one = a;
    const struct event *two = b;
    if (one->item.seen.sent_ns != two->item.seen.sent_ns) {
        return one->item.seen.sent_ns < two->item.seen.sent_ns ? -1 : 1;
    }
    return one->order < two->order ? -1 : 1;
}

/* Gives each stream the lowest number that no open one of its method has. */
static void number_streams(struct transcript *t)
{
    struct map open[METHOD_COUNT];
    for (size_t i = 0; i < METHOD_COUNT; i++) {
        map_init(&open[i], t->mem);
    }
    for (size_t i = 0; i < t->events.count; i++) {
        struct event *e = &t->events.items[i];
        struct request *r = e->request;
        struct map *numbers = &open[r->last->method];
        if (e->opens) {
            for (r->stream = 1; map_get(numbers, r->stream) != NULL; r->stream++) {
            }
            map_put(numbers, r->stream, r);
        } else if (strcmp(e->item.fields, script_controls[SCRIPT_CLOSE]) == 0) {
            map_remove(numbers, r->stream);
        }
        e->item.stream = r->stream;
    }
}

static long long lease_number(struct transcript *t, int64_t id)
{
    int64_t *number = map_get(&t->leases, (uint64_t)id);
    if (number == NULL) {
        number = mem_alloc(t->mem, sizeof(*number));
        *number = (int64_t)t->leases.count + 1;
        map_put(&t->leases, (uint64_t)id, number);
    }
    return *number;
}

/* The key of a lock or a leader ends with its lease, in hexadecimal. */
static const char *rename_in_key(struct transcript *t, const char *text, const struct field *f)
{
    size_t len = f->value.len;
    uint64_t id = 0;
    while (len > 0 && f->value.ptr[len - 1] != '/') {
        len--;
    }
    if (len == 0 || slice_hex_to_u64(slice_from(f->value, len), &id) != 0 || id <= 0xFF ||
        map_get(&t->leases, id) == NULL) {
        return text;
    }
    return field_set(t->mem, text, f, "%.*s%llx", (int)len, (const char *)f->value.ptr,
                     lease_number(t, (int64_t)id));
}

static const char *rename_member(struct transcript *t, const char *text, const struct field *f)
{
    uint64_t id = 0;
    for (size_t i = 0; i < t->journal->member_count && slice_to_u64(f->value, &id) == 0; i++) {
        if (t->journal->members[i].id == id) {
            return field_set(t->mem, text, f, "\"${%s.id}\"", t->journal->s->members[i].name);
        }
    }
    return text;
}

static const char *rename_ids(struct transcript *t, const struct event *e)
{
    const char *text = e->item.fields;
    const struct call *last = e->request->last;
    int64_t id = 0;
    for (struct field f = {0}; field_next(text, &f);) {
        bool lease = slice_eq_str(f.name, "lease") || slice_eq_str(f.name, "ID");
        if (lease && field_number(&f, &id) && id > 0) {
            text = field_set(t->mem, text, &f, "%lld", lease_number(t, id));
        } else if (slice_eq_str(f.name, "key")) {
            text = rename_in_key(t, text, &f);
        } else if (slice_eq_str(f.name, "memberID")) {
            text = rename_member(t, text, &f);
        }
    }
    if (last->method == METHOD_LEASE_GRANT && last->end == CALL_END_OK &&
        strstr(text, "ID: ") == NULL) {
        const Etcdserverpb__LeaseGrantResponse *grant = call_response(last, t->mem);
        text =
            text_printf(t->mem, "%.*s%sID: %lld}", (int)strlen(text) - 1, text,
                        text[1] != '}' ? ", " : "", lease_number(t, grant != NULL ? grant->id : 0));
    }
    return text;
}

struct call_list transcript_of(const struct run *run, struct mem *mem)
{
    struct transcript t = {.journal = run_journal(run), .mem = mem};
    const struct call_log *log = &t.journal->calls;
    map_init(&t.leases, mem);
    join_attempts(&t);
    for (size_t i = 0; i < log->calls.count; i++) {
        struct request *r = &t.requests[i];
        if (r->sent != NULL && !r->logs_in && is_replaced(t.journal->s, r->sent->route->client)) {
            add_request(&t, r);
        }
    }
    if (t.events.count > 0) {
        qsort(t.events.items, t.events.count, sizeof(t.events.items[0]), by_time);
    }
    number_streams(&t);
    struct call_list list = {mem_zalloc(mem, t.events.count + 1, sizeof(list.items[0])), 0};
    for (; list.count < t.events.count; list.count++) {
        list.items[list.count] = t.events.items[list.count].item;
        list.items[list.count].fields = rename_ids(&t, &t.events.items[list.count]);
    }
    return list;
}

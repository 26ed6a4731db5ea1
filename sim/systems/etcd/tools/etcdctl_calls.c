/* Records the calls that are read from the connections of one etcdctl, and the last read through a
 * proxy. In the journal a call has the user for whom its token or certificate stands, the endpoint
 * by which the journal knows the server, and its keys as the members see them. */
#include "base/text.h"
#include "base/url.h"
#include "etcdctl.h"
#include "journal/call_logins.h"
#include "journal/call_parts.h"

struct recorder {
    struct observer observer;
    struct timeline *timeline;
    const struct instance *proxy; /* one that has calls of its own; NULL: none */
    struct call_client *own;      /* in those calls */
    struct call_client *client;   /* in the journal */
    struct call_logins logins;
};

/* Users and endpoints ---------------------------------------------------------------------------*/

static const char *endpoint_of(struct timeline *t, const char *dialed)
{
    struct url url;
    if (url_parse(slice_str(dialed), &url) != 0 || !url.secure) {
        return dialed;
    }
    for (size_t i = 0; i < t->member_count; i++) {
        if (strcmp(t->members[i].spec->host, url.host) == 0) {
            return t->members[i].spec->client_url;
        }
    }
    return journal_shared(t->journal, slice_str(text_printf(t->journal->mem, "http://%s:%d",
                                                            url.host, (int)url.port)));
}

static bool is_listed(const struct call_log *log, const char *endpoint)
{
    ARRAY_EACH (proxy, log->proxies) {
        if (strcmp(*proxy, endpoint) == 0) {
            return true;
        }
    }
    return false;
}

/* A gRPC proxy connects with a certificate of its own. A gateway passes that of the client on to
 * any member. */
static bool is_identified_by_certificate(const struct call_log *log, const char *dialed,
                                         const char *endpoint)
{
    struct url url;
    if (url_parse(slice_str(dialed), &url) != 0 || !url.secure || is_listed(log, endpoint)) {
        return false;
    }
    return url.port == APPLICATION_TLS_PORT ? call_log_is_certified(log, dialed)
                                            : log->certified.count > 0;
}

/* Namespaces ------------------------------------------------------------------------------------*/

struct renaming {
    struct part_visitor visitor;
    struct mem *mem;
    const char *prefix;
};

static void add_prefix(struct renaming *r, ProtobufCBinaryData *key, bool is_end)
{
    struct buf name = {.mem = r->mem};
    if (key->len == 0) {
        return;
    }
    buf_add_str(&name, r->prefix);
    if (is_end && key->len == 1 && key->data[0] == '\0') {
        name.ptr[name.len - 1]++; /* the end of all keys is the end of the namespace */
    } else {
        buf_add_slice(&name, pb_slice(*key));
    }
    *key = pb_bytes(buf_slice(&name));
}

static void rename_keys(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct renaming *r = container_of(visitor, struct renaming, visitor);
    uint8_t *base = (uint8_t *)(uintptr_t)part;
    for (size_t i = 0; i < part->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &part->descriptor->fields[i];
        void *value = base + field->offset;
        bool is_end = strcmp(field->name, "range_end") == 0;
        if (field->type != PROTOBUF_C_TYPE_BYTES) {
            continue;
        }
        if (is_end || strcmp(field->name, "key") == 0) {
            add_prefix(r, value, is_end);
        } else if (strcmp(field->name, "keys") == 0) {
            const size_t *count = (const void *)(base + field->quantifier_offset);
            for (size_t k = 0; k < *count; k++) {
                add_prefix(r, &(*(ProtobufCBinaryData **)value)[k], false);
            }
        }
    }
}

/* Returns the bytes of the event with the prefix before each key. `mem` is freed as a whole. */
static struct slice in_namespace(const struct client_event *event, const char *prefix,
                                 struct mem *mem)
{
    bool is_request = event->kind == CLIENT_QUEUED || event->kind == CLIENT_MESSAGE_OUT;
    bool is_response = event->kind == CLIENT_MESSAGE_IN ||
                       (event->kind == CLIENT_FINISHED && event->status == GRPC_OK);
    struct renaming renaming = {{rename_keys}, mem, prefix};
    ProtobufCMessage *message = NULL;
    struct buf bytes = {.mem = mem};
    if ((!is_request && !is_response) || text_find(slice_str(event->method->path), ".Auth/") >= 0 ||
        pb_unpack(mem, is_request ? event->method->request : event->method->response, event->bytes,
                  &pb_limits_response, &message) != 0) {
        return event->bytes;
    }
    message_visit(message, &renaming.visitor);
    pb_pack(message, &bytes);
    return buf_slice(&bytes);
}

/* Events ----------------------------------------------------------------------------------------*/

/* Passes the event of a call at r->proxy on to the journal. Leased keys are left out, because the
 * proxy serves them with old revisions, as no member would. */
static void record_proxied(struct recorder *r, struct client_event event)
{
    bool is_about_keys = text_find(slice_str(event.method->path), ".KV/") >= 0;
    if (r->proxy->option == PROXY_LEASING && is_about_keys) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    event.bytes = in_namespace(&event, proxy_namespace(r->proxy), mem_pool_mem(pool));
    r->client->observer.call(&r->client->observer, &event);
    mem_pool_free(pool);
}

static void on_call(struct observer *observer, const struct client_event *seen)
{
    struct recorder *r = container_of(observer, struct recorder, observer);
    struct client_event event = *seen;
    event.endpoint = endpoint_of(r->timeline, seen->endpoint);
    (void)call_logins_resolve(&r->logins, &event);
    /* A token counts before a certificate. */
    if (event.kind == CLIENT_SENT && seen->user == NULL &&
        is_identified_by_certificate(&r->timeline->journal->calls, seen->endpoint,
                                     event.endpoint)) {
        event.user = CALL_CERTIFICATE_USER;
    }
    if (r->own != NULL) {
        r->own->observer.call(&r->own->observer, &event);
    }
    if (r->own != NULL && is_listed(r->own->log, event.endpoint)) {
        record_proxied(r, event);
    } else {
        r->client->observer.call(&r->client->observer, &event);
    }
}

struct observer *etcdctl_record(struct instance *instance, struct etcdctl_command *c)
{
    struct timeline *t = instance->process.timeline;
    struct recorder *r = mem_alloc(t->mem, sizeof(*r));
    const char *name = instance->spec->name;
    *r = (struct recorder){.observer = {.call = on_call},
                           .timeline = t,
                           .client = call_log_client(&t->journal->calls, name, SOURCE_TOOL)};
    call_logins_init(&r->logins, t->journal);
    for (uint64_t set = instances_resolve(t, &instance->spec->endpoints, false);
         set != 0 && r->proxy == NULL; set &= set - 1) {
        const struct instance *proxy = &t->instances[__builtin_ctzll(set)];
        r->proxy = proxy->own_calls != NULL ? proxy : NULL;
    }
    r->own = r->proxy != NULL ? call_log_client(r->proxy->own_calls, name, SOURCE_TOOL) : NULL;
    c->client = r->own != NULL ? r->own : r->client;
    return &r->observer;
}

static void on_read_call(struct observer *observer, const struct client_event *event)
{
    record_proxied(container_of(observer, struct recorder, observer), *event);
}

struct observer *proxy_record_read(const struct instance *proxy, const char *name)
{
    struct timeline *t = proxy->process.timeline;
    struct call_client *client = call_log_client(&t->journal->calls, name, SOURCE_SETTLE);
    if (proxy->own_calls == NULL) {
        return &client->observer;
    }
    struct recorder *r = mem_alloc(t->mem, sizeof(*r));
    *r = (struct recorder){
        .observer = {.call = on_read_call}, .timeline = t, .proxy = proxy, .client = client};
    return &r->observer;
}

#include "journal/app_log.h"

#include "app_passwords.h"
#include "base/assert.h"

struct app_log *app_log_new(struct journal *journal)
{
    struct app_log *log = mem_zalloc(journal->mem, 1, sizeof(*log));
    log->journal = journal;
    call_logins_init(&log->logins, journal);
    value_digests_init(&log->digests, journal->mem);
    map_init(&log->open, journal->mem);
    map_init(&log->passwords, journal->mem);
    return log;
}

struct call_client *app_log_begin(struct app_log *log, const char *name, enum call_source source)
{
    log->journal->lacks_app_calls |= source != SOURCE_APPLICATION;
    return call_log_client(&log->journal->calls, name, source);
}

/* Returns the type of the message in the event; NULL: it has none. */
static const ProtobufCMessageDescriptor *type_of(const struct client_event *event)
{
    switch (event->kind) {
    case CLIENT_QUEUED:
    case CLIENT_MESSAGE_OUT: return event->method->request;
    case CLIENT_MESSAGE_IN: return event->method->response;
    case CLIENT_FINISHED: return event->status == GRPC_OK ? event->method->response : NULL;
    default: return NULL;
    }
}

/* Gives the event the bytes that the log may keep, which can be in `out`. */
static void prepare_bytes(struct app_log *log, struct client_event *event, struct buf *out)
{
    const ProtobufCMessageDescriptor *type = type_of(event);
    const bool is_of_auth = app_method_of(event) >= METHOD_AUTH_ENABLE;
    ProtobufCMessage *message = NULL;
    if (type == NULL || (!is_of_auth && event->bytes.len <= DIGEST_KEPT_BYTES)) {
        return;
    }
    const int err = pb_unpack(out->mem, type, event->bytes, &pb_limits_response, &message);
    ASSERT(err == 0); /* the platform reports only well-formed messages */
    if (is_of_auth) {
        app_passwords_hide(log, message, out);
        event->bytes = buf_slice(out);
    } else if (value_digests_apply(&log->digests, message)) {
        pb_pack(message, out);
        event->bytes = buf_slice(out);
    }
    pb_free(out->mem, message);
}

static bool is_full(const struct app_log *log)
{
    return log->bytes >= (uint64_t)APP_LOG_MIB_MAX << 20;
}

static void note_full(struct journal *journal)
{
    struct buf text = {.mem = journal->mem};
    buf_add_str(&text, "the calls of applications after ");
    format_time(journal, journal_now(journal), &text);
    buf_printf(&text, "s were neither recorded nor checked: the earlier ones fill %d MiB",
               APP_LOG_MIB_MAX);
    journal_add_caveat(journal, CAVEAT_UNCHECKED_CALLS, buf_cstr(&text), 1);
    journal->lacks_app_calls = true;
}

/* Takes an event of a call that the log has, or is to get. */
static void pass_on(struct app_log *log, struct call_client *client, struct client_event event,
                    const char *endpoint)
{
    struct buf bytes = {.mem = log->journal->mem};
    const bool has_certificate_user = event.kind == CLIENT_SENT && event.user == NULL &&
                                      call_log_is_certified(client->log, event.endpoint);
    log->has_unknown_user |= !call_logins_resolve(&log->logins, &event);
    event.user = has_certificate_user ? CALL_CERTIFICATE_USER : event.user;
    event.endpoint = endpoint;
    prepare_bytes(log, &event, &bytes);
    const uint64_t before = call_log_bytes(client->log);
    client->observer.call(&client->observer, &event);
    log->bytes += call_log_bytes(client->log) - before;
    buf_fini(&bytes);
}

uint32_t app_log_note(struct app_log *log, struct call_client *client,
                      const struct client_event *seen, const char *endpoint)
{
    const uintptr_t key = (uintptr_t)seen->call;
    const bool was_full = is_full(log);
    struct client_event event = *seen;
    if (event.kind == CLIENT_QUEUED ? was_full : map_get(&log->open, key) == NULL) {
        return CALL_NONE;
    }
    if (was_full && event.kind != CLIENT_SENT) {
        /* The outcome of a call that was open at the limit stays unknown. */
        event.kind = CLIENT_ABANDONED;
        event.status = GRPC_UNKNOWN;
        event.bytes = slice_str("the log of calls is full");
    }
    if (event.kind == CLIENT_QUEUED) {
        (void)map_put(&log->open, key, client);
    } else if (event.kind == CLIENT_FINISHED || event.kind == CLIENT_ABANDONED) {
        (void)map_remove(&log->open, key);
    }
    pass_on(log, client, event, endpoint);
    if (!was_full && is_full(log)) {
        note_full(log->journal);
    }
    return event.kind == CLIENT_QUEUED ? (uint32_t)client->log->calls.count - 1 : CALL_NONE;
}

/* The contents of a connection: what the tap sees, and which Raft messages a fault drops or delays.
 *
 * This is the place that decides whether a connection has TLS. The tap and the filter of
 * messages get plaintext, and what the filter lets pass is encrypted again. */
#include <errno.h>

#include "base/turn.h"
#include "rafthttp/filter.h"
#include "socket.h"
#include "tls/connection.h"

static struct native_tap *tap_of(const struct connection *connection)
{
    return connection->is_local ? NULL : connection->native->program->options.tap;
}

/* The client speaks first in TLS, so the first bytes in either direction decide. */
static void detect_tls(struct connection *connection, bool are_of_client, struct slice bytes)
{
    struct native_tap *tap = tap_of(connection);
    if (connection->has_begun || bytes.len == 0) {
        return;
    }
    connection->has_begun = true;
    connection->tapped.is_encrypted = are_of_client && tls_begins(bytes);
    if (connection->tapped.is_encrypted && tap != NULL && tap->keyring != NULL &&
        tap->decrypts(tap, &connection->tapped)) {
        connection->tls = tls_connection_new(connection->native->env->mem, tap->keyring,
                                             connection->tapped.accepted);
    }
    if (tap != NULL && tap->intercepts != NULL && tap->intercepts(tap, &connection->tapped)) {
        interception_begin(connection, tap);
    }
}

/* Returns NULL unless the program is etcd, and the plaintext of the connection is known. */
static struct rafthttp_filter *filter_of(struct connection *connection)
{
    struct native *native = connection->native;
    const bool is_readable = !connection->tapped.is_encrypted || connection->tls != NULL;
    if (connection->filter == NULL && native->program->options.is_etcd && is_readable) {
        connection->filter = rafthttp_filter_new(native->env->mem, connection->tapped.accepted);
    }
    return connection->filter;
}

/* What the program writes and reads ------------------------------------------------------------ */

static void show(struct connection *connection, bool written, struct slice bytes)
{
    struct native_tap *tap = tap_of(connection);
    if (tap != NULL && (written ? tap->wrote : tap->read) != NULL) {
        struct turn *turn = turn_enter(NULL);
        (written ? tap->wrote : tap->read)(tap, &connection->tapped, bytes);
        turn_leave(turn);
    }
    if (written && filter_of(connection) != NULL) {
        rafthttp_filter_wrote(connection->filter, bytes);
    }
}

static void note_handshake(struct connection *connection)
{
    struct native_tap *tap = tap_of(connection);
    const bool was_established = connection->tapped.is_established;
    connection->tapped.is_established = tls_connection_is_established(connection->tls);
    connection->tapped.offers_http_1 = tls_connection_offers_http_1(connection->tls);
    if (connection->tapped.is_established && !was_established && tap->established != NULL) {
        struct turn *turn = turn_enter(NULL);
        tap->established(tap, &connection->tapped);
        turn_leave(turn);
    }
}

static void show_plaintext(struct connection *connection, bool written)
{
    buf_clear(&connection->plaintext);
    tls_connection_take(connection->tls, written, &connection->plaintext);
    note_handshake(connection);
    if (connection->plaintext.len > 0) {
        show(connection, written, buf_slice(&connection->plaintext));
    }
}

void contents_show(struct connection *connection, bool written, struct slice bytes)
{
    struct native_connection *tapped = &connection->tapped;
    detect_tls(connection, written != tapped->accepted, bytes);
    if (connection->tls != NULL && tapped->tls_problem == NULL) {
        tls_connection_add(connection->tls, written, bytes);
        /* Requests that have waited for their secret come before the responses. */
        show_plaintext(connection, !tapped->accepted);
        show_plaintext(connection, tapped->accepted);
        tapped->tls_problem = tls_connection_problem(connection->tls);
    }
    if (connection->tls == NULL || tapped->tls_problem != NULL) {
        show(connection, written, bytes);
    }
}

void contents_note_backlog(struct connection *connection)
{
    struct native_tap *tap = tap_of(connection);
    if (tap != NULL && tap->backlog != NULL) {
        struct turn *turn = turn_enter(NULL);
        tap->backlog(tap, &connection->tapped);
        turn_leave(turn);
    }
}

void contents_open(struct connection *connection)
{
    struct native_tap *tap = tap_of(connection);
    if (tap != NULL && tap->opened != NULL && connection->id != 0) {
        struct turn *turn = turn_enter(NULL);
        tap->opened(tap, &connection->tapped);
        turn_leave(turn);
    }
}

void contents_end(struct connection *connection)
{
    struct native_tap *tap = tap_of(connection);
    if (connection->is_channel) {
        channel_end(connection);
    }
    if (tap != NULL && tap->ended != NULL) {
        struct turn *turn = turn_enter(NULL);
        tap->ended(tap, &connection->tapped);
        turn_leave(turn);
    }
}

/* What arrives --------------------------------------------------------------------------------- */

static struct message_fate fate_of_message(void *data, enum message_kind kind)
{
    struct connection *connection = data;
    return net_message_fate(node_stream_end(&connection->stream), kind);
}

static void on_dropped(void *data, const struct etcd_message *message)
{
    struct connection *connection = data;
    struct native_tap *tap = tap_of(connection);
    if (tap != NULL && tap->dropped != NULL) {
        struct turn *turn = turn_enter(NULL);
        tap->dropped(tap, &connection->tapped, message);
        turn_leave(turn);
    }
}

static void release_messages(struct connection *connection, int64_t due_ns, struct buf *out)
{
    int64_t next_ns = rafthttp_filter_release(connection->filter, due_ns, out);
    if (next_ns != INT64_MAX) {
        env_timer_set(connection->native->env, &connection->release, next_ns);
    }
}

static void release_all_messages(void *data, struct buf *out)
{
    struct connection *connection = data;
    if (connection->error == 0) {
        release_messages(connection, INT64_MAX, out);
    }
}

static void filter_messages(void *data, struct slice bytes, struct buf *out)
{
    struct connection *connection = data;
    struct net_end *end = node_stream_end(&connection->stream);
    const struct rafthttp_faults faults = {
        .fate = net_has_message_faults(end) ? fate_of_message : NULL,
        .dropped = on_dropped,
        .data = connection,
        .now_ns = net_has_message_faults(end) ? env_now_ns(connection->native->env) : 0};
    if (!rafthttp_filter_receive(connection->filter, bytes, &faults, out)) {
        connection->error = -ECONNRESET;
        connection->resets = true;
    } else if (faults.fate != NULL) {
        release_messages(connection, faults.now_ns, out);
    }
}

void contents_receive(struct connection *connection, struct slice bytes)
{
    detect_tls(connection, connection->tapped.accepted, bytes);
    if (filter_of(connection) == NULL) {
        buf_add_slice(&connection->received, bytes);
    } else if (connection->tls == NULL) {
        filter_messages(connection, bytes, &connection->received);
    } else {
        const struct tls_editor editor = {filter_messages, release_all_messages, connection};
        tls_connection_edit(connection->tls, bytes, &editor, &connection->received);
    }
}

void contents_release(struct connection *connection, int64_t due_ns)
{
    if (connection->filter == NULL || connection->error != 0) {
        return;
    }
    if (connection->tls == NULL) {
        release_messages(connection, due_ns, &connection->received);
        return;
    }
    buf_clear(&connection->plaintext);
    release_messages(connection, due_ns, &connection->plaintext);
    tls_connection_insert(connection->tls, buf_slice(&connection->plaintext),
                          &connection->received);
}

void contents_free(struct connection *connection)
{
    if (connection->filter != NULL) {
        rafthttp_filter_free(connection->filter);
    }
    if (connection->tls != NULL) {
        tls_connection_free(connection->tls);
    }
    buf_fini(&connection->plaintext);
}

void contents_take_secret(struct native *native, const struct stub_message *message)
{
    const struct native_tap *tap = native->program->options.tap;
    struct reader from = reader_of(slice_of(message->payload, message->len));
    const struct slice label = read_bytes(&from, (size_t)message->args[0]);
    const struct slice client_random = read_bytes(&from, (size_t)message->args[1]);
    const struct slice secret = read_bytes(&from, (size_t)message->args[2]);
    if (tap != NULL && tap->keyring != NULL && !from.failed) {
        tls_keyring_add(tap->keyring, label, client_random, secret);
    }
}

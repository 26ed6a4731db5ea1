/* Lets the tap hold or drop the bytes of an application's connection on their way, as a network
 * can.
 *
 * Written bytes are held in the network, so they still arrive after their process has gone.
 * Received ones wait at the end of `received`. The tap sees those earlier than the program, and may
 * see some that the program never gets, so TLS is followed apart from contents.c. */
#include <errno.h>

#include "base/each.h"
#include "base/turn.h"
#include "socket.h"
#include "tls/connection.h"

struct hold {
    const void *holder;
    uint64_t from; /* its first byte, counted as `arrived` is */
};

struct interception {
    struct native_tap *tap;
    struct tls_connection *tls; /* NULL: the tap gets the bytes as they are */
    struct buf plaintext;
    enum native_passage passage; /* of the bytes that the tap has now */
    uint64_t arrived;            /* the number of received bytes */
    uint64_t decided;            /* of those, the ones that no further fault can hit */
    ARRAY(struct hold) holds;    /* by `from` */
    struct env_timer released;
};

static void on_released(struct env_timer *timer)
{
    connection_pass_on(timer->data);
}

void interception_begin(struct connection *connection, struct native_tap *tap)
{
    struct mem *mem = connection->native->env->mem;
    struct interception *x = mem_alloc(mem, sizeof(*x));
    *x = (struct interception){
        .tap = tap, .plaintext.mem = mem, .released = {.fire = on_released, .data = connection}};
    if (connection->tls != NULL) {
        x->tls = tls_connection_new(mem, tap->keyring, connection->tapped.accepted);
    }
    connection->interception = x;
}

static void show(struct connection *connection, enum native_passage passage, struct slice bytes)
{
    struct interception *x = connection->interception;
    struct turn *turn = turn_enter(NULL);
    x->passage = passage;
    x->tap->intercept(x->tap, &connection->tapped, passage, bytes);
    turn_leave(turn);
}

static void show_plaintext(struct connection *connection, enum native_passage passage)
{
    struct interception *x = connection->interception;
    buf_clear(&x->plaintext);
    tls_connection_take(x->tls, passage != NATIVE_ARRIVES, &x->plaintext);
    if (x->plaintext.len > 0) {
        show(connection, passage, buf_slice(&x->plaintext));
    }
}

void interception_write(struct connection *connection, struct slice bytes)
{
    struct interception *x = connection->interception;
    if (x == NULL || connection->error != 0) {
        return;
    }
    if (x->tls == NULL) {
        show(connection, NATIVE_LEAVES, bytes);
        return;
    }
    show_plaintext(connection, NATIVE_HAS_LEFT);
    tls_connection_add(x->tls, true, bytes);
    show_plaintext(connection, NATIVE_LEAVES);
}

void interception_receive(struct connection *connection, struct slice bytes)
{
    struct interception *x = connection->interception;
    if (x == NULL) {
        return;
    }
    x->arrived += bytes.len;
    if (x->tls == NULL) {
        show(connection, NATIVE_ARRIVES, bytes);
    } else {
        tls_connection_add(x->tls, false, bytes);
        show_plaintext(connection, NATIVE_HAS_LEFT);
        show_plaintext(connection, NATIVE_ARRIVES);
    }
    if (!connection->tapped.is_undecided) {
        x->decided = x->arrived;
    }
}

size_t interception_withheld(const struct connection *connection)
{
    const struct interception *x = connection->interception;
    if (x == NULL) {
        return 0;
    }
    return (size_t)(x->arrived - (x->holds.count > 0 ? x->holds.items[0].from : x->decided));
}

bool interception_holds(const struct connection *connection)
{
    return connection->interception != NULL && connection->interception->holds.count > 0;
}

static void drop(struct connection *connection, size_t len)
{
    struct interception *x = connection->interception;
    connection->received.len -= len;
    x->decided = x->arrived;
    x->holds.count = 0;
}

/* A reset overtakes the bytes that a fault holds. The regular end waits behind them. */
void interception_note_end(struct connection *connection)
{
    struct interception *x = connection->interception;
    if (x == NULL) {
        return;
    }
    if (connection->error == 0) {
        show(connection, NATIVE_ENDS, slice_str(""));
    } else if (x->holds.count > 0) {
        drop(connection, interception_withheld(connection));
    }
    x->decided = x->arrived;
}

void native_connection_hold(struct native_connection *tapped, const void *holder)
{
    struct connection *connection = container_of(tapped, struct connection, tapped);
    struct interception *x = connection->interception;
    if (x->passage == NATIVE_LEAVES) {
        net_hold(node_stream_end(&connection->stream), holder);
    } else {
        *ARRAY_PUSH(x->plaintext.mem, x->holds) = (struct hold){holder, x->decided};
    }
}

void native_connection_reset(struct native_connection *tapped, bool keeps_rest)
{
    struct connection *connection = container_of(tapped, struct connection, tapped);
    const size_t withheld = interception_withheld(connection);
    drop(connection, keeps_rest && withheld > 0 ? 1 : withheld);
    connection->error = -ECONNRESET;
    connection->has_eof = false;
    net_reset_connection(node_stream_end(&connection->stream));
}

static void release(void *data, struct native_connection *tapped)
{
    const void *const *holder = data;
    struct interception *x = container_of(tapped, struct connection, tapped)->interception;
    size_t kept = 0;
    if (x == NULL) {
        return;
    }
    ARRAY_EACH (hold, x->holds) {
        if (hold->holder != *holder) {
            x->holds.items[kept++] = *hold;
        }
    }
    if (kept < x->holds.count) {
        x->holds.count = kept;
        node_fire(tapped->node, &x->released);
    }
}

void native_release(struct node *node, const void *holder)
{
    native_visit_connections(node, release, (void *)&holder);
}

void interception_stop(struct connection *connection)
{
    struct interception *x = connection->interception;
    if (x != NULL && env_timer_is_set(&x->released)) {
        env_timer_stop(connection->native->env, &x->released);
    }
}

void interception_free(struct connection *connection)
{
    struct interception *x = connection->interception;
    if (x == NULL) {
        return;
    }
    struct mem *mem = x->plaintext.mem;
    if (x->tls != NULL) {
        tls_connection_free(x->tls);
    }
    buf_fini(&x->plaintext);
    mem_free(mem, x->holds.items);
    mem_free(mem, x);
}

#include "pending.h"

#include "base/assert.h"
#include "node.h"
#include "rpc/rpc.h"

#define ROOM_MAX ((size_t)64 * 1024)

static uint64_t key_of(const struct grpc_call *call)
{
    return (uint64_t)(uintptr_t)call;
}

static void on_deadline(struct env_timer *timer)
{
    struct pending *pending = timer->data;
    int err = pending->hooks->expired(pending);
    if (err != 0) {
        pending_fail(pending, err);
    }
}

static void on_granted(struct budget_ticket *ticket)
{
    struct pending *pending = container_of(ticket, struct pending, ticket);
    server_hurry(pending->server);
    pending->hooks->granted(pending);
}

void pending_begin(struct pending *pending, const struct pending_hooks *hooks,
                   struct grpc_call *call)
{
    struct server *server = rpc_server(call);
    ASSERT(hooks->end != NULL && pending_of(call) == NULL);
    pending->hooks = hooks;
    pending->server = server;
    pending->call = call;
    pending->is_unused = false;
    pending->timer.fire = on_deadline;
    pending->timer.data = pending;
    pending->ticket = (struct budget_ticket){.granted = on_granted};
    /* The call's user data may still point to a request that has ended. */
    grpc_call_set_user(call, NULL);
    server_hurry(server); /* features take up new calls at the end of a turn */
    list_push_back(&server->pending, &pending->link);
    map_put(&server->pending_of_call, key_of(call), pending);
}

void pending_set_unused(struct pending *pending, bool is_unused)
{
    if (is_unused && !pending->is_unused) {
        pending->server->unused_streams++;
    } else if (!is_unused && pending->is_unused) {
        pending->server->unused_streams--;
    }
    pending->is_unused = is_unused;
}

void pending_set_deadline(struct pending *pending, int64_t deadline_ns)
{
    struct env *env = pending->server->env;
    ASSERT(pending->hooks->expired != NULL);
    if (deadline_ns == INT64_MAX) {
        env_timer_stop(env, &pending->timer);
    } else {
        env_timer_set(env, &pending->timer, deadline_ns);
    }
}

size_t pending_room(const struct pending *pending)
{
    size_t room = port_call_room(pending->call);
    return room < ROOM_MAX ? room : ROOM_MAX;
}

bool pending_has_memory(struct pending *pending, size_t bytes)
{
    if (pending->ticket.state != TICKET_NONE) {
        return pending->ticket.state == TICKET_GRANTED;
    }
    return bytes <= pending_room(pending) ||
           ticket_ask(&pending->ticket, port_account(grpc_call_ctx(pending->call)), BUDGET_WHOLE,
                      bytes);
}

void pending_return_memory(struct pending *pending)
{
    ticket_end(&pending->ticket);
}

static struct grpc_call *end(struct pending *pending, int err)
{
    struct grpc_call *call = pending->call;
    pending_set_unused(pending, false);
    list_remove(&pending->link);
    map_remove(&pending->server->pending_of_call, key_of(call));
    env_timer_stop(pending->server->env, &pending->timer);
    pending_return_memory(pending);
    pending->hooks->end(pending, err);
    return call;
}

struct grpc_call *pending_take(struct pending *pending)
{
    return end(pending, 0);
}

void pending_fail(struct pending *pending, int err)
{
    ASSERT(err != 0);
    port_call_err(end(pending, err), err);
}

struct pending *pending_of(struct grpc_call *call)
{
    return map_get(&rpc_server(call)->pending_of_call, key_of(call));
}

void rpc_canceled(struct grpc_call *call)
{
    struct pending *pending = pending_of(call);
    if (pending != NULL) {
        end(pending, ERR_CANCELED);
    } else {
        request_canceled(call);
    }
}

void rpc_drained(struct grpc_call *call)
{
    struct pending *pending = pending_of(call);
    if (pending != NULL && pending->hooks->drained != NULL) {
        pending->hooks->drained(pending);
    }
}

/* Moves all pending calls to `now`. next() moves them back one at a time, so that a hook may end
 * any of them; calls that begin meanwhile are not visited. */
static void visit(struct server *server, struct list *now)
{
    list_init(now);
    list_splice_back(now, &server->pending);
}

static struct pending *next(struct server *server, struct list *now)
{
    struct list *it = list_pop_front(now);
    if (it == NULL) {
        return NULL;
    }
    list_push_back(&server->pending, it);
    return container_of(it, struct pending, link);
}

void pendings_leader_changed(struct server *server)
{
    struct list now;
    struct pending *pending;
    visit(server, &now);
    while ((pending = next(server, &now)) != NULL) {
        if (pending->hooks->leader_changed != NULL) {
            pending->hooks->leader_changed(pending);
        }
    }
}

void pendings_transfer_failed(struct server *server, int err)
{
    struct list now;
    struct pending *pending;
    visit(server, &now);
    while ((pending = next(server, &now)) != NULL) {
        if (pending->hooks->transfer_failed != NULL) {
            pending->hooks->transfer_failed(pending, err);
        }
    }
}

void pendings_fail(struct server *server, int err)
{
    while (!list_empty(&server->pending)) {
        pending_fail(container_of(server->pending.next, struct pending, link), err);
    }
}

#include "gate.h"

#include "base/assert.h"
#include "base/probe.h"
#include "node.h"
#include "rpc/rpc.h"

struct gate_wait {
    struct pending pending;
    struct list link;
};

static void end_wait(struct pending *pending, int err)
{
    struct gate_wait *wait = container_of(pending, struct gate_wait, pending);
    (void)err;
    list_remove(&wait->link);
    mem_free(pending->server->env->mem, wait);
}

static int expired(struct pending *pending)
{
    (void)pending;
    return ERR_DEADLINE;
}

static const struct pending_hooks hooks = {.end = end_wait, .expired = expired};

void gate_init(struct gate *gate, size_t max)
{
    *gate = (struct gate){.max = max};
    list_init(&gate->waits);
}

bool gate_admits(struct gate *gate, struct grpc_call *call)
{
    if (pending_of(call) != NULL) {
        return false; /* it waits already */
    }
    if (gate->used < gate->max && list_empty(&gate->waits)) {
        return true;
    }
    PROBE("server.call_waits_for_room");
    struct gate_wait *wait = mem_zalloc(rpc_server(call)->env->mem, 1, sizeof(*wait));
    list_push_back(&gate->waits, &wait->link);
    pending_begin(&wait->pending, &hooks, call);
    pending_set_deadline(&wait->pending, grpc_call_deadline_ns(call));
    return false;
}

void gate_give(struct gate *gate, size_t amount)
{
    ASSERT(gate->used >= amount);
    gate->used -= amount;
    while (gate->used <= gate->max / 2 && !list_empty(&gate->waits)) {
        struct gate_wait *wait = container_of(gate->waits.next, struct gate_wait, link);
        port_call_resume(pending_take(&wait->pending));
    }
}

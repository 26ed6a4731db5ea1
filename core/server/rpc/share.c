#include "rpc/share.h"

#include "base/assert.h"
#include "node.h"
#include "rpc/rpc.h"

/* Number of lists, about 10 MB, at which further transactions of a connection wait. */
#define LISTS_MAX 16384

static uint64_t key_of(const struct grpc_call *call)
{
    return (uint64_t)(uintptr_t)grpc_call_ctx(call);
}

struct share *share_take(struct grpc_call *call, size_t lists)
{
    struct server *server = rpc_server(call);
    struct share *share = map_get(&server->shares, key_of(call));
    ASSERT(lists > 0);
    if (share == NULL) {
        share = mem_zalloc(server->env->mem, 1, sizeof(*share));
        share->key = key_of(call);
        gate_init(&share->lists, LISTS_MAX);
        list_init(&share->waiting);
        (void)map_put(&server->shares, share->key, share);
    }
    gate_take(&share->lists, lists);
    return share;
}

void share_give(struct server *server, struct share *share, size_t lists)
{
    gate_give(&share->lists, lists);
    if (share->lists.used == 0) {
        ASSERT(share->active == 0 && list_empty(&share->waiting));
        (void)map_remove(&server->shares, share->key);
        mem_free(server->env->mem, share);
    }
}

bool share_admits(struct grpc_call *call)
{
    struct share *share = map_get(&rpc_server(call)->shares, key_of(call));
    return share == NULL || gate_admits(&share->lists, call);
}

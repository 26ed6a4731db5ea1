/* Calls that wait for room before their request is read. Private to core/server.
 *
 * A budget that is used up refuses no call: the hook `ready` of the method asks a gate, and flow
 * control stops the client meanwhile. The method's row has `.canceled = rpc_canceled`. */
#ifndef SERVER_GATE_H
#define SERVER_GATE_H

#include <stddef.h>

#include "base/list.h"

struct grpc_call;

struct gate {
    struct list waits;
    size_t used; /* in the unit of the budget */
    size_t max;
};

void gate_init(struct gate *gate, size_t max);
/* Returns true if the call may be read. Otherwise it waits, until half of the budget is free or
 * its client's deadline has passed, and then its method is asked again. */
bool gate_admits(struct gate *gate, struct grpc_call *call);
/* Uses a part of the budget, also beyond its end: the request is in memory already. */
static inline void gate_take(struct gate *gate, size_t amount)
{
    gate->used += amount;
}
void gate_give(struct gate *gate, size_t amount);

#endif

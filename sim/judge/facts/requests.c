#include "facts/requests.h"

const struct op *op_of_call(const struct journal *journal, const struct call *call)
{
    const struct call_client *client = call->route->client;
    const char *name = client->source == SOURCE_COMMAND ? "ctl" : client->name;
    for (size_t i = journal->ops.count; i > 0; i--) {
        const struct op *op = &journal->ops.items[i - 1];
        if (op->call_ns <= call->queued_ns && op->return_ns >= call->end_ns &&
            strcmp(op->client, name) == 0) {
            return op;
        }
    }
    return NULL;
}

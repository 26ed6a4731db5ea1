#include "arrivals.h"

#include "base/each.h"
#include "base/macros.h"
#include "journal/call_text.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* Returns the index in journal.ops for each client; SIZE_MAX if its streams are not its output.
 * Each command adds one row and one client, so both are in the same order. */
static size_t *ops_of_clients(const struct journal *journal)
{
    const struct call_log *log = &journal->calls;
    size_t *ops = mem_zalloc(journal->mem, log->clients.count + 1, sizeof(*ops));
    size_t row = 0;
    for (size_t i = 0; i < log->clients.count; i++) {
        ops[i] = SIZE_MAX;
        while (log->clients.items[i]->source == SOURCE_COMMAND && ops[i] == SIZE_MAX &&
               row < journal->rows.count) {
            ops[i] = journal->rows.items[row++].op;
        }
    }
    /* The streams of `lock` and `elect` only keep a session alive, and wait for their turn. */
    ARRAY_EACH (call, log->calls) {
        size_t *op = &ops[call->route->client->number];
        if (call->method == METHOD_LEASE_GRANT && *op != SIZE_MAX &&
            strcmp(journal->ops.items[*op].kind, "calls") != 0) {
            *op = SIZE_MAX;
        }
    }
    return ops;
}

/* Returns how many responses to LeaseKeepAlive each client has got, on all of its streams. */
static size_t *renewals_of_clients(const struct journal *journal)
{
    const struct call_log *log = &journal->calls;
    size_t *counts = mem_zalloc(journal->mem, log->clients.count + 1, sizeof(*counts));
    ARRAY_EACH (m, log->messages) {
        const struct call *call = &log->calls.items[m->call];
        if (m->received && call->method == METHOD_LEASE_KEEP_ALIVE) {
            counts[call->route->client->number]++;
        }
    }
    return counts;
}

/* False for the creation of a watch and for a single renewal, which the command's own row covers.
 */
static bool is_arrival(const struct journal *journal, const struct call_message *m,
                       const struct op *op, size_t renewals)
{
    const struct call *call = &journal->calls.calls.items[m->call];
    if (call->method == METHOD_LEASE_KEEP_ALIVE) {
        return renewals > 1 || op->return_ns == NEVER_NS;
    }
    if (call->method != METHOD_WATCH) {
        return call->method == METHOD_OBSERVE;
    }
    Etcdserverpb__WatchResponse *response = call_message_unpack(&journal->calls, m, journal->mem);
    const bool is_creation = response != NULL && response->created && response->n_events == 0;
    pb_free(journal->mem, (ProtobufCMessage *)response);
    return !is_creation;
}

struct arrivals arrivals_of(const struct journal *journal)
{
    struct arrivals all = {
        .of_op = mem_zalloc(journal->mem, journal->ops.count + 1, sizeof(*all.of_op))};
    size_t *ops = ops_of_clients(journal);
    size_t *renewals = renewals_of_clients(journal);
    ARRAY_EACH (m, journal->calls.messages) {
        const size_t client = journal->calls.calls.items[m->call].route->client->number;
        const size_t op = ops[client];
        /* The output of a command that still runs ends with the timeline. */
        if (op == SIZE_MAX || !m->received ||
            m->at_ns > MAX(journal->end_ns, journal->ops.items[op].return_ns) ||
            !is_arrival(journal, m, &journal->ops.items[op], renewals[client])) {
            continue;
        }
        struct command_arrivals *own = &all.of_op[op];
        own->first = own->count == 0 ? all.list.count : own->first;
        own->last = all.list.count;
        own->count++;
        *ARRAY_PUSH(journal->mem, all.list) = (struct arrival){m, op, own->count};
    }
    mem_free(journal->mem, ops);
    mem_free(journal->mem, renewals);
    return all;
}

void arrivals_fini(struct arrivals *arrivals, const struct journal *journal)
{
    mem_free(journal->mem, arrivals->list.items);
    mem_free(journal->mem, arrivals->of_op);
}

void arrival_write(const struct journal *journal, const struct arrival *arrival, struct buf *out)
{
    const struct call_log *log = &journal->calls;
    const struct subjects brief = {.long_values = true, .names_of = journal};
    call_write_message(log, arrival->message, &brief, out);
    if (log->calls.items[arrival->message->call].method == METHOD_LEASE_KEEP_ALIVE) {
        Etcdserverpb__LeaseKeepAliveResponse *renewal =
            call_message_unpack(log, arrival->message, journal->mem);
        buf_add_str(out, renewal != NULL && renewal->ttl == 0 ? ": the lease has ended" : "");
        pb_free(journal->mem, (ProtobufCMessage *)renewal);
    }
}

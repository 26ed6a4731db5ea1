/* Counts what the commands of steps have lost: watches, leases, locks and leaderships. */
#include "impl.h"

#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* What the calls of one command show. */
struct holdings {
    int64_t canceled_watches; /* by the server */
    bool holds;               /* it has got a lock or a leadership, and has not given it up */
    bool renewed;             /* its lease was alive */
    bool renews_again;        /* it has gone on after that, unlike `keep-alive --once` */
};

static void take_message(const struct journal *journal, const struct call *call,
                         const struct call_message *message, struct holdings *h)
{
    void *body =
        message->received ? call_message_unpack(&journal->calls, message, journal->mem) : NULL;
    if (call->method == METHOD_WATCH) {
        const Etcdserverpb__WatchResponse *answer = body;
        h->canceled_watches += answer != NULL && answer->canceled &&
                               (answer->compact_revision != 0 || *answer->cancel_reason != '\0');
    } else {
        const Etcdserverpb__LeaseKeepAliveResponse *answer = body;
        h->renews_again |= h->renewed;
        h->renewed |= answer != NULL && answer->ttl > 0;
    }
    pb_free(journal->mem, body);
}

static void take_call(const struct journal *journal, const struct call *call, struct holdings *h)
{
    const struct call_message *messages = journal->calls.messages.items;
    h->renews_again |= h->renewed;
    switch (call->method) {
    case METHOD_LOCK:
    case METHOD_CAMPAIGN: h->holds |= call->end == CALL_END_OK; break;
    case METHOD_LEASE_REVOKE: h->holds = false; break;
    case METHOD_WATCH:
    case METHOD_LEASE_KEEP_ALIVE:
        for (uint32_t i = call->first_message;
             i != CALL_NONE && messages[i].at_ns <= journal->end_ns; i = messages[i].next) {
            take_message(journal, call, &messages[i], h);
        }
        break;
    default: break;
    }
}

static void add_loss(int64_t *count)
{
    *count = *count == NOT_MEASURED ? 1 : *count + 1;
}

/* `watch`, `lease keep-alive`, `lock` and `elect` run for as long as they have what they hold. */
static void take_command(const struct journal *journal, const struct op *op,
                         const struct holdings *h, struct run_outcome *o)
{
    o->harms[HARM_CANCELED_WATCHES] += h->canceled_watches;
    if (!request_ended(journal, op)) {
        return;
    }
    if (strcmp(op->kind, "watch") == 0) {
        o->harms[HARM_CANCELED_WATCHES] += op->outcome != LOAD_OK && h->canceled_watches == 0;
    } else if (strcmp(op->kind, "lease") == 0 && h->renews_again) {
        add_loss(&o->lost_leases);
    } else if (strcmp(op->kind, "lock") == 0 && h->holds) {
        add_loss(&o->lost_locks);
    } else if (strcmp(op->kind, "elect") == 0 && h->holds) {
        add_loss(&o->lost_leaderships);
    }
}

void count_command_losses(const struct journal *journal, struct run_outcome *o)
{
    const struct call_log *log = &journal->calls;
    struct holdings *all = mem_zalloc(journal->mem, log->clients.count + 1, sizeof(*all));
    for (size_t i = 0; i < log->calls.count; i++) {
        const struct call_client *client = log->calls.items[i].route->client;
        if (client->source == SOURCE_COMMAND) {
            take_call(journal, &log->calls.items[i], &all[client->number]);
        }
    }
    /* Each command adds one request and one client, so both have the same order. */
    for (size_t i = 0, next = 0; i < log->clients.count; i++) {
        bool sought = log->clients.items[i]->source == SOURCE_COMMAND;
        for (; sought && next < journal->ops.count; next++) {
            if (strcmp(journal->ops.items[next].client, "ctl") == 0) {
                take_command(journal, &journal->ops.items[next], &all[i], o);
                sought = false;
            }
        }
    }
    mem_free(journal->mem, all);
}

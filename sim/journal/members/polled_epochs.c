/* Polls show revisions only now and then. The answers to clients fill in what lies between them: at
 * which revision a forced or restored cluster has begun, and how far the one before it had got. */
#include "journal/backups.h"
#include "pb/rpc.pb-c.h"

enum writes {
    WRITES_NEVER,
    WRITES_MAYBE,
    WRITES_ONCE
};

static bool txn_writes(const Etcdserverpb__TxnResponse *txn)
{
    bool writes = false;
    for (size_t i = 0; i < txn->n_responses && !writes; i++) {
        const Etcdserverpb__ResponseOp *op = txn->responses[i];
        switch (op->response_case) {
        case ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_PUT: writes = true; break;
        case ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_DELETE_RANGE:
            writes = op->response_delete_range->deleted > 0;
            break;
        case ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_TXN:
            writes = txn_writes(op->response_txn);
            break;
        default: break;
        }
    }
    return writes;
}

/* Says whether the call has made a revision. `answer` is NULL if it has not succeeded. */
static enum writes writes_of(const struct call *call, const void *answer)
{
    const Etcdserverpb__DeleteRangeResponse *deletion = answer;
    bool wrote = true;
    switch (call->method) {
    case METHOD_PUT:
    case METHOD_PROCLAIM: break;
    case METHOD_DELETE_RANGE: wrote = answer != NULL && deletion->deleted > 0; break;
    case METHOD_TXN: wrote = answer != NULL && txn_writes(answer); break;
    case METHOD_LEASE_REVOKE:
    case METHOD_LOCK:
    case METHOD_UNLOCK:
    case METHOD_CAMPAIGN:
    case METHOD_RESIGN: return WRITES_MAYBE;
    default: return WRITES_NEVER;
    }
    return answer == NULL ? WRITES_MAYBE : wrote ? WRITES_ONCE : WRITES_NEVER;
}

static revision_t revision_of(const ProtobufCMessage *answer)
{
    const ProtobufCMessageDescriptor *type = answer != NULL ? answer->descriptor : NULL;
    if (type == NULL || type->n_fields == 0 ||
        type->fields[0].descriptor != &etcdserverpb__response_header__descriptor) {
        return 0;
    }
    const Etcdserverpb__ResponseHeader *const *header =
        (const void *)((const char *)answer + type->fields[0].offset);
    return *header != NULL ? (*header)->revision : 0;
}

revision_t epoch_acknowledged(const struct journal *journal, size_t epoch, int64_t time_ns)
{
    revision_t last = 0;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (!call_is_checked(call) || call->end != CALL_END_OK || call->end_ns >= time_ns ||
            epoch_of_machine(journal, journal_find_endpoint(journal, call->route->endpoint),
                             call->sent_ns) != epoch ||
            writes_of(call, NULL) == WRITES_NEVER) {
            continue;
        }
        ProtobufCMessage *answer = call_response(call, journal->mem);
        last = revision_of(answer) > last ? revision_of(answer) : last;
        pb_free(journal->mem, answer);
    }
    return last;
}

/* A client learns only after a while that the process at the end of its connection has ended. */
static bool was_sent_to_an_earlier_process(const struct call *call, const struct epoch *e)
{
    return call->dialled_ns < e->time_ns && call->end == CALL_END_ERROR &&
           call->status == GRPC_UNAVAILABLE && call->end_ns < e->first_ns;
}

void epochs_correct(struct journal *journal)
{
    if (journal_can(journal, SEES_EVENTS) || journal->epochs.count == 1) {
        return;
    }
    for (size_t i = 0; i < journal->epochs.count; i++) {
        journal->epochs.items[i].doubtful_writes = 0;
    }
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (!call_is_checked(call) || call->sent_order == CALL_NONE ||
            call->end == CALL_END_UNPROCESSED || writes_of(call, NULL) == WRITES_NEVER) {
            continue;
        }
        size_t member = journal_find_endpoint(journal, call->route->endpoint);
        if (member == SIZE_MAX) {
            continue;
        }
        struct epoch *e = &journal->epochs.items[epoch_of_machine(journal, member, call->sent_ns)];
        ProtobufCMessage *answer = call_response(call, journal->mem);
        enum writes writes = writes_of(call, answer);
        revision_t revision = revision_of(answer);
        pb_free(journal->mem, answer);
        e->revision = revision > e->revision ? revision : e->revision;
        if (!e->polled || call->sent_ns > e->first_ns) {
            continue;
        }
        if (writes == WRITES_ONCE && revision <= e->first) {
            e->first = revision - 1;
        }
        if (writes == WRITES_MAYBE && !was_sent_to_an_earlier_process(call, e)) {
            e->doubtful_writes++;
        }
    }
    for (size_t i = 0; i < journal->epochs.count; i++) {
        struct epoch *e = &journal->epochs.items[i];
        e->first_in_doubt = e->doubtful_writes > 0 && e->first != e->least;
    }
}

/* Checks the puts, gets and compare-and-swaps of a store by their values alone. */
#include "facts/requests.h"
#include "base/assert.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "facts/facts.h"
#include "facts/failure_details.h"
#include "history/value_search.h"
#include "journal/call_parts.h"
#include "journal/past_roles.h"
#include "journal/responder.h"
#include "journal/rule_results.h"
#include "journal/stalls.h"
#include "pb/rpc.pb-c.h"
#include "store_history.h"
#include "systems/checker.h"

static void take_range(const Etcdserverpb__RangeResponse *range, struct history_kv *kv,
                       struct history_op *op)
{
    op->kind = HISTORY_RANGE;
    op->kvs = kv;
    op->count = range->n_kvs;
    if (range->n_kvs > 0) {
        *kv = (struct history_kv){.key = op->key, .value = pb_slice(range->kvs[0]->value)};
    }
}

static void take_put(const Etcdserverpb__PutRequest *put, struct history_op *op)
{
    op->kind = HISTORY_PUT;
    op->key = pb_slice(put->key);
    op->value = pb_slice(put->value);
}

static void take_swap(const Etcdserverpb__TxnRequest *txn,
                      const Etcdserverpb__TxnResponse *response, struct history_kv *kv,
                      struct history_op *op)
{
    take_put(txn->success[0]->request_put, op);
    op->swap = true;
    if (txn->compare[0]->target_union_case == ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE) {
        op->expected = pb_slice(txn->compare[0]->value);
    }
    if (response != NULL && !response->succeeded) {
        take_range(response->responses[0]->response_range, kv, op);
    }
}

static void add_call(struct store_history *h, const struct call *call)
{
    struct journal *journal = h->journal;
    void *request = call_request(call, journal->mem);
    void *response = call_response(call, journal->mem);
    struct history_kv kv;
    struct history_op op = {.client = call->route->client->name,
                            .outcome = call_is_refused(call) ? HISTORY_REFUSED : HISTORY_UNKNOWN,
                            .call_ns = journal_time(journal, call->sent_ns)};
    if (response != NULL) {
        op.outcome = HISTORY_OK;
        op.return_ns = journal_time(journal, call->end_ns);
    }
    if (call->method == METHOD_PUT) {
        take_put(request, &op);
    } else if (call->method == METHOD_DELETE_RANGE) {
        op.kind = HISTORY_DELETE;
        op.key = pb_slice(((const Etcdserverpb__DeleteRangeRequest *)request)->key);
        op.count = HISTORY_ANY_COUNT;
    } else if (call->method == METHOD_TXN) {
        take_swap(request, response, &kv, &op);
    } else {
        ASSERT(response != NULL);
        op.key = pb_slice(((const Etcdserverpb__RangeRequest *)request)->key);
        take_range(response, &kv, &op);
    }
    history_add(h->history, &op);
    *PUSH(journal, h->calls) = call;
    pb_free(journal->mem, request);
    pb_free(journal->mem, response);
}

struct store_history store_history_of(struct journal *journal)
{
    struct store_history h = {.journal = journal, .history = history_new(journal->mem)};
    ARRAY_EACH (call, journal->calls.calls) {
        bool writes = (call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                       call->method == METHOD_TXN) &&
                      call->sent_order != CALL_NONE;
        if (writes || (call->method == METHOD_RANGE && call->end == CALL_END_OK)) {
            add_call(&h, call);
        }
    }
    return h;
}

static const char *receiver_of(const struct journal *journal, const struct call *call)
{
    size_t member = call_responder(journal, call);
    return member != SIZE_MAX ? journal->members[member].spec->name : call->route->endpoint;
}

/* Returns the member that the client addressed, and the one that served the call if that differs.
 */
static const char *route_of(struct journal *journal, const struct call *call)
{
    const size_t first = journal_find_endpoint(journal, call->route->endpoint);
    if (first == call_responder(journal, call)) {
        return receiver_of(journal, call);
    }
    return text_printf(journal->mem, "%s, which forwarded it to %s",
                       journal->members[first].spec->name, receiver_of(journal, call));
}

struct failure *store_history_fail(struct store_history *h, enum rule_name rule, const char *what,
                                   const char *details, size_t earlier, size_t wrong)
{
    struct journal *journal = h->journal;
    ASSERT(wrong < h->calls.count);
    const struct call *call = h->calls.items[wrong];
    const struct history_op *op = history_at(h->history, wrong);
    struct failure *failure = rule_broken(
        journal, rule,
        (struct breach){.what = what,
                        .details = text_printf(journal->mem, "%s\n%s had sent its request to %s",
                                               details, op->client, route_of(journal, call)),
                        .key = text_copy_slice(journal->mem, op->key),
                        .op = op_of_call(journal, call),
                        .call = call,
                        .earlier = earlier != wrong ? h->calls.items[earlier] : NULL});
    failure_backdate(journal, failure, journal->zero_ns + history_op_end_ns(op));
    return failure;
}

static bool shows_value_of(const struct history_op *read, const struct history_op *write)
{
    return read->kind == HISTORY_RANGE && read->count > 0 && slice_eq(read->key, write->key) &&
           slice_eq(read->kvs[0].value, write->value);
}

static void reject_denied_write(struct store_history *h, const struct value_search_verdict *v)
{
    struct journal *journal = h->journal;
    ASSERT(v->shown[0] < h->calls.count);
    const struct call *write = h->calls.items[v->shown[0]];
    struct buf error = {.mem = journal->mem};
    const char *result =
        write->end == CALL_END_OK
            ? "\"swapped\": false"
            : text_printf(journal->mem, "\"%s\"",
                          text_copy_slice(journal->mem, call_bytes_read(write->answer, &error)));
    const char *details =
        text_printf(journal->mem,
                    "%s\nthe driver reported %s for it, which means that it can never take effect",
                    v->text, result);
    store_history_fail(h, RULE_STORE_LINEARIZABLE, "the history is not linearizable", details,
                       v->shown[0], v->shown[1])
        ->origin =
        (struct failure_origin){.from_ns = write->sent_ns,
                                .to_ns = write->end_ns,
                                .acted_ns = write->sent_ns,
                                .members = call_member_set(journal, write),
                                .culprit = receiver_of(journal, write),
                                .why = "reported a write as failed that took effect, itself or in "
                                       "its driver; an uncertain result must be \"unknown\""};
}

/* Returns the verdict's text, with the write whose value the wrong read shows. */
static const char *with_source(const struct store_history *h, const char *text, size_t earlier,
                               size_t wrong)
{
    const struct history_op *ops = history_at(h->history, 0);
    struct buf out = {.mem = h->journal->mem};
    buf_add_str(&out, text);
    for (size_t i = 0; i < h->calls.count; i++) {
        if (i != earlier && ops[i].kind == HISTORY_PUT && shows_value_of(&ops[wrong], &ops[i])) {
            buf_add_str(&out, "\nthe read shows the value of");
            history_write_op(&out, &ops[i]);
            break;
        }
    }
    return buf_cstr(&out);
}

static void reject(struct store_history *h, const struct value_search_verdict *v,
                   bool has_lost_writes)
{
    ASSERT(v->shown_count > 0);
    if (v->shows_denied_write) {
        reject_denied_write(h, v);
        return;
    }
    size_t a = v->shown[0];
    size_t b = v->shown[v->shown_count - 1];
    bool b_is_later =
        history_op_end_ns(history_at(h->history, b)) > history_op_end_ns(history_at(h->history, a));
    size_t wrong = b_is_later ? b : a;
    size_t earlier = b_is_later ? a : b;
    if (has_lost_writes && is_final_read(h, wrong)) {
        return;
    }
    struct anomaly anomaly = find_anomaly(h, history_at(h->history, wrong)->key);
    if (anomaly.kind == ANOMALY_NONE) {
        anomaly = (struct anomaly){
            .wrong = wrong, .earlier = earlier, .text = with_source(h, v->text, earlier, wrong)};
    }
    store_history_fail(h, RULE_STORE_LINEARIZABLE, "the history is not linearizable", anomaly.text,
                       anomaly.earlier, anomaly.wrong)
        ->origin = anomaly.origin;
}

void check_store_history(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct store_history h = store_history_of(journal);
    const struct value_search_limits limits = value_search_limits_default();
    struct value_search_verdict v;
    size_t lost = check_final_reads(&h);
    value_search_check(h.history, &limits, &v);
    switch (v.result) {
    case VALUE_SEARCH_ACCEPTS:
        journal->histories = text_printf(
            journal->mem, "linearizable, checked by values; %u keys were read at the end",
            journal->tally.rules[RULE_STORE_DURABLE].held);
        rule_held(journal, RULE_STORE_LINEARIZABLE);
        break;
    case VALUE_SEARCH_REJECTS:
        journal->histories = "NOT linearizable";
        reject(&h, &v, lost > 0);
        break;
    case VALUE_SEARCH_UNDECIDED:
        journal->histories = "linearizability not decided";
        journal->undecided = text_copy(journal->mem, v.text);
        break;
    }
    history_free(h.history);
}

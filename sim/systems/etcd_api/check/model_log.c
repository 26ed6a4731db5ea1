/* The log of calls as the model gets it. Calls keep their indexes and orders. */
#include "impl.h"
#include "journal/app_log.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

struct order_search {
    struct part_visitor visitor;
    bool found;
};

static void find_order(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    bool *found = &container_of(visitor, struct order_search, visitor)->found;
    if (part->descriptor == &etcdserverpb__range_request__descriptor) {
        const Etcdserverpb__RangeRequest *range = (const void *)part;
        *found |= range->sort_target == ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__VALUE;
    } else if (part->descriptor == &etcdserverpb__compare__descriptor) {
        const Etcdserverpb__Compare *compare = (const void *)part;
        *found |= compare->target_union_case == ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE &&
                  compare->value.len > DIGEST_KEPT_BYTES &&
                  compare->result != ETCDSERVERPB__COMPARE__COMPARE_RESULT__EQUAL &&
                  compare->result != ETCDSERVERPB__COMPARE__COMPARE_RESULT__NOT_EQUAL;
    }
}

/* True if the response can depend on which of two large values is the greater. */
static bool orders_values(const struct call *call, struct mem *mem)
{
    struct order_search search = {{find_order}, false};
    if (method_is_range(call->method) || call->method == METHOD_TXN) {
        ProtobufCMessage *request = call_request(call, mem);
        message_visit(request, &search.visitor);
        pb_free(mem, request);
    }
    return search.found;
}

/* Makes it a call that was never sent. */
static void leave_out(struct call *call)
{
    call->sent_ns = call->end_ns = INT64_MAX;
    call->sent_order = call->end_order = call->first_message = call->last_message = CALL_NONE;
    call->end = CALL_END_NONE;
    call->answer = NULL;
}

static void digest(struct journal *journal, struct call_log *log,
                   const ProtobufCMessageDescriptor *type, const struct call_bytes **bytes)
{
    struct buf scratch = {.mem = journal->mem};
    ProtobufCMessage *message = NULL;
    if (call_bytes_length(*bytes) > DIGEST_KEPT_BYTES &&
        pb_unpack(journal->mem, type, call_bytes_read(*bytes, &scratch), &pb_limits_response,
                  &message) == 0 &&
        value_digests_apply(&journal->app_log->digests, message)) {
        buf_clear(&scratch);
        pb_pack(message, &scratch);
        *bytes = call_bytes_keep(log, buf_slice(&scratch));
    }
    pb_free(journal->mem, message);
    buf_fini(&scratch);
}

/* Quorate's own clients read what applications write, and the reverse. */
static void digest_own_calls(struct journal *journal, struct call_log *log)
{
    for (size_t i = 0; i < log->calls.count; i++) {
        struct call *call = &log->calls.items[i];
        if (call_is_own(call)) {
            digest(journal, log, call_methods[call->method]->request, &call->request);
        }
        if (call_is_own(call) && call->end == CALL_END_OK) {
            digest(journal, log, call_response_type(call->method), &call->answer);
        }
    }
    for (size_t i = 0; i < log->messages.count; i++) {
        struct call_message *m = &log->messages.items[i];
        const struct call *call = &log->calls.items[m->call];
        const struct client_method *method = call_methods[call->method];
        if (call_is_own(call) && call->method != METHOD_SNAPSHOT) {
            digest(journal, log, m->received ? method->response : method->request, &m->bytes);
        }
    }
}

static void leave_out_orders(struct journal *journal, struct call_log *log)
{
    for (size_t i = 0; i < log->calls.count; i++) {
        struct call *call = &log->calls.items[i];
        if (call->sent_order != CALL_NONE && orders_values(call, journal->mem)) {
            leave_out(call);
            journal->lacks_app_calls = true;
            journal_add_caveat(journal, CAVEAT_UNCHECKED_CALLS,
                               "a call was not checked: it orders values, and some differ only "
                               "after their first 4 KiB",
                               1);
        }
    }
}

static struct call_log *copy_of(const struct call_log *whole, struct mem *mem)
{
    struct call_log *log = mem_alloc(mem, sizeof(*log));
    call_log_init(log, mem, whole->now_ns, whole->data);
    log->clients = whole->clients;
    log->order = whole->order;
    ARRAY_EACH (call, whole->calls) {
        *ARRAY_PUSH(mem, log->calls) = *call;
    }
    ARRAY_EACH (m, whole->messages) {
        *ARRAY_PUSH(mem, log->messages) = *m;
    }
    return log;
}

const struct call_log *model_log_of(struct journal *journal)
{
    const struct value_digests *digests = &journal->app_log->digests;
    const bool has_digests = digests->count > 0;
    if (!has_digests && !journal->lacks_app_calls) {
        return &journal->calls;
    }
    struct call_log *log = copy_of(&journal->calls, journal->mem);
    for (size_t i = 0; i < log->calls.count; i++) {
        struct call *call = &log->calls.items[i];
        if (!call_is_checked(call)) {
            leave_out(call);
        }
    }
    if (has_digests) {
        digest_own_calls(journal, log);
    }
    if (has_digests && digests->sort_differently) {
        leave_out_orders(journal, log);
    }
    return log;
}

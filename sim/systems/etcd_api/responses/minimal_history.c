/* Leaves calls out of a history for as long as the checker objects to the same answer by the same
 * rule (delta debugging).
 *
 * Leaving out a write must not itself make an answer wrong. So the checker is told that there are
 * other clients, whose calls it does not know. It then does not check permissions and the times of
 * leases; for these rules a call that is left out stays in the history, and loses only its answer.
 */
#include "responses/minimal_history.h"
#include "base/assert.h"
#include "base/fmt.h"

#include <string.h>

#include "call_description.h"
#include "verifier.h"

#define CALLS_MAX 200000 /* a longer history is not searched */
#define WORK_MAX  600000 /* calls and auth_steps of all histories that are checked */

struct search {
    const struct call_log *log;
    struct responses_facts facts;
    const struct responses_finding *first;
    /* Of the smallest history so far. */
    struct objection objection;
    uint32_t witness;
    struct mem *mem;
    bool *kept;
    uint32_t *cuts; /* for each call: its answers are known up to this order */
    size_t work;
};

/* Returns what a history has of a call, without its messages. */
static struct call part_of(const struct search *s, uint32_t index)
{
    struct call call = s->log->calls.items[index];
    bool cut = call.end_order > s->cuts[index];
    call.first_message = call.last_message = CALL_NONE;
    if (!s->kept[index] || cut) {
        call.end = CALL_END_NONE;
        call.end_ns = INT64_MAX;
        call.end_order = CALL_NONE;
        call.answer = NULL;
        call.resumed_ns = INT64_MAX; /* so that a watch is not blamed for its silence */
    }
    if (!s->kept[index] && s->facts.other_clients) {
        call.sent_ns = INT64_MAX;
        call.sent_order = CALL_NONE;
    }
    return call;
}

static void add_message(const struct search *s, struct call_log *log, struct mem *mem,
                        struct call_message m)
{
    ASSERT(log->calls.items != NULL);
    struct call *call = &log->calls.items[m.call];
    uint32_t index = (uint32_t)log->messages.count;
    if (call->sent_order == CALL_NONE || (m.received && !s->kept[m.call]) ||
        ((m.received || m.call == s->first->call) && m.order > s->cuts[m.call])) {
        return;
    }
    *(call->last_message != CALL_NONE ? &log->messages.items[call->last_message].next
                                      : &call->first_message) = index;
    call->last_message = index;
    m.next = CALL_NONE;
    *ARRAY_PUSH(mem, log->messages) = m;
}

/* Closes the gaps between the orders of a history. */
static void renumber(struct call_log *log, struct mem *mem)
{
    uint32_t **at = mem_zalloc(mem, (size_t)log->order + 1, sizeof(at[0]));
    uint32_t count = 0;
    for (size_t i = 0; i < log->calls.count; i++) {
        struct call *call = &log->calls.items[i];
        at[call->sent_order != CALL_NONE ? call->sent_order : 0] = &call->sent_order;
        at[call->end_order != CALL_NONE ? call->end_order : 0] = &call->end_order;
    }
    for (size_t i = 0; i < log->messages.count; i++) {
        at[log->messages.items[i].order] = &log->messages.items[i].order;
    }
    for (size_t order = 1; order <= log->order; order++) {
        if (at[order] != NULL) {
            *at[order] = ++count;
        }
    }
    log->order = count;
}

/* True if the checker has the same objection to the history of the kept calls. */
static bool still_objects(struct search *s)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct responses_verdict *verdict = mem_zalloc(mem, 1, sizeof(*verdict));
    struct call_log log = {.clients.items = s->log->clients.items,
                           .clients.count = s->log->clients.count,
                           .order = s->log->order};
    for (uint32_t i = 0; i < s->log->calls.count; i++) {
        *ARRAY_PUSH(mem, log.calls) = part_of(s, i);
        s->work += log.calls.items[i].sent_order != CALL_NONE || i % 16 == 0 ? 1 : 0;
    }
    for (size_t i = 0; i < s->log->messages.count; i++) {
        add_message(s, &log, mem, s->log->messages.items[i]);
    }
    renumber(&log, mem);
    responses_check(&log, &s->facts, verdict);
    s->work += verdict->auth_steps;
    struct responses_finding again = *s->first;
    bool same = responses_find_again(verdict, &again);
    if (same) {
        s->objection = *again.objection;
        s->witness = again.witness;
    }
    mem_pool_free(pool);
    return same;
}

/* Ends a stream with the last message that the objection needs. */
static void cut_stream(struct search *s, uint32_t index)
{
    const struct call *call = &s->log->calls.items[index];
    uint32_t low = call->sent_order;
    uint32_t high = s->log->order;
    if (call->first_message == CALL_NONE) {
        return;
    }
    while (low < high) {
        s->cuts[index] = low + (high - low) / 2;
        if (still_objects(s)) {
            high = s->cuts[index];
        } else {
            low = s->cuts[index] + 1;
        }
    }
    s->cuts[index] = high;
}

/* Tries to leave out each `size` successive calls of the list. Returns how many are left. */
static size_t leave_out(struct search *s, uint32_t *list, size_t count, size_t size)
{
    for (size_t to = count; to > 0 && s->work < WORK_MAX;) {
        size_t from = to > size ? to - size : 0;
        for (size_t i = from; i < to; i++) {
            s->kept[list[i]] = false;
        }
        if (still_objects(s)) {
            memmove(list + from, list + to, (count - to) * sizeof(list[0]));
            count -= to - from;
        } else {
            for (size_t i = from; i < to; i++) {
                s->kept[list[i]] = true;
            }
        }
        to = from;
    }
    return count;
}

static void search(struct search *s)
{
    uint32_t *list = mem_zalloc(s->mem, s->log->calls.count, sizeof(list[0]));
    size_t count = 0;
    for (uint32_t i = 0; i < s->log->calls.count; i++) {
        s->kept[i] = true;
        if (i != s->first->call && i != s->first->witness) {
            list[count++] = i;
        }
    }
    bool other_clients = s->facts.other_clients;
    s->facts.other_clients = true;
    s->facts.other_clients = other_clients || still_objects(s);
    cut_stream(s, s->first->call);
    size_t size = count;
    for (size_t before = SIZE_MAX;
         count > 0 && s->work < WORK_MAX && (size > 1 || count < before);) {
        size = size > 1 ? (size < count ? size + 1 : count + 1) / 2 : 1;
        before = size == 1 ? count : SIZE_MAX;
        count = leave_out(s, list, count, size);
    }
    /* The call that the checker has named says more than another one that could take its place, or
     * than none. */
    if (s->first->witness != CALL_NONE) {
        list[count] = s->first->witness;
        count += count > 0 ? leave_out(s, list + count, 1, 1) : 1;
    }
    for (size_t i = 0; i < count && s->work < WORK_MAX / 2; i++) {
        cut_stream(s, list[i]);
    }
    mem_free(s->mem, list);
}

void responses_fewest(const struct responses_finding *finding, struct mem *mem,
                      struct contradiction *out)
{
    const struct call_log *log = finding->log;
    struct search *s = mem_zalloc(mem, 1, sizeof(*s));
    *s = (struct search){.log = log,
                         .facts = *finding->facts,
                         .first = finding,
                         .objection = *finding->objection,
                         .witness = finding->witness,
                         .mem = mem,
                         .kept = mem_zalloc(mem, log->calls.count, sizeof(bool)),
                         .cuts = mem_zalloc(mem, log->calls.count, sizeof(uint32_t))};
    memset(s->cuts, 0xFF, log->calls.count * sizeof(uint32_t)); /* CALL_NONE */
    if (log->calls.count <= CALLS_MAX) {
        search(s);
    }
    *out = (struct contradiction){.among = log->calls.count,
                                  .fewest = log->calls.count <= CALLS_MAX && s->work < WORK_MAX};
    uint32_t witness = out->fewest ? s->witness : finding->witness;
    for (uint32_t i = 0; i < log->calls.count; i++) {
        s->kept[i] = (out->fewest && s->kept[i]) || i == finding->call || i == witness;
        if (s->kept[i]) {
            struct contradicting_call call = proof_call(finding, i, s->cuts[i], mem);
            call.witness = i == witness;
            contradiction_add(out, call, mem);
        }
    }
    out->objection = out->fewest ? s->objection : *finding->objection;
    memcpy(out->objection.model, finding->objection->model, sizeof(out->objection.model));
    out->regardless = out->fewest && !s->facts.other_clients;
    mem_free(mem, s->cuts);
    mem_free(mem, s->kept);
    mem_free(mem, s);
}

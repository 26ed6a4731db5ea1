/* Writes the calls that a report draws for a failure: those that contradict each other, and those
 * by which members have diverged. */
#include "failure.h"

#define LONG_BYTES 280 /* of a request or answer that is shortened to what the failure is about */

static void shorten(const struct diagnosis *d, struct mem *mem, const struct subjects *brief,
                    struct contradicting_call *told)
{
    const struct call_log *log = &d->journal->calls;
    const struct call *call = &log->calls.items[told->index];
    struct buf request = {.mem = mem};
    struct buf answer = {.mem = mem};
    if (strlen(told->request) > LONG_BYTES) {
        call_write_request(call, brief, &request);
        told->request = buf_cstr(&request);
    }
    if (strlen(told->answer) <= LONG_BYTES) {
        return;
    }
    if (told->message != CALL_NONE) {
        call_write_message(log, &log->messages.items[told->message], brief, &answer);
    } else {
        call_write_end(call, brief, &answer);
    }
    told->answer = buf_cstr(&answer);
}

static struct contradicting_call describe(const struct diagnosis *d, struct mem *mem,
                                          const struct call *call)
{
    struct buf request = {.mem = mem};
    struct buf answer = {.mem = mem};
    bool answered = call->end == CALL_END_OK || call->end == CALL_END_ERROR;
    call_write_request(call, NULL, &request);
    /* The first messages of a stream are not those that show the divergence. */
    if (answered && call->first_message == CALL_NONE) {
        call_write_end(call, NULL, &answer);
    }
    return (struct contradicting_call){.client = call->route->client->name,
                                       .member = call_member_name(d->journal->s, call),
                                       .request = buf_cstr(&request),
                                       .answer = buf_cstr(&answer),
                                       .sent_ns = call->sent_ns,
                                       .answered_ns = answered ? call->end_ns : INT64_MAX,
                                       .index = (uint32_t)(call - d->journal->calls.calls.items),
                                       .message = CALL_NONE,
                                       .creation = CALL_NONE};
}

/* Returns the call among those of `c`; adds it if it is new. */
static struct contradicting_call *include(const struct diagnosis *d, struct mem *mem,
                                          uint32_t index, struct contradiction *c)
{
    const struct call_log *log = &d->journal->calls;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < c->calls.count; i++) {
            if (c->calls.items[i].index == index) {
                return &c->calls.items[i];
            }
        }
        if (pass == 0) {
            contradiction_add(c, describe(d, mem, &log->calls.items[index]), mem);
        }
    }
    return NULL;
}

static void add_divergence(const struct diagnosis *d, struct mem *mem, struct contradiction *c)
{
    const struct divergence_told *told = &d->diverged;
    size_t needed = c->calls.count;
    /* A wrong answer is proof enough. */
    for (size_t i = 0; i < told->count && (i == 0 || needed == 0); i++) {
        struct contradicting_call *call = include(d, mem, told->calls[i], c);
        if (call != NULL && i == 0) {
            call->cause = told->certain;
        }
    }
    c->fewest = c->fewest && c->calls.count == needed;
    c->divergence = told->text;
}

void write_failure_calls(const struct journal *journal, const struct failure *f, struct buf *out)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    const struct diagnosis *d = diagnosis_of(journal, f);
    const struct contradiction *proof = d->proof.calls;
    struct contradiction c = {.among = journal->calls.calls.count, .fingerprint = f->checker};
    for (size_t i = 0; proof != NULL && i < proof->calls.count; i++) {
        *ARRAY_PUSH(mem, c.calls) = proof->calls.items[i];
        c.fewest = proof->fewest;
        c.objection = proof->objection;
        c.regardless = proof->regardless;
    }
    if (d->diverged.text != NULL) {
        add_divergence(d, mem, &c);
    }
    for (struct contradicting_call *told = c.calls.items; told < c.calls.items + c.calls.count;
         told++) {
        shorten(d, mem, told->cause ? &d->diverged.subjects : &d->subjects, told);
    }
    contradiction_write(&c, journal->zero_ns, out);
    mem_pool_free(pool);
}

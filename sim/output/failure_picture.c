/* Chooses the calls that a report draws for a failure: those that contradict each other, and those
 * by which members have diverged. */
#include "failure.h"

#define LONG_BYTES 280 /* of a request or answer that is shortened to what the failure is about */

static const char *answer_of(const struct scene *scene, const struct call *call, int64_t at_ns,
                             const struct subjects *brief)
{
    const struct call_log *log = &scene->journal->calls;
    const struct call_message *last = NULL;
    struct buf text = {.mem = scene->mem};
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *m = &log->messages.items[i];
        last = m->received && m->at_ns <= at_ns ? m : last;
    }
    if (last != NULL) {
        call_write_message(log, last, brief, &text);
    } else {
        call_write_end(call, brief, &text);
    }
    return buf_cstr(&text);
}

/* True if another message of the stream has arrived at the same time as its answer. */
static bool is_crowded(const struct call_log *log, const struct call *call, int64_t at_ns)
{
    size_t count = 0;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        count += log->messages.items[i].received && log->messages.items[i].at_ns == at_ns;
    }
    return count > 1;
}

static void shorten(const struct scene *scene, const struct call *call,
                    const struct subjects *brief, struct contradicting_call *told)
{
    if (strlen(told->request) > LONG_BYTES) {
        struct buf text = {.mem = scene->mem};
        call_write_request(call, brief, &text);
        told->request = buf_cstr(&text);
    }
    if (strlen(told->answer) > LONG_BYTES &&
        !is_crowded(&scene->journal->calls, call, told->answered_ns)) {
        told->answer = answer_of(scene, call, told->answered_ns, brief);
    }
}

static struct contradicting_call describe(const struct scene *scene, const struct call *call)
{
    struct buf request = {.mem = scene->mem};
    bool answered = call->end == CALL_END_OK || call->end == CALL_END_ERROR;
    call_write_request(call, NULL, &request);
    /* The first messages of a stream are not those that show the divergence. */
    bool told = answered && call->first_message == CALL_NONE;
    return (struct contradicting_call){.client = call->route->client->name,
                                       .member = call_member_name(scene->journal->s, call),
                                       .request = buf_cstr(&request),
                                       .answer =
                                           told ? answer_of(scene, call, INT64_MAX, NULL) : "",
                                       .sent_ns = call->sent_ns,
                                       .answered_ns = answered ? call->end_ns : INT64_MAX};
}

/* Returns the call among those of `c`; adds it if it is new. */
static struct contradicting_call *include(const struct scene *scene, uint32_t index,
                                          struct contradiction *c)
{
    const struct call_log *log = &scene->journal->calls;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < c->calls.count; i++) {
            if (scene_call_of(log, &c->calls.items[i]) == index) {
                return &c->calls.items[i];
            }
        }
        if (pass == 0) {
            contradiction_add(c, describe(scene, &log->calls.items[index]), scene->mem);
        }
    }
    return NULL;
}

static void add_divergence(const struct scene *scene, struct contradiction *c)
{
    const struct divergence_told *d = &scene->diverged;
    size_t needed = c->calls.count;
    /* A wrong answer is proof enough. */
    for (size_t i = 0; i < d->count && (i == 0 || needed == 0); i++) {
        struct contradicting_call *call = include(scene, d->calls[i], c);
        if (call != NULL && i == 0) {
            call->cause = d->certain || needed > 0;
        }
    }
    c->fewest = c->fewest && c->calls.count == needed;
    c->divergence = d->text;
}

void write_failure_calls(const struct journal *journal, struct buf *out)
{
    const struct contradiction *found = &journal->contradiction;
    const struct failure *f = found->calls.count > 0 ? &journal->failures.items[found->failure]
                                                     : journal_worst_failure(journal);
    if (f == NULL) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct scene scene = scene_of(journal, f, mem_pool_mem(pool));
    struct contradiction c = {.among = journal->calls.calls.count,
                              .fewest = found->fewest,
                              .objection = found->objection,
                              .fingerprint = f->checker};
    for (size_t i = 0; i < found->calls.count; i++) {
        *ARRAY_PUSH(scene.mem, c.calls) = found->calls.items[i];
    }
    if (page_divergence(&scene, &(struct buf){.mem = scene.mem})) {
        add_divergence(&scene, &c);
    }
    for (size_t i = 0; i < c.calls.count; i++) {
        struct contradicting_call *told = &c.calls.items[i];
        uint32_t index = scene_call_of(&journal->calls, told);
        if (index != CALL_NONE) {
            shorten(&scene, &journal->calls.calls.items[index],
                    told->cause ? &scene.diverged.subjects : &scene.subjects, told);
        }
    }
    contradiction_write(&c, journal->zero_ns, out);
    mem_pool_free(pool);
}

/* The conditions `sent`, `served` and `unanswered`. They follow what the application has written
 * and read, so a response that a fault holds is served only after that fault. */
#include "base/each.h"
#include "call_traps.h"
#include "calls_impl.h"
#include "timeline/instances.h"

struct awaited_call {
    const struct predicate *predicate;
    ARRAY(int64_t) times; /* of the calls that it names */
};

bool call_is_named(const struct timeline *t, const struct call_selector *s, size_t instance,
                   const char *method, const char *keys)
{
    bool is_sender = !s->has_from;
    if (s->has_from && instance >= t->s->instance_count) {
        is_sender = s->from.kind == WHO_COMMAND;
    } else if (s->has_from) {
        is_sender = (instance_resolve(t, &s->from) & bit(instance)) != 0;
    }
    return is_sender && call_selector_matches(s, method, keys);
}

static void on_noted(struct app_decoder *d, enum call_moment moment, const char *method,
                     const char *keys)
{
    struct app_process *process = container_of(d, struct app_process, decoder);
    struct timeline *t = process->timeline;
    const size_t instance = (size_t)(process->view - t->journal->instances);
    for (size_t i = 0; i < t->awaited_calls.count; i++) {
        struct awaited_call *awaited = &t->awaited_calls.items[i];
        const struct predicate *p = awaited->predicate;
        if (p->value == moment && t->journal->phase == RUN_TIMELINE &&
            call_is_named(t, p->call, instance, method, keys)) {
            *PUSH(t, awaited->times) = journal_now(t->journal);
            t->changed = true;
        }
    }
}

void call_conditions_follow(struct app_process *process)
{
    const struct timeline *t = process->timeline;
    if (t->awaited_calls.count > 0 || t->call_traps != NULL) {
        process->decoder.records_keys = true;
        process->decoder.noted = on_noted;
    }
}

void call_conditions_add(struct timeline *t, const struct predicate *p)
{
    if (p != NULL && p->op == PRED_CALL) {
        *PUSH(t, t->awaited_calls) = (struct awaited_call){.predicate = p};
    } else if (p != NULL) {
        call_conditions_add(t, p->a);
        call_conditions_add(t, p->b);
    }
}

void call_conditions_remove(struct timeline *t, const struct predicate *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t i = t->awaited_calls.count; i-- > 0;) {
        if (t->awaited_calls.items[i].predicate == p) {
            t->awaited_calls.items[i] = t->awaited_calls.items[--t->awaited_calls.count];
        }
    }
    call_conditions_remove(t, p->a);
    call_conditions_remove(t, p->b);
}

bool call_came_since(const struct timeline *t, const struct predicate *p, int64_t since_ns)
{
    ARRAY_EACH (awaited, t->awaited_calls) {
        if (awaited->predicate == p) {
            const size_t count = awaited->times.count;
            return count >= p->call->nth && awaited->times.items[count - p->call->nth] > since_ns;
        }
    }
    return false;
}

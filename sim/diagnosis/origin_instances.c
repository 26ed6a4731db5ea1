/* The origin of a failure that an instance of an application has reported.
 * The instance that notices wrong data need not be the one that has caused it. */
#include "origin.h"

#define CALLS_BEFORE 3 /* of an instance, among which a failed one may have led to its error */

/* Returns the first of the instance's last calls that failed; NULL: none did. */
static const struct call *recent_failed_call(const struct inquiry *q, size_t calls, int64_t time_ns)
{
    const struct call_log *log = &q->journal->instance_calls;
    const struct call *failed = NULL;
    for (size_t i = log->calls.count; i-- > 0 && calls > 0;) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns <= time_ns && strcmp(call->route->client->name, q->f->instance) == 0) {
            const bool has_failed = call->end != CALL_END_OK && call->first_message == CALL_NONE &&
                                    call->end_ns <= time_ns && call->end_ns > time_ns - SEC_NS;
            failed = has_failed ? call : failed;
            calls--;
        }
    }
    return failed;
}

static bool others_wrote_its_keys(const struct inquiry *q)
{
    const struct failure *f = q->f;
    const struct subjects keys = instance_last_keys(q->scene, f->instance, f->time_ns);
    ARRAY_EACH (call, q->journal->instance_calls.calls) {
        if (call->sent_ns <= f->time_ns && strcmp(call->route->client->name, f->instance) != 0 &&
            instance_call_writes(q->scene, call, &keys)) {
            return true;
        }
    }
    return false;
}

void inquire_instance(struct inquiry *q)
{
    const struct failure *f = q->f;
    const int64_t time_ns = q->origin.to_ns != 0 ? q->origin.to_ns : f->time_ns;
    const bool reports =
        f->row == rule_at(RULE_APPLICATION_NEVER) || f->row == rule_at(RULE_APPLICATION_ASSERTION);
    const bool awaits = f->row == rule_at(RULE_APPLICATION_FINALLY);
    const struct call *failed = awaits ? NULL : recent_failed_call(q, CALLS_BEFORE, time_ns);
    q->origin.culprit = f->instance;
    if (failed != NULL && q->origin.why != NULL) {
        q->origin.from_ns = failed->sent_ns;
        q->origin.why =
            inquiry_text(q, "%s after its %s at %s had failed", q->origin.why,
                         call_method_name(failed->method), inquiry_time(q, failed->sent_ns));
    } else if (reports && others_wrote_its_keys(q)) {
        q->origin.culprit = NULL;
        q->origin.why = inquiry_text(
            q, "%s reported it, but other instances also wrote the keys that it used", f->instance);
    }
}

/* The origin of a failure that an instance of an application has reported.
 * The instance that notices wrong data need not be the one that has caused it. */
#include "base/text.h"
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

static bool may_write(const struct app_request *request)
{
    return app_request_uses_data(request) && !method_is_range(request->method) &&
           request->method != METHOD_WATCH;
}

/* Returns from when on other instances may have changed what this one sees, and adds them to those
 * that are involved. INT64_MAX: none has. */
static int64_t involve_writers(struct inquiry *q, int64_t time_ns)
{
    const struct journal *journal = q->journal;
    int64_t first_ns = INT64_MAX;
    for (size_t i = 0; i < journal->instance_count; i++) {
        const struct instance_view *other = &journal->instances[i];
        if (!other->ever_started || strcmp(other->name, q->f->instance) == 0) {
            continue;
        }
        const bool is_unseen = other->reached_instance || other->requests.has_unread_connection ||
                               !journal_can(journal, HAS_VIRTUAL_TIME);
        int64_t wrote_ns = is_unseen ? MIN(journal->zero_ns, time_ns) : INT64_MAX;
        ARRAY_EACH (request, other->requests.list) {
            if (may_write(request) && request->sent_ns <= time_ns) {
                wrote_ns = MIN(wrote_ns, request->sent_ns);
            }
        }
        q->origin.instances |= wrote_ns != INT64_MAX && i < SCENARIO_INSTANCES_MAX ? bit(i) : 0;
        first_ns = MIN(first_ns, wrote_ns);
    }
    return first_ns;
}

/* Adds what has gone wrong for the instance and was never put right, and begins the interval there.
 */
static void tell_fate(struct inquiry *q, int64_t time_ns)
{
    const struct instance_view *instance = q->journal->instances;
    while (strcmp(instance->name, q->f->instance) != 0) {
        instance++;
    }
    const struct fate fate = fate_of(instance, time_ns);
    struct failure_origin *o = &q->origin;
    int64_t from_ns = o->from_ns != 0 ? o->from_ns : time_ns;
    if (fate.lease != NULL) {
        from_ns = MIN(from_ns, fate.lease->time_ns);
        o->why = text_printf(
            q->scene->mem, "%s; its lease had expired or been revoked at %s, and it got no new one",
            o->why, inquiry_time(q, fate.lease->time_ns));
    }
    if (fate.watch != NULL) {
        from_ns = MIN(from_ns, fate.watch->time_ns);
        o->why = text_printf(q->scene->mem, "%s; its last watch had been canceled at %s", o->why,
                             inquiry_time(q, fate.watch->time_ns));
    }
    if (fate.failed != NULL && fate.served != NULL) {
        from_ns = MIN(from_ns, fate.failed->sent_ns);
        o->why = text_printf(
            q->scene->mem, "%s; it was last served at %s, and %zu request%s failed since", o->why,
            inquiry_time(q, fate.served->end_ns), fate.failures, text_plural(fate.failures));
    }
    if (fate.lease != NULL || fate.watch != NULL || (fate.failed != NULL && fate.served != NULL)) {
        o->from_ns = o->acted_ns = from_ns;
    }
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
    if (f->row == rule_at(RULE_APPLICATION_HOLDS)) {
        return; /* its checker knows which lease or watch it is about */
    }
    if (failed != NULL && q->origin.why != NULL) {
        q->origin.from_ns = failed->sent_ns;
        q->origin.why =
            text_printf(q->scene->mem, "%s after its %s at %s had failed", q->origin.why,
                        call_method_name(failed->method), inquiry_time(q, failed->sent_ns));
    } else if (q->origin.why != NULL) {
        tell_fate(q, time_ns);
    }
    const int64_t shared_ns = reports || awaits ? involve_writers(q, time_ns) : INT64_MAX;
    if (shared_ns != INT64_MAX) {
        q->origin.culprit = NULL;
        q->origin.acted_ns = time_ns;
        q->origin.from_ns = MIN(shared_ns, q->origin.from_ns != 0 ? q->origin.from_ns : time_ns);
        q->origin.why =
            text_printf(q->scene->mem, "%s %s; the data that it saw may be another instance's",
                        f->instance, q->origin.why != NULL ? q->origin.why : "failed");
    }
}

/* The origin of a failure that an instance of an application has reported, or that its history
 * shows. The instance that notices wrong data need not be the one that has caused it. */
#include "history.h"
#include "origin.h"

#define CALLS_BEFORE 3 /* of an instance, among which a failed one may have led to its error */

void inquiry_blame_suspect(struct inquiry *q, const char *sequel)
{
    const struct suspect *suspect = &q->suspects.items[0];
    q->origin.culprit = suspect->instance;
    q->origin.why = inquiry_text(q, "%s; %s", suspect->why, sequel);
    q->origin.from_ns = suspect->from_ns;
    q->origin.acted_ns = suspect->acted_ns;
    q->origin.to_ns = suspect->to_ns;
    q->origin.is_guess = true;
}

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

/* Returns the failure's text without the instance's earlier lines, which name innocent keys too. */
static const char *complaint_text(const struct inquiry *q)
{
    const struct failure *f = q->f;
    const size_t tail = f->layout.tail != 0 && f->row == rule_at(RULE_APPLICATION_NEVER)
                            ? reason_from(q->scene->text, f->layout.tail - 1).len
                            : 0;
    return inquiry_text(q, "%.*s", (int)(strlen(q->scene->text) - tail), q->scene->text);
}

void inquire_instance(struct inquiry *q)
{
    const struct failure *f = q->f;
    const int64_t time_ns = q->origin.to_ns != 0 ? q->origin.to_ns : f->time_ns;
    const bool reports =
        f->row == rule_at(RULE_APPLICATION_NEVER) || f->row == rule_at(RULE_APPLICATION_ASSERTION);
    const bool awaits = f->row == rule_at(RULE_APPLICATION_FINALLY);
    q->suspects = suspects_find(
        q->journal, (struct complaint){f->instance, time_ns, complaint_text(q)}, q->scene->mem);
    const struct suspect *first = &q->suspects.items[0];
    /* An instance that exits at a failed call has not handled the error. */
    const bool gave_up = !reports && !awaits && recent_failed_call(q, 1, time_ns) != NULL;
    const struct call *failed = awaits ? NULL : recent_failed_call(q, CALLS_BEFORE, time_ns);
    q->origin.culprit = f->instance;
    if (first->is_likely && !gave_up) {
        const bool is_own = strcmp(first->instance, f->instance) == 0;
        const char *deed = q->origin.why != NULL ? q->origin.why : "failed";
        inquiry_blame_suspect(q, inquiry_text(q, "%s %s at %s", is_own ? "it" : f->instance, deed,
                                              inquiry_time(q, time_ns)));
    } else if (failed != NULL && q->origin.why != NULL) {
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

void inquire_history(struct inquiry *q)
{
    const struct failure_origin *o = &q->origin;
    if (o->instances == 0) {
        return;
    }
    const char *reader =
        o->culprit != NULL ? o->culprit : q->journal->instances[__builtin_ctzll(o->instances)].name;
    q->suspects = suspects_find(
        q->journal, (struct complaint){reader, q->f->time_ns, q->scene->text}, q->scene->mem);
    const struct suspect *first = &q->suspects.items[0];
    if (first->is_likely && first->is_strong && first->to_ns >= o->from_ns) {
        inquiry_blame_suspect(q, inquiry_text(q, "the history became impossible at %s",
                                              inquiry_time(q, q->f->time_ns)));
    }
}

/* The origin of a failure that an instance of an application has reported.
 * The instance that notices wrong data need not be the one that has caused it. */
#include "base/each.h"
#include "base/text.h"
#include "journal/responder.h"
#include "origin.h"
#include "rules/remedy.h"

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
        if (!other->ever_started || strcmp(other->name, q->scene->instance) == 0) {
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

static const char *remedy_for(const struct fate *fate)
{
    if (fate->lease != NULL || fate->watch != NULL) {
        return fate->lease != NULL ? REMEDY_LOST_LEASE : REMEDY_LOST_WATCH;
    }
    return fate->failed->result == APP_FAILED ? REMEDY_FAILED_CALL : NULL;
}

/* Tells what has gone wrong for the instance and was never put right, and begins the interval
 * there. */
static void tell_fate(struct inquiry *q, int64_t time_ns)
{
    const struct fate fate = fate_of(scene_instance(q->scene), time_ns);
    struct failure_origin *o = &q->origin;
    struct buf why = {.mem = q->scene->mem};
    int64_t from_ns = o->from_ns != 0 ? o->from_ns : time_ns;
    if (fate.lease != NULL) {
        from_ns = MIN(from_ns, fate.lease->time_ns);
        buf_printf(&why, "; it lost its lease at %s, and got no new one",
                   scene_time(q->scene, fate.lease->time_ns));
    }
    if (fate.watch != NULL) {
        from_ns = MIN(from_ns, fate.watch->time_ns);
        buf_printf(&why, "; it lost its watch at %s (%s), and created no new one",
                   scene_time(q->scene, fate.watch->time_ns), fate.watch->why);
    }
    if (fate.failed != NULL && fate.served != NULL) {
        from_ns = MIN(from_ns, fate.failed->sent_ns);
        buf_printf(&why,
                   "; it had been served until %s, and %zu attempt%s failed between then and this "
                   "failure, first %s to %s: %s",
                   scene_time(q->scene, fate.served->end_ns), fate.failures,
                   text_plural(fate.failures), app_request_name(fate.failed), fate.failed->member,
                   fate.failed->error);
    }
    if (why.len > 0) {
        o->from_ns = o->acted_ns = from_ns;
        o->culprit = q->scene->instance;
        o->why = buf_cstr(&why) + strlen("; it ");
        o->advice = remedy_for(&fate);
    }
}

void inquire_instance(struct inquiry *q)
{
    const struct failure *f = q->f;
    const int64_t time_ns = q->origin.to_ns != 0 ? q->origin.to_ns : f->time_ns;
    const bool is_about_data = f->row == rule_at(RULE_APPLICATION_NEVER) ||
                               f->row == rule_at(RULE_APPLICATION_ASSERTION) ||
                               f->row == rule_at(RULE_APPLICATION_FINALLY);
    if (f->row == rule_at(RULE_APPLICATION_HOLDS)) {
        return; /* its checker knows which lease or watch it is about */
    }
    tell_fate(q, time_ns);
    const int64_t shared_ns = is_about_data ? involve_writers(q, time_ns) : INT64_MAX;
    if (shared_ns != INT64_MAX) {
        q->origin.acted_ns = time_ns;
        q->origin.from_ns = MIN(shared_ns, q->origin.from_ns != 0 ? q->origin.from_ns : time_ns);
    }
}

/* Returns the failure of the first wrong response that an application had got by this time. */
static const struct failure *first_wrong_response(const struct journal *journal, int64_t time_ns)
{
    const struct failure *first = NULL;
    ARRAY_EACH (f, journal->failures) {
        if (f->verdict >= VERDICT_STALLED && f->calls.failed != 0 &&
            call_is_of_application(&journal->calls.calls.items[f->calls.failed - 1]) &&
            diagnosis_of(journal, f)->failed_ns <= time_ns) {
            first = f;
            time_ns = diagnosis_of(journal, f)->failed_ns - 1;
        }
    }
    return first;
}

const struct failure *inquire_wrong_response(struct inquiry *q)
{
    const bool is_of_application = q->origin.instances != 0 || q->scene->instance != NULL ||
                                   slice_starts_with(slice_str(q->f->row->id), "application/");
    const struct failure *wrong = is_of_application && q->f->verdict == VERDICT_UNMET
                                      ? first_wrong_response(q->journal, q->origin.to_ns)
                                      : NULL;
    if (wrong == NULL) {
        return NULL;
    }
    const struct call *call = inquiry_call(q, wrong->calls.failed - 1);
    const int64_t time_ns = diagnosis_of(q->journal, wrong)->failed_ns;
    const size_t member = call_responder(q->journal, call);
    const char *why =
        text_printf(q->scene->mem, "had broken %s by %s, in a %s of %s%s%s", wrong->checker,
                    scene_time(q->scene, time_ns), call_method_name(call->method),
                    call->route->client->name, wrong->match.bug != NULL ? ": the known bug " : "",
                    wrong->match.bug != NULL ? wrong->match.bug->name : "");
    if (member != SIZE_MAX) {
        inquiry_blame(q, member, why);
    } else {
        q->origin.culprit = NULL;
        q->origin.why = text_printf(q->scene->mem, "the cluster %s", why);
    }
    q->origin.from_ns = MIN(q->origin.from_ns, time_ns);
    return wrong;
}

/* Reports the instances that a fault has cut off, and that were not seen to recover. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "journal/holdings.h"
#include "systems/checker.h"

static const char *state_of(struct journal *journal, const struct app_recovery *r)
{
    const char *since = failure_time(journal, r->since_ns);
    const char *silent = failure_time(journal, r->silent_ns);
    bool still_calls = r->silent_ns > journal->end_ns;
    if (r->state == APP_WITHOUT_WATCH) {
        return text_printf(journal->mem, "it has had no watch since %ss, %s", since,
                           still_calls
                               ? "although it still makes calls"
                               : text_printf(journal->mem, "and been silent since %ss", silent));
    }
    if (still_calls) {
        return text_printf(journal->mem, "it has not been served since %ss, and last tried at %ss",
                           since, silent);
    }
    return r->silent_ns == r->since_ns
               ? text_printf(journal->mem, "it has been silent since %ss", since)
               : text_printf(journal->mem, "it was cut off at %ss, and has been silent since %ss",
                             since, silent);
}

static void report(struct journal *journal, const struct app_spec *app,
                   const struct instance_view *view)
{
    const struct app_recovery *r = &view->recovery;
    char waited[32];
    duration_format(waited, sizeof(waited), r->waited_ns / SEC_NS * SEC_NS);
    const char *got = r->what != NULL
                          ? text_printf(journal->mem, "%s to %s: %s", r->what, r->member, r->why)
                          : r->why;
    rule_broken(
        journal, RULE_APPLICATION_RECOVERED,
        (struct breach){
            .text = text_printf(journal->mem, "%s was not seen to recover: %s", view->name,
                                state_of(journal, r)),
            .got = got,
            .details = text_printf(journal->mem, "it ran for another %s after the faults", waited),
            .advice = text_printf(journal->mem,
                                  "if it needs longer, raise `settle`; if this is intended, give "
                                  "%s its own `finally` check, or `recovery-check: false`",
                                  app->name),
            .tail = view->tail != NULL && *view->tail != '\0' ? view->tail : NULL,
            .place = app->name,
            .instance = view->name,
            .origin = {.from_ns = r->since_ns, .to_ns = r->silent_ns}});
}

static void check_instance(struct journal *journal, const struct app_spec *app,
                           const struct instance_view *view)
{
    const struct app_recovery *r = &view->recovery;
    if (!rule_needs(journal, RULE_APPLICATION_RECOVERED, NEED_READ_CALLS,
                    r->state != APP_CALLS_UNREAD)) {
        return;
    }
    if (r->state == APP_RECOVERED && r->has_won_lock) {
        rule_exempted(journal, RULE_APPLICATION_RECOVERED, EXEMPTION_LOCK_WON);
    } else if (r->state == APP_RECOVERED && r->handed_over != NULL) {
        const char *text = text_printf(
            journal->mem,
            "an instance of %s lost its watch of %s, and a standby watches instead; `holds` can "
            "declare that, with `leader` or a count",
            app->name, holding_short_key(journal, r->handed_over->span.begin));
        rule_exempted_as(journal, RULE_APPLICATION_RECOVERED, EXEMPTION_WATCH_HANDED_OVER, text, 1);
    } else if (r->state == APP_RECOVERED && r->has_shared_watch) {
        rule_exempted(journal, RULE_APPLICATION_RECOVERED, EXEMPTION_WATCH_SHARED);
    } else if (r->state == APP_RECOVERED) {
        rule_held(journal, RULE_APPLICATION_RECOVERED);
    } else if (holds_has_reported_loss(journal, (size_t)(view - journal->instances),
                                       r->state == APP_WITHOUT_WATCH)) {
        rule_exempted(journal, RULE_APPLICATION_RECOVERED, EXEMPTION_FAILED_HOLDS);
    } else if (!r->is_final) {
        rule_exempted_as(journal, RULE_APPLICATION_RECOVERED, EXEMPTION_NO_TIME_TO_RECOVER,
                         text_printf(journal->mem, "%s was not seen to recover, but %s", view->name,
                                     exemption_at(EXEMPTION_NO_TIME_TO_RECOVER)->reason),
                         1);
    } else {
        report(journal, app, view);
    }
}

void check_application_recovery(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct scenario *s = journal->s;
    check_application_canaries(journal);
    check_application_holdings(journal);
    for (size_t i = 0; i < s->instance_count; i++) {
        if (journal->instances[i].recovery.state != APP_NOT_CUT_OFF &&
            rule_applies(journal, RULE_APPLICATION_RECOVERED)) {
            check_instance(journal, &s->apps[s->instances[i].app], &journal->instances[i]);
        }
    }
}

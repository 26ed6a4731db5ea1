/* Reports each canary that fails after the faults, or that has not shown that it can succeed. */
#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/canary.h"

/* The tries at one instance, or with NAME.any at all instances of the application. */
struct subject {
    const struct app_spec *app;
    const char *name;
    const struct instance_view *view; /* the one that has served last, of those that fail */
    enum canary_state state;
    int64_t first_success_ns;
    int64_t last_success_ns;
};

static struct subject subject_of(const struct app_spec *app, const struct instance_view *views,
                                 size_t count)
{
    struct subject s = {.app = app,
                        .name = count > 1 ? app->name : views->name,
                        .state = CANARY_NOT_RUNNING,
                        .first_success_ns = INT64_MAX,
                        .last_success_ns = NEVER_NS};
    for (const struct instance_view *v = views; v < views + count; v++) {
        const struct canary_record *r = v->canary;
        s.first_success_ns = MIN(s.first_success_ns, r->first_success_ns);
        s.last_success_ns = MAX(s.last_success_ns, r->last_success_ns);
        if (r->state == CANARY_FAILS &&
            (s.view == NULL || r->last_success_ns > s.view->canary->last_success_ns)) {
            s.view = v;
        }
        if (s.state != CANARY_SUCCEEDS && r->state != CANARY_NOT_RUNNING &&
            r->state != CANARY_NOT_NEEDED) {
            s.state = r->state;
        }
    }
    return s;
}

static void fail_untested(struct journal *journal, const struct app_spec *app, struct breach breach)
{
    if (!journal_has_failure(journal, rule_at(RULE_CANARY_TESTED), app->name)) {
        breach.place = app->name;
        rule_broken(journal, RULE_CANARY_TESTED, breach);
    }
}

/* Returns a breach with the last try at the instance, and the instance's last lines. */
static struct breach breach_at(const struct instance_view *view)
{
    const struct canary_record *r = view->canary;
    return (struct breach){.got = r->tries.items[r->tries.count - 1].failure,
                           .tail = *r->tail != '\0' ? r->tail : NULL,
                           .instance = view->name};
}

/* Returns NULL unless the canary succeeds at another instance of the application. */
static const char *advice_for_standby(struct journal *journal, const struct app_spec *app)
{
    for (size_t i = app->first; i < app->first + app->count; i++) {
        if (journal->instances[i].canary->state == CANARY_SUCCEEDS) {
            return text_printf(journal->mem,
                               "it succeeds at %s; if a standby need not serve, begin --canary "
                               "with %s" CANARY_ANY "=",
                               journal->instances[i].name, app->name);
        }
    }
    return NULL;
}

static const struct call_hit *first_hit(const struct journal *journal, const struct app_spec *app)
{
    const struct call_hit *first = NULL;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct call_hit *hit = &journal->steps[i].call;
        if (hit->count > 0 && hit->instance - app->first < app->count &&
            (first == NULL || hit->time_ns < first->time_ns)) {
            first = hit;
        }
    }
    return first;
}

static void fail_canary(struct journal *journal, const char *place, struct breach breach)
{
    if (!journal_has_failure(journal, rule_at(RULE_APPLICATION_CANARY), place)) {
        breach.place = place;
        rule_broken(journal, RULE_APPLICATION_CANARY, breach);
    }
}

/* Without a fault at one of its calls, a mistyped canary is the likelier cause. */
static void fail_never_succeeded(struct journal *journal, const struct subject *s)
{
    const struct call_hit *hit = first_hit(journal, s->app);
    struct breach breach = breach_at(s->view);
    if (hit != NULL) {
        breach.text = text_printf(journal->mem,
                                  "the canary has never succeeded at %s, after a fault at the %s "
                                  "of %s",
                                  s->name, hit->method, journal->instances[hit->instance].name);
        breach.advice = text_printf(
            journal->mem,
            "let the program check the result of its %s, and try again until it succeeds",
            hit->method);
        breach.origin = (struct failure_origin){.from_ns = hit->time_ns, .to_ns = hit->time_ns};
        fail_canary(journal, text_printf(journal->mem, "%s/never", s->app->name), breach);
        return;
    }
    breach.text = text_printf(journal->mem,
                              "the canary has never succeeded at %s, so it tests nothing", s->name);
    breach.advice = advice_for_standby(journal, s->app);
    if (breach.advice == NULL) {
        breach.advice = "check the canary in a run without faults; it comes from another machine, "
                        "so the program has to listen on $QUORATE_HOST or 0.0.0.0";
    }
    fail_untested(journal, s->app, breach);
}

static void fail_lost_service(struct journal *journal, const struct subject *s)
{
    const struct canary_record *r = s->view->canary;
    struct breach breach = breach_at(s->view);
    size_t first = r->tries.count - 1;
    while (first > 0 && r->tries.items[first - 1].from_ns >= s->last_success_ns) {
        first--;
    }
    char waited[32];
    duration_format(waited, sizeof(waited), r->waited_ns / MIN_NS * MIN_NS);
    const char *cause = r->follows_final_outage ? "the final outage" : "the faults";
    const char *last = failure_time(journal, s->last_success_ns);
    if (r->missed_ns > 0) {
        char steady[32];
        duration_format(steady, sizeof(steady), r->missed_ns);
        breach.text = text_printf(journal->mem,
                                  "the canary of %s does not keep succeeding: in %s after %s, it "
                                  "always failed again within %s; it last succeeded at %ss",
                                  s->name, waited, cause, steady, last);
    } else {
        breach.text = text_printf(
            journal->mem, "the canary of %s still fails %s after %s; it last succeeded at %ss",
            s->name, waited, cause, last);
    }
    breach.advice = advice_for_standby(journal, s->app);
    if (breach.advice == NULL) {
        breach.advice = "If it needs longer, raise `settle`.";
    }
    breach.origin =
        (struct failure_origin){.from_ns = s->last_success_ns,
                                .to_ns = MIN(r->tries.items[first].to_ns, journal_now(journal))};
    fail_canary(journal, s->app->name, breach);
}

static void check_after_faults(struct journal *journal, const struct subject *s)
{
    switch (s->state) {
    case CANARY_NO_CLUSTER:
        fail_untested(
            journal, s->app,
            (struct breach){
                .text = text_printf(journal->mem,
                                    "the canary of %s was not checked after the faults: the run "
                                    "ended without a recovered cluster",
                                    s->app->name),
                .advice = journal->s->settle ? NULL : "remove `settle: none`"});
        break;
    case CANARY_FAILS:
        (s->first_success_ns == INT64_MAX ? fail_never_succeeded : fail_lost_service)(journal, s);
        break;
    case CANARY_SUCCEEDS: rule_held(journal, RULE_APPLICATION_CANARY); break;
    case CANARY_NOT_RUNNING:
    case CANARY_NOT_NEEDED: break;
    }
}

/* `all` has the tries at all instances, of which one has succeeded. */
static void check_before_faults(struct journal *journal, const struct subject *all)
{
    const char *name = all->app->name;
    const struct fault *early = NULL;
    bool has_early_hit = false;
    bool has_later_fault = false;
    ARRAY_EACH (fault, journal->faults) {
        if (fault_harms(fault) && fault->from_ns < all->first_success_ns) {
            early = early != NULL ? early : fault;
            has_early_hit |= fault->hits_one_call;
        } else {
            has_later_fault |= fault_harms(fault);
        }
    }
    const bool is_drawn =
        faults_are_drawn(journal) &&
        (!journal->s->from.given || recording_is_exempt(journal, RULE_CANARY_TESTED));
    const char *first = failure_time(journal, all->first_success_ns);
    if (is_drawn) {
        add_evidence(
            journal,
            text_printf(journal->mem, "a fault after the canary of %s has succeeded", name),
            has_later_fault, early != NULL && !has_early_hit ? EVIDENCE_CHANCES : 0);
    }
    if (early == NULL || (is_drawn && has_later_fault)) {
        rule_held(journal, RULE_CANARY_TESTED);
    } else if (has_early_hit) {
        rule_exempted(journal, RULE_CANARY_TESTED, EXEMPTION_FAULT_AT_START);
    } else if (is_drawn) {
        rule_exempted_as(journal, RULE_CANARY_TESTED, EXEMPTION_LATE_CANARY,
                         text_printf(journal->mem,
                                     "all faults began before the canary of %s first succeeded",
                                     name),
                         1);
    } else {
        const char *text = text_printf(journal->mem,
                                       "the canary of %s did not succeed before the faults: the "
                                       "first began at %ss, and it first succeeded at %ss",
                                       name, failure_time(journal, early->from_ns), first);
        fail_untested(journal, all->app,
                      (struct breach){.text = text,
                                      .advice = "begin the faults after the program has started"});
    }
}

static void check_app(struct journal *journal, const struct app_spec *app)
{
    const struct instance_view *views = &journal->instances[app->first];
    const struct subject all = subject_of(app, views, app->count);
    if (app_canary(journal, app)->is_of_any) {
        check_after_faults(journal, &all);
    } else {
        for (size_t i = 0; i < app->count; i++) {
            const struct subject one = subject_of(app, &views[i], 1);
            check_after_faults(journal, &one);
        }
    }
    if (all.state == CANARY_NOT_RUNNING) {
        fail_untested(
            journal, app,
            (struct breach){
                .text = text_printf(journal->mem,
                                    "the canary of %s was not checked after the faults: no "
                                    "instance was running",
                                    app->name),
                .advice = "if a supervisor would start it again, give the application `restart`"});
    } else if (all.state == CANARY_SUCCEEDS) {
        check_before_faults(journal, &all);
    }
}

void check_application_canaries(struct journal *journal)
{
    for (size_t i = 0; i < journal->s->app_count; i++) {
        if (app_canary(journal, &journal->s->apps[i]) != NULL) {
            check_app(journal, &journal->s->apps[i]);
        }
    }
}

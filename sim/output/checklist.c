/* The checklist of a run: its failures, the user's other expectations, and Quorate's own rules. */
#include "base/each.h"
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"
#include "journal/accepted.h"
#include "journal/canary.h"
#include "journal/holdings.h"
#include "journal/known.h"
#include "journal/rule_results.h"
#include "output/conclude.h"
#include "rules/table.h"
#include "scenario/optional_step.h"

struct placed_check {
    enum line_kind kind;
    struct position at;
    const char *text;
};

struct listing {
    const struct journal *journal;
    struct conclusion *c;
    struct mem *mem;
    ARRAY(struct placed_check) checks; /* that have not failed */
};

static void add_at(struct listing *l, enum line_kind kind, struct position at, const char *text)
{
    const char *path = l->journal->s->path;
    const char *slash = strrchr(path, '/');
    struct buf named = {.mem = l->mem};
    format_names(l->journal, text, &named);
    conclusion_add(l->c, kind,
                   at.line != 0 ? text_printf(l->mem, "%s:%d", slash ? slash + 1 : path, at.line)
                                : "",
                   buf_cstr(&named));
}

/* Failures --------------------------------------------------------------------------------------*/

/* True for a known stall of etcd that began before an expectation failed. */
static bool may_be_cause(const struct journal *journal, const struct failure *stall)
{
    if (!failure_is_known_stall(stall)) {
        return false;
    }
    const int64_t from_ns = diagnosis_of(journal, stall)->origin.from_ns;
    ARRAY_EACH (f, journal->failures) {
        if (f->acceptance == NOT_ACCEPTED && rule_is_expectation(f->row) &&
            from_ns < diagnosis_of(journal, f)->origin.to_ns) {
            return true;
        }
    }
    return false;
}

/* The first failure is the subject of the checklist, even if its campaign accepts it. */
static enum acceptance shown_acceptance(const struct listing *l, const struct failure *f)
{
    const struct run_failure listed = {f->row, f->checker, f->text, f->match, f->layout, f->cause};
    const bool campaign_accepts =
        l->c->lines.count > 0 &&
        known_has(l->journal->options.known_to_campaign, l->journal->given, &listed);
    return f->acceptance == NOT_ACCEPTED && campaign_accepts ? ACCEPTED_AS_KNOWN : f->acceptance;
}

static void add_failure(struct listing *l, const struct failure *f)
{
    const enum acceptance acceptance = shown_acceptance(l, f);
    const struct diagnosis *d = diagnosis_of(l->journal, f);
    const char *text = failure_sentence(l->journal, f, l->mem);
    if (acceptance == NOT_ACCEPTED && f->match.bug != NULL && l->c->lines.count > 0) {
        text = text_printf(l->mem, "the known bug %s: %s", f->match.bug->name, text);
    } else if (f->match.resembles != NULL) {
        struct buf title = {.mem = l->mem};
        bug_match_write_title(&f->match, &title);
        text = text_printf(l->mem, "%s; %s", text, buf_cstr(&title));
    }
    if (d->follows_wrong_response && l->c->lines.count > 0) {
        text = text_printf(l->mem, "after a wrong response of the cluster, %s", text);
    }
    conclusion_add(l->c, LINE_SKIPPED, "", f->match.undecided);
    if (acceptance == NOT_ACCEPTED) {
        add_at(l, conclusion_kind_of(f->verdict), f->layout.at, text);
        return;
    }
    const char *by = acceptance == ACCEPTED_AS_KNOWN ? "--known" : "`known-stalls: warn`";
    const char *name = f->match.bug != NULL ? f->match.bug->name : f->checker;
    const char *doubt =
        may_be_cause(l->journal, f) ? "; this stall began earlier, and may be the cause" : "";
    add_at(l, LINE_ACCEPTED, f->layout.at,
           text_printf(l->mem, "%s, by %s%s: %s", name, by, doubt, text));
}

static void add_failures(struct listing *l, const struct failure *first)
{
    const struct journal *journal = l->journal;
    const struct run_summary sum = journal_summary(journal);
    const struct failure *worst = journal_worst_failure(journal);
    if (first != NULL) {
        add_failure(l, first);
    }
    if (worst != first) {
        add_failure(l, worst);
    }
    for (size_t i = 0; i < sum.further_count + sum.secondary_count; i++) {
        const struct failure *f = failure_of(journal, &sum.further[i]);
        if (f != first) {
            add_failure(l, f);
        }
    }
    ARRAY_EACH (f, journal->failures) {
        if (f->acceptance != NOT_ACCEPTED && !acceptance_is_repeated(journal, f)) {
            add_failure(l, f);
        }
    }
    if (worst == NULL && journal->halted) {
        conclusion_add(l->c, LINE_SKIPPED, "",
                       "the rest of the run, which that failure ended early");
    } else if (worst == NULL && journal->broken.event != 0) {
        conclusion_add(l->c, LINE_SKIPPED, "", "some of Raft's rules, after that violation");
    }
}

/* A doubt about an expectation may name another column of its line. */
static bool has_failed_at(const struct journal *journal, struct position at)
{
    ARRAY_EACH (f, journal->failures) {
        if (position_equal(f->layout.at, at) ||
            (f->layout.at.line == at.line && f->row == rule_at(RULE_EXPECT_TESTED))) {
            return true;
        }
    }
    return false;
}

/* Steps and `expect` ----------------------------------------------------------------------------*/

static void note(struct listing *l, enum line_kind kind, struct position at, const char *text)
{
    *ARRAY_PUSH(l->mem, l->checks) = (struct placed_check){kind, at, text};
}

static int by_place(const void *one, const void *other, void *unused)
{
    const struct position a = ((const struct placed_check *)one)->at;
    const struct position b = ((const struct placed_check *)other)->at;
    (void)unused;
    return a.line != b.line ? a.line - b.line : a.column - b.column;
}

/* The steps of a `repeat` share a place, and get one line. */
static void add_step(struct listing *l, size_t first)
{
    const struct scenario *s = l->journal->s;
    const struct step *step = &s->steps[first];
    const struct step_record *last = NULL;
    struct buf title = {.mem = l->mem};
    struct buf text = {.mem = l->mem};
    size_t checks = 0;
    bool has_exempt_failure = false;
    for (size_t i = first; i < s->step_count; i++) {
        const struct step_record *record = &l->journal->steps[i];
        const size_t count = step->expect.present ? record->checks : record->firings;
        if (position_equal(s->steps[i].at, step->at) && count > 0) {
            last = record;
            checks += count;
            has_exempt_failure |= record->unmet > 0;
        }
    }
    buf_printf(&text, "step \"%s\"",
               step->label != NULL ? step->label : scenario_step_title(s, first, &title));
    if (last == NULL) {
        buf_add_str(&text, step_is_optional(step) ? " is optional, and" : "");
        buf_add_str(&text, " was not checked");
        note(l, LINE_SKIPPED, step->at, buf_cstr(&text));
        return;
    }
    if (has_exempt_failure) {
        buf_add_str(&text, " was not as expected, but that does not count in this run");
        note(l, LINE_SKIPPED, step->at, buf_cstr(&text));
        return;
    }
    buf_add_str(&text, " at ");
    format_time(l->journal, step->expect.present ? last->met_ns : last->fired_ns, &text);
    buf_add_str(&text, checks > 1 ? text_printf(l->mem, "s, the last of %zu", checks) : "s");
    /* `got` has what a command or a member has printed, which `expect: ok` does not ask for. */
    if (!step->expect.present) {
        buf_printf(&text, ": `%s` came true", step->trigger.when_text);
    } else if (step->expect.ok && step->action.kind == ACTION_CTL) {
        buf_add_str(&text, ": succeeded");
    } else if (step->expect.ok || *last->met_got == '\0') {
        buf_add_str(&text, ": as expected");
    } else {
        buf_printf(&text, ": %s", last->met_got);
    }
    note(l, LINE_MET, step->at, buf_cstr(&text));
}

static void add_steps(struct listing *l)
{
    const struct scenario *s = l->journal->s;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct step *step = &s->steps[i];
        const bool expects = step->expect.present || step->trigger.kind == TRIGGER_WHEN;
        if (expects && !step->drawn && !step->is_asked && step->round <= 1 &&
            !has_failed_at(l->journal, step->at)) {
            add_step(l, i);
        }
    }
}

static void add_expectation(struct listing *l, struct position at, const char *name)
{
    bool is_checked = at.line == 0 || has_failed_at(l->journal, at);
    for (size_t i = 0; i < l->journal->met.count && at.line != 0; i++) {
        const struct met_expectation *met = &l->journal->met.items[i];
        if (position_equal(met->at, at) && !has_failed_at(l->journal, at)) {
            note(l, LINE_MET, at, met->text);
            is_checked = true;
        }
    }
    if (!is_checked) {
        note(l, LINE_SKIPPED, at, text_printf(l->mem, "`%s` was not checked", name));
    }
}

static void add_limit(struct listing *l, const struct compare *limit, const char *name)
{
    if (limit->op != COMPARE_NONE) {
        add_expectation(l, limit->at, name);
    }
}

static void add_figures(struct listing *l, const struct figure_expects *figures)
{
    ARRAY_EACH (e, *figures) {
        add_limit(l, &e->compare, figure_types[e->kind].name);
    }
}

static void add_end(struct listing *l, const struct end_expect *e)
{
    if (e->leader != END_LEADER_UNASKED) {
        add_expectation(l, e->leader_at, "leader");
    }
    add_limit(l, &e->voters, "voters");
    add_limit(l, &e->quorum, "quorum");
    add_limit(l, &e->ops_ok, "ops-ok");
    add_limit(l, &e->lost, "lost");
    add_limit(l, &e->oracle_may, "oracle-may");
    for (size_t i = 0; i < e->role_count; i++) {
        add_expectation(l, e->roles[i].at, "roles");
    }
    for (size_t i = 0; i < e->key_count; i++) {
        add_expectation(l, e->keys[i].at, "keys");
    }
    add_figures(l, &e->figures);
}

static void add_expectations(struct listing *l)
{
    const struct scenario *s = l->journal->s;
    for (size_t i = 0; i < s->step_count; i++) {
        if (s->steps[i].round <= 1) {
            add_limit(l, &s->steps[i].expect.lost, "lost");
        }
    }
    for (size_t i = 0; i < s->interval_count; i++) {
        for (enum service service = 0; service < SERVICE_COUNT; service++) {
            if (s->intervals[i].demand[service] != DEMAND_MAY) {
                add_expectation(l, s->intervals[i].demand_at[service],
                                scenario_service_name(service));
            }
        }
        add_figures(l, &s->intervals[i].figures);
    }
    for (size_t i = 0; i < s->end_count; i++) {
        add_end(l, &s->ends[i]);
    }
}

/* Applications and runbooks ---------------------------------------------------------------------*/

/* True if a failure may be due to the machine or the simulator, and has lost its own rule. */
static bool has_doubtful_failure(const struct journal *journal)
{
    return rule_has_failed(journal, RULE_MACHINE_PROMPT) ||
           rule_has_failed(journal, RULE_SIMULATOR_LACKS);
}

/* True if the rule has had all its cases, and none has failed or is in doubt. */
static bool has_held(const struct journal *journal, enum rule_name rule)
{
    return journal->tally.rules[rule].broken == 0 && !journal->timeline_incomplete &&
           journal_goes_on(journal) && !has_doubtful_failure(journal) &&
           journal->tally.rules[RULE_APPLICATION_DECIDED].broken == 0;
}

static bool has_printed_forbidden(const struct listing *l, const struct app_spec *app,
                                  const char *pattern)
{
    ARRAY_EACH (f, l->journal->failures) {
        for (size_t i = 0; i < app->count && f->row == rule_at(RULE_APPLICATION_NEVER); i++) {
            if (strcmp(f->instance, l->journal->instances[app->first + i].name) == 0 &&
                strstr(f->text, text_printf(l->mem, "\"%s\" of `never`", pattern)) != NULL) {
                return true;
            }
        }
    }
    return false;
}

static void add_patterns(struct listing *l, const struct app_spec *app)
{
    const struct pattern_list *never = &app->checks[APP_NEVER];
    size_t printed = 0; /* of the patterns of `finally`, for each instance */
    uint64_t lines = 0;
    for (size_t i = 0; i < app->count; i++) {
        lines += l->journal->instances[app->first + i].lines;
    }
    for (size_t i = 0; i < never->count; i++) {
        if (lines > 0 && has_held(l->journal, RULE_APPLICATION_NEVER)) {
            note(l, LINE_MET, app->at,
                 text_printf(l->mem, "none of the %llu lines of %s matches \"%s\" of `never`",
                             (unsigned long long)lines, app->name, never->items[i]));
        } else if (!has_printed_forbidden(l, app, never->items[i])) {
            note(l, LINE_SKIPPED, app->at,
                 text_printf(l->mem, "\"%s\" of `never`: %s", never->items[i],
                             lines > 0 ? "not all was checked" : "no line was printed"));
        }
    }
    ARRAY_EACH (met, l->journal->met) {
        if (position_equal(met->at, app->at)) {
            note(l, LINE_MET, app->at, met->text);
            printed++;
        }
    }
    if (printed < app->count * app->checks[APP_FINALLY].count &&
        !rule_has_failed(l->journal, RULE_APPLICATION_FINALLY)) {
        note(l, LINE_SKIPPED, app->at,
             text_printf(l->mem, "`finally` was not checked for each instance of %s", app->name));
    }
}

static void add_canaries(struct listing *l)
{
    const struct scenario *s = l->journal->s;
    for (size_t i = 0; i < s->instance_count; i++) {
        const struct instance_view *view = &l->journal->instances[i];
        if (view->canary != NULL && view->canary->state == CANARY_SUCCEEDS) {
            note(l, LINE_MET, s->apps[s->instances[i].app].at,
                 text_printf(l->mem, "the canary succeeds at %s at the end", view->name));
        }
    }
}

static void add_holdings(struct listing *l)
{
    ARRAY_EACH (item, l->journal->holding_checks) {
        const struct holding_check *check = *item;
        if (check->status.state != HOLDING_HELD || check->outlasted_outage) {
            continue;
        }
        const char *who = holding_is_shared(&check->holding)
                              ? check->app->name
                              : l->journal->instances[__builtin_ctzll(check->instances)].name;
        const bool was_lost = check->status.was_ever_lost || check->app->has_final_outage;
        note(l, LINE_MET, check->app->at,
             text_printf(l->mem, "%s holds `%s` at the end%s", who,
                         holding_text(&check->holding, l->mem), was_lost ? ", after a loss" : ""));
    }
}

/* These expectations have no place and no measured value. */
static void add_laws(struct listing *l)
{
    static const struct {
        enum rule_name rule;
        const char *text;
    } laws[] = {
        {RULE_APPLICATION_EXIT, "the command exited with code 0"},
        {RULE_APPLICATION_LEADERS, "no two instances led at the same time"},
        {RULE_APPLICATION_ASSERTION, "no assertion of an application was false"},
        {RULE_APPLICATION_HISTORY, "the calls that the applications recorded are linearizable"},
        {RULE_RUNBOOK_EFFECT, "the runbook has its stated effect"}};
    for (size_t i = 0; i < COUNT(laws); i++) {
        if (l->journal->tally.rules[laws[i].rule].held > 0 && has_held(l->journal, laws[i].rule)) {
            conclusion_add(l->c, LINE_MET, "", laws[i].text);
        }
    }
}

/* Quorate's own rules ---------------------------------------------------------------------------*/

static bool is_guarantee(const struct rule *rule)
{
    return rule->verdict >= VERDICT_STALLED && !rule_is_expectation(rule);
}

enum app_responses {
    NO_APP_RESPONSES,
    APP_RESPONSES_UNDECIDED, /* or wrong */
    APP_RESPONSES_CORRECT
};

static enum app_responses app_responses_of(const struct journal *journal)
{
    bool has_any = false;
    ARRAY_EACH (call, journal->calls.calls) {
        /* A lost connection has the status UNAVAILABLE, and is no response. */
        bool is_rejected = call->end == CALL_END_ERROR && call->status != GRPC_UNAVAILABLE;
        has_any |= call_is_of_application(call) &&
                   (call->end == CALL_END_OK || is_rejected ||
                    call_first_response_ns(&journal->calls, call) != INT64_MAX);
    }
    /* The model stops at some wrong responses, whichever client has got them. */
    bool is_decided = journal->histories != NULL && journal->undecided == NULL;
    ARRAY_EACH (f, journal->failures) {
        is_decided &= f->objection == NULL && !failure_is_of_application_call(journal, f);
    }
    ARRAY_EACH (caveat, journal->caveats) {
        is_decided &= caveat->kind != CAVEAT_PERMISSIONS && caveat->kind != CAVEAT_ERRORS &&
                      caveat->kind != CAVEAT_LEASE_TIMES;
    }
    if (!has_any) {
        return NO_APP_RESPONSES;
    }
    return is_decided ? APP_RESPONSES_CORRECT : APP_RESPONSES_UNDECIDED;
}

/* True if one application may have got responses from another, as from a proxy. */
static bool have_applications_talked(const struct journal *journal)
{
    bool have_talked = false;
    for (size_t i = 0; i < journal->instance_count; i++) {
        have_talked |= journal->instances[i].reached_instance;
    }
    return have_talked;
}

static void add_guarantees(struct listing *l, const struct run_outcome *outcome)
{
    const struct rule_tally *tally = &l->journal->tally;
    size_t held = 0;
    size_t unchecked = 0;
    bool has_accepted = false;
    ARRAY_EACH (f, l->journal->failures) {
        if (is_guarantee(f->row) && f->acceptance == NOT_ACCEPTED) {
            return;
        }
        has_accepted |= is_guarantee(f->row);
    }
    for (size_t i = 0; i < rule_count(); i++) {
        held += is_guarantee(rule_at(i)) && tally->rules[i].held > 0 && tally->rules[i].broken == 0;
        unchecked += is_guarantee(rule_at(i)) && tally->rules[i].lacks != 0;
    }
    struct buf text = {.mem = l->mem};
    buf_printf(&text, "%zu %s guarantee%s held", held, has_accepted ? "other" : "cluster",
               text_plural(held));
    if (unchecked > 0) {
        buf_printf(&text, ", %zu could not be checked", unchecked);
    }
    const enum app_responses responses = app_responses_of(l->journal);
    if (outcome->has_unseen_clients) {
        buf_printf(&text, "; %syour own clients' calls are not checked",
                   responses != NO_APP_RESPONSES ? "some of " : "");
    } else if (responses == APP_RESPONSES_CORRECT) {
        buf_printf(&text, "; all responses %sto applications were right",
                   have_applications_talked(l->journal) ? "of members " : "");
    } else if (outcome->lost_writes == 0 && !has_accepted) {
        buf_add_str(&text, "; no acknowledged write was lost");
    }
    if (held > 0 && l->journal->member_count > 0 && !has_doubtful_failure(l->journal)) {
        conclusion_add(l->c, LINE_GUARANTEES, "", buf_cstr(&text));
    }
}

void checklist_add(const struct journal *journal, const struct failure *first,
                   const struct run_outcome *outcome, struct conclusion *c)
{
    struct listing l = {journal, c, c->mem, {0}};
    add_failures(&l, first);
    add_steps(&l);
    add_expectations(&l);
    for (size_t i = 0; i < journal->s->app_count && journal->instance_count > 0; i++) {
        add_patterns(&l, &journal->s->apps[i]);
    }
    add_canaries(&l);
    add_holdings(&l);
    sort_stable(l.checks.items, l.checks.count, sizeof(l.checks.items[0]), by_place, NULL, l.mem);
    ARRAY_EACH (check, l.checks) {
        add_at(&l, check->kind, check->at, check->text);
    }
    add_laws(&l);
    add_guarantees(&l, outcome);
}

/* Checks the expectations about figures, at the end and during intervals. A figure that covers the
 * rest of the run fails after the timeline only if it is too high already, and is checked again
 * after the run. */
#include "figures/figures.h"
#include "base/text.h"
#include "figures/app_calls.h"
#include "impl.h"
#include "scenario/holdings.h"

struct figure_checking {
    struct journal *journal;
    struct figures figures;
    const char *during; /* the interval as it stands in the file; NULL: the whole timeline */
    int64_t from_ns;
    int64_t to_ns;
    bool is_final; /* see span_is_final */
};

static const char *subject_of(struct journal *journal, enum figure_kind kind, size_t group)
{
    const char *name = kind == FIGURE_SERVED ? "percentage served" : figure_types[kind].name;
    if (group == GROUP_CLUSTER || group == GROUP_EACH) {
        return name;
    }
    return text_printf(journal->mem, "%s of %s", name, scenario_group_name(journal->s, group));
}

static void begin_text(struct figure_checking *j, const char *subject, struct buf *text)
{
    buf_printf(text, "%s %s%s", subject, j->during != NULL ? "during " : "at the end",
               j->during != NULL ? j->during : "");
}

static void note_met(struct figure_checking *j, const struct figure_expect *e,
                     const struct figure *f)
{
    struct buf subject = {.mem = j->journal->mem};
    struct buf got = {.mem = j->journal->mem};
    buf_add_str(&subject, subject_of(j->journal, e->kind, f->group));
    if (j->during != NULL) {
        buf_printf(&subject, " during %s", j->during);
    }
    figure_write_bounds(f, &got);
    buf_printf(&got, " (expected %s)", e->text);
    rule_met(j->journal, RULE_EXPECT_FIGURE, e->compare.at, buf_cstr(&subject), buf_cstr(&got));
}

static void fail_undecided(struct figure_checking *j, const struct figure_expect *e,
                           const struct figure *f)
{
    struct buf text = {.mem = j->journal->mem};
    struct buf got = {.mem = j->journal->mem};
    struct buf why = {.mem = j->journal->mem};
    begin_text(j, subject_of(j->journal, e->kind, f->group), &text);
    buf_add_str(&text, " may or may not be as expected");
    figure_write_bounds(f, &got);
    const char *remedy = figure_explain_bounds(f, &why);
    if (j->journal->grace_ns >= SEC_NS) {
        buf_printf(&why, "; the run waited for %llds after the timeline",
                   (long long)(j->journal->grace_ns / SEC_NS));
    }
    rule_broken(j->journal, RULE_EXPECT_BOUNDS,
                (struct breach){.at = e->compare.at,
                                .text = buf_cstr(&text),
                                .expected = e->text,
                                .got = buf_cstr(&got),
                                .why = buf_cstr(&why),
                                .advice = remedy,
                                .origin = {.from_ns = j->from_ns, .to_ns = j->to_ns}});
}

static struct explanation explain(struct figure_checking *j, const struct figure *f,
                                  struct failure_origin *origin)
{
    struct buf why = {.mem = j->journal->mem};
    const char *advice = f->kind == FIGURE_WRITE_OUTAGE
                             ? figures_explain_outage(j->journal, f, j->from_ns, j->to_ns, &why)
                             : figures_explain_requests(j->journal, f, j->from_ns, j->to_ns, &why);
    figures_explain_calls(j->journal, f, origin, &why);
    const bool needs_quorum = f->kind == FIGURE_WRITE_OUTAGE || f->kind == FIGURE_WITHOUT_LEADER ||
                              f->kind == FIGURE_SERVED || f->kind == FIGURE_UNSERVED;
    const struct explanation quorum =
        needs_quorum ? failure_lost_quorum(j->journal, origin->from_ns, origin->to_ns)
                     : (struct explanation){0};
    if (quorum.why == NULL) {
        return (struct explanation){buf_cstr(&why), advice};
    }
    return (struct explanation){text_printf(why.mem, "%s%s%s", quorum.why,
                                            why.len > 0 ? "\nIn detail: " : "", buf_cstr(&why)),
                                quorum.advice};
}

static void fail_missed(struct figure_checking *j, const struct figure_expect *e,
                        const struct figure *f)
{
    struct buf text = {.mem = j->journal->mem};
    struct buf got = {.mem = j->journal->mem};
    const size_t group = f->group;
    const int64_t value = f->value;
    const char *subject = subject_of(j->journal, e->kind, group);
    begin_text(j, subject, &text);
    buf_add_str(&text, " was not as expected");
    const bool has_timeouts = (f->bounds.unseen & UNSEEN_TIMEOUT) != 0 && f->bounds.lower > value;
    if (has_timeouts) {
        buf_add_str(&got, "more than ");
        figure_write(e->kind, value, &got);
        buf_add_str(&got, ", after which a request timed out");
    } else if (f->bounds.unseen != 0 && !j->journal->cut_short) {
        figure_write_bounds(f, &got);
    } else if (figure_types[e->kind].unit == UNIT_DURATION) {
        char exact[32];
        duration_format(exact, sizeof(exact), value / US_NS * US_NS);
        buf_add_str(&got, exact);
    } else {
        figure_write(e->kind, value, &got);
    }
    if (j->journal->cut_short && f->bounds.lower != f->bounds.upper) {
        buf_add_str(&got, " so far, and the rest of the run cannot meet the limit");
    }
    const bool is_too_high = value > e->compare.value || has_timeouts;
    struct failure_origin origin = figures_origin(j->journal, f, is_too_high, j->from_ns, j->to_ns);
    struct buf leaders = {.mem = j->journal->mem};
    figures_explain_leaders(j->journal, f, j->from_ns, j->to_ns, &leaders);
    const bool is_worse = is_too_high != (e->kind == FIGURE_SERVED);
    const struct explanation explained =
        is_worse ? explain(j, f, &origin) : (struct explanation){0};
    /* Otherwise `shrink` would turn a run with two leaders into one with none. */
    const bool has_no_leader = e->kind == FIGURE_MOST_LEADERS && value == 0;
    if (has_no_leader) {
        subject = text_printf(j->journal->mem, "no leader of %s",
                              scenario_group_name(j->journal->s, group));
    }
    rule_broken(j->journal, RULE_EXPECT_FIGURE,
                (struct breach){.at = e->compare.at,
                                .text = buf_cstr(&text),
                                .expected = e->text,
                                .got = buf_cstr(&got),
                                .details = leaders.len > 0 ? buf_cstr(&leaders) : NULL,
                                .why = explained.why,
                                .advice = explained.advice,
                                .name = subject,
                                .limit = has_no_leader ? NULL : e,
                                .origin = origin});
}

static void fail_downtime(struct figure_checking *j, const struct figure_expect *e, size_t group,
                          const struct downtime_result *d)
{
    struct buf text = {.mem = j->journal->mem};
    const char *subject = subject_of(j->journal, e->kind, group);
    struct breach breach = {.at = e->compare.at,
                            .expected = e->text,
                            .got = d->got,
                            .why = d->explained.why,
                            .advice = d->explained.advice,
                            .origin = d->origin};
    begin_text(j, subject, &text);
    buf_add_str(&text, d->is_proven ? " was not as expected" : " may or may not be as expected");
    breach.text = buf_cstr(&text);
    if (d->is_proven) {
        breach.name = subject;
        breach.limit = e;
        rule_broken(j->journal, RULE_EXPECT_FIGURE, breach);
    } else if (!j->journal->cut_short) {
        rule_broken(j->journal, RULE_EXPECT_BOUNDS, breach);
    }
}

static void check_value(struct figure_checking *j, const struct figure_expect *e,
                        const struct figure *measured)
{
    const struct figure f = figure_for_limit(measured, e);
    const enum limit_result result = figure_against(&f, e);
    const struct downtime_result d =
        downtime_against_limit(j->journal, e, &f, j->from_ns, j->to_ns);
    if (d.is_found) {
        fail_downtime(j, e, f.group, &d);
        return;
    }
    if (result == LIMIT_UNDECIDED) {
        if (!j->journal->cut_short) {
            fail_undecided(j, e, &f);
        }
        return;
    }
    rule_held(j->journal, RULE_EXPECT_BOUNDS);
    if (result == LIMIT_MET) {
        note_met(j, e, &f);
    } else {
        fail_missed(j, e, &f);
    }
}

static bool is_limited_by(const struct figure *f, const struct figure_expect *e)
{
    return f->kind == e->kind && (f->group == e->group || e->group == GROUP_EACH);
}

/* GROUP_EACH stands for any application. */
static bool has_declared_watch(const struct journal *journal, size_t group)
{
    for (size_t i = 0; i < scenario_group_count(journal->s); i++) {
        if ((group == GROUP_EACH || group == i) && app_declares_watch(journal, i)) {
            return true;
        }
    }
    return false;
}

/* Says why a run has no value of a metric, and how to get one. */
static struct explanation why_missing(const struct journal *journal, enum figure_kind kind,
                                      size_t group)
{
    if (kind == FIGURE_WATCH_LAG && !has_declared_watch(journal, group)) {
        return (struct explanation){.why = "no watch is declared",
                                    .advice = "add `holds: {watch: PREFIX}` to the application, or "
                                              "pass --holds watch=PREFIX"};
    }
    if (kind == FIGURE_WATCH_LAG && journal_can(journal, HAS_VIRTUAL_TIME)) {
        return (struct explanation){
            .why = "no instance had a change to receive under a declared watch in this time",
            .advice = "write such keys in a step with `every`"};
    }
    if (figure_types[kind].scopes == OF_CALLS) {
        return (struct explanation){
            .why = "no call of an application was seen in this time (proxies, real processes and "
                   "connections that cannot be read hide them)"};
    }
    if (kind == FIGURE_HOLD_LOSSES) {
        return (struct explanation){
            .why = "no client held a lease, lock or leadership in this time",
            .advice = "give a group of `load` a `hold`; a watch has `missed-events` instead"};
    }
    if (kind >= FIGURE_DATABASE && kind <= FIGURE_BACKEND_COMMIT) {
        return (struct explanation){.why = "no metrics show it",
                                    .advice = "read them with `probe: {metrics: 1s}`"};
    }
    if (kind >= FIGURE_SLOW_REQUESTS && kind <= FIGURE_LATE_HEARTBEATS) {
        return (struct explanation){.why = "it counts lines in the log of etcd",
                                    .advice = "pass --on sim:etcd"};
    }
    if (kind == FIGURE_WATCH_STALENESS || kind == FIGURE_MISSED_EVENTS) {
        return (struct explanation){
            .why = "no watcher had an event to receive in this time",
            .advice =
                "add a group with `hold: watch`, and another one whose puts are acknowledged then"};
    }
    return (struct explanation){.why = "no request in this time counts for it",
                                .advice = "send requests with `load` or `probe`"};
}

/* Returns the first instance of the group, or of all applications, if none of them has connected to
 * a member or to another instance, which may be a proxy; otherwise NULL. Only the simulator sees
 * both. */
static const struct instance_view *unconnected_instance(const struct journal *journal, size_t group)
{
    const struct app_spec *app = scenario_group_app(journal->s, group);
    const size_t first = app != NULL ? app->first : 0;
    const size_t end = app != NULL ? first + app->count : journal->instance_count;
    const struct instance_view *found = NULL;
    if (!journal_can(journal, HAS_VIRTUAL_TIME) || end > journal->instance_count) {
        return NULL;
    }
    for (size_t i = first; i < end; i++) {
        const struct instance_view *view = &journal->instances[i];
        if (view->connected || view->reached_instance) {
            return NULL;
        }
        found = found == NULL && view->ever_started ? view : found;
    }
    return found;
}

static void check_missing(struct figure_checking *j, const struct figure_expect *e, size_t group)
{
    struct buf text = {.mem = j->journal->mem};
    if (e->kind == FIGURE_SERVED && j->during == NULL && e->group != GROUP_EACH) {
        /* A client may never begin if no member answers it. */
        check_value(j, e, &(struct figure){.kind = e->kind, .group = e->group});
        return;
    }
    if (e->kind == FIGURE_WRITE_OUTAGE) {
        const struct figure unknown = {
            .kind = e->kind, .group = group, .bounds = {0, FIGURE_UNBOUNDED, 0}};
        const struct downtime_result d =
            downtime_against_limit(j->journal, e, &unknown, j->from_ns, j->to_ns);
        if (d.is_proven) {
            fail_downtime(j, e, group, &d);
            return;
        }
    }
    begin_text(j, subject_of(j->journal, e->kind, group), &text);
    const struct instance_view *view =
        figure_types[e->kind].scopes == OF_CALLS ? unconnected_instance(j->journal, group) : NULL;
    struct explanation missing = why_missing(j->journal, e->kind, group);
    if (view != NULL) {
        missing.why = text_printf(j->journal->mem, "%s never connected to a member", view->name);
        missing.advice = "let it take the address of etcd from $ETCDCTL_ENDPOINTS; `quorate run "
                         "--verbose` shows its output";
    }
    buf_printf(&text, " cannot be checked: %s", missing.why);
    if (view == NULL && group != e->group && e->kind != FIGURE_WATCH_LAG) {
        buf_add_str(&text,
                    "\nWithout a group name, the expectation applies to each client group. A "
                    "client whose rate is not `open` sends nothing while it waits for a response.");
    }
    rule_broken(j->journal, RULE_EXPECT_ATTEMPTS,
                (struct breach){.at = e->compare.at,
                                .text = buf_cstr(&text),
                                .advice = missing.advice,
                                .origin = {.from_ns = j->from_ns, .to_ns = j->to_ns}});
}

/* The first call of an application gives it figures for earlier intervals too, and a watcher may
 * get the events of earlier puts. */
static bool stays_missing(const struct figure_checking *j, enum figure_kind kind)
{
    const bool may_appear = figure_types[kind].scopes == OF_CALLS ||
                            kind == FIGURE_WATCH_DELAY_P99 || kind == FIGURE_WATCH_DELAY_MAX;
    return j->is_final && !(j->journal->cut_short && may_appear);
}

/* Applies a limit that names no application to the calls of one that its figures do not show. */
static void check_other_calls(struct figure_checking *j, const struct figure_expect *e,
                              size_t group)
{
    const bool has_figure = figures_find(&j->figures, e->kind, group) != NULL;
    if (e->kind == FIGURE_WATCH_LAG) { /* its bounds allow for calls that were not read */
        if (!has_figure && app_declares_watch(j->journal, group)) {
            check_missing(j, e, group);
        }
        return;
    }
    /* A canary gives longest-unserved a value even if no call is known. */
    const bool has_calls = figures_find(&j->figures, FIGURE_CALLS_SERVED, group) != NULL;
    const struct instance_view *unseen = app_unseen_instance(
        j->journal, group, has_figure && (has_calls || e->kind == FIGURE_OPEN_CONNECTIONS));
    if (unseen != NULL) {
        struct buf text = {.mem = j->journal->mem};
        begin_text(j, subject_of(j->journal, e->kind, group), &text);
        buf_printf(&text,
                   " cannot be checked: the calls of %s cannot be read\n"
                   "A proxy, the v2 API and some kinds of TLS hide them.",
                   unseen->name);
        const char *advice = text_printf(j->journal->mem,
                                         "a limit without a name applies to each application; to "
                                         "leave one out, name the others: `%s: {NAME: LIMIT}`",
                                         figure_types[e->kind].name);
        rule_broken(j->journal, RULE_EXPECT_ATTEMPTS,
                    (struct breach){.at = e->compare.at,
                                    .advice = advice,
                                    .text = buf_cstr(&text),
                                    .origin = {.from_ns = j->from_ns, .to_ns = j->to_ns}});
    } else if (!has_figure) {
        check_value(j, e, &(struct figure){.kind = e->kind, .group = group}); /* it has made none */
    }
}

static void check_each_application(struct figure_checking *j, const struct figure_expect *e)
{
    const struct scenario *s = j->journal->s;
    for (size_t i = 0; i < scenario_group_count(s); i++) {
        if (scenario_group_app(s, i) != NULL) {
            check_other_calls(j, e, i);
        }
    }
    if (j->journal->instance_count > s->instance_count) {
        check_other_calls(j, e, GROUP_COMMAND);
    }
}

/* True if the run has faults, and the group has sent requests that had all ended before the first.
 * GROUP_EACH stands for all clients together. */
static bool has_requests_only_before_faults(const struct journal *journal, size_t group)
{
    const int64_t fault_ns = journal_first_fault_ns(journal);
    bool has_requests = false;
    ARRAY_EACH (op, journal->ops) {
        if (op->key != NULL && !op->settling &&
            (group == GROUP_EACH || request_group(journal, op) == group)) {
            if (op->return_ns == NEVER_NS || op->return_ns >= fault_ns) {
                return false;
            }
            has_requests = true;
        }
    }
    return has_requests && fault_ns != INT64_MAX;
}

static void check_clients_met_faults(struct figure_checking *j, const struct figure_expect *e)
{
    const bool is_about_requests = e->kind == FIGURE_SERVED || e->kind == FIGURE_LATENCY_P50 ||
                                   e->kind == FIGURE_LATENCY_P99 || e->kind == FIGURE_LATENCY_MAX;
    if (!is_about_requests || j->during != NULL || j->journal->cut_short ||
        !has_requests_only_before_faults(j->journal, e->group)) {
        return;
    }
    struct buf text = {.mem = j->journal->mem};
    begin_text(j, subject_of(j->journal, e->kind, e->group), &text);
    buf_add_str(&text, " cannot be checked: the clients had stopped before the first fault");
    rule_broken(j->journal, RULE_EXPECT_ATTEMPTS,
                (struct breach){
                    .at = e->compare.at,
                    .text = buf_cstr(&text),
                    .advice = "let them run longer, or name the time that you mean with `during`"});
}

static void check_one(struct figure_checking *j, const struct figure_expect *e)
{
    const struct scenario *s = j->journal->s;
    size_t missing = e->group;
    bool found = false;
    if (e->kind == FIGURE_WATCH_LAG && e->group == GROUP_EACH && scenario_load_holds_watch(s) &&
        !has_declared_watch(j->journal, GROUP_EACH)) {
        return; /* the parser has added this limit for those clients, as `watch-staleness` */
    }
    ARRAY_EACH (f, j->figures.list) {
        if (!is_limited_by(f, e)) {
            continue;
        }
        if (!figure_covers_rest_of_run(j->journal, e->kind, j->to_ns) ||
            is_exceeded_for_good(&e->compare, f->value)) {
            check_value(j, e, f);
        }
        found = true;
    }
    for (size_t i = scenario_group_count(s); i-- > 0 && e->group == GROUP_EACH && found;) {
        bool lacks =
            figure_fits_group(s, e->kind, i) && figures_find(&j->figures, e->kind, i) == NULL;
        missing = lacks ? i : missing;
    }
    if (found && e->group == GROUP_EACH && figure_types[e->kind].scopes == OF_CALLS &&
        stays_missing(j, e->kind)) {
        check_each_application(j, e);
    }
    check_clients_met_faults(j, e);
    if (found && missing == e->group) {
        rule_held(j->journal, RULE_EXPECT_ATTEMPTS);
    } else if (stays_missing(j, e->kind)) {
        check_missing(j, e, missing);
    }
}

/* True if the limit has failed for the leaders of this application. */
static bool has_failed(const struct journal *journal, const struct figure_expect *e, size_t group)
{
    const uint64_t instances = app_instances(scenario_group_app(journal->s, group));
    ARRAY_EACH (failure, journal->failures) {
        if (failure->limit == e &&
            (failure->origin.instances == 0 || (failure->origin.instances & instances) != 0)) {
            return true;
        }
    }
    return false;
}

static void check_one_after_run(struct figure_checking *j, const struct figure_expect *e)
{
    ARRAY_EACH (f, j->figures.list) {
        if (is_limited_by(f, e) && !has_failed(j->journal, e, f->group)) {
            check_value(j, e, f);
        }
    }
}

static void check_list(struct journal *journal, const struct figure_expects *list,
                       const char *during, struct span span, bool is_after_run)
{
    bool has_any = false;
    ARRAY_EACH (e, *list) {
        has_any |= !is_after_run || figure_covers_rest_of_run(journal, e->kind, span.to_ns);
    }
    if (!has_any) {
        return;
    }
    const struct figures figures =
        journal->cut_short ? figures_so_far(journal, span.from_ns, span.to_ns, span.rest_ns)
                           : figures_during(journal, span.from_ns, span.to_ns);
    struct figure_checking j = {journal,      figures,    during,
                                span.from_ns, span.to_ns, span_is_final(journal, &span)};
    ARRAY_EACH (e, *list) {
        if (!is_after_run) {
            check_one(&j, e);
        } else if (figure_covers_rest_of_run(journal, e->kind, span.to_ns)) {
            check_one_after_run(&j, e);
        }
    }
    figures_fini(&j.figures);
}

static bool list_awaits(const struct journal *journal, const struct figure_expects *list,
                        int64_t from_ns, int64_t to_ns)
{
    if (list->count == 0 || from_ns == NEVER_NS || to_ns == NEVER_NS) {
        return false;
    }
    struct figures figures = figures_during(journal, from_ns, to_ns);
    bool awaits = false;
    ARRAY_EACH (e, *list) {
        ARRAY_EACH (f, figures.list) {
            awaits |= is_limited_by(f, e) && (f->bounds.unseen & UNSEEN_SO_FAR) != 0 &&
                      figure_against(f, e) == LIMIT_UNDECIDED;
            awaits |= is_limited_by(f, e) && downtime_awaits_end(journal, e, f, from_ns, to_ns);
        }
    }
    figures_fini(&figures);
    return awaits;
}

bool expected_figures_await_requests(const struct journal *journal)
{
    bool awaits = false;
    for (size_t i = 0; i < journal->s->end_count && !awaits; i++) {
        awaits =
            list_awaits(journal, &journal->s->ends[i].figures, journal->zero_ns, journal->end_ns);
    }
    for (size_t i = 0; i < journal->s->interval_count && !awaits; i++) {
        const struct interval_expect *e = &journal->s->intervals[i];
        awaits = list_awaits(journal, &e->figures, interval_from_ns(journal, e),
                             journal_point_ns(journal, &e->to));
    }
    return awaits;
}

static void check_lists(struct journal *journal, bool is_after_run)
{
    for (size_t i = 0; i < journal->s->end_count; i++) {
        check_list(journal, &journal->s->ends[i].figures, NULL, span_of_timeline(journal),
                   is_after_run);
    }
    for (size_t i = 0; i < journal->s->interval_count; i++) {
        const struct interval_expect *e = &journal->s->intervals[i];
        const struct span span = span_of_interval(journal, e);
        if (span.from_ns != NEVER_NS && span.to_ns != NEVER_NS) {
            check_list(journal, &e->figures, e->text, span, is_after_run);
        } else if (e->figures.count > 0 && !is_after_run) {
            fail_open_interval(journal, e);
        }
    }
}

void check_expected_figures(const struct facts *facts)
{
    check_lists(facts->journal, false);
}

void check_expected_leaders(const struct facts *facts)
{
    check_lists(facts->journal, true);
    check_single_leaders(facts->journal);
}

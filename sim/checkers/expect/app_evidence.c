/* Requires evidence that applications were at work when the faults came, and that what they report
 * can depend on those faults. */
#include "base/duration.h"
#include "base/macros.h"
#include "impl.h"

#define BRIEF_SHARE   20 /* leaders that lead for less than one in so many seconds are brief */
#define BRIEF_TERM_NS (100 * MS_NS) /* two shorter terms would hardly ever overlap */

bool faults_are_drawn(const struct journal *journal)
{
    bool is_drawn = journal->s->from.given || journal->given->failpoints.chance_ppm != 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        is_drawn |= journal->given->nemesis[i].mean_ns != 0 && i != NEMESIS_MEMBERSHIP &&
                    i != NEMESIS_COMMANDS;
    }
    return is_drawn;
}

void fail_unmet(struct journal *journal, const char *text, const char *why)
{
    if (journal->failures.count == 0) {
        rule_broken(journal, RULE_FAULT_MET, (struct breach){.text = text, .why = why});
    }
}

/* Work at the first fault -----------------------------------------------------------------------*/

/* True if an application can meet the faults without a word to the cluster. */
static bool faults_hit_only_instances(const struct journal *journal)
{
    bool hits_instances = journal->s->site_count > 0;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        hits_instances |= action_names_instances(&journal->s->steps[i].action);
    }
    ARRAY_EACH (fault, journal->faults) {
        hits_instances &= !fault_harms(fault) || fault->victims == 0;
    }
    return hits_instances;
}

static bool awaits_exit(const struct scenario *s)
{
    for (size_t i = 0; i < s->step_count; i++) {
        if (s->steps[i].action.kind == ACTION_EXIT && action_names_instances(&s->steps[i].action)) {
            return true;
        }
    }
    return false;
}

/* Returns when the instance last exchanged bytes with a member, or waited for one; 0: never. */
static int64_t last_contact_ns(const struct instance_view *view)
{
    return MAX(view->traffic_ns, view->usage.waited_ns);
}

/* Returns why the work of these instances was over before this time; NULL: it was not. */
static const char *why_over(struct journal *journal, const struct instance_view *views,
                            size_t count, bool needs_traffic, int64_t time_ns)
{
    int64_t ended_ns = NEVER_NS;
    int64_t traffic_ns = 0;
    int64_t work_ns = 0;
    int64_t cleanup_ns = 0;
    for (const struct instance_view *v = views; v < views + count; v++) {
        ended_ns = MAX(ended_ns, v->ended_ns != NEVER_NS && v->state == INSTANCE_DOWN ? v->ended_ns
                                                                                      : INT64_MAX);
        traffic_ns = MAX(traffic_ns, last_contact_ns(v));
        work_ns = MAX(work_ns, MAX(v->usage.work_ns, v->usage.waited_ns));
        cleanup_ns = MAX(cleanup_ns, v->usage.cleanup_ns);
    }
    if (ended_ns < time_ns) {
        return journal_text(journal, "ended at %ss", failure_time(journal, ended_ns));
    }
    if (needs_traffic && work_ns != 0 && work_ns < time_ns && cleanup_ns >= time_ns) {
        return journal_text(journal, "sent its last request, other than deletions, at %ss",
                            failure_time(journal, work_ns));
    }
    if (!needs_traffic || traffic_ns >= time_ns || time_ns == INT64_MAX) {
        return NULL;
    }
    return traffic_ns == 0 ? "had not connected to a member"
                           : journal_text(journal, "last talked to a member at %ss",
                                          failure_time(journal, traffic_ns));
}

static void check_workload(struct journal *journal, const char *name,
                           const struct instance_view *views, size_t count, bool needs_traffic)
{
    int64_t fault_ns = journal_first_fault_ns(journal);
    needs_traffic =
        needs_traffic && journal->member_count > 0 && journal_can(journal, HAS_VIRTUAL_TIME);
    const char *why = why_over(journal, views, count, needs_traffic, fault_ns);
    bool is_met = why == NULL && fault_ns != INT64_MAX;
    if (is_met) {
        rule_held(journal, RULE_FAULT_MET);
    }
    if (faults_are_drawn(journal)) {
        add_evidence(journal,
                     journal_text(journal, "%s still at work when the first fault begins", name),
                     is_met, why != NULL ? EVIDENCE_CHANCES : 0);
    } else if (why != NULL && fault_ns != INT64_MAX) {
        fail_unmet(journal,
                   journal_text(journal, "%s %s, before the first fault at %ss", name, why,
                                failure_time(journal, fault_ns)),
                   "it was tested without faults; for a short test suite, use the scenario "
                   "test-suite, whose faults follow the application's requests");
    }
}

/* Contact with other hosts ----------------------------------------------------------------------*/

/* What any of some instances has done. */
struct activity {
    bool reached_member;
    bool reached_instance;
    bool met_fault;
    bool wrote_calls;
    bool runs; /* at the end of the timeline */
    size_t leaders;
    int64_t traffic_ns;     /* see last_contact_ns */
    int64_t longest_gap_ns; /* between two requests */
    int64_t leader_wrote_ns;
};

static struct activity activity_of(const struct instance_view *views, size_t count)
{
    struct activity all = {0};
    for (const struct instance_view *v = views; v < views + count; v++) {
        all.reached_member |= v->traffic_ns != 0;
        all.reached_instance |= v->reached_instance;
        all.met_fault |= v->met_fault;
        all.wrote_calls |= v->calls > 0;
        all.runs |= v->state != INSTANCE_DOWN;
        all.leaders += v->ever_led;
        all.traffic_ns = MAX(all.traffic_ns, last_contact_ns(v));
        all.longest_gap_ns = MAX(all.longest_gap_ns, v->usage.longest_gap_ns);
        all.leader_wrote_ns = MAX(all.leader_wrote_ns, v->usage.leader_wrote_ns);
    }
    return all;
}

/* True if the run had faults, and a program that talks to no other host can notice none of them. */
static bool faults_need_network(const struct journal *journal)
{
    ARRAY_EACH (fault, journal->faults) {
        /* A fault that spares the members has no `effects`. */
        bool is_of_links =
            strcmp(fault->kind, "partition") == 0 || strcmp(fault->kind, "link") == 0;
        if (fault_harms(fault) && !is_of_links && fault->victims == 0) {
            return false;
        }
    }
    return journal_first_fault_ns(journal) != INT64_MAX;
}

bool cluster_is_untouched(const struct journal *journal)
{
    revision_t newest = 0;
    revision_t explained = 1;
    for (size_t i = 0; i < journal->member_count; i++) {
        newest = MAX(newest, journal->members[i].revision);
    }
    ARRAY_EACH (call, journal->calls.calls) {
        explained += call->end == CALL_END_OK && call->method == METHOD_PUT &&
                     call->route->client->source == SOURCE_SETTLE;
    }
    return journal->member_count == 0 ||
           (journal->system->has_revisions && journal->epochs.count == 1 && newest != 0 &&
            newest <= explained);
}

/* No seed is to blame for these, so one run decides them. */
static void check_contact(struct journal *journal, const struct app_spec *app)
{
    const struct activity all = activity_of(&journal->instances[app->first], app->count);
    bool reports_success = all.wrote_calls || app->checks[APP_FINALLY].count > 0;
    bool elects = all.leaders > 0 && app->count > 1 && app_has_leader_expectation(journal->s, app);
    bool is_alone = !all.reached_member && !all.reached_instance;
    if (is_alone && reports_success &&
        (faults_need_network(journal) || (all.wrote_calls && journal->member_count > 0))) {
        fail_unmet(journal,
                   journal_text(journal, "%s never exchanged a byte with another host", app->name),
                   "what it reports cannot depend on the servers or the network");
    } else if (elects && !all.reached_instance && cluster_is_untouched(journal)) {
        fail_unmet(journal,
                   journal_text(journal,
                                "the instances of %s neither wrote a key nor talked to each other",
                                app->name),
                   "no election has chosen their leader, so the faults could not affect it");
    }
}

/* An application that hangs after its first error would meet only one fault. */
static void check_return(struct journal *journal, const char *name, const struct activity *all)
{
    int64_t healed_ns = INT64_MAX;
    ARRAY_EACH (fault, journal->faults) {
        if (fault_harms(fault) && fault->to_ns != NEVER_NS) {
            healed_ns = MIN(healed_ns, fault->to_ns + SEC_NS);
        }
    }
    if (all->runs && all->reached_member &&
        healed_ns < journal->end_ns - MAX(10 * SEC_NS, all->longest_gap_ns)) {
        add_evidence(journal,
                     journal_text(journal, "%s still at work after a fault has ended", name),
                     all->traffic_ns > healed_ns, EVIDENCE_CHANCES / 2);
    }
}

bool faults_follow_requests(const struct journal *journal)
{
    bool follow = false;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        follow |= journal->given->nemesis[i].aims == 1U << AIM_APPLICATION;
    }
    return follow;
}

/* A health check or a periodic job may have the purpose of seeing what the faults have left. So it
 * only has to meet them if `is_required`. */
static void check_overlap(struct journal *journal, const char *name, const struct activity *all,
                          bool is_required)
{
    bool has_slept = !all->met_fault && all->traffic_ns >= journal_first_fault_ns(journal);
    if (has_slept) {
        note_partly_tested(journal,
                           journal_text(journal,
                                        "%s sent no request during a fault, or within 5s after one",
                                        name));
    }
    if (is_required) {
        add_evidence(journal, journal_text(journal, "a request of %s during a fault", name),
                     all->met_fault, has_slept ? EVIDENCE_CHANCES / 2 : 0);
    }
}

/* Leaders ---------------------------------------------------------------------------------------*/

static bool fault_begins_between(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (fault, journal->faults) {
        if (fault_harms(fault) && fault->from_ns >= from_ns && fault->from_ns <= to_ns) {
            return true;
        }
    }
    return false;
}

/* True if the instances have led for a fair part of the timeline, or when a fault began. The short
 * terms of a lock also count, if one after the first fault has had time for some work. */
static bool leaders_were_exposed(const struct journal *journal, const struct app_spec *app)
{
    int64_t fault_ns = journal_first_fault_ns(journal);
    if (activity_of(&journal->instances[app->first], app->count).leader_wrote_ns >= fault_ns) {
        return true;
    }
    uint64_t leading = 0;
    int64_t since_ns = 0;
    int64_t led_ns = 0;
    ARRAY_EACH (e, journal->instance_events) {
        if (e->instance >= journal->s->instance_count || e->time_ns > journal->end_ns ||
            (app_instances(app) & bit(e->instance)) == 0) {
            continue;
        }
        uint64_t before = leading;
        leading &= ~bit(e->instance);
        leading |= e->state == INSTANCE_LEADING ? bit(e->instance) : 0;
        if (before == 0) {
            since_ns = e->time_ns;
        } else if (leading == 0 &&
                   (fault_begins_between(journal, since_ns, e->time_ns) ||
                    (since_ns >= fault_ns && e->time_ns - since_ns >= BRIEF_TERM_NS))) {
            return true;
        } else if (leading == 0) {
            led_ns += e->time_ns - since_ns;
        }
    }
    if (leading != 0 && fault_begins_between(journal, since_ns, journal->end_ns)) {
        return true;
    }
    led_ns += leading != 0 ? journal->end_ns - since_ns : 0;
    return led_ns >= (journal->end_ns - journal->zero_ns) / BRIEF_SHARE;
}

static void check_leaders(struct journal *journal, const struct app_spec *app)
{
    if (!app_has_leader_expectation(journal->s, app) ||
        app_limits_leaderless_time(journal->s, app) ||
        activity_of(&journal->instances[app->first], app->count).leaders == 0) {
        return;
    }
    bool is_exposed = leaders_were_exposed(journal, app);
    if (faults_are_drawn(journal)) {
        add_evidence(
            journal,
            journal_text(journal, "an instance of %s that leads when a fault begins", app->name),
            is_exposed, EVIDENCE_CHANCES / 2);
    } else if (!is_exposed) {
        fail_unmet(
            journal,
            journal_text(journal,
                         "%s had a leader for less than %d%% of the timeline, and none when a "
                         "fault began",
                         app->name, 100 / BRIEF_SHARE),
            "a fault can wait for a leader with `when`; if brief leaders are right, expect "
            "`time-without-holder`");
    }
}

static void check_apps(struct journal *journal)
{
    const struct scenario *s = journal->s;
    const char *name = s->app_count == 1 ? s->apps[0].name : "the applications";
    const struct activity all = activity_of(journal->instances, s->instance_count);
    if (!awaits_exit(s)) {
        check_workload(journal, name, journal->instances, s->instance_count,
                       !faults_hit_only_instances(journal));
        check_return(journal, name, &all);
        check_overlap(journal, name, &all, faults_are_drawn(journal));
    }
    for (size_t i = 0; i < s->app_count && journal_first_fault_ns(journal) != INT64_MAX; i++) {
        if (s->apps[i].tool == APP_NO_TOOL && journal_can(journal, HAS_VIRTUAL_TIME)) {
            check_contact(journal, &s->apps[i]);
        }
        check_leaders(journal, &s->apps[i]);
    }
    for (size_t i = 0; i < s->app_count && journal_can(journal, HAS_VIRTUAL_TIME); i++) {
        if (s->apps[i].tool == APP_NO_TOOL) {
            check_application_requests(journal, &s->apps[i]);
        }
    }
}

/* Beside `apps`, the command may be their client. */
static void check_command(struct journal *journal)
{
    const struct instance_view *command = &journal->instances[journal->s->instance_count];
    const struct activity all = activity_of(command, 1);
    check_workload(journal, "the application", command, 1, journal->s->app_count == 0);
    if (faults_are_drawn(journal) && journal_can(journal, HAS_VIRTUAL_TIME) &&
        !all.reached_member && !all.reached_instance) {
        fail_unmet(journal, "the application never exchanged a byte with another host",
                   "no seed would have tested it; does it use ETCDCTL_ENDPOINTS?");
    }
    if (journal->s->app_count == 0) {
        check_overlap(journal, "the application", &all, faults_follow_requests(journal));
    }
    if (journal_can(journal, HAS_VIRTUAL_TIME)) {
        check_application_requests(journal, NULL);
    }
}

void check_application_evidence(struct journal *journal)
{
    if (journal->s->app_count > scenario_tool_count(journal->s)) {
        check_apps(journal);
    }
    if (journal->instance_count > journal->s->instance_count) {
        check_command(journal);
    }
}

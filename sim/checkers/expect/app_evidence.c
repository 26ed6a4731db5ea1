/* Three plain facts show that a run has not tested an application: it had exited before the first
 * fault, it never tried to connect, or nothing that it sent was served although the cluster could
 * serve. Nothing here guesses what an application is meant to do.
 *
 * An application counts as never served after five failed calls of one method in one run, or after
 * failed calls in two runs of a campaign. For the command after `--`, one failure without a fault
 * is enough. In a scenario with `apps`, a command that connects to an instance or only asks for
 * steps needs no member. */
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/attempts.h"

/* One application, all of them, or the command after `--`. */
struct subject {
    const char *name;
    const struct instance_view *views;
    size_t count;
};

bool recording_is_exempt(const struct journal *journal, enum rule_name rule)
{
    const struct origin *from = &journal->s->from;
    return from->given &&
           (from->fails == NULL ||
            !slice_starts_with(slice_str(from->fails), rule_fingerprint(rule_at(rule))));
}

bool faults_are_drawn(const struct journal *journal)
{
    bool is_drawn = (recording_is_exempt(journal, RULE_FAULT_MET) &&
                     recording_is_exempt(journal, RULE_APPLICATION_DECIDED)) ||
                    journal->given->failpoints.chance_ppm != 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        is_drawn |= scenario_draws_kind(journal->given, i, &journal->options.apps) &&
                    i != NEMESIS_MEMBERSHIP && i != NEMESIS_COMMANDS;
    }
    return is_drawn;
}

void fail_unmet(struct journal *journal, const char *text, const char *advice)
{
    if (!rule_has_failed(journal, RULE_FAULT_MET)) {
        rule_broken(journal, RULE_FAULT_MET, (struct breach){.text = text, .advice = advice});
    }
}

bool is_near_fault(const struct journal *journal, int64_t time_ns, int64_t margin_ns)
{
    ARRAY_EACH (fault, journal->faults) {
        int64_t open_ns = fault->once ? fault->from_ns : journal->end_ns;
        int64_t to_ns = fault->to_ns != NEVER_NS ? fault->to_ns : open_ns;
        if (fault_harms(fault) && fault->from_ns <= time_ns && time_ns <= to_ns + margin_ns) {
            return true;
        }
    }
    return false;
}

/* It had exited, or never tried to connect ------------------------------------------------------*/

/* True if an application can meet a fault without a word to another host. */
static bool has_fault_of_instance(const struct journal *journal)
{
    ARRAY_EACH (fault, journal->faults) {
        /* A fault that spares the members has no `effects`. */
        bool is_of_links =
            strcmp(fault->kind, "partition") == 0 || strcmp(fault->kind, "link") == 0;
        if (fault_harms(fault) && !is_of_links && fault->victims == 0) {
            return true;
        }
    }
    return false;
}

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

/* A connection that fails without a fault went to a wrong port, and does not count. */
static bool has_tried_to_connect(const struct journal *journal, struct subject s)
{
    bool has_tried = !journal_can(journal, HAS_VIRTUAL_TIME);
    for (const struct instance_view *v = s.views; v < s.views + s.count && !has_tried; v++) {
        has_tried = v->connected || v->reached_instance;
        ARRAY_EACH (request, v->requests.list) {
            has_tried = has_tried || is_near_fault(journal, request->end_ns, RETRY_NS);
        }
    }
    return has_tried;
}

/* True for the recording of a failure that needs no fault. No seed can add one, so it is treated
 * like any other scenario without faults. */
static bool is_without_faults(const struct journal *journal)
{
    bool has_fired_all = true;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        has_fired_all &= journal->steps[i].fired_ns != NEVER_NS;
    }
    return has_fired_all && !scenario_draws_faults(journal->given) &&
           journal_first_fault_ns(journal) == INT64_MAX;
}

/* True if the subject has sent requests, but only after all faults were over, and none has failed.
 */
static bool has_begun_too_late(const struct journal *journal, struct subject s)
{
    int64_t first_ns = INT64_MAX;
    for (const struct instance_view *v = s.views; v < s.views + s.count; v++) {
        ARRAY_EACH (request, v->requests.list) {
            if (request->result == APP_FAILED) {
                return false;
            }
            first_ns = MIN(first_ns, request->sent_ns);
        }
    }
    bool is_late = first_ns != INT64_MAX && !is_near_fault(journal, first_ns, 0);
    ARRAY_EACH (fault, journal->faults) {
        is_late &= !fault_harms(fault) || fault->from_ns < first_ns;
    }
    return is_late;
}

static void check_presence(struct journal *journal, struct subject s, bool needs_cluster)
{
    int64_t fault_ns = journal_first_fault_ns(journal);
    int64_t ended_ns = NEVER_NS;
    for (const struct instance_view *v = s.views; v < s.views + s.count; v++) {
        bool has_ended = v->ended_ns != NEVER_NS && v->state == INSTANCE_DOWN;
        ended_ns = MAX(ended_ns, has_ended ? v->ended_ns : INT64_MAX);
    }
    bool has_exited = ended_ns < fault_ns;
    bool is_absent = needs_cluster && journal->member_count > 0 && fault_ns != INT64_MAX &&
                     !has_tried_to_connect(journal, s);
    bool is_met = fault_ns != INT64_MAX && !has_exited && !is_absent;
    if (is_met) {
        rule_held(journal, RULE_FAULT_MET);
    }
    /* The faults of a recording keep their times if the application's start gets slower. */
    if (is_met && needs_cluster && journal->s->from.fails != NULL &&
        !journal_was_disrupted(journal)) {
        add_evidence(journal,
                     text_printf(journal->mem,
                                 "a request of %s before the last recorded fault ends", s.name),
                     !has_begun_too_late(journal, s), EVIDENCE_CHANCES);
    }
    if (faults_are_drawn(journal) && is_without_faults(journal)) {
        rule_exempted(journal, RULE_FAULT_MET, EXEMPTION_RECORDED_WITHOUT_FAULTS);
    } else if (faults_are_drawn(journal)) {
        add_evidence(journal,
                     text_printf(journal->mem, "%s still running when the first fault begins%s",
                                 s.name,
                                 journal->member_count > 0 ? ", and trying to connect" : ""),
                     is_met, has_exited || is_absent ? EVIDENCE_CHANCES : 0);
    } else if (has_exited && fault_ns != INT64_MAX) {
        fail_unmet(journal,
                   text_printf(journal->mem, "%s exited at %ss, before the first fault at %ss",
                               s.name, failure_time(journal, ended_ns),
                               failure_time(journal, fault_ns)),
                   "it was tested without faults; for a short test suite, use the scenario "
                   "test-suite, whose faults follow the application's requests");
    } else if (is_absent) {
        fail_unmet(journal,
                   text_printf(journal->mem, "%s never tried to connect to a member", s.name),
                   "no fault can have reached it; does it use ETCDCTL_ENDPOINTS?");
    }
}

/* No seed is to blame for this, so one run decides it. */
static void check_reports(struct journal *journal, struct subject s, const struct app_spec *app)
{
    bool wrote_calls = false;
    for (const struct instance_view *v = s.views; v < s.views + s.count; v++) {
        wrote_calls |= v->calls > 0;
    }
    bool reports = wrote_calls || app->checks[APP_FINALLY].count > 0;
    if (reports && journal_first_fault_ns(journal) != INT64_MAX &&
        (!has_fault_of_instance(journal) || (wrote_calls && journal->member_count > 0)) &&
        !has_tried_to_connect(journal, s)) {
        fail_unmet(journal,
                   text_printf(journal->mem, "%s never tried to connect to another host", s.name),
                   "what it reports cannot depend on the servers or the network");
    }
}

/* Nothing was served ----------------------------------------------------------------------------*/

static bool could_have_served(const struct journal *journal, const struct app_request *request)
{
    if (request->result != APP_FAILED) {
        return request->result == APP_REJECTED;
    }
    const struct oracle_sample *sample = journal_sample_at(journal, request->end_ns);
    return sample != NULL && sample->answer.writes == ORACLE_SOUND &&
           !is_near_fault(journal, request->end_ns, RETRY_NS) &&
           strstr(request->error, "space exceeded") == NULL &&
           strstr(request->error, "corrupt cluster") == NULL;
}

static void check_service(struct journal *journal, struct subject s, struct position at)
{
    size_t chances[APP_CONNECT] = {0}; /* by method */
    const struct app_request *most = NULL;
    bool is_served = false;
    const char *except = "";
    bool had_chance = false;
    for (const struct instance_view *v = s.views; v < s.views + s.count; v++) {
        is_served |= v->requests.got_more_than_version;
        except = v->requests.got_page ? EXCEPT_PREPARATIONS : except;
        had_chance |= v->requests.was_refused_page;
        ARRAY_EACH (request, v->requests.list) {
            /* A login only prepares other requests. */
            bool is_login = request->method == METHOD_AUTHENTICATE;
            except = request->result == APP_SERVED && is_login ? EXCEPT_PREPARATIONS : except;
            is_served |= request->result == APP_SERVED && !is_login;
            if (is_served || request->method == APP_CONNECT ||
                !could_have_served(journal, request)) {
                continue;
            }
            had_chance = true;
            /* Some clients do not begin their work until they have listed the members. */
            if ((app_request_uses_data(request) || request->method == METHOD_MEMBER_LIST) &&
                ++chances[request->method] > (most != NULL ? chances[most->method] : 0)) {
                most = request;
            }
        }
    }
    if (is_served) {
        rule_held(journal, RULE_KIND_SERVED);
    } else if (most != NULL && chances[most->method] >= REQUEST_CHANCES) {
        fail_unserved(journal, app_request_name(most), at,
                      text_printf(journal->mem,
                                  "no request of %s succeeded%s, although the cluster could have "
                                  "served %zu calls of %s",
                                  s.name, except, chances[most->method], app_request_name(most)),
                      most->error);
        return;
    }
    add_evidence(journal, text_printf(journal->mem, "a request of %s that a member serves", s.name),
                 is_served, had_chance ? EVIDENCE_CHANCES / 2 : 0);
}

void check_application_evidence(struct journal *journal)
{
    const struct scenario *s = journal->s;
    if (s->app_count > scenario_tool_count(s) && !awaits_exit(s)) {
        const char *name = s->app_count == 1 ? s->apps[0].name : "the applications";
        check_presence(journal, (struct subject){name, journal->instances, s->instance_count},
                       !faults_hit_only_instances(journal));
    }
    for (size_t i = 0; i < s->app_count; i++) {
        const struct app_spec *app = &s->apps[i];
        const struct subject one = {app->name, &journal->instances[app->first], app->count};
        if (app->tool != APP_NO_TOOL) {
            continue;
        }
        check_reports(journal, one, app);
        check_application_leaders(journal, app);
        if (!attempts_may_fail(journal, SIZE_MAX)) {
            check_service(journal, one, app->at);
        }
    }
    /* A runbook may work through ssh alone, and runbook/changes says whether it was tested. */
    if (journal->instance_count == s->instance_count || s->runbook) {
        return;
    }
    /* Beside `apps`, the command may be their client. */
    const struct subject command = {"the application", &journal->instances[s->instance_count], 1};
    check_presence(journal, command, s->app_count == 0);
    if ((faults_are_drawn(journal) || s->from.given) && !has_tried_to_connect(journal, command)) {
        fail_unmet(journal, "the application never tried to connect to another host",
                   "no seed would have tested it; does it use ETCDCTL_ENDPOINTS?");
    }
    if (!attempts_may_fail(journal, SIZE_MAX)) {
        check_service(journal, command, (struct position){0});
    }
    if (journal->member_count > 0 && command.views->has_succeeded) {
        check_suite(journal, command.views);
    }
}

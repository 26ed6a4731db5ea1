/* Requires evidence that the requests of an application have had an effect: they succeed, find
 * data, and go on after an error. */
#include "base/duration.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/attempts.h"

/* Fewer refusals of a method, beside other work, may be tests of an error. */
#define REFUSALS_MIN       3
#define REFUSED_PER_SERVED 3
#define CALM_NS            (3 * SEC_NS) /* without a fault, in which a client should try again */
#define CALM_STEP_NS       (100 * MS_NS)

/* The instances of one application, or the command after `--`. */
struct subject {
    const char *name;
    const struct app_spec *app; /* NULL: the command */
    const struct instance_view *views;
    size_t count;
    struct app_usage sum; /* without the times of being stuck */
    bool reached_member;
    bool reached_instance;
    bool wrote_history;
};

static void add_up(struct subject *s)
{
    struct app_usage *sum = &s->sum;
    for (const struct instance_view *v = s->views; v < s->views + s->count; v++) {
        for (size_t i = 0; i < METHOD_COUNT; i++) {
            const struct method_usage *method = &v->usage.methods[i];
            sum->methods[i].served += method->served;
            sum->methods[i].refused += method->refused;
            sum->methods[i].mismatched += method->mismatched;
            sum->methods[i].error = method->error != NULL ? method->error : sum->methods[i].error;
        }
        for (size_t i = 0; i < APP_USE_KINDS; i++) {
            sum->kinds[i].served_ns = MAX(sum->kinds[i].served_ns, v->usage.kinds[i].served_ns);
            sum->kinds[i].has_resumed |= v->usage.kinds[i].has_resumed;
        }
        sum->waited_ns = MAX(sum->waited_ns, v->usage.waited_ns);
        sum->is_encrypted |= v->usage.is_encrypted;
        sum->was_served |= v->usage.was_served;
        sum->has_called |= v->usage.has_called;
        sum->has_missed |= v->usage.has_missed;
        sum->has_found |= v->usage.has_found;
        s->reached_member |= v->traffic_ns != 0;
        s->reached_instance |= v->reached_instance;
        s->wrote_history |= v->calls > 0;
    }
}

static bool has_used_keys(const struct subject *s)
{
    const struct kind_usage *kinds = s->sum.kinds;
    return kinds[APP_USE_READ].served_ns != 0 || kinds[APP_USE_WRITE].served_ns != 0 ||
           kinds[APP_USE_WATCH].served_ns != 0;
}

/* The rules about leaders cover these. An instance that does not lead may well do nothing. */
static bool has_leaders(const struct subject *s)
{
    return s->app != NULL && s->app->patterns[SIGN_LEADS] != NULL;
}

static bool has_check(const struct subject *s, enum app_check check)
{
    return s->app != NULL && s->app->checks[check].count > 0;
}

/* Success ---------------------------------------------------------------------------------------*/

static void check_method(struct journal *journal, const struct subject *s, enum call_method method)
{
    const struct method_usage *usage = &s->sum.methods[method];
    const char *name = call_method_name(method);
    if (usage->served > 0) {
        rule_held(journal, RULE_KIND_SERVED);
    } else if (usage->mismatched == 0 && usage->refused >= REQUEST_CHANCES &&
               (!faults_are_drawn(journal) || !has_used_keys(s))) {
        fail_unserved(journal, name, s->app != NULL ? s->app->at : (struct position){0},
                      journal_text(journal,
                                   "no %s of %s succeeded, although the cluster could have served "
                                   "%llu of them",
                                   name, s->name, (unsigned long long)usage->refused),
                      usage->error);
        return;
    }
    size_t chances = usage->refused >= REFUSALS_MIN || !has_used_keys(s) ? usage->refused : 0;
    chances += usage->mismatched >= REQUEST_CHANCES && !has_leaders(s) ? usage->mismatched : 0;
    if (usage->served + chances > 0) {
        add_evidence(journal, journal_text(journal, "a %s of %s that succeeds", name, s->name),
                     usage->served > 0, MIN(chances, EVIDENCE_CHANCES / 2));
    }
}

static bool is_rarely_served(const struct method_usage *usage)
{
    return usage->refused > REFUSED_PER_SERVED * (usage->served + usage->mismatched);
}

/* A method may have several uses, of which only a rare one works. */
static void check_share(struct journal *journal, const struct subject *s, enum call_method method)
{
    const struct method_usage *usage = &s->sum.methods[method];
    uint64_t answered = usage->served + usage->mismatched;
    bool is_rare = is_rarely_served(usage);
    if (usage->served > 0 && method != METHOD_LEASE_KEEP_ALIVE) {
        add_evidence(journal,
                     journal_text(journal,
                                  "success for at least a quarter of the %s requests of %s",
                                  call_method_name(method), s->name),
                     !is_rare && answered >= REQUEST_CHANCES,
                     is_rare && usage->refused >= 2 * REQUEST_CHANCES ? EVIDENCE_CHANCES / 2 : 0);
    }
}

/* A test suite that writes a key and finds one has a working client, so its rejected requests may
 * be tests of errors. */
static bool may_expect_errors(const struct subject *s, enum call_method method)
{
    return s->app == NULL && s->sum.kinds[APP_USE_WRITE].served_ns != 0 && s->sum.has_found &&
           is_rarely_served(&s->sum.methods[method]);
}

static void check_success(struct journal *journal, const struct subject *s)
{
    for (enum call_method method = 0; method < METHOD_COUNT; method++) {
        const struct method_usage *usage = &s->sum.methods[method];
        if (!may_expect_errors(s, method)) {
            check_method(journal, s, method);
            check_share(journal, s, method);
        } else if (usage->refused >= REFUSALS_MIN) {
            note_partly_tested(journal,
                               journal_text(journal, "most %s requests of %s were rejected: %s",
                                            call_method_name(method), s->name, usage->error));
        }
    }
    add_evidence(journal, journal_text(journal, "a request of %s that a member serves", s->name),
                 s->sum.was_served, EVIDENCE_CHANCES / 2);
}

/* Data ------------------------------------------------------------------------------------------*/

/* An application that never sees a key has no change to lose or miss. */
static void check_data(struct journal *journal, const struct subject *s)
{
    if (s->reached_instance) {
        return;
    }
    if (s->wrote_history && s->sum.has_called && !has_used_keys(s)) {
        fail_unmet(
            journal,
            journal_text(journal, "%s recorded a history, but read or wrote no key", s->name),
            "what it reports cannot depend on the servers or the network");
    } else if (has_check(s, APP_FINALLY) && (s->sum.has_missed || s->sum.has_found)) {
        add_evidence(journal,
                     journal_text(journal,
                                  "a read of %s that finds a key, or a watch with an event",
                                  s->name),
                     s->sum.has_found, EVIDENCE_CHANCES / 2);
    } else if (has_check(s, APP_FINALLY) && !s->sum.has_called) {
        add_evidence(journal, journal_text(journal, "a written key that %s could read", s->name),
                     !cluster_is_untouched(journal), EVIDENCE_CHANCES / 2);
    } else if ((has_check(s, APP_NEVER) || has_check(s, APP_FINALLY)) && !s->sum.has_found &&
               (s->sum.has_missed || s->sum.kinds[APP_USE_READ].served_ns != 0)) {
        note_partly_tested(journal,
                           journal_text(journal, "%s never found a key, or got an event", s->name));
    }
}

/* A thread that asks for the status must not stand in for one that has stopped working. */
static void check_late_work(struct journal *journal, const struct subject *s)
{
    int64_t last_ns = s->sum.waited_ns;
    for (size_t kind = APP_USE_READ; kind < APP_USE_KINDS; kind++) {
        last_ns = MAX(last_ns, s->sum.kinds[kind].served_ns);
    }
    if (has_check(s, APP_FINALLY) && last_ns != 0) {
        add_evidence(journal,
                     journal_text(journal,
                                  "a read, write, watch or lease of %s after the first fault",
                                  s->name),
                     last_ns >= journal_first_fault_ns(journal), EVIDENCE_CHANCES / 2);
    }
}

/* Errors ----------------------------------------------------------------------------------------*/

/* True if a fault that began by `begun_ns` was in force at this time. */
static bool has_fault_at(const struct journal *journal, int64_t time_ns, int64_t begun_ns)
{
    ARRAY_EACH (fault, journal->faults) {
        int64_t open_ns = fault->once ? fault->from_ns : journal->end_ns;
        if (fault_harms(fault) && fault->from_ns <= MIN(time_ns, begun_ns) &&
            time_ns <= (fault->to_ns != NEVER_NS ? fault->to_ns : open_ns)) {
            return true;
        }
    }
    return false;
}

/* True if the process had time to send such a request again, at its usual pace. Random faults
 * may never leave a pause, so only those count that can have caused the failure. */
static bool had_time_to_resume(const struct journal *journal, const struct kind_usage *usage)
{
    int64_t begun_ns = faults_are_drawn(journal) ? usage->stuck_from_ns : INT64_MAX;
    int64_t calm_ns = 0;
    for (int64_t time_ns = usage->stuck_from_ns + 2 * usage->longest_gap_ns;
         time_ns < usage->stuck_to_ns && calm_ns < CALM_NS; time_ns += CALM_STEP_NS) {
        calm_ns += has_fault_at(journal, time_ns, begun_ns) ? 0 : CALM_STEP_NS;
    }
    return calm_ns >= CALM_NS;
}

/* True if an application or a client of `load` has written after this time. */
static bool has_later_write(const struct journal *journal, int64_t time_ns)
{
    for (size_t i = 0; i < journal->instance_count; i++) {
        if (journal->instances[i].usage.kinds[APP_USE_WRITE].served_ns > time_ns) {
            return true;
        }
    }
    ARRAY_EACH (op, journal->ops) {
        if (op->load && op->service == SERVICE_WRITES && op->outcome == LOAD_OK &&
            op->call_ns > time_ns) {
            return true;
        }
    }
    return false;
}

/* True if the instance had reason to repeat this kind of request after it failed. It had none if it
 * kept sending other kinds while another instance made the reads or writes. */
static bool had_reason_to_resume(const struct journal *journal, const struct subject *s,
                                 enum app_use kind, const struct kind_usage *usage)
{
    if (kind == APP_USE_WATCH) {
        return has_later_write(journal, usage->stuck_from_ns);
    }
    return usage->was_idle || s->sum.kinds[kind].served_ns <= usage->stuck_from_ns;
}

static void check_resumption(struct journal *journal, const struct subject *s, enum app_use kind,
                             const char *noun)
{
    bool is_stuck = false;
    for (const struct instance_view *v = s->views; v < s->views + s->count; v++) {
        const struct kind_usage *usage = &v->usage.kinds[kind];
        is_stuck |=
            had_time_to_resume(journal, usage) && had_reason_to_resume(journal, s, kind, usage);
    }
    /* The command has exited with 0 all the same. */
    is_stuck |= s->app == NULL && kind == APP_USE_WRITE && s->views->usage.has_lost_write;
    add_evidence(journal,
                 journal_text(journal,
                              "a %s of %s that succeeds after one has failed, without a restart",
                              noun, s->name),
                 s->sum.kinds[kind].has_resumed, is_stuck ? EVIDENCE_CHANCES / 2 : 0);
}

/* Test suites -----------------------------------------------------------------------------------*/

static bool only_looks(enum call_method method)
{
    return method == METHOD_STATUS || method == METHOD_MEMBER_LIST || method == METHOD_ALARM ||
           method == METHOD_RANGE || method == METHOD_WATCH;
}

/* A suite may skip its tests after a look at the cluster, hide their errors, or exit before
 * them. Many leave a harmless process behind, so that alone is no reason for doubt. */
static void check_suite(struct journal *journal, const struct subject *s)
{
    const struct app_usage *usage = &s->views->usage;
    bool has_tested = usage->has_found;
    for (size_t method = 0; method < METHOD_COUNT; method++) {
        has_tested |= usage->methods[method].served > 0 && !only_looks((enum call_method)method);
    }
    add_evidence(journal,
                 "a request of the application beyond health checks and reads of absent keys",
                 has_tested, usage->has_called ? EVIDENCE_CHANCES / 2 : 0);
    add_evidence(journal,
                 "an application that waits for its child processes, or reads what it wrote",
                 !s->views->left_child || usage->has_found, EVIDENCE_CHANCES / 2);
    add_evidence(journal,
                 "a failed Put after which the application uses that key again, or reads another",
                 usage->has_followed_up, usage->has_failed_put ? EVIDENCE_CHANCES / 2 : 0);
}

void check_application_requests(struct journal *journal, const struct app_spec *app)
{
    struct subject s = {
        .name = app != NULL ? app->name : "the application",
        .app = app,
        .views = &journal->instances[app != NULL ? app->first : journal->s->instance_count],
        .count = app != NULL ? app->count : 1};
    add_up(&s);
    if (!s.reached_member || s.sum.is_encrypted || (journal->system->lacks & NEEDS_ETCD_API) != 0 ||
        attempts_may_fail(journal, SIZE_MAX)) {
        return;
    }
    check_success(journal, &s);
    if (app == NULL && faults_follow_requests(journal)) {
        check_suite(journal, &s);
    }
    if (journal_first_fault_ns(journal) == INT64_MAX || has_leaders(&s)) {
        return;
    }
    check_data(journal, &s);
    check_late_work(journal, &s);
    check_resumption(journal, &s, APP_USE_READ, "read");
    check_resumption(journal, &s, APP_USE_WRITE, "write");
    if (has_check(&s, APP_FINALLY) || has_check(&s, APP_NEVER)) {
        check_resumption(journal, &s, APP_USE_WATCH, "watch");
    }
}

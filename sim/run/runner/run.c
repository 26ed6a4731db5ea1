/* Creates the modules of a run, and advances it through its phases. */
#define _DEFAULT_SOURCE
#include "run.h"

#include <time.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/probe.h"
#include "base/text.h"
#include "child/cpu_time.h"
#include "diagnosis/diagnosis.h"
#include "facts/flags.h"
#include "hosts/hosts.h"
#include "journal/halt.h"
#include "journal/root_login.h"
#include "journal/rule_results.h"
#include "journal/warning_verdict.h"
#include "operator/runbook.h"
#include "platform/agent.h"
#include "pods/chart_date.h"
#include "pods/pods.h"
#include "runner/moments.h"
#include "scenario/date.h"
#include "scenario/grace.h"
#include "scenario/needs.h"
#include "simulated/simulated.h"
#include "systems/systems.h"
#include "timeline/failpoints.h"
#include "timeline/instances.h"

#define RUN_MEMORY_MAX    (UINT64_C(8) << 30)
#define EVENTS_BASE       UINT64_C(50000000)
#define EVENTS_PER_MINUTE UINT64_C(1000000)
#define POLLED_WARM_UP_NS MIN_NS /* how much longer than built-in ones other members may need */
#define REAL_PROGRESS_NS  (250 * MS_NS)
#define PROGRESS_EVENTS   50000 /* number of events between two calls of run_progress.show */

struct run_options run_options_default(uint64_t seed)
{
    return (struct run_options){
        .seed = seed, .until_ns = INT64_MAX, .memory_fill = -1, .keep_bytes = RUN_KEEP_BYTES};
}

uint64_t run_events_limit(const struct scenario *s)
{
    uint64_t minutes = s->until_given ? (uint64_t)(s->until_ns / (60 * SEC_NS)) : 0;
    return EVENTS_BASE + minutes * EVENTS_PER_MINUTE;
}

/* What the world and the engine report to the run -----------------------------------------------*/

static void check_login(const struct run *run)
{
    const struct root_login *login = run->journal->calls.root_login;
    if (login != NULL && login->is_locked_out) {
        machine_refuse(
            run->timeline->client_host,
            "authentication is enabled, and Quorate's clients have no valid password\ngive the "
            "user root a password, and pass it with --root-password PASSWORD");
    }
}

/* Called after each event. Updates the oracle, and checks the predicates of steps if the event has
 * changed something. */
static void after_event(struct engine_watch *watch)
{
    struct run *run = container_of(watch, struct run, watch);
    if (run->journal->record != NULL) {
        record_ran(run->journal);
    }
    if (run->timeline->hosts != NULL) {
        hosts_look(run->timeline->hosts);
        runbook_look(run->timeline);
    }
    if (run->timeline->pods != NULL) {
        pods_look(run->timeline->pods);
    }
    check_login(run);
    command_output_look(run);
    run_stop_if_signalled(run);
    if (run->timeline->cluster.changed) {
        run->timeline->cluster.changed = false;
        cluster_survey(&run->timeline->cluster, run->timeline->client_host);
        checkers_changed(run->checkers);
    } else if (facts_are_due(run->checkers->facts)) {
        cluster_survey(&run->timeline->cluster, NULL);
        checkers_due(run->checkers);
    }
    if (run->timeline->changed || (run->timeline->asks_disks && run->timeline->watched > 0)) {
        run->timeline->changed = false;
        predicates_look(run->timeline);
    }
    if (run->late_start != NULL) {
        late_start_look(run);
    }
    if (run->s->reach_count > 0) {
        reaches_look(run->timeline);
    }
    if (run->journal->system->after_event != NULL) {
        run->journal->system->after_event(&run->timeline->cluster);
    }
    if (run->stops_at != NULL) {
        run_stop_if_failed(run);
    }
    journal_limit_broken(run->journal);
    if (run->journal->stopping) {
        engine_stop(run->engine);
    }
}

/* Creating, executing and freeing a run ---------------------------------------------------------*/

/* Reads the timeouts that the members' flags set, from which the oracle derives its limits. Where
 * members have different timeouts, the longest counts. */
static void read_timeouts(struct run *run)
{
    const struct range elections = scenario_election_timeouts(run->s);
    int64_t delays_ns = 2 * run->s->known_delay_ns;
    run->journal->oracle.timeouts.election_ns = elections.high;
    run->journal->oracle.timeouts.election_least_ns = elections.low;
    run->journal->oracle.timeouts.distance_ns =
        scenario_round_trip_max_ns(run->s, true) + delays_ns;
    /* A connection attempt without an answer is given up after 1 s and the election timeout (etcd:
     * peer dial timeout); after a refused one the next follows much sooner. */
    run->journal->oracle.timeouts.redial_ns = 100 * MS_NS;
    run->journal->oracle.timeouts.round_trip_ns =
        2 * run->platform->latency_max_ns + scenario_round_trip_max_ns(run->s, false) + delays_ns;
    run->journal->oracle.timeouts.sync_ns = run->platform->sync_max_ns;
    run->journal->oracle.bound_ns = oracle_bound_ns(&run->journal->oracle.timeouts);
    run->journal->oracle.bound_local_ns = oracle_bound_local_ns(&run->journal->oracle.timeouts);
}

/* True if all members use pre-vote, by their flags or by the default of each binary that they may
 * run. The flags that a script chooses are known only when it starts a member (facts/facts.c). */
static bool has_pre_vote(const struct journal *journal)
{
    const bool scripts_choose_flags =
        journal->s->hosts.is_unconfigured || members_are_pods(&journal->options.apps.member);
    return journal->system->takes_flags &&
           (scripts_choose_flags || flag_lowest(journal, "pre-vote") != 0);
}

struct run *run_new(const struct scenario *s, const struct run_options *options)
{
    struct mem_pool *pool = mem_pool_new(RUN_MEMORY_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct run *run = mem_zalloc(mem, 1, sizeof(*run));
    run->journal = journal_new(mem, system_of(options->target));
    run->journal->options = *options;
    run->journal->options.seed = run_first_seed(s, options);
    run->journal->given = s;

    run->pool = pool;
    run->mem = mem;
    s = journal_can(run->journal, RUNS_PROGRAM) ? unmodified_scenario(run, s) : s;
    run->journal->s = s;
    if (scenario_draws(s) || options->console != NULL || s->control) {
        run->nemesis = nemesis_new(run->journal, s);
    }
    run->s = run->journal->s;
    if (options->target != NULL) {
        unmodified_try_flags(run, s->flags.count);
    }
    tcp_waits_init(run);
    const struct simulated_options simulated = {.target = options->target,
                                                .seed = run->journal->options.seed,
                                                .wall_start_ns =
                                                    date_seconds(options->apps.date) * SEC_NS,
                                                .wall_min_ns = chart_earliest_ns(run->journal),
                                                .memory_fill = options->memory_fill,
                                                .latency_max_ns = run->s->latency_max_ns,
                                                .sync_max_ns = run->s->sync_max_ns,
                                                .sync_min_ns = run->s->sync_min_ns,
                                                .file_system = run->s->file_system,
                                                .tcp_backoff = run->s->tcp_backoff,
                                                .tcp_observer = &run->tcp_observer,
                                                .recorded_files = options->recorded_files,
                                                .host_files = options->apps.host_files};
    run->platform = journal_can(run->journal, HAS_VIRTUAL_TIME) ? simulated_new(mem, &simulated)
                                                                : real_platform(run);
    run->engine = run->platform->engine;
    run->journal->platform.wall_start_ns = run->platform->wall_start_ns;
    run->journal->platform.slack_ns = run->platform->slack_ns;
    run->journal->platform.reads_messages = &run->platform->reads_messages;
    run->journal->platform.messages = &run->platform->messages;
    run->journal->platform.driver = run->platform->driver_record;
    run->journal->platform.refusals = &run->platform->refusals;
    run->journal->platform.probe_hits = run->platform->probe_hits;

    read_timeouts(run);
    if (run->journal->system->prepare != NULL) {
        run->journal->system->prepare(run->journal, run->platform);
    }
    run->journal->zero_ns = s->cold && s->discovery == 0
                                ? 0
                                : 10 * run->journal->oracle.timeouts.election_ns + 10 * SEC_NS;
    run->journal->zero_ns += s->data.given ? (int64_t)s->listed_count * MIN_NS : 0;
    run->journal->zero_ns += learners_warm_up_ns(run->s);
    run->journal->zero_ns += run->s->site_count > 0 && !s->cold ? run->journal->oracle.bound_ns : 0;
    run->journal->zero_ns +=
        !journal_can(run->journal, SEES_EVENTS) && !s->cold ? POLLED_WARM_UP_NS : 0;
    if (run->journal->system->declares_recovery_time && !s->cold) {
        run->journal->zero_ns += run->journal->oracle.bound_ns;
    }
    run->journal->until_ns = s->until_given ? run->journal->zero_ns + run->s->until_ns : INT64_MAX;
    run->engine_sink.line = trace_line;
    run->journal->record = options->record && journal_can(run->journal, HAS_VIRTUAL_TIME)
                               ? record_new(run->journal)
                               : NULL;
    run->engine->sink =
        options->sink != NULL || options->record || !journal_can(run->journal, HAS_VIRTUAL_TIME)
            ? &run->engine_sink
            : NULL;
    run->holds_lines = !journal_can(run->journal, SEES_EVENTS);
    run->watch.after = after_event;
    run->engine->watch = &run->watch;
    run->timeline = timeline_new(run->journal, run->platform, &run_listener, run);
    run->timeline->hosts = run->s->runbook && journal_can(run->journal, RUNS_RUNBOOKS)
                               ? hosts_new(run->timeline)
                               : NULL;
    containers_install(run->timeline);
    run->journal->oracle.pre_vote = has_pre_vote(run->journal);
    run->checkers = checkers_new(run->journal, checker_table);
    if (run->nemesis != NULL) {
        nemesis_attach(run->nemesis, run->timeline);
    }
    run_set_own_seed(run, options->seed);
    return run;
}

void run_free(struct run *run)
{
    /* Removes the sinks first: the end of processes from here on is not part of the run. */
    run->engine->sink = NULL;
    run->engine->watch = NULL;
    run->journal->phase = RUN_OVER;
    timeline_free_images(run->timeline);
    platform_free(run->platform);
    instances_free(run->timeline);
    cluster_fini(&run->timeline->cluster);
    added_steps_free(run->added_steps);
    diagnoses_free(run->journal);
    mem_pool_free(run->pool);
}

static int64_t clock_ns(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

/* Returns the CPU time of this process. In the simulator, it includes that of the unmodified
 * members that have ended; real members have the metric servers.cpu_ns instead. */
static int64_t cpu_ns(const struct run *run)
{
    return journal_can(run->journal, HAS_VIRTUAL_TIME) ? cpu_time_ns()
                                                       : clock_ns(CLOCK_PROCESS_CPUTIME_ID);
}

void run_start_clocks(struct run *run)
{
    run->started_wall_ns = clock_ns(CLOCK_MONOTONIC);
    run->started_cpu_ns = cpu_ns(run);
}

/* Runs the world until this time, for at most `most` events. Shows the progress in between, which
 * does not influence the run. */
static enum engine_end run_events(struct run *run, int64_t until_ns, uint64_t most)
{
    struct run_progress *progress = run->journal->options.progress;
    int64_t total_ns = run->s->until_given ? run->s->until_ns : INT64_MAX;
    total_ns =
        run->journal->options.until_ns < total_ns ? run->journal->options.until_ns : total_ns;
    while (progress != NULL && !journal_can(run->journal, HAS_VIRTUAL_TIME) &&
           journal_now(run->journal) + REAL_PROGRESS_NS < until_ns) {
        uint64_t before = run->engine->event;
        enum engine_end end =
            platform_advance(run->platform, journal_now(run->journal) + REAL_PROGRESS_NS, most);
        if (end != ENGINE_UNTIL) {
            return end;
        }
        most -= run->engine->event - before;
        progress->show(progress, journal_time(run->journal, journal_now(run->journal)), total_ns);
    }
    const bool is_slow = journal_can(run->journal, RUNS_PROGRAM) || run->s->app_count > 0;
    const uint64_t batch = is_slow ? PROGRESS_EVENTS / 10 : PROGRESS_EVENTS;
    for (; progress != NULL && most > batch; most -= batch) {
        enum engine_end end = platform_advance(run->platform, until_ns, batch);
        if (end != ENGINE_COUNTED) {
            return end;
        }
        progress->show(progress, journal_time(run->journal, journal_now(run->journal)), total_ns);
    }
    return platform_advance(run->platform, until_ns, most);
}

/* Runs the world until this time, for at most `most` events. Calls options.at_break right before
 * the event options.break_event. */
static enum engine_end run_world(struct run *run, int64_t until_ns, uint64_t most)
{
    uint64_t stop = run->journal->options.break_event;
    uint64_t before = run->engine->event;
    if (stop > before && stop - before <= most) {
        enum engine_end end = run_events(run, until_ns, stop - before - 1);
        if (end != ENGINE_COUNTED) {
            return end;
        }
        cluster_survey(&run->timeline->cluster, run->timeline->client_host);
        run->journal->options.at_break(run);
        most = most == UINT64_MAX ? most : most - (stop - before - 1);
    }
    return run_events(run, until_ns, most);
}

/* Like run_world, and calls each pause that is due. */
static enum engine_end run_with_pauses(struct run *run, int64_t until_ns, uint64_t most)
{
    const struct journal *journal = run->journal;
    bool is_zero_known = journal->phase != RUN_BOOTING || journal_can(journal, SEES_EVENTS);
    while (is_zero_known && !run->is_cut && run->pauses != NULL &&
           run->pauses->at_ns <= until_ns - journal->zero_ns) {
        const struct run_pause *pause = run->pauses;
        uint64_t before = run->engine->event;
        enum engine_end end = run_world(run, journal->zero_ns + pause->at_ns, most);
        if (end != ENGINE_UNTIL && end != ENGINE_RAN_DRY) {
            return end;
        }
        most -= run->engine->event - before;
        run->pauses = pause->next;
        pause->reached(run, pause->data);
        if (run->has_new_end) {
            return ENGINE_UNTIL;
        }
    }
    return run->is_cut ? ENGINE_STOPPED : run_world(run, until_ns, most);
}

/* Lets the clients go on under the faults that the timeline has left, while an expectation depends
 * on how their requests end. Each look at the expectations reads all requests, so the steps grow.
 * No step acts any more, so this stops before a fault would last longer than the scenario says. */
static void await_open_requests(struct run *run)
{
    struct journal *journal = run->journal;
    const int64_t most_ns =
        MIN(steps_next_repair_ns(run->timeline) - journal->end_ns, GRACE_MAX_NS);
    int64_t grace_ns = 0;
    while (grace_ns < most_ns && run->platform->trouble == NULL &&
           !run->timeline->app_checks->has_ended_run && checkers_await_requests(run->checkers)) {
        grace_ns = MIN(grace_ns + grace_ns / 2 + 10 * MS_NS, most_ns);
        journal->phase = RUN_SETTLING;
        journal->stopping = false;
        run_loop(run, journal->end_ns + grace_ns);
        journal->grace_ns = journal_now(journal) - journal->end_ns;
    }
}

/* Records when the timeline ended, and checks it. Called when its time is over, when every step has
 * finished, or when a failure has ended it. */
static void end_timeline(struct run *run)
{
    reaches_end(run->timeline);
    if (run->journal->phase == RUN_BOOTING || run->journal->phase == RUN_OVER) {
        run->journal->end_ns =
            run->journal->zero_ns; /* the run ended in the warm-up, before the timeline began */
        return;
    }
    run->journal->had_timeline = true;
    run->journal->end_ns = journal_now(run->journal);
    platform_report_dials(run->platform);
    commands_end(run->timeline);
    runbook_end(run->timeline);
    failpoint_steps_end(run->timeline);
    call_steps_end(run->timeline);
    steps_list_not_done(run->timeline);
    checkers_timeline(run->checkers);
    await_open_requests(run);
    instances_note_connections(run->timeline);
    checkers_requests(run->checkers);
}

void run_loop(struct run *run, int64_t until_ns)
{
    uint64_t ran = run->engine->event;
    uint64_t limit = run->journal->options.events_limit;
    limit = limit != 0 ? limit : run_events_limit(run->s);
    uint64_t most = limit > ran ? limit - ran : 1;
    bool asked =
        run->journal->options.events_max != 0 && run->journal->options.events_max - ran < most;
    if (asked) {
        most = run->journal->options.events_max - ran;
    }
    enum engine_end end = run_with_pauses(run, until_ns, most);
    const struct task *faulty = run->platform->aborted;
    if (end == ENGINE_COUNTED && !asked) {
        char reached[32];
        duration_format(reached, sizeof(reached),
                        journal_time(run->journal, journal_now(run->journal)) / SEC_NS * SEC_NS);
        const char *text =
            text_printf(run->journal->mem,
                        "the limit of %llu events was reached %s into the timeline\n"
                        "--max-events N allows more; first check that no message repeats endlessly",
                        (unsigned long long)limit, reached);
        rule_broken(run->journal, RULE_EVENT_LIMIT, (struct breach){.text = text});
    }
    run->journal->cut_short = run->journal->cut_short || (end == ENGINE_COUNTED && asked);
    if (faulty != NULL) {
        const char *text = text_printf(run->journal->mem, "%s was aborted: %s\n%s", faulty->name,
                                       faulty->fault, faulty->fault_text);
        uint64_t members = 0;
        for (size_t i = 0; i < run->journal->member_count; i++) {
            members |= run->journal->members[i].node == faulty->number ? bit(i) : 0;
        }
        rule_broken(run->journal, RULE_NODE_SOUND,
                    (struct breach){.text = text,
                                    .name = faulty->fault,
                                    .place = faulty->fault_text,
                                    .members = members});
    }
    if (end == ENGINE_CROWDED) {
        const char *text = "too many events at one instant: something is in a loop";
        rule_broken(run->journal, RULE_TIME_ADVANCES, (struct breach){.text = text});
    }
}

static void advance_phase(void *run, int64_t until_ns)
{
    run_loop(run, until_ns);
}

static void run_phases(struct run *run, enum phase_stage stage)
{
    const struct phase_host host = {run->timeline, advance_phase, run};
    for (const struct phase *row = phase_table; row->run != NULL; row++) {
        if (row->stage == stage && (row->only == NULL || row->only == run->journal->system)) {
            row->run(&host);
        }
    }
}

/* Ends all processes, and writes what only the platform knows into the journal. */
static void finish_platform(struct run *run)
{
    command_output_keep_junit(run);
    export_reports(run);
    export_files(run);
    cluster_survey(&run->timeline->cluster, run->timeline->client_host);
    run->journal->settle.healed = run->timeline->settle.set;
    run->journal->settle.agreed_ns = run->timeline->settle.agreed_ns;
    run_phases(run, AFTER_END);
    run->engine->sink = NULL;
    unmodified_keep_stacks(run);
    platform_finish(run->platform);
    for (size_t i = 0; i < run->platform->counters.count; i++) {
        const struct platform_counter *counter = &run->platform->counters.items[i];
        *PUSH(run, run->journal->platform.counters) =
            (struct journal_counter){counter->name, counter->value};
    }
}

/* Counts the rules about the run itself, of which a run is one case. */
static void count_soundness(struct run *run)
{
    static const enum rule_name rules[] = {RULE_NODE_SOUND, RULE_EVENT_LIMIT, RULE_TIME_ADVANCES,
                                           RULE_MACHINE_WORKS, RULE_SIMULATOR_ABLE};
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        if (run->journal->tally.rules[rules[i]].broken == 0) {
            rule_held(run->journal, rules[i]);
        }
    }
}

/* The warm-up of polled members has no fixed length. Times of the timeline are known after it. */
static void warm_up_until_ready(struct run *run)
{
    struct journal *journal = run->journal;
    run_loop(run, INT64_MAX);
    journal->stopping = !journal_goes_on(journal) || journal->phase == RUN_BOOTING;
    journal->zero_ns = journal->phase == RUN_BOOTING ? journal_now(journal) : journal->zero_ns;
    trace_release(run);
    run_diverge(run, run->diverge_ns, run->diverge_variant);
}

/* A timeline without `until` may be over before options.until_ns. It is then checked like any
 * other, and the run is cut in a later phase. */
static void postpone_cut(struct run *run)
{
    struct journal *journal = run->journal;
    const bool is_over =
        journal->phase == RUN_TIMELINE && journal->stopping && !journal->timeline_incomplete;
    if (is_over && journal->cut_short && !run->is_cut && journal->options.until_ns != INT64_MAX) {
        journal->cut_short = false;
        run_cut_at(run,
                   MAX(journal->options.until_ns, journal_time(journal, journal_now(journal))));
    }
}

static void check_needs(struct journal *journal)
{
    const struct scenario *s = journal->given;
    struct buf lacking = {.mem = journal->mem};
    if (!needs_are_met(s, journal->options.target, &journal->options.apps, &lacking)) {
        journal_add_caveat_at(journal, CAVEAT_NEEDS, s->needs.at.line, buf_cstr(&lacking));
    }
}

static void run_timeline(struct run *run)
{
    struct journal *journal = run->journal;
    const int64_t cut_ns = journal->options.until_ns;
    const bool was_cut = journal->cut_short; /* in the warm-up */
    do {
        const bool cuts = cut_ns != INT64_MAX && journal->zero_ns + cut_ns < journal->until_ns;
        run->has_new_end = false;
        journal->cut_short = was_cut || cuts;
        if (!journal->stopping || journal_can(journal, SEES_EVENTS)) {
            run_loop(run, cuts ? journal->zero_ns + cut_ns : journal->until_ns);
        }
    } while (run->has_new_end);
}

void run_go(struct run *run)
{
    run_start_clocks(run);
    boot_begin(run->timeline);
    if (!journal_can(run->journal, SEES_EVENTS)) {
        warm_up_until_ready(run);
    }
    run_timeline(run);
    postpone_cut(run);
    end_timeline(run);
    run_phases(run, BEFORE_END);
    run->journal->phase = RUN_OVER;
    finish_platform(run);
    checkers_run(run->checkers);
    if (run->journal->system->review_failures != NULL) {
        run->journal->system->review_failures(run->journal, run->platform);
    }
    pod_losses_check(run);
    unmodified_check(run);
    lacks_check(run);
    omissions_check(run);
    check_needs(run->journal);
    real_check(run);
    count_soundness(run);
    misses_add_gaps(run);
    failed_members_exempt_steps(run);
    journal_conclude(run->journal);
    run->journal->platform.wall_ns = clock_ns(CLOCK_MONOTONIC) - run->started_wall_ns;
    run->journal->platform.cpu_ns = cpu_ns(run) - run->started_cpu_ns;
}

const uint64_t *run_probe_hits(const struct run *run)
{
    return run->platform->probe_hits;
}

void run_id(const struct scenario *s, uint64_t seed, const char *build, struct buf *out)
{
    buf_printf(out, "%s/%llu@%s", s->name, (unsigned long long)seed, build);
}

void run_saved(struct run *run, const char *path, const char *id)
{
    run->journal->stored.path = text_copy(run->journal->mem, path);
    run->journal->stored.id = text_copy(run->journal->mem, id);
}

const char *run_saved_id(const struct run *run)
{
    return run->journal->stored.id;
}

#define _DEFAULT_SOURCE
#include "run.h"

#include <time.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"
#include "base/probe.h"
#include "checks.h"
#include "record.h"
#include "simulated/simulated.h"

#define RUN_MEMORY_MAX    (UINT64_C(8) << 30)
#define EVENTS_BASE       UINT64_C(50000000)
#define EVENTS_PER_MINUTE UINT64_C(1000000)
#define REAL_WARM_UP_NS   MIN_NS /* how much longer than simulated ones real members may need */
#define REAL_PROGRESS_NS  (250 * MS_NS)
#define CAUSE_COLUMNS     40
#define PROGRESS_EVENTS   50000 /* number of events between two calls of run_progress.show */

const char *verdict_name(enum verdict verdict)
{
    static const char *const names[VERDICT_COUNT] = {
        "pass",    "stopped", "unfinished",       "undecided", "unmet",
        "stalled", "unsafe",  "nondeterministic", "aborted"};
    return names[verdict];
}

int verdict_exit(enum verdict verdict)
{
    static const int exits[VERDICT_COUNT] = {0, 0, 8, 6, 7, 3, 1, 4, 5};
    return exits[verdict];
}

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

const char *run_copy(struct run *run, struct slice text)
{
    return mem_strdup(run->mem, (const char *)text.ptr, text.len);
}

const char *run_shared(struct run *run, struct slice text)
{
    uint64_t hash = hash64(text.ptr, text.len, 0);
    const char *known = map_get(&run->texts, hash);
    if (known != NULL && slice_eq_str(text, known)) {
        return known;
    }
    const char *copy = run_copy(run, text);
    if (known == NULL) {
        map_put(&run->texts, hash, (void *)(uintptr_t)copy);
    }
    return copy;
}

const char *run_text(struct run *run, const char *format, ...)
{
    struct buf text;
    va_list args;
    buf_init(&text, run->mem);
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return buf_cstr(&text);
}

struct row *row_add(struct run *run, enum row_kind kind, const char *who, const char *text)
{
    struct row *row = PUSH(run, run->rows);
    row->kind = kind;
    row->time_ns = run_now(run);
    row->who = who;
    row->text = text;
    row->op = SIZE_MAX;
    row->voters = run->cluster.newest.voter_count;
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        row->up += m->running && !m->foreign && config_votes(&run->cluster.newest, m->id);
    }
    return row;
}

struct fault *fault_add(struct run *run, const char *label, const char *kind, const char *target)
{
    struct fault *fault = PUSH(run, run->faults);
    *fault = (struct fault){label, kind, target, run_now(run), NEVER_NS};
    return fault;
}

size_t op_add(struct run *run, struct op op)
{
    op.call_event = run->engine->event;
    *PUSH(run, run->ops) = op;
    return run->ops.count - 1;
}

void op_end(struct run *run, size_t index, enum load_outcome outcome, const char *result)
{
    struct op *op = &run->ops.items[index];
    op->return_ns = run_now(run);
    op->return_event = run->engine->event;
    op->outcome = outcome;
    op->result = result;
}

/* What the world and the engine report to the run -----------------------------------------------*/

static void on_line(struct engine_sink *sink, const struct engine_line *line)
{
    struct run *run = container_of(sink, struct run, engine_sink);
    struct task *node = line->node != 0 ? run->platform->tasks.items[line->node - 1] : NULL;
    struct buf cause;
    if (run_is_real(run)) {
        real_keep_line(run, line);
        return;
    }
    if (run->record != NULL) {
        record_line(run, line);
    }
    if (run->options.sink == NULL) {
        return;
    }
    struct buf text;
    buf_init(&cause, run->mem);
    buf_init(&text, run->mem);
    words_render(run, line->text, &text);
    record_words(run, line->cause, line->node, CAUSE_COLUMNS, &cause);
    struct run_line out = {.time_ns = run_time(run, line->time_ns),
                           .event = line->event,
                           .cause = line->cause,
                           .node = node != NULL ? node->name : "",
                           .kind = line->kind,
                           .text = buf_cstr(&text),
                           .cause_text = buf_cstr(&cause)};
    run->options.sink->line(run->options.sink, &out);
    buf_fini(&cause);
    buf_fini(&text);
}

/* Called after each event. Updates the oracle, and checks the predicates of steps if the event has
 * changed something. */
static void after_event(struct engine_watch *watch)
{
    struct run *run = container_of(watch, struct run, watch);
    if (run->record != NULL) {
        record_ran(run);
    }
    if (run->cluster.changed) {
        run->cluster.changed = false;
        foresee(run);
        present_look(run, true);
    } else if (run->led.changed || run_now(run) >= run->led.due_ns) {
        present_look(run, false);
    }
    if (run->changed || (run->asks_disks && run->watched > 0)) {
        run->changed = false;
        predicates_look(run);
    }
    if (run->stopping) {
        engine_stop(run->engine);
    }
}

/* Creating, executing and freeing a run ---------------------------------------------------------*/

static int64_t flag_ms(const struct run *run, const char *name, int64_t otherwise)
{
    int64_t worst = 0;
    for (size_t i = 0; i < run->s->member_count; i++) {
        const char *text = member_flag(&run->s->members[i], &run->s->flags, name);
        uint64_t ms = (uint64_t)otherwise;
        if (text != NULL && (slice_to_u64(slice_str(text), &ms) != 0 || ms > 1000000)) {
            ms = (uint64_t)otherwise;
        }
        worst = (int64_t)ms > worst ? (int64_t)ms : worst;
    }
    return worst * MS_NS;
}

/* Reads the timeouts that the members' flags set, from which the oracle derives its limits. Where
 * members have different timeouts, the longest counts. */
static void read_timeouts(struct run *run)
{
    run->timeouts.election_ns = flag_ms(run, "election-timeout", 1000);
    /* A connection attempt without an answer is given up after 1 s and the election timeout (etcd:
     * peer dial timeout); after a refused one the next follows much sooner. */
    run->timeouts.redial_ns = 100 * MS_NS;
    run->timeouts.round_trip_ns = 2 * run->platform->latency_max_ns;
    run->timeouts.sync_ns = run->platform->sync_max_ns;
    run->bound_ns = oracle_bound_ns(&run->timeouts);
    run->bound_local_ns = oracle_bound_local_ns(&run->timeouts);
    run->pre_vote = true;
    for (size_t i = 0; i < run->s->member_count; i++) {
        const char *text = member_flag(&run->s->members[i], &run->s->flags, "pre-vote");
        run->pre_vote = run->pre_vote && (text == NULL || strcmp(text, "false") != 0);
    }
}

static int64_t call_time_ns(void *run)
{
    return run_now(run);
}

struct run *run_new(const struct scenario *s, const struct run_options *options)
{
    struct mem_pool *pool = mem_pool_new(RUN_MEMORY_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct run *run = mem_zalloc(mem, 1, sizeof(*run));
    run->given = s;
    run->options = *options;
    run->pool = pool;
    run->mem = mem;
    s = run_is_real(run) ? real_scenario(run, s) : s;
    run->s = s;
    if (scenario_draws(s) || options->console != NULL) {
        scenario_draw(run, s);
    }
    const struct simulated_options simulated = {.seed = options->seed,
                                                .memory_fill = options->memory_fill,
                                                .latency_max_ns = run->s->latency_max_ns,
                                                .sync_max_ns = run->s->sync_max_ns,
                                                .tcp_backoff = run->s->tcp_backoff};
    run->platform = run_is_real(run) ? real_platform(run) : simulated_new(mem, &simulated);
    run->engine = run->platform->engine;
    dns_apply(run, &s->dns);
    run->rng = engine_rng(run->engine, "scenario", 0);
    run->view = mem_zalloc(mem, 1, sizeof(*run->view));
    call_log_init(&run->calls, mem, call_time_ns, run);
    map_init(&run->texts, mem);
    run->leader_known = SIZE_MAX;
    read_timeouts(run);
    run->zero_ns = s->cold && s->discovery == 0 ? 0 : 10 * run->timeouts.election_ns + 10 * SEC_NS;
    run->zero_ns += run_is_real(run) && !s->cold ? REAL_WARM_UP_NS : 0;
    run->until_ns = s->until_given ? run->zero_ns + s->until_ns : INT64_MAX;
    run->engine_sink.line = on_line;
    run->record = options->record && !run_is_real(run) ? record_new(run) : NULL;
    run->engine->sink =
        options->sink != NULL || options->record || run_is_real(run) ? &run->engine_sink : NULL;
    run->watch.after = after_event;
    run->engine->watch = &run->watch;
    members_make(run);
    run->checks = checks_new(run);
    ctl_hosts_make(run);
    service_make(run);
    probes_make(run);
    loads_make(run);
    steps_make(run);
    foreign_make(run);
    run->asks_disks = predicates_ask_disks(run);
    return run;
}

void run_free(struct run *run)
{
    /* Removes the sinks first: the end of processes from here on is not part of the run. */
    run->engine->sink = NULL;
    run->engine->watch = NULL;
    run->phase = RUN_OVER;
    for (size_t i = 0; i < run->s->step_count; i++) {
        if (run->steps[i].image != NULL) {
            platform_free_image(run->platform, run->steps[i].image);
        }
    }
    if (run->foreign != NULL) {
        platform_free_image(run->platform, run->foreign);
    }
    platform_free(run->platform);
    cluster_fini(&run->cluster);
    console_free(run->real.console);
    mem_pool_free(run->pool);
}

static int64_t clock_ns(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

/* Runs the world until this time, for at most `most` events. Shows the progress in between, which
 * does not influence the run. */
static enum engine_end run_events(struct run *run, int64_t until_ns, uint64_t most)
{
    struct run_progress *progress = run->options.progress;
    int64_t total_ns = run->s->until_given ? run->s->until_ns : INT64_MAX;
    total_ns = run->options.until_ns < total_ns ? run->options.until_ns : total_ns;
    while (progress != NULL && run_is_real(run) && run_now(run) + REAL_PROGRESS_NS < until_ns) {
        uint64_t before = run->engine->event;
        enum engine_end end =
            platform_advance(run->platform, run_now(run) + REAL_PROGRESS_NS, most);
        if (end != ENGINE_UNTIL) {
            return end;
        }
        most -= run->engine->event - before;
        progress->show(progress, run_time(run, run_now(run)), total_ns);
    }
    for (; progress != NULL && most > PROGRESS_EVENTS; most -= PROGRESS_EVENTS) {
        enum engine_end end = platform_advance(run->platform, until_ns, PROGRESS_EVENTS);
        if (end != ENGINE_COUNTED) {
            return end;
        }
        progress->show(progress, run_time(run, run_now(run)), total_ns);
    }
    return platform_advance(run->platform, until_ns, most);
}

/* Runs the world until this time, for at most `most` events. Calls options.at_break right before
 * the event options.break_event. */
static enum engine_end run_world(struct run *run, int64_t until_ns, uint64_t most)
{
    uint64_t stop = run->options.break_event;
    uint64_t before = run->engine->event;
    if (stop > before && stop - before <= most) {
        enum engine_end end = run_events(run, until_ns, stop - before - 1);
        if (end != ENGINE_COUNTED) {
            return end;
        }
        run->options.at_break(run);
        most = most == UINT64_MAX ? most : most - (stop - before - 1);
    }
    return run_events(run, until_ns, most);
}

/* Records when the timeline ended, and judges it. Called when its time is over, when every step has
 * finished, or after a failure. */
static void end_timeline(struct run *run)
{
    if (run->phase == RUN_BOOTING || run->phase == RUN_OVER) {
        run->end_ns = run->zero_ns; /* the run ended in the warm-up, before the timeline began */
        return;
    }
    run->end_ns = run_now(run);
    commands_end(run);
    lost_judge(run);
    judge_end(run);
}

static void loop(struct run *run, int64_t until_ns)
{
    uint64_t ran = run->engine->event;
    uint64_t limit = run->options.events_limit;
    limit = limit != 0 ? limit : run_events_limit(run->s);
    uint64_t most = limit > ran ? limit - ran : 1;
    bool asked = run->options.events_max != 0 && run->options.events_max - ran < most;
    if (asked) {
        most = run->options.events_max - ran;
    }
    enum engine_end end = run_world(run, until_ns, most);
    const struct task *faulty = run->platform->aborted;
    if (end == ENGINE_COUNTED && !asked) {
        char reached[32];
        duration_format(reached, sizeof(reached), run_time(run, run_now(run)) / SEC_NS * SEC_NS);
        run_fail(run, VERDICT_UNFINISHED, "engine", "events", "",
                 run_text(run,
                          "the limit of %llu events was reached %s into the timeline\n"
                          "--max-events N allows more, if no message is repeated without end",
                          (unsigned long long)limit, reached));
    }
    run->cut_short = run->cut_short || (end == ENGINE_COUNTED && asked);
    if (faulty != NULL) {
        run_fail(run, VERDICT_ABORTED, "node", faulty->fault, faulty->fault_text,
                 run_text(run, "%s was aborted: %s\n%s", faulty->name, faulty->fault,
                          faulty->fault_text));
    }
    if (end == ENGINE_CROWDED) {
        run_fail(run, VERDICT_STALLED, "engine", "crowded", "",
                 "too many events at one instant: something is in a loop");
    }
}

void run_go(struct run *run)
{
    int64_t wall = clock_ns(CLOCK_MONOTONIC);
    int64_t cpu = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    foresee_begin(run);
    boot_begin(run);
    if (run_is_real(run)) {
        loop(run, INT64_MAX); /* the warm-up, which sets the times of the timeline */
        run->stopping = run->failures.count > 0 || run->phase == RUN_BOOTING;
        run->zero_ns = run->phase == RUN_BOOTING ? run_now(run) : run->zero_ns;
    }
    int64_t until = run->until_ns;
    if (run->options.until_ns != INT64_MAX && run->zero_ns + run->options.until_ns < until) {
        until = run->zero_ns + run->options.until_ns;
        run->cut_short = true;
    }
    if (!run->stopping || !run_is_real(run)) {
        loop(run, until);
    }
    bool failed = run->failures.count > 0;
    end_timeline(run);
    if (run->failures.count == 0 && !run->cut_short && keys_begin(run)) {
        run->stopping = false;
        loop(run, run->end_ns + 2 * OP_TIMEOUT_NS);
    }
    if (!failed && !run->cut_short && run->failures.count == 0 && run->s->settle) {
        run->stopping = false;
        settle_begin(run);
        loop(run, run_now(run) + run->s->settle_ns);
        bool excused = run->s->unbounded && run->beyond_budget;
        if (!run->settled && run->failures.count == 0 && !run->cut_short && !excused) {
            run_fail(run, VERDICT_STALLED, "settle", "no-progress", "",
                     run_text(run, "no progress within %llds after everything was healed",
                              (long long)(run->s->settle_ns / SEC_NS)));
        }
    }
    if (run->failures.count == 0 && !run->cut_short && application_await(run)) {
        run->stopping = false;
        loop(run, run->end_ns + run->options.application_wait_ns);
        application_judge(run);
    }
    run->phase = RUN_OVER;
    run->engine->sink = NULL;
    platform_finish(run->platform);
    /* The rules about histories explain more than the oracle, so they are the first to fail. */
    checks_end(run->checks);
    judge_oracle(run);
    judge_idle(run);
    real_judge(run);
    run->wall_ns = clock_ns(CLOCK_MONOTONIC) - wall;
    run->cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID) - cpu;
}

static int64_t share(const struct run *run, enum oracle_state state)
{
    return oracle_track_share(&run->predicted, state, run->zero_ns, run->end_ns);
}

struct run_summary run_summary(const struct run *run)
{
    const struct failure *worst = worst_failure(run);
    struct run_summary sum = {.verdict = run->cut_short ? VERDICT_STOPPED : VERDICT_PASS,
                              .fingerprint = "",
                              .target = run->options.target,
                              .reason = "",
                              .trace_hash = run->engine->hash,
                              .events = run->engine->event,
                              .sim_ns = run_now(run),
                              .timeline_ns = run->end_ns - run->zero_ns,
                              .wall_ns = run->wall_ns,
                              .cpu_ns = run->cpu_ns,
                              .members = run->member_count,
                              .bound_ns = run->bound_ns,
                              .must_ns = share(run, ORACLE_MUST),
                              .cannot_ns = share(run, ORACLE_CANNOT),
                              .may_ns = share(run, ORACLE_MAY),
                              .until_ns = run->options.until_ns};
    if (run->settled) {
        sum.settle = run->settle.set != 0 ? RUN_SETTLE_PROGRESS : RUN_SETTLE_EXCUSED;
    }
    for (size_t i = 0; i < run->s->step_count && i < 64 && !run->s->steps[i].drawn; i++) {
        bool fired = run->steps[i].phase == STEP_FIRED || run->steps[i].phase == STEP_FINISHED;
        sum.steps_fired |= (uint64_t)fired << i;
    }
    if (worst != NULL) {
        sum.verdict = worst->verdict;
        sum.reason = worst->text;
        sum.fingerprint = worst->checker;
    }
    for (size_t i = 0; i < run->ops.count; i++) {
        const struct op *op = &run->ops.items[i];
        if (op->return_ns != NEVER_NS) {
            sum.ops++;
            sum.ops_ok += op->outcome == LOAD_OK ? 1 : 0;
            sum.ops_refused += op->outcome == LOAD_REFUSED ? 1 : 0;
            sum.ops_unknown += op->outcome == LOAD_UNKNOWN ? 1 : 0;
        }
    }
    return sum;
}

void run_reason(const struct run *run, struct buf *out)
{
    const struct failure *worst = worst_failure(run);
    if (worst != NULL) {
        words_render(run, worst->text, out);
    }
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
    run->saved = run_copy(run, slice_str(path));
    run->saved_id = run_copy(run, slice_str(id));
}

const char *run_saved_id(const struct run *run)
{
    return run->saved_id;
}

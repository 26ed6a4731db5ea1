/* `quorate shrink SCENARIO`: makes a failing run small and writes it as a scenario. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/json.h"
#include "base/text.h"
#include "build.h"
#include "campaign/cpu_count.h"
#include "common_options.h"
#include "replay/input_run.h"
#include "scenario/printed_command.h"
#include "shrink/shrink.h"
#include "shrink_guard.h"
#include "suite/suite_entry.h"

#define SEEDS_MAX           100
#define UNMEASURED_SEEDS    20 /* of a regression test whose failure rate is not known */
#define LIMIT_NS            (120 * SEC_NS)
#define UNMODIFIED_LIMIT_NS (10 * MIN_NS)
#define REAL_LIMIT_NS       (20 * MIN_NS)

struct shrinker {
    struct input_run subject;
    const char *out;
    uint64_t seeds;
    uint64_t jobs;
    int64_t limit_ns;
    int64_t cpu_limit_ns;
    bool json;
    struct shrink shrink;
    int interruption; /* the signal that has ended the search; 0: none */
};

/* Appends a time in seconds, with one digit after the point. */
static void add_seconds(struct buf *out, int64_t ns)
{
    long long tenths = (long long)(ns / (SEC_NS / 10));
    buf_printf(out, "%lld.%llds", tenths / 10, tenths % 10);
}

static void add_size(struct buf *out, const struct shrink_size *size)
{
    buf_printf(out, "%zu members, %zu steps, %zu clients, %zu requests, ", size->members,
               size->steps, size->clients, size->requests);
    add_seconds(out, size->length_ns);
}

static void on_progress(const struct shrink *shrink)
{
    struct buf line;
    buf_init(&line, shrink->mem);
    if (shrink->fresh > 0) {
        buf_printf(&line, "%zu steps, %llu of %llu seeds fail", shrink->now.steps,
                   (unsigned long long)shrink->failing, (unsigned long long)shrink->fresh);
    } else {
        add_size(&line, &shrink->now);
    }
    (void)fprintf(stderr, "\r  %-9s %s; %llu runs \x1b[K", shrink_stage_name(shrink->stage),
                  buf_cstr(&line), (unsigned long long)shrink->runs);
    buf_fini(&line);
}

static void add_change(struct buf *out, const char *what, size_t before, size_t after)
{
    buf_printf(out, "  %-9s %7zu -> %zu", what, before, after);
}

static void add_changes(struct buf *out, const struct shrink_size *first,
                        const struct shrink_size *now)
{
    add_change(out, "steps", first->steps, now->steps);
    if (now->rounds > 1) {
        buf_printf(out, ", in %zu iterations", now->rounds);
    }
    buf_add_u8(out, '\n');
    add_change(out, "requests", first->requests, now->requests);
    if (now->rate > 0) {
        buf_printf(out, ", and %llu random ones a second", (unsigned long long)now->rate);
    }
    buf_add_u8(out, '\n');
    add_change(out, "clients", first->clients, now->clients);
    buf_add_u8(out, '\n');
    add_change(out, "members", first->members, now->members);
    buf_printf(out, "\n  %-9s %6llds -> %llds\n\n", "time", (long long)(first->length_ns / SEC_NS),
               (long long)(now->length_ns / SEC_NS));
}

static struct printed_command command_of_result(const struct shrinker *s)
{
    return (struct printed_command){.verb = "run",
                                    .scenario = s->out,
                                    .target = s->shrink.target,
                                    .apps = &s->shrink.apps,
                                    .s = s->subject.s,
                                    .known = s->subject.platforms.given.known};
}

static void add_commands(struct buf *out, const struct shrinker *s)
{
    const struct shrink *shrink = &s->shrink;
    struct printed_command command = command_of_result(s);
    buf_add_u8(out, '\n');
    printed_command_write(&command, out);
    buf_printf(out, "      # runs it; %s\n",
               shrink->verdict == VERDICT_UNMET ? "check that its expectation still makes sense"
                                                : "it passes once the bug is fixed");
    struct printed_command blame = command;
    blame.verb = "blame";
    blame.known.count = 0; /* it has no such option */
    printed_command_write(&blame, out);
    buf_add_str(out, "    # shows which of its faults it needs\n");
    if (shrink->failing > 0) {
        char seeds[48];
        fmt(seeds, sizeof(seeds), " --seeds 1..%llu", (unsigned long long)shrink->ci_seeds);
        command.verb = "campaign";
        command.last_options = seeds;
        printed_command_write(&command, out);
        buf_add_str(out, "    # for CI\n");
    }
}

static void add_entry(struct buf *out, const struct shrinker *s)
{
    suite_entry_write(s->out != NULL ? s->out : "FILE", s->subject.s, s->shrink.needs,
                      s->shrink.failing > 0 ? s->shrink.ci_seeds : UNMEASURED_SEEDS,
                      &s->subject.platforms, out);
}

static void add_verification(struct buf *out, const struct shrink *shrink)
{
    if (shrink->verified == 0) {
        buf_add_str(
            out, "not verified: the time limit was reached before the file could be run again\n");
    } else {
        buf_printf(out, "verified %s, trace-hash %016llx\n",
                   shrink->verified == 1 ? "once" : "twice",
                   (unsigned long long)shrink->trace_hash);
    }
}

static void tell(const struct shrinker *s)
{
    const struct shrink *shrink = &s->shrink;
    struct buf out;
    buf_init(&out, shrink->mem);
    buf_printf(&out, "the run fails with %s; %s:\n\n", shrink->fails,
               shrink->complete ? "minimized timeline" : "timeline at the time limit");
    add_changes(&out, &shrink->first, &shrink->now);
    buf_add_slice(&out, buf_slice(&shrink->why_not));
    buf_printf(&out, "%llu run%s, ", (unsigned long long)shrink->runs, text_plural(shrink->runs));
    add_seconds(&out, shrink->cpu_ns);
    if (!target_can(shrink->target, HAS_VIRTUAL_TIME)) {
        buf_printf(&out, "; %llu of %llu further runs on %s fail\n",
                   (unsigned long long)shrink->failing, (unsigned long long)shrink->fresh,
                   shrink->target->version);
    } else {
        buf_add_str(&out, shrink->counts_wall_time ? "" : " of CPU time");
        if (shrink->fresh == 0) {
            buf_add_str(&out, "; no time was left for fresh seeds\n");
        } else {
            buf_printf(&out, "; %llu of %llu fresh seeds fail, too\n",
                       (unsigned long long)shrink->failing, (unsigned long long)shrink->fresh);
        }
        add_verification(&out, shrink);
    }
    if (shrink->durability.form != FORM_UNTRIED) {
        durability_write(shrink, &out);
    } else if (shrink->failing > 0) {
        buf_printf(&out, "CI should run %llu seeds to catch this bug with 99%% probability\n",
                   (unsigned long long)shrink->ci_seeds);
    } else if (shrink->fresh > 0) {
        buf_add_str(&out, "this is not a reliable regression test yet: a later version may pass "
                          "despite the bug\n");
    }
    added_flags_write(&s->subject.added_flags, &out);
    if (shrink->story.len > 0) {
        buf_add_str(&out, "\nthe minimized run\n");
        buf_add_slice(&out, buf_slice(&shrink->story));
    }
    if (s->out != NULL) {
        add_commands(&out, s);
    }
    buf_add_str(&out,
                "\nto keep it as a regression test, add this below `tests` in quorate.yaml:\n");
    add_entry(&out, s);
    cmd_say(s->out != NULL ? stdout : stderr, "%s", buf_cstr(&out));
}

static void add_json(struct json *j, const char *key, const struct shrink_size *size)
{
    json_key_object(j, key);
    json_key_u64(j, "members", size->members);
    json_key_u64(j, "steps", size->steps);
    json_key_u64(j, "rounds", size->rounds);
    json_key_u64(j, "clients", size->clients);
    json_key_u64(j, "requests", size->requests);
    json_key_u64(j, "requests_per_second", size->rate);
    json_key_i64(j, "length_ns", size->length_ns);
    json_object_end(j);
}

static void tell_json(const struct shrinker *s)
{
    const struct shrink *shrink = &s->shrink;
    struct json j;
    struct buf out;
    buf_init(&out, shrink->mem);
    json_init(&j, &out);
    json_object(&j);
    json_key_cstr(&j, "fingerprint", shrink->fails);
    json_key_u64(&j, "seed", shrink->seed);
    add_json(&j, "from", &shrink->first);
    add_json(&j, "to", &shrink->now);
    json_key_u64(&j, "runs", shrink->runs);
    json_key_u64(&j, "forked", shrink->forked);
    json_key_i64(&j, "cpu_ns", shrink->cpu_ns);
    json_key_bool(&j, "complete", shrink->complete);
    json_key_bool(&j, "interrupted", s->interruption != 0);
    json_key_i64(&j, "verified", shrink->verified);
    json_key_u64(&j, "fresh_seeds", shrink->fresh);
    json_key_u64(&j, "failing_seeds", shrink->failing);
    added_flags_json(&s->subject.added_flags, &j);
    json_key_u64(&j, "ci_seeds", shrink->ci_seeds);
    durability_json(&shrink->durability, &j);
    struct buf entry = {.mem = shrink->mem};
    add_entry(&entry, s);
    json_key_str(&j, "test_entry", buf_slice(&entry));
    json_key_str(&j, "story", buf_slice(&shrink->story));
    json_key_str(&j, "scenario", buf_slice(&shrink->text));
    json_object_end(&j);
    buf_add_str(&out, "\n");
    cmd_json(&out);
}

static bool is_smaller(const struct shrink_size *now, const struct shrink_size *first)
{
    return now->steps < first->steps || now->requests < first->requests ||
           now->clients < first->clients || now->members < first->members ||
           now->length_ns < first->length_ns;
}

static const char *signal_name(int number)
{
    switch (number) {
    case SIGINT: return "SIGINT";
    case SIGHUP: return "SIGHUP";
    default: return "SIGTERM";
    }
}

static void tell_interrupted(const struct shrinker *s)
{
    const struct shrink *shrink = &s->shrink;
    struct buf out = {.mem = shrink->mem};
    buf_printf(&out, "the run fails with %s; smallest timeline so far:\n\n", shrink->fails);
    add_changes(&out, &shrink->first, &shrink->now);
    buf_printf(&out, "interrupted by %s after %llu run%s\n", signal_name(s->interruption),
               (unsigned long long)shrink->runs, text_plural(shrink->runs));
    buf_add_str(&out, "not verified, and not measured: how often it fails, and how many seeds CI "
                      "should run\n");
    if (s->out != NULL) {
        struct printed_command command = command_of_result(s);
        buf_add_u8(&out, '\n');
        printed_command_write(&command, &out);
        buf_add_str(&out, "    # runs it\n");
        command.verb = "shrink";
        command.known.count = 0; /* it has no such option */
        command.last_options =
            strstr(s->out, "smaller.yaml") == NULL ? " -o smaller.yaml" : " -o smallest.yaml";
        printed_command_write(&command, &out);
        buf_add_str(&out, "    # continues\n");
    }
    cmd_say(s->out != NULL ? stdout : stderr, "%s", buf_cstr(&out));
}

/* The search may have taken hours, so a result that cannot be written is printed as without -o.
 * Returns false then. */
static bool write_result(struct shrinker *s)
{
    if (s->out == NULL ||
        user_file_write(s->out, OUTFILE_ANY, &s->shrink.text, cmd_messages()) == 0) {
        return true;
    }
    cmd_say(stderr, "quorate: the scenario is on standard output instead\n");
    s->out = NULL;
    return false;
}

/* Writes the smallest scenario that has failed before the signal. A file that the user already has
 * is not given up for the mere recording of the run. */
static int finish_interrupted(struct shrinker *s, bool had_file)
{
    const struct shrink *shrink = &s->shrink;
    const char *name = signal_name(s->interruption);
    int code = EXIT_UNFINISHED;
    if (shrink->text.len == 0) {
        cmd_say(stderr, "quorate: interrupted by %s before a run had failed; nothing was written\n",
                name);
    } else if (had_file && !is_smaller(&shrink->now, &shrink->first)) {
        cmd_say(stderr, "quorate: interrupted by %s before the run was any smaller; %s is kept\n",
                name, s->out);
    } else {
        code = write_result(s) ? code : EXIT_INVALID;
        if (!s->json && s->out == NULL) {
            cmd_scenario(&shrink->text);
        }
        if (!s->json) {
            tell_interrupted(s);
        }
    }
    if (s->json) {
        tell_json(s);
    }
    return code;
}

static bool has_content(const char *path)
{
    struct stat status;
    return path != NULL && !outfile_is_stream(path) && stat(path, &status) == 0 &&
           status.st_size > 0;
}

static int shrink(struct shrinker *s)
{
    struct run_options options = input_run_options(&s->subject);
    struct buf why;
    buf_init(&why, s->shrink.mem);
    s->shrink.seeds = s->seeds;
    s->shrink.jobs = s->jobs;
    int64_t usual_ns = !run_has_processes(s->subject.s, &options)      ? LIMIT_NS
                       : !target_can(options.target, HAS_VIRTUAL_TIME) ? REAL_LIMIT_NS
                                                                       : UNMODIFIED_LIMIT_NS;
    s->shrink.limit_ns = s->limit_ns != 0 ? s->limit_ns : usual_ns;
    if (s->cpu_limit_ns != 0) {
        if (s->limit_ns != 0 || !target_can(options.target, HAS_VIRTUAL_TIME)) {
            cmd_say(stderr, "quorate: --cpu-time replaces --time, and only in the simulator\n");
            return EXIT_INVALID;
        }
        s->shrink.limit_ns = s->cpu_limit_ns;
        s->shrink.limits_cpu = true;
    }
    s->shrink.build = BUILD_ID;
    s->shrink.path = s->out;
    const bool shows_progress = isatty(STDERR_FILENO) != 0;
    const bool had_file = has_content(s->out);
    int err = 0;
    s->shrink.progress = shows_progress ? on_progress : NULL;
    s->interruption = shrink_guard_begin(&s->shrink);
    if (s->interruption == 0) {
        err = shrink_run(&s->shrink, s->subject.s, &options, &why);
        shrink_guard_end(&s->shrink, err == 0);
    }
    if (shows_progress) {
        (void)fprintf(stderr, "\r\x1b[K");
    }
    if (s->interruption != 0) {
        s->shrink.target = options.target;
        s->shrink.apps = options.apps;
        return finish_interrupted(s, had_file);
    }
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
        return err == ERR_NOT_FOUND ? EXIT_UNDECIDED : EXIT_UNMET;
    }
    const int code = write_result(s) ? EXIT_PASS : EXIT_INVALID;
    if (s->json) {
        tell_json(s);
        return code;
    }
    if (s->out == NULL) {
        cmd_scenario(&s->shrink.text);
    }
    tell(s);
    return code;
}

static int run(const struct command *command, int count, char **words)
{
    struct shrinker s = {.seeds = 4, .jobs = cpu_count_usable(SHRINK_JOBS_MAX)};
    int code = EXIT_INVALID;
    int named = app_options_parse(command, &s, &s.subject.platforms.given.apps, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 32, -1);
    s.shrink.mem = mem_pool_mem(pool);
    if (input_run_open(&s.subject, named > 0 ? words[0] : NULL, s.shrink.mem, BUILD_ID,
                       cmd_output(), cmd_messages()) == 0 &&
        user_file_check(s.out, OUTFILE_ANY, s.shrink.mem, cmd_messages()) == 0) {
        code = shrink(&s);
    }
    if (code == EXIT_PASS && shrink_guard_has_signal()) {
        cmd_say(stderr, "quorate: interrupted by a signal while the result was written\n");
        code = EXIT_UNFINISHED;
    }
    input_run_close(&s.subject);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    INPUT_RUN_OPTIONS(struct shrinker, subject),
    {.name = "-o",
     .value = "FILE",
     .at = offsetof(struct shrinker, out),
     .text = "write the scenario to this file (default: standard output)"},
    {.name = "--seeds",
     .value = "N",
     .max = SEEDS_MAX,
     .at = offsetof(struct shrinker, seeds),
     .text =
         "try each simplification with up to N seeds (default: 4); more seeds give a smaller file"},
    {.name = "--jobs",
     .value = "N",
     .max = SHRINK_JOBS_MAX,
     .at = offsetof(struct shrinker, jobs),
     .text = "number of worker processes (default: one per available CPU)"},
    {.name = "--time",
     .value = "TIME",
     .time = true,
     .at = offsetof(struct shrinker, limit_ns),
     .text = "CPU time limit per worker (default: 120s). It limits wall-clock time instead on "
             "sim:etcd and with applications (default: 10m), and on real processes (default: 20m). "
             "No run starts after it"},
    {.name = "--cpu-time",
     .value = "TIME",
     .time = true,
     .at = offsetof(struct shrinker, cpu_limit_ns),
     .text =
         "like --time, but limits CPU time on sim:etcd, on stores and with applications too, so "
         "that a busy machine gives as small a file"},
    {.name = "--json",
     .at = offsetof(struct shrinker, json),
     .text = "print one JSON object, which includes the scenario"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the minimized scenario was written"},
    {EXIT_INVALID, "an error in the command or the scenario"},
    {EXIT_UNDECIDED, "the run does not fail, so there is nothing to shrink"},
    {EXIT_UNMET, "the run fails, but its recording does not reproduce that failure"},
    {EXIT_UNFINISHED, "interrupted by a signal; the smallest scenario so far was written"},
    {0, NULL}};

const struct command command_shrink = {
    .name = "shrink",
    .summary = "minimize a failing run",
    .operands = "[SCENARIO]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Removes faults, requests, clients and members from a failing run and shortens\n"
            "its durations, as long as it still fails with the same fingerprint. Random\n"
            "requests become explicit `calls`, from which individual calls and fields are\n"
            "removed. Then it makes faults more severe, repeats them or ties them to events\n"
            "until most seeds fail. It prints the minimized timeline, how many fresh seeds\n"
            "fail, and an entry for `quorate test` with the seeds that CI should run.\n"
            "For a failure of an application, each fault waits for the call or event that it\n"
            "has to hit, and the file is tried with the program started later.",
    .options = options,
    .exits = exits,
    .examples = "quorate shrink nightly --seed 88 -o small.yaml\n"
                "quorate shrink --db night.db nightly/88 -o small.yaml",
    .run = run};

#define _DEFAULT_SOURCE
#include "survey/survey_command.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/list.h"
#include "base/text.h"
#include "campaign/cpu_count.h"
#include "etcd_bugs/table.h"
#include "rules/table.h"
#include "runner/runner.h"
#include "shipped/shipped.h"

#define CLUSTERS_MAX 16
/* No further round begins on real processes after this time, because a run can take half a minute.
 */
#define REAL_NS (30 * SEC_NS)

/* Most scenarios show their bug with every seed. The races need more. */
static const struct round {
    uint64_t first;
    uint64_t last;
    bool all;         /* false: only for bugs that the version should have */
    int64_t limit_ns; /* in the simulator; 0: none, so that a busy machine gets the same result */
} rounds[] = {{1, 1, true, 0},
              {2, 2, true, 0},
              {3, 6, false, 0},
              {7, 14, false, 10 * SEC_NS},
              {15, 40, false, 10 * SEC_NS}};

static int64_t wall_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

static int choose_bugs(struct survey_command *a)
{
    for (size_t i = 0; i < bug_count(); i++) {
        a->survey.findings[i].wanted = a->only == NULL;
    }
    for (struct slice rest = slice_str(a->only != NULL ? a->only : ""); a->only != NULL;) {
        struct slice word = slice_cut(&rest, ',');
        bool found = false;
        for (size_t i = 0; i < bug_count(); i++) {
            a->survey.findings[i].wanted |= bug_is_called(bug_at(i), word);
            found = found || bug_is_called(bug_at(i), word);
        }
        if (!found) {
            messages_error(a->messages,
                           "no known bug has the name or number \"%.*s\"; `quorate bugs "
                           "--markdown` lists them",
                           (int)word.len, (const char *)word.ptr);
            return ERR_USAGE;
        }
        if (rest.len == 0) {
            break;
        }
    }
    return 0;
}

/* Returns the value of --on for this program, which may be the folder of a release or NULL. */
static const char *platform_name(const char *on, const char *program, struct mem *mem)
{
    struct buf name = {.mem = mem};
    struct stat about;
    buf_add_str(&name, on);
    if (program != NULL && (strcmp(program, "etcd") != 0 || access(program, F_OK) == 0)) {
        bool folder = stat(program, &about) == 0 && S_ISDIR(about.st_mode);
        buf_printf(&name, "=%s%s", program, folder ? "/etcd" : "");
    }
    return buf_cstr(&name);
}

static int choose_platform(struct survey_command *a, const char *program)
{
    struct mem *mem = a->survey.mem;
    struct target *target = mem_alloc(mem, sizeof(*target));
    struct buf why = {.mem = mem};
    const char *on = a->platforms.given.on;
    if (on != NULL && program != NULL && (strchr(on, '=') != NULL || strcmp(on, "sim") == 0)) {
        messages_error(a->messages, "--on %s and %s are two servers; name one", on, program);
        return ERR_USAGE;
    }
    if (on == NULL && run_find_target(platform_name("sim:etcd", program, mem), target, &why) == 0) {
        a->survey.target = target;
        return 0;
    }
    a->platforms.given.on = platform_name(on != NULL ? on : "etcd", program, mem);
    if (platforms_open(&a->platforms, 1, mem, a->messages) != 0) {
        return ERR_USAGE;
    }
    a->survey.target = a->platforms.targets[0];
    if (on == NULL) {
        messages_error(a->messages, "%.*s\nusing real processes",
                       (int)strcspn(buf_cstr(&why), "\n"), buf_cstr(&why));
    }
    for (size_t i = 0; i < bug_count(); i++) {
        a->survey.findings[i].real = !target_can(a->survey.target, HAS_VIRTUAL_TIME);
    }
    return 0;
}

static bool is_due(const struct survey_command *a, const struct finding *f)
{
    return f->wanted && f->not_run == NULL && f->shown.command == NULL &&
           f->real == !target_can(a->target, HAS_VIRTUAL_TIME) &&
           (a->round->all || (survey_expects(&a->survey, f->bug) && f->other.command == NULL));
}

static void on_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    struct progress_meter *meter = container_of(sink, struct survey_command, sink)->meter;
    meter->sink.progress(&meter->sink, progress);
}

static bool wants(struct campaign_sink *sink, const struct scenario *s)
{
    struct survey_command *a = container_of(sink, struct survey_command, sink);
    struct finding *f = survey_finding_of(&a->survey, s);
    struct buf why = {.mem = a->survey.mem};
    if (f == NULL || !is_due(a, f)) {
        return false;
    }
    if (f->bug->needs_votes && !target_can(a->target, HAS_VIRTUAL_TIME)) {
        f->not_run = "only the simulator sees the evidence of this bug";
        return false;
    }
    const struct refusals refusals = target_refusals(a->target, s, &why);
    if (refusals.count > 0) {
        const char *reason = buf_cstr(&why) + refusals.first_reason;
        f->not_run = mem_strdup(why.mem, reason, strcspn(reason, "\n"));
    }
    return f->not_run == NULL;
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    survey_count(&container_of(sink, struct survey_command, sink)->survey, run);
}

/* Runs the scenarios that are due, with the seeds of a round. Returns an error after a message. */
static int run_round(struct survey_command *a, const char *folder, int64_t limit_ns)
{
    struct mem *mem = a->survey.mem;
    struct campaign_options options = a->line.options;
    struct buf why = {.mem = mem};
    const char *label = text_printf(mem, "round %d", (int)(a->round - rounds) + 1);
    a->meter->begin(a->meter, label);
    a->sink =
        (struct campaign_sink){.progress = on_progress, .counted = on_counted, .wants = wants};
    options.sink = &a->sink;
    options.target = a->target;
    options.seed_first = a->round->first;
    options.seed_last = a->round->last;
    options.time_ns = limit_ns;
    options.only_summaries = true;
    if (!target_can(a->target, HAS_VIRTUAL_TIME) && !a->line.jobs_given) {
        options.jobs = 4 * cpu_count_usable(CLUSTERS_MAX / 4); /* such runs mostly wait */
    }
    struct campaign *c = campaign_new(mem, &options);
    int err = campaign_add(c, folder, &why);
    if (err == 0 && campaign_scenario(c, 0) != NULL) {
        err = campaign_go(c, &why);
        a->meter->end(a->meter);
        a->survey.interrupted = campaign_unfinished(c);
    }
    if (err != 0) {
        messages_error(a->messages, "%s", buf_cstr(&why));
    }
    campaign_free(c);
    return err;
}

static int run_rounds(struct survey_command *a, const struct target *target, const char *folder)
{
    int err = 0;
    a->target = target;
    for (size_t i = 0; i < sizeof(rounds) / sizeof(rounds[0]); i++) {
        bool limited = !target_can(target, HAS_VIRTUAL_TIME) && i > 0;
        int64_t left_ns = a->began_ns + REAL_NS - wall_now();
        if (err != 0 || a->survey.interrupted || (limited && left_ns < SEC_NS)) {
            break;
        }
        a->round = &rounds[i];
        err = run_round(a, folder, limited ? left_ns : rounds[i].limit_ns);
    }
    return err;
}

/* Moves to real processes the scenarios for which the simulator lacks something. Returns their
 * target; NULL: there is no such scenario. */
static const struct target *move_undecided(struct survey_command *a, const char *program)
{
    struct mem *mem = a->survey.mem;
    struct target *real = NULL;
    struct buf why = {.mem = mem};
    for (size_t i = 0; i < bug_count() && a->platforms.given.on == NULL; i++) {
        struct finding *f = &a->survey.findings[i];
        if (f->shown.command != NULL || f->passes > 0 ||
            f->undecided_by != rule_at(RULE_SIMULATOR_ABLE)) {
            continue;
        }
        if (real == NULL) {
            real = mem_alloc(mem, sizeof(*real));
            if (run_find_target(platform_name("etcd", program, mem), real, &why) != 0) {
                return NULL;
            }
        }
        f->real = true;
    }
    return real;
}

int survey_command_run(struct survey_command *a, const char *program)
{
    if (choose_bugs(a) != 0 || choose_platform(a, program) != 0) {
        return ERR_USAGE;
    }
    const char *folder = text_printf(a->survey.mem, "%s/etcd", shipped_directory());
    a->began_ns = wall_now();
    int err = run_rounds(a, a->survey.target, folder);
    const struct target *real = err == 0 ? move_undecided(a, program) : NULL;
    if (real != NULL) {
        err = run_rounds(a, real, folder);
    }
    if (err != 0) {
        return err;
    }
    a->survey.wall_ns = wall_now() - a->began_ns;
    for (size_t i = 0; i < bug_count() && !a->survey.interrupted; i++) {
        struct finding *f = &a->survey.findings[i];
        f->not_run = f->not_run == NULL && f->runs == 0 ? "its scenario is missing" : f->not_run;
    }
    return 0;
}

/* `quorate blame SCENARIO`: shows which faults a failing run needs. */
#include "cmd.h"
#include "command.h"

#include <signal.h>

#include "base/json.h"
#include "blame_option.h"
#include "build.h"
#include "campaign/cpu_count.h"
#include "common_options.h"
#include "replay/input_run.h"

#define SEEDS_MAX 1000

struct blaming {
    struct input_run subject;
    uint64_t seeds;
    uint64_t jobs;
    int64_t limit_ns;
    bool json;
    bool verbose;
};

static void tell_json(const struct blaming *b, const struct cause *cause,
                      const struct cause_subject *failed, const struct cause_table *table,
                      struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_cstr(&j, "fingerprint", table->fingerprint);
    json_key_i64(&j, "failure_ns", table->failure_ns);
    json_key_u64(&j, "seeds", b->seeds);
    json_key_u64(&j, "forked", cause->forked);
    json_key(&j, "rows");
    cause_json_rows(table, &j);
    json_key(&j, "blame");
    cause_json(cause, failed, &j);
    added_flags_json(&b->subject.added_flags, &j);
    json_object_end(&j);
    buf_add_str(out, "\n");
    cmd_json(out);
}

static int blame(const struct blaming *b, struct mem *mem)
{
    struct cause_subject failed = {.s = b->subject.s,
                                   .options = input_run_options(&b->subject),
                                   .db = b->subject.db,
                                   .run_id = b->subject.db != NULL ? b->subject.kept.run.id : NULL};
    struct cause_study *study = mem_zalloc(mem, 1, sizeof(*study));
    struct cause_budget budget = blame_budget(b->limit_ns);
    struct buf out = {.mem = mem};
    study->seeds = b->seeds;
    budget.jobs = b->jobs;
    budget.is_given = true;
    budget.study = study;
    const struct cause cause = cause_find(&budget, &failed, 0, INT64_MAX);
    if (study->table.passes) {
        cmd_say(stderr, "quorate: the run does not fail, so there is nothing to blame\n");
        return EXIT_UNDECIDED;
    }
    failed.identifier = study->table.identifier;
    if (b->json) {
        tell_json(b, &cause, &failed, &study->table, &out);
    } else {
        added_flags_write(&b->subject.added_flags, &out);
        cause_write_table(&cause, &failed, &study->table, &out);
        if (b->verbose) {
            cause_write_commands(&cause, &failed, 0, &out);
        }
        cmd_show(stdout, &out);
    }
    if (budget.signal != 0) {
        (void)fflush(stdout);
        (void)raise(budget.signal);
    }
    return EXIT_PASS;
}

static int run(const struct command *command, int count, char **words)
{
    struct blaming b = {
        .seeds = 20, .jobs = cpu_count_usable(CAUSE_JOBS_MAX), .limit_ns = 10 * MIN_NS};
    int code = EXIT_INVALID;
    int named = app_options_parse(command, &b, &b.subject.platforms.given.apps, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 32, -1);
    struct mem *mem = mem_pool_mem(pool);
    if (input_run_open(&b.subject, named > 0 ? words[0] : NULL, mem, BUILD_ID, cmd_output(),
                       cmd_messages()) == 0) {
        code = blame(&b, mem);
    }
    input_run_close(&b.subject);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    INPUT_RUN_OPTIONS(struct blaming, subject),
    {.name = "--seeds",
     .value = "N",
     .max = SEEDS_MAX,
     .at = offsetof(struct blaming, seeds),
     .text = "compare at least N other seeds with and without a fault (default: 20)"},
    {.name = "--jobs",
     .value = "N",
     .max = CAUSE_JOBS_MAX,
     .at = offsetof(struct blaming, jobs),
     .text = "number of worker processes (default: one per available CPU)"},
    {.name = "--time",
     .value = "TIME",
     .time = true,
     .at = offsetof(struct blaming, limit_ns),
     .text = "CPU time for all experiments; on real processes, wall-clock time (default: 10m)"},
    {.name = "--verbose",
     .at = offsetof(struct blaming, verbose),
     .text = "with --db, add the commands that show the logs and start the debugger at the cause"},
    {.name = "--json",
     .at = offsetof(struct blaming, json),
     .text = "print one JSON object and nothing else"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the table was printed"},
    {EXIT_INVALID, "an error in the command or the scenario"},
    {EXIT_UNDECIDED, "the run does not fail, so there is nothing to blame"},
    {0, NULL}};

const struct command command_blame = {
    .name = "blame",
    .summary = "show which faults a failing run needs",
    .operands = "[SCENARIO]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Repeats a failing run with some of its faults and operations left out, first with\n"
            "the same seed and then with others. It prints these experiments as a table, and\n"
            "then the cause that they show. `quorate run` and `quorate test` make the same\n"
            "search with less time and fewer seeds.",
    .options = options,
    .exits = exits,
    .examples = "quorate blame small.yaml\n"
                "quorate blame nightly --seed 88 --seeds 100 --time 10m",
    .run = run};

/* `quorate blame SCENARIO`: shows which faults a failing run needs. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <stdio.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/json.h"
#include "build.h"
#include "shrink/blame.h"
#include "subject.h"

#define SEEDS_MAX 10000
#define LIMIT_NS  (120 * SEC_NS)
/* If fewer seeds than this fail with all steps, none may fail without a step although the step does
 * not matter: with 3 failures the probability is exp(-3) = 5 %. */
#define FEW_FAIL 3

struct blaming {
    struct subject subject;
    uint64_t seeds;
    int64_t limit_ns;
    bool json;
    struct blame blame;
};

static int take_seeds(void *into, const char *value)
{
    return cmd_take_number("--seeds", value, SEEDS_MAX, &((struct blaming *)into)->seeds);
}

static int take_time(void *into, const char *value)
{
    return cmd_take_time("--time", value, &((struct blaming *)into)->limit_ns);
}

static void on_progress(const struct blame *blame)
{
    cmd_say(stderr, "\r%zu of %zu steps ... ", blame->rows.count, blame->steps);
}

static void tell_row(const struct blaming *b, const char *without, const struct blame_row *row)
{
    bool needed = row->fails == 0 && b->blame.whole.fails > 0;
    cmd_say(stdout, "%5llu of %-5llu %s%s", (unsigned long long)row->fails,
            (unsigned long long)b->seeds, without, row->what);
    cmd_say(stdout, "%s", needed ? "   <- needed" : "");
    if (row->others > 0) {
        cmd_say(stdout, " (%llu fail in another way)", (unsigned long long)row->others);
    }
    cmd_say(stdout, "\n");
}

static void tell(const struct blaming *b)
{
    const struct blame *blame = &b->blame;
    cmd_say(stdout, "how many fresh seeds fail with %s\n\n", blame->fails);
    tell_row(b, "with all steps", &blame->whole);
    for (size_t i = 0; i < blame->rows.count; i++) {
        tell_row(b, "without: ", &blame->rows.items[i]);
    }
    if (blame->rows.count < blame->steps) {
        cmd_say(stdout, "%zu more steps were not tried: the CPU time was over (--time)\n",
                blame->steps - blame->rows.count);
    }
    if (blame->whole.fails > 0 && blame->whole.fails < FEW_FAIL && blame->whole.fails < b->seeds) {
        cmd_say(stdout,
                "few seeds fail, so a step can look needed by chance; more of them tell "
                "more: --seeds %llu\n",
                (unsigned long long)(b->seeds * 10 < SEEDS_MAX ? b->seeds * 10 : SEEDS_MAX));
    }
    if (blame->whole.fails == 0) {
        cmd_say(stdout, "no fresh seed fails, so this says nothing about the steps; run "
                        "`quorate shrink` first\n");
    }
}

static void add_row(struct json *j, const struct blame_row *row)
{
    json_object(j);
    json_key(j, "without");
    json_cstr(j, row->what);
    json_key(j, "fails");
    json_u64(j, row->fails);
    json_key(j, "fails_otherwise");
    json_u64(j, row->others);
    json_object_end(j);
}

static void tell_json(const struct blaming *b)
{
    const struct blame *blame = &b->blame;
    struct json j;
    struct buf out;
    buf_init(&out, blame->mem);
    json_init(&j, &out);
    json_object(&j);
    json_key(&j, "fingerprint");
    json_cstr(&j, blame->fails);
    json_key(&j, "seeds");
    json_u64(&j, b->seeds);
    json_key(&j, "steps");
    json_u64(&j, blame->steps);
    json_key(&j, "rows");
    json_array(&j);
    add_row(&j, &blame->whole);
    for (size_t i = 0; i < blame->rows.count; i++) {
        add_row(&j, &blame->rows.items[i]);
    }
    json_array_end(&j);
    json_object_end(&j);
    cmd_say(stdout, "%s\n", buf_cstr(&out));
}

static int blame(struct blaming *b)
{
    struct run_options options = subject_options(&b->subject);
    struct buf why;
    buf_init(&why, b->blame.mem);
    b->blame.seeds = b->seeds;
    b->blame.limit_ns = b->limit_ns;
    b->blame.build = BUILD_ID;
    b->blame.progress = isatty(STDERR_FILENO) != 0 ? on_progress : NULL;
    int err = blame_run(&b->blame, b->subject.s, &options, &why);
    if (b->blame.progress != NULL) {
        cmd_say(stderr, "\r\x1b[K");
    }
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
        return err == ERR_NOT_FOUND ? EXIT_UNDECIDED : EXIT_UNMET;
    }
    if (b->json) {
        tell_json(b);
    } else {
        tell(b);
    }
    return EXIT_PASS;
}

static int run(const struct command *command, int count, char **words)
{
    struct blaming b = {.seeds = 20, .limit_ns = LIMIT_NS};
    int code = EXIT_INVALID;
    int named = command_parse(command, &b, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 32, -1);
    b.blame.mem = mem_pool_mem(pool);
    if (subject_open(&b.subject, named > 0 ? words[0] : NULL, b.blame.mem) == 0) {
        code = blame(&b);
    }
    subject_close(&b.subject);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    SUBJECT_OPTIONS(struct blaming, subject),
    {.name = "--seeds",
     .value = "N",
     .take = take_seeds,
     .text = "repeat the run with seeds 1 to N for each step; 20 without it"},
    {.name = "--time",
     .value = "TIME",
     .take = take_time,
     .text = "try no further step after this much CPU time; 120s without it"},
    {.name = "--json",
     .at = offsetof(struct blaming, json),
     .text = "print one JSON object and nothing else"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the table was printed"},
    {EXIT_INVALID, "a mistake in the command or the scenario"},
    {EXIT_UNDECIDED, "the run does not fail, so there is nothing to blame"},
    {EXIT_UNMET, "the run cannot be written as a scenario"},
    {0, NULL}};

const struct command command_blame = {
    .name = "blame",
    .summary = "show which faults a failing run needs",
    .operands = "[SCENARIO]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Removes one step at a time from a failing run, repeats it with fresh seeds, and\n"
            "prints how many of them still fail in the same way. A step without which none\n"
            "fails is a cause. Best after `quorate shrink`: in a long run with many faults,\n"
            "fresh seeds rarely fail at all.",
    .options = options,
    .exits = exits,
    .examples = "quorate blame small.yaml\n"
                "quorate blame nightly --seed 88 --seeds 100 --time 10m",
    .run = run};

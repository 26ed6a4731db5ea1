/* `quorate bugs [ETCD]`: its options, and the findings of sim/tools/survey as text or JSON. */
#include "cmd.h"
#include "command.h"

#include "campaign_line.h"
#include "survey/survey_command.h"

static int ask(struct survey_command *a, const char *program, struct buf *out)
{
    if (survey_command_run(a, program) != 0) {
        return EXIT_INVALID;
    }
    if (a->json) {
        survey_json(&a->survey, out);
        cmd_json(out);
    } else {
        survey_tell(&a->survey, out);
        cmd_show(stdout, out);
    }
    return survey_exit(&a->survey);
}

static int run(const struct command *command, int count, char **words)
{
    struct survey_command a = {.line = campaign_line_default(), .messages = cmd_messages()};
    int operands = command_parse(command, &a, count, words);
    if (operands < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct buf out = {.mem = mem_pool_mem(pool)};
    a.meter = progress_meter_new(0, 0, out.mem);
    int code = EXIT_PASS;
    survey_init(&a.survey, out.mem);
    if (a.markdown) {
        survey_markdown(&out);
        cmd_show(stdout, &out);
    } else {
        code = ask(&a, operands > 0 ? words[0] : NULL, &out);
    }
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--only",
     .value = "BUG",
     .list = true,
     .ignored_with = "--markdown",
     .at = offsetof(struct survey_command, only),
     .text = "try only these bugs, given by name or issue number"},
    {.name = "--on",
     .value = "PLATFORM",
     .choices = "sim:etcd sim:etcd= etcd etcd=",
     .ignored_with = "--markdown",
     .at = offsetof(struct survey_command, platforms.given.on),
     .text = "use only this platform: sim:etcd, or etcd for real processes"},
    {.name = "--jobs",
     .value = "N",
     .ignored_with = "--markdown",
     .take = campaign_take_jobs,
     .text = "number of parallel runs (default: one per available CPU, or 4 on real processes)"},
    {.name = "--json",
     .ignored_with = "--markdown",
     .at = offsetof(struct survey_command, json),
     .text = "print one JSON object"},
    {.name = "--markdown",
     .at = offsetof(struct survey_command, markdown),
     .text = "run nothing; print all known bugs with their versions, as in the manual"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "only bugs that this version is known to have were reproduced"},
    {EXIT_UNSAFE, "an unexpected bug was reproduced, or a scenario failed for another reason"},
    {EXIT_INVALID, "an error in the command, or no etcd was found"},
    {EXIT_UNDECIDED, "all runs of some scenario were undecided"},
    {EXIT_UNFINISHED, "interrupted by a signal"},
    {0, NULL}};

const struct command command_bugs = {
    .name = "bugs",
    .summary = "find out which known bugs an etcd binary has",
    .operands = "[ETCD]",
    .operands_max = 1,
    .text = "Tries to reproduce each known etcd bug and hazard, and compares the results with\n"
            "what is expected for this version. ETCD is the binary or its directory (default:\n"
            "etcd in PATH). The command starts its own clusters, in the simulator if possible\n"
            "and otherwise as real processes. A failed run counts as a reproduction only if\n"
            "it has evidence of the bug's cause. Each bug gets one of these results:\n\n"
            "  shows          the bug was reproduced\n"
            "  hidden         a different known bug failed a run, and no run passed\n"
            "  other failure  a run failed for an unknown reason\n"
            "  not seen       the runs passed, but they may have missed a race, especially\n"
            "                 on real processes\n"
            "  undecided      no run was conclusive, for instance on an overloaded host; try\n"
            "                 the bug again alone, with --only\n"
            "  not run        the bug has no scenario, or the platform cannot inject its\n"
            "                 fault or observe its effect\n\n"
            "No result proves that a bug is absent. The version that is named as having the\n"
            "fix comes from Quorate's list of known bugs, not from the test.",
    .options = options,
    .exits = exits,
    .examples = "quorate bugs\nquorate bugs /opt/etcd/etcd --json\n"
                "quorate bugs --only stale-read,18667 --on etcd",
    .run = run};

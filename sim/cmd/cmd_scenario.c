/* `quorate scenario check FILE...`: parses scenarios, checks the flags of their members, and prints
 * every mistake. `quorate scenario list`: lists the scenarios that came with the program.
 * `quorate scenario schema`: prints a JSON Schema of the language. */
#include "candidates.h"
#include "cmd.h"
#include "command.h"

#include <stdio.h>

#include "base/mem.h"
#include "base/text.h"
#include "inputs/command_warnings.h"
#include "inputs/installed.h"
#include "inputs/limit_warnings.h"
#include "inputs/platform_choice.h"
#include "inputs/platforms.h"
#include "runner/runner.h"
#include "scenario/stated_platform.h"
#include "scenario_list.h"

/* Returns the number of refusals that no other case has had. */
static size_t add_refusals(const struct target *target, const struct scenario *s, struct buf *out)
{
    struct buf lines = {.mem = out->mem};
    struct target with_script = target != NULL ? *target : (struct target){0};
    with_script.has_command = true; /* only a run needs the script of a runbook */
    const size_t count = target_refusals(target != NULL ? &with_script : NULL, s, &lines).count;
    return count > 0 && text_add_once(out, buf_cstr(&lines)) ? count : 0;
}

/* The platforms against which files are checked. */
struct check_platforms {
    struct platforms named;  /* by --on; `given` has the options */
    struct platforms stated; /* by the last file with `on`; opening one starts its binary */
};

/* Returns NULL after a message. A platform that only --on can select is not checked without it. */
static const struct platforms *platforms_for(struct check_platforms *all, const struct scenario *s)
{
    if (s == NULL || s->on.name == NULL || platforms_are_named(&all->named) ||
        platform_needs_option(s->on.name)) {
        return &all->named;
    }
    if (all->stated.count == 0 || stated_platform_differs(s, all->stated.given.on)) {
        all->stated = all->named;
        if (platforms_follow_scenario(&all->stated, s, option_memory(), cmd_messages()) != 0 ||
            platforms_open(&all->stated, 1, option_memory(), cmd_messages()) != 0) {
            all->stated.count = 0;
            return NULL;
        }
    }
    return &all->stated;
}

static int check(const char *name, struct check_platforms *all)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct buf found;
    struct buf text;
    struct buf mistakes;
    struct buf warnings = {.mem = mem_pool_mem(pool)};
    struct scenario *s = NULL;
    size_t count = 0;
    int code = EXIT_INVALID;
    buf_init(&found, mem_pool_mem(pool));
    buf_init(&text, mem_pool_mem(pool));
    buf_init(&mistakes, mem_pool_mem(pool));
    if (installed_find_file(name, &found, cmd_messages()) != 0) {
        goto out;
    }
    const char *path = buf_cstr(&found);
    if (user_file_read(path, SCENARIO_BYTES_MAX, &text, cmd_messages()) != 0) {
        goto out;
    }
    int err = scenario_parse_input(buf_slice(&text), path, &s, &mistakes, &count);
    const struct platforms *platforms = platforms_for(all, s);
    if (platforms == NULL) {
        goto out;
    }
    for (const struct scenario *one = s; one != NULL; one = one->next) {
        count += run_check_flags(one, &mistakes);
        for (size_t i = 0; i < platforms->count; i++) {
            count += add_refusals(platforms->targets[i], one, &mistakes);
        }
    }
    count += commands_check(s, &mistakes, &warnings);
    if (err != 0 || s == NULL || count > 0) {
        cmd_say(stderr, "%s%zu error%s; nothing was run\n", buf_cstr(&mistakes), count,
                text_plural(count));
        goto out;
    }
    limits_check(s, &warnings);
    messages_warn_lines(cmd_messages(), &warnings);
    cmd_say(stdout, "%s: ok: %s, %zu member%s, %zu step%s\n", path, s->name, s->member_count,
            text_plural(s->member_count), s->step_count, text_plural(s->step_count));
    code = EXIT_PASS;
out:
    scenario_free(s);
    mem_pool_free(pool);
    return code;
}

static int run_check(const struct command *command, int count, char **words)
{
    struct check_platforms all = {0};
    int files = command_parse(command, &all.named, count, words);
    if (files < 0 ||
        (platforms_are_named(&all.named) &&
         platforms_open(&all.named, PLATFORMS_MAX, option_memory(), cmd_messages()) != 0)) {
        return EXIT_INVALID;
    }
    int worst = EXIT_PASS;
    for (int i = 0; i < files; i++) {
        int code = check(words[i], &all);
        worst = code != EXIT_PASS ? code : worst;
    }
    return worst;
}

struct listing {
    bool all;
    bool json;
};

static int run_list(const struct command *command, int count, char **words)
{
    struct listing l = {0};
    int folders = command_parse(command, &l, count, words);
    return folders < 0 ? EXIT_INVALID
                       : scenario_list_print(folders > 0 ? words[0] : NULL, l.all, l.json);
}

static int run_schema(const struct command *command, int count, char **words)
{
    if (command_parse(command, NULL, count, words) < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct buf text = {.mem = mem_pool_mem(pool)};
    scenario_schema(&text);
    cmd_say(stdout, "%s", buf_cstr(&text));
    mem_pool_free(pool);
    return EXIT_PASS;
}

static const struct exit_code exits[] = {{EXIT_PASS, "all files are valid"},
                                         {EXIT_INVALID, "a file is invalid or cannot be read"},
                                         {0, NULL}};

static const struct option check_options[] = {
    {.name = "--on",
     .value = "PLATFORM",
     .choices = "sim sim:etcd sim:etcd= etcd etcd=",
     .list = true,
     .is_input = true,
     .at = offsetof(struct platforms, given),
     .text = "also report what this platform cannot run (default: the scenario's `on`)"},
    {.name = "--program",
     .value = "NAME=PATH",
     .list = true,
     .is_input = true,
     .at = offsetof(struct platforms, given),
     .text = "a server binary that steps name with `program`"},
    {.name = NULL}};

const struct command command_scenario_check = {
    .name = "scenario check",
    .summary = "validate scenario files without running them",
    .operands = "SCENARIO...",
    .operands_min = 1,
    .operands_max = SIZE_MAX,
    .text = "Validates scenario files and prints every error with its file, line and column.\n"
            "A command that can never succeed is an error if the step needs its result, and\n"
            "otherwise gets a warning, unless the step expects that very failure.\n"
            "SCENARIO is a file or the name of a shipped scenario.",
    .options = check_options,
    .exits = exits,
    .examples = "quorate scenario check scenarios/*.yaml\nquorate scenario check leader-crash --on "
                "sim:etcd",
    .run = run_check};

static const struct option list_options[] = {
    {.name = "--all",
     .at = offsetof(struct listing, all),
     .text = "list every shipped scenario, or every scenario in and below DIR"},
    {.name = "--json",
     .at = offsetof(struct listing, json),
     .text = "print one JSON array; without DIR, it has every shipped scenario"},
    {.name = NULL}};

const struct command command_scenario_list = {
    .name = "scenario list",
    .summary = "show which campaign to run, and list the shipped scenarios",
    .operands = "[DIR]",
    .complete = candidates_of_campaigns,
    .operands_min = 0,
    .operands_max = 1,
    .text = "On a terminal, prints a table that says which campaign to run, and the\n"
            "directories of shipped scenarios. In a pipe, or with DIR or --all, it lists\n"
            "scenarios instead, with the first sentence of each description. DIR is a shipped\n"
            "directory, which is listed with its subdirectories, or one of your own.",
    .options = list_options,
    .exits = exits,
    .examples = "quorate scenario list\nquorate scenario list questions\n"
                "quorate scenario list --all",
    .run = run_list};

static const struct exit_code schema_exits[] = {
    {EXIT_PASS, "the schema was printed"}, {EXIT_INVALID, "an error in the command"}, {0, NULL}};

const struct command command_scenario_schema = {
    .name = "scenario schema",
    .summary = "print a JSON Schema of scenario files, for editors",
    .operands = "",
    .text = "With this schema, an editor can complete and describe keys, and flag unknown\n"
            "keys and malformed values. `scenario check` finds more errors, such as unknown\n"
            "members. If your editor uses the YAML language server, start the file with\n\n"
            "  # yaml-language-server: $schema=scenario.schema.json",
    .exits = schema_exits,
    .examples = "quorate scenario schema >scenario.schema.json",
    .run = run_schema};

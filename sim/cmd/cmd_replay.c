/* `quorate replay --db FILE [RUN]`: repeats a recorded run from the scenario text and the seed in
 * its results file. Prints the story, chosen lines of the trace, the calls, or the whole state of
 * one member. It can also run a command inside of the run, or attach a debugger. */
#define _DEFAULT_SOURCE
#include "candidates.h"
#include "cmd.h"
#include "command.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "build.h"
#include "common_options.h"
#include "replay/replay.h"

static void at_break(const struct run *run)
{
    struct run_summary sum = run_summary(run);
    (void)fflush(stdout);
    cmd_say(stderr,
            "stopped before event #%llu (SIGTRAP; without a debugger this ends the program: "
            "gdb --args quorate replay ...)\n",
            (unsigned long long)sum.events + 1);
    (void)raise(SIGTRAP);
}

/* Parses a time on the scenario's timeline: with a unit, or a number of seconds. */
static int parse_time(const char *name, const char *value, int64_t *ns, struct messages *messages)
{
    char seconds[64];
    fmt(seconds, sizeof(seconds), "%ss", value);
    if (duration_parse(slice_str(value), ns) != 0 && duration_parse(slice_str(seconds), ns) != 0) {
        messages_error(messages,
                       "%s must be a time on the timeline, for instance 5.919s, not \"%s\"", name,
                       value);
        return ERR_USAGE;
    }
    return 0;
}

static int take_from(void *into, const char *value, struct messages *messages)
{
    struct replay *r = into;
    r->from_given = true;
    return parse_time("--from", value, &r->from_ns, messages);
}

static int take_until(void *into, const char *value, struct messages *messages)
{
    struct replay *r = into;
    int err = parse_time("--until", value, &r->until_ns, messages);
    if (err == 0 && r->until_ns < 0) {
        messages_error(messages, "--until is before the start of the timeline");
        err = ERR_USAGE;
    }
    return err;
}

static int take_break(void *into, const char *value, struct messages *messages)
{
    struct replay *r = into;
    const char *digits = *value == '#' ? value + 1 : value;
    if (slice_to_u64(slice_str(digits), &r->break_event) != 0 || r->break_event == 0) {
        messages_error(messages, "--break must be an event number, not \"%s\"", value);
        return ERR_USAGE;
    }
    return 0;
}

static int take_lease(void *into, const char *value, struct messages *messages)
{
    struct replay *r = into;
    uint64_t id = 0;
    if (slice_hex_to_u64(slice_str(value), &id) != 0 || id == 0) {
        messages_error(messages, "--lease must be a hexadecimal ID, such as 4b21, not \"%s\"",
                       value);
        return ERR_USAGE;
    }
    r->filter.lease = (int64_t)id;
    return 0;
}

static void print_line(struct slice line)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct buf text = {.mem = mem_pool_mem(pool)};
    buf_add_slice(&text, line);
    buf_add_u8(&text, '\n');
    cmd_show(stdout, &text);
    mem_pool_free(pool);
}

/* Returns why the options do not fit together; NULL: they do. */
static const char *conflict(const struct replay *r)
{
    if (r->exec != NULL && r->until_ns == INT64_MAX) {
        return "--exec needs --until, the time at which the command starts";
    }
    if (r->exec != NULL && (r->debug != NULL || r->state != NULL || r->calls)) {
        return "--exec cannot be combined with --debug, --state or a list of calls";
    }
    if (r->debug != NULL && (r->files != NULL || r->state != NULL || r->calls)) {
        return "--debug cannot be combined with --files, --state or a list of calls";
    }
    if (r->gdb_script != NULL && r->debug == NULL) {
        return "--gdb-script needs --debug NAME";
    }
    return NULL;
}

static int run(const struct command *command, int count, char **words)
{
    struct replay r = {.until_ns = INT64_MAX,
                       .output = cmd_output(),
                       .messages = cmd_messages(),
                       .at_break = at_break,
                       .show_exec_line = print_line};
    int code = EXIT_INVALID;
    int named = app_options_parse(command, &r, &r.platforms.given.apps, count, words);
    if (named < 0) {
        return EXIT_INVALID;
    }
    r.calls = r.calls || r.json || r.filter.number != 0 || r.filter.key != NULL ||
              r.filter.lease != 0 || r.filter.methods != NULL;
    struct slice unknown =
        call_list_unknown_method(r.filter.methods != NULL ? r.filter.methods : "");
    if (unknown.len > 0) {
        cmd_say(stderr,
                "quorate: --method: etcd's API has no \"%.*s\"; write Put, Txn, LeaseGrant, ...\n",
                (int)unknown.len, (const char *)unknown.ptr);
        return EXIT_INVALID;
    }
    if (r.calls && (r.trace || r.kinds != NULL || r.state != NULL || r.break_event != 0)) {
        cmd_say(stderr, "quorate: a list of calls (--calls, --call, --key, --lease, --method, "
                        "--json) cannot be combined with --trace, --kinds, --state or --break\n");
        return EXIT_INVALID;
    }
    if (conflict(&r) != NULL) {
        cmd_say(stderr, "quorate: %s\n", conflict(&r));
        return EXIT_INVALID;
    }
    r.trace = r.trace || r.only != NULL || r.kinds != NULL || r.from_given;
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 32, -1);
    r.mem = mem_pool_mem(pool);
    resultdb_keep_open(true); /* until the replay starts a program */
    if (saved_run_open(r.db, named > 0 ? words[0] : NULL, r.mem, &r.kept, BUILD_ID,
                       cmd_messages()) == 0) {
        code = replay_run(&r);
    }
    resultdb_keep_open(false);
    if (r.has_exec_failed) {
        (void)fflush(stdout);
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&r.exec_error));
    }
    saved_run_close(&r.kept);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--db",
     .value = "FILE",
     .needed = true,
     .at = offsetof(struct replay, db),
     .text = "the results file"},
    {.name = "--on",
     .value = "sim:etcd=PATH",
     .choices = "sim:etcd= sim:quorated=",
     .is_input = true,
     .at = offsetof(struct replay, platforms.given),
     .text = "current path of the server binary, for a run on sim:etcd or sim:quorated"},
    {.name = "--program",
     .value = "NAME=PATH",
     .list = true,
     .is_input = true,
     .at = offsetof(struct replay, platforms.given),
     .text = "current path of an additional server binary that the run used"},
    APP_OPTIONS(struct replay, platforms.given),
    {.name = "--simulate",
     .at = offsetof(struct replay, simulate),
     .text = "repeat and compare the run even if the file has the selected events or calls"},
    {.name = "--verbose",
     .at = offsetof(struct replay, verbose),
     .text = "print every step and state change, all metrics, and all the evidence for a failure"},
    {.name = "--trace",
     .at = offsetof(struct replay, trace),
     .text = "print every event with its cause, and every call and reply with its fields"},
    {.name = "--only",
     .value = "NAME,...",
     .list = true,
     .at = offsetof(struct replay, only),
     .text = "print the events of these members or clients; \"world\" has the steps and faults"},
    {.name = "--kinds",
     .value = "KIND,...",
     .list = true,
     .at = offsetof(struct replay, kinds),
     .text = "print events of these kinds, for instance role,commit"},
    {.name = "--from",
     .value = "TIME",
     .take = take_from,
     .text = "print events starting at this time, such as 5.9s"},
    {.name = "--until",
     .value = "TIME",
     .take = take_until,
     .text = "stop at this time, which may be after the timeline"},
    {.name = "--exec",
     .value = "COMMAND",
     .at = offsetof(struct replay, exec),
     .text = "run this shell command inside the simulation at --until, and exit with its\n"
             "code; active faults remain, later steps do not fire, and the load is paused"},
    {.name = "--debug",
     .value = "NAME",
     .at = offsetof(struct replay, debug),
     .text = "attach gdb to this member or instance at --until, or else when it starts,\n"
             "and run on; NAME:BINARY chooses one of an instance's processes"},
    {.name = "--gdb-script",
     .value = "FILE",
     .at = offsetof(struct replay, gdb_script),
     .text = "with --debug: run these gdb commands instead of showing a prompt"},
    {.name = "--calls",
     .at = offsetof(struct replay, calls),
     .text = "list the calls with their responses; --only, --from, --until and the next four "
             "options filter the list"},
    {.name = "--call",
     .value = "NUMBER",
     .at = offsetof(struct replay, filter.number),
     .max = UINT32_MAX,
     .text = "list the call with this number"},
    {.name = "--key",
     .value = "KEY",
     .at = offsetof(struct replay, filter.key),
     .text = "list the calls on this key or on a range that contains it; \\xHH is a byte"},
    {.name = "--lease",
     .value = "ID",
     .take = take_lease,
     .text = "list the calls that use this lease ID (hexadecimal)"},
    {.name = "--method",
     .complete = candidates_of_methods,
     .value = "NAME,...",
     .list = true,
     .at = offsetof(struct replay, filter.methods),
     .text = "list the calls of these methods, for instance Txn,Compact"},
    {.name = "--json",
     .at = offsetof(struct replay, json),
     .text =
         "list the calls as one JSON object, with messages in the format of etcd's gRPC gateway"},
    FILES_OPTION(struct replay, files),
    {.name = "--state",
     .value = "MEMBER",
     .at = offsetof(struct replay, state),
     .text = "print the state of this member or instance at the end, or at --until;\n"
             "on sim:etcd with the stacks of its goroutines"},
    {.name = "--break",
     .value = "EVENT",
     .take = take_break,
     .text = "raise SIGTRAP before the event with this number, for a debugger"},
    {.name = NULL}};

const struct command command_replay = {
    .name = "replay",
    .summary = "reproduce a saved run and inspect it",
    .operands = "[RUN]",
    .operands_min = 0,
    .operands_max = 1,
    .text = "Reproduces a run from the scenario and seed in a results file, and prints its\n"
            "timeline or the details that the options select. RUN is a run ID\n"
            "(scenario/seed@build), a prefix of one, or the run's number in the file. You can\n"
            "omit it if the file has only one run. A different Quorate commit or different\n"
            "libraries may produce a different run, which replay reports. A run with\n"
            "etcd, a store or an application replays only on its own architecture, x86-64 or\n"
            "arm64; on the other one, --trace prints its stored trace.\n\n"
            "Selected events and calls are read from the file if it has them all, and the\n"
            "binaries and applications have not changed. The output then says so.\n\n"
            "A run on real processes is not executed again. Its stored responses are\n"
            "rechecked, and its verdicts on steps, expectations and availability are "
            "kept.\n\n" STORED_COMMANDS_TEXT,
    .options = options,
    .exits = exits_of_verdicts,
    .examples = "quorate replay --db night.db two-member-stall/7 --trace --only n2 --from 5.9s\n"
                "quorate replay --db night.db two-member-stall/7 --state n2 --until 5.919s\n"
                "quorate replay --db night.db nightly/12 --key a --from 6s --until 7s\n"
                "quorate replay --db night.db nightly/12 --until 5.2s --exec 'etcdctl get a'\n"
                "quorate replay --db night.db nightly/12 --until 5.2s --debug n2\n"
                "gdb --args quorate replay --db night.db two-member-stall/7 --break 4711",
    .run = run};

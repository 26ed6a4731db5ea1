/* `quorate diff --db FILE RUN RUN`: finds the first difference between two runs. It prints the
 * first line of their traces that differs, times included, and the first decision that differs.
 * Decisions are changes of roles, votes, configurations and steps. They are compared for each
 * member separately and without their times, because a message that is only slower changes no
 * decision.
 *
 * Exits with 0 if the runs are the same, 1 if they differ, 2 after a mistake in the command. */
#include "cmd.h"
#include "command.h"
#include "journal/trace_words.h"

#include <stdio.h>

#include "base/array.h"
#include "base/fmt.h"
#include "base/list.h"
#include "base/text.h"
#include "build.h"
#include "common_options.h"
#include "replay/saved_run.h"

#define PARTS_MAX 256 /* maximum number of parts in a trace: members, clients and the world */

enum diff_exit {
    DIFF_SAME = 0,
    DIFF_OTHER = 1
};

struct diff {
    struct run_inputs given;
    const char *db;
};

/* A member, a client or the world, with its decisions. */
struct part {
    const char *node;
    const char *id; /* member ID; NULL: not a member, or a member that did not boot */
    size_t *lines;  /* the decisions, as indexes into the `lines` of struct side */
    size_t count;
    size_t cap;
};

struct side {
    struct saved_run kept;
    /* the run was repeated, because the results file does not have its whole trace */
    bool replayed;
    char hash[17];
    struct resultdb_line *lines;
    size_t count;
    size_t cap;
    struct part parts[PARTS_MAX];
    size_t part_count;
    struct mem *mem;
    struct run_sink sink;
};

static void on_line(struct run_sink *sink, const struct run_line *line)
{
    struct side *side = container_of(sink, struct side, sink);
    ARRAY_ROOM(side->mem, side->lines, side->count, side->cap);
    side->lines[side->count++] = (struct resultdb_line){.time_ns = line->time_ns,
                                                        .event = line->event,
                                                        .cause = line->cause,
                                                        .node = text_copy(side->mem, line->node),
                                                        .kind = text_copy(side->mem, line->kind),
                                                        .text = text_copy(side->mem, line->text)};
}

/* Reads the trace of a run from the results file, or repeats the run if the file does not have all
 * of it. */
static int side_read(struct side *side, const char *db, const char *id,
                     const struct app_commands *apps, struct mem *mem)
{
    side->mem = mem;
    int err = saved_run_open(db, id, mem, &side->kept, BUILD_ID, cmd_messages());
    if (err != 0) {
        return err;
    }
    if (saved_run_is_real(&side->kept)) {
        cmd_say(stderr,
                "quorate: %s was on real processes, whose events differ each time; `quorate run "
                "--on A,B` compares outcomes\n",
                side->kept.run.id);
        return ERR_USAGE;
    }
    fmt(side->hash, sizeof(side->hash), "%s", side->kept.run.trace_hash);
    if (side->kept.run.events > 0) {
        err = resultdb_read_lines(db, &side->kept.run, mem, &side->lines, &side->count);
        if (err != 0) {
            cmd_say(stderr, "quorate: %s: its trace cannot be read\n", db);
        }
        /* A complete trace begins with event 1. If a trace was too large, the results file has only
         * its end. */
        if (err != 0 || (side->count > 0 && side->lines[0].event <= 1)) {
            return err;
        }
        if (!side->kept.same_build) {
            cmd_say(stderr,
                    "quorate: %s keeps only the end of the trace of %s: compare it with build %s\n",
                    db, side->kept.run.id, side->kept.run.build);
            return ERR_NOT_FOUND;
        }
        side->lines = NULL;
        side->count = 0;
    }
    err = saved_run_choose_platform(&side->kept, &(struct platforms){.given.apps = *apps}, mem,
                                    cmd_messages());
    if (err != 0) {
        return err;
    }
    struct run_options options = saved_run_options(&side->kept);
    side->sink.line = on_line;
    options.sink = &side->sink;
    struct run *run = run_new(side->kept.s, &options);
    run_go(run);
    side->replayed = true;
    fmt(side->hash, sizeof(side->hash), "%016llx", (unsigned long long)run_summary(run).trace_hash);
    run_free(run);
    return 0;
}

static bool is_decision(const struct resultdb_line *line)
{
    static const char *const kinds[] = {"role", "vote",  "config", "step",     "start",
                                        "end",  "power", "pause",  "truncate", "stop"};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcmp(line->kind, kinds[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Replaces member IDs in the text by names. Lines that were written before a member booted have its
 * ID, later ones its name. */
static const char *named(struct side *side, const char *text)
{
    struct buf out;
    buf_init(&out, side->mem);
    for (const char *at = text; *at != '\0';) {
        size_t len = strcspn(at, " ");
        const char *name = NULL;
        for (size_t i = 0; i < side->part_count && name == NULL; i++) {
            const char *id = side->parts[i].id;
            bool same = id != NULL && strlen(id) == len && strncmp(id, at, len) == 0;
            name = same ? side->parts[i].node : NULL;
        }
        if (name != NULL) {
            buf_add_str(&out, name);
        } else {
            buf_add(&out, at, len);
        }
        at += len;
        if (*at == ' ') {
            buf_add_u8(&out, ' ');
            at++;
        }
    }
    return buf_cstr(&out);
}

static struct part *part_at(struct side *side, const char *node)
{
    for (size_t i = 0; i < side->part_count; i++) {
        if (strcmp(side->parts[i].node, node) == 0) {
            return &side->parts[i];
        }
    }
    if (side->part_count == PARTS_MAX) {
        return NULL;
    }
    side->parts[side->part_count].node = node;
    return &side->parts[side->part_count++];
}

/* Collects the decisions of each member, each client and the world. */
static void side_index(struct side *side)
{
    for (size_t i = 0; i < side->count; i++) {
        const struct resultdb_line *line = &side->lines[i];
        bool boots = strcmp(line->kind, "boot") == 0 &&
                     slice_starts_with(slice_str(line->text), TRACE_BOOT_WORDS);
        if (!boots && !is_decision(line)) {
            continue;
        }
        struct part *part = part_at(side, line->node);
        if (part == NULL) {
            continue; /* members and clients beyond the limit of PARTS_MAX are not compared */
        }
        if (boots) {
            const char *id = line->text + strlen(TRACE_BOOT_WORDS);
            part->id = mem_strdup(side->mem, id, strcspn(id, " "));
            continue;
        }
        ARRAY_ROOM(side->mem, part->lines, part->count, part->cap);
        part->lines[part->count++] = i;
    }
    for (size_t i = 0; i < side->part_count; i++) {
        for (size_t k = 0; k < side->parts[i].count; k++) {
            struct resultdb_line *line = &side->lines[side->parts[i].lines[k]];
            line->text = named(side, line->text);
        }
    }
}

static bool same_words(const struct resultdb_line *a, const struct resultdb_line *b)
{
    return strcmp(a->kind, b->kind) == 0 && strcmp(a->text, b->text) == 0;
}

static bool same_line(const struct resultdb_line *a, const struct resultdb_line *b)
{
    return a->time_ns == b->time_ns && a->event == b->event && a->cause == b->cause &&
           strcmp(a->node, b->node) == 0 && same_words(a, b);
}

struct parting {
    /* index of the differing decision in the trace of the first run; if that run has no more
     * decisions, the number of its trace lines */
    size_t a;
    size_t b;
    int64_t time_ns;
    bool found;
    size_t agreed; /* number of equal decisions before the first one that differs */
};

static size_t decision(const struct side *side, const struct part *part, size_t n)
{
    return part != NULL && n < part->count ? part->lines[n] : side->count;
}

/* Finds the first decision of a member, a client or the world that differs between the runs. */
static struct parting part_of(struct side *a, struct side *b, const char *node)
{
    const struct part *of_a = part_at(a, node);
    const struct part *of_b = part_at(b, node);
    struct parting p = {.a = decision(a, of_a, 0), .b = decision(b, of_b, 0)};
    while (p.a < a->count && p.b < b->count && same_words(&a->lines[p.a], &b->lines[p.b])) {
        p.agreed++;
        p.a = decision(a, of_a, p.agreed);
        p.b = decision(b, of_b, p.agreed);
    }
    p.found = p.a < a->count || p.b < b->count;
    int64_t time_a = p.a < a->count ? a->lines[p.a].time_ns : INT64_MAX;
    int64_t time_b = p.b < b->count ? b->lines[p.b].time_ns : INT64_MAX;
    p.time_ns = time_a < time_b ? time_a : time_b;
    return p;
}

static void tell_line(const struct side *side, const char *name, size_t at)
{
    struct buf text;
    buf_init(&text, side->mem);
    if (at < side->count) {
        const struct resultdb_line *line = &side->lines[at];
        struct run_line told = {line->time_ns, line->event, line->cause, line->node,
                                line->kind,    line->text,  ""};
        run_line_write(&told, &text);
    } else {
        buf_add_str(&text, "    (no further lines)");
    }
    cmd_say(stdout, "  %s %s\n", name, buf_cstr(&text));
    buf_fini(&text);
}

/* Returns true if `p` is the earlier of two differences. At equal times the order of the trace
 * lines counts, because a step of the scenario comes before its effects. */
static bool is_before(const struct parting *p, const struct parting *q)
{
    size_t of_p = p->a < p->b ? p->a : p->b;
    size_t of_q = q->a < q->b ? q->a : q->b;
    return p->time_ns < q->time_ns || (p->time_ns == q->time_ns && of_p < of_q);
}

static void tell_decision(struct side *a, struct side *b)
{
    struct parting first = {.found = false};
    const char *node = "";
    side_index(a);
    side_index(b);
    for (size_t i = 0; i < a->part_count + b->part_count; i++) {
        const char *name = i < a->part_count ? a->parts[i].node : b->parts[i - a->part_count].node;
        struct parting p = part_of(a, b, name);
        if (p.found && (!first.found || is_before(&p, &first))) {
            first = p;
            node = name;
        }
    }
    if (!first.found) {
        cmd_say(stdout, "\nall decisions are the same: roles, votes, configurations, steps, starts "
                        "and exits of each member\n");
        return;
    }
    cmd_say(stdout, "\nfirst decision that differs, by %s, after %zu that are the same\n",
            *node != '\0' ? node : "the world", first.agreed);
    tell_line(a, "a", first.a);
    tell_line(b, "b", first.b);
}

static void tell_side(const struct side *side, const char *name)
{
    const struct resultdb_run *run = &side->kept.run;
    cmd_say(stdout, "%s: %s  %s  trace-hash %s%s\n", name, run->id, run->verdict, side->hash,
            side->replayed ? "  (its lines were not kept: run again)" : "");
    if (side->replayed && !side->kept.same_build) {
        cmd_say(
            stdout,
            "   recorded with build %s, this is %s: the seed may now produce a different run.\n",
            run->build, BUILD_ID);
    }
    if (strcmp(side->hash, run->trace_hash) != 0) {
        saved_run_tell_libraries(&side->kept, cmd_output());
    }
}

static int tell_difference(struct side *a, struct side *b)
{
    size_t at = 0;
    tell_side(a, "a");
    tell_side(b, "b");
    const char *on_a = saved_run_architecture(&a->kept);
    const char *on_b = saved_run_architecture(&b->kept);
    if (on_a != NULL && on_b != NULL && strcmp(on_a, on_b) != 0) {
        cmd_say(stdout, "a ran on %s and b on %s: other binaries give another run\n", on_a, on_b);
    }
    if (!slice_eq(a->kept.run.text, b->kept.run.text)) {
        cmd_say(stdout, "the two runs have different scenario files\n");
    }
    while (at < a->count && at < b->count && same_line(&a->lines[at], &b->lines[at])) {
        at++;
    }
    if (strcmp(a->hash, b->hash) == 0 && at == a->count && at == b->count) {
        cmd_say(stdout, "the same run: all %zu lines\n", at);
        return DIFF_SAME;
    }
    cmd_say(stdout, "\nfirst line that differs, after %zu that are the same\n", at);
    tell_line(a, "a", at);
    tell_line(b, "b", at);
    tell_decision(a, b);
    return DIFF_OTHER;
}

static int run(const struct command *command, int count, char **words)
{
    struct diff d = {.db = NULL};
    struct side sides[2] = {{.count = 0}, {.count = 0}};
    int code = EXIT_INVALID;
    if (app_options_parse(command, &d, &d.given.apps, count, words) < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 34, -1);
    if (side_read(&sides[0], d.db, words[0], &d.given.apps, mem_pool_mem(pool)) == 0 &&
        side_read(&sides[1], d.db, words[1], &d.given.apps, mem_pool_mem(pool)) == 0) {
        code = tell_difference(&sides[0], &sides[1]);
    }
    saved_run_close(&sides[0].kept);
    saved_run_close(&sides[1].kept);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {{.name = "--db",
                                         .value = "FILE",
                                         .needed = true,
                                         .at = offsetof(struct diff, db),
                                         .text = "the results file that has both runs"},
                                        APP_OPTIONS(struct diff, given),
                                        {.name = NULL}};

static const struct exit_code exits[] = {
    {DIFF_SAME, "the runs are the same"},
    {DIFF_OTHER, "they differ"},
    {EXIT_INVALID, "an error in the command, or a file that cannot be read"},
    {0, NULL}};

const struct command command_diff = {
    .name = "diff",
    .summary = "find where two runs start to differ",
    .operands = "RUN RUN",
    .operands_min = 2,
    .operands_max = 2,
    .text = "Compares two runs. It prints the first trace line that differs, including its\n"
            "timestamp, and the first decision that occurs in only one run. A decision is a\n"
            "role change, vote, configuration change or step; decisions are compared per\n"
            "member, ignoring time. RUN is a run ID (scenario/seed@build), a prefix of one,\n"
            "or the run's number in the file.",
    .options = options,
    .exits = exits,
    .examples = "quorate diff --db night.db two-member-stall/1 two-member-stall/2",
    .run = run};

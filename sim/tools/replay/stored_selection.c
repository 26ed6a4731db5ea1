/* Prints selected lines or calls of a simulated run from its results file, if that has them all. */
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/journal.h"
#include "messages/exit_codes.h"
#include "responses/serialized_calls.h"
#include "resultdb/added_flags.h"

#define NOTICE "read from the results file, not simulated; --simulate repeats and compares the run"

static bool asks_only_for_selection(const struct replay *r)
{
    const bool selects = r->calls || r->kinds != NULL || r->only != NULL || r->from_given;
    return selects && !r->simulate && !replay_needs_live_run(r) && r->platforms.given.on == NULL &&
           r->platforms.given.programs.count == 0;
}

/* With other code, a replay may be another run. */
static bool is_of_this_code(const struct saved_run *kept)
{
    return kept->same_build && kept->run.changed_libraries == NULL && !saved_run_is_foreign(kept) &&
           saved_run_verdict(kept) != VERDICT_NONDETERMINISTIC;
}

static bool read_calls(const struct replay *r, struct stored_selection *stored)
{
    const struct slice text =
        resultdb_read_artifact(r->db, &r->kept.run, REPLAY_CALLS_ARTIFACT, r->mem);
    struct scenario *members = mem_zalloc(r->mem, 1, sizeof(*members));
    members->members = stored->facts.members.items;
    members->member_count = stored->facts.members.count;
    stored->calls.s = members;
    stored->calls.added_flags = resultdb_added_flags_of_run(r->db, r->kept.run.number, r->mem);
    stored->calls.log = responses_stored_calls(text, r->mem, &stored->calls.zero_ns);
    return stored->calls.log != NULL;
}

static bool stops_early(const struct replay *r, const struct replay_facts *facts)
{
    return r->until_ns < r->kept.run.until_ns && r->until_ns <= facts->end_ns;
}

/* Sets the verdict of the run up to --until. Returns false if only a simulation can tell it. */
static bool find_verdict(const struct replay *r, struct stored_selection *stored)
{
    const struct replay_facts *facts = &stored->facts;
    enum verdict possible = VERDICT_STOPPED;
    if (!stops_early(r, facts)) {
        stored->verdict = saved_run_verdict(&r->kept);
        return true;
    }
    stored->verdict = VERDICT_STOPPED;
    ARRAY_EACH (f, facts->failures) {
        if (f->time_ns <= r->until_ns) {
            stored->verdict = MAX(stored->verdict, f->verdict);
        } else {
            /* Its rule may be broken already, for example by a request that is overdue. */
            possible = MAX(possible, f->verdict);
        }
    }
    /* A stop at the end of a phase precedes some of the lines and checks of that instant. */
    return possible <= stored->verdict && r->until_ns != facts->timeline_end_ns &&
           r->until_ns != facts->end_ns;
}

bool stored_selection_find(const struct replay *r, struct stored_selection *stored)
{
    *stored = (struct stored_selection){0};
    if (!asks_only_for_selection(r) || !is_of_this_code(&r->kept) ||
        !replay_facts_read(
            resultdb_read_artifact(r->db, &r->kept.run, REPLAY_FACTS_ARTIFACT, r->mem), r->mem,
            &stored->facts)) {
        return false;
    }
    if (r->calls) {
        return read_calls(r, stored);
    }
    const bool has_calls =
        r->kinds == NULL || line_listed(r->kinds, "call") || line_listed(r->kinds, "reply");
    return stored->facts.has_whole_trace && r->kept.run.events > 0 && find_verdict(r, stored) &&
           (!has_calls || read_calls(r, stored));
}

struct passing {
    struct call_printer both;
    struct stored_causes *causes; /* may be NULL */
};

static void pass_line(void *ctx, const struct resultdb_line *l)
{
    struct passing *p = ctx;
    struct run_line line = {l->time_ns, l->event, 0, l->node, l->kind, l->text, ""};
    if (p->causes != NULL && line_is_selected(p->both.print, &line)) {
        line.cause = l->cause;
        line.cause_text = stored_causes_describe(p->causes, l);
    }
    p->both.sink.line(&p->both.sink, &line);
}

/* `kinds` is as for resultdb_trace_until. */
static int pass_lines(const struct replay *r, const struct replay_facts *facts,
                      struct run_calls calls, const char *kinds, struct line_printer *print)
{
    struct passing p = {.both = call_printer_of(print, r->mem)};
    const bool is_whole = r->until_ns == INT64_MAX || (facts != NULL && !stops_early(r, facts));
    struct resultdb_trace *trace = resultdb_trace_open(r->db, &r->kept.run, r->mem);
    p.both.calls = calls;
    p.causes = facts != NULL ? stored_causes_new(r, trace, facts) : NULL;
    resultdb_trace_until(trace, is_whole ? INT64_MAX : r->until_ns, kinds, pass_line, &p);
    call_printer_flush(&p.both, is_whole ? INT64_MAX : r->until_ns + 1);
    const int err = resultdb_trace_close(trace);
    if (err != 0) {
        messages_error(r->messages, "%s: the trace cannot be read", r->db);
    }
    return err;
}

int replay_print_stored_lines(const struct replay *r, struct run_calls calls,
                              struct line_printer *print)
{
    return pass_lines(r, NULL, calls, NULL, print);
}

/* Without calls, which get the numbers of the events around them, the lines of other kinds matter
 * only for warnings. They are read only if there seems to be a reason for one. */
static int print_lines(const struct replay *r, struct stored_selection *stored,
                       struct line_printer *print)
{
    const char *kinds = stored->calls.log == NULL ? r->kinds : NULL;
    struct line_printer counter = *print;
    int err = pass_lines(r, &stored->facts, stored->calls, kinds, print);
    if (err == 0 && kinds != NULL && line_has_unmatched(print)) {
        (void)read_calls(r, stored);
        counter.timed = true;
        counter.from_ns = INT64_MAX;
        counter.printed = print->printed;
        err = pass_lines(r, &stored->facts, stored->calls, NULL, &counter);
        *print = counter;
    }
    return err;
}

int stored_selection_print(const struct replay *r, struct stored_selection *stored,
                           struct line_printer *print)
{
    if (r->calls) {
        messages_error(r->messages, NOTICE); /* the output may be JSON */
        return replay_list_calls(r, &stored->calls);
    }
    if (print_lines(r, stored, print) != 0) {
        return EXIT_INVALID;
    }
    if (r->until_ns != INT64_MAX && r->until_ns != r->kept.run.until_ns &&
        !stops_early(r, &stored->facts)) {
        replay_warn_of_end(r, &(struct journal){0}, stored->facts.end_ns);
    }
    line_warn_unmatched(print, r->messages);
    messages_add(r->output, "replay:  " NOTICE "\n");
    return verdict_exit(stored->verdict);
}

/* Shows a run that cannot be repeated here, and checks its stored responses again. */

#include "base/text.h"
#include "etcd_bugs/table.h"
#include "impl.h"
#include "journal/journal.h"
#include "journal/known.h"
#include "messages/exit_codes.h"
#include "responses/serialized_calls.h"
#include "resultdb/added_flags.h"
#include "rules/table.h"

/* The result has no log if the calls are damaged or not stored. */
static struct run_calls stored_calls(const struct replay *r)
{
    struct run_calls calls = {.s = r->kept.s,
                              .added_flags =
                                  resultdb_added_flags_of_run(r->db, r->kept.run.number, r->mem)};
    struct slice text = resultdb_read_artifact(r->db, &r->kept.run, "journal", r->mem);
    calls.log = responses_stored_calls(text, r->mem, &calls.zero_ns);
    if (calls.log == NULL) {
        messages_error(r->messages, "the calls of this run are %s",
                       text.len > 0 ? "corrupt, or written by a later version"
                                    : "not stored: it is a summary, has several cluster epochs, or "
                                      "exceeds --keep-bytes");
    }
    return calls;
}

/* Lists the stored failures that do not come from the answers, and returns their worst verdict.
 * They rest on what polling and the steps have shown at each moment, which is not stored. */
static enum verdict other_verdicts(const struct replay *r, enum verdict stored, struct buf *out)
{
    struct slice lines = resultdb_read_artifact(r->db, &r->kept.run, "verdicts", r->mem);
    enum verdict worst = stored == VERDICT_STOPPED ? stored : VERDICT_PASS;
    if (lines.len == 0) {
        return stored; /* it lists no failure */
    }
    while (lines.len > 0) {
        struct slice line = slice_cut(&lines, '\n');
        struct slice name = slice_cut(&line, ' ');
        const char *fingerprint = text_copy_slice(r->mem, line);
        for (enum verdict v = VERDICT_PASS; v < VERDICT_COUNT && !responses_own(fingerprint); v++) {
            if (slice_eq_str(name, verdict_name(v))) {
                buf_printf(out, "         as stored: %s, %s\n", verdict_name(v), fingerprint);
                worst = v > worst ? v : worst;
            }
        }
    }
    return worst;
}

/* True if the stored run has broken this rule, whose ID is a whole fingerprint. */
static bool had_broken(const struct replay *r, const struct rule *rule)
{
    struct slice lines = resultdb_read_artifact(r->db, &r->kept.run, "verdicts", r->mem);
    bool had = false;
    while (lines.len > 0 && !had) {
        struct slice line = slice_cut(&lines, '\n');
        (void)slice_cut(&line, ' '); /* the verdict */
        had = slice_eq_str(line, rule->id);
    }
    return had;
}

/* Prints a broken rule, with its details and its known bug unless the stored page has them. */
static void add_broken(const struct replay *r, const struct responses_finding *f, struct buf *out)
{
    buf_printf(out, "         checked again: unsafe, %s\n", f->rule->id);
    if (!had_broken(r, f->rule)) {
        buf_printf(out, "%s\n", f->text);
    }
    const char *known =
        text_printf(r->mem, "known:   %s, ", f->match.bug != NULL ? f->match.bug->name : "");
    if (strstr(buf_cstr(out), known) == NULL) {
        bug_match_write(&f->match, 9, out);
    }
}

/* True if the stored run has blamed the machine for what these answers show: for anything after an
 * error of the machine, and for a late lease after a wait for a processor. */
static bool is_exempted(const struct replay *r, const struct responses_findings *now)
{
    return had_broken(r, rule_at(RULE_MACHINE_WORKS)) ||
           (had_broken(r, rule_at(RULE_MACHINE_PROMPT)) && now->list.count == 1 &&
            now->list.items->rule->timing == TIMING_MATTERS);
}

static bool was_accepted(const struct replay *r, const struct responses_finding *f)
{
    const struct run_failure failure = {
        .rule = f->rule, .fingerprint = rule_fingerprint(f->rule), .match = f->match};
    return known_has(r->kept.known, r->kept.s, &failure);
}

/* Checks the stored answers of a run on real processes, and returns the verdict of the run. */
static enum verdict check_again(const struct replay *r, enum verdict stored, struct buf *out)
{
    struct slice text = resultdb_read_artifact(r->db, &r->kept.run, "journal", r->mem);
    struct responses_findings now;
    enum verdict verdict = VERDICT_PASS;
    if (answers_check_stored(text, &etcd_known_bugs, r->mem, &now) != 0) {
        buf_printf(out, "         not checked again: its calls are %s\n",
                   text.len > 0 ? "corrupt, or written by a later version"
                                : "not stored; see --keep-bytes");
        return stored;
    }
    if (now.list.count > 0 && is_exempted(r, &now)) {
        buf_printf(out, "         checked again: %s, which the machine can explain\n",
                   now.list.items->rule->id);
    } else if (now.list.count > 0) {
        for (size_t i = 0; i < now.list.count; i++) {
            enum verdict own = now.list.items[i].rule->verdict;
            verdict = own > verdict && !was_accepted(r, &now.list.items[i]) ? own : verdict;
            add_broken(r, &now.list.items[i], out);
        }
    } else if (now.verdict->skipped[RESPONSES_REVISIONS] != NULL) {
        verdict = VERDICT_UNDECIDED;
        buf_printf(out, "         checked again: undecided, %s\n",
                   now.verdict->skipped[RESPONSES_REVISIONS]);
    } else {
        buf_printf(out, "         checked again: no contradiction in %zu responses\n",
                   now.verdict->checked);
    }
    enum verdict others = other_verdicts(r, stored, out);
    verdict = others > verdict ? others : verdict;
    if (verdict != stored) {
        buf_printf(out, "         the verdict was %s, and is now %s\n", verdict_name(stored),
                   verdict_name(verdict));
    }
    return verdict;
}

/* Shows a run on real processes as it was stored, because it cannot be repeated. */
int replay_show_stored(const struct replay *r, struct line_printer *print)
{
    const struct resultdb_run *run = &r->kept.run;
    struct buf out = {.mem = r->mem};
    enum verdict verdict = saved_run_verdict(&r->kept);
    if (r->simulate || replay_needs_live_run(r)) {
        messages_error(r->messages, "%s a simulated run; this one was on %s",
                       r->simulate ? "--simulate needs"
                                   : "--exec, --debug, --files, --state and --break need",
                       run->server);
        return EXIT_INVALID;
    }
    if (r->calls) {
        const struct run_calls calls = stored_calls(r);
        return calls.log != NULL ? replay_list_calls(r, &calls) : EXIT_INVALID;
    }
    if (r->trace && replay_print_stored_lines(r, stored_calls(r), print) != 0) {
        return EXIT_INVALID;
    }
    if (!r->trace && !r->verbose) {
        buf_add_slice(&out, resultdb_read_artifact(r->db, run, "terminal", r->mem));
    }
    if (!r->trace && out.len == 0) {
        buf_add_slice(&out, resultdb_read_artifact(r->db, run, "story", r->mem));
    }
    buf_printf(&out, "replay:  the stored run on %s; no process was started\n", run->server);
    verdict = check_again(r, verdict, &out);
    messages_show(r->output, &out);
    return verdict_exit(verdict);
}

/* True if the options only ask for lines of the trace, and the results file has them. */
bool replay_can_show_stored_trace(const struct replay *r)
{
    return r->trace && r->kept.run.events > 0 && !r->simulate && !replay_needs_live_run(r);
}

int replay_show_foreign_trace(const struct replay *r, struct line_printer *print)
{
    if (replay_print_stored_lines(r, (struct run_calls){0}, print) != 0) {
        return EXIT_INVALID;
    }
    messages_add(r->output, "replay:  the stored trace; this run can only be repeated on %s\n",
                 saved_run_architecture(&r->kept));
    return verdict_exit(saved_run_verdict(&r->kept));
}

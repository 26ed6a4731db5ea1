#include "sweep/sweep.h"

#include "base/duration.h"
#include "journal/journal.h"
#include "messages/exit_codes.h"
#include "messages/user_files.h"
#include "rules/table.h"
#include "runner/failpoints.h"
#include "runner/moments.h"

#define CALLS_MAX      256    /* cases of one file */
#define RELAY_DELAY_NS SEC_NS /* in which the member recovers from its fault */
#define NEVER_NTH      "4294967295"

/* Returns the index of the step with this label or number; SIZE_MAX after a message. */
static size_t find_step(const struct scenario *s, const char *name, struct messages *messages)
{
    uint64_t number = 0;
    if (slice_to_u64(slice_str(name), &number) == 0 && number >= 1 && number <= s->step_count) {
        return (size_t)number - 1;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        if (s->steps[i].label != NULL && strcmp(s->steps[i].label, name) == 0) {
            return i;
        }
    }
    messages_error(messages, "%s has no step \"%s\"; name its label (`as`) or its number", s->path,
                   name);
    return SIZE_MAX;
}

static bool is_possible(const struct sweep *w)
{
    const struct scenario *s = w->subject.s;
    if (!target_can(w->subject.platforms.targets[0], HAS_FAILPOINTS)) {
        messages_error(w->messages, "%s", abilities[HAS_FAILPOINTS].refusal);
        return false;
    }
    if (w->overlap != NULL && w->power_off) {
        messages_error(w->messages,
                       "--overlap pauses the member, so it cannot be combined with --power-off");
        return false;
    }
    for (size_t i = 0; i < s->member_count; i++) {
        if (strcmp(s->members[i].name, w->member) == 0) {
            return true;
        }
    }
    messages_error(w->messages, "%s has no member \"%s\"", s->path, w->member);
    return false;
}

/* The run without a crash has shown them, and a crash may prevent them. */
static void make_events_optional(struct scenario *s)
{
    for (size_t i = 0; i < s->reach_count; i++) {
        s->reaches[i].may_be_missed = s->reaches[i].may_be_hidden = true;
    }
}

/* Sets the recording and the times. Returns an exit code. */
static int record(struct sweep *w)
{
    struct run_options options = input_run_options(&w->subject);
    options.stands_alone = true;
    size_t first = find_step(w->subject.s, w->step, w->messages);
    size_t last = w->last_step != NULL ? find_step(w->subject.s, w->last_step, w->messages) : first;
    int64_t unused_ns;
    if (first == SIZE_MAX || last == SIZE_MAX) {
        return EXIT_INVALID;
    }
    struct run *run = run_new(w->subject.s, &options);
    run_go(run);
    const struct run_summary sum = run_summary(run);
    int code = verdict_exit(sum.verdict);
    if (sum.rule == rule_at(RULE_NO_GAP)) {
        struct buf reason = {.mem = w->mem};
        run_reason(run, &reason);
        messages_error(w->messages, "without a crash, %s", buf_cstr(&reason));
    } else if (code != EXIT_PASS) {
        messages_error(w->messages, "the run fails without a crash, with %s; see `quorate run`",
                       sum.fingerprint);
    } else if (!run_step_times(run, first, &w->from_ns, &unused_ns) ||
               !run_step_times(run, last, &unused_ns, &w->to_ns)) {
        messages_error(w->messages, "the step has not fired in this run");
        code = EXIT_INVALID;
    }
    w->end_ns = journal_time(run_journal(run), run_journal(run)->end_ns);
    w->files = run_journal(run)->system->data_files;
    make_events_optional(w->subject.s);
    run_write(run, w->line.options.build, &w->recording);
    run_free(run);
    return code;
}

static void add_fault(const struct sweep *w, const char *nth, struct buf *out)
{
    const char *kind = w->power_off ? "power-off" : "crash";
    char at[32];
    char down[32];
    duration_format(at, sizeof(at), w->from_ns);
    duration_format(down, sizeof(down), w->down_ns);
    buf_printf(out, "  - {at: %s, %s: {member: %s, op: any", at,
               w->overlap != NULL ? "pause" : kind, w->member);
    if (w->files != NULL) {
        buf_printf(out, ", file: %s", w->files);
    }
    buf_printf(out, "%s, nth: %s}, for: %s}\n", w->distinct ? ", distinct: true" : "", nth, down);
    if (w->overlap != NULL) {
        buf_printf(out, "  - {%s}\n", w->overlap);
    }
    if (w->relay) {
        duration_format(at, sizeof(at), w->end_ns + w->down_ns + RELAY_DELAY_NS);
        buf_printf(out, "  - {at: %s, relay: %s}\n", at, w->member);
    }
}

/* Returns the recording with the fault after its steps. The relay outlasts its `until`. */
static struct buf with_crash(struct sweep *w, const char *nth)
{
    struct buf out = {.mem = w->mem};
    bool is_in_timeline = false;
    for (struct slice rest = buf_slice(&w->recording); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (!w->relay || !slice_starts_with(line, "until: ")) {
            buf_add_slice(&out, line);
            buf_add_u8(&out, '\n');
        }
        is_in_timeline |= slice_eq_str(line, "timeline:");
        if (is_in_timeline && !slice_starts_with(rest, " ")) {
            is_in_timeline = false;
            add_fault(w, nth, &out);
        }
    }
    return out;
}

/* True if the step of --overlap fires while the call is held. Its own failpoint would be taken for
 * the swept one. */
static bool overlaps(const struct sweep *w, const struct scenario *s)
{
    size_t swept = scenario_swept_step(s);
    if (s->steps[swept].action.failpoint.nth != UINT32_MAX || swept + 1 == s->step_count) {
        return false;
    }
    const struct trigger *trigger = &s->steps[swept + 1].trigger;
    return trigger->kind == TRIGGER_AFTER && trigger->point.kind == POINT_STEP &&
           trigger->point.step == swept && trigger->point.offset_ns < w->down_ns;
}

/* Returns an exit code. */
static int count_calls(struct sweep *w, unsigned long long *calls)
{
    const struct buf text = with_crash(w, NEVER_NTH);
    struct run_options options = input_run_options(&w->subject);
    struct buf mistakes = {.mem = w->mem};
    struct scenario *s = NULL;
    size_t wrong = 0;
    if (w->to_ns <= w->from_ns) {
        return EXIT_PASS;
    }
    if (scenario_parse(buf_slice(&text), w->out, &s, &mistakes, &wrong) != 0 ||
        target_refusals(options.target, s, &mistakes).count > 0) {
        messages_error(w->messages, "the sweep cannot run with these options:");
        messages_show(w->messages, &mistakes);
        scenario_free(s);
        return EXIT_INVALID;
    }
    if (w->overlap != NULL && !overlaps(w, s)) {
        messages_error(w->messages,
                       "the step of --overlap runs while the call is paused, so it takes no "
                       "failpoint, and no trigger but an `after` that is shorter than --down");
        scenario_free(s);
        return EXIT_INVALID;
    }
    options.until_ns = w->to_ns;
    struct run *run = run_new(s, &options);
    run_go(run);
    *calls = run_step_passes(run, scenario_swept_step(s));
    run_free(run);
    scenario_free(s);
    return EXIT_PASS;
}

int sweep_write_cases(struct sweep *w)
{
    int code = is_possible(w) ? record(w) : EXIT_INVALID;
    unsigned long long calls = 0;
    code = code == EXIT_PASS ? count_calls(w, &calls) : code;
    if (code != EXIT_PASS) {
        return code;
    }
    messages_add(w->messages, "%s makes %llu %scalls that change files in that time\n", w->member,
                 calls, w->distinct ? "distinct " : "");
    if (calls == 0 || calls > CALLS_MAX) {
        messages_error(
            w->messages, "%s",
            calls == 0 ? "a step such as `start` ends at once; --to names a later one"
                       : "a sweep takes at most 256; use --distinct, a shorter step or less load");
        return EXIT_INVALID;
    }
    struct buf text = with_crash(w, "\"${call}\"");
    buf_printf(&text, "vary: {call: 1..%llu}\n", calls);
    return user_file_write(w->out, OUTFILE_ANY, &text, w->messages) == 0 ? EXIT_PASS : EXIT_INVALID;
}

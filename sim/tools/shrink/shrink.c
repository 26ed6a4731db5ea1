#define _DEFAULT_SOURCE
#include "shrink/shrink.h"

#include <string.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/journal.h"
#include "runner/moments.h"
#include "scenario/inputs.h"
#include "scenario/name.h"
#include "scenario/optional_step.h"

#define ROUNDS_MAX 12
/* number of parts into which the first round divides the steps and requests */
#define FIRST_PARTS    8
#define VERIFYING_RUNS 2
/* The fresh seeds at the end get one of so many parts of the limit, and at most these times. */
#define FRESH_PARTS         8
#define FRESH_NS            (10 * SEC_NS)
#define UNMODIFIED_FRESH_NS (30 * SEC_NS)
/* The limit of time has so many parts. The first ones are for the leaps, and the stages that make
 * the run smaller end with the part SMALLER_PARTS; with LONG_PARTS if much is left then. */
#define TIME_PARTS    10
#define RANDOM_SLICES 2
#define SMALLER_PARTS 5
#define LONG_PARTS    7
#define MANY_STEPS    12
#define MANY_REQUESTS 20
/* With so few steps and requests, random slices are not worth the runs of unmodified programs. With
 * applications, the search for a higher rate then gets only one of so many parts of the limit. */
#define FEW_STEPS  4
#define RATE_PARTS 20
/* The anchors of an application's failure get at least one of so many parts of the limit. */
#define ANCHOR_PARTS 3

const char *shrink_stage_name(enum shrink_stage stage)
{
    static const char *const names[SHRINK_STAGES] = {"delays",  "requests", "calls", "steps",
                                                     "members", "times",    "rate",  "anchors"};
    return names[stage];
}

static size_t count_steps(const struct scenario *s)
{
    return s->step_count;
}

static bool is_small(const struct shrinking *sh)
{
    return sh->best.s->step_count + draft_requests(sh->best.s) <= FEW_STEPS;
}

/* Keeps only the requests of these groups and kinds, if the run still fails then. */
static void keep_kinds(struct shrinking *sh, uint64_t groups, uint64_t kinds)
{
    struct draft d;
    draft_init(&d, &sh->best);
    draft_keep_kinds(&d, groups, kinds);
    if (draft_is_smaller(&d, sh->best.s)) {
        attempt(sh, &d, sh->shrink->seeds);
    }
    draft_fini(&d);
}

/* Removes all requests of one group at a time. */
static void drop_groups(struct shrinking *sh)
{
    size_t groups = sh->best.s->load_count < 64 ? sh->best.s->load_count : 64;
    for (size_t i = 0; i < groups && !is_over(sh); i++) {
        keep_kinds(sh, ~bit(i), UINT64_MAX);
    }
}

static void drop_kinds(struct shrinking *sh)
{
    drop_groups(sh);
    for (size_t i = 0; i < LOAD_OPS && !is_over(sh); i++) {
        keep_kinds(sh, UINT64_MAX, ~(UINT64_C(1) << i));
    }
}

/* Gives messages and syncs fixed times, if the run still fails then. */
static void calm(struct shrinking *sh)
{
    struct draft d;
    draft_init(&d, &sh->best);
    sh->shrink->stage = SHRINK_DELAYS;
    if (draft_calm(&d)) {
        attempt(sh, &d, sh->shrink->seeds);
    }
    draft_fini(&d);
}

/* Lets the run end earlier, and without a settle phase, if it still fails then. */
static void cut_end(struct shrinking *sh)
{
    struct draft d;
    draft_init(&d, &sh->best);
    if (d.s.settle) {
        d.s.settle = false;
        attempt(sh, &d, 1);
    }
    draft_fini(&d);
    /* The finished file ends at a whole second, and finer cuts cost many runs of applications. */
    int64_t least_ns = sh->best.s->app_count > 0 ? SEC_NS / 2 : 10 * MS_NS;
    for (int64_t part = sh->best.s->until_ns / 2; part > least_ns && !is_over(sh); part /= 2) {
        draft_init(&d, &sh->best);
        if (draft_end_at(&d, sh->best.s->until_ns - part)) {
            attempt(sh, &d, 1);
        }
        draft_fini(&d);
    }
}

/* Removes, in one change, all spare members that no step adds. */
static void drop_spares(struct shrinking *sh)
{
    struct draft d;
    bool any = false;
    draft_init(&d, &sh->best);
    sh->shrink->stage = SHRINK_MEMBERS;
    for (size_t i = d.s.member_count; i-- > d.s.listed_count;) {
        if (d.s.members[i].added_by == SIZE_MAX) {
            any = draft_remove_member(&d, i) || any;
        }
    }
    if (any) {
        attempt(sh, &d, 2 * sh->shrink->seeds);
    }
    draft_fini(&d);
}

static bool drop_members(struct shrinking *sh)
{
    bool any = false;
    struct draft d;
    /* Fewer members miss a limit on outages or shares for a trivial reason. */
    bool keeps = slice_starts_with(slice_str(sh->shrink->fails), "expect/");
    drop_spares(sh);
    for (size_t i = keeps ? 0 : sh->best.s->member_count; i-- > 0 && !is_over(sh);) {
        if (!sh->best.s->members[i].listed && sh->best.s->members[i].added_by == SIZE_MAX) {
            continue;
        }
        draft_init(&d, &sh->best);
        any = (draft_remove_member(&d, i) && attempt(sh, &d, sh->shrink->seeds)) || any;
        draft_fini(&d);
    }
    for (size_t i = sh->best.s->load_count; i-- > 0 && !is_over(sh);) {
        draft_init(&d, &sh->best);
        any = (draft_remove_client(&d, i) && attempt(sh, &d, sh->shrink->seeds)) || any;
        draft_fini(&d);
    }
    return any;
}

static size_t count_flags(const struct scenario *s)
{
    return s->flags.count;
}

/* Gives the file a name of its own, so that it can run beside the scenario that it comes from. Only
 * random settings depend on the name, so this needs no run. */
static void give_name(const struct shrinking *sh, struct buf *text)
{
    const struct scenario *s = sh->best.s;
    struct buf named = {.mem = text->mem};
    char name[256];
    fmt(name, sizeof(name), "%s-%llu", s->name, (unsigned long long)sh->first_seed);
    if (!scenario_name_is_valid(slice_str(name)) || s->configuration.is_random ||
        s->from.scenario == NULL || strcmp(s->name, s->from.scenario) != 0) {
        return;
    }
    /* Writing the scenario anew would expand its `repeat`. It begins with the version and the name.
     */
    struct slice rest = buf_slice(text);
    buf_add_slice(&named, slice_cut(&rest, '\n'));
    (void)slice_cut(&rest, '\n');
    buf_printf(&named, "\nscenario: %s\n", name);
    buf_add_slice(&named, rest);
    buf_fini(text);
    *text = named;
}

/* Adds what the user's file has beyond those of the search: its name, and its server. */
static void label(const struct shrinking *sh, struct buf *text)
{
    give_name(sh, text);
    if (sh->shrink->target != NULL) {
        buf_add_str(text, "# It fails with");
        const struct run_inputs inputs = run_inputs_of(sh->shrink->target, NULL, NULL, text->mem);
        run_inputs_write(&inputs, RUN_INPUTS_SERVER, text);
        buf_add_str(text, "\n");
    }
}

void shrinking_offer(const struct shrinking *sh, struct shrink_file file)
{
    if (sh->shrink->improved != NULL) {
        struct buf text = {.mem = sh->shrink->mem};
        buf_add_slice(&text, file.text);
        label(sh, &text);
        file.text = buf_slice(&text);
        sh->shrink->improved(sh->shrink, &file);
        buf_fini(&text);
    }
}

/* Prepares the file for scenarios/regress: the run gets a settle phase again, which it reaches and
 * passes once the bug is fixed. */
static void finish(struct shrinking *sh)
{
    struct draft d;
    draft_init(&d, &sh->best);
    const struct origin *from = &sh->best.s->from;
    d.s.name = text_printf(d.mem, "%s-%llu", from->scenario != NULL ? from->scenario : d.s.name,
                           (unsigned long long)sh->first_seed);
    d.s.about = sh->about;
    d.s.settle = true;
    d.s.until_ns = (d.s.until_ns / SEC_NS + 2) * SEC_NS;
    bool is_done = attempt(sh, &d, sh->shrink->unmodified ? 2 : 4 * sh->shrink->seeds);
    if (!is_done && sh->shrink->unmodified) {
        d.s.name = sh->best.s->name;
        is_done = attempt(sh, &d, 1);
    }
    if (!is_done) {
        d.s.name = sh->best.s->name;
        d.s.settle = sh->best.s->settle;
        d.s.until_ns = sh->best.s->until_ns;
        attempt(sh, &d, 1);
    }
    draft_fini(&d);
}

/* A list of calls often fails with each seed. Removing a call or a pause that it needs for that
 * would leave a race, which only some seeds lose. */
static void check_steadiness(struct shrinking *sh)
{
    uint64_t seed = 0;
    if (!sh->steady && count_calls(sh->best.s) > 0 && sh->shrink->verdict != VERDICT_UNMET) {
        sh->steady = attempt_is_steady(sh, sh->best.s, &seed);
    }
}

static bool is_large(const struct shrinking *sh)
{
    return sh->best.s->step_count > MANY_STEPS ||
           (count_calls(sh->best.s) > 0 && size_of(sh->best.s).requests > MANY_REQUESTS);
}

/* The first rounds remove large parts of everything, because later runs then take less time. */
static void remove_parts(struct shrinking *sh, bool steadily)
{
    struct shrink *shrink = sh->shrink;
    size_t parts = FIRST_PARTS;
    for (int round = 0; round < ROUNDS_MAX && !is_over(sh); round++, parts *= FIRST_PARTS) {
        size_t all = draft_requests(sh->best.s) + count_calls(sh->best.s) + sh->best.s->step_count;
        shrink->stage = SHRINK_REQUESTS;
        bool any = thin_out(sh, draft_remove_requests, draft_requests, parts);
        any = calls_write_down(sh, shrink->seeds) || any;
        if (steadily) {
            check_steadiness(sh);
        }
        shrink->stage = SHRINK_STEPS;
        any = thin_out(sh, draft_remove_steps, count_steps, parts) || any;
        any = drop_members(sh) || any;
        any = calls_thin_out(sh, parts) || any;
        cut_end(sh);
        calm(sh);
        if (!any && parts > all && !calls_write_down(sh, 4 * shrink->seeds)) {
            break;
        }
    }
}

/* The last `tidy_ns` of the time are for flags, pauses and times. Returns false if the time was
 * over before the end. */
static bool make_smaller(struct shrinking *sh, int64_t tidy_ns)
{
    struct shrink *shrink = sh->shrink;
    cut_end(sh);
    calm(sh);
    shrink->stage = SHRINK_REQUESTS;
    drop_kinds(sh);
    sh->end_ns -= tidy_ns;
    remove_parts(sh, true);
    if (sh->steady && is_large(sh)) {
        sh->steady = false;
        remove_parts(sh, false);
    }
    if (calls_write_down_plain(sh)) {
        remove_parts(sh, true);
    }
    bool complete = !is_over(sh);
    sh->end_ns += tidy_ns;
    shrink->stage = SHRINK_MEMBERS;
    thin_out(sh, draft_remove_flags, count_flags, SIZE_MAX);
    calls_tidy(sh);
    shrink->stage = SHRINK_TIMES;
    times_shorten(sh);
    times_anchor(sh);
    times_shorten(sh); /* again, because steps that follow each other can now move together */
    thin_out(sh, draft_remove_steps, count_steps, SIZE_MAX); /* some are not needed any more */
    return complete && !is_over(sh);
}

static int64_t fresh_time_ns(const struct shrink *shrink)
{
    return shrink->unmodified ? UNMODIFIED_FRESH_NS : FRESH_NS;
}

/* Returns when the search has to end, so that fresh seeds can test its result. */
static int64_t choice_end_ns(const struct shrink *shrink)
{
    return shrink->limit_ns - MIN(shrink->limit_ns / FRESH_PARTS, fresh_time_ns(shrink));
}

/* The same, but before the share of the anchors. */
static int64_t search_end_ns(const struct shrink *shrink)
{
    const bool has_anchors = shrink->durability.form != FORM_UNTRIED;
    return choice_end_ns(shrink) - (has_anchors ? shrink->limit_ns / ANCHOR_PARTS : 0);
}

/* Prepares the file for its use as a test, and has it fail with more seeds. */
static void make_reliable(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    sh->end_ns = shrink->limit_ns;
    finish(sh);
    if (shrink->durability.form != FORM_UNTRIED) {
        return;
    }
    int64_t end_ns = search_end_ns(shrink);
    int64_t soon_ns = workers_clock_ns(sh) + shrink->limit_ns / RATE_PARTS;
    sh->end_ns = sh->best.s->app_count > 0 && is_small(sh) ? MIN(soon_ns, end_ns) : end_ns;
    shrink->stage = SHRINK_RATE;
    shrink->complete = strengthen(sh) && shrink->complete;
}

static void reduce(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    int64_t begin_ns = workers_clock_ns(sh);
    int64_t part_ns = MAX(search_end_ns(shrink) - begin_ns, 0) / TIME_PARTS;
    sh->end_ns = begin_ns + RANDOM_SLICES * part_ns;
    if (!shrink->unmodified || !is_small(sh)) {
        random_slices_shrink(sh);
    }
    bool leaped = !is_over(sh);
    sh->end_ns = begin_ns + SMALLER_PARTS * part_ns;
    bool complete = make_smaller(sh, part_ns / 2);
    shrink->complete = leaped && complete;
    if (!complete && (is_large(sh) || has_seeded_requests(sh->best.s))) {
        sh->end_ns = begin_ns + LONG_PARTS * part_ns;
        make_smaller(sh, part_ns / 2);
    }
    make_reliable(sh);
}

static void try_fresh_seeds(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    struct tally tally = {0};
    sh->closing_runs = 0;
    const int64_t end_ns = MIN(workers_clock_ns(sh) + fresh_time_ns(shrink), shrink->limit_ns);
    sh->end_ns = (workers_clock_ns(sh) + end_ns) / 2;
    anchors_measure(sh);
    sh->end_ns = end_ns;
    rate_measure(sh, sh->best.s, (struct sample){.first = 1, .count = SHRINK_FRESH_SEEDS}, &tally);
    shrink->fresh = tally.runs;
    shrink->failing = tally.fails;
    shrink->ci_seeds = rate_seeds_needed(tally.fails, tally.runs);
    if (shrink->durability.form != FORM_UNTRIED) {
        shrink->ci_seeds = anchors_seeds_needed(shrink);
    }
}

static struct run *play(const struct scenario *s, const struct run_options *options)
{
    struct run *run = run_new(s, options);
    run_go(run);
    return run;
}

static bool is_failure(enum verdict verdict)
{
    return verdict != VERDICT_PASS && verdict != VERDICT_STOPPED && verdict != VERDICT_UNFINISHED;
}

static bool fails_as_recorded(const struct run *run, const struct scenario *s)
{
    struct run_summary sum = run_summary(run);
    return s->from.fails != NULL ? failure_like(&sum, s->from.fails).fingerprint != NULL
                                 : sum.verdict > VERDICT_UNDECIDED;
}

/* Returns the text for the key `about` of the file: the rule that the run breaks, or else the first
 * line of the reason for its failure, without its place in the old file. */
static const char *about_of(const struct run *run, struct mem *mem)
{
    const struct journal *journal = run_journal(run);
    const struct failure *f = journal_worst_failure(journal);
    struct buf text = {.mem = mem};
    if (f != NULL) {
        format_names(journal, f->layout.law != 0 ? f->row->law : f->what, &text);
    }
    text.len = reason_line(buf_cstr(&text), 0).len;
    return buf_cstr(&text);
}

int shrinking_begin(struct shrinking *sh, const struct scenario *s,
                    const struct run_options *options, struct buf *why)
{
    struct shrink *shrink = sh->shrink;
    shrink->target = options->target;
    sh->best.target = options->target;
    shrink->apps = options->apps;
    shrink->unmodified = run_has_processes(s, options);
    shrink->counts_wall_time = shrink->unmodified && !shrink->limits_cpu;
    shrink->jobs =
        shrink->jobs == 0 || !target_can(shrink->target, HAS_VIRTUAL_TIME) ? 1 : shrink->jobs;
    sh->clock_offset_ns = -workers_clock_ns(sh);
    sh->end_ns = shrink->limit_ns;
    sh->first_seed = options->seed;
    sh->recorded_files = options->recorded_files;
    for (size_t i = 0; i < s->step_count; i++) {
        sh->keeps_optional |= step_is_optional(&s->steps[i]);
    }
    buf_init(&shrink->text, shrink->mem);
    struct run_options first = *options;
    first.needs_only_first_failure = true;
    first.stands_alone = true;
    struct run *run = play(s, &first);
    for (int i = 1; i < SHRINK_REAL_RUNS && !target_can(options->target, HAS_VIRTUAL_TIME) &&
                    !fails_as_recorded(run, s) && !is_past_limit(sh);
         i++) {
        run_free(run);
        run = play(s, &first);
    }
    struct run_summary sum = run_summary(run);
    if (sum.rule == rule_at(RULE_NO_GAP)) {
        buf_printf(why, "the run does not fail: %s %s; `quorate run` explains the gap",
                   verdict_name(sum.verdict), sum.fingerprint);
        run_free(run);
        return ERR_NOT_FOUND;
    }
    /* Of several failures of a run on an unmodified server, its file chooses one. Otherwise a new
     * failure goes before a known bug. */
    struct run_failure failure = failure_like(&sum, sum.fingerprint);
    if (sum.further_count > 0 && s->from.fails != NULL &&
        failure_like(&sum, s->from.fails).fingerprint != NULL) {
        failure = failure_like(&sum, s->from.fails);
    } else if (sum.match.bug != NULL && sum.further_count > 0 && sum.further->match.bug == NULL) {
        failure = sum.further[0];
    }
    shrink->verdict = sum.match.bug != NULL ? failure.rule->verdict : sum.verdict;
    shrink->fails = text_copy(shrink->mem, failure.fingerprint);
    shrink->bug = failure.match.bug;
    shrink->has_unfinished_step = sum.has_unfinished_step;
    sh->idle = run_is_idle(run);
    sh->outage = outage_shape_of(sh, run);
    sh->stops_early =
        shrink->unmodified && shrink->bug == NULL && target_can(shrink->target, HAS_VIRTUAL_TIME);
    if (is_failure(sum.verdict)) {
        sh->about = about_of(run, shrink->mem);
        const struct failure *worst = journal_worst_failure(run_journal(run));
        sh->failure_ns = run_failure_time(run);
        sh->is_seen_at_once = sh->failure_ns <= sum.timeline_ns &&
                              (worst->violation != NULL || worst->exited != NULL) &&
                              strcmp(worst->checker, shrink->fails) == 0;
        shrink->durability.form = is_failure_of_application(sh, run) ? FORM_TIMED : FORM_UNTRIED;
        best_take(sh, run);
    }
    run_free(run);
    if (!is_failure(sum.verdict)) {
        buf_printf(why, "the run does not fail: %s", verdict_name(sum.verdict));
        return ERR_NOT_FOUND;
    }
    if (sh->best.s == NULL) {
        buf_add_str(why, "the run cannot be written as a scenario file");
        return ERR_INVALID;
    }
    shrink->first = shrink->now;
    forks_begin(sh);
    return 0;
}

void shrinking_end(struct shrinking *sh)
{
    forks_end(sh);
    best_fini(&sh->best);
}

/* Wrong answers are checked when the run is over, so all that follows the first one is needless. */
static bool end_after_failure(struct shrinking *sh)
{
    struct draft d;
    draft_init(&d, &sh->best);
    bool is_in_timeline = !d.s.until_given || sh->best.failure_ns < d.s.until_ns;
    draft_end_after_failure(&d, &sh->best);
    sh->ends_at_failure = is_in_timeline && attempt(sh, &d, 1);
    draft_fini(&d);
    return sh->ends_at_failure;
}

/* Checks that the run still fails in the same way when it is repeated from its file, if there is
 * time for that. */
static int check_file(struct shrinking *sh, struct buf *why)
{
    struct shrink *shrink = sh->shrink;
    if (shrink->unmodified && target_can(shrink->target, HAS_VIRTUAL_TIME)) {
        /* Each trial that fails checks the file, too. */
        sh->ends_at_failure = sh->is_seen_at_once && is_short_of_time(sh);
        if (sh->ends_at_failure || end_after_failure(sh) || cut_audit(sh) || is_short_of_time(sh)) {
            return 0;
        }
    }
    struct draft d;
    draft_init(&d, &sh->best);
    bool same = attempt(sh, &d, 1);
    if (!same) {
        sh->tried.count = 0;
        sh->stops_early = false;
        same = attempt(sh, &d, 4 * shrink->seeds);
    }
    draft_fini(&d);
    if (!same && !is_over(sh)) {
        buf_printf(why, "the run fails with %s, but its recording does not", shrink->fails);
        return ERR_INVALID;
    }
    return 0;
}

/* Writes why the run was not made smaller. */
static void explain(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    struct buf *out = &shrink->why_not;
    if (has_seeded_requests(sh->best.s)) {
        buf_printf(out, "random requests stay as seeds%s\n",
                   shrink->complete ? ": written as `calls` they did not fail" : "");
    }
    if (!shrink->complete) {
        buf_printf(
            out, "the file may shrink further: a stage used up its %stime (%s allows more)\n",
            shrink->counts_wall_time ? "" : "CPU ", shrink->limits_cpu ? "--cpu-time" : "--time");
        return;
    }
    if (sh->varied || sh->steady) {
        buf_add_str(out, "the file shrinks no further: smaller files failed with fewer seeds\n");
    } else if (shrink->now.steps > 0 || shrink->now.requests > 0) {
        buf_printf(
            out,
            "the file shrinks no further: without any one of these %s, none of %llu seeds fails\n",
            shrink->now.requests == 0 ? "steps"
            : shrink->now.steps == 0  ? "requests"
                                      : "steps and requests",
            (unsigned long long)attempt_seeds(sh, shrink->seeds));
    }
    if (shrink->now.requests > 0 && !sh->idle) {
        buf_add_str(out,
                    "(one acknowledged request stays, because a run without any cannot pass)\n");
    }
}

/* Runs the smallest scenario twice more, to its end. Both runs have to fail in the same way and be
 * equal. The story is that of the first. */
static int verify(struct shrinking *sh, struct buf *why)
{
    struct shrink *shrink = sh->shrink;
    for (; shrink->verified < VERIFYING_RUNS && !is_past_limit(sh); shrink->verified++) {
        struct run_options options = run_options_default(shrink->seed);
        options.target = shrink->target;
        options.apps = shrink->apps;
        options.recorded_files = sh->recorded_files;
        options.record = shrink->verified == 0;
        struct run *run = play(sh->best.s, &options);
        struct run_summary sum = run_summary(run);
        /* The trials could not see a worse failure that follows. */
        sum.verdict = sh->stops_early ? shrink->verdict : sum.verdict;
        bool same = fails_the_same(shrink, &sum) &&
                    (options.record || sum.trace_hash == shrink->trace_hash);
        shrink->trace_hash = sum.trace_hash;
        if (options.record && same) {
            run_tell_failure(run, &shrink->story);
        }
        run_free(run);
        if (!same) {
            buf_add_str(why, "the small run does not fail in the same way each time");
            return ERR_INVALID;
        }
    }
    return 0;
}

/* Each run of an unmodified server takes seconds. So the changes that remove most are tried first,
 * and each only once until the last round. Once the file is easy to read, the time ends at
 * small_end_ns. */
static void reduce_coarsely(struct shrinking *sh, int64_t small_end_ns)
{
    struct shrink *shrink = sh->shrink;
    uint64_t seeds = shrink->seeds;
    shrink->seeds = 1;
    if (sh->ends_at_failure) {
        end_after_failure(sh);
    } else if (!takes_large_cuts(sh)) {
        cut_end(sh);
    }
    for (size_t parts = 2; !is_over(sh); parts *= FIRST_PARTS) {
        if (sh->best.s->step_count + size_of(sh->best.s).requests <= 2 * (size_t)SMALL_STEPS) {
            sh->end_ns = MIN(sh->end_ns, small_end_ns);
        }
        bool last =
            parts > draft_requests(sh->best.s) + count_calls(sh->best.s) + sh->best.s->step_count;
        shrink->seeds = last ? seeds : 1;
        shrink->stage = SHRINK_STEPS;
        if (last || !target_can(shrink->target, HAS_VIRTUAL_TIME)) {
            thin_out(sh, draft_remove_steps, count_steps, parts);
        }
        shrink->stage = SHRINK_REQUESTS;
        if (parts == 2) {
            drop_groups(sh);
        }
        drop_members(sh);
        shrink->stage = SHRINK_REQUESTS;
        thin_out(sh, draft_remove_requests, draft_requests, parts);
        if (calls_write_down(sh, shrink->seeds)) {
            last = false;
            cut_largely(sh); /* calls do not depend on the number of members, as seeds do */
        }
        calls_thin_out(sh, parts);
        if (last) {
            break;
        }
    }
    shrink->seeds = seeds;
}

/* Recorded requests and fixed times would take away the chances that recurring steps give. */
static void reduce_recurring(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    uint64_t seed = 0;
    sh->varied = true;
    sh->steady = attempt_is_steady(sh, sh->best.s, &seed);
    if (sh->steady) {
        drop_members(sh);
        thin_out(sh, draft_remove_flags, count_flags, SIZE_MAX);
    }
    sh->steady = false;
    shrink->complete = !is_over(sh);
    make_reliable(sh);
}

/* Steps come first, and may take most of the time. The second stage makes the runs cheap enough for
 * `reduce`, which gets half of the rest; less if the run of a server is still large. */
static void reduce_unmodified(struct shrinking *sh)
{
    int64_t end_ns = search_end_ns(sh->shrink);
    sh->end_ns = end_ns - end_ns / TIME_PARTS / 2;
    step_search(sh, end_ns / 2);
    bool complete = !is_over(sh);
    sh->end_ns = (workers_clock_ns(sh) + end_ns) / 2;
    if (sh->recurs) {
        reduce_recurring(sh);
    } else {
        const int64_t half_ns = sh->end_ns;
        sh->end_ns = takes_large_cuts(sh) ? MAX(half_ns, end_ns - end_ns / TIME_PARTS) : half_ns;
        reduce_coarsely(sh, half_ns);
        reduce(sh);
    }
    sh->shrink->complete = sh->shrink->complete && complete;
}

/* Each run on real processes has another timing, so the result is a rate of failure. */
static void reduce_by_rate(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    sh->closing_runs = SHRINK_REAL_RUNS;
    reduce_coarsely(sh, INT64_MAX);
    shrink->complete = !is_over(sh);
    struct tally tally = {0};
    for (; shrink->fresh < SHRINK_REAL_RUNS && !is_past_limit(sh); shrink->fresh++) {
        struct run *run = attempt_new(sh, sh->best.s, shrink->seed);
        attempt_go(sh, run, &tally);
        if (shrink->failing == 0 && tally.fails > 0) {
            run_tell_failure(run, &shrink->story);
        }
        shrink->failing = tally.fails;
        run_free(run);
    }
    shrink->ci_seeds = rate_seeds_needed(tally.fails, tally.runs);
}

int shrink_run(struct shrink *shrink, const struct scenario *s, const struct run_options *options,
               struct buf *why)
{
    struct shrinking sh = {.shrink = shrink};
    buf_init(&shrink->story, shrink->mem);
    buf_init(&shrink->why_not, shrink->mem);
    struct run_options first = *options;
    /* for the exact moment of a wrong answer */
    first.record = options->record || (options->target != NULL && options->target->simulated);
    int err = shrinking_begin(&sh, s, &first, why);
    if (err == 0) {
        err = check_file(&sh, why);
    }
    if (err == 0 && !target_can(shrink->target, HAS_VIRTUAL_TIME)) {
        reduce_by_rate(&sh);
        explain(&sh);
    } else if (err == 0) {
        sh.closing_runs = VERIFYING_RUNS + (s->reach_count > 0 ? 1 : 0);
        if (shrink->unmodified) {
            reduce_unmodified(&sh);
        } else {
            reduce(&sh);
        }
        explain(&sh);
        if (shrink->durability.form != FORM_UNTRIED) {
            anchors_choose(&sh, s, choice_end_ns(shrink));
        } else {
            witness_add_to_result(&sh);
        }
        given_events_add_to_result(&sh, s);
        err = verify(&sh, why);
        if (err == 0) {
            try_fresh_seeds(&sh);
        }
    }
    if (err == 0) {
        label(&sh, &shrink->text);
        shrink->needs = sh.best.s->needs;
    }
    shrink->cpu_ns = workers_clock_ns(&sh) + sh.helpers_ns;
    shrinking_end(&sh);
    return err;
}

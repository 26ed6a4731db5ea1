/* Removes steps from a run of unmodified programs. The time allows only a hundred runs or so, and
 * each change is therefore tried once. Three ways take turns, and one that succeeds goes on:
 *
 *   deletion    Each step has a probability of being needed, which is higher shortly before the
 *               failure and rises whenever a run without it passes. The next trial removes the
 *               steps that promise the largest gain (Wang et al. 2021, Probabilistic Delta
 *               Debugging). It begins with whole groups of steps (step_deletion.c).
 *   slice       A few late steps run on a new cluster, with the voters and leader that they met.
 *   recurrence  A few steps recur, at intervals or at events of the protocol. This gives a failure
 *               that needs lucky timing many chances in one run.
 *
 * In between, large_cuts.c removes other parts of the run, which makes the trials cheaper.
 *
 * The search works worst on rare failures of quorum walks, where it may remove no step. */
#include <string.h>
#include <sys/types.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"
#include "base/macros.h"
#include "scenario/command.h"
#include "step_plan.h"

#define MISSES_MAX    200 /* the search ends after so many trials without a gain */
#define SHORT_SLICES  3
#define CUTS_MISSES   8  /* after so many trials without a gain, large cuts get another turn */
#define FAVOUR_MISSES 12 /* for so many trials after a gain, deletions are favoured */
#define GAINS_MAX     3  /* of deletions, each of which puts recurrence off */
/* A run with recurring steps lasts so many election timeouts, or as long as the failing one. */
#define RECURRING_ELECTIONS 20
#define RECURRING_MAX_NS    (30 * SEC_NS)

struct trial {
    enum way way;
    struct scenario *s; /* NULL: the file has mistakes */
    uint64_t seed;
};

struct search {
    struct shrinking *sh;
    struct plan plan;
    struct plan *after;       /* each trial of the present batch */
    struct scenario *pattern; /* its step transfers the leadership to a follower */
    int64_t length_ns;        /* of a run with recurring steps */
    struct trial trials[TRIALS_MAX];
    pid_t caller;
    bool is_taken;
};

/* Slices and recurrence -------------------------------------------------------------------------*/

static bool hits_leader(const struct action *a)
{
    const struct who_list *list = a->group_count > 0 ? &a->groups[0] : &a->who;
    return list->count == 1 && list->items[0].kind == WHO_LEADER;
}

static bool is_alike(const struct action *a, const struct action *b)
{
    return a->kind == b->kind && hits_leader(a) == hits_leader(b) &&
           ctl_actions_are_alike(&a->ctl, &b->ctl);
}

static bool is_weak(const struct best *best, const struct draft *d, size_t step)
{
    const struct action *a = &d->s.steps[step].action;
    return best->is_futile[step] || ctl_action_is(&a->ctl, "member", "list") ||
           (a->kind == ACTION_LINK && a->link.reset_now && a->link.fault.loss_ppm == 0);
}

/* Returns in how many of 100 trials a step is kept, if there is room beside those in the draft. */
static uint64_t chance_of(const struct best *best, const struct draft *d, size_t step, enum way way)
{
    const struct action *a = &d->s.steps[step].action;
    bool weak = is_weak(best, d, step);
    if (way == WAY_SLICE) {
        return weak ? 35 : 80;
    }
    if (a->kind == ACTION_START || a->kind == ACTION_HEAL || a->kind == ACTION_WAIT) {
        return 0;
    }
    for (size_t i = 0; i < d->s.step_count; i++) {
        if (d->fired_ns[i] != REMOVED && is_alike(a, &d->s.steps[i].action)) {
            return weak ? 0 : 15;
        }
    }
    return weak ? 15 : 70;
}

/* Removes the latest of these steps that has fired by this time, and returns it; SIZE_MAX: none. */
static size_t take_latest(int64_t *fired_ns, size_t count, int64_t until_ns)
{
    size_t latest = SIZE_MAX;
    for (size_t i = 0; i < count; i++) {
        if (fired_ns[i] != REMOVED && fired_ns[i] <= until_ns &&
            (latest == SIZE_MAX || fired_ns[i] >= fired_ns[latest])) {
            latest = i;
        }
    }
    if (latest != SIZE_MAX) {
        fired_ns[latest] = REMOVED;
    }
    return latest;
}

/* Keeps at most so many steps from shortly before a time. Without `rng` they are the last ones that
 * are not weak. */
static void keep_few(const struct best *best, struct draft *d, size_t most, int64_t until_ns,
                     enum way way, struct rng *rng)
{
    size_t count = d->s.step_count;
    int64_t *left = draft_dup(d, d->fired_ns, count, sizeof(left[0]));
    draft_remove_steps(d, 0, count);
    for (size_t i; most > 0 && (i = take_latest(left, count, until_ns)) != SIZE_MAX;) {
        if (rng != NULL ? rng_below(rng, 100) < chance_of(best, d, i, way) : !is_weak(best, d, i)) {
            d->fired_ns[i] = best->fired_ns[i];
            most--;
        }
    }
}

/* Returns the time after which no step is likely to matter. */
static int64_t last_cause_ns(const struct shrinking *sh)
{
    return knows_time(sh) ? sh->best.caused_ns : INT64_MAX - 1;
}

/* Ends the timeline some elections after its last fault. */
static void end_after_steps(struct draft *d)
{
    int64_t end_ns = 0;
    for (size_t i = 0; i < d->s.step_count; i++) {
        const struct range *length = &d->s.steps[i].duration;
        if (d->fired_ns[i] != REMOVED && d->fired_ns[i] != INT64_MAX) {
            end_ns = MAX(end_ns, d->fired_ns[i] + (length->present ? length->high : 0));
        }
    }
    draft_end_at(d, end_ns / MS_NS * MS_NS + 3 * scenario_election_timeouts(&d->s).high);
}

/* The first slices are the shortest, which cost least. */
static void draw_slice(const struct shrinking *sh, struct plan *plan, struct draft *d,
                       struct rng *rng)
{
    const struct best *best = &sh->best;
    if (++plan->slices <= SHORT_SLICES && knows_time(sh)) {
        keep_few(best, d, plan->slices, last_cause_ns(sh), WAY_SLICE, NULL);
    } else {
        size_t most = (size_t)ONE_OF(rng, 2, 3, 5, 5, 5, 8);
        /* The cause of a failure can be long before it. */
        bool is_anywhere = !knows_time(sh) || rng_below(rng, 4) == 0;
        int64_t until_ns =
            is_anywhere ? best->fired_ns[rng_below(rng, plan->count)] : last_cause_ns(sh);
        keep_few(best, d, MIN(most, plan->count - 1), until_ns, WAY_SLICE, rng);
    }
    if (!sh->ends_at_failure) {
        end_after_steps(d);
    }
    size_t first = draft_first_step(d);
    if (first == SIZE_MAX || d->fired_ns[first] == INT64_MAX) {
        return;
    }
    struct run_past past = sh->best.pasts[first];
    int64_t lead_ns = ONE_OF(rng, 1, 1, 3) * scenario_election_timeouts(&d->s).high;
    past.time_ns = MAX(past.time_ns - lead_ns, 0) / MS_NS * MS_NS;
    past.voters = past.voters != 0 ? past.voters : UINT64_MAX >> (64 - MAX(d->s.listed_count, 1));
    if (rng_below(rng, 2) == 0) {
        recur_all_requests(d, 2);
    }
    if (d->s.listed_count > 0) {
        draft_begin_at(d, &past);
    }
}

static void draw_recurrence(const struct search *search, struct draft *d, struct rng *rng)
{
    const struct step *transfer = &search->pattern->steps[0];
    bool is_first = true;
    /* Three members cost less, and each fault hits a larger part of them. */
    for (bool shrinks = rng_below(rng, 3) > 0; shrinks && d->s.listed_count > 3;) {
        draft_remove_member(d, rng_below(rng, d->s.listed_count));
    }
    size_t most = (size_t)ONE_OF(rng, 3, 4, SMALL_STEPS, SMALL_STEPS);
    keep_few(&search->sh->best, d, most, last_cause_ns(search->sh), WAY_RECURRENCE, rng);
    recur_all_requests(d, (uint64_t)ONE_OF(rng, 1, 2));
    d->s.until_ns = search->length_ns;
    d->s.until_given = true;
    for (size_t i = 0; i < d->s.step_count; i++) {
        struct step *step = &d->s.steps[i];
        if (d->fired_ns[i] == REMOVED) {
            continue;
        }
        if (ctl_action_is(&step->action.ctl, "move-leader", NULL)) {
            step->source = transfer->source;
            step->action = transfer->action;
        }
        /* Without one step at intervals, the events for the others may never come. */
        recur_densely(d, i, !is_first, rng);
        is_first = false;
    }
}

/* The search ------------------------------------------------------------------------------------*/

/* Returns how many of the ways may be tried. An expectation may be unmet just because a fault
 * recurs, and one about a time just because the steps move. */
static enum way open_ways(const struct shrinking *sh, const struct plan *plan)
{
    bool is_unmet = sh->shrink->verdict == VERDICT_UNMET;
    if (plan->count <= SMALL_STEPS ||
        (is_unmet && !slice_starts_with(slice_str(sh->shrink->fails), "application/"))) {
        return WAY_SLICE;
    }
    return is_unmet ? WAY_RECURRENCE : WAYS;
}

static enum way next_way(const struct shrinking *sh, const struct plan *plan)
{
    /* The other ways change more than deletion does, so they begin later. A failure that survives
     * deletions does not depend on lucky timing, so recurrence is unlikely to help it. */
    const double evidence = takes_large_cuts(sh) ? (double)MIN(plan->deletions, GAINS_MAX) : 0;
    const double begin[WAYS] = {0, 0.3 + evidence / 2,
                                (plan->grain == GRAIN_KINDS ? 2 : 1) + 2 * evidence};
    static const double share[WAYS] = {1.5, 1, 2};
    enum way next = WAY_DELETION;
    for (enum way way = WAY_SLICE; way < open_ways(sh, plan); way++) {
        if (begin[way] + plan->spent[way] / share[way] <
            begin[next] + plan->spent[next] / share[next]) {
            next = way;
        }
    }
    return next;
}

/* Large cuts get their first turn once the steps are known to matter, and further ones when the
 * search has removed steps since, and is stuck or has left few. */
static bool are_cuts_due(const struct shrinking *sh, const struct plan *plan)
{
    if (!takes_large_cuts(sh) || (plan->trials == 0 && plan->count > 0)) {
        return false;
    }
    return !plan->has_cut ||
           (plan->count < plan->cut_count &&
            (plan->misses >= CUTS_MISSES ||
             (plan->count <= SMALL_STEPS && plan->cut_count > SMALL_STEPS) || plan->count == 0));
}

static bool is_finished(const struct shrinking *sh, const struct plan *plan)
{
    return open_ways(sh, plan) == WAY_SLICE ? plan_doubtful_steps(plan) == 0
                                            : plan->misses >= MISSES_MAX;
}

/* Returns the seed of the smallest run for a new file, because its beginning is then the same. */
static uint64_t choose_seed(const struct shrinking *sh, struct plan *plan, struct draft *d)
{
    struct buf text = {.mem = d->mem};
    bool is_new = true;
    draft_write(d, &text);
    uint64_t hash = hash64(text.ptr, text.len, 0);
    for (size_t i = 0; i < FILES_KEPT; i++) {
        is_new = is_new && plan->files[i] != hash;
    }
    plan->files[plan->trials % FILES_KEPT] = hash;
    if (!is_new && !d->s.leader_given && !sh->recurs && sh->shrink->verdict != VERDICT_UNMET) {
        draft_set_leader(d, sh->best.first_leader);
    }
    return is_new ? sh->shrink->seed : SEARCH_SEEDS + plan->trials;
}

/* Returns the estimated time of a trial, in failing runs. It counts up to three times if even its
 * success would leave many steps. */
static double price_of(const struct search *search, const struct draft *d)
{
    size_t count = search->plan.count;
    double length = MIN((double)d->s.until_ns / (double)search->length_ns, 1);
    double trials = ((double)count - SMALL_STEPS) / (double)(count - draft_steps(d));
    return (1 + 2 * length) / 3 * MIN(MAX(trials, 1), 3);
}

static struct trial draw_trial(struct search *search)
{
    const struct shrinking *sh = search->sh;
    struct plan *plan = &search->plan;
    struct rng rng = rng_stream(sh->first_seed, "steps", plan->trials);
    struct trial trial = {.way = next_way(sh, plan)};
    struct draft d;
    draft_init(&d, &sh->best);
    while (plan_doubtful_steps(plan) == 0 && plan->grain != GRAIN_STEPS) {
        plan_refine(sh, plan);
    }
    if (plan_doubtful_steps(plan) == 0) {
        plan_forget(sh, plan);
    }
    if (plan->trials == 0 && !is_short_of_time(sh)) {
        draft_remove_steps(&d, 0, SIZE_MAX);
    } else if (trial.way == WAY_DELETION) {
        plan_draw_deletion(sh, plan, &d);
    }
    if (sh->ends_at_failure) {
        draft_end_after_failure(&d, &sh->best);
    }
    if (trial.way == WAY_SLICE) {
        draw_slice(sh, plan, &d, &rng);
    } else if (trial.way == WAY_RECURRENCE) {
        draw_recurrence(search, &d, &rng);
    }
    trial.seed = choose_seed(sh, plan, &d);
    bool is_smaller =
        draft_steps(&d) < plan->count && (draft_steps(&d) > 0 || trial.way == WAY_DELETION);
    trial.s = is_smaller ? draft_read(&d, sh->shrink->mem) : NULL;
    bool is_favoured = trial.way == WAY_DELETION && takes_large_cuts(sh) && plan->deletions > 0 &&
                       plan->misses < FAVOUR_MISSES;
    double price = trial.s != NULL ? price_of(search, &d) : FUTILE_WEIGHT;
    plan->spent[trial.way] += is_favoured ? price / 4 : price;
    draft_fini(&d);
    plan->misses++;
    plan->trials++;
    return trial;
}

/* Runs a trial, and with `takes` makes it the smallest run if it fails in the same way. */
static bool play(struct shrinking *sh, const struct trial *trial, bool takes, struct tally *tally)
{
    const bool recurred = sh->recurs;
    sh->recurs = recurred || trial->way == WAY_RECURRENCE; /* decides how the run is taken */
    const bool same = attempt_trial(sh, trial->s, trial->seed, takes, tally);
    sh->recurs = same && takes ? sh->recurs : recurred;
    sh->ends_at_failure = sh->ends_at_failure && !sh->recurs;
    return same;
}

static void try_trial(struct shrinking *sh, void *data, size_t index, struct tally *tally)
{
    struct search *search = data;
    bool takes = index == 0 && getpid() == search->caller;
    const struct trial *trial = &search->trials[index];
    tally->ends_batch = trial->s != NULL && play(sh, trial, takes, tally);
    search->is_taken = search->is_taken || (takes && tally->ends_batch);
}

static void note_gain(struct search *search, enum way way)
{
    struct plan *plan = &search->plan;
    double left = (double)search->sh->best.s->step_count / (double)plan->count;
    plan->misses = 0;
    for (enum way other = 0; other < WAYS; other++) {
        plan->spent[other] *= other == way ? left * left : left;
    }
    if (way == WAY_DELETION) {
        plan->deletions++;
        plan_keep_beliefs(search->sh, plan);
    } else {
        plan_forget(search->sh, plan);
    }
}

/* Gives each worker one trial. The result does not depend on their number: the plan continues from
 * the first trial that fails. */
static void try_batch(struct search *search)
{
    struct shrinking *sh = search->sh;
    struct tally tallies[TRIALS_MAX];
    size_t count = 0;
    size_t with_own_seed = 0;
    search->is_taken = false;
    for (; count < sh->shrink->jobs && !is_finished(sh, &search->plan) &&
           !are_cuts_due(sh, &search->plan);
         count++) {
        search->trials[count] = draw_trial(search);
        search->after[count] = search->plan;
        if (search->trials[count].s != NULL && search->trials[count].seed == sh->shrink->seed) {
            forks_expect(sh, search->trials[count].s, sh->shrink->seed, ++with_own_seed);
        }
    }
    size_t done = workers_try(sh, try_trial, search, count, tallies);
    if (done > 0 && tallies[done - 1].ends_batch) {
        const struct trial *trial = &search->trials[done - 1];
        search->plan = search->after[done - 1];
        if (search->is_taken || (!is_past_limit(sh) && play(sh, trial, true, &tallies[0]))) {
            note_gain(search, trial->way);
        }
    }
    for (size_t i = 0; i < count; i++) {
        scenario_free(search->trials[i].s);
    }
}

static void try_cuts(struct search *search)
{
    struct plan *plan = &search->plan;
    if (cut_largely(search->sh)) {
        plan_keep_beliefs(search->sh, plan);
    }
    plan->has_cut = true;
    plan->cut_count = plan->count;
}

static struct scenario *parse_pattern(struct mem *mem)
{
    static const char text[] =
        "version: 2\nscenario: pattern\nmembers: 3\ntimeline: [{at: 0s, transfer: follower}]\n";
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = mem};
    size_t wrong = 0;
    int err = scenario_parse(slice_str(text), "pattern", &s, &mistakes, &wrong);
    ASSERT(err == 0);
    buf_fini(&mistakes);
    return s;
}

/* The fewer steps are left, the more time the later stages get. */
static bool has_had_share(const struct shrinking *sh, const struct plan *plan, int64_t small_end_ns)
{
    if (plan->count <= SMALL_STEPS) {
        return workers_clock_ns(sh) >= small_end_ns;
    }
    return takes_large_cuts(sh) && plan->count <= 2 * SMALL_STEPS &&
           workers_clock_ns(sh) >= (small_end_ns + sh->end_ns) / 2;
}

void step_search(struct shrinking *sh, int64_t small_end_ns)
{
    struct mem *mem = sh->shrink->mem;
    struct search *search = mem_zalloc(mem, 1, sizeof(*search));
    int64_t election_ns = scenario_election_timeouts(sh->best.s).high;
    int64_t length_ns = MAX(RECURRING_ELECTIONS * election_ns, sh->best.failure_ns);
    search->sh = sh;
    search->after = mem_zalloc(mem, sh->shrink->jobs, sizeof(search->after[0]));
    search->pattern = parse_pattern(mem);
    search->length_ns = (MIN(length_ns, RECURRING_MAX_NS) / SEC_NS + 1) * SEC_NS;
    search->caller = getpid();
    sh->shrink->stage = SHRINK_STEPS;
    plan_forget(sh, &search->plan);
    while (!is_over(sh)) {
        if (are_cuts_due(sh, &search->plan)) {
            try_cuts(search);
        } else if (is_finished(sh, &search->plan) ||
                   has_had_share(sh, &search->plan, small_end_ns)) {
            break;
        } else {
            try_batch(search);
        }
    }
    scenario_free(search->pattern);
    mem_free(mem, search->after);
    mem_free(mem, search);
}

/* The order of the experiments: finds few faults with which the failed run's seed still fails, has
 * other seeds confirm them, and searches among the rest if the run also fails without them. */
#include "base/fmt.h"
#include "base/macros.h"
#include "base/sort.h"
#include "impl.h"

/* Faults that ended so long before a failure are the first to be left out. */
#define LONG_AGO_NS (5 * SEC_NS)
/* A larger set is probably kept up by the chances of one seed, so others try to reduce it. */
#define FEW_FAULTS 2
/* No further set is searched for once the sentence has so many faults. */
#define NAMED_ENOUGH 4

/* A set of suspects with which the run fails. */
struct explanation {
    bool *suspects;
    size_t leader;     /* as in struct experiment */
    bool needs_leader; /* the run passes with the leader with which the failed run began */
    struct outcome incident;
    struct cause_set confirmed;
};

struct explaining {
    struct search *search;
    const bool *all;
    struct explanation found[CAUSE_SETS_MAX];
    size_t count;
    bool is_complete; /* the run does not fail with the faults that are left */
};

bool *set_copy(const struct search *search, const bool *set)
{
    bool *copy = mem_zalloc(search->mem, search->suspects.count + 1, sizeof(bool));
    if (set != NULL) {
        memcpy(copy, set, search->suspects.count * sizeof(bool));
    }
    return copy;
}

size_t set_size(const struct search *search, const bool *set)
{
    size_t size = 0;
    for (size_t i = 0; i < search->suspects.count; i++) {
        size += set[i] ? 1 : 0;
    }
    return size;
}

size_t set_next(const struct search *search, const bool *set, size_t from)
{
    while (from < search->suspects.count && !set[from]) {
        from++;
    }
    return from < search->suspects.count ? from : NONE;
}

/* Makes an experiment with the seed of the failed run. */
static struct outcome run_with(struct search *search, const bool *faults, size_t without,
                               size_t leader)
{
    return experiment_make(search, (struct experiment){faults, without, leader, 0, UNDIVERGED});
}

/* Reducing a set --------------------------------------------------------------------------------*/

struct reducing {
    struct search *search;
    struct explanation e;
    bool tries_other_seeds;
};

/* The faults that are left out may have moved the leadership. Returns the member that led when the
 * first of these began, if an experiment can and has to begin with it; else NONE. */
static size_t leader_for(struct search *search, const bool *faults)
{
    const size_t first = set_next(search, faults, 0);
    const size_t leader =
        first != NONE ? search->steps[search->suspects.items[first].step].leader : NONE;
    const bool helps = leader != search->first_leader && experiment_can_lead(search, leader) &&
                       run_with(search, set_copy(search, NULL), NONE, leader).kind == OUTCOME_HOLDS;
    return helps ? leader : NONE;
}

static bool has_incident(const struct reducing *r, const bool *faults, size_t leader, uint64_t seed)
{
    return outcome_has_incident(
        experiment_make(r->search, (struct experiment){faults, NONE, leader, seed, UNDIVERGED}),
        r->e.incident);
}

/* Replaces the faults by fewer ones if the run still fails with those. */
static bool take_if_failing(struct reducing *r, bool *fewer)
{
    struct search *search = r->search;
    if (set_size(search, fewer) == set_size(search, r->e.suspects)) {
        return true;
    }
    const size_t leader = leader_for(search, fewer);
    /* Other seeds would confirm a fault that only moves the leadership, so it gets more chances to
     * go. */
    const bool tries_others = r->tries_other_seeds || leader != r->e.leader;
    const uint64_t seeds = search->is_costly ? 1 : REDUCING_SEEDS;
    bool fails = has_incident(r, fewer, leader, 0);
    for (uint64_t seed = 1, failed = 0; tries_others && seed <= seeds && !fails; seed++) {
        failed += has_incident(r, fewer, leader, seed) ? 1 : 0;
        fails = 2 * failed >= seeds;
    }
    if (fails) {
        r->e.suspects = fewer;
        r->e.leader = leader;
    }
    return fails;
}

/* Tries only the faults that were in force between from_ns and the end of the incident. */
static bool keep_recent(struct reducing *r, int64_t from_ns)
{
    bool *fewer = set_copy(r->search, r->e.suspects);
    for (size_t i = 0; i < r->search->suspects.count; i++) {
        const struct suspect *suspect = &r->search->suspects.items[i];
        fewer[i] &= suspect->shown.time_ns <= r->e.incident.to_ns && suspect->ended_ns >= from_ns;
    }
    fork_points_expect(r->search, fewer, r->e.incident);
    return take_if_failing(r, fewer);
}

/* Returns for how long a suspect was in force during the incident; negative: how far away it was.
 */
static int64_t overlap_ns(const struct reducing *r, size_t index)
{
    const struct suspect *suspect = &r->search->suspects.items[index];
    return MIN(suspect->ended_ns, r->e.incident.to_ns) -
           MAX(suspect->shown.time_ns, r->e.incident.from_ns);
}

static int by_overlap(const void *a, const void *b, void *ctx)
{
    const int64_t one_ns = overlap_ns(ctx, *(const size_t *)a);
    const int64_t two_ns = overlap_ns(ctx, *(const size_t *)b);
    return (one_ns > two_ns) - (one_ns < two_ns);
}

/* Leaves out half of the faults at a time, and at last single ones. Several subsets may fail, so
 * the faults that are nearest to the incident are the last to go. */
static void remove_ranges(struct reducing *r)
{
    struct search *search = r->search;
    size_t *order = mem_zalloc(search->mem, search->suspects.count + 1, sizeof(order[0]));
    for (size_t size = set_size(search, r->e.suspects); size > 1;) {
        size_t count = 0;
        for (size_t i = 0; (i = set_next(search, r->e.suspects, i)) != NONE; i++) {
            order[count++] = i;
        }
        fork_points_expect(search, r->e.suspects, r->e.incident);
        sort_stable(order, count, sizeof(order[0]), by_overlap, r, search->mem);
        size = (MIN(size, count) + 1) / 2;
        for (size_t from = 0; from < count && !search->is_over; from += size) {
            bool *fewer = set_copy(search, r->e.suspects);
            for (size_t i = from; i < MIN(from + size, count); i++) {
                fewer[order[i]] = false;
            }
            if (set_size(search, fewer) > 0) {
                (void)take_if_failing(r, fewer);
            }
        }
    }
}

/* True if the set fails only because a step outside of it has moved the leadership. Operations
 * take place in every experiment, so each earlier one is left out in turn. */
static bool needs_leader(struct search *search, const bool *set)
{
    bool is_needed = run_with(search, set, NONE, NONE).kind != OUTCOME_FAILS;
    for (size_t i = 0; i < search->suspects.count && !set[i] && !is_needed; i++) {
        is_needed = search->operations[i] && run_with(search, set, i, NONE).kind == OUTCOME_HOLDS;
    }
    return is_needed;
}

/* Adds the operations without which the run passes to the set. */
static void add_operations(struct search *search, bool *set, size_t leader)
{
    for (size_t i = 0; (i = set_next(search, search->operations, i)) != NONE; i++) {
        set[i] = run_with(search, set, i, leader).kind == OUTCOME_HOLDS;
    }
}

/* For a run that needs no fault and no single operation: several of those may each suffice. Drops
 * those from search->operations without which it still fails. */
static void drop_operations(struct search *search, const bool *none)
{
    bool *operations = search->operations;
    search->operations = set_copy(search, NULL);
    if (run_with(search, none, NONE, NONE).kind == OUTCOME_FAILS) {
        return;
    }
    search->operations = operations;
    for (size_t i = search->suspects.count; i-- > 0;) {
        operations[i] = operations[i] && run_with(search, none, i, NONE).kind != OUTCOME_FAILS;
    }
}

/* Returns few of the faults with which the run still fails, and the operations that it needs. Sets
 * search->operations to those that are to take place beside them. */
static struct explanation reduce(struct search *search, const bool *steps)
{
    bool *faults = set_copy(search, NULL);
    for (size_t i = 0; i < search->suspects.count; i++) {
        search->operations[i] = steps[i] && search->suspects.items[i].shown.is_operation;
    }
    const bool needs_faults = run_with(search, faults, NONE, NONE).kind != OUTCOME_FAILS;
    for (size_t i = 0; i < search->suspects.count && needs_faults; i++) {
        faults[i] = steps[i] && !search->operations[i];
    }
    struct reducing r = {.search = search,
                         .e = {.suspects = faults,
                               .leader = NONE,
                               .incident = run_with(search, faults, NONE, NONE)}};
    if (!keep_recent(&r, r.e.incident.from_ns - LONG_AGO_NS)) {
        (void)keep_recent(&r, INT64_MIN);
    }
    remove_ranges(&r);
    if (set_size(search, r.e.suspects) > FEW_FAULTS) {
        r.tries_other_seeds = true;
        remove_ranges(&r);
    }
    bool *set = r.e.suspects;
    /* An operation may only have moved the leadership, too. */
    if (r.e.leader == NONE && set_size(search, search->operations) > 0) {
        const size_t leader = leader_for(search, set);
        r.e.leader = run_with(search, set, NONE, leader).kind == OUTCOME_FAILS ? leader : NONE;
    }
    add_operations(search, set, r.e.leader);
    if (set_size(search, set) == 0) {
        drop_operations(search, set);
        add_operations(search, set, NONE);
    }
    r.e.needs_leader = r.e.leader != NONE && needs_leader(search, set);
    return r.e;
}

/* The answer ------------------------------------------------------------------------------------*/

/* True if the run with all other faults passes without this one. */
static bool is_indispensable(const struct explaining *x, size_t suspect)
{
    return run_with(x->search, x->all, suspect, NONE).kind == OUTCOME_HOLDS;
}

/* True if the set lacks a fault of a later one, without which the whole run passes. It then fails
 * only because a step that was left out would have prevented that. */
static bool is_artifact(const struct explaining *x, size_t index)
{
    for (size_t k = index + 1; k < x->count; k++) {
        for (size_t i = 0; i < x->search->suspects.count; i++) {
            if (x->found[k].suspects[i] && !x->found[index].suspects[i] && is_indispensable(x, i)) {
                return true;
            }
        }
    }
    return false;
}

/* True if an earlier set has all suspects of this one. They then cause another incident by
 * themselves, which the counts of that set already show. */
static bool is_part_of_earlier(const struct explaining *x, size_t index)
{
    const bool *set = x->found[index].suspects;
    for (size_t k = 0; k < index; k++) {
        size_t i = set_next(x->search, set, 0);
        while (i != NONE && x->found[k].suspects[i]) {
            i = set_next(x->search, set, i + 1);
        }
        if (i == NONE) {
            return true;
        }
    }
    return false;
}

/* True if several sets have a fault in common, which the whole run does not need. Some further set
 * then lacks it. */
static bool has_needless_core(const struct explaining *x)
{
    for (size_t i = 0; i < x->search->suspects.count && x->count > 1; i++) {
        bool is_common = true;
        for (size_t k = 0; k < x->count; k++) {
            is_common &= x->found[k].suspects[i];
        }
        if (is_common && !is_indispensable(x, i)) {
            return true;
        }
    }
    return false;
}

static int by_first_fault(const void *a, const void *b, void *ctx)
{
    const int64_t one_ns = ((const struct cause_set *)a)->faults[0].time_ns;
    const int64_t two_ns = ((const struct cause_set *)b)->faults[0].time_ns;
    (void)ctx;
    return (one_ns > two_ns) - (one_ns < two_ns);
}

static void publish(void *ctx)
{
    const struct explaining *x = ctx;
    struct search *search = x->search;
    struct cause cause = search->cause;
    bool needs_each = true; /* the whole run passes without any one of the named faults */
    cause.set_count = 0;
    cause.has_more = !x->is_complete || has_needless_core(x);
    for (size_t k = 0; k < x->count; k++) {
        const struct explanation *e = &x->found[k];
        if (is_artifact(x, k)) {
            continue;
        }
        if (e->confirmed.count == 0 || is_part_of_earlier(x, k)) {
            cause.has_more = true;
            continue;
        }
        struct cause_set *set = &cause.sets[cause.set_count++];
        *set = e->confirmed;
        fmt(set->leader, sizeof(set->leader), "%s",
            e->needs_leader ? search->s->members[e->leader].name : "");
        for (size_t i = 0; i < search->suspects.count; i++) {
            needs_each &= !e->suspects[i] || is_indispensable(x, i);
        }
    }
    sort_stable(cause.sets, cause.set_count, sizeof(cause.sets[0]), by_first_fault, NULL,
                search->mem);
    cause.has_more &= !needs_each || cause.set_count > 1;
    cause.answer = cause.set_count > 0 ? CAUSE_FOUND : CAUSE_UNKNOWN;
    cause.runs = search->cause.runs;
    cause.forked = search->cause.forked;
    search->cause = cause;
    search_publish(search);
}

static void conclude_without_faults(struct search *search)
{
    search->cause.set_count = 0;
    search->cause.answer = search->has_requested_faults ? CAUSE_UNKNOWN : CAUSE_NO_FAULT;
    search->cause.obstacle = OBSTACLE_REQUESTED_FAULTS;
}

/* Returns a fault of the set without which the run still fails with these faults, or NONE. */
static size_t find_dispensable(struct search *search, const bool *faults, const bool *set)
{
    for (size_t i = 0; i < search->suspects.count; i++) {
        if (set[i] && run_with(search, faults, i, NONE).kind == OUTCOME_FAILS) {
            return i;
        }
    }
    return NONE;
}

static void explain(struct explaining *x)
{
    struct search *search = x->search;
    bool *faults = set_copy(search, x->all);
    enum cause_obstacle obstacle = OBSTACLE_MANY_FAULTS;
    size_t named = 0;
    while (x->count < CAUSE_SETS_MAX && named < NAMED_ENOUGH && !x->is_complete &&
           !search->is_over) {
        const struct explanation e = reduce(search, faults);
        if (set_size(search, e.suspects) > CAUSE_FAULTS_MAX) {
            break;
        }
        /* These runs come before the others, because the wording of any answer depends on them. */
        (void)find_dispensable(search, faults, e.suspects);
        struct explanation *found = &x->found[x->count++];
        *found = e;
        /* Operations without which the run has no result are neither named nor ruled out. */
        const bool is_obscured =
            set_size(search, e.suspects) == 0 && set_size(search, search->operations) > 0;
        obstacle = confirm(search, found->suspects, found->leader, found->incident,
                           &found->confirmed, publish, x);
        if (is_obscured) {
            obstacle = OBSTACLE_OTHER_FAILURE;
        } else if (set_size(search, found->suspects) == 0 && found->leader == NONE &&
                   x->count == 1) {
            conclude_without_faults(search);
            return;
        }
        if (found->confirmed.count == 0) {
            break;
        }
        named += found->confirmed.count;
        const size_t dispensable = find_dispensable(search, faults, found->suspects);
        x->is_complete = dispensable == NONE && !search->is_over;
        if (dispensable != NONE) {
            faults[dispensable] = false;
        }
        publish(x);
    }
    search->cause.obstacle = search->is_over ? OBSTACLE_BUDGET : obstacle;
}

/* Makes the failed run the first series, and returns the set of all suspects. */
static bool *begin_series(struct search *search)
{
    bool *all = set_copy(search, NULL);
    search->operations = set_copy(search, NULL);
    for (size_t i = search->suspects.count; i-- > 0;) {
        const struct cause_fault *shown = &search->suspects.items[i].shown;
        all[i] = true;
        search->operations[i] = shown->is_operation;
        search->cause.has_faults |= !shown->is_operation;
        if (shown->is_operation) {
            fmt(search->cause.operation, sizeof(search->cause.operation), "%s", shown->step);
        }
    }
    const size_t index =
        experiment_series(search, (struct experiment){all, NONE, NONE, 0, UNDIVERGED});
    *ARRAY_PUSH(search->mem, search->series.items[index].outcomes) = search->failed;
    return all;
}

static void search_failed_run(struct search *search)
{
    struct explaining x = {.search = search, .all = begin_series(search)};
    const int64_t failed_run_ns = search->run_ns;
    const bool needs_faults =
        run_with(search, set_copy(search, NULL), NONE, NONE).kind != OUTCOME_FAILS;
    /* Runs that cannot lead to an answer within the budget would only delay the output. */
    const int64_t least_ns = MIN(failed_run_ns, search->run_ns) * 2 * UNANIMOUS_SEEDS;
    search->is_over |= needs_faults && search_spent_ns(search) + least_ns > search->budget_ns;
    explain(&x);
    if (!needs_faults && search->cause.answer != CAUSE_FOUND &&
        (search->cause.has_faults || search->suspects.count == 0)) {
        search->cause.without_faults = (struct cause_tally){0};
        conclude_without_faults(search);
    }
}

void search_go(struct search *search)
{
    search->began_ns = wall_now_ns();
    search->is_costly = run_has_processes(search->subject->s, &search->subject->options);
    if (search->study == NULL && !suspects_are_possible(search->subject->s)) {
        conclude_without_faults(search);
    } else if (failed_run_repeat(search)) {
        search_failed_run(search);
    } else {
        search->cause.obstacle = OBSTACLE_NOT_REPRODUCIBLE;
    }
    search_publish(search);
    jobs_end(search);
    search_publish(search); /* with all CPU time */
}

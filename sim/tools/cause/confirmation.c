/* Tests with other seeds whether a failure needs each fault of a set.
 *
 * Leaving out any fault shifts the timing and the random choices of the rest of a run. With one
 * seed, a failure can therefore vanish by chance. So a fault is named only if the set fails
 * significantly more often with it than without it. */
#include "base/macros.h"
#include "impl.h"
#include "scenario/command.h"

/* A failure that comes fewer times than this may be an accident. */
#define FAILS_LEAST 2
/* For a rare failure, a study adds so many times its seeds to the effort. */
#define STUDY_FACTOR 5

static const struct effort {
    uint64_t probing_seeds; /* within which the set has to fail FAILS_LEAST times */
    uint64_t seeds;
    double significance; /* for all faults of the set together */
} cheap = {12, 50, 0.002}, costly = {6, 24, 0.015};

struct confirming {
    struct search *search;
    struct experiment experiment;
    struct effort effort;
    uint64_t least_seeds;
    struct outcome incident;
    bool counts_incident; /* failures at other times do not count */
    bool *suspects;
    struct cause_set *set;
    void (*report)(void *ctx);
    void *ctx;
};

/* Counts the first confirming seeds. Only new ones cost a run. */
static struct cause_tally count(const struct confirming *c, size_t without, uint64_t seeds,
                                bool only_incident)
{
    struct experiment e = c->experiment;
    e.without = without;
    e.seed = REDUCING_SEEDS + 1;
    struct cause_tally tally = {.series = experiment_series(c->search, e)};
    for (; e.seed <= REDUCING_SEEDS + seeds; e.seed++) {
        const struct outcome outcome = experiment_make(c->search, e);
        tally.runs += outcome.kind != OUTCOME_OPEN ? 1 : 0;
        const bool fails = only_incident ? outcome_has_incident(outcome, c->incident)
                                         : outcome.kind == OUTCOME_FAILS;
        tally.fails += fails ? 1 : 0;
    }
    return tally;
}

static long double combinations(uint32_t n, uint32_t k)
{
    long double result = k <= n ? 1 : 0;
    for (uint32_t i = 0; i < k && k <= n; i++) {
        result = result * (n - i) / (i + 1);
    }
    return result;
}

/* Returns the probability that so many of the failures, or more, are among the runs with a fault
 * that makes no difference (Fisher's exact test, one-sided). */
static double chance_of(struct cause_tally with, struct cause_tally without)
{
    const uint32_t fails = with.fails + without.fails;
    long double ways = 0;
    for (uint32_t k = with.fails; k <= fails; k++) {
        ways += combinations(with.runs, k) * combinations(without.runs, fails - k);
    }
    return (double)(ways / combinations(with.runs + without.runs, fails));
}

static bool is_needless(struct cause_tally with, struct cause_tally without)
{
    return without.fails >= FAILS_LEAST && 2 * without.fails >= with.fails;
}

static bool is_unanimous(struct cause_tally with, struct cause_tally without)
{
    return with.fails == with.runs && without.fails == 0 &&
           MIN(with.runs, without.runs) >= UNANIMOUS_SEEDS;
}

/* True if the suspect may be needed only because another member led when the next one of the set
 * began. For the first of a set, the search has tested that if it can choose the first leader. */
static bool may_only_move_leader(const struct confirming *c, size_t index)
{
    const struct search *search = c->search;
    const size_t next = set_next(search, c->suspects, index + 1);
    if (next == NONE) {
        return false;
    }
    const struct suspect *suspect = &search->suspects.items[index];
    const struct suspect *later = &search->suspects.items[next];
    const struct action *a = &search->s->steps[suspect->step].action;
    const size_t leader = search->steps[later->step].leader;
    const bool is_over = suspect->ended_ns <= later->shown.time_ns ||
                         (a->kind == ACTION_CTL && ctl_action_is(&a->ctl, "move-leader", NULL));
    const bool is_tested =
        index == set_next(search, c->suspects, 0) && experiment_can_lead(search, leader);
    return is_over && !is_tested && leader != NONE && leader != search->steps[suspect->step].leader;
}

/* Returns the limit for chance_of. */
static double significance_of(const struct confirming *c)
{
    return c->effort.significance / (double)set_size(c->search, c->suspects);
}

/* Returns the number of seeds that confirm a suspect if all fail with it, and none without. */
static uint64_t fewest_seeds(const struct confirming *c)
{
    uint32_t seeds = FAILS_LEAST;
    while (chance_of((struct cause_tally){.runs = seeds, .fails = seeds},
                     (struct cause_tally){.runs = seeds}) > significance_of(c)) {
        seeds++;
    }
    return MAX(seeds, c->least_seeds);
}

/* Gives idle cores the experiments of the next seeds. Those without a suspect are needed only once
 * the set has failed often enough, and until `enough` has a number for that suspect. */
static void expect_seeds(const struct confirming *c, uint64_t seeds, bool compares,
                         const uint64_t *enough)
{
    /* Work that turns out needless counts for the budget, so it stays in proportion to the rest. */
    const uint64_t fewest = fewest_seeds(c);
    const uint64_t ahead =
        seeds <= fewest ? MIN(fewest, 2 * seeds + 2) : seeds + MIN(c->search->cores - 1, seeds / 8);
    const uint64_t last = MIN(ahead, compares ? c->effort.seeds : c->effort.probing_seeds);
    struct experiment e = c->experiment;
    jobs_forget_expected(c->search);
    for (e.seed = REDUCING_SEEDS + 1; e.seed <= REDUCING_SEEDS + last; e.seed++) {
        e.without = NONE;
        experiment_expect(c->search, e);
        for (e.without = 0; compares && e.without < c->search->suspects.count; e.without++) {
            if (c->suspects[e.without] && enough[e.without] == 0) {
                experiment_expect(c->search, e);
            }
        }
    }
}

enum progress {
    UNCONFIRMED,
    CONFIRMED,
    REDUCED, /* a suspect was removed */
    OBSCURED /* without some suspect, most runs have decided nothing */
};

/* Compares the set with each of its subsets of one suspect less, and fills in c->set. `enough` has
 * the number of seeds that have confirmed each suspect, or 0. */
static enum progress compare(const struct confirming *c, struct cause_tally with, uint64_t seeds,
                             uint64_t *enough)
{
    struct search *search = c->search;
    const double significance = significance_of(c);
    struct cause_set set = {.with = with};
    size_t open = 0;
    size_t obscured = 0;
    for (size_t i = 0; i < search->suspects.count; i++) {
        if (!c->suspects[i]) {
            continue;
        }
        const struct cause_tally without =
            count(c, i, enough[i] != 0 ? enough[i] : seeds, c->counts_incident);
        if (enough[i] == 0 && is_needless(with, without)) {
            c->suspects[i] = false;
            search->cause.without_faults = without;
            return REDUCED;
        }
        const bool is_significant = enough[i] != 0 || chance_of(with, without) <= significance;
        if (enough[i] == 0 && is_significant && seeds >= c->least_seeds) {
            enough[i] = seeds;
        }
        open += enough[i] == 0 ? 1 : 0;
        obscured += !is_significant && seeds >= UNANIMOUS_SEEDS && 4 * without.runs < seeds ? 1 : 0;
        if ((!is_significant && !is_unanimous(with, without)) || may_only_move_leader(c, i)) {
            set.undecided++;
            continue;
        }
        struct cause_fault *fault = &set.faults[set.count++];
        *fault = search->suspects.items[i].shown;
        fault->without = without;
    }
    *c->set = set;
    c->report(c->ctx);
    if (open == 0) {
        return CONFIRMED;
    }
    return obscured == open && !search->is_over ? OBSCURED : UNCONFIRMED;
}

static enum progress try_seeds(struct confirming *c)
{
    struct search *search = c->search;
    uint64_t *enough = mem_zalloc(search->mem, search->suspects.count + 1, sizeof(enough[0]));
    enum progress progress = UNCONFIRMED;
    *c->set = (struct cause_set){0};
    c->report(c->ctx);
    fork_points_expect(search, c->suspects, c->incident);
    bool compares = false;
    for (uint64_t seeds = 1;
         seeds <= c->effort.seeds && progress == UNCONFIRMED && !search->is_over; seeds++) {
        expect_seeds(c, seeds, compares, enough);
        const struct cause_tally with = count(c, NONE, seeds, false);
        /* If the set always fails at the same time, a failure at another has another cause. */
        c->counts_incident = count(c, NONE, seeds, true).fails == with.fails;
        compares = with.fails >= FAILS_LEAST;
        if (compares) {
            expect_seeds(c, seeds, true, enough);
            progress = compare(c, with, seeds, enough);
        } else if (seeds == c->effort.probing_seeds) {
            break;
        }
    }
    jobs_forget_expected(search);
    return progress;
}

enum cause_obstacle confirm(struct search *search, bool *suspects, size_t leader,
                            struct outcome incident, struct cause_set *set,
                            void (*report)(void *ctx), void *ctx)
{
    struct confirming c = {
        .search = search,
        .experiment = {.faults = suspects, .leader = leader, .diverges_ns = UNDIVERGED},
        .effort = search->is_costly ? costly : cheap,
        .least_seeds = search->study != NULL ? search->study->seeds : 0,
        .incident = incident,
        .set = set,
        .report = report,
        .ctx = ctx};
    enum progress progress = REDUCED;
    c.suspects = suspects;
    c.effort.probing_seeds += STUDY_FACTOR * c.least_seeds;
    c.effort.seeds += STUDY_FACTOR * c.least_seeds;
    while (progress == REDUCED && set_size(search, suspects) > 0) {
        progress = try_seeds(&c);
    }
    /* Few seeds may lead to the state in which a fault does harm. Then the run is repeated up to
     * the fault, and only continues in other ways. With several faults, this would confirm one that
     * has merely shifted the timing in favour of another. */
    if (progress == UNCONFIRMED && set->count == 0 && set_size(search, suspects) == 1 &&
        target_can(search->subject->options.target, HAS_VIRTUAL_TIME)) {
        const size_t only = set_next(search, suspects, 0);
        c.experiment.diverges_ns = search->suspects.items[only].shown.time_ns;
        progress = try_seeds(&c);
    }
    if (progress == REDUCED) {
        *set = (struct cause_set){0};
    }
    return progress == OBSCURED ? OBSTACLE_OTHER_FAILURE : OBSTACLE_RARE;
}

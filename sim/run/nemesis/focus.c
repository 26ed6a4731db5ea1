/* The focus of a run with `swarm`: its members, timeouts, faults, requests and length.
 *
 * A bug needs a few things to meet: a request, a fault, a flag. A run that has only those has them
 * meet much more often in a CPU second than one that has everything. Some bugs also need the
 * absence of a fault that would end the state in which they show (Groce et al., "Swarm Testing",
 * ISSTA 2012). No function here names what a bug needs: all draw from the kinds that the scenario
 * has. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

/* Changes that take one command, and so can follow each other fastest. */
#define CHANGES_PLAIN  (1U << DRAW_ADD | 1U << DRAW_PROMOTE | 1U << DRAW_REMOVE)
#define QUIET_ONE_IN   4 /* of the wide runs */
#define STORM_ROUND_NS (5 * SEC_NS)
#define MEAN_LEAST_NS  (10 * MS_NS)
#define ELECTION_MS    1000 /* the members' election timeout by default */

static int64_t at_least(int64_t least, int64_t value)
{
    return value > least ? value : least;
}

/* Sets the length of the run to a share of `until`, in whole tenths of a second. */
static void set_length(struct scenario *s, int64_t per_cent)
{
    s->until_ns = at_least(1, s->until_ns / 100 * per_cent / (100 * MS_NS)) * 100 * MS_NS;
}

/* Sets the timeouts of the members, unless the scenario does. Faults follow each other as much
 * faster as elections do, so that a run with short timeouts has more of both. */
static void set_timeouts(struct nemesis *nemesis, int64_t election_ms, int64_t heartbeats)
{
    struct scenario *s = nemesis->scenario;
    struct journal *journal = nemesis->journal;
    if (swarm_has_flag(s, "election-timeout") || swarm_has_flag(s, "heartbeat-interval")) {
        return;
    }
    swarm_set_flag(nemesis, "election-timeout",
                   text_printf(journal->mem, "%lld", (long long)election_ms));
    swarm_set_flag(nemesis, "heartbeat-interval",
                   text_printf(journal->mem, "%lld", (long long)(election_ms / heartbeats)));
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        spec->mean_ns = spec->mean_ns * election_ms / ELECTION_MS;
        spec->duration.low = spec->duration.low * election_ms / ELECTION_MS;
        spec->duration.high = spec->duration.high * election_ms / ELECTION_MS;
    }
}

static void draw_latencies(struct rng *rng, struct scenario *s)
{
    s->latency_max_ns = ONE_OF(rng, 450 * US_NS, MS_NS, 3 * MS_NS, 15 * MS_NS);
    s->sync_max_ns = ONE_OF(rng, MS_NS, 2 * MS_NS, 10 * MS_NS, 40 * MS_NS);
}

static uint64_t kinds_of(const struct scenario *s)
{
    uint64_t kinds = 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        kinds |= s->nemesis[i].mean_ns != 0 ? bit(i) : 0;
    }
    return kinds;
}

static void keep_kinds(struct scenario *s, uint64_t kinds)
{
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        s->nemesis[i].mean_ns = (kinds & bit(i)) != 0 ? s->nemesis[i].mean_ns : 0;
    }
}

/* Has faults come in so many rounds, and begin only in this share of each. In the rest the cluster
 * recovers while its clients go on; most limits of time are checked only then. */
static void set_rounds(struct nemesis *nemesis, int64_t rounds, int64_t per_cent)
{
    int64_t round_ns = nemesis->scenario->until_ns / rounds;
    nemesis->attack_ns = round_ns / 100 * per_cent;
    nemesis->respite_ns = round_ns - nemesis->attack_ns;
}

/* Wide runs -------------------------------------------------------------------------------------*/

/* Leaves out some kinds of faults and their variants, and makes others rarer. With all faults at
 * their full rates, a cluster hardly ever has a leader that works while another one is cut off. */
static void thin_out_faults(struct rng *rng, struct scenario *s)
{
    keep_kinds(s, draw_most(rng, kinds_of(s)));
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        spec->mean_ns *= ONE_OF(rng, 1, 1, 2, 3);
        spec->variants = (uint32_t)draw_most(rng, spec->variants);
        spec->aims = (uint32_t)draw_most(rng, spec->aims);
    }
}

/* Leaves some runs with random clients without faults, and gives those clients the requests of the
 * others. Only then the checkers know when leases, watches, locks and tokens are due, and no write
 * without an answer leaves a key in doubt. Returns true for such a run. */
static bool draw_quiet(struct rng *rng, struct scenario *s)
{
    bool random = false;
    for (size_t i = 0; i < s->load_count; i++) {
        random = random || has_random_requests(&s->loads[i]);
    }
    if (!random || rng_below(rng, QUIET_ONE_IN) != 0) {
        return false;
    }
    keep_kinds(s, 0);
    for (size_t i = 0; i < s->load_count; i++) {
        struct load_spec *load = &s->loads[i];
        load->rate = has_random_requests(load) ? 2 * load->rate : (load->rate + 3) / 4;
    }
    return true;
}

static void draw_wide(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    requests_thin_out(nemesis, rng);
    if (!journal_can(nemesis->journal, HAS_CHEAP_RUNS) || !draw_quiet(rng, s)) {
        thin_out_faults(rng, s);
    }
    set_timeouts(nemesis, ONE_OF(rng, 250, 400, 600, ELECTION_MS), 10);
    draw_latencies(rng, s);
    nemesis->learners = (size_t)rng_below(rng, LEARNERS_MAX + 1);
}

/* Storms ----------------------------------------------------------------------------------------*/

/* Keeps few variants of few kinds of faults, which are several times as frequent and as short. Bugs
 * of consensus need elections and changes in quick succession. */
static void draw_storm_faults(struct rng *rng, struct scenario *s)
{
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        bool central = i == NEMESIS_PARTITION || i == NEMESIS_MEMBERSHIP || i == NEMESIS_LINK;
        int64_t faster = i == NEMESIS_MEMBERSHIP ? ONE_OF(rng, 2, 4) : ONE_OF(rng, 1, 1, 2);
        int64_t mean_ns = at_least(MEAN_LEAST_NS, spec->mean_ns / faster);
        /* A recovery leaves few members, between which little can go wrong. */
        uint32_t ppm = central ? 850000 : i == NEMESIS_RECOVERY ? 50000 : 250000;
        spec->mean_ns = spec->mean_ns != 0 && rng_chance(rng, ppm) ? mean_ns : 0;
        spec->duration.high =
            spec->duration.low + (spec->duration.high - spec->duration.low) / faster;
        uint32_t plain = i == NEMESIS_MEMBERSHIP ? spec->variants & CHANGES_PLAIN : 0;
        spec->variants = plain != 0 && rng_chance(rng, 500000)
                             ? plain
                             : (uint32_t)draw_most(rng, draw_most(rng, spec->variants));
        spec->aims = (uint32_t)draw_most(rng, draw_most(rng, spec->aims));
    }
}

/* Clients send little, or else they would take most of the CPU time, and their writes would make
 * all logs long. */
static void draw_storm(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (s->focused) {
        set_length(s, rng_range(rng, 40, 100));
        set_rounds(nemesis, s->until_ns / STORM_ROUND_NS + 1, ONE_OF(rng, 40, 100));
        int64_t period_ns = ONE_OF(rng, 0, 0, SEC_NS);
        requests_narrow(nemesis, rng, (uint64_t)ONE_OF(rng, 60, 150, 300), period_ns);
    } else {
        requests_thin_out(nemesis, rng);
        for (size_t i = 0; i < s->load_count; i++) {
            s->loads[i].rate = (s->loads[i].rate + 7) / 8;
        }
    }
    draw_storm_faults(rng, s);
    set_timeouts(nemesis, 250, 5);
    draw_latencies(rng, s);
    s->latency_max_ns = ONE_OF(rng, 3, 15) * MS_NS;
    nemesis->learners = (size_t)rng_below(rng, LEARNERS_MAX + 1);
}

/* Runs with a few kinds -------------------------------------------------------------------------*/

/* Leaves out some effects of the faults of links. A delay that loses nothing has other results than
 * one beside losses, which break the connection. */
static void thin_out_links(struct rng *rng, struct nemesis_spec *spec)
{
    uint32_t *shares[] = {&spec->worst.loss_ppm, &spec->worst.duplicate_ppm,
                          &spec->worst.reorder_ppm, &spec->worst.reset_ppm};
    bool delays = spec->worst.delay_max_ns > 0;
    for (size_t i = 0; i < sizeof(shares) / sizeof(shares[0]) && delays; i++) {
        *shares[i] = rng_chance(rng, 500000) ? *shares[i] : 0;
    }
}

/* Keeps so many kinds of faults, each with a few of its variants and aims. The more frequent a kind
 * is in the scenario, and the more variants it has, the more often it is kept. */
static void keep_few_faults(struct rng *rng, struct scenario *s, size_t count)
{
    uint64_t weights[NEMESIS_KINDS];
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        int64_t mean_ns = s->nemesis[i].mean_ns;
        int64_t variety = 16 + __builtin_popcount(s->nemesis[i].variants);
        weights[i] = mean_ns != 0 ? (uint64_t)at_least(1, variety * MIN_NS / mean_ns) : 0;
    }
    keep_kinds(s, draw_weighted(rng, weights, NEMESIS_KINDS, count));
    thin_out_links(rng, &s->nemesis[NEMESIS_LINK]);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        int64_t all = __builtin_popcount(spec->variants);
        int64_t few = ONE_OF(rng, 1, 2, all / 4 + 1, all / 2 + 1);
        spec->variants = (uint32_t)draw_few(rng, spec->variants, (size_t)few);
        spec->aims = (uint32_t)draw_few(rng, spec->aims, (size_t)ONE_OF(rng, 0, 1, 2, 4));
    }
}

static size_t draw_few_learners(struct rng *rng)
{
    return (size_t)ONE_OF(rng, 0, 0, 0, 0, 0, 1, 1, LEARNERS_MAX);
}

static void hasten_faults(struct rng *rng, struct scenario *s)
{
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        int64_t faster = ONE_OF(rng, 1, 2, 2, 4);
        spec->mean_ns = spec->mean_ns != 0 ? at_least(MEAN_LEAST_NS, spec->mean_ns / faster) : 0;
        spec->duration.high =
            spec->duration.low + (spec->duration.high - spec->duration.low) / faster;
    }
}

/* With a third of the kinds, one run has about a tenth of all pairs of them. So each pair of a
 * request and another request, a fault or a flag is in several of a hundred runs, whereas most
 * pairs are in none of a hundred narrow ones. */
static void draw_medium(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    bool cheap = journal_can(nemesis->journal, HAS_CHEAP_RUNS);
    set_length(s, rng_range(rng, 30, 60));
    int64_t period_ns = ONE_OF(rng, 0, 0, 300 * MS_NS, SEC_NS);
    requests_narrow(nemesis, rng, cheap ? (uint64_t)ONE_OF(rng, 1000, 1500, 2500) : 1000,
                    period_ns);
    keep_few_faults(rng, s, (size_t)ONE_OF(rng, 2, 3, 4, 5));
    hasten_faults(rng, s);
    set_timeouts(nemesis, cheap ? ONE_OF(rng, 250, 400) : ONE_OF(rng, 400, 600), 5);
    draw_latencies(rng, s);
    nemesis->learners = draw_few_learners(rng);
    int64_t rounds = ONE_OF(rng, 1, 2, 3);
    set_rounds(nemesis, rounds, ONE_OF(rng, 40, 60, 100));
}

static void draw_narrow(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    set_length(s, rng_range(rng, 25, 60));
    int64_t period_ns = ONE_OF(rng, 0, 0, 300 * MS_NS, SEC_NS, s->until_ns / 3);
    requests_narrow(nemesis, rng, (uint64_t)ONE_OF(rng, 250, 500, 1000), period_ns);
    keep_few_faults(rng, s, (size_t)ONE_OF(rng, 1, 2, 2, 3));
    hasten_faults(rng, s);
    bool quick = journal_can(nemesis->journal, HAS_CHEAP_RUNS);
    set_timeouts(nemesis, quick ? ONE_OF(rng, 250, 250, 400) : ONE_OF(rng, 400, 600), 5);
    draw_latencies(rng, s);
    nemesis->learners = draw_few_learners(rng);
    int64_t rounds = ONE_OF(rng, 1, 1, 2, 3);
    set_rounds(nemesis, rounds, ONE_OF(rng, 40, 60, 100));
}

static void draw_calm(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    set_length(s, rng_range(rng, 25, 60));
    int64_t period_ns = ONE_OF(rng, 0, 300 * MS_NS, SEC_NS, s->until_ns / 3);
    requests_narrow(nemesis, rng, (uint64_t)ONE_OF(rng, 500, 1000, 1500), period_ns);
    keep_kinds(s, 0);
    set_timeouts(nemesis, ONE_OF(rng, 400, ELECTION_MS), 5);
    draw_latencies(rng, s);
    nemesis->learners = draw_few_learners(rng) / 2;
}

static void draw_recovery(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct nemesis_spec *spec = &s->nemesis[NEMESIS_RECOVERY];
    uint32_t variants = spec->variants;
    (rng_chance(rng, 500000) ? draw_medium : draw_narrow)(nemesis, rng, s);
    spec->variants = (uint32_t)draw_most(rng, variants);
    spec->mean_ns = s->until_ns / ONE_OF(rng, 4, 8);
    set_rounds(nemesis, 1, 100);
}

/* Each round begins with a few faults, which last so long that a member or a client which waits for
 * their end breaks a rule. The limits in facts/limits.h go up to 20 s, and the back-off of clients
 * to 144 s. After the faults, the round leaves time for the cluster to recover. */
static void draw_long(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    bool cheap = journal_can(nemesis->journal, HAS_CHEAP_RUNS);
    int64_t fault_ns = (cheap ? ONE_OF(rng, 8, 8, 8, 12, 12, 12, 25, 25, 25, 150) : 12) * SEC_NS;
    int64_t rounds = !cheap || fault_ns > MIN_NS ? 1 : fault_ns > 20 * SEC_NS ? 2 : 3;
    nemesis->attack_ns = 2 * SEC_NS;
    nemesis->respite_ns = fault_ns + at_least(8 * SEC_NS, fault_ns / 3);
    s->until_ns = rounds * (nemesis->attack_ns + nemesis->respite_ns);
    int64_t period_ns = s->until_ns / rounds / ONE_OF(rng, 1, 1, 2, 3);
    requests_narrow(nemesis, rng, (uint64_t)ONE_OF(rng, 150, 400, 800), period_ns);
    keep_few_faults(rng, s, (size_t)ONE_OF(rng, 1, 2, 2, 3));
    set_timeouts(nemesis, cheap ? ONE_OF(rng, 600, ELECTION_MS) : ELECTION_MS, 5);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        spec->mean_ns = spec->mean_ns != 0 ? nemesis->attack_ns * 2 / 3 : 0;
        spec->duration.low = fault_ns * 3 / 4;
        spec->duration.high = fault_ns;
    }
    draw_latencies(rng, s);
    nemesis->learners = draw_few_learners(rng);
}

/* The table -------------------------------------------------------------------------------------*/

static const struct {
    void (*draw)(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
    /* The numbers of members, as digits, each as likely as the others; NULL: any in the range. */
    const char *members;
} focuses[FOCUS_KINDS] = {
    [FOCUS_WIDE] = {draw_wide, NULL},
    [FOCUS_MEDIUM] = {draw_medium, "12333333335"},
    [FOCUS_NARROW] = {draw_narrow, "11233333345"},
    [FOCUS_CALM] = {draw_calm, "11233"},
    [FOCUS_STORM] = {draw_storm, "12333344455567"},
    [FOCUS_LONG] = {draw_long, "11233333345"},
    [FOCUS_RECOVERY] = {draw_recovery, "11233333345"},
    [FOCUS_CONSENSUS] = {consensus_draw, NULL},
};

enum focus_kind focus_choose(const struct nemesis *nemesis, struct rng *rng)
{
    uint64_t shares[FOCUS_KINDS];
    for (size_t i = 0; i < FOCUS_KINDS; i++) {
        shares[i] = nemesis->scenario->focus_shares[i];
    }
    /* Polling, and real processes on a busy machine, cannot keep up with a storm. */
    shares[FOCUS_STORM] = journal_can(nemesis->journal, HAS_CHEAP_RUNS) ? shares[FOCUS_STORM] : 0;
    if (nemesis->scenario->nemesis[NEMESIS_RECOVERY].mean_ns == 0) {
        shares[FOCUS_RECOVERY] = 0;
    }
    uint64_t drawn = draw_weighted(rng, shares, FOCUS_KINDS, 1);
    return drawn != 0 ? (enum focus_kind)__builtin_ctzll(drawn) : FOCUS_NARROW;
}

size_t focus_members(enum focus_kind focus, struct rng *rng, size_t least, size_t most)
{
    const char *digits = focuses[focus].members;
    if (digits == NULL) {
        return (size_t)rng_range(rng, (int64_t)least, (int64_t)most);
    }
    size_t count = (size_t)(digits[rng_below(rng, strlen(digits))] - '0');
    return count < least ? least : count > most ? most : count;
}

void focus_draw(struct nemesis *nemesis, struct rng *rng)
{
    nemesis->given_kinds = kinds_of(nemesis->scenario);
    if (nemesis->scenario->focus_shares[FOCUS_RECOVERY] > 0) {
        keep_kinds(nemesis->scenario, ~bit(NEMESIS_RECOVERY)); /* only that focus draws them */
    }
    focuses[nemesis->journal->drawn.focus].draw(nemesis, rng, nemesis->scenario);
}

/* What a seed draws of a scenario before the run begins: the number of members with `members:
 * 3..7`, and with `swarm: true` which kinds of faults there are, learners, latencies and requests.
 * Swarm testing finds more than equal chances for everything: some bugs need the absence of a fault
 * that would end the state in which they show (Groce et al., "Swarm Testing", ISSTA 2012). */
#include "impl.h"

#include "base/duration.h"

#define MEMBERS_SPARE    16 /* maximum number of members that `nemesis` can add */
#define LEARNERS_MAX     2  /* maximum number of learners that a seed adds at the beginning */
#define STEPS_PER_KIND   64 /* room for this many faults of a kind beyond the expected number */
#define STEPS_PER_CHANGE 8
/* Changes that take one command, and so can follow each other fastest. */
#define CHANGES_PLAIN (1U << DRAW_ADD | 1U << DRAW_PROMOTE | 1U << DRAW_REMOVE)
#define STORM_ONE_IN  3
#define QUIET_ONE_IN  4 /* of the runs that are no storm */
#define MEAN_LEAST_NS (10 * MS_NS)
#define ELECTION_MS   1000 /* the members' election timeout by default */

bool scenario_draws(const struct scenario *s)
{
    return scenario_draws_faults(s) || s->from.given;
}

/* Removes elements from the set, each with a chance of a third, but keeps at least one. */
static uint32_t thin_out(struct rng *rng, uint32_t set)
{
    uint32_t kept = 0;
    for (uint32_t rest = set; rest != 0; rest &= rest - 1) {
        kept |= rng_chance(rng, 666667) ? rest & -rest : 0;
    }
    for (uint64_t nth = set != 0 ? rng_below(rng, (uint64_t)__builtin_popcount(set)) : 0;
         kept == 0 && nth > 0; nth--) {
        set &= set - 1;
    }
    return kept != 0 ? kept : set & -set;
}

/* Leaves out some kinds of faults and their variants, and makes others rarer. With all faults at
 * their full rates, a cluster hardly ever has a leader that works while another one is cut off. */
static void draw_faults(struct rng *rng, struct scenario *s)
{
    uint32_t kinds = 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        kinds |= s->nemesis[i].mean_ns != 0 ? UINT32_C(1) << i : 0;
    }
    kinds = thin_out(rng, kinds);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        int64_t rarer = ONE_OF(rng, 1, 1, 2, 3);
        spec->mean_ns = (kinds & (UINT32_C(1) << i)) != 0 ? spec->mean_ns * rarer : 0;
        spec->variants = thin_out(rng, spec->variants);
        spec->aims = thin_out(rng, spec->aims);
    }
}

/* Concentrates a run on few variants of few kinds of faults, which are several times as frequent
 * and as short. Bugs of consensus need elections and changes in quick succession. Clients send
 * less, or else they would take most of the CPU time, and their writes would make all logs long. */
static void draw_storm(struct rng *rng, struct scenario *s)
{
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        bool central = i == NEMESIS_PARTITION || i == NEMESIS_MEMBERSHIP || i == NEMESIS_LINK;
        int64_t faster = i == NEMESIS_MEMBERSHIP ? ONE_OF(rng, 2, 4) : ONE_OF(rng, 1, 1, 2);
        int64_t mean_ns =
            spec->mean_ns / faster > MEAN_LEAST_NS ? spec->mean_ns / faster : MEAN_LEAST_NS;
        spec->mean_ns =
            spec->mean_ns != 0 && rng_chance(rng, central ? 850000 : 250000) ? mean_ns : 0;
        spec->duration.high =
            spec->duration.low + (spec->duration.high - spec->duration.low) / faster;
        uint32_t plain = i == NEMESIS_MEMBERSHIP ? spec->variants & CHANGES_PLAIN : 0;
        spec->variants = plain != 0 && rng_chance(rng, 500000)
                             ? plain
                             : thin_out(rng, thin_out(rng, spec->variants));
        spec->aims = thin_out(rng, thin_out(rng, spec->aims));
    }
    for (size_t i = 0; i < s->load_count; i++) {
        s->loads[i].rate = (s->loads[i].rate + 7) / 8;
    }
}

static bool has_life_cycles(const struct load_spec *load)
{
    for (size_t op = LOAD_OP_SEEDED; op < LOAD_OPS; op++) {
        if (load->mix[op] != 0) {
            return true;
        }
    }
    return false;
}

/* Leaves some runs with random clients without faults, and gives those clients the requests of the
 * others. Only then the judges know when leases, watches, locks and tokens are due, and no write
 * without an answer leaves a key in doubt. Returns true for such a run. */
static bool draw_quiet(struct rng *rng, struct scenario *s)
{
    bool random = false;
    for (size_t i = 0; i < s->load_count; i++) {
        random = random || has_life_cycles(&s->loads[i]);
    }
    if (!random || rng_below(rng, QUIET_ONE_IN) != 0) {
        return false;
    }
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        s->nemesis[i].mean_ns = 0;
    }
    for (size_t i = 0; i < s->load_count; i++) {
        struct load_spec *load = &s->loads[i];
        load->rate = has_life_cycles(load) ? 2 * load->rate : (load->rate + 3) / 4;
    }
    return true;
}

static bool has_flag(const struct flag_list *flags, const char *name)
{
    for (size_t i = 0; i < flags->count; i++) {
        if (strcmp(flags->items[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* True if the scenario has a value of this flag, for all members or for one. */
static bool is_given(const struct scenario *s, const char *name)
{
    bool given = has_flag(&s->flags, name);
    for (size_t i = 0; i < s->member_count; i++) {
        given = given || has_flag(&s->members[i].flags, name);
    }
    return given;
}

void swarm_set_flag(struct nemesis *nemesis, const char *name, const char *value)
{
    struct scenario *s = nemesis->scenario;
    struct flag_list *flags = &s->flags;
    if (is_given(s, name)) {
        return;
    }
    struct flag *items = mem_zalloc(nemesis->mem, flags->count + 1, sizeof(items[0]));
    for (size_t i = 0; i < flags->count; i++) {
        items[i] = flags->items[i];
    }
    items[flags->count] = (struct flag){.name = name, .value = value};
    *flags = (struct flag_list){items, flags->count + 1};
}

static void set_number(struct nemesis *nemesis, const char *name, int64_t value)
{
    swarm_set_flag(nemesis, name, journal_text(nemesis->journal, "%lld", (long long)value));
}

/* Draws the timeouts of the members, unless the scenario sets them. Faults follow each other as
 * much faster as elections do, so that a run with short timeouts has more of both. */
static void draw_timeouts(struct nemesis *nemesis, struct rng *rng, struct scenario *s, bool storm)
{
    int64_t election_ms = storm ? 250 : ONE_OF(rng, 250, 400, 600, ELECTION_MS);
    if (is_given(s, "election-timeout") || is_given(s, "heartbeat-interval")) {
        return;
    }
    set_number(nemesis, "election-timeout", election_ms);
    set_number(nemesis, "heartbeat-interval", election_ms / 10);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        spec->mean_ns = spec->mean_ns * election_ms / ELECTION_MS;
        spec->duration.low = spec->duration.low * election_ms / ELECTION_MS;
        spec->duration.high = spec->duration.high * election_ms / ELECTION_MS;
    }
}

/* Draws options for the upkeep of a cluster with an operator (`commands`): compactions, comparisons
 * of members, a small quota, and how much work a member does at once. With small numbers,
 * deletions, transactions, large reads and compactions take several turns, and other events come
 * between them. On a slow processor each turn takes so long that writes would wait longer than the
 * oracle allows. */
static void draw_upkeep(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    /* etcd panics if its start takes longer than the retention. */
    bool etcd = journal_is_etcd(nemesis->journal);
    const char *const kept[] = {"0", "0", etcd ? "2s" : "200ms", "2s"};
    static const char *const compared[] = {"0s", "0s", "500ms"};
    int64_t keys = ONE_OF(rng, 1, 4, 4000, 4000);
    set_number(nemesis, "max-turn-keys", s->nemesis[NEMESIS_CPU].mean_ns != 0 ? 4000 : keys);
    set_number(nemesis, "experimental-compaction-batch-limit", ONE_OF(rng, 1, 20, 1000));
    swarm_set_flag(nemesis, "auto-compaction-retention", kept[rng_below(rng, 4)]);
    swarm_set_flag(nemesis, "experimental-corrupt-check-time", compared[rng_below(rng, 3)]);
    set_number(nemesis, "quota-backend-bytes", ONE_OF(rng, 0, 0, 0, 65536));
}

/* Draws limits and intervals of the API, whose defaults no short run reaches. */
static void draw_limits(struct nemesis *nemesis, struct rng *rng)
{
    set_number(nemesis, "max-txn-ops", ONE_OF(rng, 3, 128, 128, 128));
    set_number(nemesis, "max-request-bytes", ONE_OF(rng, 1024, 8192, 1572864, 1572864));
    set_number(nemesis, "auth-token-ttl", ONE_OF(rng, 1, 300, 300));
    swarm_set_flag(nemesis, "experimental-watch-progress-notify-interval",
                   rng_chance(rng, 500000) ? "200ms" : "10m");
    swarm_set_flag(nemesis, "experimental-initial-corrupt-check",
                   rng_chance(rng, 250000) ? "true" : "false");
}

/* Draws the features of the API that are off by default. */
static void draw_features(struct nemesis *nemesis, struct rng *rng)
{
    static const char *const tokens[] = {"jwt,sign-method=RS256,priv-key=jwt.key",
                                         "jwt,sign-method=ES256,priv-key=jwt.key,ttl=2s"};
    uint64_t token = rng_below(rng, 6);
    bool strict = rng_chance(rng, 250000);
    bool checkpoints = rng_chance(rng, 333333);
    const char *interval = rng_chance(rng, 500000) ? "300ms" : "1s";
    if (token < sizeof(tokens) / sizeof(tokens[0])) {
        swarm_set_flag(nemesis, "auth-token", tokens[token]);
    }
    if (strict) {
        swarm_set_flag(nemesis, "auth-strict", "true");
    }
    if (checkpoints) {
        swarm_set_flag(nemesis, "experimental-enable-lease-checkpoint", "true");
        swarm_set_flag(nemesis, "experimental-lease-checkpoint-interval", interval);
    }
}

/* Draws the other options that the scenario leaves open. Small limits make logs differ more often,
 * and followers need snapshots. */
static void draw_options(struct nemesis *nemesis, struct rng *rng, bool storm)
{
    bool pre_vote = !rng_chance(rng, storm ? 600000 : 250000);
    bool strict = !rng_chance(rng, storm ? 800000 : 500000);
    set_number(nemesis, "max-append-entries", ONE_OF(rng, 1, 2, 4, 1024, 1024));
    set_number(nemesis, "snapshot-count", ONE_OF(rng, 10, 40, 100, 1000));
    set_number(nemesis, "experimental-snapshot-catchup-entries", ONE_OF(rng, 1, 5, 20, 5000));
    set_number(nemesis, "wal-segment-bytes", ONE_OF(rng, 4096, 65536, 67108864));
    set_number(nemesis, "log-memory-bytes", ONE_OF(rng, 1, 4096, 2097152));
    swarm_set_flag(nemesis, "pre-vote", pre_vote ? "true" : "false");
    swarm_set_flag(nemesis, "strict-reconfig-check", strict ? "true" : "false");
}

static void draw_requests(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct load_spec *loads = mem_zalloc(nemesis->mem, s->load_count + 1, sizeof(loads[0]));
    for (size_t i = 0; i < s->load_count; i++) {
        struct load_spec *load = &loads[i];
        uint32_t ops = 0;
        *load = s->loads[i];
        for (size_t op = 0; op < LOAD_OPS; op++) {
            ops |= load->mix[op] != 0 ? UINT32_C(1) << op : 0;
        }
        /* Without puts, most rules about the other requests would have nothing to compare. */
        ops = thin_out(rng, ops) | (ops & (UINT32_C(1) << LOAD_OP_PUT));
        for (size_t op = 0; op < LOAD_OPS; op++) {
            load->mix[op] = (ops & (UINT32_C(1) << op)) != 0 ? load->mix[op] : 0;
        }
        load->clients = (size_t)rng_range(rng, 1, (int64_t)load->clients);
        load->keys = (uint64_t)rng_range(rng, 1, (int64_t)load->keys);
    }
    s->loads = loads;
}

/* Draws how many of the members exist when the cluster is created. The others can be added later.
 */
static void draw_members(struct rng *rng, struct scenario *s)
{
    size_t count = (size_t)rng_range(rng, (int64_t)s->listed_least, (int64_t)s->listed_count);
    for (size_t i = count; i < s->listed_count; i++) {
        s->members[i].listed = false;
        s->members[i].added_by = SIZE_MAX;
    }
    s->listed_count = count;
}

static bool is_taken(const struct scenario *s, const char *name, const char *host)
{
    for (size_t i = 0; i < s->member_count; i++) {
        const struct member_spec *m = &s->members[i];
        if (strcmp(m->name, name) == 0 || (m->host != NULL && strcmp(m->host, host) == 0)) {
            return true;
        }
    }
    return false;
}

/* Adds machines for the members that `membership` adds. Their names continue n1, n2 and so on. */
static void add_spares(struct nemesis *nemesis, struct scenario *s)
{
    int64_t mean_ns = s->nemesis[NEMESIS_MEMBERSHIP].mean_ns;
    int64_t left = LEARNERS_MAX + (mean_ns != 0 ? s->until_ns / mean_ns + 2 : 0);
    left = left < MEMBERS_SPARE ? left : MEMBERS_SPARE;
    for (int n = 1; n < 250 && left > 0 && s->member_count < SCENARIO_MEMBERS_MAX; n++) {
        const char *name = journal_text(nemesis->journal, "n%d", n);
        const char *host = journal_text(nemesis->journal, "10.0.0.%d", n);
        if (is_taken(s, name, host)) {
            continue;
        }
        s->members[s->member_count++] = (struct member_spec){
            .name = name,
            .at = s->nemesis[NEMESIS_MEMBERSHIP].at,
            .added_by = SIZE_MAX,
            .startable = true,
            .host = host,
            .peer_port = SCENARIO_PEER_PORT,
            .client_port = SCENARIO_CLIENT_PORT,
            .peer_url = journal_text(nemesis->journal, "http://%s:2380", host),
            .client_url = journal_text(nemesis->journal, "http://%s:2379", host)};
        left--;
    }
}

/* Returns the highest number of steps that the run may have, so that their memory has a limit. */
static size_t steps_limit(const struct scenario *s)
{
    int64_t limit = (int64_t)s->step_count + LEARNERS_MAX * STEPS_PER_CHANGE;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        int64_t mean = s->nemesis[i].mean_ns;
        int64_t each = i == NEMESIS_MEMBERSHIP || i == NEMESIS_CRASH || i == NEMESIS_PARTITION ||
                               i == NEMESIS_COMMANDS || i == NEMESIS_POWER_OFF
                           ? STEPS_PER_CHANGE
                           : 2;
        limit += mean != 0 ? each * (s->until_ns / mean + STEPS_PER_KIND) : 0;
    }
    return limit < SCENARIO_STEPS_MAX ? (size_t)limit : SCENARIO_STEPS_MAX;
}

/* In some runs no member joins, so that those of the first cluster get all the changes. */
static void draw_joins(struct nemesis *nemesis, struct rng *rng, struct nemesis_spec *spec)
{
    nemesis->learners = (size_t)rng_below(rng, LEARNERS_MAX + 1);
    if (rng_below(rng, 8) == 0 && spec->mean_ns != 0 &&
        (spec->variants & CHANGES_WITHOUT_JOIN) != 0) {
        spec->variants &= CHANGES_WITHOUT_JOIN;
        nemesis->learners = 0;
    }
}

static void draw_swarm(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    bool operated = s->nemesis[NEMESIS_COMMANDS].mean_ns != 0;
    /* Polling, and real processes on a busy machine, cannot keep up with a storm. */
    bool storm = rng_below(rng, STORM_ONE_IN) == 0 && !journal_is_unmodified(nemesis->journal);
    draw_requests(nemesis, rng, s);
    if (storm) {
        draw_storm(rng, s);
    } else if (journal_is_unmodified(nemesis->journal) || !draw_quiet(rng, s)) {
        draw_faults(rng, s);
    }
    draw_joins(nemesis, rng, &s->nemesis[NEMESIS_MEMBERSHIP]);
    draw_timeouts(nemesis, rng, s, storm);
    draw_options(nemesis, rng, storm);
    s->latency_max_ns =
        storm ? ONE_OF(rng, 3, 15) * MS_NS : ONE_OF(rng, 450 * US_NS, MS_NS, 3 * MS_NS, 15 * MS_NS);
    s->sync_max_ns = ONE_OF(rng, MS_NS, 2 * MS_NS, 10 * MS_NS, 40 * MS_NS);
    traits_draw(nemesis, rng, &(struct buf){.mem = nemesis->mem});
    if (operated) {
        draw_upkeep(nemesis, rng, s);
    }
    if (!journal_is_unmodified(nemesis->journal)) {
        swarm_set_flag(nemesis, "self-check", "true");
    }
    if (operated && !journal_is_unmodified(nemesis->journal)) {
        draw_limits(nemesis, rng);
        draw_features(nemesis, rng);
    }
}

struct nemesis *nemesis_new(struct journal *journal, const struct scenario *s)
{
    struct nemesis *nemesis = mem_zalloc(journal->mem, 1, sizeof(*nemesis));
    nemesis->mem = journal->mem;
    nemesis->journal = journal;
    struct rng rng = rng_stream(nemesis->journal->options.seed, "scenario.draw", 0);
    struct scenario *drawn = mem_zalloc(nemesis->mem, 1, sizeof(*drawn));
    *drawn = *s;
    nemesis->scenario = drawn;
    drawn->members = mem_zalloc(nemesis->mem, SCENARIO_MEMBERS_MAX, sizeof(s->members[0]));
    memcpy(drawn->members, s->members, s->member_count * sizeof(s->members[0]));
    if (s->listed_least != 0) {
        draw_members(&rng, drawn);
    }
    if (s->swarm) {
        draw_swarm(nemesis, &rng, drawn);
    }
    if (s->swarm || nemesis->journal->options.console != NULL ||
        drawn->nemesis[NEMESIS_MEMBERSHIP].mean_ns != 0) {
        add_spares(nemesis, drawn);
    }
    size_t limit =
        nemesis->journal->options.console != NULL ? SCENARIO_STEPS_MAX : steps_limit(drawn);
    limit = limit > s->step_count ? limit : s->step_count;
    drawn->steps = mem_alloc(nemesis->mem, (limit + 1) * sizeof(s->steps[0]));
    if (s->step_count > 0) {
        memcpy(drawn->steps, s->steps, s->step_count * sizeof(s->steps[0]));
    }

    journal->step_limit = limit;
    journal->s = drawn;
    journal->draws = true;
    return nemesis;
}

struct scenario *nemesis_scenario(struct nemesis *nemesis)
{
    return nemesis->scenario;
}

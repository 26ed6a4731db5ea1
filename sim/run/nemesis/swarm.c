/* What a seed draws of a scenario before the run begins: the number of members with `members:
 * 3..7`, and with `swarm` a focus, traits and flags. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"
#include "target/target.h"

#define MEMBERS_SPARE    16 /* maximum number of members that `nemesis` can add */
#define STEPS_PER_KIND   64 /* room for this many faults of a kind beyond the expected number */
#define STEPS_PER_CHANGE 8
#define VOTERS_LEAST     3

bool scenario_draws(const struct scenario *s)
{
    return scenario_draws_faults(s) || s->from.given;
}

/* Draws how many of the members exist when the cluster is created. The others can be added later.
 */
static void draw_members(const struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    size_t count = nemesis_has_rounds(nemesis) ? consensus_members(nemesis)
                                               : focus_members(nemesis->journal->drawn.focus, rng,
                                                               s->listed_least, s->listed_count);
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
    for (size_t i = 0; i < s->step_count; i++) {
        if (s->steps[i].action.address != NULL && strcmp(s->steps[i].action.address, host) == 0) {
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
        const char *name = text_printf(nemesis->journal->mem, "n%d", n);
        const char *host = text_printf(nemesis->journal->mem, "10.0.0.%d", n);
        if (is_taken(s, name, host)) {
            continue;
        }
        s->members[s->member_count++] =
            (struct member_spec){.name = name,
                                 .at = s->nemesis[NEMESIS_MEMBERSHIP].at,
                                 .added_by = SIZE_MAX,
                                 .startable = true,
                                 .host = host,
                                 .peer_port = SCENARIO_PEER_PORT,
                                 .client_port = SCENARIO_CLIENT_PORT,
                                 .peer_url = text_printf(nemesis->journal->mem, "%s://%s:2380",
                                                         scenario_scheme(s, TLS_MEMBERS), host),
                                 .client_url = text_printf(nemesis->journal->mem, "%s://%s:2379",
                                                           scenario_scheme(s, TLS_ALL), host)};
        left--;
    }
}

/* Returns the highest number of steps that the run may have, so that their memory has a limit. */
static size_t steps_limit(const struct scenario *s)
{
    int64_t limit = (int64_t)s->step_count + LEARNERS_MAX * STEPS_PER_CHANGE;
    limit += s->focused ? STEPS_PER_KIND : 0; /* for traits */
    limit += s->failpoints.chance_ppm != 0 ? 4 * STEPS_PER_KIND + s->until_ns / (10 * MS_NS) : 0;
    limit += s->failpoints.conflicts_ppm != 0 ? s->until_ns / (20 * MS_NS) : 0;
    bool rebuilds = (s->nemesis[NEMESIS_MEMBERSHIP].variants & bit(DRAW_REBUILD)) != 0;
    limit += rebuilds ? s->until_ns / SEC_NS : 0; /* for commands that are repeated */
    limit += s->walk.present ? STEPS_PER_KIND + s->until_ns / (20 * MS_NS) : 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        int64_t mean = s->nemesis[i].mean_ns;
        int64_t each = i == NEMESIS_MEMBERSHIP || i == NEMESIS_CRASH || i == NEMESIS_PARTITION ||
                               i == NEMESIS_COMMANDS || i == NEMESIS_POWER_OFF
                           ? STEPS_PER_CHANGE
                           : 2;
        limit += mean != 0 ? each * (s->until_ns / mean + STEPS_PER_KIND) : 0;
    }
    limit += scenario_is_consensus_swarm(s) ? ROUNDS_MAX * STEPS_PER_KIND : 0;
    limit *= s->plan.subsets ? 2 : 1; /* it may double the pace */
    return limit < SCENARIO_STEPS_MAX ? (size_t)limit : SCENARIO_STEPS_MAX;
}

/* In some runs no member joins, so that those of the first cluster get all the changes. */
static void draw_joins(struct nemesis *nemesis, struct rng *rng, struct nemesis_spec *spec)
{
    if (rng_below(rng, 8) == 0 && spec->mean_ns != 0 &&
        (spec->variants & CHANGES_WITHOUT_JOIN) != 0) {
        spec->variants &= CHANGES_WITHOUT_JOIN;
        nemesis->learners = 0;
    }
}

/* Appends the kinds of requests and faults that the run has. */
static void describe_kinds(const struct scenario *s, struct buf *out)
{
    const char *separator = "; requests ";
    for (size_t op = 0; op < LOAD_OPS; op++) {
        bool sent = false;
        for (size_t i = 0; i < s->load_count; i++) {
            sent = sent || (s->loads[i].hold == HOLD_NOTHING && s->loads[i].mix[op] != 0);
        }
        if (sent) {
            buf_printf(out, "%s%s", separator, workloads[op].name);
            separator = ", ";
        }
    }
    separator = "; faults ";
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        if (s->nemesis[kind].mean_ns != 0) {
            buf_add_str(out, separator);
            scenario_nemesis_words(s, kind, out);
            separator = ", ";
        }
    }
}

static void draw_swarm(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct buf traits = {.mem = nemesis->mem};
    struct buf text = {.mem = nemesis->mem};
    struct buf flags = {.mem = nemesis->mem};
    size_t given = s->flags.count;
    char length[32];
    focus_draw(nemesis, rng);
    if (!nemesis_has_rounds(nemesis)) {
        draw_joins(nemesis, rng, &s->nemesis[NEMESIS_MEMBERSHIP]);
    }
    traits_draw(nemesis, &traits);
    avoid_requests(nemesis);
    if (nemesis->journal->system->takes_flags) {
        flags_draw(nemesis);
    }
    const struct scenario *written = nemesis->journal->given;
    s->latency_max_ns = written->latency_max_ns != 0 ? written->latency_max_ns : s->latency_max_ns;
    s->sync_max_ns = written->sync_max_ns != 0 ? written->sync_max_ns : s->sync_max_ns;

    duration_format(length, sizeof(length), s->until_ns);
    buf_printf(&text, "%s%s", s->until_given ? "length " : "no length",
               s->until_given ? length : "");
    if (nemesis_has_rounds(nemesis)) {
        consensus_describe(nemesis, &text);
    }
    buf_add_str(&text, s->tls != TLS_NOWHERE ? "; TLS between members" : "");
    describe_kinds(s, &text);
    buf_printf(&text, "%s%s", traits.len > 0 ? "; options " : "", buf_cstr(&traits));
    for (size_t i = given; i < s->flags.count; i++) {
        const struct flag *flag = &s->flags.items[i];
        const struct target *target = nemesis->journal->options.target;
        bool is_in_memory =
            nemesis->age.restart_ns != 0 && strcmp(flag->name, WAL_SEGMENT_FLAG) == 0;
        if (target == NULL || is_in_memory || !target_ignores(target, slice_str(flag->name))) {
            buf_printf(&flags, "%s--%s=%s", flags.len > 0 ? " " : "", flag->name, flag->value);
        }
    }
    nemesis->journal->drawn.text = buf_cstr(&text);
    nemesis->journal->drawn.flags = buf_cstr(&flags);
}

struct nemesis *nemesis_new(struct journal *journal, const struct scenario *s)
{
    struct nemesis *nemesis = mem_zalloc(journal->mem, 1, sizeof(*nemesis));
    nemesis->mem = journal->mem;
    nemesis->journal = journal;
    nemesis->voters_least = VOTERS_LEAST;
    struct rng rng = rng_stream(nemesis->journal->options.seed, "scenario.draw", 0);
    struct scenario *drawn = mem_zalloc(nemesis->mem, 1, sizeof(*drawn));
    *drawn = *s;
    nemesis->scenario = drawn;
    drawn->members = mem_zalloc(nemesis->mem, SCENARIO_MEMBERS_MAX, sizeof(s->members[0]));
    memcpy(drawn->members, s->members, s->member_count * sizeof(s->members[0]));
    avoid_draw(nemesis);
    requests_add_newer(nemesis);
    configuration_draw_tls(nemesis);
    journal->drawn.focus = s->swarm ? focus_choose(nemesis, &rng) : FOCUS_NONE;
    if (s->listed_least != 0) {
        draw_members(nemesis, &rng, drawn);
    }
    if (s->swarm) {
        draw_swarm(nemesis, &rng, drawn);
    }
    configuration_draw(nemesis);
    single_fault_draw_clients(nemesis, &rng);
    if (!s->swarm) {
        avoid_requests(nemesis);
    }
    if (s->swarm || s->control || nemesis->journal->options.console != NULL ||
        drawn->nemesis[NEMESIS_MEMBERSHIP].mean_ns != 0) {
        add_spares(nemesis, drawn);
    }
    if (nemesis_has_rounds(nemesis)) {
        consensus_finish(nemesis, drawn);
    }
    size_t limit = s->control || nemesis->journal->options.console != NULL ? SCENARIO_STEPS_MAX
                                                                           : steps_limit(drawn);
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

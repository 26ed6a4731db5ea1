/* Random failpoints. In each round, every member gets traps at a few failpoints. A trap that is
 * reached becomes a step that fired at the start of its round, so a recorded run needs only these.
 *
 * The chance of a failpoint falls with the square of the number of rounds in which members have
 * passed it. So a rare operation gets most of the faults, without a profile from other runs.
 *
 * The other party of a race is often a common function. So each seed also favours a few of Go's
 * types: their methods keep a part of their chance, for short pauses only.
 *
 * A run with `conflicts` has only short pauses, one at a time, so that no other pause blocks the
 * conflicting requests. They are spread evenly over the run and over the functions.
 *
 * If an instance starts several Go binaries, only the first gets random failpoints. A real machine
 * seldom pauses one goroutine for a second, so a failure that needs a long pause may be rare
 * there. */
#include "timeline/failpoints.h"
#include "base/duration.h"
#include "base/hash.h"
#include "impl.h"
#include "scenario/driver.h"

#define ROUND_NS   (100 * MS_NS)
#define SPELLS_MAX 24 /* beyond this, the chance stays the same */
/* When clients begin or a member boots, hundreds of functions run for the first time. Each then
 * counts as passed in this many rounds. */
#define SPELLS_AT_FIRST  4
#define FIRST_NS         (300 * MS_NS)
#define FILE_FACTOR      4      /* there are few calls on files, and each is a step of a protocol */
#define ENDS_PPM         120000 /* share of the faults in code that end the process */
#define FILE_ENDS_PPM    600000
#define FAVOURED_ONE_IN  8 /* types */
#define FAVOURED_DIVISOR 3 /* of the chance of a function that runs for the first time */
#define FAVOURED_MAX_NS  (160 * MS_NS) /* longer than the interval of etcd's periodic work */
#define REST_NS          (5 * MS_NS)   /* between two pauses with conflicts */

/* A member or an instance. */
struct victim {
    struct who who;
    struct task *task;
    bool is_starting;
};

struct drawn_trap {
    struct victim victim;
    struct step_trap step;
    struct failpoint_rounds *rounds;
    bool can_hold;
    bool is_favoured;
    size_t index; /* in rounds->traps */
};

struct failpoint_rounds {
    struct nemesis *nemesis;
    struct rng rng;
    uint64_t favour; /* decides which types are favoured */
    struct engine_event next;
    int64_t began_ns;
    bool has_candidates;
    bool has_conflicts;
    int64_t busy_until_ns;            /* with conflicts, no pause begins before this time */
    ARRAY(struct drawn_trap *) traps; /* NULL: a step has taken it */
};

/* Each doubling of the length is about as likely as the others. */
static struct range draw_length(const struct nemesis *nemesis, struct rng *rng, int64_t limit_ns)
{
    struct range length = nemesis->scenario->failpoints.duration;
    length.high = length.high < limit_ns ? length.high : limit_ns;
    int64_t low_ns = length.low > MS_NS ? length.low : MS_NS;
    uint64_t halvings = 1;
    while (length.high >> halvings > low_ns) {
        halvings++;
    }
    int64_t most_ns = length.high >> rng_below(rng, halvings);
    int64_t ns = rng_range(rng, most_ns / 2, most_ns) / MS_NS * MS_NS;
    length.low = length.high = ns > length.low ? ns : length.low;
    return length;
}

struct step *failpoint_add_step(struct nemesis *nemesis, struct rng *rng, enum action_kind kind,
                                struct who who, size_t *index)
{
    struct step *step = nemesis_step(nemesis, NEMESIS_CRASH, kind, index);
    step->at = step->action.at = nemesis->scenario->failpoints.at;
    step->duration = draw_length(nemesis, rng, INT64_MAX);
    nemesis_name(nemesis, &step->action.who, who.member);
    step->action.who.items[0] = who;
    return step;
}

void failpoint_set_armed(const struct nemesis *nemesis, struct step *step,
                         const struct failpoint *at, int64_t armed_ns)
{
    step->action.failpoint = *at;
    step->trigger = (struct trigger){
        .kind = TRIGGER_AT,
        .point = {.kind = POINT_ABSOLUTE, .offset_ns = journal_time(nemesis->journal, armed_ns)}};
}

static void pause_with_conflicts(struct drawn_trap *drawn)
{
    struct failpoint_rounds *r = drawn->rounds;
    struct nemesis *nemesis = r->nemesis;
    const struct failpoint *at = &drawn->step.trap.at;
    const struct who who = drawn->victim.who;
    struct step *step = failpoint_add_step(nemesis, &r->rng, ACTION_HOLD, who, &drawn->step.step);
    failpoint_set_armed(nemesis, step, at, r->began_ns);
    int64_t drawn_ns = draw_length(nemesis, &r->rng, FAVOURED_MAX_NS).high;
    int64_t needed_ns = conflicts_draw(nemesis, &r->rng, who.member, at->function);
    step->duration.low = step->duration.high = MAX(drawn_ns, needed_ns);
    r->busy_until_ns = journal_now(nemesis->journal) + step->duration.high + REST_NS;
    r->traps.items[drawn->index] = NULL;
    failpoint_step_adopt(&drawn->step, r->began_ns);
}

static void on_reached(struct failpoint_trap *trap)
{
    struct drawn_trap *drawn = container_of(trap, struct drawn_trap, step.trap);
    struct failpoint_rounds *r = drawn->rounds;
    struct nemesis *nemesis = r->nemesis;
    const struct victim *victim = &drawn->victim;
    if (nemesis->timeline->failpoints_ended || !nemesis_has_room(nemesis) ||
        journal_now(nemesis->journal) < r->busy_until_ns) {
        task_remove_trap(victim->task, trap);
        return;
    }
    if (r->has_conflicts) {
        pause_with_conflicts(drawn);
        return;
    }
    uint32_t kinds = nemesis->scenario->failpoints.kinds;
    uint32_t endings = kinds & ~bit(FAILPOINT_PAUSE);
    bool may_hold = kinds != endings && drawn->can_hold;
    if (victim->who.kind == WHO_INSTANCE &&
        (targets_killable(nemesis) & bit(victim->who.member)) == 0) {
        endings = 0;
        if (!may_hold) {
            task_remove_trap(victim->task, trap);
            return;
        }
    }
    bool ends = !may_hold || (endings != 0 && !drawn->is_favoured &&
                              rng_chance(&r->rng, trap->at.function ? ENDS_PPM : FILE_ENDS_PPM));
    bool crashes = ends && draw_element(&r->rng, endings) == FAILPOINT_CRASH;
    /* Before half of the ends, the other threads get time to make half of a change durable. */
    bool holds = may_hold && (!ends || rng_chance(&r->rng, 500000));
    enum action_kind kind = holds ? ACTION_HOLD : crashes ? ACTION_CRASH_AT : ACTION_POWER_OFF_AT;
    struct step *step = failpoint_add_step(nemesis, &r->rng, kind, victim->who, &drawn->step.step);
    failpoint_set_armed(nemesis, step, &trap->at, r->began_ns);
    if (drawn->is_favoured) {
        step->duration = draw_length(nemesis, &r->rng, FAVOURED_MAX_NS);
    } else if (holds && ends) {
        int64_t delay_ns = rng_range(&r->rng, 20, 250) * MS_NS;
        size_t index;
        step->duration.low = step->duration.high = delay_ns + MS_NS;
        failpoint_add_step(nemesis, &r->rng, crashes ? ACTION_CRASH : ACTION_POWER_OFF, victim->who,
                           &index);
        nemesis_after(nemesis, index, drawn->step.step, delay_ns);
    }
    r->traps.items[drawn->index] = NULL;
    failpoint_step_adopt(&drawn->step, r->began_ns);
}

bool failpoint_is_wanted(const struct failpoint_draws *draws, const struct failpoint_use *use)
{
    bool wanted = draws->prefixes.count == 0;
    for (size_t i = 0; i < draws->prefixes.count && use->at.function != NULL; i++) {
        wanted |= slice_starts_with(slice_str(use->at.function), draws->prefixes.items[i]);
    }
    return wanted && use->is_own && (use->can_hold || (draws->kinds & bit(FAILPOINT_PAUSE)) == 0);
}

/* A function without a receiver counts as a type of its own. */
static bool is_favoured(const struct failpoint_rounds *r, const char *function)
{
    return hash64(function, strcspn(function, ")"), r->favour) % FAVOURED_ONE_IN == 0;
}

static void add_trap(struct failpoint_rounds *r, const struct victim *victim,
                     const struct failpoint_use *use, bool is_favoured)
{
    struct drawn_trap *drawn = mem_alloc(r->nemesis->mem, sizeof(*drawn));
    *drawn = (struct drawn_trap){.step =
                                     {
                                         .trap = {.at = use->at, .reached = on_reached},
                                         .timeline = r->nemesis->timeline,
                                     },
                                 .victim = *victim,
                                 .rounds = r,
                                 .can_hold = use->can_hold,
                                 .is_favoured = is_favoured,
                                 .index = r->traps.count};
    if (victim->who.kind == WHO_MEMBER) {
        drawn->step.member = &r->nemesis->timeline->members[victim->who.member];
    } else {
        drawn->step.instance = instance_at(r->nemesis->timeline, victim->who.member);
    }
    drawn->step.trap.at.nth = (uint64_t)ONE_OF(&r->rng, 1, 1, 1, 1, 1, 2, 2, 3);
    *ARRAY_PUSH(r->nemesis->mem, r->traps) = drawn;
    task_add_trap(victim->task, &drawn->step.trap);
}

/* Returns the chance of a trap in this round of a run with conflicts. It is inverse to the number
 * of rounds in which the failpoint will be passed at its present rate. Most races lie
 * between two critical sections, and few in code whose pause blocks all writes. */
static uint32_t even_chance_ppm(const struct failpoint_rounds *r, const struct failpoint_use *use)
{
    static const char *const blocking[] = {"raft",    "wal.",  "bbolt.",  "pplier",
                                           "batchTx", "nsafe", "TxnWrite"};
    const struct scenario *s = r->nemesis->scenario;
    uint64_t weight = use->at.function != NULL ? 4 : 1;
    for (size_t i = 0; i < COUNT(blocking) && weight > 1; i++) {
        weight = strstr(use->at.function, blocking[i]) != NULL ? 1 : weight;
    }
    weight *= use->at.lock != 0 ? 2 : 1;
    uint64_t past = (uint64_t)(journal_time(r->nemesis->journal, r->began_ns) / ROUND_NS);
    uint64_t all = (uint64_t)(s->until_ns / ROUND_NS);
    uint64_t ppm = weight * s->failpoints.chance_ppm * (past + SPELLS_AT_FIRST) /
                   ((all + SPELLS_AT_FIRST) * (use->spells + 1));
    return (uint32_t)MIN(ppm, 1000000);
}

static void draw_traps(struct failpoint_rounds *r, const struct victim *victim)
{
    const struct failpoint_draws *draws = &r->nemesis->scenario->failpoints;
    const struct failpoint_use *uses;
    size_t count = platform_failpoints(r->nemesis->timeline->platform, victim->task, &uses);
    bool is_early =
        victim->is_starting || journal_time(r->nemesis->journal, r->began_ns) < FIRST_NS;
    uint32_t least = is_early && draws->prefixes.count == 0 ? SPELLS_AT_FIRST : 0;
    uint32_t favoured_ppm =
        (draws->kinds & bit(FAILPOINT_PAUSE)) != 0 ? draws->chance_ppm / FAVOURED_DIVISOR : 0;
    struct driver_record *driver =
        victim->who.kind == WHO_MEMBER ? r->nemesis->timeline->platform->driver_record : NULL;
    for (const struct failpoint_use *use = uses; count > 0 && use < uses + count; use++) {
        if (use->is_dormant) {
            continue;
        }
        bool is_file = use->at.function == NULL;
        r->has_candidates = r->has_candidates || failpoint_is_wanted(draws, use);
        if (driver != NULL && !driver->has_pauses) {
            driver->has_pauses = !is_file && favoured_ppm > 0 && failpoint_is_wanted(draws, use);
        }
        if (r->has_conflicts) {
            if (use->can_hold && rng_chance(&r->rng, even_chance_ppm(r, use)) &&
                failpoint_is_wanted(draws, use)) {
                add_trap(r, victim, use, false);
            }
            continue;
        }
        uint32_t spells = use->spells > least || is_file ? use->spells : least;
        spells = 1 + (spells < SPELLS_MAX ? spells : SPELLS_MAX);
        uint32_t ppm = draws->chance_ppm * (is_file ? FILE_FACTOR : 1) / (spells * spells);
        if (rng_chance(&r->rng, ppm) && failpoint_is_wanted(draws, use)) {
            add_trap(r, victim, use, false);
        } else if (!is_file && rng_chance(&r->rng, favoured_ppm) &&
                   is_favoured(r, use->at.function) && failpoint_is_wanted(draws, use)) {
            add_trap(r, victim, use, true);
        }
    }
}

static void on_round(struct engine_event *event)
{
    struct failpoint_rounds *r = container_of(event, struct failpoint_rounds, next);
    struct timeline *t = r->nemesis->timeline;
    for (size_t i = 0; i < r->traps.count; i++) {
        struct drawn_trap *drawn = r->traps.items[i];
        if (drawn != NULL) {
            task_remove_trap(drawn->victim.task, &drawn->step.trap);
            mem_free(r->nemesis->mem, drawn);
        }
    }
    r->traps.count = 0;
    r->began_ns = journal_now(t->journal);
    int64_t left_ns = t->journal->until_ns - r->began_ns;
    if (left_ns <= 0 || t->failpoints_ended || !nemesis_has_room(r->nemesis) ||
        nemesis_is_calm(r->nemesis)) {
        return;
    }
    for (size_t i = 0; i < t->member_count && !t->s->failpoints.spares_members; i++) {
        const struct member_view *view = t->members[i].view;
        if (t->members[i].node != NULL && (view->spec->listed || view->added || view->running)) {
            draw_traps(r, &(struct victim){{.kind = WHO_MEMBER, .member = i},
                                           t->members[i].node,
                                           !view->published});
        }
    }
    for (size_t i = 0; i < t->s->instance_count; i++) {
        if ((t->s->failpoints.instances & instances_running(t) & bit(i)) != 0) {
            bool is_starting = t->journal->instances[i].state == INSTANCE_STARTING;
            draw_traps(r, &(struct victim){{.kind = WHO_INSTANCE, .member = i},
                                           instance_task(t, i),
                                           is_starting});
        }
    }
    if (left_ns <= ROUND_NS && !r->has_candidates) {
        journal_not_done(t->journal,
                         t->s->failpoints.is_optional ? NOT_DONE_NOT_DRAWN : NOT_DONE_SKIPPED,
                         t->s->failpoints.at.line,
                         "`failpoints` found no function: it needs a binary built with Go 1.18 or "
                         "later, with a function that matches `in`");
    }
    engine_set(t->engine, event, r->began_ns + (left_ns < ROUND_NS ? left_ns : ROUND_NS));
}

void failpoint_rounds_begin(struct nemesis *nemesis)
{
    if (nemesis->scenario->failpoints.chance_ppm == 0 ||
        nemesis->scenario->failpoints.once.present) {
        return;
    }
    struct failpoint_rounds *r = mem_alloc(nemesis->mem, sizeof(*r));
    *r = (struct failpoint_rounds){.nemesis = nemesis,
                                   .rng = engine_rng(nemesis->journal->engine, "failpoints", 0),
                                   .has_conflicts = conflicts_are_wanted(nemesis),
                                   .next = {.run = on_round, .kind = ENGINE_STEP}};
    r->favour = rng_below(&r->rng, UINT32_MAX);
    on_round(&r->next);
}

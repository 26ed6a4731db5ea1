/* Faults that wait for an event of a member, so that they hit an operation between its steps. */
#include <string.h>

#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

#define STRUCK_PPM     300000 /* chance that an aimed fault begins at an event that fits its aim */
#define FIRST_REQUESTS 8      /* of an application, which share the chance of the first one */
#define MISFORTUNE_NS  (5 * MS_NS)
#define OVERLAP_NS     (100 * MS_NS) /* two operations overlap if their events are this close */

/* The events of operations that take long. Reads, writes and commits overlap with everything. */
#define LONG_AIMS                                                                      \
    (1U << AIM_ELECTION | 1U << AIM_CHANGE | 1U << AIM_SNAPSHOT | 1U << AIM_TRUNCATE | \
     1U << AIM_START | 1U << AIM_COMMAND)

/* Most runs have these events only a few times, and seldom while a fault is due. So with `subsets`
 * their first occurrences get faults of their own. */
#define RARE_AIMS   (1U << AIM_SNAPSHOT | 1U << AIM_TRUNCATE | 1U << AIM_PROMOTE)
#define RARE_TIMES  4
#define RARE_PPM    500000

#define ROUND_AIMS  (RARE_AIMS | 1U << AIM_CHANGE | 1U << AIM_VOTE | 1U << AIM_ELECTION)
#define ROUND_TIMES 2
#define ROUND_PPM   150000

/* Returns the event at which a fault is aimed. An election is one of the cluster, so the elections
 * of the other members count as earlier ones. */
static struct cue cue_of(const struct nemesis *nemesis, const struct member *m,
                         enum nemesis_aim event)
{
    /* A recorded step would wait for `snapshot`, which counts only those that were received. */
    const bool is_own_snapshot =
        event == AIM_SNAPSHOT &&
        nemesis->timeline->progress[m->index].snapshot_ns[SNAPSHOT_RECEIVED] !=
            journal_now(nemesis->journal);
    struct cue cue = {.present = !is_own_snapshot,
                      .event = event,
                      .member = m->index,
                      .event_ns = journal_now(nemesis->journal)};
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        int64_t last = nemesis->timeline->notes[i].event_ns[event];
        bool counts = i == m->index || event == AIM_ELECTION;
        cue.before_ns = counts && last > cue.before_ns ? last : cue.before_ns;
    }
    return cue;
}

int64_t nemesis_round_ns(const struct nemesis *nemesis)
{
    return MISFORTUNE_NS + 4 * nemesis->scenario->latency_max_ns + nemesis->scenario->sync_max_ns;
}

static void strike(struct attack *attack, const struct member *m, enum nemesis_aim event)
{
    struct nemesis *nemesis = attack->nemesis;
    struct rng *rng = &nemesis->rng;
    bool at_once = rng_chance(rng, 500000);
    int64_t most_ns = rng_chance(rng, 500000) ? nemesis_round_ns(nemesis) : MISFORTUNE_NS;
    attack->aim = -1;
    attack->victim = m->index;
    attack->cue = cue_of(nemesis, m, event);
    engine_set(nemesis->journal->engine, &attack->hit,
               journal_now(nemesis->journal) + (at_once ? 0 : rng_range(rng, 0, most_ns)));
}

static void strike_at_rare_event(struct nemesis *nemesis, const struct member *m,
                                 enum nemesis_aim event)
{
    uint64_t kinds = 0;
    if (!nemesis->scenario->plan.subsets || (RARE_AIMS >> event & 1) == 0 ||
        nemesis->event_counts[event]++ >= RARE_TIMES) {
        return;
    }
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        const struct nemesis_spec *spec = &nemesis->scenario->nemesis[i];
        kinds |= spec->mean_ns != 0 && (spec->aims >> event & 1) != 0 ? bit(i) : 0;
    }
    if (kinds != 0 && rng_chance(&nemesis->rng, RARE_PPM)) {
        strike(&nemesis->attacks[nemesis_pick(nemesis, kinds)], m, event);
    }
}

/* In a round, the first events of each kind may get a fault even if none is due. Often that is a
 * power failure, whatever the round's kinds: it shows what the event has not made durable. */
static void strike_in_round(struct nemesis *nemesis, const struct member *m, enum nemesis_aim event)
{
    const struct rounds *rounds = &nemesis->rounds;
    struct rng *rng = &nemesis->rng;
    if (!rounds->is_attacking || rounds->begun == 0 || (ROUND_AIMS >> event & 1) == 0 ||
        nemesis->event_counts[event]++ >= ROUND_TIMES ||
        !rng_chance(rng, (RARE_AIMS >> event & 1) != 0 ? RARE_PPM : ROUND_PPM)) {
        return;
    }
    bool loses_power = rounds->all[NEMESIS_POWER_OFF].mean_ns != 0 && rng_chance(rng, 500000);
    uint64_t kinds = loses_power ? bit(NEMESIS_POWER_OFF) : rounds->plan[rounds->begun - 1].kinds;
    if (kinds != 0) {
        strike(&nemesis->attacks[nemesis_pick(nemesis, kinds)], m, event);
    }
}

static bool overlaps(const struct nemesis *nemesis, enum nemesis_aim event)
{
    bool found = false;
    for (size_t other = 0; other < AIMS && (LONG_AIMS >> event & 1) != 0; other++) {
        found = found ||
                (other != event && (LONG_AIMS >> other & 1) != 0 && nemesis->event_ns[other] > 0 &&
                 journal_now(nemesis->journal) - nemesis->event_ns[other] < OVERLAP_NS);
    }
    return found;
}

/* The length of a test suite is not known, so the chance falls with each request. A suite of five
 * requests then meets a fault in most runs, and one of thousands meets them in all its parts. */
static void on_application_request(struct nemesis *nemesis, const struct member *m)
{
    uint64_t requests = ++nemesis->application_requests;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct attack *attack = &nemesis->attacks[i];
        if (attack->aim == AIM_APPLICATION &&
            rng_below(&nemesis->rng, requests + FIRST_REQUESTS) == 0) {
            size_t leader = journal_leader(nemesis->journal);
            bool hits_leader = leader != SIZE_MAX && rng_chance(&nemesis->rng, 500000);
            strike(attack, hits_leader ? &nemesis->timeline->members[leader] : m, AIM_APPLICATION);
        }
    }
}

void nemesis_observed(struct nemesis *nemesis, const struct member *m, enum nemesis_aim event)
{
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (event == AIM_APPLICATION) {
        on_application_request(nemesis, m);
        return;
    }
    if (event == AIM_ELECTION) {
        walk_note_election(nemesis);
    }
    strike_at_rare_event(nemesis, m, event);
    strike_in_round(nemesis, m, event);
    drills_note_event(nemesis, m, event);
    bool overlap = overlaps(nemesis, event);
    nemesis->event_ns[event] = journal_now(nemesis->journal);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct attack *attack = &nemesis->attacks[i];
        bool fits = attack->aim == (int)event || (overlap && attack->aim == AIM_OVERLAP);
        if (fits && (event == AIM_COMMAND || rng_chance(&nemesis->rng, STRUCK_PPM))) {
            strike(attack, m, event);
        }
    }
}

/* Returns how often members have accepted a request of this method, with the present one. */
static uint64_t count_request(struct nemesis *nemesis, const char *method)
{
    for (size_t i = 0; i < nemesis->methods.count; i++) {
        if (strcmp(nemesis->methods.items[i].name, method) == 0) {
            return ++nemesis->methods.items[i].requests;
        }
    }
    *ARRAY_PUSH(nemesis->mem, nemesis->methods) =
        (struct method_count){text_copy(nemesis->journal->mem, method), 1};
    return 1;
}

/* The chance to hit a request falls with the number of requests of its method. So faults hit a
 * compaction or the revocation of a lease about as often as a put. */
static void on_request(struct nemesis *nemesis, const struct member *m, const char *method)
{
    uint64_t requests = count_request(nemesis, method);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct attack *attack = &nemesis->attacks[i];
        if (attack->aim == AIM_REQUEST && rng_below(&nemesis->rng, requests) == 0) {
            strike(attack, m, AIM_REQUEST);
        }
    }
}

void nemesis_reported(struct nemesis *nemesis, const struct member *m, const struct obs_event *e)
{
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    if (e->kind == OBS_REQUEST) {
        on_request(nemesis, m, e->request.method);
    } else if (e->kind == OBS_PUBLISHED) {
        beginning_published(nemesis);
    } else if (e->kind == OBS_BOOT) {
        catch_up_note_start(nemesis, m->index);
    }
}

void aim_at_command(struct nemesis *nemesis)
{
    size_t leader = journal_leader(nemesis->journal);
    if (leader != SIZE_MAX) {
        nemesis_observed(nemesis, &nemesis->timeline->members[leader], AIM_COMMAND);
    }
}

void aim_at_fault(struct nemesis *nemesis, enum nemesis_kind kind)
{
    struct rng *rng = &nemesis->rng;
    uint64_t others = 0;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        /* A recovery would end the first fault. */
        bool fits =
            i != kind && i != NEMESIS_RECOVERY && nemesis->scenario->nemesis[i].mean_ns != 0;
        others |= fits ? bit(i) : 0;
    }
    if (nemesis->together_ppm == 0 || others == 0 || !rng_chance(rng, nemesis->together_ppm)) {
        return;
    }
    struct attack *attack = &nemesis->attacks[nemesis_pick(nemesis, others)];
    int64_t most_ns = ONE_OF(rng, 0, MISFORTUNE_NS, OVERLAP_NS);
    attack->victim = nemesis->target;
    attack->cue = (struct cue){0};
    engine_set(nemesis->journal->engine, &attack->hit,
               journal_now(nemesis->journal) + 2 + rng_range(rng, 0, most_ns));
}

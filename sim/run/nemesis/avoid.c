/* Which triggers of known bugs a run avoids (`avoid: known-bugs`). A known bug costs a run its
 * verdict, and often hides what follows. Each trigger is still used in a few runs, independently of
 * the others, because it may also lead to a new bug. */
#include "impl.h"

#include "target/target.h"

#define USED_ONE_IN 8

void avoid_draw(struct nemesis *nemesis)
{
    const struct target *target = nemesis->journal->options.target;
    const struct system *system = nemesis->journal->system;
    if (!nemesis->scenario->avoids_known_bugs || system->known_triggers == NULL) {
        return;
    }
    uint64_t known = system->known_triggers(target->version);
    for (enum bug_trigger trigger = 0; trigger < AVOID_COUNT; trigger++) {
        struct rng rng = rng_stream(nemesis->journal->options.seed, bug_trigger_names[trigger], 0);
        if ((known & bit(trigger)) != 0 && rng_below(&rng, USED_ONE_IN) != 0) {
            nemesis->scenario->avoided |= bit(trigger);
        }
    }
}

static bool enables_authentication(const struct scenario *s)
{
    const struct nemesis_spec *commands = &s->nemesis[NEMESIS_COMMANDS];
    return has_op(s, LOAD_OP_RANDOM_AUTH) || has_op(s, LOAD_OP_RANDOM_LOGIN) ||
           (commands->mean_ns != 0 && (commands->variants & bit(DRAW_AUTHENTICATION)) != 0);
}

/* Gives the share of one kind of request to another, in the run's own copy of the groups. */
static void replace_op(struct nemesis *nemesis, enum load_op op, enum load_op other)
{
    struct scenario *s = nemesis->scenario;
    struct load_spec *loads = mem_zalloc(nemesis->mem, s->load_count + 1, sizeof(loads[0]));
    for (size_t i = 0; i < s->load_count; i++) {
        loads[i] = s->loads[i];
        loads[i].mix[other] += loads[i].mix[op];
        loads[i].mix[op] = 0;
    }
    s->loads = loads;
}

void avoid_requests(struct nemesis *nemesis)
{
    if (nemesis_avoids(nemesis, AVOID_LOGIN_RACES)) {
        replace_op(nemesis, LOAD_OP_RANDOM_LOGIN, LOAD_OP_RANDOM_AUTH);
    }
    if (nemesis_avoids(nemesis, AVOID_ALARM_WITH_AUTH) &&
        enables_authentication(nemesis->scenario)) {
        replace_op(nemesis, LOAD_OP_RANDOM_ALARM, LOAD_OP_RANDOM_MAINTENANCE);
    }
}

struct slice avoid_flag(const struct nemesis *nemesis, const char *name, struct slice value)
{
    if (strcmp(name, "pre-vote") == 0 && nemesis_avoids(nemesis, AVOID_NO_PRE_VOTE)) {
        return slice_str("true");
    }
    bool raises_alarm = strcmp(name, "quota-backend-bytes") == 0 &&
                        nemesis_avoids(nemesis, AVOID_ALARM_WITH_AUTH) &&
                        enables_authentication(nemesis->scenario);
    bool checks_hashes = strcmp(name, "experimental-corrupt-check-time") == 0 &&
                         nemesis_avoids(nemesis, AVOID_PERIODIC_HASH_CHECK);
    return raises_alarm || checks_hashes ? slice_str("-") : value;
}

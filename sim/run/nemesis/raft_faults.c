/* Random faults that hit one step of the protocol: a type of message, or a file operation. */
#include "impl.h"

#include "base/duration.h"
#include "base/macros.h"

#define ALL_PPM 1000000
#define DELAYED_PPM \
    330000 /* share of the faults of messages that delay them, and do not drop them */

const char *draw_files(struct nemesis *nemesis)
{
    static const char *const parts[] = {
        NULL, NULL, NULL, FILES_OF_WAL, FILES_OF_DATABASE, FILES_OF_SNAPSHOTS};
    if (!nemesis_has_rounds(nemesis) || !nemesis->journal->system->has_known_layout) {
        return nemesis->journal->system->data_files;
    }
    return parts[rng_below(&nemesis->rng, COUNT(parts))];
}

void wait_for_file_operation(struct nemesis *nemesis, size_t index, bool is_returning)
{
    /* With how many of them a member catches up after a restart. */
    static const struct {
        enum file_op op;
        int64_t most;
    } counts[] = {{FILE_OP_ANY, 32}, {FILE_OP_WRITE, 12}, {FILE_OP_SYNC, 8}};
    struct step *step = &nemesis->scenario->steps[index];
    struct action *a = &step->action;
    struct rng *rng = &nemesis->rng;
    size_t row = rng_below(rng, COUNT(counts));
    int64_t nth = rng_range(rng, 1, is_returning ? counts[row].most : counts[row].most / 2);
    if (journal_can(nemesis->journal, HAS_FAILPOINTS)) {
        a->kind = a->kind == ACTION_PAUSE   ? ACTION_HOLD
                  : a->kind == ACTION_CRASH ? ACTION_CRASH_AT
                                            : ACTION_POWER_OFF_AT;
        const char *file = draw_files(nemesis);
        /* Some of the files have fewer operations than all of them. */
        nth = file != nemesis->journal->system->data_files ? (nth + 1) / 2 : nth;
        a->failpoint = (struct failpoint){.op = counts[row].op, .file = file, .nth = (uint64_t)nth};
    } else if (a->kind == ACTION_CRASH || is_returning) {
        /* The built-in server makes several other calls for each one on a file. */
        a->kind = ACTION_TRAP;
        a->crash_call = (uint64_t)rng_range(rng, 8 * nth - 7, 8 * nth);
    }
}

struct step *link_step_add(struct nemesis *nemesis, uint64_t from, uint64_t to, size_t *index)
{
    struct step *step = nemesis_step(nemesis, NEMESIS_LINK, ACTION_LINK, index);
    step->action.group_count = 2;
    step->action.groups = mem_zalloc(nemesis->mem, 2, sizeof(step->action.groups[0]));
    nemesis_name_all(nemesis, &step->action.groups[0], from);
    nemesis_name_all(nemesis, &step->action.groups[1], to);
    return step;
}

void reset_links_of(struct nemesis *nemesis, size_t member)
{
    uint64_t others = journal_running(nemesis->journal) & ~bit(member);
    size_t index;
    if (others == 0) {
        return;
    }
    struct step *step = link_step_add(nemesis, bit(member), others, &index);
    step->at = step->action.at = nemesis->scenario->walk.at;
    step->duration = (struct range){.present = true, .low = MS_NS, .high = MS_NS};
    step->action.link.both = step->action.link.reset_now = true;
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

/* Also hits all types at once, and has delays of every magnitude. A short one reorders the messages
 * of a cluster that goes on working, and a long one delivers them in a later term. */
static void draw_any_fate(struct rng *rng, const struct nemesis_spec *spec, struct net_fault *fault)
{
    fault->messages = (uint32_t)draw_few(
        rng, spec->worst.messages, (size_t)ONE_OF(rng, 1, 2, 3, MESSAGE_KINDS, MESSAGE_KINDS));
    if (rng_chance(rng, 500000)) {
        int64_t most_ms = MAX(spec->duration.high / MS_NS, 16);
        fault->delay_max_ns = draw_magnitude(rng, most_ms / 16, most_ms) * MS_NS;
        fault->delay_min_ns = rng_chance(rng, 300000) ? fault->delay_max_ns : 0;
    } else {
        fault->loss_ppm = (uint32_t)ONE_OF(rng, ALL_PPM / 5, ALL_PPM / 2, ALL_PPM, ALL_PPM);
    }
}

static void draw_fate(struct rng *rng, const struct nemesis_spec *spec, struct net_fault *fault)
{
    fault->messages =
        (uint32_t)draw_few(rng, spec->worst.messages, (size_t)ONE_OF(rng, 1, 1, 2, 3));
    if (rng_chance(rng, DELAYED_PPM)) {
        fault->delay_max_ns = rng_range(rng, 1, spec->duration.high / MS_NS + 1) * MS_NS;
        fault->delay_min_ns = rng_chance(rng, 500000) ? fault->delay_max_ns : 0;
    } else {
        fault->loss_ppm = (uint32_t)ONE_OF(rng, ALL_PPM / 2, ALL_PPM, ALL_PPM, ALL_PPM);
    }
}

void attack_messages(struct nemesis *nemesis, const struct attack *attack)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_LINK];
    struct rng *rng = &nemesis->rng;
    uint64_t running = targets_running(nemesis);
    uint64_t victim = bit(nemesis_victim(nemesis, attack));
    uint64_t others = running & ~victim;
    size_t index;
    if (others == 0) {
        return;
    }
    others = rng_chance(rng, 300000) ? draw_most(rng, others) : others;
    bool everywhere = rng_chance(rng, 300000);
    struct step *step = everywhere ? link_step_add(nemesis, running, running, &index)
                                   : link_step_add(nemesis, victim, others, &index);
    step->duration = spec->duration;
    step->action.link.both = !everywhere;
    (nemesis_has_rounds(nemesis) ? draw_any_fate : draw_fate)(rng, spec, &step->action.link.fault);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

/* How new members start: soon, late or never, and with which data. Also members that restart
 * without the data that they had. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

static bool is_used(const struct nemesis *nemesis, size_t machine)
{
    return nemesis->scenario->members[machine].listed ||
           nemesis->scenario->members[machine].learner ||
           nemesis->scenario->members[machine].added_by != SIZE_MAX;
}

size_t joiner_machine(const struct nemesis *nemesis)
{
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        if (!is_used(nemesis, i)) {
            return i;
        }
    }
    return SIZE_MAX;
}

size_t joiner_add(struct nemesis *nemesis, size_t member, bool learner, size_t after,
                  int64_t delay_ns)
{
    struct member_spec *spec = &nemesis->scenario->members[member];
    /* The learners with which a run begins wait for an operator. */
    bool later = journal_now(nemesis->journal) > nemesis->journal->zero_ns;
    bool promotes = learner && later && rng_chance(&nemesis->rng, 250000);
    bool able = journal_can(nemesis->journal, CAN_AUTO_PROMOTE);
    const char *option = promotes && able ? "--auto-promote" : "--learner";
    const char *const words[] = {
        "member", "add", spec->name,
        text_printf(nemesis->journal->mem, "--peer-urls=%s", spec->peer_url), option};
    const char *text =
        text_printf(nemesis->journal->mem, "member add %s --peer-urls=${%s.peer}%s%s", spec->name,
                    spec->name, learner ? " " : "", learner ? option : "");
    size_t add;
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_CTL, &add);
    change_command(nemesis, &step->action.ctl, text, words, learner ? 5 : 4, PART_TEXT, 0);
    change_endpoint(nemesis, &step->action.ctl);
    nemesis_after(nemesis, add, after, delay_ns);
    spec->added_by = is_used(nemesis, member) ? spec->added_by : add;
    return add;
}

/* The operator reads the member list before the start, because the settings that `member add`
 * printed are wrong after another change. */
size_t joiner_start(struct nemesis *nemesis, size_t member, size_t after, int64_t delay_ns,
                    enum start_dir dir)
{
    static const char *const words[] = {"member", "list"};
    size_t list;
    size_t start;
    uint64_t others = journal_running(nemesis->journal) & ~bit(member);
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_CTL, &list);
    change_command(nemesis, &step->action.ctl, "member list", words, 2, PART_TEXT, 0);
    nemesis_after(nemesis, list, after, delay_ns);
    step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_START, &start);
    nemesis_name(nemesis, &step->action.who, member);
    if (dir != DIR_MEMBER || others != 0) {
        step->action.dir = dir;
        step->action.dir_of = dir == DIR_MEMBER ? nemesis_pick(nemesis, others) : 0;
    }
    nemesis_after(nemesis, start, list, 0);
    return start;
}

/* Starts a member with the data of another cluster. The operator stops it after a while and starts
 * it with an empty directory. */
static size_t start_foreign(struct nemesis *nemesis, size_t member, size_t after, int64_t delay_ns)
{
    size_t foreign = joiner_start(nemesis, member, after, delay_ns, DIR_FOREIGN);
    struct step *step = &nemesis->scenario->steps[foreign];
    step->duration = (struct range){.present = true,
                                    .low = nemesis_paced(nemesis, SEC_NS),
                                    .high = nemesis_paced(nemesis, 6 * SEC_NS)};
    size_t start = joiner_start(nemesis, member, foreign, SEC_NS, DIR_EMPTY);
    nemesis->scenario->steps[start - 1].trigger.point.kind = POINT_STEP_END;
    return start;
}

/* Gives the start of a new member settings that contradict each other. The member has to refuse
 * them, and is started again with the right ones. With the state `new`, a member that accepted them
 * would begin a second cluster. */
static void mistake_settings(struct nemesis *nemesis, size_t member, struct flag_list *flags)
{
    struct journal *journal = nemesis->journal;
    const struct member_spec *spec = &nemesis->scenario->members[member];
    const char *name = spec->name;
    const char *url = spec->peer_url;
    const char *address = scenario_url_host(spec->host, nemesis->mem);
    const char *host = rng_chance(&nemesis->rng, 500000) ? name : address;
    const char *other = text_printf(journal->mem, "http://%s:1", host);
    static const char *const malformed[] = {"", "http://", "ftp://", "://", "unix://"};
    struct flag *items = mem_zalloc(nemesis->mem, 2, sizeof(*items));
    struct flag *flag = &items[0];
    flag->name = "initial-cluster";
    switch (rng_below(&nemesis->rng, 7)) {
    case 0: flag->value = text_printf(journal->mem, "%s-typo=%s", name, url); break;
    /* With a host name here, the member would try for 30 s to look it up. */
    case 1: flag->value = text_printf(journal->mem, "%s=http://%s:1", name, address); break;
    case 2: flag->value = text_printf(journal->mem, "%s=%s,%s=%s", name, url, name, other); break;
    case 3:
        flag->value = text_printf(journal->mem, "%s=%s,%s-twin=%s", name, url, name, url);
        break;
    case 4: flag->value = text_printf(journal->mem, "%s=%s/path", name, url); break;
    case 5:
        flag->value = text_printf(
            journal->mem, "%s=%s%s%s", name,
            malformed[rng_below(&nemesis->rng, sizeof(malformed) / sizeof(malformed[0]))], host,
            host == name ? "" : ":1");
        break;
    default:
        flag->name = "initial-advertise-peer-urls";
        flag->value = text_printf(journal->mem, "%s,%s", url, other);
        break;
    }
    items[1] = (struct flag){.name = "initial-cluster-state", .value = "new"};
    *flags = (struct flag_list){items, 2};
}

/* Starts a new member with its empty directory. With `swarm` some first starts have a mistake. */
static size_t start_soon(struct nemesis *nemesis, size_t member, size_t after, int64_t delay_ns)
{
    size_t start = joiner_start(nemesis, member, after, delay_ns, DIR_OWN);
    if (nemesis_explores(nemesis) && rng_chance(&nemesis->rng, 100000)) {
        mistake_settings(nemesis, member, &nemesis->scenario->steps[start].action.flags);
    }
    return start;
}

/* True if the cluster keeps its quorum even if the new voter never starts. */
static bool can_wait(const struct nemesis *nemesis)
{
    return nemesis->scenario->unbounded || cluster_can_add(&nemesis->timeline->cluster);
}

size_t joiner_draw(struct nemesis *nemesis, enum nemesis_change how, size_t after)
{
    size_t member = joiner_machine(nemesis);
    struct rng *rng = &nemesis->rng;
    bool learner =
        how == DRAW_ADD_LEARNER ||
        (how != DRAW_ADD && journal_can(nemesis->journal, HAS_LEARNERS) && rng_chance(rng, 400000));
    int64_t soon_ns = nemesis_paced(nemesis, rng_range(rng, 0, 1000) * MS_NS);
    int64_t late_ns = nemesis_paced(nemesis, rng_range(rng, 3000, 15000) * MS_NS);
    bool waits = how == DRAW_NEVER_START || how == DRAW_FOREIGN_START;
    if (member == SIZE_MAX || (waits && !can_wait(nemesis))) {
        return SIZE_MAX;
    }
    size_t add = joiner_add(nemesis, member, learner, after, 0);
    switch (how) {
    case DRAW_NEVER_START: return add;
    case DRAW_FOREIGN_START: return start_foreign(nemesis, member, add, soon_ns);
    case DRAW_LATE_START: return joiner_start(nemesis, member, add, late_ns, DIR_OWN);
    case DRAW_STALE_START: return joiner_start(nemesis, member, add, soon_ns, DIR_MEMBER);
    default: return start_soon(nemesis, member, add, soon_ns);
    }
}

size_t joiner_again(struct nemesis *nemesis)
{
    struct rng *rng = &nemesis->rng;
    bool learner = rng_chance(rng, 400000);
    bool empty = rng_chance(rng, 500000);
    int64_t soon_ns = nemesis_paced(nemesis, rng_range(rng, 0, 1000) * MS_NS);
    uint64_t used = 0;
    uint64_t gone = 0;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        bool present = config_has(&nemesis->journal->newest, nemesis->journal->members[i].id);
        used |= is_used(nemesis, i) ? bit(i) : 0;
        gone |= is_used(nemesis, i) && !present ? bit(i) : 0;
    }
    /* The cluster refuses the URL of a present member. */
    size_t member = nemesis_pick(nemesis, gone != 0 && rng_chance(rng, 700000) ? gone : used);
    if ((gone & bit(member)) != 0 && !can_wait(nemesis)) {
        return SIZE_MAX;
    }
    size_t add = joiner_add(nemesis, member, learner, SIZE_MAX, 0);
    bool serves = (gone & bit(member)) == 0 && nemesis->journal->members[member].ever_booted;
    return serves ? add : joiner_start(nemesis, member, add, soon_ns, empty ? DIR_EMPTY : DIR_OWN);
}

/* Wipes the disk of a member that another fault keeps down. Returns SIZE_MAX if there is none. */
static size_t wipe_absent(struct nemesis *nemesis)
{
    uint64_t set = 0;
    size_t index;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        bool can = !nemesis->journal->members[i].running &&
                   cluster_can_wipe(&nemesis->timeline->cluster, i);
        set |= can ? bit(i) : 0;
    }
    if (set == 0) {
        return SIZE_MAX;
    }
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_DISK, &index);
    nemesis_name(nemesis, &step->action.who, nemesis_pick(nemesis, set));
    step->action.disk.wipe = true;
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    return index;
}

size_t restart_without_data(struct nemesis *nemesis, bool older)
{
    bool rejoins = nemesis->journal->system->rejoins_after_wipe;
    if (rejoins && nemesis_is_pending(nemesis, nemesis->change)) {
        return SIZE_MAX; /* it may be another wipe, which cluster_can_wipe does not see yet */
    }
    size_t wipe = rejoins ? wipe_absent(nemesis) : SIZE_MAX;
    if (wipe != SIZE_MAX) {
        return wipe;
    }
    uint64_t set = 0;
    size_t save = 0;
    size_t crash;
    size_t start;
    for (size_t i = 0; i < nemesis->journal->member_count && nemesis->scenario->listed_count > 1;
         i++) {
        bool can = nemesis->journal->members[i].running &&
                   cluster_can_wipe(&nemesis->timeline->cluster, i);
        set |= can ? bit(i) : 0;
    }
    if (set == 0) {
        return SIZE_MAX;
    }
    size_t member = nemesis_pick(nemesis, set);
    struct step *step;
    if (older) {
        step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_SAVE_DIR, &save);
        nemesis_name(nemesis, &step->action.who, member);
        nemesis_after(nemesis, save, SIZE_MAX, 0);
    }
    step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_POWER_OFF, &crash);
    nemesis_name(nemesis, &step->action.who, member);
    nemesis_after(nemesis, crash, older ? save : SIZE_MAX,
                  older ? rng_range(&nemesis->rng, 100, 5000) * MS_NS : 0);
    step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_START, &start);
    nemesis_name(nemesis, &step->action.who, member);
    step->action.dir = older ? DIR_SAVED : DIR_EMPTY;
    step->action.dir_of = save;
    /* A store has to commit a write meanwhile, perhaps after an election. */
    int64_t most_ms = rejoins ? 5000 : 2000;
    nemesis_after(nemesis, start, crash, rng_range(&nemesis->rng, 100, most_ms) * MS_NS);
    return start;
}

void learners_draw(struct nemesis *nemesis)
{
    size_t last = SIZE_MAX;
    for (size_t i = 0; i < nemesis->learners; i++) {
        last = joiner_draw(nemesis, DRAW_ADD_LEARNER, last);
    }
}

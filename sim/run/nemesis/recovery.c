/* What an operator does after the loss of a quorum: forces a new cluster from one member, or
 * restores a backup. All machines lose their power first. Some of them then join the new cluster,
 * and others return with their old data. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

#define RESTORED_MAX 5
#define EPOCHS_MAX   4 /* of a run, so that its clusters have time to work */

/* Returns the members that serve clients from undamaged data of the current cluster. */
static uint64_t sound_members(const struct nemesis *nemesis)
{
    const struct journal *journal = nemesis->journal;
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        bool sound = m->running && m->published && m->epoch == journal->epoch && !m->foreign &&
                     !m->on_damaged_disk && m->disk_is_well &&
                     !member_is_new(&nemesis->timeline->members[i]);
        set |= sound ? bit(i) : 0;
    }
    return set;
}

static uint64_t started_members(const struct nemesis *nemesis)
{
    uint64_t set = 0;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        set |= nemesis->journal->members[i].ever_started ? bit(i) : 0;
    }
    return set;
}

static int64_t draw_pause_ns(struct nemesis *nemesis, int64_t most_ms)
{
    return nemesis_paced(nemesis, rng_range(&nemesis->rng, 0, most_ms) * MS_NS);
}

static size_t draw_end(struct nemesis *nemesis, enum action_kind how, uint64_t set, size_t after,
                       int64_t delay_ns)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_RECOVERY, how, &index);
    nemesis_name_all(nemesis, &step->action.who, set);
    nemesis_after(nemesis, index, after, delay_ns);
    return index;
}

static struct action *draw_start(struct nemesis *nemesis, size_t member, size_t after,
                                 int64_t delay_ns)
{
    struct step *step = nemesis_step(nemesis, NEMESIS_RECOVERY, ACTION_START, &nemesis->recovery);
    nemesis_name(nemesis, &step->action.who, member);
    nemesis_after(nemesis, nemesis->recovery, after, delay_ns);
    return &step->action;
}

/* Draws what becomes of up to `most` machines that are not in the new cluster. */
static void draw_returns(struct nemesis *nemesis, uint64_t others, int most)
{
    size_t last = nemesis->recovery;
    for (; others != 0 && most > 0; most--) {
        size_t member = nemesis_pick(nemesis, others);
        int64_t pause_ns = draw_pause_ns(nemesis, 2500);
        others &= ~bit(member);
        if (rng_chance(&nemesis->rng, 250000)) {
            size_t start = nemesis->recovery;
            draw_start(nemesis, member, last, pause_ns);
            nemesis->recovery = start;
        } else {
            last = joiner_add(nemesis, member, rng_chance(&nemesis->rng, 300000), last, pause_ns);
            last = joiner_start(nemesis, member, last, draw_pause_ns(nemesis, 500), DIR_EMPTY);
        }
    }
}

/* The survivor may be a learner, or lag behind because the others ran for a moment without it. */
static void draw_force(struct nemesis *nemesis, size_t survivor)
{
    static struct flag force = {.name = "force-new-cluster", .value = "true"};
    uint64_t others = started_members(nemesis) & ~bit(survivor);
    enum action_kind how =
        (enum action_kind)ONE_OF(&nemesis->rng, ACTION_STOP, ACTION_CRASH, ACTION_POWER_OFF);
    bool first = rng_chance(&nemesis->rng, 500000);
    size_t last = first ? draw_end(nemesis, how, bit(survivor), SIZE_MAX, 0) : SIZE_MAX;
    if (others != 0) {
        last = draw_end(nemesis, ACTION_POWER_OFF, others, last,
                        first ? draw_pause_ns(nemesis, 300) : 0);
    }
    if (!first) {
        last = draw_end(nemesis, how, bit(survivor), last, draw_pause_ns(nemesis, 500));
    }
    draw_start(nemesis, survivor, last, draw_pause_ns(nemesis, 300))->flags =
        (struct flag_list){&force, 1};
    draw_returns(nemesis, others, 2);
}

static size_t draw_command(struct nemesis *nemesis, const char *text, size_t after)
{
    size_t index = command_line(nemesis, NEMESIS_RECOVERY, text, after, 0);
    nemesis->scenario->steps[index].action.ctl.host = CLIENT_HOST;
    return index;
}

static void draw_backup(struct nemesis *nemesis, size_t member)
{
    const char *login = rng_chance(&nemesis->rng, 500000) ? "--user=" OPERATOR " " : "";
    const char *given = operator_login(nemesis);
    login = given != NULL ? text_printf(nemesis->journal->mem, "%s ", given) : login;
    bool of_etcd =
        journal_can(nemesis->journal, HAS_EXTENSIONS) && rng_chance(&nemesis->rng, 500000);
    const char *text = text_printf(nemesis->journal->mem, "%ssnapshot save %zu.db%s", login,
                                   nemesis->scenario->step_count, of_etcd ? " --etcd-format" : "");
    nemesis->backup = nemesis->recovery = draw_command(nemesis, text, SIZE_MAX);
    nemesis_name(nemesis, &nemesis->scenario->steps[nemesis->backup].action.ctl.via, member);
}

/* Returns the flags that all members of a restored cluster have in common. With the default token
 * and the first members, it has the IDs of the first cluster. */
static const char *draw_restore_flags(struct nemesis *nemesis, uint64_t set)
{
    struct buf text = {.mem = nemesis->mem};
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        const struct member_spec *spec = &nemesis->scenario->members[i];
        if ((set & bit(i)) != 0) {
            buf_printf(&text, "%s%s=%s", text.len == 0 ? "--initial-cluster=" : ",", spec->name,
                       spec->peer_url);
        }
    }
    if (rng_chance(&nemesis->rng, 666667) || !journal_can(nemesis->journal, HAS_EXTENSIONS)) {
        buf_printf(&text, " --initial-cluster-token=restored-%zu", nemesis->backup);
    }
    if (rng_chance(&nemesis->rng, 333333) && journal_can(nemesis->journal, HAS_EXTENSIONS)) {
        buf_printf(&text, " --bump-revision=%lld --mark-compacted",
                   (long long)ONE_OF(&nemesis->rng, 1, 1000, 1000000000));
    }
    return buf_cstr(&text);
}

static void draw_restore(struct nemesis *nemesis, uint64_t sound, bool restores_all)
{
    uint64_t all = started_members(nemesis);
    uint64_t set = restores_all ? sound : 0;
    size_t restores[SCENARIO_MEMBERS_MAX];
    size_t last = SIZE_MAX;
    for (int64_t n = ONE_OF(&nemesis->rng, 1, 2, 3, 3, RESTORED_MAX); n > 0 && set != sound; n--) {
        set |= bit(nemesis_pick(nemesis, sound & ~set));
    }
    const char *flags = draw_restore_flags(nemesis, set);
    if (journal_can(nemesis->journal, HAS_EXTENSIONS) && rng_chance(&nemesis->rng, 333333)) {
        static const char *const formats[] = {"simple", "json", "fields", "table"};
        last = draw_command(nemesis,
                            text_printf(nemesis->journal->mem, "snapshot status %zu.db -w %s",
                                        nemesis->backup, formats[rng_below(&nemesis->rng, 4)]),
                            last);
    }
    for (uint64_t rest = set; rest != 0; rest &= rest - 1) {
        const struct member_spec *spec = &nemesis->scenario->members[__builtin_ctzll(rest)];
        const char *text = text_printf(nemesis->journal->mem,
                                       "snapshot restore %zu.db --name=%s --data-dir=%s.%zu "
                                       "--initial-advertise-peer-urls=%s %s",
                                       nemesis->backup, spec->name, spec->name, nemesis->backup,
                                       spec->peer_url, flags);
        last = restores[__builtin_ctzll(rest)] = draw_command(nemesis, text, last);
    }
    last = draw_end(nemesis, ACTION_POWER_OFF, all, last, 0);
    for (uint64_t rest = set; rest != 0; rest &= rest - 1) {
        size_t member = (size_t)__builtin_ctzll(rest);
        struct action *a = draw_start(nemesis, member, last, draw_pause_ns(nemesis, 300));
        a->dir = DIR_HOST;
        a->dir_of = restores[member];
        a->data = text_printf(nemesis->journal->mem, "%s.%zu",
                              nemesis->scenario->members[member].name, nemesis->backup);
        last = nemesis->recovery;
    }
    draw_returns(nemesis, all & ~set, 1);
    nemesis->backup = SIZE_MAX;
}

/* True if the run would end before the new cluster has formed. The settle phase then could demand
 * nothing of it. */
static bool is_too_late(const struct nemesis *nemesis)
{
    const struct journal *journal = nemesis->journal;
    return nemesis->scenario->focused &&
           journal_now(nemesis->journal) + SEC_NS + nemesis_paced(nemesis, 3 * SEC_NS) >
               journal->until_ns;
}

/* Takes a backup, and restores it some seconds later, as soon as no member is missing. */
static void draw_restore_of_all(struct nemesis *nemesis, struct attack *attack, uint64_t sound)
{
    bool is_complete = nemesis_cluster_is_complete(nemesis) && sound == started_members(nemesis);
    int64_t wait_ns = SEC_NS;
    if (!nemesis_has_succeeded(nemesis, nemesis->backup)) {
        draw_backup(nemesis, nemesis_pick(nemesis, sound));
        wait_ns += draw_pause_ns(nemesis, 7000);
    } else if (is_complete) {
        draw_restore(nemesis, sound, true);
        return;
    }
    engine_set(nemesis->journal->engine, &attack->due, journal_now(nemesis->journal) + wait_ns);
}

void recovery_draw(struct nemesis *nemesis, struct attack *attack)
{
    uint64_t sound = sound_members(nemesis);
    if (sound == 0 || nemesis->journal->epochs.count >= EPOCHS_MAX || is_too_late(nemesis) ||
        nemesis_is_pending(nemesis, nemesis->recovery)) {
        return;
    }
    uint32_t variants = nemesis->scenario->nemesis[NEMESIS_RECOVERY].variants;
    if ((variants & bit(DRAW_RESTORE_ALL)) != 0 && nemesis->journal->epochs.count == 1) {
        draw_restore_of_all(nemesis, attack, sound);
        return;
    }
    variants &= ~(uint32_t)bit(DRAW_RESTORE_ALL);
    if (variants == 0) {
        return;
    }
    if (nemesis_has_succeeded(nemesis, nemesis->backup)) {
        draw_restore(nemesis, sound, false);
    } else if (nemesis_pick(nemesis, variants) == DRAW_FORCE) {
        draw_force(nemesis, nemesis_pick(nemesis, sound));
    } else {
        draw_backup(nemesis, nemesis_pick(nemesis, sound));
        /* The restore is drawn when the backup exists. */
        engine_set(nemesis->journal->engine, &attack->due,
                   journal_now(nemesis->journal) + 200 * MS_NS + draw_pause_ns(nemesis, 2000));
    }
}

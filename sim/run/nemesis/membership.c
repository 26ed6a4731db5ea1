/* Random changes of the membership. An operator adds, promotes, removes and replaces members with
 * the real quoratectl. */
#include "impl.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "scenario/command.h"

#define VOTERS_MAX 7
#define SINGLE_PPM 400000 /* share of the commands that are sent to one member only */
#define MISTAKE_PPM \
    200000 /* chance that a command may name a member with the wrong role, or a removed one */
#define AT_ONCE_PPM 400000 /* chance that a change is requested together with another one */

static const char *name_of(const struct nemesis *nemesis, size_t member)
{
    return nemesis->timeline->members[member].spec->name;
}

void change_command(struct nemesis *nemesis, struct ctl_action *ctl, const char *text,
                    const char *const *words, size_t count, enum part_kind last, size_t member)
{
    const char *login = operator_login(nemesis);
    ctl->text = login != NULL ? text_printf(nemesis->journal->mem, "%s %s", text, login) : text;
    ctl->words = mem_zalloc(nemesis->mem, count + 1, sizeof(ctl->words[0]));
    ctl->word_count = count;
    if (login != NULL) {
        struct word_part *part = mem_zalloc(nemesis->mem, 1, sizeof(*part));
        part->text = login;
        ctl->words[ctl->word_count++] = (struct word){part, 1};
    }
    for (size_t i = 0; i < count; i++) {
        struct word_part *part = mem_zalloc(nemesis->mem, 1, sizeof(*part));
        *part = (struct word_part){
            .kind = i + 1 == count ? last : PART_TEXT, .text = words[i], .member = member};
        ctl->words[i] = (struct word){part, 1};
    }
    (void)ctl_action_parse(ctl, nemesis->mem);
}

void change_endpoint(struct nemesis *nemesis, struct ctl_action *ctl)
{
    struct rng *rng = &nemesis->rng;
    uint64_t running = journal_running(nemesis->journal);
    size_t leader = journal_leader(nemesis->journal);
    bool single = rng_chance(rng, SINGLE_PPM);
    bool leads = rng_chance(rng, 600000);
    if (single && running != 0) {
        nemesis_name(nemesis, &ctl->via,
                     leads && leader != SIZE_MAX ? leader : nemesis_pick(nemesis, running));
    }
}

/* Draws `member remove`, `member promote` or `move-leader` of a member. */
static size_t draw_command(struct nemesis *nemesis, const char *verb, size_t member, size_t after,
                           int64_t delay_ns)
{
    size_t index;
    bool transfer = strcmp(verb, "move-leader") == 0;
    const char *const words[] = {"member", verb, ""};
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_CTL, &index);
    const char *text = text_printf(nemesis->journal->mem, "%s%s ${%s.id}",
                                   transfer ? "" : "member ", verb, name_of(nemesis, member));
    change_command(nemesis, &step->action.ctl, text, words + transfer, transfer ? 2 : 3, PART_ID,
                   member);
    if (transfer) {
        struct who_list *via = &step->action.ctl.via;
        nemesis_name(nemesis, via, member);
        via->items[0].kind = WHO_LEADER;
    } else {
        change_endpoint(nemesis, &step->action.ctl);
    }
    nemesis_after(nemesis, index, after, delay_ns);
    return index;
}

/* Gives a member its peer URL once more, which is a membership change of its own. With `more`, it
 * gets a second one before or after it, on which it does not listen. */
static size_t draw_update(struct nemesis *nemesis, size_t member, bool more)
{
    size_t index;
    const struct member_spec *spec = nemesis->timeline->members[member].spec;
    bool first = more && rng_chance(&nemesis->rng, 500000);
    const char *other = text_printf(
        nemesis->journal->mem, "%s://%s:%d", scenario_scheme(nemesis->scenario, TLS_MEMBERS),
        scenario_url_host(spec->host, nemesis->mem), spec->peer_port + 10);
    const char *before = first ? text_printf(nemesis->journal->mem, "%s,", other) : "";
    const char *after = more && !first ? text_printf(nemesis->journal->mem, ",%s", other) : "";
    const char *const words[] = {
        "member", "update",
        text_printf(nemesis->journal->mem, "--peer-urls=%s%s%s", before, spec->peer_url, after),
        ""};
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_CTL, &index);
    const char *text =
        text_printf(nemesis->journal->mem, "member update --peer-urls=%s${%s.peer}%s ${%s.id}",
                    before, spec->name, after, spec->name);
    change_command(nemesis, &step->action.ctl, text, words, 4, PART_ID, member);
    change_endpoint(nemesis, &step->action.ctl);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    return index;
}

/* New members are started with one URL for each member, so URLs change only in runs without any. */
static bool can_change_urls(const struct nemesis *nemesis)
{
    uint32_t variants = nemesis->scenario->nemesis[NEMESIS_MEMBERSHIP].variants;
    return (variants & ~CHANGES_WITHOUT_JOIN) == 0 && nemesis->learners == 0 &&
           nemesis->scenario->nemesis[NEMESIS_RECOVERY].mean_ns == 0;
}

/* Returns the members of the newest configuration: voters, learners or both. */
static uint64_t members_of(const struct nemesis *nemesis, bool voters, bool learners)
{
    const struct oracle_config *newest = &nemesis->journal->newest;
    uint64_t set = 0;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        member_id_t id = nemesis->journal->members[i].id;
        bool votes = config_votes(newest, id);
        set |= id != 0 && config_has(newest, id) && (votes ? voters : learners) ? bit(i) : 0;
    }
    return set;
}

/* Now and then returns the members that have been removed; otherwise none. */
static uint64_t mistaken(struct nemesis *nemesis)
{
    uint64_t set = 0;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        const struct member *m = &nemesis->timeline->members[i];
        bool gone = m->view->ever_booted && !member_is_new(m) &&
                    config_has(&m->seen_before, m->view->id) &&
                    !config_has(&nemesis->journal->newest, m->view->id);
        set |= gone ? bit(i) : 0;
    }
    return set != 0 && rng_chance(&nemesis->rng, MISTAKE_PPM) ? set : 0;
}

static uint64_t removable(const struct nemesis *nemesis)
{
    uint64_t set = members_of(nemesis, true, true);
    bool small = nemesis->journal->newest.voter_count <= nemesis->voters_least &&
                 !nemesis->scenario->unbounded;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        const struct member *m = &nemesis->timeline->members[i];
        bool can = nemesis->scenario->unbounded ||
                   cluster_can_remove(&nemesis->timeline->cluster, m->view->id);
        bool kept =
            small && !m->view->wiped && config_votes(&nemesis->journal->newest, m->view->id);
        set &= can && !kept ? UINT64_MAX : ~bit(i);
    }
    return set;
}

static uint64_t wiped(const struct nemesis *nemesis)
{
    /* With `rebuild`, each endpoint has to return, which a replacement's does not. A restored
     * member has lost nothing, although its disk is new. */
    bool spares_restored =
        (nemesis->scenario->nemesis[NEMESIS_MEMBERSHIP].variants & bit(DRAW_REBUILD)) != 0;
    uint64_t set = 0;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        bool is_spared = spares_restored && nemesis->timeline->members[i].restored_among != 0;
        set |= nemesis->journal->members[i].wiped && !is_spared ? bit(i) : 0;
    }
    return set & members_of(nemesis, true, true);
}

static size_t draw_isolation(struct nemesis *nemesis, size_t member, int64_t delay_ns)
{
    size_t cut;
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_PARTITION, &cut);
    step->duration = (struct range){.present = true,
                                    .low = nemesis_paced(nemesis, 2 * SEC_NS),
                                    .high = nemesis_paced(nemesis, 8 * SEC_NS)};
    step->action.partition = PARTITION_ISOLATE;
    step->action.group_count = 1;
    step->action.groups = mem_zalloc(nemesis->mem, 1, sizeof(step->action.groups[0]));
    nemesis_name(nemesis, &step->action.groups[0], member);
    nemesis_after(nemesis, cut, SIZE_MAX, delay_ns);
    return cut;
}

/* Cuts a member off and removes it meanwhile, so that it does not learn of its removal at once. */
static size_t draw_unheard(struct nemesis *nemesis, size_t member)
{
    return draw_command(nemesis, "remove", member, draw_isolation(nemesis, member, 0), 100 * MS_NS);
}

/* Removes the leader and cuts it off before, while or after the removal is committed. */
static size_t draw_cut_leader(struct nemesis *nemesis, size_t leader)
{
    size_t last = draw_command(nemesis, "remove", leader, SIZE_MAX, 0);
    draw_isolation(nemesis, leader, rng_range(&nemesis->rng, 0, 50) * MS_NS);
    return last;
}

/* Promotes two learners, or one twice, at the same time. */
static size_t draw_race(struct nemesis *nemesis, uint64_t learners)
{
    draw_command(nemesis, "promote", nemesis_pick(nemesis, learners), SIZE_MAX, 0);
    int64_t delay_ns = rng_range(&nemesis->rng, 0, 20) * MS_NS;
    return draw_command(nemesis, "promote", nemesis_pick(nemesis, learners), SIZE_MAX, delay_ns);
}

/* The orders in which an operator replaces a member. */
enum replacement {
    REMOVE_ADD_AGAIN, /* the new member has the URL and the machine of the removed one */
    REMOVE_ADD_START,
    ADD_REMOVE_START,
    ADD_START_REMOVE,
    ADD_START_PROMOTE_REMOVE, /* the new member begins as a learner */
    REPLACEMENTS
};

/* Replaces a member by a new one. Returns the last step; SIZE_MAX: no machine is free. */
static size_t draw_replacement(struct nemesis *nemesis, size_t member)
{
    struct rng *rng = &nemesis->rng;
    int64_t pause_ns = nemesis_paced(nemesis, rng_range(rng, 0, 2000) * MS_NS);
    enum replacement order = (enum replacement)rng_below(rng, REPLACEMENTS);
    size_t fresh = joiner_machine(nemesis);
    size_t last = SIZE_MAX;
    if (nemesis->drills != NULL && nemesis->journal->newest.voter_count == 1) {
        order = ADD_START_PROMOTE_REMOVE; /* no later drill could run without a voter */
    }
    if (order == REMOVE_ADD_AGAIN) {
        last = draw_command(nemesis, "remove", member, SIZE_MAX, 0);
        last = joiner_add(nemesis, member, false, last, pause_ns);
        return joiner_start(nemesis, member, last, pause_ns, DIR_EMPTY);
    }
    if (fresh == SIZE_MAX) {
        return SIZE_MAX;
    }
    if (order == REMOVE_ADD_START) {
        last = draw_command(nemesis, "remove", member, SIZE_MAX, 0);
    }
    last = joiner_add(nemesis, fresh, order == ADD_START_PROMOTE_REMOVE, last,
                      last != SIZE_MAX ? pause_ns : 0);
    if (order == ADD_REMOVE_START) {
        last = draw_command(nemesis, "remove", member, last, pause_ns);
    }
    last = joiner_start(nemesis, fresh, last, rng_range(rng, 0, 1000) * MS_NS, DIR_OWN);
    if (order == ADD_START_PROMOTE_REMOVE) {
        last = draw_command(nemesis, "promote", fresh, last, 500 * MS_NS + pause_ns);
    }
    return order >= ADD_START_REMOVE ? draw_command(nemesis, "remove", member, last, pause_ns)
                                     : last;
}

size_t change_draw_command(struct nemesis *nemesis, const char *verb, size_t member)
{
    return draw_command(nemesis, verb, member, SIZE_MAX, 0);
}

bool nemesis_cluster_is_complete(const struct nemesis *nemesis)
{
    const struct journal *journal = nemesis->journal;
    uint64_t voters = members_of(nemesis, true, false);
    return journal->newest.voter_count >= 3 && voters == journal_running(journal) &&
           !nemesis_is_pending(nemesis, nemesis->change) &&
           !nemesis_is_pending(nemesis, nemesis->recovery);
}

/* Draws one change. Returns its last step; SIZE_MAX: the change is not possible now. */
static size_t draw(struct nemesis *nemesis, enum nemesis_change change)
{
    const struct oracle_config *newest = &nemesis->journal->newest;
    uint64_t learners = members_of(nemesis, false, true);
    uint64_t others = members_of(nemesis, true, false);
    uint64_t victims = removable(nemesis);
    size_t leader = journal_leader(nemesis->journal);
    bool full = newest->voter_count >= VOTERS_MAX;
    uint64_t updatable = others | (nemesis_avoids(nemesis, AVOID_LEARNER_UPDATE) ? 0 : learners);
    switch (change) {
    case DRAW_ADD:
    case DRAW_ADD_LEARNER:
    case DRAW_NEVER_START:
    case DRAW_LATE_START:
    case DRAW_STALE_START:
    case DRAW_FOREIGN_START: return full ? SIZE_MAX : joiner_draw(nemesis, change, SIZE_MAX);
    case DRAW_ADD_AGAIN: return full ? SIZE_MAX : joiner_again(nemesis);
    case DRAW_EMPTY_START:
    case DRAW_OLD_START: return restart_without_data(nemesis, change == DRAW_OLD_START);
    case DRAW_PROMOTE:
        learners |= rng_chance(&nemesis->rng, MISTAKE_PPM) ? others : 0;
        learners |= mistaken(nemesis);
        return learners == 0 ? SIZE_MAX
                             : draw_command(nemesis, "promote", nemesis_target(nemesis, learners),
                                            SIZE_MAX, 0);
    case DRAW_RACE: return learners == 0 ? SIZE_MAX : draw_race(nemesis, learners);
    case DRAW_OTHER_URL: {
        others = updatable & ~nemesis->move.members;
        if (!journal_can(nemesis->journal, HAS_EXTENSIONS)) {
            journal_not_done(
                nemesis->journal, NOT_DONE_NOT_DRAWN, 0,
                "other-url: this platform does not support this random membership change");
            return SIZE_MAX;
        }
        if (others == 0 || !can_change_urls(nemesis)) {
            return SIZE_MAX;
        }
        /* Compilers evaluate arguments in different orders, so only one of them may draw. */
        bool more = rng_chance(&nemesis->rng, 666667);
        return draw_update(nemesis, nemesis_target(nemesis, others), more);
    }
    case DRAW_MOVE: return move_draw(nemesis, updatable, can_change_urls(nemesis));
    case DRAW_UPDATE:
        others = (updatable | mistaken(nemesis)) & ~nemesis->move.members;
        return others == 0 ? SIZE_MAX
                           : draw_update(nemesis, nemesis_target(nemesis, others), false);
    case DRAW_REMOVE_LEADER:
    case DRAW_REMOVE_CUT:
        victims &= leader != SIZE_MAX ? bit(leader) : 0;
        if (victims == 0) {
            return SIZE_MAX;
        }
        return change == DRAW_REMOVE_CUT ? draw_cut_leader(nemesis, leader)
                                         : draw_command(nemesis, "remove", leader, SIZE_MAX, 0);
    case DRAW_REMOVE:
        victims |= mistaken(nemesis);
        return victims == 0
                   ? SIZE_MAX
                   : draw_command(nemesis, "remove", nemesis_target(nemesis, victims), SIZE_MAX, 0);
    case DRAW_REMOVE_UNHEARD:
        return victims == 0 ? SIZE_MAX : draw_unheard(nemesis, nemesis_target(nemesis, victims));
    case DRAW_REPLACE:
        return others == 0 ? SIZE_MAX : draw_replacement(nemesis, nemesis_target(nemesis, others));
    case DRAW_TRANSFER:
        others = rng_chance(&nemesis->rng, MISTAKE_PPM) && learners != 0 ? learners : others;
        return others == 0 ? SIZE_MAX
                           : draw_command(nemesis, "move-leader", nemesis_target(nemesis, others),
                                          SIZE_MAX, 0);
    case DRAW_REBUILD: return rebuild_draw(nemesis, others);
    }
    UNREACHABLE();
}

/* Draws one of the changes that are possible now. Returns its last step; SIZE_MAX: there is none. A
 * member whose data is lost is replaced first. */
static size_t draw_any(struct nemesis *nemesis)
{
    uint32_t left = nemesis->scenario->nemesis[NEMESIS_MEMBERSHIP].variants;
    uint64_t lost = wiped(nemesis);
    size_t last = lost != 0 ? draw_replacement(nemesis, nemesis_pick(nemesis, lost)) : SIZE_MAX;
    while (last == SIZE_MAX && left != 0) {
        size_t change = nemesis_pick(nemesis, left);
        left &= ~(UINT32_C(1) << change);
        last = draw(nemesis, (enum nemesis_change)change);
    }
    nemesis->change = last != SIZE_MAX ? last : nemesis->change;
    return last;
}

void change_try_on_learner(struct nemesis *nemesis, size_t learner)
{
    uint32_t variants = nemesis->rounds.all[NEMESIS_MEMBERSHIP].variants;
    if ((variants & bit(DRAW_TRANSFER)) != 0) {
        draw_command(nemesis, "move-leader", learner, SIZE_MAX, 0);
    }
    if ((variants & bit(DRAW_PROMOTE)) != 0) {
        draw_command(nemesis, "promote", learner, SIZE_MAX, MS_NS);
    }
}

bool change_remove_learner(struct nemesis *nemesis)
{
    uint32_t variants = nemesis->scenario->nemesis[NEMESIS_MEMBERSHIP].variants;
    uint64_t learners = members_of(nemesis, false, true) & removable(nemesis);
    if ((variants & bit(DRAW_REMOVE)) == 0 || learners == 0) {
        return false;
    }
    draw_command(nemesis, "remove", nemesis_pick(nemesis, learners), SIZE_MAX, 0);
    return true;
}

void change_draw(struct nemesis *nemesis)
{
    size_t first = nemesis->scenario->step_count;
    size_t before = nemesis->change;
    bool busy = before != SIZE_MAX && nemesis->journal->steps[before].phase == STEP_WAITING;
    /* Usually a change waits until the one before it has ended. Sometimes both overlap, or two are
     * requested at once, as with two operators. */
    if (busy && !rng_chance(&nemesis->rng, 250000)) {
        return;
    }
    if (draw_any(nemesis) != SIZE_MAX && wiped(nemesis) == 0 && nemesis->drills == NULL &&
        rng_chance(&nemesis->rng, AT_ONCE_PPM)) {
        draw_any(nemesis);
    }
    for (size_t i = first; i < nemesis->scenario->step_count && !busy; i++) {
        nemesis->journal->steps[i].follows = before;
    }
}

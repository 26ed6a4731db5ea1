/* Members that move to another address, each at most once. One with a name in DNS keeps its peer
 * URL; another one gets a new one by `member update`, before or after its restart. */
#include "impl.h"

#include "base/duration.h"
#include "base/text.h"

static const char *new_address(const struct nemesis *nemesis, size_t member)
{
    return text_printf(nemesis->journal->mem, MOVED_PREFIX "%zu", member + 1);
}

static size_t draw_stop(struct nemesis *nemesis, size_t member, size_t after)
{
    size_t stop;
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_STOP, &stop);
    nemesis_name(nemesis, &step->action.who, member);
    nemesis_after(nemesis, stop, after, 0);
    return stop;
}

static size_t draw_start(struct nemesis *nemesis, size_t member, size_t after)
{
    size_t start;
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_START, &start);
    nemesis_name(nemesis, &step->action.who, member);
    step->action.address = new_address(nemesis, member);
    nemesis_after(nemesis, start, after,
                  nemesis_paced(nemesis, rng_range(&nemesis->rng, 0, 1500) * MS_NS));
    return start;
}

static size_t draw_restart(struct nemesis *nemesis, size_t member, size_t after)
{
    return draw_start(nemesis, member, draw_stop(nemesis, member, after));
}

static size_t draw_record(struct nemesis *nemesis, size_t member, size_t after)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_DNS, &index);
    struct dns_record *record = mem_zalloc(nemesis->mem, 1, sizeof(*record));
    record->name = nemesis->scenario->members[member].dns_name;
    record->address = new_address(nemesis, member);
    step->action.dns = (struct dns_list){record, 1};
    nemesis_after(nemesis, index, after, 0);
    return index;
}

static size_t draw_url(struct nemesis *nemesis, size_t member, size_t after)
{
    const struct member_spec *spec = &nemesis->scenario->members[member];
    const char *urls = text_printf(nemesis->journal->mem, "--peer-urls=%s://%s:%d",
                                   scenario_scheme(nemesis->scenario, TLS_MEMBERS),
                                   new_address(nemesis, member), (int)spec->peer_port);
    const char *const words[] = {"member", "update", urls, ""};
    struct step *step =
        nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_CTL, &nemesis->move.update);
    change_command(
        nemesis, &step->action.ctl,
        text_printf(nemesis->journal->mem, "member update %s ${%s.id}", urls, spec->name), words, 4,
        PART_ID, member);
    nemesis_after(nemesis, nemesis->move.update, after, 0);
    return nemesis->move.update;
}

/* True if every member will know the newest configuration after a restart. Two members that have
 * moved find each other only if one knows where the other is. */
static bool all_know_the_urls(const struct nemesis *nemesis)
{
    const struct oracle_config *newest = &nemesis->journal->newest;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        const struct member *m = &nemesis->timeline->members[i];
        if (config_has(newest, m->view->id) && m->commit_durable < newest->index) {
            return false;
        }
    }
    return true;
}

/* Repeats the part of the last move that has failed. Returns its step; SIZE_MAX: none has. */
static size_t draw_repetition(struct nemesis *nemesis)
{
    const struct member *m = &nemesis->timeline->members[nemesis->move.member];
    if (nemesis->move.members == 0 || !config_has(&nemesis->journal->newest, m->view->id)) {
        return SIZE_MAX;
    }
    if (!nemesis_has_succeeded(nemesis, nemesis->move.update)) {
        return draw_url(nemesis, m->index, SIZE_MAX);
    }
    return m->address == NULL ? draw_restart(nemesis, m->index, SIZE_MAX) : SIZE_MAX;
}

static size_t draw_with_url(struct nemesis *nemesis, uint64_t candidates)
{
    size_t last = draw_repetition(nemesis);
    if (last != SIZE_MAX || candidates == 0 ||
        (nemesis->move.members != 0 && !all_know_the_urls(nemesis))) {
        return last;
    }
    size_t member = nemesis->move.member = nemesis_pick(nemesis, candidates);
    nemesis->move.members |= bit(member);
    if (nemesis->journal->newest.voter_count > 1 && rng_chance(&nemesis->rng, 300000)) {
        return draw_url(nemesis, member, draw_restart(nemesis, member, SIZE_MAX));
    }
    return draw_restart(nemesis, member, draw_url(nemesis, member, SIZE_MAX));
}

size_t move_draw(struct nemesis *nemesis, uint64_t members, bool by_url)
{
    uint64_t named = 0;
    uint64_t serving = 0;
    if (nemesis->move.members != 0 && nemesis_is_pending(nemesis, nemesis->move.last)) {
        return SIZE_MAX;
    }
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        named |= nemesis->scenario->members[i].dns_name != NULL ? bit(i) : 0;
        serving |= nemesis->journal->members[i].published ? bit(i) : 0;
    }
    uint64_t candidates = members & serving & ~nemesis->move.members;
    size_t last = SIZE_MAX;
    if ((named & candidates) != 0) {
        size_t member = nemesis_pick(nemesis, named & candidates);
        nemesis->move.members |= bit(member);
        last = draw_record(nemesis, member, draw_restart(nemesis, member, SIZE_MAX));
    } else if (named == 0 && by_url) {
        last = draw_with_url(nemesis, candidates);
    }
    nemesis->move.last = last != SIZE_MAX ? last : nemesis->move.last;
    return last;
}

bool move_slowly(struct nemesis *nemesis, size_t member, int64_t away_ns)
{
    const struct member_view *view = &nemesis->journal->members[member];
    bool is_avoided = nemesis_avoids(nemesis, AVOID_LEARNER_UPDATE) &&
                      !config_votes(&nemesis->journal->newest, view->id);
    if (nemesis->move.members != 0 || nemesis->scenario->members[member].dns_name != NULL ||
        !view->published || is_avoided) {
        return false;
    }
    size_t stop = draw_stop(nemesis, member, SIZE_MAX);
    size_t update = draw_url(nemesis, member, stop);
    nemesis_after(nemesis, update, stop, away_ns);
    nemesis->move.member = member;
    nemesis->move.members = bit(member);
    nemesis->move.last = update;
    return true;
}

void move_continue(struct nemesis *nemesis)
{
    if (nemesis->move.members == 0 || nemesis_is_pending(nemesis, nemesis->move.last) ||
        nemesis->scenario->members[nemesis->move.member].dns_name != NULL) {
        return;
    }
    size_t last = draw_repetition(nemesis);
    nemesis->move.last = last != SIZE_MAX ? last : nemesis->move.last;
}

bool trait_moves(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    struct nemesis_spec *spec = &s->nemesis[NEMESIS_MEMBERSHIP];
    const struct nemesis_spec *given = &nemesis->journal->given->nemesis[NEMESIS_MEMBERSHIP];
    (void)rng;
    if (!s->focused || nemesis_has_rounds(nemesis) || given->mean_ns == 0 ||
        (given->variants & 1U << DRAW_MOVE) == 0 || s->listed_count < 2 ||
        !journal_can(nemesis->journal, CAN_MOVE_MEMBERS)) {
        return false;
    }
    spec->mean_ns = spec->mean_ns != 0 ? spec->mean_ns : s->until_ns / 6;
    spec->variants = 1U << DRAW_MOVE | (spec->variants & 1U << DRAW_TRANSFER);
    s->nemesis[NEMESIS_RECOVERY].mean_ns = 0;
    nemesis->learners = 0;
    return true;
}

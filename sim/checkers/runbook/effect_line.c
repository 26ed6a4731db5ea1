/* Begins with an empty effect, and names one change after the other until none is left. So the
 * check that a pasted line has to pass has already accepted it. */
#include "runbook_check/effect_line.h"

#include "base/text.h"
#include "effect.h"

/* Returns what the runbook has done beside the changes that need a name. */
static struct text_list first_texts(const struct journal *journal)
{
    const struct cluster_states *states = journal->runbook->states;
    struct mem *mem = journal->mem;
    struct text_list texts = {0};
    if (states->before.members == 0 && states->after.members != 0) {
        const int voters = __builtin_popcountll(state_voters(&states->after));
        text_list_add(&texts, text_printf(mem, "voters=%d", voters), mem);
    }
    /* The repair of a damaged member is no change, but it is the runbook's purpose. */
    const uint64_t rebuilt =
        members_added_again(journal, &states->after) & state_voters(&states->after);
    if (rebuilt != 0) {
        text_list_add(&texts, text_for_members(journal, "remove", rebuilt), mem);
        text_list_add(&texts, text_for_members(journal, "add", rebuilt), mem);
    }
    const struct state_gap *gap =
        state_find_gap(&states->after, TOPIC_SETTINGS, STATE_AUTH, STATE_CLUSTER);
    if (gap != NULL && states->before.members != 0) {
        text_list_add(&texts, "auth=any", mem);
    }
    const char *place = backup_place_left(journal);
    if (place != NULL) {
        text_list_add(&texts, text_printf(mem, "backup=%s", place), mem);
    }
    return texts;
}

static const char *obstacle_of(const struct comparison *c, const struct finding *f)
{
    const uint64_t missed = f->is_unnamed ? additions_miss(c, f) : 0;
    if (missed == 0 || (missed & f->members) != 0 || f->additions.count == 0) {
        return f->what;
    }
    return text_printf(c->journal->mem, "%s, but not on %s", f->what, names_of(c->journal, missed));
}

static struct comparison compare(const struct journal *journal, const struct runbook_effect *effect,
                                 const struct cluster_state *state,
                                 const struct difference *difference)
{
    struct comparison c = effect_compare_named(journal, effect, state);
    effect_compare_unnamed(&c, difference);
    return c;
}

/* Adds the texts for the state after the runbook. Returns the obstacle, or NULL. */
static const char *name_changes(const struct journal *journal, struct text_list *texts)
{
    const struct cluster_states *states = journal->runbook->states;
    const struct difference difference = difference_of(journal, &states->before, &states->after);
    for (;;) {
        struct runbook_effect effect;
        size_t at = 0;
        const char *mistake = runbook_effect_parse(*texts, journal->s, journal->mem, &effect, &at);
        if (mistake != NULL) {
            return mistake; /* there are too many changes */
        }
        const struct comparison c = compare(journal, &effect, &states->after, &difference);
        if (c.findings.count == 0) {
            return c.gaps.count > 0 ? c.gaps.items[0].why : NULL;
        }
        const struct finding *f = &c.findings.items[0];
        if (!f->is_unnamed || additions_miss(&c, f) != 0) {
            return obstacle_of(&c, f);
        }
        ARRAY_EACH (text, f->additions) {
            text_list_add(texts, *text, journal->mem);
        }
    }
}

/* Returns NULL if the effect also holds after the reboots. */
static const char *obstacle_after_reboots(const struct journal *journal, struct text_list texts)
{
    const struct cluster_states *states = journal->runbook->states;
    if (!states->rebooted.is_taken) {
        return journal->runbook->commands.count > 0 ? "not all members were rebooted" : NULL;
    }
    const struct runbook_effect effect = effect_of_texts(journal, texts);
    if (members_not_rebooted(journal, &effect) != 0) {
        return "not all members were rebooted";
    }
    const struct difference difference = difference_of(journal, &states->before, &states->rebooted);
    const struct comparison c = compare(journal, &effect, &states->rebooted, &difference);
    if (c.findings.count > 0) {
        return text_printf(journal->mem, "only after a reboot, %s", c.findings.items[0].what);
    }
    return c.gaps.count > 0 ? text_printf(journal->mem, "after a reboot, %s", c.gaps.items[0].why)
                            : NULL;
}

struct effect_line effect_line_of(const struct journal *journal)
{
    const struct cluster_states *states = journal->runbook->states;
    if (!states->before.is_taken || !states->after.is_taken) {
        return (struct effect_line){.obstacle = "the state of the cluster was not read"};
    }
    struct text_list texts = first_texts(journal);
    const char *obstacle = name_changes(journal, &texts);
    if (texts.count == 0) {
        text_list_add(&texts, EFFECT_NO_CHANGE, journal->mem);
    }
    obstacle = obstacle != NULL ? obstacle : obstacle_after_reboots(journal, texts);
    if (obstacle != NULL) {
        return (struct effect_line){.obstacle = obstacle};
    }
    struct buf yaml = {.mem = journal->mem};
    buf_add_str(&yaml, "effect: ");
    runbook_effect_write(texts, &yaml);
    return (struct effect_line){effect_options(journal->mem, texts), buf_cstr(&yaml), NULL};
}

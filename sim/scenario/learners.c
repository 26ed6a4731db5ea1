/* Which members are learners for the whole run. Clients leave them out, because they refuse writes.
 */
#include "parser.h"

static bool has_command(const struct scenario *s, const char *word, const char *without)
{
    for (size_t i = 0; i < s->step_count; i++) {
        const char *command = s->steps[i].action.ctl.text;
        if (command != NULL && strstr(command, word) != NULL &&
            (without == NULL || strstr(command, without) == NULL)) {
            return true;
        }
    }
    return false;
}

static bool forces(const struct flag_list *flags)
{
    for (size_t i = 0; i < flags->count; i++) {
        if (strcmp(flags->items[i].name, "force-new-cluster") == 0) {
            return true;
        }
    }
    return false;
}

static bool has_word(const struct ctl_action *ctl, const char *word)
{
    for (size_t i = 0; i < ctl->word_count; i++) {
        const struct word_part *part = &ctl->words[i].parts[0];
        if (part->kind == PART_TEXT && strcmp(part->text, word) == 0) {
            return true;
        }
    }
    return false;
}

bool scenario_stays_learner(const struct scenario *s, size_t member)
{
    const struct member_spec *m = &s->members[member];
    bool learner = m->learner;
    if (m->listed || s->nemesis[NEMESIS_MEMBERSHIP].mean_ns != 0) {
        return false;
    }
    if (s->from.given) {
        /* Its steps may have been drawn, and then the clients could not know them. */
        return m->stayed_learner || (learner && !has_command(s, "member", "list"));
    }
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        bool adds = has_word(&a->ctl, "add") && has_word(&a->ctl, m->name);
        bool as_learner = has_word(&a->ctl, "--learner") || has_word(&a->ctl, "--learner=true");
        if ((adds && !as_learner) || forces(&a->flags)) {
            return false;
        }
        learner = learner || adds;
    }
    return learner && !has_command(s, "promote", NULL) && !has_command(s, "restore", NULL);
}

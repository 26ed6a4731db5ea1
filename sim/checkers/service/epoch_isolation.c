/* Checks that the members of a forced or restored cluster have no leader in common with those of
 * another one. Their logs differ at equal indexes, and Raft cannot notice that. */
#include "base/text.h"
#include "impl.h"

/* True if a member of this epoch runs under the ID. A restored cluster may have the old IDs. */
static bool runs_in(const struct journal *journal, size_t epoch, member_id_t id)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        if (m->running && m->epoch == epoch && m->id == id) {
            return true;
        }
    }
    return false;
}

/* Returns false if the rule is broken. */
static bool check_pair(struct journal *journal, const struct member_view *follower,
                       const struct member_view *leader)
{
    const struct epoch *epochs = journal->epochs.items;
    if (follower == leader || !follower->running || !leader->running ||
        leader->role != OBS_LEADER || follower->leader != leader->id ||
        follower->term != leader->term ||
        !(epochs[follower->epoch].polled || epochs[leader->epoch].polled)) {
        return true;
    }
    if (runs_in(journal, follower->epoch, leader->id)) {
        rule_held(journal, RULE_EPOCHS_APART);
        return true;
    }
    /* An earlier cluster with a leader still serves, so it may need no recovery at all. */
    const bool is_earlier = leader->epoch < follower->epoch;
    const char *details = text_printf(
        journal->mem, "%s follows %s, which belongs to %s cluster epoch\n%s", follower->spec->name,
        leader->spec->name, is_earlier ? "an earlier" : "a later",
        is_earlier ? "that cluster still has a leader; a restore or force-new-cluster begins "
                     "another one, and repairs no member of it"
                   : "stop all old members before you force a cluster, and restore with a new "
                     "--initial-cluster-token");
    rule_broken(
        journal, RULE_EPOCHS_APART,
        (struct breach){.details = details, .members = bit(follower->index) | bit(leader->index)});
    return false;
}

void check_epochs_apart(struct journal *journal, const struct member_view *m)
{
    bool holds = journal->epochs.count > 1 && journal->tally.rules[RULE_EPOCHS_APART].broken == 0;
    for (size_t i = 0; i < journal->member_count && holds; i++) {
        holds = check_pair(journal, m, &journal->members[i]) &&
                check_pair(journal, &journal->members[i], m);
    }
}

/* Whether a start that the nemesis has drawn is still possible when its step fires. */
#include "impl.h"

/* True if the cluster can do without the data on this machine: that of an earlier member if no
 * other member may still count on it, that of a present one within the disk budget. */
static bool can_lose_data(struct timeline *t, const struct member *m)
{
    if (member_is_new(m)) {
        return m->data_id == 0 || !cluster_counts_on(&t->cluster, m->data_id);
    }
    /* Without its data, the only initial member would create the cluster again. */
    bool alone = m->spec->listed && t->s->listed_count == 1;
    return m->view->wiped || (!alone && cluster_can_wipe(&t->cluster, m->index));
}

bool drawn_start_prepare(struct timeline *t, size_t index)
{
    struct action *a = &t->s->steps[index].action;
    const struct member *m = &t->members[a->who.items[0].member];
    bool joins = !m->spec->listed && !m->view->ever_booted;
    if (m->view->running || (joins && !m->view->added) ||
        (joins && cluster_list_is_false(&t->cluster))) {
        return false;
    }
    if (a->dir != DIR_OWN && !can_lose_data(t, m)) {
        a->dir = DIR_OWN; /* the member keeps its data */
    }
    return true;
}

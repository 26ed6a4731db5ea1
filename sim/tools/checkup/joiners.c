/* Steps for a member that was added, but has never joined. A cluster of one loses its quorum that
 * way, and the new member founds a second cluster if it starts with settings of its own. */
#include "base/text.h"
#include "state_impl.h"

/* etcd compares only the URLs with its member list, so its ID will do as the name of a peer. */
static const char *initial_cluster_for(const struct profile *p, const struct profile_member *joiner)
{
    struct buf list = {.mem = p->mem};
    for (size_t i = 0; i < p->total && p->members[i].role <= MEMBERSHIP_LEARNER; i++) {
        const struct profile_member *m = &p->members[i];
        const char *name = m->name;
        if (m->peer_urls == NULL) {
            return NULL;
        }
        if (m->lacks_name) {
            name = m == joiner ? "NAME" : text_printf(p->mem, "%llx", (unsigned long long)m->id);
        }
        for (struct slice urls = slice_str(m->peer_urls); urls.len > 0;) {
            buf_printf(&list, "%s%s=", list.len > 0 ? "," : "", name);
            buf_add_slice(&list, slice_cut(&urls, ','));
        }
    }
    return p->roster == ROSTER_CERTAIN ? buf_cstr(&list) : NULL;
}

static void advise_joiner_settings(struct advice *a, const struct profile_member *m)
{
    const char *list = initial_cluster_for(a->profile, m);
    advise_never_bootstrap(a, m);
    if (list != NULL) {
        advise(a, "On %s, set %s.%s", m->name, advice_setting(a, m, "initial-cluster", list),
               m->lacks_name ? " NAME is the name in its own settings." : "");
    } else {
        advise(a,
               "On %s, set initial-cluster to the names and peer URLs of all members, itself "
               "included, as `member add` printed them.",
               m->name);
    }
}

/* Returns the highest revision that a joiner can have without a write that the cluster lacks; 0:
 * the files do not show it. */
static uint64_t expendable_revision(const struct profile *p, const struct profile_member *m)
{
    bool has_own_cluster = m->health == HEALTH_FOREIGN || m->log.fatal == SIGN_CLUSTER_MISMATCH;
    if (has_own_cluster || (!p->listed && m->log.fatal != SIGN_REMOVED)) {
        return 1;
    }
    return highest_revision(p, ((1U << p->count) - 1) & ~(1U << (m - p->members)));
}

void advise_first_join(struct advice *a, const struct profile_member *m)
{
    advise_stop(a, m, m->never_joined ? advice_old_data(a, m) : NULL);
    advise_joiner_settings(a, m);
    /* Without a list that calls it unstarted, it may also be a member that has its data. */
    if (!m->never_joined) {
        advise_checked_start(a, m, "The commands show which data it has.");
        advise_data_directory(a, m, false);
        advise_revision_function(a);
        advise_held_revision(a, m);
        advise_command(a, "echo \"revision $held\"");
        advise_checked_start_end(a, m);
        return;
    }
    unsigned long long most = expendable_revision(a->profile, m);
    advise(a,
           "On %s, move any old data aside, because etcd would run on that instead of joining. It "
           "stays in member.old-%s.",
           m->name, advice_tag(a));
    advise_data_directory(a, m, true);
    advise_block(a, "[ ! -e \"$d/member.old-%s\" ]", advice_tag(a));
    advise_revision_function(a);
    advise_held_revision(a, m);
    if (most > 0) {
        advise_guard(a, text_printf(a->profile->mem, "[ \"$held\" -le %llu ]", most),
                     "it holds revision $held, which the cluster may lack.");
    }
    advise_moving_aside(a, m, true);
    advise_block_ok(a);
    advise_start(a, m, advice_old_data(a, m));
}

void advise_possible_stall(struct advice *a)
{
    advise(a,
           "If the cluster had one member and you have added a second, it has no quorum until that "
           "one runs. Start it at the added peer URL with an empty data directory, %s, and an "
           "initial-cluster with both members, as `member add` printed. With other settings it "
           "founds a second cluster.",
           advice_setting(a, NULL, "initial-cluster-state", "existing"));
}

const struct profile_member *stalled_founder(const struct profile *p)
{
    const struct profile_member *founder = NULL;
    size_t joined = 0;
    for (size_t i = 0; i < p->count; i++) {
        founder = p->members[i].never_joined ? founder : &p->members[i];
        joined += !p->members[i].never_joined;
    }
    return p->count > 1 && joined == 1 && !cause_needs_replacement(founder) ? founder : NULL;
}

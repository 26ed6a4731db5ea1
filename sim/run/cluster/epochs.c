/* The cluster epochs of a run, and which of them is the current one. All checks apply within one
 * epoch. epoch_assignment.c decides to which one a member belongs. */
#include "base/text.h"
#include "impl.h"
#include "journal/backups.h"

static bool survives(void *disk, const char *path, uint64_t offset, uint64_t len)
{
    return machine_disk_keeps(disk, path, offset, len);
}

static void places_make(struct cluster *cluster, struct epoch *epoch)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct member *m = &cluster->members[i];
        if (m->host != NULL) {
            epoch->places[i] =
                invariants_place_new(epoch->check, i, m->spec->name, survives, m->host);
        }
    }
}

void epochs_init(struct cluster *cluster)
{
    struct epoch *first = PUSH(cluster, cluster->journal->epochs);
    first->member = SIZE_MAX;
    first->check = invariants_new();
    places_make(cluster, first);
}

void epochs_fini(struct cluster *cluster)
{
    for (size_t i = cluster->journal->epochs.count; i > 0; i--) {
        invariants_free(cluster->journal->epochs.items[i - 1].check);
    }
    cluster->journal->epochs.count = 0;
}

static void make_current(struct cluster *cluster, size_t index)
{
    struct journal *journal = cluster->journal;
    journal->epoch = index;
    journal->epoch_since_ns = cluster_now(cluster);
    journal->newest = epoch_at(cluster, index)->newest;
    journal->commit_max = epoch_at(cluster, index)->commit_max;
    cluster->changed = true;
}

/* True if the epoch has had a leader, and a quorum of its voters runs. */
static bool is_alive(const struct cluster *cluster, size_t index)
{
    const struct epoch *epoch = epoch_at(cluster, index);
    size_t running = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        running += m->view->running && !m->booting && m->view->epoch == index &&
                   config_votes(&epoch->newest, m->view->id);
    }
    return epoch->led && running >= oracle_quorum(epoch->newest.voter_count);
}

/* Adds a row that says why the numbers of the table change. */
static void tell_change(struct cluster *cluster, size_t before)
{
    struct journal *journal = cluster->journal;
    size_t member = epoch_at(cluster, journal->epoch)->member;
    const char *text = member == SIZE_MAX
                           ? "the first cluster is the current one again"
                           : text_printf(journal->mem, "the cluster of %s is now the current one",
                                         journal->members[member].spec->name);
    journal_add_row(journal, ROW_PLAIN, "cluster", text)->detail =
        is_alive(cluster, before) ? "The timeline's columns and `leader` now refer to it. The "
                                    "other cluster still has a quorum."
                                  : "The timeline's columns and `leader` now refer to it. The "
                                    "other cluster has no working quorum.";
}

/* Of the epochs that are alive, the newest forced or restored one is current, because an operator
 * has chosen it, unless a runbook has restored it on spares; otherwise the oldest. While none is
 * alive, nothing changes. */
void epochs_choose(struct cluster *cluster)
{
    size_t count = cluster->journal->epochs.count;
    size_t best = SIZE_MAX;
    for (size_t i = 0; i < count && count > 1; i++) {
        if (is_alive(cluster, i) &&
            (best == SIZE_MAX ||
             (epoch_at(cluster, i)->id != 0 && !epoch_is_beside(cluster->journal, i, best)))) {
            best = i;
        }
    }
    if (best != SIZE_MAX && best != cluster->journal->epoch) {
        size_t before = cluster->journal->epoch;
        make_current(cluster, best);
        tell_change(cluster, before);
    }
}

size_t epoch_begin(struct member *m, struct epoch epoch)
{
    struct cluster *cluster = m->cluster;
    size_t index = cluster->journal->epochs.count;
    epoch.member = m->index;
    epoch.forced = m->view->forced;
    epoch.time_ns = cluster_now(cluster);
    places_make(cluster, &epoch);
    *PUSH(cluster, cluster->journal->epochs) = epoch;
    if (epoch.origin == EPOCH_RECOVERED && !is_alive(cluster, cluster->journal->epoch)) {
        make_current(cluster, index);
    }
    return index;
}

void epoch_enter(struct member *m, member_id_t id, uint32_t log, size_t epoch)
{
    struct cluster *cluster = m->cluster;
    m->view->epoch = epoch;
    m->epoch_id = id;
    if (cluster->journal->epochs.count > 1 && !m->view->published) {
        m->fetch_target = epoch_at(cluster, epoch)->commit_max;
        m->view->fetching = m->view->applied < m->fetch_target;
    }
    *PUSH(cluster, cluster->journal->epoch_moves) =
        (struct epoch_move){id, m->index, m->started_ns, epoch, log};
    cluster->changed = true;
}

static void note_published(const struct member *m, struct epoch *epoch)
{
    epoch->served_ns = epoch->served ? epoch->served_ns : cluster_now(m->cluster);
    epoch->served = true;
    epoch->published |= bit(m->index);
    epoch->complete =
        epoch->complete || (size_t)__builtin_popcountll(epoch->published) >=
                               epoch->newest.voter_count + epoch->newest.learner_count;
}

static void note_revision(const struct member *m, struct epoch *epoch)
{
    if (m->view->revision <= epoch->revision) {
        return;
    }
    epoch->revision = m->view->revision;
    const struct scenario *s = m->cluster->journal->s; /* `quorate plan` has none */
    if (s != NULL && s->app_count > 0) {
        *PUSH(m->cluster, epoch->rises) =
            (struct revision_seen){epoch->revision, cluster_now(m->cluster)};
    }
}

void epoch_observed(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    struct epoch *epoch = epoch_at(cluster, m->view->epoch);
    switch (e->kind) {
    case OBS_COMMIT:
        epoch->commit_max =
            e->commit.index > epoch->commit_max ? e->commit.index : epoch->commit_max;
        break;
    case OBS_APPLY:
    case OBS_SNAPSHOT:
        note_revision(m, epoch);
        recovery_observed(m, epoch);
        return;
    case OBS_CONFIG:
        if (m->view->config.index >= epoch->newest.index) {
            epoch->newest = m->view->config;
        }
        break;
    case OBS_ROLE: epoch->led = epoch->led || e->role.leader != 0; break;
    case OBS_PUBLISHED: note_published(m, epoch); return;
    default: return;
    }
    if (m->view->epoch == cluster->journal->epoch) {
        cluster->journal->commit_max = epoch->commit_max;
        if (e->kind == OBS_CONFIG) {
            cluster->journal->newest = epoch->newest;
        }
    }
    if (e->kind != OBS_COMMIT) {
        epochs_choose(cluster);
    }
}

void member_disk_came_from(struct member *m, const struct member *from, int64_t time_ns)
{
    /* A disk that has not been used since it was loaded is still that of its own source. */
    bool unused = from != m && from->started_ns < from->loaded_ns && time_ns >= from->loaded_ns;
    m->source = unused ? from->source : from->index;
    m->source_host = unused && from->source_host != NULL ? from->source_host : from->host;
    m->source_ns = unused ? from->source_ns : time_ns;
}

void member_check_ended(struct member *m)
{
    for (size_t i = 0; i < m->cluster->journal->epochs.count; i++) {
        invariants_ended(m->cluster->journal->epochs.items[i].places[m->index]);
    }
}

void member_check_amnesia(struct member *m)
{
    for (size_t i = 0; i < m->cluster->journal->epochs.count; i++) {
        invariants_amnesia(m->cluster->journal->epochs.items[i].places[m->index]);
    }
}

/* Updates the state of members and cluster from the events that members report. */
#include <string.h>

#include "impl.h"

static void copy_ids(member_id_t *to, size_t *to_count, const member_id_t *from, size_t count)
{
    *to_count = count < MEMBERS_MAX ? count : MEMBERS_MAX;
    if (*to_count > 0) {
        memcpy(to, from, *to_count * sizeof(*to));
    }
}

/* Returns the index of the entry that created a configuration which a member got with a snapshot.
 * That entry is found among the reported configurations with the same members, at or before the
 * snapshot; if there is none, the index of the snapshot is returned. */
static index_t made_at(const struct cluster *cluster, const struct oracle_config *config)
{
    const struct oracle_config *found = NULL;
    if (cluster->newest.index <= config->index && cluster->newest.voter_count > 0) {
        found = &cluster->newest;
    }
    for (size_t i = cluster->configs.count; found == NULL && i-- > 0;) {
        if (cluster->configs.items[i].config.index <= config->index &&
            config_same_members(&cluster->configs.items[i].config, config)) {
            found = &cluster->configs.items[i].config;
        }
    }
    return found != NULL && config_same_members(found, config) ? found->index : config->index;
}

static void observe_config(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    struct oracle_config config = {.index = e->config.index};
    copy_ids(config.voters, &config.voter_count, e->config.voters, e->config.voter_count);
    copy_ids(config.learners, &config.learner_count, e->config.learners, e->config.learner_count);
    if (e->config.restored) {
        config.index = made_at(cluster, &config);
    }
    bool same = config_same_members(&config, &m->config);
    m->config = config;
    if (config.index > m->seen.index) {
        m->seen_before = m->seen;
        m->seen = config;
    }
    if (m->epoch == epoch_newest(cluster) && config.index >= cluster->newest.index) {
        cluster->newest = config;
    }
    cluster->changed = true;
    if (!same) {
        *PUSH(cluster, cluster->configs) =
            (struct config_change){cluster_now(cluster), m->index, config};
    }
}

static void observe_boot(struct member *m, const struct obs_event *e)
{
    m->id = e->member;
    m->data_id = e->member;
    m->joined = m->joined || e->member == m->added_id;
    m->booting = false;
    m->ever_booted = true;
    m->boot_commit = e->boot.commit;
    m->replaying = e->boot.commit > 0;
    m->fetching = m->fetch_target > 0;
    m->term = e->boot.term;
    m->vote_term = e->boot.term;
    m->vote = e->boot.vote;
    m->last = e->boot.last;
    if (e->boot.commit > m->commit_durable) {
        m->commit_durable = e->boot.commit;
    }
    m->cluster->changed = true;
}

/* Records the end of the oldest append that is not durable yet, and the applied index at that
 * moment. Each persist contains the commit index. Once the append is durable, a restarted member
 * therefore knows the entries through that applied index to be committed. */
static void observe_append(struct member *m, const struct obs_event *e)
{
    if (e->append.count == 0) {
        return;
    }
    m->last = e->append.first + e->append.count - 1;
    if (m->append_last == 0) {
        m->append_last = m->last;
        m->append_commit = m->applied;
    }
}

static void observe_truncate(struct member *m, index_t from)
{
    m->last = from - 1;
    if (m->append_last >= from) {
        m->append_last = 0;
    }
}

static void observe_applied(struct member *m, index_t index, uint64_t state_hash,
                            revision_t revision)
{
    m->applied = index;
    m->state_hash = state_hash;
    m->revision = revision;
    if (m->replaying && m->applied >= m->boot_commit) {
        m->replaying = false;
        m->cluster->changed = true;
    }
    if (m->fetching && m->applied >= m->fetch_target) {
        m->fetching = false;
        m->cluster->changed = true;
    }
}

static void observe_snapshot(struct member *m, const struct obs_event *e)
{
    if (e->snapshot.what == OBS_SNAPSHOT_TAKEN) {
        return;
    }
    if (e->snapshot.index > m->commit) {
        m->commit = e->snapshot.index;
    }
    if (e->snapshot.what == OBS_SNAPSHOT_INSTALLED) {
        m->last = e->snapshot.index;
        m->append_last = 0;
    }
    observe_applied(m, e->snapshot.index, e->snapshot.state_hash, e->snapshot.revision);
}

/* Records which bytes of the log are durable, and which entries the member will know as committed
 * after a restart. */
static void observe_persisted(struct member *m, const struct obs_event *e)
{
    struct log_file *newest = &m->logs[0];
    const char *file = e->persisted.file;
    if (m->append_last != 0 && e->persisted.index >= m->append_last) {
        m->commit_durable =
            m->append_commit > m->commit_durable ? m->append_commit : m->commit_durable;
        m->append_last = 0;
    }
    if (file == NULL) {
        return;
    }
    if (newest->file == NULL || strcmp(newest->file, file) != 0) {
        m->logs[1] = *newest;
        newest->file = mem_strdup(m->cluster->mem, file, strlen(file));
        newest->end = 0;
    }
    newest->covered = e->persisted.offset;
    newest->end = e->persisted.offset + e->persisted.length;
}

static const struct check_violation *check(struct member *m, const struct obs_event *e)
{
    const struct engine *engine = m->cluster->platform->engine;
    struct epoch *epoch = &m->cluster->epochs.items[m->epoch];
    const struct check_violation *v = NULL;
    check_event(epoch->places[m->index], engine->now_ns, engine->event, e);
    if (check_violation_count(epoch->check) > epoch->seen) {
        v = check_violation(epoch->check, epoch->seen);
        epoch->seen = check_violation_count(epoch->check);
    }
    return v;
}

const struct check_violation *cluster_observe(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    epoch_route(m, e);
    const struct check_violation *violation =
        cluster->platform->reports_all_events ? check(m, e) : NULL;
    switch (e->kind) {
    case OBS_BOOT: observe_boot(m, e); break;
    case OBS_ROLE:
        m->role = e->role.role;
        m->term = e->role.term;
        m->leader = e->role.leader;
        break;
    case OBS_VOTE:
        m->vote_term = e->vote.term;
        m->vote = e->vote.candidate;
        break;
    case OBS_APPEND: observe_append(m, e); break;
    case OBS_TRUNCATE: observe_truncate(m, e->truncate.index); break;
    case OBS_COMMIT:
        m->commit = e->commit.index;
        if (m->epoch == epoch_newest(cluster) && m->commit > cluster->commit_max) {
            cluster->commit_max = m->commit;
        }
        break;
    case OBS_APPLY:
        observe_applied(m, e->apply.index, e->apply.state_hash, e->apply.revision);
        break;
    case OBS_CONFIG: observe_config(m, e); break;
    case OBS_SNAPSHOT: observe_snapshot(m, e); break;
    case OBS_PERSISTED: observe_persisted(m, e); break;
    case OBS_PUBLISHED:
        m->published = true;
        m->wiped = false;
        if (m->published_at == 0) {
            /* m->applied is the index before the entry by which the member published itself,
             * because the member reports the publication first. */
            m->published_at = m->applied + 1;
        }
        cluster->changed = true;
        break;
    default: break;
    }
    return violation;
}

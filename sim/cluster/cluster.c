#include "cluster/cluster.h"

#include <string.h>

#include "base/assert.h"
#include "impl.h"
#include "listed.h"

static void on_event(struct observer *observer, const struct obs_event *e)
{
    struct member *m = container_of(observer, struct member, observer);
    if (!m->foreign) {
        m->cluster->observed(m->cluster, m, e);
    }
}

static void member_init(struct cluster *cluster, size_t i, const struct member_spec *spec)
{
    struct member *m = &cluster->members[i];
    m->cluster = cluster;
    m->spec = spec;
    m->index = i;
    m->data = "data";
    m->start_ns = NOT_PLANNED_NS;
    m->observer.event = on_event;
    if (spec->listed) {
        const char *token = member_flag(spec, cluster->flags, "initial-cluster-token");
        struct buf url = {.mem = cluster->mem};
        platform_real_url(cluster->platform, spec->peer_url, &url);
        m->id = listed_member_id(buf_cstr(&url), token != NULL ? token : "etcd-cluster");
        buf_fini(&url);
    }
    if (!spec->startable) {
        return;
    }
    m->host = machine_new(cluster->platform, spec->name, spec->host);
    m->node = task_new(m->host, spec->name);
}

void cluster_init(struct cluster *cluster, struct mem *mem, struct platform *platform,
                  const struct member_spec *specs, size_t count, const struct flag_list *flags)
{
    ASSERT(count <= SCENARIO_MEMBERS_MAX);
    memset(cluster, 0, sizeof(*cluster));
    cluster->mem = mem;
    cluster->platform = platform;
    cluster->flags = flags;
    cluster->member_count = count;
    for (size_t i = 0; i < count; i++) {
        member_init(cluster, i, &specs[i]);
    }
    epochs_init(cluster);
}

void cluster_fini(struct cluster *cluster)
{
    epochs_fini(cluster);
}

size_t cluster_find(const struct cluster *cluster, member_id_t id)
{
    for (size_t i = 0; i < cluster->member_count && id != 0; i++) {
        if (cluster->members[i].id == id) {
            return i;
        }
    }
    return SIZE_MAX;
}

size_t cluster_find_ever(const struct cluster *cluster, member_id_t id)
{
    size_t found = cluster_find(cluster, id);
    for (size_t i = 0; i < cluster->epoch_moves.count && found == SIZE_MAX; i++) {
        const struct epoch_move *move = &cluster->epoch_moves.items[i];
        found = move->member == id ? move->index : SIZE_MAX;
    }
    return found;
}

size_t cluster_leader(const struct cluster *cluster)
{
    size_t leader = SIZE_MAX;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        if (m->running && m->role == OBS_LEADER && m->epoch == epoch_newest(cluster) &&
            (leader == SIZE_MAX || m->term > cluster->members[leader].term)) {
            leader = i;
        }
    }
    return leader;
}

uint64_t cluster_running(const struct cluster *cluster)
{
    uint64_t set = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        set |= cluster->members[i].running ? member_bit(i) : 0;
    }
    return set;
}

static bool contains(const member_id_t *ids, size_t count, member_id_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == id) {
            return true;
        }
    }
    return false;
}

bool config_votes(const struct oracle_config *config, member_id_t id)
{
    return contains(config->voters, config->voter_count, id);
}

bool config_has(const struct oracle_config *config, member_id_t id)
{
    return config_votes(config, id) || contains(config->learners, config->learner_count, id);
}

bool member_is_new(const struct member *m)
{
    return m->added_id != 0 && !m->joined;
}

bool member_has_old_data(const struct member *m)
{
    return member_is_new(m) && m->data_id != 0;
}

bool config_same_members(const struct oracle_config *a, const struct oracle_config *b)
{
    return a->voter_count == b->voter_count && a->learner_count == b->learner_count &&
           memcmp(a->voters, b->voters, a->voter_count * sizeof(a->voters[0])) == 0 &&
           memcmp(a->learners, b->learners, a->learner_count * sizeof(a->learners[0])) == 0;
}

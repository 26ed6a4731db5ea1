/* Decides to which cluster epoch the process of a member belongs.
 *
 * IDs do not tell. A forced cluster keeps the cluster ID. A cluster that is founded again with the
 * same flags, or restored again from the same backup, has all IDs of the first one. So a log stays
 * in the epoch in which its directory was last used, and only a new log is placed by its IDs.
 * Members with replaced disks leave their epoch when they are a quorum that lacks committed
 * entries; until then the others have to refuse them, and the rules of the old epoch apply. */
#include <string.h>

#include "base/hash.h"
#include "impl.h"

static struct epoch_move *last_move(const struct member *m)
{
    struct journal *journal = m->cluster->journal;
    size_t last = journal->epoch_moves.count - 1;
    while (journal->epoch_moves.items[last].index != m->index) {
        last--;
    }
    return &journal->epoch_moves.items[last];
}

/* At the boot -----------------------------------------------------------------------------------*/

/* Returns the epoch in which this log was last used; SIZE_MAX: it is new. */
static size_t epoch_of_log(const struct member *m, uint32_t log)
{
    const struct journal *journal = m->cluster->journal;
    for (size_t i = journal->epoch_moves.count; i > 0 && log != 0; i--) {
        const struct epoch_move *move = &journal->epoch_moves.items[i - 1];
        bool own = move->index == m->index && move->time_ns >= m->loaded_ns;
        bool copied = move->index == m->source && move->time_ns <= m->source_ns;
        if (move->log == log && (own || copied)) {
            return move->epoch;
        }
    }
    return SIZE_MAX;
}

/* True if the epoch or an ancestor has this ID. A new member receives the entries of all. */
static bool descends_from(const struct cluster *cluster, size_t index, uint64_t id)
{
    while (index != 0 && epoch_at(cluster, index)->id != id) {
        index = epoch_at(cluster, index)->parent;
    }
    return epoch_at(cluster, index)->id == id;
}

/* Returns the epoch that fits a new log best; SIZE_MAX: none has its IDs. */
static size_t epoch_by_ids(const struct member *m, const struct obs_event *e)
{
    const struct cluster *cluster = m->cluster;
    uint64_t id = m->begun.epoch.epoch;
    bool joins = id == 0 && !e->boot.founds;
    size_t best = SIZE_MAX;
    int best_score = 0;
    for (size_t i = 0; i < cluster->journal->epochs.count; i++) {
        const struct epoch *epoch = epoch_at(cluster, i);
        bool other =
            epoch->cluster != 0 && e->boot.cluster != 0 && epoch->cluster != e->boot.cluster;
        int score = 4 * config_has(&epoch->newest, e->member) +
                    2 * invariants_names(epoch->check, e->member) + (i == cluster->journal->epoch);
        if (!other && (joins || epoch->id == id) && score >= best_score) {
            best = i;
            best_score = score;
        }
    }
    return best;
}

/* Begins the epoch of a forced or restored member. `parent` is the epoch of its log. */
static size_t begin_recovered(struct member *m, const struct obs_event *e, size_t parent)
{
    struct cluster *cluster = m->cluster;
    index_t kept = m->begun.epoch.kept;
    bool restored = parent == SIZE_MAX;
    bool whole = !restored && !m->view->on_damaged_disk && !m->view->wiped;
    if (restored) {
        /* A restored log begins after its backup. Any other new log is of an unknown cluster. */
        kept = e->boot.first - 1;
        parent = kept > 0 ? backup_epoch(m, backup_restored_for(m)) : cluster->journal->epoch;
    }
    bool of_etcd = restored && kept > 0 && backup_is_database(m, backup_restored_for(m));
    struct invariants *check =
        invariants_fork(epoch_at(cluster, parent)->check, kept > 0 && !of_etcd ? e->member : 0,
                        kept, m->begun.epoch.last);
    if (restored) {
        invariants_drop_alarms(check, kept);
    }
    if (of_etcd) {
        invariants_begin_at_database(check);
    }
    return epoch_begin(m, (struct epoch){.origin = EPOCH_RECOVERED,
                                         .cluster = e->boot.cluster,
                                         .id = m->begun.epoch.epoch,
                                         .parent = parent,
                                         .kept = kept,
                                         .of_etcd = of_etcd,
                                         .owed = whole ? m->commit_durable : 0,
                                         .commit_max = m->begun.epoch.last,
                                         .check = check});
}

static size_t begin_founded(struct member *m, uint64_t cluster_id)
{
    return epoch_begin(m, (struct epoch){.origin = EPOCH_FOUNDED,
                                         .cluster = cluster_id,
                                         .parent = m->cluster->journal->epoch,
                                         .check = invariants_new()});
}

static void route_boot(struct member *m, const struct obs_event *e)
{
    struct cluster *cluster = m->cluster;
    uint64_t id = m->begun.epoch.epoch;
    size_t index = epoch_of_log(m, e->boot.log);
    if (index != SIZE_MAX && id != 0 && !descends_from(cluster, index, id)) {
        index = begin_recovered(m, e, index);
    }
    index = index != SIZE_MAX ? index : epoch_by_ids(m, e);
    if (index == SIZE_MAX) {
        index = id != 0 ? begin_recovered(m, e, SIZE_MAX) : begin_founded(m, e->boot.cluster);
    }
    if (epoch_at(cluster, index)->cluster == 0) {
        epoch_at(cluster, index)->cluster = e->boot.cluster;
    }
    epoch_enter(m, e->member, e->boot.log, index);
}

/* While a member with a new or replaced disk has not served
 * --------------------------------------*/

static struct invariants_place *place_of(const struct member *m)
{
    return epoch_at(m->cluster, m->view->epoch)->places[m->index];
}

static bool has_booted(const struct member *m)
{
    return m->view->running && !m->booting && !m->view->foreign;
}

static void adopt(struct member *m, size_t index)
{
    struct epoch *epoch = epoch_at(m->cluster, index);
    invariants_adopt(epoch->places[m->index], place_of(m));
    epoch_enter(m, m->view->id, last_move(m)->log, index);
    if (m->view->config.index >= epoch->newest.index) {
        epoch->newest = m->view->config;
    }
}

/* Moves the member to the epoch of the member that it follows or votes for, if that has the same
 * cluster ID. */
static void follow(struct member *m, member_id_t id, term_t term)
{
    const struct cluster *cluster = m->cluster;
    size_t found = SIZE_MAX;
    for (size_t i = 0; i < cluster->member_count && found != m->view->epoch; i++) {
        const struct member *other = &cluster->members[i];
        if (other != m && has_booted(other) && other->view->id == id && other->view->term >= term &&
            epoch_at(cluster, other->view->epoch)->cluster ==
                epoch_at(cluster, m->view->epoch)->cluster) {
            found = other->view->epoch;
        }
    }
    if (found != SIZE_MAX && found != m->view->epoch) {
        adopt(m, found);
    }
}

static bool campaigns(enum obs_role role)
{
    return role != OBS_FOLLOWER && role != OBS_LEARNER;
}

/* Returns the members with replaced disks in the epoch of `m`, if those of them that lack committed
 * entries are a quorum of this configuration; otherwise 0. */
static uint64_t rewound_quorum(const struct member *m, const struct oracle_config *config)
{
    const struct cluster *cluster = m->cluster;
    const struct invariants *check = epoch_at(cluster, m->view->epoch)->check;
    uint64_t set = 0;
    uint64_t lacking = 0; /* bit k is voter k: a copied directory runs under the ID of its owner */
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *other = &cluster->members[i];
        if (!has_booted(other) || !other->view->wiped || other->view->epoch != m->view->epoch) {
            continue;
        }
        set |= bit(i);
        for (size_t k = 0; k < config->voter_count; k++) {
            bool lacks = config->voters[k] == other->view->id &&
                         invariants_common(check, place_of(other)) < invariants_committed(check);
            lacking |= lacks ? bit(k) : 0;
        }
    }
    return (size_t)__builtin_popcountll(lacking) >= oracle_quorum(config->voter_count) ? set : 0;
}

static void begin_rewound(struct member *m, uint64_t set)
{
    struct cluster *cluster = m->cluster;
    const struct epoch *parent = epoch_at(cluster, m->view->epoch);
    index_t kept = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        index_t commit = cluster->members[i].view->commit;
        kept = (set & bit(i)) != 0 && commit > kept ? commit : kept;
    }
    size_t index = epoch_begin(m, (struct epoch){.origin = EPOCH_REWOUND,
                                                 .cluster = parent->cluster,
                                                 .id = parent->id,
                                                 .parent = m->view->epoch,
                                                 .kept = kept,
                                                 .commit_max = kept,
                                                 .check = invariants_split(parent->check, kept)});
    for (size_t i = 0; i < cluster->member_count; i++) {
        if ((set & bit(i)) != 0) {
            adopt(&cluster->members[i], index);
            /* What the disk has is all that the new epoch has. */
            cluster->members[i].view->on_damaged_disk = false;
            cluster->members[i].view->lacks_writes = false;
        }
    }
}

/* Begins an epoch if the member and others with replaced disks can elect a leader by themselves.
 * Only a member that campaigns has certainly applied all configurations that it knows. */
static void look_for_rewind(struct member *m, enum obs_role role)
{
    const struct cluster *cluster = m->cluster;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *other = &cluster->members[i];
        bool counts = has_booted(other) && other->view->wiped &&
                      other->view->epoch == m->view->epoch &&
                      campaigns(other == m ? role : other->view->role);
        uint64_t set = counts ? rewound_quorum(m, &other->view->config) : 0;
        if (set != 0) {
            begin_rewound(m, set);
            return;
        }
    }
}

static void route_election(struct member *m, const struct obs_event *e)
{
    bool votes = e->kind == OBS_VOTE;
    enum obs_role role = votes ? m->view->role : e->role.role;
    follow(m, votes ? e->vote.candidate : e->role.leader, votes ? e->vote.term : e->role.term);
    struct epoch *epoch = epoch_at(m->cluster, m->view->epoch);
    if (m->view->wiped && (epoch->origin != EPOCH_REWOUND || epoch->served)) {
        look_for_rewind(m, role);
        epoch = epoch_at(m->cluster, m->view->epoch);
    }
    if (epoch->origin == EPOCH_REWOUND && !epoch->served && role == OBS_LEADER && !votes) {
        /* The first leader commits all entries of its log. */
        epoch->kept = invariants_common(epoch_at(m->cluster, epoch->parent)->check, place_of(m));
    }
}

/* Members that do not report their logs
 * -----------------------------------------------------------*/

uint64_t epoch_signature(const char *token, const char *initial_cluster)
{
    uint64_t sum = hash64(token, strlen(token), 0);
    for (struct slice rest = slice_str(initial_cluster); rest.len > 0;) {
        struct slice url = slice_cut(&rest, ',');
        (void)slice_cut(&url, '=');
        sum += hash64(url.ptr, url.len, 1);
    }
    return sum | 1;
}

void epoch_move_process(struct member *m, size_t index)
{
    invariants_ended(place_of(m));
    epoch_enter(m, m->view->id, last_move(m)->log, index);
}

/* Begins an epoch if a quorum runs on emptied disks with the flags that have founded theirs. */
static void look_for_founders(struct member *m)
{
    struct cluster *cluster = m->cluster;
    const struct epoch *epoch = epoch_at(cluster, m->view->epoch);
    uint64_t set = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *other = &cluster->members[i];
        bool founds = other->view->running && other->founds && other->view->wiped &&
                      other->view->epoch == m->view->epoch && (epoch->published & bit(i)) != 0;
        set |= founds ? bit(i) : 0;
    }
    if ((size_t)__builtin_popcountll(set) < oracle_quorum(m->founders)) {
        return;
    }
    size_t index = begin_founded(m, epoch->cluster);
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct member *other = &cluster->members[i];
        if ((set & bit(i)) != 0) {
            epoch_move_process(other, index);
        }
    }
}

/* Returns the epoch that a script's member joins: that of the peers which it asks, if possible the
 * current one. Its ID does not tell, because no poll may have shown its `member add` yet. */
static size_t epoch_of_peers(const struct member *m, const char *initial_cluster)
{
    const struct journal *journal = m->cluster->journal;
    size_t found = SIZE_MAX;
    for (struct slice rest = slice_str(initial_cluster); rest.len > 0 && found != journal->epoch;) {
        struct slice url = slice_cut(&rest, ',');
        (void)slice_cut(&url, '=');
        const size_t peer = cluster_member_of_urls(m->cluster, url);
        if (peer != SIZE_MAX && peer != m->index && journal->members[peer].running) {
            found = journal->members[peer].epoch;
        }
    }
    return found != SIZE_MAX ? found : journal->epoch;
}

void epoch_guess(struct member *m, const char *state, const char *token,
                 const char *initial_cluster)
{
    struct cluster *cluster = m->cluster;
    struct obs_event boot = {.kind = OBS_BOOT, .member = m->view->id};
    /* Scripts may move a directory. given_data.c tells whether it is the same one. */
    boot.boot.log = m->scripted != NULL ? 1 : (uint32_t)hash64(m->data, strlen(m->data), 0) | 1;
    size_t used_in = epoch_of_log(m, boot.boot.log);
    size_t decreed = recovery_epoch(m, used_in);
    m->founds = strcmp(state, "existing") != 0 && used_in == SIZE_MAX && decreed == SIZE_MAX;
    if (decreed == SIZE_MAX && m->scripted != NULL && m->data_id == 0 &&
        strcmp(state, "existing") == 0) {
        decreed = epoch_of_peers(m, initial_cluster);
    }
    if (decreed != SIZE_MAX) {
        epoch_enter(m, m->view->id, boot.boot.log, decreed);
        return;
    }
    m->founders = 1;
    for (const char *c = initial_cluster; *c != '\0'; c++) {
        m->founders += *c == ',';
    }
    if (!m->founds) {
        route_boot(m, &boot);
        return;
    }
    /* Of equal clusters, the one that was founded last is meant. */
    uint64_t id = epoch_signature(token, initial_cluster);
    size_t index = cluster->journal->epochs.count;
    while (index > 0 && epoch_at(cluster, index - 1)->cluster != id &&
           epoch_at(cluster, index - 1)->cluster != 0) {
        index--;
    }
    index = index > 0 ? index - 1 : begin_founded(m, id);
    epoch_at(cluster, index)->cluster = id;
    epoch_enter(m, m->view->id, boot.boot.log, index);
    look_for_founders(m);
}

void epoch_guess_failed(struct member *m)
{
    last_move(m)->log = m->founds ? 0 : last_move(m)->log;
}

void epoch_route(struct member *m, const struct obs_event *e)
{
    switch (e->member != 0 ? e->kind : OBS_KIND_COUNT) {
    case OBS_EPOCH: m->begun = *e; break;
    case OBS_BOOT:
        restore_check_id(m, e->member);
        if (m->cluster->platform->reports_all_events) {
            route_boot(m, e);
        } else {
            epoch_enter(m, e->member, last_move(m)->log, m->view->epoch);
        }
        break;
    case OBS_SNAPSHOT: restore_check_bump(m, e); break;
    case OBS_ROLE:
    case OBS_VOTE:
        if ((m->view->wiped || m->published_at == 0) && has_booted(m) &&
            m->cluster->platform->reports_all_events) {
            route_election(m, e);
        }
        break;
    default: break;
    }
}

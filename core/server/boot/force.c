/* --force-new-cluster: makes this member the only one of its cluster, with the data that it has.
 *
 * This is for clusters that have lost their quorum for good, or never had one. Entries after the
 * last one that is known to be committed are dropped. Then membership changes are appended that
 * make this member a voter, if it is none, and remove all others. These "decreed" entries count as
 * committed although no quorum has agreed to them. All of this is one atomic write, so after a
 * crash the log has either the old cluster or the new one; raft is not stepped before that write is
 * durable.
 *
 * The decreed entries begin a new cluster epoch, because the removed members may have committed
 * entries that are lost here. They carry the number of the epoch, and a term that no leader has had
 * in this log, so that they cannot be confused with entries of the old epoch.
 *
 * Differences from etcd 3.4: etcd panics for lack of voters on a learner or a removed member. A
 * member that was the only voter of its cluster loses in etcd what it had acknowledged but not yet
 * recorded as committed. Here its whole log counts as committed, because it needed no other member
 * for that. */
#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "log/consensus.h"
#include "node.h"

#define FORCED_TOKEN 1

struct forced {
    struct membership members; /* the member list after the entries planned so far */
    struct raft_hard_state hard;
    /* The old entries that count as committed, then the new membership changes. */
    struct raft_entry *entries;
    size_t kept_count;
    index_t kept; /* index of the last old entry that counts as committed */
    size_t decreed_count;
    struct buf payloads;
    /* For each new membership change: where its payload ends in `payloads`. */
    size_t ends[MEMBERS_MAX + 1];
    index_t dropped; /* number of entries not known to be committed */
};

void force_list_epochs(struct mem *mem, const struct raft_start *start, struct epoch_entries *list)
{
    for (size_t i = 0; i < start->entry_count; i++) {
        const struct raft_entry *entry = &start->entries[i];
        struct raft_conf_change conf;
        struct entry_head head;
        struct membership_change change;
        if (entry->index > start->snapshot_index && entry->index <= start->hard.commit &&
            entry->type == RAFT_ENTRY_CONF && raft_conf_change_decode(entry->payload, &conf) == 0 &&
            apply_read_change(&conf, &head, &change) && change.epoch != 0) {
            *ARRAY_PUSH(mem, *list) = (struct epoch_entry){entry->index, change.epoch};
        }
    }
}

void force_find_epoch(struct server *server, const struct epoch_entries *list)
{
    struct begun *begun = &server->begun;
    *begun = (struct begun){.epoch = server->members.epoch};
    for (size_t i = 0; i < list->count; i++) {
        const struct epoch_entry *entry = &list->items[i];
        if (entry->epoch != begun->epoch) {
            *begun = (struct begun){
                .epoch = entry->epoch, .parent = begun->epoch, .kept = entry->index - 1};
        }
        begun->last = entry->index;
    }
}

struct storage_boot *force_keep(struct server *server, const struct storage_boot *boot)
{
    size_t entries_bytes = boot->entry_count * sizeof(*boot->entries);
    size_t payload_bytes = 0;
    for (size_t i = 0; i < boot->entry_count; i++) {
        payload_bytes +=
            raft_entry_is_spilled(&boot->entries[i]) ? 0 : boot->entries[i].payload.len;
    }
    /* One allocation holds the struct, the configuration, the entries and their payloads. */
    struct storage_boot *copy = mem_alloc(
        server->env->mem, sizeof(*copy) + sizeof(struct raft_conf) + entries_bytes + payload_bytes);
    struct raft_conf *conf = (struct raft_conf *)(copy + 1);
    struct raft_entry *entries = (struct raft_entry *)(conf + 1);
    uint8_t *bytes = (uint8_t *)(entries + boot->entry_count);
    *copy = *boot;
    copy->snapshot = NULL;
    if (boot->snapshot_conf != NULL) {
        *conf = *boot->snapshot_conf;
        copy->snapshot_conf = conf;
    }
    copy->entries = entries;
    for (size_t i = 0; i < boot->entry_count; i++) {
        struct slice payload = boot->entries[i].payload;
        entries[i] = boot->entries[i];
        if (payload.ptr != NULL) {
            entries[i].payload.ptr = memcpy(bytes, payload.ptr, payload.len);
            bytes += payload.len;
        }
    }
    return copy;
}

void force_free(struct server *server)
{
    struct forced *f = server->forced;
    server->forced = NULL;
    if (f != NULL) {
        membership_fini(&f->members);
        buf_fini(&f->payloads);
        mem_free(server->env->mem, f->entries);
        mem_free(server->env->mem, f);
    }
}

/* Applies a membership change to the planned member list. A change that was refused when the entry
 * was first applied is refused here too. */
static void apply_entry(struct forced *f, const struct raft_entry *entry)
{
    struct raft_conf_change conf;
    struct entry_head head;
    struct membership_change change;
    if (entry->type == RAFT_ENTRY_CONF && raft_conf_change_decode(entry->payload, &conf) == 0 &&
        apply_read_change(&conf, &head, &change) && membership_apply(&f->members, &change) != 0) {
        PROBE("server.force_passes_refused_change");
    }
}

static bool is_only_voter(const struct server *server, const struct forced *f)
{
    const struct member *own = membership_find(&f->members, server->id);
    return own != NULL && !own->is_learner && membership_voters(&f->members) == 1;
}

/* Returns true if the entry counts as committed: the log says so, or this member was the only voter
 * when the entry was written. */
static bool is_kept(const struct server *server, const struct storage_boot *boot,
                    const struct forced *f, index_t index)
{
    if (index <= boot->snapshot_index || index <= boot->hard.commit) {
        return true;
    }
    if (is_only_voter(server, f)) {
        PROBE("server.force_keeps_single_voters_entry");
        return true;
    }
    return false;
}

/* Finds the entries that count as committed, and the member list after them. */
static void find_kept(const struct server *server, const struct storage_boot *boot,
                      struct forced *f)
{
    size_t i = 0;
    struct buf copy;
    buf_init(&copy, server->env->mem);
    membership_encode(&server->members, &copy);
    int rv = membership_decode(&f->members, buf_slice(&copy));
    ASSERT(rv == 0);
    buf_fini(&copy);
    f->kept = boot->snapshot_index;
    for (; i < boot->entry_count && is_kept(server, boot, f, boot->entries[i].index); i++) {
        if (boot->entries[i].index > f->kept) {
            f->kept = boot->entries[i].index;
            apply_entry(f, &boot->entries[i]);
        }
    }
    f->kept_count = i;
    f->dropped = boot->entry_count - i;
}

static void decree(struct server *server, struct forced *f, struct membership_change *change,
                   uint64_t epoch)
{
    const struct entry_head head = {.kind = ENTRY_CONF};
    struct buf context;
    change->epoch = epoch;
    buf_init(&context, server->env->mem);
    entry_put_head(&context, &head);
    membership_change_encode(change, &context);
    const struct raft_conf_change conf = {(enum raft_conf_type)change->type, change->id,
                                          buf_slice(&context)};
    raft_conf_change_encode(&conf, &f->payloads);
    f->ends[f->decreed_count++] = f->payloads.len;
    buf_fini(&context);
    int rv = membership_apply(&f->members, change);
    ASSERT(rv == 0);
}

/* Plans the membership changes. Makes this member a voter first, so that there always is one, then
 * removes the others. */
static void decree_all(struct server *server, struct forced *f, struct buf *removed)
{
    const struct member *own = membership_find(&f->members, server->id);
    struct membership_change change = {.id = server->id};
    uint64_t start = hash64_mix(server->instance, server->boot);
    uint64_t epoch = membership_epoch_next(f->members.epoch, (uint32_t)start);
    if (own == NULL) {
        change.type = MEMBERSHIP_ADD_VOTER;
        change.peer_urls.count = server->config.advertise_peer.count;
        memcpy(change.peer_urls.at, server->config.advertise_peer.text,
               change.peer_urls.count * sizeof(change.peer_urls.at[0]));
        decree(server, f, &change, epoch);
    } else if (own->is_learner) {
        membership_plan_promote(server->id, &change);
        decree(server, f, &change, epoch);
    }
    for (size_t i = 0; i < f->members.count;) {
        member_id_t id = f->members.members[i]->id;
        if (id == server->id) {
            i++;
            continue;
        }
        buf_printf(removed, "%s%llx", removed->len > 0 ? " " : "", (unsigned long long)id);
        membership_plan_remove(id, &change);
        decree(server, f, &change, epoch);
    }
    if (f->decreed_count == 0) {
        /* The cluster has no other member. An entry is still needed to begin the new epoch. */
        own = membership_find(&f->members, server->id);
        change = (struct membership_change){
            .type = MEMBERSHIP_UPDATE, .id = server->id, .peer_urls = own->peer_urls};
        decree(server, f, &change, epoch);
    }
}

/* Builds one array of the old entries that count as committed and the new membership changes. The
 * payloads of the old entries belong to the storage. */
static void line_up(struct server *server, const struct storage_boot *boot, struct forced *f)
{
    size_t count = f->kept_count + f->decreed_count;
    index_t kept = f->kept;
    f->hard =
        (struct raft_hard_state){.term = boot->hard.term + 1, .commit = kept + f->decreed_count};
    f->entries = mem_alloc(server->env->mem, count * sizeof(*f->entries));
    if (f->kept_count > 0) {
        memcpy(f->entries, boot->entries, f->kept_count * sizeof(*f->entries));
    }
    for (size_t i = 0; i < f->decreed_count; i++) {
        size_t from = i == 0 ? 0 : f->ends[i - 1];
        f->entries[f->kept_count + i] =
            (struct raft_entry){.term = f->hard.term,
                                .index = kept + 1 + i,
                                .payload = slice_of(f->payloads.ptr + from, f->ends[i] - from),
                                .type = RAFT_ENTRY_CONF};
    }
}

static void tell(const struct server *server, const struct forced *f, struct buf *removed)
{
    index_t kept = f->kept;
    if (f->dropped > 0) {
        LOG(server->env, WARN, "discarding uncommitted WAL entries", log_u64("entries", f->dropped),
            log_u64("from", kept + 1), log_u64("to", kept + f->dropped));
    }
    LOG(server->env, WARN,
        "forcing a new cluster of this member alone: entries that other members have committed "
        "after its commit index are lost; start without --force-new-cluster from now on",
        log_hex("member", server->id), log_hex("cluster", server->cluster_id),
        log_u64("commit index", kept), log_u64("epoch", f->members.epoch >> 32),
        log_slice("removed members", buf_slice(removed)));
}

static bool is_of_use(const struct server *server, const struct storage_boot *boot,
                      const struct forced *f)
{
    if (f->kept == 0 || (f->members.count == 0 && f->members.removed_count == 0)) {
        PROBE("server.force_without_data");
        LOG(server->env, WARN,
            "--force-new-cluster is ignored: no entry of the log is known to be committed",
            log_hex("member", server->id), log_u64("entries", boot->entry_count));
        return false;
    }
    /* If corrupt entries are given up, a new epoch begins even if the cluster has no other
     * member. */
    if (is_only_voter(server, f) && f->members.count == 1 && boot->recover_to == 0) {
        PROBE("server.force_alone");
        LOG(server->env, WARN,
            "--force-new-cluster is ignored: this member is the only one of its cluster already; "
            "start without the flag from now on",
            log_hex("member", server->id), log_hex("cluster", server->cluster_id));
        return false;
    }
    return true;
}

bool force_plan(struct server *server, const struct storage_boot *boot, struct raft_start *start)
{
    struct forced *f = mem_zalloc(server->env->mem, 1, sizeof(*f));
    struct buf removed;
    server->forced = f;
    membership_init(&f->members, server->env->mem);
    buf_init(&f->payloads, server->env->mem);
    find_kept(server, boot, f);
    if (!is_of_use(server, boot, f)) {
        force_free(server);
        return false;
    }
    PROBE("server.force");
    buf_init(&removed, server->env->mem);
    decree_all(server, f, &removed);
    line_up(server, boot, f);
    tell(server, f, &removed);
    buf_fini(&removed);
    start->hard = f->hard;
    start->entries = f->entries;
    start->entry_count = f->kept_count + f->decreed_count;
    start->tokens_used = FORCED_TOKEN;
    return true;
}

void force_write(struct server *server)
{
    const struct forced *f = server->forced;
    const struct raft_entry *decreed = f->entries + f->kept_count;
    const struct raft_persist persist = {.token = FORCED_TOKEN,
                                         .sync = true,
                                         .hard_changed = true,
                                         .hard = f->hard,
                                         .truncate_from = f->dropped > 0 ? decreed[0].index : 0,
                                         .entries = decreed,
                                         .entry_count = f->decreed_count,
                                         .last_index = f->hard.commit,
                                         .last_term = f->hard.term};
    ASSERT(f->decreed_count > 0);
    storage_persist(server->storage, &persist);
    /* storage_recovered ends the recovery in the log. It follows storage_persist, so that corrupt
     * entries are given up only together with the beginning of a new epoch. */
    storage_recovered(server->storage);
}

/* Creates a data directory from a backup.
 *
 *   check the options --> check that the names are free --> restore the state from the file
 *     --> create a log in NAME.part --> write the state to a snapshot there
 *     --> write the first entries after that snapshot to the log, atomically
 *     --> close the log --> rename NAME.part to NAME
 *
 * Nothing is created from an invalid file. The directory gets its name in the last step, so an
 * interrupted restore leaves nothing from which a member could start by mistake. */
#include "backup/files.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/probe.h"
#include "base/text.h"
#include "base/url.h"
#include "names/names.h"
#include "place.h"
#include "plan.h"
#include "source.h"
#include "state/conf.h"
#include "storage/storage.h"

/* Size of a chunk of the key space in the snapshot. */
#define CHUNK_BYTES (256u * 1024)

struct restore {
    struct env *env;
    const struct backup_restore *options;
    void (*done)(void *data, int err, const char *words, const struct backup_restored *restored);
    void *data;

    struct membership target;
    char *advertised_text;
    struct member_urls advertised;
    /* Looks up the host names in `target` and `advertised`, to compare their addresses. */
    struct names names;
    struct backup_restored restored;
    struct backup_place place;
    struct backup_source source;
    /* Walk over the restored key space, from which the snapshot is written. */
    struct mvcc_walk *walk;
    struct buf member_chunk;
    struct backup_plan plan;
    struct storage *storage;
    struct storage_sink *sink;
    int err;
    struct buf words;
};

/* Frees the options and the restore itself. */
static void options_free(struct restore *r)
{
    struct mem *mem = r->env->mem;
    names_fini(&r->names);
    membership_fini(&r->target);
    backup_place_fini(&r->place);
    mem_free(mem, r->advertised_text);
    mem_free(mem, r);
}

static void finish(struct restore *r)
{
    r->done(r->data, r->err, buf_cstr(&r->words), r->err == 0 ? &r->restored : NULL);
    mvcc_walk_free(r->walk);
    backup_source_fini(&r->source);
    if (r->plan.payloads.mem != NULL) {
        backup_plan_fini(&r->plan);
    }
    buf_fini(&r->member_chunk);
    buf_fini(&r->words);
    storage_free(r->storage);
    options_free(r);
}

/* Keeps the first error, which is the one to report. */
static void note(struct restore *r, int err, const char *words)
{
    if (r->err == 0) {
        r->err = err;
        buf_add_str(&r->words, words);
    }
}

static void placed(struct backup_place *place, int err)
{
    struct restore *r = container_of(place, struct restore, place);
    if (err != 0) {
        note(r, err, buf_cstr(&place->words));
    }
    finish(r);
}

static void closed(void *data)
{
    struct restore *r = data;
    if (r->err != 0) {
        finish(r);
        return;
    }
    backup_place_rename(&r->place, placed);
}

static void give_up(struct restore *r)
{
    storage_close(r->storage);
}

/* The log ------------------------------------------------------------------------------------- */

static void persisted(void *data, uint64_t token, index_t index, term_t term)
{
    struct restore *r = data;
    ASSERT(token == 1);
    ASSERT(index == r->plan.hard.commit && term == r->plan.hard.term);
    storage_close(r->storage);
}

static void failed(void *data, int err)
{
    struct restore *r = data;
    (void)err;
    note(r, err, storage_words(r->storage));
    give_up(r);
}

static void write_log(struct restore *r)
{
    const struct backup_plan *plan = &r->plan;
    const struct raft_persist persist = {.token = 1,
                                         .sync = true,
                                         .hard_changed = true,
                                         .hard = plan->hard,
                                         .entries = plan->entries,
                                         .entry_count = plan->count,
                                         .snapshot_index = r->source.head.index,
                                         .snapshot_term = r->source.head.term,
                                         .snapshot_conf = &r->source.head.conf,
                                         .last_index = plan->hard.commit,
                                         .last_term = plan->hard.term};
    storage_persist(r->storage, &persist);
    storage_flush(r->storage);
}

/* The snapshot -------------------------------------------------------------------------------- */

static void sink_done(void *data, int status)
{
    struct restore *r = data;
    const char *words = status == 0 ? "" : storage_sink_words(r->sink);
    r->sink = NULL;
    if (status != 0) {
        note(r, status, words);
    }
    if (r->err != 0) {
        give_up(r);
        return;
    }
    write_log(r);
}

static void sink_more(void *data)
{
    struct restore *r = data;
    struct buf chunk;
    if (r->walk == NULL) {
        r->walk = mvcc_walk_new(r->source.content.mvcc);
        storage_sink_chunk(r->sink, STATE_CHUNK_MEMBER, buf_slice(&r->member_chunk));
        return;
    }
    buf_init(&chunk, r->env->mem);
    if (mvcc_walk_next(r->walk, CHUNK_BYTES, &chunk)) {
        storage_sink_chunk(r->sink, STATE_CHUNK_KEYS, buf_slice(&chunk));
    } else {
        storage_sink_finish(r->sink);
    }
    buf_fini(&chunk);
}

static const struct storage_sink_events sink_events = {.more = sink_more, .done = sink_done};

/* Creates the log when the storage reports that there is none (ERR_NOT_FOUND); the storage then
 * calls this function again, with the new log. No older log can exist, because the names of the
 * directories were free. */
static void opened(void *data, int status, const struct storage_boot *boot)
{
    struct restore *r = data;
    const struct storage_meta meta = {.cluster_id = r->restored.cluster_id,
                                      .member_id = r->restored.member_id};
    if (status == ERR_NOT_FOUND) {
        storage_create(r->storage, &meta);
    } else if (status != 0) {
        note(r, status, storage_words(r->storage));
        give_up(r);
    } else {
        ASSERT(boot->entry_count == 0 && boot->boot == 1);
        r->sink = storage_write_snapshot(r->storage, &r->source.head, &sink_events, r);
    }
}

static const struct storage_events storage_events = {
    .opened = opened, .persisted = persisted, .failed = failed, .closed = closed};

/* The file ------------------------------------------------------------------------------------ */

/* Returns a number that is the same on every member that restores this backup for this cluster.
 * Members whose revisions were bumped differently get different ones, and refuse each other. */
static uint32_t epoch_tag(const struct restore *r)
{
    uint64_t seed = r->restored.cluster_id + (uint64_t)r->options->bump_revision;
    return (uint32_t)hash64(r->source.hash, sizeof(r->source.hash), seed);
}

/* Adds the new members to the state of the backup, because the members in a database of etcd have
 * no log IDs here. The first entries of the log then replace them as they replace the members of an
 * old cluster, which happen to have the same IDs. */
static int fill_members(struct restore *r)
{
    struct membership *members = &r->source.content.state.members;
    for (size_t i = 0; i < r->target.count; i++) {
        struct membership_change change;
        membership_change_of(r->target.members[i], &change);
        int err = membership_apply(members, &change);
        if (err != 0) {
            return err;
        }
    }
    state_conf(members, &r->source.head.conf);
    return 0;
}

static void plan(struct restore *r)
{
    struct state *state = &r->source.content.state;
    struct membership *members = &state->members;
    const struct snapshot_head *head = &r->source.head;
    int err = r->source.is_database ? fill_members(r) : 0;
    ASSERT(err == 0);
    uint64_t epoch = membership_epoch_next(members->epoch, epoch_tag(r));
    /* The snapshot has the state of the backup, but the ID of the new cluster and no alarms,
     * because those were raised for disks of the old members. All other changes follow in the
     * log. */
    const struct alarms none = {0};
    members->cluster_id = r->restored.cluster_id;
    state_encode(head->index, head->term, state->cluster_version, &none, &state->leases,
                 &state->auth, members, &r->member_chunk);
    err = backup_plan_make(&r->plan, members, &r->target, epoch, head);
    if (err != 0) {
        note(r, err, "the old and the new cluster together have too many members");
    }
}

static void examined(struct backup_source *source, int err)
{
    struct restore *r = container_of(source, struct restore, source);
    if (err != 0) {
        note(r, err, buf_cstr(&source->words));
    } else if (r->options->bump_revision > 0 &&
               mvcc_bump(source->content.mvcc, r->options->bump_revision) != 0) {
        note(r, ERR_LIMIT, "--bump-revision is too large: the revision must stay below 2^61");
    } else {
        r->restored.index = source->head.index;
        r->restored.revision = mvcc_revision(source->content.mvcc);
        plan(r);
    }
    if (r->err != 0) {
        finish(r);
        return;
    }
    const struct storage_options options = {.wal_dir = r->place.wal_dir,
                                            .wal_dir_later = r->options->wal_dir};
    r->storage = storage_new(r->env, backup_place_data(&r->place), &options, &storage_events, r);
    storage_open(r->storage);
}

static void looked(struct backup_place *place, int err)
{
    struct restore *r = container_of(place, struct restore, place);
    if (err != 0) {
        note(r, err, buf_cstr(&place->words));
        finish(r);
        return;
    }
    r->source = (struct backup_source){.env = r->env,
                                       .path = r->options->path,
                                       .hash_wanted = !r->options->skip_hash,
                                       .ended = examined};
    backup_source_read(&r->source);
}

static char *copy_urls(struct env *env, struct slice text)
{
    char *copy = text_copy_slice(env->mem, text);
    url_lower_schemes(copy);
    return copy;
}

static int read_options(struct restore *r, struct buf *why)
{
    const struct backup_restore *options = r->options;
    char *cluster = copy_urls(r->env, slice_str(options->initial_cluster));
    r->advertised_text = copy_urls(r->env, options->advertise_peer_urls);
    int err =
        membership_parse(&r->target, slice_str(cluster), slice_str(options->initial_token), why);
    mem_free(r->env->mem, cluster);
    if (err == 0) {
        err = membership_split_urls(slice_str(r->advertised_text), &r->advertised, why);
    }
    if (err == 0) {
        err = membership_check_existing(&r->target, slice_str(options->name), why);
    }
    if (err == 0) {
        err = backup_place_init(&r->place, r->env, options->data_dir, options->wal_dir);
        buf_add_slice(why, buf_slice(&r->place.words));
    }
    return err;
}

/* Checks that --initial-cluster and the advertised peer URLs of this member agree, and continues
 * with the restore. */
static void names_found(struct names *names)
{
    struct restore *r = names->data;
    struct slice name = slice_str(r->options->name);
    struct buf why;
    buf_init(&why, r->env->mem);
    int err = membership_check_new(&r->target, name, &r->advertised, &names->hosts, &why);
    if (err != 0) {
        note(r, err, buf_cstr(&why));
        finish(r);
    } else {
        r->restored.cluster_id = r->target.cluster_id;
        r->restored.member_id = membership_find_name(&r->target, name)->id;
        r->restored.member_count = r->target.count;
        backup_place_look(&r->place, looked);
    }
    buf_fini(&why);
}

int backup_restore(struct env *env, const struct backup_restore *options,
                   void (*done)(void *data, int err, const char *words,
                                const struct backup_restored *restored),
                   void *data, struct buf *why)
{
    struct restore *r = mem_zalloc(env->mem, 1, sizeof(*r));
    r->env = env;
    r->options = options;
    r->done = done;
    r->data = data;
    membership_init(&r->target, env->mem);
    int err = read_options(r, why);
    if (err == 0) {
        const struct member *own = membership_find_name(&r->target, slice_str(options->name));
        int same = membership_check_new(&r->target, own->name, &r->advertised, NULL, NULL);
        names_init(&r->names, env);
        r->names.done = names_found;
        r->names.data = r;
        if (same == ERR_INVALID && own->peer_urls.count == r->advertised.count) {
            membership_hosts_add(&r->names.hosts, &own->peer_urls);
            membership_hosts_add(&r->names.hosts, &r->advertised);
        }
        if (same != 0 && r->names.hosts.count == 0) {
            err = membership_check_new(&r->target, own->name, &r->advertised, NULL, why);
        }
    }
    if (err != 0) {
        options_free(r);
        return err;
    }
    buf_init(&r->member_chunk, env->mem);
    buf_init(&r->words, env->mem);
    names_look_up(&r->names, NAMES_LIMIT_NS);
    return 0;
}

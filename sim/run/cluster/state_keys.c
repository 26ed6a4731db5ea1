/* Reads the keys of a state from the database files of its members.
 *
 * etcd commits that file every 100 ms, so it may lack the newest writes. Those of Quorate's own
 * clients are known from the journal. */
#include <stdlib.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/backup_files.h"
#include "database_records.h"
#include "journal/call_text.h"
#include "journal/own_writes.h"
#include "journal/runbook.h"
#include "state_reading.h"

struct table_key {
    struct slice key;
    bool is_traffic; /* `probe` or `load` writes it */
    bool was_there;  /* one of them has put it before the runbook */
    bool may_go;     /* an own write deletes it, or gives it a lease */
    bool is_stored;  /* in the last database that has a record of it */
    int64_t lease;
    int64_t lease_ttl_s;
    revision_t revision;  /* of the last own write that was applied to it */
    const char *values[]; /* for each member that is read; NULL: it lacks the key */
};

struct key_table {
    struct database_visitor visitor;
    struct state_reading *r;
    struct mem *mem;
    struct map by_hash;
    ARRAY(struct table_key *) keys;
    struct map ttls;      /* by the ID of the lease */
    struct map revisions; /* that own writes have made */
    size_t open_writes;   /* own ones that may have made a revision just now */
    bool deletes_ranges;  /* an own write does */
    revision_t due;       /* the last own write before the runbook */
    size_t places;        /* the number of members that are read */
    size_t place;         /* of the present one */
};

static struct key_table table_of(struct state_reading *r, size_t places)
{
    struct key_table t = {.r = r, .mem = r->mem, .places = places};
    map_init(&t.by_hash, t.mem);
    map_init(&t.ttls, t.mem);
    map_init(&t.revisions, t.mem);
    return t;
}

/* Adds the key if it is new. */
static struct table_key *table_get(struct key_table *t, struct slice key)
{
    uint64_t hash = hash64(key.ptr, key.len, 0);
    struct table_key *found;
    while ((found = map_get(&t->by_hash, hash)) != NULL && !slice_eq(found->key, key)) {
        hash++;
    }
    if (found == NULL) {
        found = mem_zalloc(t->mem, 1, sizeof(*found) + t->places * sizeof(found->values[0]));
        found->key = slice_of(text_copy_slice(t->mem, key), key.len);
        map_put(&t->by_hash, hash, found);
        *PUSH(t, t->keys) = found;
    }
    return found;
}

static void note_ttl(struct key_table *t, int64_t lease, int64_t ttl_s)
{
    int64_t *kept = mem_alloc(t->mem, sizeof(*kept));
    *kept = ttl_s;
    map_put(&t->ttls, (uint64_t)lease, kept);
}

static void add_facts_of(struct key_table *t, const struct table_key *key, uint64_t members)
{
    const char *common = NULL;
    for (size_t i = 0; i < t->places && common == NULL; i++) {
        common = key->values[i];
    }
    if (common == NULL || key->is_traffic) {
        return;
    }
    const char *name = state_key_text(t->mem, key->key);
    const int64_t *ttl_s = map_get(&t->ttls, (uint64_t)key->lease);
    struct state_fact *fact = reading_add_fact(t->r, TOPIC_KEYS, STATE_CLUSTER, name, common);
    fact->lease = key->lease;
    fact->lease_ttl_s = ttl_s != NULL ? *ttl_s : key->lease_ttl_s;
    for (size_t i = 0; members != 0; members &= members - 1, i++) {
        if (key->values[i] == NULL || strcmp(key->values[i], common) != 0) {
            reading_add_fact(t->r, TOPIC_KEYS, (size_t)__builtin_ctzll(members), name,
                             key->values[i]);
        }
    }
}

/* From databases --------------------------------------------------------------------------------*/

static void note_own_write(void *data, const struct own_write *write)
{
    struct key_table *t = data;
    const struct cluster_state *before = &t->r->journal->runbook->states->before;
    const bool is_in_before =
        write->revision != 0 && before->is_taken && write->call->end_ns <= before->keys_ns;
    t->due = is_in_before && t->r->state->epoch == 0 ? MAX(t->due, write->revision) : t->due;
    if (write->kind == OWN_PUT || write->kind == OWN_DELETE) {
        struct table_key *key = table_get(t, write->key);
        const bool is_traffic = write->kind == OWN_PUT && own_write_is_traffic(write);
        key->is_traffic |= is_traffic;
        key->was_there |= is_traffic && is_in_before;
        key->may_go |= write->kind == OWN_DELETE || write->lease != 0;
        t->deletes_ranges |= write->range_end.len > 0;
    }
    if (write->kind == OWN_GRANT) {
        return; /* it makes no revision */
    }
    if (write->revision != 0) {
        map_put(&t->revisions, (uint64_t)write->revision, t);
    } else if (write->call->end_ns > journal_now(t->r->journal) - SEC_NS) {
        t->open_writes++;
    }
}

static void take_record(struct database_visitor *visitor, const Mvccpb__KeyValue *kv,
                        revision_t revision, bool is_deletion)
{
    struct key_table *t = container_of(visitor, struct key_table, visitor);
    struct table_key *key = table_get(t, pb_slice(kv->key));
    (void)revision;
    key->is_stored = !is_deletion;
    if (!key->is_traffic) {
        mem_free(t->mem, (void *)(uintptr_t)key->values[t->place]);
        key->values[t->place] = is_deletion ? NULL : state_value_text(t->mem, pb_slice(kv->value));
        key->lease = kv->lease;
    }
}

static void take_lease(struct database_visitor *visitor, int64_t id, int64_t ttl_s)
{
    struct key_table *t = container_of(visitor, struct key_table, visitor);
    if (map_get(&t->ttls, (uint64_t)id) == NULL) {
        note_ttl(t, id, ttl_s);
        *PUSH(t->r->journal, t->r->state->leases) = id;
    }
}

/* True if the member has revisions beyond those of its file that no own write explains, or that the
 * state before has. */
static bool lacks_writes(const struct key_table *t, const struct member *m, revision_t stored)
{
    size_t unknown = 0;
    for (revision_t r = m->view->revision; r > stored && unknown <= t->open_writes; r--) {
        unknown += map_get(&t->revisions, (uint64_t)r) == NULL ? 1 : 0;
    }
    return unknown > t->open_writes || (stored < t->due && t->due <= m->view->revision);
}

/* Returns what is wrong with the file; NULL: nothing. */
static const char *read_database(struct key_table *t, const struct member *m, struct buf *file)
{
    buf_clear(file);
    backup_copy_file(m->host, text_printf(t->mem, "%s" DATABASE_SUFFIX, m->data), file);
    t->visitor = (struct database_visitor){.record = take_record, .lease = take_lease};
    if (file->len == 0) {
        return "is gone";
    }
    if (!database_visit(buf_slice(file), &t->visitor, t->mem)) {
        return file->len >= BACKUP_BYTES_MAX ? "is larger than 1 GiB" : "cannot be read";
    }
    t->r->state->keys_revision = t->visitor.revision + t->visitor.bump;
    return lacks_writes(t, m, t->r->state->keys_revision) ? "lacks its newest writes" : NULL;
}

/* A restored or forced cluster may lack the newest writes, which other rules report. */
static bool is_lost_traffic(const struct key_table *t, const struct table_key *key)
{
    return key->was_there && !key->is_stored && !key->may_go && !t->deletes_ranges &&
           t->r->state->keys_of != 0 && t->r->state->epoch == 0;
}

bool reading_add_keys(struct state_reading *r, uint64_t members)
{
    struct cluster_state *state = r->state;
    struct key_table t = table_of(r, (size_t)__builtin_popcountll(members));
    struct buf file = {.mem = r->mem};
    const char *why = NULL;
    own_writes_visit(r->journal, note_own_write, &t);
    for (uint64_t rest = members; rest != 0; rest &= rest - 1) {
        const struct member *m = &r->cluster->members[__builtin_ctzll(rest)];
        const char *flaw = read_database(&t, m, &file);
        if (flaw == NULL) {
            state->keys_of |= bit(m->index);
            t.place++;
            continue;
        }
        why = text_printf(r->mem, "the database file of %s %s", m->spec->name, flaw);
        reading_add_gap(r, TOPIC_KEYS, m->index, NULL, why);
        ARRAY_EACH (key, t.keys) {
            (*key)->values[t.place] = NULL;
        }
    }
    buf_fini(&file);
    if (state->keys_of == 0) {
        state->gaps.items[state->gaps.count - 1].member = STATE_CLUSTER;
    }
    ARRAY_EACH (key, t.keys) {
        add_facts_of(&t, *key, state->keys_of);
        if (is_lost_traffic(&t, *key)) {
            reading_add_fact(r, TOPIC_KEYS, STATE_CLUSTER, state_key_text(r->mem, (*key)->key),
                             NULL);
        }
    }
    if (state->leases.count > 0) {
        qsort(state->leases.items, state->leases.count, sizeof(int64_t), state_lease_order);
    }
    return why == NULL;
}

/* From the journal ------------------------------------------------------------------------------*/

/* Moves the keys from the state into the table. */
static void take_facts(struct key_table *t)
{
    struct cluster_state *state = t->r->state;
    size_t others = 0;
    ARRAY_EACH (fact, state->facts) {
        if (fact->topic != TOPIC_KEYS) {
            state->facts.items[others++] = *fact;
            continue;
        }
        struct table_key *key = table_get(t, key_unescape(slice_str(fact->name), t->mem));
        key->values[0] = fact->value;
        key->lease = fact->lease;
        key->lease_ttl_s = fact->lease_ttl_s;
    }
    state->facts.count = others;
}

static void apply_to(struct key_table *t, struct table_key *key, const struct own_write *write)
{
    if (key->revision <= write->revision) {
        key->revision = write->revision;
        key->values[0] = write->kind == OWN_PUT ? state_value_text(t->mem, write->value) : NULL;
        key->lease = write->keeps_lease ? key->lease : write->lease;
    }
}

static void apply_write(void *data, const struct own_write *write)
{
    struct key_table *t = data;
    const struct journal *journal = t->r->journal;
    const size_t member = journal_find_endpoint(journal, write->call->route->endpoint);
    if (write->kind == OWN_PUT && own_write_is_traffic(write)) {
        table_get(t, write->key)->is_traffic = true;
    }
    if (write->kind == OWN_GRANT) {
        note_ttl(t, write->lease, write->ttl_s);
        return;
    }
    if (write->revision <= t->r->state->keys_revision || own_write_is_traffic(write) ||
        (member != SIZE_MAX &&
         epoch_of_machine(journal, member, write->call->sent_ns) != t->r->state->epoch)) {
        return;
    }
    if (write->kind == OWN_PUT) {
        apply_to(t, table_get(t, write->key), write);
        return;
    }
    ARRAY_EACH (key, t->keys) {
        if (own_write_deletes(write, (*key)->key) ||
            (write->kind == OWN_REVOKE && write->lease == (*key)->lease)) {
            apply_to(t, *key, write);
        }
    }
}

void reading_update_keys(struct state_reading *r)
{
    struct key_table t = table_of(r, 1);
    r->state->keys_ns = journal_now(r->journal);
    if (r->state->keys_of == 0) {
        return;
    }
    take_facts(&t);
    own_writes_visit(r->journal, apply_write, &t);
    ARRAY_EACH (key, t.keys) {
        add_facts_of(&t, *key, 0);
    }
}

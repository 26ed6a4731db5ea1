/* Deletions. Readers see the whole range deleted at once, but its tombstones are written in steps.
 *
 * mvcc_delete begins a new revision. Reads at this revision skip the deleted range (visit.c) until
 * all its keys have tombstones, which are written in the order of the keys. No other write may
 * begin before the last tombstone, so revisions, sub-revisions and hashes are the same as if the
 * whole deletion had been one step. */
#include "base/assert.h"

#include "store.h"

/* Maximum number of keys that one step deletes. They are collected first, because the index must
 * not change while its keys are visited. */
#define GATHERED_MAX 256

struct gathered {
    struct key *keys[GATHERED_MAX];
    size_t count;
    size_t max;
};

static bool gather(struct key *key, void *ctx)
{
    struct gathered *gathered = ctx;
    gathered->keys[gathered->count++] = key;
    return gathered->count < gathered->max;
}

uint64_t mvcc_deleting(const struct mvcc *m)
{
    return (uint64_t)m->deletion.left;
}

bool mvcc_unfinished(const struct mvcc *m)
{
    return m->deletion.left > 0 || m->in_txn || m->is_stand_in;
}

size_t mvcc_write_delete_some(struct write *w, const struct index_range *range, size_t keys)
{
    struct gathered gathered = {.max = keys < GATHERED_MAX ? keys : GATHERED_MAX};
    (void)mvcc_index_visit(&w->m->index, range, false, true, gather, &gathered);
    for (size_t i = 0; i < gathered.count; i++) {
        mvcc_write_delete(w, gathered.keys[i]);
    }
    return gathered.count;
}

bool mvcc_delete_step(struct mvcc *m, size_t keys)
{
    struct deletion *d = &m->deletion;
    while (d->left > 0 && keys > 0) {
        struct write w = {m, m->revision, d->sub};
        size_t written = mvcc_write_delete_some(&w, &d->range, keys);
        ASSERT(written > 0);
        d->sub = w.sub;
        d->left -= (int64_t)written;
        keys -= written;
    }
    if (d->left == 0) {
        buf_fini(&d->bytes);
    }
    return d->left > 0;
}

/* Deletes a single key. Returns the number of deleted keys. */
static int64_t delete_key(struct mvcc *m, struct slice bytes)
{
    struct key *key = mvcc_index_find(&m->index, bytes, NULL);
    if (key == NULL || !key->live) {
        return 0;
    }
    struct write w = mvcc_write_begin(m);
    mvcc_write_delete(&w, key);
    mvcc_write_end(&w);
    return 1;
}

static int64_t delete_range(struct mvcc *m, const struct mvcc_delete *request)
{
    struct deletion *d = &m->deletion;
    struct index_range range = mvcc_range_of(request->key, request->range_end);
    d->left = mvcc_index_live(&m->index, &range);
    if (d->left == 0) {
        return 0;
    }
    ASSERT(m->revision < INT64_MAX);
    m->revision++;
    buf_add_slice(&d->bytes, range.from);
    buf_add_slice(&d->bytes, range.to);
    d->range = (struct index_range){.from = slice_of(d->bytes.ptr, range.from.len),
                                    .to = slice_from(buf_slice(&d->bytes), range.from.len),
                                    .bounded = range.bounded};
    d->sub = 0;
    return d->left;
}

int mvcc_delete(struct mvcc *m, const struct mvcc_delete *request,
                struct mvcc_delete_result *result)
{
    *result = (struct mvcc_delete_result){.revision = m->revision};
    int rv = mvcc_delete_check(request);
    if (rv != 0) {
        return rv;
    }
    ASSERT(!mvcc_unfinished(m));
    result->deleted =
        request->range_end.len == 0 ? delete_key(m, request->key) : delete_range(m, request);
    result->revision = m->revision;
    return 0;
}

#include "keys.h"

#include "fields.h"
#include "leases.h"

#define NAME(key) verifier_key(a, (key)->name)

/* Returns the last put or deletion up to a revision, or NULL. */
static struct version *last_change(const struct model_key *key, int64_t revision)
{
    size_t count = model_versions_until(key, revision);
    return count > 0 ? version_of(key->versions.items[count - 1]) : NULL;
}

static int64_t sure_until(const struct version *v)
{
    return v == NULL ? 1 : v->sure_until > v->base.revision ? v->sure_until : v->base.revision;
}

static unsigned doubt_of(struct verifier *a, struct model_key *key, int64_t revision,
                         struct pending_call **deleter)
{
    const struct version *v = last_change(key, revision);
    int64_t gap = revision_at(a, revision)->last_gap;
    *deleter = NULL;
    bool undone = v != NULL && v->open & OPEN_KEPT;
    if (gap <= sure_until(v)) {
        return undone ? MAY_BE_DELETED : 0;
    }
    unsigned doubt = a->other_writers ? MAY_BE_PUT | MAY_BE_DELETED
                                      : pendings_doubt(a, key, sure_until(v), gap, deleter);
    if (v == NULL || v->base.version == 0) {
        int64_t vacant = doubt & MAY_BE_PUT ? vacancy_last(a, key, revision) : 0;
        if (vacant == gap) {
            *deleter = NULL;
            return 0;
        }
        if (vacant > sure_until(v) && !a->other_writers) {
            doubt = pendings_doubt(a, key, vacant, gap, deleter);
        }
        return doubt & MAY_BE_PUT ? doubt : 0;
    }
    if (undone || (v->open & OPEN_LEASE && key_of(key)->leased)) {
        *deleter = NULL;
        return doubt | MAY_BE_DELETED;
    }
    if (v->base.lease != 0 && lease_may_delete(a, v->base.lease, sure_until(v), gap)) {
        *deleter = NULL;
        doubt |= MAY_BE_EXPIRED;
    }
    return doubt;
}

unsigned key_doubt(struct verifier *a, struct model_key *key, int64_t revision)
{
    struct pending_call *deleter;
    return doubt_of(a, key, revision, &deleter);
}

/* Checks that something can have deleted this version between two revisions. If only one thing
 * can, it did, and so it explains no deletion at another time. */
static void explain_deletion(struct verifier *a, const struct exchange *x, const struct version *v,
                             int64_t first, int64_t last)
{
    struct pending_call *deleter;
    unsigned doubt = doubt_of(a, v->base.key, last, &deleter);
    int64_t gap = revision_at(a, last)->last_gap;
    if (deleter != NULL) {
        deleter->first = first > deleter->first ? first : deleter->first;
        deleter->last = gap < deleter->last ? gap : deleter->last;
    } else if (doubt == MAY_BE_EXPIRED) {
        lease_deleted_key(a, x, v->base.lease, first, gap);
    } else if (doubt & MAY_BE_GONE) {
        return;
    } else if (v->base.lease != 0 && gap > v->base.revision) {
        lease_fail_key_gone(a, x, &v->base, gap);
    } else {
        verifier_fail(a, RULE_LOST_WRITE, x, writer_of(a, v->base.revision),
                      "%s of revision %lld is missing at revision %lld, and no request can have "
                      "deleted it",
                      NAME(v->base.key), (long long)v->base.revision, (long long)last);
    }
}

void key_absent(struct verifier *a, const struct exchange *x, struct model_key *key,
                int64_t revision)
{
    const struct version *old = version_at(key, revision);
    if (old != NULL) {
        explain_deletion(a, x, old, sure_until(old) + 1, revision);
    }
    if (a->stopped || (old == NULL && key_doubt(a, key, revision) == 0)) {
        return;
    }
    uint32_t gap = revision_at(a, revision)->last_gap;
    struct version *deletion = version_of(model_insert(&a->model, key, gap));
    deletion->open = OPEN_REVISION;
    if (old != NULL) {
        struct unseen_deletion *unseen = mem_alloc(a->mem, sizeof(*unseen));
        *unseen = (struct unseen_deletion){deletion, sure_until(old) + 1, x, NULL};
        unseen->next = map_put(&a->pendings->unseen_deletions, gap, unseen);
    }
}

void key_deleted(struct verifier *a, const struct exchange *x, struct model_key *key)
{
    int64_t gap = a->model.revision + 1;
    const struct version *old = version_at(key, gap - 1);
    if (old != NULL) {
        explain_deletion(a, x, old, gap, gap);
    } else if (key_doubt(a, key, gap - 1) == 0 || !(key_doubt(a, key, gap) & MAY_BE_GONE)) {
        verifier_fail(a, RULE_WATCH_DIFFER, x, NULL,
                      "no request can have deleted %s at revision %lld", NAME(key), (long long)gap);
    }
    (void)model_change(&a->model, key);
}

/* Fixes the open create revision and version of `v`, which `kv` shows. The version must count the
 * known puts since the creation, and may count one unseen put for each gap between them. */
static void fix_origin(struct verifier *a, const struct exchange *x, struct version *v,
                       const Mvccpb__KeyValue *kv)
{
    struct model_key *key = v->base.key;
    struct version *first = v;
    size_t at = model_versions_until(key, v->base.revision) - 1;
    int64_t known = 0;
    int64_t unseen = 0;
    while (first->open & OPEN_ORIGIN && first->base.revision > kv->create_revision && at > 0) {
        int64_t before = first->base.revision - 1;
        first = version_of(key->versions.items[--at]);
        known++;
        if (first->base.revision <= before && key_doubt(a, key, before) & MAY_BE_PUT) {
            unseen += revision_at(a, before)->gaps - revision_at(a, sure_until(first))->gaps;
        }
    }
    bool creates = first->open & OPEN_ORIGIN;
    int64_t least = known + (creates ? 1 : first->base.version);
    if (first->base.version == 0 || kv->version < least || kv->version > least + unseen ||
        kv->create_revision != (creates ? first->base.revision : first->base.create)) {
        verifier_fail(a, RULE_WRONG_VALUE, x, writer_of(a, v->base.revision),
                      "no order of the requests gives %s of revision %lld the create revision %lld "
                      "and the version %lld",
                      NAME(key), (long long)kv->mod_revision, (long long)kv->create_revision,
                      (long long)kv->version);
        return;
    }
    for (int64_t i = 0; i <= known; i++) {
        struct version *fixed = version_of(key->versions.items[at + (size_t)i]);
        if (i == 0 || i == known || kv->version == least) {
            fixed->base.create = kv->create_revision;
            fixed->base.version = i == known ? kv->version : least - known + i;
            fixed->open &= ~OPEN_ORIGIN;
        }
    }
    /* A transaction in a gap may have deleted the key and put it again. */
    if (creates && revision_at(a, kv->create_revision)->last_gap != kv->create_revision) {
        key_absent(a, x, key, kv->create_revision - 1);
    }
}

static void fail_version(struct verifier *a, const struct exchange *x, const Mvccpb__KeyValue *kv,
                         const struct version *v, int64_t revision)
{
    const char *name = verifier_key(a, pb_slice(kv->key));
    long long mod = kv->mod_revision;
    if (mod > revision || mod < 2) {
        verifier_fail(a, RULE_WRONG_VALUE, x, NULL,
                      "a response for revision %lld shows %s of revision %lld", (long long)revision,
                      name, mod);
    } else if (v == NULL || v->base.revision < mod) {
        verifier_fail(a, RULE_PHANTOM, x, writer_of(a, mod),
                      "a response shows %s of revision %lld, which has not changed that key", name,
                      mod);
    } else {
        verifier_fail(
            a, RULE_STALE_READ, x, writer_of(a, v->base.revision),
            "a response for revision %lld shows %s of revision %lld, which was %s at %lld",
            (long long)revision, name, mod, v->base.version > 0 ? "replaced" : "deleted",
            (long long)v->base.revision);
    }
}

void key_shown(struct verifier *a, const struct exchange *x, const Mvccpb__KeyValue *kv,
               unsigned open, int64_t revision)
{
    struct model *m = &a->model;
    struct version *v = last_change(model_key(m, pb_slice(kv->key)), revision);
    verifier_held(a, RULE_PHANTOM);
    verifier_held(a, RULE_TWICE);
    if (v == NULL || v->base.version == 0 || v->base.revision != kv->mod_revision) {
        fail_version(a, x, kv, v, revision);
        return;
    }
    if (v->open & OPEN_ORIGIN) {
        fix_origin(a, x, v, kv);
    }
    if (v->open & ~open & OPEN_VALUE) {
        model_set_value(m, &v->base, pb_slice(kv->value));
    }
    if (v->open & ~open & OPEN_LEASE) {
        v->base.lease = kv->lease;
        model_attach(m, v->base.key, kv->lease);
    }
    v->open &= open;
    v->sure_until = revision > v->sure_until ? (uint32_t)revision : v->sure_until;
    Mvccpb__KeyValue *expected = model_kv(m, &v->base);
    expected->value.len = open & OPEN_VALUE ? 0 : expected->value.len;
    expected->lease = open & OPEN_LEASE ? 0 : expected->lease;
    const char *difference = fields_difference(a->scratch, expected, kv);
    if (difference != NULL) {
        enum rule_name rule =
            x->call->method == METHOD_WATCH ? RULE_WATCH_DIFFER : RULE_WRONG_VALUE;
        verifier_fail(a, expected->lease != kv->lease ? RULE_LEASE_KEYS : rule, x,
                      writer_of(a, v->base.revision), "in %s of revision %lld, %s",
                      NAME(v->base.key), (long long)v->base.revision, difference);
    }
    lease_has_key(a, x, kv->lease, revision, verifier_span_of_revision(a, revision));
}

static bool is_decided(struct verifier *a, const Etcdserverpb__Compare *compare)
{
    static const unsigned fields[] = {OPEN_ORIGIN, OPEN_ORIGIN, OPEN_REVISION, OPEN_VALUE,
                                      OPEN_LEASE};
    unsigned field = (unsigned)compare->target < 5 ? fields[compare->target] : 0;
    MODEL_EACH (key, &a->model, MODEL_RANGE(compare)) {
        const struct version *v = version_at(key, a->model.revision);
        if (key_doubt(a, key, a->model.revision) != 0 || (v != NULL && v->open & field)) {
            return false;
        }
    }
    return !pendings_hide_keys(a, MODEL_RANGE(compare), a->model.revision);
}

enum model_branch keys_branch(void *verifier, const Etcdserverpb__TxnRequest *txn)
{
    struct verifier *a = verifier;
    enum model_branch branch = BRANCH_SUCCESS;
    for (size_t i = 0; i < txn->n_compare; i++) {
        if (!is_decided(a, txn->compare[i])) {
            branch = BRANCH_BOTH;
        } else if (!model_holds(&a->model, txn->compare[i])) {
            return BRANCH_FAILURE;
        }
    }
    return branch;
}

bool key_may_have_lease(struct verifier *a, struct model_key *key, int64_t id, bool attached,
                        struct span span)
{
    for (int64_t revision = span.high / 2; revision >= span.low / 2;) {
        const struct version *v = version_at(key, revision);
        size_t changes = model_versions_until(key, revision);
        if (key_doubt(a, key, revision) & (attached ? MAY_BE_PUT : ~0U) ||
            (v != NULL && v->open & OPEN_LEASE) || (v != NULL && v->base.lease == id) == attached) {
            return true;
        }
        int64_t since = changes > 0 ? key->versions.items[changes - 1]->revision : 0;
        int64_t vacant = v == NULL ? vacancy_last(a, key, revision) : 0;
        revision = (vacant > since ? vacant : since) - 1;
    }
    return false;
}

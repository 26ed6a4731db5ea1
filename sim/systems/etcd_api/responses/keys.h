/* What the checker knows about keys although some calls have no answer.
 *
 * A *pending* write may have taken effect, at an unknown revision. A *gap* is a revision whose
 * changes are not all known. Each version that any answer shows is put into the model at its
 * revision, so a shown version must always be the model's. But after a gap, a key that a pending
 * write or an ending lease could have changed is *in doubt*: it may be deleted, or have a version
 * that no client ever saw. The next answer that shows the key, or shows that it is absent, ends the
 * doubt. A put of a key in doubt has *open* fields, which the first answer that shows them fixes.
 *
 * So nothing is searched or guessed, and without gaps the comparison is exact. */
#ifndef RESPONSES_KEYS_H
#define RESPONSES_KEYS_H

#include "verifier.h"

enum doubt {
    MAY_BE_PUT = 1,
    MAY_BE_DELETED = 2,
    MAY_BE_EXPIRED = 4, /* its lease may have ended */
    MAY_BE_GONE = MAY_BE_DELETED | MAY_BE_EXPIRED
};

enum open_field {
    OPEN_ORIGIN = 1, /* create revision and version */
    OPEN_VALUE = 2,
    OPEN_LEASE = 4,
    OPEN_REVISION = 8, /* the change was made at this gap or an earlier one */
    OPEN_EVENT = 16,   /* a deletion of a key that may not have existed */
    OPEN_KEPT = 32,    /* a put that its own transaction may have deleted again */
};

struct version {
    struct model_version base;
    uint32_t sure_until; /* it certainly was the key's version up to this revision */
    uint8_t open;
};

/* A call that may have made one revision between `first` and `last`. */
struct pending_call {
    const struct exchange *by;
    int64_t first;
    int64_t last;
    bool ended;  /* it had no effect after its response */
    bool placed; /* its revision is known, and is no gap */
    bool plain;  /* it changes one key */
};

/* A put or deletion in a pending call. */
struct pending_write {
    struct pending_call *call;
    size_t step; /* index among the steps of all branches */
    uint64_t value_hash;
    int64_t lease;
    uint8_t open;
};

struct pending_list {
    struct pending_write *items; /* by the time of sending */
    size_t count;
    size_t cap;
};

/* The pending writes of one key or range. */
struct pending_set {
    struct model_range range;
    struct pending_list puts;
    struct pending_list deletions;
    bool leased; /* one of the puts has a lease */
};

struct key {
    struct model_key base;
    struct pending_set *pending;
    bool leased;   /* a request may have attached it to a lease */
    bool implicit; /* it can change in a way that the values in requests do not show */
};

/* A deletion that no answer has shown, at one of the gaps between two revisions. */
struct unseen_deletion {
    const struct version *version;
    int64_t first;
    const struct exchange *witness;
    const struct unseen_deletion *next;
};

struct resignation {
    const struct pending_call *call;
    struct model_key *key;
};

struct pendings {
    ARRAY(struct resignation) resignations;
    ARRAY(struct pending_set *) ranges;
    ARRAY(int64_t) causes_ns;    /* for each possible cause of a revision: its earliest time */
    ARRAY(uint32_t) unanswered;  /* the revisions that need such a cause */
    struct map unseen_deletions; /* lists, by the revision of `version` */
    size_t ranks;
    ARRAY(struct vacancy *) vacancies;
    struct map vacancies_by_range;
};

static inline struct key *key_of(struct model_key *key)
{
    return (struct key *)key;
}
static inline struct version *version_of(struct model_version *version)
{
    return (struct version *)version;
}
static inline struct version *version_at(const struct model_key *key, int64_t revision)
{
    return version_of(model_get(key, revision));
}

/* unresolved_writes.c */
/* Notes what a call may have written beyond what its answer shows. */
void pendings_index(struct verifier *a, const struct exchange *x, const struct unpacked *u);
/* Notes the deletion of a call that may_have_resigned. */
void pendings_index_resignation(struct verifier *a, const struct exchange *x,
                                const struct unpacked *u);
/* After the replay: adds those of these deletions to `causes_ns` that can have made a revision. */
void pendings_add_resignation_causes(struct verifier *a);
/* Adds the writes of these steps as one pending call. */
struct pending_call *pendings_add(struct verifier *a, const struct exchange *x,
                                  const struct model_steps *steps);
/* True if the call may have made one of the gaps after the revision `after`, up to `until`. */
bool pending_fits(const struct verifier *a, const struct pending_call *call, int64_t after,
                  int64_t until);
/* Iterates over the sets that cover the key. *cursor begins at 0. Returns NULL at the end. */
const struct pending_set *pendings_of(const struct verifier *a, struct model_key *key,
                                      size_t *cursor);
/* Returns the doubts that pending calls cast on a key in these gaps. If only one can have deleted
 * it, sets *deleter. */
unsigned pendings_doubt(const struct verifier *a, struct model_key *key, int64_t after,
                        int64_t until, struct pending_call **deleter);
/* True if the range may have keys whose names the checker does not know. */
bool pendings_hide_keys(const struct verifier *a, struct model_range range, int64_t revision);

/* The calls that overlap a successful Lock and concern its key. Each may be NULL. */
struct lost_key {
    const struct exchange *remover; /* deletes the key, or grants its lease again */
    const struct exchange *creator; /* puts it again after that */
    bool is_certain; /* a grant has succeeded, so the earlier lease and its keys were gone */
};

/* lost_keys.c; it empties the scratch memory. */
struct lost_key lost_key_of(struct verifier *a, const struct exchange *lock, struct slice key);

/* absent_keys.c */
/* Notes that the keys of a range that are absent in the model at a revision certainly were so. */
void vacancy_add(struct verifier *a, struct model_range range, int64_t revision);
/* Returns the last gap up to a revision after which that was noted for the key, before any
 * further change of it; 0: none. */
int64_t vacancy_last(const struct verifier *a, const struct model_key *key, int64_t revision);

/* keys.c. Functions with a call `x` take its answer as a fact, and fail if that is impossible. */
unsigned key_doubt(struct verifier *a, struct model_key *key, int64_t revision);
/* `x` shows this version at a revision, except for the `open` fields. */
void key_shown(struct verifier *a, const struct exchange *x, const Mvccpb__KeyValue *kv,
               unsigned open, int64_t revision);
/* `x` shows that the key does not exist at a revision. */
void key_absent(struct verifier *a, const struct exchange *x, struct model_key *key,
                int64_t revision);
/* `x` shows that the gap that the model is at has deleted the key. */
void key_deleted(struct verifier *a, const struct exchange *x, struct model_key *key);
/* True if the key may have been attached to the lease, or not attached, at a state of the span. */
bool key_may_have_lease(struct verifier *a, struct model_key *key, int64_t id, bool attached,
                        struct span span);
/* Returns the branches that a transaction can take at the model's revision. `audit` is the audit.
 */
enum model_branch keys_branch(void *verifier, const Etcdserverpb__TxnRequest *txn);

/* What the response of a step shows of the state before it. */
struct view {
    Mvccpb__KeyValue *const *kvs;
    size_t kv_count;
    unsigned open; /* fields that are left out */
    int64_t count; /* number of keys in the range */
    bool counted;  /* false: the response shows nothing */
};

/* prior_keys.c */
struct view view_of(const Etcdserverpb__RequestOp *op, const void *result);
/* Ends the doubts that a view decides. Returns false if the response depends on remaining ones. */
bool view_learn(struct verifier *a, const struct exchange *x, const Etcdserverpb__RequestOp *op,
                const struct view *view);

#endif

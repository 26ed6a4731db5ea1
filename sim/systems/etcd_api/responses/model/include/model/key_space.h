/* The state of the model: every version of every key, and the leases.
 *
 * The model is etcd's API as a sequential program over its messages. It is written from etcd's
 * behaviour, is tested against stock etcd, and shares no logic with the server. It knows neither
 * time nor members. It forgets nothing, so setting `revision` back shows an earlier state. */
#ifndef MODEL_KEY_SPACE_H
#define MODEL_KEY_SPACE_H

#include "base/array.h"
#include "base/map.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

#define MODEL_LEVELS 12

/* An empty `end` means only `key`; "\0" means all keys from `key` on. */
struct model_range {
    struct slice key;
    struct slice end;
};

/* The range of a message with the fields `key` and `range_end`. */
#define MODEL_RANGE(message) \
    ((struct model_range){pb_slice((message)->key), pb_slice((message)->range_end)})

/* A put or deletion of a key. */
struct model_version {
    struct model_key *key;
    int64_t revision;
    int64_t create;
    int64_t version; /* 0: a deletion */
    int64_t lease;
    const uint8_t *value; /* without the repetitions of its last byte */
    uint32_t value_len;
    uint32_t repetitions;
};

/* Outside of the revisions [first, end) a key does not exist. */
struct model_lifetime {
    int64_t first;
    int64_t end;
};

struct model_key {
    struct slice name;
    ARRAY(struct model_version *) versions; /* by revision */
    /* The API leaves the order of keys open that a sort finds equal. The higher rank is first. */
    size_t rank;
    struct model_key **next; /* links of a skip list */
    /* for each link: of this key and of all that the link skips */
    struct model_lifetime *lifetimes;
    uint8_t levels;
    bool marked; /* it has versions that the lifetimes do not know yet */
};

struct model_lease {
    int64_t id;
    bool exists;
    ARRAY(struct model_key *) keys; /* all keys that were ever attached to it */
};

struct model {
    /* The model frees nothing: its owner frees each allocator as a whole. */
    struct mem *mem;
    struct mem *history; /* for versions */
    struct mem *scratch; /* for results */
    /* Sizes of these structs, which the owner may extend with fields of its own. */
    size_t key_size;
    size_t version_size;
    size_t lease_size;

    int64_t revision;
    int64_t compacted;                     /* -1 before the first compaction */
    bool wrote;                            /* the present request has changed a key */
    ARRAY(struct model_version *) changes; /* in the order in which watches receive them */
    ARRAY(struct model_lease *) leases;
    struct model_key *first[MODEL_LEVELS];
    ARRAY(struct model_key *) marked;
    struct map leases_by_id;
    struct map attached;
};

/* Makes an empty store. The allocators and sizes are set before. */
void model_init(struct model *m);
/* Returns an initialised message in scratch memory. */
void *model_message(struct mem *scratch, const ProtobufCMessageDescriptor *type);

bool model_covers(struct model_range range, struct slice name);
/* Returns the key, and adds it without versions if it is new. */
struct model_key *model_key(struct model *m, struct slice name);
/* These iterate over a range, deleted keys too. They return NULL at its end. */
struct model_key *model_first(struct model *m, struct model_range range);
struct model_key *model_next(const struct model_key *key, struct model_range range);
#define MODEL_EACH(key, m, range)                                      \
    for (struct model_key *key = model_first(m, range); (key) != NULL; \
         (key) = model_next(key, range))
/* These skip the keys that do not exist at a revision, in less time than visiting them takes. */
struct model_key *model_first_at(struct model *m, struct model_range range, int64_t revision);
struct model_key *model_next_at(const struct model_key *key, struct model_range range,
                                int64_t revision);
#define MODEL_EACH_AT(key, m, range, revision)                                      \
    for (struct model_key *key = model_first_at(m, range, revision); (key) != NULL; \
         (key) = model_next_at(key, range, revision))

/* Returns the revision that the present request reads, which includes its own writes. */
static inline int64_t model_now(const struct model *m)
{
    return m->revision + m->wrote;
}
/* Returns the number of versions up to this revision. */
size_t model_versions_until(const struct model_key *key, int64_t revision);
/* Returns the key's version at a revision; NULL if the key did not exist. */
struct model_version *model_get(const struct model_key *key, int64_t revision);
/* Adds a version at any revision, without an event. It is a deletion until its fields are set. */
struct model_version *model_insert(struct model *m, struct model_key *key, int64_t revision);
/* The same for a change by the present request, with an event. */
struct model_version *model_change(struct model *m, struct model_key *key);
/* Ends the present request: if it has changed keys, they share one new revision. */
void model_commit(struct model *m);

void model_set_value(struct model *m, struct model_version *version, struct slice value);
struct slice model_value(struct model *m, const struct model_version *version);
Mvccpb__KeyValue *model_kv(struct model *m, const struct model_version *version);

/* Returns the lease, and adds it as one that does not exist if it is new. */
struct model_lease *model_lease(struct model *m, int64_t id);
/* Adds the key to the `keys` of a lease. Does nothing for the ID 0. */
void model_attach(struct model *m, struct model_key *key, int64_t id);
/* Returns the error of a LeaseGrant, or 0. */
int model_grant_check(struct model *m, const Etcdserverpb__LeaseGrantRequest *request);
/* Returns the time to live in seconds that a member with this election timeout grants. */
int64_t model_granted_ttl(int64_t requested, int64_t election_ns);
/* Ends a lease and deletes its keys. */
void model_revoke(struct model *m, struct model_lease *lease);

#endif

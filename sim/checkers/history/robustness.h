/* A report of etcd's robustness tests, and the store against which it is checked.
 *
 * Answers carry revisions, so the search has to guess only which unanswered writes have made the
 * revisions that no answer claims. Reads of old revisions and events of watches are compared with
 * the store when it reaches their revision, so the store keeps no history. */
#ifndef HISTORY_ROBUSTNESS_H
#define HISTORY_ROBUSTNESS_H

#include "base/array.h"
#include "base/map.h"
#include "search.h"

/* A key as the store has it, or as a client saw it. */
struct etcd_kv {
    struct etcd_key *key;
    struct etcd_value *value; /* NULL: the key does not exist */
    int64_t mod;
    int64_t version; /* 0 in reports that do not record it */
    int64_t lease;
};

/* A client saw that the last change of a key up to revision `at` was in revision `mod`. */
struct etcd_sighting {
    int64_t at;
    int64_t mod;
};

/* Keys, and the values of one key, exist once each, so pointers to them can be compared. */
struct etcd_key {
    struct slice name;
    uint64_t hash;
    size_t index; /* in etcd_report.keys */
    struct etcd_kv now;
    ARRAY(struct etcd_sighting) sightings; /* by `at` */
};

struct etcd_value {
    const char *text; /* in quotes, or the hash by which a report stands for a long value */
    uint64_t hash;
    size_t puts; /* number of operations that put it */
    int64_t mod; /* revision with which a client saw it; 0: none did */
};

enum etcd_type {
    ETCD_RANGE,
    ETCD_PUT,
    ETCD_DELETE,
    ETCD_TXN,
    ETCD_GRANT,
    ETCD_REVOKE,
    ETCD_COMPACT,
    ETCD_DEFRAGMENT
};

/* A range, put or deletion, with its result. */
struct etcd_operation {
    enum etcd_type type;
    struct etcd_kv kv; /* the key, and what a put stores */
    struct slice end;
    int64_t limit;
    bool keys_only;
    ARRAY(struct etcd_kv) shown;
    int64_t count; /* of keys in the range, or of deleted keys */
};

struct etcd_request {
    struct search_op op;
    const char *file;
    size_t line;
    enum etcd_type type;
    int64_t number;                   /* the lease, or the revision to read or compact */
    ARRAY(struct etcd_kv) conditions; /* each compares `version` if that is set, otherwise `mod` */
    ARRAY(struct etcd_operation) branches[2]; /* on success and on failure; a range is the first */
    bool failure;
    size_t results;
    bool compacted; /* the answer is the error "required revision has been compacted" */
    bool future;    /* or "required revision is a future revision" */
    struct etcd_revision *revision; /* in the header of the answer; NULL: it says nothing */
};

struct etcd_event {
    struct etcd_kv kv;
    struct etcd_kv previous; /* without a value if the event has none */
    bool creates;
};

struct etcd_watch {
    const char *file;
    size_t line;
    struct slice key;
    bool prefix;
    int64_t first; /* it has to have all events from this revision */
    int64_t last;  /* to this one */
    ARRAY(struct etcd_event) events;
};

struct etcd_revision {
    int64_t number;
    size_t waiting;      /* answers with this revision that are not in the order yet */
    bool claimed;        /* true if an answered write has made it */
    struct etcd_kv seen; /* one of its changes, as a client saw it; without a key: none did */
    ARRAY(const struct etcd_request *) reads; /* those that ask for this revision */
};

/* What takes a request back. */
struct etcd_undo {
    size_t changes;
    int64_t revision;
    int64_t compacted;
    uint64_t hash;
    bool toggled_lease;
    bool guessed_compaction; /* true if the request is an unanswered compaction */
};

struct etcd_report {
    struct search_model model;
    struct recorded *r;
    ARRAY(struct search_op *) requests;
    ARRAY(struct etcd_watch) watches;
    ARRAY(struct etcd_key *) keys; /* sorted by name once all files are read */
    struct map keys_by_hash;
    struct map values;
    struct map revisions;
    struct map ignored;    /* unknown fields that have got a warning */
    int64_t last_revision; /* the highest of all answers */
    bool has_creates;      /* true if the report records which events create their keys */
    bool has_compacted;    /* true if an answer says that a revision is compacted */
    struct buf disorder;   /* describes the first watch whose events are out of order */
    /* The store, beside etcd_key.now. */
    int64_t revision;
    int64_t compacted;
    struct map leases;
    ARRAY(struct etcd_kv) changes; /* what each changed key was before */
    ARRAY(struct etcd_undo) undos;
};

/* robustness_read.c: adds the requests or watches of a file. Returns ERR_INVALID with a reason. */
int etcd_read(struct etcd_report *report, const struct recorded_file *file) MUST_CHECK;
/* Returns what is known about a revision, which is added if it is new. */
struct etcd_revision *etcd_revision(struct etcd_report *report, int64_t number);

/* robustness_model.c: makes report->model an empty store. */
void etcd_model_init(struct etcd_report *report);
uint64_t etcd_kv_hash(const struct etcd_kv *kv);

#endif

/* Keys and the records of their revisions. Private to the store.
 *
 * A record is written once and never changes. A tombstone is a record with version 0. A key holds
 * its records oldest first; the first one lies inside the key, because most keys have only one.
 *
 * A put that repeats the value of its key does not store it again: the new record refers to the
 * record that has the value, whose memory stays until no record needs it. Programs that renew their
 * entries by such puts are common, and would else fill the memory between two compactions. */
#ifndef MVCC_RECORD_H
#define MVCC_RECORD_H

#include "mvcc/mvcc.h"

struct record {
    struct key *key;
    revision_t mod;
    revision_t create; /* revision at which the key was created; 0 for a tombstone */
    int64_t version;   /* version of the key; 0 for a tombstone */
    int64_t lease;
    uint32_t sub; /* sub-revision: position of the record within its revision */
    uint32_t value_len;
    uint32_t users;  /* number of stored records, this one included, whose value is in `value`; 0:
                        the value is in another record, whose address is in `value` */
    uint8_t value[]; /* use record_value */
};

struct key {
    struct record **records;
    struct record *only; /* the only record: `records` points here while cap is 1 */
    uint64_t hash;       /* hash of `bytes`, the name of the key */
    uint32_t first;      /* index of the oldest record; compaction has removed the earlier ones */
    uint32_t count;
    uint32_t cap;
    uint32_t len;
    bool live; /* the newest record is not a tombstone */
    uint8_t bytes[];
};

/* The revision and sub-revision of a record. Each record of a store has a different one. */
struct stamp {
    revision_t mod;
    uint32_t sub;
};

static inline bool stamp_less(struct stamp a, struct stamp b)
{
    return a.mod < b.mod || (a.mod == b.mod && a.sub < b.sub);
}

static inline bool stamp_same(struct stamp a, struct stamp b)
{
    return a.mod == b.mod && a.sub == b.sub;
}

static inline struct stamp record_stamp(const struct record *record)
{
    return (struct stamp){record->mod, record->sub};
}

struct key *mvcc_key_new(struct mem *mem, struct slice bytes);
/* Frees the key, not its records. */
void mvcc_key_free(struct key *key, struct mem *mem);
/* Adds the record to its key, whose other records must be older. */
void mvcc_key_push(struct key *key, struct record *record, struct mem *mem);
/* Removes the oldest record from the key; the caller frees it. If the key has no more records, it
 * must be removed. */
void mvcc_key_pop(struct key *key, struct mem *mem);
/* Returns the newest record of the key before the stamp `end`; NULL if the key does not exist at
 * that time. */
const struct record *mvcc_key_before(const struct key *key, struct stamp end);
/* Returns the newest record of the key at the revision; NULL if the key does not exist at that
 * time. */
static inline const struct record *mvcc_key_at(const struct key *key, revision_t revision)
{
    return mvcc_key_before(key, (struct stamp){revision + 1, 0});
}

static inline struct slice key_slice(const struct key *key)
{
    return slice_of(key->bytes, key->len);
}

/* Returns the i-th record of the key; 0 is the oldest. */
static inline struct record *key_record(const struct key *key, uint32_t i)
{
    return key->records[key->first + i];
}

/* Returns the newest record of the key; NULL if the key does not exist now. */
static inline const struct record *key_now(const struct key *key)
{
    return key->live ? key_record(key, key->count - 1) : NULL;
}

static inline bool record_is_tombstone(const struct record *record)
{
    return record->version == 0;
}

/* The sub-revision of a placeholder, which no transaction reaches. */
#define PLACEHOLDER_SUB (UINT32_MAX - 1)

/* True for a tombstone that deleted no key, and only shows the revision of a store (load.c). */
static inline bool record_is_placeholder(const struct record *record)
{
    return record->sub == PLACEHOLDER_SUB && record_is_tombstone(record);
}

/* Returns the record that has the value of this one, whose `users` are 0. */
static inline struct record *record_lender(const struct record *record)
{
    struct record *lender;
    memcpy(&lender, record->value, sizeof(lender));
    return lender;
}

static inline struct slice record_value(const struct record *record)
{
    const struct record *holder = record->users > 0 ? record : record_lender(record);
    return slice_of(holder->value, record->value_len);
}

/* Creates the next record of the key. The caller sets the fields up to `sub`. */
struct record *mvcc_record_new(struct mem *mem, struct key *key, struct slice value);
/* Frees a record that its key and the history do not have any more. */
void mvcc_record_free(struct record *record, struct mem *mem);
/* Returns a hash of all fields of the record and of its key. */
uint64_t mvcc_record_hash(const struct record *record);
/* Returns the bytes that mvcc_size counts for the record. */
uint64_t mvcc_record_size(const struct record *record);

struct mvcc_kv mvcc_record_kv(const struct record *record);

#endif

/* The engine's log: consecutive entries after a base.
 *
 * It has the entries base+1..last. The base and earlier entries were compacted or are covered by a
 * snapshot. The oldest entries can be spilled: of those, memory has only the terms and sizes, and
 * the host reads them from its disk when it needs them. The log owns the payloads in
 * memory. It does not know which entries are committed or durable.
 * The cost of an operation depends on the number of entries that it adds or removes, plus a binary
 * search over the terms, not on the length of the log.
 *
 * Invariants: base <= spilled <= last; terms never decrease; base_term <= term of the first entry;
 * `runs` has the first index of each term; `confs` has the index of each conf entry that
 * entries_forget_confs has not removed. */
#ifndef RAFT_LOG_H
#define RAFT_LOG_H

#include "raft/entry.h"

/* A queue of log indexes in increasing order, each with a value. Marks are added and removed at the
 * end when the log is appended or truncated, and removed at the front when it is compacted. */
struct mark {
    index_t index;
    uint64_t value;
};

struct marks {
    struct mark *items;
    size_t head;
    size_t count;
    size_t cap;
};

/* The sizes of the payloads of the spilled entries, the first one at items[head]. */
struct sizes {
    uint32_t *items;
    size_t head;
    size_t cap;
};

struct entries {
    struct mem *mem;
    /* Array of the entries after `spilled`; they are entries[head] to entries[head + count - 1]. */
    struct raft_entry *entries;
    size_t head;
    size_t count;
    size_t cap;
    uint64_t bytes; /* memory that these entries use, about */
    index_t base;
    term_t base_term;
    index_t spilled; /* last entry that is only on the host's disk; the base if there is none */
    struct sizes sizes;
    struct marks runs;  /* the first index of each term, with the term as value */
    struct marks confs; /* the indexes of conf entries that are not applied */
};

void entries_init(struct entries *log, struct mem *mem);
void entries_fini(struct entries *log);

static inline index_t entries_last(const struct entries *log)
{
    return log->spilled + log->count;
}

static inline bool entries_has(const struct entries *log, index_t index)
{
    return index > log->base && index <= entries_last(log);
}

/* Returns the entry at `index`, which must be in the log and not spilled. Valid until the log
 * changes. */
static inline const struct raft_entry *entries_at(const struct entries *log, index_t index)
{
    return &log->entries[log->head + (size_t)(index - log->spilled - 1)];
}

/* Returns the size of the payload of the entry at `index`, which must be in the log. */
static inline size_t entries_size(const struct entries *log, index_t index)
{
    return index > log->spilled
               ? entries_at(log, index)->payload.len
               : log->sizes.items[log->sizes.head + (size_t)(index - log->base - 1)];
}

/* Returns the term of the entry at `index`, which may be the base; 0 if it is unknown. */
term_t entries_term(const struct entries *log, index_t index);
/* Appends an entry with the next index and a copy of the payload. If the payload has only a length,
 * the entry must be spilled at once. */
void entries_append(struct entries *log, term_t term, enum raft_entry_type type,
                    struct slice payload);
/* Removes the oldest entries from memory, none after `to`, until the others use at most bytes_max.
 * The host must have them on its disk. */
void entries_spill(struct entries *log, index_t to, uint64_t bytes_max);
/* Removes the entries from `from` to the end; spilled < from <= last. */
void entries_truncate(struct entries *log, index_t from);
/* Removes the entries through `to`, which becomes the base; base < to <= last. */
void entries_compact(struct entries *log, index_t to);
/* Removes all entries and sets the base to (index, term). */
void entries_reset(struct entries *log, index_t index, term_t term);
/* Returns the largest index <= `index` whose entry has a term <= `term`, or else the base. */
index_t entries_find_term(const struct entries *log, index_t index, term_t term);

/* Removes the conf entries through `applied` from `confs`. */
void entries_forget_confs(struct entries *log, index_t applied);
/* Return the first and the last index in `confs`; 0 if it is empty. */
index_t entries_first_conf(const struct entries *log);
index_t entries_last_conf(const struct entries *log);

#endif

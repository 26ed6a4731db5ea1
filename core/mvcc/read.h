/* Functions that range.c and read.c share, and the state of a read that is made in steps. */
#ifndef MVCC_READ_H
#define MVCC_READ_H

#include "store.h"

/* True if the record's revisions are within the requested bounds. */
bool mvcc_in_bounds(const struct mvcc_range *r, const struct record *record);
/* Returns how many keys to collect before the answer is sorted and cut to its limit: one more than
 * the limit, to know whether there are more, or all keys if there are bounds or a sort order. Like
 * etcd, it ignores the sort target if the order is NONE (see mvcc_range). */
uint64_t mvcc_take_max(const struct mvcc_range *r);
/* Returns ERR_ETCD_FUTURE_REV or ERR_ETCD_COMPACTED if the revision cannot be read, else 0. */
MUST_CHECK int mvcc_may_read(const struct mvcc *m, revision_t revision);

/* Returns a number by which keys are sorted, for all targets except MVCC_TARGET_KEY. For values it
 * is made of the first 8 bytes; values with equal numbers are compared as a whole. */
uint64_t mvcc_rank(int32_t target, const struct mvcc_kv *kv);
static inline int mvcc_rank_cmp(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* One item of the merge sort, which is done in steps: each pass merges two sorted runs into one of
 * twice the length. */
struct sort_item {
    uint64_t rank;
    const struct record *record;
};

struct sorting {
    struct mem *mem;
    int32_t target;
    bool descending;
    struct sort_item *items;
    struct sort_item *merged; /* output of the current pass */
    size_t count;
    size_t run; /* length of the runs that are sorted already */
    size_t begin;
    size_t left; /* `left` and `right` are the next items of the two runs that are being merged; the
                    first run begins at `begin` */
    size_t right;
};

/* Allocates memory for `most` records, but writes only to the part that is used. */
void mvcc_sort_init(struct sorting *s, const struct mvcc_range *request, size_t most,
                    struct mem *mem);
void mvcc_sort_fini(struct sorting *s);
void mvcc_sort_add(struct sorting *s, const struct record *record);
/* Continues the sort with about `work` comparisons. Returns true while the sort is unfinished.
 * Equal items keep their order. */
bool mvcc_sort_step(struct sorting *s, size_t work);

enum read_phase {
    READ_SELECTING, /* first pass: the read selects and counts the keys of its range */
    READ_SORTING,
    READ_MEASURING, /* the read adds up the size of the sorted answer */
    READ_GIVING,
};

struct mvcc_read {
    struct list link; /* link in mvcc.reads */
    struct mvcc *m;
    struct mvcc_range request; /* the request; its key and range_end are stored in `own` */
    struct buf own;
    size_t (*measure)(const struct mvcc_kv *kv);
    enum read_phase phase;
    struct stamp end; /* position in the history of all records; the read sees earlier ones */
    bool sorted;      /* the result is sorted by something other than the key */
    bool counting;    /* result.count has to be counted, because the index does not know it */
    uint64_t max;
    uint64_t taken;
    struct index_range rest; /* part of the range that was not visited yet in the current pass */
    struct buf edge; /* bound at which `rest` continues: its begin or, if descending, its end */
    uint64_t given;
    uint64_t resume; /* value of `given` at which the read continues when it is sorted again */
    uint64_t work;
    struct mvcc_read_result result;
    struct sorting sorting;
};

#endif

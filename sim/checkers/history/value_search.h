/* Internals of the black-box check: value_search_build.c groups the requests of a history by the
 * keys they share and converts one group to requests on numbered keys and values,
 * value_search_step.c appends one request to the order and removes it again, value_search.c
 * searches. */
#ifndef CHECK_BOX_INTERNAL_H
#define CHECK_BOX_INTERNAL_H

#include "history.h"
#include "history/value_search.h"

/* A pair is a key with one of its values, or with no value ("absent"); pairs are numbered. PAIR_ANY
 * stands for every pair of the key. */
#define PAIR_ANY UINT32_MAX

struct value_search_op {
    size_t number; /* index of the request in the history */
    enum history_kind kind;
    /* true if the request was answered, so that it must be in the order; others may be left out */
    bool required;
    bool serial;  /* true for a serializable read of one key, which is not in the ring `calls` */
    size_t first; /* the request concerns the keys [first, last) */
    size_t last;
    size_t wants;  /* RANGE: index in box.wants of the pair that the read shows for its first key */
    uint32_t pair; /* PUT: the pair that the write produces */
    uint32_t from; /* PUT: the pair that must be present before the write; PAIR_ANY: any */
    size_t count;  /* DELETE, if answered: number of deleted keys */
    size_t twin;   /* unknown outcome: the first such request that has the same effect */
    int64_t call_ns;
    int64_t return_ns;
};

/* A request of the history that has to be ordered. */
struct value_search_item {
    uint32_t part; /* number of the first key in the group to which the request belongs */
    uint32_t number;
};

/* A group of requests that share keys: it has the keys [first_key, last_key) and the requests
 * plan[from, to). */
struct value_search_part {
    size_t from;
    size_t to;
    size_t first_key;
    size_t last_key;
};

/* A doubly linked ring of request numbers; the head has the number after the last request. Requests
 * are removed and put back in reverse order, so a removed request keeps valid neighbours. */
struct ring {
    size_t *prev;
    size_t *next;
};

struct undo {
    size_t key;
    uint32_t pair;
    size_t writer;
};

enum move {
    MOVE_ORDER, /* the request is the next one in the order */
    MOVE_DROP,  /* a write with unknown outcome is left out */
    MOVE_PARK,  /* such a write waits until an equivalent one has left the ring `calls` */
};

struct taken {
    size_t op;
    enum move move;
    size_t prev;     /* the request before it in the ring `calls` */
    size_t follower; /* the parked write that has taken its place in that ring, or NOBODY */
    size_t ahead;    /* MOVE_PARK: the write for which it waits */
    size_t undos;    /* number of entries in `undos` before this request was added */
};

struct mark {
    uint64_t a;
    uint64_t b;
};

struct value_search {
    struct history_checker j; /* the history that is checked, with its keys */
    struct value_search_limits limits;
    struct value_search_verdict *verdict;
    struct mem *mem;

    struct value_search_item *plan; /* all requests that have to be ordered, sorted by group */
    size_t plan_count;

    /* The following fields describe the group that is being searched. */
    struct value_search_op *ops; /* the requests of the group, sorted by the time of their call */
    size_t count;
    uint32_t *wants;
    size_t want_count;
    /* the value of each pair; ptr NULL and len 0: the key is absent, or its value is empty */
    struct slice *values;
    size_t pair_count;
    uint32_t *absent; /* for each key: the number of its absent pair */

    /* The following fields describe the order that was built so far. */
    uint32_t *state; /* for each key: the number of its present pair */
    size_t *writer;  /* for each key: the write that produced the present pair, or NOBODY */
    /* for each pair: number of unordered answered reads that show it, and of unordered answered
     * swaps that replace it */
    size_t *need;
    /* for each pair: number of unordered swaps with unknown outcome that replace it; they may be
     * left out */
    size_t *hope;
    size_t *make;   /* for each pair: number of unordered writes that can produce it */
    size_t *counts; /* for each key: number of unordered answered deletes whose range contains it */
    size_t *serial_of;   /* for each pair: the serializable read that shows it, or NOBODY */
    bool *is_taken;      /* for each request: true if it is in the order */
    struct ring calls;   /* unordered requests except serial ones, sorted by call time */
    struct ring returns; /* unordered answered requests, sorted by return time */
    bool *is_aside;      /* for each request: true if it is dropped or parked */
    size_t *behind;      /* for each request: the next parked write in its queue, or NOBODY */
    /* The write behind which equivalent ones were last parked: for each `twin`, and for each key
     * for the puts whose value nothing shows. Only hints, which backtracking does not restore. */
    size_t *last_twin;
    size_t *last_unseen;
    struct taken *trail; /* the moves that have led to this order, the first one first */
    size_t trail_count;
    size_t trail_cap;
    size_t trail_answered; /* number of answered requests in `trail` */
    struct undo *undos;
    size_t undo_count;
    size_t undo_cap;
    struct mark mark; /* hash of the ordered requests and the present state */

    struct mark *seen; /* hash table of visited states; {0, 0}: empty slot */
    size_t seen_cap;
    size_t seen_count;

    /* The longest order found in this group, to explain a rejection. */
    size_t best;       /* number of answered requests in that order */
    size_t best_stuck; /* the answered request that could not be ordered next */
    /* A key of the request best_stuck, if possible one whose present pair does not fit the request.
     * best_pair is this present pair, and best_writer the write that produced it, or NOBODY. */
    size_t best_key;
    uint32_t best_pair;
    size_t best_writer;
    /* A read that has to come before best_stuck because it shows the present pair; NOBODY: none. */
    size_t best_reader;
};

/* value_search_build.c: converts a history for the search. */
/* Groups the requests by the keys that they share. Returns false if a single request has already
 * decided the verdict. */
bool value_search_plan(struct value_search *box);
/* Replaces the group in *part by the next one, or a zeroed *part by the first one. Returns false if
 * there is no further group. */
bool value_search_next_part(const struct value_search *box, struct value_search_part *part);
/* Numbers the keys, values and requests of a group for the search. value_search_clear frees what it
 * allocates. */
void value_search_build(struct value_search *box, const struct value_search_part *part);
void value_search_clear(struct value_search *box);
void value_search_free(struct value_search *box);

/* value_search_step.c: appends requests to the order, and removes them. */
/* Begins the search in a group with an empty order. */
void value_search_begin(struct value_search *box);
/* True if the request, coming next in the order, would get the answer that it really got. Counts
 * the steps of the search. */
bool value_search_fits(struct value_search *box, const struct value_search_op *op);
void value_search_take(struct value_search *box, size_t op);
/* Take a write with unknown outcome out of the ring `calls`: for good, or until the equivalent
 * write `ahead` leaves that ring. Both writes must have been called early enough to come next. */
void value_search_drop(struct value_search *box, size_t op);
void value_search_park(struct value_search *box, size_t op, size_t ahead);
/* Takes back all but the first `count` moves, the last one first. */
void value_search_untake(struct value_search *box, size_t count);
static inline bool value_search_spent(const struct value_search *box)
{
    return box->verdict->steps > box->limits.steps;
}

#endif

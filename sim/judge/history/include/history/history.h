/* Records what clients did and saw, and judges whether a key-value store with one copy could have
 * given the same answers.
 *
 * Requests are added when they end, or at the end of the run if they never did; history_check then
 * judges all of them. It orders the requests by the revisions in their answers, checks that this
 * order agrees with real time, and replays it on a model. That is exact, and near-linear in the
 * number of requests.
 *
 * A request without an answer (a timeout) is *unknown*, not failed: it may have taken effect at any
 * time after its call, or never. A revision that no answered write explains must come from an
 * unknown write; the values that reads show with that revision tell which write it was. */
#ifndef HISTORY_HISTORY_H
#define HISTORY_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/mem.h"
#include "base/slice.h"
#include "base/types.h"

struct history;

enum history_kind {
    HISTORY_PUT,
    HISTORY_DELETE,
    HISTORY_RANGE,
};

enum history_outcome {
    HISTORY_OK,
    HISTORY_REFUSED, /* the request certainly had no effect */
    HISTORY_UNKNOWN,
};

struct history_kv {
    struct slice key;
    struct slice value;
    revision_t create_revision;
    revision_t mod_revision;
    int64_t version;
};

/* The `count` of a deletion whose answer does not tell it. Only history/box.h takes this. */
#define HISTORY_ANY_COUNT SIZE_MAX

struct history_op {
    const char *client; /* name of the client in messages; copied */
    enum history_kind kind;
    enum history_outcome outcome;
    bool serializable; /* RANGE: may return an old state, but only one that existed */
    bool partial;      /* RANGE: has a limit; missing keys are not judged */
    struct slice key;
    /* RANGE, DELETE: end of the key range, as in etcd; empty: only `key`; "\0": all keys from `key`
     * on */
    struct slice end;
    struct slice value; /* PUT: the new value */
    /* True for a compare-and-swap: a transaction that puts `value` if the key has the value
     * `expected` (empty: if it does not exist), and else reads the key. It counts as a PUT if it
     * has put the value or if its outcome is unknown, and else as a RANGE. */
    bool swap;
    struct slice expected;
    int64_t call_ns;
    int64_t return_ns; /* time of the answer; not set if the outcome is unknown */
    /* The following fields contain the answer. */
    revision_t revision;          /* revision in the header of the answer; 0: not known */
    uint64_t member;              /* ID of the member that answered; 0: not known */
    const struct history_kv *kvs; /* RANGE: the keys that the answer shows, in ascending order */
    size_t count; /* RANGE: number of keys in `kvs`; DELETE: number of deleted keys */
};

struct history *history_new(struct mem *mem);
/* Makes a history that does not copy names, keys and values; they must exist longer than the
 * history. This halves the memory that long histories need. */
struct history *history_borrowing(struct mem *mem);
void history_free(struct history *history);
/* Adds a copy of the request. Returns its number, counted from 0. */
size_t history_add(struct history *history, const struct history_op *op);
size_t history_count(const struct history *history);
/* Records that a member was started. After this start, its answers may show older states than its
 * earlier answers. */
void history_started(struct history *history, uint64_t member, int64_t time_ns);
/* Reads requests from JSON, as docs/histories.md describes it. Returns ERR_INVALID with the line
 * and the reason in `mistake`. Appends a line to `warnings` for what it ignores. */
int history_read(struct history *history, struct slice text, struct buf *mistake,
                 struct buf *warnings) MUST_CHECK;

enum history_result {
    HISTORY_LINEARIZABLE,
    HISTORY_VIOLATED,
    /* the history could not be judged: no request was answered, or too many are unknown */
    HISTORY_UNDECIDED,
};

struct history_verdict {
    enum history_result result;
    const char *rule; /* name of the broken rule, such as "stale-read"; "": no rule was broken */
    char text[1024];  /* what is wrong, followed by the requests concerned, one a line */
    size_t shown[2];  /* numbers of the requests that `text` names */
    size_t shown_count;
    size_t ok; /* number of answered requests */
    size_t unknown;
};

/* Judges all requests so far. Rules: real-time, stale-read, wrong-value, lost-write, phantom (a
 * value or revision that no request wrote), refused-took-effect, same-revision, wrong-count,
 * wrong-compare (a compare-and-swap took the wrong branch). */
void history_check(const struct history *history, struct history_verdict *verdict);

#endif

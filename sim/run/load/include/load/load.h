/* Clients of the testbed: a program on an env that sends requests to the cluster and reports the
 * results. It uses core/client, so real bytes go over simulated connections.
 *
 * Calling: with an interval, `open` sends a request at each interval, and `paced` skips an interval
 * while a request is waiting for its answer. Without an interval (`closed`) each request is sent
 * when the one before it was answered.
 * Sessions: `fresh` uses a new client for each request, so that no back-off from earlier failures
 * delays it; `lasting` uses one client for all requests.
 *
 * The program knows nothing of scenarios. It writes one line to its standard output for each call,
 * and one for its end. load_line_read reads them:
 *
 *   call N KIND KEY VALUE
 *   done N OUTCOME REVISION CREATE MOD VERSION MEMBER TEXT
 *
 * N        number of the call, from 1
 * VALUE    only of a put; of a txn, two words: the value that it expects ("-": the key does not
 *          exist) and the one that it puts
 * OUTCOME  ok, refused (certainly without effect) or unknown
 * REVISION from the answer's header
 * CREATE, MOD, VERSION   of the key that was read; VERSION of a delete: number of deleted keys
 * MEMBER   ID of the member that answered
 * TEXT     the value that was read, or the error
 *
 * A txn is a compare-and-swap: if the key does not have the expected value, the txn reads it. If
 * the txn put its value, MOD is the revision of that put, and CREATE and VERSION are 0.
 *
 * Some `get-serializable` requests ask for an earlier revision. Their REVISION is that one, and
 * their MEMBER is 0.
 *
 * Numbers that do not apply are 0. `list` and `clear` read and delete all keys that begin with KEY,
 * which ends with a slash. Their VERSION is the number of these keys. The TEXT of a list has five
 * words for each key: the key, CREATE, MOD, VERSION and the value.
 *
 * `watch` receives the events of these keys for two seconds, and continues where the previous watch
 * of the client has ended. REVISION and CREATE are the last and first revision that it covers,
 * VERSION is the number of events. The TEXT has four words for each: the revision, after a "|" if
 * it is the first event of a response; the key; the version, 0 for a deletion; the beginning of the
 * value, or "-".
 *
 * `lease` takes a lease with two keys, changes one of them, renews the lease twice and lets it
 * expire. CREATE is its time to live and MOD the time from the last successful renewal until the
 * client saw that a key was gone, both in ms. VERSION is the number of its keys that still existed
 * then.
 *
 * `lock` takes the lock KEY and holds it for a moment. Its TEXT is the ID of the lease. The client
 * releases the lock with a second request, `unlock`, whose VALUE is the same ID.
 *
 * The kinds `random-…` and `kubernetes` may make many calls (activity.h). Their KEY ends with their
 * seed, and VALUE is the size of their values. They are ok if any call was acknowledged.
 *
 * The TEXT of `random-resume` has a part for each watch, which ends with ";": the prefix of its
 * keys; the first and the last revision of which it must have all events; "dropped" if it has ended
 * with its connection, or else "-"; and the revisions that it has received, in their order.
 *
 * Some kinds compare what no call shows, and print a line for each comparison:
 *
 *   check SUBJECT HELD TEXT
 *
 * SUBJECT is a number of `enum load_check`, HELD is 1 or 0, and TEXT says what is wrong. */
#ifndef LOAD_LOAD_H
#define LOAD_LOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"
#include "env/env.h"

#define LOAD_KINDS    33
#define LOAD_SEED_MAX 999999999
/* The password with which clients and the nemesis create the user root. */
#define LOAD_ROOT_PASSWORD "secret"

/* Arguments, each `--name=value`:
 *   --endpoints=URL,URL…
 *   --kind=KIND, or --mix=N,N,…: the share of each kind, in the order of `kinds` in requester.c
 *   --key=KEY               --keys=N: use the keys KEY/1 to KEY/N
 *   --zipf-tenths=N: skew of the choice of keys; 0: none
 *   --interval-ns=N         0: each request follows the answer to the one before
 *   --calling=open|paced    default: open
 *   --session=fresh|lasting default: fresh with an interval, lasting without
 *   --balancer=round-robin|pinned|single  default: round-robin
 *   --timeout-ns=N          --count=N: number of requests; 0: no end
 *   --retries=N             how often a plain read or write with an unknown outcome is sent again
 *   --retry-pause-ns=N      the pause before that; each retry is a new call of the same request
 *   --name=NAME             the value of the N-th request, if a put, is "NAME-N"
 *   --requests='AT_NS KIND KEY BYTES …': these requests instead of drawn ones, each at its time.
 *                           KIND is the place in --mix, KEY the number of a key, a seed or 0
 *   --value-bytes=N         fills values up to this length with dots
 *   --value-bytes-max=N     draws the length between both numbers */
extern const struct env_program load_program;

#define LOAD_CHECK "check "

enum load_check {
    LOAD_CHECK_HTTP,
    LOAD_CHECK_COMMAND,
    /* HELD: the member has said that it is healthy. TEXT has the nanoseconds since the request, the
     * endpoint and the page. */
    LOAD_CHECK_HEALTH
};

enum load_outcome {
    LOAD_OK,
    LOAD_REFUSED,
    LOAD_UNKNOWN
};

struct load_line {
    bool done; /* true: a `done` line; false: a `call` line */
    uint64_t n;
    struct slice kind; /* kind of the request; only in a `call` line */
    struct slice key;
    enum load_outcome outcome;
    int64_t revision;
    int64_t create;
    int64_t mod;
    int64_t version;
    uint64_t member;
    struct slice text;
};

/* A request of the argument --requests. */
struct load_wanted {
    int64_t at_ns;
    uint64_t kind;
    uint64_t key;
    uint64_t bytes;
};

/* Removes the first request from the text and returns it in *wanted. Returns false if there is
 * none. */
bool load_wanted_take(struct slice *text, struct load_wanted *wanted);

/* Reads one line of the output, without its newline. The texts in *line point into `text`. Returns
 * ERR_PROTO if the line is malformed. */
int load_line_read(struct slice text, struct load_line *line) MUST_CHECK;

/* Appends the range_end of a request for all keys that begin with `beginning`. The last byte of
 * `beginning` must not be 0xFF. */
void load_end_of(struct slice beginning, struct buf *end);

const char *load_outcome_name(enum load_outcome outcome);

/* Returns what a client may conclude about its request from the text of an error, such as
 * "etcdserver: …" or "context deadline exceeded". */
enum load_outcome load_outcome_of(struct slice error);

#endif

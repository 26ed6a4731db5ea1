/* How clients have used keys, leases and watches before a complaint. Private to this module. */
#ifndef SUSPECTS_USAGE_H
#define SUSPECTS_USAGE_H

#include "base/each.h"
#include "base/macros.h"
#include "suspects/suspects.h"

/* As in etcd, an empty end means one key, and "\0" all later ones. */
struct key_range {
    struct slice key;
    struct slice end;
};

enum access_kind {
    ACCESS_READ,
    ACCESS_EVENT, /* of a watch */
    ACCESS_PUT,
    ACCESS_DELETE,
};

enum access_result {
    ACCESS_DONE,
    ACCESS_IN_DOUBT, /* the client got no response, or an error that does not tell */
    ACCESS_NOT_DONE, /* a compare of its transaction failed, or the server refused it */
};

/* One process of a client. */
struct actor {
    const char *name;
    size_t instance;  /* SIZE_MAX: it is one of Quorate's own clients */
    int64_t since_ns; /* when the previous process ended; NEVER_NS: it is the first */
};

/* An operation of a call, or an event of a watch. */
struct access {
    enum access_kind kind;
    enum access_result result;
    struct actor actor;
    const struct call *call;
    struct key_range range;
    struct slice value;
    int64_t lease;
    /* Of the state that was read, or that the write made; 0: it made none, as far as is known. */
    revision_t revision;
    int64_t sent_ns;
    int64_t end_ns;
    bool is_serializable;
    bool is_page;
    bool compares_key;
    bool compares_other_key;
};

struct watch {
    struct actor actor;
    const struct call *call;
    struct key_range range;
    int64_t id;
    revision_t asked; /* start_revision; 0: none */
    revision_t first; /* that it covers; 0: the server has not created it */
    revision_t last;  /* up to which it has delivered all events */
    int64_t sent_ns;
    int64_t heard_ns; /* its last response */
    int64_t ended_ns; /* INT64_MAX: it is open */
    bool is_compacted;
};

/* The client was told at `time_ns` that its lease lives until `until_ns`. */
struct lease_promise {
    int64_t lease;
    int64_t time_ns;
    int64_t until_ns;
};

enum mistake {
    MISTAKE_THEFT,
    MISTAKE_OVERWRITE,
    MISTAKE_EXPIRED_LEASE,
    MISTAKE_UNNOTICED_WRITE,
    MISTAKE_HALF_DONE,
    MISTAKE_REFUSED_WRITE,
    MISTAKE_WRITE_IN_DOUBT,
    MISTAKE_MISREAD_RESULT,
    MISTAKE_OUTLIER,
    MISTAKE_AFTER_TROUBLE,
    MISTAKE_STALE_READ,
    MISTAKE_TORN_READ,
    MISTAKE_WATCH_GAP,
    MISTAKE_RELISTING,
    MISTAKE_WATCH_REPLAY,
    MISTAKE_SILENT_WATCH,
};

enum strength {
    STRENGTH_WEAK = 1,    /* happens to every client under faults */
    STRENGTH_MEDIUM = 3,  /* correct programs have to be prepared for it */
    STRENGTH_UNUSUAL = 4, /* it differs from what this application otherwise does */
    STRENGTH_STRONG = 5,
};

struct finding {
    enum mistake kind;
    enum strength strength;
    struct key_range range; /* that it has harmed */
    struct suspect suspect;
    int score;
};

struct usage {
    const struct journal *journal;
    struct mem *mem;
    struct complaint complaint;
    ARRAY(struct access) accesses; /* by sent_ns */
    ARRAY(struct watch) watches;   /* likewise */
    ARRAY(struct lease_promise) renewals;
    ARRAY(struct finding) findings;
};

static inline bool is_write(const struct access *a)
{
    return a->kind == ACCESS_PUT || a->kind == ACCESS_DELETE;
}

/* True for a write that is known to have changed a key. */
static inline bool is_change(const struct access *a)
{
    return is_write(a) && a->revision != 0;
}

static inline bool is_of_instance(struct actor actor)
{
    return actor.instance != SIZE_MAX;
}

static inline bool same_actor(struct actor a, struct actor b)
{
    return is_of_instance(a) && a.instance == b.instance && a.since_ns == b.since_ns;
}

/* usage.c */
void usage_read(struct usage *u);
bool ranges_overlap(struct key_range a, struct key_range b);
/* These return the process's nearest access in another call, without events; NULL: none. */
const struct access *access_before(const struct usage *u, const struct access *a);
const struct access *access_after(const struct usage *u, const struct access *a);
/* Returns the first change of the range after one revision and before another; NULL: none. */
const struct access *first_change(const struct usage *u, struct key_range range, revision_t after,
                                  revision_t before);

/* words.c */
const char *usage_text(const struct usage *u, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *usage_time(const struct usage *u, int64_t time_ns);
/* Returns `"a"`, or `the keys from "a"`. */
const char *range_words(const struct usage *u, struct key_range range);
/* Returns `app.1's write of "a" (revision 7)`. */
const char *change_words(const struct usage *u, const struct access *change);
/* Returns " after its restart" or the like if this is the first write since then; otherwise "". */
const char *trouble_words(const struct usage *u, const struct access *write);
/* Returns a hash that is the same for texts which differ only in their numbers. */
uint64_t shape_of(struct slice text, uint64_t seed);

/* These add findings. */
void find_overwrites(struct usage *u);           /* overwrites.c */
void find_expired_writers(struct usage *u);      /* overwrites.c */
void find_failed_writes(struct usage *u);        /* failed_writes.c */
void find_half_done_updates(struct usage *u);    /* failed_writes.c */
void find_writes_after_trouble(struct usage *u); /* failed_writes.c */
void find_outliers(struct usage *u);             /* outliers.c */
void find_stale_reads(struct usage *u);          /* reads.c */
void find_torn_reads(struct usage *u);           /* reads.c */
void find_watch_mistakes(struct usage *u);       /* watches.c */

#endif

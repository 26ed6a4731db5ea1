/* Whether instances have what `holds` declares, and what to suggest to an application without it.
 * The phase in run/phases/holdings.c fills journal.holding_checks and journal.holding_notes. */
#ifndef JOURNAL_HOLDINGS_H
#define JOURNAL_HOLDINGS_H

#include "base/json.h"
#include "journal/app_keys.h"
#include "scenario/holdings.h"

enum holding_state {
    HOLDING_NO_CLUSTER, /* it was not checked, because the cluster did not serve */
    HOLDING_UNREAD,     /* the calls that would show it cannot be read */
    HOLDING_NOT_RUNNING,
    HOLDING_NEVER_HELD, /* from here to HOLDING_OUTDATED, unread calls could explain the state */
    HOLDING_PARTIAL,    /* the instance reads the whole prefix, but has never watched all of it */
    HOLDING_LOST,
    HOLDING_SELDOM,      /* watches come and go, and miss most of the time */
    HOLDING_SKIPPED,     /* the watch is there, but has skipped revisions */
    HOLDING_OUTDATED,    /* the watch is there, but the range was not read since writes were lost */
    HOLDING_TOO_MANY,    /* leased keys, or instances that watch */
    HOLDING_NO_LEADER,   /* an instance has led, but none does now */
    HOLDING_UNCONFIRMED, /* the key is there, but its lease may be about to expire */
    HOLDING_HELD
};

/* The ranges that an instance no longer watches, and need not: one of each kind, or NULL. */
struct holding_exemptions {
    const struct watched_range *closed;
    const struct watched_range *renamed;
    bool has_won;
};

struct holding_status {
    enum holding_state state;
    bool was_ever_lost;
    uint64_t count;     /* of leased keys, or of the instances that watch */
    int64_t ttl_ns;     /* the longest of their leases */
    int64_t watched_ns; /* since watch_times.steady_ns, for a `watch` of the whole prefix */
    struct holding_exemptions exempted;
    /* The other fields describe the last loss. */
    size_t instance;
    struct slice key; /* the leased key, or the beginning of the watched range */
    int64_t lost_ns;
    int64_t sound_ns;      /* a fault between this time and that one has caused it */
    const char *member;    /* that had the watch; NULL: none */
    const char *why;       /* NULL: the calls show no loss */
    const char *flaw;      /* of the last attempt to replace the watch; NULL: none */
    bool is_deleted;       /* by the instance, while the lease was live */
    size_t further_ranges; /* in the prefix that are lost, too */
    /* Of HOLDING_SKIPPED. */
    int64_t skipped_ns;
    int64_t seen_revision;
    int64_t start_revision;
};

/* One prefix of one instance, or if it is shared, of all instances of an application. */
struct holding_check {
    const struct app_spec *app;
    struct holding holding;
    struct key_span span;
    uint64_t instances;
    struct holding_status status;
    int64_t waited_ns;
    int64_t failed_ns;     /* when the run stopped waiting for it */
    int64_t present_ns;    /* since when each read has found its leased keys; 0: the last has not */
    bool was_present;      /* some read has */
    bool has_lapsed;       /* after that */
    bool outlasted_outage; /* its lease did not expire in the final outage */
    bool was_outdated;     /* when the final outage began */
    const char *tail;      /* the last lines of status.instance, before it was shut down */
};

/* True if both are about the same kind and prefix of one application. */
static inline bool holding_checks_are_siblings(const struct holding_check *a,
                                               const struct holding_check *b)
{
    return a->app == b->app && a->holding.kind == b->holding.kind &&
           slice_eq(a->holding.prefix, b->holding.prefix);
}

/* held_ranges.c */
/* Returns INT64_MAX while a member holds the watch. */
int64_t key_watch_end(const struct app_requests *all, const struct key_watch *watch);
/* True if the instance has read all keys of the span. */
bool instance_has_listed(const struct app_keys *keys, struct key_span span);
/* For a watch that a member has canceled or refused at `lost_ns`: true if the instance had another
 * one of that range by `due_ns`. After a compaction it must also have read the range. */
bool watch_was_replaced(const struct app_requests *all, const struct key_watch *lost,
                        int64_t lost_ns, int64_t due_ns);

/* held_watches.c */
struct watch_times {
    int64_t since_ns;  /* a watch that the program has closed counts as one of several since then */
    int64_t steady_ns; /* since then, watches have to cover half of the time; 0: they need not */
};

struct holding_status watch_status(const struct journal *journal, size_t instance,
                                   enum holding_kind kind, struct key_span span,
                                   struct watch_times times);
/* True if the program has closed each watch of the range itself: before another fault began, or
 * its only one right after an event. */
bool watched_range_is_finished(const struct journal *journal, const struct app_requests *all,
                               const struct watched_range *range);

/* held_keys.c */
/* Returns what the calls of these instances show of their leased keys. */
struct holding_status leased_status(const struct journal *journal, uint64_t instances,
                                    const struct holding *holding);
/* Sets the check's status from a RangeResponse with the keys of its prefix. Renewals count from
 * `since_ns` on. */
void leased_check_update(const struct journal *journal, struct holding_check *check,
                         const void *response, int64_t since_ns);

/* holding_text.c */
/* Returns the word for JSON and fingerprints. */
const char *holding_state_name(enum holding_state state);
/* Returns the beginning of a key, for a message. */
const char *holding_short_key(struct journal *journal, struct slice key);
/* Returns what is wrong and since when, as a sentence about the instance or the application. The
 * state has to be a failure. */
const char *holding_complaint(struct journal *journal, const struct app_spec *app,
                              const struct holding *holding, const struct holding_status *status);
/* Returns how it was lost. */
const char *holding_loss(struct journal *journal, const struct holding *holding,
                         const struct holding_status *status);

/* holding_notes.c -------------------------------------------------------------------------------*/

/* What an application was seen to hold. No verdict depends on it. */
struct holding_note {
    const char *app;
    bool needs_name;          /* in --holds */
    bool has_no_check;        /* and neither has another application */
    struct holding_list line; /* to suggest */
    struct text_list losses;  /* a sentence for each of those that an instance lacks at the end */
};

/* Adds or replaces the application's note. `running` is a set of its instances. */
void holding_note_update(struct journal *journal, const struct app_spec *app, uint64_t running);
/* Adds a suggestion to a sorted line, and joins prefixes to keep the line short. */
void holding_line_add(struct holding_list *line, struct holding holding, struct mem *mem);
/* Return the note's line as options, and as the key `holds`. */
const char *holding_note_options(const struct holding_note *note, struct mem *mem);
const char *holding_note_key(const struct holding_note *note, struct mem *mem);
/* Returns a sentence on what the line assumes of the program; NULL: it needs none. */
const char *holding_note_doubt(const struct holding_note *note);
/* Adds the note's fields to an open object. */
void holding_note_json(const struct holding_note *note, struct mem *mem, struct json *j);

#endif

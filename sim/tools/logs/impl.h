/* The way of a log: reader.c cuts it into lines and sources, line.c and timestamp.c take a line
 * apart, and messages.c makes events of it. history.c merges those, with clocks.c and leaders.c. */
#ifndef LOGS_IMPL_H
#define LOGS_IMPL_H

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "logs/history.h"

#define DEFAULT_ELECTION_NS SEC_NS

static inline uint64_t member_bit(size_t member)
{
    return member < LOG_MEMBERS_MAX ? UINT64_C(1) << member : 0;
}

/* Removes the prefix from *text if it has it. */
static inline bool skip(struct slice *text, const char *prefix)
{
    if (text->len == 0 || text->ptr[0] != (uint8_t)*prefix || !slice_starts_with(*text, prefix)) {
        return false;
    }
    *text = slice_from(*text, strlen(prefix));
    return true;
}

/* timestamp.c */
struct timestamp {
    enum log_clock clock;
    int64_t ns;
    int64_t zone_ns; /* ahead of UTC */
    bool is_coarse;  /* it has whole seconds */
};

/* Removes a time from the front of *text, if there is one. */
bool timestamp_take(struct slice *text, int64_t now_ns, struct timestamp *t);
/* Reads a count of seconds or microseconds since 1970. */
bool timestamp_of_number(struct slice digits, struct timestamp *t);

/* line.c */
struct parsed_line {
    struct timestamp outer; /* of a prefix */
    struct timestamp inner; /* etcd's own */
    struct slice label;
    struct slice body;    /* without prefixes */
    struct slice message; /* from its first word to the end of the line */
    bool is_of_etcd;      /* by its form */
    bool is_of_system;    /* systemd or the kernel wrote it */
    bool is_fatal;
};

/* The result points into the text or into `unquoted`. */
void line_parse(struct slice text, int64_t now_ns, struct buf *unquoted, struct parsed_line *line);
/* Returns the `characters` at the front of the text. */
struct slice line_front(struct slice text, const char *characters);

enum event_kind {
    /* These change the role of the member. */
    EVENT_START, /* with `value` 1, it had no data */
    EVENT_EXIT,  /* `until_ns` is its last line; `value` is an enum exit_reason */
    EVENT_LOG_END,
    EVENT_NEW_TERM, /* as a follower */
    EVENT_CAMPAIGN, /* until `until_ns` */
    EVENT_LEADS,
    EVENT_FOLLOWS,  /* `peer`; `value` is the leader that it had, or LOG_NOBODY */
    EVENT_LOSES,    /* the leader `peer` */
    EVENT_FOLLOWED, /* `peer`, when its log began */
    EVENT_STALL,
    EVENT_STALL_END,
    EVENT_SILENCE, /* it has been without a leader for too long not to have logged anything */
    EVENT_ROLES_END,
    EVENT_TRANSFER = EVENT_ROLES_END,
    EVENT_VOTE,      /* for `peer` */
    EVENT_VOTE_SEEN, /* of `peer` */
    EVENT_VOTERS,    /* the set `value` */
    EVENT_REPLAYED_VOTERS,
    EVENT_ADDED,
    EVENT_REMOVED,
    EVENT_PROMOTED,
    EVENT_UPDATED,
    EVENT_ALARM, /* `value` is the kind of its fact */
    EVENT_DISARM,
    EVENT_SLOW_FSYNC, /* `term` of them until `until_ns`; the slowest took `value` */
    EVENT_PEER_LOST,
    EVENT_PEER_MISSING, /* until `until_ns` */
    EVENT_PEER_BACK,
    EVENT_CLOCK_DRIFT, /* against `peer`, by `value` */
    EVENT_SUPPRESSED   /* journald has dropped lines */
};

enum exit_reason {
    EXIT_UNLOGGED,
    EXIT_SEEN_BY_PEERS,
    EXIT_BY_SIGNAL,
    EXIT_BY_ERROR
};

struct log_event {
    int64_t ns;
    int64_t until_ns;
    uint64_t term;
    uint64_t value;
    uint8_t kind;
    uint8_t source;
    uint8_t member; /* set when the logs are merged */
    uint8_t peer;
};

/* reader.c */
/* Returns the index of the member with this ID; LOG_NOBODY for 0, or if there are too many. */
size_t reader_member(struct log_reader *r, uint64_t id);
/* Adds an event at the time of the source's last line. It is valid until the next one is added. */
struct log_event *reader_add(struct log_reader *r, const struct log_source *s, enum event_kind kind,
                             size_t peer);

/* messages.c */
/* Returns the ID of the member that wrote the line; 0: it does not say. */
uint64_t message_author(const struct parsed_line *line);
/* Adds the events of a line. Returns false if its message is none of etcd's known ones. */
bool message_take(struct log_reader *r, struct log_source *s, const struct parsed_line *line);
/* True if the source has begun to start, and has not yet logged its ID. */
bool source_is_unidentified(const struct log_source *s);

/* history.c */
/* The result is valid until the next fact is added. */
struct log_fact *log_history_add(struct log_history *h, enum log_fact_kind kind, size_t member,
                                 int64_t from_ns, int64_t to_ns);

/* clocks.c: finds clocks that disagree, and moves the events of such members. */
void clocks_align(struct log_history *h, struct log_reader *r);

/* leaders.c: follows the roles through the sorted events. */
void leaders_trace(struct log_history *h, const struct log_reader *r);

#endif

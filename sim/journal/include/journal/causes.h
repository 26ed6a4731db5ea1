/* What explains a failure: each event with its cause, the lines of the trace, and the state that
 * each member reported. A failed run is repeated to record them, which does not change it. At least
 * the newest half of RECORD_EVENTS_MAX events is kept. */
#ifndef JOURNAL_CAUSES_H
#define JOURNAL_CAUSES_H

#include "base/array.h"
#include "engine/engine.h"
#include "journal/member.h"

/* maximum number of waiting requests that are recorded for each member; further ones are only
 * counted */
#define RECORD_WAITING_MAX 64

#define RECORD_EVENTS_MAX  (1 << 20)

/* The fields of a line about a member's event (env/observer.h). Zeros for other lines. */
struct record_fields {
    index_t index;       /* append: the first entry; persisted, commit, apply */
    index_t last;        /* append */
    term_t term;         /* persisted: of the hard state */
    member_id_t vote;    /* likewise */
    revision_t revision; /* apply */
    uint64_t state_hash; /* apply */
    uint64_t request;    /* request, answer: its ID */
    const char *method;  /* request */
    bool by_leader;      /* append */
    bool linearizable;   /* read */
    bool of_election;    /* a vote, or the role of a candidate or a winner */
};

/* A line of the trace. Lines of timers, network and disks are not kept. */
struct record_line {
    int64_t time_ns;
    uint64_t event;
    uint32_t node;
    const char *kind;
    char *text; /* names members by MEMBER_MARK and ID; format_names replaces these by names */
    const struct engine_connection *connection; /* may be NULL */
    struct record_fields fields;
};

struct record_event {
    uint64_t cause;
    /* kind of the event's first recorded line, or else of its first line; NULL: the event has no
     * line */
    const char *kind;
    uint32_t node;
    uint32_t line; /* index of the event's first line in record.lines, plus 1; 0: it has none */
};

struct record_request {
    uint64_t id;
    uint64_t event;
    int64_t since_ns;
    const char *method;
};

/* The state of a member after an event, as the failure page shows it. */
struct record_state {
    uint64_t event;
    size_t member;
    const char *word; /* its role, or why it has none; NULL: it is only a spare machine */
    bool is_known;    /* false: its last process has reported none of the following */
    term_t term;
    index_t last;
    index_t commit;
    index_t applied;
    index_t durable;
    const struct oracle_config *config;
};

/* What a member has reported, as far as `struct member_view` does not contain it. */
struct record_member {
    uint64_t boot;
    index_t first;
    index_t last;
    index_t durable;
    term_t durable_term;
    term_t hard_term;
    member_id_t hard_vote;
    index_t snapshot;
    revision_t compacted;
    uint64_t reads;
    uint64_t answered;
    struct record_request waiting[RECORD_WAITING_MAX];
    size_t waiting_count;
    uint64_t waiting_more;
    struct record_state state; /* the newest of the record's `states` */
};

/* A built-in member has applied a compaction, also an automatic one. */
struct record_compaction {
    int64_t time_ns;
    size_t member;
    revision_t revision;
};

struct record {
    struct record_event *events; /* events[i] is the event with the number event_first + i */
    uint64_t event_first;
    size_t event_cap;
    ARRAY(struct record_line) lines;
    struct record_member *members;     /* one for each member, in the order of journal.members */
    ARRAY(struct record_state) states; /* each change, in the order of events */
    uint64_t states_from; /* number of the first event for which `states` has all members */
    ARRAY(struct record_compaction) compactions;
};

/* causes.c */
struct record *record_new(struct journal *journal);
/* Adds a line of the trace to the record of the current event. */
void record_line(struct journal *journal, const struct engine_line *line);
/* Sets the fields of the line that was just written for this event of a member. */
void record_line_fields(struct journal *journal, uint32_t node, const struct obs_event *e);
/* To be called at the end of each event. */
void record_ran(struct journal *journal);
void record_observed(struct journal *journal, const struct member_view *m,
                     const struct obs_event *e);
/* Returns the event with this number, or NULL if it is not recorded. */
const struct record_event *record_event(const struct journal *journal, uint64_t event);
/* Describes an event in at most `columns` columns: "n2 vote for n3 in term 8". The name is left out
 * if the event's node is `node`. Writes nothing if the event is not recorded. */
void record_words(const struct journal *journal, uint64_t event, uint32_t node, size_t columns,
                  struct buf *out);

/* past_states.c */
/* Adds the states that the current event has changed. */
void record_states(struct journal *journal);
struct record_state record_state_now(const struct journal *journal, size_t member);
/* Returns the state after an event that is not before `states_from`. */
struct record_state record_state_at(const struct journal *journal, size_t member, uint64_t event);

#endif

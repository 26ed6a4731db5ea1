/* What the files of the failure page share. */
#ifndef OUTPUT_FAILURE_H
#define OUTPUT_FAILURE_H

#include "impl.h"
#include "output/call_text.h"

/* The kinds of things that a page can list before a failure. */
enum clue {
    CLUE_END_OF_LIST,
    CLUE_WRITES,      /* of the keys */
    CLUE_LOCKS,       /* calls for the lock or election */
    CLUE_LEASE,       /* grants, revocations and questions */
    CLUE_RENEWALS,    /* of the leases */
    CLUE_STREAM,      /* the messages of the failed call */
    CLUE_READER,      /* the client of the failed call stops reading, or continues */
    CLUE_COMPACTIONS, /* also those that polled members log */
    CLUE_ALARMS,
    CLUE_PERMISSIONS, /* changes of users and roles, and the login of the failed call */
    CLUE_MEMBERSHIP,  /* calls that change it or move the leader, and configurations */
    CLUE_MAINTENANCE, /* backups and defragmentations */
    CLUE_WAITING,     /* calls to the members that had no answer at the failure */
    CLUE_CLIENT,      /* the earlier calls of the failed call's client */
    CLUE_STEPS,
    CLUE_LEADERS,
    CLUE_RESTARTS, /* ends, boots and snapshots of the members */
    CLUE_DAMAGE,   /* what the disks of the members have lost or refused */
    CLUE_VOTES,    /* votes and campaigns of all members */
    CLUE_LOG,      /* entries that the members append, truncate, sync and commit */
    CLUE_COUNT
};

#define TOPIC_CLUES 8

/* What belongs on the page of a group of rules. */
struct topic {
    const char *prefix; /* of the rule's ID, or the rule's subject */
    /* The most telling first. Steps, leaders, restarts and damage are listed in any case. */
    enum clue clues[TOPIC_CLUES];
    bool of_service; /* the page shows the requests, and why members cannot serve them */
};

#define DIVERGENCE_CALLS 5

/* What page_divergence has found. */
struct divergence_told {
    const char *text; /* NULL: members have not diverged */
    uint32_t calls[DIVERGENCE_CALLS];
    size_t count;
    struct subjects subjects; /* what the first call writes */
    bool certain; /* the first call is the cause; the others prove that, or fit as well */
};

/* What a failure is about. */
struct scene {
    const struct journal *journal;
    struct mem *mem; /* a pool for this page */
    const struct failure *f;
    const struct topic *topic;
    const char *text; /* of the failure, with the names of members */
    bool has_calls;   /* the journal's `contradiction` is of this failure */
    uint32_t call;    /* index of the call that failed, or CALL_NONE */
    uint64_t members; /* all, if the failure names none */
    struct subjects subjects;
    int64_t from_ns; /* when the first of the calls was sent, or else `time_ns` */
    int64_t time_ns;
    struct divergence_told diverged;
    struct buf summary; /* the lines that are repeated at the end of a long page */
};

/* failure_scene.c */
struct scene scene_of(const struct journal *journal, const struct failure *f, struct mem *mem);
extern const struct topic topic_of_divergence;
/* Returns the index of the call in the log, or CALL_NONE. */
uint32_t scene_call_of(const struct call_log *log, const struct contradicting_call *told);
/* Returns the index of the member with this number in the trace; SIZE_MAX: none. */
size_t scene_member_of(const struct journal *journal, uint32_t node);

/* failure_calls.c */
/* Appends a time and a text in at most so many lines, of which the further ones are indented. */
void page_moment(const struct journal *journal, int64_t time_ns, const char *text, size_t lines,
                 struct buf *out);
/* Appends the request of a call in at most so many lines, and its end. */
void page_call(const struct scene *scene, uint32_t index, const struct subjects *brief,
               size_t lines, struct buf *out);
/* Appends the fewest calls that prove an answer wrong. */
void page_contradiction(const struct scene *scene, struct buf *out);
/* Appends the requests of steps and clients that were waiting, and the last ones before them. */
void page_requests(const struct scene *scene, struct buf *out);

/* failure_divergence.c */
/* If members had diverged, appends where and by which call, also to the summary, and returns true.
 */
bool page_divergence(struct scene *scene, struct buf *out);

/* failure_history.c */
/* Appends the clues of the topic in the order of time, and the most telling ones to the summary. */
void page_history(struct scene *scene, struct buf *out);

/* failure_events.c, for recorded runs */
void page_events(const struct journal *journal, const struct failure *f, struct buf *out);
void page_states(const struct journal *journal, const struct failure *f, struct buf *out);

/* failure_reasons.c, for recorded runs */
/* Appends what the states of the members mean, also to the summary; nothing if there is nothing to
 * say. */
void page_reasons(struct scene *scene, struct buf *out);

#endif

/* What the files of the failure page share. */
#ifndef OUTPUT_FAILURE_H
#define OUTPUT_FAILURE_H

#include "impl.h"
#include "output/call_text.h"
#include "suspects/suspects.h"

/* The kinds of things that a page can list before a failure. */
enum clue {
    CLUE_END_OF_LIST,
    /* Every page has these, if the checker or the search for a divergence has named them. */
    CLUE_FAILED,  /* the call or message that has failed, or by which members have diverged */
    CLUE_EARLIER, /* the call that it contradicts, repeats or depends on */
    CLUE_PROOF,   /* the other calls that contradict it */
    CLUE_EPOCH,   /* how the cluster of the members was restored or forced */

    CLUE_WRITES,      /* of the keys */
    CLUE_HOLDER,      /* calls for a lock or election with one of the leases or keys */
    CLUE_LOCKS,       /* those of other clients */
    CLUE_LEASE,       /* grants, revocations and questions */
    CLUE_RENEWALS,    /* of the leases */
    CLUE_STREAM,      /* the messages of the failed call */
    CLUE_WATCHES,     /* with CLUE_STREAM: its requests for a watch of the keys */
    CLUE_SENT,        /* and its other requests */
    CLUE_READER,      /* the client of the failed call stops reading, or continues */
    CLUE_COMPACTIONS, /* also those that polled members log */
    CLUE_ALARMS,
    CLUE_PERMISSIONS, /* changes of users and roles, and the login of the failed call */
    CLUE_MEMBERSHIP,  /* calls that change it, and configurations */
    CLUE_TRANSFERS,   /* of leadership */
    CLUE_MAINTENANCE, /* backups and defragmentations */
    CLUE_WAITING,     /* calls to the members that had no answer at the failure */
    CLUE_CLIENT,      /* the last calls of the failed client */
    CLUE_CHANGES,     /* the last calls that may have changed anything */
    CLUE_SERVED,      /* the last acknowledged write */
    CLUE_ANY_CALL,    /* in a run with few calls */
    CLUE_STEPS,       /* that name one of the members */
    CLUE_OTHER_STEPS,
    CLUE_IN_FORCE, /* the faults that had not ended at the failure */
    CLUE_LEADERS,
    CLUE_ROLES,    /* whom the members follow */
    CLUE_RESTARTS, /* ends, boots and snapshots of the members */
    CLUE_DAMAGE,   /* what the disks of the members have lost or refused */
    CLUE_WARNINGS, /* of the members, if they are built in */
    CLUE_VOTES,    /* votes and campaigns of all members */
    CLUE_LOG,      /* entries that the members append, truncate, sync and commit */
    CLUE_LOSS,     /* synced data that a member has lost, and what preceded that */
    CLUE_READ,     /* the read index with which the failed call was answered */
    CLUE_SERVER,   /* what the member of the failed call has done meanwhile, or which members ran */
    CLUE_CUT,      /* faults that cut off or pause the member of the failed or the earlier call */
    CLUE_DIALS,    /* the last attempts to connect, for a stall or a rule about clients */
    CLUE_INSTANCE, /* the last lines and calls of the instances that are involved */
    CLUE_MESSAGES, /* the last Raft messages of a culprit among polled members */
    CLUE_UNDIALLED, /* the members that another one has not dialled since its start */
    CLUE_COUNT
};

#define TOPIC_CLUES 9

/* Further parts of a page. */
enum {
    PART_EVENTS = 1,  /* the chain of causes, if members report all their events */
    PART_STALL = 2,   /* why members make no progress */
    PART_REQUESTS = 4 /* the last requests and events, whatever they are */
};

/* What belongs on the page of a group of rules. */
struct topic {
    const char *prefix; /* of the rule's ID, or the rule's subject */
    /* The most telling first; one that stands twice gets two lines in the summary. Steps, leaders,
     * restarts and damage are listed in any case. */
    enum clue clues[TOPIC_CLUES];
    unsigned parts; /* PART_… */
};

#define DIVERGENCE_CALLS 5

/* What page_divergence has found. */
struct divergence_told {
    const char *text; /* NULL: members have not diverged */
    uint32_t calls[DIVERGENCE_CALLS];
    size_t count;
    struct subjects subjects; /* what the first call writes */
    bool certain;      /* the first call is the cause; the others prove that, or fit as well */
    bool explains;     /* that call needs no other fault or event */
    size_t applied_by; /* of polled members, as in struct divergence */
    size_t skipped_by;
};

/* What a failure is about. */
struct scene {
    const struct journal *journal;
    struct mem *mem; /* a pool for this page */
    const struct failure *f;
    const struct topic *topic;
    const char *text;                       /* of the failure, with the names of members */
    const struct contradiction *proof;      /* NULL: there is none */
    const struct contradicting_call *wrong; /* in the proof */
    uint32_t call;                          /* index of the call that failed, or CALL_NONE */
    uint32_t earlier;                       /* likewise, see CLUE_EARLIER */
    uint64_t members;                       /* all, if the failure names none */
    struct subjects subjects;
    struct subjects names;  /* of users and roles, as keys */
    int64_t from_ns;        /* when the first of the calls was made, or else `time_ns` */
    int64_t time_ns;        /* the page shows what has happened up to this time */
    int64_t failed_ns;      /* when the rule was broken, which a checker may notice later */
    uint64_t event;         /* of that time */
    const char *operations; /* see page_operations */
    struct divergence_told diverged;
    struct failure_origin origin; /* complete; see scene_set_origin */
    struct suspects suspects;     /* among the calls of applications */
    bool is_past;                 /* the checker has noticed the failure after `time_ns` */
    struct buf summary;           /* the lines that are repeated at the end of a long page */
    size_t summary_room;          /* how many lines it should have at most */
};

/* failure_operations.c */
/* Returns the line that names the operations of a transaction which its error is about, or the
 * error `expected`; "" if there are none. */
const char *page_operations(const struct scene *scene, uint32_t index, int expected);

/* failure_topics.c */
/* The scene needs its failure, and the members that this names. */
const struct topic *topic_of(const struct scene *scene);
extern const struct topic topic_of_divergence;
bool scene_has_clue(const struct scene *scene, enum clue clue);
/* True if the failure names the part of the server that calls of this method change. */
bool scene_names_part(const struct scene *scene, enum call_method method);

/* failure_scene.c */
struct scene scene_of(const struct journal *journal, const struct failure *f, struct mem *mem);
/* Sets the origin, after page_divergence. Moves the scene there if a checker has noticed it late.
 */
void scene_set_origin(struct scene *scene);
/* True if the request has one of the scene's users or roles, or turns authentication on or off. */
bool scene_has_name(const struct scene *scene, const struct call *call);
/* True if the call is one of those that have failed as a whole. */
bool scene_is_of_client(const struct scene *scene, const struct call *call);
/* Returns the last event that is not after the time; without a record, that of the failure. */
uint64_t scene_event_at(const struct scene *scene, int64_t time_ns);
/* Returns the index of the member with this number in the trace; SIZE_MAX: none. */
size_t scene_member_of(const struct journal *journal, uint32_t node);

/* failure_calls.c */
size_t page_count_lines(struct slice text);
/* Appends a time and a text in at most so many lines, of which the further ones are indented. */
void page_moment(const struct journal *journal, int64_t time_ns, const char *text, size_t lines,
                 struct buf *out);
/* A text whose request and answer are shortened apart, so that both and the mark remain. */
struct exchange_text {
    const char *request;
    const char *answer; /* each of these two may be NULL */
    const char *mark;
};
void page_exchange(const struct journal *journal, int64_t time_ns, struct exchange_text text,
                   size_t lines, struct buf *out);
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

/* failure_suspects.c */
void page_suspects(struct scene *scene, struct buf *out);

/* origin.c */
/* Sets `origin` and `suspects`. */
void scene_find_origin(struct scene *scene);
/* Returns the scene as the page has it before its evidence. */
struct scene scene_with_origin(const struct journal *journal, const struct failure *f,
                               struct mem *mem);
/* These append "from 1.000s to 2.000s"; "n1 n3"; and "n2, which did not step down". */
void origin_write_interval(const struct scene *scene, struct buf *out);
void origin_write_involved(const struct scene *scene, struct buf *out);
void origin_write_culprit(const struct scene *scene, struct buf *out);
/* Writes the key `origin` and its object. */
void origin_write_json(const struct scene *scene, struct json *j);

/* failure_history_instances.c */
/* Returns the keys of the last requests that an instance has sent up to this time. */
struct subjects instance_last_keys(const struct scene *scene, const char *name, int64_t time_ns);
/* True if this call of an instance may have put or deleted one of the keys. */
bool instance_call_writes(const struct scene *scene, const struct call *call,
                          const struct subjects *keys);

/* failure_inspection.c */
/* Lists the last files that faults have damaged. Returns the time of the last damage, or NEVER_NS.
 */
int64_t page_damages(const struct scene *scene, struct buf *out);
/* Appends the files that were damaged before the failure, its origin, and the commands that stop a
 * replay there. */
void page_inspection(const struct scene *scene, struct buf *out);

/* failure_events.c */
/* Appends what has happened to the cluster between the first call of the proof and the wrong
 * answer. Returns false if nothing has. */
bool page_meanwhile(const struct scene *scene, struct buf *out);
/* Appends the faults that have not ended at the time of the scene, without an end of line. */
void page_faults_in_force(const struct scene *scene, struct buf *out);
/* These two need a recorded run. */
void page_events(const struct journal *journal, const struct failure *f, struct buf *out);
void page_states(const struct scene *scene, struct buf *out);

/* failure_reasons.c, for recorded runs */
/* Appends what the states of the members mean, also to the summary; nothing if there is nothing to
 * say. Narrows the scene to the members that make no progress. */
void page_reasons(struct scene *scene, struct buf *out);

#endif

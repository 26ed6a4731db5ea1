/* What a failure is about, while its diagnosis is computed. */
#ifndef DIAGNOSIS_SCENE_H
#define DIAGNOSIS_SCENE_H

#include "base/text.h"
#include "diagnosis/diagnosis.h"
#include "rules/log_symptom.h"

/* The kinds of things that can be listed before a failure. */
enum clue {
    CLUE_END_OF_LIST,
    /* Every list has these, if the checker or the search for a divergence has named them. */
    CLUE_FAILED,     /* the call or message that has failed, or by which members have diverged */
    CLUE_EARLIER,    /* the call that it contradicts, repeats or depends on */
    CLUE_PROOF,      /* the other calls that contradict it */
    CLUE_EPOCH,      /* how the cluster of the members was restored or forced */
    CLUE_STEPS,      /* the faults of the run */
    CLUE_OPERATIONS, /* calls of steps and applications that change the cluster */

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
    CLUE_LEADERS,
    CLUE_CAMPAIGNS, /* who began an election, and split votes */
    CLUE_ROLES,     /* whom the members follow */
    CLUE_RESTARTS,  /* ends, boots and snapshots of the members */
    CLUE_DAMAGE,    /* what the disks of the members have lost or refused */
    CLUE_WARNINGS,  /* of built-in members, and those that the members of a store repeat */
    CLUE_VOTES,     /* votes and campaigns of all members */
    CLUE_LOG,       /* entries that the members append, truncate, sync and commit */
    CLUE_LOSS,      /* synced data that a member has lost, and what preceded that */
    CLUE_READ,      /* the read index with which the failed call was answered */
    CLUE_SERVER,   /* what the member of the failed call has done meanwhile, or which members ran */
    CLUE_DIALS,    /* the last attempts to connect, for a stall or a rule about clients */
    CLUE_INSTANCE, /* the last lines and calls of the instances that are involved */
    CLUE_FATE,     /* their last success and failure, and their lost leases and watches */
    CLUE_LASTING_LOSS, /* such a lease or watch that was not replaced */
    CLUE_MESSAGES,     /* the last Raft messages of a culprit among polled members */
    CLUE_UNDIALLED,    /* the members that another one has not dialled since its start */
    CLUE_COUNT
};

#define TOPIC_CLUES 9

/* Further evidence. */
enum {
    PART_STALL = 1,  /* why members make no progress */
    PART_GENERAL = 2 /* also those that do not vote, and whenever the failure has happened */
};

/* Where the origin of a failure is searched. */
enum search {
    SEARCH_CALL,    /* at the member that responded */
    SEARCH_RUN,     /* nowhere: the whole timeline is one case of the rule */
    SEARCH_CHECKER, /* nowhere: only the checker can know it */
    SEARCH_LEADERS, /* among instances that led at the same time */
    SEARCH_AUDIT,   /* at the last change of what the audit found to differ */
    SEARCH_STALL,   /* in the messages and states of members that make no progress */

    SEARCH_LEAK
};

/* The evidence for a group of rules. */
struct topic {
    const char *rules; /* beginnings of their IDs, separated by spaces; or their subject */
    enum search search;
    /* The most telling first; one that stands twice gets two ranks. Leaders, restarts and
     * damage are listed in any case. */
    enum clue clues[TOPIC_CLUES];
    unsigned parts; /* PART_… */
};

/* What a failure is about. */
struct scene {
    const struct journal *journal;
    struct mem *mem; /* the pool of the diagnosis */
    const struct failure *f;
    const struct step *step; /* that has failed; NULL: the failure is about none */
    uint64_t awaited;        /* the instances for whose line or exit that step has waited */
    const char *instance;    /* the only one of those, or the one that has failed; may be NULL */
    enum search search;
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
    int64_t time_ns;        /* the evidence reaches up to this time */
    int64_t failed_ns;      /* when the rule was broken, which a checker may notice later */
    const char *operations; /* see scene_operations */
    struct divergence_told diverged;
    struct failure_origin origin; /* complete; see scene_set_origin */
    /* The failure of a response to an application that has preceded this one; NULL: none. */
    const struct failure *wrong_response;
    struct listed_steps steps;
    bool is_past; /* the checker has noticed the failure after `time_ns` */
};

/* operations.c */
/* Returns the line that names the operations of a transaction which its error is about, or the
 * error `expected`; "" if there are none. */
const char *scene_operations(const struct scene *scene, uint32_t index, int expected);

/* topics.c */
/* Sets `search` and `topic`. The scene needs its failure, and the members that this names. */
void scene_set_topic(struct scene *scene);
extern const struct topic topic_of_divergence;
bool scene_has_clue(const struct scene *scene, enum clue clue);
/* True if the failure names the part of the server that calls of this method change. */
bool scene_names_part(const struct scene *scene, enum call_method method);

/* scene.c */
struct scene scene_of(const struct journal *journal, const struct failure *f, struct mem *mem);
/* Sets the origin, after scene_find_divergence. Moves the scene there if a checker has noticed it
 * late.
 */
void scene_set_origin(struct scene *scene);
/* True if the request has one of the scene's users or roles, or turns authentication on or off. */
bool scene_has_name(const struct scene *scene, const struct call *call);
/* True if the call is one of those that have failed as a whole. */
bool scene_is_of_client(const struct scene *scene, const struct call *call);
/* Returns a time such as "1.500s". */
const char *scene_time(const struct scene *scene, int64_t time_ns);
/* Returns the last event that is not after the time; without a record, that of the failure. */
uint64_t scene_event_at(const struct scene *scene, int64_t time_ns);
/* Returns the index of the member with this number in the trace; SIZE_MAX: none. */
size_t scene_member_of(const struct journal *journal, uint32_t node);

/* proof.c */
struct proof_told scene_tell_proof(const struct scene *scene);

/* divergence.c */
/* If members had diverged, sets `diverged`, and moves the scene to where they did. */
void scene_find_divergence(struct scene *scene);

/* origin.c */
/* Sets `origin`. */
void scene_find_origin(struct scene *scene);
/* Sets the origin of the diagnosis, and its words. */
void scene_tell_origin(const struct scene *scene, struct diagnosis *d);
/* True if the failure is about the run as a whole, so that nothing has led to it. */
bool scene_is_whole_run(const struct scene *scene);

/* steps.c; the origin has to be set. */
struct listed_steps scene_steps(const struct scene *scene);
/* Returns `steps` of the scene together with commands, which the evidence shows as their calls. */
struct listed_steps scene_steps_and_commands(const struct scene *scene);

/* key_changes.c */
struct key_changes {
    uint32_t write;           /* the last one of the timeline; CALL_NONE: there is none */
    uint32_t revocation;      /* of the lease that it has attached; likewise */
    const struct row *expiry; /* of that lease; may be NULL */
    bool has_rival;           /* an earlier write may have taken effect after `write` */
};
/* Returns what has last changed the key that an expectation is about, if it is about one. */
struct key_changes scene_key_changes(const struct scene *scene, int64_t until_ns);

/* history.c */
/* Returns the clues of the topic. */
struct past_events scene_events(struct scene *scene);

/* history_instances.c */
/* Returns the keys of the last requests that an instance has sent up to this time. */
struct subjects instance_last_keys(const struct scene *scene, const char *name, int64_t time_ns);
/* True if this call of an instance may have put or deleted one of the keys. */
bool instance_call_writes(const struct scene *scene, const struct call *call,
                          const struct subjects *keys);

/* history_fates.c */
/* Returns the instance that has reported the failure. */
const struct instance_view *scene_instance(const struct scene *scene);
/* How the requests of an instance have fared up to some time. Each pointer may be NULL. */
struct fate {
    const struct app_request *served;   /* the last one about data */
    const struct app_request *failed;   /* the first one after that */
    size_t failures;                    /* after that */
    const struct app_request *overcome; /* the last one that failed before it */
    const struct app_loss *lease;       /* the last one that it lost, unless it has got another */
    const struct app_loss *watch;       /* likewise */
};
struct fate fate_of(const struct instance_view *instance, int64_t until_ns);

/* tcp_waits.c; the origin has to be set. */
struct tcp_story {
    const char *wait;   /* each of these may be "" */
    const char *whole;  /* the wait with its remedy */
    const char *advice; /* the remedy, for a reader who knows of the wait */
    bool is_major; /* it has a remedy, and lasted for a quarter of the failure's interval or more */
};
/* Returns the wait for a TCP retransmission that has led to the failure. */
struct tcp_story scene_tcp_wait(const struct scene *scene);

/* sole_fault.c */
void scene_advise_on_fault(const struct scene *scene, struct buf *out);

/* advice.c */
/* Appends the text of a remedy, with these members in place of its @. */
void scene_write_remedy(const struct scene *scene, const char *text, uint64_t members,
                        struct buf *out);
/* Returns what the log of the member that has exited proves; NULL: nothing. */
const struct log_cause *scene_logged_cause(const struct scene *scene);
/* Returns what the error of a failed command says about the cluster; NULL: nothing is known. */
const struct log_cause *scene_error_cause(const struct scene *scene);
const char *scene_advice(const struct scene *scene, const struct tcp_story *tcp);

/* lessons.c */
struct lesson {
    const char *cause; /* each of these may be NULL */
    const char *advice;
};

struct lesson scene_lesson(const struct scene *scene);

/* inspection.c: sets the damaged files, and where a replay is worth stopping. */
void scene_plan_inspection(const struct scene *scene, struct findings *findings);

/* stalls.c */
/* For a stall, appends lines with the call that got no response, and where the members waited. */
void stall_write_site(const struct journal *journal, const struct failure *f, struct buf *out);
/* Narrows the scene to the members that make no progress. It needs a recorded run. */
struct member_reasons scene_reasons(struct scene *scene);

#endif

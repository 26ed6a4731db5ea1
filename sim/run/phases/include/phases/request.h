/* A request of the phases after the timeline, which is repeated until it succeeds. */
#ifndef PHASES_REQUEST_H
#define PHASES_REQUEST_H

#include "systems/phase.h"
#include "timeline/timeline.h"

enum final_kind {
    FINAL_WRITE, /* where the system has deletions, it deletes a key that does not exist */
    FINAL_PUT,
    FINAL_READ,
    FINAL_READ_ALL,
    FINAL_READ_PREFIX,
    FINAL_COMPACT, /* `key` is the revision */
    FINAL_CHANGE,  /* gives the member that receives it the peer URL that it has */
    FINAL_REMOVE
};

struct final_request {
    struct timeline *timeline;
    struct task *task;
    struct call_client *client;
    struct engine_event due;
    enum final_kind kind;
    const char *key;
    member_id_t removed; /* for FINAL_REMOVE */
    bool is_single;      /* it is over after its first attempt */
    uint64_t via;        /* the members that get the attempts in turn; 0: it is over */
    size_t member;       /* that got the last attempt */
    int64_t over_ns;     /* when it was over in time */
    size_t attempts;
    size_t failures;
    const char *error; /* of the last attempt that has failed; NULL: none has */
    bool was_refused;  /* of a store: its driver's result for that attempt was `failed` */
};

/* The request lives as long as the timeline. The caller sets `kind` and `key`. */
struct final_request *final_request_new(struct timeline *t, const char *client);
/* Begins to send the request to these members in turn. */
void final_request_begin(struct final_request *request, uint64_t via);
/* Returns false if the request is not over by this time. */
bool final_request_await(const struct phase_host *host, struct final_request *request,
                         int64_t until_ns);
/* Does both, with final_request_limit_ns. */
bool final_request_repeat(const struct phase_host *host, struct final_request *request,
                          uint64_t via);
/* Returns how long members without faults may need, if they have to elect a leader first. */
int64_t final_request_limit_ns(const struct timeline *t);

#endif

/* A put or get of the phases after the timeline, which is repeated until it succeeds. */
#ifndef STORE_RUN_REQUEST_H
#define STORE_RUN_REQUEST_H

#include "store/run.h"

struct store_request {
    struct timeline *timeline;
    struct task *task;
    struct call_client *client;
    struct engine_event due;
    const char *key;
    bool is_put;
    uint64_t via;  /* the members that get the attempts in turn; 0: it is over */
    size_t member; /* that got the last attempt */
    size_t attempts;
};

/* The request lives as long as the timeline. The caller sets `key` and `is_put`. */
struct store_request *store_request_new(struct timeline *t, const char *client);
/* Sends the request to these members in turn. Returns false if it has not succeeded within the
 * store's recovery time. */
bool store_request_repeat(const struct phase_host *host, struct store_request *request,
                          uint64_t via);

#endif

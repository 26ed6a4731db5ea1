/* One try of a canary at a time: an HTTP request, or a run of its command. */
#ifndef TIMELINE_CANARY_CLIENT_H
#define TIMELINE_CANARY_CLIENT_H

#include "platform/pod_network.h"
#include "scenario/canary.h"
#include "timeline/instances.h"

struct canary_client {
    const struct canary *canary;
    struct instance *instance;
    /* Receives NULL, or a line that says how the try has failed and lives as long as the run. */
    void (*done)(struct canary_client *client, const char *failure);
    bool is_open;
    struct engine_event timeout;
    struct run_stream stream; /* its task also runs the command */
    struct http1_client *http;
    struct buf text; /* the request, or the last line of the command */
    const char *const *args;
    ARRAY(struct env_var) vars;
};

void canary_client_init(struct canary_client *client, const struct canary *canary,
                        struct instance *instance, struct machine *machine,
                        void (*done)(struct canary_client *client, const char *failure));
void canary_client_start(struct canary_client *client);
/* Ends the open try, if there is one, without a call of `done`. */
void canary_client_cancel(struct canary_client *client);

#endif

/* Decides, in the simulator, what the network does to the calls of applications to members.
 *
 * The filter sees a request before it leaves, and a response before the program gets it. A fault
 * acts on the bytes of the connection, so it also hits what is sent together with the message, or
 * later. The filter is called during the turns of programs, and must not start or end a process. */
#ifndef PLATFORM_CALL_FILTER_H
#define PLATFORM_CALL_FILTER_H

#include "platform/platform.h"

struct client_event;

struct passing_call {
    const struct task *task;
    const struct machine *member;
    const struct client_event *event; /* as for task_start.listener, but of another `call` */
    bool can_be_hit;                  /* false: its bytes have passed, or are dropped anyway */
    /* These act on the message of the event. */
    void (*lose)(const struct passing_call *call); /* and resets the connection */
    void (*hold)(const struct passing_call *call, const void *holder); /* until platform_release */
    /* For a request: its response may be hit, so no part of it should pass before it is whole. */
    void (*await_response)(const struct passing_call *call);
};

struct call_filter {
    void (*look)(struct call_filter *filter, const struct passing_call *call);
};

/* Lets the bytes of that holder go on. Call it outside of turns. */
void platform_release(struct platform *platform, const void *holder);

#endif

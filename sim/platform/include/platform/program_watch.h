/* What the external programs of all machines do to the cluster, as the simulator sees it: their
 * requests, their logins on other machines, and the files that they change.
 *
 * The callbacks come during the turns of those programs, so they must not start or end a process.
 */
#ifndef PLATFORM_PROGRAM_WATCH_H
#define PLATFORM_PROGRAM_WATCH_H

#include "platform/platform.h"

#define LOGIN_PORT 22

struct client_event;

/* A connection that a process has opened. */
struct watched_connection {
    const struct task *task;
    uint32_t process;
    const struct machine *server;
    /* Resets the connection in place of a response. For a call, this is the `call` of its event
     * CLIENT_QUEUED. It must not have ended, and nothing is lost if it fails. For a login it
     * is NULL: the process gets no more bytes, and the reset comes when the server has finished. */
    void (*lose_response)(struct watched_connection *connection, const void *call);
    bool has_lost_response;
    uint64_t number; /* the same at both ends */
    /* Sends SIGHUP to a process that a login has started. Not to be called from a callback. */
    void (*hang_up)(const struct task *task, uint32_t process);
    /* The present request, on a connection with HTTP/1.1; otherwise these are empty. */
    struct slice verb;
    struct slice path;
    struct slice body;
    struct slice status;
};

/* See child/process_events.h. */
struct process_event {
    const struct task *task;
    uint32_t process;
    int kind;
    uint64_t number;
    struct slice text;
};

struct program_watch {
    void (*process_event)(struct program_watch *watch, const struct process_event *event);
    /* Gets the events of calls, as task_start.listener does. After lose_response, the end of that
     * call may also come earlier, when its response arrives. */
    void (*call)(struct program_watch *watch, struct watched_connection *connection,
                 const struct client_event *event);
    /* Such a call has succeeded after lose_response. Returns false to let the response pass. */
    bool (*confirms_loss)(struct program_watch *watch);
    /* A connection to LOGIN_PORT has carried its first bytes, or has ended. */
    void (*logged_in)(struct program_watch *watch, struct watched_connection *connection);
    void (*logged_out)(struct program_watch *watch, struct watched_connection *connection);
    void (*changed_file)(struct program_watch *watch, const struct task *task, uint32_t process,
                         const char *path, bool is_removed);
    /* A process that has tried to connect has ended, but not the first one of its task. `code` may
     * be minus a signal. */
    void (*exited)(struct program_watch *watch, const struct task *task, uint32_t process,
                   int code);
};

#endif

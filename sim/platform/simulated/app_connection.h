/* What the files app_*.c know about a connection of an application. */
#ifndef SIMULATED_APP_CONNECTION_H
#define SIMULATED_APP_CONNECTION_H

#include "impl.h"
#include "platform/call_filter.h"

struct app_connection {
    struct simulated *sim;
    struct traffic *traffic; /* NULL: its calls are not read */
    bool has_bytes;          /* other than those of a TLS handshake */
    bool awaits_settings;    /* it has begun HTTP/2, and the member has not */
    bool may_be_grpc;        /* its client is limited to HTTP/2 */
    bool is_counted;         /* in the `connections` of its process */
    int64_t counted_ns;      /* since when */
    bool was_slow;           /* its TLS handshake was reported for that */
    bool was_reported;       /* as still waiting at the end of the timeline */
    bool has_reported_open;
    bool has_reported_end;
    struct watched *watched; /* see app_watch.c; NULL: it is not watched */
    struct wire *wire;       /* see app_call_faults.c; NULL: no fault can hit its calls */
};

/* app_requests.c */
struct simulated_task *app_task_of(const struct simulated *sim, const struct native_connection *c);
/* Returns the member that a connection leads to; NULL: none. */
const struct machine *app_member_of(const struct simulated *sim, const struct native_connection *c);
struct app_connection *app_connection_of(struct simulated *sim, struct native_connection *c);

/* app_dials.c, for connections to members. The first is called before `has_bytes` is set. */
void dials_note_bytes(struct simulated *sim, struct native_connection *c, bool answer,
                      struct slice bytes);
void dials_note_handshake(struct simulated *sim, struct native_connection *c);
void dials_note_end(struct simulated *sim, struct native_connection *c);
void dials_note_exit(struct simulated *sim, struct node *node, uint32_t process);

/* app_call_faults.c. The first two are those of struct native_tap. */
bool call_faults_intercepts(struct native_tap *tap, const struct native_connection *c);
void call_faults_intercept(struct native_tap *tap, struct native_connection *c,
                           enum native_passage passage, struct slice bytes);
void call_faults_note_end(struct simulated *sim, struct native_connection *c);

/* app_connection_ends.c, for connections to members. */
void connection_ends_note_open(struct simulated *sim, struct native_connection *c);
/* To be called before the calls of the connection are ended. */
void connection_ends_note_close(struct simulated *sim, struct native_connection *c);

/* app_watch.c: these tell platform.watch, and do nothing without one. */
/* Returns the machine of the server at the other end, also on loopback; NULL: it is not watched. */
const struct machine *watch_server_of(const struct simulated *sim,
                                      const struct native_connection *c);
/* To be called at the first bytes. Returns true if the connection is a login, and has no calls. */
bool watch_begin_login(struct simulated *sim, struct native_connection *c);
/* Returns the listener for the calls of the connection, which passes them on to `next` (or NULL).
 */
struct observer *watch_calls(struct simulated *sim, struct native_connection *c,
                             struct traffic *traffic, struct observer *next);
/* Gets the calls of the connection on their way, as `traffic` has read them. */
void watch_filter_call(struct simulated *sim, struct native_connection *c,
                       const struct passing_call *call, const struct traffic *traffic);
/* To be called when the server has sent its last byte. */
void watch_filter_end(struct simulated *sim, struct native_connection *c);
/* To be called after the calls of the connection have ended. */
void watch_note_end(struct simulated *sim, struct native_connection *c);
void watch_note_exit(struct simulated *sim, struct node *node, uint32_t process, int code);
void watch_note_file(struct native_tap *tap, struct node *node, uint32_t process, const char *path,
                     bool is_removed);
void watch_note_process(struct native_tap *tap, struct node *node, uint32_t process, int kind,
                        uint64_t number, struct slice text);

#endif

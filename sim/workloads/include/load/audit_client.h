/* The client of the final audit. It sends the requests of one part of the audit to one member, and
 * stops at the first that fails. It checks no response; its caller does, and kills it afterwards.
 *
 *   --endpoints=URL   --part=N (enum audit_part)   --timeout-ns=N, for each step
 *   --name=NAME       of the keys, user and role that it creates; no other client may have used it
 *   --password=TEXT   of root; without it the client does not log in
 *   --commit-ns=N     how long the members may take to commit their databases */
#ifndef LOAD_AUDIT_CLIENT_H
#define LOAD_AUDIT_CLIENT_H

#include "client/client.h"

enum audit_part {
    AUDIT_READ,         /* reads the whole state, and changes nothing */
    AUDIT_READ_LEARNER, /* reads the keys, which is all that a learner serves */
    AUDIT_BACKGROUND,   /* watches the history, and lets a lease expire */
    AUDIT_SLOW_WATCHERS,
    AUDIT_RPCS, /* calls every RPC, and leaves authentication disabled; needs --password */
    AUDIT_METRICS,
    AUDIT_PARTS
};

/* What the client tells its observer as CLIENT_NOTE. All pointers are borrowed. */
struct audit_note {
    enum audit_note_kind {
        AUDIT_NOTE_RESPONSE, /* a unary call has succeeded */
        AUDIT_NOTE_METRICS,  /* `text` is the page */
        AUDIT_NOTE_LIMITED,  /* an alarm or a flag forbids a request, so some steps are left out */
        AUDIT_NOTE_FAILED,   /* `text` says how */
        AUDIT_NOTE_DONE
    } kind;
    const struct client_method *method; /* NULL: the step reads /metrics */
    const void *request;
    const void *response;
    struct slice text;
};

extern const struct env_program audit_program;
/* etcd's Downgrade, of which only an empty request is sent. The log of calls does not know it. */
extern const struct client_method audit_downgrade;

#endif

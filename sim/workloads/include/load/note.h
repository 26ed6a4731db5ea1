/* What the clients of the testbed tell their observer beside their calls, as CLIENT_NOTE.
 *
 * A request is what a user of the cluster would wait for. It has any number of calls: attempts,
 * logins, or the steps of a life cycle. Only the calls have the fields of requests and answers. */
#ifndef LOAD_NOTE_H
#define LOAD_NOTE_H

#include "load/load.h"

enum load_note_kind {
    LOAD_NOTE_BEGIN, /* of a request; `text` is the value that it writes, if it has only one */
    LOAD_NOTE_END,   /* `text` is the result (load/load.h), or the error */
    LOAD_NOTE_CHECK, /* the client has compared what no call shows; `text` says what is wrong */
    LOAD_NOTE_LOGIN, /* with --asks-login, before each request: the observer fills in `login` */
    LOAD_NOTE_HOLD   /* see load/holder.h; `text` is the reason for a loss */
};

/* How to log in as root, whose password a script may set at any time. Only in the simulator. */
struct load_login {
    const char *password; /* lives as long as the run; NULL: there is none */
    bool is_changing;
    size_t epochs; /* a restored cluster blocks on a token that an earlier one has issued */
};

/* All pointers are borrowed until the observer returns. */
struct load_note {
    enum load_note_kind kind;
    struct slice text;
    uint64_t request;          /* BEGIN, END: its number among those of the client, from 1 */
    const char *name;          /* BEGIN: of the kind of request */
    const char *key;           /* BEGIN */
    uint64_t bytes;            /* BEGIN: the size of its values */
    enum load_outcome outcome; /* END */
    int64_t revision;          /* END: of the answer; 0: none */
    const struct slice *partial_result; /* END: of the served calls of a failed request, or NULL */
    enum load_check subject;            /* CHECK */
    struct load_exchange exchange;      /* CHECK */
    bool held;                          /* CHECK, HOLD */
    struct load_login *login;           /* LOGIN */
};

#endif

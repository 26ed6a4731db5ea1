/* What the files share that hit the calls of applications. */
#ifndef TIMELINE_CALL_TRAPS_H
#define TIMELINE_CALL_TRAPS_H

#include "journal/call_keys.h"
#include "platform/call_filter.h"
#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* A fault that waits for its call. */
struct call_trap {
    const struct call_action *action;
    size_t step;           /* SIZE_MAX: an application has asked for `lose-response` alone */
    size_t instance;       /* then: that one */
    uint64_t first_serial; /* of the requests that count */
    uint64_t matches;
};

/* What tells a Txn from others with the same keys. */
struct txn_name {
    const char *operation; /* NULL: the call is no Txn, or was not read */
    const char *keys;      /* that of its first write, or else all */
};

/* A request, a successful response to one, or a watch event, on its way. */
struct passing_message {
    const struct passing_call *call;
    size_t instance; /* index in journal.instances */
    const char *method;
    const char *keys;
    struct txn_name txn;
    struct call_operations operations;
    uint64_t serial; /* of the request, or of the watch event */
    bool is_response;
    bool has_false_comparison; /* of the response to a Txn */
};

/* A message that has met armed traps. Its `call` is NULL. */
struct passed_message {
    int64_t time_ns;
    struct passing_message message;
};

struct call_traps {
    struct call_filter filter;
    struct timeline *timeline;
    ARRAY(struct call_trap) armed; /* the oldest first */
    uint64_t next_serial;
    ARRAY(struct passed_message) passed; /* the first PASSED_MAX */
    struct map open_calls;               /* see passing_calls.c */
};

/* passing_calls.c */
void passing_calls_look(struct call_filter *filter, const struct passing_call *call);

/* call_steps.c */
void call_traps_meet(struct call_traps *traps, const struct passing_message *message);

/* call_conditions.c */
/* True if the selector names the call. `instance` is an index in journal.instances. */
bool call_is_named(const struct timeline *t, const struct call_selector *s, size_t instance,
                   const char *method, const char *keys);

#endif

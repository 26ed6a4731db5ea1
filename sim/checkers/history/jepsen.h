/* The events of a Jepsen history, in any of its notations:
 *
 *   INFO  jepsen.util - 2  :invoke  :cas  [3 0]
 *   {:process 2, :type :invoke, :f :cas, :value [3 0]}
 *   {"process": 2, "type": "invoke", "f": "cas", "value": [3, 0]}
 *   {"logger_name": "jepsen.print", "message": "2\t:invoke\t:cas\t[3 0]"}
 *
 * A process completes its :invoke with :ok, with :fail (no effect) or with :info (outcome
 * unknown). */
#ifndef HISTORY_JEPSEN_H
#define HISTORY_JEPSEN_H

#include "base/array.h"
#include "datum.h"
#include "register.h"

enum event_type {
    EVENT_INVOKE,
    EVENT_OK,
    EVENT_FAIL,
    EVENT_INFO
};

#define EVENT_NO_NUMBER UINT64_MAX

struct event {
    struct slice process;
    struct slice value; /* as written; empty: it has none */
    uint64_t process_hash;
    uint64_t key; /* hash of its :key; 0: it has none */
    uint64_t index;
    uint64_t time;
    uint32_t line;
    uint8_t type;     /* enum event_type */
    uint8_t function; /* enum register_function */
    bool has_error;
};

struct events {
    struct recorded *r;
    bool json; /* true if the values are JSON; false: EDN */
    size_t line;
    struct slice odd_field;   /* the first name in an invocation that Jepsen does not write */
    bool has_blank_write;     /* true if a write was invoked without :value */
    ARRAY(struct event) list; /* of clients, in the order of :index, or else of the file */
};

/* These return ERR_INVALID with the line and the cause in r->reason. */
int events_read(struct events *events, struct slice text) MUST_CHECK;
int events_refuse(const struct events *events, const char *cause, struct slice word);

#endif

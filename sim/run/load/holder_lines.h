/* The lines that the programs of holder.h print. Each has one request at a time. */
#ifndef LOAD_HOLDER_LINES_H
#define LOAD_HOLDER_LINES_H

#include "base/duration.h"
#include "client/client.h"
#include "load/load.h"

#define RETRY_NS (500 * MS_NS) /* after a failed request, as in etcd's client */

struct holder_lines {
    struct env *env;
    uint64_t requests;
    bool waiting; /* the newest request has not ended */
};

__attribute__((format(printf, 2, 3))) void holder_say(struct holder_lines *lines,
                                                      const char *format, ...);
void holder_say_call(struct holder_lines *lines, const char *kind, const char *key);
/* These do nothing if no request is waiting. */
void holder_say_done(struct holder_lines *lines, enum load_outcome outcome, const char *error);
void holder_say_result(struct holder_lines *lines, struct client_call *call);

#endif

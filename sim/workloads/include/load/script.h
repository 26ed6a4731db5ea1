/* The client of a `calls` step: sends given requests of etcd's API one after the other, and prints
 * each answer as a line of JSON.
 *
 * Its argument is --endpoints=LIST. Each line of its input is "wait NANOSECONDS" or "METHOD TIMES
 * AT-ONCE REQUEST OPTION...". REQUEST is the packed request in hexadecimal, in which "(NUMBER)"
 * stands for a varint of ten bytes; for a stream it may be one of `script_controls` instead.
 *
 *   timeout=NANOSECONDS  of a unary call; 10 s without it
 *   unawaited            the next line does not wait for the answer
 *   needs-leader
 *   stream=N             which of several streams of the method; 1 without it
 *   via=URL              the only endpoint
 *   window=BYTES         of HTTP/2
 *   user=NAME:PASSWORD   has to be last, because it ends with the line
 *
 * Calls with equal `via`, `window` and `user` share their connections and their login. A stream
 * that stalls has its own. Streams are read until the script ends. The script continues after an
 * error, and then ends with code 1. */
#ifndef LOAD_SCRIPT_H
#define LOAD_SCRIPT_H

#include "client/client.h"

#define SCRIPT_AT_ONCE_MAX 100
#define SCRIPT_METHODS     43
#define SCRIPT_TIMEOUT_NS  INT64_C(10000000000)

extern const struct env_program script_program;
/* The first SCRIPT_STREAMS of them stream their answers. Changes of the membership and of the
 * leader are missing, because the testbed follows them through the commands of quoratectl. */
extern const struct client_method *const script_methods[SCRIPT_METHODS];
#define SCRIPT_STREAMS 4
/* The first so many are those of pb/rpc.proto and the recipes. RangeStream follows. It ends by
 * itself, so a script treats it as a unary call. */
#define SCRIPT_COMMON_METHODS 42

/* What a line can do to a stream instead of sending a request. */
enum script_control {
    SCRIPT_CLOSE,
    SCRIPT_STALL, /* the client stops reading */
    SCRIPT_READ,  /* it reads again */
    SCRIPT_CONTROLS
};
extern const char *const script_controls[SCRIPT_CONTROLS];

/* Returns the name of a method without its service, such as "Put". */
static inline const char *script_method_name(size_t method)
{
    return strrchr(script_methods[method]->path, '/') + 1;
}

#endif

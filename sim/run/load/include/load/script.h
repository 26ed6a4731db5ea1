/* The client of a `calls` step: sends given requests of etcd's API one after the other, and prints
 * each answer as a line of JSON.
 *
 * Its argument is --endpoints=LIST. Each line of its input is "wait NANOSECONDS" or "METHOD TIMES
 * AT-ONCE REQUEST", with the packed request in hexadecimal. A unary call is awaited for up to 10 s.
 * The requests of a streaming method go to one stream, which is read until the script ends. The
 * script continues after an error, and then ends with code 1. */
#ifndef LOAD_SCRIPT_H
#define LOAD_SCRIPT_H

#include "client/client.h"

#define SCRIPT_AT_ONCE_MAX 100
#define SCRIPT_METHODS     18

extern const struct env_program script_program;
/* The first SCRIPT_STREAMS of them stream their answers. */
extern const struct client_method *const script_methods[SCRIPT_METHODS];
#define SCRIPT_STREAMS 3

/* Returns the name of a method without its service, such as "Put". */
static inline const char *script_method_name(size_t method)
{
    return strrchr(script_methods[method]->path, '/') + 1;
}

#endif

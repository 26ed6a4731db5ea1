/* Methods that etcd 3.4 lacks. */
#ifndef CLIENT_NEWER_H
#define CLIENT_NEWER_H

#include "client/client.h"
#include "pb/newer.pb-c.h"

/* Since 3.7. The server streams, so the call needs the callback `message`. */
extern const struct client_method client_range_stream;

#endif

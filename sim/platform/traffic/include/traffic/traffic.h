/* Reads the bytes of one connection from an application to a member, and writes its requests and
 * their answers into the trace, as lines of the kinds "request" and "answer".
 *
 * It knows gRPC and etcd's JSON API. It never changes or ends a
 * connection. Messages of the Auth service are not shown, because they have passwords.
 */
#ifndef TRAFFIC_TRAFFIC_H
#define TRAFFIC_TRAFFIC_H

#include "base/err.h"
#include "base/slice.h"

struct engine;
struct observer;
struct traffic;

/* The lines belong to `node`. `member` is a name, which has to live as long as the result. */
struct traffic *traffic_new(struct mem *mem, struct engine *engine, uint32_t node,
                            const char *member);
/* Also reports gRPC calls as events of a client (client/event.h), whose `user` is the token of the
 * call, and whose `connection` is `traffic`. The endpoint is copied. With a NULL observer, nothing
 * more is reported. */
void traffic_observe(struct traffic *traffic, struct observer *observer, const char *endpoint);
/* Like traffic_observe, for the calls that the trace shows: with the JSON API and all services, but
 * without tokens, and with empty responses for Auth. Any other response with an HTTP status of 2xx
 * or 4xx is a CLIENT_NOTE whose `bytes` is the path, and whose `status` is GRPC_OK for the former.
 * Without a trace, a unary response of the JSON API may be reported as an empty message, except
 * that of LeaseGrant. */
void traffic_listen(struct traffic *traffic, struct observer *observer, const char *endpoint);

/* For a second reader, which gets the bytes on their way. It writes no lines into the trace. It
 * reports a JSON request with its closing brace, because the server need not wait for more. */
void traffic_read_ahead(struct traffic *traffic);
/* Returns the place of an event's `call` among the calls of its connection, from 1. All readers of
 * a connection agree on it. */
uint64_t traffic_call_number(const void *call);

/* The present request on a connection with HTTP/1.1. Its parts are empty on other connections. */
struct traffic_request {
    struct slice verb;
    struct slice path;
    struct slice body;   /* only while the listener gets CLIENT_QUEUED */
    struct slice status; /* only while it gets CLIENT_FINISHED */
};
struct traffic_request traffic_request(const struct traffic *traffic);
/* The calls that are still open are reported as abandoned. */
void traffic_free(struct traffic *traffic);
/* Reads the next plaintext that the application has sent, or with `answer` received. Returns false
 * for the first bytes that are not HTTP, and ignores all later ones. */
bool traffic_read(struct traffic *traffic, bool answer, struct slice bytes);
/* Ignores the rest of a connection that cannot be decrypted. A listener gets a CLIENT_NOTE with an
 * empty path. Returns false if the connection is ignored already. */
bool traffic_skip_encrypted(struct traffic *traffic) MUST_CHECK;
/* True if the server has sent GOAWAY on a connection that has not carried any call. */
bool traffic_was_turned_away(const struct traffic *t);

#endif

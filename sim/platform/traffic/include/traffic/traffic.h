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

enum traffic_loss {
    TRAFFIC_PASSES,
    TRAFFIC_WITHHOLDS, /* the application must not get any bytes now */
    TRAFFIC_LOST       /* the withheld bytes have the response, and are to be dropped */
};

/* True if the response is a snapshot, of which only the last byte is to be lost. Flow control would
 * stop one that is withheld, and etcd's client asks again if it has received nothing. */
bool traffic_loses_only_end(const struct traffic *traffic);

/* While *is_wanted is true, the next Put or Txn is chosen to lose its response, which clears it. If
 * that call fails by itself, it is set again. Needs a listener. */
void traffic_allow_loss(struct traffic *traffic, bool *is_wanted);
/* Chooses any call for that loss. The listener calls this while it gets the call's CLIENT_QUEUED.
 */
void traffic_lose_response(struct traffic *traffic, const void *call);
/* The response to such a call is lost only if `confirms` returns true when it has arrived. */
void traffic_confirm_losses(struct traffic *traffic, bool (*confirms)(void *data), void *data);
/* The present request on a connection with HTTP/1.1. Its parts are empty on other connections. */
struct traffic_request {
    struct slice verb;
    struct slice path;
    struct slice body;   /* only while the listener gets CLIENT_QUEUED */
    struct slice status; /* only while it gets CLIENT_FINISHED */
};
struct traffic_request traffic_request(const struct traffic *traffic);
enum traffic_loss traffic_loss(const struct traffic *traffic);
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

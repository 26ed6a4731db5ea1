/* Keeps a lease alive while the program runs. Private to core/ctl. */
#ifndef CTL_RENEW_H
#define CTL_RENEW_H

#include "private.h"

/* Renews a lease whenever a third of its time to live has passed, as etcd's client does, until the
 * lease has expired or was revoked. Each renewal is a separate call, so that the next one can reach
 * another member after an error. The callbacks may end the program. */
struct renewing {
    void (*renewed)(struct renewing *renewing, const Etcdserverpb__LeaseKeepAliveResponse *answer);
    /* Called when a renewal has failed. It is repeated after a pause. */
    void (*failed)(struct renewing *renewing, struct slice error);
    /* Called when the lease has expired or was revoked. */
    void (*gone)(struct renewing *renewing);
    /* Number of renewals in a row that a server has refused, other than for a lack of time or of a
     * leader. */
    uint64_t refusals;

    /* Private fields, which only renew.c uses. */
    struct ctl *ctl;
    struct client *client;
    int64_t lease;
    struct client_call call;
    struct env_timer timer;
    /* Time at which the lease expires unless it is renewed; INT64_MAX: not known. */
    int64_t until_ns;
    ProtobufCMessage *answer;
};

/* Sends the first renewal. The caller must have set the callbacks, and all other fields to zero.
 * `ttl` is in seconds, of a lease that was just granted; 0: not known. */
void renewing_begin(struct renewing *renewing, struct session *session, int64_t lease, int64_t ttl);
/* Stops the renewals. Also allowed before renewing_begin. */
void renewing_fini(struct renewing *renewing);

#endif

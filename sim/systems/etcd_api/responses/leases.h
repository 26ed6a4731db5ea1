/* When leases can have existed. Grants, renewals and ends make no revision, and the time of an
 * expiry is not known. So the checker asks for each answer whether the state of the lease that it
 * needs is possible during the call. */
#ifndef RESPONSES_LEASES_H
#define RESPONSES_LEASES_H

#include "verifier.h"

struct lease_fact {
    const struct exchange *by;
    struct span span;
    int64_t ttl; /* seconds */
};

struct lease_facts {
    struct lease_fact *items;
    size_t count;
    size_t cap;
};

/* One life of a lease. Clients may use an ID again. */
struct grant {
    struct lease_fact fact;
    int64_t expires_ns;             /* it cannot expire earlier */
    const struct exchange *renewer; /* the call that proves this */
    int64_t doubtful_ns;    /* after this time it may have expired, or may have been revoked */
    struct lease_fact over; /* it has ended by the end of this span */
};

struct lease {
    struct model_lease base;
    ARRAY(struct grant) grants;
    struct lease_facts revokes; /* answered or not */
    struct lease_facts renewals;
    struct lease_facts absences; /* answers that say that it does not exist */
    int64_t touched_ns;          /* no request can have renewed it later */
    size_t unanswered;           /* number of its renewals without a response */
    int64_t with_key;            /* the newest revision at which it certainly had a key */
    bool anonymous;              /* it can only come from a call whose answer was lost */
    bool prepared;
};

struct lease_book {
    size_t most_at_once;          /* number of leases that can have been alive at one time */
    struct lease_facts anonymous; /* unanswered grants in which the server chooses the ID */
    /* For lease_others_are_absent: the leases that have a grant, by the first one. Those before
     * `begun` were granted by the last list, and those before `over` may be missing in any later
     * one. */
    ARRAY(struct lease *) by_grant;
    size_t over;
    size_t begun;
};

/* leases.c */
int64_t lease_ttl_ns(int64_t ttl);
struct lease *lease_of(struct verifier *a, int64_t id);
/* True if the ID was granted once. */
bool lease_is_unique(struct verifier *a, int64_t id);
bool lease_may_exist(struct verifier *a, int64_t id, struct span span);
bool lease_may_be_absent(struct verifier *a, int64_t id, struct span span);
/* True if the lease may have ended after the revision `after`, up to `until`. */
bool lease_may_delete(struct verifier *a, int64_t id, int64_t after, int64_t until);

/* These take the answer of `x` as a fact, and fail if it is impossible. */
void lease_exists(struct verifier *a, const struct exchange *x, int64_t id, struct span span);
void lease_is_absent(struct verifier *a, const struct exchange *x, int64_t id, struct span span);
/* The same for all leases whose IDs are not in the map. To be called in the order of the calls. */
void lease_others_are_absent(struct verifier *a, const struct exchange *x, const struct map *ids,
                             struct span span);
/* Does nothing for the ID 0. */
void lease_has_key(struct verifier *a, const struct exchange *x, int64_t id, int64_t revision,
                   struct span span);
/* The end of the lease has made one of these revisions. */
void lease_deleted_key(struct verifier *a, const struct exchange *x, int64_t id, int64_t first,
                       int64_t last);
/* Fails because a key is gone at this gap, where its lease cannot have ended. */
void lease_fail_key_gone(struct verifier *a, const struct exchange *x,
                         const struct model_version *v, int64_t gap);
/* Adds the ends of leases to the possible causes of revisions. */
void lease_book_add_causes(struct verifier *a);

/* lease_calls.c */
void lease_book_fill(struct verifier *a);
void verifier_lease_calls(struct verifier *a);

#endif

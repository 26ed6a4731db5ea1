/* The payload of a log entry: the request, and which member proposed it. Little endian.
 *
 *   version 1, kind 1, origin 8, boot 8, seq 8, body
 *   version 2, kind 1, origin 8, boot 8, seq 8, revision 8, length 4 and user, body
 *
 * Version 2 is for requests of users who logged in (see struct auth_who). It needs feature level 1,
 * like the entry that enables authentication.
 *
 * origin, boot and seq identify the request that waits for the entry: the member's ID, a number for
 * its process, and a counter. The body of a client's write is the client's protobuf message. The
 * context of a conf entry has the same form, with kind ENTRY_CONF and a body from core/membership.
 */
#ifndef STATE_ENTRY_H
#define STATE_ENTRY_H

#include "auth/auth.h"
#include "base/err.h"
#include "base/slice.h"
#include "base/types.h"

enum entry_kind {
    ENTRY_PUT = 1,
    ENTRY_DELETE = 2,
    ENTRY_ALARM = 3,           /* body: AlarmRequest */
    ENTRY_PUBLISH = 4,         /* body: name, client URLs and log ID of a member */
    ENTRY_CLUSTER_VERSION = 5, /* body: the version, such as "3.4.0" */
    ENTRY_CONF = 6,
    ENTRY_COMPACT = 7,       /* body: CompactionRequest */
    ENTRY_TXN = 8,           /* body: TxnRequest */
    ENTRY_LEASE_GRANT = 9,   /* body: LeaseGrantRequest */
    ENTRY_LEASE_REVOKE = 10, /* body: ID of the lease, 8 bytes */
    ENTRY_LEASE_EXPIRE = 11, /* body: ID of the lease, and the term of the proposing leader */
    ENTRY_AUTH = 12,         /* body: defined in server/auth/access.h */
    /* body: term of the leader that proposed the entry; for each lease its ID and the seconds that
     * are left, 8 bytes each; 0 seconds: the checkpoint is reset, so the whole time to live is
     * left */
    ENTRY_LEASE_CHECKPOINT = 13,
    ENTRY_LAST = ENTRY_LEASE_CHECKPOINT,
};

/* The highest feature level of this version. A new kind of entry needs a level that no released
 * version has: see entry_level. */
#define FEATURE_LEVEL 1
/* Feature level that is needed by a membership change which adds a learner with automatic
 * promotion. */
#define LEVEL_AUTO_PROMOTE 1

/* Returns the feature level that all members of a cluster need before an entry of this kind may be
 * proposed; 0 for the kinds that every version knows. */
unsigned entry_level(enum entry_kind kind);

struct entry_head {
    enum entry_kind kind;
    member_id_t origin;
    uint64_t boot;
    uint64_t seq;
    struct auth_who who; /* user that sent the request; empty without a login */
};

/* Length of the head of an entry without a user. */
#define ENTRY_HEAD_BYTES 26

void entry_put_head(struct buf *out, const struct entry_head *head);
/* Reads the head of an entry and sets *body to the rest. The user's name points into the payload.
 * Returns ERR_PROTO if the payload is too short or of an unknown kind, ERR_FORMAT if a newer
 * version wrote it. */
int entry_get(struct slice payload, struct entry_head *head, struct slice *body) MUST_CHECK;

#endif

/* Private declarations of core/peer: the links that this member dials and those that it accepts. */
#ifndef PEER_LINK_H
#define PEER_LINK_H

#include "peer/peers.h"

enum peer_state {
    PEER_WAITING,
    PEER_CONNECTING,
    PEER_HELLO,
    PEER_UP,
    PEER_DOWN
};

/* A member to which this one dials a link. Freed when the member is removed and the link is
 * closed. */
struct peer {
    struct list link; /* link in peers.dialled */
    struct peers *peers;
    member_id_t id;
    struct peer_address addresses[MEMBER_URLS_MAX];
    size_t address_count;
    size_t address_next;
    enum peer_state state; /* PEER_DOWN means that the link is being closed; PEER_WAITING follows */
    struct env_link env_link;
    struct env_timer timer;
    int64_t up_since_ns;
    int64_t heard_ns;
    int64_t pinged_ns;        /* time at which a ping was sent that is not answered yet; 0: none */
    int64_t blocking_sent_ns; /* when a record that can block a narrow link was last sent */
    struct peer_traffic traffic;
    bool sent_large;         /* a large record was sent since the link came up */
    int64_t narrow_until_ns; /* until then, large records get extra time; see dial_send */
    int64_t busy_until_ns;   /* end of the extra time */
    int64_t pause_ns;        /* additional time until the next ping, to which the peer has agreed */
    /* Start (log ID, boot number, process) and cluster epoch that the peer has reported on this
     * link; valid while the link is up. */
    struct peer_start start;
    uint64_t epoch;
    /* Start that the peer has reported on its newest link, dialled or accepted; boot 0: it had no
     * link. */
    struct peer_start newest;
    uint8_t level; /* feature level that the peer reported in its newest link */
    bool removed;
};

/* A link that another member dialled. */
struct peer_accepted {
    struct list link; /* link in peers.accepted */
    struct peers *peers;
    struct env_link env_link;
    struct env_timer timer;
    member_id_t from; /* ID of the member that dialled; 0 until its hello was accepted */
    struct peer_start start;
    uint64_t epoch;
    uint8_t level;
    int64_t heard_ns;
    int64_t pause_ns; /* additional time until the member's next ping, which it has announced */
    bool unwelcome;   /* the member was removed; the link is dropped when the timer fires */
    bool closing;
};

/* Size from which a record may keep a narrow link from carrying pings, and the longest time that it
 * may take. */
#define LARGE_RECORD_BYTES ((size_t)16 * 1024)
#define LARGE_RECORD_NS    (50 * SEC_NS)

/* Sends a record of the user on the link, which must be up. */
int dial_send(struct peer *peer, struct slice record);
/* True if the link has recently been too slow for records of this size. */
bool dial_is_narrow(const struct peer *peer, size_t len);
void dial_now(struct peer *peer);
/* Sends a ping now if the pings on this link pause, but may not pause any more because of a new
 * leader (peers->hub). */
void dial_end_pause(struct peer *peer);
void dial_drop(struct peer *peer);
/* Frees the peer, at once or when its link is closed. */
void dial_free(struct peer *peer);
/* Ends the dialled link with a member that was removed. A link that is up stays open for one more
 * election timeout, so that the last records still arrive, above all the entry that removes the
 * member. */
void dial_retire(struct peer *peer);
void accepted_drop(struct peer_accepted *accepted);
/* Ends an accepted link with a member that was removed, also after one more election timeout. When
 * the member dials again, its hello is refused with the reason. */
void accepted_retire(struct peer_accepted *accepted);
void links_changed(struct peers *peers);
/* Counts a record that was received from the member. */
void links_received(struct peers *peers, member_id_t from, size_t len);
/* Called when a link with the member was accepted: stores its start and its feature level. Drops
 * its links with other starts, which belong to a process that has ended, or to a copy of the
 * log. */
void links_met(struct peers *peers, member_id_t id, const struct peer_start *start, uint8_t level);

#endif

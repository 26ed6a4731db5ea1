/* What the messages of stock etcd have shown. message_rules.c checks each message, and
 * message_quorums.c counts the votes of leaders.
 *
 * A message may leave its sender long after it was made, and after newer ones on other connections.
 * So each is evidence about its own term, never about the sender's present state. A vote is seen
 * when it is sent, which is before a candidate can count it. */
#ifndef CHECK_MESSAGES_H
#define CHECK_MESSAGES_H

#include "base/limits.h"
#include "base/map.h"
#include "internal.h"

struct last_entry {
    index_t index;
    term_t term;
};

struct sent_vote {
    const struct sender *voter;
    uint32_t losses; /* those of the voter when it voted */
    member_id_t candidate;
    struct last_entry last; /* of a candidate that votes for itself */
};

struct election {
    uint64_t cluster;
    term_t term;
    const struct sender *leader; /* NULL: none has sent a message */
    ARRAY(struct sent_vote) votes;
    /* The lowest and the highest commit index in the leader's appends. If they differ, the entry at
     * the highest is of this term. */
    index_t commit_low;
    index_t commit;
};

/* A member on one machine. */
struct sender {
    const struct check_place *place;
    member_id_t id;
    uint32_t losses; /* how often its disk may have lost durable data */
    struct sender_process {
        struct last_entry offered; /* by the newest append that it has received */
        term_t offered_term;       /* the highest term of those appends */
        struct last_entry held;    /* an entry that its log has had ever since held_term */
        term_t held_term;
        /* The oldest of messages.configs that it may use now, and might use at its last campaign. A
         * process that has just started may use any. */
        size_t config;
        size_t campaign_config;
        /* It has won this election, and no configuration that is known so far explains that. */
        const struct election *uncounted;
        bool polled_since; /* polling has shown its configuration after that election */
    } process;
};

struct voter_set {
    member_id_t ids[2 * MEMBERS_MAX];
    size_t count;
};

struct messages {
    struct mem_pool *pool;
    struct mem *mem;
    ARRAY(struct sender *) senders;
    ARRAY(struct election *) elections;
    struct map by_term;
    ARRAY(struct voter_set) configs; /* in the order in which polling has first shown them */
};

/* message_rules.c */
/* Returns the member on this machine, which is added if it is new. */
struct sender *sender_at(struct check_place *place, member_id_t id);
const char *sender_name(const struct check *c, member_id_t id);
/* Returns the last entry with which the member has asked for votes; NULL: it has not asked. */
const struct last_entry *election_campaign(const struct election *e, member_id_t candidate);

/* message_quorums.c: judges `uncounted`, as far as the configurations are known. */
void sender_count_votes(struct check *c, struct sender *s);

#endif

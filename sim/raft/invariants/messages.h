/* What the messages of stock etcd have shown. message_rules.c checks each message, and
 * message_logs.c what it shows of logs; message_quorums.c counts votes and acknowledgements.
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
    /* The candidate's process has ended without leading. Its own vote need not have been durable.
     */
    bool has_lapsed;
};

/* The last entry that a follower has acknowledged to the leader of a term. */
struct match {
    member_id_t member;
    index_t index;
};

struct voter_set {
    member_id_t ids[2 * MEMBERS_MAX];
    size_t count;
};

struct election {
    uint64_t cluster;
    term_t term;
    const struct sender *leader; /* NULL: none has sent a message */
    ARRAY(struct sent_vote) votes;
    ARRAY(struct match) matches;
    /* The lowest and the highest commit index in the leader's appends. If they differ, the entry at
     * the highest is of this term. */
    index_t commit_low;
    index_t commit;
    index_t change; /* the last membership change in those appends; 0: none */
};

/* A member on one machine. */
struct sender {
    const struct invariants_place *place;
    member_id_t id;
    uint32_t losses; /* how often its disk may have lost durable data */
    /* What its answers have shown to be durable. */
    struct sender_disk {
        term_t term;
        term_t boot_term;               /* `term` when its last process ended */
        term_t offered_term;            /* the highest of any append that it has received */
        struct last_entry acknowledged; /* with the term of the leader */
        bool restarted;                 /* since that acknowledgement */
    } disk;
    struct sender_process {
        struct last_entry offered; /* by the newest append that it has received */
        term_t offered_term;       /* the highest term of those appends */
        struct last_entry held;    /* an entry that its log has had ever since held_term */
        term_t held_term;
        /* The oldest of messages.configs that it may use now, and might use at its last campaign. A
         * process that has just started may use any. */
        size_t config;
        size_t campaign_config;
        size_t binding_config;   /* likewise for a commit beyond `shown` */
        index_t shown_at_config; /* `shown` when polling first showed `config` */
        /* It has won this election, and no configuration that is known so far explains that. */
        const struct election *uncounted;
        bool polled_since; /* polling has shown its configuration after that election */
        /* A commit of it as leader, which no configuration that is known so far explains. */
        struct open_commit {
            index_t index; /* 0: there is none */
            struct voter_set holders;
            size_t shown_config; /* a quorum of an earlier one needs EXEMPTION_EARLIER_QUORUM */
        } commit;
        size_t commit_config; /* the oldest configuration that it might use for that commit */
        index_t shown;        /* the highest commit index in a poll or an earlier append */
        index_t told;         /* the highest that it has received */
        bool serves;
        bool has_led;
        index_t applied; /* as of the last poll */
    } process;
};

struct messages {
    struct mem *mem;
    ARRAY(struct sender *) senders;
    ARRAY(struct election *) elections;
    struct map by_term;
    struct map entries;              /* struct sent_entry, by cluster and index */
    ARRAY(struct voter_set) configs; /* in the order in which polling has first shown them */
};

/* message_rules.c */
/* Returns the member on this machine, which is added if it is new. */
struct sender *sender_at(struct invariants_place *place, member_id_t id);
const char *sender_name(struct invariants *c, member_id_t id);
/* Returns the last entry with which the member has asked for votes; NULL: it has not asked. */
const struct last_entry *election_campaign(const struct election *e, member_id_t candidate);

/* message_quorums.c: checks `uncounted`, as far as the configurations are known. */
void sender_count_votes(struct invariants *c, struct sender *s);

/* Likewise for the commit index in an append; `rises` is true if the leader has raised it. */
void sender_count_holders(struct invariants *c, struct sender *s, const struct election *e,
                          bool rises);

/* message_logs.c */
void logs_polled(struct invariants *c, struct sender *s, const struct obs_event *obs);
void logs_received(struct sender *s, const struct etcd_message *m);
void logs_sent(struct invariants *c, struct sender *s, struct election *e,
               const struct etcd_message *m);

#endif

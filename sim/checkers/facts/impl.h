/* What the files of sim/checkers/facts share. */
#ifndef FACTS_IMPL_H
#define FACTS_IMPL_H

#include "facts/flags.h"
#include "facts/queries.h"

/* The links between two members. */
struct link_pair {
    int64_t plain_ns;  /* since when no fault has affected them; NOT_YET_NS: one does */
    bool is_silent;    /* they have no fault, but a connection waits for a retransmission */
    int64_t silent_ns; /* until then such a wait is excused */
};

/* How far a member is from being prompt. */
struct member_recovery {
    term_t led_term; /* the last term in which it has committed an entry as leader */
    /* since when no fault has affected its process and disk; NOT_YET_NS: one does */
    int64_t well_since_ns;
    /* true if it was paused or its disk had a fault, since it was last without faults */
    bool was_held;
    /* the entry that it has to apply next to catch up; 0: it does not follow a leader without
     * faults */
    index_t awaited;
    size_t caught; /* how often it has applied the entry `awaited` */
};

/* The peer URLs that the cluster has of a member. */
struct address {
    const void *update; /* the last MemberUpdateRequest for it; NULL: there was none */
    size_t call;        /* its index */
    const char *urls;   /* member_view.peer_urls at the last survey */
};

/* The healthy quorums of the last healthy_update. */
struct healthy_quorums {
    struct oracle_quorums now;
    int64_t since_ns[ORACLE_QUORUMS_MAX]; /* since when each has been one */
    int64_t updated_ns;
    uint64_t reached;        /* by the client */
    struct periods demanded; /* one of them had to serve the client */
};

/* A call of MoveLeader whose end transfers_update has not seen yet. */
struct open_transfer {
    size_t call;        /* its index */
    member_id_t target; /* if it leads already, it has no reason to step down */
    bool was_sent;      /* at the last update */
};

/* The state from which the facts are derived during the run. */
struct following {
    struct oracle_view view;
    struct oracle_sum writes_sum; /* see oracle_input_sum */
    struct oracle_sum leader_sum;
    struct healthy_quorums healthy;
    struct member_recovery recoveries[SCENARIO_MEMBERS_MAX];
    size_t offices[SCENARIO_MEMBERS_MAX];  /* 1 + the index of its open office; 0: it has none */
    index_t longest[SCENARIO_MEMBERS_MAX]; /* the most entries that each is known to have had */
    bool short_turns;
    struct periods unusual; /* a processor was slow; after facts_finish also: data was large */
    struct periods large;   /* requests or responses were large; valid after facts_finish */
    struct periods lagging; /* a running member was not prompt */
    struct periods *cuts;   /* see cuts_of */
    uint64_t cut_to[SCENARIO_MEMBERS_MAX]; /* the members to which each could not send at last */
    struct address addresses[SCENARIO_MEMBERS_MAX];
    const struct flag *flags[SCENARIO_MEMBERS_MAX]; /* as seen by facts_follow_flags */
    struct link_pair *pairs;                        /* see pair_of */
    bool disturbed;                                 /* true during facts_disturbed */
    bool short_memory;     /* true if a member keeps only a few entries of its log in memory */
    bool has_quota;        /* true if a member has another quota than the default */
    uint64_t misaddressed; /* the members of which the cluster has no URL that works */
    size_t calls_seen;     /* by addresses_update */
    size_t transfers_seen; /* calls, by transfers_update */
    ARRAY(struct open_transfer) transfers;
    int64_t transfer_ns;   /* until then a leader may wait for a transfer to another member */
    int64_t busy_ns;       /* the longest turn that a fault in force causes */
    int64_t busiest_ns;    /* the largest busy_ns so far */
    int64_t slow_until_ns; /* when the last turn of an ended fault is over */
    index_t grown;         /* the leader's last index at the newest moment of `growth` */
};

/* facts.c: widens the limits for the timeouts with which scripts have started members. */
void facts_follow_flags(struct facts *facts);

/* oracle_input.c */
/* To be called after each answer of the oracle. Several states, in each of which nothing can be
 * committed, may together allow it, because a leader keeps the answers that it has received. `sum`
 * collects these states. When `ask` finds that they allow a commit, requests that began earlier are
 * no longer predicted. */
void oracle_input_sum(struct facts *facts, struct oracle_track *track, struct oracle_sum *sum,
                      enum oracle_now (*ask)(const struct oracle_view *view));

/* healthy_quorums.c */
/* To be called when the view of the oracle or a role may have changed. */
void healthy_update(struct facts *facts);
/* Adds to the joined prediction the times in which some members had to serve. */
void healthy_end_timeline(struct facts *facts);
void healthy_finish(struct facts *facts);

/* present_leader.c */
void present_leader_observed(struct facts *facts, const struct member_view *m,
                             const struct obs_event *e);
/* The links of the member are dialled again. */
void present_leader_disturbed(struct facts *facts, size_t member);

/* prompt_times.c */
/* To be called with each answer about the present leader, and with each event of a member. */
void prompt_update(struct facts *facts);
void prompt_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e);

/* ordinary_work.c */
void ordinary_finish(struct facts *facts);

/* addresses.c */
/* To be called when a member has applied a membership change. */
void addresses_update(struct facts *facts);
void addresses_survey(struct facts *facts);
void addresses_finish(struct facts *facts);

/* faults.c */
/* Returns until when connections stayed silent because of a fault; INT64_MAX / 2: they still are.
 */
int64_t fault_silence_end_ns(const struct journal *journal, const struct fault *fault);
/* Returns until when the faults that have ended may still delay messages, apart from
 * retransmissions; at least the present. */
int64_t faults_linger_until_ns(const struct facts *facts);

/* samples.c */
/* Makes *may* of the predictions for the times in which clients reached none of the voters. */
void samples_doubt_unreached(struct journal *journal);
/* The same for the times in which the links of all clients to a member had a `link` fault. The
 * members still have to serve the requests that reach them. */
void faults_doubt_client_links(struct journal *journal);

/* transfers.c */
/* Follows the MoveLeader calls to polled members, which do not report their transfers. */
void transfers_update(struct facts *facts);

/* alarms.c */
void alarms_find(struct facts *facts);

/* requests.c */
/* True if a client may have had more open calls at a member than --max-concurrent-streams. Its
 * HTTP/2 session then holds back a call that counts as sent. */
bool requests_exceed_streams(const struct journal *journal);

/* links.c */
void links_survey(struct facts *facts);
/* True if one of the two could not send to the other at some moment between the times. */
bool links_were_cut(const struct facts *facts, size_t a, size_t b, int64_t from_ns, int64_t to_ns);

/* app_faults.c */
void app_faults_find(struct facts *facts);

/* states.c */
void states_survey(struct facts *facts);
void states_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e);
void states_finish(struct facts *facts);

#endif

/* Random membership changes on a simulated cluster, combined with all kinds of failures; one run
 * for each seed.
 *
 * The real server, the real command line and the load generator run in the simulated world. A seed
 * draws the number of members at the start (1 to 7, mostly 3 or more), their flags, which kinds of
 * failures occur and how often, and then: the commands of one or two operators (add as voter or
 * learner, promote, remove, update, move-leader), members that start late or never, power failures,
 * kills (also in the middle of a turn, or right after a member was elected, granted a vote or
 * applied a change), stalled disks, paused processes, links cut in one or both directions, emptied
 * disks. At the end a set of members that can form a quorum is healed, the others stay as broken as
 * they are, and the set has to make progress.
 *
 * Every event is checked against the rules (check/check.h), the clients' histories by both methods
 * (check/clients.h). The first failure of a run names the checker and the rule. Everything in a run
 * follows from its seed. */
#ifndef TEST_CHURN_CHURN_H
#define TEST_CHURN_CHURN_H

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "check/clients.h"
#include "cluster/cluster.h"
#include "host/host.h"
#include "load/load.h"
#include "simulated/simulated.h"

#define PLACES  9 /* machines for members, from n0 (10.0.0.1) up; at most 7 have a member */
#define MEMBERS 7
#define FLAGS   10
/* Number of clients; the last two send requests in quick succession (bursts), one on each side of a
 * cut. */
#define CLIENTS   6
#define BURST     (CLIENTS - 2)
#define OPERATORS 2
#define ROUND_NS  (20 * MS_NS)

struct churn;

/* A machine for a member, with the events that are planned for it. The next start of the member is
 * planned in `struct member`. Times may be NOT_PLANNED_NS. */
struct place {
    char name[16];
    char host[32];
    char client_url[48];
    char peer_urls[2][48]; /* peer URLs of the member; `member update` switches between them */
    char listened[96];     /* value of --listen-peer-urls: both URLs */
    struct flag flag;      /* the flag --listen-peer-urls, with the text in `listened` */
    int64_t slow_until_ns; /* when a pause of the process or a stall of its disk ends */
    int64_t retire_ns;     /* when the data of a removed member is deleted */
    bool wipe_due;         /* true if the disk may be emptied before the next start */
    bool never;            /* a member was added for this machine, but its process never starts */
};

/* A request of a client. Its texts are in the world's memory. */
struct request {
    int client;
    uint64_t n;
    enum history_kind kind;
    bool serializable;
    bool put_back; /* true if the request was added to the history */
    const char *key;
    const char *value;
    int64_t call_ns;
};

struct client {
    struct task *node;
    uint64_t starts; /* number of bursts so far, used in the names of their nodes */
};

/* A command of an operator: a membership change (enum change), or one of these. */
enum verb {
    VERB_LIST = CHANGE_COUNT,
    VERB_PUT, /* VERB_PUT and VERB_GET occur only in the settle phase */
    VERB_GET,
    VERB_COUNT
};

struct operator
{
    struct churn *churn;
    struct task *node;
    bool busy;
    bool ok;   /* true if the last command succeeded */
    bool look; /* true if the next command is `member list` */
    int verb;
    size_t target; /* number of the machine whose member the command changes */
    int64_t call_ns;
    int64_t next_ns;
    char value[24];
};

/* Parameters of a run, drawn from the seed before it begins. */
struct draws {
    int members;
    bool strict;
    bool pre_vote;
    int append_max;
    int snapshot_count;
    int segment_bytes; /* size of the log's segments */
    int log_memory;    /* size of the applied entries that a member keeps in memory */
    int catchup;
    int learners_max;
    int heartbeat_ms;
    int election_ms;
    /* The fields …_ppm are probabilities in millionths, for each member and round, or for each
     * event. */
    uint32_t fall_ppm;
    uint32_t slow_ppm;
    uint32_t cut_ppm;
    uint32_t wipe_ppm;
    uint32_t strike_ppm;
    bool noise;
    bool bursts;
    int64_t storm_ns; /* longest period with faults */
    int64_t calm_ns;
    int operators;
};

/* Sums over all seeds, for the summary and to notice runs that tested nothing. */
struct sums {
    uint64_t seeds;
    uint64_t ok; /* number of requests that succeeded */
    uint64_t refused;
    uint64_t unknown;
    uint64_t elections;
    uint64_t configs; /* number of configurations that became active */
    uint64_t commands[VERB_COUNT];
    uint64_t crashes;
    uint64_t power_failures;
    uint64_t cuts;
    uint64_t wipes;
    uint64_t wipes_refused; /* number of members whose disk was emptied and that refused to start */
    uint64_t removed_ended; /* number of removed members that ended by themselves */
    uint64_t joins;
    uint64_t joins_failed;
    uint64_t truncations;
    uint64_t truncated; /* number of log entries that were truncated */
    uint64_t taken;     /* number of snapshots that were taken */
    uint64_t installed;
    uint64_t restored;
    /* number of settle phases in which no quorum could be formed, so that no progress was
     * required */
    uint64_t excused;
    uint64_t idle; /* number of runs in which no write was acknowledged before the settle phase */
    uint64_t undecided; /* number of histories that only one method could judge */
    uint64_t simulated_ns;
    uint64_t events;
};

struct churn {
    uint64_t seed;
    struct draws draws;
    struct rng rng;      /* random stream for faults */
    struct rng rng_op;   /* random stream for the decisions of operators */
    struct rng rng_plan; /* random stream for all other decisions */
    struct platform *platform;
    struct world *world;
    struct mem *mem;
    struct cluster cluster;
    struct member_spec specs[PLACES];
    struct flag flags[FLAGS];
    char flag_values[FLAGS][16];
    struct flag_list flag_list;
    struct history *history;
    struct world_sink sink;
    /* Machines for members; the first ones have the members of the initial cluster. */
    struct place places[PLACES];
    struct client clients[CLIENTS];
    struct operator operators[OPERATORS];
    struct request *requests;
    size_t request_count;
    size_t request_cap;
    bool storm;
    int64_t storm_until_ns;
    int64_t cut_until_ns;
    struct engine_event strike;
    int strike_place;
    int strike_kind;
    uint64_t acked; /* number of acknowledged puts and deletes */
    bool settling;
    struct settle settle;
    bool over;
    struct sums sums;
    /* The rule that was broken first; NULL: none so far. */
    const char *checker;
    const char *rule;
    char text[4096];
};

/* Executes one run. Returns false if a check failed: checker, rule and text describe the failure.
 * Sets *hash to the trace hash. */
bool churn_run(struct churn *c, uint64_t seed, uint64_t *hash);
void sums_add(struct sums *sum, const struct sums *one);

/* Defined in build.c. */
void churn_build(struct churn *c, uint64_t seed);
void churn_free(struct churn *c);
void churn_fail(struct churn *c, const char *checker, const char *rule, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
struct task *churn_machine(struct churn *c, const char *name, const char *address);
static inline int64_t churn_now(const struct churn *c)
{
    return world_engine(c->world)->now_ns;
}

/* Defined in follow.c. */
void churn_observed(struct cluster *cluster, struct member *m, const struct obs_event *e);
void churn_ended(struct cluster *cluster, struct member *m);
/* Starts the members whose planned time has come, and deletes the data of removed members. */
void churn_tend(struct churn *c);

/* Defined in clients.c. */
void clients_start(struct churn *c);
void clients_stop(struct churn *c);
/* Sends requests in quick succession through the member on machine number `place`, even if it is
 * not the leader. `other` selects the second of the two burst clients. */
void client_burst(struct churn *c, int place, bool other);
void client_output(struct world_sink *sink, struct node *node, enum env_output to,
                   struct slice text);
/* Adds requests without an answer to the history, then judges the history. */
void clients_judge(struct churn *c);
/* Add a request of quoratectl to the history, with the answer from its JSON output. */
void client_told_put(struct churn *c, const char *client, const char *value, int64_t call_ns,
                     bool ok, const char *out);
void client_told_get(struct churn *c, const char *client, int64_t call_ns, const char *out);

/* Defined in operate.c. */
void operators_work(struct churn *c);
bool operators_busy(const struct churn *c);
void operators_stop(struct churn *c);
/* Runs one command of quoratectl. The members in the set `through` are its endpoints. */
void operator_call(struct churn *c, struct operator* op, int verb, uint64_t through,
                   const struct listed *target);
/* Returns the one of the member's two peer URLs that the member list does not show. */
const char *other_url(const struct churn *c, const struct listed *listed);

/* Defined in faults.c. */
void faults_round(struct churn *c);
/* Empties the disk of a stopped member if that cannot lose committed entries. */
void faults_wipe(struct churn *c, size_t member);
/* Ends all network faults, stalls and pauses. */
void faults_end(struct churn *c);
/* Called at events after which a crash of the member is likely to find bugs. Plans such a crash
 * with a probability of weight_ppm millionths of draws.strike_ppm. */
void faults_tempt(struct churn *c, const struct member *m, uint32_t weight_ppm);

/* Defined in settle.c. */
void churn_settle(struct churn *c);

#endif

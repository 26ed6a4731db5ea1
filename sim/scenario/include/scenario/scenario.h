/* The scenario language: a YAML file becomes a model of one run.
 *
 * This module knows only text, no world, nodes or clocks. Parsing is strict and complete: all
 * mistakes are reported together, each with its line, its column, the allowed words and a guess,
 * and a file with mistakes does not run.
 *
 * Invariants of a parsed scenario: every member, label and `${…}` that it names exists; a step
 * refers only to earlier steps, so steps cannot wait for each other in a circle; every time was
 * given with a unit and is in nanoseconds; strings end with NUL, have none inside, and live as long
 * as the scenario. `if`, `vary` and `repeat` are resolved: a scenario is one case, with every round
 * written out. */
#ifndef SCENARIO_SCENARIO_H
#define SCENARIO_SCENARIO_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/mem.h"
#include "base/slice.h"
#include "scenario/app.h"
#include "scenario/configuration.h"
#include "scenario/expect.h"
#include "scenario/focus.h"
#include "scenario/load.h"
#include "scenario/nemesis.h"
#include "scenario/reaches.h"
#include "scenario/step.h"
#include "scenario/value.h"

#define SCENARIO_BYTES_MAX   1048576
#define SCENARIO_DEPTH_MAX   32
#define SCENARIO_MEMBERS_MAX 64
#define SCENARIO_SITES_MAX   16
#define SCENARIO_STEPS_MAX   4096
#define SCENARIO_WEIGHT_MAX  100
#define SCENARIO_VERSION     2 /* the newest */
/* value of `settle` if the file does not have the key */
#define SCENARIO_SETTLE_NS   INT64_C(20000000000)

#define SCENARIO_PEER_PORT   2380
#define SCENARIO_CLIENT_PORT 2379

/* A member: listed under `members`, or added by the `member add` of a step. */
struct member_spec {
    const char *name;
    struct position at;
    bool listed;
    bool learner;        /* not listed: the warm-up adds it as a learner */
    bool stayed_learner; /* `from` says that the clients of the recorded run left it out */
    size_t added_by;     /* members that are not listed: index of the step that adds the member */
    bool startable;      /* false: the member has no valid address of its own, so it cannot start */
    const char *host;
    const char *dns_name; /* host name in the peer URL; NULL: the URL has the address */
    uint16_t peer_port;
    uint16_t client_port;
    const char *peer_url; /* peer URL of the member, such as "http://10.0.0.1:2380" */
    /* URL on which the member listens for other members, if its peer URL has a host name; else
     * NULL */
    const char *listen_url;
    const char *client_url; /* client URL of the member, such as "http://10.0.0.1:2379" */
    struct flag_list flags;
    size_t site; /* index into scenario.sites; 0 if there are none */
};

static inline bool host_is_ipv6(const char *host)
{
    return host != NULL && strchr(host, ':') != NULL;
}

/* Returns the host as a URL has it: an IPv6 address in brackets. */
const char *scenario_url_host(const char *host, struct mem *mem);

/* How etcd is installed on the machines of a runbook. A text is NULL if it is as on Debian. */
struct hosts_spec {
    bool given;
    struct position at;
    const char *data_dir;
    const char *env_file;
    const char *etcd_config;
    const char *unit;
    const char *user;
    const char *bin_dir;
    bool is_unconfigured; /* the members' machines are like spares */
    bool provisioned;
    bool plaintext_loopback;
    uint64_t cert_days; /* until the first certificates expire; 0: they outlast any clock */
    struct text_list other_units;
    /* Where the files of TLS also are. A relative path exists only on the operator's machine. */
    struct text_list ca_files;
    struct text_list cert_files;
    struct text_list key_files;
    struct text_list ca_key_files;
};

/* A place with members or clients. Machines that the file does not place are in the first site. */
struct site {
    const char *name;
    struct range round_trip[SCENARIO_SITES_MAX]; /* to each site, in ns */
};

/* `from`: the run of which the scenario file is a recording. Texts that the file does not have are
 * NULL. */
struct origin {
    bool given;
    const char *scenario; /* name of the recorded scenario */
    uint64_t seed;        /* the seed of the recorded run, and of this scenario by default */
    const char *build;
    const char *fails;             /* fingerprint of the recorded failure */
    struct text_list copied_flags; /* the names of those `flags` that its command line gave */
};

/* `on`: see scenario/stated_platform.h. */
struct stated_platform {
    const char *name; /* one of platform_names; NULL: the file states none */
    struct position at;
};

/* `needs`: see scenario/needs.h. */
struct needs {
    bool given;
    struct position at;
    unsigned platforms; /* a set of enum platform_kind; 0: any */
    unsigned inputs;    /* a set of enum needed_input */
};

/* `data`: the database with which the listed members begin. */
struct data_spec {
    bool given;
    bool readable;
    struct position at;
    uint64_t bytes;
    const char *backup; /* NULL: the data is generated */
};

enum audit_level {
    AUDIT_STATE,
    AUDIT_FULL,
    AUDIT_NONE
};

/* Each group of consecutive seeds shares one run until a time of the timeline. */
struct checkpoint_spec {
    uint64_t seeds; /* in a group; 0: the scenario has no checkpoint */
    int64_t at_ns;
};

/* `rounds`: in a campaign with a time limit, the cases of the file take turns. */
struct rounds_spec {
    uint64_t cases; /* that run in each round; 0: the file does not have the key */
    uint64_t from;  /* the first of these rounds, from 1 */
};

struct scenario {
    struct mem_pool *pool; /* the memory of this scenario, which also contains this struct */
    const char *path;      /* path of the file as the user gave it, for messages */
    struct slice text;     /* the whole scenario file, as a copy */
    const char *name;      /* name of the scenario; NAME.CASE if the file has several cases */
    const char *case_name; /* name of the case in `vary`; NULL: the file has no cases */
    struct scenario *next; /* the next case of the file; freed with this one */
    /* The keys that steps write in any case of the file; NULL: the scenario is from no file. */
    const struct text_list *written_keys;
    const char *about;
    const char *answer;        /* to the question in `about`; NULL: there is none */
    struct text_list symptoms; /* texts of etcd's errors and logs that lead to it */
    /* the members: first those under `members`, then those that steps add */
    struct member_spec *members;
    size_t member_count;
    size_t listed_count;
    /* `members: 3..7`: the lowest number of members that a seed draws; 0: the members are fixed */
    size_t listed_least;
    struct site *sites;
    size_t site_count;
    /* The longest pure delay of a step that leaves ELECTION_ROUND_TRIPS in an election timeout. The
     * oracle allows for it. A recorded run has that of its original, in `from`. */
    int64_t known_delay_ns;
    struct flag_list flags;
    struct configuration configuration;
    struct dns_list dns;
    const char *pod_domain; /* the name in DNS that lists all pods; NULL: there is none */
    struct position pods_at;
    /* With `members: replicas`: the number of pods that the scenario needs, and the number that
     * there are. With too few, it has the members that it needs, and cannot run. Otherwise 0. */
    size_t min_replicas;
    size_t replicas;
    bool pods_start_slowly; /* those that replace another pod */
    bool leader_given;
    size_t leader; /* index of the member that leads when the timeline begins */
    bool cold;
    bool boots_quickly;   /* the warm-up of unmodified members ends as soon as they serve */
    bool collects_rarely; /* `gc: rare` */
    struct data_spec data;
    enum tls_scope tls;
    bool is_client_tls_optional; /* `tls: where-possible` */
    struct position tls_at;
    /* Set for a run: applications use TLS, although the built-in clients cannot. So one of the two
     * has a further port: in a runbook the built-in clients, and otherwise the applications. */
    bool has_tls_port;
    bool has_start_command; /* set for a run whose members are pods */
    /* number of members that find each other through a discovery service; 0: there is none, and
     * the members know each other from the start */
    uint64_t discovery;
    bool unbounded; /* `budget: none`: faults may destroy the last copy of a committed entry */
    struct probe_spec probe;
    struct load_spec *loads;
    size_t load_count;
    struct app_spec *apps;
    size_t app_count;
    struct instance_spec *instances; /* of all applications, in their order */
    size_t instance_count;
    struct nemesis_spec nemesis[NEMESIS_KINDS];
    struct failpoint_draws failpoints;
    struct walk_spec walk;
    uint64_t weight; /* its seeds in each round of a campaign with a time limit; 0: one */
    struct rounds_spec rounds;
    struct sweep_spec sweep;
    struct nemesis_plan plan;
    /* true: the seed leaves out some kinds of faults, and draws latencies and requests */
    bool swarm;
    uint32_t focus_shares[FOCUS_KINDS]; /* with `swarm`: how often a seed draws each focus */
    bool focused;    /* `swarm` has the shares, so a focus may replace the clients and the length */
    bool has_drills; /* `swarm: drills`, which is a kind of FOCUS_CONSENSUS */
    bool avoids_known_bugs; /* `avoid: known-bugs`: the seed adds to `avoided` */
    uint64_t avoided;       /* a set of enum bug_trigger (rules/triggers.h) */
    struct origin from;
    struct stated_platform on;
    struct needs needs;
    struct checkpoint_spec checkpoint;
    /* `machines`: how long a message or a sync takes at most without faults; 0: by default */
    int64_t latency_max_ns;
    int64_t sync_max_ns;
    int64_t sync_min_ns; /* in the simulator; it counts only up to sync_max_ns */
    enum file_system file_system;
    bool tcp_backoff; /* partitions drop packets; see net/net.h */
    bool tcp_backoff_given;
    const struct tree *root;     /* the file, with the values of this case */
    const struct tree **expects; /* the items of `expect`, with the values of this case */
    size_t expect_count;
    /* The first expectation and other step whose `if` is true in no case; line 0: there is none. */
    struct position unused_expectation;
    struct position unused_step;
    struct step *steps;
    size_t step_count;
    bool until_given;
    /* length of the timeline; without it the run ends when every step has finished */
    int64_t until_ns;
    bool control;   /* applications may ask for steps */
    bool localhost; /* they reach their first endpoint at localhost:2379 */
    struct position control_at;
    bool runbook;         /* the command after `--` is a script that operates the cluster */
    bool puts_first_keys; /* the warm-up puts some keys, so that a script has data to lose */
    struct position runbook_at;
    struct hosts_spec hosts;
    bool runbook_may_decline; /* after a fault, it may exit with an error before any change */
    bool runbook_backup;      /* that script has to leave a backup when it succeeds */
    uint64_t runbook_voters;  /* that the cluster has when that script succeeds; 0: not stated */
    struct text_list runbook_effect; /* its purpose, see scenario/runbook_effect.h */
    bool splits_logins;         /* each process that changes a server is a command of its own */
    bool grades_applications;   /* `outcome: applications` */
    bool warns_of_known_stalls; /* `known-stalls: warn` */
    struct text_list optional_flags; /* the names of those that a server may lack */
    bool settle;
    int64_t settle_ns;
    enum audit_level audit;
    bool audits_one_voter; /* `audit: one-voter`, which otherwise is AUDIT_FULL */
    struct interval_expect *intervals;
    size_t interval_count;
    struct end_expect *ends;
    size_t end_count;
    struct reach_spec *reaches;
    size_t reach_count;
};

static inline bool scenario_is_consensus_swarm(const struct scenario *s)
{
    return s->focus_shares[FOCUS_CONSENSUS] != 0;
}

/* Returns the step in which the cases of a sweep differ: the last one at a failpoint. */
static inline size_t scenario_swept_step(const struct scenario *s)
{
    size_t step = s->step_count - 1;
    while (step > 0 && !action_has_failpoint(&s->steps[step].action)) {
        step--;
    }
    return step;
}

/* Parses a scenario file. If it succeeds, the caller frees *out with scenario_free. If the file has
 * mistakes, returns ERR_INVALID and sets *out to NULL. `mistakes` then has one line for each, in
 * the order of the file: `PATH:LINE:COLUMN: text`. Only the first 100 are written; *count is the
 * number of all. `text` and `path` are copied. If the file has several cases (`vary`), each is a
 * scenario, linked by `next`. */
int scenario_parse(struct slice text, const char *path, struct scenario **out, struct buf *mistakes,
                   size_t *count) MUST_CHECK;
/* Like scenario_parse, for a file that the user gives. It also refuses what could run but would
 * test nothing, such as identical cases. The text of a stored run must open in spite of that. */
int scenario_parse_input(struct slice text, const char *path, struct scenario **out,
                         struct buf *mistakes, size_t *count) MUST_CHECK;
void scenario_free(struct scenario *s);
/* Returns the case with this name, or the first case if none has the name, and frees the other
 * cases. */
struct scenario *scenario_take(struct scenario *first, struct slice name);

/* Returns the text with ${MEMBER.peer}, ${MEMBER.client} and ${MEMBER.id} replaced; `text` itself
 * if it has none. `ids` has the ID of each member; NULL or 0 leaves that placeholder. */
const char *scenario_fill_members(const struct scenario *s, const uint64_t *ids, const char *text,
                                  struct mem *mem);
/* True if the member joins as a learner, and nothing in the scenario can make it a voter. */
bool scenario_stays_learner(const struct scenario *s, size_t member);

/* Appends a JSON Schema (draft 7) of the language, for editors. */
void scenario_schema(struct buf *out);

/* Returns a title of the step for output: its command, or its action and members. The text is in
 * `buf`, which is cleared first. */
const char *scenario_step_title(const struct scenario *s, size_t step, struct buf *buf);

/* Gives a drawn step of kind clock, cpu or trap the text that it would have in a file, so that
 * scenario_write can copy it. */
void scenario_step_source(const struct scenario *s, struct step *step, struct mem *mem);

/* Makes a drawn step one with `calls`. `yaml` is the value of that key, and has to be valid. */
void scenario_step_calls(struct scenario *s, size_t step, const char *yaml, struct mem *mem);
/* Puts the number in place of `times: snapshot-writes`. The parts that change are copied. */
void scenario_set_snapshot_writes(struct ctl_action *ctl, uint64_t writes, struct mem *mem);

/* Returns the input of load/script.h for a `script`, in which long paddings are abbreviated. */
const char *scenario_expand_script(const char *script, struct mem *mem);

/* Writes the scenario as a file, with the steps and requests that it has now. If `fired_ns` is not
 * NULL, steps[i] was seen to fire at fired_ns[i] of the timeline (INT64_MIN: never): steps that
 * never fired are left out, and those that waited for them get a time instead. */
void scenario_write(const struct scenario *s, const int64_t *fired_ns, struct buf *out);
/* Appends one item of `reaches`, in braces. It must not be about a random failpoint. */
void scenario_write_reach(const struct scenario *s, const struct reach_spec *reach,
                          struct buf *out);

/* Returns a copy of the text with `new` in each place of `old`. */
const char *scenario_replace(struct mem *mem, const char *text, const char *old, const char *new);
/* Returns a number as it stands in the script of `calls`: a varint of fixed length, in hexadecimal.
 */
const char *scenario_packed_number(struct mem *mem, uint64_t number);
#define PACKED_NUMBER_BYTES 10

/* The values of `hold` and `renew-by`. */
extern const char *const scenario_holds[HOLD_KINDS];
extern const char *const scenario_renewals[RENEWAL_KINDS];
/* Appends the name by which steps and the random draws of faults refer to a step: its label, or
 * "step-3"; in the second round of `repeat` "LABEL-2". */
void scenario_step_name(const struct scenario *s, size_t step, struct buf *out);

/* Returns the longest round trip between any sites, or between those that have members; 0: none. */
int64_t scenario_round_trip_max_ns(const struct scenario *s, bool of_members);
/* Returns the shortest and the longest election timeout that a member may have, in ns. */
struct range scenario_election_timeouts(const struct scenario *s);
/* Returns the longest delay of a step that only delays links between members; else 0. */
int64_t scenario_pure_delay_ns(const struct action *a);
/* Likewise the share of packets that it loses, if it does nothing else. */
uint32_t scenario_pure_loss_ppm(const struct action *a);

/* Returns the word of the file: the name of a member or site, or a role such as "leader". */
const char *scenario_who_name(const struct scenario *s, const struct who *who);
const char *scenario_role_name(enum scenario_role role);
const char *scenario_service_name(enum service service);
const char *scenario_demand_name(enum demand demand);
const char *scenario_outcome_name(enum step_outcome outcome);
/* Returns the operator as it is written in the file, such as "==" or "<=". */
const char *scenario_compare_name(enum compare_op op);
bool scenario_compare(const struct compare *c, int64_t value);

/* Appends the key of a kind of random fault, and its variants if the scenario has only some. */
void scenario_nemesis_words(const struct scenario *s, enum nemesis_kind kind, struct buf *out);
/* True if the seed chooses faults, flags or the number of members. */
bool scenario_draws_faults(const struct scenario *s);
/* True if `nemesis` has this kind, and `restartable: false` leaves it a target. */
bool scenario_draws_kind(const struct scenario *s, enum nemesis_kind kind,
                         const struct app_commands *commands);
/* True if `optional-flags` has the name, with or without etcd's prefix "experimental-". */
bool scenario_flag_is_optional(const struct scenario *s, const char *name);

#endif

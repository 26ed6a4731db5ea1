/* Plays a scenario on a platform: the warm-up, steps, clients and the settle phase. It writes what
 * happens into the journal. It knows neither checks nor the nemesis, which listen to its events. */
#ifndef TIMELINE_TIMELINE_H
#define TIMELINE_TIMELINE_H

#include "cluster/cluster.h"
#include "ctl/ctl.h"
#include "engine/places.h"
#include "journal/journal.h"

struct app_checks;
struct app_process;
struct awaited_call;
struct call_traps;
struct client_fault;
struct instance;
struct link_surprise;
struct runbook;
struct timeline;

#define PROBE_COUNT  3
#define CLIENT_HOST  "client"
#define LINKS_OLD_NS (6 * SEC_NS) /* for the strict reconfiguration check */

struct disk_mark {
    size_t member;
    uint32_t number; /* number of the disk fault on the machine of the member */
    enum disk_fault_kind kind;
};

struct load_client {
    struct timeline *timeline;
    struct task *node;
    const char *name;
    const char *kind;
    enum service service;
    int64_t interval_ns;
    bool load; /* true: a client of `load`, in the group `group`; false: a client of `probe` */
    size_t group;
    size_t number;     /* number of the client in its group, from 1 */
    ARRAY(size_t) ops; /* items[n - 1] is the index in journal.ops of this client's n-th request */
};

struct restart_state {
    uint64_t left; /* the members whose turn is still to come */
    uint64_t away;
    bool joining; /* true while the step waits for `away` to join */
    struct engine_event next;
};

/* What a step does to instances of applications. */
struct instance_step {
    bool alone;       /* true if it hits no member, so that it finishes by its instances */
    uint64_t away;    /* the instances that have its fault now */
    uint64_t left;    /* in a restart: those whose turn is still to come */
    uint64_t awaited; /* those for whose end it waits */
    size_t pending;
    size_t fault;                        /* index in journal.faults */
    ARRAY(struct disk_mark) disk_faults; /* `member` is an instance here */
    bool has_code;
    bool awaits_ready;
    struct engine_event next;
};

enum host_kind {
    HOST_MEMBER,
    HOST_INSTANCE,
    HOST_KINDS
};

/* The timers of a step, and what it needs to end its fault. */
struct step_state {
    struct step_record *record;
    struct engine_event trigger;
    struct engine_event late; /* set for the end of the step's time limit, `within` */
    struct engine_event undo;
    struct restart_state restart;
    struct instance_step instances;
    struct step_trap *traps; /* see failpoints.h */
    /* `link` steps whose delay the oracle allows for: the members on both sides while it lasts */
    uint64_t delayed[2];
    size_t bad_links; /* its share of journal.bad_link_count */
    struct timeline *timeline;
    size_t index;
    int64_t watched_ns;
    /* number of members in `victims` whose processes have not ended yet */
    size_t pending;
    struct image *image;   /* `save-dir` steps: the saved contents of the disk */
    bool image_is_foreign; /* true if this is the data of another cluster's member */
    ARRAY(struct disk_mark) disk_faults;
    bool beyond_budget;
    size_t
        futile; /* how often it was listed as without effect; for a disk, victims that it spared */
    size_t
        idle_effects[DISK_FAULT_COUNT]; /* victims on which an effect of a disk step did nothing */
    uint64_t trapped;     /* its victims that have crashed at a named place while it lasted */
    bool was_true;        /* `each`: whether the condition was true at its last check */
    struct task *node;    /* `ctl` steps: the node on which quoratectl runs */
    struct ctl_line line; /* `ctl` steps: what the command line says */
    const struct call_client *client; /* `ctl` steps: the command in journal.calls */
    size_t
        fault; /* index in journal.faults of the first fault that the step began; SIZE_MAX: none */
    size_t fault_count;
    uint64_t in_force[HOST_KINDS]; /* the hosts that have its fault now; see overlaps.c */
    const char *refusal;           /* why a literal step was not carried out; NULL: it was */
    bool holds_call;               /* its fault holds the bytes of a connection now */
    bool is_deferred;              /* its command waits for the end of a `ctl-via` */
    int64_t resumed_ns;            /* `ctl-via` steps: when the last waiting command runs */
    bool is_repair;                /* `undo-all` has added it */
    bool is_withdrawn;             /* by `undo-all`, before it had finished */
};

/* What steps have done to a member, and which of them wait for it. */
struct member_actions {
    /* how many requests the disk had received when the timeline began */
    uint64_t disk_requests_before;
    int64_t wall_offset_ns; /* how far a step has moved the member's wall clock */
    int64_t event_ns[AIMS]; /* when the member last had each of these events; 0: never */
    size_t waiting_stop;   /* index of the step that waits for the member to stop; SIZE_MAX: none */
    size_t waiting_exit;   /* the same for an `exit` step */
    size_t watching_start; /* the same for a start whose `expect` is not decided yet */
    struct buf line;       /* the unfinished one of its log */
};

/* Where a member stands in Raft, across its restarts. It only times faults and counts situations.
 */
struct raft_progress {
    index_t last; /* on etcd: the newest entry that it has sent or could accept */
    term_t last_term;
    index_t acknowledged;
    index_t commit;
    index_t campaign_last;                 /* its last entry when it last campaigned */
    int64_t snapshot_ns[SNAPSHOT_ORIGINS]; /* when it last got such a snapshot; 0: never */
    struct oracle_config config;
    bool is_returning; /* it has had no leader since it was started or reconnected */
    bool was_elected_last;
};

/* What the timeline tells its listener. */
struct timeline_events {
    /* The members have their machines, and no other task exists yet. */
    void (*members_made)(void *listener, struct timeline *t);
    void (*console_wanted)(void *listener);
    void (*step_asked)(void *listener, struct app_process *process, struct task_question *q);
    /* This event and the next two come only with journal.draws. */
    void (*draws_begin)(void *listener);
    void (*aim_reached)(void *listener, const struct member *m, enum nemesis_aim event);
    void (*member_down)(void *listener, struct member *m);
    /* The view of the member already contains the event. */
    void (*member_reported)(void *listener, const struct member *m, const struct obs_event *e);
    void (*role_changed)(void *listener, struct member *m);
    /* The result of the step is in its record. */
    void (*step_ended)(void *listener, size_t index);
    /* An expected key was read at the end. `got` is NULL if it has the expected value. */
    void (*key_read)(void *listener, const struct key_expect *e, const char *got);
    void (*clock_jumped)(void *listener, uint64_t victims);
    /* A member has ended by itself. `expected`: a step waits for that. */
    void (*member_exited)(void *listener, const struct member *m, bool expected);
};

/* The machine of a client of `load` or of commands that the scenario has placed in a site. */
struct site_client {
    struct machine *machine;
    size_t site;
};

struct timeline {
    const struct scenario *s;
    struct mem *mem;
    struct journal *journal;
    struct platform *platform;
    struct engine *engine;
    const struct timeline_events *events;
    void *listener;
    struct member *members; /* those of `cluster` */
    size_t member_count;
    struct member_actions notes[SCENARIO_MEMBERS_MAX];
    struct raft_progress progress[SCENARIO_MEMBERS_MAX];
    struct campaigns *campaigns; /* see campaigns.c */
    struct expiries *expiries;   /* see expiries.c */
    struct step_state *steps;
    struct rng rng;
    struct cluster cluster;
    /* number of keys whose value at the end of the run has not been read yet (final_keys.c) */
    size_t keys_left;
    size_t steps_left; /* number of steps that have not finished */
    size_t watched;    /* number of steps that wait for a condition */
    struct machine *client_host;
    struct machine *command_host; /* of the command after `--`; NULL: it runs on client_host */
    struct task *stranger;        /* a member of another cluster; NULL: there is none */
    struct image *foreign;        /* the disk of that member; NULL: the member still runs */
    struct task *service;         /* the discovery service; NULL: there is none */
    void (*service_ready)(struct timeline *t); /* called when the service has a token */
    struct load_client probes[PROBE_COUNT];
    size_t probe_count;
    ARRAY(struct load_client) clients; /* the clients of `load` */
    ARRAY(struct site_client) site_clients;
    ARRAY(struct client_fault) client_faults;   /* see network.c */
    ARRAY(struct link_surprise) link_surprises; /* see link_warnings.c */
    struct engine_event boot_event;
    struct engine_event standstill;  /* when a timeline without `until` gives up its steps */
    int64_t stated_ns;               /* scenario_stated_time_ns, for such a timeline */
    size_t step_room;                /* of `steps` and journal.steps */
    struct engine_place step_places; /* of the first step's trigger, if the start sets it */
    struct engine_event learner_event;
    size_t learner_tries;
    /* set for the time at which a `stable` condition may become true */
    struct engine_event stable_event;
    int64_t stable_since_ns; /* when the leader or the configuration last changed */
    /* index of the member that has been leader since stable_since_ns; SIZE_MAX: none */
    size_t leader_known;
    bool changed;    /* true if something has changed that the conditions of steps may depend on */
    bool asks_disks; /* true if the condition of a step counts disk requests */
    /* true if a fault exceeded the disk budget, so that committed entries may be lost */
    bool beyond_budget;
    /* State of the settle phase, for settle.c. */
    struct settle settle;
    size_t settle_tries;
    const char *settle_error; /* of its last command; NULL: that has succeeded */
    size_t change_tries;
    size_t ledger_tries;
    struct engine_event
        ledger_due;            /* when all leases of clients have ended and the keys are read */
    int64_t warm_up_ready_ns;  /* when the warm-up of real processes may end; 0: not known yet */
    bool warm_up_transferring; /* true while a command moves the leader in it */
    bool warm_up_puts;         /* true while a command puts one of the first keys */
    size_t first_key_count;    /* of those that it has put */
    size_t warm_up_transfers;  /* the number of those commands */
    struct pods *pods;         /* NULL: Quorate starts the members */
    struct instance *instances;
    struct app_checks *app_checks;
    struct canaries *canaries;               /* see timeline/canaries.h; NULL: there is none */
    struct app_process *application;         /* the command after `--`; NULL: it has not started */
    struct runbook *runbook;                 /* NULL: that command is none */
    const struct pod_delegate *pod_delegate; /* set together with `pods` */
    const struct runbook_delegate *runbook_delegate;
    struct hosts *hosts;           /* the machines of a runbook; NULL: there is none */
    struct call_traps *call_traps; /* NULL: no step can hit a call */
    ARRAY(struct awaited_call) awaited_calls;
    bool awaits_application;
    bool failpoints_ended;
    enum reach *reaches; /* for each item of `reaches` */
    bool *reaches_due;   /* the item is true, and its interval begins before the next event */
};

/* warm_up.c */
void boot_begin(struct timeline *t);

/* learners.c */
/* Returns how much longer the warm-up takes because it adds learners. */
int64_t learners_warm_up_ns(const struct scenario *s);

/* trailing_command.c */
void real_add_endpoints(const struct timeline *t, struct buf *out);
/* Returns how long after the timeline the command after `--` may end; 0: none runs. The event loop
 * stops when it ends. */
int64_t application_await(struct timeline *t);
/* Kills the command if it still runs, which is a failure after application_await. */
void application_end(struct timeline *t);

/* app_settle.c: these follow the settle phase in their order. Those that return a truth say
 * whether the event loop has to run; it stops when there is nothing left to wait for. */
bool instances_await_finally(struct timeline *t);
/* True if an instance has yet to print a line of `finally`. */
bool instances_owe_finally(const struct timeline *t);
void instances_check_finally(struct timeline *t);
bool instances_await_ends(struct timeline *t);

/* app_takeover.c */
/* Stops each instance that was the only leader of its application. Returns how long the event loop
 * may run until others have taken over; 0: there is nothing to wait for. */
int64_t takeovers_await(struct timeline *t);
void takeovers_check(struct timeline *t);

/* load.c */
/* Starts a client like this one of `load` or `probe` on its machine, under another name. */
struct task *client_repeat(const struct load_client *client);

/* instance_hosts.c */
/* Completes the views of the instances. To be called at the end of the run. */
void instances_survey(struct timeline *t);
/* Returns the task of an entry of journal.instances. */
struct task *instance_task(const struct timeline *t, size_t index);

/* instance.c */
struct instance *instance_at(const struct timeline *t, size_t index);
void instances_free(struct timeline *t);

/* instance_sets.c */
uint64_t instances_running(const struct timeline *t);
/* Returns the instances that a word means; of a site, those that the file has placed there. */
uint64_t instance_resolve(const struct timeline *t, const struct who *who);

/* member.c */
/* Starts the member's process. Flags in `action` (NULL: none) override the member's other flags.
 * Returns false if the process cannot start. */
bool timeline_start_member(struct timeline *t, struct member *m, const struct action *action);

/* step.c */
/* Prepares the state of a step. To be called for each step that is added during the run. */
void step_init(struct timeline *t, size_t index);
void step_fire(struct timeline *t, size_t index);

/* network.c */
/* Adds a machine for commands during the run. It gets the network faults that clients have. */
void network_add_command_host(struct timeline *t, const char *name);

/* overlaps.c */
/* Returns the members that steps keep down or paused. */
uint64_t members_kept_away(const struct timeline *t);

/* withdrawal.c */
/* Cancels the steps from this index on that applications have asked for, and ends their faults.
 * Members that are down stay so. */
void steps_withdraw(struct timeline *t, size_t first);

/* call_steps.c */
/* Ends the faults at calls, and lists those whose call has not come. To be called at the end of the
 * timeline. */
void call_steps_end(struct timeline *t);
/* Loses the response to the next successful Put or Txn of this entry of journal.instances. */
void lost_response_arm(struct timeline *t, size_t instance);
/* Cancels each `lose-response` that still waits for its write. */
void lost_responses_withdraw(struct timeline *t);

/* step.c */
/* Returns when the next fault is due to end, or a restart to go on; INT64_MAX: none is. */
int64_t steps_next_repair_ns(const struct timeline *t);

/* not_done.c */
/* To be called at the end of the timeline. */
void steps_list_not_done(struct timeline *t);

/* reaches.c */
/* To be called after each event. */
void reaches_look(struct timeline *t);
/* Records whether the run has reached its situation. To be called at the end of the timeline. */
void reaches_end(struct timeline *t);

/* command_result.c */
/* Records which services the commands are waiting for at the end of the timeline. */
void commands_end(struct timeline *t);

/* condition.c */
void predicates_look(struct timeline *t);
/* True if each of them follows the leader, has caught up and serves clients. */
bool members_have_joined(const struct timeline *t, uint64_t set);

/* probe.c */
void probes_end(struct timeline *t);

/* final_keys.c */
/* Begins to read the keys for which the scenario has expectations at the end. Returns false
 * if there are none. Each read ends within quoratectl's timeout. */
bool keys_begin(struct timeline *t);

/* settle.c */
void settle_begin(struct timeline *t);
/* The first part of settle_begin, which may come earlier. */
void settle_end_clients(struct timeline *t);
/* True if a probe keeps writing after the timeline. */
bool settle_has_writers(const struct timeline *t);
#define SETTLE_READ_WORDS 5
/* Writes the command that reads all keys with their revisions, by which the checkers find lost
 * writes. Returns the number of its words. */
size_t settle_read_command(const struct timeline *t, const char **words);
/* Returns the URL at which the member listens for its peers. */
const char *settle_peer_url(struct timeline *t, const struct member_view *m);
/* Starts a `member update` with that URL. `ended` may be NULL. */
void settle_update_member(struct timeline *t, const struct member_view *m,
                          void (*ended)(struct task *node, void *data));
/* Returns a sentence that says what the settle phase is waiting for. */
const char *settle_awaited(const struct timeline *t);

/* timeline.c */
/* Creates the timeline of the scenario in the journal, from the memory of the journal. */
struct timeline *timeline_new(struct journal *journal, struct platform *platform,
                              const struct timeline_events *events, void *listener);
/* Frees the saved disks. To be called before the platform is freed. */
void timeline_free_images(struct timeline *t);

#endif

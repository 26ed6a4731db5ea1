/* What the files of sim/run/nemesis share. */
#ifndef NEMESIS_IMPL_H
#define NEMESIS_IMPL_H

#include "base/macros.h"
#include "nemesis/nemesis.h"
#include "rules/triggers.h"

/* User and password of the operator who enables authentication. */
#define OPERATOR "root:" LOAD_ROOT_PASSWORD

/* Parts of the paths in etcd's data directory. */
#define FILES_OF_WAL       "wal"
#define FILES_OF_DATABASE  "db"
#define FILES_OF_SNAPSHOTS ".snap"

#define LEARNERS_MAX       2 /* maximum number of learners that a seed adds at the beginning */

/* The set of membership changes in which no member joins. */
#define CHANGES_WITHOUT_JOIN                                                                       \
    (1U << DRAW_PROMOTE | 1U << DRAW_REMOVE | 1U << DRAW_REMOVE_LEADER |                           \
     1U << DRAW_REMOVE_UNHEARD | 1U << DRAW_REMOVE_CUT | 1U << DRAW_TRANSFER | 1U << DRAW_UPDATE | \
     1U << DRAW_RACE | 1U << DRAW_OTHER_URL | 1U << DRAW_MOVE)

/* Decides when the next fault of one kind begins. */
struct attack {
    struct nemesis *nemesis;
    enum nemesis_kind kind;
    struct engine_event due; /* the event at which the next fault is drawn */
    struct engine_event hit; /* the event at which a fault with an aim begins */
    int aim;                 /* enum nemesis_aim for which the fault waits; -1: none */
    size_t victim;           /* index of the member whose event fits the aim; SIZE_MAX: none */
    struct cue cue;          /* that event */
};

/* The state of the quorum walk. Its sets are of members. */
struct walk {
    enum walk_stage {
        WALK_WAITING, /* the last quorum has left, and the next has not returned yet */
        WALK_FORMING,
        WALK_SERVING
    } stage;
    int64_t stage_end_ns;
    struct engine_event look;
    bool ends_at_election;
    uint64_t quorum;
    size_t pivot; /* the member that will also be in the next quorum */
    size_t trap;  /* the step that waits for a file operation of the pivot; SIZE_MAX: none */
    uint64_t away;
    size_t steps[SCENARIO_MEMBERS_MAX]; /* by which each of them is away */
};

#define ROUNDS_MAX    16
#define USUAL_RESPITE 12 /* in election timeouts */

/* The rounds of `swarm: consensus`. Each has an attack of attack_ns, and then a respite. */
struct rounds {
    int64_t unit_ns;  /* the election timeout, or what stands for it */
    int64_t first_ns; /* when the first one begins, in the timeline */
    size_t count;     /* 0: the run has no such rounds */
    struct round {
        uint64_t kinds; /* a set of enum nemesis_kind */
        uint32_t variants[NEMESIS_KINDS];
    } plan[ROUNDS_MAX];
    struct nemesis_spec all[NEMESIS_KINDS]; /* what the platform can do of each kind */
    enum load_size {
        LOAD_LIGHT,
        LOAD_FLOOD,    /* more writes than a leader may have in flight to one follower */
        LOAD_FILLS_WAL /* so many bytes that the WAL rolls over */
    } load;
    bool keeps_log; /* members take no snapshots in the drills, so a new one replays each entry */
    size_t begun;   /* how many have begun */
    bool is_attacking;
    uint64_t absent;          /* the set of members that are away for most of this attack */
    struct engine_event turn; /* the beginning or the end of an attack */
    struct engine_event restart_others;
    struct engine_event reconnect;
    struct engine_event move;
};

/* The quiet period and the restart with which an aged run ends. Times are those of the timeline. */
struct age {
    int64_t quiet_ns;
    int64_t restart_ns; /* 0: the run is not aged */
    bool passes_slow_timers;
    struct engine_event next;
};

/* The trait slow-catch-up. */
struct catch_up {
    int64_t disk_ns; /* the mean time of a request to the slow disk; 0: the run lacks the trait */
    size_t member;   /* the follower that was taken away last */
    bool is_away;
    unsigned changes_left; /* of the leader, before the next follower is taken away */
    struct engine_event next;
};

struct method_count {
    const char *name;
    uint64_t requests;
};

struct rebuild {
    uint64_t members; /* that have been rebuilt in this cluster epoch, or still are */
    size_t epoch;
    int64_t promotion_ns; /* the newest one stays a learner until then */
    struct engine_event look;
};

struct nemesis {
    struct mem *mem;
    struct journal *journal;
    struct timeline *timeline;
    struct scenario *scenario; /* the run's own copy of the scenario, to which journal.s points */

    struct rng rng;
    struct attack attacks[NEMESIS_KINDS];
    struct walk walk;
    struct rounds rounds;
    struct age age;
    struct rebuild rebuild;
    struct catch_up catch_up;
    struct drills *drills; /* NULL: the run has none */
    size_t voters_least;   /* removals leave so many voters, unless the data of one is lost */
    size_t learners;       /* number of learners that are added when the timeline begins */
    size_t change;  /* the last step of the newest membership change; SIZE_MAX: none so far */
    size_t disable; /* the newest step that disables authentication; SIZE_MAX: none so far */
    /* Faults begin for attack_ns, then none for respite_ns, and so on; respite_ns 0: always. */
    int64_t attack_ns;
    int64_t respite_ns;
    size_t target;         /* the member that a fault or command has named last */
    uint32_t again_ppm;    /* chance that the next one names it too, if it can */
    uint32_t together_ppm; /* chance that a fault brings one of another kind with it */
    bool has_large_values; /* true if the focus has values of several KiB */
    size_t recovery;       /* the last step that the newest recovery needs; SIZE_MAX: none so far */
    size_t backup;         /* the step that saves the next backup to restore; SIZE_MAX: none */
    bool older; /* the members begin with an older feature level, and not all serve clients yet */
    struct {
        uint64_t members; /* for which a move was drawn; while 0, the other fields are unset */
        size_t member;    /* of the newest move with another URL */
        size_t update;    /* its `member update` */
        size_t last;      /* the last step of the newest move */
    } move;
    uint64_t given_kinds; /* the kinds of faults before the focus has left some out */
    int64_t restart_ns;   /* when all members restart, in the timeline; 0: never */
    struct engine_event restart;
    int64_t stop_ns; /* when the leader is stopped; likewise */
    struct engine_event stop;
    int64_t kills_end_ns; /* when `restart` gives way to the other faults; 0: the run has none */
    struct engine_event kill;
    struct rng kill_rng;
    int64_t event_ns[AIMS]; /* when any member last had each of these events; 0: never */
    uint32_t event_counts[AIMS];
    ARRAY(struct method_count) methods;
    uint64_t application_requests;
    /* While a fault is drawn for an application, numbers and sets mean its instances instead of
     * members; otherwise NULL. */
    const struct app_spec *app;
};

/* True with `swarm` in the simulator, where a run may also draw what real processes cannot do. */
static inline bool nemesis_explores(const struct nemesis *nemesis)
{
    return nemesis->scenario->swarm && journal_can(nemesis->journal, HAS_EXTENSIONS);
}

/* True if the scenario has shares in `swarm` and faults of this kind, even if the focus has left
 * them out. */
static inline bool nemesis_allows(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    return nemesis->scenario->focused && (nemesis->given_kinds & bit(kind)) != 0;
}

static inline bool nemesis_has_rounds(const struct nemesis *nemesis)
{
    return nemesis->journal->drawn.focus == FOCUS_CONSENSUS;
}

static inline void nemesis_set_after(struct nemesis *nemesis, struct engine_event *event,
                                     int64_t delay_ns)
{
    engine_set(nemesis->journal->engine, event, journal_now(nemesis->journal) + delay_ns);
}

static inline struct range range_between(int64_t low_ns, int64_t high_ns)
{
    return (struct range){.present = true, .low = low_ns, .high = high_ns};
}

/* sets.c */
/* Returns an element of the set, which must not be empty. */
size_t draw_element(struct rng *rng, uint64_t set);
/* Removes each element with a chance of a third, but keeps at least one. */
uint64_t draw_most(struct rng *rng, uint64_t set);
/* Returns so many of the elements, or all if there are fewer. */
uint64_t draw_few(struct rng *rng, uint64_t set, size_t count);
/* Likewise, of the elements whose weight is not 0, and in proportion to it. */
uint64_t draw_weighted(struct rng *rng, const uint64_t *weights, size_t elements, size_t count);
/* Returns a number from `low` to `high`, with all orders of magnitude about equally likely. */
int64_t draw_magnitude(struct rng *rng, int64_t low, int64_t high);

/* Returns a number below `count`, which is at most 64. Each block of `count` consecutive seeds has
 * each number once, so that a short campaign misses none by bad luck. */
size_t draw_in_turn(const struct nemesis *nemesis, const char *name, size_t count);
/* Likewise, for blocks of consecutive places. */
size_t draw_at_place(uint64_t place, const char *name, size_t count);
#define IN_TURN(nemesis, name, ...) \
    (((const int64_t[]){            \
        __VA_ARGS__})[draw_in_turn(nemesis, name, COUNT(((const int64_t[]){__VA_ARGS__})))])

/* consensus.c: the focus of `swarm: consensus`. */
size_t consensus_members(const struct nemesis *nemesis);
void consensus_draw(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
/* To be called when the run has its traits, flags and spare machines. */
void consensus_finish(struct nemesis *nemesis, struct scenario *s);
/* Appends its sizes and rounds. */
void consensus_describe(const struct nemesis *nemesis, struct buf *out);

/* consensus_load.c */
void consensus_draw_load(struct nemesis *nemesis, struct rng *rng, struct scenario *s);

/* rounds.c */
void rounds_begin(struct nemesis *nemesis);

static inline bool rounds_can_inject(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    return nemesis->rounds.all[kind].mean_ns != 0;
}

/* True if further steps may be drawn now. */
bool rounds_may_act(const struct nemesis *nemesis);

/* ageing.c */
/* True if this run of `swarm: consensus` or `swarm: drills` is to be aged. */
bool ageing_is_wanted(const struct nemesis *nemesis);
/* Sets the flags, and makes the run end with a quiet period from `quiet_ns` on and a restart. */
void ageing_draw(struct nemesis *nemesis, struct scenario *s, int64_t quiet_ns);
void ageing_begin(struct nemesis *nemesis);

/* absences.c */
void absences_begin(struct nemesis *nemesis);
/* True if the members of this run move to other addresses. */
bool absences_are_moves(const struct nemesis *nemesis);
/* Takes a random member away for much of the attack that begins now. */
void absence_draw(struct nemesis *nemesis);
/* These stop, isolate or stall the member for away_ns. It must already be in `rounds.absent`. */
void absence_end_process(struct nemesis *nemesis, size_t member, enum action_kind how,
                         int64_t away_ns);
void absence_cut_off(struct nemesis *nemesis, size_t member, bool is_alone, int64_t away_ns);
bool absence_can_hold(const struct nemesis *nemesis);
void absence_hold(struct nemesis *nemesis, size_t member, int64_t away_ns);
/* Restarts the other members now, if they drop the entries before their snapshot only then. */
void absence_drop_entries(struct nemesis *nemesis);

/* drills.c */
void drills_begin(struct nemesis *nemesis);
void drills_note_event(struct nemesis *nemesis, const struct member *m, enum nemesis_aim event);

/* subsets.c */
void subsets_draw(struct nemesis *nemesis);

/* walk.c */
void walk_begin(struct nemesis *nemesis);
void walk_note_election(struct nemesis *nemesis);

/* raft_faults.c */
/* Has a crash, power failure or pause of one member wait for one of its next file operations, as
 * far as the platform can do that. */
void wait_for_file_operation(struct nemesis *nemesis, size_t index, bool is_returning);
/* Returns a part of the paths of the files that a fault hits; NULL: all. Only rounds choose among
 * them, so that the rare operations on snapshots get faults, too. */
const char *draw_files(struct nemesis *nemesis);
/* Like nemesis_step, for a fault of the links between two sets. */
struct step *link_step_add(struct nemesis *nemesis, uint64_t from, uint64_t to, size_t *index);
/* Resets the member's connections, and so drops the messages that wait in them. */
void reset_links_of(struct nemesis *nemesis, size_t member);
/* Decides whether a fault of links is one for attack_messages. */
bool attack_hits_messages(struct nemesis *nemesis);
void attack_messages(struct nemesis *nemesis, const struct attack *attack);

/* focus.c */
enum focus_kind focus_choose(const struct nemesis *nemesis, struct rng *rng);
/* Draws the number of members for a focus, or for a run without one. */
size_t focus_members(enum focus_kind focus, struct rng *rng, size_t least, size_t most);
/* Draws the faults, requests, timeouts and length for the focus of the run. */
void focus_draw(struct nemesis *nemesis, struct rng *rng);

/* requests.c */
/* True if some group sends this kind. */
bool has_op(const struct scenario *s, size_t op);
/* True if the group has one of the kinds `random-…` or `kubernetes`. */
bool has_random_requests(const struct load_spec *load);
/* Leaves out some clients, keys and kinds of requests of each group. */
void requests_thin_out(struct nemesis *nemesis, struct rng *rng);
/* Replaces the groups by one with a few of their kinds, or in a medium run with about a third. They
 * take about the CPU time of so many puts in the run. The clients are silent for most of each
 * period, unless that is 0. */
void requests_narrow(struct nemesis *nemesis, struct rng *rng, uint64_t puts, int64_t period_ns);
/* Raises the rate of the group, if its clients might send nothing in a run of this length. */
void requests_keep_least_rate(struct load_spec *load, int64_t until_ns);
/* Returns the workloads with WORK_NEWER if the run tests etcd 3.7 or later; otherwise 0. */
uint64_t requests_of_newer_etcd(const struct journal *journal);
/* Adds these to each group that has all workloads of `mix: all`. */
void requests_add_newer(struct nemesis *nemesis);

/* flags.c */
/* True if the scenario has a value of this flag, for all members or for one. */
bool swarm_has_flag(const struct scenario *s, const char *name);
bool flags_have(const struct flag_list *flags, const char *name);
/* Draws the flags that are still open. */
void flags_draw(struct nemesis *nemesis);
/* Sets a flag of all members, unless the scenario has a value for it. */
void swarm_set_flag(struct nemesis *nemesis, const char *name, const char *value);

/* traits.c */
/* Draws the traits of the run, and appends their names. */
void traits_draw(struct nemesis *nemesis, struct buf *names);

/* nemesis.c */
/* Adds a step that does not fire yet, and sets *index to its number. The pointer stays valid. */
struct step *nemesis_step(struct nemesis *nemesis, enum nemesis_kind kind, enum action_kind action,
                          size_t *index);
/* Has the step fire this long after another step of the run has finished (SIZE_MAX: from now). */
void nemesis_after(struct nemesis *nemesis, size_t index, size_t after, int64_t delay_ns);
/* These take the number of a step, or SIZE_MAX for none. */
bool nemesis_is_pending(const struct nemesis *nemesis, size_t index);
bool nemesis_has_succeeded(const struct nemesis *nemesis, size_t command);
/* Adds a member to a list of members that belongs to a step. */
void nemesis_name(struct nemesis *nemesis, struct who_list *list, size_t member);
void nemesis_name_all(struct nemesis *nemesis, struct who_list *list, uint64_t set);
/* Returns a random member of the set, which must not be empty. */
size_t nemesis_pick(struct nemesis *nemesis, uint64_t set);
/* Likewise, for the member that a fault hits or that a command is about. */
size_t nemesis_target(struct nemesis *nemesis, uint64_t set);
/* Returns the member at which the fault is aimed; without an aim a random member, often the
 * leader. */
size_t nemesis_victim(struct nemesis *nemesis, const struct attack *attack);
/* Returns a time that suits an election timeout of 1 s; with `swarm`, as much shorter as that is.
 */
int64_t nemesis_paced(const struct nemesis *nemesis, int64_t time_ns);

/* True if the scenario has room for the steps of one more fault. */
bool nemesis_has_room(const struct nemesis *nemesis);
/* False in the parts of the timeline in which no random fault begins. */
bool nemesis_may_attack(const struct nemesis *nemesis);
/* True in the last part of the timeline, in which no fault begins. */
bool nemesis_is_calm(const struct nemesis *nemesis);
/* Begins a fault of this kind now. `victim` is a member, or SIZE_MAX for any. */
void nemesis_inject(struct nemesis *nemesis, enum nemesis_kind kind, size_t victim);
/* Sets the mean time between the faults of a kind from now on; 0: there are none. */
void nemesis_set_pace(struct nemesis *nemesis, enum nemesis_kind kind, int64_t mean_ns);
void attack_links(struct nemesis *nemesis);
struct disk_fault draw_disk_fault(struct rng *rng, enum disk_fault_kind kind);

/* failpoints.c */
void failpoint_rounds_begin(struct nemesis *nemesis);
/* Like nemesis_step, with a random length from `for` of `failpoints`. */
struct step *failpoint_add_step(struct nemesis *nemesis, struct rng *rng, enum action_kind kind,
                                struct who who, size_t *index);
/* Makes it the step that has armed this failpoint. */
void failpoint_set_armed(const struct nemesis *nemesis, struct step *step,
                         const struct failpoint *at, int64_t armed_ns);
bool failpoint_is_wanted(const struct failpoint_draws *draws, const struct failpoint_use *use);

/* conflicts.c */
/* True if this seed is one of those that get `conflicts`. */
bool conflicts_are_wanted(const struct nemesis *nemesis);
/* Adds the steps that conflict with a goroutine of the member, which is paused now in this function
 * (NULL: at a file operation). Returns how long they need. */
int64_t conflicts_draw(struct nemesis *nemesis, struct rng *rng, size_t member,
                       const char *function);

/* single_fault.c: `once` of `failpoints`. These do nothing without it. */
void single_fault_draw_clients(struct nemesis *nemesis, struct rng *rng);
void single_fault_begin(struct nemesis *nemesis);

/* avoid.c */
/* Draws the triggers of known bugs that the run avoids, before anything else is drawn. */
void avoid_draw(struct nemesis *nemesis);
/* Takes them out of the kinds of requests that the seed has drawn since. */
void avoid_requests(struct nemesis *nemesis);
/* Returns the value that the run gets instead of the drawn one; "-" leaves the flag out. */
struct slice avoid_flag(const struct nemesis *nemesis, const char *name, struct slice value);

static inline bool nemesis_avoids(const struct nemesis *nemesis, enum bug_trigger trigger)
{
    return (nemesis->scenario->avoided & bit(trigger)) != 0;
}

/* targets.c: members, or with nemesis->app the instances of that application. */
/* Decides whom a fault is for, and sets nemesis->app. Returns false if nobody can have it now. */
bool targets_choose(struct nemesis *nemesis, enum nemesis_kind kind);
/* Ends that choice. `first` is the first step of the fault. */
void targets_release(struct nemesis *nemesis, size_t first);
/* Returns the instances that are restartable. */
uint64_t targets_killable(const struct nemesis *nemesis);
/* Return those that run, and those of them that `hits` allows. */
uint64_t targets_running(const struct nemesis *nemesis);
uint64_t targets_allowed(const struct nemesis *nemesis, enum nemesis_kind kind);
/* Returns SIZE_MAX if none leads. */
size_t targets_leader(const struct nemesis *nemesis);
uint32_t targets_variants(const struct nemesis *nemesis, enum nemesis_kind kind);
/* True if a network fault is to lie between them and their servers, and not among them. */
bool targets_are_clients(const struct nemesis *nemesis, enum nemesis_kind kind);
/* Sets the sides of such a fault: the client, and all of its servers or one. */
void targets_name_client_links(struct nemesis *nemesis, struct action *a, size_t client);

/* restarts.c */
/* Ends the processes of these members in this way, and starts them again within 200 ms. */
void restart_members(struct nemesis *nemesis, enum action_kind how, uint64_t set, size_t after,
                     int64_t delay_ns);
/* Sometimes restarts the member soon after this step has begun a fault of its disk. */
void restart_after_disk_fault(struct nemesis *nemesis, size_t member, size_t step);
/* A trait: all members lose their power once, in the second half of the run. */
bool draw_restart_of_all(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
/* A trait: the leader is stopped once, and hands its role over. */
bool draw_stop_of_leader(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
void restarts_begin(struct nemesis *nemesis);

/* app_restarts.c */
/* Decides whether the run has `restart`, and sets nemesis->kills_end_ns. */
void app_restarts_begin(struct nemesis *nemesis);

/* catch_up.c */
/* A trait: followers with slow disks need snapshots, and the leader changes meanwhile. */
bool draw_slow_catch_up(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
void catch_up_begin(struct nemesis *nemesis);
void catch_up_note_start(struct nemesis *nemesis, size_t member);

/* event_triggers.c */
/* Returns about how long an operation takes: a few round trips and an fsync. */
int64_t nemesis_round_ns(const struct nemesis *nemesis);
/* To be called when a fault was drawn that begins now. May aim another kind at the same member. */
void aim_at_fault(struct nemesis *nemesis, enum nemesis_kind kind);
/* To be called when a command was drawn that begins now. */
void aim_at_command(struct nemesis *nemesis);

/* process.c */
/* Draws a crash, a power failure or a pause: mostly of one member, sometimes of several or all. */
void attack_members(struct nemesis *nemesis, struct attack *attack);
/* Sends up to 100 writes at once to a member. It needs etcd's API. */
void send_writes(struct nemesis *nemesis, size_t member, int64_t count, int64_t delay_ns);
/* Sends writes to a leader that is cut off, so that its log grows beyond those of the others. */
void send_burst(struct nemesis *nemesis, size_t leader);
void attack_connections(struct nemesis *nemesis, struct attack *attack);
void attack_clock(struct nemesis *nemesis, struct attack *attack);
void attack_cpu(struct nemesis *nemesis, struct attack *attack);

/* commands.c */
/* Returns the flag that logs in as root, if the run has applications of the user and has enabled
 * authentication; else NULL. */
const char *operator_login(struct nemesis *nemesis);
/* Draws a command of quoratectl. Its words are separated by single spaces. Returns its step. */
size_t command_line(struct nemesis *nemesis, enum nemesis_kind kind, const char *text, size_t after,
                    int64_t delay_ns);
/* Draws a command of an operator that does not change the membership. */
void command_draw(struct nemesis *nemesis);

/* membership.c */
/* Draws a membership change from the variants in `spec` that are possible now. */
void change_draw(struct nemesis *nemesis);
/* Asks for a leadership transfer to the learner, and for its promotion. */
void change_try_on_learner(struct nemesis *nemesis, size_t learner);
/* Removes a learner now. Returns false if there is none, or if the run removes no members. */
bool change_remove_learner(struct nemesis *nemesis);
/* True if three or more voters run and no other member, and no change or recovery is under way. */
bool nemesis_cluster_is_complete(const struct nemesis *nemesis);
/* Sets the command of a step. The last word is text or, with PART_ID, the ID of a member. */
void change_command(struct nemesis *nemesis, struct ctl_action *ctl, const char *text,
                    const char *const *words, size_t count, enum part_kind last, size_t member);
/* Sends some commands to a single member, often the leader. So a leader that is cut off from the
 * other members receives membership changes, too. */
void change_endpoint(struct nemesis *nemesis, struct ctl_action *ctl);
/* Draws `member remove` or `member promote`, to be sent at once. Returns its step. */
size_t change_draw_command(struct nemesis *nemesis, const char *verb, size_t member);

/* move.c */
/* Draws the move of one of the members; `by_url`: also if it needs another peer URL. Returns the
 * last step; SIZE_MAX: that is not possible now. */
size_t move_draw(struct nemesis *nemesis, uint64_t members, bool by_url);
/* Stops the member now, and after this time gives it a new peer URL. move_continue starts it there.
 * Returns false if that is not possible now. */
bool move_slowly(struct nemesis *nemesis, size_t member, int64_t away_ns);
/* Repeats the `member update` of the last move until it succeeds, and then starts the member at its
 * new address. */
void move_continue(struct nemesis *nemesis);
/* The only membership changes of the run are moves and transfers. */
bool trait_moves(struct nemesis *nemesis, struct rng *rng, struct scenario *s);

/* recovery.c */
void recovery_draw(struct nemesis *nemesis, struct attack *attack);

/* configuration.c */
void configuration_draw(struct nemesis *nemesis);
/* Gives some runs of the consensus swarm and the drills TLS between members. It comes before the
 * other draws, which leave out what certificates prevent. */
void configuration_draw_tls(struct nemesis *nemesis);
/* A campaign gives all scenarios the same few seeds, so each scenario has its own streams. */
struct rng configuration_stream(const struct nemesis *nemesis, const char *name);

/* settings.c */
/* Picks flags that etcd's version has, after TLS has been decided. */
void settings_draw(struct nemesis *nemesis);

/* bootstrap.c */
/* Gives the members host names in their peer URLs. */
void beginning_use_names(struct nemesis *nemesis);
/* Lets members with such names find each other through SRV records. */
void beginning_list_in_dns(struct nemesis *nemesis);
bool trait_ipv6(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
bool trait_names(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
bool trait_discovery(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
bool trait_cold(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
bool trait_older_level(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
/* Draws the first starts, if a trait has left them to the timeline. */
void beginning_draw(struct nemesis *nemesis);
/* To be called when a member begins to serve clients. */
void beginning_published(struct nemesis *nemesis);

/* clients.c */
bool trait_balancers(struct nemesis *nemesis, struct rng *rng, struct scenario *s);
bool trait_retries(struct nemesis *nemesis, struct rng *rng, struct scenario *s);

/* rebuild.c: returns the step that removes the member; SIZE_MAX: none can be rebuilt now. */
size_t rebuild_draw(struct nemesis *nemesis, uint64_t voters);

/* join.c */
/* Returns a machine that no member has used yet; SIZE_MAX: there is none. */
size_t joiner_machine(const struct nemesis *nemesis);
/* Draws `member add` of this machine's URL. Returns the step. */
size_t joiner_add(struct nemesis *nemesis, size_t member, bool learner, size_t after,
                  int64_t delay_ns);
/* Draws the start of a new member with this directory. Returns the step. */
size_t joiner_start(struct nemesis *nemesis, size_t member, size_t after, int64_t delay_ns,
                    enum start_dir dir);
/* Draws `member add` for a free machine, and the start of the new member. Returns the last step;
 * SIZE_MAX: that is not possible now. */
size_t joiner_draw(struct nemesis *nemesis, enum nemesis_change how, size_t after);
/* Adds a URL that the cluster has or has had, and starts the member there. Likewise. */
size_t joiner_again(struct nemesis *nemesis);
/* Has a member restart with an empty directory, as after the loss of its disk, or with an older
 * copy of its directory. Likewise. */
size_t restart_without_data(struct nemesis *nemesis, bool older);
/* Draws the learners that are added when the timeline begins, one after the other. */
void learners_draw(struct nemesis *nemesis);

#endif

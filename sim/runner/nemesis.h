/* Random faults of a run (`nemesis` in a scenario). A fault is drawn when its time has come, from
 * the state of the cluster, and becomes a step of the run's own copy of the scenario. From there on
 * it is like a step that a person has written: it has a title, a beginning and an end in all
 * outputs. It has no expectations.
 *
 *   draw.c      what is drawn before the run      nemesis.c   when faults begin, and their victims
 *   attack.c    crashes, partitions, clocks       changes.c   changes of the membership
 *   joiner.c    how new members start, and with which data
 *   operator.c  other commands, such as compactions */
#ifndef RUNNER_NEMESIS_H
#define RUNNER_NEMESIS_H

#include "run.h"

/* Decides when the next fault of one kind begins. */
struct attack {
    struct run *run;
    enum nemesis_kind kind;
    struct engine_event due; /* the event at which the next fault is drawn */
    struct engine_event hit; /* the event at which a fault with an aim begins */
    int aim;                 /* enum nemesis_aim for which the fault waits; -1: none */
    size_t victim;           /* index of the member whose event fits the aim; SIZE_MAX: none */
    struct cue cue;          /* that event */
};

/* User and password of the operator who enables authentication. */
#define OPERATOR "root:" LOAD_ROOT_PASSWORD

struct nemesis {
    struct scenario *scenario; /* the run's own copy of the scenario, to which run.s points */
    size_t step_limit;         /* the highest number of steps that `scenario` has room for */
    struct rng rng;
    struct attack attacks[NEMESIS_KINDS];
    size_t learners; /* number of learners that are added when the timeline begins */
    size_t change;   /* the last step of the newest membership change; SIZE_MAX: none so far */
    size_t disable;  /* the newest step that disables authentication; SIZE_MAX: none so far */
};

/* Adds a step that does not fire yet, and sets *index to its number. The pointer stays valid. */
struct step *nemesis_step(struct run *run, enum nemesis_kind kind, enum action_kind action,
                          size_t *index);
/* Has the step fire this long after another step of the run has finished (SIZE_MAX: from now). */
void nemesis_after(struct run *run, size_t index, size_t after, int64_t delay_ns);
/* Adds a member to a list of members that belongs to a step. */
void nemesis_name(struct run *run, struct who_list *list, size_t member);
void nemesis_name_all(struct run *run, struct who_list *list, uint64_t set);
/* Returns a random member of the set, which must not be empty. */
size_t nemesis_pick(struct run *run, uint64_t set);

/* Returns the member at which the fault is aimed; without an aim a random member, often the
 * leader. */
size_t nemesis_victim(struct run *run, const struct attack *attack);

/* Draws a crash, a power failure or a pause: mostly of one member, sometimes of several or all. */
void attack_members(struct run *run, struct attack *attack);
void attack_connections(struct run *run, struct attack *attack);
void attack_clock(struct run *run, struct attack *attack);
void attack_cpu(struct run *run, struct attack *attack);

/* Draws a command of an operator that does not change the membership. */
void command_draw(struct run *run);

/* Draws a membership change from the variants in `spec` that are possible now. */
void change_draw(struct run *run);
/* Sets the command of a step. The last word is text or, with PART_ID, the ID of a member. */
void change_command(struct run *run, struct ctl_action *ctl, const char *text,
                    const char *const *words, size_t count, enum part_kind last, size_t member);
/* Sends some commands to a single member, often the leader. So a leader that is cut off from the
 * other members receives membership changes, too. */
void change_endpoint(struct run *run, struct ctl_action *ctl);

/* Returns a machine that no member has used yet; SIZE_MAX: there is none. */
size_t joiner_machine(const struct run *run);
/* Draws `member add` of this machine's URL. Returns the step. */
size_t joiner_add(struct run *run, size_t member, bool learner, size_t after, int64_t delay_ns);
/* Draws the start of a new member with this directory. Returns the step. */
size_t joiner_start(struct run *run, size_t member, size_t after, int64_t delay_ns,
                    enum start_dir dir);
/* Draws `member add` for a free machine, and the start of the new member. Returns the last step;
 * SIZE_MAX: that is not possible now. */
size_t joiner_draw(struct run *run, enum nemesis_change how, size_t after);
/* Adds a URL that the cluster has or has had, and starts the member there. Likewise. */
size_t joiner_again(struct run *run);
/* Has a member restart with an empty directory, as after the loss of its disk, or with an older
 * copy of its directory. Likewise. */
size_t restart_without_data(struct run *run, bool older);
/* Draws the learners that are added when the timeline begins, one after the other. */
void learners_draw(struct run *run);

#endif

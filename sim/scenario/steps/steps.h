/* Shared by the files that read steps: steps.c checks which keys may stand together, actions.c and
 * commands.c read the actions. */
#ifndef SCENARIO_STEPS_H
#define SCENARIO_STEPS_H

#include "parser.h"

/* The keys of a step that is being read. Their combination is checked when all of them are
 * known. */
struct step_reading {
    struct step *step;
    const struct tree *at;
    const struct tree *after;
    const struct tree *when;
    const struct tree *every;
    const struct tree *each;
    const struct tree *within;
    const struct tree *via;
    const struct tree *host;
    const struct tree *input;
    const struct tree *program;
    const struct tree *keep;
    const struct tree *unsynced;
    const struct tree *expect;
    bool is_strict;
    bool has_mistakes; /* in its keys, so its action may be incomplete */
    bool is_firing;    /* as in struct expanded */
    /* the first key of the step that is only allowed with `link`; NULL: none */
    const struct tree *of_link;
    const struct tree *action; /* the key of the step's action; NULL: not read yet */
    const char *action_name;
    const char *refusal; /* why quoratectl refuses the line of `ctl`; NULL: it does not */
};

/* Returns the action of the step_reading `into`. */
void *action_part(void *into, const struct tree *t);
#define IN_ACTION(field) IN_PART(action_part, struct action, field)

/* Sets the action of the step that is being read. Reports a mistake and returns false if the step
 * has an action already. */
bool action_begin(struct parser *p, struct step_reading *r, const struct tree *t,
                  enum action_kind kind, const char *name);

/* The functions below read the keys of a step's actions; `into` points to the step_reading.
 *
 * commands.c: actions that run quoratectl. */
void action_ctl(struct parser *p, void *into, const struct tree *t);
/* Reports a command line that quoratectl refuses, unless the step expects that it fails. */
void command_check(struct parser *p, const struct step_reading *r);
void action_transfer(struct parser *p, void *into, const struct tree *t);
void action_compact(struct parser *p, void *into, const struct tree *t);

/* command_names.c: completes the words of a parsed line. Returns a copy of the step's keys if they
 * have changed; otherwise NULL. */
struct tree *command_read_names(struct parser *p, struct step_reading *r);

/* calls.c: requests of the API. */
void action_calls(struct parser *p, void *into, const struct tree *t);

/* app_calls.c: faults at a call of an application. */
void call_step_read(struct parser *p, struct step_reading *r, const struct tree *t,
                    enum call_fault fault);
void action_lose_request(struct parser *p, void *into, const struct tree *t);
void action_delay_request(struct parser *p, void *into, const struct tree *t);
void action_delay_response(struct parser *p, void *into, const struct tree *t);

/* failpoints.c */
bool failpoint_is_meant(const struct tree *t);
void failpoint_read(struct parser *p, struct step_reading *r, const struct tree *t,
                    enum action_kind kind);
void failpoint_draws_read(struct parser *p, void *into, const struct tree *t);

/* network.c: reports the keys of a `link` step that do not fit together, and sets the default of
 * `loss`. */
void link_complete(struct parser *p, const struct step_reading *r);
/* Reports a `port` beside effects that cannot be limited to it. */
void link_check_port(struct parser *p, const struct step_reading *r);

/* relay.c: reads `relay-part`. */
void relay_part_read(struct parser *p, void *into, const struct tree *t);

/* upgrade.c */
void action_upgrade(struct parser *p, void *into, const struct tree *t);

/* runbook.c */
void action_ctl_via(struct parser *p, void *into, const struct tree *t);
void action_backup(struct parser *p, void *into, const struct tree *t);
void action_await_command(struct parser *p, void *into, const struct tree *t);
void action_interrupt(struct parser *p, void *into, const struct tree *t);
void action_lose_response(struct parser *p, void *into, const struct tree *t);
void action_fail_start(struct parser *p, void *into, const struct tree *t);
void action_slow_start(struct parser *p, void *into, const struct tree *t);
void action_runbook(struct parser *p, void *into, const struct tree *t);

/* programs.c */
void action_program(struct parser *p, void *into, const struct tree *t);
/* Reads the `program` of a step, which only some commands may have. */
void command_program_read(struct parser *p, struct step_reading *r);

/* restart.c */
void action_restart(struct parser *p, void *into, const struct tree *t);
void action_rolling_restart(struct parser *p, void *into, const struct tree *t);

/* tls.c */
void action_renew_certificate(struct parser *p, void *into, const struct tree *t);
void action_expire_certificate(struct parser *p, void *into, const struct tree *t);
void action_trust(struct parser *p, void *into, const struct tree *t);

/* actions.c: actions on members, links and disks. */
void action_start(struct parser *p, void *into, const struct tree *t);
void action_stop(struct parser *p, void *into, const struct tree *t);
void action_crash(struct parser *p, void *into, const struct tree *t);
void action_power_off(struct parser *p, void *into, const struct tree *t);
void action_pause(struct parser *p, void *into, const struct tree *t);
void action_exit(struct parser *p, void *into, const struct tree *t);
void action_save_dir(struct parser *p, void *into, const struct tree *t);
void action_partition(struct parser *p, void *into, const struct tree *t);
void action_link(struct parser *p, void *into, const struct tree *t);
void action_disk(struct parser *p, void *into, const struct tree *t);
void action_dns(struct parser *p, void *into, const struct tree *t);
void action_discovery(struct parser *p, void *into, const struct tree *t);
void action_clock(struct parser *p, void *into, const struct tree *t);
void action_cpu(struct parser *p, void *into, const struct tree *t);
void action_heal(struct parser *p, void *into, const struct tree *t);

#endif

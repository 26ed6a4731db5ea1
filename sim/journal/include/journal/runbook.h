/* What a runbook has done: its attempts, and its commands that have changed something. All of it is
 * observed on the wire, on the members' disks and at their processes; no command line is parsed.
 *
 * Times are engine times. */
#ifndef JOURNAL_RUNBOOK_H
#define JOURNAL_RUNBOOK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/array.h"
#include "scenario/runbook.h"

enum change_kind {
    CHANGE_ADD_VOTER,
    CHANGE_ADD_LEARNER,
    CHANGE_PROMOTE,
    CHANGE_REMOVE,
    CHANGE_UPDATE, /* of a peer URL */
    CHANGE_MOVE_LEADER,
    CHANGE_REQUEST, /* any other request that writes, such as a put or a defragmentation */
    CHANGE_FILE,    /* on a member's machine, outside of the temporary directories */
    CHANGE_START,
    CHANGE_STOP /* a signal that ends the member */
};

struct runbook_change {
    enum change_kind kind;
    int64_t time_ns; /* of a request: when it was sent */
    /* The member that it concerns, or whose machine has the file; SIZE_MAX: none, or not known. */
    size_t member;
    bool is_uncertain; /* a request without a response, or with an error that leaves it open */
    const char *what;  /* such as "adds n2 as a voter" */
    const char *path;  /* of CHANGE_FILE; else NULL */
    bool is_removal;   /* of that file */
};

/* A task or handler of Ansible, as it runs for one host of the inventory. */
struct runbook_task {
    const char *name;
    const char *host;
    const char *module;
};

/* A process of the runbook with all that it has caused, also through ssh. A program that sends
 * several requests that write, one after the other, has a command for each. With
 * scenario.splits_logins, so has each process that changes a server. */
struct runbook_command {
    const char *text;                /* its arguments, on one printable line */
    const struct runbook_task *task; /* NULL: it is part of none */
    size_t attempt;                  /* index in runbook_record.attempts */
    size_t host; /* the member on whose machine it has run; SIZE_MAX: the operator's */
    int64_t from_ns;
    int64_t to_ns;     /* INT64_MAX: it has not ended */
    int exit_code;     /* as a shell has it; -1: its process has not exited */
    bool has_response; /* that a fault could lose: it has come after the first change */
    bool is_continued; /* the same login has made its next change right afterwards */
    uint64_t voters;   /* the members that were running voters when it ended */
    size_t leader;     /* at that time; SIZE_MAX: none */
    ARRAY(struct runbook_change) changes; /* by time; at least one */
};

enum attempt_end {
    ATTEMPT_RUNS, /* also after the run, if it was still running when its time was over */
    ATTEMPT_EXITED,
    ATTEMPT_INTERRUPTED
};

/* One execution of the runbook. Only an interrupted one is followed by another. */
struct runbook_attempt {
    int64_t from_ns;
    int64_t to_ns; /* INT64_MAX while it runs */
    enum attempt_end end;
    int exit_code;          /* of ATTEMPT_EXITED, as a shell has it */
    const char *task_error; /* the task with which its last playbook failed, and why; NULL: none */
};

/* A fault that has hit the runbook itself. Faults of members are only in journal.faults. */
struct runbook_hit {
    enum runbook_fault fault;
    size_t command; /* index in runbook_record.commands */
    int64_t time_ns;
};

struct runbook_record {
    ARRAY(struct runbook_attempt) attempts;
    /* In the order of their first changes. Steps and output number them from 1. */
    ARRAY(struct runbook_command) commands;
    ARRAY(struct runbook_hit) hits;
    /* For each command, and maybe for some that never came: before this time, a fault at it would
     * have had no effect on the run. */
    ARRAY(int64_t) reached_ns;
    size_t refused_count;     /* of requests that would have changed something */
    const char *last_refusal; /* such as "adds n2 as a voter: etcdserver: unhealthy cluster" */

    /* What the checkers have found. */
    const char
        *unfinished; /* what a runbook that has failed has left, on one line; NULL: nothing */
    size_t culprit;  /* the number of the command that has broken a rule; 0: none */
};

struct journal;

/* Returns the command as findings name it, with its task and machine. */
const char *runbook_command_title(const struct journal *journal,
                                  const struct runbook_command *command);

#endif

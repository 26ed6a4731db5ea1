/* What the simulated kernel reports about the processes on the machines of a runbook. */
#ifndef CHILD_PROCESS_EVENTS_H
#define CHILD_PROCESS_EVENTS_H

enum process_event_kind {
    /* It forks, executes a program or has replaced its stdout. The text is the path of its stdout,
     * if that is a file. */
    PROCESS_BRANCHES,
    PROCESS_FORKED, /* the number is the ID of the child */
    /* The text is the start of its arguments, each with its NUL. The number is 1 for the first
     * program of a task. */
    PROCESS_EXECUTED,
    PROCESS_EXITED,       /* the number is its exit code as an int; a negative one is a signal */
    PROCESS_SERVES_LOGIN, /* the number is that of the connection */
    PROCESS_BECOMES_ETCD,
    PROCESS_SIGNALS_ETCD,
    PROCESS_DESCRIBES_TASK /* it has written the text to /dev/quorate-task */
};

#endif

/* What has happened to members of etcd, as far as it is evidence for one of its known bugs. */
#ifndef JOURNAL_INCIDENT_H
#define JOURNAL_INCIDENT_H

#include "base/slice.h"

/* X(NAME, name in stored runs) */
#define INCIDENTS(X)                                                                             \
    /* From the start of a process until its end. */                                             \
    X(PROCESS, "process")                                                                        \
    X(FORCED, "forced") /* the process has --force-new-cluster */                                \
    /* From the log of a process. */                                                             \
    X(ALARM, "alarm")       /* it has applied the raising of an alarm, and is still as it was */ \
    X(SNAPSHOT, "snapshot") /* it installs a snapshot of the leader */                           \
    X(LOG_FAILED, "log-failed") /* a write to its log has failed */                              \
    /* From the faults, roles and states in the journal; the judges add these. */                \
    X(PAUSE, "pause")                                                                            \
    X(DISK_FAULT, "disk-fault")                                                                  \
    X(POWER_OFF, "power-off")                                                                    \
    X(LEADER, "leader")

enum incident_kind {
#define X(NAME, name) INCIDENT_##NAME,
    INCIDENTS(X)
#undef X
    INCIDENT_KINDS
};

struct incident {
    enum incident_kind kind;
    size_t member; /* its index in the scenario */
    const char *name;
    int64_t from_ns;
    int64_t to_ns;       /* INT64_MAX: it has not ended */
    const char *version; /* INCIDENT_PROCESS: such as "etcd 3.5.30" */
};

struct incidents {
    struct incident *items;
    size_t count;
    size_t cap;
};

/* Returns the incident of this kind and member that has begun last of those between the times;
 * NULL: there is none. SIZE_MAX stands for any member. */
const struct incident *incident_during(const struct incidents *all, enum incident_kind kind,
                                       size_t member, int64_t from_ns, int64_t to_ns);
/* Returns the version of the last process that the member has started by this time; NULL: none. */
const char *incident_version(const struct incidents *all, size_t member, int64_t time_ns);

struct journal;

/* These add to the journal's incidents. They do nothing unless the members are etcd. */
void incidents_note_start(struct journal *journal, size_t member, const char *version);
/* `text` is one or more lines of the member's log. */
void incidents_note_log(struct journal *journal, size_t member, struct slice text);
void incidents_note_end(struct journal *journal, size_t member);

#endif

/* What a verdict does not cover: checks that did not run or did not decide, failures that a checker
 * has exempted, and faults that had no effect. Every run prints its caveats, and campaigns count
 * the runs for each kind. */
#ifndef RULES_CAVEAT_H
#define RULES_CAVEAT_H

#include <stdbool.h>
#include <stddef.h>

/* X(NAME, name for programs, what has happened in such a run) */
#define CAVEATS(X)                                                                                \
    X(NOT_DONE, "not-done", "a flag, fault or step was not carried out as written")               \
    X(NO_MEMBER, "no-member-hit", "a fault hit no member")                                        \
    X(NO_SUCCESS, "nothing-acknowledged", "random faults let no request succeed")                 \
    X(UNSERVED_LOAD, "unserved-load", "a group of `load` was never served")                       \
    X(ORDER, "revisions", "the linearizability check by revisions was inconclusive")              \
    X(VALUES, "values",                                                                           \
      "the linearizability check by values, which ignores revisions, was inconclusive")           \
    X(PERMISSIONS, "permissions", "the check of permissions was inconclusive")                    \
    X(ERRORS, "errors", "it could not be decided whether an error in a response was right")       \
    X(LEASE_TIMES, "lease-times", "the expiry times of leases were not checked")                  \
    X(LATE_LEASE, "late-lease", "a lease expired late, which a fault or a lost call can explain") \
    X(TIMEOUT, "short-timeout", "a client timed out before its response was due")                 \
    X(TRANSFER, "transfer", "a write failed during a leadership transfer")                        \
    X(OTHER_CHANGE, "other-change",                                                               \
      "a membership change failed while another one was in progress")                             \
    X(ENDPOINTS, "own-endpoints",                                                                 \
      "a command with its own endpoints failed although the cluster was available")               \
    X(REFUSAL, "refusal",                                                                         \
      "requests were refused for a valid reason, such as an alarm, overload or an absent member") \
    X(LATE_CALL, "late-call",                                                                     \
      "a membership change got no response in time, perhaps because another one was in progress") \
    X(BROKEN_CALL, "broken-call",                                                                 \
      "a call was aborted after a fault, or after an error of its client")                        \
    X(BACKUP, "backup", "a backup was compared with only some of the responses")                  \
    X(EXIT, "exit", "a member exited by itself, which its disk, data or membership can explain")  \
    X(NOT_CHECKED, "not-judged",                                                                  \
      "a rule was not checked, because the run did not meet its precondition")                    \
    X(SPLIT_BRAIN, "split-brain", "two clusters served clients at the same time (split brain)")   \
    X(UNTESTED, "untested", "a step or expectation was only partly checked")                      \
    X(APPLICATION, "application",                                                                 \
      "an application missed some faults or checks, as when it exits early or is never ready")    \
    X(LATE_END, "late-end", "a removed member was allowed more time to exit")                     \
    X(SETTLE, "settle", "the run did not check that the cluster recovers after the timeline")     \
    X(LATE_MEMBER, "late-member",                                                                 \
      "a member lagged after a fault, and may have waited for a snapshot")                        \
    X(INSTANT_HEAL, "instant-heal",                                                               \
      "a partition healed at once, whereas TCP on Linux would have stayed silent")                \
    X(ACCEPTED, "accepted",                                                                       \
      "a rule was violated, but --known or `known-stalls` accepted the failure")                  \
    X(UNREAD, "unread-connection", "a connection's calls or Raft messages could not be read")     \
    X(PLAINTEXT, "plaintext", "an application bypassed TLS")                                      \
    X(FAULT_OUTAGE, "fault-outage", "no runbook or pod was to blame for an outage")               \
    X(UNFINISHED, "unfinished", "a script or chart left a flaw, but the cluster serves")          \
    X(RESTORED, "restored", "a restore needed an outage, or dropped the writes after its backup") \
    X(STARVED, "starved", "the machine was too busy, so times and outages may be too long")       \
    X(SWITCH_LOSS, "switch-loss", "Quorate's packet switch was overloaded, and dropped packets")  \
    X(PROBE_KILL, "probe-kill", "a probe killed a pod that only lacked a quorum, or was loading")

enum caveat_kind {
#define X(NAME, name, words) CAVEAT_##NAME,
    CAVEATS(X)
#undef X
    CAVEAT_COUNT
};

struct caveat {
    enum caveat_kind kind;
    const char *text;
    size_t count;            /* how often it applied */
    bool is_routine;         /* every run with an application has it, so only --verbose prints it */
    const char *skip_reason; /* of the skipped checkers that it lists; otherwise NULL */
    unsigned exemption;      /* the enum exemption_name that has added it; 0: none */
};

/* True for the kinds that outputs show in the list of what was not done. */
static inline bool caveat_is_not_done(enum caveat_kind kind)
{
    return kind == CAVEAT_NOT_DONE || kind == CAVEAT_NO_MEMBER;
}

/* True for the kinds by which the real machine has distorted the run's metrics. Even the shortest
 * output shows them. */
static inline bool caveat_distorts_metrics(enum caveat_kind kind)
{
    return kind == CAVEAT_STARVED || kind == CAVEAT_SWITCH_LOSS;
}

const char *caveat_name(enum caveat_kind kind);
const char *caveat_words(enum caveat_kind kind);

#endif

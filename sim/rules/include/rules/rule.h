/* The form of the rows in the table of rules. A run fails, a failure is exempted, and a rule is
 * left unjudged only through a row. This header does not depend on the rows; rules/table.h has
 * them. */
#ifndef RULES_RULE_H
#define RULES_RULE_H

#include <stdint.h>

#include "base/slice.h"
#include "rules/caveat.h"
#include "rules/verdict.h"

#define RULES_MAX           240
#define EXEMPTIONS_MAX      128
#define RULE_EXEMPTIONS_MAX 16

/* The preconditions of rules: X(NAME, name for programs, the condition, why a run lacks it).
 * Those before ORDINARY hold for a whole run, the others for each case (journal/rule_results.h). */
#define NEEDS(X)                                                                                \
    X(ETCD_API, "etcd-api", "the server is etcd or quorated",                                   \
      "the store is reached through a driver")                                                  \
    X(ELECTIONS, "elections", "Quorate sees every term, vote and leader",                       \
      "polling does not show every term, vote and leader")                                      \
    X(EVENTS, "member-events", "members report their internal events",                          \
      "polling does not show the logs, disks and states of members")                            \
    X(STORAGE, "storage", "Quorate sees the snapshots, files and database of each member",      \
      "the files and databases of members are not read")                                        \
    X(SIMULATED_TIME, "simulated-time", "time is simulated", "time is real")                    \
    X(BUILT_IN, "built-in-server", "the server is quorated, built into the simulator",          \
      "the server is an unmodified binary")                                                     \
    X(ONE_EPOCH, "one-epoch",                                                                   \
      "the run has one cluster epoch: no cluster is forced, restored or bootstrapped again",    \
      "a further cluster was bootstrapped, forced or restored")                                 \
    X(EQUAL_TIMEOUTS, "equal-timeouts", "all members have the same election timeout",           \
      "members have different election timeouts")                                               \
    X(WHOLE_RUN, "whole-run", "the run continues to its end", "an option ended the run early")  \
    X(FREE_STREAMS, "free-streams",                                                             \
      "no client has more open calls at a member than --max-concurrent-streams",                \
      "a client had to hold calls back for --max-concurrent-streams")                           \
    X(NO_RECOVERY, "no-drawn-recovery",                                                         \
      "the swarm profile `recovery` has not started a new cluster",                             \
      "the swarm profile `recovery` started a new cluster")                                     \
    X(KNOWN_CLIENTS, "known-clients", "the calls of all clients are checked",                   \
      "some calls of an application or the console are not checked")                            \
    X(ORDINARY, "ordinary-work",                                                                \
      "batch sizes and the work per event loop iteration are at their defaults, no request or " \
      "response exceeds 32 KiB, no snapshot exceeds 1 MiB, and no relevant CPU is slowed down", \
      "the run had small batches, large data or a slow CPU")                                    \
    X(SOUND_LINKS, "sound-links",                                                               \
      "no fault delays the messages involved, and the command has no `host`",                   \
      "messages may have been delayed by a fault or a `host`")                                  \
    X(SOUND_DISK, "sound-disk",                                                                 \
      "the member's disk has had no fault, and its data was not replaced",                      \
      "a disk had a fault, or its data was replaced")                                           \
    X(SOUND_CLOCKS, "sound-clocks", "no clock has had a fault", "a clock had a fault")          \
    X(QUICK_WRITES, "quick-writes", "a write needs at most a quarter of the election timeout",  \
      "a write needs over a quarter of the election timeout")                                   \
    X(ADDRESSES, "known-addresses",                                                             \
      "the scenario has no `dns`, and the member knows the leader's address",                   \
      "`dns`, a change of address or a lost log makes the addresses uncertain")                 \
    X(FEATURE_LEVEL, "feature-level", "the cluster has the feature level for the request",      \
      "a member had not served yet, or had --max-feature-level")                                \
    X(LONE_REQUEST, "lone-request",                                                             \
      "no other leadership transfer or membership change is requested within the failover "     \
      "deadline",                                                                               \
      "leadership transfers or membership changes overlapped")                                  \
    X(CURRENT_MEMBERS, "current-members",                                                       \
      "a running member has the newest configuration, and none joins with an outdated one",     \
      "running members had outdated member lists")                                              \
    X(COMPARABLE, "comparable", "the log, configuration or hash to compare with is known",      \
      "a log, configuration or hash to compare with was not known")                             \
    X(MODELLED, "modelled-process",                                                             \
      "on etcd, the member calls fsync, and its disk has no silent fault and no lost data",     \
      "the model of Raft cannot check a member without fsync or with a silent disk fault")      \
    X(FRESH_VIEW, "fresh-view", "polling shows the member's state before and after the call",   \
      "a fault or a concurrent change hid a member's state from polling")                       \
    X(PROMPT_MEMBER, "prompt-member", "no fault or election affects the member or its leader",  \
      "a fault or an election affected a member during a call")                                 \
    X(TERMS, "terms", "the driver's `status` has terms", "the driver reports no terms")         \
    X(VOTERS, "voters", "the driver's `status` has voters, or its store does not change them",  \
      "the store changes its voters by itself, and the driver does not report them")            \
    X(NO_WRITERS, "no-writers", "no application writes during the check",                       \
      "an application may have written during the check")                                       \
    X(READ_CALLS, "readable-calls", "Quorate can read the calls of the application",            \
      "the calls of an application could not be read")                                          \
    X(USUAL_FLAGS, "usual-flags", "the members' flags are among those that the rule covers",    \
      "the members have flags that the rule does not cover")

enum need {
#define X(NAME, ...) NEED_##NAME,
    NEEDS(X)
#undef X
    NEED_COUNT
};

/* The same as bits, for sets of preconditions. */
enum {
#define X(NAME, ...) NEEDS_##NAME = 1 << NEED_##NAME,
    NEEDS(X)
#undef X
};

/* What each deadline needs. */
#define NEEDS_DEADLINE (NEEDS_SIMULATED_TIME | NEEDS_NO_RECOVERY | NEEDS_ORDINARY)

struct need_words {
    const char *name;
    const char *condition;
    const char *lack;
};

const struct need_words *need_at(enum need need);

/* Whether a machine that is too busy can break a rule on real processes. */
enum rule_timing {
    TIMING_BY_VERDICT, /* it can if the verdict is unmet or stalled */
    TIMING_MATTERS,
    TIMING_IGNORED
};

struct rule {
    const char *id; /* GROUP/NAME; no other rule has it */
    /* How the fingerprints of its failures begin: GROUP, GROUP/NAME or GROUP/NAME/PLACE. The
     * checker adds the other parts. NULL: with the ID. */
    const char *fingerprint;
    /* If the checker gives the NAME: how its names begin, separated by "|"; "" for any name. NULL:
     * the rule has all names that no other rule of the group has. */
    const char *names;
    const char *subject; /* the heading of its file in the table */
    const char *law;     /* what has to hold, in one sentence, with its source */
    const char *limit;   /* which cases are checked, and with what margin; may be NULL */
    enum verdict verdict;
    enum rule_timing timing;
    unsigned needs; /* NEEDS_… */
    /* False if the rule needs etcd's API, so that no rule is applied to a store by accident. */
    bool any_system;
    /* True if only a scenario that asks for the rule has a case of it, as with expectations. Other
     * runs do not list it as not checked. */
    bool when_asked;
    uint8_t exemptions[RULE_EXEMPTIONS_MAX]; /* EXEMPTION_…, followed by zeros */
};

/* A reason for which a case that looks like a failure is accepted, or is not decided. */
struct exemption {
    const char *id;
    const char *reason;
    bool has_caveat; /* true if the run prints a caveat for it; otherwise it is only counted */
    enum caveat_kind caveat;
};

/* How the cases of one run have ended, by the numbers of rules and exemptions. */
struct rule_tally {
    struct rule_count {
        uint32_t held;
        uint32_t exempted;
        uint32_t broken;
        unsigned lacks; /* the preconditions for whose lack it, or a case, was not checked */
    } rules[RULES_MAX];
    uint32_t exemptions[EXEMPTIONS_MAX];
};

/* The rows are numbered from 0, in the order of the table. */
size_t rule_count(void);
const struct rule *rule_at(size_t number);
size_t rule_number(const struct rule *rule);
/* Exempts are numbered from 1 to exemption_end() - 1. */
size_t exemption_end(void);
const struct exemption *exemption_at(size_t number);
size_t exemption_number(const struct exemption *exemption);

const char *rule_fingerprint(const struct rule *rule);

/* The parts of a rule's fingerprint. Those that the checker gives are empty. */
struct rule_parts {
    struct slice group;
    struct slice name;
    struct slice place;
};

struct rule_parts rule_parts(const struct rule *rule);

#endif

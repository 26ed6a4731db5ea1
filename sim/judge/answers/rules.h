/* The rules that answers can break. Checker and name are the fingerprint of a failure. */
#ifndef ANSWERS_RULES_H
#define ANSWERS_RULES_H

/* X(NAME, checker, name) */
#define ANSWER_RULES(X)                                              \
    X(REAL_TIME, "linearizability", "real-time")                     \
    X(STALE_READ, "linearizability", "stale-read")                   \
    X(SAME_REVISION, "linearizability", "same-revision")             \
    X(WRONG_VALUE, "linearizability", "wrong-value")                 \
    X(WRONG_COUNT, "linearizability", "wrong-count")                 \
    X(WRONG_COMPARE, "linearizability", "wrong-compare")             \
    X(WRONG_ERROR, "linearizability", "wrong-error")                 \
    X(LOST_WRITE, "linearizability", "lost-write")                   \
    X(PHANTOM, "linearizability", "phantom")                         \
    X(REFUSED_TOOK_EFFECT, "linearizability", "refused-took-effect") \
    X(NO_ORDER, "linearizability", "no-order")                       \
    X(FUTURE_READ, "serializable-reads", "future-read")              \
    X(BACKWARDS, "serializable-reads", "backwards")                  \
    X(TWICE, "client", "twice")                                      \
    X(NOT_DURABLE, "durability", "acknowledged")                     \
    X(WRONG_HEADER, "answer", "header")                              \
    X(WRONG_FIELD, "answer", "field")                                \
    X(WRONG_HASH, "answer", "hash")                                  \
    X(WATCH_ORDER, "watch", "order")                                 \
    X(WATCH_WHOLE, "watch", "whole")                                 \
    X(WATCH_EARLY, "watch", "early")                                 \
    X(WATCH_DIFFER, "watch", "differ")                               \
    X(WATCH_MISSING, "watch", "missing")                             \
    X(WATCH_SILENT, "watch", "silent")                               \
    X(WATCH_PROGRESS, "watch", "progress")                           \
    X(WATCH_RESPONSE, "watch", "response")                           \
    X(TWO_HOLDERS, "lock", "two holders")                            \
    X(LOCK_WITHOUT_KEY, "lock", "no key")                            \
    X(LOCK_NOT_GRANTED, "lock", "not granted")                       \
    X(LOCK_NOT_WITHDRAWN, "lock", "not withdrawn")                   \
    X(LEASE_EARLY, "lease", "early")                                 \
    X(LEASE_LATE, "lease", "late")                                   \
    X(LEASE_SILENT, "lease", "silent")                               \
    X(LEASE_KEYS, "lease", "keys")                                   \
    X(LEASE_ENDED, "lease", "ended")                                 \
    X(AUTH_PERMITTED, "auth", "permitted")                           \
    X(AUTH_REFUSED, "auth", "refused")                               \
    X(AUTH_DIFFER, "auth", "differ")

enum answer_rule {
#define X(NAME, checker, name) NAME,
    ANSWER_RULES(X)
#undef X
};

#endif

/* The hard situations of Raft that a run has reached. They tell what a pass is worth. */
#ifndef JOURNAL_SITUATIONS_H
#define JOURNAL_SITUATIONS_H

#include <stdint.h>

/* X(NAME, the name in JSON, the ability that shows it, its text) */
#define SITUATION_TABLE(X)                                                                   \
    X(ELECTION, "election", SEES_ROLES, "a new leader was elected")                          \
    X(BARE_QUORUM, "bare-quorum", SEES_ROLES,                                                \
      "a leader was elected while only a bare quorum was reachable")                         \
    X(TWO_LEADERS, "two-leaders", SEES_ROLES,                                                \
      "a leader was elected while the old one had not stepped down")                         \
    X(SPLIT_VOTE, "rival-candidates", SEES_ELECTIONS, "two candidates competed in one term") \
    X(VOTER_DOWN, "voter-down", SEES_ELECTIONS,                                              \
      "a member went down between its vote and the result")                                  \
    X(INHERITED, "inherited-entries", SEES_ELECTIONS,                                        \
      "a new leader had entries not known to be committed")                                  \
    X(SHORT_TERM, "short-term", SEES_ELECTIONS,                                              \
      "a leader was lost before it committed an entry of its term")                          \
    X(TRANSFER, "transfer", SEES_ELECTIONS, "a leadership transfer began")                   \
    X(TRUNCATION, "truncation", SEES_ELECTIONS, "a follower truncated its log")              \
    X(TRUNCATION_DOWN, "down-after-truncation", SEES_ELECTIONS,                              \
      "a follower went down soon after a truncation")                                        \
    X(SNAPSHOT, "snapshot", SEES_ELECTIONS, "a follower received a snapshot")                \
    X(SNAPSHOT_DOWN, "interrupted-snapshot", SEES_ELECTIONS,                                 \
      "a follower went down during or just after a snapshot transfer")                       \
    X(SNAPSHOT_CHANGE, "change-in-snapshot", SEES_ELECTIONS,                                 \
      "a follower learned of a membership change from a snapshot")                           \
    X(CHANGE, "change", SEES_ROLES, "the membership changed")                                \
    X(CHANGE_ELECTION, "election-during-change", SEES_ROLES,                                 \
      "a leader was elected while members had different configurations")                     \
    X(CHANGE_MISSED, "missed-change", SEES_ROLES,                                            \
      "a member returned after it had missed a membership change")                           \
    X(LEADER_REMOVED, "leader-removed", SEES_ROLES, "the leader was removed")                \
    X(PROMOTION, "promotion", SEES_ROLES, "a learner was promoted")                          \
    X(PROMOTION_MISSED, "missed-promotion", SEES_ROLES,                                      \
      "a learner was promoted while it was down or cut off")                                 \
    X(UNSTARTED_VOTER, "unstarted-voter", SEES_ROLES,                                        \
      "a leader was elected while a voter had never started")                                \
    X(RECOVERY_DOWN, "interrupted-recovery", SEES_ROLES,                                     \
      "a returning member went down before it had rejoined")                                 \
    X(ALL_DOWN, "all-down", SEES_ROLES, "all members were down at once")

enum situation {
#define SITUATION_NAME(name, id, ability, text) SITUATION_##name,
    SITUATION_TABLE(SITUATION_NAME)
#undef SITUATION_NAME
    SITUATIONS
};

struct situations {
    uint32_t times[SITUATIONS]; /* how often the timeline has reached each */
};

#endif

/* What the files that recognise known bugs of etcd share. */
#ifndef CHECKERS_ETCD_H
#define CHECKERS_ETCD_H

#include "base/duration.h"
#include "etcd_bugs/recognise.h"
#include "journal/divergence.h"
#include "journal/responder.h"

/* What a member has answered or logged this long before its end may not be on its disk. */
#define UNSYNCED_NS SEC_NS

static inline const struct call *call_at(const struct journal *journal, size_t index)
{
    return &journal->calls.calls.items[index];
}

static inline int64_t proven_ns(const struct divergence *d)
{
    return d->seen[0].time_ns > d->seen[1].time_ns ? d->seen[0].time_ns : d->seen[1].time_ns;
}

/* True if the member got the call, or a proxy got it and no response names another member. */
static inline bool may_have_served(const struct journal *journal, const struct call *call,
                                   size_t member)
{
    size_t responder = call_responder(journal, call);
    return responder == SIZE_MAX ? call_went_to_proxy(journal, call) : responder == member;
}

static inline bool is_match(const struct bug_match *match)
{
    return match->bug != NULL || match->resembles != NULL;
}

/* etcd_bugs.c */
/* Returns the match of a bug in the process that the member had at this time. */
struct bug_match etcd_match(const struct journal *journal, enum bug_name bug, size_t member,
                            int64_t time_ns, const char *evidence);
/* Returns an engine time in words, such as "2.004s". */
const char *etcd_seconds(struct journal *journal, int64_t time_ns);

/* etcd_divergences.c */
/* Returns that this bug of the member has made members differ from this time on. */
struct responses_split *etcd_split_of(struct journal *journal, enum bug_name bug, size_t member,
                                      int64_t from_ns, const char *evidence);
/* If the transaction writes, returns the revision at which it also reads; otherwise 0. */
int64_t etcd_read_of_transaction(struct journal *journal, const struct call *call);

/* etcd_restarts.c */
/* Returns the earliest of `split`, which may be NULL, and those that a start has caused. */
struct responses_split *etcd_split_by_restart(const struct facts *facts, const struct divergence *d,
                                              struct responses_split *split);

/* etcd_alarms.c */
/* Returns the bug by which healthy members had the alarm CORRUPT between these times. */
struct bug_match etcd_match_alarm(struct journal *journal, int64_t from_ns, int64_t to_ns);
/* True if the periodic check has found the members that a known bug has made differ. */
bool etcd_split_raised_alarm(const struct journal *journal);
/* Sets the match of a failure. */
void etcd_name_corrupt_alarm(struct journal *journal, struct failure *f);

/* etcd_calls.c: sets the match of a failure that has none. */
void etcd_name_call(struct journal *journal, struct failure *f);

/* etcd_audit.c */
/* Sets the match of a failure that the audit itself has reported. */
void etcd_name_audit_failure(struct journal *journal, struct failure *f);

/* etcd_proxies.c: sets the match of a failure of `tool/hang`. */
void etcd_name_tool_hang(struct journal *journal, struct failure *f);

/* etcd_signatures.c: sets the match of a failure that has none. */
void etcd_name_by_signs(struct journal *journal, struct failure *f);

/* etcd_stalls.c: sets the match of a failure. */
void etcd_name_stall(struct journal *journal, struct failure *f);

#endif

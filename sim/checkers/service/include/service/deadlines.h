/* What the checkers of deadlines share with those of a system. */
#ifndef SERVICE_DEADLINES_H
#define SERVICE_DEADLINES_H

#include "facts/flags.h"
#include "facts/queries.h"
#include "journal/rule_results.h"

/* True if the rule's deadline applies to a case between these times. */
static inline bool deadline_applies(const struct facts *facts, enum rule_name rule, int64_t from_ns,
                                    int64_t to_ns)
{
    return rule_applies(facts->journal, rule) &&
           rule_needs(facts->journal, rule, NEED_ORDINARY, facts_ordinary(facts, from_ns, to_ns));
}

/* Likewise, if the case needs only these members, so that a slow CPU of another does not matter. */
static inline bool deadline_applies_to(const struct facts *facts, enum rule_name rule,
                                       uint64_t members, int64_t from_ns, int64_t to_ns)
{
    return rule_applies(facts->journal, rule) &&
           rule_needs(facts->journal, rule, NEED_ORDINARY,
                      facts_ordinary_on(facts, members, from_ns, to_ns));
}

static inline bool has_small_batches(const struct journal *journal)
{
    return flag_is_lowered(journal, "compaction-batch-limit");
}

/* upkeep.c */
/* Returns the time in which periodic compaction has to reach a revision; 0: it is not checked. */
int64_t retention_limit_ns(const struct facts *facts);

#endif

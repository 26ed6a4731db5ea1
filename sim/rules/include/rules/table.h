/* The names of all rules and excuses: RULE_… and EXCUSE_…. Their rows are in rules/table/, one file
 * for each subject. Only judges include this header, so a new row rebuilds little. */
#ifndef RULES_TABLE_H
#define RULES_TABLE_H

#include "rules/rule.h"

enum rule_name {
#define RULE(NAME, ...) RULE_##NAME,
#define EXCUSE(...)
#include "rules/table/all.def"
    RULE_COUNT
};

enum excuse_name {
    EXCUSE_NONE,
#define RULE(...)
#define EXCUSE(NAME, ...) EXCUSE_##NAME,
#include "rules/table/all.def"
    EXCUSE_COUNT
};

bool rule_has_excuse(const struct rule *rule, size_t excuse);

/* Counts cases that are excused. Aborts unless the rule's row lists the excuse. */
void tally_excused(struct rule_tally *tally, enum rule_name rule, enum excuse_name excuse,
                   size_t count);

#endif

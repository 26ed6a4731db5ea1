/* The names of all rules and exemptions: RULE_… and EXEMPTION_…. Their rows are in rules/table/,
 * one file for each subject. Only checkers include this header, so a new row rebuilds little. */
#ifndef RULES_TABLE_H
#define RULES_TABLE_H

#include "rules/rule.h"

enum rule_name {
#define RULE(NAME, ...) RULE_##NAME,
#define EXEMPTION(...)
#include "rules/table/all.def"
    RULE_COUNT
};

enum exemption_name {
    EXEMPTION_NONE,
#define RULE(...)
#define EXEMPTION(NAME, ...) EXEMPTION_##NAME,
#include "rules/table/all.def"
    EXEMPTION_COUNT
};

bool rule_has_exemption(const struct rule *rule, size_t exemption);

/* Counts cases that are exempted. Aborts unless the rule's row lists the exemption. */
void tally_exempted(struct rule_tally *tally, enum rule_name rule, enum exemption_name exemption,
                    size_t count);

#endif

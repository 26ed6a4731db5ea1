/* The table of rules in words: for `quorate explain`, and as the page docs/reference/rules.md. */
#ifndef RULES_EXPLAIN_H
#define RULES_EXPLAIN_H

#include "rules/rule.h"

/* Some rows, by their numbers. */
struct rule_choice {
    bool rules[RULES_MAX];
    bool exemptions[EXEMPTIONS_MAX];
    bool caveats[CAVEAT_COUNT];
    bool needs[NEED_COUNT];
};

/* Chooses the rules that can give this fingerprint, and returns their number. */
size_t rules_choose_by_fingerprint(const char *fingerprint, struct rule_choice *choice);
/* Chooses all that has this name: a rule's ID, a fingerprint, an exemption, a caveat or a
 * precondition. Failing that, the rules whose ID or fingerprint contains it, without a `*` at its
 * end. Returns false if there is nothing. */
bool rules_choose(const char *name, struct rule_choice *choice);
void rules_choose_all(struct rule_choice *choice);

/* These append text for a terminal, at most 100 columns wide: a line for each rule of the table,
 * and all that is known about the chosen rows. */
void rules_write_list(struct buf *out);
void rules_write_text(const struct rule_choice *choice, struct buf *out);
void rules_write_json(const struct rule_choice *choice, struct buf *out);
void rules_write_markdown(struct buf *out);

/* Appends the command that explains a rule, for a shell. */
void rule_write_command(const struct rule *rule, struct buf *out);

#endif

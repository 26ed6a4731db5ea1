/* The table of etcd's known bugs and hazards; rules/bug.h explains a row. */
#ifndef ETCD_BUGS_TABLE_H
#define ETCD_BUGS_TABLE_H

#include "rules/bug.h"

/* The rows are numbered from 0, in the order of the table. */
size_t bug_count(void);
const struct bug *bug_at(size_t number);
/* Returns NULL if no row has this name. */
const struct bug *bug_named(const char *name);
/* True if the scenario, whose name may end with a case, is the bug's reproducer. */
bool bug_is_reproduced_by(const struct bug *bug, const char *scenario);

/* Returns the triggers (rules/triggers.h) of the bugs that this version has, as a set. */
uint64_t etcd_known_triggers(const char *version);

/* The table as the response checker needs it (responses/known.h). */
extern const struct known_bugs etcd_known_bugs;

#endif

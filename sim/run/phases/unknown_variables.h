/* The ETCD_ variables that scripts and charts give to members, and that etcd only logs. */
#ifndef PHASES_UNKNOWN_VARIABLES_H
#define PHASES_UNKNOWN_VARIABLES_H

struct timeline;

/* Adds a flaw for misspelt settings, a gap for those of another version, and a note for the rest.
 */
void report_unknown_variables(const struct timeline *t);

#endif

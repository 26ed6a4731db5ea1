/* The names that members can have in a scenario: host names, with `_`. */
#ifndef SCENARIO_NAME_H
#define SCENARIO_NAME_H

#define SCENARIO_MEMBER_NAME_MAX 253 /* as in DNS */

/* Returns why a member cannot have this name, as words that follow the name; NULL if it can. */
const char *scenario_member_name_problem(const char *name);

#endif

/* The systems that can be tested, and the tables of phases and checkers. Of the modules of a run,
 * only the runner includes this file. */
#ifndef SYSTEMS_SYSTEMS_H
#define SYSTEMS_SYSTEMS_H

#include "scenario/target.h"
#include "systems/checker.h"
#include "systems/phase.h"

extern const struct system etcd_system;
extern const struct system quorated_system;
extern const struct system store_system;

/* The target may be NULL. */
const struct system *system_of(const struct target *target);

extern const struct phase phase_table[];
extern const struct checker checker_table[];

#endif

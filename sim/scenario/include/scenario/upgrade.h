/* The step that upgrades a chart. */
#ifndef SCENARIO_UPGRADE_H
#define SCENARIO_UPGRADE_H

#include "scenario/scenario.h"

bool scenario_has_upgrade(const struct scenario *s);

#endif

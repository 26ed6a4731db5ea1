/* Private to sim/checkers. */
#ifndef CHECKERS_IMPL_H
#define CHECKERS_IMPL_H

#include "checkers/checkers.h"
#include "journal/rule_results.h"

/* checkers.c */
void checkers_run_stage(const struct checkers *checkers, enum checker_stage stage);

#endif

/* The phases of a run on quorated. */
#ifndef QUORATED_RUN_H
#define QUORATED_RUN_H

#include "systems/phase.h"
#include "timeline/timeline.h"

void quorated_audit(const struct phase_host *host);
void quorated_final_stop(const struct phase_host *host);

#endif

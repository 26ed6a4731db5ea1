/* The phase and the hooks of a run on a store with a driver. Its journal.system_state is a struct
 * driver_record. */
#ifndef STORE_RUN_H
#define STORE_RUN_H

#include "systems/phase.h"
#include "timeline/timeline.h"

/* members.c */
/* Sets the oracle's bound, and leads clients to the gateways. */
void store_prepare(struct journal *journal, struct platform *platform);
uint64_t store_member_id(const struct member_spec *spec);
/* Sets the variables of `driver serve`, and returns their number. */
size_t store_member_variables(const struct member *m, struct env_var *vars);

/* final_reads.c */
void store_read_keys(const struct phase_host *host);

/* blame.c */
void store_blame_driver(struct journal *journal, const struct platform *platform);

#endif

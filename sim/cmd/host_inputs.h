/* What the simulator keeps from applications: the option --host-file, and the caller's variables.
 */
#ifndef CMD_HOST_INPUTS_H
#define CMD_HOST_INPUTS_H

#include "scenario/scenario.h"

/* Checks one value of --host-file, and adds it to a struct app_commands. */
int host_inputs_take_file(void *into, const char *value);
/* Returns the value of app_commands.etcd_variables. */
const char *host_inputs_etcd_variables(struct mem *mem);

#endif

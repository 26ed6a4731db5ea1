/* What the simulator keeps from applications: the option --host-file, and the caller's variables.
 */
#ifndef INPUTS_HOST_INPUTS_H
#define INPUTS_HOST_INPUTS_H

#include "messages/messages.h"
#include "scenario/scenario.h"

/* Checks a value of --host-file. Returns 0, or ERR_USAGE after a message. */
int host_inputs_check_file(const char *value, struct messages *messages);
/* Returns the value of app_commands.etcd_variables. */
const char *host_inputs_etcd_variables(struct mem *mem);

#endif

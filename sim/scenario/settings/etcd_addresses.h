/* The addresses and directories of a configuration file with which etcd cannot start. A trial with
 * the binary replaces them, so it cannot show these errors. Nothing is reported that depends on DNS
 * or on the user's machine. */
#ifndef SCENARIO_ETCD_ADDRESSES_H
#define SCENARIO_ETCD_ADDRESSES_H

#include "scenario/etcd_resolver.h"

/* Sets `late_error` or `bootstrap_error` if the file's `flags` have such an error. */
void etcd_addresses_check(struct etcd_file *file, struct mem *mem);

#endif

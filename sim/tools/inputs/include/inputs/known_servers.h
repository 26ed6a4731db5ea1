/* Lets the tests of a suite share what was found out about a server. Finding one starts it twice,
 * and reads its binary and its tools. */
#ifndef INPUTS_KNOWN_SERVERS_H
#define INPUTS_KNOWN_SERVERS_H

#include "scenario/target.h"

/* Between these two calls, each server is examined only once, even if it is rebuilt. `mem`
 * must last as long as the targets that are found meanwhile. */
void known_servers_begin(struct mem *mem);
void known_servers_end(void);
/* As run_find_target. */
int known_servers_find(const char *name, struct target *target, struct buf *why) MUST_CHECK;

#endif

/* Reads the state of an etcd member from its database file. */
#ifndef ETCD_DATABASE_H
#define ETCD_DATABASE_H

#include "journal/member_state.h"

/* Fills and finishes the state. Returns false, and appends the reason, if the file is malformed. */
bool database_read_state(struct slice file, struct member_state *state, struct buf *why);

#endif

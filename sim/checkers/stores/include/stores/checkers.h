/* The checkers for a store with a driver. They know nothing of etcd's revisions or timeouts. */
#ifndef STORES_CHECKERS_H
#define STORES_CHECKERS_H

#include "facts/facts.h"

void check_store_history(const struct facts *facts);
void check_store_leaders(const struct facts *facts);
void check_store_quorum(const struct facts *facts);
void check_store_recovery(const struct facts *facts);

#endif

/* Intended differences between versions of etcd. */
#ifndef ETCD_VERSIONS_H
#define ETCD_VERSIONS_H

#include "journal/journal.h"

/* See adds_with_quorum in systems/system.h. */
bool etcd_adds_with_quorum(const struct journal *journal, size_t member, int64_t time_ns);

#endif

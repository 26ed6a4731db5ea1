/* Differences between versions of etcd. */
#ifndef ETCD_VERSIONS_H
#define ETCD_VERSIONS_H

#include "journal/journal.h"

/* See flag_default, lacks_flag and adds_with_quorum in systems/system.h. */
const char *etcd_flag_default(const char *name, int minor);
bool etcd_lacks_flag(const char *name, int minor);
bool etcd_adds_with_quorum(const struct journal *journal, size_t member, int64_t time_ns);

/* Returns the longest --raft-read-timeout that a member of the run may have. */
int64_t etcd_read_timeout_ns(const struct journal *journal);
/* See system.stream_timeout_ns. */
int64_t etcd_stream_timeout_ns(const struct journal *journal, size_t member, int64_t time_ns);

#endif

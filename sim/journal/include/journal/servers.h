/* The versions of the server in a run. */
#ifndef JOURNAL_SERVERS_H
#define JOURNAL_SERVERS_H

#include "journal/journal.h"

/* Returns the n-th version, such as "etcd 3.5.30", or NULL after the last: that of --on, those of
 * --program, and then the others that scripts have started so far. The built-in server has none. */
const char *journal_server_version(const struct journal *journal, size_t n);
/* Returns the version that the member ran when the runbook's result was surveyed, or else at the
 * end of the run; NULL: it did not run then. */
const char *journal_final_version(const struct journal *journal, size_t member);

#endif

/* Turns the starts, exits and log lines of etcd's members into incidents (journal/incident.h). */
#ifndef ETCD_LOG_H
#define ETCD_LOG_H

#include "journal/journal.h"

void incidents_note_start(struct journal *journal, size_t member, const char *version);
/* `text` is one or more lines of the member's log. */
void incidents_note_log(struct journal *journal, size_t member, struct slice text);
void incidents_note_end(struct journal *journal, size_t member);

/* Returns these lines of a log as the structured log has them, as far as checks read them. The
 * result is `text` itself, or is in `out`, which must be empty. */
struct slice structured_log(struct slice text, struct buf *out);

#endif

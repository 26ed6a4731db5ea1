/* What the files of the failure page share. They only show a diagnosis. */
#ifndef OUTPUT_FAILURE_H
#define OUTPUT_FAILURE_H

#include "diagnosis/diagnosis.h"
#include "impl.h"

/* failure_calls.c */
size_t page_count_lines(struct slice text);
/* Appends a time and a text in at most so many lines, of which the further ones are indented. */
void page_exchange(const struct journal *journal, int64_t time_ns, struct exchange_text text,
                   size_t lines, struct buf *out);
/* Appends where members have diverged, and by which call; nothing if they have not. */
void page_divergence(const struct diagnosis *d, struct buf *out);
/* The same without the calls and the proof. */
void page_divergence_briefly(const struct diagnosis *d, struct buf *out);
/* Appends the fewest calls that prove a response wrong. */
void page_contradiction(const struct diagnosis *d, struct buf *out);
/* Appends the requests of steps and clients that were waiting, and the last ones before them. */
void page_requests(const struct diagnosis *d, struct buf *out);

/* failure_events.c */
void page_reasons(const struct diagnosis *d, struct buf *out);
void page_events(const struct diagnosis *d, struct buf *out);
/* Appends what the members were waiting for, and as many of the most telling events as then fit
 * into `room` lines together with what `summary` has. */
void page_top_ranks(const struct diagnosis *d, bool with_events, size_t room, struct buf *summary);
/* These two need a recorded run. */
void page_causes(const struct diagnosis *d, struct buf *out);
void page_states(const struct diagnosis *d, struct buf *out);

/* failure_inspection.c */
/* Lists the last files that faults have damaged. */
void page_damages(const struct diagnosis *d, struct buf *out);
/* Appends those files, the origin, and the commands that stop a replay there. */
void page_inspection(const struct diagnosis *d, struct buf *out);

#endif

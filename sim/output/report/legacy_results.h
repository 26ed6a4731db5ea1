/* Results files of earlier releases have some facts only within sentences. These functions find
 * them there. The sentences are those that the releases wrote, so they do not follow today's
 * messages. */
#ifndef REPORT_LEGACY_RESULTS_H
#define REPORT_LEGACY_RESULTS_H

#include "impl.h"

/* Removes the words about the other calls from the end of an objection, and returns them. */
struct slice earlier_cut_proviso(struct slice *objection);
/* Returns the line of a reason about the model's state; empty if it has none. */
struct slice earlier_model_line(const char *reason);
/* Returns the label of a fault of a link that has no title, such as "loss 10%: n1 -> n2". */
const char *earlier_link_label(const struct report *r, size_t fault);

#endif

/* Says what the upgrade of a chart has done to the pods, and what it has left untested. Both
 * functions write nothing for a run without an upgrade. */
#ifndef OUTPUT_UPGRADE_H
#define OUTPUT_UPGRADE_H

#include "base/slice.h"

struct journal;
struct json;

/* Appends lines of the form "LABEL\tTEXT". */
void upgrade_write_lines(const struct journal *journal, struct buf *out);
/* Writes the key "upgrade" and its value. */
void upgrade_json(const struct journal *journal, struct json *j);

#endif

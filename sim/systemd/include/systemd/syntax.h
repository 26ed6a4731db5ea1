/* The syntax of units and environment files (systemd.syntax(7), systemd.exec(5)). */
#ifndef SYSTEMD_SYNTAX_H
#define SYSTEMD_SYNTAX_H

#include "base/slice.h"

/* Returns the next line that is no comment. A backslash continues it, unless a blank follows. */
struct slice systemd_next_line(struct slice *rest, struct buf *line);
/* Reads a value up to the end of its line, or of its quotes, and removes it from *rest. Quotes
 * count only at its beginning, or right after other quotes. */
void systemd_cut_value(struct slice *rest, struct buf *out);

#endif

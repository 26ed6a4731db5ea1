/* What each platform can do and see: for a terminal, as a page of the manual, and as JSON. */
#ifndef EXPLAIN_PLATFORM_TABLE_H
#define EXPLAIN_PLATFORM_TABLE_H

#include "base/slice.h"
#include "scenario/abilities.h"

void platform_table_text(struct buf *out);
void platform_table_markdown(struct buf *out);
void platform_table_json(struct buf *out);

#endif

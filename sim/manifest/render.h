/* Runs the command of --render on the real machine. */
#ifndef MANIFEST_RENDER_H
#define MANIFEST_RENDER_H

#include "reading.h"

/* Adds the objects that the command prints, or sets r->error. Returns false if it exceeded a limit.
 */
bool render_objects(struct reading *r, size_t replicas, const char *upgrade);
/* Returns the second of the wall clock. A timestamp in a chart differs only after its end. */
int64_t render_second(void);
void render_await_end_of(int64_t second);

#endif

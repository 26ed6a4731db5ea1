/* Runs the command of --render on the real machine. */
#ifndef MANIFEST_RENDER_H
#define MANIFEST_RENDER_H

#include "reading.h"

/* Adds the objects that the command prints, or sets r->error. Returns false if it exceeded a limit.
 */
bool render_objects(struct reading *r, size_t replicas, bool is_upgrade);
/* True if the command, or a script that it names, contains the text. */
bool render_mentions(const char *command, const char *text, struct mem *mem);

#endif

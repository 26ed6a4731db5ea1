/* Reads the config.json of an OCI runtime bundle, as `umoci unpack` and `runc spec` write it. */
#ifndef INPUTS_OCI_BUNDLE_H
#define INPUTS_OCI_BUNDLE_H

#include "messages/messages.h"
#include "scenario/scenario.h"

#define OCI_CONFIG "config.json"

/* False for a root directory, also if it has a config.json of its own program. */
bool oci_bundle_is_at(const char *dir, struct mem *mem, struct messages *messages);
/* Fills in root, directory, args and env from the bundle at image->path. Appends a line to
 * `warnings` for each setting that would change what the program does, but is not applied. Returns
 * 0, or an error after a message. */
int oci_bundle_read(struct app_image *image, struct mem *mem, struct buf *warnings,
                    struct messages *messages) MUST_CHECK;

#endif

#ifndef INPUTS_APP_CHECKSUM_H
#define INPUTS_APP_CHECKSUM_H

#include "scenario/target.h"

/* Sets apps->checksum and apps->files. `target` may be NULL. */
void app_checksum(struct app_commands *apps, const struct target *target, struct mem *mem);
/* Returns a checksum of the image's command, variables and working directory, and of the names,
 * contents and links in its root. It does not depend on where, when or by whom that was unpacked.
 */
uint64_t app_image_checksum(const struct app_image *image);

#endif

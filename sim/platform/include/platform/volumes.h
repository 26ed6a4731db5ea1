/* The volumes on the disk of a simulated machine. They take no time, and meet no fault. */
#ifndef PLATFORM_VOLUMES_H
#define PLATFORM_VOLUMES_H

#include "fault/container_setup.h"
#include "platform/platform.h"

/* Creates the volume if it is missing, and gives it its files and its group. */
void machine_provide_volume(struct machine *machine, const struct volume *volume);
void machine_drop_volume(struct machine *machine, const char *name);
/* Returns the name of the mounted volume that holds a path without links; NULL: none does. */
const char *machine_volume_at(const struct machine *machine, const char *path);

#endif

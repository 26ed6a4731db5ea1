/* Private to sim/platform/target. */
#ifndef TARGET_IMPL_H
#define TARGET_IMPL_H

#include "target/target.h"

/* checksums.c */
/* Returns target.checksums for these files, one a line. The first is the program. */
const char *checksums_of(struct slice paths, struct mem *mem);

#endif

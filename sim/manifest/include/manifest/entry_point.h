/* The occasion on which it matters that --leave-out has dropped the entry point of an image. */
#ifndef MANIFEST_ENTRY_POINT_H
#define MANIFEST_ENTRY_POINT_H

#include "manifest/manifest.h"

/* A run fails in which an etcd has exited by itself, and no pod has ever served. */
#define MANIFEST_ON_EARLY_EXIT ((enum manifest_occasion)(MANIFEST_ON_FAILURE << 1))

#endif

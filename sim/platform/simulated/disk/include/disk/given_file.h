/* The small files that a run gives to the programs of a machine, such as certificates. They are not
 * on its disk, so they outlast a power failure and every fault of the disk. */
#ifndef DISK_GIVEN_FILE_H
#define DISK_GIVEN_FILE_H

#include "base/slice.h"

#define GIVEN_DIRECTORY "/etc/tls"
#define GIVEN_FILES_MAX 8

struct given_file {
    const char *name; /* in GIVEN_DIRECTORY; NULL: this entry and all later ones are free */
    struct slice bytes;
    uint32_t updates;    /* how often it has been replaced */
    int64_t modified_ns; /* the machine's wall clock at the last update */
};

#endif

/* The volumes of a chart's pod, and what its present container sees of them. */
#ifndef FAULT_CONTAINER_SETUP_H
#define FAULT_CONTAINER_SETUP_H

#include "base/array.h"
#include "base/slice.h"

/* Where the disk has the volumes. The kernel's /sys hides it from programs. */
#define VOLUMES_DIRECTORY "/sys/volumes"
#define VOLUME_NO_GROUP   UINT32_MAX

struct volume_file {
    const char *path;   /* within the volume */
    struct slice bytes; /* or the target of a link */
    uint32_t mode;      /* as st_mode */
};

struct volume {
    const char *name;
    uint32_t permissions; /* of a new one, which belongs to root */
    bool is_in_memory;
    bool has_given_files; /* `files` replace its content */
    ARRAY(struct volume_file) files;
    uint32_t group;    /* gets access to all of its files, as by fsGroup */
    bool keeps_groups; /* only a new volume gets that group */
};

struct volume_mount {
    const char *volume;
    const char *sub_path; /* "": the whole volume */
    const char *path;
    bool is_read_only;
};

struct container_setup {
    ARRAY(struct volume_mount) mounts; /* each after those above it */
    bool has_read_only_root;
    bool has_true_owners;          /* the image was unpacked with its owners and modes */
    uint32_t further_group;        /* of all processes; 0: none */
    uint32_t dropped_capabilities; /* a bit for each, by its number in Linux */
    /* The platform sets these. */
    uint32_t first_task; /* the number of the one that has process 1; 0: none has started */
    bool is_mounted;
};

#endif

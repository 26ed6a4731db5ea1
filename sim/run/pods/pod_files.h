/* What container.c and volumes.c share. */
#ifndef PODS_POD_FILES_H
#define PODS_POD_FILES_H

#include "platform/volumes.h"
#include "pods/container.h"

struct pod_files {
    struct pod *pod;
    struct container_setup setup; /* of its present container */
    unsigned generation;          /* of the pod whose volumes have got their group */
    struct engine_event update;   /* of the files of ConfigMaps and Secrets */
    /* Where its last etcd had its data. */
    int64_t located_ns; /* just after the start of that process */
    const char *loss;   /* see pod_data_loss */
    bool has_data;
    const struct manifest_volume *data_volume; /* NULL: outside of the volumes */
};

/* container.c */
uint32_t container_user(const struct pod *pod, const struct manifest_container *container);

/* volumes.c */
/* Removes the files of the last container, and sets the mounts of the next one. */
void volumes_prepare(struct pod *pod, const struct manifest_container *container);

#endif

#include "pods/container.h"

const struct app_image *container_image(const struct pod *pod,
                                        const struct manifest_container *container)
{
    const char *name = container->image_name;
    return name != NULL ? app_commands_image(&pod->t->journal->options.apps, slice_str(name))
                        : NULL;
}

void container_prepare(struct pod *pod, const struct manifest_container *container)
{
    (void)container;
    const struct pods *pods = pod->t->pods;
    if (pods->volumes.count > 0) {
        machine_disk_keep_only(pod->m->host, pods->volumes.items, pods->volumes.count);
    } else if (pod->has_run) {
        journal_add_caveat(pod->t->journal, CAVEAT_UNTESTED,
                           "a pod kept its whole disk at a restart; with --volume DIR it loses all "
                           "other files, as in Kubernetes",
                           1);
    }
    pod->has_run = true;
}

void container_enter(struct pod *pod, const struct manifest_container *container,
                     struct task_start *start)
{
    const struct app_image *image = container_image(pod, container);
    start->root = image != NULL ? image->root : NULL;
    start->directory = image != NULL ? image->directory : NULL;
}

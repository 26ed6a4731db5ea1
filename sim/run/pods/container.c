#include "pods/container.h"

#include <sys/stat.h>

#include "base/text.h"
#include "cluster/scripts.h"
#include "fault/installed_files.h"
#include "pod_files.h"

const struct app_image *container_image(const struct pod *pod,
                                        const struct manifest_container *container)
{
    const char *name = container->image_name;
    return name != NULL ? app_commands_image(&pod->t->journal->options.apps, slice_str(name))
                        : NULL;
}

uint32_t container_user(const struct pod *pod, const struct manifest_container *container)
{
    const struct app_image *image = container_image(pod, container);
    if (container->user != MANIFEST_NO_ID) {
        return container->user;
    }
    return image != NULL ? image->user : 0;
}

/* A user whom the image does not know is in the group of root. */
static uint32_t container_group(const struct pod *pod, const struct manifest_container *container)
{
    const struct app_image *image = container_image(pod, container);
    if (container->group != MANIFEST_NO_ID) {
        return container->group;
    }
    return image != NULL && image->user == container_user(pod, container) ? image->group : 0;
}

/* Only root can unpack an image with its owners. */
static bool has_true_owners(const struct app_image *image)
{
    struct stat status;
    return image == NULL || (stat(image->root, &status) == 0 && status.st_uid == 0);
}

static void prepare_of_chart(struct pod *pod, const struct manifest_container *container)
{
    struct journal *journal = pod->t->journal;
    struct installed_files *files = member_installed_files(pod->m);
    const struct app_image *image = container_image(pod, container);
    const uint32_t group = pod->manifest->fs_group;
    files->setup = &pod->files->setup;
    *files->setup =
        (struct container_setup){.has_read_only_root = container->has_read_only_root,
                                 .dropped_capabilities = container->dropped_capabilities,
                                 .has_true_owners = has_true_owners(image),
                                 .further_group = group != MANIFEST_NO_ID ? group : 0};
    files->first_user = container_user(pod, container);
    files->first_group = container_group(pod, container);
    volumes_prepare(pod, container);
    if (image != NULL && !files->setup->has_true_owners && files->first_user != 0 &&
        !container->has_read_only_root) {
        journal_add_caveat(journal, CAVEAT_STAND_IN,
                           text_printf(journal->mem,
                                       "the container %s could write every file of its image; "
                                       "unpack %s as root to keep the owners",
                                       container->name, image->path),
                           1);
    }
}

void container_prepare(struct pod *pod, const struct manifest_container *container)
{
    const struct pod_commands *commands = &pod->t->journal->options.apps.member;
    const bool is_first = pod->files == NULL;
    if (is_first) {
        pod->files = mem_zalloc(pod->t->mem, 1, sizeof(*pod->files));
        pod->files->pod = pod;
    }
    if (pods_have_chart(commands)) {
        prepare_of_chart(pod, container);
    } else if (commands->volumes.count > 0) {
        machine_disk_keep_only(pod->m->host, commands->volumes.items, commands->volumes.count);
    } else if (!is_first) {
        journal_add_caveat(pod->t->journal, CAVEAT_STAND_IN,
                           "a pod kept its whole disk at a restart; with --volume DIR it loses all "
                           "other files, as in Kubernetes",
                           1);
    }
}

void container_enter(struct pod *pod, const struct manifest_container *container,
                     struct task_start *start)
{
    const struct app_image *image = container_image(pod, container);
    start->root = image != NULL ? image->root : NULL;
    start->directory = container->directory;
    if (start->directory == NULL && image != NULL) {
        start->directory = image->directory;
    } else if (start->directory == NULL && pods_have_chart(&pod->t->journal->options.apps.member)) {
        start->directory = "/";
    }
}

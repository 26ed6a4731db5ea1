/* The files that a run gives to the unmodified programs of a host. */
#include <string.h>

#include "base/assert.h"
#include "impl.h"

/* Returns the entry of the file, or else the first free one. */
static struct given_file *entry_of(struct host *host, const char *name)
{
    size_t i = 0;
    while (i < GIVEN_FILES_MAX && host->given[i].name != NULL &&
           strcmp(host->given[i].name, name) != 0) {
        i++;
    }
    ASSERT(i < GIVEN_FILES_MAX);
    return &host->given[i];
}

void host_give_file(struct host *host, const char *name, struct slice bytes, bool is_update)
{
    struct given_file *file = entry_of(host, name);
    file->name = name;
    file->bytes = bytes;
    if (!is_update) {
        return;
    }
    file->updates++;
    file->modified_ns = host_wall_ns(host);
    for (size_t i = 0; i < host->world->node_count; i++) {
        struct process *process = host->world->nodes[i]->process;
        if (process != NULL && process->host == host) {
            process_fire(process, process->file_timer);
        }
    }
}

const struct given_file *host_given_files(const struct host *host)
{
    return host->given;
}

void node_at_file_update(struct node *node, struct env_timer *timer)
{
    node->process->file_timer = timer;
}

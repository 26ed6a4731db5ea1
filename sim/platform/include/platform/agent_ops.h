/* What a platform with agents implements. agent.h describes the functions. */
#ifndef PLATFORM_AGENT_OPS_H
#define PLATFORM_AGENT_OPS_H

#include "agent/protocol.h"
#include "fault/container_setup.h"
#include "platform/agent.h"

struct agent_ops {
    void (*install)(struct machine *machine, const struct installed_files *files,
                    void (*began)(struct agent *agent, void *data), void *data);
    /* Sends an order, and sets its `len`. */
    void (*order)(struct agent *agent, struct frame frame, struct slice payload);
    int (*read_file)(struct agent *agent, const char *path, struct buf *out);
    int (*find_file)(struct agent *agent, const char *path, bool keeps_link, struct buf *resolved);
    bool (*resolve)(struct agent *agent, const char *host, uint32_t *address);
    /* See scripted_member.h. */
    int (*read_as_member)(struct task *member, const char *path, struct buf *out);
    void (*divert_clients)(struct machine *machine, uint16_t from, uint16_t to);
    bool (*shows_installed)(const struct machine *machine, const char *path);
    /* See volumes.h. */
    void (*provide_volume)(struct machine *machine, const struct volume *volume);
    void (*drop_volume)(struct machine *machine, const char *name);
    const char *(*volume_at)(const struct machine *machine, const char *path);
};

#endif

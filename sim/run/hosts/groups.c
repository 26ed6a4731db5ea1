/* The groups of a process. Units, sudo and su choose them, and add the user's memberships in
 * /etc/group, whereas a login by ssh has only the user's own group. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

struct group {
    struct slice name;
    uint32_t id;
    struct slice members; /* between commas */
};

/* Takes the next valid line of /etc/group from *rest. */
static bool next_group(struct slice *rest, struct group *group)
{
    while (rest->len > 0) {
        struct slice line = text_line(rest);
        const struct slice name = slice_cut(&line, ':');
        uint64_t id = 0;
        (void)slice_cut(&line, ':');
        if (slice_to_u64(slice_cut(&line, ':'), &id) == 0) {
            *group = (struct group){name, (uint32_t)id, line};
            return true;
        }
    }
    return false;
}

uint32_t groups_find(struct host *host, struct agent *agent, const char *name)
{
    struct buf text = {.mem = host->mem};
    struct group group = {0};
    bool is_found = false;
    uint64_t id = 0;
    if (slice_to_u64(slice_str(name), &id) == 0 && id < UINT32_MAX) {
        return (uint32_t)id;
    }
    (void)agent_read_file(agent, "/etc/group", &text);
    buf_add_str(&text, "\nroot:x:0:\n");
    for (struct slice rest = buf_slice(&text); !is_found && next_group(&rest, &group);) {
        is_found = slice_eq_str(group.name, name);
    }
    buf_fini(&text);
    if (!is_found) {
        host_refuse(host, text_printf(host->journal->mem,
                                      "a process cannot start in the group %s: the machine has no "
                                      "such group\nif your machines have it, let the script run "
                                      "`groupadd -f %s` first",
                                      name, name));
    }
    return group.id;
}

void groups_add(struct host *host, struct sandbox *sandbox, uint32_t group)
{
    if (sandbox_has_group(sandbox, group)) {
        return;
    }
    if (sandbox->group_count == COUNT(sandbox->groups)) {
        host_refuse(host, "Quorate does not support a process in over 32 groups");
        return;
    }
    sandbox->groups[sandbox->group_count++] = group;
}

void groups_add_memberships(struct host *host, struct agent *agent, const char *user,
                            struct sandbox *sandbox)
{
    struct buf text = {.mem = host->mem};
    struct group group;
    (void)agent_read_file(agent, "/etc/group", &text);
    for (struct slice rest = buf_slice(&text); next_group(&rest, &group);) {
        while (group.members.len > 0) {
            if (slice_eq_str(slice_cut(&group.members, ','), user)) {
                groups_add(host, sandbox, group.id);
            }
        }
    }
    buf_fini(&text);
}

static void on_server_executed(void *data, uint32_t sandbox)
{
    struct host *host = data;
    host->files.next_member_sandbox = sandbox;
}

uint32_t sandbox_number(struct host *host, const struct sandbox *sandbox)
{
    struct installed_files *files = &host->files;
    if (sandbox->unit == NULL && sandbox->group_count == 1 && sandbox->groups[0] == sandbox->user) {
        return 0;
    }
    ARRAY_EACH (known, files->sandboxes) {
        if (known->unit == sandbox->unit && known->private_root == sandbox->private_root &&
            known->user == sandbox->user && known->group_count == sandbox->group_count &&
            memcmp(known->groups, sandbox->groups, sizeof(known->groups)) == 0) {
            return (uint32_t)(known - files->sandboxes.items) + 1;
        }
    }
    if (files->sandboxes.count == UINT8_MAX) {
        host_refuse(host, "Quorate does not support over 255 sandboxes and sets of groups");
        return 0;
    }
    files->check_data = host;
    files->server_executed = on_server_executed;
    *ARRAY_PUSH(host->mem, files->sandboxes) = *sandbox;
    return (uint32_t)files->sandboxes.count;
}

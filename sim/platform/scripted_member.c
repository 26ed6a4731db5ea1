#include "platform/scripted_member.h"

#include "platform/agent_ops.h"
#include "platform/ops.h"

int task_read_file(struct task *member, const char *path, struct buf *out)
{
    return member->machine->platform->driver->agents->read_as_member(member, path, out);
}

void machine_divert_clients(struct machine *machine, uint16_t from, uint16_t to)
{
    machine->platform->driver->agents->divert_clients(machine, from, to);
}

bool machine_shows_installed(const struct machine *machine, const char *path)
{
    return machine->platform->driver->agents->shows_installed(machine, path);
}

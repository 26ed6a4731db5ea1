#include "platform/volumes.h"

#include "platform/agent_ops.h"
#include "platform/ops.h"

void machine_provide_volume(struct machine *machine, const struct volume *volume)
{
    machine->platform->driver->agents->provide_volume(machine, volume);
}

void machine_drop_volume(struct machine *machine, const char *name)
{
    machine->platform->driver->agents->drop_volume(machine, name);
}

const char *machine_volume_at(const struct machine *machine, const char *path)
{
    return machine->platform->driver->agents->volume_at(machine, path);
}

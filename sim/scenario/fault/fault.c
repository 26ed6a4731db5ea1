#include "fault/fault.h"

#include <stddef.h>

#include "base/assert.h"

const char *disk_op_name(enum disk_op op)
{
    static const char *const names[DISK_OP_COUNT] = {
        "open",   "write",    "read",     "sync", "allocate", "truncate", "close", "rename",
        "remove", "make-dir", "sync-dir", "list", "stat",     "space",    "lock",
    };
    return op < DISK_OP_COUNT ? names[op] : "?";
}

static const struct {
    const char *name;
    bool silent;
} disk_faults[DISK_FAULT_COUNT] = {
#define FAULT(name, text, silent) [DISK_FAULT_##name] = {text, silent},
    DISK_FAULTS(FAULT)
#undef FAULT
};

const char *disk_fault_name(enum disk_fault_kind kind)
{
    ASSERT(kind < DISK_FAULT_COUNT);
    return disk_faults[kind].name;
}

bool disk_fault_is_silent(enum disk_fault_kind kind)
{
    ASSERT(kind < DISK_FAULT_COUNT);
    return disk_faults[kind].silent;
}

#include "fault/fault.h"

#include <stddef.h>

#include "base/assert.h"

const char *const message_kind_names[MESSAGE_KINDS] = {
    [MSG_OTHER] = "all",
    [MSG_PRE_VOTE] = "pre-vote",
    [MSG_PRE_VOTE_RESPONSE] = "pre-vote-response",
    [MSG_VOTE] = "vote",
    [MSG_VOTE_RESPONSE] = "vote-response",
    [MSG_APPEND] = "append",
    [MSG_APPEND_RESPONSE] = "append-response",
    [MSG_HEARTBEAT] = "heartbeat",
    [MSG_HEARTBEAT_RESPONSE] = "heartbeat-response",
    [MSG_SNAPSHOT] = "snapshot",
    [MSG_PROPOSAL] = "proposal",
    [MSG_READ_INDEX] = "read-index",
    [MSG_READ_INDEX_RESPONSE] = "read-index-response",
    [MSG_TIMEOUT_NOW] = "timeout-now",
};

const char *disk_op_name(enum disk_op op)
{
    static const char *const names[DISK_OP_COUNT] = {
        "open",   "write",    "read",     "sync", "allocate", "truncate", "close", "rename",
        "remove", "make-dir", "sync-dir", "list", "stat",     "space",    "lock",
    };
    return op < DISK_OP_COUNT ? names[op] : "any";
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

bool net_fault_selects(const struct net_fault *fault)
{
    return fault->dialled_port != 0 || fault->larger_than != 0 || fault->existing_only;
}

bool net_fault_matches(const struct net_fault *fault, uint16_t dialled_port, bool existed,
                       uint32_t ip_bytes)
{
    return (fault->dialled_port == 0 || fault->dialled_port == dialled_port) &&
           (existed || !fault->existing_only) && ip_bytes > fault->larger_than;
}

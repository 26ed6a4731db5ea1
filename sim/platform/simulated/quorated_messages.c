/* Tells the type of the Raft message in a record of quorated, for faults that hit only some types.
 */
#include "base/macros.h"
#include "impl.h"
#include "peer/peers.h"
#include "raft/message.h"

/* A record begins with its kind, and a message with its version, type and flags (raft/codec.c). */
#define TYPE_OFFSET  2
#define FLAGS_OFFSET 3
#define FLAG_PRE     1

enum message_kind quorated_message_kind(struct slice record)
{
    static const enum message_kind kinds[] = {
        [RAFT_VOTE] = MSG_VOTE,
        [RAFT_VOTE_RESULT] = MSG_VOTE_RESPONSE,
        [RAFT_APPEND] = MSG_APPEND,
        [RAFT_APPEND_RESULT] = MSG_APPEND_RESPONSE,
        [RAFT_HEARTBEAT] = MSG_HEARTBEAT,
        [RAFT_HEARTBEAT_RESULT] = MSG_HEARTBEAT_RESPONSE,
        [RAFT_SNAPSHOT] = MSG_SNAPSHOT,
        [RAFT_SNAPSHOT_RESULT] = MSG_APPEND_RESPONSE, /* as in etcd */
        [RAFT_PROPOSE] = MSG_PROPOSAL,
        [RAFT_READ_INDEX] = MSG_READ_INDEX,
        [RAFT_READ_INDEX_RESULT] = MSG_READ_INDEX_RESPONSE,
        [RAFT_TIMEOUT_NOW] = MSG_TIMEOUT_NOW,
    };
    if (record.len <= FLAGS_OFFSET || record.ptr[0] != PEER_KIND_USER ||
        record.ptr[TYPE_OFFSET] >= COUNT(kinds)) {
        return MSG_OTHER;
    }
    enum message_kind kind = kinds[record.ptr[TYPE_OFFSET]];
    if ((record.ptr[FLAGS_OFFSET] & FLAG_PRE) != 0) {
        return kind == MSG_VOTE ? MSG_PRE_VOTE : MSG_PRE_VOTE_RESPONSE;
    }
    return kind;
}

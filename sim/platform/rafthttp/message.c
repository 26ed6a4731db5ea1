#include "rafthttp/message.h"

const char *etcd_message_name(const struct etcd_message *m)
{
    switch (m->type) {
    case ETCD_PROPOSAL: return "MsgProp";
    case ETCD_APPEND: return "MsgApp";
    case ETCD_APPEND_RESULT: return "MsgAppResp";
    case ETCD_VOTE: return "MsgVote";
    case ETCD_VOTE_RESULT: return "MsgVoteResp";
    case ETCD_SNAPSHOT: return "MsgSnap";
    case ETCD_HEARTBEAT: return "MsgHeartbeat";
    case ETCD_HEARTBEAT_RESULT: return "MsgHeartbeatResp";
    case ETCD_TIMEOUT_NOW: return "MsgTimeoutNow";
    case ETCD_READ_INDEX: return "MsgReadIndex";
    case ETCD_READ_INDEX_RESULT: return "MsgReadIndexResp";
    case ETCD_PRE_VOTE: return "MsgPreVote";
    case ETCD_PRE_VOTE_RESULT: return "MsgPreVoteResp";
    }
    return NULL;
}

bool etcd_message_is_for_client(const struct etcd_message *m)
{
    return m->type == ETCD_PROPOSAL || m->type == ETCD_READ_INDEX ||
           m->type == ETCD_READ_INDEX_RESULT;
}

bool etcd_message_is_of_leader(const struct etcd_message *m)
{
    return m->type == ETCD_APPEND || m->type == ETCD_HEARTBEAT || m->type == ETCD_SNAPSHOT ||
           m->type == ETCD_TIMEOUT_NOW;
}

member_id_t etcd_message_followed(const struct etcd_message *m)
{
    /* The leader of an older term gets an empty result of an append, so that it steps down. */
    bool answers_append = m->type == ETCD_APPEND_RESULT && m->index > 0;
    return answers_append || m->type == ETCD_HEARTBEAT_RESULT ? m->to : 0;
}

member_id_t etcd_message_vote(const struct etcd_message *m)
{
    if (m->type == ETCD_VOTE) {
        return m->from;
    }
    return m->type == ETCD_VOTE_RESULT && !m->rejected ? m->to : 0;
}

term_t etcd_message_own_term(const struct etcd_message *m)
{
    if (m->type == ETCD_PRE_VOTE) {
        return m->term > 0 ? m->term - 1 : 0;
    }
    return m->type == ETCD_PRE_VOTE_RESULT && !m->rejected ? 0 : m->term;
}

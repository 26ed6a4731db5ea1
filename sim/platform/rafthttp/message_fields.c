/* Writes the fields of a Raft message for people. */
#include "rafthttp/message_log.h"

#define U(x) ((unsigned long long)(x))

static void write_append(const struct etcd_message *m, struct buf *out)
{
    if (m->index <= m->previous) {
        buf_add_str(out, ", no entries");
    } else if (m->index == m->previous + 1) {
        buf_printf(out, ", entry %llu of term %llu", U(m->index), U(m->log_term));
    } else {
        buf_printf(out, ", entries %llu..%llu up to term %llu", U(m->previous + 1), U(m->index),
                   U(m->log_term));
    }
    buf_printf(out, " after %llu of term %llu, commit %llu", U(m->previous), U(m->previous_term),
               U(m->commit));
    if (m->change != 0) {
        buf_printf(out, ", membership change at %llu", U(m->change));
    }
}

void etcd_message_write_fields(const struct etcd_message *m, struct buf *out)
{
    /* etcd leaves out the term of what a follower forwards to the leader. */
    if (m->term == 0) {
        buf_add_str(out, "forwarded");
        return;
    }
    buf_printf(out, "term %llu", U(m->term));
    switch (m->type) {
    case ETCD_APPEND: write_append(m, out); break;
    case ETCD_APPEND_RESULT:
        buf_printf(out, m->rejected ? ", rejects after %llu" : ", matches up to %llu", U(m->index));
        break;
    case ETCD_VOTE:
    case ETCD_PRE_VOTE:
    case ETCD_SNAPSHOT:
        buf_printf(out, ", last entry %llu of term %llu", U(m->index), U(m->log_term));
        break;
    case ETCD_VOTE_RESULT:
    case ETCD_PRE_VOTE_RESULT: buf_add_str(out, m->rejected ? ", rejected" : ", granted"); break;
    case ETCD_HEARTBEAT: buf_printf(out, ", commit %llu", U(m->commit)); break;
    case ETCD_READ_INDEX_RESULT: buf_printf(out, ", read index %llu", U(m->index)); break;
    default: break;
    }
    if (m->context != 0 && m->type == ETCD_VOTE) {
        buf_add_str(out, ", for a leadership transfer");
    } else if (m->context != 0) {
        buf_printf(out, ", context %08llx", U(m->context >> 32));
    }
}

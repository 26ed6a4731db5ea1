/* Heartbeats on the follower. */
#include "raft_impl.h"

/* Reports to the leader that this member lost entries to corruption that the leader counts as
 * acknowledged. Without new writes there would be no append that reveals it. */
static void tell_lost(struct raft *r, const struct raft_message *m)
{
    if (r->recover_to == 0) {
        return;
    }
    PROBE("raft.tells_lost_entries");
    struct raft_message *reply = send_reply(r, RAFT_APPEND_RESULT, m);
    reply->reject = true;
    reply->index = m->commit;
    reply->hint_index = entries_last(&r->log);
    reply->hint_term = entries_term(&r->log, reply->hint_index);
}

/* Commits the entries through the index that a heartbeat names. The leader names at most the last
 * entry that this member has acknowledged in this term, but the member may have lost entries since:
 * to corruption, or because it was started with an old copy of its disk. */
static void follow_commit(struct raft *r, const struct raft_message *m)
{
    index_t last = entries_last(&r->log);
    if (m->commit > last) {
        PROBE("raft.heartbeat_beyond_log");
        tell_lost(r, m);
    } else if (entries_term(&r->log, last) != r->term) {
        /* Only an entry of this term proves that all entries before it are the leader's. */
        PROBE("raft.heartbeat_without_proof");
    } else {
        set_commit(r, m->commit);
    }
}

void recv_heartbeat(struct raft *r, const struct raft_message *m)
{
    ASSERT(m->term == r->term);
    if (m->commit > r->commit) {
        follow_commit(r, m);
    }
    tell_installed(r, m);
    struct raft_message *reply = send_reply(r, RAFT_HEARTBEAT_RESULT, m);
    reply->index = r->installing;
    reply->context = m->context;
    reply->sent_ns = m->sent_ns;
}

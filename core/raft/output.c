/* Collects the results of a step and makes the update at its end. The arrays of messages and reads
 * are used again by the next step. */
#include "raft_impl.h"

#include "base/array.h"

/* Placeholder in a message that must not be sent before an update of the log is durable. At the end
 * of the step, output_finish replaces it by the number (token) of that update. */
#define HOLD UINT64_MAX

struct raft_message *send_message(struct raft *r, enum raft_message_type type, member_id_t to)
{
    ASSERT(to != r->config.id);
    struct output *out = &r->out;
    ARRAY_ROOM(r->mem, out->messages, out->message_count, out->message_cap);
    struct raft_message *m = &out->messages[out->message_count++];
    *m = (struct raft_message){
        .type = type, .from = r->config.id, .to = to, .boot = r->config.boot, .term = r->term};
    return m;
}

struct raft_message *send_reply(struct raft *r, enum raft_message_type type,
                                const struct raft_message *m)
{
    struct raft_message *reply = send_message(r, type, m->from);
    reply->to_boot = m->boot;
    return reply;
}

void hold_until_durable(struct raft_message *m)
{
    m->after_token = HOLD;
}

void tell_read(struct raft *r, uint64_t context, index_t index, int err)
{
    struct output *out = &r->out;
    ARRAY_ROOM(r->mem, out->reads, out->read_count, out->read_cap);
    out->reads[out->read_count++] = (struct raft_read){context, index, err};
}

void entries_write(struct raft *r, term_t term, enum raft_entry_type type, struct slice payload)
{
    entries_append(&r->log, term, type, payload);
    if (r->out.appended_first == 0) {
        r->out.appended_first = entries_last(&r->log);
    }
}

void entries_cut(struct raft *r, index_t from)
{
    ASSERT(from > r->commit);
    /* A step removes entries at most once, and before it appends any. */
    ASSERT(r->out.appended_first == 0);
    entries_truncate(&r->log, from);
    r->out.truncated_from = from;
    writes_clamp(r, from - 1);
    if (r->durable >= from) {
        r->durable = from - 1;
    }
}

void output_begin(struct raft *r)
{
    struct output *out = &r->out;
    out->message_count = 0;
    out->read_count = 0;
    out->appended_first = 0;
    out->truncated_from = 0;
    out->snapshot = false;
    out->conf_changed = false;
    out->propose = RAFT_PROPOSE_NONE;
    out->propose_err = 0;
    out->propose_conf_refused = false;
    out->propose_index = 0;
    out->propose_count = 0;
    out->transfer_err = 0;
}

static void finish_persist(struct raft *r, struct raft_persist *p)
{
    const struct output *out = &r->out;
    bool vote_changed = r->term != r->hard.term || r->vote != r->hard.vote;
    bool log_changed = out->appended_first != 0 || out->truncated_from != 0 || out->snapshot;
    /* Unsynced writes may be lost, so a write that changes the log repeats the commit index unless
     * the last synced write had it. A member must not lose a commit index that it knew when it
     * appended a conf entry: after a restart it could campaign with a configuration that is two
     * changes old. Nor may it lose one that activated a configuration: a removed member stops when
     * the others have applied its removal, and could no longer vote for them. */
    bool conf_committed = out->conf_changed && r->commit != r->commit_synced;
    p->hard_changed = vote_changed || r->commit != r->hard.commit || conf_committed ||
                      (log_changed && r->commit != r->commit_synced);
    if (!p->hard_changed && !log_changed) {
        return;
    }
    p->token = ++r->token_last;
    p->sync = vote_changed || log_changed || conf_committed;
    r->hard = (struct raft_hard_state){r->term, r->vote, r->commit};
    p->hard = r->hard;
    p->truncate_from = out->truncated_from;
    if (out->appended_first != 0) {
        p->entries = entries_at(&r->log, out->appended_first);
        p->entry_count = (size_t)(entries_last(&r->log) - out->appended_first + 1);
    }
    if (out->snapshot) {
        p->snapshot_index = r->snapshot_index;
        p->snapshot_term = r->snapshot_term;
        p->snapshot_conf = &r->snapshot_conf;
    }
    p->last_index = entries_last(&r->log);
    p->last_term = entries_term(&r->log, p->last_index);
    writes_push(r, p);
    if (p->sync) {
        r->token_sync = p->token;
        r->commit_synced = r->commit;
    }
    if (vote_changed) {
        r->token_vote = p->token;
    }
}

static void finish_messages(struct raft *r)
{
    struct output *out = &r->out;
    uint64_t token = r->token_sync > r->token_done ? r->token_sync : 0;
    for (size_t i = 0; i < out->message_count; i++) {
        struct raft_message *m = &out->messages[i];
        if (m->after_token == HOLD) {
            m->after_token = token;
        }
        /* Appending or truncating may have moved the entries in memory since the message was
         * created. */
        if (m->type == RAFT_APPEND && m->entry_count > 0) {
            ASSERT(entries_has(&r->log, m->index + m->entry_count));
            m->entries = m->index < r->log.spilled ? NULL : entries_at(&r->log, m->index + 1);
        }
    }
}

static int64_t deadline_ns(const struct raft *r)
{
    if (r->role == RAFT_HALTED) {
        return INT64_MAX;
    }
    if (r->role != RAFT_LEADER) {
        return election_due_ns(r);
    }
    int64_t due = r->heartbeat_due_ns < r->quorum_due_ns ? r->heartbeat_due_ns : r->quorum_due_ns;
    if (r->transferee != 0 && r->transfer_due_ns < due) {
        due = r->transfer_due_ns;
    }
    return due;
}

void output_finish(struct raft *r, struct raft_update *u)
{
    const struct output *out = &r->out;
    *u = (struct raft_update){.role = r->role,
                              .term = r->term,
                              .leader = r->leader,
                              .propose = out->propose,
                              .propose_err = out->propose_err,
                              .propose_conf_refused = out->propose_conf_refused,
                              .transfer_err = out->transfer_err,
                              .conf_changed = out->conf_changed,
                              .truncated_from = out->truncated_from};
    if (r->role != RAFT_HALTED) {
        finish_persist(r, &u->persist);
        finish_messages(r);
        u->messages = out->messages;
        u->message_count = out->message_count;
    }
    u->reads = out->reads;
    u->read_count = out->read_count;
    if (r->commit > r->commit_told) {
        u->commit_first = r->commit_told + 1;
        u->commit_last = r->commit;
        r->commit_told = r->commit;
    }
    if (out->propose == RAFT_PROPOSE_APPENDED) {
        u->propose_term = r->term;
        u->propose_index = out->propose_index;
        u->propose_count = out->propose_count;
    }
    if (out->appended_first != 0) {
        u->appended_first = out->appended_first;
        u->appended_last = entries_last(&r->log);
    }
    u->state_changed =
        r->role != r->role_told || r->term != r->term_told || r->leader != r->leader_told;
    r->role_told = r->role;
    r->term_told = r->term;
    r->leader_told = r->leader;
    u->deadline_ns = deadline_ns(r);
}

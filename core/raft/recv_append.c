/* AppendEntries on the follower (thesis 3.5). */
#include "raft_impl.h"

/* True if the entries have consecutive indexes after m->index and terms that never decrease and do
 * not exceed the sender's term, and all conf entries can be decoded. */
static bool is_well_formed(const struct raft_message *m)
{
    term_t before = m->log_term;
    if (m->index > INT64_MAX || before > m->term || (m->index == 0) != (before == 0)) {
        return false;
    }
    for (size_t i = 0; i < m->entry_count; i++) {
        const struct raft_entry *entry = &m->entries[i];
        struct raft_conf_change change;
        if (entry->index != m->index + 1 + i || entry->term < before || entry->term > m->term ||
            entry->term == 0) {
            return false;
        }
        if (entry->type == RAFT_ENTRY_CONF &&
            raft_conf_change_decode(entry->payload, &change) != 0) {
            return false;
        }
        before = entry->term;
    }
    return true;
}

static void refuse(struct raft *r, const struct raft_message *m)
{
    /* Tells the leader the last index at which the logs may be equal: all later entries of this log
     * have a higher term than the leader's entry at m->index. The leader uses the term at that
     * index to skip its own entries in the same way (thesis 3.5, the optimization by terms). */
    index_t hint = entries_find_term(&r->log, m->index, m->log_term);
    struct raft_message *reply = send_reply(r, RAFT_APPEND_RESULT, m);
    reply->reject = true;
    reply->index = m->index;
    reply->hint_index = hint;
    reply->hint_term = entries_term(&r->log, hint);
}

/* Acknowledges the entries through `index` as soon as they are durable. */
static void acknowledge(struct raft *r, const struct raft_message *m, index_t index)
{
    ASSERT(index <= entries_last(&r->log));
    struct raft_message *reply = send_reply(r, RAFT_APPEND_RESULT, m);
    reply->index = index;
    hold_until_durable(reply);
}

/* Appends the entries that are missing. Existing entries that do not conflict stay, even those
 * after the last entry of the message, because the message may be old. Returns false if a committed
 * entry would have to be removed. */
static bool take_entries(struct raft *r, const struct raft_message *m)
{
    size_t i = 0;
    while (i < m->entry_count && m->entries[i].index <= entries_last(&r->log) &&
           entries_term(&r->log, m->entries[i].index) == m->entries[i].term) {
        i++;
    }
    if (i < m->entry_count && m->entries[i].index <= entries_last(&r->log)) {
        if (m->entries[i].index <= r->commit) {
            PROBE("raft.append_against_commit");
            return false;
        }
        PROBE("raft.conflict_truncate");
        entries_cut(r, m->entries[i].index);
    }
    for (; i < m->entry_count; i++) {
        entries_write(r, m->entries[i].term, m->entries[i].type, m->entries[i].payload);
    }
    return true;
}

void recv_append(struct raft *r, const struct raft_message *m)
{
    ASSERT(m->term == r->term);
    if (!is_well_formed(m)) {
        PROBE("raft.append_malformed");
        return;
    }
    if (r->writes.bytes >= r->config.inflight_bytes_max) {
        /* The leader cannot tell a stalled disk from lost appends, and sends one more for each
         * heartbeat. This one counts as lost, and is sent again when the disk has caught up. */
        PROBE("raft.append_exceeds_unwritten");
        return;
    }
    if (m->index < r->log.base) {
        /* Entries up to the base of this log are committed, so the leader has the same. */
        PROBE("raft.append_before_base");
        acknowledge(r, m, r->commit);
        return;
    }
    if (m->index > entries_last(&r->log) || entries_term(&r->log, m->index) != m->log_term) {
        refuse(r, m);
        return;
    }
    if (!take_entries(r, m)) {
        return;
    }
    index_t verified = m->index + m->entry_count;
    index_t commit = m->commit < verified ? m->commit : verified;
    if (commit > r->commit) {
        set_commit(r, commit);
    }
    if (!m->quiet) {
        acknowledge(r, m, verified);
    }
}

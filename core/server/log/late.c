/* Appends to followers that lag. Raft keeps only the newest entries in memory, so older ones are
 * read from the log on the disk, one message after the other (raft/message.h). Later appends to the
 * same follower wait for them, because it would refuse a message whose predecessors are missing.
 *
 * If entries cannot be read, the follower gets a snapshot instead. */
#include "base/assert.h"
#include "base/probe.h"
#include "log/consensus.h"
#include "node.h"

struct late_append {
    struct list link;
    struct raft_message message; /* its entries are on the disk, unless `record` is not empty */
    struct buf record;           /* the encoded message */
};

static void free_append(struct server *server, struct late_append *append)
{
    list_remove(&append->link);
    buf_fini(&append->record);
    mem_free(server->env->mem, append);
}

static bool is_on_disk(const struct raft_message *message)
{
    return message->entry_count > 0 && message->entries == NULL;
}

bool late_take(struct server *server, const struct raft_message *message)
{
    bool waits = false;
    if (message->type != RAFT_APPEND) {
        return false;
    }
    list_each (it, &server->late) {
        const struct raft_message *other = &container_of(it, struct late_append, link)->message;
        waits = waits || other->to == message->to;
        if (other->to == message->to && other->term == message->term && is_on_disk(message) &&
            other->index == message->index && other->entry_count == message->entry_count) {
            PROBE("server.late_append_repeated");
            return true;
        }
    }
    if (!is_on_disk(message) && !waits) {
        return false;
    }
    ASSERT(message->after_token == 0);
    struct late_append *append = mem_alloc(server->env->mem, sizeof(*append));
    append->message = *message;
    buf_init(&append->record, server->env->mem);
    if (!is_on_disk(message)) {
        consensus_encode(message, &append->record);
    }
    append->message.entries = NULL;
    list_push_back(&server->late, &append->link);
    return true;
}

void late_drop(struct server *server, member_id_t to)
{
    list_each_safe (it, &server->late) {
        struct late_append *append = container_of(it, struct late_append, link);
        if (to == 0 || append->message.to == to) {
            free_append(server, append);
        }
    }
}

/* True if the message is of no use any more: the leader has changed, or the entries were compacted,
 * so that the follower needs a snapshot. */
static bool is_outdated(const struct server *server, const struct raft_message *message)
{
    return message->term != server->term || message->index + 1 < raft_first(server->raft);
}

/* Sends the messages at the front of the queue that need no entries from the disk. Returns the
 * first one that does; NULL if there is none. */
static struct late_append *send_ready(struct server *server)
{
    while (!list_empty(&server->late)) {
        struct late_append *append = container_of(server->late.next, struct late_append, link);
        if (!is_outdated(server, &append->message)) {
            if (append->record.len == 0) {
                return append;
            }
            consensus_send(server, append->message.to, buf_slice(&append->record));
        }
        free_append(server, append);
    }
    return NULL;
}

static void entries_read(void *data, int status, const struct raft_entry *entries);

static void read_next(struct server *server)
{
    const struct late_append *append = send_ready(server);
    if (append != NULL) {
        const struct raft_message *message = &append->message;
        PROBE("server.late_append");
        server->late_first = message->index + 1;
        server->late_count = message->entry_count;
        storage_read_entries(server->storage, message->index + 1, message->entry_count,
                             entries_read);
    }
}

/* Sends the message for which the entries were read. Meanwhile it may have been dropped, and the
 * queue may begin with another one. */
static void entries_read(void *data, int status, const struct raft_entry *entries)
{
    struct server *server = data;
    index_t first = server->late_first;
    index_t last = first + server->late_count - 1;
    server->late_count = 0;
    if (server->halted || server->raft == NULL) {
        return;
    }
    struct late_append *append = send_ready(server);
    if (append != NULL && append->message.index + 1 == first &&
        append->message.entry_count == last - first + 1) {
        if (status == 0) {
            append->message.entries = entries;
            consensus_encode(&append->message, &append->record);
        } else {
            LOG_ABOUT(
                server->env, ERROR, ABOUT_LOG_UNREADABLE,
                "cannot read entries of the log again; members that lag get a snapshot instead",
                log_u64("first", first), log_u64("last", last), log_err(status));
            free_append(server, append);
            snapshot_replace_log(server, last);
        }
    }
    read_next(server);
}

void late_read(struct server *server)
{
    if (server->late_count == 0 && !list_empty(&server->late) && !server->halted &&
        !replay_is_reading(server)) {
        read_next(server);
    }
}

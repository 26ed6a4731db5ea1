/* Replaces the newest snapshot of a leader when a member needs it and its file is corrupt.
 *
 *   the file cannot be opened or read -----------------+--> another snapshot is taken
 *   the receiver refuses it --> it is read and corrupt -+
 *
 * Without this the member would wait until the log has grown enough for the next snapshot. If the
 * replacement cannot be read either, the disk probably returns wrong data for all new files, so
 * this member also transfers leadership to a voter that can send its own snapshot.
 *
 * A snapshot may be large, so at most one is written for this reason in ten election timeouts. */
#include "base/probe.h"
#include "log/consensus.h"
#include "node.h"

#define REST 10 /* number of election timeouts between two replacements */

bool snapshot_is_replaced(const struct snapshots *snapshots)
{
    return snapshots->corrupt != 0 && snapshots->corrupt == snapshots->index;
}

static bool is_recent(const struct server *server, int64_t then_ns)
{
    return then_ns != 0 && env_now_ns(server->env) - then_ns < REST * server->config.election_ns;
}

static void hand_on(struct server *server)
{
    index_t index = server->snapshots.index;
    member_id_t heir = slow_disk_heir(server, index);
    if (heir != 0) {
        PROBE("server.snapshot_corrupt_again");
        LOG(server->env, ERROR,
            "the snapshot that replaced a corrupt one is corrupt, too; transferring leadership",
            log_u64("index", index), log_hex("to", heir));
        slow_disk_hand_on(server, heir);
    }
}

void snapshot_is_corrupt(struct server *server, index_t index, int err, const char *where)
{
    struct snapshots *snapshots = &server->snapshots;
    if (index != snapshots->index || snapshots->take != NULL) {
        return; /* there is a newer snapshot, or will be one soon */
    }
    if (!is_recent(server, snapshots->replaced_ns)) {
        PROBE("server.snapshot_replaced");
        LOG_ABOUT(server->env, ERROR, ABOUT_SNAPSHOT_CORRUPT,
                  "the newest snapshot is corrupt or unreadable; taking another one",
                  log_u64("index", index), log_err(err), log_str("where", where));
        snapshots->replaced_ns = env_now_ns(server->env);
        snapshots->corrupt = index;
        snapshots->wanted = true;
    }
    if (snapshots->replacement == index) {
        hand_on(server);
    }
}

/* Reading the whole file ------------------------------------------------------------------------*/

static void end(struct server *server, int status)
{
    struct storage_reader *reader = server->snapshots.inspected;
    server->snapshots.inspected = NULL;
    if (status != 0) {
        snapshot_is_corrupt(server, server->snapshots.inspected_index, status,
                            storage_reader_words(reader));
    }
    storage_reader_close(reader);
}

static void opened(void *data, int status, const struct snapshot_head *head, uint64_t size)
{
    struct server *server = data;
    (void)head;
    (void)size;
    if (status == 0) {
        storage_reader_next(server->snapshots.inspected);
    } else {
        end(server, status);
    }
}

static void chunk(void *data, int status, uint32_t type, struct slice bytes)
{
    struct server *server = data;
    (void)bytes;
    if (status == 0 && type != SNAPSHOT_TYPE_END) {
        storage_reader_next(server->snapshots.inspected);
    } else {
        end(server, status);
    }
}

static void closed(void *data)
{
    (void)data; /* nothing to do: the result was used before the reader began to close */
}

void snapshot_inspect(struct server *server, index_t index)
{
    static const struct storage_reader_events events = {
        .opened = opened, .chunk = chunk, .closed = closed};
    struct snapshots *snapshots = &server->snapshots;
    bool done = index == snapshots->inspected_index && is_recent(server, snapshots->inspected_ns);
    if (index != snapshots->index || snapshots->inspected != NULL || done) {
        return;
    }
    snapshots->inspected_index = index;
    snapshots->inspected_ns = env_now_ns(server->env);
    snapshots->inspected = storage_open_snapshot(server->storage, index, &events, server);
}

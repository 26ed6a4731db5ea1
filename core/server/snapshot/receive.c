/* Receives a snapshot from the leader, and replaces the state by it.
 *
 *   OFFERED --all pieces--> FINISHING --file durable--> RESTORING --valid--> raft installs it
 *    |   ^
 *    |   | the same snapshot is offered again
 *    v   |
 *   SUSPENDED: the sender has stopped; the received part is kept for some time
 *
 * Until raft installs the snapshot, the member continues with its log and state, so an invalid file
 * costs only the transfer. Then the snapshot is final, even in a later term (raft/recv_snapshot.c).
 * An offer that raft could install reaches it only from `restored`, together with the state.
 * By then the whole file was read back from the disk and validated. The keys of a large snapshot
 * are not kept in that pass; load.c loads them after the installation.
 *
 * If the same snapshot is offered again, perhaps by another leader, the transfer continues at the
 * end of the received part; for a later snapshot it starts again. */
#include "base/assert.h"
#include "base/macros.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "observe.h"
#include "snapshot/pace.h"

/* Number of election timeouts without a piece or an offer of the snapshot, after which the transfer
 * is given up. */
#define PATIENCE 10

enum receive_state {
    RECEIVE_OFFERED,
    RECEIVE_SUSPENDED,
    RECEIVE_FINISHING,
    RECEIVE_RESTORING,
};

struct snapshot_receive {
    struct server *server;
    enum receive_state state;
    member_id_t from;
    index_t index;
    term_t term;
    struct buf offer; /* record with the newest message RAFT_SNAPSHOT */
    struct storage_sink *sink;
    bool ready; /* the sink can take more bytes */
    bool again; /* the sink is being aborted; then the transfer begins again with a new sink */
    struct snapshot_restore *restore;
    uint64_t file; /* ID of the snapshot file; 0: not known yet */
    uint64_t size;
    struct snapshot_pace pace;
    int64_t start_ns;
    int64_t heard_ns; /* time of the last piece or offer of the snapshot */
    struct env_timer timer;
};

static void free_receive(struct snapshot_receive *receive)
{
    struct server *server = receive->server;
    server->snapshots.receive = NULL;
    env_timer_stop(server->env, &receive->timer);
    buf_fini(&receive->offer);
    mem_free(server->env->mem, receive);
}

static void send_record(struct snapshot_receive *receive, struct buf *record)
{
    struct server *server = receive->server;
    if (peers_send(&server->peers, receive->from, buf_slice(record)) != 0) {
        PROBE("server.snapshot_ask_not_sent"); /* a timer sends the request again */
    }
    buf_fini(record);
}

static void say_end(struct snapshot_receive *receive, enum snapshot_what what)
{
    const struct snapshot_end end = {receive->index, receive->term, what};
    struct buf record;
    buf_init(&record, receive->server->env->mem);
    buf_add_u8(&record, RECORD_SNAPSHOT_END);
    snapshot_put_end(&record, &end);
    send_record(receive, &record);
}

/* Asks for the next piece. Asks for 0 bytes while this member is busy, to show that it is alive. */
static void ask(struct snapshot_receive *receive)
{
    struct server *server = receive->server;
    int64_t now_ns = env_now_ns(server->env);
    bool wants = receive->state == RECEIVE_OFFERED && receive->ready;
    struct snapshot_ask record_ask = {.index = receive->index,
                                      .term = receive->term,
                                      .file = receive->file,
                                      .want =
                                          wants ? snapshot_pace_ask(&receive->pace, now_ns) : 0};
    struct buf record;
    if (receive->file != 0 && receive->sink != NULL) {
        record_ask.offset = storage_sink_offset(receive->sink);
    }
    buf_init(&record, server->env->mem);
    buf_add_u8(&record, RECORD_SNAPSHOT_ASK);
    snapshot_put_ask(&record, &record_ask);
    send_record(receive, &record);
    int64_t wait_ns = wants ? snapshot_pace_timeout_ns(&receive->pace) : server->config.election_ns;
    env_timer_set(server->env, &receive->timer, now_ns + wait_ns);
}

static bool awaits_pieces(const struct snapshot_receive *receive)
{
    return receive->state == RECEIVE_OFFERED || receive->state == RECEIVE_SUSPENDED;
}

static void on_timer(struct env_timer *timer)
{
    struct snapshot_receive *receive = timer->data;
    struct server *server = receive->server;
    int64_t patience = PATIENCE * server->config.election_ns;
    if (receive->state == RECEIVE_OFFERED && !receive->ready) {
        receive->heard_ns = env_now_ns(server->env); /* this member has asked for no piece */
    }
    if (awaits_pieces(receive) && env_now_ns(server->env) - receive->heard_ns > patience) {
        PROBE("server.snapshot_sender_silent");
        LOG_REPEATED_ABOUT(
            server->env, WARN, ABOUT_SNAPSHOT_SENDER_SILENT, 1, 0,
            "no member sends the rest of a snapshot", log_u64("index", receive->index),
            log_u64("have", storage_sink_offset(receive->sink)), log_u64("of", receive->size));
        storage_sink_abort(receive->sink);
        return;
    }
    if (receive->state == RECEIVE_SUSPENDED) {
        env_timer_set(server->env, timer, env_now_ns(server->env) + server->config.election_ns);
        return;
    }
    if (receive->state == RECEIVE_OFFERED) {
        PROBE("server.snapshot_asks_again");
    }
    ask(receive);
}

/* Called when the state is restored or the snapshot is invalid. raft decides now whether to install
 * a valid one. */
static void restored(struct server *server, int status, const struct snapshot_head *head,
                     struct state *state, struct mvcc *mvcc, const char *words)
{
    struct snapshot_receive *receive = server->snapshots.receive;
    struct raft_message message;
    ASSERT(receive != NULL && receive->state == RECEIVE_RESTORING);
    receive->restore = NULL;
    int rv = status;
    if (rv == 0) {
        rv = raft_message_decode(slice_from(buf_slice(&receive->offer), 1), &server->space,
                                 &message);
        ASSERT(rv == 0); /* the message was decoded successfully when it arrived */
        bool same = message.index == head->index && message.log_term == head->term &&
                    raft_conf_equal(message.conf, &head->conf);
        rv = same ? 0 : ERR_CORRUPT;
        words = same ? "" : "it is not the snapshot that the leader has offered";
    }
    if (rv != 0) {
        PROBE("server.snapshot_refused");
        LOG_REPEATED_ABOUT(server->env, ERROR, ABOUT_RECEIVED_SNAPSHOT_UNUSABLE, 1, receive->from,
                           "cannot use a snapshot that was received",
                           log_hex("from", receive->from), log_u64("index", receive->index),
                           log_err(rv), log_str("why", words));
        say_end(receive, SNAPSHOT_REFUSED);
        retire(server, mvcc);
        storage_drop_snapshot(server->storage, receive->index);
        free_receive(receive);
        return;
    }
    index_t index = receive->index;
    int64_t start_ns = receive->start_ns;
    struct buf offer = receive->offer;
    say_end(receive, SNAPSHOT_RECEIVED);
    buf_init(&receive->offer, server->env->mem);
    free_receive(receive);
    server->snapshots.state = state;
    server->snapshots.mvcc = mvcc;
    struct raft_event event = {.type = RAFT_EVENT_RECEIVE, .message = &message};
    if (server->phase < SERVER_REMOVED) {
        consensus_step(server, &event);
    }
    buf_fini(&offer);
    if (server->snapshots.mvcc == NULL) {
        LOG(server->env, INFO, "installed a snapshot", log_u64("index", index),
            log_duration("took", env_now_ns(server->env) - start_ns));
        return;
    }
    /* The log has reached that index by itself, or this member was removed. */
    PROBE("server.snapshot_not_installed");
    server->snapshots.state = NULL;
    server->snapshots.mvcc = NULL;
    retire(server, mvcc);
    storage_drop_snapshot(server->storage, index);
}

/* Stops the member if the snapshot says that it was removed, or has it with another log ID, so that
 * its log was lost. */
static void check_own_past(struct server *server)
{
    const struct member *own = membership_find(&server->members, server->id);
    if (membership_is_removed(&server->members, server->id)) {
        PROBE("server.removal_came_with_snapshot");
        links_removed(server);
    } else if (own != NULL && own->instance != 0 && own->instance != server->instance) {
        PROBE("server.snapshot_knows_other_log");
        links_log_is_gone(server);
    }
}

void snapshot_installed(struct server *server, index_t index, term_t term)
{
    struct snapshots *snapshots = &server->snapshots;
    ASSERT(snapshots->mvcc != NULL);
    ASSERT(snapshots->state->index == index && snapshots->state->term == term);
    struct mvcc *mvcc = snapshots->mvcc;
    snapshots->mvcc = NULL;
    snapshot_adopt(server, snapshots->state, mvcc);
    snapshots->state = NULL;
    observe_snapshot(server, OBS_SNAPSHOT_INSTALLED);
    if (!snapshot_is_loading(server)) {
        struct raft_event event = {.type = RAFT_EVENT_APPLIED, .index = index};
        consensus_step(server, &event);
    }
    members_check_conf(server);
    check_own_past(server);
    if (!server->published && server->phase == SERVER_RUNNING) {
        /* The snapshot may cover the entry by which this member published itself, which is then
         * never applied here. */
        PROBE("server.published_anew");
        publish_start(server);
    }
}

static void begin_file(struct snapshot_receive *receive);

static void more(void *data)
{
    struct snapshot_receive *receive = data;
    receive->ready = true;
    if (receive->state != RECEIVE_OFFERED) {
        return;
    }
    if (receive->file != 0 && storage_sink_offset(receive->sink) == receive->size) {
        receive->state = RECEIVE_FINISHING;
        storage_sink_finish(receive->sink);
    }
    ask(receive);
}

/* Returns how much of the snapshot is restored beside the old keys. */
static enum restore_extent extent_of(const struct snapshot_receive *receive)
{
    const struct server *server = receive->server;
    bool is_large =
        MAX(receive->size, mvcc_size(server->mvcc)) >= server->config.large_snapshot_bytes;
    /* The pages of the discovery service read keys without waiting. */
    bool needs_keys = server->config.discovery_service && server->published;
    return is_large && !needs_keys ? RESTORE_WITHOUT_KEYS : RESTORE_ALL;
}

static void done(void *data, int status)
{
    struct snapshot_receive *receive = data;
    struct server *server = receive->server;
    const char *words = storage_sink_words(receive->sink);
    receive->ready = false;
    if (server->halted) {
        free_receive(receive);
        return;
    }
    if (status == 0) {
        receive->sink = NULL;
        receive->state = RECEIVE_RESTORING;
        receive->restore = snapshot_restore(server, receive->index, extent_of(receive), restored);
        return;
    }
    if (status != ERR_CANCELED) {
        PROBE("server.snapshot_not_received");
        LOG_REPEATED_ABOUT(server->env, ERROR, ABOUT_SNAPSHOT_NOT_RECEIVED, 1, receive->from,
                           "cannot receive a snapshot", log_hex("from", receive->from),
                           log_u64("index", receive->index), log_err(status),
                           log_str("where", words));
        say_end(receive, SNAPSHOT_REFUSED);
    }
    receive->sink = NULL;
    if (status == ERR_CANCELED && receive->again) {
        begin_file(receive);
    } else {
        free_receive(receive);
    }
}

static const struct storage_sink_events sink_events = {.more = more, .done = done};

static void begin_file(struct snapshot_receive *receive)
{
    receive->again = false;
    receive->file = 0;
    receive->size = 0;
    receive->state = RECEIVE_OFFERED;
    snapshot_pace_init(&receive->pace, receive->server->config.election_ns);
    receive->sink = storage_receive_snapshot(receive->server->storage, &sink_events, receive);
}

/* Discards the received part of a snapshot, and starts a new file for the one that is offered
 * now. */
static void restart(struct snapshot_receive *receive)
{
    PROBE("server.snapshot_received_anew");
    receive->again = true;
    receive->ready = false;
    storage_sink_abort(receive->sink);
}

static void keep_offer(struct snapshot_receive *receive, const struct raft_message *message,
                       struct slice record)
{
    receive->from = message->from;
    receive->index = message->index;
    receive->term = message->log_term;
    receive->heard_ns = env_now_ns(receive->server->env);
    buf_clear(&receive->offer);
    buf_add_slice(&receive->offer, record);
}

static void begin(struct server *server, const struct raft_message *message, struct slice record)
{
    struct snapshot_receive *receive = mem_zalloc(server->env->mem, 1, sizeof(*receive));
    LOG_REPEATED(server->env, INFO, 10, message->from, "receiving a snapshot",
                 log_hex("from", message->from), log_u64("index", message->index));
    receive->server = server;
    receive->start_ns = env_now_ns(server->env);
    receive->timer.fire = on_timer;
    receive->timer.data = receive;
    buf_init(&receive->offer, server->env->mem);
    server->snapshots.receive = receive;
    keep_offer(receive, message, record);
    begin_file(receive);
}

/* True if this member has all entries that the snapshot covers. Then raft never installs it,
 * whatever the term of the message (raft/recv_snapshot.c). */
static bool has_entries(const struct server *server, const struct raft_message *message)
{
    index_t index = message->index;
    return index <= raft_commit(server->raft) ||
           (index <= raft_last(server->raft) &&
            raft_log_term(server->raft, index) == message->log_term);
}

/* True if the offer is well-formed, and not that of a former leader. */
static bool is_wanted(const struct server *server, const struct raft_message *message)
{
    return message->term >= raft_term(server->raft) && message->conf != NULL &&
           raft_conf_is_valid(message->conf) && message->log_term > 0 &&
           message->index <= INT64_MAX;
}

/* Handles the offer of another snapshot than the one that is being received. */
static void offered_another(struct snapshot_receive *receive, const struct raft_message *message,
                            struct slice record)
{
    if (awaits_pieces(receive)) {
        keep_offer(receive, message, record);
        if (!receive->again) {
            restart(receive);
        }
        return;
    }
    /* The received snapshot is restored first; the sender may offer the other one again. */
    PROBE("server.snapshot_offer_declined");
    const struct snapshot_end end = {message->index, message->log_term, SNAPSHOT_REFUSED};
    struct buf reply;
    buf_init(&reply, receive->server->env->mem);
    buf_add_u8(&reply, RECORD_SNAPSHOT_END);
    snapshot_put_end(&reply, &end);
    if (peers_send(&receive->server->peers, message->from, buf_slice(&reply)) != 0) {
        PROBE("server.snapshot_end_not_sent");
    }
    buf_fini(&reply);
}

bool snapshot_offered(struct server *server, const struct raft_message *message,
                      struct slice record)
{
    struct snapshot_receive *receive = server->snapshots.receive;
    if (has_entries(server, message)) {
        return false;
    }
    if (!is_wanted(server, message)) {
        PROBE("server.snapshot_offer_ignored");
        return true;
    }
    if (server->phase != SERVER_RUNNING) {
        PROBE("server.snapshot_offer_not_now");
        return true; /* the leader offers the snapshot again */
    }
    if (receive == NULL) {
        begin(server, message, record);
    } else if (receive->index != message->index || receive->term != message->log_term) {
        offered_another(receive, message, record);
    } else {
        if (message->from != receive->from) {
            snapshot_pace_init(&receive->pace, server->config.election_ns); /* another link */
        }
        keep_offer(receive, message, record);
        if (receive->state == RECEIVE_SUSPENDED) {
            PROBE("server.snapshot_resumed");
            receive->state = RECEIVE_OFFERED;
        }
        if (!receive->again && receive->sink != NULL) {
            ask(receive);
        }
    }
    return true;
}

static bool fits(const struct snapshot_receive *receive, const struct snapshot_piece *piece)
{
    return piece->index == receive->index && piece->term == receive->term &&
           receive->state == RECEIVE_OFFERED && receive->ready;
}

void snapshot_piece_came(struct server *server, member_id_t from, struct slice body)
{
    struct snapshot_receive *receive = server->snapshots.receive;
    struct snapshot_piece piece;
    if (snapshot_get_piece(body, &piece) != 0) {
        PROBE("server.snapshot_piece_malformed");
        return;
    }
    if (receive == NULL || receive->from != from || !fits(receive, &piece)) {
        PROBE("server.snapshot_piece_unasked");
        return;
    }
    if (receive->file == 0) {
        receive->file = piece.file;
        receive->size = piece.size;
    }
    if (piece.file != receive->file || piece.size != receive->size) {
        restart(receive); /* the piece belongs to another file, so it cannot continue this one */
        return;
    }
    if (storage_sink_bytes(receive->sink, piece.offset, piece.bytes) != 0) {
        PROBE("server.snapshot_piece_repeated");
        return;
    }
    int64_t now_ns = env_now_ns(server->env);
    receive->ready = false;
    receive->heard_ns = now_ns;
    snapshot_pace_answered(&receive->pace, piece.bytes.len, now_ns);
}

void snapshot_end_came(struct server *server, member_id_t from, struct slice body)
{
    struct snapshot_receive *receive = server->snapshots.receive;
    struct snapshot_end end;
    if (snapshot_get_end(body, &end) != 0) {
        PROBE("server.snapshot_end_malformed");
        return;
    }
    if (end.what != SNAPSHOT_GONE) {
        snapshot_send_ended(server, from, &end);
    } else if (receive != NULL && receive->from == from && receive->index == end.index &&
               receive->term == end.term && receive->state == RECEIVE_OFFERED) {
        PROBE("server.snapshot_suspended");
        receive->state = RECEIVE_SUSPENDED;
    }
}

void snapshot_receive_outrun(struct server *server)
{
    struct snapshot_receive *receive = server->snapshots.receive;
    if (receive == NULL || !awaits_pieces(receive) || raft_commit(server->raft) < receive->index) {
        return;
    }
    PROBE("server.snapshot_overtaken_by_log");
    if (receive->state == RECEIVE_OFFERED) {
        say_end(receive, SNAPSHOT_RECEIVED);
    }
    receive->state = RECEIVE_SUSPENDED;
    receive->again = false;
    storage_sink_abort(receive->sink);
}

void snapshot_receive_end(struct server *server)
{
    struct snapshot_receive *receive = server->snapshots.receive;
    if (receive != NULL) {
        snapshot_restore_cancel(receive->restore);
        free_receive(receive);
    }
}

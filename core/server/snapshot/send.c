/* Sends snapshots from the leader. For each member that needs one, the file is kept open, and the
 * member asks for its pieces. raft waits meanwhile (RAFT_SENDING_SNAPSHOT) and is notified of the
 * result. If a member stops responding, the transfer is given up, and raft starts again when the
 * member answers a heartbeat. */
#include "base/assert.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/probe.h"
#include "log/consensus.h"
#include "node.h"

/* Number of election timeouts without a record from the receiver, after which the snapshot transfer
 * is given up, if the receiver has responded to the offer. */
#define PATIENCE 10
/* The largest piece that fits into a record. */
#define PIECE_MAX (RECORD_BYTES_MAX - 4096u)

struct send {
    struct list link;
    struct server *server;
    member_id_t to;
    index_t index;
    term_t term;
    struct storage_reader *reader;
    uint64_t file; /* ID of the snapshot file; 0 until it is open */
    uint64_t size;
    bool reading;
    size_t last_pieces[2];   /* sizes of the last two pieces; the very last may be a short rest */
    struct snapshot_ask ask; /* the receiver's newest request; index 0: none came yet */
    struct env_timer timer;
};

static struct send *find(struct server *server, member_id_t to)
{
    list_each (it, &server->snapshots.sends) {
        struct send *send = container_of(it, struct send, link);
        if (send->to == to) {
            return send;
        }
    }
    return NULL;
}

index_t snapshot_being_sent(struct server *server, member_id_t to)
{
    const struct send *send = find(server, to);
    return send != NULL ? send->index : 0;
}

static void drop(struct send *send)
{
    struct server *server = send->server;
    list_remove(&send->link);
    env_timer_stop(server->env, &send->timer);
    storage_reader_close(send->reader);
    mem_free(server->env->mem, send);
}

static void tell_raft(struct server *server, member_id_t to, bool ok, size_t piece_bytes)
{
    struct raft_event event = {
        .type = RAFT_EVENT_SNAPSHOT_SENT, .member = to, .ok = ok, .count = piece_bytes};
    consensus_step(server, &event);
}

static void end(struct send *send, bool ok)
{
    struct server *server = send->server;
    member_id_t to = send->to;
    size_t piece_bytes = MAX(send->last_pieces[0], send->last_pieces[1]);
    drop(send);
    tell_raft(server, to, ok, piece_bytes);
}

/* Ends the transfer because the file cannot be read. */
static void fail(struct send *send, int err)
{
    snapshot_is_corrupt(send->server, send->index, err, storage_reader_words(send->reader));
    end(send, false);
}

/* False if the receiver has not responded to the offer of the snapshot yet. */
static bool has_asked(const struct send *send)
{
    return send->ask.index != 0;
}

static void on_silence(struct env_timer *timer)
{
    struct send *send = timer->data;
    if (!has_asked(send)) {
        PROBE("server.snapshot_offer_unanswered");
        end(send, false);
        return;
    }
    PROBE("server.snapshot_receiver_silent");
    LOG_REPEATED_ABOUT(send->server->env, WARN, ABOUT_SNAPSHOT_RECEIVER_SILENT, 1, send->to,
                       "a member that needs a snapshot does not respond",
                       log_hex("member", send->to), log_u64("index", send->index));
    end(send, false);
}

/* Waits for the next record of the receiver. It responds to an offer at once, so if it does not,
 * the offer is probably lost and is soon repeated. */
static void wait_for_word(struct send *send)
{
    struct server *server = send->server;
    int64_t timeouts = has_asked(send) ? PATIENCE : 1;
    env_timer_set(server->env, &send->timer,
                  env_now_ns(server->env) + timeouts * server->config.election_ns);
}

/* Returns an ID for the file. It is the same on every member that has a copy of the file, so that a
 * receiver can continue with another sender. */
static uint64_t identify(const struct snapshot_head *head, uint64_t size)
{
    uint64_t file = hash64_mix(head->member_id, head->instance);
    file = hash64_mix(hash64_mix(file, head->index), hash64_mix(head->term, size));
    return file + (file == 0);
}

/* Reads the piece that the receiver has asked for, unless it wants none now or one is being read
 * already. Then the receiver will ask again. */
static void read_piece(struct send *send)
{
    const struct snapshot_ask *ask = &send->ask;
    uint32_t want = ask->want < PIECE_MAX ? ask->want : PIECE_MAX;
    /* A receiver that has a part of another file starts at the beginning of this one. */
    uint64_t offset = ask->file == send->file ? ask->offset : 0;
    if (want > 0 && !send->reading && offset < send->size) {
        send->reading = true;
        storage_reader_read(send->reader, offset, want);
    }
}

static void opened(void *data, int status, const struct snapshot_head *head, uint64_t size)
{
    struct send *send = data;
    if (status != 0) {
        PROBE("server.snapshot_not_sent");
        LOG_REPEATED_ABOUT(send->server->env, WARN, ABOUT_SNAPSHOT_NOT_SENT, 1, send->to,
                           "cannot send a snapshot", log_u64("index", send->index), log_err(status),
                           log_str("where", storage_reader_words(send->reader)));
        fail(send, status);
        return;
    }
    send->file = identify(head, size);
    send->size = size;
    read_piece(send); /* the request may have come before the file was open */
}

static void send_record(struct server *server, member_id_t to, struct buf *record)
{
    if (peers_send(&server->peers, to, buf_slice(record)) != 0) {
        PROBE("server.snapshot_record_not_sent"); /* the receiver asks for the record again */
    }
    buf_fini(record);
}

static void bytes_read(void *data, int status, uint64_t offset, struct slice bytes)
{
    struct send *send = data;
    struct buf record;
    send->reading = false;
    if (status != 0) {
        PROBE("server.snapshot_not_read");
        LOG_REPEATED_ABOUT(send->server->env, WARN, ABOUT_SNAPSHOT_UNREADABLE, 1, send->to,
                           "cannot read a snapshot", log_u64("index", send->index), log_err(status),
                           log_str("where", storage_reader_words(send->reader)));
        fail(send, status);
        return;
    }
    if (bytes.len == 0) {
        return; /* the receiver has asked for bytes after the end of the file */
    }
    send->last_pieces[0] = send->last_pieces[1];
    send->last_pieces[1] = bytes.len;
    const struct snapshot_piece piece = {.index = send->index,
                                         .term = send->term,
                                         .file = send->file,
                                         .size = send->size,
                                         .offset = offset,
                                         .bytes = bytes};
    buf_init(&record, send->server->env->mem);
    buf_add_u8(&record, RECORD_SNAPSHOT_PIECE);
    snapshot_put_piece(&record, &piece);
    send_record(send->server, send->to, &record);
}

static void closed(void *data)
{
    (void)data; /* nothing to do: the send was freed when the reader began to close */
}

static const struct storage_reader_events reader_events = {
    .opened = opened, .bytes = bytes_read, .closed = closed};

bool snapshot_hold(struct server *server, index_t index)
{
    struct snapshots *snapshots = &server->snapshots;
    if (snapshots->take == NULL || (index >= server->begun.last && index != snapshots->corrupt)) {
        return false;
    }
    PROBE("server.snapshot_held");
    snapshots->held = true;
    return true;
}

void snapshot_release(struct server *server)
{
    if (!server->snapshots.held) {
        return;
    }
    server->snapshots.held = false;
    for (size_t i = 0; i < server->members.count; i++) {
        tell_raft(server, server->members.members[i]->id, false, 0);
    }
}

void snapshot_send(struct server *server, member_id_t to, index_t index, term_t term)
{
    struct send *send = find(server, to);
    if (send != NULL && send->index == index) {
        wait_for_word(send);
        return;
    }
    if (send != NULL) {
        PROBE("server.snapshot_send_replaced");
        drop(send);
    }
    LOG_REPEATED(server->env, INFO, 10, to, "sending a snapshot", log_hex("to", to),
                 log_u64("index", index));
    send = mem_zalloc(server->env->mem, 1, sizeof(*send));
    send->server = server;
    send->to = to;
    send->index = index;
    send->term = term;
    send->timer.fire = on_silence;
    send->timer.data = send;
    list_push_back(&server->snapshots.sends, &send->link);
    wait_for_word(send);
    send->reader = storage_open_snapshot(server->storage, index, &reader_events, send);
}

static void say_gone(struct server *server, member_id_t to, const struct snapshot_ask *ask)
{
    const struct snapshot_end gone = {ask->index, ask->term, SNAPSHOT_GONE};
    struct buf record;
    buf_init(&record, server->env->mem);
    buf_add_u8(&record, RECORD_SNAPSHOT_END);
    snapshot_put_end(&record, &gone);
    send_record(server, to, &record);
}

void snapshot_asked(struct server *server, member_id_t from, struct slice body)
{
    struct snapshot_ask ask;
    struct send *send = find(server, from);
    if (snapshot_get_ask(body, &ask) != 0) {
        PROBE("server.snapshot_ask_malformed");
        return;
    }
    if (send == NULL || send->index != ask.index || send->term != ask.term) {
        PROBE("server.snapshot_ask_of_none");
        say_gone(server, from, &ask);
        return;
    }
    send->ask = ask;
    wait_for_word(send);
    if (send->file != 0) {
        read_piece(send);
    }
}

void snapshot_send_ended(struct server *server, member_id_t from, const struct snapshot_end *e)
{
    struct send *send = find(server, from);
    if (send != NULL && send->index == e->index && send->term == e->term &&
        e->what != SNAPSHOT_GONE) {
        end(send, e->what == SNAPSHOT_RECEIVED);
        if (e->what == SNAPSHOT_REFUSED) {
            snapshot_inspect(server, e->index);
        }
    }
}

void snapshot_send_lost(struct server *server, member_id_t to)
{
    struct send *send = find(server, to);
    if (send != NULL) {
        PROBE("server.snapshot_send_lost");
        end(send, false);
    }
}

void snapshot_offer_again(struct server *server, member_id_t to)
{
    struct send *send = find(server, to);
    if (send != NULL && !has_asked(send)) {
        PROBE("server.snapshot_offer_lost");
        end(send, false);
    } else if (send != NULL) {
        /* The request may have been the last one of a process that has ended since. A receiver that
         * runs repeats its request after an election timeout. */
        env_timer_set(server->env, &send->timer,
                      env_now_ns(server->env) + 2 * server->config.election_ns);
    }
}

void snapshot_send_end_all(struct server *server)
{
    list_each_safe (it, &server->snapshots.sends) {
        drop(container_of(it, struct send, link));
    }
}

/* Orderly shutdown.
 *
 *   stop requested (SIGTERM) --> LEAVING --> STOPPING --> end of the process
 *   fatal error ---------------------------> STOPPING --> end of the process
 *   removed -------------------> REMOVED --> STOPPING --> end of the process
 *
 * LEAVING: a leader transfers leadership, for at most one election timeout. STOPPING: waiting
 * requests get the error "server stopped"; after a pause for the answers everything is closed.
 *
 * REMOVED: the other voters may not know yet that the removal is committed, because the last
 * message of the leader was lost or they were down. Until they know, they need a quorum of the old
 * configuration. If an odd number of voters remains, that quorum is larger than the new one: a
 * single remaining voter could never be elected without this member. So this member serves no
 * clients, but votes and replicates until the others have applied the removal, which it notices
 * when they refuse its links. It campaigns only while no other voter refuses it. A request to stop
 * ends this at once. */
#include "base/assert.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "log/consensus.h"
#include "node.h"

/* Time to send answers that are already written, before the connections are closed. */
#define LAST_WORDS_NS (50 * MS_NS)

/* Election timeouts that a removed member waits for the remaining voters after most of them have
 * applied the removal. */
#define PATIENCE 3

static void close_port(struct port *port)
{
    if (!port->closing) {
        port_close(port);
    }
}

static void close_clients(struct env_timer *timer)
{
    struct server *server = timer->data;
    close_port(&server->clients);
    close_port(&server->metrics_port);
}

static void close_all(struct env_timer *timer)
{
    struct server *server = timer->data;
    close_port(&server->clients);
    close_port(&server->peer_port);
    close_port(&server->metrics_port);
    peers_close(&server->peers);
    join_free(server);
    snapshots_stop(server);
    boot_cancel(server);
    if (server->storage != NULL) {
        storage_close(server->storage);
    } else {
        server->storage_closed = true;
    }
    stop_continue(server);
}

/* Enters a phase without service: all waiting requests get an error. Closes the ports for clients
 * or everything, by `close`, after a pause for the answers. */
static void end_service(struct server *server, enum server_phase phase,
                        void (*close)(struct env_timer *timer))
{
    bool serves = server->phase < SERVER_REMOVED;
    server->phase = phase;
    if (serves) {
        env_timer_stop(server->env, &server->publish_timer);
        requests_fail(server, ERR_ETCD_STOPPED);
        reads_fail(server, ERR_ETCD_STOPPED);
        features_stop(server);
        pendings_fail(server, ERR_ETCD_STOPPED);
        env_timer_stop(server->env, &server->apply_timer);
        port_drain(&server->clients);
        port_drain(&server->metrics_port);
    }
    server->stop_timer.fire = close;
    server->stop_timer.data = server;
    env_timer_set(server->env, &server->stop_timer, env_now_ns(server->env) + LAST_WORDS_NS);
}

void stop_now(struct server *server, int code)
{
    struct raft_event event = {.type = RAFT_EVENT_STOP};
    if (server->phase >= SERVER_STOPPING) {
        return;
    }
    server->exit_code = code;
    env_tell_state(server->env, ENV_STOPPING);
    end_service(server, SERVER_STOPPING, close_all);
    if (!server->stepping) {
        consensus_step(server, &event);
    }
    server->halted = true;
    env_timer_stop(server->env, &server->raft_timer);
    env_timer_stop(server->env, &server->apply_timer);
    port_drain(&server->peer_port);
}

void stop_removed(struct server *server)
{
    bool needed = server->raft != NULL && raft_removed(server->raft) &&
                  raft_conf(server->raft)->voter_count % 2 == 1;
    if (server->phase != SERVER_RUNNING || !needed) {
        stop_now(server, 0);
        return;
    }
    LOG(server->env, INFO,
        "the member serves no clients any more, and stops when the other members know that it was "
        "removed; if they are down, start them, or stop this member if they will not return");
    server->removed_ns = env_now_ns(server->env);
    end_service(server, SERVER_REMOVED, close_clients);
}

void stop_refused(struct server *server, member_id_t by)
{
    const struct raft_conf *conf = raft_conf(server->raft);
    int64_t waited_ns = env_now_ns(server->env) - server->removed_ns;
    struct raft_event event = {.type = RAFT_EVENT_HOLD_BACK};
    for (uint32_t i = 0; i < conf->voter_count; i++) {
        server->refused_by |= conf->voters[i] == by ? UINT64_C(1) << i : 0;
    }
    uint32_t count = (uint32_t)__builtin_popcountll(server->refused_by);
    if (count == conf->voter_count ||
        (count >= raft_conf_quorum(conf) && waited_ns >= PATIENCE * server->config.election_ns)) {
        stop_now(server, 0);
    } else if (raft_conf_is_voter(conf, by)) {
        /* The voter that refuses this member can lead. Campaigns of this member would only raise
         * the terms of the others, and could prevent the election of that voter for ever. */
        PROBE("server.removed_holds_back");
        consensus_step(server, &event);
    }
}

void stop_continue(struct server *server)
{
    if (server->phase != SERVER_STOPPING || server->ending || !port_gone(&server->clients) ||
        !port_gone(&server->peer_port) || !port_gone(&server->metrics_port) ||
        !peers_gone(&server->peers) || server->fetches > 0 || !server->storage_closed) {
        return;
    }
    server->ending = true;
    server_end(server);
}

static void on_patience_over(struct env_timer *timer)
{
    struct server *server = timer->data;
    PROBE("server.transfer_on_stop_failed");
    stop_now(server, -server->stop_signal);
}

static bool awaits_snapshot(const struct server *server, member_id_t id)
{
    struct raft_progress progress;
    return raft_progress(server->raft, id, &progress) &&
           (progress.loading || progress.needs_snapshot);
}

/* Returns the voter that has been connected for longest (etcd: longestConnected); 0 if there is
 * none. Voters that first have to receive or load a snapshot come last. */
static member_id_t heir(const struct server *server)
{
    const struct raft_conf *conf = raft_conf(server->raft);
    member_id_t best = 0;
    bool best_waits = true;
    int64_t best_since = INT64_MAX;
    for (uint32_t i = 0; i < conf->voter_count; i++) {
        member_id_t id = conf->voters[i];
        int64_t since = id == server->id ? -1 : peers_up_since(&server->peers, id);
        bool waits = awaits_snapshot(server, id);
        bool is_better = waits == best_waits ? since < best_since : best_waits;
        if (since >= 0 && is_better) {
            best = id;
            best_waits = waits;
            best_since = since;
        }
    }
    return best;
}

void stop_asked(void *data, int signal)
{
    struct server *server = data;
    if (server->phase == SERVER_LEAVING || server->phase == SERVER_STOPPING) {
        return;
    }
    LOG(server->env, INFO, "received a signal; shutting down", log_i64("signal", signal));
    server->stop_signal = signal;
    member_id_t to =
        server->phase == SERVER_RUNNING && consensus_is_leader(server) ? heir(server) : 0;
    if (to == 0) {
        stop_now(server, -signal);
        return;
    }
    server->phase = SERVER_LEAVING;
    server->stop_timer.fire = on_patience_over;
    server->stop_timer.data = server;
    env_timer_set(server->env, &server->stop_timer,
                  env_now_ns(server->env) + server->config.election_ns);
    struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .member = to};
    consensus_step(server, &event);
}

void stop_leader_changed(struct server *server)
{
    if (server->phase == SERVER_LEAVING && server->leader != 0 && !consensus_is_leader(server)) {
        stop_now(server, -server->stop_signal);
    }
}

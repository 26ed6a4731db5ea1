/* Loads the keys of a large snapshot that is installed already. Until then server->mvcc is a
 * stand-in. The old keys are freed first, so that only one key space is in memory.
 *
 * Meanwhile the member votes and appends entries, but applies none and does not campaign. Calls
 * that need keys wait (read_await_keys), and watches get no events. The log begins after the
 * snapshot, so there is no way back: as at a start, the member exits if it cannot read the file.
 * A transfer of the leadership to it fails. If the leader fails, and the quorum needs this member
 * but its log is the newest, there is no leader until the load ends. Leases are still renewed; with
 * --auth-strict, a renewal waits if it is denied or its login is newer than the snapshot.
 *
 * A voter acknowledges the snapshot and later entries at once, because the quorum may need it. Any
 * other member does so only after the load: leaders of all releases promote a learner for its
 * acknowledgements, and a new voter that then fails to load its keys can cost the quorum. */
#include "base/probe.h"
#include "log/consensus.h"
#include "node.h"
#include "observe.h"

struct load {
    struct snapshot_restore *restore;
    unsigned failures;      /* of attempts to read this snapshot */
    struct env_timer pause; /* set between two attempts */
};

static struct load *state_of(const struct server *server)
{
    return server->features[FEATURE_load];
}

bool snapshot_is_loading(const struct server *server)
{
    return server->mvcc != NULL && mvcc_is_stand_in(server->mvcc);
}

bool snapshot_delays_acknowledgements(const struct server *server)
{
    /* Raft acknowledges a snapshot in the step that installs it, before the server adopts it. */
    const struct mvcc *received = server->snapshots.mvcc;
    bool lacks_keys =
        snapshot_is_loading(server) || (received != NULL && mvcc_is_stand_in(received));
    /* A snapshot is often older than the entry that has added this member. */
    return lacks_keys && !server->joined_as_voter &&
           !raft_conf_is_voter(raft_conf(server->raft), server->id);
}

static void loaded(struct server *server, int status, const struct snapshot_head *head,
                   struct state *state, struct mvcc *mvcc, const char *words)
{
    (void)state; /* it was adopted when the snapshot was installed */
    struct load *load = state_of(server);
    load->restore = NULL;
    if (status == 0) {
        struct raft_event event = {.type = RAFT_EVENT_APPLIED, .index = head->index};
        snapshot_replace_keys(server, mvcc);
        observe_keys_loaded(server);
        consensus_release_held(server);
        consensus_step(server, &event);
        LOG(server->env, INFO, "loaded the keys of a snapshot", log_u64("index", head->index));
    } else if (++load->failures < SERVER_READ_ATTEMPTS) {
        LOG_REPEATED_ABOUT(server->env, WARN, ABOUT_SNAPSHOT_UNREADABLE, 1, 0,
                           "cannot read a snapshot; retrying", log_err(status),
                           log_str("where", words));
        env_timer_set(server->env, &load->pause,
                      env_now_ns(server->env) + server->config.election_ns);
    } else {
        LOG(server->env, ERROR,
            "cannot restore the snapshot at the beginning of the log; check the disk and start the "
            "member again; if the file is corrupt, restore the member from the others (member "
            "remove, member add)",
            log_err(status), log_str("where", words));
        stop_now(server, 1);
    }
}

static void turn(struct server *server)
{
    if (!snapshot_is_loading(server) || server->phase >= SERVER_REMOVED) {
        return;
    }
    /* The entries that arrive meanwhile wait on the disk. */
    struct raft_event event = {.type = RAFT_EVENT_SPILL};
    consensus_step(server, &event);
    struct load *load = state_of(server);
    if (load->restore == NULL && !env_timer_is_set(&load->pause) && retire_is_done(server)) {
        PROBE("server.keys_unloaded");
        load->restore = snapshot_restore(server, server->applied, RESTORE_ALL, loaded);
    }
}

static void pause_ended(struct env_timer *timer)
{
    (void)timer; /* the end of this turn begins the next attempt */
}

static void init(struct server *server)
{
    state_of(server)->pause.fire = pause_ended;
}

static void cancel(struct server *server)
{
    struct load *load = state_of(server);
    snapshot_restore_cancel(load->restore);
    env_timer_stop(server->env, &load->pause);
    load->restore = NULL;
    load->failures = 0;
}

const struct feature feature_load = {.state_bytes = sizeof(struct load),
                                     .init = init,
                                     .turn = turn,
                                     .replacing = cancel,
                                     .stop = cancel};

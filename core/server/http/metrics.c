/* The page /metrics, in the text format of Prometheus, with etcd's names. Metrics of parts that do
 * not exist here, such as the backend database and the Go runtime, are missing. */
#include "base/metrics.h"
#include "auth/access.h"
#include "base/fmt.h"
#include "grpc/counts.h"
#include "grpc/wire.h"
#include "http/http.h"
#include "links/links.h"
#include "log/consensus.h"
#include "rpc/rpc.h"
#include "watch/watch.h"

#define LABELS_MAX 256

struct sample {
    const char *name;
    const char *type;
    uint64_t value;
    const char *help;
};

static const char counter[] = "counter";
static const char gauge[] = "gauge";

static void write_samples(struct buf *out, const struct sample *samples, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        metrics_head(out, samples[i].name, samples[i].type, samples[i].help);
        metrics_value(out, samples[i].name, "", samples[i].value);
    }
}

#define WRITE(out, samples) write_samples(out, samples, sizeof(samples) / sizeof((samples)[0]))

static void write_member(const struct server *server, struct buf *out)
{
    const struct server_counts *counts = &server->counts;
    const struct sample samples[] = {
        {"etcd_server_has_leader", gauge, server->leader != 0, "1 if the member knows a leader."},
        {"etcd_server_is_leader", gauge, consensus_is_leader(server), "1 if the member leads."},
        {"etcd_server_is_learner", gauge, members_is_learner(server), "1 for a learner."},
        {"etcd_server_leader_changes_seen_total", counter, counts->leader_changes,
         "Leaders that the member has had since its start."},
        {"etcd_server_proposals_committed_total", gauge, server->commit, "The commit index."},
        {"etcd_server_proposals_applied_total", gauge, server->applied,
         "Index of the newest applied entry."},
        {"etcd_server_proposals_pending", gauge, server->waiting_count,
         "Requests that wait for a leader or for their entry."},
        {"etcd_server_proposals_failed_total", counter, counts->proposals_failed,
         "Requests whose entry was not applied in time."},
        {"etcd_server_read_indexes_failed_total", counter, counts->reads_failed,
         "Linearizable reads that no leader has confirmed in time."},
        {"etcd_server_health_success", counter, counts->healthy, "Good answers of /health."},
        {"etcd_server_health_failures", counter, counts->unhealthy, "Bad answers of /health."},
        {"etcd_server_quota_backend_bytes", gauge, server->config.quota_bytes,
         "The quota of the key space; 0: none."},
        {"etcd_server_snapshot_apply_in_progress_total", gauge, server->snapshots.receive != NULL,
         "1 while the member receives and loads a snapshot."},
        {"etcd_server_learner_promote_successes", counter, counts->promotions,
         "Learners that were promoted while the member was the leader."},
        {"etcd_debugging_auth_revision", gauge, access_of(server)->store.revision,
         "The revision of the users and roles."},
        {"etcd_disk_wal_write_bytes_total", gauge, storage_written_bytes(server->storage),
         "Bytes written to the log."},
        {"etcd_disk_defrag_inflight", gauge, defragment_is_running(server),
         "1 during a defragmentation."},
    };
    WRITE(out, samples);
    char labels[LABELS_MAX];
    metrics_head(out, "etcd_server_id", gauge, "The ID of the member, as a label.");
    fmt(labels, sizeof(labels), "server_id=\"%llx\"", (unsigned long long)server->id);
    metrics_value(out, "etcd_server_id", labels, 1);
    metrics_head(out, "etcd_cluster_version", gauge, "The version of the cluster, as a label.");
    fmt(labels, sizeof(labels), "cluster_version=\"%s\"", server->config.series);
    metrics_value(out, "etcd_cluster_version", labels, 1);
    metrics_head(out, "etcd_server_version", gauge, "The version of etcd's API, as a label.");
    fmt(labels, sizeof(labels), "server_version=\"%s\"", server->config.version);
    metrics_value(out, "etcd_server_version", labels, 1);
}

static void write_keys(const struct server *server, struct buf *out)
{
    const struct watch_stats watches = watch_stats_of(server);
    /* mvcc_compacted returns -1 before the first compaction. */
    revision_t compacted = mvcc_compacted(server->mvcc);
    const struct server_counts *counts = &server->counts;
    const struct sample samples[] = {
        {"etcd_mvcc_db_total_size_in_bytes", gauge, mvcc_size(server->mvcc),
         "Bytes of all keys with their revisions, which the quota limits."},
        {"etcd_debugging_mvcc_db_total_size_in_bytes", gauge, mvcc_size(server->mvcc),
         "The same, for older dashboards."},
        {"etcd_mvcc_db_total_size_in_use_in_bytes", gauge, mvcc_size(server->mvcc),
         "The same: nothing is kept that is not in use."},
        {"etcd_debugging_mvcc_keys_total", gauge, (uint64_t)mvcc_live(server->mvcc),
         "Number of keys."},
        {"etcd_debugging_mvcc_current_revision", gauge, (uint64_t)mvcc_revision(server->mvcc),
         "The newest revision."},
        {"etcd_debugging_mvcc_compact_revision", gauge, compacted > 0 ? (uint64_t)compacted : 0,
         "The revision of the newest compaction."},
        {"etcd_debugging_mvcc_watch_stream_total", gauge, watches.streams, "Streams of watches."},
        {"etcd_debugging_mvcc_watcher_total", gauge, watches.watches, "Watches."},
        {"etcd_debugging_mvcc_slow_watcher_total", gauge, watches.behind,
         "Watches that have not received everything yet."},
        {"etcd_debugging_mvcc_events_total", counter, counts->events, "Events sent to watches."},
        {"etcd_debugging_mvcc_pending_events_total", gauge, watches.queued,
         "Watches with events that wait to be sent; each counts as one."},
        {"etcd_debugging_lease_granted_total", counter, counts->leases_granted, "Granted leases."},
        {"etcd_debugging_lease_renewed_total", counter, counts->leases_renewed,
         "Renewals of leases, which only the leader counts."},
        {"etcd_debugging_lease_revoked_total", counter, counts->leases_revoked,
         "Leases that were revoked or have expired."},
        {"etcd_debugging_server_lease_expired_total", counter, counts->leases_expired,
         "Leases that have expired."},
        {"etcd_mvcc_put_total", counter, counts->puts, "Applied puts."},
        {"etcd_mvcc_delete_total", counter, counts->deletions, "Applied deletions."},
        {"etcd_mvcc_txn_total", counter, counts->txns, "Transactions."},
        {"etcd_mvcc_range_total", counter, counts->ranges, "Answered ranges."},
        {"etcd_debugging_mvcc_put_total", counter, counts->puts, "For older dashboards."},
        {"etcd_debugging_mvcc_delete_total", counter, counts->deletions, "For older dashboards."},
        {"etcd_debugging_mvcc_txn_total", counter, counts->txns, "For older dashboards."},
        {"etcd_debugging_mvcc_range_total", counter, counts->ranges, "For older dashboards."},
        {"etcd_debugging_mvcc_total_put_size_in_bytes", gauge, counts->put_bytes,
         "Bytes of the keys and values of all applied puts."},
    };
    WRITE(out, samples);
    metrics_head(out, "etcd_disk_wal_fsync_duration_seconds", "histogram",
                 "How long writes to the log with their syncs took.");
    metrics_histogram(out, "etcd_disk_wal_fsync_duration_seconds", "",
                      storage_sync_times(server->storage));
}

/* The traffic with each other member ----------------------------------------------------------- */

static void write_peer_counter(const struct server *server, struct buf *out, const char *name,
                               const char *side, size_t offset, const char *help)
{
    metrics_head(out, name, counter, help);
    for (size_t i = 0; i < server->members.count; i++) {
        char labels[LABELS_MAX];
        member_id_t id = server->members.members[i]->id;
        const struct peer_traffic *traffic = peers_traffic(&server->peers, id);
        if (traffic != NULL) {
            uint64_t value;
            memcpy(&value, (const uint8_t *)traffic + offset, sizeof(value));
            fmt(labels, sizeof(labels), "%s=\"%llx\"", side, (unsigned long long)id);
            metrics_value(out, name, labels, value);
        }
    }
}

static void write_links(const struct server *server, struct buf *out)
{
    static const char name[] = "etcd_network_active_peers";
    metrics_head(out, name, gauge, "1 if this member is connected to the other one.");
    for (size_t i = 0; i < server->members.count; i++) {
        char labels[LABELS_MAX];
        member_id_t id = server->members.members[i]->id;
        if (id != server->id) {
            fmt(labels, sizeof(labels), "Local=\"%llx\",Remote=\"%llx\"",
                (unsigned long long)server->id, (unsigned long long)id);
            metrics_value(out, name, labels, peers_up_since(&server->peers, id) >= 0);
        }
    }
}

static void write_peers(const struct server *server, struct buf *out)
{
    static const char round_trip[] = "etcd_network_peer_round_trip_time_seconds";
    write_links(server, out);
    write_peer_counter(server, out, "etcd_network_peer_sent_bytes_total", "To",
                       offsetof(struct peer_traffic, sent_bytes), "Bytes sent to the member.");
    write_peer_counter(server, out, "etcd_network_peer_received_bytes_total", "From",
                       offsetof(struct peer_traffic, received_bytes),
                       "Bytes received from the member.");
    write_peer_counter(server, out, "etcd_network_peer_sent_failures_total", "To",
                       offsetof(struct peer_traffic, sent_failures),
                       "Records that could not be sent to the member.");
    metrics_head(out, round_trip, "histogram", "How long pings to the member took.");
    for (size_t i = 0; i < server->members.count; i++) {
        char labels[LABELS_MAX];
        member_id_t id = server->members.members[i]->id;
        const struct peer_traffic *traffic = peers_traffic(&server->peers, id);
        if (traffic != NULL) {
            fmt(labels, sizeof(labels), "To=\"%llx\"", (unsigned long long)id);
            metrics_histogram(out, round_trip, labels, &traffic->round_trips);
        }
    }
}

/* Calls of clients ----------------------------------------------------------------------------- */

static const char *type_of(const struct grpc_method *method)
{
    static const char *const types[] = {"unary", "server_stream", "client_stream", "bidi_stream"};
    return types[2 * method->client_streams + method->server_streams];
}

static void method_labels(const struct grpc_service *service, const struct grpc_method *method,
                          char *labels)
{
    fmt(labels, LABELS_MAX, "grpc_method=\"%s\",grpc_service=\"%s\",grpc_type=\"%s\"", method->name,
        service->name, type_of(method));
}

/* The counts of a method that are shown as metrics. */
enum call_count {
    CALLS_STARTED,
    CALLS_ENDED, /* number of calls that have ended, for each status */
    MESSAGES_RECEIVED,
    MESSAGES_SENT
};

static void write_method(const struct grpc_service *service, const struct grpc_method *method,
                         const struct grpc_method_counts *counts, enum call_count what,
                         const char *name, struct buf *out)
{
    char labels[LABELS_MAX];
    if (what != CALLS_ENDED) {
        method_labels(service, method, labels);
        metrics_value(out, name, labels,
                      what == CALLS_STARTED       ? counts->started
                      : what == MESSAGES_RECEIVED ? counts->received
                                                  : counts->sent);
        return;
    }
    for (int status = 0; status < GRPC_STATUSES; status++) {
        fmt(labels, sizeof(labels),
            "grpc_code=\"%s\",grpc_method=\"%s\",grpc_service=\"%s\",grpc_type=\"%s\"",
            grpc_status_name(status), method->name, service->name, type_of(method));
        metrics_value(out, name, labels, counts->ended[status]);
    }
}

static void write_times(const struct port *port, struct buf *out)
{
    static const char name[] = "grpc_server_handling_seconds";
    const struct grpc_method_counts *counts = port->counts.methods;
    metrics_head(out, name, "histogram", "How long calls took.");
    for (size_t s = 0; s < port->service_count; s++) {
        for (size_t m = 0; m < port->services[s]->count; m++) {
            char labels[LABELS_MAX];
            method_labels(port->services[s], &port->services[s]->methods[m], labels);
            metrics_histogram(out, name, labels, &counts++->times);
        }
    }
}

static void write_calls(const struct server *server, struct buf *out)
{
    static const struct {
        const char *name;
        enum call_count what;
        const char *help;
    } metrics[] = {
        {"grpc_server_started_total", CALLS_STARTED, "Calls that have begun."},
        {"grpc_server_handled_total", CALLS_ENDED, "Calls that have ended."},
        {"grpc_server_msg_received_total", MESSAGES_RECEIVED, "Messages from clients."},
        {"grpc_server_msg_sent_total", MESSAGES_SENT, "Messages to clients."},
    };
    const struct port *port = &server->clients;
    for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++) {
        const struct grpc_method_counts *counts = port->counts.methods;
        metrics_head(out, metrics[i].name, counter, metrics[i].help);
        for (size_t s = 0; s < port->service_count; s++) {
            for (size_t m = 0; m < port->services[s]->count; m++) {
                write_method(port->services[s], &port->services[s]->methods[m], counts++,
                             metrics[i].what, metrics[i].name, out);
            }
        }
    }
    if (port->times_calls) {
        write_times(port, out);
    }
    const struct sample samples[] = {
        {"etcd_network_client_grpc_received_bytes_total", counter, port->received_bytes,
         "Bytes from gRPC clients."},
        {"etcd_network_client_grpc_sent_bytes_total", counter, port->sent_bytes,
         "Bytes to gRPC clients."},
    };
    WRITE(out, samples);
}

static void write_process(const struct server *server, struct buf *out)
{
    struct env_usage usage;
    env_usage(server->env, &usage);
    const struct sample samples[] = {
        {"process_resident_memory_bytes", gauge, usage.resident_bytes, "Memory in use."},
        {"process_virtual_memory_bytes", gauge, usage.virtual_bytes, "Address space in use."},
        {"process_virtual_memory_max_bytes", gauge, usage.virtual_bytes_max, "Its limit."},
        {"os_fd_used", gauge, usage.open_files, "Open files and connections."},
        {"os_fd_limit", gauge, env_open_max(server->env), "Limit of open files."},
        {"process_open_fds", gauge, usage.open_files, "Open files and connections."},
        {"process_max_fds", gauge, env_open_max(server->env), "Limit of open files."},
        {"process_start_time_seconds", gauge, (uint64_t)(server->started_wall_ns / SEC_NS),
         "Start of the process, in seconds since 1970."},
    };
    WRITE(out, samples);
    metrics_head(out, "process_cpu_seconds_total", counter, "Processor time.");
    metrics_seconds(out, "process_cpu_seconds_total", (uint64_t)usage.cpu_ns);
}

bool page_metrics(struct server *server, struct http_exchange *exchange,
                  const struct http_request *request, const struct http_field *fields,
                  size_t field_count)
{
    if (!slice_eq_str(request->path, "/metrics")) {
        return false;
    }
    struct buf out;
    buf_init(&out, server->env->mem);
    write_member(server, &out);
    write_keys(server, &out);
    write_peers(server, &out);
    write_calls(server, &out);
    write_process(server, &out);
    const struct http_answer answer = {.status = 200,
                                       .content_type = "text/plain; version=0.0.4; charset=utf-8",
                                       .fields = fields,
                                       .field_count = field_count,
                                       .body = buf_slice(&out)};
    http_answer(exchange, &answer);
    buf_fini(&out);
    return true;
}

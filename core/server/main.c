/* Start and end of the program, and the end of each turn. */
#include "auth/access.h"
#include "base/assert.h"
#include "base/fmt.h"
#include "base/version.h"
#include "boot/boot.h"
#include "config_file.h"
#include "http/http.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "rpc/rpc.h"
#include "rpc/txn.h"

/* Maximum number of connections to --listen-metrics-urls. */
#define METRICS_CONNECTIONS 32

static void say(struct env *env, enum env_output to, const char *text)
{
    env_print(env, to, slice_str(text));
}

static void ports_closed(struct port *port)
{
    stop_continue(port->data);
}

static void link_incoming(struct port *port, struct env_incoming *incoming)
{
    struct server *server = port->data;
    if (server->phase >= SERVER_RUNNING && server->phase < SERVER_STOPPING) {
        peers_accept(&server->peers, incoming);
    }
}

static const struct port_events client_events = {
    .name = "client",
    .page = pages_client,
    .closed = ports_closed,
};

static const struct port_events peer_port_events = {
    .name = "peer",
    .page = pages_peer,
    .link = link_incoming,
    .closed = ports_closed,
};

static const struct port_events metrics_events = {
    .name = "metrics",
    .page = pages_metrics,
    .closed = ports_closed,
};

static void set_client_limits(struct port *port, const struct server_config *config)
{
    struct http2_options *http2 = &port->grpc.http2;
    port->grpc.message_max = (size_t)config->request_bytes_max + GRPC_MESSAGE_SLACK;
    /* JSON has bytes in base64, which needs more space. */
    port->pages.body_max = 2 * port->grpc.message_max;
    if (config->streams_max < http2->streams_max) {
        http2->streams_max = config->streams_max;
    }
    http2->ping_min_ns = config->keepalive_min_ns;
    budget_set_size(&port->budget, (size_t)config->client_memory_max);
    port->times_calls = config->metrics_extensive;
    port->keepalive_interval_ns = config->keepalive_interval_ns;
    port->keepalive_timeout_ns = config->keepalive_timeout_ns;
}

static void init(struct server *server, struct env *env)
{
    server->env = env;
    list_init(&server->held);
    list_init(&server->late);
    list_init(&server->pending);
    map_init(&server->pending_of_call, env->mem);
    map_init(&server->shares, env->mem);
    buf_init(&server->record, env->mem);
    raft_message_space_init(&server->space, env->mem);
    membership_init(&server->members, env->mem);
    requests_init(server);
    reads_init(server);
    features_init(server);
    snapshots_init(server);
    port_init(&server->clients, env, &client_events, server, rpc_services, rpc_service_count);
    set_client_limits(&server->clients, &server->config);
    port_init(&server->peer_port, env, &peer_port_events, server, NULL, 0);
    port_init(&server->metrics_port, env, &metrics_events, server, NULL, 0);
    server->metrics_port.connections_max = METRICS_CONNECTIONS;
    server->started_wall_ns = env_wall_ns(env);
    peers_init(&server->peers, env, &link_events, server, server->config.election_ns);
}

/* Prints the error as one line and exits. Called before anything is opened. */
static void refuse(struct server *server, int err, const char *why)
{
    struct env *env = server->env;
    char line[768];
    if (err == ERR_USAGE) {
        fmt(line, sizeof(line), "%s\nsee 'quorated --help'\n", why);
    } else {
        fmt(line, sizeof(line), "error verifying flags, %s. See 'quorated --help'.\n", why);
    }
    say(env, ENV_STDERR, line);
    mem_free(env->mem, server);
    env_exit(env, err == ERR_USAGE ? 2 : 1, true);
}

static void answer_and_end(struct server *server)
{
    struct env *env = server->env;
    struct buf text;
    buf_init(&text, env->mem);
    if (server->config.show_version) {
        buf_printf(&text, "quorated (Quorate) %s\netcd API: %s\n", QUORATE_VERSION,
                   SERVER_ETCD_VERSION);
    } else {
        config_help(&text);
    }
    env_print(env, ENV_STDOUT, buf_slice(&text));
    buf_fini(&text);
    config_fini(&server->config, env);
    mem_free(env->mem, server);
    env_exit(env, 0, true);
}

/* Returns why the member cannot listen at the URL. */
static const char *why_not_listening(const struct url *url, int err)
{
    if (url->local && err == ERR_PERMISSION) {
        return "the directory does not exist, or this process may not write to it";
    }
    if (!url->local && err == ERR_ADDR_INVALID) {
        return "this machine does not have this address; 0.0.0.0 stands for all that it has";
    }
    return err_text(err);
}

static bool listen_all(struct server *server, struct port *port, const struct config_urls *urls,
                       struct env_tls *tls, enum port_use use)
{
    for (size_t i = 0; i < urls->count; i++) {
        const struct url *url = &urls->url[i];
        int rv = port_listen(port, url->host, url->port, url->secure ? tls : NULL, use);
        if (rv != 0) {
            char why[512];
            char where[HOST_PORT_MAX];
            host_port_format(where, sizeof(where), url->host, url->port);
            fmt(why, sizeof(why), "listen %s%s: %s", url->local ? "" : "tcp ", where,
                why_not_listening(url, rv));
            server_fatal(server, why);
            return false;
        }
    }
    return true;
}

static bool open_ports(struct server *server)
{
    const struct server_config *config = &server->config;
    struct env_tls *tls = server->client_tls;
    return listen_all(server, &server->metrics_port, &config->listen_metrics, tls, PORT_ALL) &&
           listen_all(server, &server->peer_port, &config->listen_peer, server->peer_port_tls,
                      PORT_ALL) &&
           listen_all(server, &server->clients, &config->listen_client, tls,
                      config->listen_http.count > 0 ? PORT_CALLS : PORT_ALL) &&
           listen_all(server, &server->clients, &config->listen_http, tls, PORT_PAGES);
}

/* Of the system's limit of open files, clients get what remains after a reserve for the disk and
 * the links between members. etcd reserves as many. */
#define OPEN_RESERVED 150
/* Connections for HTTP pages of the peer port. If clients may use all other files, the minimum is
 * taken from the reserve. */
#define PEER_PAGES_MIN 32
#define PEER_PAGES_MAX 1024

static bool share_open_files(struct server *server)
{
    size_t all = env_open_max(server->env);
    size_t *clients = &server->clients.connections_max;
    if (all <= OPEN_RESERVED) {
        char why[160];
        fmt(why, sizeof(why),
            "the process may open only %zu files, and %d are kept for the log and the other "
            "members; raise the limit (ulimit -n, LimitNOFILE= in a systemd unit)",
            all, OPEN_RESERVED);
        server_fatal(server, why);
        return false;
    }
    size_t left = all - OPEN_RESERVED;
    *clients = *clients < left ? *clients : left;
    left -= *clients;
    left = left < PEER_PAGES_MIN ? PEER_PAGES_MIN : left;
    server->peer_port.connections_max = left < PEER_PAGES_MAX ? left : PEER_PAGES_MAX;
    return true;
}

static void begin(struct server *server)
{
    struct env *env = server->env;
    env->log_level = server->config.log_level;
    init(server, env);
    env_at_stop(env, stop_asked, server);
    env_at_turn_end(env, server_turn_end, server);
    LOG(env, INFO, "starting a member", log_str("name", server->config.name),
        log_str("version", QUORATE_VERSION), log_str("data-dir", server->config.data_dir),
        log_duration("heartbeat", server->config.heartbeat_ns),
        log_duration("election", server->config.election_ns));
    for (size_t i = 0; i < config_absent_count; i++) {
        if (server->config.without_effect[i]) {
            LOG(env, WARN, "a setting has no effect", log_str("flag", config_absents[i].name),
                log_str("reason", config_absents[i].why));
        }
    }
    for (size_t i = 0; i < CONFIG_GATES; i++) {
        if (server->config.gate_without_effect[i]) {
            LOG(env, WARN, "a setting has no effect", log_str("feature-gate", config_gates[i].name),
                log_str("reason", config_gates[i].why));
        }
    }
    if (share_open_files(server) && secure_open(server) && signed_open(server) &&
        open_ports(server)) {
        server_boot(server);
    }
}

static void file_loaded(void *data, int err, struct slice text)
{
    struct server *server = data;
    const char *file = server->config.file;
    char why[640];
    char line[768];
    if (err != 0) {
        fmt(why, sizeof(why), "%s", err_text(err));
    } else {
        err = config_read_file(&server->config, server->env, text, why, sizeof(why));
    }
    if (err != 0) {
        fmt(line, sizeof(line), "%s: %s", file, why);
        refuse(server, ERR_INVALID, line);
        return;
    }
    begin(server);
}

static void start(struct env *env)
{
    char why[640];
    struct server *server = mem_zalloc(env->mem, 1, sizeof(*server));
    server->env = env;
    int rv = config_read(&server->config, env, why, sizeof(why));
    if (rv != 0) {
        refuse(server, rv, why);
        return;
    }
    if (server->config.show_version || server->config.show_help) {
        answer_and_end(server);
        return;
    }
    if (server->config.file[0] != '\0') {
        LOG(env, INFO, "reading the configuration file; other flags and variables are ignored",
            log_str("file", server->config.file));
        config_file_load(env, server->config.file, file_loaded, server);
        return;
    }
    /* Only the name is logged, because the value may be a secret. */
    size_t at = 0;
    for (const char *name; (name = config_unknown_var(env, &at)) != NULL;) {
        LOG(env, WARN, "unrecognized environment variable", log_str("variable", name));
    }
    begin(server);
}

const struct env_program server_program = {"quorated", start};

void server_fatal(struct server *server, const char *why)
{
    LOG(server->env, ERROR, why, log_str("name", server->config.name));
    stop_now(server, 1);
}

/* Does nothing itself: the work is done at the end of the timer's turn. */
static void on_hurry(struct env_timer *timer)
{
    (void)timer;
}

static bool is_serving(const struct server *server)
{
    return server->raft != NULL && !server->halted && server->phase < SERVER_REMOVED;
}

/* Starts another turn at once if this one leaves work that waits for no event. */
static void plan_next_turn(struct server *server, bool unflushed)
{
    bool work = server->hurried || !list_empty(&server->gathered) || reads_are_due(server);
    if (unflushed || (work && is_serving(server))) {
        server->hurry_timer.fire = on_hurry;
        env_timer_set(server->env, &server->hurry_timer, env_now_ns(server->env));
    }
}

void server_turn_end(void *data)
{
    struct server *server = data;
    bool unflushed = false;
    server->hurried = false;
    if (is_serving(server)) {
        level_consider(server);
        requests_flush(server);
        apply_committed(server);
        reads_applied(server);
        /* Clients whose reads were just answered, or this member, may have submitted new
         * requests. */
        requests_flush(server);
        snapshot_consider(server);
        alarm_consider(server);
        features_turn(server);
        /* The features may have begun reads and submitted requests. */
        reads_applied(server);
        requests_flush(server);
    }
    if (server->storage != NULL && server->phase < SERVER_STOPPING) {
        late_read(server);
        storage_flush(server->storage);
    }
    struct port *const ports[] = {&server->clients, &server->peer_port, &server->metrics_port};
    for (size_t i = 0; i < sizeof(ports) / sizeof(ports[0]); i++) {
        if (!ports[i]->closing && port_flush(ports[i])) {
            unflushed = true;
        }
    }
    plan_next_turn(server, unflushed);
}

void server_end(struct server *server)
{
    struct env *env = server->env;
    int code = server->exit_code;
    struct obs_event event;
    memset(&event, 0, sizeof(event));
    event.kind = OBS_EXIT;
    event.member = server->id;
    event.exit.code = code;
    env_observe(env, &event);
    LOG(env, INFO, "stopped", log_i64("code", code));
    env_at_turn_end(env, NULL, NULL);
    env_timer_stop(env, &server->hurry_timer);
    consensus_fini(server);
    force_free(server);
    ASSERT(list_empty(&server->pending));
    txn_abandon(server);
    features_fini(server);
    map_fini(&server->pending_of_call);
    map_fini(&server->shares);
    mvcc_free(server->mvcc);
    membership_fini(&server->members);
    storage_free(server->storage);
    raft_message_space_fini(&server->space);
    map_fini(&server->waiting);
    buf_fini(&server->record);
    config_fini(&server->config, env);
    mem_free(env->mem, server);
    env_exit(env, code, true);
}

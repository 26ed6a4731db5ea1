/* Publishes the member's name and client URLs to its cluster through the log, once in each start.
 * The member serves no client before that entry is applied here (as etcd: its ready channel). */
#include "base/assert.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "log/consensus.h"
#include "node.h"
#include "observe.h"
#include "rpc/rpc.h"

static void on_timer(struct env_timer *timer);

/* A proposal that is forwarded to the leader can be lost, so it is repeated within the attempt. */
static void set_timer(struct server *server)
{
    int64_t repeat_ns = env_now_ns(server->env) + 2 * server->config.election_ns;
    bool repeats = server->publication == PUBLICATION_SENT && repeat_ns < server->publish_until_ns;
    server->publish_timer.fire = on_timer;
    server->publish_timer.data = server;
    env_timer_set(server->env, &server->publish_timer,
                  repeats ? repeat_ns : server->publish_until_ns);
}

static void submit(struct server *server)
{
    struct membership_publish publish = {
        .id = server->id, .name = slice_str(server->config.name), .instance = server->instance};
    const struct config_urls *urls = &server->config.advertise_client;
    publish.client_urls.count = urls->count;
    memcpy(publish.client_urls.at, urls->text, urls->count * sizeof(urls->text[0]));
    struct request *request = request_new(server, ENTRY_PUBLISH, NULL);
    membership_publish_encode(&publish, &request->payload);
    server->publication = server->leader != 0 ? PUBLICATION_SENT : PUBLICATION_PARKED;
    set_timer(server);
    request_submit(request, server->publish_until_ns);
}

static void on_timer(struct env_timer *timer)
{
    struct server *server = timer->data;
    if (env_now_ns(server->env) < server->publish_until_ns) {
        PROBE("server.published_again");
        submit(server);
        return;
    }
    LOG_REPEATED(server->env, ERROR, 1, 0, "publish error: etcdserver: request timed out",
                 log_hex("member", server->id));
    publish_start(server);
}

void publish_start(struct server *server)
{
    server->publish_until_ns = env_now_ns(server->env) + server_request_timeout_ns(server);
    submit(server);
}

void publish_leader_elected(struct server *server)
{
    if (server->published || server->phase != SERVER_RUNNING) {
        return;
    }
    if (server->publication == PUBLICATION_SENT) {
        /* The former leader may have lost the entry. A second one does no harm. */
        PROBE("server.published_to_new_leader");
        publish_start(server);
    } else if (server->publication == PUBLICATION_PARKED) {
        server->publication = PUBLICATION_SENT;
        set_timer(server);
    }
}

void publish_serve(struct server *server)
{
    LOG(server->env, INFO, "published; ready to serve client requests",
        log_hex("member", server->id), log_hex("cluster", server->cluster_id));
    port_serve(&server->clients);
    env_tell_state(server->env, ENV_READY);
    observe_published(server);
}

void publish_applied(struct server *server)
{
    if (server->published) {
        return;
    }
    server->published = true;
    env_timer_stop(server->env, &server->publish_timer);
    if (corruption_is_checked(server)) {
        publish_serve(server);
    }
}

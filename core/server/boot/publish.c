/* Publishes the member's name and client URLs to its cluster through the log, once in each start.
 * The member serves no client before that entry is applied here (as etcd: its ready channel). */
#include "base/assert.h"
#include "base/probe.h"
#include "boot/boot.h"
#include "log/consensus.h"
#include "node.h"
#include "observe.h"
#include "rpc/rpc.h"

static void on_retry(struct env_timer *timer)
{
    struct server *server = timer->data;
    LOG_REPEATED(server->env, ERROR, 1, 0, "publish error: etcdserver: request timed out",
                 log_hex("member", server->id));
    publish_start(server);
}

void publish_start(struct server *server)
{
    struct membership_publish publish = {
        .id = server->id, .name = slice_str(server->config.name), .instance = server->instance};
    const struct config_urls *urls = &server->config.advertise_client;
    publish.client_urls.count = urls->count;
    memcpy(publish.client_urls.at, urls->text, urls->count * sizeof(urls->text[0]));
    /* The request expires together with the timer, which submits a new one. */
    int64_t until = env_now_ns(server->env) + server_request_timeout_ns(server);
    struct request *request = request_new(server, ENTRY_PUBLISH, NULL);
    membership_publish_encode(&publish, &request->payload);
    server->publish_timer.fire = on_retry;
    server->publish_timer.data = server;
    env_timer_set(server->env, &server->publish_timer, until);
    server->publication = server->leader != 0 ? PUBLICATION_SENT : PUBLICATION_PARKED;
    request_submit(request, until);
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

/* HTTP pages of the client port and of the peer port (etcd: etcdserver/api/etcdhttp). */
#include "base/fmt.h"
#include "base/list.h"
#include "base/probe.h"
#include "http/http.h"
#include "links/links.h"
#include "node.h"

static void page_version(struct server *server, struct http_exchange *exchange,
                         const struct http_field *fields, size_t count)
{
    char body[160];
    bool decided = server->cluster_version[0] != '\0';
    fmt(body, sizeof(body), "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s%s\"}",
        server->config.version, decided ? server->config.series : "not_decided",
        decided ? ".0" : "");
    const struct http_answer answer = {.status = 200,
                                       .content_type = "application/json",
                                       .fields = fields,
                                       .field_count = count,
                                       .body = slice_str(body)};
    http_answer(exchange, &answer);
}

/* If the path has empty or dot segments, redirects the client to the path without them, as Go's
 * ServeMux does, and returns true. */
static bool redirect(struct server *server, struct http_exchange *exchange,
                     const struct http_request *request, const struct http_field *fields,
                     size_t count)
{
    struct buf clean;
    buf_init(&clean, server->env->mem);
    http_path_clean(request->path, &clean);
    bool rooted = request->path.len == 0 || request->path.ptr[0] == '/';
    bool moved = rooted && !slice_eq(buf_slice(&clean), request->path);
    if (moved) {
        http_answer_moved(exchange, buf_slice(&clean), request->query, fields, count);
    }
    buf_fini(&clean);
    return moved;
}

void pages_client(struct port *port, struct http_exchange *exchange,
                  const struct http_request *request)
{
    struct server *server = port->data;
    size_t count;
    const struct http_field *fields = origins_fields(server, request, &count);
    if (origins_refused(server, exchange, request)) {
        return;
    }
    if (slice_eq_str(request->method, "OPTIONS")) {
        /* A browser asks what pages of other origins may do (CORS); the header fields answer
         * that. */
        const struct http_answer answer = {.status = 200, .fields = fields, .field_count = count};
        http_answer(exchange, &answer);
        return;
    }
    if (redirect(server, exchange, request, fields, count) ||
        (server->config.gateway && gateway_request(server, exchange, request, fields, count)) ||
        page_health(server, exchange, request, fields, count) ||
        page_metrics(server, exchange, request, fields, count) ||
        page_log_level(server, exchange, request, fields, count) ||
        page_discovery(server, exchange, request, fields, count)) {
        return;
    }
    if (!slice_eq_str(request->path, "/version")) {
        http_answer_not_found(exchange, fields, count);
    } else if (!slice_eq_str(request->method, "GET")) {
        http_answer_not_allowed(exchange, "GET", fields, count);
    } else {
        page_version(server, exchange, fields, count);
    }
}

void pages_metrics(struct port *port, struct http_exchange *exchange,
                   const struct http_request *request)
{
    struct server *server = port->data;
    if (!redirect(server, exchange, request, NULL, 0) &&
        !page_health(server, exchange, request, NULL, 0) &&
        !page_metrics(server, exchange, request, NULL, 0)) {
        http_answer_not_found(exchange, NULL, 0);
    }
}

void pages_peer(struct port *port, struct http_exchange *exchange,
                const struct http_request *request)
{
    struct server *server = port->data;
    char cluster[20];
    fmt(cluster, sizeof(cluster), "%llx", (unsigned long long)server->cluster_id);
    const struct http_field id = {slice_str("X-Etcd-Cluster-Id"), slice_str(cluster)};
    bool version = slice_eq_str(request->path, "/version");
    if (redirect(server, exchange, request, NULL, 0)) {
        return;
    }
    if (!version && !slice_eq_str(request->path, "/members")) {
        http_answer_not_found(exchange, NULL, 0);
        return;
    }
    if (!slice_eq_str(request->method, "GET")) {
        http_answer_not_allowed(exchange, "GET", NULL, 0);
        return;
    }
    if (version) {
        page_version(server, exchange, NULL, 0);
        return;
    }
    if (server->members.count == 0) {
        /* This member has joined but has no entries yet. Another joining member that asks here must
         * not take an empty list for the cluster's; with this error it asks the next member. */
        PROBE("server.members_not_known_yet");
        http_answer_error(exchange, 503, "the member has no list of members yet\n", &id, 1);
        return;
    }
    struct buf body;
    buf_init(&body, server->env->mem);
    membership_write_json(&server->members, &body);
    const struct http_answer answer = {.status = 200,
                                       .content_type = "application/json",
                                       .fields = &id,
                                       .field_count = 1,
                                       .body = buf_slice(&body)};
    http_answer(exchange, &answer);
    buf_fini(&body);
}

/* HTTP pages and the JSON API. Private to core/server. */
#ifndef SERVER_HTTP_H
#define SERVER_HTTP_H

#include "node.h"
#include "pb/pb.h"

/* Defined in pages.c. */
void pages_client(struct port *port, struct http_exchange *exchange,
                  const struct http_request *request);
void pages_peer(struct port *port, struct http_exchange *exchange,
                const struct http_request *request);
void pages_metrics(struct port *port, struct http_exchange *exchange,
                   const struct http_request *request);

/* Defined in origins.c. */
/* Returns the header fields that allow the origin of the request to read the answer, if it may. */
const struct http_field *origins_fields(const struct server *server,
                                        const struct http_request *request, size_t *count);
/* Returns true, and answers the request, if it names a host that is not in --host-whitelist. */
bool origins_refused(const struct server *server, struct http_exchange *exchange,
                     const struct http_request *request);

/* The following functions answer a request and return true, or return false because the path
 * belongs to other pages. The fields are added to the answer; their texts are constant. */

/* Defined in health.c. */
bool page_health(struct server *server, struct http_exchange *exchange,
                 const struct http_request *request, const struct http_field *fields,
                 size_t field_count);

/* Defined in metrics.c. */
bool page_metrics(struct server *server, struct http_exchange *exchange,
                  const struct http_request *request, const struct http_field *fields,
                  size_t field_count);

/* Defined in log_level.c. */
bool page_log_level(struct server *server, struct http_exchange *exchange,
                    const struct http_request *request, const struct http_field *fields,
                    size_t field_count);

/* Defined in discovery/service.c. */
bool page_discovery(struct server *server, struct http_exchange *exchange,
                    const struct http_request *request, const struct http_field *fields,
                    size_t field_count);

/* Defined in gateway.c. */
bool gateway_request(struct server *server, struct http_exchange *exchange,
                     const struct http_request *request, const struct http_field *fields,
                     size_t field_count);

/* Defined in gateway_routes.c. */
struct gateway_route {
    const char *path; /* path after the version, such as "/kv/range" */
    const ProtobufCServiceDescriptor *service;
    const char *method;
};
/* Returns the route of a path such as "/v3/kv/range", or NULL. */
const struct gateway_route *gateway_route_find(struct slice path);
/* Returns the types of the route's request and response, with the fields of etcd 3.7. */
const ProtobufCMethodDescriptor *gateway_route_types(const struct gateway_route *route);

#endif

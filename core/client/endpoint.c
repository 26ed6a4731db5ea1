/* Endpoints: connects to them and waits between attempts. balancer.c chooses one for each call. */
#include "base/assert.h"
#include "base/probe.h"
#include "base/text.h"
#include "client/policy.h"
#include "private.h"

static void backoff_over(struct env_timer *timer)
{
    struct endpoint *endpoint = timer->data;
    endpoint_dial(endpoint);
}

static void wait_to_dial(struct endpoint *endpoint)
{
    struct client *client = endpoint->client;
    int64_t wait_ns = policy_backoff_ns(endpoint->failures, &client->backoff_rng);
    endpoint->failures++;
    endpoint->state = ENDPOINT_WAITING;
    env_timer_set(client->env, &endpoint->timer, env_now_ns(client->env) + wait_ns);
}

void endpoint_dial(struct endpoint *endpoint)
{
    ASSERT(endpoint->conn == NULL);
    if (!endpoint->valid) {
        PROBE("client.endpoint_invalid");
        wait_to_dial(endpoint);
        return;
    }
    endpoint->state = ENDPOINT_DIALING;
    endpoint->conn = client_conn_dial(endpoint);
}

void endpoint_ready(struct endpoint *endpoint)
{
    ASSERT(endpoint->state == ENDPOINT_DIALING);
    endpoint->state = ENDPOINT_READY;
    endpoint->failures = 0;
    endpoint->failed = 0;
    if (endpoint->client->balancer->ready != NULL) {
        endpoint->client->balancer->ready(endpoint);
    }
    calls_send(endpoint->client);
}

/* Handles the loss of the endpoint's connection. Reconnects at once if the connection had been
 * ready, otherwise after a wait (grpc-go, resetTransport). */
void endpoint_lost(struct endpoint *endpoint)
{
    bool was_ready = endpoint->state == ENDPOINT_READY;
    endpoint->conn = NULL;
    if (endpoint->client->closing) {
        endpoint->state = ENDPOINT_WAITING;
    } else if (was_ready) {
        PROBE("client.redial");
        endpoint->state = ENDPOINT_WAITING;
        endpoint->client->balancer->lost(endpoint);
    } else {
        wait_to_dial(endpoint);
    }
}

void endpoint_leave(struct endpoint *endpoint)
{
    struct conn *conn = endpoint->conn;
    env_timer_stop(endpoint->client->env, &endpoint->timer);
    endpoint->state = ENDPOINT_WAITING;
    endpoint->failures = 0;
    endpoint->conn = NULL;
    if (conn != NULL) {
        conn->endpoint = NULL;
        client_conn_flush(conn);
    }
}

bool client_is_ready(const struct client *client, size_t number)
{
    return number > 0 && number <= client->endpoint_count &&
           client->endpoints[number - 1].state == ENDPOINT_READY;
}

void client_explain(const struct client *client, struct buf *text)
{
    for (size_t i = 0; i < client->endpoint_count; i++) {
        const struct endpoint *endpoint = &client->endpoints[i];
        if (endpoint->state == ENDPOINT_READY || endpoint->trouble == NULL) {
            continue;
        }
        buf_printf(text, " (%s: %s)", endpoint->name, endpoint->trouble);
    }
}

/* Returns why an endpoint is not ready; NULL: it was not needed, or `trouble` has the reason. */
static const char *why_unreached(const struct endpoint *endpoint)
{
    bool idle = endpoint->state == ENDPOINT_WAITING && endpoint->failed == 0;
    if (endpoint->state == ENDPOINT_READY || endpoint->trouble != NULL) {
        return NULL;
    }
    if (!endpoint->valid) {
        return "not HOST:PORT or a URL with http, https or unix";
    }
    if (endpoint->state == ENDPOINT_DIALING && endpoint->conn->grpc != NULL) {
        return "connected, but the server does not answer; after its start, a member answers only "
               "when it has found a leader";
    }
    if (endpoint->failed == ERR_NOT_FOUND) {
        return endpoint->url.local ? "no such socket" : "the host name has no address";
    }
    if (endpoint->failed == 0) {
        return idle ? NULL : "no answer";
    }
    return err_text(endpoint->failed);
}

static const char *shown_name(const struct endpoint *endpoint)
{
    return *endpoint->name != '\0' ? endpoint->name : "\"\"";
}

void client_unreached(const struct client *client, struct buf *text)
{
    for (size_t i = 0; i < client->endpoint_count; i++) {
        const struct endpoint *endpoint = &client->endpoints[i];
        const char *why = why_unreached(endpoint);
        if (why != NULL) {
            buf_printf(text, "cannot reach %s: %s\n", shown_name(endpoint), why);
        }
    }
}

void client_unreached_line(const struct client *client, struct buf *text)
{
    size_t before = text->len;
    for (size_t i = 0; i < client->endpoint_count; i++) {
        const struct endpoint *endpoint = &client->endpoints[i];
        const char *why = why_unreached(endpoint);
        if (why == NULL && endpoint->state != ENDPOINT_READY) {
            why = endpoint->trouble;
        }
        if (why != NULL) {
            buf_printf(text, "%s%s: %s", text->len > before ? "; " : "", shown_name(endpoint), why);
        }
    }
}

static bool has_scheme(struct slice name, const char *scheme)
{
    size_t len = strlen(scheme);
    bool has = name.len >= len;
    for (size_t i = 0; i < len && has; i++) {
        uint8_t c = name.ptr[i];
        has = (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) == scheme[i];
    }
    return has;
}

/* Parses an endpoint as etcd's client does: host:port, or a URL of which only host and port are
 * used, with http:// or https:// in upper or lower case; or unix:// or unixs:// and the path of a
 * Unix socket. Without a host it is localhost. Returns false for an endpoint that is invalid: the
 * client never connects to it. */
static bool find_address(struct slice name, struct url *url)
{
    bool secure = has_scheme(name, "https://");
    if (secure || has_scheme(name, "http://")) {
        name = slice_from(name, strlen(secure ? "https://" : "http://"));
        size_t end = 0;
        while (end < name.len && strchr("/?#", name.ptr[end]) == NULL) {
            end++;
        }
        name.len = end;
        name = slice_from(name, (size_t)(slice_find(name, '@') + 1));
    }
    if (endpoint_parse(name, url) != 0) {
        return false;
    }
    if (url->host[0] == '\0') {
        memcpy(url->host, "localhost", sizeof("localhost"));
    }
    return true;
}

int client_new(struct env *env, const struct client_config *config, struct client **result)
{
    *result = NULL;
    if (config->endpoint_count == 0) {
        return ERR_INVALID;
    }
    struct client *client = mem_zalloc(env->mem, 1, sizeof(*client));
    client->env = env;
    client->mem = env->mem;
    client->endpoint_count = config->endpoint_count;
    client->endpoints = mem_zalloc(env->mem, config->endpoint_count, sizeof(struct endpoint));
    client->balancer = &client_balancers[config->balancer];
    client->tls = config->tls;
    client->keepalive_time_ns = config->keepalive_time_ns;
    if (client->keepalive_time_ns > 0 && client->keepalive_time_ns < POLICY_KEEPALIVE_MIN_NS) {
        client->keepalive_time_ns = POLICY_KEEPALIVE_MIN_NS;
    }
    client->user_agent = config->user_agent;
    client->window_bytes = config->window_bytes;
    client->keepalive_timeout_ns = config->keepalive_timeout_ns;
    client->backoff_rng = env_random(env, "client.backoff");
    client->retry_rng = env_random(env, "client.retry");
    client->pin_rng = env_random(env, "client.pin");
    list_init(&client->conns);
    list_init(&client->queued);
    list_init(&client->others);
    for (size_t i = 0; i < config->endpoint_count; i++) {
        struct endpoint *endpoint = &client->endpoints[i];
        struct slice name = config->endpoints[i];
        endpoint->client = client;
        endpoint->name = text_copy_slice(env->mem, name);
        endpoint->valid = find_address(name, &endpoint->url);
        if (has_scheme(name, "https://") && client->tls == NULL) {
            /* An endpoint with https:// is never contacted without TLS, because the user expects
             * encryption. */
            endpoint->valid = false;
            endpoint->trouble = "the URL asks for TLS, but no option for TLS is given";
        }
        endpoint->timer.fire = backoff_over;
        endpoint->timer.data = endpoint;
    }
    for (size_t i = 0; i < client->endpoint_count; i++) {
        endpoint_dial(&client->endpoints[i]);
    }
    login_init(client, config);
    *result = client;
    return 0;
}

static void free_client(struct env_timer *timer)
{
    struct client *client = timer->data;
    ASSERT(list_empty(&client->conns));
    ASSERT(list_empty(&client->queued));
    ASSERT(list_empty(&client->others));
    void (*closed)(void *data) = client->closed;
    void *data = client->closed_data;
    struct mem *mem = client->mem;
    for (size_t i = 0; i < client->endpoint_count; i++) {
        mem_free(mem, client->endpoints[i].name);
    }
    mem_free(mem, client->endpoints);
    login_fini(client);
    mem_free(mem, client);
    if (closed != NULL) {
        closed(data);
    }
}

/* Frees the client once it is closed and has no connections. A timer does this, so that the
 * callback `closed` is never called inside client_close. */
void client_maybe_free(struct client *client)
{
    if (client->closing && list_empty(&client->conns)) {
        client->closed_timer.fire = free_client;
        client->closed_timer.data = client;
        env_timer_set(client->env, &client->closed_timer, env_now_ns(client->env));
    }
}

void client_close(struct client *client, void (*closed)(void *data), void *data)
{
    ASSERT(!client->closing);
    client->closing = true;
    client->closed = closed;
    client->closed_data = data;
    calls_cancel_all(client);
    for (size_t i = 0; i < client->endpoint_count; i++) {
        env_timer_stop(client->env, &client->endpoints[i].timer);
    }
    list_each_safe (it, &client->conns) {
        client_conn_close(container_of(it, struct conn, link));
    }
    client_maybe_free(client);
}

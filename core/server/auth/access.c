#include "auth/access.h"

#include "base/probe.h"
#include "node.h"
#include "rpc/rpc.h"

/* Maximum total size of the requests that are kept because this member does not know their tokens
 * yet. */
#define EARLY_BYTES_MAX (64u << 20)

struct access *access_of(const struct server *server)
{
    return server->features[FEATURE_auth];
}

/* Who calls ------------------------------------------------------------------------------------ */

bool access_token(const struct grpc_call *call, struct slice *text)
{
    /* HTTP clients send the token in the field `authorization`. */
    return grpc_call_metadata(call, "token", text) ||
           grpc_call_metadata(call, "authorization", text);
}

/* `text` is the caller's token, `name` the common name of its certificate; NULL: it has none. */
static int identify(struct server *server, const struct slice *text, const char *name,
                    struct auth_who *who)
{
    const struct auth *auth = &access_of(server)->store;
    *who = (struct auth_who){0};
    if (text != NULL) {
        const struct token *token = token_use(server, *text);
        const struct auth_user *user = token == NULL ? NULL : auth_user_find(auth, token->user);
        if (user == NULL || user->since > token->revision) {
            PROBE("server.invalid_token");
            return ERR_ETCD_AUTH_TOKEN;
        }
        *who = (struct auth_who){token->user, token->revision};
        return 0;
    }
    if (name != NULL && server->config.client_tls.client_auth) {
        *who = (struct auth_who){slice_str(name), UINT64_MAX};
    }
    return 0;
}

int access_who(struct grpc_call *call, struct auth_who *who)
{
    struct server *server = rpc_server(call);
    struct slice text;
    if (!access_of(server)->store.enabled) {
        *who = (struct auth_who){0};
        return 0;
    }
    return access_token(call, &text) ? identify(server, &text, NULL, who)
                                     : identify(server, NULL, port_call_peer_name(call), who);
}

void access_touch(struct grpc_call *call)
{
    struct server *server = rpc_server(call);
    struct slice text;
    if (access_of(server)->signer == NULL && access_token(call, &text)) {
        (void)token_use(server, text);
    }
}

int access_user(struct grpc_call *call, struct auth_who *who)
{
    int rv = access_who(call, who);
    return rv != 0 ? rv : auth_check_user(&access_of(rpc_server(call))->store, who);
}

int access_page(struct server *server, const struct http_exchange *exchange,
                const struct http_request *request)
{
    const struct auth *auth = &access_of(server)->store;
    struct auth_who who;
    struct slice text;
    if (!auth->enabled) {
        return 0;
    }
    bool has_token = http_request_field(request, "authorization", &text);
    int rv = identify(server, has_token ? &text : NULL, port_page_peer_name(exchange), &who);
    return rv != 0 ? rv : auth_check_user(auth, &who);
}

int access_read(struct grpc_call *call, struct slice key, struct slice range_end)
{
    struct auth_who who;
    int rv = access_who(call, &who);
    return rv != 0
               ? rv
               : auth_check(&access_of(rpc_server(call))->store, &who, AUTH_READ, key, range_end);
}

int access_root(struct grpc_call *call)
{
    struct auth_who who;
    int rv = access_who(call, &who);
    return rv != 0 ? rv : auth_check_root(&access_of(rpc_server(call))->store, &who);
}

bool access_refused_maintenance(struct grpc_call *call)
{
    int rv = access_root(call);
    if (rv != 0) {
        struct buf text;
        struct slice reason = slice_str(err_text(rv));
        ptrdiff_t colon = slice_find(reason, ':');
        buf_init(&text, rpc_server(call)->env->mem);
        buf_add_str(&text, "auth");
        buf_add_slice(&text, slice_from(reason, (size_t)colon));
        port_call_finish(call, GRPC_UNKNOWN, buf_slice(&text));
        buf_fini(&text);
    }
    return rv != 0;
}

/* Early tokens ----------------------------------------------------------------------------------
 *
 * A client may log in at one member and use its token at another one, which has not applied the
 * entry of the login yet. The token ends with the index of that entry. A signed token names the
 * revision of the users and roles, which this member may not have yet either. */

static bool is_early(const struct server *server, const struct access_wait *wait)
{
    return wait->index > server->applied || wait->revision > access_of(server)->store.revision;
}

bool access_must_wait(struct grpc_call *call, struct access_wait *wait)
{
    struct server *server = rpc_server(call);
    struct slice text;
    wait->index = 0;
    wait->revision = 0;
    if (!access_token(call, &text)) {
        return false;
    }
    if (access_of(server)->signer != NULL) {
        const struct token *token = token_use(server, text);
        wait->revision = token == NULL ? 0 : token->revision;
    } else {
        ptrdiff_t dot = slice_find(text, '.');
        if (dot < 0 || slice_to_u64(slice_from(text, (size_t)dot + 1), &wait->index) != 0) {
            return false;
        }
    }
    if (!is_early(server, wait)) {
        return false;
    }
    PROBE("server.token_is_early");
    list_push_back(&access_of(server)->waits, &wait->link);
    return true;
}

struct early {
    struct pending pending;
    struct access_wait wait;
    struct buf message;
};

static void end_early(struct pending *pending, int err)
{
    struct early *early = container_of(pending, struct early, pending);
    (void)err;
    access_of(pending->server)->early_bytes -= early->message.cap;
    list_remove(&early->wait.link);
    buf_fini(&early->message);
    mem_free(pending->server->env->mem, early);
}

static int early_expired(struct pending *pending)
{
    (void)pending;
    return ERR_ETCD_AUTH_TOKEN;
}

static const struct pending_hooks early_hooks = {.end = end_early, .expired = early_expired};

/* Delivers the message to the method again, because this member now knows the token. */
static void early_ready(struct access_wait *wait)
{
    struct early *early = container_of(wait, struct early, wait);
    struct buf message = early->message;
    access_of(early->pending.server)->early_bytes -= message.cap;
    buf_init(&early->message, message.mem);
    struct grpc_call *call = pending_take(&early->pending);
    grpc_call_method(call)->message(call, buf_slice(&message));
    buf_fini(&message);
}

bool access_postponed(struct grpc_call *call, struct slice message)
{
    struct server *server = rpc_server(call);
    struct access *access = access_of(server);
    struct access_wait wait;
    list_init(&wait.link);
    if (!access_must_wait(call, &wait)) {
        return false;
    }
    list_remove(&wait.link);
    if (access->early_bytes + message.len > EARLY_BYTES_MAX) {
        port_call_err(call, ERR_ETCD_TOO_MANY);
        return true;
    }
    struct early *early = mem_zalloc(server->env->mem, 1, sizeof(*early));
    early->wait.index = wait.index;
    early->wait.revision = wait.revision;
    early->wait.ready = early_ready;
    list_push_back(&access->waits, &early->wait.link);
    buf_init(&early->message, server->env->mem);
    buf_add_slice(&early->message, message);
    access->early_bytes += early->message.cap;
    pending_begin(&early->pending, &early_hooks, call);
    pending_set_deadline(&early->pending, rpc_deadline_ns(call, server_request_timeout_ns(server)));
    return true;
}

static void applied(struct server *server)
{
    struct list now;
    struct list *it;
    list_init(&now);
    list_splice_back(&now, &access_of(server)->waits);
    while ((it = list_pop_front(&now)) != NULL) {
        struct access_wait *wait = container_of(it, struct access_wait, link);
        if (is_early(server, wait)) {
            list_push_back(&access_of(server)->waits, it);
        } else {
            wait->ready(wait);
        }
    }
}

/* The feature ---------------------------------------------------------------------------------- */

void access_adopt(struct server *server, struct auth *auth)
{
    auth_move(&access_of(server)->store, auth);
    if (!access_of(server)->store.enabled) {
        tokens_clear(server);
    }
}

static void init(struct server *server)
{
    struct access *access = access_of(server);
    auth_init(&access->store, server->env->mem);
    list_init(&access->waits);
    tokens_init(server);
    logins_init(server);
}

static void stop(struct server *server)
{
    tokens_clear(server);
}

static void fini(struct server *server)
{
    struct access *access = access_of(server);
    tokens_clear(server);
    map_fini(&access->by_text);
    auth_fini(&access->store);
}

const struct feature feature_auth = {.state_bytes = sizeof(struct access),
                                     .init = init,
                                     .fini = fini,
                                     .applied = applied,
                                     .stop = stop};

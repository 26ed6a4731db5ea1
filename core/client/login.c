/* Logs in before the first call, if the client has a user and a password. Logs in again when a
 * server does not know the token, because the server was restarted or the token was not used for a
 * long time. Other calls wait meanwhile. */
#include "client/login.h"
#include "base/probe.h"
#include "base/text.h"
#include "pb/rpc.pb-c.h"
#include "private.h"

void login_init(struct client *client, const struct client_config *config)
{
    struct login *login = &client->login;
    buf_init(&login->token, client->mem);
    if (config->user == NULL || config->password == NULL || *config->user == '\0' ||
        *config->password == '\0') {
        return; /* as in etcd's client, a login needs a user and a password */
    }
    login->user = text_copy(client->mem, config->user);
    login->password = text_copy(client->mem, config->password);
    login->timeout_ns = config->login_timeout_ns;
}

void login_fini(struct client *client)
{
    client_call_fini(&client->login.call);
    buf_fini(&client->login.token);
    mem_free(client->mem, client->login.user);
    mem_free(client->mem, client->login.password);
}

void client_set_login(struct client *client, const struct client_config *config, struct slice token)
{
    struct login *login = &client->login;
    buf_fini(&login->token);
    mem_free(client->mem, login->user);
    mem_free(client->mem, login->password);
    login->user = login->password = NULL;
    login->needless = false;
    login_init(client, config);
    buf_add_slice(&login->token, token);
}

struct slice client_token(const struct client *client)
{
    return buf_slice(&client->login.token);
}

static void logged_in(struct client_call *call)
{
    struct client *client = call->client;
    struct login *login = &client->login;
    login->running = false;
    if (client->closing) {
        return;
    }
    login->number++;
    if (call->status == GRPC_OK) {
        buf_add_str(&login->token, ((Etcdserverpb__AuthenticateResponse *)call->response)->token);
    } else if (slice_eq_str(buf_slice(&call->text), err_text(ERR_ETCD_AUTH_OFF))) {
        login->needless = true;
    } else {
        PROBE("client.login_failed");
        calls_refuse(client, call->status, buf_slice(&call->text));
        return;
    }
    calls_send(client);
}

void client_forget_token(struct client *client)
{
    buf_clear(&client->login.token);
}

struct client_call *login_first(struct client *client)
{
    struct login *login = &client->login;
    if (login->user == NULL || login->needless || login->token.len > 0) {
        return NULL;
    }
    if (!login->running) {
        Etcdserverpb__AuthenticateRequest request;
        int64_t now_ns = env_now_ns(client->env);
        int64_t timeout_ns = login->timeout_ns;
        etcdserverpb__authenticate_request__init(&request);
        request.name = login->user;
        request.password = login->password;
        login->running = true;
        login->call.done = logged_in;
        client_start(client, &login->call, &client_authenticate, &request.base,
                     timeout_ns > 0 ? now_ns + timeout_ns : INT64_MAX);
    }
    return &login->call;
}

bool login_again(struct client_call *call, enum grpc_status status, struct slice text)
{
    struct login *login = &call->client->login;
    /* The services for locks and elections report every error of theirs as Unknown. */
    bool invalid = (status == GRPC_UNAUTHENTICATED || status == GRPC_UNKNOWN) &&
                   slice_eq_str(text, err_text(ERR_ETCD_AUTH_TOKEN));
    /* The client has no token if authentication was disabled when it tried to log in. If it was
     * enabled later, the server answers calls without a token with ERR_ETCD_USER_EMPTY. */
    bool missing = login->needless && slice_eq_str(text, err_text(ERR_ETCD_USER_EMPTY));
    if (login->user == NULL || call == &login->call || call->relogged || (!invalid && !missing)) {
        return false;
    }
    PROBE("client.login_again");
    call->relogged = true;
    if (call->login == login->number) {
        buf_clear(&login->token);
        login->needless = false;
    }
    return true;
}

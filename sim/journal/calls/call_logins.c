#include "journal/call_logins.h"

#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* Its address identifies the call of Authenticate in a log, also after that call has ended. */
struct login {
    const char *user;
};

void call_logins_init(struct call_logins *logins, struct journal *journal)
{
    logins->journal = journal;
    map_init(&logins->open, journal->mem);
    map_init(&logins->tokens, journal->mem);
}

static uintptr_t token_key(const struct call_logins *logins, const char *token)
{
    return (uintptr_t)journal_shared(logins->journal, slice_str(token));
}

static void begin_login(struct call_logins *logins, const struct client_event *event)
{
    struct mem *mem = logins->journal->mem;
    struct login *login = mem_alloc(mem, sizeof(*login));
    ProtobufCMessage *message = NULL;
    login->user = "";
    if (pb_unpack(mem, event->method->request, event->bytes, &pb_limits_response, &message) == 0) {
        const Etcdserverpb__AuthenticateRequest *request = (const void *)message;
        login->user = journal_shared(logins->journal, slice_str(request->name));
    }
    pb_free(mem, message);
    (void)map_put(&logins->open, (uintptr_t)event->call, login);
}

static void note_token(struct call_logins *logins, const struct client_event *event,
                       struct login *login)
{
    struct mem *mem = logins->journal->mem;
    ProtobufCMessage *message = NULL;
    if (pb_unpack(mem, event->method->response, event->bytes, &pb_limits_response, &message) == 0) {
        const Etcdserverpb__AuthenticateResponse *response = (const void *)message;
        (void)map_put(&logins->tokens, token_key(logins, response->token), login);
    }
    pb_free(mem, message);
}

bool call_logins_resolve(struct call_logins *logins, struct client_event *event)
{
    if (event->method == &client_authenticate) {
        if (event->kind == CLIENT_QUEUED) {
            begin_login(logins, event);
        }
        struct login *login = map_get(&logins->open, (uintptr_t)event->call);
        if (event->kind == CLIENT_FINISHED && event->status == GRPC_OK) {
            note_token(logins, event, login);
        }
        event->call = login;
    }
    if (event->kind != CLIENT_SENT) {
        return true;
    }
    const char *token = event->user;
    const struct login *login =
        token != NULL ? map_get(&logins->tokens, token_key(logins, token)) : NULL;
    event->user = login != NULL ? login->user : NULL;
    event->login = login != NULL ? (const void *)login : logins; /* no call has that address */
    return token == NULL || login != NULL;
}

#include "journal/command.h"

#include "base/text.h"
#include "journal/root_login.h"

#define PASSWORDS_MAX 16

struct command_calls command_calls(const struct call_client *client)
{
    const struct call_log *log = client->log;
    struct command_calls found = {0};
    for (size_t i = client->calls_before; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->route->client != client) {
            continue;
        }
        if (call->method == METHOD_AUTHENTICATE) {
            found.logs_in = true;
        } else {
            found.requests += call->previous == CALL_NONE;
            found.last = call;
        }
    }
    return found;
}

static bool has_url(const Etcdserverpb__Member *member, const char *url)
{
    for (size_t i = 0; i < member->n_peerurls; i++) {
        if (strcmp(member->peerurls[i], url) == 0) {
            return true;
        }
    }
    return false;
}

const char *added_url_twice(const Etcdserverpb__MemberAddResponse *answer)
{
    for (size_t i = 0; i < answer->n_members; i++) {
        const Etcdserverpb__Member *member = answer->members[i];
        for (size_t url = 0; url < member->n_peerurls; url++) {
            for (size_t other = 0; other < i; other++) {
                if (has_url(answer->members[other], member->peerurls[url])) {
                    return member->peerurls[url];
                }
            }
        }
    }
    return NULL;
}

static bool may_have_succeeded(const struct call *call)
{
    bool refused = call->end == CALL_END_ERROR && (call->status == GRPC_FAILED_PRECONDITION ||
                                                   call->status == GRPC_INVALID_ARGUMENT ||
                                                   call->status == GRPC_PERMISSION_DENIED);
    return call->sent_order != CALL_NONE && !refused;
}

/* Returns a copy of the password that the call gives to root, or NULL. */
static char *password_in(const struct call *call, struct mem *mem)
{
    bool adds = call->method == METHOD_USER_ADD;
    void *request =
        adds || call->method == METHOD_USER_CHANGE_PASSWORD ? call_request(call, mem) : NULL;
    if (request == NULL) {
        return NULL;
    }
    const Etcdserverpb__AuthUserAddRequest *add = request;
    const Etcdserverpb__AuthUserChangePasswordRequest *change = request;
    const char *password = adds ? add->password : change->password;
    bool counts = strcmp(adds ? add->name : change->name, "root") == 0 && *password != '\0';
    char *copy = counts ? text_copy(mem, password) : NULL;
    pb_free(mem, request);
    return copy;
}

const char *root_password(const struct call_log *log, size_t attempt, struct mem *mem)
{
    char *passwords[PASSWORDS_MAX];
    size_t count = 0;
    bool enabled = false;
    const char *of_script = root_login_password(log->root_login);
    if (of_script != NULL) {
        return text_copy(mem, of_script);
    }
    for (size_t i = log->calls.count; i > 0; i--) {
        const struct call *call = &log->calls.items[i - 1];
        if (!call_is_own(call) || !may_have_succeeded(call)) {
            continue;
        }
        enabled = enabled || call->method == METHOD_AUTH_ENABLE;
        char *password = count < PASSWORDS_MAX ? password_in(call, mem) : NULL;
        if (password != NULL && (count == 0 || strcmp(password, passwords[count - 1]) != 0)) {
            passwords[count++] = password;
        } else {
            mem_free(mem, password);
        }
    }
    const char *chosen = enabled && count > 0 ? passwords[attempt % count] : NULL;
    for (size_t i = 0; i < count; i++) {
        mem_free(mem, passwords[i] != chosen ? passwords[i] : NULL);
    }
    return chosen;
}

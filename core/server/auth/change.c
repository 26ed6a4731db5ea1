/* Applies changes of users and roles. */
#include "auth/access.h"
#include "base/probe.h"
#include "node.h"
#include "rpc/rpc.h"

static struct slice text(const char *s)
{
    return slice_str(s);
}

#define APPLY(name, type, call)                                                 \
    static int apply_##name(struct auth *auth, const ProtobufCMessage *message) \
    {                                                                           \
        const Etcdserverpb__##type##Request *pb = (const void *)message;        \
        (void)pb;                                                               \
        return call;                                                            \
    }

static int disable(struct auth *auth)
{
    auth_disable(auth);
    return 0;
}

static int add_user(struct auth *auth, const Etcdserverpb__AuthUserAddRequest *pb)
{
    bool no_password = pb->options != NULL && pb->options->no_password;
    return auth_user_add(auth, text(pb->name), text(no_password ? "" : pb->password), no_password);
}

static int grant(struct auth *auth, const Etcdserverpb__AuthRoleGrantPermissionRequest *pb)
{
    const Authpb__Permission *perm = pb->perm;
    if (perm == NULL || (int)perm->permtype < AUTH_READ || (int)perm->permtype > AUTH_READWRITE) {
        return ERR_ETCD_AUTH_MANAGEMENT;
    }
    const struct auth_permission permission = {(enum auth_type)perm->permtype,
                                               {pb_slice(perm->key), pb_slice(perm->range_end)}};
    return auth_role_grant(auth, text(pb->name), &permission);
}

static int revoke(struct auth *auth, const Etcdserverpb__AuthRoleRevokePermissionRequest *pb)
{
    const struct auth_range range = {pb_slice(pb->key), pb_slice(pb->range_end)};
    return auth_role_revoke(auth, text(pb->role), &range);
}

APPLY(enable, AuthEnable, auth_enable(auth))
APPLY(disable, AuthDisable, disable(auth))
APPLY(user_add, AuthUserAdd, add_user(auth, pb))
APPLY(user_delete, AuthUserDelete, auth_user_delete(auth, text(pb->name)))
APPLY(user_password, AuthUserChangePassword,
      auth_user_password(auth, text(pb->name), text(pb->password)))
APPLY(user_grant, AuthUserGrantRole, auth_user_grant(auth, text(pb->user), text(pb->role)))
APPLY(user_revoke, AuthUserRevokeRole, auth_user_revoke(auth, text(pb->name), text(pb->role)))
APPLY(role_add, AuthRoleAdd, auth_role_add(auth, text(pb->name)))
APPLY(role_delete, AuthRoleDelete, auth_role_delete(auth, text(pb->role)))
APPLY(role_grant, AuthRoleGrantPermission, grant(auth, pb))
APPLY(role_revoke, AuthRoleRevokePermission, revoke(auth, pb))

/* The kinds of changes, in the order of enum change_kind. */
static const struct change {
    const char *what; /* text of the log message about the change */
    const ProtobufCMessageDescriptor *type;
    int (*apply)(struct auth *auth, const ProtobufCMessage *message);
} changes[] = {
    [CHANGE_ENABLE] = {"enabled authentication", &etcdserverpb__auth_enable_request__descriptor,
                       apply_enable},
    [CHANGE_DISABLE] = {"disabled authentication", &etcdserverpb__auth_disable_request__descriptor,
                        apply_disable},
    [CHANGE_USER_ADD] = {"added a user", &etcdserverpb__auth_user_add_request__descriptor,
                         apply_user_add},
    [CHANGE_USER_DELETE] = {"deleted a user", &etcdserverpb__auth_user_delete_request__descriptor,
                            apply_user_delete},
    [CHANGE_USER_PASSWORD] = {"changed the password of a user",
                              &etcdserverpb__auth_user_change_password_request__descriptor,
                              apply_user_password},
    [CHANGE_USER_GRANT] = {"granted a role to a user",
                           &etcdserverpb__auth_user_grant_role_request__descriptor,
                           apply_user_grant},
    [CHANGE_USER_REVOKE] = {"revoked a role from a user",
                            &etcdserverpb__auth_user_revoke_role_request__descriptor,
                            apply_user_revoke},
    [CHANGE_ROLE_ADD] = {"added a role", &etcdserverpb__auth_role_add_request__descriptor,
                         apply_role_add},
    [CHANGE_ROLE_DELETE] = {"deleted a role", &etcdserverpb__auth_role_delete_request__descriptor,
                            apply_role_delete},
    [CHANGE_ROLE_GRANT] = {"granted a permission to a role",
                           &etcdserverpb__auth_role_grant_permission_request__descriptor,
                           apply_role_grant},
    [CHANGE_ROLE_REVOKE] = {"revoked a permission from a role",
                            &etcdserverpb__auth_role_revoke_permission_request__descriptor,
                            apply_role_revoke},
};

/* True if the request grants a permission for a range that can contain no key. Older logs have such
 * requests, so they are refused before they are proposed, and not when they are applied. */
static bool grants_nothing(const ProtobufCMessage *message)
{
    const Authpb__Permission *perm =
        ((const Etcdserverpb__AuthRoleGrantPermissionRequest *)message)->perm;
    if (perm == NULL) {
        return false;
    }
    struct slice end = pb_slice(perm->range_end);
    if (end.len == 0) {
        return perm->key.len == 0;
    }
    return !slice_eq(end, slice_of("", 1)) && slice_cmp(end, pb_slice(perm->key)) <= 0;
}

void change_message(struct grpc_call *call, enum change_kind kind, struct slice bytes)
{
    struct server *server = rpc_server(call);
    if (rpc_refused_by_learner(call)) {
        return;
    }
    ProtobufCMessage *message = rpc_unpack(call, changes[kind].type, bytes);
    if (message != NULL) {
        struct request *request = change_request(call, kind);
        if (kind == CHANGE_ROLE_GRANT && grants_nothing(message)) {
            int rv = access_root(call);
            request->refused = rv != 0 ? rv : ERR_ETCD_AUTH_MANAGEMENT;
        }
        pb_free(server->env->mem, message);
        buf_add_slice(&request->payload, bytes);
        change_submit(request);
    }
}

struct request *change_request(struct grpc_call *call, enum change_kind kind)
{
    struct request *request = request_new(rpc_server(call), ENTRY_AUTH, call);
    if (kind == CHANGE_LOGIN) {
        request->refused = 0; /* clients send their expired token when they log in again */
    }
    buf_add_u8(&request->payload, (uint8_t)kind);
    return request;
}

void change_submit(struct request *request)
{
    int64_t limit_ns = server_request_timeout_ns(request->server);
    request_submit(request, rpc_deadline_ns(request->call, limit_ns));
}

/* Applying ------------------------------------------------------------------------------------- */

static int carry_out(struct server *server, const struct auth_who *who, uint8_t kind,
                     struct slice body)
{
    struct auth *auth = &access_of(server)->store;
    struct mem *mem = server->env->mem;
    ProtobufCMessage *message = NULL;
    if (kind == 0 || kind >= sizeof(changes) / sizeof(changes[0])) {
        return ERR_PROTO;
    }
    int rv = auth_check_root(auth, who);
    if (rv == 0) {
        rv = pb_unpack(mem, changes[kind].type, body, &pb_limits_request, &message);
    }
    if (rv == 0) {
        rv = changes[kind].apply(auth, message);
    }
    if (rv == 0) {
        LOG(server->env, INFO, changes[kind].what, log_u64("revision", auth->revision));
    }
    pb_free(mem, message);
    return rv;
}

void change_answer_login(struct grpc_call *call, struct buf *token)
{
    Etcdserverpb__ResponseHeader header;
    Etcdserverpb__AuthenticateResponse response;
    rpc_header(rpc_server(call), &header);
    etcdserverpb__authenticate_response__init(&response);
    response.header = &header;
    response.token = pb_string(buf_cstr(token));
    rpc_answer(call, &response.base);
}

/* Applies the entry of a login: every member learns the token. */
static void log_in(struct server *server, struct request *request, struct slice body)
{
    struct auth *auth = &access_of(server)->store;
    struct reader r = reader_of(body);
    uint64_t revision = read_u64(&r);
    struct slice name = read_bytes(&r, read_u32(&r));
    const struct auth_user *user = auth_user_find(auth, name);
    struct buf token;
    int err = 0;
    if (r.failed) {
        err = ERR_PROTO;
    } else if (!auth->enabled) {
        err = ERR_ETCD_AUTH_OFF;
    } else if (user == NULL || user->since > revision) {
        PROBE("server.password_changed_meanwhile");
        err = ERR_ETCD_AUTH_FAILED;
    }
    buf_init(&token, server->env->mem);
    buf_add(&token, r.ptr, r.len);
    buf_printf(&token, ".%llu", (unsigned long long)(server->applied + 1));
    /* After a restart, the entries of earlier logins are applied again, but their tokens are no
     * longer valid, as in etcd. */
    if (err == 0 && server->published) {
        (void)token_add(server, buf_slice(&token), name, auth->revision, INT64_MAX);
    }
    struct grpc_call *call = request == NULL ? NULL : rpc_take_call(request, err);
    if (call != NULL) {
        change_answer_login(call, &token);
    }
    buf_fini(&token);
}

void change_apply(struct server *server, struct request *request, const struct entry_head *head,
                  struct slice body)
{
    struct reader r = reader_of(body);
    uint8_t kind = read_u8(&r);
    body = slice_of(r.ptr, r.len);
    if (kind == CHANGE_LOGIN) {
        log_in(server, request, body);
        return;
    }
    int err = server->level < entry_level(ENTRY_AUTH) ? ERR_PROTO
                                                      : carry_out(server, &head->who, kind, body);
    if (!access_of(server)->store.enabled) {
        tokens_clear(server);
    }
    if (request != NULL && err == ERR_LIMIT) {
        rpc_fail_at_limit(request, err, AUTH_BYTES_MAX >> 20,
                          "MiB of users and roles, with their permissions; delete some");
        return;
    }
    struct grpc_call *call = request == NULL ? NULL : rpc_take_call(request, err);
    if (call != NULL) {
        /* The answers to all changes have a header and nothing else. */
        Etcdserverpb__ResponseHeader header;
        Etcdserverpb__AuthEnableResponse response;
        rpc_header(server, &header);
        etcdserverpb__auth_enable_response__init(&response);
        response.header = &header;
        rpc_answer(call, &response.base);
    }
}

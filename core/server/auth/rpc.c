/* etcdserverpb.Auth. Changes go through the log. Queries are answered after a read round, so the
 * answer is as recent as in etcd, where queries go through the log too. */
#include "rpc/rpc.h"

#include "auth/access.h"
#include "base/text.h"
#include "node.h"

struct query {
    struct pending pending;
    ProtobufCMessage *message;
    struct read_wait read;
    bool reads;
};

static void end_query(struct pending *pending, int err)
{
    struct query *query = container_of(pending, struct query, pending);
    struct mem *mem = pending->server->env->mem;
    (void)err;
    if (query->reads) {
        read_cancel(&query->read);
    }
    pb_free(mem, query->message);
    mem_free(mem, query);
}

static void answer(struct pending *pending);

static const struct pending_hooks hooks = {.end = end_query, .granted = answer};

/* Returns the names as an array of strings. free_names frees it. */
static char **names_of_table(struct mem *mem, const struct auth_table *table)
{
    char **names = mem_zalloc(mem, table->count, sizeof(*names));
    for (size_t i = 0; i < table->count; i++) {
        struct slice name = table->items[i]->name;
        names[i] = text_copy_slice(mem, name);
    }
    return names;
}

static char **names_of_roles(struct mem *mem, const struct auth_user *user)
{
    char **names = mem_zalloc(mem, user->role_count, sizeof(*names));
    for (size_t i = 0; i < user->role_count; i++) {
        names[i] = text_copy_slice(mem, user->roles[i]);
    }
    return names;
}

static void free_names(struct mem *mem, char **names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_free(mem, names[i]);
    }
    mem_free(mem, names);
}

/* Ends the wait of a query and answers its call with the response, to which it adds the header. If
 * memory is short, the query waits and makes its response again later. */
#define ANSWER(query, response)                                                        \
    do {                                                                               \
        Etcdserverpb__ResponseHeader header_;                                          \
        rpc_header((query)->pending.server, &header_);                                 \
        (response).header = &header_;                                                  \
        if (pending_has_memory(&(query)->pending, pb_packed_size(&(response).base))) { \
            rpc_answer(pending_take(&(query)->pending), &(response).base);             \
        }                                                                              \
    } while (0)

/* Each of the following functions answers one kind of query, or returns an error. `root` is 0 if
 * the caller has the role root, otherwise the error for a caller without it. */

static int get_user(struct query *query, struct auth *auth, const struct auth_who *who, int root)
{
    struct mem *mem = auth->mem;
    struct slice name = slice_str(((const Etcdserverpb__AuthUserGetRequest *)query->message)->name);
    const struct auth_user *user = auth_user_find(auth, name);
    Etcdserverpb__AuthUserGetResponse response;
    if (root != 0 && !slice_eq(name, who->user)) {
        return root;
    }
    if (user == NULL) {
        return ERR_ETCD_USER_NOT_FOUND;
    }
    etcdserverpb__auth_user_get_response__init(&response);
    response.n_roles = user->role_count;
    response.roles = names_of_roles(mem, user);
    ANSWER(query, response);
    free_names(mem, response.roles, response.n_roles);
    return 0;
}

static int list_users(struct query *query, struct auth *auth, const struct auth_who *who, int root)
{
    struct mem *mem = auth->mem;
    Etcdserverpb__AuthUserListResponse response;
    (void)who;
    if (root != 0) {
        return root;
    }
    etcdserverpb__auth_user_list_response__init(&response);
    response.n_users = auth->users.count;
    response.users = names_of_table(mem, &auth->users);
    ANSWER(query, response);
    free_names(mem, response.users, response.n_users);
    return 0;
}

static int list_roles(struct query *query, struct auth *auth, const struct auth_who *who, int root)
{
    struct mem *mem = auth->mem;
    Etcdserverpb__AuthRoleListResponse response;
    (void)who;
    if (root != 0) {
        return root;
    }
    etcdserverpb__auth_role_list_response__init(&response);
    response.n_roles = auth->roles.count;
    response.roles = names_of_table(mem, &auth->roles);
    ANSWER(query, response);
    free_names(mem, response.roles, response.n_roles);
    return 0;
}

static int get_role(struct query *query, struct auth *auth, const struct auth_who *who, int root)
{
    struct mem *mem = auth->mem;
    struct slice name = slice_str(((const Etcdserverpb__AuthRoleGetRequest *)query->message)->role);
    const struct auth_role *role = auth_role_find(auth, name);
    const struct auth_user *user = auth_user_find(auth, who->user);
    Etcdserverpb__AuthRoleGetResponse response;
    if (root != 0 && (user == NULL || !auth_user_has(user, name))) {
        return root;
    }
    if (role == NULL) {
        return ERR_ETCD_ROLE_NOT_FOUND;
    }
    size_t count = role->permission_count;
    Authpb__Permission *permissions = mem_zalloc(mem, count, sizeof(*permissions));
    Authpb__Permission **pointers = mem_zalloc(mem, count, sizeof(*pointers));
    for (size_t i = 0; i < count; i++) {
        authpb__permission__init(&permissions[i]);
        permissions[i].permtype = (Authpb__Permission__Type)role->permissions[i].type;
        permissions[i].key = pb_bytes(role->permissions[i].range.key);
        permissions[i].range_end = pb_bytes(role->permissions[i].range.range_end);
        pointers[i] = &permissions[i];
    }
    etcdserverpb__auth_role_get_response__init(&response);
    response.n_perm = count;
    response.perm = pointers;
    ANSWER(query, response);
    mem_free(mem, permissions);
    mem_free(mem, pointers);
    return 0;
}

static int get_status(struct query *query, struct auth *auth, const struct auth_who *who, int root)
{
    Etcdserverpb__AuthStatusResponse response;
    (void)who;
    if (root != 0) {
        return root;
    }
    etcdserverpb__auth_status_response__init(&response);
    response.enabled = auth->enabled;
    response.authrevision = auth->revision;
    ANSWER(query, response);
    return 0;
}

static const struct question {
    const char *name;
    const ProtobufCMessageDescriptor *type;
    int (*answer)(struct query *query, struct auth *auth, const struct auth_who *who, int root);
} questions[] = {
    {"UserGet", &etcdserverpb__auth_user_get_request__descriptor, get_user},
    {"UserList", &etcdserverpb__auth_user_list_request__descriptor, list_users},
    {"RoleGet", &etcdserverpb__auth_role_get_request__descriptor, get_role},
    {"RoleList", &etcdserverpb__auth_role_list_request__descriptor, list_roles},
    {"AuthStatus", &etcdserverpb__auth_status_request__descriptor, get_status},
};

static const struct question *question_of(const struct grpc_call *call)
{
    const struct question *question = questions;
    while (strcmp(question->name, grpc_call_method(call)->name) != 0) {
        question++;
    }
    return question;
}

static void answer(struct pending *pending)
{
    struct query *query = container_of(pending, struct query, pending);
    struct grpc_call *call = query->pending.call;
    struct auth *auth = &access_of(pending->server)->store;
    struct auth_who who;
    int err = access_who(call, &who);
    if (err == 0) {
        err = question_of(call)->answer(query, auth, &who, auth_check_root(auth, &who));
    }
    if (err != 0) {
        pending_fail(&query->pending, err);
    }
}

static void ready(struct read_wait *read, int err)
{
    struct query *query = container_of(read, struct query, read);
    query->reads = false;
    if (err != 0) {
        pending_fail(&query->pending, err);
    } else {
        answer(&query->pending);
    }
}

static void ask(struct grpc_call *call, struct slice bytes)
{
    struct server *server = rpc_server(call);
    if (rpc_refused_by_learner(call)) {
        return;
    }
    ProtobufCMessage *message = rpc_unpack(call, question_of(call)->type, bytes);
    if (message == NULL) {
        return;
    }
    if (server->phase >= SERVER_REMOVED) {
        port_call_err(call, ERR_ETCD_STOPPED);
        pb_free(server->env->mem, message);
        return;
    }
    struct query *query = mem_zalloc(server->env->mem, 1, sizeof(*query));
    query->message = message;
    query->read.ready = ready;
    query->reads = true;
    pending_begin(&query->pending, &hooks, call);
    read_begin(server, &query->read, rpc_deadline_ns(call, server_request_timeout_ns(server)));
}

#define CHANGE(name, kind)                                       \
    static void name(struct grpc_call *call, struct slice bytes) \
    {                                                            \
        change_message(call, kind, bytes);                       \
    }
CHANGE(enable, CHANGE_ENABLE)
CHANGE(disable, CHANGE_DISABLE)
CHANGE(user_delete, CHANGE_USER_DELETE)
CHANGE(user_grant, CHANGE_USER_GRANT)
CHANGE(user_revoke, CHANGE_USER_REVOKE)
CHANGE(role_add, CHANGE_ROLE_ADD)
CHANGE(role_delete, CHANGE_ROLE_DELETE)
CHANGE(role_grant, CHANGE_ROLE_GRANT)
CHANGE(role_revoke, CHANGE_ROLE_REVOKE)

static const struct grpc_method methods[] = {
    {.name = "AuthEnable", .message = enable, .canceled = rpc_canceled},
    {.name = "AuthDisable", .message = disable, .canceled = rpc_canceled},
    {.name = "AuthStatus", .message = ask, .canceled = rpc_canceled},
    {.name = "Authenticate",
     .ready = login_ready,
     .message = login_message,
     .canceled = rpc_canceled},
    {.name = "UserAdd", .ready = login_ready, .message = login_user_add, .canceled = rpc_canceled},
    {.name = "UserGet", .message = ask, .canceled = rpc_canceled},
    {.name = "UserList", .message = ask, .canceled = rpc_canceled},
    {.name = "UserDelete", .message = user_delete, .canceled = rpc_canceled},
    {.name = "UserChangePassword",
     .ready = login_ready,
     .message = login_user_password,
     .canceled = rpc_canceled},
    {.name = "UserGrantRole", .message = user_grant, .canceled = rpc_canceled},
    {.name = "UserRevokeRole", .message = user_revoke, .canceled = rpc_canceled},
    {.name = "RoleAdd", .message = role_add, .canceled = rpc_canceled},
    {.name = "RoleGet", .message = ask, .canceled = rpc_canceled},
    {.name = "RoleList", .message = ask, .canceled = rpc_canceled},
    {.name = "RoleDelete", .message = role_delete, .canceled = rpc_canceled},
    {.name = "RoleGrantPermission", .message = role_grant, .canceled = rpc_canceled},
    {.name = "RoleRevokePermission", .message = role_revoke, .canceled = rpc_canceled},
};

const struct grpc_service rpc_auth = {"etcdserverpb.Auth", methods,
                                      sizeof(methods) / sizeof(methods[0])};

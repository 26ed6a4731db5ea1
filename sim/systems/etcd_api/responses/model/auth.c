/* Users, roles and permissions are rows of one sorted table. */
#include "model/auth.h"

#include "auth_rows.h"

#define ROOT "root"
/* True if `request` has this type. */
#define IS(name) \
    (((const ProtobufCMessage *)request)->descriptor == &etcdserverpb__##name##_request__descriptor)
#define AS(Name) ((const Etcdserverpb__##Name##Request *)request)

bool model_auth_equal(const struct model_auth *a, const struct model_auth *b)
{
    return a->enabled == b->enabled && a->changes == b->changes && a->digest == b->digest;
}

/* Adds or replaces a row. Returns 0. */
static int set(struct model_auth *auth, struct mem *mem, const struct model_auth_row *row)
{
    auth_row_put(auth, mem, row);
    auth->changes++;
    return 0;
}

/* Removes a row, and with a user or role all rows about it. Returns `missing` if there is none. */
static int drop(struct model_auth *auth, struct mem *mem, const struct model_auth_row *row,
                int missing)
{
    if (auth_row_find(auth, row) == NULL) {
        return missing;
    }
    auth_row_remove(auth, mem, row);
    if (row->kind == ROW_USER || row->kind == ROW_ROLE) {
        EACH_ROW (grant, auth, ROW(GRANT, .user = row->user)) {
            if (row->kind == ROW_USER || strcmp(grant->role, row->role) == 0) {
                auth_row_remove(auth, mem, grant);
            }
        }
    }
    if (row->kind == ROW_ROLE) {
        EACH_ROW (permission, auth, ROW(PERMISSION, .role = row->role)) {
            auth_row_remove(auth, mem, permission);
        }
    }
    auth->changes++;
    return 0;
}

static bool has_user(const struct model_auth *auth, const char *user)
{
    return auth_row_find(auth, ROW(USER, .user = user)) != NULL;
}

static bool has_role(const struct model_auth *auth, const char *role)
{
    return auth_row_find(auth, ROW(ROLE, .role = role)) != NULL;
}

static bool is_granted(const struct model_auth *auth, const char *user, const char *role)
{
    return auth_row_find(auth, ROW(GRANT, .user = user, .role = role)) != NULL;
}

static void write_bytes(struct slice bytes, struct buf *out)
{
    for (size_t i = 0; i < bytes.len; i++) {
        uint8_t c = bytes.ptr[i];
        buf_printf(out, c >= ' ' && c <= '~' && c != '"' && c != '\\' ? "%c" : "\\x%02x", c);
    }
}

static void write_permission(const struct model_auth_row *row, struct buf *out)
{
    Authpb__Permission__Type type = row->permission->permtype;
    buf_add_str(out, type == AUTHPB__PERMISSION__TYPE__READ    ? "READ \""
                     : type == AUTHPB__PERMISSION__TYPE__WRITE ? "WRITE \""
                                                               : "READWRITE \"");
    write_bytes(row->range.key, out);
    if (row->range.end.len == 1 && row->range.end.ptr[0] == 0) {
        buf_add_str(out, "\" to the end");
        return;
    }
    buf_add_str(out, row->range.end.len > 0 ? "\" to \"" : "");
    write_bytes(row->range.end, out);
    buf_add_u8(out, '"');
}

void model_auth_write(const struct model_auth *auth, const char *user, struct buf *out)
{
    size_t roles = 0;
    buf_printf(out, "authentication is %s", auth->enabled ? "on" : "off");
    if (user == NULL) {
        return;
    }
    buf_add_str(out, "; the user ");
    write_bytes(slice_str(user), out);
    EACH_ROW (grant, auth, ROW(GRANT, .user = user)) {
        size_t count = 0;
        buf_add_str(out, roles++ == 0 ? " has the role " : ", and ");
        write_bytes(slice_str(grant->role), out);
        EACH_ROW (row, auth, ROW(PERMISSION, .role = grant->role)) {
            buf_add_str(out, count++ == 0 ? " (" : ", ");
            write_permission(row, out);
        }
        buf_add_str(out, count > 0 ? ")" : "");
    }
    buf_add_str(out, roles > 0 ? "" : has_user(auth, user) ? " has no role" : " does not exist");
}

void model_auth_write_names(const struct model_auth *auth, struct buf *out)
{
    for (enum row_kind kind = ROW_USER; kind <= ROW_ROLE; kind++) {
        buf_add_str(out, kind == ROW_USER ? "; users:" : "; roles:");
        size_t len = out->len;
        EACH_ROW (row, auth, &(struct model_auth_row){.kind = kind}) {
            buf_add_u8(out, ' ');
            write_bytes(slice_str(kind == ROW_USER ? row->user : row->role), out);
        }
        buf_add_str(out, out->len == len ? " none" : "");
    }
}

int model_permit_root(const struct model_auth *auth, const char *user)
{
    if (!auth->enabled || is_granted(auth, user, ROOT)) {
        return 0;
    }
    return user == NULL || *user == '\0' ? ERR_ETCD_USER_EMPTY
           : has_user(auth, user)        ? ERR_ETCD_DENIED
                                         : ERR_ETCD_USER_NOT_FOUND;
}

static bool gives(const struct model_auth_row *row, enum model_access access)
{
    Authpb__Permission__Type type =
        access == ACCESS_READ ? AUTHPB__PERMISSION__TYPE__READ : AUTHPB__PERMISSION__TYPE__WRITE;
    /* A permission with an empty key covers nothing, whatever its end is. */
    return row->range.key.len > 0 &&
           (row->permission->permtype == type ||
            row->permission->permtype == AUTHPB__PERMISSION__TYPE__READWRITE);
}

static bool may_access(const struct model_auth *auth, const char *user, enum model_access access,
                       struct slice key)
{
    EACH_ROW (grant, auth, ROW(GRANT, .user = user)) {
        EACH_ROW (row, auth, ROW(PERMISSION, .role = grant->role)) {
            if (model_covers(row->range, key) && gives(row, access)) {
                return true;
            }
        }
    }
    return false;
}

int model_permit(const struct model_auth *auth, struct mem *scratch, const char *user,
                 enum model_access access, struct model_range range)
{
    int err = model_permit_root(auth, user);
    if (err == 0 || user == NULL) {
        return err;
    }
    /* The first forbidden key of a range is its beginning, or the end of a permission. */
    bool permitted = model_covers(range, range.key) && may_access(auth, user, access, range.key);
    if (!permitted || range.end.len == 0) {
        return permitted ? 0 : ERR_ETCD_DENIED;
    }
    EACH_ROW (grant, auth, ROW(GRANT, .user = user)) {
        EACH_ROW (row, auth, ROW(PERMISSION, .role = grant->role)) {
            struct slice end = row->range.end;
            struct buf next = {.mem = scratch};
            if (end.len == 0) {
                buf_add_slice(&next, row->range.key);
                buf_add_u8(&next, 0);
                end = buf_slice(&next);
            }
            if (model_covers(range, end) && !may_access(auth, user, access, end)) {
                return ERR_ETCD_DENIED;
            }
        }
    }
    return 0;
}

int model_permit_step(const struct model_auth *auth, struct mem *scratch, const char *user,
                      const Etcdserverpb__RequestOp *op)
{
    int err = 0;
    if (op->request_case == OP_TXN) {
        const Etcdserverpb__TxnRequest *txn = op->request_txn;
        for (size_t i = 0; err == 0 && i < txn->n_compare; i++) {
            err = model_permit(auth, scratch, user, ACCESS_READ, MODEL_RANGE(txn->compare[i]));
        }
        return err;
    }
    if (op->request_case != OP_RANGE) {
        err = model_permit(auth, scratch, user, ACCESS_WRITE, model_op_range(op));
    }
    bool reads = op->request_case == OP_PUT      ? op->request_put->prev_kv
                 : op->request_case == OP_DELETE ? op->request_delete_range->prev_kv
                                                 : true;
    return err == 0 && reads ? model_permit(auth, scratch, user, ACCESS_READ, model_op_range(op))
                             : err;
}

/* Returns room for a pointer for each row of the group. */
static void *list_for(const struct model_auth *auth, struct mem *mem,
                      const struct model_auth_row *group)
{
    size_t count = 0;
    EACH_ROW (row, auth, group) {
        count++;
    }
    return mem_alloc(mem, count * sizeof(void *));
}

/* Returns the names of all users, of all roles, or of the roles of a user. */
static char **names(const struct model_auth *auth, struct mem *mem, enum row_kind kind,
                    const char *user, size_t *count)
{
    const struct model_auth_row group = {.kind = kind, .user = user};
    char **list = list_for(auth, mem, &group);
    EACH_ROW (row, auth, &group) {
        list[(*count)++] = pb_string(kind == ROW_USER ? row->user : row->role);
    }
    return list;
}

static int query(const struct model_auth *auth, struct mem *mem, const void *request,
                 void *response)
{
    if (IS(auth_status)) {
        Etcdserverpb__AuthStatusResponse *out = response;
        out->enabled = auth->enabled;
        out->authrevision = auth->changes + 1;
    } else if (IS(auth_user_list)) {
        Etcdserverpb__AuthUserListResponse *out = response;
        out->users = names(auth, mem, ROW_USER, NULL, &out->n_users);
    } else if (IS(auth_role_list)) {
        Etcdserverpb__AuthRoleListResponse *out = response;
        out->roles = names(auth, mem, ROW_ROLE, NULL, &out->n_roles);
    } else if (IS(auth_user_get)) {
        Etcdserverpb__AuthUserGetResponse *out = response;
        out->roles = names(auth, mem, ROW_GRANT, AS(AuthUserGet)->name, &out->n_roles);
        return has_user(auth, AS(AuthUserGet)->name) ? 0 : ERR_ETCD_USER_NOT_FOUND;
    } else {
        Etcdserverpb__AuthRoleGetResponse *out = response;
        const struct model_auth_row *group = ROW(PERMISSION, .role = AS(AuthRoleGet)->role);
        out->perm = list_for(auth, mem, group);
        EACH_ROW (row, auth, group) {
            out->perm[out->n_perm++] = row->permission;
        }
        return has_role(auth, AS(AuthRoleGet)->role) ? 0 : ERR_ETCD_ROLE_NOT_FOUND;
    }
    return 0;
}

static bool is_protected(const struct model_auth *auth, const char *name)
{
    return auth->enabled && strcmp(name, ROOT) == 0;
}

static int change_role(struct model_auth *auth, struct mem *mem, const void *request)
{
    if (IS(auth_role_add)) {
        const char *role = AS(AuthRoleAdd)->name;
        return *role == '\0'          ? ERR_ETCD_ROLE_EMPTY
               : has_role(auth, role) ? ERR_ETCD_ROLE_EXISTS
                                      : set(auth, mem, ROW(ROLE, .role = role));
    }
    if (IS(auth_role_delete)) {
        const char *role = AS(AuthRoleDelete)->role;
        return is_protected(auth, role)
                   ? ERR_ETCD_AUTH_MANAGEMENT
                   : drop(auth, mem, ROW(ROLE, .role = role), ERR_ETCD_ROLE_NOT_FOUND);
    }
    if (IS(auth_role_grant_permission)) {
        const char *role = AS(AuthRoleGrantPermission)->name;
        Authpb__Permission *p = AS(AuthRoleGrantPermission)->perm;
        if (p == NULL || !has_role(auth, role)) {
            return p == NULL ? ERR_ETCD_AUTH_MANAGEMENT : ERR_ETCD_ROLE_NOT_FOUND;
        }
        return set(auth, mem,
                   ROW(PERMISSION, .role = role, .range = MODEL_RANGE(p), .permission = p));
    }
    const Etcdserverpb__AuthRoleRevokePermissionRequest *r = request;
    return drop(auth, mem, ROW(PERMISSION, .role = r->role, .range = MODEL_RANGE(r)),
                has_role(auth, r->role) ? ERR_ETCD_PERMISSION_NOT_GRANTED
                                        : ERR_ETCD_ROLE_NOT_FOUND);
}

static int change_user(struct model_auth *auth, struct mem *mem, const void *request)
{
    if (IS(auth_user_add)) {
        const Etcdserverpb__AuthUserAddRequest *r = request;
        const char *password = r->options != NULL && r->options->no_password ? NULL : r->password;
        if (*r->name == '\0' || has_user(auth, r->name)) {
            return *r->name == '\0' ? ERR_ETCD_USER_EMPTY : ERR_ETCD_USER_EXISTS;
        }
        return set(auth, mem, ROW(USER, .user = r->name, .password = password));
    }
    if (IS(auth_user_delete)) {
        const char *user = AS(AuthUserDelete)->name;
        return is_protected(auth, user)
                   ? ERR_ETCD_AUTH_MANAGEMENT
                   : drop(auth, mem, ROW(USER, .user = user), ERR_ETCD_USER_NOT_FOUND);
    }
    if (IS(auth_user_change_password)) {
        const Etcdserverpb__AuthUserChangePasswordRequest *r = request;
        const struct model_auth_row *old = auth_row_find(auth, ROW(USER, .user = r->name));
        if (old == NULL) {
            return ERR_ETCD_USER_NOT_FOUND;
        }
        const char *password = old->password != NULL ? r->password : NULL;
        return set(auth, mem, ROW(USER, .user = r->name, .password = password));
    }
    if (IS(auth_user_grant_role)) {
        const Etcdserverpb__AuthUserGrantRoleRequest *r = request;
        if (!has_user(auth, r->user)) {
            return ERR_ETCD_USER_NOT_FOUND;
        }
        if (strcmp(r->role, ROOT) != 0 && !has_role(auth, r->role)) {
            return ERR_ETCD_ROLE_NOT_FOUND;
        }
        return is_granted(auth, r->user, r->role)
                   ? 0
                   : set(auth, mem, ROW(GRANT, .user = r->user, .role = r->role));
    }
    const Etcdserverpb__AuthUserRevokeRoleRequest *r = request;
    if (is_protected(auth, r->name) && is_protected(auth, r->role)) {
        return ERR_ETCD_AUTH_MANAGEMENT;
    }
    return drop(auth, mem, ROW(GRANT, .user = r->name, .role = r->role),
                has_user(auth, r->name) ? ERR_ETCD_ROLE_NOT_GRANTED : ERR_ETCD_USER_NOT_FOUND);
}

static int authenticate(const struct model_auth *auth, const Etcdserverpb__AuthenticateRequest *r)
{
    const struct model_auth_row *user = auth_row_find(auth, ROW(USER, .user = r->name));
    if (!auth->enabled) {
        return ERR_ETCD_AUTH_OFF;
    }
    if (user != NULL && user->password == NULL) {
        return ERR_ETCD_NO_PASSWORD;
    }
    return user != NULL && strcmp(user->password, r->password) == 0 ? 0 : ERR_ETCD_AUTH_FAILED;
}

int model_auth_apply(struct model_auth *auth, struct mem *mem, const char *user,
                     const void *request, void *response)
{
    if (IS(authenticate)) {
        return authenticate(auth, request);
    }
    bool own =
        (IS(auth_user_get) && strcmp(AS(AuthUserGet)->name, user != NULL ? user : "") == 0) ||
        (IS(auth_role_get) && is_granted(auth, user, AS(AuthRoleGet)->role));
    int err = own ? 0 : model_permit_root(auth, user);
    if (err != 0) {
        return err;
    }
    if (IS(auth_enable)) {
        auth->enabled = is_granted(auth, ROOT, ROOT);
        return auth->enabled          ? 0
               : has_user(auth, ROOT) ? ERR_ETCD_NO_ROOT_ROLE
                                      : ERR_ETCD_NO_ROOT_USER;
    }
    if (IS(auth_disable)) {
        auth->changes += auth->enabled;
        auth->enabled = false;
        return 0;
    }
    if (IS(auth_role_add) || IS(auth_role_delete) || IS(auth_role_grant_permission) ||
        IS(auth_role_revoke_permission)) {
        return change_role(auth, mem, request);
    }
    if (IS(auth_user_add) || IS(auth_user_delete) || IS(auth_user_change_password) ||
        IS(auth_user_grant_role) || IS(auth_user_revoke_role)) {
        return change_user(auth, mem, request);
    }
    return query(auth, mem, request, response);
}

#include "accounts.h"

#include "base/text.h"
#include "pb/auth.pb-c.h"
#include "pb/pb.h"

void accounts_put_user(struct mem *mem, const struct auth_user *user, struct buf *out)
{
    Authpb__UserAddOptions options;
    Authpb__User message;
    authpb__user_add_options__init(&options);
    authpb__user__init(&message);
    options.no_password = user->no_password;
    message.name = pb_bytes(user->item.name);
    message.password = pb_bytes(user->hash);
    message.options = &options;
    message.roles = mem_zalloc(mem, user->role_count + 1, sizeof(*message.roles));
    for (size_t i = 0; i < user->role_count; i++) {
        message.roles[i] = text_copy_slice(mem, user->roles[i]);
    }
    message.n_roles = user->role_count;
    pb_pack(&message.base, out);
    for (size_t i = 0; i < user->role_count; i++) {
        mem_free(mem, message.roles[i]);
    }
    mem_free(mem, message.roles);
}

void accounts_put_role(struct mem *mem, const struct auth_role *role, struct buf *out)
{
    size_t count = role->permission_count;
    Authpb__Permission *permissions = mem_zalloc(mem, count + 1, sizeof(*permissions));
    Authpb__Permission **list = mem_zalloc(mem, count + 1, sizeof(*list));
    Authpb__Role message;
    authpb__role__init(&message);
    for (size_t i = 0; i < count; i++) {
        const struct auth_permission *permission = &role->permissions[i];
        list[i] = &permissions[i];
        authpb__permission__init(list[i]);
        list[i]->permtype = (Authpb__Permission__Type)permission->type;
        list[i]->key = pb_bytes(permission->range.key);
        list[i]->range_end = pb_bytes(permission->range.range_end);
    }
    message.name = pb_bytes(role->item.name);
    message.keypermission = list;
    message.n_keypermission = count;
    pb_pack(&message.base, out);
    mem_free(mem, list);
    mem_free(mem, permissions);
}

/* Reading -------------------------------------------------------------------------------------- */

static int take_role(struct auth *auth, const Authpb__Role *role)
{
    struct slice name = pb_slice(role->name);
    int rv = auth_role_add(auth, name);
    for (size_t i = 0; i < role->n_keypermission && rv == 0; i++) {
        const Authpb__Permission *from = role->keypermission[i];
        const struct auth_permission permission = {
            .type = (enum auth_type)from->permtype,
            .range = {pb_slice(from->key), pb_slice(from->range_end)}};
        rv = (unsigned)from->permtype > AUTH_READWRITE ? ERR_PROTO
                                                       : auth_role_grant(auth, name, &permission);
    }
    return rv;
}

static int take_user(struct auth *auth, const Authpb__User *user)
{
    struct slice name = pb_slice(user->name);
    bool no_password = user->options != NULL && user->options->no_password;
    int rv = auth_user_add(auth, name, pb_slice(user->password), no_password);
    for (size_t i = 0; i < user->n_roles && rv == 0; i++) {
        rv = auth_user_grant(auth, name, slice_str(user->roles[i]));
    }
    return rv;
}

static const char *take_revision(struct auth *auth, struct slice value)
{
    uint64_t revision = 0;
    for (size_t i = 0; i < value.len && i < 8; i++) {
        revision = revision << 8 | value.ptr[i];
    }
    /* A revision near the maximum would overflow with later changes. */
    if (value.len != 8 || revision == 0 || revision > UINT64_MAX / 4) {
        return "the database has an invalid revision of users and roles";
    }
    auth->revision = revision;
    return NULL;
}

const char *accounts_take(struct auth *auth, struct slice bucket, struct slice key,
                          struct slice value)
{
    ProtobufCMessage *message = NULL;
    bool is_role = slice_eq_str(bucket, "authRoles");
    if (slice_eq_str(bucket, "auth") && slice_eq_str(key, "authRevision")) {
        return take_revision(auth, value);
    }
    if (!is_role && !slice_eq_str(bucket, "authUsers")) {
        return NULL;
    }
    int rv = pb_unpack(auth->mem, is_role ? &authpb__role__descriptor : &authpb__user__descriptor,
                       value, &pb_limits_response, &message);
    if (rv == 0) {
        rv = is_role ? take_role(auth, (const Authpb__Role *)message)
                     : take_user(auth, (const Authpb__User *)message);
    }
    pb_free(auth->mem, message);
    if (rv == ERR_LIMIT) {
        return "the database has more users and roles than a member accepts: 2 MiB";
    }
    return rv == 0 ? NULL : "the database has an invalid user or role";
}

const char *accounts_end(struct auth *auth, bool enabled)
{
    return !enabled || auth_enable(auth) == 0
               ? NULL
               : "the database has authentication enabled, but no user root with the role root";
}

/* Changes of users and roles. */
#include "auth/auth.h"

#include "base/assert.h"
#include "check.h"
#include "items.h"

static bool is_root(struct slice name)
{
    return slice_eq_str(name, "root");
}

void auth_init(struct auth *auth, struct mem *mem)
{
    *auth = (struct auth){.mem = mem, .revision = 1};
}

static void free_table(struct mem *mem, struct auth_table *table)
{
    for (size_t i = 0; i < table->count; i++) {
        mem_free(mem, table->items[i]);
    }
    mem_free(mem, table->items);
}

void auth_fini(struct auth *auth)
{
    check_forget(auth);
    free_table(auth->mem, &auth->users);
    free_table(auth->mem, &auth->roles);
}

void auth_move(struct auth *to, struct auth *from)
{
    auth_fini(to);
    *to = *from;
    auth_init(from, to->mem);
}

/* Raises the revision, after a change of users or roles has succeeded. */
static void changed(struct auth *auth)
{
    auth->revision++;
    check_forget(auth);
}

const struct auth_user *auth_user_find(const struct auth *auth, struct slice name)
{
    size_t place = item_place(&auth->users, name);
    return item_is_at(&auth->users, place, name)
               ? container_of(auth->users.items[place], struct auth_user, item)
               : NULL;
}

const struct auth_role *auth_role_find(const struct auth *auth, struct slice name)
{
    size_t place = item_place(&auth->roles, name);
    return item_is_at(&auth->roles, place, name)
               ? container_of(auth->roles.items[place], struct auth_role, item)
               : NULL;
}

/* Returns the index of the role in user->roles, or the index at which it would be inserted. */
static size_t granted_place(const struct auth_user *user, struct slice role)
{
    size_t place = 0;
    while (place < user->role_count && slice_cmp(user->roles[place], role) < 0) {
        place++;
    }
    return place;
}

bool auth_user_has(const struct auth_user *user, struct slice role)
{
    size_t place = granted_place(user, role);
    return place < user->role_count && slice_eq(user->roles[place], role);
}

int auth_enable(struct auth *auth)
{
    const struct auth_user *root = auth_user_find(auth, slice_str("root"));
    if (auth->enabled) {
        return 0;
    }
    if (root == NULL) {
        return ERR_ETCD_NO_ROOT_USER;
    }
    if (!auth_user_has(root, slice_str("root"))) {
        return ERR_ETCD_NO_ROOT_ROLE;
    }
    auth->enabled = true;
    return 0;
}

void auth_disable(struct auth *auth)
{
    if (auth->enabled) {
        auth->enabled = false;
        changed(auth);
    }
}

/* Users ---------------------------------------------------------------------------------------- */

/* Adds the user, or replaces the one with the same name. */
static int put_user(struct auth *auth, const struct auth_user *user)
{
    int rv = item_put(auth, &auth->users, item_of_user(auth->mem, user));
    if (rv == 0) {
        changed(auth);
    }
    return rv;
}

int auth_user_add(struct auth *auth, struct slice name, struct slice hash, bool no_password)
{
    if (name.len == 0) {
        return ERR_ETCD_USER_EMPTY;
    }
    if (auth_user_find(auth, name) != NULL) {
        return ERR_ETCD_USER_EXISTS;
    }
    const struct auth_user user = {
        .item.name = name, .hash = hash, .no_password = no_password, .since = auth->revision + 1};
    return put_user(auth, &user);
}

int auth_user_delete(struct auth *auth, struct slice name)
{
    size_t place = item_place(&auth->users, name);
    if (auth->enabled && is_root(name)) {
        return ERR_ETCD_AUTH_MANAGEMENT;
    }
    if (!item_is_at(&auth->users, place, name)) {
        return ERR_ETCD_USER_NOT_FOUND;
    }
    item_remove(auth, &auth->users, place);
    changed(auth);
    return 0;
}

int auth_user_password(struct auth *auth, struct slice name, struct slice hash)
{
    const struct auth_user *found = auth_user_find(auth, name);
    if (found == NULL) {
        return ERR_ETCD_USER_NOT_FOUND;
    }
    struct auth_user user = *found;
    user.hash = hash;
    user.since = auth->revision + 1;
    return put_user(auth, &user);
}

int auth_user_grant(struct auth *auth, struct slice name, struct slice role)
{
    const struct auth_user *found = auth_user_find(auth, name);
    if (found == NULL) {
        return ERR_ETCD_USER_NOT_FOUND;
    }
    if (!is_root(role) && auth_role_find(auth, role) == NULL) {
        return ERR_ETCD_ROLE_NOT_FOUND;
    }
    if (auth_user_has(found, role)) {
        return 0;
    }
    struct auth_user user = *found;
    size_t place = granted_place(found, role);
    struct slice *roles = mem_alloc(auth->mem, (found->role_count + 1) * sizeof(*roles));
    for (size_t i = 0; i <= found->role_count; i++) {
        roles[i] = i == place ? role : found->roles[i < place ? i : i - 1];
    }
    user.roles = roles;
    user.role_count++;
    int rv = put_user(auth, &user);
    mem_free(auth->mem, roles);
    return rv;
}

/* Replaces the user by a copy that does not have the role. The user must have had it. */
static void take_role(struct auth *auth, const struct auth_user *found, struct slice role)
{
    struct auth_user user = *found;
    struct slice *roles = mem_alloc(auth->mem, found->role_count * sizeof(*roles));
    user.roles = roles;
    user.role_count = 0;
    for (size_t i = 0; i < found->role_count; i++) {
        if (!slice_eq(found->roles[i], role)) {
            roles[user.role_count++] = found->roles[i];
        }
    }
    int rv = item_put(auth, &auth->users, item_of_user(auth->mem, &user));
    ASSERT(rv == 0); /* no error is possible, because the user got smaller */
    mem_free(auth->mem, roles);
}

int auth_user_revoke(struct auth *auth, struct slice name, struct slice role)
{
    const struct auth_user *user = auth_user_find(auth, name);
    if (auth->enabled && is_root(name) && is_root(role)) {
        return ERR_ETCD_AUTH_MANAGEMENT;
    }
    if (user == NULL) {
        return ERR_ETCD_USER_NOT_FOUND;
    }
    if (!auth_user_has(user, role)) {
        return ERR_ETCD_ROLE_NOT_GRANTED;
    }
    take_role(auth, user, role);
    changed(auth);
    return 0;
}

/* Roles ---------------------------------------------------------------------------------------- */

static int put_role(struct auth *auth, const struct auth_role *role)
{
    int rv = item_put(auth, &auth->roles, item_of_role(auth->mem, role));
    if (rv == 0) {
        changed(auth);
    }
    return rv;
}

int auth_role_add(struct auth *auth, struct slice name)
{
    if (name.len == 0) {
        return ERR_ETCD_ROLE_EMPTY;
    }
    if (auth_role_find(auth, name) != NULL) {
        return ERR_ETCD_ROLE_EXISTS;
    }
    return put_role(auth, &(struct auth_role){.item.name = name});
}

int auth_role_delete(struct auth *auth, struct slice name)
{
    size_t place = item_place(&auth->roles, name);
    if (auth->enabled && is_root(name)) {
        return ERR_ETCD_AUTH_MANAGEMENT;
    }
    if (!item_is_at(&auth->roles, place, name)) {
        return ERR_ETCD_ROLE_NOT_FOUND;
    }
    for (size_t i = 0; i < auth->users.count; i++) {
        const struct auth_user *user = container_of(auth->users.items[i], struct auth_user, item);
        if (auth_user_has(user, name)) {
            take_role(auth, user, name);
        }
    }
    item_remove(auth, &auth->roles, place);
    changed(auth);
    return 0;
}

static bool same_range(const struct auth_range *a, const struct auth_range *b)
{
    return slice_eq(a->key, b->key) && slice_eq(a->range_end, b->range_end);
}

int auth_role_grant(struct auth *auth, struct slice name, const struct auth_permission *permission)
{
    const struct auth_role *found = auth_role_find(auth, name);
    if (found == NULL) {
        return ERR_ETCD_ROLE_NOT_FOUND;
    }
    struct auth_permission *permissions =
        mem_alloc(auth->mem, (found->permission_count + 1) * sizeof(*permissions));
    struct auth_role role = *found;
    /* Index of the new permission: after those whose keys are the same or smaller. */
    size_t place = 0;
    bool known = false;
    for (size_t i = 0; i < found->permission_count; i++) {
        permissions[i] = found->permissions[i];
        if (same_range(&permissions[i].range, &permission->range)) {
            permissions[i].type = permission->type;
            known = true;
        }
        if (slice_cmp(permissions[i].range.key, permission->range.key) <= 0) {
            place = i + 1;
        }
    }
    if (!known) {
        memmove(&permissions[place + 1], &permissions[place],
                (found->permission_count - place) * sizeof(*permissions));
        permissions[place] = *permission;
        role.permission_count++;
    }
    role.permissions = permissions;
    int rv = put_role(auth, &role);
    mem_free(auth->mem, permissions);
    return rv;
}

int auth_role_revoke(struct auth *auth, struct slice name, const struct auth_range *range)
{
    const struct auth_role *found = auth_role_find(auth, name);
    if (found == NULL) {
        return ERR_ETCD_ROLE_NOT_FOUND;
    }
    struct auth_permission *permissions =
        mem_alloc(auth->mem, found->permission_count * sizeof(*permissions));
    struct auth_role role = *found;
    role.permissions = permissions;
    role.permission_count = 0;
    for (size_t i = 0; i < found->permission_count; i++) {
        if (!same_range(&found->permissions[i].range, range)) {
            permissions[role.permission_count++] = found->permissions[i];
        }
    }
    int rv = role.permission_count < found->permission_count ? put_role(auth, &role)
                                                             : ERR_ETCD_PERMISSION_NOT_GRANTED;
    mem_free(auth->mem, permissions);
    return rv;
}

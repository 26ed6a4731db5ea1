/* The encoded state. A text is its length (4 bytes) and its bytes; numbers are little endian:
 *
 *   revision 8, enabled 1, number of roles 4, roles, users (the rest)
 *   role: name, number of permissions 4, permissions
 *   permission: type 1, key, range_end
 *   user: name, hash, no_password 1, since 8, number of roles 4, names of the roles */
#include "codec.h"

#include "base/array.h"
#include "base/hash.h"
#include "items.h"

static void put_text(struct buf *out, struct slice text)
{
    buf_add_u32(out, (uint32_t)text.len);
    buf_add_slice(out, text);
}

static struct slice get_text(struct reader *r)
{
    return read_bytes(r, read_u32(r));
}

static void put_role(struct buf *out, const struct auth_role *role)
{
    put_text(out, role->item.name);
    buf_add_u32(out, (uint32_t)role->permission_count);
    for (size_t i = 0; i < role->permission_count; i++) {
        const struct auth_permission *permission = &role->permissions[i];
        buf_add_u8(out, (uint8_t)permission->type);
        put_text(out, permission->range.key);
        put_text(out, permission->range.range_end);
    }
}

static void put_user(struct buf *out, const struct auth_user *user)
{
    put_text(out, user->item.name);
    put_text(out, user->hash);
    buf_add_u8(out, user->no_password);
    buf_add_u64(out, user->since);
    buf_add_u32(out, (uint32_t)user->role_count);
    for (size_t i = 0; i < user->role_count; i++) {
        put_text(out, user->roles[i]);
    }
}

/* Frees the bytes. The seed keeps users and roles apart. */
static void measure(struct auth_item *item, struct buf *bytes, uint64_t seed)
{
    item->size = bytes->len;
    item->hash = hash64(bytes->ptr, bytes->len, seed);
    buf_fini(bytes);
}

void codec_measure_user(struct mem *mem, struct auth_user *user)
{
    struct buf bytes = {.mem = mem};
    put_user(&bytes, user);
    measure(&user->item, &bytes, 1);
}

void codec_measure_role(struct mem *mem, struct auth_role *role)
{
    struct buf bytes = {.mem = mem};
    put_role(&bytes, role);
    measure(&role->item, &bytes, 2);
}

void auth_encode(const struct auth *auth, struct buf *out)
{
    if (auth->revision == 1) {
        return;
    }
    buf_add_u64(out, auth->revision);
    buf_add_u8(out, auth->enabled);
    buf_add_u32(out, (uint32_t)auth->roles.count);
    for (size_t i = 0; i < auth->roles.count; i++) {
        put_role(out, container_of(auth->roles.items[i], struct auth_role, item));
    }
    for (size_t i = 0; i < auth->users.count; i++) {
        put_user(out, container_of(auth->users.items[i], struct auth_user, item));
    }
}

uint64_t auth_hash(const struct auth *auth)
{
    return auth->revision == 1 ? 0
                               : hash64_mix(hash64_mix(auth->hash, auth->revision), auth->enabled);
}

/* Adds a decoded user or role to its table. Its name must be greater than that of the last one in
 * the table. */
static void add(struct auth *auth, struct auth_table *table, struct auth_item *item,
                struct reader *r)
{
    bool follows =
        table->count == 0 || slice_cmp(table->items[table->count - 1]->name, item->name) < 0;
    if (r->failed || !follows || item->name.len == 0) {
        r->failed = true;
        mem_free(auth->mem, item);
    } else if (item_put(auth, table, item) != 0) {
        r->failed = true;
    }
}

static void get_role(struct auth *auth, struct reader *r)
{
    ARRAY(struct auth_permission) permissions = {0};
    struct auth_role role = {.item.name = get_text(r)};
    size_t count = read_u32(r);
    while (permissions.count < count && !r->failed) {
        struct auth_permission *permission = ARRAY_PUSH(auth->mem, permissions);
        uint8_t type = read_u8(r);
        permission->type = (enum auth_type)type;
        permission->range.key = get_text(r);
        permission->range.range_end = get_text(r);
        bool follows = permissions.count == 1 ||
                       slice_cmp(permission[-1].range.key, permission->range.key) <= 0;
        r->failed = r->failed || type > AUTH_READWRITE || !follows;
    }
    role.permissions = permissions.items;
    role.permission_count = permissions.count;
    add(auth, &auth->roles, item_of_role(auth->mem, &role), r);
    mem_free(auth->mem, permissions.items);
}

static void get_user(struct auth *auth, struct reader *r)
{
    ARRAY(struct slice) roles = {0};
    struct auth_user user = {.item.name = get_text(r)};
    user.hash = get_text(r);
    uint8_t no_password = read_u8(r);
    user.no_password = no_password != 0;
    user.since = read_u64(r);
    size_t count = read_u32(r);
    while (roles.count < count && !r->failed) {
        struct slice *role = ARRAY_PUSH(auth->mem, roles);
        *role = get_text(r);
        r->failed = r->failed || (roles.count > 1 && slice_cmp(role[-1], *role) >= 0);
    }
    user.roles = roles.items;
    user.role_count = roles.count;
    r->failed = r->failed || no_password > 1 || user.since > auth->revision;
    add(auth, &auth->users, item_of_user(auth->mem, &user), r);
    mem_free(auth->mem, roles.items);
}

int auth_decode(struct auth *auth, struct slice bytes)
{
    struct reader r = reader_of(bytes);
    if (bytes.len == 0) {
        return 0;
    }
    auth->revision = read_u64(&r);
    uint8_t enabled = read_u8(&r);
    auth->enabled = enabled != 0;
    size_t roles = read_u32(&r);
    r.failed = r.failed || enabled > 1 || auth->revision < 2;
    while (auth->roles.count < roles && !r.failed) {
        get_role(auth, &r);
    }
    while (r.len > 0 && !r.failed) {
        get_user(auth, &r);
    }
    return r.failed ? ERR_PROTO : 0;
}

#include "items.h"

#include "base/array.h"
#include "base/assert.h"
#include "codec.h"

/* Copies texts one after the other into memory that is already allocated; `at` is the next free
 * byte. */
struct texts {
    uint8_t *at;
};

static struct slice copy(struct texts *texts, struct slice text)
{
    struct slice copied = slice_of(texts->at, text.len);
    if (text.len > 0) {
        memcpy(texts->at, text.ptr, text.len);
        texts->at += text.len;
    }
    return copied;
}

struct auth_item *item_of_user(struct mem *mem, const struct auth_user *user)
{
    size_t bytes = user->item.name.len + user->hash.len;
    for (size_t i = 0; i < user->role_count; i++) {
        bytes += user->roles[i].len;
    }
    size_t head = sizeof(*user) + user->role_count * sizeof(*user->roles);
    struct auth_user *made = mem_alloc(mem, head + bytes);
    struct slice *roles = (struct slice *)(void *)(made + 1);
    struct texts texts = {(uint8_t *)made + head};
    *made = *user;
    made->item.name = copy(&texts, user->item.name);
    codec_measure_user(mem, made);
    made->hash = copy(&texts, user->hash);
    made->roles = roles;
    for (size_t i = 0; i < user->role_count; i++) {
        roles[i] = copy(&texts, user->roles[i]);
    }
    return &made->item;
}

struct auth_item *item_of_role(struct mem *mem, const struct auth_role *role)
{
    size_t bytes = role->item.name.len;
    for (size_t i = 0; i < role->permission_count; i++) {
        const struct auth_range *range = &role->permissions[i].range;
        bytes += range->key.len + range->range_end.len;
    }
    size_t head = sizeof(*role) + role->permission_count * sizeof(*role->permissions);
    struct auth_role *made = mem_alloc(mem, head + bytes);
    struct auth_permission *permissions = (struct auth_permission *)(void *)(made + 1);
    struct texts texts = {(uint8_t *)made + head};
    *made = *role;
    made->item.name = copy(&texts, role->item.name);
    codec_measure_role(mem, made);
    made->permissions = permissions;
    for (size_t i = 0; i < role->permission_count; i++) {
        const struct auth_permission *from = &role->permissions[i];
        permissions[i].type = from->type;
        permissions[i].range.key = copy(&texts, from->range.key);
        permissions[i].range.range_end = copy(&texts, from->range.range_end);
    }
    return &made->item;
}

size_t item_place(const struct auth_table *table, struct slice name)
{
    size_t low = 0;
    size_t high = table->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_cmp(table->items[middle]->name, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool item_is_at(const struct auth_table *table, size_t place, struct slice name)
{
    return place < table->count && slice_eq(table->items[place]->name, name);
}

int item_put(struct auth *auth, struct auth_table *table, struct auth_item *item)
{
    size_t place = item_place(table, item->name);
    bool replaces = item_is_at(table, place, item->name);
    size_t size = auth->size + item->size - (replaces ? table->items[place]->size : 0);
    if (size > AUTH_BYTES_MAX && size > auth->size) {
        mem_free(auth->mem, item);
        return ERR_LIMIT;
    }
    if (replaces) {
        auth->hash -= table->items[place]->hash;
        mem_free(auth->mem, table->items[place]);
    } else {
        ARRAY_ROOM(auth->mem, table->items, table->count, table->cap);
        memmove(&table->items[place + 1], &table->items[place],
                (table->count - place) * sizeof(table->items[0]));
        table->count++;
    }
    table->items[place] = item;
    auth->size = size;
    auth->hash += item->hash;
    return 0;
}

void item_remove(struct auth *auth, struct auth_table *table, size_t place)
{
    ASSERT(place < table->count);
    auth->size -= table->items[place]->size;
    auth->hash -= table->items[place]->hash;
    mem_free(auth->mem, table->items[place]);
    table->count--;
    memmove(&table->items[place], &table->items[place + 1],
            (table->count - place) * sizeof(table->items[0]));
}

/* Users and roles as items of sorted tables. Private to core/auth. */
#ifndef AUTH_ITEMS_H
#define AUTH_ITEMS_H

#include "auth/auth.h"
#include "base/list.h"

/* Return a copy of the user or role in one allocation, with the right `size` and `hash`. */
struct auth_item *item_of_user(struct mem *mem, const struct auth_user *user);
struct auth_item *item_of_role(struct mem *mem, const struct auth_role *role);

/* Returns the index of the name, or the index at which it would be inserted. */
size_t item_place(const struct auth_table *table, struct slice name);
bool item_is_at(const struct auth_table *table, size_t place, struct slice name);

/* Inserts the item, or replaces the one with the same name, and takes ownership. If the users and
 * roles would become too large, frees the item and returns ERR_LIMIT. */
int item_put(struct auth *auth, struct auth_table *table, struct auth_item *item) MUST_CHECK;
void item_remove(struct auth *auth, struct auth_table *table, size_t place);

#endif

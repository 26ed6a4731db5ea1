/* The table is a treap whose priorities are hashes of the rows. A change copies one path of it. */
#include "auth_rows.h"

#include "base/hash.h"

struct model_auth_node {
    const struct model_auth_row *row;
    uint64_t priority;                      /* at most that of the parent */
    const struct model_auth_node *sides[2]; /* the earlier rows, and the later ones */
};

static int compare_names(const char *a, const char *b)
{
    return a != NULL && b != NULL ? strcmp(a, b) : (a != NULL) - (b != NULL);
}

static int compare_rows(const struct model_auth_row *a, const struct model_auth_row *b)
{
    int order = (int)a->kind - (int)b->kind;
    order = order != 0 ? order : compare_names(a->user, b->user);
    order = order != 0 ? order : compare_names(a->role, b->role);
    order = order != 0 ? order : slice_cmp(a->range.key, b->range.key);
    return order != 0 ? order : slice_cmp(a->range.end, b->range.end);
}

static uint64_t priority_of(const struct model_auth_row *row)
{
    struct slice parts[] = {slice_str(row->user != NULL ? row->user : ""),
                            slice_str(row->role != NULL ? row->role : ""), row->range.key,
                            row->range.end};
    uint64_t hash = row->kind;
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        hash = hash64(parts[i].ptr, parts[i].len, hash);
    }
    return hash;
}

static uint64_t digest_of(const struct model_auth_row *row)
{
    struct slice password = slice_str(row->password != NULL ? row->password : "");
    uint64_t more =
        row->permission != NULL ? (uint64_t)row->permission->permtype : row->password != NULL;
    return hash64(password.ptr, password.len, hash64_mix(priority_of(row), more));
}

/* Returns the first row that is later than `row`, or with `or_equal` not earlier; or NULL. */
static const struct model_auth_row *seek(const struct model_auth_node *node,
                                         const struct model_auth_row *row, bool or_equal)
{
    const struct model_auth_row *found = NULL;
    while (node != NULL) {
        int order = compare_rows(node->row, row);
        bool fits = order > 0 || (order == 0 && or_equal);
        found = fits ? node->row : found;
        node = node->sides[!fits];
    }
    return found;
}

const struct model_auth_row *auth_row_find(const struct model_auth *auth,
                                           const struct model_auth_row *row)
{
    const struct model_auth_row *found = seek(auth->rows, row, true);
    return found != NULL && compare_rows(found, row) == 0 ? found : NULL;
}

const struct model_auth_row *auth_row_next(const struct model_auth *auth,
                                           const struct model_auth_row *group,
                                           const struct model_auth_row *previous)
{
    const struct model_auth_row *row =
        seek(auth->rows, previous != NULL ? previous : group, previous == NULL);
    bool belongs = row != NULL && row->kind == group->kind &&
                   (group->user == NULL || compare_names(row->user, group->user) == 0) &&
                   (group->role == NULL || compare_names(row->role, group->role) == 0);
    return belongs ? row : NULL;
}

/* Returns a copy of the node that has another child on this side. */
static const struct model_auth_node *with_child(struct mem *mem, const struct model_auth_node *node,
                                                bool side, const struct model_auth_node *child)
{
    struct model_auth_node *copy = mem_alloc(mem, sizeof(*copy));
    *copy = *node;
    copy->sides[side] = child;
    return copy;
}

static const struct model_auth_node *insert(struct mem *mem, const struct model_auth_node *node,
                                            struct model_auth_node *leaf)
{
    int order = node != NULL ? compare_rows(leaf->row, node->row) : 0;
    if (order == 0) {
        leaf->sides[0] = node != NULL ? node->sides[0] : NULL;
        leaf->sides[1] = node != NULL ? node->sides[1] : NULL;
        return leaf;
    }
    bool side = order > 0;
    const struct model_auth_node *child = insert(mem, node->sides[side], leaf);
    if (child->priority <= node->priority) {
        return with_child(mem, node, side, child);
    }
    return with_child(mem, child, !side, with_child(mem, node, side, child->sides[!side]));
}

void auth_row_put(struct model_auth *auth, struct mem *mem, const struct model_auth_row *row)
{
    const struct model_auth_row *old = auth_row_find(auth, row);
    struct model_auth_node *leaf = mem_alloc(mem, sizeof(*leaf));
    leaf->row = memcpy(mem_alloc(mem, sizeof(*row)), row, sizeof(*row));
    leaf->priority = priority_of(row);
    auth->count += old == NULL;
    auth->digest += digest_of(row) - (old != NULL ? digest_of(old) : 0);
    auth->rows = insert(mem, auth->rows, leaf);
}

static const struct model_auth_node *join(struct mem *mem, const struct model_auth_node *earlier,
                                          const struct model_auth_node *later)
{
    if (earlier == NULL || later == NULL) {
        return earlier != NULL ? earlier : later;
    }
    return earlier->priority >= later->priority
               ? with_child(mem, earlier, 1, join(mem, earlier->sides[1], later))
               : with_child(mem, later, 0, join(mem, earlier, later->sides[0]));
}

static const struct model_auth_node *without(struct mem *mem, const struct model_auth_node *node,
                                             const struct model_auth_row *row)
{
    int order = compare_rows(row, node->row);
    return order == 0 ? join(mem, node->sides[0], node->sides[1])
                      : with_child(mem, node, order > 0, without(mem, node->sides[order > 0], row));
}

void auth_row_remove(struct model_auth *auth, struct mem *mem, const struct model_auth_row *row)
{
    auth->count--;
    auth->digest -= digest_of(auth_row_find(auth, row));
    auth->rows = without(mem, auth->rows, row);
}

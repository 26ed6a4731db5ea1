/* Finds the keys of a range that exist at a revision, without visiting all that were ever there.
 *
 * Each link of the skip list knows between which revisions any of the keys exists that it skips.
 * New versions only mark their key, because their fields are set later. */
#include "impl.h"

static const struct model_lifetime never = {INT64_MAX, 0};

static bool includes(struct model_lifetime lifetime, int64_t revision)
{
    return lifetime.first <= revision && revision < lifetime.end;
}

/* Returns the revisions from the key's first put up to the deletion that follows its last one. */
static struct model_lifetime lifetime_of(const struct model_key *key)
{
    size_t first = 0;
    size_t end = key->versions.count;
    while (end > 0 && key->versions.items[end - 1]->version == 0) {
        end--;
    }
    while (first < end && key->versions.items[first]->version == 0) {
        first++;
    }
    if (end == 0) {
        return never;
    }
    return (struct model_lifetime){key->versions.items[first]->revision,
                                   end < key->versions.count ? key->versions.items[end]->revision
                                                             : INT64_MAX};
}

static void sum_up(struct model_key *key, size_t level)
{
    struct model_lifetime sum = never;
    for (const struct model_key *k = key; k != key->next[level]; k = k->next[level - 1]) {
        struct model_lifetime part = k->lifetimes[level - 1];
        sum.first = part.first < sum.first ? part.first : sum.first;
        sum.end = part.end > sum.end ? part.end : sum.end;
    }
    key->lifetimes[level] = sum;
}

void lifetimes_renew(struct model *m, struct model_key *key)
{
    struct model_key *before[MODEL_LEVELS];
    (void)model_seek(m, key->name, before);
    key->lifetimes[0] = lifetime_of(key);
    for (size_t level = 1; level < MODEL_LEVELS; level++) {
        if (before[level] != NULL) {
            sum_up(before[level], level);
        }
        if (level < key->levels) {
            sum_up(key, level);
        }
    }
}

static void renew_marked(struct model *m)
{
    for (size_t i = 0; i < m->marked.count; i++) {
        struct model_key *key = m->marked.items[i];
        struct model_lifetime now = lifetime_of(key);
        key->marked = false;
        if (now.first != key->lifetimes[0].first || now.end != key->lifetimes[0].end) {
            lifetimes_renew(m, key);
        }
    }
    m->marked.count = 0;
}

static struct model_key *from(struct model_key *key, struct model_range range, int64_t revision)
{
    while (key != NULL && model_get(key, revision) == NULL) {
        size_t level = key->levels - 1;
        while (level > 0 && includes(key->lifetimes[level], revision)) {
            level--;
        }
        key = range.end.len > 0 ? key->next[level] : NULL;
        key = key != NULL && model_covers(range, key->name) ? key : NULL;
    }
    return key;
}

struct model_key *model_first_at(struct model *m, struct model_range range, int64_t revision)
{
    if (range.end.len > 0) {
        renew_marked(m);
    }
    return from(model_first(m, range), range, revision);
}

struct model_key *model_next_at(const struct model_key *key, struct model_range range,
                                int64_t revision)
{
    return from(model_next(key, range), range, revision);
}

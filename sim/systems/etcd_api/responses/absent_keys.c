/* Answers that have shown all keys of a long range.
 *
 * A put without an answer casts doubt on its key after each later gap, and the next such answer
 * ends it again. Locks leave many of those keys, so the answer is noted once for the range, and not
 * at each key that it does not show. */
#include "base/bisect.h"
#include "base/hash.h"
#include "keys.h"

/* The earliest revision that such an answer has shown between a gap and the next one. */
struct vacant_time {
    int64_t gap;
    int64_t revision;
};

struct vacancy {
    struct model_range range;
    ARRAY(struct vacant_time) gaps; /* ascending */
};

static struct vacancy *vacancy_of(struct verifier *a, struct model_range range)
{
    struct pendings *all = a->pendings;
    uint64_t hash = hash64(range.key.ptr, range.key.len, hash64(range.end.ptr, range.end.len, 0));
    all->vacancies_by_range.mem = a->mem;
    struct vacancy *v = map_get(&all->vacancies_by_range, hash);
    if (v == NULL || !slice_eq(v->range.key, range.key) || !slice_eq(v->range.end, range.end)) {
        v = mem_zalloc(a->mem, 1, sizeof(*v));
        v->range = (struct model_range){copy_of(a, range.key), copy_of(a, range.end)};
        (void)map_put(&all->vacancies_by_range, hash, v);
        *ARRAY_PUSH(a->mem, all->vacancies) = v;
    }
    return v;
}

static size_t gaps_until(const struct vacancy *v, int64_t revision)
{
    size_t at;
    BISECT(at, v->gaps.count, v->gaps.items[at].gap <= revision);
    return at;
}

void vacancy_add(struct verifier *a, struct model_range range, int64_t revision)
{
    int64_t gap = revision_at(a, revision)->last_gap;
    if (gap == 0) {
        return;
    }
    struct vacancy *v = vacancy_of(a, range);
    size_t at = gaps_until(v, gap);
    if (at == 0 || v->gaps.items[at - 1].gap != gap) {
        (void)ARRAY_PUSH(a->mem, v->gaps);
        memmove(v->gaps.items + at + 1, v->gaps.items + at,
                (v->gaps.count - 1 - at) * sizeof(v->gaps.items[0]));
        v->gaps.items[at] = (struct vacant_time){gap, revision};
    } else if (revision < v->gaps.items[at - 1].revision) {
        v->gaps.items[at - 1].revision = revision;
    }
}

int64_t vacancy_last(const struct verifier *a, const struct model_key *key, int64_t revision)
{
    int64_t last = 0;
    size_t next = model_versions_until(key, revision);
    int64_t changes_at =
        next < key->versions.count ? key->versions.items[next]->revision : INT64_MAX;
    for (size_t i = 0; i < a->pendings->vacancies.count; i++) {
        const struct vacancy *v = a->pendings->vacancies.items[i];
        size_t count = model_covers(v->range, key->name) ? gaps_until(v, revision) : 0;
        /* An answer for a later revision says nothing about a key that has changed in between. */
        if (count > 0 && v->gaps.items[count - 1].revision >= changes_at) {
            count--;
        }
        int64_t gap = count > 0 ? v->gaps.items[count - 1].gap : 0;
        last = gap > last ? gap : last;
    }
    return last;
}

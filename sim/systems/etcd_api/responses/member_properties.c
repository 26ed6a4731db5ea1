/* Properties of members that only a start or a request changes. An answer may be old, so the
 * checker does not know which value is right, only how many different ones can exist. */
#include "base/hash.h"
#include "verifier.h"

struct variants {
    const struct exchange *first;
    ARRAY(uint64_t) values; /* their hashes */
};

void verifier_variant(struct verifier *a, struct map *seen, const struct exchange *x,
                      uint64_t member, const char *property, const char *value, size_t most)
{
    uint64_t key = hash64(property, strlen(property), member);
    uint64_t hash = hash64(value, strlen(value), 0);
    struct variants *v = map_get(seen, key);
    if (v == NULL) {
        v = mem_zalloc(a->mem, 1, sizeof(*v));
        v->first = x;
        (void)map_put(seen, key, v);
    }
    for (size_t i = 0; i < v->values.count; i++) {
        if (v->values.items[i] == hash) {
            return;
        }
    }
    *ARRAY_PUSH(a->mem, v->values) = hash;
    if (v->values.count > most) {
        verifier_fail(
            a, RULE_WRONG_FIELD, x, v->first,
            "the member %llx has the %s \"%s\", and no start or request explains the change",
            (unsigned long long)member, property, value);
    }
}

size_t verifier_starts(const struct verifier *a, uint64_t member)
{
    size_t count = 0;
    for (size_t i = 0; i < a->facts->start_count; i++) {
        count += a->facts->starts[i].member == member;
    }
    return count > 0 ? count : 1;
}

#include "instance_roles.h"

#include "base/assert.h"
#include "base/each.h"
#include "base/macros.h"
#include "journal/holdings.h"

/* Returns the declared prefix of leased keys that the fewest instances hold, as that of a lock
 * beside that of a registration; NULL: there is none. */
static const struct holding_check *scarcest_check(const struct journal *journal,
                                                  const struct app_spec *app)
{
    const struct holding_check *scarcest = NULL;
    uint64_t least = UINT64_MAX;
    ARRAY_EACH (item, journal->holding_checks) {
        const struct holding_check *check = *item;
        const uint64_t count =
            holding_is_shared(&check->holding) ? check->holding.count : app->count;
        if (check->app == app && check->holding.kind == HOLDING_LEASED && count < least) {
            scarcest = check;
            least = count;
        }
    }
    return scarcest;
}

/* Returns when the instance put the oldest key that it has under the prefix; INT64_MAX: it has
 * none.
 */
static int64_t oldest_key_ns(const struct journal *journal, size_t instance, struct slice prefix)
{
    const struct app_keys *keys = journal->instances[instance].requests.keys;
    ARRAY_EACH (item, keys->leased) {
        const struct leased_key *key = *item;
        if (key_has_prefix(key->key, prefix) &&
            leased_key_end(keys, key, journal_now(journal)).time_ns == INT64_MAX) {
            return key->from_ns;
        }
    }
    return INT64_MAX;
}

/* The lowest rank is the foremost. */
static int64_t rank_of(const struct journal *journal, size_t instance,
                       const struct holding_check *check)
{
    const struct instance_view *view = &journal->instances[instance];
    if (view->present_state == INSTANCE_LEADING) {
        return -view->led_since_ns;
    }
    return check != NULL ? oldest_key_ns(journal, instance, check->holding.prefix) : INT64_MAX;
}

size_t foremost_instance(const struct journal *journal, const struct app_spec *app,
                         uint64_t instances)
{
    ASSERT(instances != 0);
    const struct holding_check *check = scarcest_check(journal, app);
    size_t foremost = (size_t)__builtin_ctzll(instances);
    for (; instances != 0; instances &= instances - 1) {
        const size_t i = (size_t)__builtin_ctzll(instances);
        foremost = rank_of(journal, i, check) < rank_of(journal, foremost, check) ? i : foremost;
    }
    return foremost;
}

/* Finds writes that differ from nearly all others of their kind. What the application usually does
 * stands in for its rules: it keeps a sum, counts up, writes each key once, or uses each value
 * once.
 */
#include <ctype.h>

#include "base/hash.h"
#include "base/sort.h"
#include "usage.h"

#define USUAL_MIN  5 /* so many writes make a rule, if at most a fifth as many break it */
#define DIGITS_MAX 12

enum trait {
    TRAIT_SAME_STEP, /* the numbers in its values change by the usual amount */
    TRAIT_RISES,
    TRAIT_NEW_KEY,
    TRAIT_NEW_VALUE,
    TRAIT_COUNT
};

/* The puts of one call. */
struct update {
    const struct access *first;
    const struct access *replaced; /* by the first; NULL: none is known */
    const struct access *twin;     /* an earlier put of the same value; NULL: none */
    bool has_step;
    int64_t step; /* of the sum of all numbers in its values */
    struct family *family;
};

/* The updates whose keys differ only in their numbers. */
struct family {
    size_t kept[TRAIT_COUNT];
    size_t broken[TRAIT_COUNT];
    int64_t step; /* that most have, if most have the same */
    size_t lead;  /* of that step, as in Boyer and Moore's majority vote */
};

struct updates {
    ARRAY(struct update) list;
    struct map by_key; /* the last put of each */
    struct map by_value;
    struct map families;
};

/* Returns false if the value has no number. */
static bool add_numbers(struct slice value, int64_t sign, int64_t *sum)
{
    bool has_number = false;
    for (size_t i = 0; i < value.len; i++) {
        const bool is_negative =
            i > 0 && value.ptr[i - 1] == '-' && (i == 1 || !isalnum(value.ptr[i - 2]));
        int64_t number = 0;
        for (size_t digits = 0; i < value.len && isdigit(value.ptr[i]); i++, digits++) {
            number = digits < DIGITS_MAX ? number * 10 + (value.ptr[i] - '0') : number;
            has_number = true;
        }
        *sum += is_negative ? -sign * number : sign * number;
    }
    return has_number;
}

static void *as_value(const struct access *a)
{
    return (void *)(uintptr_t)a;
}

static void add_put(struct usage *u, struct updates *all, const struct access *a)
{
    const uint64_t key = hash64(a->range.key.ptr, a->range.key.len, 0);
    const uint64_t shape = shape_of(a->range.key, 0);
    const struct access *replaced = map_put(&all->by_key, key, as_value(a));
    const struct access *twin =
        map_put(&all->by_value, hash64(a->value.ptr, a->value.len, shape), as_value(a));
    if (replaced != NULL && first_change(u, a->range, replaced->revision, a->revision) != NULL) {
        replaced = NULL; /* it was deleted */
    }
    if (all->list.count == 0 || all->list.items[all->list.count - 1].first->call != a->call) {
        struct family *family = map_get(&all->families, shape);
        if (family == NULL) {
            family = mem_zalloc(u->mem, 1, sizeof(*family));
            map_put(&all->families, shape, family);
        }
        *PUSH(u, all->list) =
            (struct update){a, replaced, twin, .has_step = true, .family = family};
    }
    struct update *update = &all->list.items[all->list.count - 1];
    update->has_step = update->has_step && replaced != NULL && a->lease == 0 &&
                       add_numbers(a->value, 1, &update->step) &&
                       add_numbers(replaced->value, -1, &update->step);
}

/* Returns false if the trait does not apply to the update. */
static bool has_trait(const struct update *update, enum trait trait, bool *is_kept)
{
    switch (trait) {
    case TRAIT_SAME_STEP: *is_kept = update->step == update->family->step; return update->has_step;
    case TRAIT_RISES: *is_kept = update->step > 0; return update->has_step;
    case TRAIT_NEW_KEY: *is_kept = update->replaced == NULL; return update->first->lease == 0;
    default: *is_kept = update->twin == NULL; return true;
    }
}

static const char *outlier_words(const struct usage *u, const struct update *update,
                                 enum trait trait)
{
    const size_t kept = update->family->kept[trait];
    switch (trait) {
    case TRAIT_SAME_STEP:
        return usage_text(u,
                          "changed the sum of the numbers in its values by %lld; %zu other such "
                          "writes changed it by %lld",
                          (long long)update->step, kept, (long long)update->family->step);
    case TRAIT_RISES:
        return usage_text(u, "changed its number by %lld; %zu other such writes raised it",
                          (long long)update->step, kept);
    case TRAIT_NEW_KEY:
        return usage_text(u, "replaced %s; %zu other such writes created a new key",
                          change_words(u, update->replaced), kept);
    default:
        return usage_text(u, "repeated the value of %s; %zu other such writes had a new one",
                          change_words(u, update->twin), kept);
    }
}

static void add_outlier(struct usage *u, const struct update *update, enum trait trait)
{
    const struct access *a = update->first;
    const struct access *other = trait == TRAIT_NEW_VALUE ? update->twin : update->replaced;
    const struct access *before = access_before(u, a);
    /* A repetition after an error is usually meant to have no further effect. */
    if (other != NULL && same_actor(other->actor, a->actor) && other->result != ACCESS_DONE &&
        slice_eq(other->range.key, a->range.key) && slice_eq(other->value, a->value)) {
        return;
    }
    const char *why =
        usage_text(u, "wrote %s at %s%s, which %s", range_words(u, a->range),
                   usage_time(u, a->sent_ns), trouble_words(u, a), outlier_words(u, update, trait));
    *PUSH(u, u->findings) = (struct finding){
        MISTAKE_OUTLIER, STRENGTH_UNUSUAL, a->range,
        .suspect = {a->actor.name, why, a->sent_ns, a->sent_ns, a->end_ns,
                    .calls = {other != NULL ? other->call : NULL,
                              before != NULL && before != other ? before->call : NULL, a->call}}};
}

static int by_revision(const void *one, const void *other, void *unused)
{
    const struct access *a = *(const struct access *const *)one;
    const struct access *b = *(const struct access *const *)other;
    (void)unused;
    return (a->revision > b->revision) - (a->revision < b->revision);
}

static struct updates read_updates(struct usage *u)
{
    struct updates all = {0};
    ARRAY(const struct access *) puts = {0};
    map_init(&all.by_key, u->mem);
    map_init(&all.by_value, u->mem);
    map_init(&all.families, u->mem);
    ARRAY_EACH (a, u->accesses) {
        if (is_change(a) && a->kind == ACCESS_PUT && is_of_instance(a->actor)) {
            *PUSH(u, puts) = a;
        }
    }
    sort_stable(puts.items, puts.count, sizeof(const struct access *), by_revision, NULL, u->mem);
    ARRAY_EACH (put, puts) {
        add_put(u, &all, *put);
    }
    ARRAY_EACH (update, all.list) {
        struct family *f = update->family;
        if (update->has_step) {
            f->step = f->lead == 0 ? update->step : f->step;
            f->lead = f->step == update->step ? f->lead + 1 : f->lead - 1;
        }
    }
    return all;
}

void find_outliers(struct usage *u)
{
    const struct updates all = read_updates(u);
    bool is_kept = false;
    ARRAY_EACH (update, all.list) {
        for (enum trait trait = 0; trait < TRAIT_COUNT; trait++) {
            if (has_trait(update, trait, &is_kept)) {
                (is_kept ? update->family->kept : update->family->broken)[trait]++;
            }
        }
    }
    ARRAY_EACH (update, all.list) {
        const struct family *f = update->family;
        for (enum trait trait = 0; trait < TRAIT_COUNT; trait++) {
            if (f->kept[trait] >= USUAL_MIN && f->broken[trait] * USUAL_MIN <= f->kept[trait] &&
                has_trait(update, trait, &is_kept) && !is_kept) {
                add_outlier(u, update, trait);
                break;
            }
        }
    }
}

#include "scenario/difference.h"

#include "base/macros.h"
#include "base/text.h"
#include "scenario/tree.h"

static const char *const no_keys[] = {NULL};

static bool is_among(const char *key, const char *const *keys)
{
    while (*keys != NULL && strcmp(*keys, key) != 0) {
        keys++;
    }
    return *keys != NULL;
}

/* Ignores the values of the `skipped` keys of the outermost map. That list ends with NULL. */
static bool are_equal(const struct tree *a, const struct tree *b, const char *const *skipped)
{
    if (a == NULL || b == NULL) {
        return false;
    }
    if (a == b) {
        return true;
    }
    bool is_equal = a->kind == b->kind && a->count == b->count && a->quote == b->quote &&
                    slice_eq(slice_of(a->text, a->len), slice_of(b->text, b->len));
    for (size_t i = 0; i < a->count && is_equal; i++) {
        is_equal = a->kind != TREE_MAP || strcmp(a->keys[i]->text, b->keys[i]->text) == 0;
        if (is_equal && (a->kind != TREE_MAP || !is_among(a->keys[i]->text, skipped))) {
            is_equal = are_equal(a->items[i], b->items[i], no_keys);
        }
    }
    return is_equal;
}

bool points_are_equal(const struct point *a, const struct point *b)
{
    return a->kind == b->kind && a->step == b->step && a->offset_ns == b->offset_ns;
}

static bool have_same_apps(const struct scenario *a, const struct scenario *b)
{
    static const char *const late_keys[] = {"restart-during-start", "final-outage", NULL};
    const struct tree *one = tree_get(a->root, "apps");
    const struct tree *two = tree_get(b->root, "apps");
    bool is_same = a->app_count == b->app_count;
    for (size_t i = 0; i < a->app_count && is_same; i++) {
        const char *name = a->apps[i].name;
        is_same = strcmp(name, b->apps[i].name) == 0 &&
                  are_equal(tree_get(one, name), tree_get(two, name), late_keys);
    }
    return is_same;
}

/* Clients take their pace from the limits of expectations. */
static bool have_same_limits(const struct scenario *a, const struct scenario *b)
{
    static const char *const interval_key[] = {"during", NULL};
    bool is_same = a->expect_count == b->expect_count;
    for (size_t i = 0; i < a->expect_count && is_same; i++) {
        is_same = are_equal(a->expects[i], b->expects[i], interval_key);
    }
    return is_same;
}

static bool have_same_reaches(const struct scenario *a, const struct scenario *b)
{
    bool is_same = a->reach_count == b->reach_count && a->sweep.series == b->sweep.series;
    for (size_t i = 0; i < a->reach_count && is_same; i++) {
        const struct reach_spec *one = &a->reaches[i];
        const struct reach_spec *two = &b->reaches[i];
        is_same = one->at.line == two->at.line && one->step == two->step &&
                  points_are_equal(&one->after, &two->after) &&
                  points_are_equal(&one->before, &two->before);
    }
    return is_same;
}

/* Steps can add members, and decide whether clients use a learner. */
static bool have_same_members(const struct scenario *a, const struct scenario *b)
{
    bool is_same = a->member_count == b->member_count;
    for (size_t i = a->listed_count; i < a->member_count && is_same; i++) {
        is_same = strcmp(a->members[i].name, b->members[i].name) == 0 &&
                  strcmp(a->members[i].peer_url, b->members[i].peer_url) == 0 &&
                  a->members[i].added_by == b->members[i].added_by &&
                  scenario_stays_learner(a, i) == scenario_stays_learner(b, i);
    }
    return is_same;
}

bool scenario_has_same_setup(const struct scenario *a, const struct scenario *b)
{
    static const char *const compared_apart[] = {"scenario", "about",   "vary", "timeline", "until",
                                                 "expect",   "reaches", "apps", NULL};
    return are_equal(a->root, b->root, compared_apart) && a->leader_given == b->leader_given &&
           a->leader == b->leader && a->known_delay_ns == b->known_delay_ns &&
           have_same_apps(a, b) && have_same_members(a, b) && have_same_limits(a, b) &&
           have_same_reaches(a, b);
}

static bool have_same_label(const struct step *a, const struct step *b)
{
    if (a->label == NULL || b->label == NULL) {
        return a->label == b->label;
    }
    return a->round == b->round && strcmp(a->label, b->label) == 0;
}

void step_mark_edit(struct step *step, const char *what, const char *value, struct mem *mem)
{
    struct tree *source = tree_copy_map(step->source, mem);
    source->keys[source->count] = tree_text(mem, source->at, what);
    source->items[source->count++] = tree_text(mem, source->at, value);
    step->source = source;
}

size_t scenario_next_different_step(const struct scenario *a, const struct scenario *b, size_t from)
{
    size_t i = 0;
    /* After a different label, the same words may refer to another step. */
    for (; i < MIN(a->step_count, b->step_count); i++) {
        const struct step *one = &a->steps[i];
        const struct step *two = &b->steps[i];
        if (!have_same_label(one, two)) {
            break;
        }
        if (i >= from && (one->at.line != two->at.line || one->duration.low != two->duration.low ||
                          one->duration.high != two->duration.high ||
                          !points_are_equal(&one->trigger.point, &two->trigger.point) ||
                          !are_equal(one->source, two->source, no_keys))) {
            return i;
        }
    }
    i = MAX(i, from);
    return i < MAX(a->step_count, b->step_count) ? i : SIZE_MAX;
}

bool triggers_fire_together(const struct trigger *a, const struct trigger *b)
{
    return a->kind == b->kind && (a->kind == TRIGGER_AT || a->kind == TRIGGER_AFTER) &&
           points_are_equal(&a->point, &b->point);
}

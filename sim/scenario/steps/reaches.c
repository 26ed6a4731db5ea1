/* Reads and writes `reaches`, and reads `sweep`. */
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "cases/expand.h"
#include "recording/write.h"
#include "syntax/schema.h"

#define RANDOM_FAILPOINT "failpoint"

static void read_when(struct parser *p, void *into, const struct tree *t)
{
    struct reach_spec *reach = into;
    reach->when = predicate_read(p, t);
    reach->when_text = t->text;
}

static bool read_point(struct parser *p, const struct tree *t, const char *what, struct point *out)
{
    const char *text;
    if (!value_text(p, t, what, &text) || !value_point(p, t, 0, t->len, p->s->step_count, out)) {
        return false;
    }
    if (out->offset_ns < 0) {
        diagnostic_add(p->m, t->at, "%s cannot subtract a time; name an earlier step", what);
    }
    return out->offset_ns >= 0;
}

static void read_at(struct parser *p, void *into, const struct tree *t)
{
    struct reach_spec *reach = into;
    struct point point;
    if (t->kind == TREE_SCALAR && strcmp(t->text, RANDOM_FAILPOINT) == 0) {
        reach->moment = REACH_AT_RANDOM_FAILPOINT;
        if (p->s->failpoints.chance_ppm == 0) {
            diagnostic_add(p->m, t->at,
                           "`at: " RANDOM_FAILPOINT "` needs `failpoints` in `nemesis`");
        }
    } else if (read_point(p, t, "`at`", &point)) {
        reach->moment = REACH_AT_STEP;
        reach->step = point.step;
        if (point.kind != POINT_STEP || point.offset_ns != 0) {
            diagnostic_add(
                p->m, t->at,
                "`at` takes the label of a step; for a time, write `after` and `before`");
        }
    }
}

static void read_after(struct parser *p, void *into, const struct tree *t)
{
    (void)read_point(p, t, "`after`", &((struct reach_spec *)into)->after);
}

static void read_before(struct parser *p, void *into, const struct tree *t)
{
    struct reach_spec *reach = into;
    reach->has_before = read_point(p, t, "`before`", &reach->before);
}

static void read_optional(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"false", "if-hidden", "true"};
    struct reach_spec *reach = into;
    const int choice = value_choice(p, t, "`optional`", names, COUNT(names));
    reach->may_be_hidden = choice == 1 || choice == 2;
    reach->may_be_missed = choice == 2;
}

static const struct key_rule reach_keys[] = {
    {"when", read_when, "text", "Condition that has to be true once, as in a step"},
    {"at", read_at, "text",
     "Checks it only right before the step with this label takes effect, or a random `failpoint`"},
    {"after", read_after, "text",
     "Time or label (LABEL, LABEL.end + 2s) from which on events count; default: 0s"},
    {"before", read_before, "text",
     "Time or label until which it has to be true; default: the end of the timeline"},
    {"optional", read_optional, "bool | =if-hidden",
     "Lets a run pass without the event; with if-hidden, only on a platform that cannot show it; "
     "default: false"},
};

/* Returns the values of the item in one line, such as "snapshot(n3) after ready". */
static const char *words_of(struct parser *p, const struct tree *item)
{
    struct buf text = {.mem = p->mem};
    for (size_t i = 0; i < COUNT(reach_keys); i++) {
        const struct tree *value = tree_get(item, reach_keys[i].name);
        if (value != NULL && reach_keys[i].read == read_when) {
            buf_add_str(&text, value->text);
        } else if (value != NULL && reach_keys[i].read != read_optional) {
            buf_printf(&text, "%s%s %s", text_comma(text.len), reach_keys[i].name, value->text);
        }
    }
    return buf_cstr(&text);
}

static void read_item(struct parser *p, const struct tree *item, struct reach_spec *reach)
{
    const size_t before = p->m->count;
    reach->at = item->at;
    if (item->kind == TREE_SCALAR) {
        read_when(p, reach, item);
        reach->text = item->text;
    } else if (MAP_READ(p, item, "an item of `reaches`", reach_keys, reach) &&
               p->m->count == before) {
        reach->text = words_of(p, item);
        if (reach->when == NULL && reach->moment == REACH_AT_ANY_TIME) {
            diagnostic_add(p->m, item->at, "an item of `reaches` needs `when` or `at`");
        }
    }
}

void reaches_read(struct parser *p, struct expansion *e, const struct tree *t)
{
    struct expanded *items = NULL;
    if (t->kind != TREE_LIST) {
        diagnostic_add(p->m, t->at, "`reaches` is a list, not %s: [snapshot(n3)]",
                       tree_kind_name(t));
        return;
    }
    p->s->reach_count = expand_list(e, t, false, &items);
    p->s->reaches = mem_zalloc(p->mem, p->s->reach_count + 1, sizeof(p->s->reaches[0]));
    for (size_t i = 0; i < p->s->reach_count; i++) {
        read_item(p, items[i].tree, &p->s->reaches[i]);
        p->s->sweep.series = tree_add_to_hash(items[i].tree, "", p->s->sweep.series);
    }
}

static bool is_written(const int64_t *fired_ns, size_t step)
{
    return fired_ns == NULL || fired_ns[step] != INT64_MIN;
}

/* A written file has no `nemesis`, and may lack steps. */
static bool is_writable(const struct reach_spec *reach, const int64_t *fired_ns)
{
    return reach->moment != REACH_AT_RANDOM_FAILPOINT &&
           (reach->moment != REACH_AT_STEP || is_written(fired_ns, reach->step)) &&
           (reach->after.kind == POINT_ABSOLUTE || is_written(fired_ns, reach->after.step)) &&
           (reach->before.kind == POINT_ABSOLUTE || is_written(fired_ns, reach->before.step));
}

static void write_item(const struct scenario *s, const struct reach_spec *reach,
                       const char *only_case, struct buf *out)
{
    struct buf keys = {.mem = out->mem};
    if (only_case != NULL) {
        buf_printf(&keys, ", if: case == %s", only_case);
    }
    if (reach->when != NULL) {
        buf_add_str(&keys, ", when: ");
        write_text(&keys, reach->when_text);
    }
    if (reach->moment == REACH_AT_STEP) {
        buf_add_str(&keys, ", at: ");
        scenario_step_name(s, reach->step, &keys);
    }
    if (reach->after.kind != POINT_ABSOLUTE || reach->after.offset_ns != 0) {
        buf_add_str(&keys, ", after: ");
        write_point(s, &reach->after, &keys);
    }
    if (reach->has_before) {
        buf_add_str(&keys, ", before: ");
        write_point(s, &reach->before, &keys);
    }
    if (reach->may_be_hidden) {
        buf_printf(&keys, ", optional: %s", reach->may_be_missed ? "true" : "if-hidden");
    }
    buf_printf(out, "{%s}", buf_cstr(&keys) + strlen(", "));
    buf_fini(&keys);
}

void scenario_write_reach(const struct scenario *s, const struct reach_spec *reach, struct buf *out)
{
    write_item(s, reach, NULL, out);
}

void write_reaches(const struct scenario *s, const int64_t *fired_ns, const char *only_case,
                   struct buf *out)
{
    const size_t start = out->len;
    for (size_t i = 0; i < s->reach_count; i++) {
        if (is_writable(&s->reaches[i], fired_ns)) {
            buf_add_str(out, out->len == start ? "reaches:\n  - " : "  - ");
            write_item(s, &s->reaches[i], only_case, out);
            buf_add_u8(out, '\n');
        }
    }
}

static uint64_t hash_setup(struct parser *p, size_t swept)
{
    static const char *const shared[] = {"vary", "timeline", "expect", "reaches"};
    const struct tree *root = p->s->root;
    struct buf text = {.mem = p->mem};
    for (size_t i = 0; i < root->count; i++) {
        size_t k = 0;
        while (k < COUNT(shared) && strcmp(root->keys[i]->text, shared[k]) != 0) {
            k++;
        }
        if (k == COUNT(shared)) {
            write_tree(&text, root->items[i]);
        }
    }
    for (size_t i = 0; i < swept; i++) {
        write_tree(&text, p->s->steps[i].source);
    }
    const struct failpoint *at = &p->s->steps[swept].action.failpoint;
    write_whos(p->s, &p->s->steps[swept].action.who, &text);
    failpoint_title(&(struct failpoint){at->function, at->lock, at->op, at->file, 1, false, 0},
                    &text);
    const uint64_t hash = hash64(text.ptr, text.len, (uint64_t)at->within_ns);
    buf_fini(&text);
    return hash;
}

/* Adds to the hash of the setup all that follows it. reaches_read has begun with its items. */
static uint64_t hash_series(const struct scenario *s, size_t swept, uint64_t setup)
{
    uint64_t hash = hash64_mix(s->sweep.series, setup);
    for (size_t i = swept; i < s->step_count; i++) {
        hash = tree_add_to_hash(s->steps[i].source, i == swept ? "nth" : "", hash);
    }
    for (size_t i = 0; i < s->expect_count; i++) {
        hash = tree_add_to_hash(s->expects[i], "", hash);
    }
    return hash;
}

void sweep_read(struct parser *p, const struct expansion *e, const struct tree *t)
{
    const char *name;
    uint64_t point = 0;
    if (p->m->count > 0 || !value_text(p, t, "`sweep`", &name)) {
        return;
    }
    for (const struct table *table = e->tables; table < e->tables + e->table_count; table++) {
        if (strcmp(table->variable, name) == 0 &&
            slice_to_u64(slice_str(table->cases->keys[table->chosen]->text), &point) != 0) {
            point = 0;
        }
    }
    const size_t swept = p->s->step_count > 0 ? scenario_swept_step(p->s) : 0;
    const struct action *a = p->s->step_count > 0 ? &p->s->steps[swept].action : NULL;
    if (point == 0) {
        diagnostic_add(p->m, t->at, "`sweep` names a range of `vary`, such as {%s: 1..40}", name);
    } else if (a == NULL || !action_has_failpoint(a) || a->failpoint.nth != point ||
               a->failpoint.within_ns == 0) {
        diagnostic_add(p->m, t->at,
                       "the last failpoint of a sweep needs `nth: \"${%s}\"` and `within`", name);
    } else {
        const uint64_t setup = hash_setup(p, swept);
        p->s->sweep = (struct sweep_spec){point, setup, hash_series(p->s, swept, setup)};
    }
}

void reaches_schema(struct json *j)
{
    static const struct key_rule condition[] = {
        {"if", NULL, "text", "Applies only to the `vary` cases that match this condition"}};
    schema_tables(j, "reached-event", "", reach_keys, COUNT(reach_keys), condition, 1);
}

#include "expand.h"

#include "base/array.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/text.h"
#include "syntax/spellings.h"

#define FILLED_BYTES_MAX     ((size_t)16 << 20)
#define ROUNDS_MAX           1000
#define CONDITIONS_BYTES_MAX (UINT64_C(1) << 30)

#define NAMES_MAX            64 /* that a message lists */

/* Replacement of ${NAME} by values --------------------------------------------------------------*/

static void unknown_name(struct expansion *e, struct position at, const char *name)
{
    struct parser *p = e->p;
    const char *names[NAMES_MAX];
    size_t count = 0;
    if (e->table_count == 0 && e->round == 0 && e->size == NULL) {
        diagnostic_add(p->m, at,
                       "`${%s}` names nothing: write ${MEMBER.id}, ${MEMBER.peer} or "
                       "${MEMBER.client}",
                       name);
        return;
    }
    for (size_t i = 0; i < e->table_count; i++) {
        names[count++] = e->tables[i].variable;
    }
    if (e->round != 0) {
        names[count++] = "round";
    }
    for (size_t i = 0; e->size != NULL && i < e->size->count; i++) {
        names[count++] = e->size->keys[i]->text;
    }
    for (size_t i = 0; i < e->table_count; i++) {
        const struct tree *values = e->tables[i].cases->items[e->tables[i].chosen];
        for (size_t k = 0; k < values->count && values->kind == TREE_MAP && count < NAMES_MAX;
             k++) {
            names[count++] = values->keys[k]->text;
        }
    }
    unknown_word(p, at, "name", name, names, count);
}

static const struct table *table_named(const struct expansion *e, const char *name)
{
    for (size_t i = 0; i < e->table_count; i++) {
        if (strcmp(name, e->tables[i].variable) == 0) {
            return &e->tables[i];
        }
    }
    return NULL;
}

/* Returns the value that replaces ${NAME}; NULL: the name is unknown. */
static const struct tree *value_named(struct expansion *e, const struct tree *use, const char *name)
{
    const struct table *table = table_named(e, name);
    const struct tree *value = NULL;
    if (table != NULL) {
        return tree_text(e->p->mem, use->at, table->cases->keys[table->chosen]->text);
    }
    if (e->round != 0 && strcmp(name, "round") == 0) {
        char round[16];
        fmt(round, sizeof(round), "%d", e->round);
        return tree_text(e->p->mem, use->at, round);
    }
    for (size_t i = 0; i < e->table_count && value == NULL; i++) {
        value = tree_get(e->tables[i].cases->items[e->tables[i].chosen], name);
    }
    return value;
}

/* Like value_named. A mistake with such a value is reported where it is used. */
static const struct tree *size_value(struct expansion *e, const struct tree *use, const char *name)
{
    const struct tree *value = e->size != NULL ? tree_get(e->size, name) : NULL;
    if (value == NULL) {
        return NULL;
    }
    struct tree *placed = mem_alloc(e->p->mem, sizeof(*placed));
    *placed = *value;
    placed->at = use->at;
    return placed;
}

/* The values could make a small file of any size. */
static bool has_room(struct expansion *e, const struct tree *value, struct position at)
{
    const bool had_room = e->filled_bytes <= FILLED_BYTES_MAX;
    e->filled_bytes += value->len + value->nodes;
    if (had_room && e->filled_bytes > FILLED_BYTES_MAX) {
        diagnostic_add(e->p->m, at, "the names of this case stand for more than 16 MiB");
    }
    return e->filled_bytes <= FILLED_BYTES_MAX;
}

static const struct tree *fill_scalar(struct expansion *e, const struct tree *t)
{
    struct parser *p = e->p;
    struct buf text;
    bool filled = false;
    size_t end = 0; /* the first `.` or `}` after the last `${` */
    buf_init(&text, p->mem);
    for (size_t i = 0; i < t->len;) {
        const bool opens =
            t->text[i] == '$' && t->text[i + 1] == '{' && (i == 0 || t->text[i - 1] != '\\');
        end = opens && end <= i ? i + strcspn(t->text + i, ".}") : end;
        /* ${MEMBER.id}, ${MEMBER.peer} and ${MEMBER.client} are filled in by command_words.c. */
        if (!opens || t->text[end] != '}') {
            buf_add_u8(&text, (uint8_t)t->text[i++]);
            continue;
        }
        const char *name = mem_strdup(p->mem, t->text + i + 2, end - i - 2);
        const struct tree *value = value_named(e, t, name);
        value = value != NULL ? value : size_value(e, t, name);
        if (value == NULL && e->is_in_command &&
            (text_is_among(name, e->labels.items, e->labels.count) ||
             member_spec_find(p->s, name) >= 0)) {
            buf_add_u8(&text, (uint8_t)t->text[i++]);
            continue;
        }
        filled = true;
        if (value == NULL) {
            unknown_name(e, tree_at(t, i + 2), name);
            buf_add_str(&text, name);
        } else if (!has_room(e, value, tree_at(t, i))) {
            return t;
        } else if (i == 0 && end + 1 == t->len) {
            return value;
        } else if (value->kind != TREE_SCALAR) {
            diagnostic_add(p->m, tree_at(t, i), "${%s} is %s, and cannot be used inside a string",
                           name, tree_kind_name(value));
        } else {
            buf_add_str(&text, value->text);
        }
        i = end + 1;
    }
    if (!filled) {
        return t;
    }
    struct tree *out = mem_zalloc(p->mem, 1, sizeof(*out));
    *out = *t;
    out->text = text_copy_slice(p->mem, buf_slice(&text));
    out->len = text.len;
    out->one_line = false;
    return out;
}

static bool has_placeholder(const struct tree *t)
{
    bool found = t->kind == TREE_SCALAR && strstr(t->text, "${") != NULL;
    for (size_t i = 0; i < t->count && !found; i++) {
        found =
            has_placeholder(t->items[i]) || (t->kind == TREE_MAP && has_placeholder(t->keys[i]));
    }
    return found;
}

static const struct tree *fill(struct expansion *e, const struct tree *t)
{
    if (!has_placeholder(t)) {
        return t;
    }
    if (t->kind == TREE_SCALAR) {
        return fill_scalar(e, t);
    }
    struct tree *out = mem_zalloc(e->p->mem, 1, sizeof(*out));
    *out = *t;
    out->items = mem_zalloc(e->p->mem, t->count + 1, sizeof(out->items[0]));
    if (t->kind == TREE_MAP) {
        out->keys = mem_zalloc(e->p->mem, t->count + 1, sizeof(out->keys[0]));
    }
    for (size_t i = 0; i < t->count; i++) {
        if (t->kind == TREE_MAP) {
            e->is_in_command = is_among_words(t->keys[i]->text, " ctl etcdctl quoratectl ");
        }
        /* The casts are safe: no code writes to a tree after it was read. */
        out->items[i] = (struct tree *)(uintptr_t)fill(e, t->items[i]);
        if (t->kind == TREE_MAP) {
            e->is_in_command = false;
            const struct tree *key = fill(e, t->keys[i]);
            out->keys[i] = key->kind == TREE_SCALAR ? (struct tree *)(uintptr_t)key : t->keys[i];
        }
    }
    return out;
}

const struct tree *expand(struct expansion *e, const struct tree *t)
{
    return e->p->naming != NULL ? pods_rename(e->p, fill(e, t)) : fill(e, t);
}

/* Conditions: `if` ------------------------------------------------------------------------------*/

/* Evaluates a condition of the form NAME == WORD or NAME != WORD. */
static bool term_holds(struct expansion *e, const struct tree *at, const char *text)
{
    struct parser *p = e->p;
    const char *sign = strstr(text, "==");
    bool equal = sign != NULL;
    sign = equal ? sign : strstr(text, "!=");
    if (sign == NULL) {
        diagnostic_add(
            p->m, at->at,
            "`if` compares a name of `vary` with a word, for instance %s == %s, not \"%s\"",
            e->tables[0].variable, e->tables[0].cases->keys[0]->text, text);
        return true;
    }
    const char *name = text_trimmed(e->p, text, (size_t)(sign - text));
    const char *word = text_trimmed(e->p, sign + 2, strlen(sign + 2));
    const struct tree *value = value_named(e, at, name);
    if (value == NULL && size_value(e, at, name) != NULL) {
        diagnostic_add(p->m, at->at,
                       "`if` cannot depend on the number of pods; leave out a case with "
                       "`min-replicas`");
        return true;
    }
    if (value == NULL || value->kind != TREE_SCALAR) {
        unknown_name(e, at->at, name);
        return true;
    }
    const struct table *table = table_named(e, name);
    if (table != NULL && map_get(&table->texts, hash64(word, strlen(word), 0)) == NULL) {
        const char *names[NAMES_MAX];
        size_t count = table->cases->count < NAMES_MAX ? table->cases->count : NAMES_MAX;
        for (size_t i = 0; i < count; i++) {
            names[i] = table->cases->keys[i]->text;
        }
        unknown_word(p, at->at, "case", word, names, count);
    }
    return (strcmp(value->text, word) == 0) == equal;
}

static bool all_hold(struct expansion *e, const struct tree *at, const char *text)
{
    bool holds = true;
    for (;;) {
        const char *joint = strstr(text, " and ");
        size_t len = joint != NULL ? (size_t)(joint - text) : strlen(text);
        holds = term_holds(e, at, text_trimmed(e->p, text, len)) && holds;
        if (joint == NULL) {
            return holds;
        }
        text = joint + 5;
    }
}

static bool condition_holds(struct expansion *e, const struct tree *t)
{
    const char *text;
    bool holds = false;
    if (e->table_count == 0) {
        diagnostic_add(e->p->m, t->at,
                       "`if` chooses by the cases of `vary`, and this scenario has none");
        return true;
    }
    if (!value_text(e->p, t, "`if`", &text)) {
        return true;
    }
    for (;;) {
        const char *joint = strstr(text, " or ");
        size_t len = joint != NULL ? (size_t)(joint - text) : strlen(text);
        holds = all_hold(e, t, text_trimmed(e->p, text, len)) || holds;
        if (joint == NULL) {
            return holds;
        }
        text = joint + 4;
    }
}

static void note_condition(struct conditions *all, struct condition c)
{
    const uint64_t place = (uint64_t)c.at.line << 32 | (uint32_t)c.at.column;
    const size_t number = (uintptr_t)map_get(&all->numbers, place);
    if (number != 0) {
        all->list.items[number - 1].held |= c.held;
        return;
    }
    *ARRAY_PUSH(all->mem, all->list) = c;
    (void)map_put(&all->numbers, place, (void *)(uintptr_t)all->list.count);
}

/* Lists of steps and expectations, with `repeat` ------------------------------------------------*/

struct gathering {
    struct expansion *e;
    struct expanded *items;
    size_t count;
    size_t cap;
    struct position repeats;
    struct expansion conditions; /* like `e`, with memory that is freed after the list */
};

static void gather(struct gathering *g, const struct tree *t)
{
    ARRAY_ROOM(g->e->p->mem, g->items, g->count, g->cap);
    g->items[g->count++] = (struct expanded){t, g->e->round, g->repeats, false};
    if (tree_get(t, "as") != NULL) {
        text_list_add(&g->e->labels, tree_get(t, "as")->text, g->e->p->mem);
    }
}

static struct tree *without(struct expansion *e, const struct tree *map, const char *key)
{
    struct tree *out = tree_copy_map(map, e->p->mem);
    (void)map_take(out, key);
    return out;
}

static void gather_list(struct gathering *g, const struct tree *list, bool steps);

static int64_t times_of(struct parser *p, const struct tree *t)
{
    uint64_t times = 0;
    const char *text;
    if (value_text(p, t, "`times`", &text) &&
        (slice_to_u64(slice_str(text), &times) != 0 || times < 1 || times > ROUNDS_MAX)) {
        diagnostic_add(p->m, t->at, "`times` is a number from 1 to %d, not \"%s\"", ROUNDS_MAX,
                       text);
        times = 0;
    }
    return (int64_t)times;
}

/* A step such as `repeat` stands for several. Its trigger is given to an additional step before
 * them, and its label to an additional step after them. Both steps only wait. */
static void gather_trigger(struct gathering *g, const struct tree *t, const char *key)
{
    const struct tree *before = without(g->e, without(g->e, t, key), "as");
    if (before->count > 0) {
        gather(g, g->e->p->naming != NULL ? pods_rename(g->e->p, before) : before);
    }
}

static void gather_label(struct gathering *g, const struct tree *t)
{
    for (size_t i = 0; i < t->count; i++) {
        if (strcmp(t->keys[i]->text, "as") == 0) {
            struct tree *after = without(g->e, t, "");
            after->keys[0] = t->keys[i];
            after->items[0] = t->items[i];
            after->count = 1;
            gather(g, after);
        }
    }
}

static void gather_relay(struct gathering *g, const struct tree *t)
{
    const struct tree *steps = relay_steps(g->e->p, t, g->count + 1);
    if (steps != NULL) {
        gather_trigger(g, t, "relay");
    }
    for (size_t i = 0; steps != NULL && i < steps->count; i++) {
        gather(g, steps->items[i]);
    }
    gather_label(g, t);
}

static void gather_repeat(struct gathering *g, const struct tree *t, const struct tree *repeat)
{
    struct parser *p = g->e->p;
    const struct tree *times = tree_get(repeat, "times");
    const struct tree *steps = tree_get(repeat, "steps");
    if (g->e->round != 0) {
        diagnostic_add(p->m, repeat->at, "`repeat` cannot be nested");
        return;
    }
    if (times == NULL || steps == NULL || repeat->count != 2) {
        diagnostic_add(p->m, repeat->at, "`repeat` is a map: {times: 3, steps: [...]}");
        return;
    }
    int64_t rounds = times_of(p, times);
    if (steps->kind != TREE_LIST || steps->count == 0) {
        diagnostic_add(p->m, steps->at, "`steps` is a list of steps, not %s",
                       tree_kind_name(steps));
        return;
    }
    gather_trigger(g, t, "repeat");
    g->repeats = repeat->at;
    for (int64_t i = 1; i <= rounds && g->count <= SCENARIO_STEPS_MAX; i++) {
        g->e->round = (int)i;
        gather_list(g, steps, true);
    }
    g->e->round = 0;
    gather_label(g, t);
}

static void gather_firings(struct gathering *g, const struct tree *t)
{
    struct expansion *e = g->e;
    if (e->round != 0) {
        diagnostic_add(e->p->m, t->at, "`every` and `each` are not allowed inside `repeat`");
        return;
    }
    e->round = 1;
    const struct firings f = firings_read(e->p, expand(e, t));
    g->repeats = t->at;
    for (; e->round <= f.count && g->count <= SCENARIO_STEPS_MAX; e->round++) {
        struct tree *step = tree_copy_map(expand(e, t), e->p->mem);
        firing_make(e->p, step, &f, e->round);
        gather(g, usual_step(e->p, step));
        g->items[g->count - 1].is_firing = true;
    }
    e->round = 0;
}

static void gather_list(struct gathering *g, const struct tree *list, bool steps)
{
    struct expansion *e = g->e;
    for (size_t i = 0; i < list->count && g->count <= SCENARIO_STEPS_MAX; i++) {
        const struct tree *item = list->items[i];
        const struct tree *condition = tree_get(item, "if");
        if (condition != NULL) {
            g->conditions.round = e->round;
            bool holds = condition_holds(&g->conditions, condition);
            note_condition(
                e->p->conditions,
                (struct condition){item->at, !steps || tree_get(item, "expect") != NULL, holds});
            if (!holds) {
                continue;
            }
            item = without(e, item, "if");
        }
        const struct tree *repeat = steps ? tree_get(item, "repeat") : NULL;
        if (steps && tree_get(item, "relay") != NULL) {
            gather_relay(g, usual_keys(e->p, expand(e, item), "step"));
        } else if (steps && step_has_firings(item)) {
            gather_firings(g, item);
        } else if (repeat != NULL) {
            gather_repeat(g, usual_keys(e->p, item, "step"), repeat);
        } else {
            gather(g, steps ? usual_step(e->p, expand(e, item)) : expand(e, item));
        }
    }
}

size_t expand_list(struct expansion *e, const struct tree *list, bool steps,
                   struct expanded **items)
{
    struct gathering g = {.e = e, .conditions = *e};
    struct mem_pool *pool = mem_pool_new(CONDITIONS_BYTES_MAX, -1);
    struct parser scratch = *e->p;
    scratch.mem = mem_pool_mem(pool);
    g.conditions.p = &scratch;
    gather_list(&g, list, steps);
    mem_pool_free(pool);
    *items = g.items;
    return g.count;
}

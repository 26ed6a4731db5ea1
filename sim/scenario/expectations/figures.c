/* Reads expectations about figures, such as `elections: "<= 2"` or
 * `latency: {app: {p99: "<= 400ms"}}`. */
#include "figures.h"

#include "base/text.h"
#include "scenario/holdings.h"

static bool find_group(const struct scenario *s, const char *name, size_t *group)
{
    const int64_t probe_ns[] = {s->probe.put_ns, s->probe.get_ns, s->probe.serializable_ns};
    for (*group = 0; *group < scenario_group_count(s); (*group)++) {
        if (strcmp(scenario_group_name(s, *group), name) == 0) {
            size_t probe = *group - s->load_count;
            return *group < s->load_count || scenario_group_app(s, *group) != NULL ||
                   (probe < sizeof(probe_ns) / sizeof(probe_ns[0]) && probe_ns[probe] != 0);
        }
    }
    return false;
}

static bool read_group(struct parser *p, const struct tree *key, size_t *group)
{
    if (find_group(p->s, key->text, group)) {
        return true;
    }
    diagnostic_add(p->m, key->at, "no group of `load` %shas the name \"%s\"",
                   p->s->app_count > 0 ? "and no application " : "", key->text);
    return false;
}

/* Reports a figure that only applications have, or that they do not have. */
static bool fits_scope(struct parser *p, enum figure_kind kind, size_t group, struct position at)
{
    const struct figure_type *type = &figure_types[kind];
    const struct app_spec *app = scenario_group_app(p->s, group);
    if (type->scopes == OF_CALLS && group != GROUP_EACH &&
        (app == NULL || app->tool != APP_NO_TOOL)) {
        diagnostic_add(p->m, at, "`%s` is a metric of your own programs under `apps`", type->name);
        return false;
    }
    if (app != NULL && (type->scopes & OF_APP) != 0) {
        return app_has_leaders(p, (size_t)(app - p->s->apps), at);
    }
    if (app != NULL && type->scopes != OF_CALLS) {
        diagnostic_add(p->m, at, "`%s` is a metric of `load`, not of an application", type->name);
        return false;
    }
    if (type->scopes == OF_APP && (group != GROUP_EACH || p->s->app_count == 0)) {
        diagnostic_add(p->m, at,
                       "`%s` is a metric of `apps`; for the members write elections: \"<= 1\"",
                       type->name);
        return false;
    }
    bool only_apps =
        type->scopes == OF_APP || ((type->scopes & OF_APP) != 0 && p->s->load_count == 0);
    if (only_apps && group == GROUP_EACH && p->s->app_count > 0) {
        size_t last = p->s->app_count - 1;
        while (last > 0 && p->s->apps[last].patterns[SIGN_LEADS] == NULL) {
            last--;
        }
        return app_has_leaders(p, last, at);
    }
    if (p->no_members) {
        diagnostic_add(p->m, at, "`%s` " NEEDS_MEMBERS_TEXT, type->name);
    }
    return !p->no_members;
}

/* Returns the scalar without the comparison operator at its start. Without one, *op is
 * COMPARE_NONE. */
static struct tree take_operator(const struct tree *t, enum compare_op *op)
{
    struct tree rest = *t;
    size_t len = 0;
    *op = COMPARE_NONE;
    for (enum compare_op one = COMPARE_EQ; one <= COMPARE_GE; one++) {
        const char *sign = scenario_compare_name(one);
        if (strlen(sign) > len && slice_starts_with(slice_str(t->text), sign)) {
            *op = one;
            len = strlen(sign);
        }
    }
    len += strspn(t->text + len, " ");
    rest.at = tree_at(t, len);
    rest.quote = 0;
    rest.text += len;
    rest.len -= len;
    return rest;
}

/* Reads a share such as "99.9%", or a whole percentage without the sign. */
static bool read_share(struct parser *p, const struct tree *t, const char *what,
                       struct figure_expect *e)
{
    const char *point = strchr(t->text, '.');
    uint64_t whole = 0;
    uint32_t ppm = 0;
    if (slice_to_u64(slice_str(t->text), &whole) == 0 && whole <= 100) {
        ppm = (uint32_t)whole * (SHARE_WHOLE / 100);
    } else if (!value_percent(p, t, what, &ppm)) {
        return false;
    }
    e->compare.value = ppm;
    e->step = SHARE_WHOLE / 100;
    for (; point != NULL && point[1] != '%'; point++) {
        e->step /= 10;
    }
    return true;
}

static bool read_size(struct parser *p, const struct tree *t, const char *what, struct compare *out)
{
    const struct tree rest = take_operator(t, &out->op);
    uint64_t bytes = 0;
    if (!value_bytes(p, &rest, 0, rest.len, what, &bytes)) {
        return false;
    }
    if (out->op == COMPARE_NONE) {
        diagnostic_add(p->m, t->at, "%s is a comparison, for instance \"<= %s\"", what, t->text);
    }
    out->value = (int64_t)bytes;
    out->at = t->at;
    return out->op != COMPARE_NONE;
}

static bool read_comparison(struct parser *p, const struct tree *t, const char *what,
                            struct figure_expect *e)
{
    enum figure_unit unit = figure_types[e->kind].unit;
    const char *text;
    if ((e->kind == FIGURE_DATABASE || e->kind == FIGURE_DATABASE_USED) &&
        text_ends_with(t->text, "B")) {
        return read_size(p, t, what, &e->compare);
    }
    if (unit == UNIT_COUNT) {
        return value_compare(p, t, what, 0, &e->compare);
    }
    if (!value_text(p, t, what, &text)) {
        return false;
    }
    struct tree rest = take_operator(t, &e->compare.op);
    e->compare.at = t->at;
    if (unit == UNIT_SHARE ? !read_share(p, &rest, what, e)
                           : !value_duration(p, &rest, what, &e->compare.value)) {
        return false;
    }
    if (e->compare.op == COMPARE_NONE && unit == UNIT_DURATION && e->compare.value != 0) {
        e->compare.op = COMPARE_LE; /* no time is met exactly, and each of these is better short */
        e->text = text_printf(p->mem, "<= %s", text);
    }
    if (e->compare.op == COMPARE_NONE && unit == UNIT_SHARE && strchr(text, '.') != NULL) {
        diagnostic_add(p->m, t->at, "%s is a comparison, for instance \">= %s\"", what, text);
        return false;
    }
    e->compare.op = e->compare.op == COMPARE_NONE ? COMPARE_EQ : e->compare.op;
    return true;
}

static void add(struct parser *p, struct figure_expects *list, enum figure_kind kind, size_t group,
                const struct tree *t)
{
    struct figure_expect e = {.kind = kind, .group = group, .step = 1, .text = t->text};
    char *what = text_printf(p->mem, "`%s`", figure_types[kind].name);
    if (fits_scope(p, kind, group, t->at) && read_comparison(p, t, what, &e)) {
        list->items = mem_resize(p->mem, list->items, (list->count + 1) * sizeof(e));
        list->items[list->count++] = e;
    }
    mem_free(p->mem, what);
}

/* For clients of `load`, `watch-lag` is another spelling of `watch-staleness`. Without a name, it
 * applies to them and to applications. */
static void add_for_group(struct parser *p, struct figure_expects *list, enum figure_kind kind,
                          size_t group, const struct tree *t)
{
    const bool is_of_apps = group == GROUP_EACH ? p->s->app_count > scenario_tool_count(p->s)
                                                : scenario_group_app(p->s, group) != NULL;
    if (kind == FIGURE_WATCH_LAG &&
        (!is_of_apps || (group == GROUP_EACH && scenario_load_holds_watch(p->s)))) {
        const size_t count = list->count;
        add(p, list, FIGURE_WATCH_STALENESS, group, t);
        if (!is_of_apps || list->count == count) {
            return;
        }
    }
    add(p, list, kind, group, t);
}

bool scenario_load_holds_watch(const struct scenario *s)
{
    for (size_t i = 0; i < s->load_count; i++) {
        if (s->loads[i].hold == HOLD_WATCH) {
            return true;
        }
    }
    return false;
}

void figure_expect_read(struct parser *p, struct figure_expects *list, enum figure_kind kind,
                        const struct tree *t)
{
    unsigned scopes = figure_types[kind].scopes;
    size_t group;
    if (t->kind != TREE_MAP || t->count == 0 || scopes == OF_CLUSTER) {
        add_for_group(p, list, kind, (scopes & OF_CLUSTER) != 0 ? GROUP_CLUSTER : GROUP_EACH, t);
        return;
    }
    for (size_t i = 0; i < t->count; i++) {
        if (read_group(p, t->keys[i], &group)) {
            add_for_group(p, list, kind, group, t->items[i]);
        }
    }
}

static const char *const percentiles[] = {"p50", "median", "p99", "max"};
static const enum figure_kind percentile_kinds[] = {FIGURE_LATENCY_P50, FIGURE_LATENCY_P50,
                                                    FIGURE_LATENCY_P99, FIGURE_LATENCY_MAX};

static bool is_latency_map(struct parser *p, const struct tree *t)
{
    if (t->kind == TREE_MAP && t->count > 0) {
        return true;
    }
    diagnostic_add(p->m, t->at,
                   "`latency` is written {GROUP: {p99: \"<= 400ms\"}}, or {p99: \"<= 400ms\"} for "
                   "each group; also with p50 or max");
    return false;
}

static void read_percentile(struct parser *p, struct figure_expects *list, size_t group,
                            const struct tree *key, const struct tree *t)
{
    int choice = value_choice(p, key, "percentile", percentiles,
                              sizeof(percentiles) / sizeof(percentiles[0]));
    if (choice >= 0) {
        add(p, list, percentile_kinds[choice], group, t);
    }
}

void latency_expect_read(struct parser *p, struct figure_expects *list, const struct tree *t)
{
    size_t group;
    if (!is_latency_map(p, t)) {
        return;
    }
    for (size_t i = 0; i < t->count; i++) {
        const struct tree *item = t->items[i];
        if (item->kind != TREE_MAP && !find_group(p->s, t->keys[i]->text, &group)) {
            read_percentile(p, list, GROUP_EACH, t->keys[i], item);
        } else if (read_group(p, t->keys[i], &group) && is_latency_map(p, item)) {
            for (size_t k = 0; k < item->count; k++) {
                read_percentile(p, list, group, item->keys[k], item->items[k]);
            }
        }
    }
}

#include "comparison/disagreements.h"

#include "base/duration.h"
#include "base/json.h"

#define NAME_COLUMNS 24

/* Two figures differ if the higher one exceeds `factor` times the lower one by more than `margin`.
 * The kinds without a row, such as the longest latency, depend on a single request. */
static const struct {
    int64_t factor;
    int64_t margin;
} tolerances[FIGURE_KIND_COUNT] = {
    [FIGURE_WRITE_OUTAGE] = {2, SEC_NS},    [FIGURE_ELECTIONS] = {2, 1},
    [FIGURE_WITHOUT_LEADER] = {2, SEC_NS},  [FIGURE_SERVED] = {1, SHARE_WHOLE * 15 / 100},
    [FIGURE_LATENCY_P50] = {2, 50 * MS_NS}, [FIGURE_WATCH_DELAY_P99] = {2, SEC_NS},
    [FIGURE_HOLD_LOSSES] = {2, 0},          [FIGURE_WITHOUT_HOLDER] = {2, SEC_NS},
    [FIGURE_WATCH_STALENESS] = {2, SEC_NS},
};

/* One outcome on all platforms. */
struct outcomes {
    struct slice rest[PLATFORMS_MAX];
    struct slice subject;
    struct slice results[PLATFORMS_MAX];
    size_t compared;
};

void disagreements_add(struct disagreements *c, const char *platform, const struct run *run)
{
    const struct figures figures = run_figures(run, 0, INT64_MAX);
    c->figures[c->count].mem = c->mem;
    for (size_t i = 0; i < figures.list.count && c->s != NULL; i++) {
        *ARRAY_PUSH(c->mem, c->figures[c->count].list) = figures.list.items[i];
    }
    c->names[c->count] = platform;
    buf_init(&c->outcomes[c->count], c->mem);
    run_outcomes(run, &c->outcomes[c->count++]);
}

/* Reads on to the next outcome that differs between runs that have reached it. */
static bool next_difference(struct outcomes *o, size_t count)
{
    bool differs = false;
    while (o->rest[0].len > 0 && !differs) {
        struct slice seen = {NULL, 0};
        for (size_t i = 0; i < count; i++) {
            o->results[i] = slice_cut(&o->rest[i], '\n');
            o->subject = slice_cut(&o->results[i], '\t');
            if (o->results[i].len == 0) {
                o->results[i] = slice_str("not reached");
                continue;
            }
            differs = differs || (seen.len > 0 && !slice_eq(seen, o->results[i]));
            seen = o->results[i];
        }
        o->compared += seen.len > 0;
    }
    return differs;
}

/* One figure on all platforms. */
struct figure_row {
    size_t next; /* in the figures of the first platform */
    struct buf subject;
    const struct figure *values[PLATFORMS_MAX];
    size_t compared;
};

/* Reads on to the next figure that all runs have, and in which they differ. */
static bool next_figure(const struct disagreements *c, struct figure_row *row)
{
    while (row->next < c->figures[0].list.count) {
        const struct figure *first = &c->figures[0].list.items[row->next++];
        int64_t low = INT64_MAX;
        int64_t high = 0;
        bool comparable = tolerances[first->kind].factor != 0;
        for (size_t i = 0; i < c->count && comparable; i++) {
            const struct figure *f = figures_find(&c->figures[i], first->kind, first->group);
            comparable = f != NULL;
            row->values[i] = f;
            low = f != NULL && f->value < low ? f->value : low;
            high = f != NULL && f->value > high ? f->value : high;
        }
        row->compared += comparable;
        if (comparable &&
            high > low * tolerances[first->kind].factor + tolerances[first->kind].margin) {
            buf_clear(&row->subject);
            buf_printf(&row->subject, "%s%s%s", figure_types[first->kind].name,
                       first->group != GROUP_CLUSTER ? " of " : "",
                       scenario_group_name(c->s, first->group));
            return true;
        }
    }
    return false;
}

static void write_json_figures(const struct disagreements *c, struct json *j)
{
    struct figure_row row = {.subject.mem = c->mem};
    struct buf key = {.mem = c->mem};
    json_key_array(j, "figures");
    while (next_figure(c, &row)) {
        json_object(j);
        json_key_cstr(j, "group", scenario_group_name(c->s, row.values[0]->group));
        buf_clear(&key);
        figure_write_key(row.values[0]->kind, &key);
        json_key_str(j, "figure", buf_slice(&key));
        json_key_array(j, "values");
        for (size_t i = 0; i < c->count; i++) {
            json_i64(j, row.values[i]->value);
        }
        json_array_end(j);
        json_object_end(j);
    }
    json_array_end(j);
}

/* Returns the number of figures that differ. */
static size_t write_figures(const struct disagreements *c, struct figure_row *row, struct buf *out)
{
    size_t differing = 0;
    for (; next_figure(c, row); differing++) {
        buf_printf(out, "%s\n", buf_cstr(&row->subject));
        for (size_t i = 0; i < c->count; i++) {
            buf_printf(out, "  %-*s ", NAME_COLUMNS, c->names[i]);
            figure_write(row->values[i]->kind, row->values[i]->value, out);
            buf_add_str(out, "\n");
        }
    }
    return differing;
}

static void write_json(const struct disagreements *c, struct outcomes *o, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_array(&j, "disagreements");
    while (next_difference(o, c->count)) {
        json_object(&j);
        json_key_str(&j, "about", o->subject);
        json_key_array(&j, "outcomes");
        for (size_t i = 0; i < c->count; i++) {
            json_str(&j, o->results[i]);
        }
        json_array_end(&j);
        json_object_end(&j);
    }
    json_array_end(&j);
    write_json_figures(c, &j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

void disagreements_write(const struct disagreements *c, bool json, struct buf *out)
{
    struct outcomes o = {.compared = 0};
    size_t differing = 0;
    for (size_t i = 0; i < c->count; i++) {
        o.rest[i] = buf_slice(&c->outcomes[i]);
    }
    if (json) {
        write_json(c, &o, out);
        return;
    }
    for (; next_difference(&o, c->count); differing++) {
        buf_printf(out, "%.*s\n", (int)o.subject.len, (const char *)o.subject.ptr);
        for (size_t i = 0; i < c->count; i++) {
            buf_printf(out, "  %-*s %.*s\n", NAME_COLUMNS, c->names[i], (int)o.results[i].len,
                       (const char *)o.results[i].ptr);
        }
    }
    struct figure_row row = {.subject.mem = c->mem};
    size_t figures = write_figures(c, &row, out);
    if (figures == 0 && row.compared > 0) {
        buf_printf(out, "none of the %zu metrics differs by much\n", row.compared);
    }
    if (differing == 0 && figures == 0) {
        buf_printf(out, "the %zu platforms agree in all %zu outcomes\n", c->count, o.compared);
    } else if (figures == 0) {
        buf_printf(out, "the platforms disagree in %zu of %zu outcomes\n", differing, o.compared);
    } else {
        buf_printf(out, "the platforms disagree in %zu of %zu outcomes and in %zu of %zu metrics\n",
                   differing, o.compared, figures, row.compared);
    }
}

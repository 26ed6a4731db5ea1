/* Figures as text, for people and for programs. */
#include "impl.h"

#include "base/each.h"
#include "base/json.h"

/* Writes a duration with three digits; from 1000 s on, with whole seconds. */
static void write_duration(int64_t ns, struct buf *out)
{
    int64_t step_ns = 10 * US_NS;
    while (step_ns < SEC_NS && (ns + step_ns / 2) / step_ns >= 1000) {
        step_ns *= 10;
    }
    int64_t rounded_ns = (ns + step_ns / 2) / step_ns * step_ns;
    int64_t unit_ns = rounded_ns < SEC_NS && rounded_ns > 0 ? MS_NS : SEC_NS;
    buf_printf(out, "%lld", (long long)(rounded_ns / unit_ns));
    if (step_ns < unit_ns && rounded_ns > 0) {
        buf_printf(out, ".%0*lld", unit_ns / step_ns == 10 ? 1 : 2,
                   (long long)(rounded_ns % unit_ns / step_ns));
    }
    buf_add_str(out, unit_ns == MS_NS ? "ms" : "s");
}

static void write_share(int64_t ppm, struct buf *out)
{
    int64_t hundredths = ppm / 100;
    if (ppm == 0 || ppm == SHARE_WHOLE) {
        buf_printf(out, "%lld%%", (long long)(hundredths / 100));
    } else {
        buf_printf(out, "%lld.%02lld%%", (long long)(hundredths / 100),
                   (long long)(hundredths % 100));
    }
}

void figure_write(enum figure_kind kind, int64_t value, struct buf *out)
{
    switch (figure_types[kind].unit) {
    case UNIT_COUNT: buf_printf(out, "%lld", (long long)value); break;
    case UNIT_SHARE: write_share(value, out); break;
    case UNIT_DURATION: write_duration(value, out); break;
    }
}

void figure_write_bounds(const struct figure *figure, struct buf *out)
{
    const size_t start = out->len;
    figure_write(figure->kind, figure->bounds.lower, out);
    const size_t len = out->len - start;
    if (figure->bounds.upper == FIGURE_UNBOUNDED) {
        buf_add_str(out, " or more");
        return;
    }
    buf_add_str(out, " to ");
    const size_t second = out->len;
    figure_write(figure->kind, figure->bounds.upper, out);
    if (slice_eq(slice_of(out->ptr + start, len), slice_of(out->ptr + second, out->len - second))) {
        out->len = start + len;
    }
}

void figure_write_summary(const struct figure *figure, struct buf *out)
{
    if (figure->bounds.unseen == UNSEEN_IN_FLIGHT) {
        figure_write(figure->kind, figure->value, out);
    } else {
        figure_write_bounds(figure, out);
    }
}

void figure_write_key(enum figure_kind kind, struct buf *out)
{
    static const char *const suffixes[] = {
        [UNIT_COUNT] = "", [UNIT_SHARE] = "_ppm", [UNIT_DURATION] = "_ns"};
    for (const char *at = figure_types[kind].name; *at != '\0'; at++) {
        buf_add_u8(out, *at == '-' ? '_' : (uint8_t)*at);
    }
    buf_add_str(out, suffixes[figure_types[kind].unit]);
}

static void write_bounds(const struct figure *from, const struct figure *to, struct buf *key,
                         struct json *j)
{
    json_key_object(j, "bounds");
    for (const struct figure *f = from; f < to; f++) {
        buf_clear(key);
        figure_write_key(f->kind, key);
        json_key_object(j, buf_cstr(key));
        json_key_i64(j, "lower", f->bounds.lower);
        json_key(j, "upper");
        if (f->bounds.upper == FIGURE_UNBOUNDED) {
            json_null(j);
        } else {
            json_i64(j, f->bounds.upper);
        }
        json_object_end(j);
    }
    json_object_end(j);
}

/* Writes the figures of one group, which begin at index `i`. Returns the index after them. */
static size_t write_group(const struct figures *figures, size_t i, size_t group, struct json *j)
{
    struct buf key = {.mem = figures->mem};
    const size_t first = i;
    for (; i < figures->list.count && figures->list.items[i].group == group; i++) {
        buf_clear(&key);
        figure_write_key(figures->list.items[i].kind, &key);
        json_key_i64(j, buf_cstr(&key), figures->list.items[i].value);
    }
    if (i > first) {
        write_bounds(&figures->list.items[first], &figures->list.items[i], &key, j);
    }
    buf_fini(&key);
    return i;
}

/* Writes the figures of each instance of the group, if it has any. */
static void write_instances(const struct figures *figures, size_t group, struct json *j)
{
    struct figures own = {.mem = figures->mem};
    bool has_any = false;
    for (size_t instance = 0; instance <= SCENARIO_INSTANCES_MAX; instance++) {
        const char *name = NULL;
        own.list.count = 0;
        ARRAY_EACH (f, figures->of_instances) {
            if (f->instance == instance && f->figure.group == group) {
                *ARRAY_PUSH(own.mem, own.list) = f->figure;
                name = f->name;
            }
        }
        if (name == NULL) {
            continue;
        }
        if (!has_any) {
            json_key_object(j, "instances");
        }
        has_any = true;
        json_key_object(j, name);
        write_group(&own, 0, group, j);
        json_object_end(j);
    }
    if (has_any) {
        json_object_end(j);
    }
    figures_fini(&own);
}

void figures_json(const struct scenario *s, const struct figures *figures, struct json *j)
{
    json_object(j);
    size_t i = write_group(figures, 0, GROUP_CLUSTER, j);
    json_key_object(j, "groups");
    while (i < figures->list.count) {
        const size_t group = figures->list.items[i].group;
        json_key_object(j, scenario_group_name(s, group));
        i = write_group(figures, i, group, j);
        write_instances(figures, group, j);
        json_object_end(j);
    }
    json_object_end(j);
    json_object_end(j);
}

/* Figures as text, for people and for programs. */
#include "impl.h"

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

void figure_write_key(enum figure_kind kind, struct buf *out)
{
    static const char *const suffixes[] = {
        [UNIT_COUNT] = "", [UNIT_SHARE] = "_ppm", [UNIT_DURATION] = "_ns"};
    for (const char *at = figure_types[kind].name; *at != '\0'; at++) {
        buf_add_u8(out, *at == '-' ? '_' : (uint8_t)*at);
    }
    buf_add_str(out, suffixes[figure_types[kind].unit]);
}

/* Writes the figures of one group, which begin at index `i`. Returns the index after them. */
static size_t write_group(const struct figures *figures, size_t i, size_t group, struct json *j)
{
    struct buf key = {.mem = figures->mem};
    for (; i < figures->list.count && figures->list.items[i].group == group; i++) {
        buf_clear(&key);
        figure_write_key(figures->list.items[i].kind, &key);
        json_key_i64(j, buf_cstr(&key), figures->list.items[i].value);
    }
    buf_fini(&key);
    return i;
}

void figures_json(const struct scenario *s, const struct figures *figures, struct json *j)
{
    json_object(j);
    size_t i = write_group(figures, 0, GROUP_CLUSTER, j);
    json_key_object(j, "groups");
    while (i < figures->list.count) {
        json_key_object(j, scenario_group_name(s, figures->list.items[i].group));
        i = write_group(figures, i, figures->list.items[i].group, j);
        json_object_end(j);
    }
    json_object_end(j);
    json_object_end(j);
}

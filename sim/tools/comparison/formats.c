/* A comparison for programs: JSON, CSV, and the data of its picture. */
#include "impl.h"

#include "base/duration.h"
#include "base/json.h"
#include "base/text.h"
#include "output/output.h"
#include "report/strips.h"

static void json_series(const struct series *series, struct json *j)
{
    struct buf key = {.mem = j->out->mem};
    figure_write_key(series->kind, &key);
    json_object(j);
    json_key_cstr(j, "clients", series->group);
    json_key_str(j, "name", buf_slice(&key));
    json_key_u64(j, "runs", series->samples.count);
    json_key_i64(j, "median", series_percentile(series, 50).value);
    json_key_i64(j, "p99", series_percentile(series, 99).value);
    json_key_i64(j, "worst", series_percentile(series, 100).value);
    json_key_u64(j, "worst_seed", series_percentile(series, 100).seed);
    json_key_u64(j, "uncertain_runs", series->uncertain_runs);
    if (series->worst_bound != FIGURE_UNBOUNDED) {
        json_key_i64(j, "worst_bound", series->worst_bound);
    } else {
        json_key(j, "worst_bound");
        json_null(j);
    }
    json_object_end(j);
    buf_fini(&key);
}

static enum verdict side_verdict(const struct side *side)
{
    enum verdict worst = side->runs > 0 ? side->untested_verdict : VERDICT_UNFINISHED;
    for (enum verdict verdict = worst; verdict < VERDICT_COUNT; verdict++) {
        worst = side->verdicts[verdict] > 0 ? verdict : worst;
    }
    return worst;
}

static void json_side(const struct comparison *c, const struct side *side, struct json *j)
{
    json_object(j);
    json_key_cstr(j, "scenario", side->s->name);
    json_key_cstr(j, "case", side->s->case_name != NULL ? side->s->case_name : "");
    json_key_cstr(j, "platform", side_platform(side));
    json_key_cstr(j, "server", output_version(side->target));
    json_key(j, "outcomes");
    outcome_sums_json(&side->outcomes, j);
    json_key_cstr(j, "verdict", verdict_name(side_verdict(side)));
    json_key_u64(j, "runs", side->runs);
    json_key_object(j, "verdicts");
    for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        if (side->verdicts[verdict] > 0) {
            json_key_u64(j, verdict_name(verdict), side->verdicts[verdict]);
        }
    }
    json_object_end(j);
    if (side->untested != NULL) {
        json_key_cstr(j, "not_tested", side->untested);
    }
    json_key_array(j, "caveats");
    for (enum caveat_kind kind = 0; kind < CAVEAT_COUNT; kind++) {
        if (side->caveats[kind] > 0) {
            json_object(j);
            json_key_cstr(j, "kind", caveat_name(kind));
            json_key_u64(j, "runs", side->caveats[kind]);
            json_object_end(j);
        }
    }
    json_array_end(j);
    json_key_array(j, "not_done");
    not_done_sums_json(&side->not_done, side->s->name, j);
    json_array_end(j);
    json_key_array(j, "figures");
    for (size_t i = 0; i < c->subjects.count; i++) {
        const struct series *series = side_series(side, &c->subjects.items[i]);
        if (series != NULL) {
            json_series(series, j);
        }
    }
    json_array_end(j);
    json_object_end(j);
}

void comparison_json(const struct comparison *c, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_cstr(&j, "title", c->title);
    const struct added_flags added = comparison_added_flags(c);
    added_flags_json(&added, &j);
    json_key_array(&j, "sides");
    for (size_t i = 0; i < c->sides.count; i++) {
        json_side(c, &c->sides.items[i], &j);
    }
    json_array_end(&j);
    agreements_json(c, &j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

/* Appends a quoted field and a comma. Spreadsheets compute a field that begins like a formula, even
 * in quotes, so such a field gets an apostrophe first. */
static void csv_text(const char *text, struct buf *out)
{
    struct buf printable = {.mem = out->mem};
    text_printable(&printable, slice_str(text));
    const char *at = buf_cstr(&printable);
    buf_add_str(out, *at != '\0' && strchr("=+-@ \n", *at) != NULL ? "\"'" : "\"");
    for (; *at != '\0'; at++) {
        buf_add_str(out, *at == '"' ? "\"" : "");
        buf_add_u8(out, (uint8_t)*at);
    }
    buf_add_str(out, "\",");
    buf_fini(&printable);
}

static void csv_series(const struct side *side, const struct series *series, struct buf *out)
{
    csv_text(side->s->name, out);
    csv_text(side->s->case_name != NULL ? side->s->case_name : "", out);
    csv_text(side_platform(side), out);
    csv_text(series->group, out);
    figure_write_key(series->kind, out);
    buf_printf(out, ",%zu,%lld,%lld,%lld,%llu,%llu,", series->samples.count,
               (long long)series_percentile(series, 50).value,
               (long long)series_percentile(series, 99).value,
               (long long)series_percentile(series, 100).value,
               (unsigned long long)series_percentile(series, 100).seed,
               (unsigned long long)(side->runs - side->verdicts[VERDICT_PASS]));
    struct buf not_done = {.mem = out->mem};
    for (size_t i = 0; i < side->not_done.list.count; i++) {
        buf_printf(&not_done, "%s%s", i > 0 ? "; " : "", side->not_done.list.items[i].text);
    }
    csv_text(buf_cstr(&not_done), out);
    csv_text(side->untested != NULL ? side->untested : "", out);
    out->len--; /* the last field has no comma */
    buf_add_str(out, "\r\n");
    buf_fini(&not_done);
}

void comparison_csv(const struct comparison *c, struct buf *out)
{
    buf_add_str(out, "scenario,case,platform,clients,name,runs,median,p99,worst,worst_seed,"
                     "failed_runs,not_done,not_tested\r\n");
    for (size_t i = 0; i < c->sides.count; i++) {
        for (size_t k = 0; k < c->subjects.count; k++) {
            const struct series *series = side_series(&c->sides.items[i], &c->subjects.items[k]);
            if (series != NULL) {
                csv_series(&c->sides.items[i], series, out);
            }
        }
    }
}

static void fill_strip(struct mem *mem, const struct series *series, struct strip *strip)
{
    struct buf note = {.mem = mem};
    size_t runs = series->samples.count;
    strip->count = runs < STRIP_VALUES_MAX ? runs : STRIP_VALUES_MAX;
    /* Of many runs, some at even distances of rank are drawn, with the best and the worst. */
    for (size_t i = 0; i < strip->count; i++) {
        strip->values[i] =
            series->samples.items[i == 0 ? 0 : i * (runs - 1) / (strip->count - 1)].value;
    }
    strip->median = series_percentile(series, 50).value;
    strip->p99 = series_percentile(series, 99).value;
    figure_write(series->kind, strip->median, &note);
    buf_add_str(&note, " / ");
    figure_write(series->kind, strip->p99, &note);
    buf_add_str(&note, " / ");
    figure_write(series->kind, series_percentile(series, 100).value, &note);
    strip->note = buf_cstr(&note);
}

static void fill_panel(const struct comparison *c, const struct subject *subject,
                       struct strip_panel *panel)
{
    enum figure_unit unit = figure_types[subject->kind].unit;
    int64_t most = 0;
    panel->title = subject->title;
    panel->count = c->sides.count;
    panel->strips = mem_zalloc(c->mem, panel->count, sizeof(panel->strips[0]));
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct series *series = side_series(&c->sides.items[i], subject);
        panel->strips[i].label = c->sides.items[i].label;
        panel->strips[i].note = "-";
        if (series != NULL) {
            fill_strip(c->mem, series, &panel->strips[i]);
            int64_t worst = series_percentile(series, 100).value;
            most = worst > most ? worst : most;
        }
    }
    panel->unit = unit == UNIT_COUNT ? "" : unit == UNIT_SHARE ? "%" : most < SEC_NS ? "ms" : "s";
    panel->per_unit = unit == UNIT_COUNT   ? 1
                      : unit == UNIT_SHARE ? SHARE_WHOLE / 100
                      : most < SEC_NS      ? MS_NS
                                           : SEC_NS;
    panel->end = unit == UNIT_SHARE ? SHARE_WHOLE : 0;
}

void comparison_script(const struct comparison *c, const char *name, struct buf *out)
{
    struct strip_panel *panels = mem_zalloc(c->mem, c->shown.count + 1, sizeof(panels[0]));
    struct buf rest = {.mem = c->mem};
    for (size_t i = 0; i < c->shown.count; i++) {
        fill_panel(c, &c->shown.items[i], &panels[i]);
    }
    for (size_t i = 0; i < c->equal.count; i++) {
        struct strip *strip = mem_zalloc(c->mem, 1, sizeof(*strip));
        fill_strip(c->mem, side_series(&c->sides.items[0], &c->equal.items[i]), strip);
        buf_printf(&rest, "equal on all sides: %s, %s\n", c->equal.items[i].title, strip->note);
    }
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct side *side = &c->sides.items[i];
        const char *title = text_printf(c->mem, "warning for %s: ", side->label);
        if (side->untested != NULL) {
            buf_printf(&rest, "%snot tested: %s\n", title, side->untested);
        }
        side_write_distortions(side, title, &rest);
        side_write_bounds(side, title, &rest);
        for (size_t k = 0; k < side->not_done.list.count; k++) {
            buf_printf(&rest, "warning for %s: %s\n", side->label,
                       side->not_done.list.items[k].text);
        }
    }
    comparison_zeros(c, &rest);
    report_strips(c->title, panels, c->shown.count, buf_cstr(&rest), name, out);
}

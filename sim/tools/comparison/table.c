/* A comparison on a terminal: a block for each figure that differs with a line for each side, the
 * other figures, and the verdicts. These come first if a case has not passed.
 */
#include "impl.h"

#include "base/text.h"
#include "output/output.h"
#include "scenario/printed_command.h"

#define VALUE_COLUMNS 9
#define WIDTH         100
#define EQUAL         "equal on all sides"

static int label_columns(const struct comparison *c)
{
    size_t most = 0;
    for (size_t i = 0; i < c->sides.count; i++) {
        size_t len = strlen(c->sides.items[i].label) + 2;
        most = len > most ? len : most;
    }
    for (size_t i = 0; i < c->shown.count; i++) {
        size_t len = strlen(c->shown.items[i].title);
        most = len > most ? len : most;
    }
    for (size_t i = 0; i < c->equal.count; i++) {
        size_t len = strlen(c->equal.items[i].title) + 2;
        len = len > strlen(EQUAL) ? len : strlen(EQUAL);
        most = len > most ? len : most;
    }
    return (int)most;
}

static void write_percentiles(const struct series *series, struct buf *out)
{
    static const size_t percents[] = {50, 99, 100};
    struct buf value = {.mem = out->mem};
    for (size_t i = 0; i < sizeof(percents) / sizeof(percents[0]); i++) {
        buf_clear(&value);
        figure_write(series->kind, series_percentile(series, percents[i]).value, &value);
        buf_printf(out, "%*s", VALUE_COLUMNS, buf_cstr(&value));
    }
    buf_fini(&value);
}

static void write_values(const struct side *side, const struct series *series, struct buf *out)
{
    write_percentiles(series, out);
    buf_printf(out, "%*llu", VALUE_COLUMNS,
               (unsigned long long)series_percentile(series, 100).seed);
    if (series->samples.count < side->runs) {
        buf_printf(out, "   (%zu of %llu runs)", series->samples.count,
                   (unsigned long long)side->runs);
    }
}

static bool has_group(const struct side *side, const char *name)
{
    bool found = *name == '\0' || strcmp(name, scenario_group_name(side->s, GROUP_COMMAND)) == 0;
    for (size_t group = 0; group < scenario_group_count(side->s); group++) {
        found = found || strcmp(scenario_group_name(side->s, group), name) == 0;
    }
    return found;
}

static void write_subject(const struct comparison *c, const struct subject *subject, int columns,
                          struct buf *out)
{
    buf_printf(out, "\n%-*s%*s%*s%*s%*s\n", columns, subject->title, VALUE_COLUMNS, "median",
               VALUE_COLUMNS, "p99", VALUE_COLUMNS, "worst", VALUE_COLUMNS, "seed");
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct side *side = &c->sides.items[i];
        const struct series *series = side_series(side, subject);
        if (!has_group(side, subject->group)) {
            continue;
        }
        buf_printf(out, "  %-*s", columns - 2, side->label);
        if (series != NULL) {
            write_values(side, series, out);
        } else {
            buf_printf(out, "%*s", VALUE_COLUMNS, "-");
        }
        buf_add_str(out, "\n");
    }
}

static void write_verdicts(const struct side *side, struct buf *out)
{
    const char *separator = "";
    buf_add_str(out, side->runs == 0 ? "no run" : "");
    for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        if (side->verdicts[verdict] == 0) {
            continue;
        }
        buf_printf(out, "%s%llu %s", separator, (unsigned long long)side->verdicts[verdict],
                   verdict_name(verdict));
        if (verdict != VERDICT_PASS) {
            buf_printf(out, " (first: seed %llu)", (unsigned long long)side->first_seed[verdict]);
        }
        separator = ", ";
    }
    if (side->untested != NULL) {
        buf_printf(out, "; NOT TESTED, so the case is %s\n    ",
                   verdict_name(side->untested_verdict));
        text_wrap(out, side->untested, 4, WIDTH - 4);
    } else {
        buf_add_str(out, "\n");
    }
}

void comparison_command(const struct comparison *c, struct buf *out)
{
    const struct side *chosen = NULL;
    enum verdict worst = VERDICT_PASS;
    struct sample run = {INT64_MIN, 0};
    for (size_t i = 0; i < c->sides.count; i++) {
        const struct side *side = &c->sides.items[i];
        const struct series *series =
            c->subjects.count > 0 ? side_series(side, &c->subjects.items[0]) : NULL;
        if (worst == VERDICT_PASS && series != NULL &&
            series_percentile(series, 100).value > run.value) {
            chosen = side;
            run = series_percentile(series, 100);
        }
        if (side->untested_verdict > worst && side->verdicts[VERDICT_PASS] > 0) {
            chosen = side;
            worst = side->untested_verdict;
            run.seed = side->first_seed[VERDICT_PASS];
        }
        for (enum verdict verdict = worst + 1; verdict < VERDICT_COUNT; verdict++) {
            if (side->verdicts[verdict] > 0) {
                chosen = side;
                worst = verdict;
                run.seed = side->first_seed[verdict];
            }
        }
    }
    if (chosen != NULL) {
        buf_add_str(out, "\nto see one run: ");
        const struct printed_command command =
            printed_command_of_run(chosen->s, &run.seed, chosen->target, c->apps);
        printed_command_write(&command, out);
        buf_add_str(out, "\n");
    }
}

static void write_rest(const struct comparison *c, int columns, struct buf *out)
{
    struct buf zeros = {.mem = c->mem};
    if (c->equal.count > 0) {
        buf_printf(out, "\n%-*s%*s%*s%*s\n", columns, EQUAL, VALUE_COLUMNS, "median", VALUE_COLUMNS,
                   "p99", VALUE_COLUMNS, "worst");
    }
    for (size_t i = 0; i < c->equal.count; i++) {
        buf_printf(out, "  %-*s", columns - 2, c->equal.items[i].title);
        write_percentiles(side_series(&c->sides.items[0], &c->equal.items[i]), out);
        buf_add_str(out, "\n");
    }
    comparison_zeros(c, &zeros);
    if (zeros.len > 0) {
        buf_add_str(out, "\n");
        text_wrap(out, buf_cstr(&zeros), 2, WIDTH - 2);
    }
    buf_fini(&zeros);
}

static void write_all_verdicts(const struct comparison *c, int columns, struct buf *out)
{
    buf_add_str(out, "\nverdicts\n");
    for (size_t i = 0; i < c->sides.count; i++) {
        buf_printf(out, "  %-*s   ", columns - 2, c->sides.items[i].label);
        write_verdicts(&c->sides.items[i], out);
        side_write_distortions(&c->sides.items[i], "    caveat  ", out);
        side_write_bounds(&c->sides.items[i], "    caveat  ", out);
        not_done_sums_write(&c->sides.items[i].not_done, "    caveat  ", out);
    }
}

static void write_outcomes(const struct comparison *c, int columns, struct buf *out)
{
    buf_add_str(out, "\noutcomes\n");
    for (size_t i = 0; i < c->sides.count; i++) {
        buf_printf(out, "  %-*s   ", columns - 2, c->sides.items[i].label);
        outcome_sums_write_grades(&c->sides.items[i].outcomes, out);
        buf_add_str(out, "\n");
        outcome_sums_write_harms(&c->sides.items[i].outcomes, 6, out);
    }
    if (comparison_question(c) != NULL) {
        buf_add_str(out, "\n");
        output_answer(comparison_question(c), comparison_has_failed(c), out);
    }
}

struct added_flags comparison_added_flags(const struct comparison *c)
{
    struct added_flags added = {0};
    for (size_t i = 0; i < c->sides.count; i++) {
        added_flags_find(&added, c->sides.items[i].target, c->sides.items[i].s, c->apps);
    }
    return added;
}

void comparison_table(const struct comparison *c, struct buf *out)
{
    int columns = label_columns(c);
    bool failed = comparison_has_failed(c);
    buf_printf(out, "%s\n", c->title);
    const struct added_flags added = comparison_added_flags(c);
    added_flags_write(&added, out);
    if (failed) {
        write_all_verdicts(c, columns, out);
    }
    if (c->subjects.count == 0) {
        buf_add_str(out, "\nno metrics: no run has reached this part of its timeline\n");
    }
    for (size_t i = 0; i < c->shown.count; i++) {
        write_subject(c, &c->shown.items[i], columns, out);
    }
    write_rest(c, columns, out);
    if (!failed) {
        write_all_verdicts(c, columns, out);
    }
    write_outcomes(c, columns, out);
    agreements_write(c, out);
    comparison_command(c, out);
}

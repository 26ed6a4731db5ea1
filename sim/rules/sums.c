/* Adds up the tallies of runs, and writes the sums. */
#include "rules/sums.h"

#include "base/text.h"
#include "impl.h"

#define ID_COLUMNS        36
#define EXEMPTION_COLUMNS 26

void rule_sums_add(struct rule_sums *sums, const struct rule_tally *run)
{
    sums->runs++;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        const struct rule_count *count = &run->rules[i];
        struct rule_sum *sum = &sums->rules[i];
        sum->held += count->held > 0;
        sum->exempted += count->exempted > 0;
        sum->broken += count->broken > 0;
        sum->not_checked += count->lacks != 0;
        sum->no_case += (count->held | count->exempted | count->broken | count->lacks) == 0;
        sum->held_cases += count->held;
        sum->exempted_cases += count->exempted;
        for (enum need k = 0; k < NEED_COUNT; k++) {
            sum->lacks[k] += count->lacks >> k & 1;
        }
    }
    for (size_t i = 0; i < EXEMPTION_COUNT; i++) {
        sums->exemptions[i].runs += run->exemptions[i] > 0;
        sums->exemptions[i].cases += run->exemptions[i];
    }
}

static bool is_undecided(const struct rule_sum *sum)
{
    return sum->held == 0 && sum->broken == 0;
}

static void cell(struct buf *out, int columns, uint64_t number)
{
    if (number == 0) {
        buf_printf(out, " %*s", columns, ".");
    } else {
        buf_printf(out, " %*llu", columns, (unsigned long long)number);
    }
}

static void write_rules(const struct rule_sums *sums, struct buf *out)
{
    buf_printf(out, "\nrules: in how many of %llu run%s (a run can count in several columns)\n",
               (unsigned long long)sums->runs, text_plural(sums->runs));
    for (size_t i = 0; i < RULE_COUNT; i++) {
        const struct rule_sum *sum = &sums->rules[i];
        if (begins_subject(i)) {
            buf_printf(out, "\n%-*s %7s %7s %7s %10s %7s %13s\n", ID_COLUMNS + 2,
                       rule_at(i)->subject, "held", "exempt", "broken", "unchecked", "unused",
                       "checks held");
        }
        buf_printf(out, "  %-*s", ID_COLUMNS, rule_at(i)->id);
        cell(out, 7, sum->held);
        cell(out, 7, sum->exempted);
        cell(out, 7, sum->broken);
        cell(out, 10, sum->not_checked);
        cell(out, 7, sum->no_case);
        cell(out, 13, sum->held_cases);
        buf_add_str(out, "\n");
    }
}

static void write_exemptions(const struct rule_sums *sums, struct buf *out)
{
    struct buf list = {.mem = out->mem};
    const size_t indent = 2 + EXEMPTION_COLUMNS + 8 + 11 + 2;
    buf_printf(out, "\n%-*s %7s %10s  %s\n", EXEMPTION_COLUMNS + 2, "Exemptions", "runs", "times",
               "of");
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        buf_printf(out, "  %-*s", EXEMPTION_COLUMNS, exemption_at(i)->id);
        cell(out, 7, sums->exemptions[i].runs);
        cell(out, 10, sums->exemptions[i].cases);
        buf_clear(&list);
        for (size_t k = 0; k < RULE_COUNT; k++) {
            if (rule_has_exemption(rule_at(k), i)) {
                list_next(&list);
                buf_add_str(&list, rule_at(k)->id);
            }
        }
        buf_add_str(out, "  ");
        text_wrap(out, buf_cstr(&list), indent, LINE_COLUMNS - indent);
    }
    buf_fini(&list);
}

static void write_undecided(const struct rule_sums *sums, struct buf *out)
{
    struct buf list = {.mem = out->mem};
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (is_undecided(&sums->rules[i])) {
            list_next(&list);
            buf_add_str(&list, rule_at(i)->id);
        }
    }
    buf_add_str(out, "\nnever checked (neither held nor broken in any run)\n  ");
    text_wrap(out, list.len > 0 ? buf_cstr(&list) : "none", 2, LINE_COLUMNS - 2);
    buf_fini(&list);
}

void rule_sums_write(const struct rule_sums *sums, struct buf *out)
{
    write_rules(sums, out);
    write_exemptions(sums, out);
    write_undecided(sums, out);
}

static void json_rule(const struct rule *rule, const struct rule_sum *sum, struct json *j)
{
    json_object(j);
    json_text(j, "id", rule->id);
    json_number(j, "held", sum->held);
    json_number(j, "excused", sum->exempted);
    json_number(j, "broken", sum->broken);
    json_number(j, "not_judged", sum->not_checked);
    json_number(j, "no_case", sum->no_case);
    json_number(j, "held_cases", sum->held_cases);
    json_number(j, "excused_cases", sum->exempted_cases);
    json_key_object(j, "lacks");
    for (enum need k = 0; k < NEED_COUNT; k++) {
        if (sum->lacks[k] > 0) {
            json_number(j, need_at(k)->name, sum->lacks[k]);
        }
    }
    json_object_end(j);
    json_object_end(j);
}

void rule_sums_json(const struct rule_sums *sums, struct json *j)
{
    json_key_array(j, "rules");
    for (size_t i = 0; i < RULE_COUNT; i++) {
        json_rule(rule_at(i), &sums->rules[i], j);
    }
    json_array_end(j);
    json_key_array(j, "excuses");
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        json_object(j);
        json_text(j, "id", exemption_at(i)->id);
        json_number(j, "runs", sums->exemptions[i].runs);
        json_number(j, "cases", sums->exemptions[i].cases);
        json_rules_of(j, i);
        json_object_end(j);
    }
    json_array_end(j);
    json_key_array(j, "never_decided");
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (is_undecided(&sums->rules[i])) {
            json_cstr(j, rule_at(i)->id);
        }
    }
    json_array_end(j);
}

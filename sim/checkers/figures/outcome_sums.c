/* The outcomes of many runs: how many had each grade and each harm, and which run was the worst. */
#include "figures/outcome.h"

#include "base/json.h"
#include "base/text.h"

void outcome_sums_add(struct outcome_sums *sums, const struct run_outcome *o, const char *scenario,
                      uint64_t seed)
{
    sums->grades[outcome_grade(o)]++;
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        struct harm_sum *sum = &sums->harms[harm];
        sum->runs += o->harms[harm] > 0;
        if (o->harms[harm] > sum->amount) {
            const bool is_by_recovery = (harm == HARM_LOST_WRITES || harm == HARM_LOST_CHANGES ||
                                         harm == HARM_SPLIT_BRAIN) &&
                                        o->harms[HARM_UNSAFE] == 0;
            *sum = (struct harm_sum){sum->runs, o->harms[harm], scenario, seed, is_by_recovery};
        }
    }
}

enum grade outcome_sums_grade(const struct outcome_sums *sums)
{
    enum grade worst = GRADE_UNKNOWN;
    for (enum grade grade = 0; grade < GRADES; grade++) {
        worst = sums->grades[grade] > 0 ? grade : worst;
    }
    return worst;
}

void outcome_sums_write_grades(const struct outcome_sums *sums, struct buf *out)
{
    size_t start = out->len;
    for (enum grade grade = 0; grade < GRADES; grade++) {
        if (sums->grades[grade] > 0) {
            buf_printf(out, "%s%llu %s", text_comma(out->len - start),
                       (unsigned long long)sums->grades[grade], grade_name(grade));
        }
    }
    buf_add_str(out, out->len == start ? "no run" : "");
}

void outcome_sums_write_harms(const struct outcome_sums *sums, int indent, struct buf *out)
{
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        const struct harm_sum *sum = &sums->harms[harm];
        if (sum->runs == 0) {
            continue;
        }
        buf_printf(out, "%*s%llu run%s: %s", indent, "", (unsigned long long)sum->runs,
                   text_plural(sum->runs), sum->runs > 1 && sum->amount > 1 ? "at worst " : "");
        harm_write(harm, sum->amount, out);
        buf_add_str(out, sum->is_by_recovery ? " when a step restored or rebuilt the cluster" : "");
        buf_printf(out, " (%s%s%llu)\n", sum->scenario != NULL ? sum->scenario : "",
                   sum->scenario != NULL ? "/" : "seed ", (unsigned long long)sum->seed);
    }
}

void outcome_sums_json(const struct outcome_sums *sums, struct json *j)
{
    json_object(j);
    json_key_object(j, "grades");
    for (enum grade grade = 0; grade < GRADES; grade++) {
        json_key_u64(j, grade_name(grade), sums->grades[grade]);
    }
    json_object_end(j);
    json_key_object(j, "harms");
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        const struct harm_sum *sum = &sums->harms[harm];
        if (sum->runs > 0) {
            json_key_object(j, harm_name(harm));
            json_key_u64(j, "runs", sum->runs);
            json_key_i64(j, "worst", sum->amount);
            json_key_u64(j, "worst_seed", sum->seed);
            json_object_end(j);
        }
    }
    json_object_end(j);
    json_object_end(j);
}

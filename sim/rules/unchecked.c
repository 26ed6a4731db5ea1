/* What one run has not checked, and what it has exempted. */
#include "impl.h"
#include "rules/sums.h"

/* More rules than this are not named in a sentence. */
#define NAMED_MAX 4

static bool lacks_first(const struct rule_tally *tally, size_t rule, enum need need)
{
    unsigned lacks = tally->rules[rule].lacks;
    return lacks != 0 && __builtin_ctz(lacks) == (int)need;
}

static void write_subjects(const struct rule_tally *tally, enum need need, struct buf *list)
{
    size_t count = 0;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        count += lacks_first(tally, i, need);
        if (count > 0 && (i + 1 == RULE_COUNT || begins_subject(i + 1))) {
            list_next(list);
            buf_printf(list, "%zu under \"%s\"", count, rule_at(i)->subject);
            count = 0;
        }
    }
}

bool rules_write_unchecked(const struct rule_tally *tally, enum need need, struct buf *out)
{
    struct buf list = {.mem = out->mem};
    size_t partly = 0;
    size_t count = 0;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (lacks_first(tally, i, need)) {
            const bool has_cases = tally->rules[i].held + tally->rules[i].broken > 0;
            list_next(&list);
            buf_printf(&list, "%s%s", rule_at(i)->id, has_cases ? " (in part)" : "");
            partly += has_cases;
            count++;
        }
    }
    if (count > NAMED_MAX) {
        buf_clear(&list);
        write_subjects(tally, need, &list);
        buf_printf(out, "%zu rules%s, because %s: %s (`quorate explain %s`)", count,
                   partly > 0 ? ", wholly or in part" : "", need_at(need)->lack, buf_cstr(&list),
                   need_at(need)->name);
    } else if (count > 0) {
        buf_printf(out, "%s, because %s", buf_cstr(&list), need_at(need)->lack);
    }
    buf_fini(&list);
    return count > 0;
}

void rule_tally_json(const struct rule_tally *tally, struct json *j)
{
    json_key_array(j, "not_judged");
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (tally->rules[i].lacks != 0) {
            json_object(j);
            json_text(j, "rule", rule_at(i)->id);
            json_needs(j, "lacks", tally->rules[i].lacks);
            json_object_end(j);
        }
    }
    json_array_end(j);
    json_key_array(j, "excused");
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        if (tally->exemptions[i] > 0) {
            json_object(j);
            json_text(j, "excuse", exemption_at(i)->id);
            json_number(j, "cases", tally->exemptions[i]);
            json_object_end(j);
        }
    }
    json_array_end(j);
}

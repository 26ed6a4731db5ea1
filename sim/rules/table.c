/* The rows of all rules and excuses. */
#include "rules/table.h"

#include "base/assert.h"

#define CAVEAT(NAME) .has_caveat = true, .caveat = CAVEAT_##NAME

static const struct rule rules[RULE_COUNT] = {
#define RULE(NAME, ID, VERDICT, ...) \
    [RULE_##NAME] = {.id = ID, .subject = SUBJECT, .verdict = VERDICT_##VERDICT, __VA_ARGS__},
#define EXCUSE(...)
#include "rules/table/all.def"
};

static const struct excuse excuses[EXCUSE_COUNT] = {
#define RULE(...)
#define EXCUSE(NAME, ID, ...) [EXCUSE_##NAME] = {.id = ID, __VA_ARGS__},
#include "rules/table/all.def"
};

_Static_assert(RULE_COUNT <= RULES_MAX && EXCUSE_COUNT <= EXCUSES_MAX, "a tally has room for all");
_Static_assert(CAVEAT_COUNT <= 64, "the summary of a run has a bit for each");

size_t rule_count(void)
{
    return RULE_COUNT;
}

const struct rule *rule_at(size_t number)
{
    ASSERT(number < RULE_COUNT);
    return &rules[number];
}

size_t rule_number(const struct rule *rule)
{
    return (size_t)(rule - rules);
}

size_t excuse_end(void)
{
    return EXCUSE_COUNT;
}

const struct excuse *excuse_at(size_t number)
{
    ASSERT(number != EXCUSE_NONE && number < EXCUSE_COUNT);
    return &excuses[number];
}

size_t excuse_number(const struct excuse *excuse)
{
    return (size_t)(excuse - excuses);
}

const char *rule_fingerprint(const struct rule *rule)
{
    return rule->fingerprint != NULL ? rule->fingerprint : rule->id;
}

struct rule_parts rule_parts(const struct rule *rule)
{
    struct rule_parts parts = {.place = slice_str(rule_fingerprint(rule))};
    parts.group = slice_cut(&parts.place, '/');
    parts.name = slice_cut(&parts.place, '/');
    return parts;
}

bool rule_has_excuse(const struct rule *rule, size_t excuse)
{
    for (size_t i = 0; i < RULE_EXCUSES_MAX && rule->excuses[i] != EXCUSE_NONE; i++) {
        if (rule->excuses[i] == excuse) {
            return true;
        }
    }
    return false;
}

void tally_excused(struct rule_tally *tally, enum rule_name rule, enum excuse_name excuse,
                   size_t count)
{
    ASSERT(rule_has_excuse(&rules[rule], excuse));
    tally->rules[rule].excused += (uint32_t)count;
    tally->excuses[excuse] += (uint32_t)count;
}

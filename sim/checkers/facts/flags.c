#include "facts/flags.h"

/* Returns the value of a flag of member i; after the members, that of a step that starts one. */
static const char *flag_of(const struct journal *journal, size_t i, const char *name)
{
    static const struct member_spec nobody;
    return i < journal->member_count
               ? member_flag(&journal->s->members[i], &journal->s->flags, name)
               : member_flag(&nobody, &journal->s->steps[i - journal->member_count].action.flags,
                             name);
}

const char *flag_next(const struct journal *journal, const char *name, size_t *cursor)
{
    const char *text = NULL;
    while (text == NULL && *cursor < journal->member_count + journal->s->step_count) {
        text = flag_of(journal, (*cursor)++, name);
    }
    return text;
}

const char *flag_common(const struct journal *journal, const char *name)
{
    const char *first = journal->member_count > 0 ? flag_of(journal, 0, name) : NULL;
    for (size_t i = 1; first != NULL && i < journal->member_count + journal->s->step_count; i++) {
        const char *text = flag_of(journal, i, name);
        if (text != NULL ? strcmp(text, first) != 0 : i < journal->member_count) {
            return NULL;
        }
    }
    return first;
}

uint64_t flag_lowest(const struct journal *journal, const char *name, uint64_t otherwise)
{
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < journal->member_count + journal->s->step_count; i++) {
        const char *text = flag_of(journal, i, name);
        uint64_t value = i < journal->member_count ? otherwise : UINT64_MAX;
        if (text == NULL || slice_to_u64(slice_str(text), &value) == 0) {
            lowest = value < lowest ? value : lowest;
        }
    }
    return lowest;
}

uint64_t flag_highest(const struct journal *journal, const char *name, uint64_t otherwise)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < journal->member_count + journal->s->step_count; i++) {
        const char *text = flag_of(journal, i, name);
        uint64_t value = i < journal->member_count ? otherwise : 0;
        if (text != NULL && (slice_to_u64(slice_str(text), &value) != 0 || value == 0)) {
            return UINT64_MAX;
        }
        highest = value > highest ? value : highest;
    }
    return highest;
}

bool flag_is_only(const struct journal *journal, const char *name, const char *value)
{
    const char *text;
    for (size_t i = 0; (text = flag_next(journal, name, &i)) != NULL;) {
        if (strcmp(text, value) != 0) {
            return false;
        }
    }
    return true;
}

bool flag_is_always(const struct journal *journal, const char *name, const char *value)
{
    return flag_common(journal, name) != NULL && flag_is_only(journal, name, value);
}

#include "inputs/options.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "inputs/input_options.h"
#include "scenario/given_secrets.h"

int option_refuse(const char *option, const char *wanted, const char *value,
                  struct messages *messages)
{
    messages_error(messages, "%s must be %s, not \"%s\"", option, wanted, value);
    messages_blame(messages, option, CULPRIT_LAST);
    return ERR_USAGE;
}

static int take_number(const struct option *o, const char *value, uint64_t *out,
                       struct messages *messages)
{
    char wanted[64] = "a positive number";
    if (slice_to_u64(slice_str(value), out) == 0 && *out >= 1 && *out <= o->max) {
        return 0;
    }
    if (o->max < UINT64_MAX) {
        fmt(wanted, sizeof(wanted), "a number from 1 to %llu", (unsigned long long)o->max);
    }
    return option_refuse(o->name, wanted, value, messages);
}

static int take_time(const struct option *o, const char *value, int64_t *out_ns,
                     struct messages *messages)
{
    bool valid = duration_parse(slice_str(value), out_ns) == 0 && *out_ns > 0;
    return valid ? 0
                 : option_refuse(o->name, "a duration with a unit, such as 60s", value, messages);
}

static int take(const struct option *o, void *into, const char *value, struct mem *mem,
                struct messages *messages)
{
    void *at = (char *)into + o->at;
    if (o->input != NULL) {
        return input_options_take(o->input, at, value, mem, messages);
    }
    if (o->take != NULL) {
        return o->take(at, value, messages);
    }
    if (value == NULL) {
        *(bool *)at = true;
    } else if (o->max != 0) {
        return take_number(o, value, at, messages);
    } else if (o->time) {
        return take_time(o, value, at, messages);
    } else {
        *(const char **)at = value;
    }
    return 0;
}

/* True if the row would collect values, but this command takes only the last argument. */
static bool takes_last_only(const struct option *o)
{
    return o->is_input && !o->list;
}

/* Returns how many values the option has with this argument. */
static size_t count_with(const struct option *o, const char *value, size_t before, struct mem *mem)
{
    if (!o->list || value == NULL) {
        return before + 1;
    }
    if (o->input != NULL) {
        return before + run_input_split(o->input, value, mem).count;
    }
    size_t count = 1; /* the earlier arguments are joined to this one */
    for (const char *c = value; *c != '\0'; c++) {
        count += *c == ',';
    }
    return count;
}

int option_give(const struct option *o, void *into, const char *value, struct option_given *given,
                struct mem *mem, struct messages *messages)
{
    if (o->value != NULL && (value == NULL || *value == '\0')) {
        messages_error(messages, "%s needs a value: %s %s", o->name, o->name, o->value);
        return ERR_USAGE;
    }
    if (o->input != NULL && !o->list && value != NULL) {
        given_secrets_in_option(o->input, value, mem); /* before a message quotes it */
    }
    const char *before = given->value;
    if (before != NULL && value != NULL && !o->repeats) {
        if (strcmp(before, value) == 0) {
            return 0;
        }
        if (!o->list) {
            messages_warn(messages, "%s is given twice: \"%s\" is used, \"%s\" is ignored", o->name,
                          value, before);
        } else if (o->input == NULL) {
            value =
                text_list_join((struct text_list){(const char *[]){before, value}, 2}, ",", mem);
        }
    }
    given->value = value != NULL ? value : "";
    given->count = count_with(o, value, given->count, mem);
    return takes_last_only(o) ? 0 : take(o, into, value, mem, messages);
}

int option_give_exact(const struct option *o, void *into, const char *value,
                      struct option_given *given, struct mem *mem, struct messages *messages)
{
    void *at = (char *)into + o->at;
    if (!o->repeats && given->value != NULL && strcmp(given->value, value) == 0) {
        return 0;
    }
    given->value = value;
    given->count++;
    return input_options_add(o->input, at, value, mem, messages);
}

int option_finish(const struct option *o, void *into, const struct option_given *given,
                  struct mem *mem, struct messages *messages)
{
    return given->value != NULL && takes_last_only(o) ? take(o, into, given->value, mem, messages)
                                                      : 0;
}

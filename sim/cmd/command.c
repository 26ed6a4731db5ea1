#include "command.h"

#include <stdint.h>
#include <string.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "cmd.h"
#include "input_options.h"

#define VERDICT_EXITS(X)                                                                \
    X(EXIT_PASS, "pass or stopped", "every check passed")                               \
    X(EXIT_UNSAFE, "unsafe", "a safety rule was violated")                              \
    X(EXIT_INVALID, "invalid", "an error in the command or the scenario")               \
    X(EXIT_STALLED, "stalled", "the cluster made no progress when it should have")      \
    X(EXIT_NONDETERMINISTIC, "nondeterministic", "two runs of one seed differ")         \
    X(EXIT_ABORTED, "aborted", "a member failed an assertion, or exited with an error") \
    X(EXIT_UNDECIDED, "undecided",                                                      \
      "the run was inconclusive, for instance because too little happened")             \
    X(EXIT_UNMET, "unmet",                                                              \
      "one of the scenario's expectations failed, without a safety violation")          \
    X(EXIT_UNFINISHED, "unfinished",                                                    \
      "a run reached --max-events or --wait, or a signal stopped the campaign")

#define WITH_NAMES(code, names, meaning)    {(code), names ": " meaning},
#define WITHOUT_NAMES(code, names, meaning) {(code), (meaning)},

const struct exit_code exits_of_verdicts[] = {VERDICT_EXITS(WITH_NAMES){0, NULL}};

const char *verdict_exit_meaning(int code)
{
    static const struct exit_code meanings[] = {VERDICT_EXITS(WITHOUT_NAMES){0, NULL}};
    for (const struct exit_code *e = meanings; e->text != NULL; e++) {
        if (e->code == code) {
            return e->text;
        }
    }
    return "";
}

int command_named_by(const struct command *command, int count, char **words)
{
    int taken = 0;
    for (struct slice rest = slice_str(command->name); rest.len > 0; taken++) {
        if (taken == count || !slice_eq_str(text_word(&rest), words[taken])) {
            return 0;
        }
    }
    return taken;
}

struct mem *option_memory(void)
{
    static struct mem_pool *pool;
    pool = pool != NULL ? pool : mem_pool_new(UINT64_C(1) << 30, -1);
    return mem_pool_mem(pool);
}

const struct option *command_options(const struct command *command)
{
    static ARRAY(struct expansion {
        const struct option *declared;
        const struct option *all;
    }) expansions;
    ARRAY_EACH (known, expansions) {
        if (known->declared == command->options) {
            return known->all;
        }
    }
    const struct option *all = input_options_expand(command->options, option_memory());
    *ARRAY_PUSH(option_memory(), expansions) = (struct expansion){command->options, all};
    return all;
}

static size_t option_count(const struct command *command)
{
    const struct option *options = command_options(command);
    size_t count = 0;
    while (options[count].name != NULL) {
        count++;
    }
    return count;
}

const struct option *command_find_option(const struct command *command, const char *word,
                                         const char **value)
{
    size_t len = strcspn(word, "=");
    *value = word[len] == '=' ? word + len + 1 : NULL;
    for (const struct option *o = command_options(command); o->name != NULL; o++) {
        if (strlen(o->name) == len && memcmp(o->name, word, len) == 0) {
            return o;
        }
    }
    return NULL;
}

int option_refuse(const char *option, const char *wanted, const char *value)
{
    cmd_say(stderr, "quorate: %s must be %s, not \"%s\"\n", option, wanted, value);
    return ERR_USAGE;
}

static int take_number(const struct option *o, const char *value, uint64_t *out)
{
    char wanted[64] = "a positive number";
    if (slice_to_u64(slice_str(value), out) == 0 && *out >= 1 && *out <= o->max) {
        return 0;
    }
    if (o->max < UINT64_MAX) {
        fmt(wanted, sizeof(wanted), "a number from 1 to %llu", (unsigned long long)o->max);
    }
    return option_refuse(o->name, wanted, value);
}

static int take_time(const struct option *o, const char *value, int64_t *out_ns)
{
    bool valid = duration_parse(slice_str(value), out_ns) == 0 && *out_ns > 0;
    return valid ? 0 : option_refuse(o->name, "a duration with a unit, such as 60s", value);
}

static int take(const struct option *o, void *into, const char *value)
{
    void *at = (char *)into + o->at;
    if (o->input != NULL) {
        return input_options_take(o->input, at, value, option_memory());
    }
    if (o->take != NULL) {
        return o->take(at, value);
    }
    if (value == NULL) {
        *(bool *)at = true;
    } else if (o->max != 0) {
        return take_number(o, value, at);
    } else if (o->time) {
        return take_time(o, value, at);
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

/* Parses the option at words[*i], and advances *i to its value if that is the next word. */
static int parse_option(const struct command *command, void *into, int *i, int count, char **words,
                        const char **given)
{
    const char *value = NULL;
    const struct option *o = command_find_option(command, words[*i], &value);
    if (o == NULL) {
        cmd_say(stderr, "quorate: \"%s\" is not an option of `%s`; see quorate %s --help\n",
                words[*i], command->name, command->name);
        return ERR_USAGE;
    }
    if (o->value == NULL && value != NULL) {
        cmd_say(stderr, "quorate: %s takes no value\n", o->name);
        return ERR_USAGE;
    }
    if (o->value != NULL && value == NULL && *i + 1 < count) {
        value = words[++*i];
    }
    if (o->value != NULL && (value == NULL || *value == '\0')) {
        cmd_say(stderr, "quorate: %s needs a value: %s %s\n", o->name, o->name, o->value);
        return ERR_USAGE;
    }
    const char *before = given[o - command_options(command)];
    if (before != NULL && value != NULL && !o->repeats) {
        if (strcmp(before, value) == 0) {
            return 0;
        }
        if (!o->list) {
            cmd_warn("%s is given twice: \"%s\" is used, \"%s\" is ignored", o->name, value,
                     before);
        } else if (o->input == NULL) {
            value = text_list_join((struct text_list){(const char *[]){before, value}, 2}, ",",
                                   option_memory());
        }
    }
    given[o - command_options(command)] = value != NULL ? value : "";
    return takes_last_only(o) ? 0 : take(o, into, value);
}

/* Returns the first required option that was not given; NULL if there is none. */
static const struct option *missing(const struct command *command, const char *const *given)
{
    for (const struct option *o = command_options(command); o->name != NULL; o++) {
        if (o->needed && given[o - command_options(command)] == NULL) {
            return o;
        }
    }
    return NULL;
}

static void warn_of_ignored(const struct command *command, const char *const *given)
{
    for (size_t i = 0; i < option_count(command); i++) {
        if (given[i] == NULL || command_options(command)[i].ignored_with == NULL) {
            continue;
        }
        for (struct slice rest = slice_str(command_options(command)[i].ignored_with);
             rest.len > 0;) {
            struct slice name = text_word(&rest);
            for (size_t k = 0; k < option_count(command); k++) {
                if (given[k] != NULL && slice_eq_str(name, command_options(command)[k].name)) {
                    cmd_warn("%s is ignored with %s", command_options(command)[i].name,
                             command_options(command)[k].name);
                }
            }
        }
    }
}

int command_parse(const struct command *command, void *into, int count, char **words)
{
    int operands = 0;
    const struct option *options = command_options(command);
    /* the value of each option; NULL: not given */
    const char **given = mem_zalloc(option_memory(), option_count(command) + 1, sizeof(*given));
    bool only_operands = false;
    for (int i = 0; i < count; i++) {
        if (!only_operands && strcmp(words[i], "--") == 0) {
            only_operands = true;
        } else if (only_operands || words[i][0] != '-' || words[i][1] == '\0') {
            words[operands++] = words[i];
        } else if (parse_option(command, into, &i, count, words, given) != 0) {
            return ERR_USAGE;
        }
    }
    for (size_t i = 0; options[i].name != NULL; i++) {
        if (given[i] != NULL && takes_last_only(&options[i]) &&
            take(&options[i], into, given[i]) != 0) {
            return ERR_USAGE;
        }
    }
    const struct option *o = missing(command, given);
    if (o != NULL) {
        cmd_say(stderr, "quorate: `%s` needs %s %s\n", command->name, o->name, o->value);
    } else if ((size_t)operands < command->operands_min) {
        cmd_say(stderr, "quorate: `%s` needs %s\n", command->name, command->operands);
    } else if ((size_t)operands > command->operands_max) {
        cmd_say(stderr, "quorate: unexpected argument \"%s\" for `%s`\n",
                words[command->operands_max], command->name);
    } else {
        warn_of_ignored(command, given);
        return operands;
    }
    command_usage(command, stderr);
    return ERR_USAGE;
}

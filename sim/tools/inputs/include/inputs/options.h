/* An option as a row of a table, and how it gets its values, from a command line or from
 * quorate.yaml. Each function returns 0, or ERR_USAGE after a message. */
#ifndef INPUTS_OPTIONS_H
#define INPUTS_OPTIONS_H

#include "base/err.h"
#include "messages/messages.h"

struct candidates;
struct run_input;

struct option {
    const char *name; /* name with dashes: "--seed", "-o" */
    /* placeholder for the value in help texts, for instance "N"; NULL: the option has no value */
    const char *value;
    /* explanation in one sentence, without full stop; NULL: help texts omit the option, because it
     * is internal */
    const char *text;
    bool needed;
    /* What a repetition of the option means. With `list`, the values are joined by commas; with
     * `repeats`, `take` gets each of them. Otherwise the last value counts, with a warning. */
    bool list;
    bool repeats;
    /* options that leave this one without effect, separated by blanks; it then gets a warning */
    const char *ignored_with;
    /* Parses the value into what is at offset `at`. Returns 0, or ERR_USAGE after a
     * message. If `take` is NULL, the value is stored there: as a `bool` if the option has no
     * value, otherwise as a `const char *`. */
    int (*take)(void *into, const char *value, struct messages *messages);
    size_t at;    /* offset of the value in the struct that the options fill in */
    uint64_t max; /* not 0: the value is a number from 1 to `max`, stored as a `uint64_t` */
    bool time;    /* the value is a time with its unit, stored as an `int64_t` in ns */
    /* What a shell completes as the value: the `choices`, separated by spaces, or what `complete`
     * adds. If both are NULL, the placeholder decides (candidates.c). */
    const char *choices;
    void (*complete)(struct candidates *c);
    /* For the inputs of a run, `at` is the offset of a struct run_inputs. A command declares groups
     * of them with INPUT_OPTIONS, or one with its own help text with `is_input`. command_options
     * sets `input` to the row. */
    unsigned input_groups;
    bool is_input;
    const struct run_input *input;
};

/* What an option has been given so far. It begins as zeros. */
struct option_given {
    const char *value; /* the last argument, or the joined ones of a `list`; "" for a switch */
    size_t count;      /* of its values; an argument can have several */
};

/* Gives the option an argument, which is NULL for a switch, and stores its values in *into. */
int option_give(const struct option *o, void *into, const char *value, struct option_given *given,
                struct mem *mem, struct messages *messages) MUST_CHECK;
/* Gives an input of a run exactly one value, even if that has commas. */
int option_give_exact(const struct option *o, void *into, const char *value,
                      struct option_given *given, struct mem *mem,
                      struct messages *messages) MUST_CHECK;
/* To be called after all arguments. Stores the value of an option that takes only the last. */
int option_finish(const struct option *o, void *into, const struct option_given *given,
                  struct mem *mem, struct messages *messages) MUST_CHECK;
/* Says what the value of an option has to be, and blames its last value. */
int option_refuse(const char *option, const char *wanted, const char *value,
                  struct messages *messages);

#endif

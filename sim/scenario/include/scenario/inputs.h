/* The inputs of a run beside its scenario and seed, and the table that describes them.
 *
 * Parsing, help, hashing, results files, replays and printed commands are loops over the table in
 * input_table.c. A new input needs a field, a row, and the code that uses the field. */
#ifndef SCENARIO_INPUTS_H
#define SCENARIO_INPUTS_H

#include "base/array.h"
#include "scenario/target.h"

/* A field is zero if its option is not given. */
struct run_inputs {
    int64_t until_ns;
    uint64_t events_limit;
    struct text_list known;
    const char *on;
    struct text_list also_on; /* the further platforms of --on, for commands that compare them */
    struct text_list programs;
    const char *config_file; /* a run has its flags and omitted keys instead */
    struct text_list flags;
    struct config_origin from_config; /* it is no option */
    struct text_list omitted_keys;
    struct text_list env;
    bool tls;
    bool ignores_copied_flags;
    struct app_commands apps;
};

/* The type of a row's field. */
enum run_input_type {
    RUN_INPUT_SWITCH,    /* bool */
    RUN_INPUT_NUMBER,    /* uint64_t */
    RUN_INPUT_TIME,      /* int64_t, in ns */
    RUN_INPUT_CHOICE,    /* an enum, in the order of `choices` */
    RUN_INPUT_TEXT,      /* const char * */
    RUN_INPUT_POD_LINE,  /* const char *, a shell command that runs in a member's pod */
    RUN_INPUT_LIST,      /* struct text_list */
    RUN_INPUT_PATHS,     /* struct text_list, without slashes at the ends of its paths */
    RUN_INPUT_PROGRAMS,  /* struct text_list; results files have the versions beside the paths */
    RUN_INPUT_PLATFORMS, /* `on` and `also_on` */
    RUN_INPUT_APPS,      /* apps.named */
    RUN_INPUT_IMAGES,    /* apps.images */
    RUN_INPUT_WORDS      /* apps.beside */
};

/* Commands take, and print, whole groups of rows. */
enum run_input_group {
    RUN_INPUTS_LIMITS = 1,   /* each command has its own option for these */
    RUN_INPUTS_BINARIES = 2, /* the paths of servers and drivers */
    RUN_INPUTS_SETTINGS = 4, /* of those servers */
    RUN_INPUTS_APPS = 8,     /* the user's own programs */
    RUN_INPUTS_SERVER = RUN_INPUTS_BINARIES | RUN_INPUTS_SETTINGS,
    RUN_INPUTS_ALL = RUN_INPUTS_LIMITS | RUN_INPUTS_SERVER | RUN_INPUTS_APPS
};

/* Whether a results file may supply a value that the command line lacks. */
enum run_input_trust {
    TRUSTED_NEVER,
    TRUSTED_IN_SIMULATOR,
    TRUSTED_ALWAYS
};

struct run_input {
    const char *option;      /* with its dashes; "--" for the words of the command */
    const char *placeholder; /* for the value in help texts */
    const char *help;
    const char *choices; /* separated by blanks */
    const char *needs;   /* the option without which this one is an error; NULL: none */
    /* Its key in the column `knobs` of results files; NULL: not stored. `object` is the key of the
     * object that has it, or NULL. The rows of an object are adjacent. */
    const char *key;
    const char *object;
    size_t at; /* offset of the field in struct run_inputs */
    /* True if a comma before the text `next` can end a value. NULL: no comma does. */
    bool (*may_begin)(const char *next);
    /* True if such a comma still belongs to `value`. May be NULL. */
    bool (*continues)(struct slice value, const char *next);
    enum run_input_type type;
    enum run_input_group group;
    enum run_input_trust trust;
    bool is_pair;        /* its values are NAME=VALUE */
    bool is_joined;      /* printed commands have all its values in one argument */
    bool is_from_config; /* --config-file replaces its stored values */
};

/* In the order of printed commands. */
extern const struct run_input_table {
    const struct run_input *items;
    size_t count;
} run_input_table;

struct run_input_value {
    const struct run_input *input;
    const char *name;  /* NULL unless it is a pair */
    const char *value; /* NULL for a switch */
};

struct run_input_values {
    struct run_input_value *items;
    size_t count;
    size_t cap;
};

/* The row must exist. */
const struct run_input *run_input_named(const char *option);

/* Values (input_values.c) -----------------------------------------------------------------------*/

/* True if the row can have several values. */
bool run_input_is_list(const struct run_input *row);
/* Returns the row's values as texts; "" for a switch that is on. */
struct text_list run_input_get(const struct run_input *row, const struct run_inputs *inputs,
                               struct mem *mem);
/* Sets the row's value, or appends one. The text must outlive the inputs. Returns false if it is
 * not of the row's type, or the field is full. */
bool run_input_add(const struct run_input *row, struct run_inputs *inputs, const char *text,
                   struct mem *mem);
/* Takes one of the row's texts apart. */
struct run_input_value run_input_value_of(const struct run_input *row, const char *text,
                                          struct mem *mem);
/* Returns all given values, in the order of the table. */
struct run_input_values run_inputs_values(const struct run_inputs *inputs, struct mem *mem);

/* Command lines (input_arguments.c) -------------------------------------------------------------*/

/* Returns the values in an argument of the row's option. After a comma in front, the rest is one
 * value. */
struct text_list run_input_split(const struct run_input *row, const char *argument,
                                 struct mem *mem);
/* Returns the argument that run_input_split reads as exactly this value. */
const char *run_input_argument(const struct run_input *row, const char *value, struct mem *mem);
/* Appends the options of these groups for a shell, each after a blank. RUN_INPUTS_APPS may end with
 * `-- COMMAND`, so no other option can follow. */
void run_inputs_write(const struct run_inputs *inputs, unsigned groups, struct buf *out);
/* Returns all options as the arguments of a process. */
struct text_list run_inputs_arguments(const struct run_inputs *inputs, struct mem *mem);

/* Runs (inputs.c) -------------------------------------------------------------------------------*/

/* Returns the inputs of a run on `target` (NULL: the built-in server), without RUN_INPUTS_LIMITS.
 * Of `apps` (NULL: none), they have those that the scenario uses (NULL: all). */
struct run_inputs run_inputs_of(const struct target *target, const struct app_commands *apps,
                                const struct scenario *s, struct mem *mem);
/* Continues `hash` with the options of run_inputs_of(target, apps, NULL). It covers the versions of
 * the servers instead of their paths, which differ between machines. */
uint64_t run_inputs_hash(const struct target *target, const struct app_commands *apps,
                         uint64_t hash);

#endif

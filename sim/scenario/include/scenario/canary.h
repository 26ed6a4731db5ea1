/* The option --canary: a request by which a run asks an application what its users would ask. Only
 * the command line gives one, because it may be a command. */
#ifndef SCENARIO_CANARY_H
#define SCENARIO_CANARY_H

#include "scenario/scenario.h"

#define CANARY_ANY        ".any" /* follows the NAME of --canary */
#define CANARY_ENV_ADVICE "to set a variable, begin the command with `env`"

/* Its texts are parts of the option's value. */
struct canary {
    struct slice name;   /* of the application; empty: as for --holds */
    bool is_of_any;      /* one instance has to serve, instead of each */
    const char *request; /* all that follows the name */
    uint16_t port;       /* 0: the request is a command line for a shell */
    const char *path;    /* of a port, with its first slash */
};

/* Reads [NAME[.any]=]REQUEST, where REQUEST is [:]PORT[/PATH] or a command. Returns false if the
 * text is malformed. */
bool canary_parse(const char *text, struct canary *canary);
/* Returns false if the application has no canary. */
bool canary_of(const struct scenario *s, const struct app_spec *app,
               const struct app_commands *commands, struct canary *canary);
/* Appends an error for each --canary that does not fit the scenario's applications, and returns
 * their number. If there is one, sets `first` to its position. */
size_t canaries_check_options(const struct app_commands *commands, const struct scenario *s,
                              struct position *first, struct buf *out);

#endif

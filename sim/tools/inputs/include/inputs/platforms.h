/* The options --on, --program, --config-file, --flag and --tls, which choose where a scenario runs.
 */
#ifndef INPUTS_PLATFORMS_H
#define INPUTS_PLATFORMS_H

#include "inputs/app_options.h"
#include "messages/messages.h"
#include "scenario/inputs.h"
#include "target/target.h"

#define PLATFORMS_MAX 8

struct platforms {
    struct run_inputs given;
    const char *stated_at;  /* PATH:LINE of the `on` that has set given.on; NULL: none has */
    bool is_quiet;          /* another process has already warned about these options */
    bool is_relocated;      /* as in struct target */
    bool has_stored_env;    /* given.env is that of a stored run, and not the user's */
    struct slice generated; /* as in struct chart_options */
    const struct target *targets[PLATFORMS_MAX]; /* NULL stands for the built-in server */
    size_t count;
};

/* Finds the programs of at most `max` platforms. Returns 0, or an error after a message.
 * `messages` must last as long as the platforms, because a chart may warn later. */
int platforms_open(struct platforms *platforms, size_t max, struct mem *mem,
                   struct messages *messages) MUST_CHECK;
/* True if the scenario can run on all platforms. Otherwise adds a message. Renders the
 * manifests that it needs. */
bool platforms_accept(const struct platforms *platforms, const struct scenario *s, struct mem *mem,
                      struct messages *messages);

#endif

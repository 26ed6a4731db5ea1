/* The options --on, --program, --config-file, --flag and --tls, which choose where a scenario runs.
 */
#ifndef CMD_PLATFORMS_H
#define CMD_PLATFORMS_H

#include "app_options.h"
#include "scenario/inputs.h"
#include "target/target.h"

#define PLATFORMS_MAX 8

struct platforms {
    struct run_inputs given; /* `on` may name several platforms */
    bool is_quiet;           /* another process has already warned about these options */
    const char *config_file; /* NULL: none */
    const struct target *targets[PLATFORMS_MAX]; /* NULL stands for the built-in server */
    size_t count;
};

/* Finds the programs of at most `max` platforms. Returns 0, or an error after a message on stderr.
 */
int platforms_open(struct platforms *platforms, size_t max, struct mem *mem) MUST_CHECK;
/* True if the scenario can run on all platforms. Otherwise says why on stderr. */
bool platforms_accept(const struct platforms *platforms, const struct scenario *s, struct mem *mem);

#define PLATFORM_OPTIONS(type, field)                                                              \
    {.name = "--on",                                                                               \
     .value = "PLATFORM",                                                                          \
     .list = true,                                                                                 \
     .at = offsetof(type, field.given.on),                                                         \
     .text =                                                                                       \
         "the platform: sim (default) simulates the built-in server; sim:etcd and "                \
         "sim:quorated simulate an unmodified binary; etcd and quorated run real processes. "      \
         "=PATH selects the binary, as in sim:etcd=/opt/etcd/etcd. sim:store=DRIVER simulates "    \
         "another Raft store through its driver"},                                                 \
        APP_OPTIONS(type, field.given.apps),                                                       \
        {.name = "--program",                                                                      \
         .value = "NAME=PATH",                                                                     \
         .list = true,                                                                             \
         .at = offsetof(type, field.given.programs),                                               \
         .text = "an additional server binary, such as new=/opt/etcd-3.6/etcd, or a store's "      \
                 "additional driver. Steps select it "                                             \
                 "with `program: NAME`, and the --on binary with `program: first` (not on sim)"},  \
        {.name = "--env",                                                                          \
         .value = "NAME=VALUE",                                                                    \
         .list = true,                                                                             \
         .at = offsetof(type, field.given.env),                                                    \
         .text = "an environment variable for all members, such as ETCD_VERIFY=all (not on sim)"}, \
        {.name = "--tls",                                                                          \
         .at = offsetof(type, field.given.tls),                                                    \
         .text = "run as with `tls: true`: members and applications use TLS with client "          \
                 "certificates (not on sim)"},                                                     \
        {.name = "--config-file",                                                                  \
         .value = "FILE",                                                                          \
         .at = offsetof(type, field.config_file),                                                  \
         .text = "an etcd configuration file, pod manifest, systemd unit or environment file. "    \
                 "Its settings apply to all members, except names, addresses, directories, "       \
                 "certificates and logging; --flag overrides them (not on sim)"},                  \
    {                                                                                              \
        .name = "--flag", .value = "NAME=VALUE", .list = true,                                     \
        .at = offsetof(type, field.given.flags),                                                   \
        .text = "an additional flag for all members, such as unsafe-no-fsync=true (not on sim)"    \
    }

#endif

/* An unmodified server program on which a scenario runs, in the simulator or on real processes. A
 * NULL target stands for the server that is built into the simulator. */
#ifndef SCENARIO_TARGET_H
#define SCENARIO_TARGET_H

#include "scenario/abilities.h"
#include "scenario/scenario.h"

/* Runs the program at `path` with these arguments, which end with NULL, and appends what it prints.
 * Returns its exit code; or TARGET_CANNOT_RUN, with the reason as the output. Appends the paths of
 * the program and its libraries to `files`, if that is not NULL and the platform knows them. */
typedef int target_ask_fn(const char *path, const char *const *args, struct buf *output,
                          struct buf *files);
#define TARGET_CANNOT_RUN    INT32_MIN
#define TARGET_VARIABLES_MAX 32

/* The --config-file that has given the first `count` flags. A replay does not read it again. */
struct config_origin {
    const char *path; /* NULL: none */
    uint64_t count;
};

struct target {
    const char *name;    /* as the user gave it: "etcd", "sim:quorated", "etcd=PATH" */
    const char *path;    /* absolute */
    const char *version; /* such as "etcd 3.4.23" */
    const char *title;   /* the version; in the simulator "simulated etcd 3.4.23" */
    /* "program=CHECKSUM,FILE=CHECKSUM,…"; the files are its tools, and in the simulator its
     * libraries. */
    const char *checksums;
    target_ask_fn *ask;
    uint64_t lacks; /* the abilities of its platform that this version does not have, as bits */
    /* What trying flags has shown, in lines: "--NAME=VALUE" is accepted, "+NAME" exists, "!NAME"
     * does not, and one that begins with "?" has the options of a tool's command. */
    struct buf *tried;
    const struct driver *driver; /* of another store; NULL: the server is etcd or quorated */
    bool etcd;
    bool simulated;            /* its processes run on simulated hosts, in virtual time */
    bool tls;                  /* --tls: scenarios run as with `tls: true` */
    bool ignores_copied_flags; /* --no-copied-flags */
    bool has_command;          /* `-- COMMAND`: runs have an application, also without `apps` */
    bool is_relocated;         /* it repeats a stored run, and the user has named its binaries */
    struct flag_list flags; /* for all members, after those of the scenario; the caller sets them */
    struct text_list omitted_keys; /* those of --config-file that members do not get */
    struct config_origin from_config;
    int seccomp_err;            /* negative errno if the system does not let syncs be intercepted */
    struct text_list env;       /* the values of --env */
    struct flag_list variables; /* the same, for all members */
    /* The further servers of --program. They are of the same kind, and run on the same platform. */
    struct target *programs;
    size_t program_count;
    const char *label; /* its name in scenarios: PROGRAM_FIRST, or that of --program */
};

/* Returns the server that scenarios mean by this name; with NULL the first. NULL: there is none. */
const struct target *target_program(const struct target *target, const char *label);

/* Returns 5 for etcd 3.5.x, and so on; 4 for quorated, which has the API of 3.4. */
int target_api_minor(const struct target *target);

enum platform_kind target_platform(const struct target *target);

/* True if the platform has the ability, and none of the target's servers lacks it. */
bool target_can(const struct target *target, enum ability ability);

/* Returns which connections of the scenario are to have TLS, with --tls or by its file. */
enum tls_scope target_tls_scope(const struct target *target, const struct scenario *s);

/* Appends what tells runs on this target from others in their IDs, such as "+etcd-3.4.23" or
 * "+sim-etcd-3.4.23+3.5.30"; NULL: nothing. */
void target_add_id(const struct target *target, struct buf *out);

#endif

/* Applications: the user's own programs, whose instances run on hosts of the scenario.
 *
 * A scenario describes an application, and never names its program. Only the command line does,
 * unless the application is one of the tools that come with the etcd under test. */
#ifndef SCENARIO_APP_H
#define SCENARIO_APP_H

#include "base/slice.h"
#include "base/text_list.h"
#include "scenario/value.h"

/* Sets of instances are 64 bits. This is the limit for all applications of a scenario together. */
#define SCENARIO_INSTANCES_MAX 64

#define COMMAND_NAME           "app" /* of the command after `--`, in output and in steps */

/* What a line of an instance's output can say about it. */
enum app_sign {
    SIGN_READY,
    SIGN_LEADS,
    SIGN_YIELDS,
    APP_SIGNS
};

/* What the lines of an application are checked for. */
enum app_check {
    APP_NEVER,
    APP_SOMETIMES,
    APP_FINALLY,
    APP_CHECKS
};

#define APP_PATTERNS_MAX 64 /* of one check */

struct pattern_list {
    const char **items;
    size_t count;
};

enum app_tool {
    APP_NO_TOOL, /* the command line names the program */
    APP_ETCDCTL,
    APP_GRPC_PROXY,
    APP_GATEWAY,
    APP_TOOLS
};

/* What an instance of etcdctl can do. */
enum etcdctl_use {
    ETCDCTL_PUT,
    ETCDCTL_GET,
    ETCDCTL_DEL,
    ETCDCTL_TXN,
    ETCDCTL_COMPACTION,
    ETCDCTL_LEASE,
    ETCDCTL_WATCH,
    ETCDCTL_LOCK,
    ETCDCTL_ELECT,
    ETCDCTL_STATUS,
    ETCDCTL_MAINTENANCE,
    ETCDCTL_SNAPSHOT,
    ETCDCTL_MIRROR,
    ETCDCTL_MISUSE,
    ETCDCTL_AUTH,
    ETCDCTL_USES
};

/* What it does without `commands`. */
#define ETCDCTL_USUAL ((UINT32_C(1) << ETCDCTL_STATUS) - 1)

/* How a gRPC proxy can be configured. */
enum proxy_option {
    PROXY_PLAIN,
    PROXY_ORDERING,
    PROXY_RESOLVER,
    PROXY_NAMESPACE,
    PROXY_LEASING, /* within a namespace */
    PROXY_OPTIONS
};

/* What an application must hold after the faults; see scenario/holdings.h. */
struct holding_list {
    struct holding *items;
    size_t count;
    size_t cap;
};

struct app_spec {
    const char *name;
    struct position at;
    enum app_tool tool;
    uint32_t uses;    /* of etcdctl: a bit for each enum etcdctl_use; 0: ETCDCTL_USUAL */
    const char *user; /* of etcdctl: NAME:PASSWORD, or NULL */
    uint32_t options; /* of a gRPC proxy: a bit for each enum proxy_option that seeds pick from */
    size_t first;     /* index of its first instance in scenario.instances; the others follow */
    uint64_t count;
    uint64_t running;                /* so many instances start at 0s; steps start the others */
    const char *patterns[APP_SIGNS]; /* extended regular expressions of POSIX; NULL: none */
    struct compare exit;             /* the codes with which an instance may end by itself */
    bool restarts;                   /* such an instance starts again after restart_ns */
    int64_t restart_ns;
    bool restarts_during_start;
    struct flag_list env;
    struct pattern_list checks[APP_CHECKS];
    bool checks_recovery;   /* false turns the rule application/recovered off */
    bool history;           /* true if its instances have to write their calls */
    bool has_sparse_canary; /* a command of --canary runs only where the verdict needs it */
    struct holding_list holds;
    bool has_final_outage; /* which takes from its instances what they must hold */
    bool is_restartable;   /* the key; app_may_be_killed also reads --restartable */
};

struct instance_spec {
    const char *name; /* such as "worker.2" */
    size_t app;
    size_t number;             /* in its application, from 1 */
    struct who_list endpoints; /* empty: all members */
    bool site_given;
    size_t site;
};

/* Returns the instances of an application as a set. */
static inline uint64_t app_instances(const struct app_spec *app)
{
    return UINT64_MAX >> (64 - app->count) << app->first;
}

static inline bool app_is_proxy(const struct app_spec *app)
{
    return app->tool == APP_GRPC_PROXY || app->tool == APP_GATEWAY;
}

/* The programs that the command line names ------------------------------------------------------*/

#define APP_COMMANDS_MAX 16
#define APP_WAIT_NS      INT64_C(600000000000)

struct app_command {
    struct slice name;
    const char *line; /* a command line for a shell */
};

#define IMAGE_USER 1000 /* the user and group of an image that names none */

/* The root directory of a program, and what an OCI bundle says about its start. */
struct app_image {
    struct slice name; /* of the application; empty: the command after `--` */
    const char *path;  /* as the user gave it */
    uint64_t checksum; /* of all its files, and of the fields below */
    /* Results files do not store these. */
    const char *root;
    const char *directory;   /* the working directory, within the root */
    const char *const *args; /* they end with NULL; NULL: it has no command */
    struct flag_list env;
    uint32_t user; /* the IDs with which its command starts */
    uint32_t group;
};

/* In the order of the choices of --restart. */
enum restart_policy {
    POLICY_ALWAYS,
    POLICY_ON_FAILURE,
    POLICY_NEVER
};

#define POD_IMAGE_NAME "member" /* in --image NAME=DIR */
#define POD_GRACE_NS   INT64_C(30000000000)

struct chart;

/* Each member is a pod: the user's command starts its etcd. The texts are lines for a shell. */
struct pod_commands {
    const char *start;        /* --start-command; NULL: none */
    const char *pre_stop;     /* NULL: none */
    struct text_list volumes; /* none: a pod keeps its whole disk */
    enum restart_policy restart;
    int64_t grace_ns; /* from the beginning of a stop to SIGKILL; 0: POD_GRACE_NS */
    /* In place of the fields above, manifests can describe the pods. */
    struct text_list manifests;
    const char *render;         /* runs on the real machine; NULL: none */
    const char *upgrade_from;   /* likewise; it prints the release that an upgrade begins from */
    const char *generated;      /* the ID of the random values in its outputs; NULL: none */
    struct text_list left_out;  /* KIND/NAME of objects and containers */
    const char *container;      /* [STATEFULSET/]NAME; NULL: the one that runs etcd */
    const char *namespace_name; /* of objects that name none; NULL: not given */
    struct chart *chart;        /* what these options describe; NULL: none */
    uint64_t replicas;          /* --replicas, also without a chart; 0: not given */
};

static inline bool pods_have_chart(const struct pod_commands *member)
{
    return member->manifests.count > 0 || member->render != NULL;
}

/* True if a command on the real machine prints a manifest. */
static inline bool pods_are_rendered(const struct pod_commands *member)
{
    return member->render != NULL || member->upgrade_from != NULL;
}

/* False if Quorate starts the members itself. */
static inline bool members_are_pods(const struct pod_commands *member)
{
    return member->start != NULL || pods_have_chart(member);
}

/* In the order of the choices of --restartable. */
enum restartable_option {
    RESTARTABLE_BY_KEY,
    RESTARTABLE_NONE
};

struct app_commands {
    struct pod_commands member;
    struct app_command named[APP_COMMANDS_MAX]; /* --app NAME=COMMAND */
    size_t count;
    struct app_image images[APP_COMMANDS_MAX]; /* --image */
    size_t image_count;
    struct text_list holds;
    struct text_list canaries; /* see scenario/canary.h */
    enum restartable_option restartable;
    struct text_list host_files;
    struct text_list effect;   /* of a runbook, see scenario/runbook_effect.h */
    const char *root_password; /* of etcd's user root; NULL: not given */
    const char *date;          /* at which the simulated clocks begin; NULL: the usual one */
    /* The names of the caller's variables that mention etcd, each followed by a blank; may be NULL.
     */
    const char *etcd_variables;
    const char *const *beside; /* the words after `--`, which end with NULL; NULL: none */
    int64_t wait_ns;           /* how long that may go on after the timeline; 0: APP_WAIT_NS */
    uint64_t checksum; /* of the files that these commands and a store's driver name; 0: none */
    const char *files; /* a line CHECKSUM PATH for each of those files; NULL: none */
};

/* False if only a written step may kill the application's instances. */
static inline bool app_may_be_killed(const struct app_spec *app,
                                     const struct app_commands *commands)
{
    return app->is_restartable && commands->restartable == RESTARTABLE_BY_KEY;
}

struct scenario;

/* Returns the instances of all applications for which app_may_be_killed is true. */
uint64_t scenario_killable_instances(const struct scenario *s, const struct app_commands *commands);
/* Returns how many applications of the scenario are tools of etcd. */
size_t scenario_tool_count(const struct scenario *s);
/* Returns how many items of the list are the application with this index, or its instances. */
size_t app_mentions(const struct scenario *s, size_t app, const struct who_list *list);
/* True if clients of `load` connect to the application with this index. */
bool app_serves_load(const struct scenario *s, size_t app);
/* Returns the command line of the application with this name; NULL: none was given. */
const char *app_commands_find(const struct app_commands *commands, const char *name);
/* Returns the image of the application with this name, or with an empty name that of the command
 * after `--`; NULL: it has none. */
const struct app_image *app_commands_image(const struct app_commands *commands, struct slice name);
/* True if a single command runs beside the timeline: that after `--`, or that of its image. */
bool app_commands_has_single(const struct app_commands *commands);
/* Appends `PATH:LINE:COLUMN: text` for each application without a command. Returns their number. If
 * there is one, sets `first`, which may be NULL, to the position of the first. */
size_t app_commands_missing(const struct app_commands *commands, const struct scenario *s,
                            struct position *first, struct buf *out);
/* True if the line is more than words between blanks, so that a shell has to run it. */
bool app_line_needs_shell(const char *line);
/* Returns the arguments that run the line. They end with NULL. */
const char *const *app_line_arguments(const char *line, struct mem *mem);

#endif

/* The table of a run's inputs, and which commas separate the values of its options. */
#include "base/assert.h"
#include "base/macros.h"
#include "scenario/inputs.h"
#include "scenario/runbook_effect.h"
#include "server/flags.h"

#define AT(field) offsetof(struct run_inputs, field)

static bool begins_anything(const char *next)
{
    (void)next;
    return true;
}

static bool begins_program(const char *next)
{
    return next[strcspn(next, "=/,")] == '=';
}

static bool begins_variable(const char *next)
{
    const size_t len = strspn(next, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    return len > 0 && next[len] == '=';
}

static bool begins_flag(const char *next)
{
    const size_t len = strspn(next, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return len > 0 && strchr("=,", next[len]) != NULL;
}

static struct slice flag_name(struct slice text)
{
    while (slice_starts_with(text, "-")) {
        text = slice_from(text, 1);
    }
    text = slice_cut(&text, ',');
    return slice_cut(&text, '=');
}

/* The value of a flag that takes a list goes on until the name of another flag. */
static bool continues_flag(struct slice value, const char *next)
{
    static const char *const lists[] = {"auth-token", "cors", "host-whitelist", "log-outputs"};
    const struct slice name = flag_name(slice_str(next));
    bool is_list = false;
    for (size_t i = 0; i < COUNT(lists); i++) {
        is_list = is_list || slice_eq_str(flag_name(value), lists[i]);
    }
    for (size_t i = 0; is_list && server_flag_name(i) != NULL; i++) {
        if (slice_eq_str(name, flag_short_name(server_flag_name(i)))) {
            return false;
        }
    }
    return is_list && !slice_starts_with(name, "experimental-");
}

/* The other commas belong to lists, as in add=n4,n5. */
static bool begins_effect(const char *next)
{
    const size_t len = strspn(next, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return len > 0 && next[len] == '=';
}

/* The options of an authentication token look like names. */
static bool continues_effect(struct slice value, const char *next)
{
    return slice_eq_str(flag_name(value), "auth-token") &&
           !runbook_effect_has_name(flag_name(slice_str(next)));
}

static const struct run_input rows[] = {
    {.option = "--until",
     .type = RUN_INPUT_TIME,
     .at = AT(until_ns),
     .group = RUN_INPUTS_LIMITS,
     .key = "until_ns",
     .trust = TRUSTED_ALWAYS},
    {.option = "--max-events",
     .type = RUN_INPUT_NUMBER,
     .at = AT(events_limit),
     .group = RUN_INPUTS_LIMITS,
     .key = "max_events",
     .trust = TRUSTED_ALWAYS},
    {.option = "--known",
     .type = RUN_INPUT_LIST,
     .at = AT(known),
     .group = RUN_INPUTS_LIMITS,
     .key = "known",
     .trust = TRUSTED_ALWAYS},
    {.option = "--on",
     .placeholder = "PLATFORM",
     .type = RUN_INPUT_PLATFORMS,
     .group = RUN_INPUTS_BINARIES,
     .key = "platform",
     .trust = TRUSTED_IN_SIMULATOR,
     .may_begin = begins_anything,
     .help = "the platform (default: the scenario's `on`, or else sim; for `runbook`, sim:etcd). "
             "sim simulates the built-in "
             "server; sim:etcd and "
             "sim:quorated simulate an unmodified binary; etcd and quorated run real processes. "
             "=PATH selects the binary, as in sim:etcd=/opt/etcd/etcd. sim:store=DRIVER simulates "
             "another Raft store through its driver"},
    {.option = "--program",
     .placeholder = "NAME=PATH",
     .type = RUN_INPUT_PROGRAMS,
     .at = AT(programs),
     .group = RUN_INPUTS_BINARIES,
     .key = "programs",
     .trust = TRUSTED_IN_SIMULATOR,
     .is_pair = true,
     .may_begin = begins_program,
     .help = "an additional server binary, such as new=/opt/etcd-3.6/etcd, or a store's "
             "additional driver. Steps select it with `program: NAME`, and the --on binary with "
             "`program: first` (not on sim)"},
    {.option = "--config-file",
     .placeholder = "FILE",
     .type = RUN_INPUT_TEXT,
     .at = AT(config_file),
     .group = RUN_INPUTS_SETTINGS,
     .help = "an etcd configuration file, pod manifest, systemd unit or environment file. "
             "Its settings apply to all members, except names, addresses, directories, "
             "certificates and logging; --flag overrides them (not on sim)"},
    {.option = "--flag",
     .placeholder = "NAME=VALUE",
     .type = RUN_INPUT_LIST,
     .at = AT(flags),
     .group = RUN_INPUTS_SETTINGS,
     .key = "flag_list",
     .trust = TRUSTED_ALWAYS,
     .is_pair = true,
     .is_from_config = true,
     .may_begin = begins_flag,
     .continues = continues_flag,
     .help = "an additional flag for all members, such as unsafe-no-fsync=true (not on sim)"},
    {.option = "--no-copied-flags",
     .type = RUN_INPUT_SWITCH,
     .at = AT(ignores_copied_flags),
     .group = RUN_INPUTS_SETTINGS,
     .key = "no_copied_flags",
     .trust = TRUSTED_ALWAYS,
     .help = "ignore the flags that `record` or `shrink` has copied from --flag or --config-file "
             "into the scenario (not on sim)"},
    {.option = "--omitted-keys",
     .placeholder = "KEY,...",
     .type = RUN_INPUT_LIST,
     .at = AT(omitted_keys),
     .group = RUN_INPUTS_SETTINGS,
     .key = "omitted_keys",
     .trust = TRUSTED_ALWAYS,
     .is_joined = true,
     .is_from_config = true,
     .may_begin = begins_anything,
     .help = "report these keys as left out of a configuration; printed commands have this "
             "option and --flag in place of --config-file (not on sim)"},
    /* A variable such as LD_PRELOAD can start a program. */
    {.option = "--env",
     .placeholder = "NAME=VALUE",
     .type = RUN_INPUT_LIST,
     .at = AT(env),
     .group = RUN_INPUTS_SETTINGS,
     .key = "env_list",
     .trust = TRUSTED_IN_SIMULATOR,
     .is_pair = true,
     .is_joined = true,
     .may_begin = begins_variable,
     .help = "an environment variable for all members, such as ETCD_VERIFY=all (not on sim); a "
             "command gets one with `-- env NAME=VALUE COMMAND`"},
    {.option = "--tls",
     .type = RUN_INPUT_SWITCH,
     .at = AT(tls),
     .group = RUN_INPUTS_SETTINGS,
     .key = "tls",
     .trust = TRUSTED_ALWAYS,
     .help = "run as with `tls: true`: members and applications use TLS with client "
             "certificates (not on sim)"},
    {.option = "--host-file",
     .placeholder = "PATH",
     .type = RUN_INPUT_PATHS,
     .at = AT(apps.host_files),
     .group = RUN_INPUTS_APPS,
     .key = "host_file_list",
     .help = "let applications see this file or directory of /etc, /var, /tmp, /run or "
             "/data, which the simulator hides"},
    {.option = "--image",
     .placeholder = "[NAME=]DIR",
     .type = RUN_INPUT_IMAGES,
     .group = RUN_INPUTS_APPS,
     .key = "images",
     .is_pair = true,
     .help = "run the application NAME, or else the command after `--`, in this root directory or "
             "OCI bundle. A bundle also supplies the default command (not on real processes)"},
    {.option = "--app",
     .placeholder = "NAME=COMMAND",
     .type = RUN_INPUT_APPS,
     .group = RUN_INPUTS_APPS,
     .key = "apps",
     .is_pair = true,
     .help = "shell command that runs an application listed under `apps`"},
    {.option = "--holds",
     .placeholder = "KIND=PREFIX",
     .type = RUN_INPUT_LIST,
     .at = AT(apps.holds),
     .group = RUN_INPUTS_APPS,
     .key = "holds_list",
     .trust = TRUSTED_ALWAYS,
     .is_pair = true,
     .may_begin = begins_anything,
     .help = "what each instance must have after the faults: a `leased` key, a `watch`, or a "
             "`mirror` that misses no revision. PREFIX=N counts the leased keys of all instances, "
             "or the instances that watch; `watch-by-leader` and `mirror-by-leader` ask only the "
             "leader; and NAME.KIND selects one of several applications"},
    {.option = "--restartable",
     .placeholder = "BOOL",
     .type = RUN_INPUT_CHOICE,
     .choices = "true false",
     .at = AT(apps.restartable),
     .group = RUN_INPUTS_APPS,
     .key = "restartable",
     .trust = TRUSTED_ALWAYS,
     .help = "false: run as with `restartable: false` for each application, so that random faults "
             "and --each-call never kill it"},
    {.option = "--canary",
     .placeholder = "[NAME=]REQUEST",
     .type = RUN_INPUT_LIST,
     .at = AT(apps.canaries),
     .group = RUN_INPUTS_APPS,
     .key = "canary_list",
     .is_pair = true,
     .help = "ask each instance what its users would ask, which has to succeed before and after "
             "the faults: :PORT/PATH for an HTTP GET, or a shell command that finds the instance "
             "at $QUORATE_HOST. With NAME.any= one instance is enough (not on real processes)"},
    {.option = "--effect",
     .placeholder = "NAME=VALUE",
     .type = RUN_INPUT_LIST,
     .at = AT(apps.effect),
     .group = RUN_INPUTS_APPS,
     .key = "effect_list",
     .trust = TRUSTED_ALWAYS,
     .is_pair = true,
     .may_begin = begins_effect,
     .continues = continues_effect,
     .help = "what a runbook has to make true of every member; nothing else may change. The "
             "names are version, add, remove, learner, voters, any flag of etcd, peer-urls, "
             "client-urls, certificates=renewed, backup=true or [HOST:]PATH, keys=PREFIX for keys "
             "that may change, revision=any, auth=any, and `none` alone. It replaces a scenario's "
             "`effect`"},
    {.option = "--start-command",
     .placeholder = "COMMAND",
     .type = RUN_INPUT_POD_LINE,
     .at = AT(apps.member.start),
     .group = RUN_INPUTS_APPS,
     .object = "member",
     .key = "start",
     .help = "shell command that starts the etcd of each member, as in a pod (only on "
             "sim:etcd). With --image member=DIR it runs in that root directory"},
    {.option = "--pre-stop",
     .placeholder = "COMMAND",
     .type = RUN_INPUT_POD_LINE,
     .at = AT(apps.member.pre_stop),
     .group = RUN_INPUTS_APPS,
     .object = "member",
     .key = "pre_stop",
     .needs = "--start-command",
     .help = "shell command that runs before such a member gets SIGTERM"},
    {.option = "--volume",
     .placeholder = "DIR",
     .type = RUN_INPUT_PATHS,
     .at = AT(apps.member.volumes),
     .group = RUN_INPUTS_APPS,
     .object = "member",
     .key = "volume_list",
     .needs = "--start-command",
     .help = "directory that such a member keeps; each run of its command then finds all "
             "other files as new (default: it keeps its whole disk)"},
    {.option = "--restart",
     .placeholder = "POLICY",
     .type = RUN_INPUT_CHOICE,
     .choices = "always on-failure never",
     .at = AT(apps.member.restart),
     .group = RUN_INPUTS_APPS,
     .object = "member",
     .key = "restart",
     .needs = "--start-command",
     .help = "whether --start-command runs again after an exit: always (default), on-failure or "
             "never"},
    {.option = "--grace",
     .placeholder = "TIME",
     .type = RUN_INPUT_TIME,
     .at = AT(apps.member.grace_ns),
     .group = RUN_INPUTS_APPS,
     .object = "member",
     .key = "grace_ns",
     .needs = "--start-command",
     .help = "how long its stop may take, with --pre-stop, until SIGKILL (default: 30s)"},
    {.option = "--render",
     .placeholder = "COMMAND",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.member.render),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "render",
     .help = "shell command that prints the Kubernetes manifest of etcd's pods for "
             "$QUORATE_REPLICAS replicas, such as `helm template`. $QUORATE_UPGRADE is "
             "--is-upgrade or empty. It runs on this machine (only on sim:etcd)"},
    {.option = "--upgrade-from",
     .placeholder = "COMMAND",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.member.upgrade_from),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "upgrade_from",
     .help = "like --render, for the manifest that a case with an upgrade installs first, such as "
             "that of the last release or of the old values (default: that of --render)"},
    {.option = "--manifest",
     .placeholder = "FILE",
     .type = RUN_INPUT_LIST,
     .at = AT(apps.member.manifests),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "manifests",
     .help = "a rendered manifest with the StatefulSet of etcd, or with further objects such as "
             "Secrets (only on sim:etcd). --image DIR is the image of etcd's container, and "
             "--image CONTAINER=DIR that of another"},
    {.option = "--container",
     .placeholder = "[SET/]NAME",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.member.container),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "container",
     .trust = TRUSTED_ALWAYS,
     .help = "the container of the manifest that runs etcd, if several could"},
    {.option = "--namespace",
     .placeholder = "NAME",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.member.namespace_name),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "namespace",
     .trust = TRUSTED_ALWAYS,
     .help = "the namespace of objects that name none (default: default); NAME.svc.DOMAIN also "
             "sets the cluster domain"},
    {.option = "--leave-out",
     .placeholder = "KIND/NAME",
     .type = RUN_INPUT_LIST,
     .at = AT(apps.member.left_out),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "left_out",
     .trust = TRUSTED_ALWAYS,
     .help = "test the manifest without a part that is not simulated, such as Job/setup or "
             "Container/metrics"},
    {.option = "--generated",
     .placeholder = "ID",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.member.generated),
     .group = RUN_INPUTS_APPS,
     .object = "chart",
     .key = "generated",
     .trust = TRUSTED_ALWAYS,
     .help = "reuse the passwords and certificates that --render generated in an earlier run; "
             "printed commands have this option"},
    {.option = "--replicas",
     .placeholder = "N",
     .type = RUN_INPUT_NUMBER,
     .at = AT(apps.member.replicas),
     .group = RUN_INPUTS_APPS,
     .key = "replicas",
     .trust = TRUSTED_ALWAYS,
     .help = "the number of pods in chart-basics and other scenarios with `members: replicas`, "
             "from 1 to 7 (default: 3, or the size of a manifest that ignores $QUORATE_REPLICAS)"},
    {.option = "--root-password",
     .placeholder = "TEXT",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.root_password),
     .group = RUN_INPUTS_APPS,
     .key = "root_password",
     .trust = TRUSTED_ALWAYS,
     .help = "the password of etcd's user root, if a runbook or start command enables "
             "authentication without sending it. Output has $ROOT_PASSWORD in its place"},
    {.option = "--date",
     .placeholder = "DATE",
     .type = RUN_INPUT_TEXT,
     .at = AT(apps.date),
     .group = RUN_INPUTS_APPS,
     .key = "date",
     .trust = TRUSTED_ALWAYS,
     .help = "when the simulated wall clocks begin, as 2027-03-01 or 2027-03-01T12:00:00Z "
             "(default: 2026-01-01; for a runbook or start command, later if a certificate in the "
             "working directory needs that)"},
    {.option = "--wait",
     .placeholder = "TIME",
     .type = RUN_INPUT_TIME,
     .at = AT(apps.wait_ns),
     .group = RUN_INPUTS_APPS,
     .key = "wait_ns",
     .help = "how long a command after `--` may keep running after the timeline (default: 10m)"},
    {.option = "--", .type = RUN_INPUT_WORDS, .group = RUN_INPUTS_APPS, .key = "command"},
};

const struct run_input_table run_input_table = {rows, COUNT(rows)};

const struct run_input *run_input_named(const char *option)
{
    const struct run_input *row = rows;
    while (strcmp(row->option, option) != 0) {
        row++;
        ASSERT(row < rows + COUNT(rows));
    }
    return row;
}

#include "inputs/platforms.h"

#include "app_checksum.h"
#include "app_images.h"
#include "base/each.h"
#include "base/text.h"
#include "chart_inputs.h"
#include "host_inputs.h"
#include "inputs/certificate_date.h"
#include "inputs/etcd_config.h"
#include "inputs/known_servers.h"
#include "inputs/options.h"
#include "manifest/chart.h"
#include "runner/runner.h"
#include "scenario/date.h"
#include "scenario/given_secrets.h"
#include "scenario/runbook_effect.h"
#include "secrets/secrets.h"
#include "server/flags.h"
#include "target/arch_variable.h"

static int read_flags(struct target *target, struct text_list given, struct buf *why,
                      struct messages *messages)
{
    target->flags.items = mem_resize(why->mem, target->flags.items,
                                     (target->flags.count + given.count + 1) * sizeof(struct flag));
    for (size_t k = 0; k < given.count; k++) {
        struct slice value = slice_str(given.items[k]);
        const char *name = text_copy_slice(why->mem, slice_cut(&value, '='));
        struct flag *flag = &target->flags.items[target->flags.count++];
        char digits[SERVER_FLAG_DIGITS];
        name += strspn(name, "-");
        const char *text = server_flag_canonical(
            name, value.len > 0 ? text_copy_slice(why->mem, value) : "true", digits);
        *flag = (struct flag){.name = name, .value = text_copy(why->mem, text)};
        for (size_t i = 0; i <= target->program_count; i++) {
            if (!target_accepts(i == 0 ? target : &target->programs[i - 1], flag, why)) {
                messages_blame(messages, "--flag", k);
                return ERR_USAGE;
            }
        }
    }
    return 0;
}

static int read_programs(struct target *target, struct text_list given, struct buf *why,
                         struct messages *messages)
{
    for (size_t i = 0; i < given.count; i++) {
        if (target_add_program(target, slice_str(given.items[i]), known_servers_find, why) != 0) {
            messages_blame(messages, "--program", i);
            return ERR_USAGE;
        }
    }
    return 0;
}

/* Refuses a NAME=VALUE that is meant for etcd, and that etcd would ignore. */
static int check_variable(const struct target *target, const char *assignment, struct buf *why)
{
    const char *name = mem_strdup(why->mem, assignment, strcspn(assignment, "="));
    const char *flag = settings_intended_flag(why->mem, name);
    /* etcd takes no password from its environment, so ETCD_ROOT_PASSWORD is that of an image. */
    const bool is_for_etcd = flag != NULL || (slice_starts_with(slice_str(name), "ETCD_") &&
                                              !secrets_name_marks_one(slice_str(name)));
    const bool is_for_other_cpus = strcmp(name, ARCH_VARIABLE) == 0;
    if (!target->etcd || !is_for_etcd || is_for_other_cpus || target_names_variable(target, name)) {
        return 0;
    }
    buf_printf(why, "--env: %s ignores %s; remove it", target->version, name);
    if (flag != NULL) {
        buf_printf(why, ", or use --flag %s=VALUE", flag);
    }
    return ERR_USAGE;
}

/* The scripts of pods have variables of their own, so the run reports those that etcd ignores. A
 * stored run is repeated with the variables that it had. */
static int read_variables(struct target *target, const struct platforms *platforms, struct buf *why,
                          struct messages *messages)
{
    const struct text_list given = platforms->given.env;
    const bool checks_names =
        !members_are_pods(&platforms->given.apps.member) && !platforms->has_stored_env;
    for (size_t i = 0; i < given.count; i++) {
        if (target_set_variables(target, (struct text_list){&given.items[i], 1}, why) != 0 ||
            (checks_names && check_variable(target, given.items[i], why) != 0)) {
            messages_blame(messages, "--env", i);
            return ERR_USAGE;
        }
    }
    target->env = given;
    return 0;
}

static int find_server(const char *name, struct target *target, struct buf *why,
                       struct messages *messages)
{
    const int err = known_servers_find(name, target, why);
    if (err != 0) {
        messages_blame(messages, "--on", 0);
    }
    return err;
}

static int take_config(const struct settings *config, struct target *target, struct buf *why,
                       struct messages *messages)
{
    struct buf told = {.mem = why->mem};
    struct buf warnings = {.mem = why->mem};
    int err = etcd_config_take(config, target, true, &told, &warnings, why);
    messages_show(messages, &told);
    messages_warn_lines(messages, &warnings);
    if (err != 0) {
        messages_blame(messages, "--config-file", 0);
    }
    return err;
}

static bool runs_go_tool(const char *command)
{
    for (const char *at = command; (at = strstr(at, "go ")) != NULL; at++) {
        const struct slice rest = slice_str(at);
        if ((at == command || strchr(" /;&|(", at[-1]) != NULL) &&
            (slice_starts_with(rest, "go test") || slice_starts_with(rest, "go run "))) {
            return true;
        }
    }
    return false;
}

/* In the simulator, Go's tool finds neither its module cache nor its build cache. */
static void warn_about_go(const struct app_commands *apps, struct mem *mem,
                          struct messages *messages)
{
    struct buf commands = {.mem = mem};
    for (size_t i = 0; i < apps->count; i++) {
        buf_printf(&commands, "%s;", apps->named[i].line);
    }
    for (size_t i = 0; apps->beside != NULL && apps->beside[i] != NULL; i++) {
        buf_printf(&commands, "%s ", apps->beside[i]);
    }
    if (runs_go_tool(buf_cstr(&commands))) {
        messages_warn(
            messages,
            "`go test` and `go run` do not work in the simulator. Build the binary first, with "
            "`go test -c -o tests` or `go build`, and give that as the command");
    }
}

/* Returns false after a message. */
static bool accepts_member_command(const struct platforms *platforms, struct messages *messages)
{
    const struct run_inputs *given = &platforms->given;
    const bool has_chart = pods_have_chart(&given->apps.member);
    for (size_t i = 0; i < platforms->count; i++) {
        if (!target_can(platforms->targets[i], RUNS_PODS)) {
            messages_error(messages, "%s needs simulated etcd; use --on sim:etcd",
                           has_chart ? "a manifest" : "--start-command");
            messages_blame(messages, chart_inputs_pod_option(&given->apps.member), 0);
            return false;
        }
    }
    if (given->flags.count > 0 || given->config_file != NULL || given->programs.count > 0) {
        messages_error(messages,
                       "%s configures etcd; leave out --flag, --config-file and --program",
                       has_chart ? "only the manifest" : "with --start-command, only that command");
        messages_blame(messages, chart_inputs_pod_option(&given->apps.member), 0);
        return false;
    }
    return true;
}

/* Returns false after a message. */
static bool accepts_date(const struct platforms *platforms, const char *date,
                         struct messages *messages)
{
    for (size_t i = 0; i < platforms->count; i++) {
        if (!target_can(platforms->targets[i], HAS_VIRTUAL_TIME)) {
            messages_error(messages,
                           "--date needs the simulator; real processes have the real clock");
            messages_blame(messages, "--date", 0);
            return false;
        }
    }
    if (date_seconds(date) == 0) {
        (void)option_refuse("--date", "YYYY-MM-DD or YYYY-MM-DDTHH:MM:SSZ, from 2002 to 2098", date,
                            messages);
    }
    return date_seconds(date) != 0;
}

/* Returns false after a message if a platform runs real processes. */
static bool has_simulator(const struct platforms *platforms, const char *option,
                          struct messages *messages)
{
    for (size_t i = 0; i < platforms->count; i++) {
        if (!target_can(platforms->targets[i], HAS_VIRTUAL_TIME)) {
            messages_error(messages,
                           "%s needs the simulator, and --on %s runs real processes; "
                           "use --on sim:%s",
                           option, platforms->targets[i]->name, platforms->targets[i]->name);
            messages_blame(messages, option, 0);
            return false;
        }
    }
    return true;
}

static int open_apps(struct platforms *platforms, struct mem *mem, struct messages *messages)
{
    struct app_commands *apps = &platforms->given.apps;
    if (members_are_pods(&apps->member) && !accepts_member_command(platforms, messages)) {
        return ERR_USAGE;
    }
    if (apps->date != NULL && !accepts_date(platforms, apps->date, messages)) {
        return ERR_USAGE;
    }
    if (members_are_pods(&apps->member)) {
        certificate_date_choose(apps, mem);
    }
    if ((apps->image_count > 0 && !has_simulator(platforms, "--image", messages)) ||
        (apps->canaries.count > 0 && !has_simulator(platforms, "--canary", messages))) {
        return ERR_USAGE;
    }
    if (apps->host_files.count > 0 && apps->image_count > 0 && !platforms->is_quiet) {
        messages_warn(
            messages,
            "a program in an image does not see --host-file; copy the file into its root");
    }
    if (app_images_open(apps, platforms->is_quiet, mem, messages) != 0 ||
        chart_inputs_open(platforms, mem, messages) != 0) {
        return ERR_USAGE;
    }
    if (target_can(platforms->targets[0], HAS_VIRTUAL_TIME)) {
        warn_about_go(apps, mem, messages);
    }
    apps->etcd_variables = host_inputs_etcd_variables(mem);
    app_checksum(apps, platforms->targets[0], mem);
    return 0;
}

/* Returns false after a message. */
static bool accepts_options(const char *platform, const struct run_inputs *given,
                            struct messages *messages)
{
    const bool is_store = target_names_store(platform);
    if (is_store && (given->flags.count > 0 || given->config_file != NULL)) {
        messages_error(messages, "--flag and --config-file are for etcd and "
                                 "quorated; pass settings to a driver with --env");
        messages_blame(messages, given->config_file != NULL ? "--config-file" : "--flag", 0);
        return false;
    }
    if (given->tls && (is_store || strcmp(platform, "sim") == 0)) {
        messages_error(messages,
                       "--tls: %s; use --on sim:etcd, --on etcd or --on quorated\nwith the last "
                       "two, a command changes your real files",
                       is_store ? "only its driver can configure TLS for a store"
                                : "the platform sim has no TLS");
        messages_blame(messages, "--tls", 0);
        return false;
    }
    return true;
}

/* Returns false after a message if an option needs another server than the built-in one. */
static bool suits_built_in(const struct run_inputs *given, struct mem *mem,
                           struct messages *messages)
{
    ARRAY_EACH (row, run_input_table) {
        if (row->group == RUN_INPUTS_SETTINGS && run_input_get(row, given, mem).count > 0) {
            const bool gives_flags =
                row == run_input_named("--flag") || row == run_input_named("--config-file");
            messages_error(messages, "%s needs a platform such as sim:etcd or etcd%s", row->option,
                           gives_flags ? "; sim takes `flags` of the scenario" : "");
            messages_blame(messages, row->option, 0);
            return false;
        }
    }
    if (given->programs.count > 0) {
        messages_error(messages, "--program needs a platform such as sim:etcd, sim:quorated or "
                                 "etcd; sim has only its built-in server");
        messages_blame(messages, "--program", 0);
        return false;
    }
    return true;
}

/* Returns NULL after a message. */
static struct target *open_target(const char *name, const struct platforms *platforms,
                                  const struct settings *config, struct mem *mem,
                                  struct messages *messages)
{
    const struct run_inputs *given = &platforms->given;
    struct buf why = {.mem = mem};
    struct target *target = mem_alloc(mem, sizeof(*target));
    if (find_server(name, target, &why, messages) != 0 ||
        read_programs(target, given->programs, &why, messages) != 0 ||
        read_variables(target, platforms, &why, messages) != 0 ||
        (given->config_file != NULL && take_config(config, target, &why, messages) != 0) ||
        read_flags(target, given->flags, &why, messages) != 0) {
        messages_error(messages, "%s", buf_cstr(&why));
        return NULL;
    }
    for (size_t i = 0; i < given->omitted_keys.count; i++) {
        text_list_add(&target->omitted_keys, given->omitted_keys.items[i], mem);
    }
    target->from_config = given->from_config;
    if (given->config_file != NULL) {
        target->from_config =
            (struct config_origin){given->config_file, target->flags.count - given->flags.count};
    }
    target->ignores_copied_flags = given->ignores_copied_flags;
    target->tls = given->tls;
    target->has_command = given->apps.beside != NULL;
    return target;
}

int platforms_open(struct platforms *platforms, size_t max, struct mem *mem,
                   struct messages *messages)
{
    const struct run_inputs *given = &platforms->given;
    struct text_list names = run_input_get(run_input_named("--on"), given, mem);
    struct settings config;
    bool unmodified = false;
    given_secrets_in_inputs(given, mem);
    settings_init(&config, mem);
    config.needs_start = true;
    if (given->config_file != NULL &&
        etcd_config_read(&config, given->config_file, true, messages) != 0) {
        messages_blame(messages, "--config-file", 0);
        return ERR_USAGE;
    }
    if (names.count == 0) {
        text_list_add(&names, "sim", mem);
    }
    if (platforms->count + names.count > max) {
        messages_error(messages, "--on takes at most %zu platform%s here", max, text_plural(max));
        messages_blame(messages, "--on", 0);
        return ERR_USAGE;
    }
    for (size_t i = 0; i < names.count; i++) {
        struct target *target = NULL;
        if (!accepts_options(names.items[i], given, messages)) {
            return ERR_USAGE;
        }
        if (strcmp(names.items[i], "sim") != 0) {
            target = open_target(names.items[i], platforms, &config, mem, messages);
            if (target == NULL) {
                return ERR_USAGE;
            }
            target->is_relocated = platforms->is_relocated;
            unmodified = true;
        }
        platforms->targets[platforms->count++] = target;
    }
    return unmodified || suits_built_in(given, mem, messages) ? open_apps(platforms, mem, messages)
                                                              : ERR_USAGE;
}

bool platforms_accept(const struct platforms *platforms, const struct scenario *s, struct mem *mem,
                      struct messages *messages)
{
    struct buf missing = {.mem = mem};
    size_t at = 0;
    const char *refusal = runbook_effect_refusal(&platforms->given.apps, s, mem, &at);
    if (refusal != NULL) {
        messages_error(messages, "--effect: %s", refusal);
        messages_blame(messages, "--effect", at);
        return false;
    }
    if (app_commands_missing(&platforms->given.apps, s, NULL, &missing) > 0 ||
        run_app_refusals(&platforms->given.apps, s, NULL, &missing) > 0) {
        buf_add_str(&missing, "nothing was run\n");
        messages_show(messages, &missing);
        const bool is_of_canary = text_find(buf_slice(&missing), ": --canary ") >= 0;
        messages_blame(messages, is_of_canary ? "--canary" : "--holds", CULPRIT_LAST);
        messages_blame(messages, chart_inputs_pod_option(&platforms->given.apps.member), 0);
        return false;
    }
    for (size_t i = 0; i < platforms->count; i++) {
        const struct target *target = platforms->targets[i];
        struct buf lines = {.mem = mem};
        if (target_refusals(target, s, &lines).count > 0) {
            buf_printf(&lines, "%s cannot run on %s; nothing was run\n", s->name,
                       target != NULL ? target->title : "sim");
            messages_show(messages, &lines);
            return false;
        }
    }
    chart_prepare(platforms->given.apps.member.chart, s);
    return true;
}

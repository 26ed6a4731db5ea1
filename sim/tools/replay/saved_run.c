#include "replay/saved_run.h"

#include <string.h>
#include <sys/stat.h>

#include "base/arch.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "manifest/chart.h"
#include "manifest/pod_fit.h"
#include "messages/user_files.h"
#include "scenario/printed_command.h"
#include "scenario/upgrade.h"
#include "shipped/shipped.h"

#define SEEDS_LEAST 200
/* A failure that takes N seeds on average is missed by 5 N seeds with a chance below 1 %. */
#define SEEDS_FACTOR 5
#define SEEDS_MOST   100000

/* A results file must not make Quorate wait for a pipe or a terminal. */
static bool is_scenario_file(const char *path)
{
    struct stat about;
    return shipped_embedded_text(path) != NULL ||
           (strcmp(path, "-") != 0 && stat(path, &about) == 0 && S_ISREG(about.st_mode));
}

/* Gives a summary the text of its scenario file. Returns false, and appends a line to `why` if it
 * knows a reason, unless the file is as it was. */
static bool restore_text(struct saved_run *kept, struct buf *why, struct messages *messages)
{
    struct resultdb_run *run = &kept->run;
    struct buf text = {.mem = why->mem};
    uint64_t checksum = 0;
    if (saved_run_is_real(kept) ||
        slice_hex_to_u64(slice_str(run->text_checksum), &checksum) != 0) {
        return false;
    }
    if (!is_scenario_file(run->path) ||
        user_file_read(run->path, SCENARIO_BYTES_MAX, &text, messages) != 0 ||
        hash64(text.ptr, text.len, 0) != checksum) {
        buf_printf(why, "Its scenario %s is missing, or has changed.\n", run->path);
        return false;
    }
    run->text = buf_slice(&text);
    return true;
}

int saved_run_open(const char *path, const char *id, struct mem *mem, struct saved_run *kept,
                   const char *build, struct messages *messages)
{
    struct buf why;
    struct buf mistakes;
    size_t count = 0;
    buf_init(&why, mem);
    buf_init(&mistakes, mem);
    kept->db = path;
    kept->build = build;
    kept->s = NULL;
    kept->target = NULL;
    int err = resultdb_read_run(path, id, mem, &kept->run, &why);
    if (err != 0) {
        messages_error(messages, "%s", buf_cstr(&why));
        return err;
    }
    if (kept->run.text.len == 0 && !restore_text(kept, &mistakes, messages)) {
        buf_clear(&why);
        resultdb_run_command(kept->run.path, kept->run.scenario, kept->run.seed, &kept->run.inputs,
                             kept->run.verdict, &why);
        messages_error(messages, "%s: only its summary was kept; run it again: %s", kept->run.id,
                       buf_cstr(&why));
        messages_show(messages, &mistakes);
        if (saved_run_is_foreign(kept)) {
            messages_add(messages, "Do that on %s: here on %s, its seed gives another run.\n",
                         saved_run_architecture(kept), arch_name());
        }
        return ERR_NOT_FOUND;
    }
    kept->files = (const char *)resultdb_read_artifact(path, &kept->run, "files", mem).ptr;
    kept->known = resultdb_read_artifact(path, &kept->run, "known", mem);
    kept->same_build = strcmp(kept->run.build, build) == 0;
    err = scenario_parse(kept->run.text, kept->run.path, &kept->s, &mistakes, &count);
    if (err != 0) {
        messages_add(messages,
                     "%squorate: the scenario of %s, recorded with build %s, is not understood "
                     "by this one, %s\n",
                     buf_cstr(&mistakes), kept->run.id, kept->run.build, build);
    } else {
        kept->s = scenario_take(kept->s, slice_of(kept->run.id, strcspn(kept->run.id, "/")));
    }
    return err;
}

bool saved_run_is_real(const struct saved_run *kept)
{
    return kept->run.inputs.on != NULL && !target_names_simulator(kept->run.inputs.on);
}

const char *saved_run_architecture(const struct saved_run *kept)
{
    const struct resultdb_run *run = &kept->run;
    if (run->inputs.on == NULL && !app_commands_has_single(&run->inputs.apps) &&
        run->inputs.apps.count == 0 && (kept->s == NULL || kept->s->app_count == 0)) {
        return NULL;
    }
    return run->architecture;
}

bool saved_run_is_foreign(const struct saved_run *kept)
{
    const char *own = saved_run_architecture(kept);
    return own != NULL && !saved_run_is_real(kept) && strcmp(own, arch_name()) != 0;
}

uint64_t saved_run_seeds_to_recur(const struct saved_run *kept)
{
    return MAX(SEEDS_FACTOR * MIN(kept->run.seed, SEEDS_MOST / SEEDS_FACTOR), SEEDS_LEAST);
}

static void add_command_line(const struct printed_command *command, struct buf *out)
{
    buf_add_str(out, "  ");
    printed_command_write(command, out);
    buf_add_u8(out, '\n');
}

static void add_reading_command(const struct saved_run *kept, const char *verb, const char *options,
                                struct buf *out)
{
    char number[24];
    fmt(number, sizeof(number), "%lld", (long long)kept->run.number);
    add_command_line(
        &(struct printed_command){.verb = verb, .db = kept->db, .run = number, .options = options},
        out);
}

static void explain_foreign(const struct saved_run *kept, struct mem *mem,
                            struct messages *messages)
{
    const char *there = saved_run_architecture(kept);
    struct run_inputs inputs = kept->run.inputs;
    struct buf text = {.mem = mem};
    char seeds[48];
    buf_printf(&text,
               "quorate: %s was recorded on %s, and cannot be repeated on %s.\n"
               "The programs for %s are other binaries, so the same seed gives another run.\n"
               "Use an %s machine to repeat it exactly. Here, you can read what is stored:\n",
               kept->run.id, there, arch_name(), arch_name(), there);
    add_reading_command(kept, "report", " -o report", &text);
    if (kept->run.events > 0) {
        add_reading_command(kept, "replay", " --trace", &text);
    }
    buf_printf(&text, "or run its scenario with many seeds, and with %s builds of its programs:\n",
               arch_name());
    add_reading_command(kept, "scenario show", " >again.yaml", &text);
    fmt(seeds, sizeof(seeds), " --seeds 1..%llu",
        (unsigned long long)saved_run_seeds_to_recur(kept));
    inputs.until_ns = 0; /* `campaign` has no --until */
    inputs.on = inputs.on != NULL ? inputs.on : platform_names[ON_BUILT_IN];
    add_command_line(
        &(struct printed_command){
            .verb = "campaign", .scenario = "again.yaml", .options = seeds, .inputs = &inputs},
        &text);
    messages_add(messages, "%s", buf_cstr(&text));
}

/* platforms_open has allocated the server for this run, so it may be changed. */
static void match_server(const struct saved_run *kept, const struct target *server,
                         const char *version, const char *checksums, struct buf *changed)
{
    target_hide_new_tools((struct target *)(uintptr_t)server, kept->s, checksums, changed->mem);
    target_changed_files(server, kept->s, version, checksums, changed);
}

static void add_changed_files(const struct saved_run *kept, struct mem *mem, struct buf *out)
{
    match_server(kept, kept->target, kept->run.server, kept->run.checksums, out);
    for (struct slice rest = slice_str(kept->run.program_files); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        const char *fields[3];
        for (size_t i = 0; i < 3; i++) {
            struct slice field = slice_cut(&line, i < 2 ? '=' : '\n');
            fields[i] = text_copy_slice(mem, field);
        }
        const struct target *program = target_program(kept->target, fields[0]);
        if (program != NULL) {
            match_server(kept, program, fields[1], fields[2], out);
        }
    }
}

/* Returns true if there is one. */
static bool add_changed_images(const struct saved_run *kept, struct buf *out)
{
    const struct app_commands *stored = &kept->run.inputs.apps;
    const size_t before = out->len;
    for (const struct app_image *then = stored->images; then < stored->images + stored->image_count;
         then++) {
        const struct app_image *now = app_commands_image(&kept->apps, then->name);
        if (now == NULL || now->checksum != then->checksum) {
            buf_printf(out, "%s  the image %s: %s", out->len > 0 ? "\n" : "",
                       now != NULL ? now->path : then->path,
                       now != NULL ? "its files, command or variables have changed"
                                   : "used then, but not now");
        }
    }
    return out->len > before;
}

/* Returns false after a message if the user has not named each program that the run needs. A
 * results file never chooses an application, or a program that runs outside of the simulator. */
static bool has_programs(const struct saved_run *kept, const struct run_inputs *given,
                         struct mem *mem, struct messages *messages)
{
    const struct run_inputs *stored = &kept->run.inputs;
    struct buf text = {.mem = mem};
    if (given->on == NULL && saved_run_is_real(kept) && strchr(stored->on, '=') != NULL) {
        messages_error(messages, "the run was on %s; specify the binary: --on %s", kept->run.server,
                       stored->on);
        return false;
    }
    if (app_commands_missing(&given->apps, kept->s, NULL, &text) > 0 ||
        (app_commands_has_single(&stored->apps) && !app_commands_has_single(&given->apps)) ||
        (members_are_pods(&stored->apps.member) && !members_are_pods(&given->apps.member)) ||
        (scenario_has_upgrade(kept->s) && stored->apps.member.upgrade_from != NULL &&
         given->apps.member.upgrade_from == NULL) ||
        (stored->apps.canaries.count > 0 && given->apps.canaries.count == 0) ||
        (stored->apps.host_files.count > 0 && given->apps.host_files.count == 0)) {
        buf_clear(&text);
        run_inputs_write(stored, RUN_INPUTS_APPS, &text);
        messages_error(messages,
                       "application commands in a results file are not run automatically. If you "
                       "trust them, add these options:\n"
                       "%s",
                       text.len > 0 ? buf_cstr(&text) : " --app NAME=COMMAND");
        return false;
    }
    return true;
}

/* Gives the server the stored options that the user has not replaced. Returns false after a
 * message. */
static bool inherit_options(const struct run_inputs *stored, struct run_inputs *given,
                            struct mem *mem, struct messages *messages)
{
    given->on = given->on != NULL ? given->on : stored->on; /* has_programs has checked it */
    const bool is_built_in = given->on == NULL || strcmp(given->on, "sim") == 0;
    const bool has_own_config = given->flags.count > 0 || given->config_file != NULL;
    given->from_config = has_own_config ? given->from_config : stored->from_config;
    const enum run_input_trust needed =
        is_built_in || target_names_simulator(given->on) ? TRUSTED_IN_SIMULATOR : TRUSTED_ALWAYS;
    ARRAY_EACH (row, run_input_table) {
        const struct text_list values = run_input_get(row, stored, mem);
        const struct pod_commands *pods = &given->apps.member;
        const bool is_of_chart = row->object != NULL && strcmp(row->object, "chart") == 0;
        if (values.count == 0 || run_input_get(row, given, mem).count > 0 ||
            (is_of_chart && !pods_have_chart(pods)) ||
            (strcmp(row->option, "--generated") == 0 && !pods_are_rendered(pods)) ||
            (row->is_from_config && has_own_config) ||
            (is_built_in && (row->group & RUN_INPUTS_SERVER) != 0)) {
            continue;
        }
        /* A scenario says which programs it lacks, but a missing setting would go unnoticed. */
        if (row->trust < needed && row->group == RUN_INPUTS_SETTINGS) {
            messages_error(messages,
                           "the values of %s in a results file are not passed to real "
                           "processes automatically. If you trust them, pass them with %s:\n%s",
                           row->option, row->option, text_list_join(values, ",", mem));
            return false;
        }
        for (size_t i = 0; i < values.count && row->trust >= needed; i++) {
            (void)run_input_add(row, given, values.items[i], mem);
        }
    }
    return true;
}

int saved_run_choose_platform(struct saved_run *kept, struct platforms *platforms, struct mem *mem,
                              struct messages *messages)
{
    struct resultdb_run *run = &kept->run;
    const struct run_inputs *stored = &run->inputs;
    struct buf changed = {.mem = mem};
    if (saved_run_is_foreign(kept)) {
        explain_foreign(kept, mem, messages);
        return ERR_USAGE;
    }
    const bool own = platforms->given.on == NULL && stored->on != NULL;
    const bool names_programs = platforms->given.programs.count > 0;
    platforms->is_relocated = platforms->given.on != NULL || names_programs;
    platforms->has_stored_env = platforms->given.env.count == 0;
    if (!has_programs(kept, &platforms->given, mem, messages) ||
        !inherit_options(stored, &platforms->given, mem, messages)) {
        return ERR_USAGE;
    }
    const char *generated = stored->apps.member.generated;
    const char *wanted = platforms->given.apps.member.generated;
    if (generated != NULL && wanted != NULL && strcmp(generated, wanted) == 0) {
        platforms->generated = resultdb_read_artifact(kept->db, run, "generated", mem);
    }
    int err = platforms_open(platforms, 1, mem, messages);
    kept->apps = platforms->given.apps;
    if (err == 0 && !saved_run_is_real(kept)) {
        struct buf mistakes = {.mem = mem};
        if (!pod_fit_stored(&kept->apps.member, &kept->s, &mistakes)) {
            messages_show(messages, &mistakes);
            return ERR_USAGE;
        }
        chart_prepare(kept->apps.member.chart, kept->s);
    }
    if (err != 0 && !names_programs && platforms->given.programs.count > 0) {
        messages_add(messages,
                     "the run had --program %s; pass that option with the current paths\n",
                     text_list_join(stored->programs, ",", mem));
    }
    if (err != 0 && platforms->count == 0 && own && !saved_run_is_real(kept)) {
        messages_add(messages, "the run was on simulated %s; specify that binary: --on %.*s=PATH\n",
                     run->server, (int)strcspn(stored->on, "="), stored->on);
    }
    kept->target = err == 0 ? platforms->targets[0] : NULL;
    buf_add_str(&changed, run->changed_libraries != NULL ? run->changed_libraries : "");
    if (kept->target != NULL && kept->target->simulated) {
        add_changed_files(kept, mem, &changed);
    }
    kept->has_other_files = err == 0 && add_changed_images(kept, &changed);
    run->changed_libraries = changed.len > 0 ? buf_cstr(&changed) : NULL;
    return err;
}

void saved_run_close(struct saved_run *kept)
{
    scenario_free(kept->s);
    kept->s = NULL;
}

void saved_run_tell_libraries(const struct saved_run *kept, struct messages *output)
{
    if (kept->has_other_files) {
        messages_add(output, "these files differ from those of the recorded run:\n%s\n",
                     kept->run.changed_libraries);
    } else if (kept->run.changed_libraries != NULL) {
        messages_add(output,
                     "recorded with other %slibraries; repeat it on a system that has them:\n%s\n",
                     kept->target != NULL ? "binaries or " : "", kept->run.changed_libraries);
    }
}

struct run_options saved_run_options(const struct saved_run *kept)
{
    struct run_options options = run_options_default(kept->run.seed);
    options.target = kept->target;
    options.apps = kept->apps;
    options.recorded_files = kept->files;
    options.known = kept->known;
    options.known_values = kept->run.inputs.known;
    options.until_ns = kept->run.until_ns;
    /* The recorded run may have had a higher limit of events than the default, so a run that had
     * finished is repeated without a limit. A run that had reached its limit is repeated up to the
     * event at which it ended. */
    bool unfinished = strcmp(kept->run.verdict, "unfinished") == 0;
    options.events_limit = unfinished ? kept->run.ran : UINT64_MAX;
    return options;
}

enum verdict saved_run_verdict(const struct saved_run *kept)
{
    enum verdict verdict = VERDICT_PASS;
    while (verdict < VERDICT_ABORTED && strcmp(verdict_name(verdict), kept->run.verdict) != 0) {
        verdict++;
    }
    return verdict;
}

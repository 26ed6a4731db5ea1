#include "saved_run.h"

#include <stdio.h>
#include <string.h>

#include "base/arch.h"
#include "base/macros.h"
#include "base/text.h"
#include "build.h"
#include "cmd.h"

#define SEEDS_LEAST 200
/* A failure that takes N seeds on average is missed by 5 N seeds with a chance below 1 %. */
#define SEEDS_FACTOR 5
#define SEEDS_MOST   100000

/* Appends the options that chose the programs of the run. No other option can follow them. */
static void add_program_options(const struct resultdb_run *run, struct buf *out)
{
    const char *const options[][2] = {{"--on", run->platform},
                                      {"--program", run->programs},
                                      {"--flag", run->flags},
                                      {"--env", run->env}};
    for (size_t i = 0; i < COUNT(options); i++) {
        if (*options[i][1] != '\0') {
            buf_printf(out, " %s ", options[i][0]);
            text_shell_word(out, options[i][1]);
        }
    }
    buf_add_str(out, run->had_tls ? " --tls" : "");
    buf_add_str(out, run->apps);
}

int saved_run_open(const char *path, const char *id, struct mem *mem, struct saved_run *kept)
{
    struct buf why;
    struct buf mistakes;
    size_t count = 0;
    buf_init(&why, mem);
    buf_init(&mistakes, mem);
    kept->db = path;
    kept->s = NULL;
    kept->target = NULL;
    int err = resultdb_read_run(path, id, mem, &kept->run, &why);
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
        return err;
    }
    if (kept->run.text.len == 0) {
        buf_clear(&why);
        resultdb_run_command(kept->run.path, kept->run.scenario, kept->run.seed, &why);
        add_program_options(&kept->run, &why);
        cmd_say(stderr, "quorate: %s: only its summary was kept; run it again: %s\n", kept->run.id,
                buf_cstr(&why));
        if (saved_run_is_foreign(kept)) {
            cmd_say(stderr, "Do that on %s: here on %s, its seed gives another run.\n",
                    saved_run_architecture(kept), arch_name());
        }
        return ERR_NOT_FOUND;
    }
    kept->files = (const char *)resultdb_read_artifact(path, &kept->run, "files", mem).ptr;
    kept->known = resultdb_read_artifact(path, &kept->run, "known", mem);
    kept->same_build = strcmp(kept->run.build, BUILD_ID) == 0;
    err = scenario_parse(kept->run.text, kept->run.path, &kept->s, &mistakes, &count);
    if (err != 0) {
        cmd_say(stderr,
                "%squorate: the scenario of %s, recorded with build %s, is not understood "
                "by this one, %s\n",
                buf_cstr(&mistakes), kept->run.id, kept->run.build, BUILD_ID);
    } else {
        kept->s = scenario_take(kept->s, slice_of(kept->run.id, strcspn(kept->run.id, "/")));
    }
    return err;
}

bool saved_run_is_real(const struct saved_run *kept)
{
    return *kept->run.platform != '\0' && !target_names_simulator(kept->run.platform);
}

const char *saved_run_architecture(const struct saved_run *kept)
{
    const struct resultdb_run *run = &kept->run;
    if (*run->platform == '\0' && *run->apps == '\0' && !run->had_command &&
        (kept->s == NULL || kept->s->app_count == 0)) {
        return NULL;
    }
    /* Releases that did not store it could simulate binaries only on x86-64. */
    return *run->architecture != '\0' || saved_run_is_real(kept) ? run->architecture : ARCH_X86_64;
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

static void explain_foreign(const struct saved_run *kept, struct mem *mem)
{
    const struct resultdb_run *run = &kept->run;
    const char *there = saved_run_architecture(kept);
    struct buf db = {.mem = mem};
    struct buf programs = {.mem = mem};
    buf_add_str(&db, "--db ");
    text_shell_path(&db, kept->db);
    buf_printf(&db, " %lld", (long long)run->number);
    add_program_options(run, &programs);
    cmd_say(stderr,
            "quorate: %s was recorded on %s, and cannot be repeated on %s.\n"
            "The programs for %s are other binaries, so the same seed gives another run.\n"
            "Use an %s machine to repeat it exactly. Here, you can read what is stored:\n"
            "  quorate report %s -o report\n",
            run->id, there, arch_name(), arch_name(), there, buf_cstr(&db));
    if (run->events > 0) {
        cmd_say(stderr, "  quorate replay %s --trace\n", buf_cstr(&db));
    }
    cmd_say(stderr,
            "or run its scenario with many seeds, and with %s builds of its programs:\n"
            "  quorate scenario show %s >again.yaml\n"
            "  quorate campaign again.yaml --seeds 1..%llu%s\n",
            arch_name(), buf_cstr(&db), (unsigned long long)saved_run_seeds_to_recur(kept),
            buf_cstr(&programs));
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
            fields[i] = mem_strdup(mem, field.len > 0 ? (const char *)field.ptr : "", field.len);
        }
        const struct target *program = target_program(kept->target, fields[0]);
        if (program != NULL) {
            match_server(kept, program, fields[1], fields[2], out);
        }
    }
}

int saved_run_choose_platform(struct saved_run *kept, struct platforms *platforms, struct mem *mem)
{
    struct resultdb_run *run = &kept->run;
    struct buf changed = {.mem = mem};
    if (saved_run_is_foreign(kept)) {
        explain_foreign(kept, mem);
        return ERR_USAGE;
    }
    /* A results file never chooses a program that is to run outside of the simulator. */
    if (platforms->on == NULL && saved_run_is_real(kept) && strchr(run->platform, '=') != NULL) {
        cmd_say(stderr, "quorate: the run was on %s; specify the binary: --on %s\n", run->server,
                run->platform);
        return ERR_USAGE;
    }
    if (app_commands_missing(&platforms->apps, kept->s, &changed) > 0 ||
        (run->had_command && platforms->apps.beside == NULL)) {
        cmd_say(stderr,
                "quorate: application commands in a results file are not run automatically. If you "
                "trust them, add these options:\n"
                "%s\n",
                *run->apps != '\0' ? run->apps : " --app NAME=COMMAND");
        return ERR_USAGE;
    }
    kept->apps = platforms->apps;
    bool own = platforms->on == NULL && *run->platform != '\0';
    platforms->on = own ? run->platform : platforms->on;
    bool built_in = platforms->on == NULL || strcmp(platforms->on, "sim") == 0;
    if (platforms->flags == NULL && platforms->config_file == NULL && *run->flags != '\0' &&
        !built_in) {
        platforms->flags = run->flags;
    }
    if (platforms->programs == NULL && *run->programs != '\0' && !built_in &&
        target_names_simulator(platforms->on)) {
        platforms->programs = run->programs;
    }
    if (platforms->env == NULL && *run->env != '\0' && !built_in) {
        /* A variable such as LD_PRELOAD can start a program. */
        if (!target_names_simulator(platforms->on)) {
            cmd_say(stderr,
                    "quorate: environment variables in a results file are not passed to real "
                    "processes automatically. If you trust them, pass them with --env:\n"
                    "%s\n",
                    run->env);
            return ERR_USAGE;
        }
        platforms->env = run->env;
    }
    platforms->tls |= run->had_tls && !built_in;
    int err = platforms_open(platforms, 1, mem);
    if (err != 0 && platforms->programs == run->programs) {
        cmd_say(stderr, "the run had --program %s; pass that option with the current paths\n",
                run->programs);
    }
    if (err != 0 && own && !saved_run_is_real(kept)) {
        cmd_say(stderr, "the run was on simulated %s; specify that binary: --on %.*s=PATH\n",
                run->server, (int)strcspn(run->platform, "="), run->platform);
    }
    kept->target = err == 0 ? platforms->targets[0] : NULL;
    if (kept->target != NULL && kept->target->simulated) {
        buf_add_str(&changed, run->changed_libraries != NULL ? run->changed_libraries : "");
        add_changed_files(kept, mem, &changed);
        run->changed_libraries = changed.len > 0 ? buf_cstr(&changed) : NULL;
    }
    return err;
}

void saved_run_close(struct saved_run *kept)
{
    scenario_free(kept->s);
    kept->s = NULL;
}

void saved_run_tell_libraries(const struct saved_run *kept)
{
    if (kept->has_other_files) {
        cmd_say(stdout, "these files differ from those of the recorded run:\n%s\n",
                kept->run.changed_libraries);
    } else if (kept->run.changed_libraries != NULL) {
        cmd_say(stdout,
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

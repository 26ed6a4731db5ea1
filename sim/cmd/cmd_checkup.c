/* The command `quorate checkup`: assesses a cluster from its files, and runs the scenarios that
 * sim/tools/checkup writes for it. */
#include "base/list.h"
#include "base/macros.h"
#include "base/text.h"
#include "campaign_line.h"
#include "checkup_files.h"
#include "cmd.h"
#include "command.h"
#include "etcd_config.h"
#include "platforms.h"
#include "runner/runner.h"
#include "scenario/size.h"
#include "shipped/shipped.h"

#define CHANCE_SEEDS  7
#define SEEDS_PER_BUG 3
/* Without --jobs, all runs together stay within this memory. A member needs about COPIES times the
 * size of its database. */
#define MEMORY_BYTES (UINT64_C(3500) << 20)
#define COPIES       7

struct checking {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct platforms platforms;
    struct checkup_inputs inputs;
    const char *only;
    const char *accepted;
    const char *dir;
    struct outdir *files;
    bool dry;
    bool json;
    struct mem *mem;
    struct buf why;
    struct target target;
    struct profile profile;
    struct cluster_state state;
    struct checkup checkup;
    struct campaign_meter meter;
    enum trial trial; /* of the campaign in progress */
};

static int take_path(struct checkup_paths *paths, const char *option, const char *value)
{
    if (paths->count == CHECKUP_FILES_MAX) {
        return option_refuse(option, "one of at most 9 files", value);
    }
    paths->items[paths->count++] = value;
    return 0;
}

static int take_metrics(void *into, const char *value)
{
    return take_path(&((struct checking *)into)->inputs.metrics, "--metrics", value);
}

static int take_status(void *into, const char *value)
{
    return take_path(&((struct checking *)into)->inputs.statuses, "--status", value);
}

static int take_size(void *into, const char *value)
{
    uint64_t *bytes = &((struct checking *)into)->profile.played_bytes;
    if (!scenario_size_read(value, strlen(value), bytes) || *bytes == 0 ||
        *bytes > DATABASE_BYTES_MAX) {
        return option_refuse("--size", "a size like 50MB, up to 256MiB", value);
    }
    return 0;
}

/* Each of these options is about the simulation. */
static bool asks_for_what_ifs(const struct checking *c)
{
    return c->only != NULL || c->platforms.given.on != NULL ||
           c->platforms.given.programs.count > 0 || c->platforms.given.flags.count > 0 ||
           c->inputs.sites != NULL || c->line.seeds_given || c->profile.played_bytes > 0;
}

/* Returns the user's settings, followed by --flag like a last file. */
static struct settings simulated_settings(struct checking *c)
{
    const struct setting_list *own = &c->profile.settings->list;
    struct settings settings = *c->profile.settings;
    settings.list = (struct setting_list){0};
    for (size_t i = 0; i < own->count; i++) {
        if (strcmp(own->items[i].name, "force-new-cluster") != 0) { /* that is a finding */
            *ARRAY_PUSH(c->mem, settings.list) = own->items[i];
        }
    }
    for (size_t i = 0; i < c->target.flags.count; i++) {
        const struct flag *flag = &c->target.flags.items[i];
        *ARRAY_PUSH(c->mem, settings.list) =
            (struct setting){flag->name, flag->value, "--flag", i + 1, SETTING_FLAG};
        profile_note(&c->profile, "--flag", "--%s=%s", flag->name, flag->value);
    }
    return settings;
}

/* Returns ERR_NOT_FOUND if no etcd was named and PATH has no usable one, and ERR_USAGE after a
 * message on stderr or with one in `why`. */
static int open_target(struct checking *c)
{
    struct buf warnings = {.mem = c->mem};
    bool is_named = c->platforms.given.on != NULL;
    if (!is_named) {
        c->platforms.given.on = "sim:etcd";
        if (run_find_target(c->platforms.given.on, &c->target, &warnings) != 0) {
            profile_warn(&c->profile, buf_slice(&warnings));
            return ERR_NOT_FOUND;
        }
    }
    if (strcmp(c->platforms.given.on, "sim:etcd") != 0 &&
        !slice_starts_with(slice_str(c->platforms.given.on), "sim:etcd=")) {
        return option_refuse("--on", "sim:etcd or sim:etcd=PATH", c->platforms.given.on);
    }
    if (platforms_open(&c->platforms, 1, c->mem) != 0) {
        return ERR_USAGE;
    }
    c->target = *c->platforms.targets[0];
    const struct settings settings = simulated_settings(c);
    /* Flags are tried on the first binary only: one that the next version lacks is an answer about
     * the upgrade, and no reason to leave it out. */
    c->target.flags = (struct flag_list){0};
    c->target.program_count = 0;
    int err = etcd_config_take(&settings, &c->target, false, NULL, &warnings, &c->why);
    c->target.program_count = c->platforms.targets[0]->program_count;
    profile_warn(&c->profile, buf_slice(&warnings));
    profile_take_target(&c->profile, &c->target, is_named);
    return err;
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    checkup_count(&container_of(sink, struct checking, meter.sink)->checkup, run);
}

static struct campaign_options options_for(struct checking *c, const struct target *target,
                                           uint64_t first, uint64_t last)
{
    struct campaign_options options = c->line.options;
    options.target = target;
    options.sink = &c->meter.sink;
    options.only_summaries = true;
    if (!c->line.seeds_given) {
        options.seed_first = first;
        options.seed_last = last;
    }
    return options;
}

/* Runs and frees a campaign. A scenario that cannot run stays without an answer. */
static void play(struct checking *c, struct campaign *campaign, struct buf *mistakes)
{
    if (campaign_scenario(campaign, 0) != NULL && !c->checkup.interrupted) {
        c->checkup.interrupted =
            campaign_go(campaign, mistakes) != 0 || campaign_unfinished(campaign);
        campaign_meter_end(&c->meter);
    }
    cmd_warn_lines(mistakes);
    profile_warn(&c->profile, buf_slice(mistakes));
    campaign_free(campaign);
}

/* Returns how many seeds a scenario needs, given the runs so far. */
static uint64_t seeds_needed(const struct checking *c, const struct answer *a, const struct play *p)
{
    bool needs_remedy = checkup_needs_remedy(&c->checkup, a);
    if (p->text.len == 0 || (p == &a->remedy && !needs_remedy) ||
        (c->line.seeds_given && p->runs > 0)) {
        return 0;
    }
    if (p->by_chance) {
        return CHANCE_SEEDS;
    }
    return needs_remedy ? REMEDY_SEEDS : 1;
}

/* Each batch runs the scenarios that lack exactly its seeds. */
static const struct batch {
    const char *label;
    uint64_t first;
    uint64_t last;
} batches[] = {{"failovers", 1, CHANCE_SEEDS},
               {"what-ifs", 1, 1},
               {"further seeds", 2, REMEDY_SEEDS},
               {"remedies", 1, REMEDY_SEEDS},
               {"remedies for failovers", 1, CHANCE_SEEDS}};

static void run_batch(struct checking *c, const struct batch *batch, bool has_data)
{
    struct campaign_options options = options_for(c, &c->target, batch->first, batch->last);
    struct buf mistakes = {.mem = c->mem};
    uint64_t room = MEMORY_BYTES / (COPIES * (c->profile.count < 3 ? 3 : c->profile.count) *
                                    ((has_data ? c->profile.played_bytes : 0) + (16 << 20)));
    if (!c->line.jobs_given && options.jobs > room) {
        options.jobs = room > 0 ? room : 1;
    }
    campaign_meter_begin(&c->meter, c->mem, batch->label);
    c->meter.sink.counted = on_counted;
    struct campaign *campaign = campaign_new(c->mem, &options);
    for (size_t i = 0; i < 2 * c->checkup.count; i++) {
        const struct answer *a = &c->checkup.answers[i / 2];
        const struct play *p = i % 2 == 0 ? &a->event : &a->remedy;
        struct buf path = {.mem = c->mem};
        if (p->runs + 1 == batch->first && seeds_needed(c, a, p) == batch->last &&
            p->has_data == has_data) {
            buf_printf(&path, "%s/%s.yaml", c->dir, p->name);
            if (campaign_add(campaign, buf_cstr(&path), &mistakes) != 0) {
                buf_printf(&mistakes, "%s is not run\n", buf_cstr(&path));
            }
        }
    }
    campaign_tell_not_run(campaign, &mistakes);
    play(c, campaign, &mistakes);
}

static bool is_bug_due(struct campaign_sink *sink, const struct scenario *s)
{
    struct checking *c = container_of(sink, struct checking, meter.sink);
    return checkup_bug_due(&c->checkup, c->trial, s) != NULL;
}

static void on_bug_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    struct checking *c = container_of(sink, struct checking, meter.sink);
    checkup_count_bug(&c->checkup, c->trial, run);
}

static void play_trial(struct checking *c, uint64_t seed)
{
    static const char *const labels[] = {"known bugs (meant to fail)", "workarounds",
                                         "bugs after the upgrade"};
    /* The steps of these scenarios are timed for their own flags. */
    struct target target = c->trial == TRIAL_UPGRADE ? c->target.programs[0] : c->target;
    target.flags = (struct flag_list){0};
    target.program_count = 0;
    target.label = PROGRAM_FIRST;
    const struct campaign_options options = options_for(c, &target, seed, seed);
    struct buf folder = {.mem = c->mem};
    struct buf mistakes = {.mem = c->mem};
    campaign_meter_begin(&c->meter, c->mem, labels[c->trial]);
    c->meter.sink.counted = on_bug_counted;
    c->meter.sink.wants = is_bug_due;
    struct campaign *campaign = campaign_new(c->mem, &options);
    buf_add_str(&folder, shipped_directory());
    buf_add_str(&folder, c->trial == TRIAL_WORKAROUND ? "/remedies" : "/etcd");
    if (campaign_add(campaign, buf_cstr(&folder), &mistakes) != 0) {
        buf_printf(&mistakes, "the shipped scenarios in %s cannot be read\n", buf_cstr(&folder));
    }
    campaign_tell_not_run(campaign, &mistakes);
    if (seed > 1) {
        buf_clear(&mistakes); /* they were told with the first seed */
    }
    play(c, campaign, &mistakes);
}

static void play_all(struct checking *c)
{
    enum trial end = c->target.program_count > 0 ? TRIALS : TRIAL_UPGRADE;
    bool bugs = c->checkup.count > 0 && c->checkup.answers[c->checkup.count - 1].of_bugs;
    for (size_t i = 0; i < COUNT(batches) && c->checkup.skipped == NULL; i++) {
        run_batch(c, &batches[i], false);
        run_batch(c, &batches[i], true);
    }
    for (c->trial = 0; c->trial < end && bugs && c->checkup.runs_bugs; c->trial++) {
        for (uint64_t seed = 1; seed <= (c->line.seeds_given ? 1 : SEEDS_PER_BUG); seed++) {
            play_trial(c, seed);
        }
    }
}

static void assess(struct checking *c)
{
    struct buf out = {.mem = c->mem};
    cluster_state_assess(&c->state, &c->profile);
    for (struct slice rest = slice_str(c->accepted != NULL ? c->accepted : ""); rest.len > 0;) {
        (void)findings_accept(&c->state, slice_cut(&rest, ','));
    }
    if (!c->json) {
        const char *page = text_printf(c->mem, "%s/index.html", c->dir);
        cluster_state_tell(&c->state, c->dry ? NULL : page, &out);
        cmd_show(stdout, &out);
        (void)fflush(stdout);
    }
}

static int go(struct checking *c)
{
    struct buf out = {.mem = c->mem};
    struct buf json = {.mem = c->mem};
    assess(c);
    bool is_unasked = c->profile.has_only_logs && !asks_for_what_ifs(c);
    c->only = is_unasked ? CHECKUP_STATE : c->only;
    bool wants_only_state = c->only != NULL && strcmp(c->only, CHECKUP_STATE) == 0;
    int err = wants_only_state ? ERR_NOT_FOUND : open_target(c);
    if (err != 0 && err != ERR_NOT_FOUND) {
        return EXIT_INVALID;
    }
    checkup_init(&c->checkup, &c->state, err == 0 ? &c->target : NULL, c->dir);
    c->checkup.is_unasked = is_unasked;
    if (checkup_choose(&c->checkup, c->only, c->accepted, &c->why) != 0 ||
        checkup_write_scenarios(&c->checkup, &c->files, &c->why) != 0) {
        return EXIT_INVALID;
    }
    profile_tell(&c->profile, c->checkup.skipped != NULL && !c->dry, &out);
    buf_add_str(&out, out.len > 0 && !c->dry ? "\n" : "");
    cmd_show(c->dry && !c->json ? stdout : stderr, &out);
    if (c->dry) {
        c->checkup.count = 0;
    }
    play_all(c);
    checkup_finish(&c->checkup);
    int code = c->dry && c->profile.corrupt_backup == NULL ? EXIT_PASS : checkup_exit(&c->checkup);
    checkup_json(&c->checkup, code, &json);
    if (c->json) {
        cmd_json(&json);
    } else if (!c->dry) {
        buf_clear(&out);
        checkup_tell(&c->checkup, &out);
        cmd_show(stdout, &out);
    }
    return c->dry || checkup_write_report(&c->checkup, c->files, &json) == 0 ? code : EXIT_INVALID;
}

static int run(const struct command *command, int count, char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct checking c = {.line = campaign_line_default(),
                         .dir = "checkup",
                         .mem = mem,
                         .why.mem = mem,
                         .profile.mem = mem};
    int paths = command_parse(command, &c, count, words);
    c.inputs.operands = (const char *const *)words;
    c.inputs.operand_count = paths > 0 ? (size_t)paths : 0;
    int code = paths >= 0 && checkup_read_inputs(&c.inputs, &c.profile, &c.why) == 0 ? go(&c)
                                                                                     : EXIT_INVALID;
    if (c.why.len > 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&c.why));
    }
    outdir_close(c.files);
    mem_pool_free(pool);
    return code;
}

#define AT(field) offsetof(struct checking, field)

static const struct option options[] = {
    {.name = "--members",
     .value = "FILE",
     .at = AT(inputs.members),
     .text = "the output of `etcdctl member list` or `talosctl etcd members`"},
    {.name = "--status",
     .value = "FILE",
     .repeats = true,
     .take = take_status,
     .text = "the output of `etcdctl endpoint status` for all members, with its errors, or of "
             "`talosctl etcd status`"},
    {.name = "--metrics",
     .value = "FILE",
     .repeats = true,
     .take = take_metrics,
     .text = "a member's saved /metrics page; repeat the option for the other members"},
    {.name = "--backup",
     .value = "FILE",
     .at = AT(inputs.backup),
     .text = "a file from `etcdctl snapshot save`; the simulation uses only its size"},
    {.name = "--backup-keys",
     .at = AT(inputs.backup_keys),
     .text = "also load the backup's keys and values (up to 256MiB); the output may show them"},
    {.name = "--size",
     .value = "SIZE",
     .take = take_size,
     .ignored_with = "--backup",
     .text = "simulate generated data of this size, up to 256MiB"},
    {.name = "--sites",
     .value = "A+B,C",
     .at = AT(inputs.sites),
     .text = "the voters by name, with + between those that share a site"},
    {.name = "--on",
     .value = "PLATFORM",
     .choices = "sim:etcd sim:etcd=",
     .is_input = true,
     .at = AT(platforms.given),
     .text = "sim:etcd=PATH names your etcd binary; default: the one in PATH"},
    {.name = "--program",
     .value = "new=PATH",
     .choices = "new=",
     .is_input = true,
     .at = AT(platforms.given),
     .text = "also simulate an upgrade to this etcd"},
    {.name = "--flag",
     .value = "NAME=VALUE",
     .list = true,
     .is_input = true,
     .at = AT(platforms.given),
     .text = "a flag for all simulated members, which overrides the files"},
    {.name = "--only",
     .value = "QUESTION",
     .list = true,
     .at = AT(only),
     .text = "ask only these questions, such as leader-dies,quota; `state` simulates nothing, and "
             "`known-bugs` reproduces the bugs"},
    {.name = "--accept",
     .value = "QUESTION",
     .list = true,
     .at = AT(accepted),
     .text = "questions or findings that should not count as a reason to act"},
    {.name = "--seeds",
     .value = "A..B",
     .take = campaign_take_seeds,
     .text = "the seeds of each scenario; default: 1, 1..3 with a remedy, 1..7 for leader-dies"},
    {.name = "--jobs",
     .value = "N",
     .take = campaign_take_jobs,
     .text = "worker processes; default: one for each CPU, as far as 4 GB allow"},
    {.name = "--dry-run",
     .at = AT(dry),
     .text = "print the state and what was read, write the scenarios, and exit with 0"},
    {.name = "--json", .at = AT(json), .text = "print one JSON object instead of the answers"},
    {.name = "-o",
     .value = "DIR",
     .at = AT(dir),
     .text = "the directory for the scenarios, index.html and checkup.json; default: checkup"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "each answer is ok, expected or accepted"},
    {EXIT_UNSAFE, "failed: a run has violated a rule, and no known bug explains it"},
    {EXIT_INVALID, "a file or the command line cannot be used"},
    {EXIT_UNDECIDED, "unknown: a question has no answer"},
    {EXIT_UNMET, "act: the files show a problem, or a simulated failure does avoidable harm"},
    {EXIT_UNFINISHED, "the checkup was interrupted"},
    {0, NULL}};

const struct command command_checkup = {
    .name = "checkup",
    .summary = "diagnose your cluster from its files, and simulate common failures",
    .operands = "[DIR | FILE...]",
    .operands_max = SIZE_MAX,
    .text =
        "Says what is wrong with the cluster now, and what to do about it. Then it\n"
        "simulates failures and maintenance from that state, if an etcd is installed.\n"
        "Each input is optional, and nothing connects to your cluster.\n\n"
        "FILE has the settings of one member: a manifest, a systemd unit, an environment\n"
        "file, or the configuration of etcd, kubeadm, Talos, k3s or RKE2. It may also be\n"
        "Patroni's configuration, or a log of etcd of any size (- is standard input).\n"
        "The errors in logs are listed, and logs are merged into an account of leaders,\n"
        "outages, restarts and alarms. With logs alone, nothing is simulated unless you ask.\n\n"
        "DIR has the file `status`, and a subdirectory named after each member with its\n"
        "settings and the files `members`, `metrics`, `log` and `df` (of `df -PTk DATA_DIR`).",
    .options = options,
    .exits = exits,
    .examples =
        "quorate checkup cluster/ --only state\n"
        "quorate checkup m1.log m2.log m3.log --only state\n"
        "quorate checkup etcd.yaml --members members.txt --status status.txt --metrics m1.txt\n"
        "quorate checkup etcd.service etcd.env patroni.yml --backup snapshot.db --sites a+b,c",
    .run = run};

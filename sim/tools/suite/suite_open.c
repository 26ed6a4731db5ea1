/* Gives the settings of a test to the options of `campaign` or `runbook`, and their errors a place
 * in the file. */
#define _DEFAULT_SOURCE
#include <sys/stat.h>
#include <unistd.h>

#include "base/each.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/text.h"
#include "impl.h"
#include "inputs/installed.h"
#include "inputs/platform_choice.h"
#include "secrets/secrets.h"
#include "shipped/shipped.h"

#define INDENT       4
#define SHIPPED_MARK "shipped:"

static void add_error(struct suite *suite, const struct suite_test *test, struct position at,
                      struct slice text)
{
    *ARRAY_PUSH(suite->mem, suite->file.errors) =
        (struct suite_error){text_copy_slice(suite->mem, text_trim(text)), at};
    buf_printf(&suite->errors, "%s:%d:%d: in the test %s:\n", suite->file.path, at.line, at.column,
               test->entry->name);
    while (text.len > 0) {
        buf_printf(&suite->errors, "%*s", INDENT, "");
        buf_add_slice(&suite->errors, text_line(&text));
        buf_add_u8(&suite->errors, '\n');
    }
}

/* Options ---------------------------------------------------------------------------------------*/

/* The state while the options of a test are opened. */
struct opening {
    const struct suite *suite;
    struct suite_test *test;
    struct mem *mem;
    size_t *counts; /* for each setting, the number of its option's values up to its end */
    const struct suite_setting *culprit; /* NULL: no setting was refused by itself */
};

/* Sets *value to that of the setting. In `root-password` and `env`, a $NAME that marks a secret is
 * taken from the environment. Returns 0, or ERR_USAGE after a message. */
static int value_of(struct opening *o, const struct suite_setting *s, const char **value)
{
    struct buf text = {.mem = o->mem};
    const bool may_name_secrets = s->option->input == run_input_named("--root-password") ||
                                  s->option->input == run_input_named("--env");
    *value = s->value;
    if (!may_name_secrets || s->value == NULL) {
        return 0;
    }
    if (!secrets_expand(s->value, &text)) {
        messages_error(o->test->messages, "the environment variable %s is not set",
                       buf_cstr(&text));
        return ERR_USAGE;
    }
    *value = buf_cstr(&text);
    return 0;
}

/* The items of a map are exact values. Any other text means what it would on the command line. */
static int give_settings(struct opening *o, void *command, struct run_inputs *inputs)
{
    const struct suite_entry *e = o->test->entry;
    struct messages *messages = o->test->messages;
    struct option_given given = {0};
    for (size_t i = 0; i < e->settings.count; i++) {
        const struct suite_setting *s = &e->settings.items[i];
        const char *value = NULL;
        int err = value_of(o, s, &value);
        if (err == 0) {
            err = s->name != NULL
                      ? option_give_exact(s->option, command, value, &given, o->mem, messages)
                      : option_give(s->option, command, value, &given, o->mem, messages);
        }
        o->counts[i] = given.count;
        if (err == 0 && (i + 1 == e->settings.count || s[1].option != s->option)) {
            err = option_finish(s->option, command, &given, o->mem, messages);
            given = (struct option_given){0};
        }
        if (err != 0) {
            o->culprit = s;
            return err;
        }
    }
    return app_options_check(inputs, o->mem, messages) ? 0 : ERR_USAGE;
}

static void apply_common(const struct suite *suite, const struct suite_test *test,
                         struct campaign_line *line)
{
    line->options.test = test->entry->name;
    line->options.db = suite->line.options.db;
    if (suite->line.jobs_given) {
        line->options.jobs = suite->line.options.jobs;
        line->jobs_given = true;
    }
}

static struct text_list find_paths(const struct suite_entry *e, struct mem *mem);

static int follow_scenarios(const struct opening *o, struct platforms *platforms)
{
    return platforms_follow_paths(platforms, find_paths(o->test->entry, o->mem), o->mem,
                                  o->test->messages);
}

static int open_campaign(struct opening *o)
{
    const struct suite *suite = o->suite;
    struct suite_test *test = o->test;
    struct campaign_command *c = test->command = mem_alloc(o->mem, sizeof(*c));
    const struct campaign_options *whole = &suite->line.options;
    struct campaign_options *options = &c->line.options;
    campaign_command_init(c, whole->build, o->mem);
    if (give_settings(o, c, &c->platforms.given) != 0 || follow_scenarios(o, &c->platforms) != 0) {
        return ERR_USAGE;
    }
    apply_common(suite, test, &c->line);
    c->meter = suite->campaign_meter;
    c->platforms.given.apps.beside = test->entry->command;
    options->shard = whole->shard;
    options->shards = whole->shards;
    options->shard_offset = (uint64_t)(test->entry - suite->file.entries.items);
    options->repeats_open_failures = suite->keeps_results;
    options->time_ns = options->time_ns > 0 ? options->time_ns : whole->time_ns;
    if (suite->line.seeds_given) {
        options->seed_first = whole->seed_first;
        options->seed_last = whole->seed_last;
        c->line.seeds_given = true;
    }
    options->owes_all_seeds = c->line.seeds_given;
    if (c->each_call.is_given && c->each_call.dir == NULL) {
        c->each_call.dir =
            text_printf(o->mem, "%s/" SUITE_CALL_TABLES "/%s", suite->dir, test->entry->name);
    }
    return campaign_command_open(c, o->mem, test->messages);
}

static int open_runbook(struct opening *o)
{
    const struct suite *suite = o->suite;
    struct suite_test *test = o->test;
    struct runbook_command *c = test->runbook = mem_alloc(o->mem, sizeof(*c));
    struct buf dir = {.mem = o->mem};
    runbook_command_init(c, suite->line.options.build, o->mem, test->messages);
    if (give_settings(o, c, &c->platforms.given) != 0 || follow_scenarios(o, &c->platforms) != 0) {
        return ERR_USAGE;
    }
    apply_common(suite, test, &c->line);
    buf_printf(&dir, "%s/" SUITE_RUNBOOKS "/%s", suite->dir, test->entry->name);
    c->dir = buf_cstr(&dir);
    c->meter = suite->runbook_meter;
    c->platforms.given.apps.beside = test->entry->command;
    c->line.options.omits_verdict = true;
    c->cases.is_of_suite = true;
    c->cases.seed = suite->line.seeds_given ? suite->line.options.seed_first : c->cases.seed;
    const int err = runbook_command_open(c);
    return err == 0 && test->entry->scenarios.count == 0 ? runbook_command_load(c, NULL) : err;
}

/* Returns the setting with the blamed value; NULL: the test does not give that option. */
static const struct suite_setting *setting_of(const struct opening *o,
                                              const struct culprit *culprit)
{
    const struct suite_entry *e = o->test->entry;
    const struct suite_setting *found = NULL;
    for (size_t i = 0; i < e->settings.count; i++) {
        if (strcmp(e->settings.items[i].option->name, culprit->option) == 0) {
            found = &e->settings.items[i];
            if (o->counts[i] > culprit->index) {
                break;
            }
        }
    }
    return found;
}

/* An error can depend on several settings. Its place is the last of them. */
static const struct suite_setting *find_culprit(const struct opening *o)
{
    const struct suite_setting *last = NULL;
    ARRAY_EACH (culprit, o->test->messages->culprits) {
        const struct suite_setting *s = setting_of(o, culprit);
        last = s != NULL && (last == NULL || s > last) ? s : last;
    }
    return last;
}

/* Returns the test's first `env` if it stands beside a command, which does not get it; else NULL.
 */
static const struct suite_setting *env_beside_command(const struct suite_entry *e)
{
    ARRAY_EACH (setting, e->settings) {
        if (e->command != NULL && setting->option->input == run_input_named("--env")) {
            return setting;
        }
    }
    return NULL;
}

static void write_env_advice(const struct suite_entry *e, int indent, struct buf *out)
{
    const char *key = e->is_runbook ? "runbook" : "command";
    buf_printf(out,
               "`env` goes to the members, not to the %s\n"
               "%*sto set a variable for that, write `%s: export NAME=VALUE; ./your-%s`",
               key, indent, "", key, e->is_runbook ? "script" : "tests");
}

/* The variables may be meant for the members, so this is no error, and is said only once. */
static void explain_env(struct suite *suite, const struct suite_entry *e)
{
    const struct suite_setting *setting = env_beside_command(e);
    struct buf text = {.mem = suite->mem};
    if (setting != NULL && !suite->has_explained_env) {
        suite->has_explained_env = true;
        write_env_advice(e, INDENT, &text);
        messages_add(suite->messages, "%s:%d: note: %s\n", suite->file.path, setting->at.line,
                     buf_cstr(&text));
    }
}

/* Returns false after adding an error. */
static bool open_options(struct suite *suite, struct suite_test *test)
{
    test->pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct mem *mem = mem_pool_mem(test->pool);
    struct opening o = {.suite = suite,
                        .test = test,
                        .mem = mem,
                        .counts = mem_zalloc(mem, test->entry->settings.count + 1, sizeof(size_t))};
    test->messages = mem_alloc(mem, sizeof(*test->messages));
    *test->messages = (struct messages){.prefix = "", .text.mem = mem};
    if ((test->entry->is_runbook ? open_runbook(&o) : open_campaign(&o)) == 0) {
        return true;
    }
    struct buf *error = &test->messages->text;
    const struct suite_setting *culprit = o.culprit != NULL ? o.culprit : find_culprit(&o);
    if (culprit != NULL) {
        buf_printf(error, "in this file, %s is written as ", culprit->option->name);
        suite_file_write_form(culprit->option, error);
    }
    if (culprit != NULL && culprit->is_default) {
        buf_printf(error, "\nif this default is not for the test, give the test `%s: null`",
                   culprit->option->name + 2);
    }
    const struct suite_setting *env = env_beside_command(test->entry);
    if (culprit != NULL && env != NULL && culprit->option == env->option) {
        buf_add_u8(error, '\n');
        write_env_advice(test->entry, 0, error);
    }
    add_error(suite, test, culprit != NULL ? culprit->at : test->entry->at, buf_slice(error));
    return false;
}

/* Scenarios -------------------------------------------------------------------------------------*/

/* Returns a file or directory of the project with this name, or NULL. Sets *other to a second one.
 */
static const char *find_own(const char *name, const char **other, struct mem *mem)
{
    static const char *const endings[] = {"", ".yaml", ".yml"};
    const char *found = NULL;
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        const char *path = text_printf(mem, "%s%s", name, endings[i]);
        const char *own = path;
        /* The binary of a service may have the name of its scenario. */
        const bool is_binary = campaign_yaml_ending(own) == 0 && !shipped_path_is_directory(own) &&
                               access(own, X_OK) == 0;
        if (shipped_path_exists(own) && !is_binary) {
            *other = found;
            found = own;
        }
    }
    return found;
}

/* Returns NULL if the name is no shipped one. Without the mark, `scenarios` and `regress` are the
 * project's directories, for which the manual suggests these names. */
static const char *find_shipped(const char *name, struct mem *mem)
{
    struct buf path = {.mem = mem};
    struct slice rest = slice_str(name);
    const struct slice top = slice_cut(&rest, '/');
    if (slice_starts_with(top, SHIPPED_MARK)) {
        name += strlen(SHIPPED_MARK);
    } else if (top.len == 0 || *name == '.' || campaign_yaml_ending(name) > 0 ||
               slice_eq_str(top, "regress") || slice_eq_str(top, "scenarios")) {
        return NULL;
    }
    return installed_find_shipped(name, &path) ? buf_cstr(&path) : NULL;
}

/* Leaves out the names for which find_scenario reports that there is no file. */
static struct text_list find_paths(const struct suite_entry *e, struct mem *mem)
{
    struct text_list paths = {0};
    ARRAY_EACH (item, e->scenarios) {
        const char *other = NULL;
        const char *own = find_own(item->text, &other, mem);
        const char *path = own != NULL ? own : find_shipped(item->text, mem);
        if (path != NULL) {
            text_list_add(&paths, path, mem);
        }
    }
    return paths;
}

/* A name may have only one meaning. Otherwise a shipped scenario would pass in place of a file that
 * was not committed. Returns NULL after adding an error. */
static const char *find_scenario(struct suite *suite, const struct suite_test *test,
                                 const struct suite_path *item)
{
    const char *other = NULL;
    const char *own = find_own(item->text, &other, mem_pool_mem(test->pool));
    const char *shipped = find_shipped(item->text, mem_pool_mem(test->pool));
    struct buf text = {.mem = suite->mem};
    if (other != NULL) {
        buf_printf(&text, "this name has two meanings; write %s%s or %s", other,
                   shipped_path_is_directory(other) ? "/" : "", own);
    } else if (own != NULL && shipped != NULL) {
        buf_printf(&text,
                   "both the project and Quorate have \"%s\"; write ./%s or " SHIPPED_MARK "%s",
                   item->text, own, item->text);
    } else if (own == NULL && shipped == NULL) {
        buf_printf(
            &text,
            "no scenario \"%s\"; write the path of a file or directory, relative to this file,\n"
            "or a name that `quorate scenario list --all` shows",
            item->text);
    } else {
        return own != NULL ? own : shipped;
    }
    add_error(suite, test, item->at, buf_slice(&text));
    return NULL;
}

static void add_scenario(struct suite *suite, struct suite_test *test,
                         const struct suite_path *item)
{
    const char *path = find_scenario(suite, test, item);
    struct buf *said = &test->messages->text;
    if (path == NULL) {
        return;
    }
    const int err = test->runbook != NULL ? runbook_command_load(test->runbook, path)
                                          : campaign_command_add(test->campaign, path, said);
    if (err != 0) {
        add_error(suite, test, item->at, buf_slice(said));
    } else {
        messages_show(suite->messages, said);
    }
    buf_clear(said);
}

/* Programs --------------------------------------------------------------------------------------*/

static const struct scenario *scenario_at(const struct suite_test *test, size_t index)
{
    if (test->runbook != NULL) {
        return index == 0 ? test->runbook->s : NULL;
    }
    return campaign_scenario(test->campaign, index);
}

static const struct app_commands *apps_of(const struct suite_test *test)
{
    return test->runbook != NULL ? &test->runbook->platforms.given.apps
                                 : &test->command->platforms.given.apps;
}

static bool is_replicas(const struct suite_setting *setting)
{
    return setting->option->input == run_input_named("--replicas");
}

/* True if a scenario of the test has the application or the size that this setting names, or it
 * names neither. A scenario that cannot run may have it too, and fails the test with a better
 * reason. */
static bool uses(const struct suite_test *test, const struct suite_setting *setting)
{
    const struct run_input *row = setting->option->input;
    uint64_t used = 0;
    if (row == NULL ||
        (row->type != RUN_INPUT_APPS && row->type != RUN_INPUT_IMAGES && !is_replicas(setting)) ||
        (test->campaign != NULL && campaign_totals(test->campaign).gaps > 0)) {
        return true;
    }
    for (size_t i = 0; scenario_at(test, i) != NULL; i++) {
        used |= app_options_used(apps_of(test), scenario_at(test, i));
    }
    if (is_replicas(setting)) {
        return scenario_at(test, 0) == NULL || !app_options_ignores_replicas(apps_of(test), used);
    }
    return !app_options_is_unused(apps_of(test), used,
                                  slice_of(setting->value, strcspn(setting->value, "=")));
}

static void note_used_settings(struct suite_test *test, struct mem *mem)
{
    const struct suite_entry *e = test->entry;
    test->is_used = mem_zalloc(mem, e->settings.count + 1, sizeof(bool));
    for (size_t i = 0; i < e->settings.count; i++) {
        test->is_used[i] = uses(test, &e->settings.items[i]);
    }
}

static bool is_used(const struct suite_test *test, const struct suite_setting *setting)
{
    return test->is_used[setting - test->entry->settings.items];
}

static uint64_t key_of(const struct suite_setting *setting)
{
    return (uint64_t)setting->at.line << 32 | (uint64_t)setting->at.column;
}

/* A test has to run its own applications, and some test each default. */
void suite_check_applications(struct suite *suite)
{
    static const char advice[] =
        "no scenario has this name under `apps`, so the application would not run;\n"
        "write the name that the scenario has, or add a scenario with this name";
    struct map settled; /* the defaults that are used or reported */
    map_init(&settled, suite->mem);
    ARRAY_EACH (test, suite->tests) {
        ARRAY_EACH (setting, test->entry->settings) {
            if (setting->is_default && (suite->unselected.count > 0 || is_used(test, setting))) {
                (void)map_put(&settled, key_of(setting), suite);
            }
        }
    }
    ARRAY_EACH (test, suite->tests) {
        ARRAY_EACH (setting, test->entry->settings) {
            if (setting->is_default ? map_get(&settled, key_of(setting)) == NULL
                                    : !is_used(test, setting)) {
                add_error(suite, test, setting->at,
                          slice_str(is_replicas(setting) ? REPLICAS_ADVICE : advice));
                (void)map_put(&settled, key_of(setting), suite);
            }
        }
    }
    map_fini(&settled);
}

static void check_command(struct suite *suite, const struct suite_test *test)
{
    const struct suite_entry *e = test->entry;
    struct buf text = {.mem = suite->mem};
    if (e->command != NULL && app_commands_image(apps_of(test), slice_str("")) == NULL &&
        !app_options_is_program(slice_str(e->command[0]))) {
        buf_printf(&text,
                   "\"%s\" is not an executable file; write a program in PATH, or ./PATH relative "
                   "to this file",
                   e->command[0]);
        add_error(suite, test, e->command_at, buf_slice(&text));
    }
}

/* Tests -----------------------------------------------------------------------------------------*/

/* Later messages have no place in the file. */
static void show_messages(const struct suite *suite, struct suite_test *test)
{
    test->messages->prefix = suite->messages->prefix;
    test->messages->show = suite->messages->show;
}

/* Returns false if its options are refused. Errors are in suite->errors. */
static bool open_test(struct suite *suite, struct suite_test *test)
{
    const struct suite_entry *e = test->entry;
    struct buf said = {.mem = suite->mem};
    if (!open_options(suite, test)) {
        return false;
    }
    if (test->messages->text.len > 0) {
        messages_add(suite->messages, "%s: %s", e->name, buf_cstr(&test->messages->text));
        buf_clear(&test->messages->text);
    }
    check_command(suite, test);
    explain_env(suite, e);
    if (!e->is_runbook) {
        test->campaign = campaign_new(mem_pool_mem(test->pool), &test->command->line.options);
    }
    ARRAY_EACH (item, e->scenarios) {
        add_scenario(suite, test, item);
    }
    show_messages(suite, test);
    if (!e->is_runbook &&
        (campaign_add_included(test->campaign, &said) != 0 ||
         campaign_check_unreached(test->campaign, &said) != 0 ||
         (test->command->each_call.is_given && each_call_check(test->campaign, &said) != 0))) {
        add_error(suite, test, e->at, buf_slice(&said));
    }
    return true;
}

static uint64_t size_of(const struct suite_test *test)
{
    uint64_t scenarios = 0;
    if (test->campaign == NULL) {
        return 0;
    }
    while (campaign_scenario(test->campaign, scenarios) != NULL) {
        scenarios++;
    }
    const struct campaign_options *options = &test->command->line.options;
    return scenarios * (options->seed_last - options->seed_first + 1);
}

static uint64_t hash_scenarios(const struct suite_test *test)
{
    uint64_t hash = 0;
    for (size_t i = 0; test->entry->scenarios.count > 0 && scenario_at(test, i) != NULL; i++) {
        const struct slice text = scenario_at(test, i)->text;
        hash = hash64(text.ptr, text.len, hash);
    }
    return hash;
}

void suite_open_test(struct suite *suite, struct suite_test *test)
{
    if (open_test(suite, test)) {
        test->checksum = apps_of(test)->checksum;
    }
    if (suite->errors.len == 0) {
        test->size = size_of(test);
        test->scenarios_hash = hash_scenarios(test);
        note_used_settings(test, suite->mem);
    }
}

/* Opening reads the whole of an image, and renders a chart. A pipe can be read only once. The files
 * that an application names are a part of the test's checksum, but earlier tests may write them. */
static bool can_open_again(const struct suite_test *test)
{
    const struct app_commands *apps = apps_of(test);
    if (apps->count > 0 || apps->checksum != 0 || apps->image_count > 0 ||
        members_are_pods(&apps->member)) {
        return false;
    }
    const struct text_list paths = find_paths(test->entry, mem_pool_mem(test->pool));
    ARRAY_EACH (path, paths) {
        struct stat about;
        if (stat(*path, &about) == 0 && !S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode)) {
            return false;
        }
    }
    return true;
}

void suite_suspend_test(struct suite_test *test)
{
    if (can_open_again(test)) {
        suite_close_test(test);
    }
}

bool suite_resume_test(const struct suite *suite, struct suite_test *test)
{
    if (test->pool != NULL) {
        return true;
    }
    struct messages repeated = {.prefix = "", .text.mem = suite->mem};
    struct suite quiet = *suite;
    quiet.messages = &repeated;
    quiet.errors = (struct buf){.mem = suite->mem};
    quiet.file.errors = (typeof(quiet.file.errors)){0};
    (void)open_test(&quiet, test);
    show_messages(suite, test);
    buf_fini(&repeated.text);
    buf_add_slice(&test->details, buf_slice(&quiet.errors));
    return quiet.errors.len == 0 && hash_scenarios(test) == test->scenarios_hash &&
           apps_of(test)->checksum == test->checksum;
}

void suite_close_test(struct suite_test *test)
{
    campaign_free(test->campaign);
    if (test->runbook != NULL) {
        scenario_free(test->runbook->s);
    }
    if (test->pool != NULL) {
        mem_pool_free(test->pool);
    }
    test->pool = NULL;
    test->messages = NULL;
    test->command = NULL;
    test->campaign = NULL;
    test->runbook = NULL;
}

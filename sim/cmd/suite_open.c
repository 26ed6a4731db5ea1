/* Hands the settings of a test to `campaign` or `runbook`, and gives their errors a place in the
 * file. */
#define _DEFAULT_SOURCE
#include <unistd.h>

#include "base/each.h"
#include "base/map.h"
#include "base/text.h"
#include "cmd.h"
#include "installed.h"
#include "shipped/shipped.h"
#include "suite.h"

#define INDENT       4
#define SHIPPED_MARK "shipped:"

static void add_error(struct suite *suite, const struct suite_test *test, struct position at,
                      struct slice text)
{
    buf_printf(&suite->errors, "%s:%d:%d: in the test %s:\n", suite->file.path, at.line, at.column,
               test->entry->name);
    while (text.len > 0) {
        buf_printf(&suite->errors, "%*s", INDENT, "");
        buf_add_slice(&suite->errors, text_line(&text));
        buf_add_u8(&suite->errors, '\n');
    }
}

/* Options ---------------------------------------------------------------------------------------*/

struct arguments {
    ARRAY(char *) words;
    struct mem *mem;
};

static void add_word(struct arguments *all, const char *word)
{
    *ARRAY_PUSH(all->mem, all->words) = text_copy(all->mem, word);
}

/* The items of a map are exact values. Any other text means what it would on the command line. */
static struct arguments arguments_of(const struct suite_entry *e, size_t settings, struct mem *mem)
{
    struct arguments all = {.mem = mem};
    for (size_t i = 0; i < settings; i++) {
        const struct suite_setting *s = &e->settings.items[i];
        add_word(&all, s->option->name);
        if (s->value != NULL) {
            add_word(&all, s->name != NULL ? run_input_argument(s->option->input, s->value, mem)
                                           : s->value);
        }
    }
    return all;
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

static int open_campaign(const struct suite *suite, struct suite_test *test, struct arguments *all)
{
    struct campaign_command *c = test->command = mem_alloc(all->mem, sizeof(*c));
    const struct campaign_options *whole = &suite->line.options;
    struct campaign_options *options = &c->line.options;
    struct command without_operands = command_campaign;
    without_operands.operands_min = 0;
    if (campaign_command_parse(c, &without_operands, (int)all->words.count, all->words.items,
                               all->mem) < 0) {
        return ERR_USAGE;
    }
    apply_common(suite, test, &c->line);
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
    return campaign_command_open(c, all->mem);
}

static int open_runbook(const struct suite *suite, struct suite_test *test, struct arguments *all)
{
    struct runbook_command *c = test->runbook = mem_alloc(all->mem, sizeof(*c));
    if (runbook_command_parse(c, (int)all->words.count, all->words.items, all->mem) < 0) {
        return ERR_USAGE;
    }
    apply_common(suite, test, &c->line);
    c->dir = text_printf(all->mem, "%s/" SUITE_RUNBOOKS "/%s", suite->dir, test->entry->name);
    c->platforms.given.apps.beside = test->entry->command;
    c->line.options.omits_verdict = true;
    c->cases.seed = suite->line.seeds_given ? suite->line.options.seed_first : c->cases.seed;
    const int err = runbook_command_open(c);
    return err == 0 && test->entry->scenarios.count == 0 ? runbook_command_load(c, NULL) : err;
}

/* Uses only the first `settings`. The messages replace the content of `said`. */
static int open_options(const struct suite *suite, struct suite_test *test, size_t settings,
                        struct buf *said)
{
    suite_close_test(test);
    test->pool = mem_pool_new(UINT64_C(4) << 30, -1);
    struct arguments all = arguments_of(test->entry, settings, mem_pool_mem(test->pool));
    buf_clear(said);
    cmd_collect_messages(said);
    const int err = test->entry->is_runbook ? open_runbook(suite, test, &all)
                                            : open_campaign(suite, test, &all);
    cmd_collect_messages(NULL);
    return err;
}

/* An error can depend on several options. Its place is the setting that completes it. */
static void place_error(struct suite *suite, struct suite_test *test, struct buf *error)
{
    const struct suite_entry *e = test->entry;
    struct buf said = {.mem = suite->mem};
    size_t low = 0;
    for (size_t high = e->settings.count; low < high;) {
        const size_t middle = (low + high) / 2;
        if (open_options(suite, test, middle, &said) != 0 &&
            slice_eq(buf_slice(&said), buf_slice(error))) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    if (low == 0) {
        add_error(suite, test, e->at, buf_slice(error));
        return;
    }
    const struct suite_setting *culprit = &e->settings.items[low - 1];
    buf_printf(error, "in this file, %s is written as ", culprit->option->name);
    suite_file_write_form(culprit->option, error);
    if (culprit->is_default) {
        buf_printf(error, "\nif this default is not for the test, give the test `%s: null`",
                   culprit->option->name + 2);
    }
    add_error(suite, test, culprit->at, buf_slice(error));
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

/* A name may have only one meaning. Otherwise a shipped scenario would pass in place of a file that
 * was not committed. Returns NULL after adding an error. */
static const char *find_scenario(struct suite *suite, const struct suite_test *test,
                                 const struct suite_path *item)
{
    const char *other = NULL;
    const char *own = find_own(item->text, &other, suite->mem);
    const char *shipped = find_shipped(item->text, suite->mem);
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
    struct buf said = {.mem = suite->mem};
    if (path == NULL) {
        return;
    }
    cmd_collect_messages(&said);
    const int err = test->runbook != NULL ? runbook_command_load(test->runbook, path)
                                          : campaign_command_add(test->campaign, path, &said);
    cmd_collect_messages(NULL);
    if (err != 0) {
        add_error(suite, test, item->at, buf_slice(&said));
    } else {
        cmd_show(stderr, &said);
    }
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

/* True if a scenario of the test has the application that this setting names, or it names none. A
 * scenario that cannot run may have it too, and fails the test with a better reason. */
static bool uses(const struct suite_test *test, const struct suite_setting *setting)
{
    const struct run_input *row = setting->option->input;
    uint32_t used = 0;
    if (row == NULL || (row->type != RUN_INPUT_APPS && row->type != RUN_INPUT_IMAGES) ||
        (test->campaign != NULL && campaign_totals(test->campaign).gaps > 0)) {
        return true;
    }
    for (size_t i = 0; scenario_at(test, i) != NULL; i++) {
        used |= app_options_used(apps_of(test), scenario_at(test, i));
    }
    return !app_options_is_unused(apps_of(test), used,
                                  slice_of(setting->value, strcspn(setting->value, "=")));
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
            if (setting->is_default && (suite->unselected.count > 0 || uses(test, setting))) {
                (void)map_put(&settled, key_of(setting), suite);
            }
        }
    }
    ARRAY_EACH (test, suite->tests) {
        ARRAY_EACH (setting, test->entry->settings) {
            if (setting->is_default ? map_get(&settled, key_of(setting)) == NULL
                                    : !uses(test, setting)) {
                add_error(suite, test, setting->at, slice_str(advice));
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

void suite_open_test(struct suite *suite, struct suite_test *test)
{
    const struct suite_entry *e = test->entry;
    struct buf said = {.mem = suite->mem};
    if (open_options(suite, test, e->settings.count, &said) != 0) {
        place_error(suite, test, &said);
        return;
    }
    if (said.len > 0) {
        cmd_say(stderr, "%s: %s", e->name, buf_cstr(&said));
        buf_clear(&said);
    }
    check_command(suite, test);
    test->checksum = apps_of(test)->checksum;
    if (!e->is_runbook) {
        test->campaign = campaign_new(mem_pool_mem(test->pool), &test->command->line.options);
    }
    ARRAY_EACH (item, e->scenarios) {
        add_scenario(suite, test, item);
    }
    if (!e->is_runbook && (campaign_add_included(test->campaign, &said) != 0 ||
                           campaign_check_unreached(test->campaign, &said) != 0)) {
        add_error(suite, test, e->at, buf_slice(&said));
    }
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
    test->command = NULL;
    test->campaign = NULL;
    test->runbook = NULL;
}

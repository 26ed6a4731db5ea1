/* Finds and reads quorate.yaml, and selects and opens its tests. */
#define _DEFAULT_SOURCE
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "inputs/known_servers.h"
#include "messages/user_files.h"
#include "scenario/diagnostics.h"

#define NAME_COLUMNS_MAX 24
/* Each test forks its workers, and a fork takes longer with the memory of each open test. */
#define OPEN_TESTS_MAX 32

/* The file names programs to
 * execute, so the search ends at the top of a checkout, and takes no file of another user from
 * above the working directory. */
const char *suite_find_file(struct mem *mem)
{
    struct buf path = {.mem = mem};
    struct stat here;
    struct stat about;
    if (lstat(CAMPAIGN_SUITE_FILE, &about) == 0 || stat(".", &here) != 0) {
        return CAMPAIGN_SUITE_FILE;
    }
    for (size_t up = 0; up < PATH_MAX / 2; up += strlen("../")) {
        path.len = up;
        buf_add_str(&path, ".git");
        if (access(buf_cstr(&path), F_OK) == 0) {
            return NULL;
        }
        path.len = up;
        buf_add_str(&path, "../" CAMPAIGN_SUITE_FILE);
        if (lstat(buf_cstr(&path), &about) == 0) {
            return about.st_uid == here.st_uid ? buf_cstr(&path) : NULL;
        }
    }
    return NULL;
}

int suite_read(struct suite *suite)
{
    struct suite_file *file = &suite->file;
    struct buf text = {.mem = suite->mem};
    file->path = file->path != NULL ? file->path : suite_find_file(suite->mem);
    if (file->path == NULL) {
        messages_error(suite->messages, "there is no " CAMPAIGN_SUITE_FILE
                                        " here or above; give its path with --file, or write one:\n"
                                        "  on: sim:etcd\n"
                                        "  tests:\n"
                                        "    failover: {scenarios: [leader-crash], seeds: 1..5}");
        return ERR_NOT_FOUND;
    }
    const int err = user_file_read(file->path, SCENARIO_BYTES_MAX, &text, suite->messages);
    file->text = slice_of(buf_cstr(&text), text.len);
    if (err == 0 && suite_file_parse(file, &suite->errors) != 0) {
        file->entries.count = 0;
    }
    if (file->blame.is_given && !suite->blame.is_given) {
        suite->blame.total_ns = file->blame.total_ns;
        suite->blame.is_given = true;
    }
    return err;
}

/* Shards may run at the same time in one directory. */
static const char *default_directory(const struct suite *suite)
{
    const struct campaign_options *options = &suite->line.options;
    struct buf dir = {.mem = suite->mem};
    buf_add_str(&dir, CAMPAIGN_SUITE_RESULTS);
    if (options->shards > 1) {
        buf_printf(&dir, "/shard-%llu-of-%llu", (unsigned long long)options->shard,
                   (unsigned long long)options->shards);
    }
    return buf_cstr(&dir);
}

void suite_select(struct suite *suite, const char *const *wanted, size_t count)
{
    const struct buf empty = {.mem = suite->mem};
    ARRAY(const char *) names = {0};
    ARRAY_EACH (entry, suite->file.entries) {
        *ARRAY_PUSH(suite->mem, names) = entry->name;
        if (count == 0 || text_is_among(entry->name, wanted, count)) {
            struct suite_test *test = ARRAY_PUSH(suite->mem, suite->tests);
            *test = (struct suite_test){.entry = entry,
                                        .verdict = VERDICT_UNFINISHED,
                                        .result = SUITE_NO_RESULT,
                                        .summary = empty,
                                        .details = empty,
                                        .causes_json = empty,
                                        .junit = empty,
                                        .json = empty};
            suite->name_columns =
                MAX(suite->name_columns, MIN(strlen(entry->name), NAME_COLUMNS_MAX));
        } else {
            *ARRAY_PUSH(suite->mem, suite->unselected) = entry->name;
        }
    }
    for (size_t i = 0; i < count && names.count > 0; i++) {
        if (text_is_among(wanted[i], names.items, names.count)) {
            continue;
        }
        const char *similar = diagnostic_suggest(wanted[i], names.items, names.count);
        buf_printf(&suite->errors, "%s has no test \"%s\"; ", suite->file.path, wanted[i]);
        if (similar != NULL) {
            buf_printf(&suite->errors, "did you mean %s?\n", similar);
        } else {
            buf_add_str(&suite->errors, "--list shows the names\n");
        }
    }
}

static const char *name_of_working_directory(struct mem *mem)
{
    char path[PATH_MAX];
    const char *slash = getcwd(path, sizeof(path)) != NULL ? strrchr(path, '/') : NULL;
    return text_copy(mem, slash != NULL ? slash + 1 : "");
}

int suite_begin(struct suite *suite)
{
    suite->project_name = name_of_working_directory(suite->mem);
    suite->keeps_results = suite->line.options.db != NULL;
    suite->dir = suite->dir == NULL ? default_directory(suite) : suite->dir;
    return suite->lists ? 0 : suite_begin_outputs(suite);
}

void suite_refuse(struct suite *suite)
{
    suite->dir = suite->dir == NULL ? default_directory(suite) : suite->dir;
    if (!suite->lists) {
        suite_withdraw_reports(suite);
    }
}

void suite_open(struct suite *suite)
{
    const bool is_parsed = suite->errors.len == 0;
    suite_watch_progress(suite);
    known_servers_begin(suite->mem);
    for (size_t i = 0; i < suite->tests.count && is_parsed; i++) {
        suite_open_test(suite, &suite->tests.items[i]);
        if (suite->tests.count > OPEN_TESTS_MAX && suite->errors.len == 0) {
            suite_suspend_test(&suite->tests.items[i]);
        }
    }
    if (suite->errors.len == 0) {
        suite_check_applications(suite);
    }
}

void suite_close(struct suite *suite)
{
    for (size_t i = 0; i < suite->tests.count; i++) {
        suite_close_test(&suite->tests.items[i]);
    }
    known_servers_end();
}

/* What `quorate test` tells and writes. */
#include <unistd.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/macros.h"
#include "base/text.h"
#include "base/text_list.h"
#include "campaign/clock.h"
#include "campaign/junit.h"
#include "impl.h"
#include "messages/exit_codes.h"
#include "messages/user_files.h"
#include "output/output.h"
#include "pages/report_dir.h"
#include "pages/report_pages.h"

#define RULE_COLUMNS  80
#define LABEL_COLUMNS 9
#define WIDTH         100

static const char *join(const char *dir, const char *name, struct mem *mem)
{
    return text_printf(mem, "%s/%s", dir, name);
}

/* Returns the path as seen from the caller's directory. */
static const char *for_caller(const struct suite *suite, const char *path)
{
    return suite->project != NULL && *path != '/' ? join(suite->project, path, suite->mem) : path;
}

/* Returns the directory for the cases and the page of a test with a table. */
static const char *table_directory(const struct suite_entry *entry, struct mem *mem)
{
    return join(entry->is_runbook ? SUITE_RUNBOOKS : SUITE_CALL_TABLES, entry->name, mem);
}

static void remove_table_files(const struct outdir *dir, const char *place, struct mem *mem)
{
    for (const char *const *name = outdir_list(dir, place); *name != NULL; name++) {
        const char *path = outdir_path(dir, join(place, *name, mem));
        outfile_remove(path, OUTFILE_CASES, mem);
        outfile_remove(path, OUTFILE_TABLE_PAGE, mem);
    }
    (void)rmdir(outdir_path(dir, place)); /* fails if it has files of the user */
}

/* The manifest lacks the tables of a run that was killed. Directories that are not named after a
 * test may be those of `quorate runbook`. */
static void remove_unlisted_tables(const struct suite *suite, const struct outdir *dir)
{
    ARRAY_EACH (entry, suite->file.entries) {
        remove_table_files(dir, table_directory(entry, suite->mem), suite->mem);
    }
}

/* Adds the tables to the manifest, so that the next run removes them even if it lacks their tests.
 */
static int list_tables(const struct suite *suite)
{
    struct buf why = {.mem = suite->mem};
    struct outdir *dir = NULL;
    if (outdir_open(suite->dir, "test", &why, &dir) != 0) {
        return messages_report(suite->messages, ERR_IO, &why);
    }
    ARRAY_EACH (test, suite->tests) {
        const char *place = table_directory(test->entry, suite->mem);
        for (const char *const *name = outdir_list(dir, place); *name != NULL; name++) {
            const char *file = join(place, *name, suite->mem);
            if (outfile_has_format(outdir_path(dir, file), OUTFILE_CASES, suite->mem) ||
                outfile_has_format(outdir_path(dir, file), OUTFILE_TABLE_PAGE, suite->mem)) {
                outdir_add(dir, file);
            }
        }
    }
    return messages_report(suite->messages, outdir_publish(dir), &why);
}

/* Removes all earlier reports that no other command is writing, even if one of them is refused. */
static int withdraw_outputs(const struct suite *suite)
{
    struct buf why = {.mem = suite->mem};
    struct outdir *dir = NULL;
    int err = user_directory_withdraw(suite->dir, "test", suite->mem, suite->messages);
    if (err == 0) {
        err = outdir_open(suite->dir, "test", &why, &dir);
        err = messages_report(suite->messages, err != 0 ? err : outdir_lock(dir), &why);
    }
    if (err == 0) {
        remove_unlisted_tables(suite, dir);
        err = user_directory_withdraw(join(suite->dir, "report", suite->mem), "report", suite->mem,
                                      suite->messages);
    }
    return ci_reports_withdraw(&suite->reports, suite->mem, suite->messages) != 0 ? ERR_IO : err;
}

/* The results file may be one that the user keeps with --db, so its format does not say that it can
 * be replaced. Only the manifest does. */
static int claim_files(const struct suite *suite)
{
    struct buf why = {.mem = suite->mem};
    struct outdir *dir = NULL;
    int err = outdir_open(suite->dir, "test", &why, &dir);
    if (err != 0) {
        return messages_report(suite->messages, err, &why);
    }
    if (!suite->keeps_results) {
        err = outdir_claim(dir, "results.db");
        err = err == 0 ? outdir_claim(dir, "results.db-journal") : err;
    }
    if (err == 0 && suite->reports.junit == NULL) {
        err = outfile_lock(outdir_path(dir, "junit.xml"), &why);
        err = err == 0 ? outdir_claim(dir, "junit.xml") : err;
    }
    err = err == 0 ? outdir_commit(dir) : err;
    outdir_close(dir);
    return messages_report(suite->messages, err, &why);
}

static int claim_report(const struct suite *suite)
{
    struct report_dir d;
    return report_dir_close(
        &d,
        report_dir_open(&d, join(suite->dir, "report", suite->mem), suite->mem, suite->messages),
        NULL);
}

void suite_withdraw_reports(const struct suite *suite)
{
    struct ci_reports reports = suite->reports;
    if (access(suite->dir, F_OK) == 0) {
        reports.junit =
            reports.junit != NULL ? reports.junit : join(suite->dir, "junit.xml", suite->mem);
    }
    (void)!ci_reports_withdraw(&reports, suite->mem, suite->messages);
    (void)!user_directory_withdraw(join(suite->dir, "report", suite->mem), "report", suite->mem,
                                   suite->messages);
}

int suite_begin_outputs(struct suite *suite)
{
    outfile_protect(suite->line.options.db);
    if (suite->keeps_results) {
        outfile_protect(text_printf(suite->mem, "%s-journal", suite->line.options.db));
    }
    int err = withdraw_outputs(suite);
    err = err == 0 ? claim_files(suite) : err;
    err = err == 0 ? claim_report(suite) : err;
    if (!suite->keeps_results) {
        suite->line.options.db = join(suite->dir, "results.db", suite->mem);
    }
    if (suite->reports.junit == NULL) {
        suite->reports.junit = join(suite->dir, "junit.xml", suite->mem);
    }
    if (err == 0) {
        suite_save(suite);
    }
    return err == 0 && suite->has_output_error ? ERR_IO : err;
}

static const char *result_of(const struct suite_test *test)
{
    return test->is_elsewhere ? RESULTDB_ELSEWHERE : verdict_name(test->verdict);
}

static struct slice summary_of(const struct suite_test *test)
{
    return test->is_over ? buf_slice(&test->summary)
                         : slice_str("the suite was killed, could not begin, or is still running");
}

static struct slice details_of(const struct suite_test *test)
{
    return text_trim(buf_slice(&test->details));
}

/* Files -----------------------------------------------------------------------------------------*/

static void add_single_case(const struct suite_test *test, struct buf *out)
{
    struct junit_suite s = junit_begin(test->entry->name, out->mem);
    s.added_flags = test->added_flags;
    if (test->is_elsewhere || test->verdict != VERDICT_PASS) {
        buf_add_slice(&s.message, summary_of(test));
        buf_add_slice(&s.text, details_of(test));
    }
    if (test->is_elsewhere) {
        junit_add_element(&s, "skipped", NULL);
    } else if (test->verdict != VERDICT_PASS) {
        junit_add_verdict(&s, test->verdict);
    }
    junit_add_case(&s, slice_str(""), test->entry->is_runbook ? "runbook" : "all runs",
                   test->wall_ns);
    junit_end(&s, test->wall_ns, out);
}

static void write_junit(const struct suite *suite, struct buf *out)
{
    if (suite->errors.len > 0) {
        struct junit_suite s = junit_begin(suite->file_name, suite->mem);
        buf_add_str(&s.message, "nothing was run");
        buf_add_slice(&s.text, buf_slice(&suite->errors));
        junit_add_element(&s, "error", "invalid");
        junit_add_case(&s, slice_str(""), "valid", 0);
        junit_end(&s, 0, out);
    }
    ARRAY_EACH (test, suite->tests) {
        if (test->junit.len > 0) {
            buf_add_slice(out, buf_slice(&test->junit));
        } else {
            add_single_case(test, out);
        }
    }
}

/* Shards belong together if they have the same file, tests, programs, seeds and build. */
static uint64_t identity_of(const struct suite *suite)
{
    const struct campaign_options *options = &suite->line.options;
    uint64_t hash = hash64(options->build, strlen(options->build), options->shards);
    hash = hash64_mix(hash64_mix(hash, options->seed_first), options->seed_last);
    hash = hash64(suite->file.text.ptr, suite->file.text.len, hash);
    ARRAY_EACH (test, suite->tests) {
        hash +=
            hash64(test->entry->name, strlen(test->entry->name), test->checksum); /* in any order */
    }
    return hash;
}

static struct resultdb_test row_named(const struct suite *suite, const char *name)
{
    const struct campaign_options *options = &suite->line.options;
    return (struct resultdb_test){
        .suite = suite->identity, .shard = options->shard, .shards = options->shards, .name = name};
}

/* The row points to `result`, which this sets. */
static struct resultdb_test row_of(const struct suite *suite, const struct suite_test *test,
                                   struct resultdb_test_result *result)
{
    struct resultdb_test row = row_named(suite, test->entry->name);
    *result = test->result;
    result->project = suite->project_name;
    row.result = result;
    row.verdict = result_of(test);
    row.summary = summary_of(test);
    if (test->lacks_results && test->verdict == VERDICT_PASS) {
        row.verdict = verdict_name(VERDICT_UNFINISHED);
        row.summary = slice_str("its runs have passed, but some results were not written");
    }
    row.details = details_of(test);
    row.has_campaign = !test->entry->is_runbook && test->result.runs > 0;
    return row;
}

static int write_all_verdicts(struct suite *suite, struct resultdb *store)
{
    ARRAY(struct resultdb_test) rows = {0};
    struct resultdb_test_result *results =
        mem_zalloc(suite->mem, suite->tests.count + 1, sizeof(*results));
    fmt(suite->identity, sizeof(suite->identity), "%016llx",
        (unsigned long long)identity_of(suite));
    if (suite->errors.len > 0) {
        struct resultdb_test row = row_named(suite, suite->file_name);
        results[suite->tests.count] = SUITE_NO_RESULT;
        results[suite->tests.count].project = suite->project_name;
        row.result = &results[suite->tests.count];
        row.verdict = verdict_name(VERDICT_UNFINISHED);
        row.summary = slice_str("it has errors, so nothing was run");
        row.details = text_trim(buf_slice(&suite->errors));
        *ARRAY_PUSH(suite->mem, rows) = row;
    }
    ARRAY_EACH (test, suite->tests) {
        *ARRAY_PUSH(suite->mem, rows) = row_of(suite, test, &results[test - suite->tests.items]);
    }
    ARRAY_EACH (name, suite->unselected) {
        *ARRAY_PUSH(suite->mem, rows) = row_named(suite, *name);
    }
    const int err = resultdb_tests_write(store, rows.items, rows.count);
    mem_free(suite->mem, rows.items);
    mem_free(suite->mem, results);
    return err;
}

/* Another suite that shares the file may have replaced the rows. */
static int write_verdicts(struct suite *suite, const struct suite_test *changed,
                          struct resultdb *store)
{
    if (changed == NULL || *suite->identity == '\0') {
        return write_all_verdicts(suite, store);
    }
    struct resultdb_test_result result;
    const struct resultdb_test row = row_of(suite, changed, &result);
    const int err = resultdb_test_update(store, &row);
    return err == ERR_NOT_FOUND ? write_all_verdicts(suite, store) : err;
}

void suite_save_verdicts(struct suite *suite, const struct suite_test *changed)
{
    const char *path = suite->line.options.db;
    struct buf why = {.mem = suite->mem};
    struct resultdb *store = NULL;
    int err = resultdb_open(path, suite->mem, &store, &why);
    if (err == 0) {
        err = write_verdicts(suite, changed, store);
        buf_printf(&why, "%s: the verdicts of the tests are not in it: %s", path,
                   resultdb_error(store));
        resultdb_close(store);
    }
    if (messages_report(suite->messages, err, &why) != 0) {
        suite->has_output_error = true;
        *suite->identity = '\0';
    }
    buf_fini(&why);
}

void suite_save_junit(struct suite *suite)
{
    struct buf text = {.mem = suite->mem};
    write_junit(suite, &text);
    ci_reports_write_interim(&suite->reports, &text, suite->messages);
    buf_fini(&text);
    suite->unreported = 0;
    suite->reported_ns = campaign_clock_ns();
}

static void annotate_errors(struct suite *suite)
{
    struct annotation note = {.path = suite->file_name,
                              .line = 1,
                              .verdict = VERDICT_UNFINISHED,
                              .level = "error",
                              .fingerprint = "invalid",
                              .title = "nothing was run",
                              .text = buf_cstr(&suite->errors)};
    if (suite->file.errors.count == 0) {
        annotations_add(&suite->annotations, &note);
    }
    ARRAY_EACH (error, suite->file.errors) {
        note.line = (uint64_t)error->at.line;
        note.column = (uint64_t)error->at.column;
        note.fingerprint = note.text = error->text;
        annotations_add(&suite->annotations, &note);
    }
}

/* A campaign annotates its scenarios. Other tests only have their line in the file. */
static void annotate_tests(struct suite *suite)
{
    ARRAY_EACH (test, suite->tests) {
        if (test->is_annotated || test->verdict == VERDICT_PASS) {
            continue;
        }
        struct buf text = {.mem = suite->mem};
        const char *title =
            text_printf(suite->mem, "%s: %s", test->entry->name, verdict_name(test->verdict));
        buf_add_slice(&text, buf_slice(&test->summary));
        buf_add_str(&text, details_of(test).len > 0 ? "\n" : "");
        buf_add_slice(&text, details_of(test));
        annotations_add(&suite->annotations,
                        &(struct annotation){.path = suite->file_name,
                                             .line = (uint64_t)test->entry->at.line,
                                             .verdict = test->verdict,
                                             .level = "error",
                                             .fingerprint = test->entry->name,
                                             .title = title,
                                             .text = buf_cstr(&text)});
    }
}

/* The summary -----------------------------------------------------------------------------------*/

void suite_write_line(const struct suite *suite, const struct suite_test *test, struct buf *out)
{
    const long long tenths = (long long)(test->wall_ns / (SEC_NS / 10));
    buf_printf(out, "%-10s %-*s %4lld.%llds  %.*s\n", result_of(test), (int)suite->name_columns,
               test->entry->name, tenths / 10, tenths % 10, (int)test->summary.len,
               (const char *)test->summary.ptr);
}

static void write_details(const struct suite_test *test, struct buf *out)
{
    const size_t start = out->len + 1;
    if (details_of(test).len == 0) {
        return;
    }
    buf_printf(out, "\n== %s: %s ==", test->entry->name, result_of(test));
    while (out->len - start < RULE_COLUMNS) {
        buf_add_u8(out, '=');
    }
    buf_add_u8(out, '\n');
    buf_add_slice(out, details_of(test));
    buf_add_u8(out, '\n');
}

static void write_details_with(const struct suite *suite, enum verdict verdict, struct buf *out)
{
    ARRAY_EACH (test, suite->tests) {
        if (test->verdict == verdict) {
            write_details(test, out);
        }
    }
}

/* True if no scenario of any test can run. `run` and `campaign` refuse such an input too. */
static bool is_refused(const struct suite *suite)
{
    ARRAY_EACH (test, suite->tests) {
        if (!test->is_refused) {
            return false;
        }
    }
    return true;
}

static void write_totals(const struct suite *suite, int code, struct buf *out)
{
    const struct campaign_options *options = &suite->line.options;
    size_t counts[VERDICT_COUNT] = {0};
    size_t elsewhere = 0;
    const char *joint = ": ";
    struct text_list servers = {0};
    ARRAY_EACH (test, suite->tests) {
        (*(test->is_elsewhere ? &elsewhere : &counts[test->verdict]))++;
        if (*test->result.server != '\0') {
            output_add_server(&servers, test->result.server, suite->mem);
        }
    }
    buf_printf(out, "exit %d (%zu test%s", code, suite->tests.count,
               text_plural(suite->tests.count));
    for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        if (counts[verdict] > 0) {
            buf_printf(out, "%s%zu %s", joint, counts[verdict], verdict_name(verdict));
            joint = ", ";
        }
    }
    if (elsewhere > 0) {
        buf_printf(out, "%s%zu " RESULTDB_ELSEWHERE, joint, elsewhere);
    }
    if (options->shards > 1) {
        buf_printf(out, "; shard %llu of %llu, so `quorate merge --verdict` decides",
                   (unsigned long long)options->shard, (unsigned long long)options->shards);
    }
    buf_add_str(out, is_refused(suite) ? "; nothing can run" : "");
    buf_add_str(out, suite->has_output_error ? "; some outputs were not written)" : ")");
    output_end_with_servers(servers, out);
}

/* Most users want to test etcd, and may not know that the default server is another one. */
static void write_server_note(const struct suite *suite, struct buf *out)
{
    struct text_list names = {0};
    ARRAY_EACH (test, suite->tests) {
        if (test->result.lacks_on) {
            text_list_add(&names, test->entry->name, suite->mem);
        }
    }
    if (names.count > 0) {
        buf_add_str(out, "note:    ");
        text_wrap(out,
                  text_printf(suite->mem, "not run on etcd, but on Quorate's own server: %s",
                              text_list_join(names, ", ", suite->mem)),
                  LABEL_COLUMNS, WIDTH - LABEL_COLUMNS);
        buf_printf(out,
                   "%*sadd `on: sim:etcd` at the top of %s, or `on: sim` to keep this server\n",
                   LABEL_COLUMNS, "", suite->file_name);
    }
}

static struct added_flags added_flags_of(const struct suite *suite)
{
    struct added_flags added = {0};
    ARRAY_EACH (test, suite->tests) {
        added_flags_join(&added, &test->added_flags);
    }
    return added;
}

static void write_summary(const struct suite *suite, const char *page, int code, struct buf *out)
{
    const struct added_flags added = added_flags_of(suite);
    added_flags_write_for_suite(&added, out);
    write_details_with(suite, VERDICT_PASS, out);
    buf_add_u8(out, '\n');
    write_server_note(suite, out);
    buf_printf(out, "results: %s\nreport:  %s\n", for_caller(suite, suite->line.options.db), page);
    /* The worst failures are the nearest to the last line. */
    for (enum verdict verdict = VERDICT_PASS + 1; verdict < VERDICT_COUNT; verdict++) {
        write_details_with(suite, verdict, out);
    }
    write_totals(suite, code, out);
}

static void write_json(const struct suite *suite, const char *page, enum verdict worst, int code,
                       struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_cstr(&j, "verdict", verdict_name(worst));
    json_key_i64(&j, "exit", code);
    json_key_cstr(&j, "results", for_caller(suite, suite->line.options.db));
    json_key_cstr(&j, "junit", for_caller(suite, suite->reports.junit));
    json_key_cstr(&j, "report", page);
    json_key_array(&j, "not_on_etcd");
    ARRAY_EACH (test, suite->tests) {
        if (test->result.lacks_on) {
            json_cstr(&j, test->entry->name);
        }
    }
    json_array_end(&j);
    const struct added_flags added = added_flags_of(suite);
    added_flags_json(&added, &j);
    json_key_array(&j, "tests");
    ARRAY_EACH (test, suite->tests) {
        json_object(&j);
        json_key_cstr(&j, "name", test->entry->name);
        json_key_cstr(&j, "verdict", result_of(test));
        json_key_u64(&j, "runs", test->result.runs);
        json_key_i64(&j, "wall_ns", test->wall_ns);
        json_key_str(&j, "summary", buf_slice(&test->summary));
        if (test->json.len > 0) {
            json_key_cstr(&j, "server", test->result.server);
            buf_printf(out, ",\"%s\":", test->entry->is_runbook ? "runbook" : "campaign");
            buf_add_slice(out, text_trim(buf_slice(&test->json)));
        }
        if (test->causes_json.len > 0) {
            buf_add_str(out, ",\"blame\":[");
            buf_add_slice(out, buf_slice(&test->causes_json));
            buf_add_u8(out, ']');
        }
        json_object_end(&j);
    }
    json_array_end(&j);
    json_object_end(&j);
    buf_add_u8(out, '\n');
}

void suite_conclude(struct suite *suite)
{
    suite_save(suite);
    if (suite->errors.len > 0) {
        annotate_errors(suite);
    } else {
        annotate_tests(suite);
    }
}

/* A signal ends only the search. SIGKILL may follow it, so the complete reports then stay as they
 * are. */
static void add_causes(struct suite *suite, const char *report)
{
    cause_hold_signals();
    if (suite_find_causes(suite) && !suite->blame.is_interrupted) {
        suite_save(suite);
        suite->has_output_error |=
            report_pages_of_campaign(suite->line.options.db, report, NULL, suite->messages) != 0;
    }
    cause_release_signals();
}

int suite_end_outputs(struct suite *suite, struct buf *out)
{
    const char *report = join(suite->dir, "report", suite->mem);
    const char *page = for_caller(suite, join(report, "index.html", suite->mem));
    struct buf junit = {.mem = suite->mem};
    enum verdict worst = VERDICT_PASS;
    ARRAY_EACH (test, suite->tests) {
        worst = MAX(worst, test->verdict);
    }
    write_junit(suite, &junit);
    suite->has_output_error |= list_tables(suite) != 0;
    suite->has_output_error |= ci_reports_write(&suite->reports, &junit, &suite->annotations,
                                                suite->has_output_error, suite->messages) != 0;
    suite->has_output_error |=
        report_pages_of_campaign(suite->line.options.db, report, NULL, suite->messages) != 0;
    if (suite->errors.len > 0) {
        return EXIT_INVALID;
    }
    const bool is_invalid = (worst == VERDICT_PASS && suite->has_output_error) || is_refused(suite);
    const int code = is_invalid ? EXIT_INVALID : verdict_exit(worst);
    if (worst != VERDICT_PASS) {
        add_causes(suite, report);
    }
    if (suite->json) {
        write_json(suite, page, worst, code, out);
    } else {
        write_summary(suite, page, code, out);
    }
    return code;
}

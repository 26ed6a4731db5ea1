/* The results of a finished run, all of which come from its journal. */
#include "diagnosis/diagnosis.h"
#include "manifest/chart.h"
#include "run.h"
#include "simulated/inspection.h"

void run_write(const struct run *run, const char *build, struct buf *out)
{
    output_scenario(run->journal, build, true, out);
}

struct run_calls run_calls(const struct run *run)
{
    struct run_calls calls = {
        .log = &run->journal->calls, .s = run->s, .zero_ns = run->journal->zero_ns};
    added_flags_find(&calls.added_flags, run->journal->options.target, run->s,
                     &run->journal->options.apps);
    return calls;
}

struct run_past run_past(const struct run *run, int64_t time_ns)
{
    return output_past(run->journal, time_ns);
}

void run_tell_failure(const struct run *run, struct buf *out)
{
    output_print_failure(run->journal, out);
}

void run_differs(struct run *run, const char *how)
{
    journal_differs(run->journal, how);
}

struct run_summary run_summary(const struct run *run)
{
    return journal_summary(run->journal);
}

struct figures run_figures(const struct run *run, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = run->journal;
    int64_t length_ns = journal_time(journal, journal->end_ns);
    return figures_during(journal, journal->zero_ns + (from_ns < length_ns ? from_ns : length_ns),
                          journal->zero_ns + (to_ns < length_ns ? to_ns : length_ns));
}

bool run_is_idle(const struct run *run)
{
    return check_is_idle(run->journal);
}

void run_reason(const struct run *run, struct buf *out)
{
    buf_add_str(out, diagnosis_reason(run->journal));
}

bool run_tell_state(const struct run *run, const char *member, struct buf *out)
{
    return output_member_state(run->journal, member, out);
}

void run_tell(const struct run *run, const char *build, bool story, struct buf *out)
{
    output_print(run->journal, &(struct print_options){.build = build, .story = story}, out);
}

void run_tell_json(const struct run *run, const char *build, struct buf *out)
{
    output_json(run->journal, build, out);
}

void run_checksums(const struct run *run, struct buf *out)
{
    platform_checksums(run->platform, out);
    target_add_backup_checksum(run->s, out);
    if (run->journal->options.apps.member.chart != NULL) {
        chart_add_checksums(run->journal->options.apps.member.chart, run->s, out);
    }
}

void run_describe_cpu(const struct run *run, struct buf *out)
{
    struct buf user_files = {.mem = run->mem}; /* only applications and stores use any */
    platform_checksums(run->platform, &user_files);
    if (journal_can(run->journal, HAS_VIRTUAL_TIME) &&
        (journal_can(run->journal, RUNS_PROGRAM) || user_files.len > 0)) {
        simulated_describe_cpu(user_files.len > 0, out);
    }
    buf_fini(&user_files);
}

void run_save(const struct run *run, const char *build, struct resultdb *store, int64_t number)
{
    struct buf text = {.mem = run->mem};
    output_save(run->journal, build, store, number);
    if (run->journal->options.known.len > 0) {
        RESULTDB_ROW(store, RESULTDB_ARTIFACT, resultdb_int(number), resultdb_text("known"),
                     resultdb_slice(run->journal->options.known));
    }
    const struct chart *chart = run->journal->options.apps.member.chart;
    if (chart != NULL && chart_generated_id(chart) != NULL) {
        RESULTDB_ROW(store, RESULTDB_ARTIFACT, resultdb_int(number), resultdb_text("generated"),
                     resultdb_slice(chart_generated(chart)));
    }
    run_checksums(run, &text);
    if (text.len > 0) {
        RESULTDB_ROW(store, RESULTDB_ARTIFACT, resultdb_int(number), resultdb_text("files"),
                     resultdb_slice(buf_slice(&text)));
    }
    buf_clear(&text);
    run_describe_cpu(run, &text);
    if (text.len > 0) {
        RESULTDB_ROW(store, RESULTDB_ARTIFACT, resultdb_int(number), resultdb_text("cpu"),
                     resultdb_slice(buf_slice(&text)));
    }
    buf_fini(&text);
}

void run_outcomes(const struct run *run, struct buf *out)
{
    output_outcomes(run->journal, out);
}

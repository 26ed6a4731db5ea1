/* The output of a run as one JSON object. */
#include "impl.h"
#include "output/coverage.h"
#include "output/left_out.h"

#include "base/each.h"
#include "base/json.h"
#include "manifest/warnings.h"
#include "rules/sums.h"
#include "scenario/driver.h"
#include "scenario/etcd_differs.h"

void json_drawn(const struct run_drawn *drawn, struct json *j)
{
    if (drawn->focus != FOCUS_NONE) {
        json_key_cstr(j, "focus", scenario_focuses[drawn->focus]);
        json_key_cstr(j, "drawn", drawn->text);
    }
    if (drawn->flags != NULL && (drawn->focus != FOCUS_NONE || *drawn->flags != '\0')) {
        json_key_cstr(j, "drawn_flags", drawn->flags);
    }
}

static void json_shares(const struct run_summary *sum, struct json *j)
{
    json_key_object(j, "predicted");
    json_key_i64(j, "must_ns", sum->must_ns);
    json_key_i64(j, "no_quorum_ns", sum->cannot_ns - sum->electing_ns);
    json_key_i64(j, "electing_ns", sum->electing_ns);
    json_key_i64(j, "may_ns", sum->may_ns);
    json_object_end(j);
}

static void json_runbook(const struct journal *journal, struct json *j)
{
    const struct shown_difference difference = difference_of_run(journal);
    if (journal->s->runbook || difference.lines.len > 0) {
        difference_json(&difference, j);
    }
    if (!journal->s->runbook) {
        return;
    }
    const struct coverage coverage = coverage_of_run(journal, journal->mem);
    coverage_json(&coverage, j);
    json_key_array(j, "runbook_warnings");
    ARRAY_EACH (caveat, journal->caveats) {
        if (caveat_is_finding(caveat->kind)) {
            json_cstr(j, caveat->text);
        }
    }
    json_array_end(j);
}

static void json_caveats(const struct journal *journal, struct json *j)
{
    json_key_array(j, "caveats");
    ARRAY_EACH (caveat, journal->caveats) {
        json_object(j);
        json_key_cstr(j, "kind", caveat_name(caveat->kind));
        json_key_cstr(j, "class", caveat_class_name(caveat->kind));
        json_key_u64(j, "count", caveat->count);
        json_key_cstr(j, "text", caveat->text);
        json_object_end(j);
    }
    json_array_end(j);
}

static void json_chart_warnings(const struct journal *journal, struct json *j)
{
    const struct text_list warnings = chart_warnings(journal->options.apps.member.chart);
    if (warnings.count == 0) {
        return;
    }
    json_key_array(j, "chart_warnings");
    for (size_t i = 0; i < warnings.count; i++) {
        json_cstr(j, warnings.items[i]);
    }
    json_array_end(j);
}

void output_json(const struct journal *journal, const char *build, struct buf *out)
{
    struct run_summary sum = journal_summary(journal);
    struct json j;
    struct buf text;
    buf_init(&text, journal->mem);
    json_init(&j, out);
    json_object(&j);
    json_key_cstr(&j, "scenario", journal->s->name);
    json_key_u64(&j, "seed", journal->options.seed);
    json_key_cstr(&j, "build", build);
    json_key_cstr(&j, "server", output_version(sum.target));
    if (journal_can(journal, RUNS_PROGRAM)) {
        json_key_cstr(&j, "platform", sum.target->name);
        json_programs(sum.target, &j);
        const struct added_flags added = output_added_flags(journal);
        added_flags_json(&added, &j);
        json_key_cstr(&j, "tls", output_tls_scope(journal));
    }
    if (journal->system->imitates_etcd && etcd_differences(journal->given) != 0) {
        json_key(&j, "etcd_differs");
        etcd_differences_write(etcd_differences(journal->given), &text);
        json_str(&j, buf_slice(&text));
        buf_clear(&text);
    }
    json_drawn(&sum.drawn, &j);
    json_key_cstr(&j, "verdict", verdict_name(sum.verdict));
    json_key_cstr(&j, "fingerprint", sum.fingerprint);
    json_key_cstr(&j, "rule", sum.rule != NULL ? sum.rule->id : "");
    json_key_cstr(&j, "reason", diagnosis_reason(journal));
    buf_printf(&text, "%016llx", (unsigned long long)sum.trace_hash);
    json_key_str(&j, "trace_hash", buf_slice(&text));
    json_key_u64(&j, "events", sum.events);
    json_key_u64(&j, "ops", sum.ops);
    json_key_u64(&j, "ops_ok", sum.ops_ok);
    json_key_u64(&j, "ops_refused", sum.ops_refused);
    json_key_u64(&j, "ops_unknown", sum.ops_unknown);
    if (journal->platform.driver != NULL) {
        json_key_u64(&j, "most_concurrent_requests", journal->platform.driver->most_concurrent);
    }
    json_failures(journal, &sum, &j);
    json_commands(journal, &j);
    json_outcome(journal, &j);
    json_figures(journal, &j);
    json_goals(journal, &j);
    json_canaries(journal, &j);
    json_holdings(journal, &j);
    json_shares(&sum, &j);
    json_caveats(journal, &j);
    json_runbook(journal, &j);
    left_out_json(journal->options.apps.member.left_out, &j);
    json_chart_warnings(journal, &j);
    json_refusals(journal, &j);
    json_hidden_inputs(journal, &j);
    json_silent_members(journal, &j);
    not_done_json(journal, &j);
    if (sum.reach != REACH_UNNAMED) {
        json_key_cstr(&j, "reach", reach_name(sum.reach));
    }
    rule_tally_json(&journal->tally, &j);
    json_key_i64(&j, "sim_ns", sum.sim_ns);
    json_key_i64(&j, "wall_ns", sum.wall_ns);
    json_key_i64(&j, "cpu_ns", sum.cpu_ns);
    json_object_end(&j);
    buf_add_str(out, "\n");
    buf_fini(&text);
}

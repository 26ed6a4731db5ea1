#include "campaign/baseline.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "impl.h"

/* A failure of one or both campaigns. */
struct difference {
    const struct kind *kind;
    const struct campaign *owner; /* of `kind` */
    size_t runs;
    size_t baseline_runs;
    const struct trial *trial; /* NULL: none */
};

/* A driver may start other files, relative to its own. */
static bool is_identical(const struct target *tested, const struct target *baseline)
{
    if (tested == NULL || baseline == NULL) {
        return tested == baseline;
    }
    return tested->simulated == baseline->simulated &&
           (strcmp(tested->path, baseline->path) == 0 ||
            (*tested->checksums != '\0' && strcmp(tested->checksums, baseline->checksums) == 0 &&
             strcmp(tested->version, baseline->version) == 0));
}

/* On real processes one build can respond differently in two runs. */
bool baseline_needs_runs(const struct campaign *tested)
{
    const struct target *baseline = tested->options.baseline;
    return !is_identical(tested->options.target, baseline) ||
           (baseline != NULL && !baseline->simulated && tested->responses.runs.count > 0);
}

int baseline_repeat(const struct campaign *tested, struct campaign **out, struct buf *why)
{
    struct campaign_options options = tested->options;
    options.target = options.baseline;
    options.time_ns = 0;
    options.failures_max = 0;
    options.db = NULL;
    options.resumes = false;
    options.only_summaries = true;
    struct campaign *c = *out = campaign_new(tested->mem, &options);
    const char *added = "";
    int err = 0;
    c->seeds = 0;
    for (size_t i = 0; i < tested->parts.count && err == 0; i++) {
        if (strcmp(tested->parts.items[i].s->path, added) != 0) {
            added = tested->parts.items[i].s->path;
            err = campaign_add(c, added, why);
        }
    }
    reference_plan(tested, c);
    return err != 0 || campaign_unfinished(tested) ? err : campaign_go(c, why);
}

int baseline_compare(struct campaign *tested, const struct campaign *baseline, struct buf *why)
{
    tested->baseline = baseline;
    differences_find(tested);
    reference_add_runs(tested, baseline);
    int err = campaign_unfinished(baseline) ? 0 : trials_run(tested);
    tested->by_signal |= err == ERR_CANCELED;
    if (err != 0) {
        buf_add_str(why,
                    err == ERR_CANCELED ? "stopped by a signal" : "no process could be started");
    }
    if (tested->options.db != NULL && tested->not_stored.len == 0 &&
        repeats_store_statuses(tested) != 0 && err == 0) {
        buf_printf(why, "%s: the result of the comparison is not in it", tested->options.db);
        err = ERR_IO;
    }
    return err;
}

/* The name of a known bug is only shown. */
static const char *name_of(const struct kind *k)
{
    return *kind_bug_name(k) != '\0' ? kind_bug_name(k) : k->fingerprint;
}

/* Known bugs that share an identifier get a row each, although they have one trial. */
static bool share_row(const struct kind *k, const struct kind *other)
{
    return kinds_are_alike(k, other) && strcmp(name_of(k), name_of(other)) == 0;
}

static size_t runs_in_row(const struct campaign *c, const struct kind *k)
{
    size_t runs = 0;
    ARRAY_EACH (one, c->kinds) {
        runs += share_row(one, k) ? one->runs.count : 0;
    }
    return runs;
}

/* True if an earlier kind of the same campaign stands for this one, in a row or in its trial. */
static bool is_listed(const struct campaign *c, const struct kind *k, bool in_row)
{
    for (const struct kind *earlier = c->kinds.items; earlier < k; earlier++) {
        if (earlier->known == k->known && (in_row ? share_row : kinds_are_alike)(earlier, k)) {
            return true;
        }
    }
    return false;
}

/* Visits each failure once, those of the tested program first. *at begins as 0. */
static bool next_difference(const struct campaign *c, size_t *at, struct difference *d)
{
    while (*at < c->kinds.count + c->baseline->kinds.count) {
        bool is_own = *at < c->kinds.count;
        size_t index = (*at)++ - (is_own ? 0 : c->kinds.count);
        d->owner = is_own ? c : c->baseline;
        d->kind = &d->owner->kinds.items[index];
        d->runs = runs_in_row(c, d->kind);
        d->baseline_runs =
            comparison_named_runs(&c->comparison, d->kind->compared_as, kind_bug_name(d->kind));
        d->trial = is_own ? trial_of(c, d->kind) : NULL;
        if (!is_listed(d->owner, d->kind, true) && (is_own || d->runs == 0)) {
            return true;
        }
    }
    return false;
}

/* An inherited failure may have used up --max-failures before the runs that show a regression. */
static bool has_stopped_early(const struct campaign *c)
{
    return c->by_failures && c->done < c->total;
}

bool baseline_is_finished(const struct campaign *c)
{
    return c->baseline != NULL && !campaign_unfinished(c->baseline) && !c->by_signal;
}

bool baseline_has_tested_too_little(const struct campaign *c)
{
    bool untested = campaign_unfinished(c) || c->parts.count != c->baseline->parts.count ||
                    has_stopped_early(c) || goals_fail(c) || probes_fail(c);
    ARRAY_EACH (k, c->kinds) {
        untested = untested || (kind_counts(k) && trial_of(c, k) == NULL);
    }
    return untested;
}

int baseline_exit(const struct campaign *c)
{
    if (!baseline_is_finished(c)) {
        return BASELINE_MISTAKE;
    }
    bool untested = baseline_has_tested_too_little(c);
    ARRAY_EACH (k, c->kinds) {
        if (k->against_baseline == TEST_REGRESSION) {
            return BASELINE_WORSE;
        }
        untested = untested || kind_counts(k);
    }
    return untested ? BASELINE_UNTESTED : BASELINE_NO_WORSE;
}

static const char *side_of(const struct difference *d)
{
    return d->runs == 0 ? "baseline" : d->baseline_runs == 0 ? "tested" : "both";
}

static void tell_side(const struct campaign *c, const char *side, struct buf *out)
{
    const struct target *target = c->options.target;
    buf_printf(out, "%-9s %llu runs on %s (%s)\n", side, (unsigned long long)c->done,
               target != NULL ? target->title : "the built-in server",
               target != NULL ? target->name : "sim");
}

static void tell_baseline(const struct campaign *c, struct buf *out)
{
    tell_side(c->baseline, "baseline:", out);
    if (c->stored_runs > 0) {
        buf_printf(out, "          and %llu earlier runs that %s has\n",
                   (unsigned long long)c->stored_runs, c->options.db);
    }
}

/* Appends the command for a run in which only the tested build has failed. */
static void add_reproducer(const struct campaign *c, const struct trial *trial, struct buf *out)
{
    const struct reproducer *r = trial_best(trial);
    if (r == NULL) {
        const struct kind *k = &c->kinds.items[trial->kind];
        tell_command(c, &k->runs.items[k->shortest], "", out);
        return;
    }
    if (trial->saved == NULL) {
        uint64_t seed = r->recording != NULL ? r->from.seed : r->failing_seed;
        tell_command(c, &(struct failed_run){.part = r->from.part, .seed = seed}, "", out);
        return;
    }
    buf_add_str(out, "quorate run ");
    text_shell_path(out, trial->saved);
    buf_printf(out, " --seed %llu", (unsigned long long)r->failing_seed);
    target_add_options(c->options.target, out);
    app_commands_add_options(&c->options.apps, r->recording, out);
}

/* The rates are sums over all reproducers. */
static void tell_rates(const struct campaign *c, const struct trial *trial, struct buf *out)
{
    const struct reproducer *r = trial_best(trial);
    const struct sequential_test *test = &trial->test;
    size_t others = trial->reproducers.count - 1;
    buf_printf(out, "  %s%s", r->recording != NULL ? "the recording of " : "",
               c->parts.items[r->from.part].s->name);
    if (others > 0) {
        buf_printf(out, ", in turn with %zu other failed run%s,\n ", others,
                   others == 1 ? "" : "s");
    }
    if (trial->is_baseline_only && test->baseline_failures == test->rounds) {
        buf_printf(out, " fails with all of %llu fresh seeds on the baseline\n",
                   (unsigned long long)test->rounds);
    } else if (trial->is_baseline_only) {
        buf_printf(out, " fails with %llu of %llu fresh seeds on the baseline\n",
                   (unsigned long long)test->baseline_failures, (unsigned long long)test->rounds);
    } else {
        buf_printf(out,
                   " fails with %llu of %llu fresh seeds on the tested build, and %llu on the "
                   "baseline\n",
                   (unsigned long long)test->tested_failures, (unsigned long long)test->rounds,
                   (unsigned long long)test->baseline_failures);
    }
    if (others > 0 && trial->result != TEST_INHERITED) {
        buf_printf(out, "  in %llu of its own %llu seeds, only the tested build fails\n",
                   (unsigned long long)r->failures, (unsigned long long)r->rounds);
    }
    if (trial->earlier.rounds > 0) {
        buf_printf(out,
                   "  of %llu earlier seeds, %llu failed only on the tested build, and %llu only "
                   "on the baseline\n",
                   (unsigned long long)trial->earlier.rounds,
                   (unsigned long long)trial->earlier.tested_only,
                   (unsigned long long)trial->earlier.baseline_only);
    }
    if (r->cut_ns != INT64_MAX) {
        buf_printf(out, "  its runs ended after %llds of the timeline\n",
                   (long long)(r->cut_ns / SEC_NS));
    }
}

void baseline_tell_counts(const struct failure_counts *counts, struct buf *out)
{
    buf_printf(out,
               "  in %llu of %llu runs on the tested build, and in %llu of %llu on the baseline\n",
               (unsigned long long)counts->tested, (unsigned long long)counts->tested_runs,
               (unsigned long long)counts->baseline, (unsigned long long)counts->baseline_runs);
}

static const char *standing_words(const struct campaign *c, const struct kind *k)
{
    if (comparison_was_shown(&c->comparison, k->compared_as, kind_bug_name(k))) {
        return "the baseline has had it too";
    }
    return comparison_was_shown(&c->comparison, k->compared_as, NULL)
               ? "on the baseline it had another cause"
               : "it was seen only on the tested build";
}

void baseline_tell_failure(const struct campaign *c, const struct kind *k, struct buf *out)
{
    const struct trial *trial = trial_of(c, k);
    buf_printf(out, "%s: %s\n", kind_status(c, k), k->identifier);
    if (trial == NULL) {
        buf_printf(out, "  a run with the verdict %s is not compared\n", verdict_name(k->verdict));
        return;
    }
    if (trial->test.rounds > 0) {
        tell_rates(c, trial, out);
    } else if (trial->reproducers.count == 0 && trial->result == TEST_UNDECIDED) {
        buf_add_str(out, "  the baseline cannot run its scenario\n");
    } else if (c->baseline != c) {
        baseline_tell_counts(&trial->counts, out);
    }
    if (trial->result == TEST_UNDECIDED && trial->reproducers.count > 0) {
        buf_printf(out, "  %s; a campaign with other seeds and the same --db continues it\n",
                   standing_words(c, k));
    }
    if (trial->result != TEST_INHERITED) {
        buf_add_str(out, "  ");
        add_reproducer(c, trial, out);
        buf_add_str(out, "\n");
    }
}

static void tell_counts(const struct campaign *c, struct buf *out)
{
    struct difference d;
    if (c->kinds.count + c->baseline->kinds.count > 0) {
        buf_add_str(out, "\n  fails on  tested  baseline  failure\n");
    }
    for (size_t at = 0; next_difference(c, &at, &d);) {
        bool is_named = name_of(d.kind) != d.kind->fingerprint;
        buf_printf(out, "  %-8s  %6zu  %8zu  %s%s%s%s\n", side_of(&d), d.runs, d.baseline_runs,
                   d.kind->identifier, is_named ? ": " : "", is_named ? name_of(d.kind) : "",
                   d.kind->known ? " (--known)" : "");
        if (d.runs == 0) {
            buf_add_str(out, "      ");
            tell_command(d.owner, &d.kind->runs.items[d.kind->shortest], "", out);
            buf_add_str(out, "\n");
        }
    }
}

static const char *exit_words(const struct campaign *c, int code)
{
    bool has_inherited = false;
    bool has_undecided = false;
    ARRAY_EACH (trial, c->trials) {
        has_inherited |= trial->result == TEST_INHERITED;
        has_undecided |= trial->result == TEST_UNDECIDED && !trial->is_accepted;
    }
    switch (code) {
    case BASELINE_NO_WORSE:
        return has_inherited ? "no regression; failures are inherited from the baseline"
                             : "no failure that the baseline lacks";
    case BASELINE_WORSE: return "a failure is more frequent than on the baseline";
    case BASELINE_UNTESTED:
        if (has_inherited && !has_undecided && has_stopped_early(c)) {
            return "an inherited failure has stopped the campaign; run it without --max-failures";
        }
        return has_undecided ? "undecided whether a failure is more frequent than on the baseline"
                             : "the runs have tested too little";
    default: return "the comparison did not finish";
    }
}

void baseline_tell_result(const struct campaign *c, struct buf *out)
{
    tell_baseline(c, out);
    if (baseline_exit(c) > BASELINE_WORSE) {
        buf_printf(out, "%s\n", exit_words(c, baseline_exit(c)));
    }
}

void baseline_tell(const struct campaign *c, struct buf *out)
{
    struct difference d;
    tell_side(c, "tested:", out);
    tell_baseline(c, out);
    if (c->baseline == c) {
        buf_add_str(out, "          the same build, so these are the same runs\n");
    } else {
        campaign_tell_not_run(c->baseline, out);
    }
    tell_counts(c, out);
    differences_tell(c, out);
    for (size_t at = 0; next_difference(c, &at, &d) && at <= c->kinds.count;) {
        if ((!d.kind->known || kind_counts(d.kind)) && !is_listed(c, d.kind, false)) {
            buf_add_str(out, "\n");
            baseline_tell_failure(c, d.kind, out);
        }
    }
    buf_printf(out, "\nexit %d (%s)\n", baseline_exit(c), exit_words(c, baseline_exit(c)));
}

static void json_trial(const struct campaign *c, const struct trial *trial, struct json *j)
{
    struct buf command = {.mem = c->mem};
    add_reproducer(c, trial, &command);
    json_key_object(j, "trial");
    json_key_cstr(j, "scenario", c->parts.items[trial_best(trial)->from.part].s->name);
    json_key_u64(j, "reproducers", trial->reproducers.count);
    json_key_u64(j, "seeds", trial->test.rounds);
    if (!trial->is_baseline_only) {
        json_key_u64(j, "failed", trial->test.tested_failures);
    }
    json_key_u64(j, "baseline_failed", trial->test.baseline_failures);
    if (trial->saved != NULL) {
        json_key_cstr(j, "recording", trial->saved);
    }
    json_key_str(j, "command", buf_slice(&command));
    json_object_end(j);
    buf_fini(&command);
}

static void json_counts(const struct failure_counts *counts, struct json *j)
{
    json_key_object(j, "counts");
    json_key_u64(j, "failed", counts->tested);
    json_key_u64(j, "runs", counts->tested_runs);
    json_key_u64(j, "baseline_failed", counts->baseline);
    json_key_u64(j, "baseline_runs", counts->baseline_runs);
    json_object_end(j);
}

void baseline_json(const struct campaign *c, struct json *j)
{
    const struct target *target = c->baseline->options.target;
    struct difference d;
    json_key_object(j, "baseline");
    json_key_cstr(j, "platform", target != NULL ? target->name : "sim");
    json_key_bool(j, "identical", c->baseline == c);
    json_key_u64(j, "runs", c->baseline->done);
    json_key_u64(j, "stored_runs", c->stored_runs);
    json_key_array(j, "failures");
    for (size_t at = 0; next_difference(c, &at, &d);) {
        json_object(j);
        json_key_cstr(j, "failure", name_of(d.kind));
        json_key_cstr(j, "identifier", d.kind->identifier);
        json_key_cstr(j, "fails_on", side_of(&d));
        json_key_u64(j, "runs", d.runs);
        json_key_u64(j, "baseline_runs", d.baseline_runs);
        if (d.owner == c) {
            json_key_cstr(j, "status", kind_status(c, d.kind));
        }
        if (d.trial != NULL && trial_best(d.trial) != NULL) {
            json_trial(c, d.trial, j);
        }
        if (d.trial != NULL) {
            json_counts(&d.trial->counts, j);
        }
        json_object_end(j);
    }
    json_array_end(j);
    differences_json(c, j);
    json_object_end(j);
}

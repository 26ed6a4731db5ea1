/* The summary of a campaign on a terminal: quiet about what passed, complete about what failed, and
 * with the result on the last line. */
#include "base/each.h"
#include "base/map.h"
#include "base/text.h"
#include "impl.h"
#include "shipped/shipped.h"

#define WIDTH  100
#define INDENT 5
#define LABEL  9 /* the columns of "culprit: " and the like */

/* What a failure means for the campaign, in the order in which they are shown. */
enum standing {
    ACCEPTED,
    INHERITED,
    NO_RESULT, /* the run has the verdict undecided or unfinished */
    KNOWN_BUG,
    UNDECIDED,
    NEW,
    REGRESSION,
    STANDINGS
};

static enum standing standing_of(const struct campaign *c, const struct kind *k)
{
    if (!kind_counts(k)) {
        return k->known ? ACCEPTED : INHERITED;
    }
    if (k->verdict == VERDICT_UNDECIDED || k->verdict == VERDICT_UNFINISHED) {
        return NO_RESULT;
    }
    if (c->baseline != NULL) {
        return k->against_baseline == TEST_REGRESSION ? REGRESSION : UNDECIDED;
    }
    return k->match.bug != NULL ? KNOWN_BUG : NEW;
}

/* One bug of etcd may have several fingerprints. */
static bool share_entry(const struct campaign *c, const struct kind *a, const struct kind *b)
{
    return a == b || (a->match.bug != NULL && a->match.bug == b->match.bug &&
                      standing_of(c, a) == standing_of(c, b));
}

/* Returns the number of runs with this failure; 0 if an earlier kind stands for it. */
static size_t runs_of_entry(const struct campaign *c, const struct kind *k)
{
    struct map runs;
    map_init(&runs, c->mem);
    ARRAY_EACH (other, c->kinds) {
        if (other < k && share_entry(c, other, k)) {
            break;
        }
        for (size_t i = 0; i < other->runs.count && share_entry(c, other, k); i++) {
            map_put(&runs, other->runs.items[i].number, &other->runs.items[i]);
        }
    }
    const size_t count = runs.count;
    map_fini(&runs);
    return count;
}

static void add_paragraph(const char *text, size_t indent, struct buf *out)
{
    buf_printf(out, "%*s", (int)indent, "");
    text_wrap(out, text, INDENT, WIDTH - INDENT);
}

/* The runs --------------------------------------------------------------------------------------*/

static void tell_heading(const struct campaign *c, struct buf *out)
{
    campaign_plural(c->done, "run", out);
    if (c->parts.count == 1) {
        buf_printf(out, " of %s", c->parts.items[0].s->name);
    }
    buf_printf(out, " on %s", output_server(c->options.target));
    if (c->options.shards > 1) {
        buf_printf(out, "; shard %llu of %llu", (unsigned long long)c->options.shard,
                   (unsigned long long)c->options.shards);
    }
    buf_add_str(out, "\n");
    repeats_tell(c, out);
    unchecked_family_tell(c, out);
}

/* The user's own scenarios were written to be run, so each one that was not is named. */
static void tell_omissions(const struct campaign *c, struct buf *out)
{
    size_t shipped = 0;
    ARRAY_EACH (entry, c->not_run) {
        shipped += !entry->warns;
        if (entry->warns) {
            buf_add_str(out, "warning: ");
            not_run_title(c, entry, out);
            buf_add_str(out, "\n");
            add_paragraph(entry->reason, INDENT, out);
        }
    }
    ARRAY_EACH (part, c->parts) {
        if (part->not_done.list.count > 0 && !shipped_contains(part->s->path)) {
            buf_printf(out, "%s was not carried out as written:\n", part->s->name);
            not_done_sums_write(&part->not_done, "     ", out);
        }
    }
    if (shipped > 0 && campaign_exit(c) == 0) {
        campaign_plural(shipped, "shipped scenario", out);
        buf_add_str(out, " cannot run on this server or with these options (--verbose says why)\n");
    }
}

static void tell_outcomes(const struct campaign *c, struct buf *out)
{
    const struct harm_sum *worst = c->outcomes.harms;
    struct failed_run run = {0};
    if (c->outcomes.grades[GRADE_DEGRADED] + c->outcomes.grades[GRADE_BAD] == 0) {
        return;
    }
    buf_add_str(out, "\nThe faults had these effects on clients. None of them is a failure: no "
                     "guarantee was broken.\n");
    outcome_sums_write_harms(&c->outcomes, 2, out);
    while (worst->runs == 0) {
        worst++;
    }
    while (worst->scenario != NULL && worst->scenario != c->parts.items[run.part].s->name) {
        run.part++;
    }
    run.seed = worst->seed;
    buf_add_str(out, "In brackets is the worst run. To see the first one: ");
    tell_command(c, &run, "", out);
    buf_add_str(out, "\n");
}

/* The failures ----------------------------------------------------------------------------------*/

/* Appends one line for the failures that do not count: of etcd's known bugs, or the others. */
static void tell_tolerated(const struct campaign *c, enum standing standing, bool of_bugs,
                           const char *title, struct buf *out)
{
    struct buf text = {.mem = c->mem};
    ARRAY_EACH (k, c->kinds) {
        const size_t runs = runs_of_entry(c, k);
        if (standing_of(c, k) == standing && runs > 0 &&
            (standing == INHERITED || (k->match.bug != NULL) == of_bugs)) {
            buf_printf(&text, "%s %s (", text.len > 0 ? "," : title,
                       k->match.bug != NULL ? k->match.bug->name : k->identifier);
            campaign_plural(runs, "run", &text);
            buf_add_str(&text, ")");
        }
    }
    if (text.len > 0) {
        buf_add_str(out, "\n");
        add_paragraph(buf_cstr(&text), 0, out);
    }
    buf_fini(&text);
}

static void tell_known_bug(const struct kind *k, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    bug_match_write_title(&k->match, &text);
    buf_printf(&text, ": %s", k->match.bug->what);
    add_paragraph(buf_cstr(&text), INDENT, out);
    buf_fini(&text);
}

static void tell_comparison(const struct campaign *c, const struct kind *k, struct buf *out)
{
    const struct trial *trial = trial_of(c, k);
    struct buf text = {.mem = c->mem};
    if (trial == NULL) {
        return;
    }
    buf_printf(&text, "the baseline has it in %llu of ",
               (unsigned long long)trial->counts.baseline);
    campaign_plural(trial->counts.baseline_runs, "run", &text);
    if (trial->test.rounds > 0 && !trial->is_baseline_only) {
        buf_printf(&text,
                   "; repeated with %llu further seeds, it appeared with %llu here, and with "
                   "%llu on the baseline",
                   (unsigned long long)trial->test.rounds,
                   (unsigned long long)trial->test.tested_failures,
                   (unsigned long long)trial->test.baseline_failures);
    }
    if (trial->result == TEST_UNDECIDED) {
        buf_add_str(&text, trial->reproducers.count > 0
                               ? "; a campaign with other seeds and the same --db continues this"
                               : "; it cannot run this scenario");
    }
    buf_printf(out, "%*s%s", INDENT, "", "compare: ");
    text_wrap(out, buf_cstr(&text), INDENT + LABEL, WIDTH - INDENT - LABEL);
    buf_fini(&text);
}

static void tell_failure(const struct campaign *c, const struct kind *k, size_t runs,
                         struct buf *out)
{
    static const char *const labels[] = {[NO_RESULT] = "NO RESULT",
                                         [KNOWN_BUG] = "KNOWN BUG",
                                         [UNDECIDED] = "NEW OR INHERITED",
                                         [NEW] = "NEW",
                                         [REGRESSION] = "REGRESSION"};
    const enum standing standing = standing_of(c, k);
    const struct failed_run *best = &k->runs.items[k->shortest];
    buf_printf(out, "\n%s  %s  %s  (", labels[standing], verdict_name(k->verdict), k->identifier);
    campaign_number(runs, out);
    buf_add_str(out, " of ");
    campaign_plural(c->done, "run", out);
    buf_add_str(out, ")\n");
    if (k->match.bug != NULL) {
        tell_known_bug(k, out);
    } else {
        tell_reason(k->reason, &k->layout, k->rule, INDENT, out);
        bug_match_write(&k->match, INDENT, out);
    }
    if (k->match.bug == NULL && standing != NO_RESULT) {
        tell_origin(best, INDENT, out);
    }
    if (c->baseline != NULL && standing != NO_RESULT) {
        tell_comparison(c, k, out);
    }
    if (k->match.bug != NULL && standing == KNOWN_BUG) {
        buf_printf(out, "%*saccept:  add --known %s, or --known " CAMPAIGN_ETCD_BUGS " for all\n",
                   INDENT, "", k->match.bug->name);
    }
    buf_printf(out, "%*sagain:   ", INDENT, "");
    tell_command(c, best, k->verdict == VERDICT_NONDETERMINISTIC ? " --twice" : "", out);
    buf_add_str(out, "\n");
}

/* Sets how many failures have each standing. The worst one is the nearest to the last line. */
static void tell_failures(const struct campaign *c, size_t counts[STANDINGS], struct buf *out)
{
    tell_tolerated(c, ACCEPTED, true, "known bugs of etcd, accepted:", out);
    tell_tolerated(c, ACCEPTED, false, "accepted by --known:", out);
    tell_tolerated(c, INHERITED, false,
                   "inherited, because the baseline fails in the same way:", out);
    for (enum standing standing = 0; standing < STANDINGS; standing++) {
        for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
            ARRAY_EACH (k, c->kinds) {
                const bool is_due = standing_of(c, k) == standing && k->verdict == verdict;
                const size_t runs = is_due ? runs_of_entry(c, k) : 0;
                counts[standing] += runs > 0;
                if (runs > 0 && kind_counts(k)) {
                    tell_failure(c, k, runs, out);
                }
            }
        }
    }
}

/* The result ------------------------------------------------------------------------------------*/

static void add_count(size_t count, const char *one, const char *several, struct buf *text)
{
    if (count > 0) {
        buf_printf(text, "%s%zu %s", text->len > 0 ? ", " : "", count, count == 1 ? one : several);
    }
}

static void tell_result(const struct campaign *c, const size_t counts[STANDINGS], struct buf *out)
{
    struct buf text = {.mem = c->mem};
    add_count(counts[REGRESSION], "regression", "regressions", &text);
    add_count(counts[NEW], "new failure", "new failures", &text);
    add_count(counts[UNDECIDED], "failure that may be new", "failures that may be new", &text);
    add_count(counts[KNOWN_BUG], "known bug", "known bugs", &text);
    if (text.len == 0 && counts[NO_RESULT] > 0) {
        buf_add_str(&text, "no result");
    } else if (text.len == 0 && campaign_unfinished(c)) {
        buf_add_str(&text, "unfinished");
    } else if (text.len == 0 && c->baseline != NULL) {
        buf_add_str(&text,
                    campaign_exit(c) == 0 ? "no regression" : "the comparison is incomplete");
    } else if (text.len == 0 && campaign_exit(c) != 0) {
        buf_add_str(&text, "tested too little");
    } else if (text.len == 0) {
        buf_add_str(&text, c->kinds.count > 0 ? "no new failure" : "worst: pass");
    }
    add_count(counts[INHERITED], "inherited", "inherited", &text);
    add_count(counts[ACCEPTED], "accepted", "accepted", &text);
    tell_exit(c, buf_cstr(&text), out);
    buf_fini(&text);
}

static void tell_stop(const struct campaign *c, struct buf *out)
{
    if (campaign_unfinished(c)) {
        tell_stopped(c, out);
    } else if (c->done < c->total) {
        size_t unbegun = 0;
        ARRAY_EACH (part, c->parts) {
            unbegun += part->runs == 0;
        }
        tell_limit(c, out);
        if (unbegun > 0 && campaign_exit(c) == 0) {
            buf_printf(out, ", before %zu of the %zu scenarios had a run", unbegun, c->parts.count);
        }
        buf_add_str(out, "\n");
    }
}

static void tell_next(const struct campaign *c, struct buf *out)
{
    if (c->options.db != NULL && c->not_stored.len == 0) {
        buf_add_str(out, "report:  quorate report --campaign --db ");
        text_shell_word(out, c->options.db);
        buf_add_str(out, " -o report\n");
    }
    if (campaign_exit(c) == 0 && !c->options.is_sweep) {
        buf_printf(out, "next:    %s; --verbose shows what the runs covered\n",
                   c->by_time ? "search further with a longer --time"
                              : "search further with more --seeds");
    }
}

void campaign_digest(const struct campaign *c, struct buf *out)
{
    size_t counts[STANDINGS] = {0};
    tell_heading(c, out);
    tell_omissions(c, out);
    if (c->kinds.count == 0) {
        tell_outcomes(c, out);
    }
    if (campaign_exit(c) == 0) {
        situations_tell_missed(c, out);
    }
    if (c->options.probes || probes_fail(c)) {
        probes_tell(c, out);
    }
    if (c->options.rules) {
        rule_sums_write(&c->rules, out);
    }
    /* If runs have failed, their failures already say what was not tested. */
    if (goals_fail(c) && c->failing == 0) {
        goals_tell(c, false, out);
    }
    if (c->baseline != NULL) {
        differences_tell(c, out);
    }
    tell_failures(c, counts, out);
    buf_add_str(out, "\n");
    known_tell(c, out);
    tell_stop(c, out);
    if (c->baseline != NULL) {
        baseline_tell_result(c, out);
    }
    tell_next(c, out);
    tell_result(c, counts, out);
}

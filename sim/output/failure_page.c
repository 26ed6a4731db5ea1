/* The page of a failed run: the broken rule and its cause, what led to it, the state of every
 * member, a summary, and the commands for further analysis. */
#include "failure.h"
#include "rules/explain.h"

#include "base/macros.h"
#include "base/text.h"
#include "shipped/shipped.h"

/* So many last lines of a failed run's output say what failed and why. */
#define LAST_LINES    20
#define VERDICT_LINES 4 /* that follow the page */
#define SUMMARY_LEAST 5
/* On a terminal: the lines for the failure of an instance, and more for what has happened to it. */
#define INSTANCE_LINES 5
#define FATE_LINES     4

void page_text(const char *text, size_t indent, struct buf *out)
{
    if (*text != '\0') {
        buf_printf(out, "%*s", (int)indent, "");
        text_wrap(out, text, indent, PRINT_WIDTH - indent);
    }
}

/* Appends the line that names the broken rule and the time. */
static void page_title(const struct diagnosis *d, struct buf *out)
{
    const struct failure *f = d->failure;
    buf_add_str(out, "\n");
    if (f->verdict != VERDICT_UNMET && f->verdict != VERDICT_UNDECIDED) {
        buf_add_str(out, "FAIL  ");
    }
    buf_printf(out, "%.*s", (int)strcspn(d->text, "\n"), d->text);
    if (f->verdict != VERDICT_UNMET) {
        buf_add_str(out, "   at ");
        format_time(d->journal, d->failed_ns, out);
        buf_printf(out, "s  event %llu", (unsigned long long)d->event);
    }
    buf_add_str(out, "\n");
}

/* Appends what the checker says below the title, before the line `end`. */
static void page_details(const struct diagnosis *d, bool with_law, size_t end, struct buf *out)
{
    /* A wrong answer that is blamed on the machine has no law, and is shown with its whole text. */
    const struct contradiction *proof = d->failure->layout.law != 0 ? d->proof.calls : NULL;
    struct slice rest = reason_from(d->text, 1);
    struct buf text = {.mem = out->mem};
    for (size_t i = 1; i < end && rest.len > 0; i++) {
        struct slice line = slice_cut(&rest, '\n');
        /* The checker's own calls give way to those of the proof. */
        if (i == d->failure->layout.law ? with_law : proof == NULL) {
            buf_add_slice(&text, line);
            buf_add_u8(&text, '\n');
        }
    }
    if (proof != NULL) {
        buf_printf(&text, "%s%s\n%s", proof->objection.what,
                   with_law && proof->regardless ? CONTRADICTION_PROVISO : "",
                   proof->objection.model);
    }
    page_text(buf_cstr(&text), 4, out);
    page_text(d->operations, 4, out);
}

static void add_first_lines(struct slice text, size_t most, struct buf *out)
{
    for (size_t i = 0; i < most && text.len > 0; i++) {
        buf_add_slice(out, slice_cut(&text, '\n'));
        buf_add_u8(out, '\n');
    }
}

/* Appends the first `head` bytes, and as many of the last lines as then fit into `most` lines. */
static void add_newest_lines(struct slice text, size_t head, size_t most, struct buf *out)
{
    size_t taken = page_count_lines(slice_of(text.ptr, head));
    buf_add(out, text.ptr, head);
    if (taken < most) {
        add_first_lines(last_lines_of(slice_from(text, head), most - taken), most, out);
    }
}

/* Appends what the checker says, in at most half of the lines unless there is nothing else to say.
 */
static void add_checker_lines(const struct diagnosis *d, size_t room, struct buf *out)
{
    struct buf details = {.mem = out->mem};
    page_details(d, false, SIZE_MAX, &details);
    if (d->failure->layout.tail != 0) {
        struct buf head = {.mem = out->mem};
        page_details(d, false, d->failure->layout.tail, &head);
        add_newest_lines(buf_slice(&details), head.len, room, out);
        return;
    }
    add_first_lines(buf_slice(&details), d->findings.text_says_most ? room - 2 : (room + 1) / 2,
                    out);
}

static void page_meanwhile(const struct journal *journal, const char *meanwhile, struct buf *out)
{
    struct buf line = {.mem = out->mem};
    const char *nothing =
        journal_can(journal, SEES_ROLES) ? "no fault, restart or election" : "no fault or restart";
    buf_printf(&line, "meanwhile: %s", *meanwhile != '\0' ? meanwhile : nothing);
    page_text(buf_cstr(&line), 4, out);
}

/* A run of built-in members is repeated with recording to explain its failure. */
static bool shows_events(const struct journal *journal)
{
    return journal->member_count == 0 || journal->record != NULL ||
           journal_can(journal, RUNS_PROGRAM);
}

/* Returns the top ranks of the evidence, in about `room` lines and `more` for events alone. */
static struct slice summary_of(const struct diagnosis *d, size_t room, size_t more, struct mem *mem)
{
    struct buf summary = {.mem = mem};
    if (d->diverged.text != NULL) {
        page_divergence_briefly(d, &summary);
    } else {
        add_checker_lines(d, more > 0 ? MIN(room, INSTANCE_LINES) : room, &summary);
    }
    if (d->findings.meanwhile != NULL && *d->findings.meanwhile == '\0') {
        page_meanwhile(d->journal, "", &summary);
    }
    if (more > 0 && d->findings.events.count > 0) {
        buf_add_str(&summary, "  what led to it\n");
    }
    page_top_ranks(d, shows_events(d->journal), room + more, &summary);
    return buf_slice(&summary);
}

static bool is_expectation(const struct failure *f)
{
    return strncmp(f->checker, "expect/", strlen("expect/")) == 0;
}

/* The other expectations of the scenario that were not met. They are checked together at the end of
 * the run, so that none follows from another one. */
static void page_others(const struct journal *journal, const struct failure *f, struct buf *out)
{
    struct buf text;
    buf_init(&text, journal->mem);
    for (size_t i = 0; i < journal->failures.count && is_expectation(f); i++) {
        const struct failure *other = &journal->failures.items[i];
        if (other == f || !is_expectation(other) || other->acceptance != NOT_ACCEPTED) {
            continue;
        }
        buf_clear(&text);
        format_names(journal, other->text, &text);
        if (other->layout.why != 0) {
            text.len -= reason_from(buf_cstr(&text), other->layout.why).len + 1;
        }
        size_t first = strcspn(buf_cstr(&text), "\n");
        buf_printf(out, "\n%.*s\n", (int)first, buf_cstr(&text));
        page_text(buf_cstr(&text) + first + (first < text.len ? 1 : 0), 4, out);
    }
    buf_fini(&text);
}

static void page_origin(const struct diagnosis *d, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    buf_printf(&text, "%s; culprit: %s", d->when, d->culprit);
    page_text(buf_cstr(&text), 4, out);
}

/* The other failures of a run on an unmodified server. */
static void page_further(const struct journal *journal, struct buf *out)
{
    struct run_summary sum = journal_summary(journal);
    for (size_t i = 0; i < sum.further_count; i++) {
        const struct diagnosis *d = diagnosis_of(journal, failure_of(journal, &sum.further[i]));
        buf_printf(out, "\nALSO  %.*s\n", (int)strcspn(d->text, "\n"), d->text);
        page_details(d, true, SIZE_MAX, out);
        page_origin(d, out);
        bug_match_write(&sum.further[i].match, 4, out);
        if (d->proof.calls != NULL) {
            page_contradiction(d, out);
        }
    }
}

/* One line for each failure that the page does not show in full. */
static void page_secondary(const struct journal *journal, const struct failure *worst,
                           struct buf *out)
{
    const struct run_summary sum = journal_summary(journal);
    const char *heading = "\nalso failed, possibly as a consequence (details with --json):\n";
    for (size_t i = 0; i < sum.secondary_count; i++) {
        const char *fingerprint = sum.further[sum.further_count + i].fingerprint;
        if (!is_expectation(worst) || !slice_starts_with(slice_str(fingerprint), "expect/")) {
            buf_printf(out, "%s    %s\n", heading, fingerprint);
            heading = "";
        }
    }
}

/* Points to the first failure above that is no known bug, if the worst one is. */
static void page_new_beside(const struct journal *journal, struct buf *out)
{
    const struct run_summary sum = journal_summary(journal);
    if (sum.match.bug != NULL && sum.further_count > 0 && sum.further->match.bug == NULL) {
        buf_printf(out, "new:     %s, under ALSO above, is no known bug\n",
                   sum.further->fingerprint);
    }
}

static void page_network(const struct diagnosis *d, struct buf *out)
{
    if (*d->network != '\0') {
        buf_add_str(out, "network: ");
        text_wrap(out, d->network, strlen("network: "), PRINT_WIDTH - strlen("network: "));
    }
}

/* The commands on the page with which the user can repeat and analyse the run. */

static void page_commands(const struct diagnosis *d, struct buf *out)
{
    const struct journal *journal = d->journal;
    const struct failure *f = d->failure;
    char until[32] = "";
    unsigned long long seed = journal->options.seed;
    if (journal->options.until_ns != INT64_MAX) {
        duration_format(until, sizeof(until), journal->options.until_ns);
    }
    page_network(d, out);
    buf_add_str(out, "fingerprint: ");
    run_identifier(f->checker, &f->cause, out);
    buf_add_str(out, "\n");
    bug_match_write(&f->match, 0, out);
    page_new_beside(journal, out);
    buf_add_str(out, "explain: ");
    rule_write_command(f->row, out);
    buf_add_str(out, "\n");
    if (journal->stored.path != NULL) {
        buf_printf(out, "saved:   %s   (run %s)\n", journal->stored.path, journal->stored.id);
        if (journal->stored.kept_from > 0) {
            buf_printf(
                out, "         without the trace of the first %llu events: --keep-bytes is %llu\n",
                (unsigned long long)journal->stored.kept_from - 1,
                (unsigned long long)journal->options.keep_bytes);
        }
    }
    buf_add_str(out, "again:   quorate run ");
    shipped_add_argument(out, journal->s->path);
    buf_printf(out, " --seed %llu%s%s%s%s", seed, journal->s->case_name != NULL ? " --case " : "",
               journal->s->case_name != NULL ? journal->s->case_name : "",
               *until != '\0' ? " --until " : "", until);
    if (journal->options.events_limit != 0 && journal->options.events_limit != UINT64_MAX) {
        buf_printf(out, " --max-events %llu", (unsigned long long)journal->options.events_limit);
    }
    buf_add_str(out, journal->options.known_options != NULL ? journal->options.known_options : "");
    target_add_options(journal->options.target, out);
    app_commands_add_options(&journal->options.apps, journal->s, out);
    buf_add_u8(out, '\n');
    if (journal->stored.path == NULL) {
        return;
    }
    bool logs = journal_can(journal, RUNS_PROGRAM) || journal_has_applications(journal);
    buf_printf(out, "%s quorate replay --db ", logs ? "logs:   " : "stop at:");
    text_shell_word(out, journal->stored.path);
    buf_add_u8(out, ' ');
    text_shell_word(out, journal->stored.id);
    if (logs) {
        buf_add_str(out, journal_has_applications(journal) ? " --kinds log,request,answer"
                                                           : " --kinds log");
    } else {
        buf_printf(out, " --break %llu", (unsigned long long)d->event);
    }
    if (journal_can(journal, HAS_VIRTUAL_TIME)) {
        app_commands_add_options(&journal->options.apps, journal->s, out);
    }
    buf_add_u8(out, '\n');
}

/* Appends the command that lists the calls around those of the page. */
static void page_calls_command(const struct diagnosis *d, struct buf *out)
{
    const struct journal *journal = d->journal;
    struct buf key = {.mem = out->mem};
    if (journal->stored.path == NULL || !d->findings.is_about_calls ||
        (!journal_can(journal, HAS_VIRTUAL_TIME) && journal->stored.calls.len == 0)) {
        return;
    }
    buf_add_str(out, "  all calls: quorate replay --db ");
    text_shell_word(out, journal->stored.path);
    buf_add_u8(out, ' ');
    text_shell_word(out, journal->stored.id);
    bool has_key = d->findings.key.len > 0;
    for (size_t i = 0; i < d->findings.key.len; i++) {
        uint8_t c = d->findings.key.ptr[i];
        buf_printf(&key, c >= ' ' && c <= '~' && c != '\\' ? "%c" : "\\x%02x", c);
    }
    buf_add_str(out, has_key ? " --key " : " --calls");
    if (has_key) {
        text_shell_word(out, buf_cstr(&key));
    }
    if (journal_can(journal, HAS_VIRTUAL_TIME)) {
        app_commands_add_options(&journal->options.apps, journal->s, out);
    }
    buf_add_u8(out, '\n');
}

static void page_safety(const struct journal *journal, const struct failure *f, struct buf *out)
{
    size_t left = 0;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        bool has_run = journal->steps[i].fired_ns != NEVER_NS || journal->steps[i].checked;
        left += has_run || journal->s->steps[i].is_asked ? 0 : 1;
    }
    uint64_t unsafe = checks_violations(journal);
    unsafe += unsafe == 0 && f->verdict == VERDICT_UNSAFE ? 1 : 0;
    const struct run_summary sum = journal_summary(journal);
    for (size_t i = 0; i < sum.further_count; i++) {
        unsafe += sum.further[i].rule->verdict == VERDICT_UNSAFE;
    }
    buf_printf(out, "\nsafety: %llu violation%s in %llu events; %zu later step%s not run\n",
               (unsigned long long)unsafe, unsafe == 1 ? "" : "s",
               (unsigned long long)checks_count(journal), left, left == 1 ? "" : "s");
}

static void page_evidence(const struct diagnosis *d, struct buf *out)
{
    const struct journal *journal = d->journal;
    if (journal->member_count == 0) {
        page_events(d, out);
        return;
    }
    if (d->proof.calls != NULL) {
        page_contradiction(d, out);
    }
    if (d->findings.meanwhile != NULL) {
        page_meanwhile(d->journal, d->findings.meanwhile, out);
    }
    page_reasons(d, out);
    if (shows_events(journal)) {
        page_events(d, out);
        page_calls_command(d, out);
        page_requests(d, out);
    }
    if (d->findings.has_causes) {
        page_causes(d, out);
    }
    if (journal->record != NULL) {
        page_states(d, out);
    } else if (d->failure->violation != NULL) {
        buf_printf(out, "\nstate of every member\n%s", d->failure->violation->state);
    }
    page_further(journal, out);
}

/* Names each other failure, for a page that shows only the summary of the worst. */
static void page_other_titles(const struct diagnosis *d, struct buf *out)
{
    const struct run_summary sum = journal_summary(d->journal);
    struct buf text = {.mem = out->mem};
    for (size_t i = 0; i < sum.further_count + sum.secondary_count; i++) {
        buf_clear(&text);
        format_names(d->journal, sum.further[i].reason, &text);
        text.len = strcspn(buf_cstr(&text), "\n");
        if (sum.further[i].match.bug != NULL) {
            buf_add_str(&text, " (a known bug)");
        }
        buf_add_str(out, "ALSO  ");
        text_wrap(out, buf_cstr(&text), strlen("ALSO  "), PRINT_WIDTH - strlen("ALSO  "));
    }
}

void write_failure_analysis(const struct journal *journal, struct buf *out)
{
    const struct failure *f = journal_worst_failure(journal);
    if (f == NULL) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct diagnosis *d = diagnosis_of(journal, f);
    struct buf text = {.mem = mem_pool_mem(pool)};
    page_divergence(d, &text);
    page_evidence(d, &text);
    page_damages(d, &text);
    buf_add_slice(out, slice_from(buf_slice(&text), text.len > 0 && text.ptr[0] == '\n'));
    mem_pool_free(pool);
}

static void page_full(const struct diagnosis *d, struct buf *out)
{
    page_title(d, out);
    page_divergence(d, out);
    /* The whole output of a failed command stands above the page. */
    const struct failure *f = d->failure;
    bool repeats_output =
        f->layout.tail != 0 && command_with_output(d->journal) != NULL &&
        (f->row == rule_at(RULE_APPLICATION_EXIT) || f->row == rule_at(RULE_APPLICATION_ENDS));
    page_details(d, true, repeats_output ? f->layout.tail - 1 : SIZE_MAX, out);
    page_others(d->journal, d->failure, out);
    page_evidence(d, out);
    if (d->journal->member_count > 0) {
        page_safety(d->journal, d->failure, out);
    }
    page_secondary(d->journal, d->failure, out);
    page_inspection(d, out);
}

void print_failure_page(const struct journal *journal, enum page_length length, struct buf *out)
{
    const struct failure *f = journal_worst_failure(journal);
    if (f == NULL) {
        return;
    }
    const struct diagnosis *d = diagnosis_of(journal, f);
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct buf page = {.mem = mem_pool_mem(pool)};
    struct buf commands = {.mem = page.mem};
    struct buf origin = {.mem = page.mem};
    page_commands(d, &commands);
    page_origin(d, &origin);
    const size_t after = page_count_lines(buf_slice(&commands)) + VERDICT_LINES;
    const size_t origin_lines = page_count_lines(buf_slice(&origin));
    /* The line `seen` of a known bug has the member and the time, so its evidence comes first. */
    const size_t taken = after + 1 + (f->match.bug == NULL ? origin_lines : 0);
    const size_t room = taken + SUMMARY_LEAST < LAST_LINES ? LAST_LINES - taken : SUMMARY_LEAST;
    const size_t more = length == PAGE_CONCISE && f->instance != NULL ? FATE_LINES : 0;
    const struct slice summary = summary_of(d, room, more, page.mem);

    if (length == PAGE_FULL) {
        page_full(d, &page);
    }
    if (length == PAGE_CONCISE) {
        page_title(d, &page);
        add_first_lines(summary, room + more, &page);
        page_other_titles(d, &page);
        buf_add_str(&page,
                    "    (only the most telling lines; --verbose shows the full analysis)\n");
        page_inspection(d, &page);
    } else if (length == PAGE_BRIEF ||
               page_count_lines(slice_from(buf_slice(&page), 1)) + after > LAST_LINES) {
        buf_printf(&page, "\nin short: %.*s\n", (int)strcspn(d->text, "\n"), d->text);
        add_first_lines(summary, room, &page);
        if (f->match.bug == NULL || page_count_lines(summary) + origin_lines <= room) {
            buf_add_slice(&page, buf_slice(&origin));
        }
    }
    buf_add_slice(out, buf_slice(&page));
    buf_add_slice(out, buf_slice(&commands));
    mem_pool_free(pool);
}

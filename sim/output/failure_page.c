/* The page of a failed run: the broken rule and its cause, what led to it, the state of every
 * member, a summary, and the commands for further analysis. */
#include "failure.h"
#include "rules/explain.h"

#include "base/text.h"

#define SUMMARY_LINES 7

void page_text(const char *text, size_t indent, struct buf *out)
{
    if (*text != '\0') {
        buf_printf(out, "%*s", (int)indent, "");
        text_wrap(out, text, indent, PRINT_WIDTH - indent);
    }
}

/* Appends the line that names the broken rule and the time. */
static void page_title(const struct scene *scene, struct buf *out)
{
    const struct failure *f = scene->f;
    buf_add_str(out, "\n");
    if (f->verdict != VERDICT_UNMET && f->verdict != VERDICT_UNDECIDED) {
        buf_add_str(out, "FAIL  ");
    }
    buf_printf(out, "%.*s", (int)strcspn(scene->text, "\n"), scene->text);
    if (f->verdict != VERDICT_UNMET) {
        buf_add_str(out, "   at ");
        format_time(scene->journal, scene->time_ns, out);
        buf_printf(out, "s  event %llu", (unsigned long long)f->event);
    }
    buf_add_str(out, "\n");
}

/* Appends what the judge says below the title. */
static void page_details(const struct scene *scene, bool with_law, struct buf *out)
{
    struct slice rest = slice_str(scene->text);
    struct buf text = {.mem = scene->mem};
    (void)slice_cut(&rest, '\n');
    if (slice_starts_with(rest, "rule: ")) {
        struct slice law = slice_cut(&rest, '\n');
        buf_add_slice(&text, with_law ? law : slice_of("", 0));
        buf_add_str(&text, with_law ? "\n" : "");
    }
    /* The judge's own calls give way to those of the contradiction. */
    buf_add_slice(&text,
                  scene->has_calls ? slice_str(scene->journal->contradiction.objection) : rest);
    page_text(buf_cstr(&text), 4, out);
}

static size_t count_lines(struct slice text)
{
    size_t count = 0;
    for (; text.len > 0; count++) {
        (void)slice_cut(&text, '\n');
    }
    return count;
}

static void add_first_lines(struct slice text, size_t most, struct buf *out)
{
    for (size_t i = 0; i < most && text.len > 0; i++) {
        buf_add_slice(out, slice_cut(&text, '\n'));
        buf_add_u8(out, '\n');
    }
}

/* Repeats the beginning of a long page, so that the last 20 lines of the output have it. */
static void page_summary(const struct scene *scene, bool has_cause, struct buf *out)
{
    struct buf details = {.mem = scene->mem};
    size_t lines = count_lines(buf_slice(&scene->summary));
    size_t least = has_cause ? 0 : SUMMARY_LINES / 2;
    lines = lines < SUMMARY_LINES - least ? lines : SUMMARY_LINES - least;
    page_details(scene, false, &details);
    size_t told = count_lines(buf_slice(&details));
    told = has_cause ? 0 : told < SUMMARY_LINES - lines ? told : SUMMARY_LINES - lines;
    buf_printf(out, "\nin short: %.*s\n", (int)strcspn(scene->text, "\n"), scene->text);
    add_first_lines(buf_slice(&details), told, out);
    add_first_lines(buf_slice(&scene->summary), SUMMARY_LINES - told, out);
}

static bool is_expectation(const struct failure *f)
{
    return strncmp(f->checker, "expect/", strlen("expect/")) == 0;
}

/* The other expectations of the scenario that were not met. They are judged together at the end of
 * the run, so that none follows from another one. */
static void page_others(const struct journal *journal, const struct failure *f, struct buf *out)
{
    struct buf text;
    buf_init(&text, journal->mem);
    for (size_t i = 0; i < journal->failures.count && is_expectation(f); i++) {
        const struct failure *other = &journal->failures.items[i];
        if (other == f || !is_expectation(other)) {
            continue;
        }
        buf_clear(&text);
        format_names(journal, other->text, &text);
        char *why = strstr(buf_cstr(&text), "\nwhy ");
        text.len = why != NULL ? (size_t)(why - buf_cstr(&text)) : text.len;
        size_t first = strcspn(buf_cstr(&text), "\n");
        buf_printf(out, "\n%.*s\n", (int)first, buf_cstr(&text));
        page_text(buf_cstr(&text) + first + (first < text.len ? 1 : 0), 4, out);
    }
    buf_fini(&text);
}

/* The other safety rules that a run on real processes has broken. */
static void page_further(const struct journal *journal, struct buf *out)
{
    struct run_summary sum = journal_summary(journal);
    struct buf text = {.mem = journal->mem};
    for (size_t i = 0; i < sum.further_count; i++) {
        buf_clear(&text);
        format_names(journal, sum.further[i].reason, &text);
        size_t first = strcspn(buf_cstr(&text), "\n");
        buf_printf(out, "\nALSO  %.*s\n", (int)first, buf_cstr(&text));
        page_text(buf_cstr(&text) + first + (first < text.len ? 1 : 0), 4, out);
        bug_match_write(&sum.further[i].match, 4, out);
    }
    buf_fini(&text);
}

/* The commands on the page with which the user can repeat and analyse the run. */

static void page_commands(const struct journal *journal, const struct failure *f, struct buf *out)
{
    char until[32] = "";
    unsigned long long seed = journal->options.seed;
    if (journal->options.until_ns != INT64_MAX) {
        duration_format(until, sizeof(until), journal->options.until_ns);
    }
    buf_printf(out, "\nfingerprint: %s\n", f->checker);
    bug_match_write(&f->match, 0, out);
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
    text_shell_path(out, journal->s->path);
    buf_printf(out, " --seed %llu%s%s%s%s", seed, journal->s->case_name != NULL ? " --case " : "",
               journal->s->case_name != NULL ? journal->s->case_name : "",
               *until != '\0' ? " --until " : "", until);
    if (journal->options.events_limit != 0 && journal->options.events_limit != UINT64_MAX) {
        buf_printf(out, " --max-events %llu", (unsigned long long)journal->options.events_limit);
    }
    target_add_options(journal->options.target, out);
    app_commands_add_options(&journal->options.apps, journal->s, out);
    buf_add_u8(out, '\n');
    if (journal->stored.path == NULL) {
        return;
    }
    bool logs = journal_is_unmodified(journal) || journal_has_applications(journal);
    buf_printf(out, "%s quorate replay --db ", logs ? "logs:   " : "stop at:");
    text_shell_word(out, journal->stored.path);
    buf_add_u8(out, ' ');
    text_shell_word(out, journal->stored.id);
    if (logs) {
        buf_add_str(out, journal_has_applications(journal) ? " --kinds log,request,answer"
                                                           : " --kinds log");
    } else {
        buf_printf(out, " --break %llu", (unsigned long long)f->event);
    }
    if (!journal_is_real(journal)) {
        app_commands_add_options(&journal->options.apps, journal->s, out);
    }
    buf_add_u8(out, '\n');
}

static void page_safety(const struct journal *journal, const struct failure *f, struct buf *out)
{
    size_t left = 0;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        left += journal->steps[i].fired_ns == NEVER_NS && !journal->steps[i].judged ? 1 : 0;
    }
    uint64_t unsafe = checks_violations(journal);
    unsafe += unsafe == 0 && f->verdict == VERDICT_UNSAFE ? 1 : 0;
    unsafe += journal_summary(journal).further_count;
    buf_printf(out, "\nsafety: %llu violation%s in %llu events; %zu later step%s not run\n",
               (unsigned long long)unsafe, unsafe == 1 ? "" : "s",
               (unsigned long long)checks_count(journal), left, left == 1 ? "" : "s");
}

static void page_evidence(struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    bool recorded = journal->record != NULL;
    if (scene->has_calls) {
        page_contradiction(scene, out);
    }
    if (recorded) {
        page_reasons(scene, out);
    }
    if (recorded || journal_is_unmodified(journal)) {
        page_history(scene, out);
    }
    if (scene->topic->of_service && (recorded || journal_is_unmodified(journal))) {
        page_requests(scene, out);
    }
    /* The chain of causes within an unmodified program is not known. */
    if (recorded && (!journal_is_polled(journal) || scene->topic->of_service)) {
        page_events(journal, scene->f, out);
    }
    if (recorded) {
        page_states(journal, scene->f, out);
    } else if (scene->f->state != NULL) {
        buf_printf(out, "\nstate of every member\n%s", scene->f->state);
    }
}

void print_failure_page(const struct journal *journal, struct buf *out)
{
    const struct failure *f = journal_worst_failure(journal);
    if (f == NULL) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct scene scene = scene_of(journal, f, mem_pool_mem(pool));
    size_t start = out->len;
    page_title(&scene, out);
    bool has_cause = page_divergence(&scene, out);
    scene.topic = has_cause ? &topic_of_divergence : scene.topic;
    page_details(&scene, true, out);
    page_others(journal, f, out);
    page_evidence(&scene, out);
    page_further(journal, out);
    page_safety(journal, f, out);
    if (count_lines(slice_from(buf_slice(out), start)) > SUMMARY_LINES + 4) {
        page_summary(&scene, has_cause, out);
    }
    page_commands(journal, f, out);
    mem_pool_free(pool);
}

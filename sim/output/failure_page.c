/* The page of a failed run: the broken rule and its cause, what led to it, the state of every
 * member, a summary, and the commands for further analysis. */
#include "failure.h"
#include "rules/explain.h"

#include "base/text.h"
#include "shipped/shipped.h"

/* So many last lines of a failed run's output say what failed and why. */
#define LAST_LINES    20
#define VERDICT_LINES 4 /* that follow the page */
#define SUMMARY_LEAST 5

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
        format_time(scene->journal, scene->failed_ns, out);
        buf_printf(out, "s  event %llu", (unsigned long long)scene->event);
    }
    buf_add_str(out, "\n");
}

/* Appends what the checker says below the title, before the line `end`. */
static void page_details(const struct scene *scene, bool with_law, size_t end, struct buf *out)
{
    /* A wrong answer that is blamed on the machine has no law, and is shown with its whole text. */
    const struct contradiction *proof = scene->f->layout.law != 0 ? scene->proof : NULL;
    struct slice rest = reason_from(scene->text, 1);
    struct buf text = {.mem = scene->mem};
    for (size_t i = 1; i < end && rest.len > 0; i++) {
        struct slice line = slice_cut(&rest, '\n');
        /* The checker's own calls give way to those of the proof. */
        if (i == scene->f->layout.law ? with_law : proof == NULL) {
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
    page_text(scene->operations, 4, out);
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

/* Begins the summary with what the checker says, in at most half of its lines unless the page has
 * nothing else to say. */
static void begin_summary(struct scene *scene)
{
    struct buf details = {.mem = scene->mem};
    bool has_more =
        scene->topic->clues[0] != CLUE_END_OF_LIST && scene->f->verdict != VERDICT_ABORTED;
    page_details(scene, false, SIZE_MAX, &details);
    if (scene->f->layout.tail != 0) {
        struct buf head = {.mem = scene->mem};
        page_details(scene, false, scene->f->layout.tail, &head);
        add_newest_lines(buf_slice(&details), head.len, scene->summary_room, &scene->summary);
        return;
    }
    add_first_lines(buf_slice(&details),
                    has_more ? (scene->summary_room + 1) / 2 : scene->summary_room - 2,
                    &scene->summary);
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
        if (other == f || !is_expectation(other)) {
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

static void page_origin(const struct scene *scene, struct buf *out)
{
    struct buf text = {.mem = scene->mem};
    origin_write_interval(scene, &text);
    buf_add_str(&text, "; culprit: ");
    origin_write_culprit(scene, &text);
    page_text(buf_cstr(&text), 4, out);
}

/* The other failures of a run on an unmodified server. */
static void page_further(const struct journal *journal, struct mem *mem, struct buf *out)
{
    struct run_summary sum = journal_summary(journal);
    for (size_t i = 0; i < sum.further_count; i++) {
        const struct failure *f = failure_of(journal, &sum.further[i]);
        const struct scene scene = scene_of(journal, f, mem);
        const struct scene traced = scene_with_origin(journal, f, mem);
        buf_printf(out, "\nALSO  %.*s\n", (int)strcspn(scene.text, "\n"), scene.text);
        page_details(&scene, true, SIZE_MAX, out);
        page_origin(&traced, out);
        bug_match_write(&sum.further[i].match, 4, out);
        if (scene.proof != NULL) {
            page_contradiction(&scene, out);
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

/* The commands on the page with which the user can repeat and analyse the run. */

static void page_commands(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct failure *f = scene->f;
    char until[32] = "";
    unsigned long long seed = journal->options.seed;
    if (journal->options.until_ns != INT64_MAX) {
        duration_format(until, sizeof(until), journal->options.until_ns);
    }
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
        buf_printf(out, " --break %llu", (unsigned long long)scene->event);
    }
    if (journal_can(journal, HAS_VIRTUAL_TIME)) {
        app_commands_add_options(&journal->options.apps, journal->s, out);
    }
    buf_add_u8(out, '\n');
}

/* Appends the command that lists the calls around those of the page. */
static void page_calls_command(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    struct buf key = {.mem = scene->mem};
    if (journal->stored.path == NULL ||
        (scene->call == CALL_NONE && scene->f->calls.client == NULL) ||
        (!journal_can(journal, HAS_VIRTUAL_TIME) && journal->stored.calls.len == 0)) {
        return;
    }
    buf_add_str(out, "  all calls: quorate replay --db ");
    text_shell_word(out, journal->stored.path);
    buf_add_u8(out, ' ');
    text_shell_word(out, journal->stored.id);
    bool has_key = scene->subjects.key_count > 0 && scene_has_clue(scene, CLUE_WRITES);
    for (size_t i = 0; has_key && i < scene->subjects.keys[0].len; i++) {
        uint8_t c = scene->subjects.keys[0].ptr[i];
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
        left += journal->steps[i].fired_ns == NEVER_NS && !journal->steps[i].checked ? 1 : 0;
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

static void page_evidence(struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    bool recorded = journal->record != NULL;
    unsigned parts = scene->topic->parts;
    page_suspects(scene, out);
    if (journal->member_count == 0) {
        page_history(scene, out);
        return;
    }
    if (scene->proof != NULL) {
        struct buf meanwhile = {.mem = scene->mem};
        page_contradiction(scene, out);
        bool any = scene->diverged.text != NULL || page_meanwhile(scene, &meanwhile);
        buf_add_slice(out, buf_slice(&meanwhile));
        buf_add_str(&scene->summary, any ? "" : buf_cstr(&meanwhile));
    }
    if (recorded) {
        page_reasons(scene, out);
    }
    if (recorded || journal_can(journal, RUNS_PROGRAM)) {
        page_history(scene, out);
        page_calls_command(scene, out);
    }
    if ((parts & PART_REQUESTS) != 0 && (recorded || journal_can(journal, RUNS_PROGRAM))) {
        page_requests(scene, out);
    }
    if (recorded &&
        (parts &
         (!journal_can(journal, SEES_EVENTS) ? PART_REQUESTS : PART_REQUESTS | PART_EVENTS)) != 0) {
        page_events(journal, scene->f, out);
    }
    if (recorded) {
        page_states(scene, out);
    } else if (scene->f->violation != NULL) {
        buf_printf(out, "\nstate of every member\n%s", scene->f->violation->state);
    }
}

/* Names each other failure, for a page that shows only the summary of the worst. */
static void page_other_titles(const struct scene *scene, struct buf *out)
{
    const struct run_summary sum = journal_summary(scene->journal);
    struct buf text = {.mem = scene->mem};
    for (size_t i = 0; i < sum.further_count + sum.secondary_count; i++) {
        buf_clear(&text);
        format_names(scene->journal, sum.further[i].reason, &text);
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
    struct scene scene = scene_of(journal, f, mem_pool_mem(pool));
    struct buf text = {.mem = scene.mem};
    (void)page_divergence(&scene, &text);
    scene_set_origin(&scene);
    page_evidence(&scene, &text);
    if (journal->member_count > 0) {
        page_further(journal, scene.mem, &text);
    }
    (void)page_damages(&scene, &text);
    buf_add_slice(out, slice_from(buf_slice(&text), text.len > 0 && text.ptr[0] == '\n'));
    mem_pool_free(pool);
}

void print_failure_page(const struct journal *journal, enum page_length length, struct buf *out)
{
    bool brief = length == PAGE_BRIEF;
    const struct failure *f = journal_worst_failure(journal);
    if (f == NULL) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct scene scene = scene_of(journal, f, mem_pool_mem(pool));
    struct buf commands = {.mem = scene.mem};
    page_commands(&scene, &commands);
    size_t after = page_count_lines(buf_slice(&commands)) + VERDICT_LINES;
    size_t taken = after + 1;

    size_t start = out->len + 1; /* after the empty line */
    page_title(&scene, out);
    const bool has_diverged = page_divergence(&scene, out);
    struct buf origin = {.mem = scene.mem};
    scene_set_origin(&scene);
    page_origin(&scene, &origin);
    /* The line `seen` of a known bug has the member and the time, so its evidence comes first. */
    const size_t origin_lines = page_count_lines(buf_slice(&origin));
    taken += f->match.bug == NULL ? origin_lines : 0;
    scene.summary_room = taken + SUMMARY_LEAST < LAST_LINES ? LAST_LINES - taken : SUMMARY_LEAST;
    if (!has_diverged) {
        begin_summary(&scene);
    }
    page_details(&scene, true, SIZE_MAX, out);
    page_others(journal, f, out);
    page_evidence(&scene, out);
    if (journal->member_count > 0) {
        page_further(journal, scene.mem, out);
        page_safety(journal, f, out);
    }
    page_secondary(journal, f, out);
    page_inspection(&scene, out);
    if (length == PAGE_CONCISE) {
        out->len = start - 1; /* writing the page has filled in its summary */
        page_title(&scene, out);
        add_first_lines(buf_slice(&scene.summary), scene.summary_room, out);
        page_other_titles(&scene, out);
        buf_add_str(out, "    (--verbose shows the full analysis)\n");
        page_inspection(&scene, out);
    } else if (brief || page_count_lines(slice_from(buf_slice(out), start)) + after > LAST_LINES) {
        out->len = brief ? start - 1 : out->len;
        buf_printf(out, "\nin short: %.*s\n", (int)strcspn(scene.text, "\n"), scene.text);
        add_first_lines(buf_slice(&scene.summary), scene.summary_room, out);
        if (f->match.bug == NULL ||
            page_count_lines(buf_slice(&scene.summary)) + origin_lines <= scene.summary_room) {
            buf_add_slice(out, buf_slice(&origin));
        }
    }
    buf_add_slice(out, buf_slice(&commands));
    mem_pool_free(pool);
}

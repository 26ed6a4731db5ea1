/* The page of a failed run: what went wrong, the evidence, the other failures, the likely cause,
 * and the next commands. Each call and event stands on it once. */
#include "failure.h"
#include "journal/client_damage.h"
#include "rules/table.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"

#define BRIEF_ROWS     12 /* of evidence */
#define LONG_ROWS      12 /* of evidence, after which a CI log's last lines lack the title */
#define OMISSIONS_ROWS 2  /* that a short page keeps free to say what it leaves out */
#define ALSO_LABEL     "ALSO  "

static const char *first_line(const struct page *p, const char *text)
{
    return mem_strdup(p->mem, text, strcspn(text, "\n"));
}

/* Returns the line that names the broken rule and the time. */
static const char *title_of(const struct page *p)
{
    const struct diagnosis *d = p->d;
    const enum verdict verdict = d->failure->verdict;
    struct buf title = {.mem = p->mem};
    buf_add_str(&title, verdict != VERDICT_UNMET && verdict != VERDICT_UNDECIDED ? "FAIL  " : "");
    buf_add_str(&title, first_line(p, d->text));
    if (verdict != VERDICT_UNMET) {
        buf_add_str(&title, "   at ");
        format_time(d->journal, d->failed_ns, &title);
        buf_add_str(&title, "s");
    }
    if (verdict != VERDICT_UNMET && !page_is_short(p)) {
        buf_printf(&title, "  event %llu", (unsigned long long)d->event);
    }
    return buf_cstr(&title);
}

/* A short page has the same facts among its events, unless there are none. */
static void add_meanwhile(struct page *p)
{
    const char *meanwhile = p->d->findings.meanwhile;
    const char *nothing = journal_can(p->d->journal, SEES_ROLES) ? "no fault, restart or election"
                                                                 : "no fault or restart";
    struct buf line = {.mem = p->mem};
    if (meanwhile != NULL) {
        buf_printf(&line, "meanwhile: %s", *meanwhile != '\0' ? meanwhile : nothing);
        page_paragraph(p, buf_cstr(&line), 4);
        page_add(p, PAGE_MEANWHILE, *meanwhile != '\0' ? RANK_LONG_PAGE : RANK_EXPLAINS);
    }
}

/* The other failures ----------------------------------------------------------------------------*/

static bool is_expectation(const char *fingerprint)
{
    return slice_starts_with(slice_str(fingerprint), "expect/");
}

/* The other expectations of the scenario that were not met. They are checked together at the end of
 * the run, so that none follows from another one. */
static void add_other_expectations(struct page *p)
{
    const struct journal *journal = p->d->journal;
    const struct failure *f = p->d->failure;
    for (size_t i = 0; i < journal->failures.count && is_expectation(f->checker); i++) {
        const struct failure *other = &journal->failures.items[i];
        struct buf text = {.mem = p->mem};
        if (other == f || !is_expectation(other->checker) || other->acceptance != NOT_ACCEPTED) {
            continue;
        }
        format_names(journal, other->text, &text);
        if (other->layout.why != 0) {
            text.len -= reason_from(buf_cstr(&text), other->layout.why).len + 1;
        }
        buf_printf(&p->text, "\n%s\n", first_line(p, buf_cstr(&text)));
        page_paragraph(p, (const char *)reason_from(buf_cstr(&text), 1).ptr, 4);
        page_add(p, PAGE_OTHERS, RANK_LONG_PAGE);
    }
}

static void add_in_full(struct page *p, const struct failure *f)
{
    const struct diagnosis *d = diagnosis_of(p->d->journal, f);
    buf_printf(&p->text, "\n" ALSO_LABEL "%s\n", first_line(p, d->text));
    page_add(p, PAGE_OTHERS, RANK_LONG_PAGE);
    page_message(p, d, PAGE_OTHERS);
    const char *origin = text_printf(p->mem, "%s; culprit: %s", d->when, d->culprit);
    page_paragraph(p, origin, 4);
    bug_match_write(&f->match, 4, &p->text);
    page_add(p, PAGE_OTHERS, RANK_LONG_PAGE);
    page_contradiction(p, d, PAGE_OTHERS);
}

/* Returns the follow-up of the page's failure that clients saw; NULL: there is none. */
static const struct failure *damage_after(const struct diagnosis *d)
{
    const struct failure *f = client_damage_of(d->journal).failure;
    return f != NULL && f->is_follow_up && f != d->failure ? f : NULL;
}

/* The failures that are no mere consequence of the worst one, and the damage that it has done. */
static void add_further(struct page *p)
{
    const struct journal *journal = p->d->journal;
    const struct run_summary sum = journal_summary(journal);
    const struct failure *damage = damage_after(p->d);
    for (size_t i = 0; i < sum.further_count; i++) {
        add_in_full(p, failure_of(journal, &sum.further[i]));
    }
    if (damage != NULL) {
        add_in_full(p, damage);
    }
}

/* One line for each failure that a long page does not show in full. */
static void write_secondary(const struct diagnosis *d, struct buf *out)
{
    const struct run_summary sum = journal_summary(d->journal);
    const struct failure *damage = damage_after(d);
    const char *heading = "\nalso failed, possibly as a consequence (details with --json):\n";
    for (size_t i = 0; i < sum.secondary_count; i++) {
        const char *fingerprint = sum.further[sum.further_count + i].fingerprint;
        const bool is_shown = (damage != NULL && strcmp(damage->checker, fingerprint) == 0) ||
                              (is_expectation(d->failure->checker) && is_expectation(fingerprint));
        if (!is_shown) {
            buf_printf(out, "%s    %s\n", heading, fingerprint);
            heading = "";
        }
    }
}

/* Appends the first lines of what an expectation has expected and got. */
static void add_results(const struct page *p, const struct run_failure *f, struct buf *out)
{
    const uint32_t lines[] = {f->layout.expected, f->layout.got};
    struct buf named = {.mem = p->mem};
    format_names(p->d->journal, f->reason, &named);
    for (size_t i = 0; i < 2 && lines[0] != 0 && lines[1] != 0; i++) {
        struct slice line = reason_line(buf_cstr(&named), lines[i]);
        buf_add_str(out, i == 0 ? ": " : ", ");
        buf_add_slice(out, text_word(&line));
        buf_add_u8(out, ' ');
        buf_add_slice(out, line);
    }
}

/* Names each other failure, for a short page. Those that are new come first. */
static void add_other_titles(struct page *p)
{
    const struct run_summary sum = journal_summary(p->d->journal);
    p->headings[PAGE_OTHERS] = "\n";
    for (size_t i = 0; i < sum.further_count + sum.secondary_count; i++) {
        struct buf text = {.mem = p->mem};
        format_names(p->d->journal, sum.further[i].reason, &text);
        text.len = strcspn(buf_cstr(&text), "\n");
        if (sum.further[i].match.bug != NULL) {
            buf_printf(&text, " (the known bug %s)", sum.further[i].match.bug->name);
        }
        add_results(p, &sum.further[i], &text);
        page_paragraph(p, buf_cstr(&text), strlen(ALSO_LABEL));
        if (p->text.len > 0) {
            memcpy(p->text.ptr, ALSO_LABEL, strlen(ALSO_LABEL));
        }
        page_add(p, PAGE_OTHERS, i == 0 ? RANK_ALWAYS : RANK_PROVES + 3 * i);
    }
}

/* The evidence ----------------------------------------------------------------------------------*/

/* A part leaves out what those before it have, so the more exact ones are added first. */
static void add_evidence(struct page *p)
{
    page_message(p, p->d, PAGE_MESSAGE);
    if (p->d->failure->row == rule_at(RULE_POD_MANIFEST)) {
        return; /* no event of the run has caused it */
    }
    page_contradiction(p, p->d, PAGE_PROOF);
    add_meanwhile(p);
    page_divergence(p);
    if (page_is_short(p)) {
        add_other_titles(p);
    } else {
        add_other_expectations(p);
        add_further(p);
    }
    page_reasons(p);
    page_trace(p);
    page_events(p);
    page_requests(p);
    page_states(p);
    page_damages(p);
}

static void write_not_listed(const char *text, struct buf *out)
{
    if (*text != '\0') {
        buf_add_str(out, "    not listed: ");
        text_wrap(out, text, 6, PRINT_WIDTH - strlen("    not listed: "));
    }
}

/* Appends the parts of a long page from `first` on. */
static void write_evidence(const struct page *p, enum page_part first, struct buf *out)
{
    const char *left_out = p->d->findings.events.left_out;
    struct buf text = {.mem = p->mem};
    page_write(p, first, PAGE_REQUESTS, out);
    page_count_hidden(p, &text);
    buf_add_str(&text, text.len > 0 ? ", which --verbose shows" : "");
    if (*left_out != '\0') {
        buf_printf(&text, "%s%s, which `quorate replay --trace` shows", text.len > 0 ? "; " : "",
                   left_out);
    }
    write_not_listed(buf_cstr(&text), out);
    page_calls_command(p->d, out);
    page_write(p, PAGE_TRACE, PAGE_OTHERS, out);
}

static void write_safety(const struct journal *journal, const struct failure *f, struct buf *out)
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
               (unsigned long long)unsafe, text_plural(unsafe),
               (unsigned long long)checks_count(journal), left, text_plural(left));
}

/* A page frees its memory at once. */
static struct page begin_page(const struct journal *journal, enum page_length length,
                              struct mem_pool **pool)
{
    *pool = mem_pool_new(UINT64_MAX, -1);
    struct page p =
        page_of(diagnosis_of(journal, journal_worst_failure(journal)), length, mem_pool_mem(*pool));
    add_evidence(&p);
    return p;
}

void write_failure_analysis(const struct journal *journal, struct buf *out)
{
    struct mem_pool *pool = NULL;
    if (journal_worst_failure(journal) == NULL) {
        return;
    }
    struct page p = begin_page(journal, PAGE_VERBOSE, &pool);
    struct buf text = {.mem = p.mem};
    page_select(&p, 0);
    write_evidence(&p, PAGE_MEANWHILE, &text);
    buf_add_slice(out, slice_from(buf_slice(&text), text.len > 0 && text.ptr[0] == '\n'));
    mem_pool_free(pool);
}

static void write_long(struct page *p, struct buf *out)
{
    const struct diagnosis *d = p->d;
    const size_t start = out->len;
    page_select(p, 0);
    buf_printf(out, "\n%s\n", title_of(p));
    write_evidence(p, PAGE_MESSAGE, out);
    write_secondary(d, out);
    if (d->journal->member_count > 0) {
        write_safety(d->journal, d->failure, out);
    } else {
        buf_add_str(out, "\n");
    }
    if (page_count_lines(slice_from(buf_slice(out), start)) > LONG_ROWS) {
        buf_printf(out, "in short: %s\n", first_line(p, d->text));
    }
}

/* Appends the chosen evidence, and says what is missing. */
static void write_short(const struct page *p, struct buf *out)
{
    struct buf text = {.mem = p->mem};
    page_write(p, PAGE_MESSAGE, PAGE_OTHERS, out);
    page_count_hidden(p, &text);
    if (command_with_output(p->d->journal) != NULL) {
        buf_printf(&text, "%sthe command's whole output", text_comma(text.len));
    }
    buf_add_str(&text, text.len > 0 ? "; see --verbose" : "");
    write_not_listed(buf_cstr(&text), out);
    buf_add_str(out, "\n");
}

void print_failure_page(const struct journal *journal, enum page_length length, struct buf *later,
                        struct buf *out)
{
    struct mem_pool *pool = NULL;
    if (journal_worst_failure(journal) == NULL) {
        return;
    }
    struct page p = begin_page(journal, length, &pool);
    if (page_is_short(&p)) {
        buf_printf(out, "\nin short: %s\n", first_line(&p, p.d->text));
        page_select(&p, BRIEF_ROWS);
        write_short(&p, out);
    } else {
        write_long(&p, out);
    }
    page_conclusion(p.d, length, later, out);
    mem_pool_free(pool);
}

/* On a terminal ---------------------------------------------------------------------------------*/

/* Removes a labelled line and its continuations from `rest`. An answer belongs to its question. */
static struct slice cut_entry(struct slice *rest)
{
    const struct slice all = *rest;
    do {
        (void)slice_cut(rest, '\n');
    } while (slice_starts_with(*rest, " ") || slice_starts_with(*rest, LABEL_ANSWER " "));
    return slice_of(all.ptr, all.len - rest->len);
}

static bool is_among(struct slice label, const char *const *labels, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_eq_str(label, labels[i])) {
            return true;
        }
    }
    return false;
}

/* `earlier` entries have had the same label. What qualifies the verdict is never left out. */
static size_t rank_of_note(struct slice label, size_t earlier)
{
    static const char *const essential[] = {
        LABEL_SERVICE,  LABEL_OUTAGE,   LABEL_LOST,   LABEL_HISTORIES, LABEL_HISTORY,
        LABEL_REQUESTS, LABEL_REACHED,  LABEL_CAVEAT, LABEL_UNCHECKED, LABEL_WARNING,
        LABEL_ACCEPTED, LABEL_EXPECTED, LABEL_CHANGED};
    if (earlier == 0 && is_among(label, essential, COUNT(essential))) {
        return RANK_ALWAYS;
    }
    /* These have metrics and advice, which say little about a failure. */
    static const char *const minor[] = {LABEL_WHY, LABEL_FIGURES, LABEL_CALLS, LABEL_APPS,
                                        LABEL_QUESTION};
    const bool is_minor = is_among(label, minor, COUNT(minor));
    return (is_minor ? RANK_MINOR : RANK_CONTEXT) + 8 * earlier;
}

static void add_entries(struct page *p, enum page_part part, struct slice rest)
{
    ARRAY(struct slice) labels = {0};
    while (rest.len > 0) {
        const struct slice entry = cut_entry(&rest);
        struct slice words = entry;
        const struct slice label = text_word(&words);
        size_t earlier = 0;
        for (size_t i = 0; i < labels.count; i++) {
            earlier += slice_eq(labels.items[i], label) ? 1 : 0;
        }
        *ARRAY_PUSH(p->mem, labels) = label;
        buf_add_slice(&p->text, entry);
        page_add(p, part, rank_of_note(label, earlier));
    }
}

static bool hides_evidence(const struct page *p)
{
    ARRAY_EACH (piece, p->pieces) {
        if (!piece->is_shown && piece->part != PAGE_NOTES && piece->rank < RANK_MINOR) {
            return true;
        }
    }
    return false;
}

bool print_concise_failure(const struct journal *journal, struct slice notes, size_t rows,
                           struct buf *out)
{
    struct mem_pool *pool = NULL;
    struct page p = begin_page(journal, PAGE_CONCISE, &pool);
    struct buf accepted = {.mem = p.mem};
    struct buf conclusion = {.mem = p.mem};
    print_accepted(journal, &accepted);
    add_entries(&p, PAGE_NOTES, notes);
    add_entries(&p, PAGE_ACCEPTED, buf_slice(&accepted));
    page_conclusion(p.d, PAGE_CONCISE, &conclusion, &conclusion);
    buf_add_str(&p.text, "\n");
    page_paragraph(&p, title_of(&p), 0);
    const struct slice title = buf_slice(&p.text);
    const size_t taken =
        print_rows_of(title) + OMISSIONS_ROWS + 1 + print_rows_of(buf_slice(&conclusion));
    page_select(&p, rows - MIN(rows, taken));
    page_write(&p, PAGE_NOTES, PAGE_NOTES, out);
    buf_add_slice(out, title);
    write_short(&p, out);
    buf_add_slice(out, buf_slice(&conclusion));
    page_write(&p, PAGE_ACCEPTED, PAGE_ACCEPTED, out);
    const bool is_whole = !hides_evidence(&p);
    mem_pool_free(pool);
    return is_whole;
}

/* The page of a failed run: the broken rule, what happened, the last important events, the state of
 * every member, the requests involved, and the commands for further analysis. */
#include "impl.h"
#include "rules/explain.h"

#include "base/text.h"

#define EVENTS_MAX 12
#define PER_EVENT  2
#define CHAIN_MAX  8 /* maximum number of lines from the chain of causes */
#define OPS_MAX    6

void page_text(const char *text, size_t indent, struct buf *out)
{
    if (*text != '\0') {
        buf_printf(out, "%*s", (int)indent, "");
        text_wrap(out, text, indent, PRINT_WIDTH - indent);
    }
}

/* The first part of the page: the broken rule, the time, and what happened. */

static bool is_explained_by_calls(const struct journal *journal, const struct failure *f)
{
    const struct contradiction *c = &journal->contradiction;
    return c->fewest && &journal->failures.items[c->failure] == f;
}

static void page_what(const struct journal *journal, const struct failure *f, struct buf *out)
{
    struct buf rendered;
    buf_init(&rendered, journal->mem);
    format_names(journal, f->text, &rendered);
    if (is_explained_by_calls(journal, f)) {
        /* The judge's objection and its calls give way to those that print_failure_calls shows. */
        const char *rule = strchr(buf_cstr(&rendered), '\n') + 1;
        rendered.len = (size_t)(rule - buf_cstr(&rendered)) + strcspn(rule, "\n");
        buf_printf(&rendered, "\n%s", journal->contradiction.objection);
    }
    const char *text = buf_cstr(&rendered);
    size_t first = strcspn(text, "\n");
    buf_add_str(out, "\n");
    if (f->verdict != VERDICT_UNMET && f->verdict != VERDICT_UNDECIDED) {
        buf_add_str(out, "FAIL  ");
    }
    buf_printf(out, "%.*s", (int)first, text);
    if (f->verdict != VERDICT_UNMET) {
        buf_add_str(out, "   at ");
        format_time(journal, f->time_ns, out);
        buf_printf(out, "s  event %llu", (unsigned long long)f->event);
    }
    buf_add_str(out, "\n");
    page_text(text + first + (text[first] == '\n' ? 1 : 0), 4, out);
    buf_fini(&rendered);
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

/* The last important events before the failure.
 *
 * Each event has one cause, the event that scheduled it; so the causes of the failing event form a
 * chain back to the beginning of the run. For a message the cause is the sender's event, for a
 * timer the event that set the timer. The page shows the newest events of this chain, and the
 * newest changes of roles, configurations and faults. */

struct picked {
    size_t lines[EVENTS_MAX]; /* indices into record.lines, in ascending order */
    size_t count;
};

static void pick(struct picked *picked, size_t line)
{
    for (size_t i = 0; i < picked->count; i++) {
        if (picked->lines[i] == line) {
            return;
        }
    }
    if (picked->count == EVENTS_MAX) {
        return;
    }
    size_t at = picked->count++;
    while (at > 0 && picked->lines[at - 1] > line) {
        picked->lines[at] = picked->lines[at - 1];
        at--;
    }
    picked->lines[at] = line;
}

/* True if the node belongs to a member or is the world itself. Clients are left out, because they
 * start and end in every run. */
static bool is_ours(const struct journal *journal, uint32_t node)
{
    bool ours = node == 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        ours = ours || m->node == node;
    }
    return ours;
}

static bool explains(const struct record_line *line)
{
    static const char *const kinds[] = {"step",  "role",  "config",   "start", "end",
                                        "power", "pause", "truncate", "stop"};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcmp(line->kind, kinds[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds the first lines of an event to the page. They contain what the event changed and its direct
 * effects. */
static void pick_event(const struct journal *journal, uint64_t event, size_t line,
                       struct picked *picked)
{
    const struct record *record = journal->record;
    for (size_t i = 0; i < PER_EVENT && line + i < record->lines.count; i++) {
        if (record->lines.items[line + i].event == event && picked->count < CHAIN_MAX) {
            pick(picked, line + i);
        }
    }
}

/* Adds the last lines of the failing event to the page. They contain what broke the rule. */
static void pick_failing(const struct journal *journal, const struct failure *f,
                         struct picked *picked)
{
    const struct record *record = journal->record;
    size_t line = f->line < record->lines.count ? f->line : record->lines.count;
    for (size_t i = 0; i < PER_EVENT && line > i; i++) {
        if (record->lines.items[line - 1 - i].event == f->event) {
            pick(picked, line - 1 - i);
        }
    }
}

/* Adds the causes of an event to the page, from the newest back to the event `since`, at most
 * `most` lines. */
static void pick_chain(const struct journal *journal, uint64_t event, uint64_t since, size_t most,
                       struct picked *picked)
{
    most += picked->count;
    most = most < CHAIN_MAX ? most : CHAIN_MAX;
    for (const struct record_event *e = record_event(journal, event);
         e != NULL && event >= since && picked->count < most; e = record_event(journal, event)) {
        if (e->line != 0) {
            pick_event(journal, event, e->line - 1, picked);
        }
        if (e->cause >= event) {
            break; /* cannot happen, because a cause has a lower number than its effect */
        }
        event = e->cause;
    }
}

/* Adds the causes of a failure to the page. If the failure is about two contradicting requests,
 * each has its own chain from its answer to its call. */
static void pick_causes(const struct journal *journal, const struct failure *f,
                        struct picked *picked)
{
    const struct op *witness = f->witness != SIZE_MAX ? &journal->ops.items[f->witness] : NULL;
    const struct record_event *e = record_event(journal, f->event);
    if (witness != NULL && witness->return_ns != NEVER_NS) {
        pick_chain(journal, witness->return_event, witness->call_event, CHAIN_MAX / 2, picked);
    }
    if (f->line != 0 && e != NULL) {
        pick_failing(journal, f, picked);
    }
    if (f->line != 0 && e != NULL && picked->count > 0) {
        pick_chain(journal, e->cause, f->since, CHAIN_MAX, picked);
    } else {
        pick_chain(journal, f->event, f->since, CHAIN_MAX, picked);
    }
}

void page_line(const struct journal *journal, const struct record_line *line, struct buf *out)
{
    const struct record_event *event = record_event(journal, line->event);

    struct run_line told = {
        .time_ns = journal_time(journal, line->time_ns),
        .event = line->event,
        .cause = event != NULL ? event->cause : 0,
        .node = line->node != 0 ? journal->platform.node_names.items[line->node - 1] : "",
        .kind = line->kind};
    struct buf cause;
    struct buf text;
    size_t start = out->len;
    buf_init(&cause, journal->mem);
    buf_init(&text, journal->mem);
    format_names(journal, line->text, &text);
    told.text = buf_cstr(&text);
    record_words(journal, told.cause, line->node, 24, &cause);
    told.cause_text = buf_cstr(&cause);
    run_line_write(&told, out);
    if (out->len - start > PRINT_WIDTH) {
        out->len = start + PRINT_WIDTH - 3;
        buf_add_str(out, "...");
    }
    buf_add_str(out, "\n");
    buf_fini(&cause);
    buf_fini(&text);
}

static void page_events(const struct journal *journal, const struct failure *f, struct buf *out)
{
    const struct record *record = journal->record;
    struct picked picked = {.count = 0};
    pick_causes(journal, f, &picked);
    for (size_t i = record->lines.count; i > 0 && picked.count < EVENTS_MAX; i--) {
        const struct record_line *line = &record->lines.items[i - 1];
        if (line->event <= f->event && explains(line) && is_ours(journal, line->node)) {
            pick(&picked, i - 1);
        }
    }
    buf_printf(out,
               "\n  the last events that matter (%zu of %llu; causes of event %llu and changes "
               "before it, newest last)\n",
               picked.count, (unsigned long long)journal->engine->event,
               (unsigned long long)f->event);
    for (size_t i = 0; i < picked.count; i++) {
        page_line(journal, &record->lines.items[picked.lines[i]], out);
    }
}

/* The table on the page with the state of every member at the moment of the failure. */

void page_config(const struct journal *journal, const struct oracle_config *c, struct buf *out)
{
    struct buf marked;
    buf_init(&marked, journal->mem);
    for (size_t i = 0; i < c->voter_count; i++) {
        buf_add_str(&marked, i > 0 ? " " : "");
        format_member(c->voters[i], &marked);
    }
    for (size_t i = 0; i < c->learner_count; i++) {
        buf_add_str(&marked, i == 0 ? ", learners " : " ");
        format_member(c->learners[i], &marked);
    }
    if (c->voter_count == 0) {
        buf_add_str(&marked, "none");
    }
    format_names(journal, buf_cstr(&marked), out);
    buf_fini(&marked);
}

/* Shows the end of the run instead if the record does not reach back to the failure. */
static void page_states(const struct journal *journal, const struct failure *f, struct buf *out)
{
    bool past = f->event < journal->engine->event && f->event >= journal->record->states_from;
    size_t start = out->len;
    buf_add_str(out, "\n  state at ");
    format_time(journal, past ? f->time_ns : journal_now(journal), out);
    while (out->len < start + 26) {
        buf_add_u8(out, ' ');
    }
    bool logs = !journal_is_polled(journal);
    buf_printf(out, "%5s  %-13s%s %7s %7s%s  %s\n", "term", "role", logs ? "     log" : "",
               "commit", "applied", logs ? "  synced" : "", "config");
    for (size_t i = 0; i < journal->member_count; i++) {
        struct record_state s =
            past ? record_state_at(journal, i, f->event) : record_state_now(journal, i);
        if (s.word == NULL) {
            continue;
        }
        buf_printf(out, "    %-21.21s %5llu  %-13s", journal->members[i].spec->name,
                   (unsigned long long)s.term, s.word);
        const index_t indexes[] = {s.last, s.commit, s.applied, s.durable};
        for (size_t k = logs ? 0 : 1; k < (logs ? 4 : 3); k++) {
            buf_printf(out, " %7llu", (unsigned long long)indexes[k]);
        }
        buf_add_str(out, "  ");
        page_config(journal, s.config, out);
        buf_add_str(out, "\n");
    }
}

/* The list on the page of requests that were waiting when the failure happened, and of the last
 * ones answered before it. */

static void page_op(const struct journal *journal, const struct op *op, struct buf *out)
{
    static const char *const words[] = {"ok", "refused", "unknown"};
    size_t start = out->len;
    buf_printf(out, "    %-12s %.44s   called ", op->client, op->arg);
    format_time(journal, op->call_ns, out);
    if (op->return_ns == NEVER_NS) {
        buf_add_str(out, ", not answered");
    } else {
        buf_printf(out, ", %s ", words[op->outcome]);
        format_time(journal, op->return_ns, out);
        if (op->revision != 0) {
            buf_printf(out, ", revision %lld", (long long)op->revision);
        }
    }
    for (size_t i = start; i < out->len; i++) {
        out->ptr[i] = out->ptr[i] == '\n' ? ' ' : out->ptr[i];
    }
    buf_add_str(out, "\n");
}

static void page_ops(const struct journal *journal, const struct failure *f, struct buf *out)
{
    size_t chosen[OPS_MAX];
    size_t count = 0;
    bool taken_ok = false;
    for (size_t i = journal->ops.count; i > 0 && count < OPS_MAX; i--) {
        const struct op *op = &journal->ops.items[i - 1];
        if (op->call_event > f->event) {
            continue;
        }
        bool open = op->return_ns == NEVER_NS || op->return_event >= f->event;
        bool ok = op->return_ns != NEVER_NS && op->outcome == LOAD_OK;
        /* The newest acknowledged request is always shown: it tells since when requests have
         * failed. */
        if (open || !ok || !taken_ok) {
            chosen[count++] = i - 1;
            taken_ok = taken_ok || (ok && !open);
        }
    }
    if (count == 0) {
        return;
    }
    buf_add_str(out, "\n  requests waiting then, the last that failed before, and the last that "
                     "was acknowledged\n");
    for (size_t i = count; i > 0; i--) {
        page_op(journal, &journal->ops.items[chosen[i - 1]], out);
    }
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

void print_failure_page(const struct journal *journal, struct buf *out)
{
    const struct failure *f = journal_worst_failure(journal);
    size_t left = 0;
    if (f == NULL) {
        return;
    }
    for (size_t i = 0; i < journal->s->step_count; i++) {
        left += journal->steps[i].fired_ns == NEVER_NS && !journal->steps[i].judged ? 1 : 0;
    }
    page_what(journal, f, out);
    page_others(journal, f, out);
    if (is_explained_by_calls(journal, f)) {
        print_failure_calls(journal, out);
    }
    if (journal->record != NULL) {
        page_ops(journal, f, out);
        page_events(journal, f, out);
        page_states(journal, f, out);
        print_failure_reasons(journal, f->event < journal->engine->event, out);
        page_further(journal, out);
    } else if (journal_is_unmodified(journal)) {
        page_ops(journal, f, out);
        page_further(journal, out);
    } else if (f->state != NULL) {
        buf_printf(out, "\nstate of every member\n%s", f->state);
    }
    uint64_t unsafe = checks_violations(journal);
    unsafe += unsafe == 0 && f->verdict == VERDICT_UNSAFE ? 1 : 0;
    unsafe += journal_summary(journal).further_count;
    buf_printf(out, "\nsafety: %llu violation%s in %llu events; %zu later step%s not run\n",
               (unsigned long long)unsafe, unsafe == 1 ? "" : "s",
               (unsigned long long)checks_count(journal), left, left == 1 ? "" : "s");
    page_commands(journal, f, out);
}

/* The last important events before a failure, and the state of every member at that moment.
 *
 * Each event has one cause, the event that scheduled it; so the causes of the failing event form a
 * chain back to the beginning of the run. For a message the cause is the sender's event, for a
 * timer the event that set the timer. The page shows the newest events of this chain, and the
 * newest changes of roles, configurations and faults. */
#include "failure.h"

#define EVENTS_MAX 12
#define PER_EVENT  2
#define CHAIN_MAX  8 /* maximum number of lines from the chain of causes */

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

void page_events(const struct journal *journal, const struct failure *f, struct buf *out)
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
void page_states(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct record *record = journal->record;
    uint64_t event = scene->f->event;
    for (size_t i = record->lines.count; scene->time_ns < scene->f->time_ns && i-- > 0 &&
                                         record->lines.items[i].time_ns > scene->time_ns;) {
        event = record->lines.items[i].event - 1;
    }
    bool past = event < journal->engine->event && event >= journal->record->states_from;
    size_t start = out->len;
    buf_add_str(out, "\n  state at ");
    format_time(journal, past ? scene->time_ns : journal_now(journal), out);
    while (out->len < start + 26) {
        buf_add_u8(out, ' ');
    }
    bool logs = !journal_is_polled(journal);
    buf_printf(out, "%5s  %-13s%s %7s %7s%s  %s\n", "term", "role", logs ? "     log" : "",
               "commit", "applied", logs ? "  synced" : "", "config");
    for (size_t i = 0; i < journal->member_count; i++) {
        struct record_state s =
            past ? record_state_at(journal, i, event) : record_state_now(journal, i);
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

/* The last important events before a failure, and the state of every member at that moment.
 *
 * Each event has one cause, the event that scheduled it; so the causes of the failing event form a
 * chain back to the beginning of the run. For a message the cause is the sender's event, for a
 * timer the event that set the timer. The page shows the newest events of this chain, and the
 * newest changes of roles, configurations and faults. */
#include "failure.h"
#include "journal/incident.h"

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
                                        "power", "pause", "truncate", "stop",  "failpoint"};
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

/* The line that says what has happened between the calls of a proof. */

static bool is_meanwhile(const struct scene *scene, int64_t from_ns, int64_t to_ns)
{
    return to_ns >= scene->from_ns && from_ns <= scene->time_ns;
}

static void add_turn(const struct scene *scene, const char *subject, const char *what,
                     int64_t time_ns, struct buf *text)
{
    if (time_ns != NEVER_NS) {
        buf_printf(text, "%s%s %s at ", text->len > 0 ? "; " : "", subject, what);
        format_time(scene->journal, time_ns, text);
    }
}

/* Returns when etcd has last logged such an incident; otherwise `other_ns`. */
static int64_t logged_ns(const struct scene *scene, enum incident_kind kind, size_t member,
                         int64_t other_ns)
{
    const struct incidents *all = scene->journal->incidents;
    const struct incident *last =
        all != NULL ? incident_during(all, kind, member, scene->from_ns, scene->time_ns) : NULL;
    return last != NULL ? last->from_ns : other_ns;
}

static void add_turns_of(const struct scene *scene, size_t member, struct buf *text)
{
    const struct journal *journal = scene->journal;
    const char *name = journal->members[member].spec->name;
    const struct epoch *epoch =
        &journal->epochs.items[epoch_of_machine(journal, member, scene->time_ns)];
    int64_t ended_ns = NEVER_NS;
    int64_t installed_ns = NEVER_NS;
    int64_t compacted_ns = NEVER_NS;
    if (epoch != journal->epochs.items && is_meanwhile(scene, epoch->time_ns, epoch->time_ns)) {
        add_turn(scene, "the cluster",
                 epoch->origin != EPOCH_RECOVERED ? "began anew"
                 : epoch->forced                  ? "was forced"
                                                  : "was restored from a backup",
                 epoch->time_ns, text);
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *c = &journal->roles.items[i];
        ended_ns = c->member == member && c->down && is_meanwhile(scene, c->time_ns, c->time_ns)
                       ? c->time_ns
                       : ended_ns;
    }
    for (size_t i = 0; i < journal->rows.count; i++) {
        const struct row *row = &journal->rows.items[i];
        bool installs = row->event == ROW_SAYS_SNAPSHOT_INSTALLED && row->members == bit(member);
        installed_ns = installs && is_meanwhile(scene, row->time_ns, row->time_ns) ? row->time_ns
                                                                                   : installed_ns;
    }
    for (size_t i = 0; journal->record != NULL && i < journal->record->compactions.count; i++) {
        const struct record_compaction *c = &journal->record->compactions.items[i];
        compacted_ns = c->member == member && is_meanwhile(scene, c->time_ns, c->time_ns)
                           ? c->time_ns
                           : compacted_ns;
    }
    add_turn(scene, name, "ended", ended_ns, text);
    add_turn(scene, name, "installed a snapshot",
             logged_ns(scene, INCIDENT_SNAPSHOT, member, installed_ns), text);
    add_turn(scene, name, "compacted", logged_ns(scene, INCIDENT_COMPACTION, member, compacted_ns),
             text);
}

/* Returns when the fault has ended at the latest. The members' states tell that for the faults of
 * processes, which any start or the settle phase ends. */
static int64_t end_of(const struct journal *journal, const struct fault *fault)
{
    if (fault->once || (fault->effects & (ENDS_PROCESS | PAUSES_MEMBER | STARTS_MEMBER)) != 0) {
        return fault->to_ns != NEVER_NS && (fault->effects & PAUSES_MEMBER) != 0 ? fault->to_ns
                                                                                 : fault->from_ns;
    }
    return fault->to_ns != NEVER_NS        ? fault->to_ns
           : journal->phase > RUN_TIMELINE ? journal->end_ns
                                           : INT64_MAX;
}

void page_faults_in_force(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct oracle_sample *sample = journal_sample_at(journal, scene->time_ns - 1);
    const char *separator = "";
    if (journal->end_ns > 0 && scene->time_ns > journal->end_ns) {
        return; /* the journal does not record which faults the settle phase has ended */
    }
    for (size_t i = 0; i < journal->member_count && sample != NULL; i++) {
        if ((sample->ever_started & ~sample->running & bit(i)) != 0 &&
            config_has(&sample->newest, sample->ids[i])) {
            buf_printf(out, "%s%s is %s", separator, journal->members[i].spec->name,
                       (sample->paused & bit(i)) != 0 ? "paused" : "down");
            separator = "; ";
        }
    }
    for (size_t i = 0; i < journal->faults.count; i++) {
        const struct fault *f = &journal->faults.items[i];
        if (fault_harms(f) && (f->effects & PAUSES_MEMBER) == 0 && f->from_ns <= scene->time_ns &&
            end_of(journal, f) > scene->time_ns) {
            buf_printf(out, "%s%s %s", separator, f->kind, f->target);
            separator = "; ";
        }
    }
}

bool page_meanwhile(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct role_change *elected = NULL;
    struct buf text = {.mem = scene->mem};
    struct buf line = {.mem = scene->mem};
    size_t faults = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((scene->members & bit(i)) != 0) {
            add_turns_of(scene, i, &text);
        }
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *c = &journal->roles.items[i];
        bool leads = !c->down && c->role == OBS_LEADER && c->time_ns > journal->zero_ns;
        elected = leads && is_meanwhile(scene, c->time_ns, c->time_ns) ? c : elected;
    }
    for (size_t i = 0; i < journal->faults.count; i++) {
        const struct fault *f = &journal->faults.items[i];
        faults += fault_harms(f) && is_meanwhile(scene, f->from_ns, end_of(journal, f));
    }
    if (elected != NULL) {
        add_turn(scene, journal->members[elected->member].spec->name, "was elected",
                 elected->time_ns, &text);
    }
    struct buf in_force = {.mem = scene->mem};
    page_faults_in_force(scene, &in_force);
    if (faults > 0) {
        buf_printf(&text, "%s%zu fault%s in the cluster", text.len > 0 ? "; " : "", faults,
                   faults == 1 ? "" : "s");
    } else if (in_force.len > 0) {
        buf_printf(&text, "%s%s", text.len > 0 ? "; " : "", buf_cstr(&in_force));
    }
    bool any = text.len > 0;
    buf_printf(&line, "meanwhile: %s", any ? buf_cstr(&text) : "no fault, restart or election");
    page_text(buf_cstr(&line), 4, out);
    return any;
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
    uint64_t event = scene_event_at(scene, scene->time_ns);
    bool past = event < journal->engine->event && event >= journal->record->states_from;
    size_t start = out->len;
    buf_add_str(out, "\n  state at ");
    format_time(journal, past ? scene->time_ns : journal_now(journal), out);
    while (out->len < start + 26) {
        buf_add_u8(out, ' ');
    }
    bool logs = journal_can(journal, SEES_EVENTS);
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
            if (indexes[k] == 0 && !logs) {
                buf_printf(out, " %7s", "?"); /* no poll has shown it */
            } else {
                buf_printf(out, " %7llu", (unsigned long long)indexes[k]);
            }
        }
        buf_add_str(out, "  ");
        page_config(journal, s.config, out);
        buf_add_str(out, "\n");
    }
}

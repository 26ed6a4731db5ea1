/* The members of a run: starting their processes, and what the end of a process means for the steps
 * that wait for it. */
#include <signal.h>

#include "apps/apps_impl.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/tls.h"
#include "events/events_impl.h"
#include "faults/faults_impl.h"
#include "journal/crash_lines.h"
#include "journal/crash_report.h"
#include "journal/exit_output.h"
#include "journal/rule_results.h"
#include "members_impl.h"
#include "network/network_impl.h"
#include "rules/table.h"
#include "scenario/driver.h"
#include "steps/steps_impl.h"
#include "timeline/scripts.h"
#include "warm_up/warm_up_impl.h"

/* True if a step expects a line in the log of the process that `action` starts (NULL: another
 * start). */
static bool log_is_read(const struct timeline *t, const struct member *m,
                        const struct action *action)
{
    bool read = false;
    for (size_t i = 0; i < t->s->step_count && !read; i++) {
        const struct step *step = &t->s->steps[i];
        read = step->expect.logs.count > 0 && step->action.who.items[0].member == m->index &&
               (step->action.kind == ACTION_EXIT || &step->action == action);
    }
    return read;
}

static void add_flag(struct timeline *t, struct flag_list *flags, const char *name,
                     const char *value)
{
    flags->items = mem_resize(t->mem, flags->items, (flags->count + 1) * sizeof(flags->items[0]));
    flags->items[flags->count++] = (struct flag){.name = name, .value = value};
}

/* Adds the member's peer flags for `url`, which may differ from the URL that the cluster lists. */
static void add_peer_flags(struct timeline *t, const struct member *m, const char *url,
                           struct flag_list *flags)
{
    struct buf all = {.mem = t->mem};
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_view *other = t->members[i].view;
        if (i == m->index || config_has(&t->journal->newest, other->id) ||
            (t->journal->newest.voter_count == 0 && other->spec->listed)) {
            buf_printf(&all, "%s%s=%s", all.len > 0 ? "," : "", other->spec->name,
                       i == m->index ? url : other->spec->peer_url);
        }
    }
    add_flag(t, flags, "listen-peer-urls", url);
    add_flag(t, flags, "initial-advertise-peer-urls", url);
    add_flag(t, flags, "initial-cluster", buf_cstr(&all));
}

/* `epochs` is their number before the start. */
static bool note_start(struct timeline *t, struct member *m, size_t epochs, bool started)
{
    if (t->journal->epochs.count > epochs) {
        epoch_tell(t, m, epochs);
    }
    if (started) {
        overlaps_note_start(t, HOST_MEMBER, m->index);
        link_warnings_look(t, journal_running(t->journal) | bit(m->index), NULL);
        protocol_note_return(t, m);
    }
    t->changed = t->changed || started;
    return started;
}

bool timeline_launch_member(struct timeline *t, struct member *m,
                            const struct member_launch *launch)
{
    const size_t epochs = t->journal->epochs.count;
    if (!m->view->running) {
        disk_starts(t, m);
    }
    const bool started = member_launch(m, launch);
    return note_start(t, m, epochs, started);
}

void timeline_signal_member(struct timeline *t, struct member *m, enum task_signal signal)
{
    m->view->kept_down |= signal != SIGNAL_PAUSE && signal != SIGNAL_RESUME;
    t->cluster.changed = true;
    t->changed = true;
    if (!m->view->running) {
        return;
    }
    switch (signal) {
    case SIGNAL_KILL: member_crash(m); break;
    case SIGNAL_PAUSE: member_pause(m); break;
    case SIGNAL_RESUME: member_resume(m); break;
    default: member_stop(m); break;
    }
}

static bool start_by_script(struct timeline *t, struct member *m, const struct action *action)
{
    for (size_t i = 0; action != NULL && i < action->flags.count; i++) {
        const struct flag *flag = &action->flags.items[i];
        (void)journal_drop_flag(t->journal, flag,
                                text_printf(t->journal->mem,
                                            "a `start` step does not pass --%s, because a script "
                                            "starts its member",
                                            flag->name));
    }
    if (action != NULL && (action->peer_url != NULL || action->data != NULL)) {
        (void)journal_not_done(t->journal, NOT_DONE_DROPPED, action->at.line,
                               "the settings of a `start` step are not used, because a script "
                               "starts its member; remove them from the step");
    }
    return member_start(m, NULL);
}

bool timeline_start_member(struct timeline *t, struct member *m, const struct action *action)
{
    struct flag_list flags = {NULL, 0};
    if (action == NULL && m->view->kept_down) {
        return false;
    }
    if (!t->journal->system->has_etcd_log && log_is_read(t, m, action) &&
        member_flag(m->spec, &t->s->flags, "log-level") == NULL) {
        add_flag(t, &flags, "log-level", "debug");
    }
    if (action != NULL && action->peer_url != NULL) {
        add_peer_flags(t, m, action->peer_url, &flags);
    }
    for (size_t i = 0; action != NULL && i < action->flags.count; i++) {
        add_flag(t, &flags, action->flags.items[i].name, action->flags.items[i].value);
    }
    if (action != NULL && action->program != NULL) {
        m->server = target_program(t->journal->options.target, action->program);
    }
    if (m->view->scripted) {
        return start_by_script(t, m, action);
    }
    disk_starts(t, m);
    size_t epochs = t->journal->epochs.count;
    bool started = member_start(m, &flags);
    return note_start(t, m, epochs, started);
}

/* Adds each line that the member printed to the trace. */
static void trace_printed(struct timeline *t, const struct member *m, struct slice text)
{
    while (engine_traced(t->engine) && text.len > 0) {
        struct slice line = slice_cut(&text, '\n');
        engine_trace(t->engine, m->node->number, "stderr", "%.*s", (int)line.len,
                     (const char *)line.ptr);
    }
}

/* True if the member will refuse its log at each start: the log is an earlier state, or it is
 * corrupt because an earlier process read wrong data from the disk and wrote after it. etcd has
 * many texts for that, so each of its exits on such a disk counts. */
static bool rejects_log(const struct member *m, const char *why)
{
    bool misled = m->view->on_damaged_disk && machine_disk_is(m->host, DISK_IS_SOUND);
    return strstr(why, "this member has an earlier state of its log") != NULL ||
           (misled && (m->cluster->journal->system->hides_corruption ||
                       strstr(why, err_text(ERR_CORRUPT)) != NULL));
}

static void note_exit(struct timeline *t, const struct member *m, int code, const char *reason)
{
    *PUSH(t, t->journal->exits) =
        (struct member_exit){journal_now(t->journal), m->index, m->view->id, code, reason};
}

static bool exit_was_reported(const struct journal *journal, size_t member)
{
    ARRAY_EACH (f, journal->failures) {
        if (f->row == rule_at(RULE_NODE_EXIT) && f->members == bit(member)) {
            return true;
        }
    }
    return false;
}

/* True if a script's member has had the same last words at its previous exit. */
static bool repeats_exit(const struct journal *journal, const struct member *m, const char *words)
{
    for (size_t i = journal->exits.count; m->view->scripted && i-- > 0;) {
        if (journal->exits.items[i].member == m->index) {
            return strcmp(journal->exits.items[i].reason, words) == 0;
        }
    }
    return false;
}

/* True if a waiting step decides whether the member may exit. A start that expects only a text in
 * the log does not. */
static bool step_checks_exit(const struct timeline *t, const struct member *m)
{
    const struct member_actions *note = &t->notes[m->index];
    if (note->waiting_exit != SIZE_MAX) {
        return true;
    }
    if (note->watching_start == SIZE_MAX) {
        return false;
    }
    const struct step_expect *e = &t->s->steps[note->watching_start].expect;
    return e->ok || e->exit.op != COMPARE_NONE;
}

static void exited(struct timeline *t, struct member *m)
{
    int code = m->node->exit_code;
    const char *why = logged_last(t->mem, m->view, PRINTED_LINES);
    const char *text = code == DRIVER_HALTED
                           ? "has halted according to its driver, and is killed"
                           : text_printf(t->journal->mem, "exits by itself, code %d", code);
    struct row *row = journal_add_member_row(t->journal, ROW_PLAIN, ROW_SAYS_EXIT, m->index, text);
    const char *last = logged_last(t->mem, m->view, 1);
    row->detail = *why != '\0' && !repeats_exit(t->journal, m, last) ? why : NULL;
    row->stack = row->detail != NULL ? logged_stack(t->mem, m->view, PRINTED_LINES) : NULL;
    trace_printed(t, m, slice_str(why));
    note_exit(t, m, code, *last != '\0' ? last : why);
    m->rejects_log = m->rejects_log || rejects_log(m, why);
    member_note_end(m, m->view);
    t->events->member_exited(t->listener, m, step_checks_exit(t, m));
    /* The run has failed. The other members can still show whether data was lost. */
    m->rejects_log |= t->journal->phase == RUN_SETTLING && exit_was_reported(t->journal, m->index);
}

/* A member that is told to stop may end with any code, but not with a panic. */
static bool has_panicked(const struct member_view *m)
{
    struct slice words = slice_str(m->last_lines);
    return last_words_are_a_defect(words, m->exit_code) ||
           (m->final_lines != NULL &&
            last_words_are_a_defect(slice_str(m->final_lines), m->exit_code)) ||
           (m->exit_code > 0 && last_words_panic(words).len > 0);
}

/* etcd sends itself the signal again, and a shell or Java reports it as a code. */
static bool is_clean_stop(int code)
{
    return code == 0 || code == -SIGTERM || code == 128 + SIGTERM;
}

/* Searches the output of a server whose messages are not known for the reason of its end. */
static void note_unknown_error(struct journal *journal, const struct member *m)
{
    const struct slice printed = task_output(m->node, ENV_STDERR);
    const struct slice panic = last_words_panic(printed);
    struct crash_report report = {.log = slice_of(printed.ptr, printed.len - panic.len),
                                  .lines = {.mem = journal->mem},
                                  .message = {.mem = journal->mem}};
    const struct slice recent = recent_output_of(&m->recent, printed, journal_now(journal));
    m->view->final_lines = text_copy_slice(journal->mem, reason_for_end(printed));
    m->view->final_log = text_copy_slice(journal->mem, last_words_log(report.log));
    if (panic.len > 0 || m->node->state != TASK_EXITED ||
        !crash_report_find(printed, recent, m->view->exit_code, &report)) {
        buf_add_str(&report.lines, m->view->final_lines);
    }
    m->view->crash_message = report.message.len > 0 ? buf_cstr(&report.message) : NULL;
    m->view->last_lines = buf_cstr(&report.lines);
    const struct slice log = panic.len > 0 ? report.log : crash_log_of(recent, m->view->exit_code);
    m->view->last_log = text_copy_slice(journal->mem, last_words_log(log));
}

void member_finish_stop(struct timeline *t, const struct member *m)
{
    const size_t stop = t->notes[m->index].waiting_stop;
    t->notes[m->index].waiting_stop = SIZE_MAX;
    if (stop != SIZE_MAX && --t->steps[stop].pending == 0) {
        action_members_ended(t, stop);
    }
}

static void on_ended(struct cluster *cluster, struct member *m)
{
    struct timeline *t = container_of(cluster, struct timeline, cluster);
    struct member_actions *note = &t->notes[m->index];
    const size_t start = note->watching_start;
    const size_t exit = note->waiting_exit;
    const bool was_ended = m->view->stopping || m->node->state == TASK_KILLED;
    if (t->journal->phase == RUN_OVER) {
        return; /* the run is being freed, so the end of the process is not checked */
    }
    m->view->exit_code = m->node->exit_code;
    m->view->exit_reason = m->node->exit_reason;
    m->view->was_killed = m->view->stopping && m->node->state == TASK_KILLED;
    if (t->journal->system->has_unknown_errors) {
        note_unknown_error(t->journal, m);
    } else {
        m->view->last_lines =
            text_copy_slice(t->journal->mem, reason_for_end(task_output(m->node, ENV_STDERR)));
    }
    overlaps_note_exit(t, HOST_MEMBER, m->index);
    campaigns_note_exit(t, m);
    failpoint_holds_end(t, m);
    situations_note_down(t, m);
    role_record(t, m, true);
    if (m->node->state == TASK_ABORTED) {
        note_exit(t, m, -SIGABRT,
                  text_printf(t->journal->mem, "%s: %s", m->node->fault, m->node->fault_text));
        t->journal->stopping =
            true; /* the event loop (run.c) reports why the process was aborted */
    } else if (!m->view->stopping && m->node->state == TASK_KILLED) {
        journal_add_member_row(t->journal, ROW_PLAIN, ROW_SAYS_CRASH, m->index,
                               "crashes at the point that a step asked for");
        steps_note_trapped(t, m);
    } else if (!m->view->stopping) {
        exited(t, m);
        if (t->journal->draws && !m->view->scripted) {
            t->events->member_down(t->listener, m);
        }
    } else if (m->node->state == TASK_EXITED && has_panicked(m->view)) {
        exited(t, m);
    } else if (m->node->state == TASK_EXITED && !is_clean_stop(m->node->exit_code)) {
        rule_exempted(t->journal, RULE_NODE_EXIT, EXEMPTION_ERROR_AT_STOP);
    }
    if (t->pods == NULL) { /* a pod can outlast its etcd */
        member_finish_stop(t, m);
    }
    note->watching_start = note->waiting_exit = SIZE_MAX;
    if (start != SIZE_MAX) {
        t->steps[start].record->was_ended = was_ended;
        step_conclude(t, start);
    }
    if (exit != SIZE_MAX) {
        t->steps[exit].record->was_ended = was_ended;
        step_finish(t, exit);
        step_conclude(t, exit);
    }
}

/* Of a longer line, conditions see the beginning. */
#define LOG_LINE_MAX 4096

static void on_logged(struct cluster *cluster, struct member *m, struct slice text)
{
    struct timeline *t = container_of(cluster, struct timeline, cluster);
    struct buf *line = &t->notes[m->index].line;
    while (text.len > 0 && t->journal->phase == RUN_TIMELINE) {
        const size_t left = text.len;
        const struct slice piece = slice_cut(&text, '\n');
        buf_add(line, piece.ptr, MIN(piece.len, LOG_LINE_MAX - line->len));
        if (piece.len < left) {
            printed_note_member(t, m, buf_cstr(line));
            protocol_note_line(t, m, buf_cstr(line));
            failpoints_note_line(t, m, buf_cstr(line));
            buf_clear(line);
        }
    }
}

static void on_noted(struct cluster *cluster, struct member *m, struct obs_note note)
{
    struct timeline *t = container_of(cluster, struct timeline, cluster);
    if (note.kind == OBS_NOTE_LEASE_EXPIRED) {
        expiries_note_applied(t, m, note.lease);
    } else {
        campaigns_note(t, m, note);
    }
}

void members_make(struct timeline *t)
{
    cluster_init(&t->cluster, t->journal, t->platform, t->s->members, t->s->member_count,
                 &t->s->flags);
    cluster_tls_init(&t->cluster);
    t->cluster.observed = timeline_observed;
    t->cluster.violated = timeline_violated;
    t->cluster.message = timeline_message;
    t->cluster.noted = on_noted;
    t->cluster.saved = expiries_note_saved;
    t->campaigns = campaigns_new(t->mem);
    t->expiries = expiries_new(t->mem);
    t->cluster.logged = on_logged;
    t->cluster.ended = on_ended;
    t->cluster.follows_others = t->s->app_count > 0 || t->journal->options.apps.beside != NULL;
    t->members = t->cluster.members;
    t->member_count = t->cluster.member_count;
    for (size_t i = 0; i < t->member_count; i++) {
        t->notes[i].waiting_stop = SIZE_MAX;
        t->notes[i].waiting_exit = SIZE_MAX;
        t->notes[i].watching_start = SIZE_MAX;
        buf_init(&t->notes[i].line, t->mem);
    }
    learners_find_staying(t);
}

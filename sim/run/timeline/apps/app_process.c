/* Starts a process of one of the user's programs, and writes its lines into the journal. */
#include <stdlib.h>

#include "base/each.h"
#include "base/text.h"
#include "base/url.h"
#include "calls/calls_impl.h"
#include "cluster/tls.h"
#include "journal/app_keys.h"
#include "journal/exit_output.h"
#include "scenario/holdings.h"
#include "scenario/service_addresses.h"
#include "timeline/instances.h"

#define SHOWN_BYTES    400
#define TAIL_LINES     20
#define TAIL_BYTES     ((size_t)TAIL_LINES * (4 * SHOWN_BYTES + 4))
#define SEARCHED_BYTES ((size_t)128 << 10) /* a crash's message, and its backtrace */
#define CRASHES_SHOWN  10

void app_process_init(struct app_process *process, struct timeline *t, size_t index,
                      struct machine *machine, const char *name)
{
    *process = (struct app_process){.timeline = t,
                                    .view = &t->journal->instances[index],
                                    .task = task_new(machine, name),
                                    .app_name = name,
                                    .line = {.mem = t->mem},
                                    .panic = {.mem = t->mem},
                                    .tail = {.mem = t->mem}};
    map_init(&process->open_calls, t->mem);
    *process->view = (struct instance_view){.name = name, .ended_ns = NEVER_NS};
    process->is_undecoded = getenv("QUORATE_NO_APP_METRICS") != NULL;
    if (index < t->s->instance_count) {
        process->view->requests.keys = app_keys_new(t->mem);
        process->view->requests.keys->records_receipts = holdings_have_watch(
            t->s, &t->s->apps[t->s->instances[index].app], &t->journal->options.apps);
    }
    app_decoder_init(&process->decoder, t->journal, process->view);
    process->decoder.records_keys = index < t->s->instance_count;
}

void app_process_note(struct app_process *process, const char *line)
{
    struct journal *journal = process->timeline->journal;
    *PUSH(journal, journal->instance_events) =
        (struct instance_event){journal_now(journal), (size_t)(process->view - journal->instances),
                                process->view->present_state, line};
}

static void add_shown(struct buf *out, struct slice line)
{
    size_t len = line.len < SHOWN_BYTES ? line.len : SHOWN_BYTES;
    while (len < line.len && len > 0 && (line.ptr[len] & 0xC0) == 0x80) {
        len--;
    }
    for (struct slice rest = slice_of(line.ptr, len); rest.len > 0;) {
        text_printable(out, slice_cut(&rest, '\t'));
        buf_add_str(out, rest.len > 0 ? " " : "");
    }
    buf_add_str(out, len < line.len ? " ..." : "");
}

static void blank_out(struct buf *text, uint8_t byte)
{
    for (size_t i = 0; i < text->len; i++) {
        text->ptr[i] = text->ptr[i] == byte ? ' ' : text->ptr[i];
    }
}

const char *app_shown(struct timeline *t, struct slice text)
{
    struct buf line = {.mem = t->mem};
    add_shown(&line, text);
    blank_out(&line, '\n');
    const char *shown = journal_shared(t->journal, slice_str(buf_cstr(&line)));
    buf_fini(&line);
    return shown;
}

/* Adds the line to the tail, fit for a terminal, and returns it. */
static struct slice add_to_tail(struct app_process *process, struct slice line)
{
    struct buf *tail = &process->tail;
    bool panics = last_words_panic(line).len > 0;
    if (panics) {
        buf_clear(&process->panic);
    }
    if (panics || (process->panic.len > 0 && process->panic.len < TAIL_BYTES)) {
        buf_add_slice(&process->panic, line);
        buf_add_u8(&process->panic, '\n');
    }
    if (tail->len > 2 * SEARCHED_BYTES) {
        buf_consume(tail, tail->len - SEARCHED_BYTES);
    }
    size_t from = tail->len;
    add_shown(tail, line);
    buf_add_u8(tail, '\n');
    recent_output_add(&process->recent, tail->len - from, journal_now(process->timeline->journal));
    return slice_of(tail->ptr + from, tail->len - from - 1);
}

/* Records a state without its line. A state that has lasted no time counts in no figure and is
 * replaced, so the lines of one write take one entry. */
static void note_change(struct app_process *process)
{
    struct journal *journal = process->timeline->journal;
    const struct instance_event *last =
        &journal->instance_events.items[journal->instance_events.count - 1];
    journal->instance_events.count -= last->line == NULL && last->time_ns == journal_now(journal) &&
                                      &journal->instances[last->instance] == process->view;
    app_process_note(process, NULL);
}

static void on_line(struct task *task, struct slice line, void *data)
{
    struct app_process *process = data;
    struct journal *journal = process->timeline->journal;
    struct instance_view *view = process->view;
    (void)task;
    if (journal->phase == RUN_OVER || (process->shell_waits && slice_eq_str(line, "Terminated"))) {
        return;
    }
    line.len -= line.len > 0 && line.ptr[line.len - 1] == '\r';
    buf_clear(&process->line);
    buf_add_slice(&process->line, line);
    blank_out(&process->line, '\0');
    struct slice shown = line.len > 0 ? add_to_tail(process, line) : line;
    app_causes_read(process, buf_slice(&process->line));
    bool changes = process->read != NULL && process->read(process, buf_cstr(&process->line));
    if (process->muted && changes) {
        note_change(process);
    }
    if (process->muted || (!changes && shown.len == 0)) {
        return;
    }
    if ((changes ? view->lines_shown : view->lines) < INSTANCE_LINES_KEPT) {
        const char *text = journal_shared(journal, shown);
        app_process_note(process, text);
        journal_add_row(journal, changes ? ROW_PLAIN : ROW_STORY, view->name, text);
    } else if (changes) {
        note_change(process);
    }
    view->lines++;
    view->lines_shown += changes;
}

static void on_slowed(struct task *task, void *data)
{
    struct app_process *process = data;
    struct journal *journal = process->timeline->journal;
    struct instance_view *view = process->view;
    (void)task;
    if (journal->phase == RUN_OVER) {
        return;
    }
    journal_add_row(journal, ROW_PLAIN, view->name, "never sleeps, so the simulator slows it down");
    if (process->slowed != NULL) {
        process->slowed(process);
        return;
    }
    if (!view->ever_slowed && journal->options.warn != NULL) {
        struct buf text = {.mem = journal->mem};
        buf_printf(&text, "%s is busy at ", view->name);
        format_time(journal, journal_now(journal), &text);
        buf_add_str(&text, "s");
        if (journal->until_ns != INT64_MAX) {
            buf_add_str(&text, " of ");
            format_time(journal, journal->until_ns, &text);
            buf_add_str(&text, "s");
        }
        buf_add_str(&text,
                    ": it never sleeps, as in a loop of retries. The run continues, but takes "
                    "longer, and the instance is slowed down until it sleeps. Add a pause "
                    "to that loop, or run it on real processes with --on etcd, where it changes "
                    "your real files.");
        journal->options.warn(buf_cstr(&text));
        buf_fini(&text);
    }
    view->ever_slowed = true;
}

static void on_ended(struct task *task, void *data)
{
    struct app_process *process = data;
    if (process->timeline->journal->phase != RUN_OVER) {
        if (task->exit_code != 0) { /* the hash of its system calls lacks the code */
            engine_digest(process->timeline->engine, (uint64_t)task->exit_code);
        }
        app_decoder_end(&process->decoder);
        app_reports_end(process);
        app_checks_flush(process->timeline);
        app_crashes_check(process);
        process->ended(process);
    }
}

static void aim_at_request(struct timeline *t, struct slice address)
{
    for (size_t i = 0; i < t->member_count && t->journal->draws; i++) {
        if (t->members[i].spec->startable && slice_eq_str(address, t->members[i].spec->host)) {
            t->events->aim_reached(t->listener, &t->members[i], AIM_APPLICATION);
        }
    }
}

static bool is_decoded(const struct app_process *process)
{
    return process->observer == NULL && !process->is_undecoded &&
           (process->timeline->journal->system->lacks & NEEDS_ETCD_API) == 0;
}

static void on_reported(struct task *task, const struct task_report *report, void *data)
{
    struct app_process *process = data;
    struct journal *journal = process->timeline->journal;
    struct slice place = report->text;
    if (journal->phase == RUN_OVER) {
        return;
    }
    if (report->kind == REPORT_REQUEST) {
        if (process->view->requests.has_unread_connection &&
            process->view->state == INSTANCE_LEADING) {
            process->view->requests.leader_wrote_ns = journal_now(journal);
        }
        aim_at_request(process->timeline, report->text);
        return;
    }
    if (report->kind == REPORT_UNREACHED) {
        if (is_decoded(process)) {
            const struct task_dial *dial = report->dial;
            app_decoder_note_dial(
                &process->decoder, report->text,
                (struct app_request){.sent_ns = dial->since_ns,
                                     .error = dial->why,
                                     .result = dial->has_failed ? APP_FAILED : APP_PENDING,
                                     .is_for_request = dial->is_for_request});
        }
        return;
    }
    if (report->kind == REPORT_BACKOFF) {
        if (is_decoded(process) && report->number == BACKOFF_BEGINS) {
            app_decoder_begin_backoff(&process->decoder);
        } else {
            app_decoder_end_backoff(&process->decoder, report->number == BACKOFF_CONNECTS);
        }
        return;
    }
    if (report->kind == REPORT_CONNECTION_END) {
        const struct task_connection_end *end = report->end;
        app_decoder_note_connection_end(
            &process->decoder,
            &(struct app_connection_end){report->text, end->connection, end->broken_ns,
                                         end->is_impaired, end->may_be_grpc});
        return;
    }
    if (report->kind == REPORT_CONNECTIONS) {
        if (is_decoded(process)) {
            app_decoder_count_connection(&process->decoder, report->number);
        }
        return;
    }
    if (report->kind == REPORT_QUESTION) {
        process->timeline->events->step_asked(process->timeline->listener, process,
                                              report->question);
        return;
    }
    if (report->kind == REPORT_CHILD_LEFT) {
        process->view->left_child = true;
        return;
    }
    if (report->kind >= REPORT_STOPPED) {
        app_process_stopped(process, report->kind, report->number);
        return;
    }
    if (report->kind <= REPORT_HISTORY) {
        app_reports_read(process, report);
        return;
    }
    app_crashes_note(process, report);
    if (report->kind != REPORT_CRASH) {
        return;
    }
    const char *function = journal_shared(journal, slice_cut(&place, '\n'));
    process->crash = (struct crash){report->number, function, app_shown(process->timeline, place)};
    if (process->crashes++ < CRASHES_SHOWN) {
        journal_add_row(journal, ROW_PLAIN, task->name,
                        text_printf(journal->mem, "a process crashes by signal %d %s",
                                    report->number, process->crash.place));
    }
}

const char *app_endpoints(struct timeline *t, const struct who_list *endpoints)
{
    struct buf listed = {.mem = t->mem};
    struct buf secure = {.mem = t->mem};
    struct url url;
    real_add_endpoints(t, &listed);
    const char *urls = endpoints != NULL ? endpoints_of(t, endpoints) : buf_cstr(&listed);
    if (!proxies_serve_tls(t, endpoints)) {
        return urls;
    }
    for (struct slice rest = slice_str(urls); url_parse(slice_cut(&rest, ','), &url) == 0;) {
        buf_printf(&secure, "https://%s:%d%s", url.host,
                   slice_starts_with(slice_str(url.host), INSTANCE_ADDRESS_PREFIX)
                       ? PROXY_PORT
                       : cluster_tls_port(&t->cluster, url.host),
                   rest.len > 0 ? "," : "");
    }
    return buf_cstr(&secure);
}

static const char *first_url(struct timeline *t, const char *urls)
{
    struct slice rest = slice_str(urls);
    return journal_shared(t->journal, slice_cut(&rest, ','));
}

static bool is_set(const struct env_var *vars, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(vars[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* A proxy, and a balancer of `load`, repeat calls that the journal has from their clients. */
static bool is_checked(const struct app_process *process)
{
    const struct journal *journal = process->timeline->journal;
    const struct scenario *s = journal->s;
    const size_t index = (size_t)(process->view - journal->instances);
    if (s->runbook || members_are_pods(&journal->options.apps.member) ||
        !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return false;
    }
    return index >= s->instance_count || (s->apps[s->instances[index].app].tool == APP_NO_TOOL &&
                                          !app_serves_load(s, s->instances[index].app));
}

/* Returns NULL if its calls are not read, or are recorded by its `observer`. */
static struct observer *listener_of(struct app_process *process)
{
    if (is_decoded(process)) {
        return app_decoder_begin(&process->decoder,
                                 is_checked(process) ? SOURCE_APPLICATION : SOURCE_UNCHECKED);
    }
    process->timeline->journal->lacks_app_calls |= process->observer == NULL;
    return NULL;
}

bool app_process_start(struct app_process *process, const char *const *args,
                       const struct who_list *endpoints, const struct env_var *vars,
                       size_t var_count)
{
    struct timeline *t = process->timeline;
    const struct tls_files *tls = &t->platform->client_files;
    ARRAY(struct env_var) all = {0};
    const char *urls = process->endpoint != NULL ? process->endpoint : app_endpoints(t, endpoints);
    *PUSH(t, all) = (struct env_var){"ETCDCTL_ENDPOINTS", urls};
    /* A runbook has to name its certificates itself, as on a real machine. */
    if (tls->key != NULL && !(t->s->runbook && process == t->application)) {
        *PUSH(t, all) = (struct env_var){"ETCDCTL_CACERT", tls->authorities};
        *PUSH(t, all) = (struct env_var){"ETCDCTL_CERT", tls->certificate};
        *PUSH(t, all) = (struct env_var){"ETCDCTL_KEY", tls->key};
    }
    for (size_t i = 0; i < t->s->app_count; i++) {
        *PUSH(t, all) = app_hosts_var(t, &t->s->apps[i]);
    }
    *PUSH(t, all) = (struct env_var){"ANTITHESIS_SDK_LOCAL_OUTPUT", TASK_ASSERTIONS};
    *PUSH(t, all) = (struct env_var){"QUORATE_HISTORY", TASK_HISTORY};
    if (t->s->control) {
        *PUSH(t, all) = (struct env_var){"QUORATE_CONTROL", TASK_CONTROL};
    }
    /* Otherwise Python keeps its lines in a buffer, because the output is no terminal. */
    *PUSH(t, all) = (struct env_var){"PYTHONUNBUFFERED", "1"};
    for (size_t i = 0; i < var_count; i++) {
        *PUSH(t, all) = vars[i];
    }
    const struct app_image *image = process->image;
    for (size_t i = 0, own = all.count; image != NULL && i < image->env.count; i++) {
        const struct flag *variable = &image->env.items[i];
        if (!is_set(all.items, own, variable->name)) {
            *PUSH(t, all) = (struct env_var){variable->name, variable->value};
        }
    }
    struct task_start start = {.external = true,
                               .root = image != NULL ? image->root : NULL,
                               .directory = image != NULL ? image->directory : NULL,
                               .args = args,
                               .vars = all.items,
                               .var_count = all.count,
                               .input = process->input,
                               .keeps_input_open = process->keeps_input_open,
                               .localhost = t->s->localhost ? first_url(t, urls) : NULL,
                               .observer = process->observer,
                               .listener = listener_of(process),
                               .printed = on_line,
                               .slowed = on_slowed,
                               .reported = on_reported,
                               .ended = on_ended,
                               .data = process};
    while (args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    call_conditions_follow(process);
    app_causes_reset(process);
    buf_clear(&process->tail);
    buf_clear(&process->panic);
    process->crash.signal = process->hidden_code = 0;
    process->stop_codes.count = 0;
    process->opened_assertions = false;
    process->started_ns = journal_now(t->journal);
    process->view->starts++;
    process->view->ever_started = true;
    process->view->ended_ns = NEVER_NS;
    return task_start(process->task, &start);
}

void app_process_stop(struct app_process *process, enum task_signal signal)
{
    app_decoder_note_stop(&process->decoder);
    task_signal(process->task, signal);
}

const char *app_process_crash_message(struct app_process *process, int code)
{
    struct timeline *t = process->timeline;
    const struct slice printed = buf_slice(&process->tail);
    const struct slice recent =
        recent_output_of(&process->recent, printed, journal_now(t->journal));
    struct crash_report report = {.lines = {.mem = t->mem}, .message = {.mem = t->mem}};
    if (process->panic.len == 0 && crash_report_find(printed, recent, code, &report) &&
        report.message.len == 0) {
        buf_add_slice(&report.message, last_lines_of(buf_slice(&report.lines), 1));
    }
    const char *message = journal_shared(t->journal, slice_str(buf_cstr(&report.message)));
    buf_fini(&report.lines);
    buf_fini(&report.message);
    return message;
}

const char *app_process_tail(struct app_process *process)
{
    struct timeline *t = process->timeline;
    struct slice panic = buf_slice(&process->panic);
    struct buf text = {.mem = t->mem};
    /* Go prints the message of a panic before its stacks. Other languages end with it. */
    for (size_t i = 0; i < TAIL_LINES && panic.len > 0 && app_process_code(process) == 2; i++) {
        buf_add_str(&text, i > 0 ? "\n" : "");
        add_shown(&text, slice_cut(&panic, '\n'));
    }
    if (text.len == 0) {
        buf_add_slice(&text, last_lines_of(slice_str(buf_cstr(&process->tail)), TAIL_LINES));
    }
    return buf_cstr(&text);
}

const char *app_process_end_words(struct app_process *process)
{
    int code = process->task->exit_code;
    return text_printf(process->timeline->journal->mem, code >= 0 ? "with code %d" : "by signal %d",
                       code >= 0 ? code : -code);
}

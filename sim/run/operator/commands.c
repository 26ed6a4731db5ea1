/* Records the commands of a runbook that change something.
 *
 * Each request that writes is a command of its own, wherever it is sent from. Whatever else happens
 * on a member's machine belongs to a login, which logins.c divides into commands. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "client/event.h"
#include "impl.h"
#include "scenario/command_numbers.h"
#include "timeline/instances.h"

#define COMMANDS_KEPT 100000
#define FILES_KEPT    8 /* of one command */
#define ROWS_SHOWN    200

static struct runbook_record *record_of(const struct runbook *r)
{
    return r->timeline->journal->runbook;
}

bool runbook_is_recording(const struct runbook *r)
{
    return r != NULL && r->timeline->journal->phase == RUN_TIMELINE;
}

size_t runbook_member_on(const struct timeline *t, const struct machine *machine)
{
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->members[i].host == machine) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* True if steps name commands without `split-logins`. In those numbers, neither a snapshot nor the
 * links of `systemctl enable` count. */
static bool has_coarse_numbers(const struct scenario *s)
{
    return !s->splits_logins && runbook_steps_name_commands(s);
}

static bool is_counted(const struct runbook *r, const struct runbook_change *request)
{
    return request->kind != CHANGE_SNAPSHOT || !has_coarse_numbers(r->timeline->s);
}

/* The number of a request is known only with its response, because other commands may come first.
 * So all open requests are withheld as soon as one of them can get a number that loses its
 * response. */
static void look_ahead(struct runbook *r)
{
    struct runbook_record *record = record_of(r);
    const size_t end = record->commands.count + r->requests.count;
    bool is_loss_due = false;
    while (record->reached_ns.count < end) {
        *PUSH(r->timeline, record->reached_ns) = journal_now(r->timeline->journal);
    }
    for (size_t i = record->commands.count; i < end; i++) {
        is_loss_due |= runbook_is_due(r, RUNBOOK_LOSE_RESPONSE, i);
    }
    for (size_t i = 0; i < r->requests.count && is_loss_due; i++) {
        const struct open_request *request = &r->requests.items[i];
        if (is_counted(r, &request->change)) {
            request->connection->lose_response(request->connection, request->call);
        }
    }
}

size_t command_add(struct runbook *r, struct command_source source, size_t attempt, int64_t from_ns)
{
    struct runbook_record *record = record_of(r);
    if (record->commands.count == COMMANDS_KEPT) {
        return NO_COMMAND;
    }
    *PUSH(r->timeline, r->sources) = source;
    logins_count_command(r, source.login != NULL ? source.login : source.client->login);
    *PUSH(r->timeline, record->commands) = (struct runbook_command){
        .text = source.client->text,
        .task = source.client->ansible_task,
        .attempt = attempt,
        .host = runbook_member_on(r->timeline, source.client->task->machine),
        .from_ns = from_ns,
        .to_ns = INT64_MAX,
        .exit_code = -1,
        .leader = SIZE_MAX};
    look_ahead(r);
    return record->commands.count - 1;
}

static void add_change(struct runbook *r, size_t index, struct runbook_change change)
{
    struct journal *journal = r->timeline->journal;
    struct runbook_command *command = &record_of(r)->commands.items[index];
    *PUSH(journal, command->changes) = change;
    if (index < ROWS_SHOWN && (change.kind != CHANGE_FILE || command->changes.count == 1)) {
        struct row *row = journal_add_row(
            journal, ROW_PLAIN, COMMAND_NAME,
            text_printf(journal->mem, "command %zu %s%s", index + 1, change.what,
                        change.is_uncertain ? ", or fails to: it gets no result" : ""));
        row->detail = command->changes.count == 1 ? runbook_command_title(journal, command) : NULL;
    }
}

void command_end(struct runbook *r, size_t index)
{
    const struct journal *journal = r->timeline->journal;
    if (index == NO_COMMAND || record_of(r)->commands.items[index].to_ns != INT64_MAX) {
        return;
    }
    struct runbook_command *command = &record_of(r)->commands.items[index];
    command->to_ns = journal_now(journal);
    command->leader = journal_leader(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        command->voters |= m->running && config_votes(&journal->newest, m->id) ? bit(i) : 0;
    }
    runbook_wake_steps(r);
}

/* Changes on servers ----------------------------------------------------------------------------*/

/* What systemd and its children do belongs to the process that has asked for it. `p` may be NULL.
 */
static size_t command_of(struct runbook *r, size_t member, struct process *p, enum change_kind kind)
{
    p = p != NULL && p->login != NULL ? p : r->controllers[member];
    return p != NULL ? logins_command_of(r, p, kind) : NO_COMMAND;
}

/* Returns the command that has started or stopped the member, or NO_COMMAND. */
static size_t note_process(struct timeline *t, size_t member, enum change_kind kind,
                           const char *verb)
{
    struct runbook *r = t->runbook;
    const size_t command = runbook_is_recording(r) ? command_of(r, member, NULL, kind) : NO_COMMAND;
    if (command != NO_COMMAND) {
        const char *what =
            text_printf(t->journal->mem, "%s %s", verb, t->members[member].spec->name);
        add_change(
            r, command,
            (struct runbook_change){
                .kind = kind, .time_ns = journal_now(t->journal), .member = member, .what = what});
    }
    return command;
}

bool runbook_note_start(struct timeline *t, size_t member)
{
    const size_t command = note_process(t, member, CHANGE_START, "starts");
    if (command != NO_COMMAND && runbook_is_due(t->runbook, RUNBOOK_SLOW_START, command)) {
        runbook_note_hit(t->runbook, RUNBOOK_SLOW_START, command);
        runbook_slow_down(t->runbook, member);
    }
    if (command == NO_COMMAND || !runbook_is_due(t->runbook, RUNBOOK_FAIL_START, command)) {
        return true;
    }
    runbook_note_hit(t->runbook, RUNBOOK_FAIL_START, command);
    return false;
}

void runbook_note_stop(struct timeline *t, size_t member)
{
    (void)note_process(t, member, CHANGE_STOP, "stops");
}

/* True if the path is `top` or lies below it. Either may lack its leading slash. */
static bool is_within(const char *path, const char *top)
{
    if (path == NULL || top == NULL) {
        return false;
    }
    path += *path == '/';
    top += *top == '/';
    const size_t len = strlen(top);
    return len > 0 && strncmp(path, top, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* True if the change concerns the member's data or settings, wherever those are. */
static bool concerns_etcd(const struct timeline *t, size_t member, const char *path,
                          bool is_removed)
{
    const struct hosts_spec *hosts = &t->s->hosts;
    const char *const places[] = {t->members[member].data, hosts->data_dir, hosts->env_file,
                                  hosts->etcd_config, "/run/systemd/system"};
    for (size_t i = 0; i < COUNT(places); i++) {
        if (is_within(path, places[i]) || (is_removed && is_within(places[i], path))) {
            return true;
        }
    }
    return false;
}

/* True for the places at which tools keep their own temporary files, caches and logs. */
static bool is_scratch(const char *path)
{
    static const char *const directories[] = {
        "/tmp",  "/var/tmp", "/run",           "/var/run",     "/dev",
        "/proc", "/var/log", "/var/cache/apt", "/var/lib/apt", "/var/lib/dpkg"};
    for (size_t i = 0; i < COUNT(directories); i++) {
        if (is_within(path, directories[i])) {
            return true;
        }
    }
    const bool is_in_home = is_within(path, "/root") || is_within(path, "/home");
    return strstr(path, is_in_home ? "/." : "/.ansible") != NULL ||
           strstr(path, "/__pycache__") != NULL;
}

static void on_changed_file(struct program_watch *watch, const struct task *task, uint32_t process,
                            const char *path, bool is_removed)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct timeline *t = r->timeline;
    const size_t member = runbook_member_on(t, task->machine);
    snapshot_note_file(r, task, member, path);
    if (!runbook_is_recording(r) || member == SIZE_MAX ||
        (is_scratch(path) && !concerns_etcd(t, member, path, is_removed))) {
        return;
    }
    struct process *p = runbook_process_of(r, task, process);
    if (p->tool != NULL && p->tool->is_systemctl && has_coarse_numbers(t->s)) {
        return;
    }
    const size_t index = command_of(r, member, p, CHANGE_FILE);
    if (index == NO_COMMAND) {
        return;
    }
    struct runbook_command *command = &record_of(r)->commands.items[index];
    struct runbook_change change = {.kind = CHANGE_FILE,
                                    .time_ns = journal_now(t->journal),
                                    .member = member,
                                    .path = journal_shared(t->journal, slice_str(path)),
                                    .is_removal = is_removed};
    struct buf text = {.mem = t->mem};
    buf_printf(&text, "%s %s on %s", is_removed ? "removes" : "writes", path,
               t->members[member].spec->name);
    change.what = app_shown(t, buf_slice(&text));
    buf_fini(&text);
    /* The removal of a directory stands for those of its files. */
    while (is_removed && command->changes.count > 0) {
        const struct runbook_change *last = &command->changes.items[command->changes.count - 1];
        if (!last->is_removal || !is_within(last->path, path)) {
            break;
        }
        change.time_ns = last->time_ns;
        command->changes.count--;
    }
    const size_t count = command->changes.count;
    if (count == 0 && change.time_ns < journal_now(t->journal)) {
        *PUSH(t, command->changes) = change; /* it has had its row */
    } else if (count == 0 ||
               (count < FILES_KEPT && command->changes.items[count - 1].what != change.what)) {
        add_change(r, index, change);
    }
}

/* Requests --------------------------------------------------------------------------------------*/

static void begin_request(struct runbook *r, struct watched_connection *c,
                          const struct client_event *event)
{
    struct runbook_change change;
    if (!request_change(r->timeline, c, event, &change)) {
        return;
    }
    *PUSH(r->timeline, r->requests) =
        (struct open_request){.connection = c, .call = event->call, .change = change};
    look_ahead(r);
}

static bool confirms_loss(struct program_watch *watch)
{
    const struct runbook *r = container_of(watch, struct runbook, watch);
    return runbook_is_due(r, RUNBOOK_LOSE_RESPONSE, record_of(r)->commands.count);
}

static void end_request(struct runbook *r, const struct watched_connection *c,
                        const struct client_event *event, struct runbook_change change)
{
    struct timeline *t = r->timeline;
    struct runbook_record *record = record_of(r);
    const char *refusal = request_refusal(t, c, event);
    if (refusal != NULL) {
        record->refused_count++;
        record->last_refusal = text_printf(t->journal->mem, "%s: %s", change.what, refusal);
        return;
    }
    const bool has_succeeded =
        c->has_lost_response || (event->kind == CLIENT_FINISHED && event->status == GRPC_OK &&
                                 !slice_starts_with(c->status, "5"));
    const struct command_source source = {.client = runbook_process_of(r, c->task, c->process)};
    const size_t index = command_add(r, source, record->attempts.count - 1, change.time_ns);
    if (index == NO_COMMAND) {
        return;
    }
    change.is_uncertain = !has_succeeded;
    record->commands.items[index].has_response = has_succeeded;
    add_change(r, index, change);
    command_end(r, index);
    if (c->has_lost_response) {
        runbook_note_hit(r, RUNBOOK_LOSE_RESPONSE, index);
    }
}

static void on_call(struct program_watch *watch, struct watched_connection *c,
                    const struct client_event *event)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct timeline *t = r->timeline;
    if (!runbook_is_recording(r) ||
        (c->task != t->application->task && runbook_member_on(t, c->task->machine) == SIZE_MAX)) {
        return;
    }
    if (event->kind == CLIENT_QUEUED) {
        begin_request(r, c, event);
        return;
    }
    snapshot_note_event(r, event);
    const bool ends = event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED;
    for (size_t i = 0; i < r->requests.count && ends; i++) {
        const struct open_request request = r->requests.items[i];
        if (request.call == event->call) {
            r->requests.items[i] = r->requests.items[--r->requests.count];
            if (is_counted(r, &request.change)) {
                end_request(r, c, event, request.change);
            }
            return;
        }
    }
}

/* Processes -------------------------------------------------------------------------------------*/

/* The exit code of a process belongs to its last command. */
static void on_exited(struct program_watch *watch, const struct task *task, uint32_t process,
                      int code)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct runbook_record *record = record_of(r);
    snapshot_note_exit(r, task, code);
    for (size_t i = record->commands.count; i-- > 0;) {
        struct runbook_command *command = &record->commands.items[i];
        if (command->attempt + 1 != record->attempts.count) {
            return;
        }
        if (r->sources.items[i].client->task == task && r->sources.items[i].client->id == process) {
            command->exit_code = code >= 0 ? code : SIGNALED - code;
            return;
        }
    }
}

void runbook_end_commands(struct runbook *r)
{
    for (size_t i = 0; i < record_of(r)->commands.count; i++) {
        command_end(r, i);
    }
}

void runbook_watch_commands(struct runbook *r)
{
    r->watch = (struct program_watch){.call = on_call,
                                      .confirms_loss = confirms_loss,
                                      .logged_in = logins_on_begin,
                                      .logged_out = logins_on_end,
                                      .changed_file = on_changed_file,
                                      .process_event = runbook_on_process,
                                      .exited = on_exited};
    map_init(&r->processes, r->timeline->mem);
    r->timeline->platform->watch = &r->watch;
}

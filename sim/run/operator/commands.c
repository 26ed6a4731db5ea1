/* Records the commands of a runbook that change something.
 *
 * Each request that writes is a command of its own, wherever it is sent from. Whatever else happens
 * on a member's machine belongs to the process that has logged in there last. If others are logged
 * in too, the command names them all, and all of them lose its response. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "client/event.h"
#include "impl.h"
#include "timeline/instances.h"

#define COMMANDS_KEPT 100000
#define FILES_KEPT    8 /* of one command */
#define LOGINS_NAMED  4 /* in the text of one command */
#define ROWS_SHOWN    200

static struct runbook_record *record_of(const struct runbook *r)
{
    return r->timeline->journal->runbook;
}

static bool is_recording(const struct runbook *r)
{
    return r != NULL && r->timeline->journal->phase == RUN_TIMELINE;
}

/* Returns SIZE_MAX if the machine is not that of a member. */
static size_t member_on(const struct timeline *t, const struct machine *machine)
{
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->members[i].host == machine) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* Leaves out the directory of the program, and the options -o of ssh, which tools pass by the
 * dozen. */
static struct command_source source_of(struct timeline *t, const struct watched_connection *c,
                                       bool is_login)
{
    struct buf line = {.mem = t->mem};
    struct slice rest = c->arguments;
    struct slice program = slice_cut(&rest, '\0');
    while (slice_find(program, '/') >= 0) {
        (void)slice_cut(&program, '/');
    }
    buf_add_slice(&line, program);
    while (rest.len > 0) {
        const struct slice word = slice_cut(&rest, '\0');
        if (is_login && slice_eq_str(word, "-o")) {
            (void)slice_cut(&rest, '\0');
        } else {
            buf_add_u8(&line, ' ');
            buf_add_slice(&line, word);
        }
    }
    for (size_t i = 0; i < line.len; i++) {
        line.ptr[i] = line.ptr[i] == '\n' ? ' ' : line.ptr[i];
    }
    const struct command_source source = {c->task, c->process, app_shown(t, buf_slice(&line))};
    buf_fini(&line);
    return source;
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
        request->connection->lose_response(request->connection, request->call);
    }
}

/* Returns the index of the new command, or NO_COMMAND if there are too many. */
static size_t add_command(struct runbook *r, const struct command_source *source, size_t attempt,
                          int64_t from_ns)
{
    struct runbook_record *record = record_of(r);
    if (record->commands.count == COMMANDS_KEPT) {
        return NO_COMMAND;
    }
    *PUSH(r->timeline, r->sources) = *source;
    *PUSH(r->timeline, record->commands) =
        (struct runbook_command){.text = source->text,
                                 .attempt = attempt,
                                 .host = member_on(r->timeline, source->task->machine),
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
            journal_text(journal, "command %zu %s%s", index + 1, change.what,
                         change.is_uncertain ? ", or fails to: it gets no result" : ""));
        row->detail = command->changes.count == 1 ? command->text : NULL;
    }
}

static void end_command(struct runbook *r, size_t index)
{
    const struct journal *journal = r->timeline->journal;
    struct runbook_command *command = &record_of(r)->commands.items[index];
    if (command->to_ns != INT64_MAX) {
        return;
    }
    command->to_ns = journal_now(journal);
    command->leader = journal_leader(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        command->voters |= m->running && config_votes(&journal->newest, m->id) ? bit(i) : 0;
    }
    runbook_wake_steps(r);
}

/* Logins ----------------------------------------------------------------------------------------*/

static void on_logged_in(struct program_watch *watch, struct watched_connection *c)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct timeline *t = r->timeline;
    const size_t member = member_on(t, c->server);
    size_t kept = 0;
    if (!is_recording(r) || member == SIZE_MAX) {
        return;
    }
    ARRAY_EACH (login, r->logins) {
        if (login->connection != NULL || login->member != member) {
            r->logins.items[kept++] = *login;
        }
    }
    r->logins.count = kept;
    *PUSH(t, r->logins) = (struct login){.source = source_of(t, c, true),
                                         .connection = c,
                                         .member = member,
                                         .attempt = record_of(r)->attempts.count - 1,
                                         .from_ns = journal_now(t->journal),
                                         .command = NO_COMMAND};
}

static void on_logged_out(struct program_watch *watch, struct watched_connection *c)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    for (size_t i = 0; i < r->logins.count; i++) {
        struct login *login = &r->logins.items[i];
        if (login->connection != c) {
            continue;
        }
        login->connection = NULL;
        if (login->command != NO_COMMAND && is_recording(r)) {
            end_command(r, login->command);
            if (c->has_lost_response && runbook_is_due(r, RUNBOOK_LOSE_RESPONSE, login->command)) {
                runbook_note_hit(r, RUNBOOK_LOSE_RESPONSE, login->command);
            }
        }
    }
}

/* Returns the newest open login on the member's machine, or else the last one; NULL: none. */
static struct login *login_on(const struct runbook *r, size_t member)
{
    struct login *found = NULL;
    for (size_t i = 0; i < r->logins.count; i++) {
        struct login *login = &r->logins.items[i];
        if (login->member == member &&
            (found == NULL || found->connection == NULL || login->connection != NULL)) {
            found = login;
        }
    }
    return found;
}

/* Returns the command of the login, which has now changed something. */
static size_t command_of(struct runbook *r, struct login *login)
{
    if (login->command != NO_COMMAND) {
        return login->command;
    }
    login->command = add_command(r, &login->source, login->attempt, login->from_ns);
    if (login->command == NO_COMMAND) {
        return NO_COMMAND;
    }
    if (login->connection == NULL) { /* it has left a process behind */
        end_command(r, login->command);
        return login->command;
    }
    struct runbook_command *command = &record_of(r)->commands.items[login->command];
    const bool loses = runbook_is_due(r, RUNBOOK_LOSE_RESPONSE, login->command);
    size_t named = 1;
    command->has_response = true;
    ARRAY_EACH (other, r->logins) {
        if (other->member != login->member || other->connection == NULL) {
            continue;
        }
        if (other != login && named++ < LOGINS_NAMED) {
            command->text = journal_text(r->timeline->journal, "%s (or: %s)", command->text,
                                         other->source.text);
        }
        if (loses) {
            other->connection->lose_response(other->connection, NULL);
        }
    }
    return login->command;
}

/* Returns the command that has started or stopped the member, or NO_COMMAND. */
static size_t note_process(struct timeline *t, size_t member, enum change_kind kind,
                           const char *verb)
{
    struct runbook *r = t->runbook;
    struct login *login = is_recording(r) ? login_on(r, member) : NULL;
    const size_t command = login != NULL ? command_of(r, login) : NO_COMMAND;
    if (command != NO_COMMAND) {
        const char *what = journal_text(t->journal, "%s %s", verb, t->members[member].spec->name);
        add_change(r, command,
                   (struct runbook_change){kind, journal_now(t->journal), member, false, what});
    }
    return command;
}

bool runbook_note_start(struct timeline *t, size_t member)
{
    const size_t command = note_process(t, member, CHANGE_START, "starts");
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
    static const char *const directories[] = {"/tmp", "/var/tmp", "/run",    "/var/run",
                                              "/dev", "/proc",    "/var/log"};
    for (size_t i = 0; i < COUNT(directories); i++) {
        if (is_within(path, directories[i])) {
            return true;
        }
    }
    const bool is_in_home = is_within(path, "/root") || is_within(path, "/home");
    return strstr(path, is_in_home ? "/." : "/.ansible") != NULL ||
           strstr(path, "/__pycache__") != NULL;
}

static void on_changed_file(struct program_watch *watch, const struct task *task, const char *path,
                            bool is_removed)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct timeline *t = r->timeline;
    const size_t member = member_on(t, task->machine);
    if (!is_recording(r) || member == SIZE_MAX ||
        (is_scratch(path) && !concerns_etcd(t, member, path, is_removed))) {
        return;
    }
    struct login *login = login_on(r, member);
    const size_t index = login != NULL ? command_of(r, login) : NO_COMMAND;
    if (index == NO_COMMAND) {
        return;
    }
    struct runbook_command *command = &record_of(r)->commands.items[index];
    struct runbook_change change = {
        .kind = CHANGE_FILE, .time_ns = journal_now(t->journal), .member = member};
    struct buf text = {.mem = t->mem};
    buf_printf(&text, "%s %s on %s", is_removed ? "removes" : "writes", path,
               t->members[member].spec->name);
    change.what = app_shown(t, buf_slice(&text));
    buf_fini(&text);
    /* The removal of a directory stands for those of its files. */
    const size_t prefix = strlen("removes ") + strlen(path);
    while (is_removed && command->changes.count > 0) {
        const struct runbook_change *last = &command->changes.items[command->changes.count - 1];
        if (strncmp(last->what, change.what, prefix) != 0 || strlen(last->what) < prefix ||
            last->what[prefix] != '/') {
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
    *PUSH(r->timeline, r->requests) = (struct open_request){c, event->call, change};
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
        record->last_refusal = journal_text(t->journal, "%s: %s", change.what, refusal);
        return;
    }
    const bool has_succeeded =
        c->has_lost_response || (event->kind == CLIENT_FINISHED && event->status == GRPC_OK &&
                                 !slice_starts_with(c->status, "5"));
    const struct command_source source = source_of(t, c, false);
    const size_t index = add_command(r, &source, record->attempts.count - 1, change.time_ns);
    if (index == NO_COMMAND) {
        return;
    }
    change.is_uncertain = !has_succeeded;
    record->commands.items[index].has_response = has_succeeded;
    add_change(r, index, change);
    end_command(r, index);
    if (c->has_lost_response) {
        runbook_note_hit(r, RUNBOOK_LOSE_RESPONSE, index);
    }
}

static void on_call(struct program_watch *watch, struct watched_connection *c,
                    const struct client_event *event)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct timeline *t = r->timeline;
    if (!is_recording(r) ||
        (c->task != t->application->task && member_on(t, c->task->machine) == SIZE_MAX)) {
        return;
    }
    if (event->kind == CLIENT_QUEUED) {
        begin_request(r, c, event);
        return;
    }
    const bool ends = event->kind == CLIENT_FINISHED || event->kind == CLIENT_ABANDONED;
    for (size_t i = 0; i < r->requests.count && ends; i++) {
        const struct open_request request = r->requests.items[i];
        if (request.call == event->call) {
            r->requests.items[i] = r->requests.items[--r->requests.count];
            end_request(r, c, event, request.change);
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
    for (size_t i = record->commands.count; i-- > 0;) {
        struct runbook_command *command = &record->commands.items[i];
        if (command->attempt + 1 != record->attempts.count) {
            return;
        }
        if (r->sources.items[i].task == task && r->sources.items[i].process == process) {
            command->exit_code = code >= 0 ? code : SIGNALED - code;
            return;
        }
    }
}

void runbook_end_commands(struct runbook *r)
{
    for (size_t i = 0; i < record_of(r)->commands.count; i++) {
        end_command(r, i);
    }
}

void runbook_watch_commands(struct runbook *r)
{
    r->watch = (struct program_watch){.call = on_call,
                                      .confirms_loss = confirms_loss,
                                      .logged_in = on_logged_in,
                                      .logged_out = on_logged_out,
                                      .changed_file = on_changed_file,
                                      .exited = on_exited};
    r->timeline->platform->watch = &r->watch;
}

/* Divides what happens on the members' machines into commands.
 *
 * Without scenario.splits_logins, a login is one command, which ends with its connection. With it,
 * each process that changes something is one, which ends when the process exits. A shell also makes
 * changes itself, by redirections and `kill`. Their command ends with the redirection, or when it
 * starts its next program. */
#include "base/duration.h"
#include "base/each.h"
#include "impl.h"

/* Further changes of files join the command before them, so that a loop cannot fill the table. */
#define FILE_COMMANDS_MAX 16
/* A longer line of ssh hides the program that it is about. */
#define LOGIN_TEXT_MAX 100
#define CONTINUED_NS   SEC_NS

static struct runbook_command *command_at(const struct runbook *r, size_t index)
{
    return &r->timeline->journal->runbook->commands.items[index];
}

static bool is_open(const struct runbook *r, size_t index)
{
    return index != NO_COMMAND && command_at(r, index)->to_ns == INT64_MAX;
}

static bool is_split(const struct runbook *r, const struct login *login)
{
    return r->timeline->s->splits_logins && login->client->tool == NULL;
}

void logins_on_begin(struct program_watch *watch, struct watched_connection *c)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    struct timeline *t = r->timeline;
    const size_t member = runbook_member_on(t, c->server);
    if (!runbook_is_recording(r) || member == SIZE_MAX) {
        return;
    }
    struct login *login = mem_alloc(t->mem, sizeof(*login));
    *login = (struct login){.client = runbook_process_of(r, c->task, c->process),
                            .connection = c,
                            .member = member,
                            .attempt = t->journal->runbook->attempts.count - 1,
                            .from_ns = journal_now(t->journal),
                            .last_command = NO_COMMAND,
                            .losing_command = NO_COMMAND};
    *PUSH(t, r->logins) = login;
}

void logins_on_end(struct program_watch *watch, struct watched_connection *c)
{
    struct runbook *r = container_of(watch, struct runbook, watch);
    size_t i = 0;
    while (i < r->logins.count && r->logins.items[i]->connection != c) {
        i++;
    }
    if (i == r->logins.count) {
        return;
    }
    struct login *login = r->logins.items[i];
    r->logins.items[i] = r->logins.items[--r->logins.count];
    login->connection = NULL;
    if (!runbook_is_recording(r)) {
        return;
    }
    command_end(r, login->last_command);
    ARRAY_EACH (p, login->processes) {
        command_end(r, (*p)->command);
    }
    if (c->has_lost_response && login->losing_command != NO_COMMAND) {
        runbook_note_hit(r, RUNBOOK_LOSE_RESPONSE, login->losing_command);
    }
}

/* A command has the line of its ssh only while that says what it is. */
static void choose_text(const struct runbook *r, size_t index)
{
    const struct command_source *source = &r->sources.items[index];
    const struct login *login = source->login;
    struct runbook_command *command = command_at(r, index);
    const bool is_unclear =
        login->command_count > 1 || strlen(login->client->text) > LOGIN_TEXT_MAX;
    if ((command->task != NULL && login->client->tool == NULL) ||
        (is_split(r, login) && is_unclear)) {
        command->text = source->remote_text;
        command->host = login->member;
    }
}

void logins_count_command(struct runbook *r, struct login *login)
{
    for (; login != NULL; login = login->client->login) {
        login->command_count++;
        if (login->last_command != NO_COMMAND) {
            choose_text(r, login->last_command);
        }
    }
}

/* Returns since when the script has been bound to make the present change of the process. */
static int64_t begin_ns(const struct runbook *r, const struct process *p)
{
    if (p->login->command_count == 0 || !is_split(r, p->login)) {
        return p->login->from_ns;
    }
    return p->has_forked ? journal_now(r->timeline->journal) : p->from_ns;
}

static size_t begin_command(struct runbook *r, const struct process *p)
{
    struct login *login = p->login;
    const struct command_source source = {login->client, login, p->text};
    const size_t index = command_add(r, source, login->attempt, begin_ns(r, p));
    if (index == NO_COMMAND) {
        return NO_COMMAND;
    }
    for (const struct process *above = p->parent; above != NULL; above = above->parent) {
        command_end(r, above->command);
    }
    /* A login has one response, after its last command. */
    if (login->last_command != NO_COMMAND && login->connection != NULL) {
        struct runbook_command *before = command_at(r, login->last_command);
        before->has_response = false;
        before->is_continued = before->to_ns > journal_now(r->timeline->journal) - CONTINUED_NS;
    }
    login->last_command = index;
    command_at(r, index)->task = p->ansible_task;
    command_at(r, index)->has_response = login->connection != NULL;
    choose_text(r, index);
    if (login->connection != NULL && runbook_is_due(r, RUNBOOK_LOSE_RESPONSE, index)) {
        login->losing_command = index;
        login->connection->lose_response(login->connection, NULL);
    }
    return index;
}

size_t logins_command_of(struct runbook *r, struct process *p, enum change_kind kind)
{
    struct login *login = p->login;
    if (!is_split(r, login)) {
        const size_t index =
            login->last_command != NO_COMMAND ? login->last_command : begin_command(r, p);
        if (login->connection == NULL) { /* it has left a process behind */
            command_end(r, index);
        }
        return index;
    }
    p = p->tool != NULL ? p->tool : p;
    if (p->command == NO_COMMAND || !(is_open(r, p->command) || p->has_ended)) {
        if (kind == CHANGE_FILE && ++login->file_commands > FILE_COMMANDS_MAX) {
            return login->last_command;
        }
        p->command = begin_command(r, p);
        p->redirects = false;
    }
    if (p->has_ended) {
        command_end(r, p->command);
    }
    return p->command;
}

void logins_note_branch(struct runbook *r, struct process *p, struct slice output)
{
    if (!is_open(r, p->command) || p->tool != NULL || p->is_module) {
        return;
    }
    p->redirects = false;
    ARRAY_EACH (change, command_at(r, p->command)->changes) {
        p->redirects |= change->path != NULL && slice_eq_str(output, change->path);
    }
    if (!p->redirects) {
        command_end(r, p->command);
    }
}

/* For `cat >FILE`, bash opens the file in the child, and dash in the parent. */
void logins_note_exec(struct runbook *r, const struct process *p)
{
    const struct process *opener = p->redirects ? p : p->parent;
    if (opener != NULL && opener->redirects && is_open(r, opener->command)) {
        r->sources.items[opener->command].remote_text = p->text;
        choose_text(r, opener->command);
    }
}

void logins_hang_up(const struct runbook *r, size_t command)
{
    const struct command_source *source = &r->sources.items[command];
    const struct login *login = source->login != NULL ? source->login : source->client->login;
    for (; login != NULL; login = login->client->login) {
        ARRAY_EACH (p, login->processes) {
            if (is_split(r, login) && login->connection != NULL && !(*p)->has_ended) {
                login->connection->hang_up((*p)->task, (*p)->id);
            }
        }
    }
}

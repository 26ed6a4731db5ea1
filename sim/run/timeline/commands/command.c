/* Starts quoratectl, for steps and for the testbed itself. */
#include "clients/clients_impl.h"
#include "commands_impl.h"
#include "network/network_impl.h"
#include "steps/steps_impl.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "journal/command.h"
#include "load/script.h"
#include "scenario/command.h"

#define WORDS_MAX 128
/* A relay repeats a command for so long beyond the recovery time, so that the checkers see the
 * failed attempts by which they know that recovery is late. */
#define RELAY_OVERTIME_NS (3 * (SEC_NS + OP_TIMEOUT_NS))

static void add_host(struct timeline *t, const char *name, int *made)
{
    if (name != NULL && machine_find(t->platform, name) == NULL) {
        ++*made;
        client_machine_new(
            t, name,
            text_printf(t->journal->mem, "10.255.%d.%d", 1 + *made / 250, 1 + *made % 250));
    }
}

/* Adds the machine on which quoratectl commands run by default, and one for each other machine that
 * steps name with `host`. A test may ask for a command in any site, even during a fault of it. */
void ctl_hosts_make(struct timeline *t)
{
    int made = 0;
    t->client_host = client_machine_new(t, CLIENT_HOST, "10.255.0.1");
    for (size_t i = 0; i < t->s->step_count; i++) {
        add_host(t, t->s->steps[i].action.ctl.host, &made);
    }
    for (size_t i = 0; i < t->s->site_count && t->s->control; i++) {
        add_host(t, t->s->sites[i].name, &made);
    }
}

/* True if the member refuses writes, or will once it has joined. After its promotion it does so
 * until it has applied that. */
static bool is_learner(const struct journal *journal, const struct member_view *m)
{
    bool votes = config_votes(&journal->newest, m->id);
    return m->role == OBS_LEARNER ||
           (!votes && (m->spec->learner || config_has(&journal->newest, m->id)));
}

uint64_t ctl_default_members(const struct timeline *t)
{
    uint64_t ever = 0;
    uint64_t now = 0;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_view *m = &t->journal->members[i];
        bool learns = is_learner(t->journal, m);
        now |= m->running && !learns ? bit(i) : 0;
        ever |= m->ever_started || m->spec->listed ? bit(i) : 0;
    }
    return now != 0 ? now : ever;
}

const char *members_fill(struct timeline *t, const char *text)
{
    uint64_t ids[SCENARIO_MEMBERS_MAX];
    for (size_t i = 0; i < t->member_count; i++) {
        ids[i] = t->journal->members[i].id;
    }
    return scenario_fill_members(t->s, ids, text, t->mem);
}

/* Puts the flag that logs in as root before the words, if authentication may be enabled. Returns
 * their new number. */
static size_t add_login(struct timeline *t, size_t attempt, const char **words, size_t count)
{
    const char *password = root_password(&t->journal->calls, attempt, t->mem);
    if (password == NULL) {
        return count;
    }
    ASSERT(count < WORDS_MAX);
    memmove(words + 1, words, count * sizeof(words[0]));
    words[0] = text_printf(t->journal->mem, "--user=root:%s", password);
    return count + 1;
}

void ctl_launch_task(struct timeline *t, const char *name, uint64_t via, size_t attempt,
                     struct task_start start)
{
    const char *all[WORDS_MAX];
    memcpy(all, start.args, start.arg_count * sizeof(all[0]));
    start.args = all;
    start.arg_count = add_login(t, attempt, all, start.arg_count);
    (void)cluster_start_command(&t->cluster, task_new(t->client_host, name), via, start);
}

void ctl_launch(struct timeline *t, const char *name, uint64_t via, const char *const *words,
                size_t count, size_t attempt, void (*ended)(struct task *node, void *data),
                void *data)
{
    struct call_client *client = call_log_client(&t->journal->calls, name, SOURCE_SETTLE);
    ctl_launch_task(t, name, via, attempt,
                    (struct task_start){.args = words,
                                        .arg_count = count,
                                        .observer = &client->observer,
                                        .ended = ended,
                                        .data = data});
}

/* Returns the value of the placeholder `newest` in a command: the highest revision that a running
 * member has reported. */
static revision_t newest_revision(const struct timeline *t)
{
    revision_t newest = 1;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member *m = &t->members[i];
        newest = m->view->running && m->view->revision > newest ? m->view->revision : newest;
    }
    return newest;
}

static bool knows_id(struct timeline *t, size_t index, const struct member *m)
{
    if (m->view->id == 0) {
        t->journal->steps[index].got =
            text_printf(t->journal->mem, "${%s.id} is not known: it was neither added nor started",
                        m->spec->name);
    }
    return m->view->id != 0;
}

/* True if the IDs of all members are known that the `calls` of a step name. */
static bool knows_ids_of_calls(struct timeline *t, size_t index)
{
    const char *script = t->s->steps[index].action.ctl.script;
    bool known = true;
    for (size_t i = 0; i < t->member_count && script != NULL && known; i++) {
        const struct member *m = &t->members[i];
        known = m->view->id != 0 ||
                strstr(script, text_printf(t->journal->mem, "(${%s.id})", m->spec->name)) == NULL ||
                knows_id(t, index, m);
    }
    return known;
}

/* Writes the command's arguments, with the present values of placeholders such as ${n1.id}. Returns
 * false if a value is not known. */
static bool fill_words(struct timeline *t, size_t index, const char **words)
{
    const struct ctl_action *ctl = &t->s->steps[index].action.ctl;
    for (size_t i = 0; i < ctl->word_count && i < WORDS_MAX; i++) {
        struct buf word;
        buf_init(&word, t->mem);
        for (size_t k = 0; k < ctl->words[i].count; k++) {
            const struct word_part *part = &ctl->words[i].parts[k];
            const struct member *m = &t->members[part->member];
            switch (part->kind) {
            case PART_TEXT: buf_add_str(&word, part->text); break;
            case PART_PEER: buf_add_str(&word, m->spec->peer_url); break;
            case PART_CLIENT: buf_add_str(&word, m->spec->client_url); break;
            case PART_ID:
                if (!knows_id(t, index, m)) {
                    return false;
                }
                buf_printf(&word, "%llx", (unsigned long long)m->view->id);
                break;
            case PART_FOLLOWER: {
                uint64_t set = who_resolve(t, &(struct who){.kind = word_part_role(part)});
                if (set == 0) {
                    t->journal->steps[index].got =
                        text_printf(t->journal->mem, "no %s runs", part->text);
                    return false;
                }
                buf_printf(&word, "%llx",
                           (unsigned long long)t->journal->members[__builtin_ctzll(set)].id);
                break;
            }
            case PART_REVISION:
                buf_printf(&word, "%lld", (long long)(newest_revision(t) - part->back));
                break;
            }
        }
        words[i] = buf_cstr(&word);
    }
    return true;
}

/* True if a failed step is a put or get of a relay, and its quorum still has time to serve. A store
 * may show a leader long before it serves; its driver guarantees only `recovery_seconds`. */
static bool relay_awaits_service(const struct timeline *t, size_t index)
{
    const struct journal *journal = t->journal;
    if (t->s->steps[index].relay_part < RELAY_PUT || !journal->system->declares_recovery_time ||
        journal->phase != RUN_TIMELINE || journal->failures.count > 0) {
        return false;
    }
    /* The step before them waits for the quorum, unless `shrink` has removed it. */
    while (index > 0 && t->s->steps[index - 1].relay_part >= RELAY_PUT) {
        index--;
    }
    const int64_t finished_ns = index > 0 ? journal->steps[index - 1].finished_ns : NEVER_NS;
    const int64_t since_ns = finished_ns != NEVER_NS ? finished_ns : journal->zero_ns;
    return journal_now(journal) < since_ns + journal->oracle.bound_ns + RELAY_OVERTIME_NS;
}

static void on_ended(struct task *node, void *data)
{
    struct step_state *st = data;
    struct timeline *t = st->timeline;
    struct slice out = task_output(node, ENV_STDOUT);
    struct slice error = last_lines_of(task_output(node, ENV_STDERR), 1);
    if (t->journal->phase == RUN_OVER) {
        return; /* the run is being freed, so its steps no longer matter */
    }
    if (node->state == TASK_ABORTED) {
        t->journal->stopping = true;
        return;
    }
    int code = node->exit_code;
    static const char prefix[] = "Error: ";
    bool is_error = slice_starts_with(error, prefix);
    if (is_error) {
        error = slice_from(error, sizeof(prefix) - 1);
    } else {
        /* The last line of the error output may be a hint such as "see --help", with the reason
         * above it. */
        error = last_lines_of(task_output(node, ENV_STDERR), PRINTED_LINES);
    }
    if (code == 0) {
        cluster_note_files(&t->cluster, &st->line, node, st->record);
    }
    cluster_check_restore(&t->cluster, node, error);
    command_ended(t, st, text_copy_slice(t->journal->mem, code == 0 ? out : error));
    if (code != 0 && relay_awaits_service(t, st->index)) {
        st->record->phase = STEP_WAITING;
        engine_set(t->engine, &st->trigger, journal_now(t->journal) + SEC_NS);
        return;
    }
    step_finish(t, st->index);
    step_conclude(t, st->index);
}

/* Returns the program of a step; NULL: quoratectl, or a tool. A written command acts as the etcdctl
 * of its server does. A drawn one serves the testbed, which needs the same answers everywhere. */
static const struct env_program *program_of(const struct timeline *t, const struct step *step,
                                            enum tool_command tool)
{
    const struct target *server = target_program(t->journal->options.target, step->action.program);
    if (step->action.ctl.script != NULL) {
        return &script_program;
    }
    return tool == TOOL_NONE && !step_may_be_softened(step)
               ? ctl_program_of(target_api_minor(server))
               : NULL;
}

/* Commands that use files share them with the command after `--`. */
static struct machine *host_of(const struct timeline *t, const struct ctl_action *ctl,
                               bool uses_files)
{
    if (ctl->host != NULL) {
        return machine_find(t->platform, ctl->host);
    }
    return uses_files && t->command_host != NULL ? t->command_host : t->client_host;
}

static bool is_plain_between(const struct machine *a, const struct machine *b)
{
    return machine_link_is(a, b, LINK_IS_PLAIN) && machine_link_is(b, a, LINK_IS_PLAIN);
}

/* `snapshot save` has no timeout, so a test that has cut itself off would wait for it for ever. */
static bool would_block_test(const struct timeline *t, const struct step_state *st, uint64_t via)
{
    if (!t->s->steps[st->index].is_asked || st->node->machine != t->command_host ||
        !ctl_line_is(&st->line, "snapshot", "save")) {
        return false;
    }
    for (; via != 0; via &= via - 1) {
        const struct machine *member = t->members[__builtin_ctzll(via)].host;
        if (member != NULL && is_plain_between(t->client_host, member) &&
            !is_plain_between(t->command_host, member)) {
            return true;
        }
    }
    return false;
}

void ctl_do(struct timeline *t, size_t index)
{
    const struct ctl_action *ctl = &t->s->steps[index].action.ctl;
    struct step_state *st = &t->steps[index];
    const char *words[WORDS_MAX];
    size_t count = ctl->word_count < WORDS_MAX ? ctl->word_count : WORDS_MAX;
    struct op op = {.client = "ctl",
                    .arg = ctl->text,
                    .service = SERVICE_COUNT,
                    .usual = ctl->host == NULL && ctl->via.count == 0,
                    .call_ns = journal_now(t->journal),
                    .return_ns = NEVER_NS,
                    .outcome = LOAD_UNKNOWN,
                    .result = ""};
    struct row *row = journal_add_row(t->journal, ROW_PLAIN, "op", ctl->text);
    for (size_t i = 0; i < WORDS_MAX; i++) {
        words[i] = "";
    }
    const char *input = ctl->input != NULL ? ctl->input : "";
    input = ctl->script != NULL ? scenario_expand_script(ctl->script, t->mem) : input;
    input = members_fill(t, input);
    if (!fill_words(t, index, words) || !knows_ids_of_calls(t, index) ||
        !results_fill(t, index, words, count) || !results_fill(t, index, &input, 1)) {
        if (t->s->steps[index].drawn) {
            step_skip(t, index);
        }
        step_conclude(t, index);
        return;
    }
    count = ctl->as_root ? add_login(t, 0, words, count) : count;
    struct buf refusal = {.mem = t->mem};
    ctl_line_fini(&st->line, t->mem); /* of the previous firing */
    bool runs = ctl_line_read(words, count, &st->line, &refusal) == 0 && *st->line.name != '\0';
    buf_fini(&refusal);
    enum tool_command tool = tool_of_step(t, index);
    runs = runs || tool != TOOL_NONE;
    op.kind = runs ? st->line.name : ctl->script != NULL ? "calls" : "help";
    op.usual = op.usual && ctl->script == NULL && ctl_line_flag(&st->line, "endpoints") == NULL;
    st->record->op = journal_add_op(t->journal, op);
    row->op = st->record->op;
    row->step = index;
    size_t row_index = (size_t)(row - t->journal->rows.items);
    const char *name = step_name(t, index);
    name = text_printf(t->journal->mem, "ctl-%s", strncmp(name, "step-", 5) == 0 ? name + 5 : name);
    if (st->record->firings > 1) {
        name = text_printf(t->journal->mem, "%s.%zu", name, st->record->firings);
    }
    struct call_client *client = call_log_client(&t->journal->calls, name, SOURCE_COMMAND);
    const struct task_start start = {.program = program_of(t, &t->s->steps[index], tool),
                                     .args = words,
                                     .arg_count = count,
                                     .input = slice_str(input),
                                     .observer = &client->observer,
                                     .ended = on_ended,
                                     .data = st};
    st->client = client;
    st->record->client = client;
    st->node =
        task_new(host_of(t, ctl, tool != TOOL_NONE || strcmp(op.kind, "snapshot") == 0), name);
    if (runs) {
        cluster_note_command(&t->cluster, &st->line, st->node, client);
    }
    const uint64_t via = command_members(t, index);
    t->journal->rows.items[row_index].via = ctl->via.count > 0 ? via : 0;
    link_warnings_look(t, via & journal_running(t->journal), st->node->machine);
    const char *obstacle = tool != TOOL_NONE ? tool_obstacle(t, index, tool, &start) : NULL;
    if (runs && would_block_test(t, st, via)) {
        obstacle = "it writes to the test's disk, and the test's link to the member has a fault";
    }
    if (obstacle != NULL ||
        !(tool != TOOL_NONE ? tool_launch(t, index, tool, via, start)
                            : cluster_start_command(&t->cluster, st->node, via, start))) {
        st->node = NULL;
        st->record->got = obstacle != NULL ? obstacle : "its host has no power";
        if (t->s->steps[index].is_asked) {
            step_skip(t, index); /* so that the application gets a response */
        }
        step_conclude(t, index);
    }
}

#include "run.h"

#include "base/assert.h"
#include "base/duration.h"
#include "journal/command.h"
#include "load/script.h"

#define WORDS_MAX 128

static uint64_t bit(size_t i)
{
    return UINT64_C(1) << i;
}

/* Adds the machine on which quoratectl commands run by default, and one for each other machine that
 * steps name with `host`. */
void ctl_hosts_make(struct run *run)
{
    int made = 0;
    run->client_host = machine_new(run->platform, CLIENT_HOST, "10.255.0.1");
    for (size_t i = 0; i < run->s->step_count; i++) {
        const char *name = run->s->steps[i].action.ctl.host;
        if (name != NULL && machine_find(run->platform, name) == NULL) {
            made++;
            machine_new(run->platform, name,
                        run_text(run, "10.255.%d.%d", 1 + made / 250, 1 + made % 250));
        }
    }
}

/* Returns the members to which a quoratectl command connects: those of `via`; by default all
 * running members; if none runs, those that are listed or were started before. */
static uint64_t via_of(const struct run *run, const struct ctl_action *ctl)
{
    uint64_t ever = 0;
    uint64_t now = 0;
    if (ctl->via.count > 0) {
        return whos_resolve(run, &ctl->via);
    }
    for (size_t i = 0; i < run->member_count; i++) {
        now |= run->members[i].running ? bit(i) : 0;
        ever |= run->members[i].ever_started || run->members[i].spec->listed ? bit(i) : 0;
    }
    return now != 0 ? now : ever;
}

/* Puts the flag that logs in as root before the words, if authentication may be enabled. Returns
 * their new number. */
static size_t add_login(struct run *run, size_t attempt, const char **words, size_t count)
{
    const char *password = root_password(&run->calls, attempt, run->mem);
    if (password == NULL) {
        return count;
    }
    ASSERT(count < WORDS_MAX);
    memmove(words + 1, words, count * sizeof(words[0]));
    words[0] = run_text(run, "--user=root:%s", password);
    return count + 1;
}

void ctl_launch(struct run *run, const char *name, uint64_t via, const char *const *words,
                size_t count, size_t attempt, void (*ended)(struct task *node, void *data),
                void *data)
{
    const char *all[WORDS_MAX];
    memcpy(all, words, count * sizeof(words[0]));
    struct call_client *client = call_log_client(&run->calls, name, SOURCE_SETTLE);
    const struct task_start start = {.args = all,
                                     .arg_count = add_login(run, attempt, all, count),
                                     .observer = &client->observer,
                                     .ended = ended,
                                     .data = data};
    (void)cluster_start_command(&run->cluster, task_new(run->client_host, name), via, start);
}

struct slice ctl_last_lines(struct slice text, size_t lines)
{
    while (text.len > 0 && text.ptr[text.len - 1] == '\n') {
        text.len--;
    }
    size_t from = text.len;
    while (from > 0 && (text.ptr[from - 1] != '\n' || --lines > 0)) {
        from--;
    }
    return slice_from(text, from);
}

/* Returns the value of the placeholder `newest` in a command: the highest revision that a running
 * member has reported. */
static revision_t newest_revision(const struct run *run)
{
    revision_t newest = 1;
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        newest = m->running && m->revision > newest ? m->revision : newest;
    }
    return newest;
}

/* Writes the command's arguments, with the present values of placeholders such as ${n1.id}. Returns
 * false if a value is not known. */
static bool fill_words(struct run *run, size_t index, const char **words)
{
    const struct ctl_action *ctl = &run->s->steps[index].action.ctl;
    for (size_t i = 0; i < ctl->word_count && i < WORDS_MAX; i++) {
        struct buf word;
        buf_init(&word, run->mem);
        for (size_t k = 0; k < ctl->words[i].count; k++) {
            const struct word_part *part = &ctl->words[i].parts[k];
            const struct member *m = &run->members[part->member];
            switch (part->kind) {
            case PART_TEXT: buf_add_str(&word, part->text); break;
            case PART_PEER: buf_add_str(&word, m->spec->peer_url); break;
            case PART_CLIENT: buf_add_str(&word, m->spec->client_url); break;
            case PART_ID:
                if (m->id == 0) {
                    run->steps[index].got =
                        run_text(run, "${%s.id} is not known: it was neither added nor started",
                                 m->spec->name);
                    return false;
                }
                buf_printf(&word, "%llx", (unsigned long long)m->id);
                break;
            case PART_REVISION:
                buf_printf(&word, "%lld", (long long)(newest_revision(run) - part->back));
                break;
            }
        }
        words[i] = buf_cstr(&word);
    }
    return true;
}

static void on_ended(struct task *node, void *data)
{
    struct step_state *st = data;
    struct run *run = st->run;
    struct slice out = task_output(node, ENV_STDOUT);
    struct slice error = ctl_last_lines(task_output(node, ENV_STDERR), 1);
    if (run->phase == RUN_OVER) {
        return; /* the run is being freed, so its steps no longer matter */
    }
    if (node->state == TASK_ABORTED) {
        run->stopping = true;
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
        error = ctl_last_lines(task_output(node, ENV_STDERR), PRINTED_LINES);
    }
    command_ended(run, st, run_copy(run, code == 0 ? out : error));
    present_command(run, &run->ops.items[st->op]);
    if (strcmp(run->ops.items[st->op].kind, "auth") == 0) {
        run->ops.items[st->op].mod = auth_revision(run);
    }
    step_finish(run, st->index);
    judge_step(run, st->index);
}

void ctl_do(struct run *run, size_t index)
{
    const struct ctl_action *ctl = &run->s->steps[index].action.ctl;
    struct step_state *st = &run->steps[index];
    const char *words[WORDS_MAX];
    size_t count = ctl->word_count < WORDS_MAX ? ctl->word_count : WORDS_MAX;
    struct op op = {.client = "ctl",
                    .arg = ctl->text,
                    .service = SERVICE_COUNT,
                    .usual = ctl->host == NULL && ctl->via.count == 0,
                    .call_ns = run_now(run),
                    .return_ns = NEVER_NS,
                    .outcome = LOAD_UNKNOWN,
                    .result = ""};
    struct machine *host =
        ctl->host != NULL ? machine_find(run->platform, ctl->host) : run->client_host;
    struct row *row = row_add(run, ROW_PLAIN, "op", ctl->text);
    for (size_t i = 0; i < WORDS_MAX; i++) {
        words[i] = "";
    }
    if (!fill_words(run, index, words)) {
        if (run->s->steps[index].drawn) {
            step_skip(run, index);
        }
        judge_step(run, index);
        return;
    }
    count = ctl->as_root ? add_login(run, 0, words, count) : count;
    struct buf refusal = {.mem = run->mem};
    bool runs = ctl_line_read(words, count, &st->line, &refusal) == 0 && *st->line.name != '\0';
    buf_fini(&refusal);
    op.kind = runs ? st->line.name : ctl->script != NULL ? "calls" : "help";
    op.usual = op.usual && ctl->script == NULL && !st->line.has_endpoints;
    op.create = strcmp(op.kind, "auth") == 0 ? auth_revision(run) : 0;
    st->op = op_add(run, op);
    row->op = st->op;
    present_command(run, &run->ops.items[st->op]);
    const char *name = step_name(run, index);
    name = run_text(run, "ctl-%s", strncmp(name, "step-", 5) == 0 ? name + 5 : name);
    if (st->firings > 1) {
        name = run_text(run, "%s.%zu", name, st->firings);
    }
    struct call_client *client = call_log_client(&run->calls, name, SOURCE_COMMAND);
    const char *input = ctl->script != NULL ? ctl->script : ctl->input;
    const struct task_start start = {.program = ctl->script != NULL ? &script_program : NULL,
                                     .args = words,
                                     .arg_count = count,
                                     .input = slice_str(input != NULL ? input : ""),
                                     .observer = &client->observer,
                                     .ended = on_ended,
                                     .data = st};
    st->client = client;
    st->node = task_new(host, name);
    if (!cluster_start_command(&run->cluster, st->node, via_of(run, ctl), start)) {
        st->node = NULL;
        st->got = "its host has no power";
        judge_step(run, index);
    }
}

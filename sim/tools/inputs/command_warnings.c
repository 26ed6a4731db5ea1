/* Each command runs on a simulated machine without a server. If quoratectl rejects its arguments
 * there, no cluster can change that. */
#include "inputs/command_warnings.h"

#include "base/text.h"
#include "ctl/ctl.h"
#include "simulated/simulated.h"

#define NEWEST_MINOR 6

/* Returns a value of the right form for a placeholder. */
static const char *example_of(const struct word_part *part)
{
    switch (part->kind) {
    case PART_TEXT: return part->text;
    case PART_PEER: return "http://10.0.0.1:2380";
    case PART_CLIENT: return "http://10.0.0.1:2379";
    default: return "1";
    }
}

/* Returns the arguments, with the name of the binary first. */
static const char **words_of(const struct ctl_action *ctl, struct mem *mem)
{
    const char **words = mem_zalloc(mem, ctl->word_count + 1, sizeof(words[0]));
    words[0] = "quoratectl";
    for (size_t i = 0; i < ctl->word_count; i++) {
        struct buf word = {.mem = mem};
        for (size_t k = 0; k < ctl->words[i].count; k++) {
            buf_add_str(&word, example_of(&ctl->words[i].parts[k]));
        }
        words[i + 1] = buf_cstr(&word);
    }
    return words;
}

/* Returns why quoratectl rejects the command; NULL: it tries to reach a server, or needs a file. */
static const char *rejection_of(const struct ctl_action *ctl, struct mem *mem)
{
    const char **words = words_of(ctl, mem);
    struct buf error = {.mem = mem};
    const struct ctl_line *line = ctl->line;
    if (line->is_refused) {
        return NULL; /* an error of the file, or a command of etcd's own tools */
    }
    if (ctl_line_is(line, "snapshot", "save") && ctl->via.count > 1 &&
        ctl_line_flag(line, "endpoints") == NULL) {
        return "a snapshot comes from one member, but `via` names several";
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    const struct simulated_options options = {.seed = 1, .memory_fill = -1};
    struct platform *platform = simulated_new(mem_pool_mem(pool), &options);
    struct task *task = task_new(machine_new(platform, "desk", "10.255.0.1"), "ctl");
    const struct task_start start = {.program = ctl_program_of(NEWEST_MINOR),
                                     .args = words,
                                     .arg_count = ctl->word_count + 1,
                                     .input = slice_str(ctl->input != NULL ? ctl->input : "")};
    if (task_start(task, &start)) {
        (void)platform_advance(platform, platform->engine->now_ns, UINT64_MAX);
    }
    bool reads_no_file = ctl_line_is(line, "member", NULL) || ctl_line_is(line, "lease", NULL) ||
                         ctl_line_is(line, "compaction", NULL);
    if (task->state == TASK_EXITED &&
        (task->exit_code == CTL_EXIT_ARGUMENTS || (task->exit_code != 0 && reads_no_file))) {
        struct slice text = task_output(task, ENV_STDERR);
        ptrdiff_t at = text_find(text, "Error: ");
        text = at >= 0 ? slice_from(text, (size_t)at + strlen("Error: ")) : text;
        buf_add_slice(&error, text_line(&text));
    }
    platform_free(platform);
    mem_pool_free(pool);
    bool lacks_urls = strstr(buf_cstr(&error), "peer urls not provided") != NULL;
    buf_add_str(&error, lacks_urls ? "; add --peer-urls=${MEMBER.peer}" : "");
    bool is_about_file = strstr(buf_cstr(&error), "no such file") != NULL;
    return error.len > 0 && !is_about_file ? buf_cstr(&error) : NULL;
}

void command_warnings(const struct scenario *cases, struct buf *out)
{
    for (const struct scenario *s = cases; s != NULL; s = s->next) {
        for (size_t i = 0; i < s->step_count; i++) {
            const struct step *step = &s->steps[i];
            const struct ctl_action *ctl = &step->action.ctl;
            /* The results of earlier steps are not known yet. */
            if (ctl->line == NULL || ctl->use_count > 0 || step->drawn || step->round > 1 ||
                step_expects_failure(step)) {
                continue;
            }
            const char *why = rejection_of(ctl, out->mem);
            struct buf line = {.mem = out->mem};
            if (why != NULL) {
                buf_printf(&line, "%s:%d:%d: this command can never succeed: %s\n", s->path,
                           step->at.line, step->at.column, why);
                text_add_once(out, buf_cstr(&line)); /* cases share their steps */
            }
        }
    }
}

/* Commands for which an unmodified server's own tool runs in the place of quoratectl. Faults can
 * give such a tool I/O errors, but never crash it or cut its power. */
#include "base/text.h"
#include "commands_impl.h"
#include "journal/command.h"
#include "load/downgrade.h"
#include "target/target.h"

#define ADDED_WORDS 3

static const struct target *server_of(const struct timeline *t, size_t index)
{
    return target_program(t->journal->options.target, t->s->steps[index].action.program);
}

static bool is_built_in(const struct timeline *t, size_t index, enum tool_command tool)
{
    return tool == TOOL_DOWNGRADE && target_api_minor(server_of(t, index)) == 5;
}

static const char *path_of(struct timeline *t, size_t index, enum tool_command tool)
{
    const struct target *server = server_of(t, index);
    return server != NULL ? target_tool(server, tool, t->mem) : NULL;
}

/* Without a directory, `defrag` connects to members, which only quoratectl may do. */
static bool names_one_directory(const struct ctl_line *line)
{
    return line->flag_count == 1 && line->argument == NULL &&
           *ctl_line_value(line, "data-dir") != '\0';
}

enum tool_command tool_of_step(const struct timeline *t, size_t index)
{
    enum tool_command tool = journal_can(t->journal, RUNS_PROGRAM)
                                 ? scenario_tool_command(&t->s->steps[index].action.ctl)
                                 : TOOL_NONE;
    if (tool == TOOL_DEFRAG &&
        (!t->journal->system->has_offline_defrag || !names_one_directory(&t->steps[index].line))) {
        return TOOL_NONE;
    }
    return tool;
}

const char *tool_obstacle(struct timeline *t, size_t index, enum tool_command tool,
                          const struct task_start *start)
{
    /* The results of earlier steps were not known when the paths were checked before the run. */
    for (size_t i = 0; i < start->arg_count && !journal_can(t->journal, HAS_PRIVATE_FILES); i++) {
        if (target_path_leads_outside(start->args[i])) {
            return text_printf(t->journal->mem, "\"%s\" may lie outside of the run's directory",
                               start->args[i]);
        }
    }
    bool is_missing = !is_built_in(t, index, tool) && path_of(t, index, tool) == NULL;
    return is_missing ? "etcdutl or etcdctl is not in the server's directory" : NULL;
}

bool tool_launch(struct timeline *t, size_t index, enum tool_command tool, uint64_t via,
                 struct task_start start)
{
    /* The defaults are written out, because a platform may have to translate their addresses. */
    static const char *const defaults[][2] = {
        {"initial-advertise-peer-urls", "http://localhost:2380"},
        {"initial-cluster", "default=http://localhost:2380"}};
    const char **args = mem_zalloc(t->mem, start.arg_count + ADDED_WORDS, sizeof(args[0]));
    size_t count = 0;
    if (is_built_in(t, index, tool)) {
        start.program = &downgrade_program;
        args[count++] = downgrade_program.name;
    } else {
        start.tool = path_of(t, index, tool);
        args[count++] = strrchr(start.tool, '/') + 1;
    }
    if (tool == TOOL_DOWNGRADE) {
        struct buf endpoints = {.mem = t->mem};
        const char *password = root_password(&t->journal->calls, 0, t->mem);
        cluster_add_endpoints(&t->cluster, via, &endpoints);
        args[count++] = buf_cstr(&endpoints);
        if (password != NULL) {
            args[count++] = text_printf(t->journal->mem, "--user=root:%s", password);
        }
    }
    for (size_t i = 0; i < start.arg_count; i++) {
        bool is_previous = tool >= TOOL_MIGRATE && strcmp(start.args[i], "previous") == 0;
        int minor = target_api_minor(server_of(t, index));
        args[count++] =
            is_previous ? text_printf(t->journal->mem, "3.%d", minor - 1) : start.args[i];
    }
    for (size_t i = 0; i < 2 && tool == TOOL_RESTORE; i++) {
        if (ctl_line_flag(&t->steps[index].line, defaults[i][0]) == NULL) {
            args[count++] = text_printf(t->journal->mem, "--%s=%s", defaults[i][0], defaults[i][1]);
        }
    }
    start.args = args;
    start.arg_count = count;
    start.observer = NULL;
    return task_start(t->steps[index].node, &start);
}

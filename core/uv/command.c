/* Runs other programs for a node. */
#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "node.h"

struct running {
    struct list link; /* link in node->commands */
    struct uv_node *node;
    struct env_command *owner;
    uv_process_t process;
};

static void on_closed(uv_handle_t *handle)
{
    struct running *running = handle->data;
    struct uv_node *node = running->node;
    list_remove(&running->link);
    mem_free(node->own, running);
    node_release(node);
}

static void on_exit(uv_process_t *process, int64_t code, int signal)
{
    struct running *running = process->data;
    struct env_command *owner = running->owner;
    uv_close((uv_handle_t *)process, on_closed);
    if (running->node->exiting) {
        return; /* the node has ended, so it may have freed the owner */
    }
    owner->impl = NULL;
    NODE_CALL(running->node, owner->done(owner, (int)code, signal));
}

/* Builds the environment of the new process: the variables of the node and the additional ones, as
 * "NAME=value". */
static char **environment(const struct uv_node *node, const struct env_var *vars, size_t count)
{
    const struct env *env = &node->env;
    char **list = mem_zalloc(node->own, env->var_count + count + 1, sizeof(list[0]));
    for (size_t i = 0; i < env->var_count + count; i++) {
        const struct env_var *var = i < env->var_count ? &env->vars[i] : &vars[i - env->var_count];
        size_t len = strlen(var->name) + strlen(var->value) + 2;
        list[i] = mem_alloc(node->own, len);
        fmt(list[i], len, "%s=%s", var->name, var->value);
    }
    return list;
}

static void free_list(struct uv_node *node, char **list)
{
    for (size_t i = 0; list[i] != NULL; i++) {
        mem_free(node->own, list[i]);
    }
    mem_free(node->own, list);
}

int command_spawn(struct env *env, struct env_command *command, const char *const *args,
                  size_t arg_count, const struct env_var *vars, size_t var_count)
{
    struct uv_node *node = node_of(env);
    struct running *running = mem_zalloc(node->own, 1, sizeof(*running));
    char **list = mem_zalloc(node->own, arg_count + 1, sizeof(list[0]));
    for (size_t i = 0; i < arg_count; i++) {
        list[i] = text_copy(node->own, args[i]);
    }
    char **variables = environment(node, vars, var_count);
    uv_stdio_container_t stdio[] = {{.flags = UV_IGNORE},
                                    {.flags = UV_INHERIT_FD, .data.fd = 1},
                                    {.flags = UV_INHERIT_FD, .data.fd = 2}};
    const uv_process_options_t options = {.exit_cb = on_exit,
                                          .file = list[0],
                                          .args = list,
                                          .env = variables,
                                          .stdio = stdio,
                                          .stdio_count = 3};
    running->node = node;
    running->owner = command;
    command->impl = running;
    node->busy++;
    list_push_back(&node->commands, &running->link);
    int status = uv_spawn(&node->world->loop, &running->process, &options);
    running->process.data = running;
    free_list(node, list);
    free_list(node, variables);
    if (status != 0) {
        command->impl = NULL;
        uv_close((uv_handle_t *)&running->process, on_closed);
    }
    return err_of_disk(status);
}

void commands_drop(struct uv_node *node)
{
    list_each (it, &node->commands) {
        struct running *running = container_of(it, struct running, link);
        if (!uv_is_closing((uv_handle_t *)&running->process)) {
            uv_close((uv_handle_t *)&running->process, on_closed);
        }
    }
}

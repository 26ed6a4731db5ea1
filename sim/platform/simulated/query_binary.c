/* Runs a program alone in a world of its own, to learn its version, its flags and its libraries. */
#include "base/duration.h"
#include "base/macros.h"
#include "impl.h"
#include "native/native.h"
#include "target/arch_variable.h"

#define ANSWER_NS  (30 * SEC_NS)
#define WHY_MAX    512
#define STDOUT_MAX 65536

static void keep_stdout(void *data, struct slice bytes)
{
    struct buf *out = data;
    buf_add(out, bytes.ptr, MIN(bytes.len, STDOUT_MAX - out->len));
}

/* `own_stdout`, unless it is NULL, gets stdout in place of `output`. */
static int run(struct world *world, struct native_program *program, const char *const *args,
               struct buf *own_stdout, struct buf *output)
{
    struct host *host = NULL;
    const struct env_var arch = {ARCH_VARIABLE, ARCH_VARIABLE_VALUE};
    struct node_start start = {.args = args,
                               .vars = &arch,
                               .var_count = strcmp(args[0], "etcd") == 0,
                               .log_level = LOG_ERROR};
    while (args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    if (host_new(world, "host", "10.0.0.1", &host) != 0) {
        return ERR_IO;
    }
    struct node *node = node_new(host, "program");
    if (native_start(node, program, &start) != 0) {
        return ERR_IO;
    }
    if (own_stdout != NULL) {
        native_open_pipes(node, keep_stdout, own_stdout);
    }
    world_run(world, ANSWER_NS, UINT64_MAX);
    if (node_state(node) == NODE_ABORTED) {
        buf_add_str(output, node_fault_text(node));
        return TARGET_CANNOT_RUN;
    }
    buf_add_slice(output, node_output(node, ENV_STDOUT));
    buf_add_slice(output, node_output(node, ENV_STDERR));
    return node_state(node) == NODE_RUNNING ? ERR_TIMEOUT : node_exit_code(node);
}

int simulated_ask(const char *path, const char *const *args, struct buf *output, struct buf *files)
{
    const struct world_options options = world_options_default(1);
    const struct native_options native = {.is_query = true};
    const char *const *paths = NULL;
    char why[WHY_MAX];
    if (native_unavailable() != NULL) {
        buf_add_str(output, native_unavailable());
        return TARGET_CANNOT_RUN;
    }
    struct native_program *program =
        native_program_open(output->mem, path, &native, why, sizeof(why));
    if (program == NULL) {
        buf_add_str(output, why);
        return TARGET_CANNOT_RUN;
    }
    struct world *world = world_new(&options);
    int code = run(world, program, args, NULL, output);
    world_free(world);
    size_t count = files != NULL ? native_program_inputs(program, &paths) : 0;
    for (size_t i = 0; i < count; i++) {
        buf_printf(files, "%s\n", paths[i]);
    }
    native_program_free(program);
    return code;
}

int simulated_describe(const char *driver, struct buf *out, struct buf *errors)
{
    const struct world_options options = world_options_default(1);
    const char *const args[] = {driver, "describe", NULL};
    char why[WHY_MAX];
    struct native_program *programs =
        native_applications_open(out->mem, &(struct native_options){0}, why, sizeof(why));
    if (programs == NULL) {
        buf_add_str(errors, why);
        return TARGET_CANNOT_RUN;
    }
    struct world *world = world_new(&options);
    int code = run(world, programs, args, out, errors);
    world_free(world);
    native_program_free(programs);
    return code;
}

/* The supervisor's side of the processes that stand in for etcd (platform/stand_in.h). */
#define _DEFAULT_SOURCE
#include <limits.h>
#include <signal.h>
#include <stdlib.h>

#include "base/turn.h"
#include "impl.h"

#define SERVER_NAME "etcd"
/* The listeners that Quorate adds for its own clients, which a real member lacks. */
#define OWN_PORT_FIRST 61379
#define OWN_PORT_LAST  61380

void native_expect_server(struct node *node, const char *path)
{
    ((struct native *)node_attached(node))->server_path = path;
}

static bool has_server_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return strcmp(slash != NULL ? slash + 1 : path, SERVER_NAME) == 0;
}

static bool is_tested_server(const struct native *native, const struct stub_program *program)
{
    char tested[PATH_MAX];
    char real[PATH_MAX];
    return realpath(native->server_path, tested) != NULL && realpath(program->path, real) != NULL &&
           strcmp(tested, real) == 0;
}

bool stand_in_recognises(const struct native *native, const char *path,
                         const struct stub_program *program)
{
    return native->server_path != NULL && program->is_go &&
           (program->is_server || has_server_name(path) ||
            has_server_name(program_title(program)) || is_tested_server(native, program));
}

static void report_exec(struct native *native, const struct stub_message *message)
{
    const struct native_options *options = &native->program->options;
    const struct stub_program *program = program_running(
        native->program, &(struct stub_running){.program = (uint32_t)message->args[3]});
    const char *first = native->directory != NULL ? native->directory : USER_FOLDER;
    struct slice text = slice_of(message->payload, message->len);
    const char *path = (const char *)slice_cut(&text, '\0').ptr;
    const struct installed_files *files =
        native->installation != NULL ? native->installation->files : NULL;
    if (files != NULL && files->server_executed != NULL) {
        files->server_executed(files->check_data, (uint8_t)(message->args[5] >> 32));
    }
    const struct native_server_exec exec = {
        .process = (uint32_t)message->args[0],
        .user = (uint32_t)message->args[5],
        .text = text,
        .arg_count = (size_t)message->args[1],
        .directory = message->args[2] != 0
                         ? filesystem_path(native_filesystem(native), message->args[2])
                         : first,
        .path = path,
        .other_binary = is_tested_server(native, program) ? NULL : program->path,
        .wants_log = message->args[4] != 0};
    filesystem_hold_program(native_filesystem(native), exec.process, path);
    if (native->installation != NULL) {
        native->installation->starter = native->node;
    }
    filesystem_share_named(native_filesystem(native), message->args[2], exec.text);
    options->server_executed(native->node, &exec, options->data);
}

void stand_in_report(struct native *native, const struct stub_message *message)
{
    const struct native_options *options = &native->program->options;
    struct turn *turn = turn_enter(NULL);
    if (native->server_path != NULL && message->kind == STUB_SERVER_EXEC) {
        report_exec(native, message);
    } else if (native->server_path != NULL) {
        if (message->args[1] == SIGKILL) {
            filesystem_release_program(native_filesystem(native), (uint32_t)message->args[0]);
        }
        options->server_signaled(native->node, (uint32_t)message->args[0], (int)message->args[1],
                                 options->data);
    }
    turn_leave(turn);
}

static struct stub_message *post(struct node *node, uint32_t kind, uint32_t process, size_t len)
{
    struct native *native = node_attached(node);
    struct stub_message *message = native_post(native, kind, len);
    message->args[0] = process;
    node_fire(node, &native->timer);
    return message;
}

void native_stand_in_log(struct node *node, uint32_t process, struct slice text)
{
    memcpy(post(node, STUB_SERVER_LOG, process, text.len)->payload, text.ptr, text.len);
}

void native_stand_in_exit(struct node *node, uint32_t process, int code)
{
    post(node, STUB_SERVER_EXIT, process, 0)->args[1] = code;
}

void stand_in_note_port(const struct native *member, uint32_t address, uint16_t port, bool listens)
{
    struct node *starter = member->installation != NULL ? member->installation->starter : NULL;
    if (starter == NULL || node_attached(starter) == NULL || native_is_application(member) ||
        (port >= OWN_PORT_FIRST && port <= OWN_PORT_LAST)) {
        return;
    }
    member->installation->server = member->node;
    struct turn *turn = turn_enter(NULL);
    struct stub_message *message = post(starter, STUB_SERVER_PORT, 0, 0);
    message->args[1] = address;
    message->args[2] = port;
    message->args[3] = listens;
    turn_leave(turn);
}

const struct native *stand_in_member(const struct native *native)
{
    const struct native_installation *installation = native->installation;
    return installation != NULL && installation->server != NULL
               ? node_attached(installation->server)
               : NULL;
}

void stand_in_list_files(struct native *native)
{
    const struct native_installation *installation = native->installation;
    if (installation == NULL || installation->starter != native->node) {
        return;
    }
    struct stub_shared *shared = native->child.shared;
    const struct native *member = stand_in_member(native);
    shared->server_file_count =
        member != NULL ? filesystem_list_open(native_filesystem(member), shared->server_files) : 0;
}

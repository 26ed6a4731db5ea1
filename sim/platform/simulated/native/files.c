/* Passes the stub's calls on files to the file system of the process, and its answers back. */
#include "filesystem/filesystem.h"
#include "impl.h"

struct files {
    struct filesystem *fs;
    const struct filesystem_answer *answer;
    struct env_timer update_timer;
};

bool native_files_post_trouble(struct native *native)
{
    const char *trouble = filesystem_trouble(native->files->fs);
    if (trouble != NULL) {
        size_t size = strlen(trouble) + 1;
        native->program->machine_failed = true;
        memcpy(native_post(native, STUB_FILE_TROUBLE, size)->payload, trouble, size);
    }
    return trouble != NULL;
}

static void post_answer(void *data)
{
    struct native *native = data;
    const struct filesystem_answer *answer = native->files->answer;
    if (native_files_post_trouble(native)) {
        return;
    }
    struct stub_message *message =
        native_answer(native, answer->thread, answer->result, answer->payload.len);
    /* A write has cut the last turn short. An interpreter makes thousands of calls when it starts.
     */
    if (answer->kind == STUB_FILE_WRITE || native->program->user_files != NULL) {
        native->rested_ns = 0;
    }
    message->args[STUB_INODE] = (int64_t)answer->inode;
    message->args[STUB_TYPE] = answer->type | (answer->is_on_disk ? STUB_IS_ON_DISK : 0);
    message->args[STUB_ASKED] = answer->kind;
    message->args[STUB_ECHO] = answer->echo;
    if (answer->payload.len > 0) {
        memcpy(message->payload, answer->payload.ptr, answer->payload.len);
    }
}

static void answered(void *data, const struct filesystem_answer *answer)
{
    struct native *native = data;
    struct native_tap *tap = native->program->options.tap;
    if (answer->synced != NULL && tap != NULL && tap->synced != NULL) {
        tap->synced(tap, native->node);
    }
    native->files->answer = answer;
    node_disk_done(native->node, answer->synced, post_answer, native);
}

static int64_t wall_ns(void *data)
{
    const struct native *native = data;
    return host_wall_ns(node_host(native->node));
}

static void noticed(void *data, uint64_t inode, uint32_t mask, uint32_t cookie, const char *name)
{
    struct stub_message *message = native_post(data, STUB_FILE_NOTICE, strlen(name) + 1);
    message->args[0] = (int64_t)inode;
    message->args[1] = mask;
    message->args[2] = cookie;
    memcpy(message->payload, name, message->len);
}

static void refused(void *data, const struct stub_refusal *refusal, const char *name)
{
    refusals_add(data, refusal, name);
}

static void lacked(void *data, const struct lack *lack)
{
    refusals_note_request(data, lack, true);
}

static void changed(void *data, uint32_t process, const char *path, bool is_removed)
{
    const struct native *native = data;
    struct native_tap *tap = native->program->options.tap;
    if (tap != NULL && tap->changed_file != NULL) {
        tap->changed_file(tap, native->node, process, path, is_removed);
    }
}

static void on_update(struct env_timer *timer)
{
    filesystem_note_updates(timer->data);
}

void native_files_start(struct native *native)
{
    struct host *host = node_host(native->node);
    struct engine *engine = disk_engine(host_disk(host));
    uint32_t node = node_number(native->node);
    struct kernel_refusals *refusals = native->program->options.refusals;
    const struct installed_files *installed =
        native->installation != NULL ? native->installation->files : NULL;
    const struct filesystem_options options = {
        .mem = native->env->mem,
        .disk = host_disk(host),
        .node = node,
        .random =
            engine_rng(engine, "urandom", (uint64_t)node << 32 | node_incarnation(native->node)),
        .hidden_files = refusals != NULL ? &refusals->hidden_files : NULL,
        .user_files = native->user_files,
        .installed = installed,
        .answered = answered,
        .given = host_given_files(host),
        .hosts_text = native->hosts_text,
        .resolver_text = native->resolver_text,
        .wall_ns = wall_ns,
        .noticed = noticed,
        .refused = refused,
        .lacks = native_lacks(native),
        .lacked = lacked,
        .changed = changed,
        .data = native};
    native->files = mem_zalloc(native->env->mem, 1, sizeof(*native->files));
    struct turn *turn = turn_enter(NULL);
    native->files->fs = filesystem_new(&options);
    turn_leave(turn);
    native->files->update_timer = (struct env_timer){.fire = on_update, .data = native->files->fs};
    if (options.user_files != NULL) { /* members do not watch their files */
        node_at_file_update(native->node, &native->files->update_timer);
    }
}

struct filesystem *native_filesystem(const struct native *native)
{
    return native->files->fs;
}

void native_files_receive(struct native *native, const struct stub_message *message)
{
    struct turn *turn = turn_enter(NULL);
    native->files->answer = filesystem_call(native->files->fs, message);
    turn_leave(turn);
    if (native->files->answer != NULL) {
        post_answer(native);
    }
}

void native_files_post_holes(struct native *native)
{
    struct slice holes;
    struct turn *turn = turn_enter(NULL);
    bool has_changed = filesystem_renew_holes(native->files->fs, &holes);
    turn_leave(turn);
    if (has_changed) {
        struct stub_message *message = native_post(native, STUB_FILE_HOLES, holes.len);
        if (holes.len > 0) {
            memcpy(message->payload, holes.ptr, holes.len);
        }
    }
}

void native_files_drop(struct native *native)
{
    if (native->files != NULL) {
        filesystem_drop(native->files->fs);
    }
}

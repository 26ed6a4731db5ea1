/* The traps of each node, and the threads that they hold. The stub holds a goroutine in code; here
 * a call on a file is held by carrying it out later. A trap that is not reached changes nothing
 * that the program can notice. */
#include <fcntl.h>

#include "base/fmt.h"
#include "base/text.h"
#include "base/turn.h"
#include "failpoint_table.h"
#include "stub/files.h"
#include "symbols/go_code.h"

struct node_traps {
    struct node *node;
    struct native *native;         /* NULL: no process runs */
    struct failpoint_table *table; /* of its newest program; NULL: none */
    /* By counter: its value when it was last read, and whether it has changed since the last look.
     * NULL unless the running process has the patches of `table`. */
    struct reading {
        uint64_t value;
        bool has_changed;
    } * readings;
    struct list traps;
    struct list holds;
};

/* It lies in the memory of the process. */
struct hold {
    struct list link;
    struct node_traps *owner;
    struct failpoint_trap *trap; /* NULL: the thread is about to go on */
    struct engine_event event;
    struct stub_message *message; /* STUB_HELD, or the call on a file */
};

static struct engine *engine_of(const struct node_traps *own)
{
    return world_engine(host_world(node_host(own->node)));
}

static struct node_traps *traps_of(struct failpoints *all, struct node *node)
{
    for (size_t i = 0; i < all->nodes.count; i++) {
        if (all->nodes.items[i]->node == node) {
            return all->nodes.items[i];
        }
    }
    struct node_traps *own = mem_zalloc(all->mem, 1, sizeof(*own));
    own->node = node;
    list_init(&own->traps);
    list_init(&own->holds);
    *ARRAY_PUSH(all->mem, all->nodes) = own;
    return own;
}

/* Counters --------------------------------------------------------------------------------------*/

/* Gives the traps the passes since the counter was last read, and sets it for the next trap. */
static void update(struct node_traps *own, uint32_t counter)
{
    if (own->readings == NULL || counter >= own->table->uses.count) {
        return;
    }
    turn_log_note_change(own->native);
    uint64_t *value = &own->native->child.shared->failpoints.counters[counter];
    uint64_t passes = own->readings[counter].value - *value;
    *value = 0;
    list_each (it, &own->traps) {
        struct failpoint_trap *trap = container_of(it, struct failpoint_trap, link);
        if (trap->counter == counter) {
            trap->passes += passes;
            uint64_t left = trap->passes < trap->at.nth ? trap->at.nth - trap->passes : 1;
            *value = *value == 0 || left < *value ? left : *value;
        }
    }
    own->readings[counter].value = *value;
    own->readings[counter].has_changed |= passes != 0;
}

static void look(struct node_traps *own)
{
    if (own->readings != NULL) {
        turn_log_require_process(own->native);
    }
    for (uint32_t i = 0; own->readings != NULL && i < own->table->uses.count; i++) {
        if (own->readings[i].value != own->native->child.shared->failpoints.counters[i]) {
            update(own, i);
        }
        if (own->readings[i].has_changed) {
            own->readings[i].has_changed = false;
            own->table->uses.items[i].spells++;
            if (own->table->uses.items[i].is_dormant) {
                failpoint_table_wake(own->table, i);
            }
        }
    }
}

size_t failpoints_look(struct failpoints *all, struct node *node, const char *path,
                       const struct failpoint_use **uses)
{
    struct node_traps *own = traps_of(all, node);
    if (own->table == NULL && path == NULL) {
        *uses = NULL;
        return 0;
    }
    own->table = own->table != NULL ? own->table : failpoint_table_of(all, path);
    look(own);
    *uses = own->table->uses.items;
    return own->table->uses.count;
}

const char *failpoints_program(const struct failpoints *all, size_t index)
{
    return index < all->tables.count ? all->tables.items[index]->path : NULL;
}

void failpoints_add(struct failpoints *all, struct node *node, struct failpoint_trap *trap)
{
    struct node_traps *own = traps_of(all, node);
    trap->passes = 0;
    trap->counter = failpoint_table_find(own->table, &trap->at);
    update(own, trap->counter);
    list_push_back(&own->traps, &trap->link);
    update(own, trap->counter);
}

/* Holds -----------------------------------------------------------------------------------------*/

static void go_on(void *data)
{
    struct hold *hold = data;
    struct native *native = hold->owner->native;
    list_remove(&hold->link);
    if (hold->message->kind == STUB_HELD) {
        native_post(native, STUB_RELEASE, 0)->args[0] = hold->message->args[0];
    } else {
        native_files_receive(native, hold->message);
    }
    mem_free(native->env->mem, hold->message);
    mem_free(native->env->mem, hold);
}

static void on_event(struct engine_event *event)
{
    struct hold *hold = container_of(event, struct hold, event);
    if (hold->trap != NULL) {
        hold->trap->reached(hold->trap);
    } else {
        node_disk_done(hold->owner->node, NULL, go_on, hold);
    }
}

/* Tells the trap, or lets the thread go on. The latter waits while the node is paused or busy. */
static void set_event(struct hold *hold)
{
    struct engine *engine = engine_of(hold->owner);
    engine_cancel(engine, &hold->event);
    hold->event =
        (struct engine_event){.run = on_event,
                              .node = hold->trap != NULL ? 0 : node_number(hold->owner->node),
                              .kind = ENGINE_STEP};
    engine_set(engine, &hold->event, engine->now_ns);
}

static void disarm(struct node_traps *own, struct failpoint_trap *trap)
{
    update(own, trap->counter);
    list_remove(&trap->link);
    update(own, trap->counter);
}

void failpoints_remove(struct failpoints *all, struct node *node, struct failpoint_trap *trap)
{
    struct node_traps *own = traps_of(all, node);
    disarm(own, trap);
    list_each (it, &own->holds) {
        struct hold *hold = container_of(it, struct hold, link);
        if (hold->trap == trap) {
            hold->trap = NULL;
            set_event(hold);
        }
    }
}

/* `trap` is NULL if it was removed while the stub ran ahead of its host. */
static void hold_thread(struct node_traps *own, struct failpoint_trap *trap,
                        const struct stub_message *message)
{
    struct mem *mem = own->native->env->mem;
    size_t size = sizeof(*message) + (size_t)message->len;
    struct hold *hold = mem_alloc(mem, sizeof(*hold));
    *hold = (struct hold){
        .owner = own, .trap = trap, .message = memcpy(mem_alloc(mem, size), message, size)};
    list_push_back(&own->holds, &hold->link);
    if (trap != NULL) {
        disarm(own, trap);
    }
    set_event(hold);
}

static struct failpoint_trap *trap_in_code(struct node_traps *own, uint32_t counter)
{
    update(own, counter);
    list_each (it, &own->traps) {
        struct failpoint_trap *trap = container_of(it, struct failpoint_trap, link);
        if (trap->counter == counter && trap->passes >= trap->at.nth) {
            trap->found = own->table->uses.items[counter].at;
            return trap;
        }
    }
    return NULL;
}

/* Calls on files --------------------------------------------------------------------------------*/

struct file_use {
    enum file_op op;
    const char *path;
    const char *new_path;       /* of a rename; else the same */
    char joined[STUB_PATH_MAX]; /* holds `path`, if the program has given a relative one */
};

/* Returns false if the message neither changes nor reads a file. */
static bool read_use(const struct native *native, const struct stub_message *message,
                     struct file_use *use)
{
    const char *text = (const char *)message->payload;
    bool is_named = false;
    switch (message->kind) {
    case STUB_FILE_WRITE: use->op = FILE_OP_WRITE; break;
    case STUB_FILE_SYNC: use->op = FILE_OP_SYNC; break;
    case STUB_FILE_ALLOCATE: use->op = FILE_OP_ALLOCATE; break;
    case STUB_FILE_TRUNCATE: use->op = FILE_OP_TRUNCATE; break;
    case STUB_FILE_CUT: use->op = FILE_OP_TRUNCATE, is_named = true; break;
    case STUB_FILE_READ: use->op = FILE_OP_READ; break;
    case STUB_FILE_OPEN:
        use->op = (message->args[1] & O_CREAT) != 0 ? FILE_OP_CREATE : FILE_OP_READ;
        is_named = true;
        break;
    case STUB_FILE_MAKE_DIR: use->op = FILE_OP_MKDIR, is_named = true; break;
    case STUB_FILE_REMOVE: use->op = FILE_OP_REMOVE, is_named = true; break;
    case STUB_FILE_RENAME: use->op = FILE_OP_RENAME, is_named = true; break;
    default: return false;
    }
    if (message->thread == 0 || (is_named && (message->len == 0 || text[message->len - 1] != 0))) {
        return false;
    }
    use->path = is_named ? text : filesystem_path(native_filesystem(native), message->args[0]);
    use->new_path =
        is_named && strlen(text) + 1 < message->len ? text + strlen(text) + 1 : use->path;
    if (is_named && text[0] != '/' && message->args[0] != 0) {
        fmt(use->joined, sizeof(use->joined), "%s/%s",
            filesystem_path(native_filesystem(native), message->args[0]), text);
        use->path = use->joined;
    }
    return true;
}

static bool means(const struct failpoint *at, const struct file_use *use)
{
    bool is_op = at->op == FILE_OP_ANY ? use->op != FILE_OP_READ : at->op == use->op;
    return at->function == NULL && is_op &&
           (at->file == NULL || strstr(use->path, at->file) != NULL ||
            strstr(use->new_path, at->file) != NULL);
}

static bool counts(const struct node_traps *own, struct failpoint_trap *trap,
                   const struct file_use *use)
{
    return means(&trap->at, use) &&
           (!trap->at.distinct ||
            file_patterns_add(&trap->patterns, use->op, use->path, own->native->program->mem));
}

static struct failpoint_trap *trap_at_file(struct node_traps *own, const struct file_use *use)
{
    struct failpoint_trap *due = NULL;
    for (size_t i = 0; own->readings != NULL && i < own->table->file_uses; i++) {
        own->readings[i].has_changed |= means(&own->table->uses.items[i].at, use);
    }
    list_each (it, &own->traps) {
        struct failpoint_trap *trap = container_of(it, struct failpoint_trap, link);
        if (counts(own, trap, use) && ++trap->passes >= trap->at.nth && due == NULL) {
            struct mem *mem = own->native->program->mem;
            trap->found = (struct failpoint){.op = use->op, .file = text_copy(mem, use->path)};
            due = trap;
        }
    }
    return due;
}

/* Processes -------------------------------------------------------------------------------------*/

bool failpoints_take(struct native *native, const struct stub_message *message)
{
    struct node_traps *own = native->traps;
    struct file_use use;
    if (message->kind == STUB_HELD) {
        hold_thread(own, trap_in_code(own, (uint32_t)message->args[1]), message);
        return true;
    }
    struct failpoint_trap *trap = read_use(native, message, &use) ? trap_at_file(own, &use) : NULL;
    if (trap != NULL) {
        hold_thread(own, trap, message);
    }
    return trap != NULL;
}

static void give_patches(struct node_traps *own, struct failpoint_table *table, uint32_t program)
{
    struct stub_failpoints *shared = &own->native->child.shared->failpoints;
    own->table = table;
    own->readings = mem_zalloc(own->native->env->mem, table->uses.count, sizeof(own->readings[0]));
    shared->program = program;
    shared->enter_call = table->code->enter_call;
    shared->exit_call = table->code->exit_call;
    shared->preempt_call = table->code->preempt_call;
    shared->preempt_frame_bytes = table->code->preempt_frame_bytes;
    shared->patch_count = (uint32_t)table->patches.count;
    shared->counter_count = (uint32_t)table->uses.count;
    /* A checkpoint from before this start does not restore the counters. */
    memset(shared->counters, 0, table->uses.count * sizeof(shared->counters[0]));
    for (size_t i = 0; i < table->patches.count; i++) {
        shared->patches[i] = table->patches.items[i];
    }
    list_each (it, &own->traps) {
        struct failpoint_trap *trap = container_of(it, struct failpoint_trap, link);
        trap->counter = failpoint_table_find(table, &trap->at);
    }
    list_each (it, &own->traps) {
        update(own, container_of(it, struct failpoint_trap, link)->counter);
    }
}

/* Without its failpoints, a run would pass without having been tested. */
[[noreturn]] static void give_up(struct native *native, const struct failpoint_table *table)
{
    struct buf text = {.mem = native->env->mem};
    buf_printf(
        &text,
        "cannot put failpoints into %s, because Quorate does not recognise %s; " REPORT_GO_VERSION,
        table->path, table->code->unrecognised);
    node_abort(native->node, NODE_UNSUPPORTED, buf_cstr(&text));
}

void failpoints_load(struct native *native, const struct stub_program *file)
{
    struct failpoints *all = native->program->options.failpoints;
    if (all == NULL) {
        return;
    }
    struct turn *turn = turn_enter(NULL);
    /* Traps at file operations need no patches, so a run may add them at any time. */
    struct failpoint_table *table = all->is_used ? failpoint_table_of(all, file->path) : NULL;
    native->traps = traps_of(all, native->node);
    native->traps->native = native;
    turn_leave(turn);
    if (table != NULL && table->code->unrecognised != NULL) {
        give_up(native, table);
    }
    if (table != NULL && native->traps->readings == NULL &&
        (native->program->user_files == NULL || table->has_named ||
         (all->functions.count == 0 && table->code->count > 0 && native->reader == NULL))) {
        give_patches(native->traps, table, file->number);
    }
}

void failpoints_drop(struct native *native)
{
    struct node_traps *own = native->traps;
    if (own == NULL) {
        return;
    }
    look(own);
    list_each (it, &own->holds) {
        engine_cancel(engine_of(own), &container_of(it, struct hold, link)->event);
    }
    list_init(&own->holds);
    own->readings = NULL;
    own->native = NULL;
}

/* Lets a fork of a checkpoint use the checkpoint's members in a new run.
 *
 * What a member does depends only on how it was started, on its inbox, and on the files that it
 * maps. So before the checkpoint, a log keeps a hash of those inputs and the outputs of each turn.
 * A member of the new run that is started in the same way gets its outputs from the log, for as
 * long as it has the same inputs. At the end of the log, the copy of the real process takes over.
 * If an input differs before that, the fork gives up. */
#include "base/hash.h"
#include "base/turn.h"
#include "child/raw_values.h"
#include "impl.h"
#include "native/checkpoint.h"

#define LOG_BYTES_MAX (64 << 20)
/* The fields of the shared memory that change in the turns of a member. The refusals after them are
 * only appended to. */
#define HEAD_BYTES offsetof(struct stub_shared, refusals)

struct turn_log {
    struct native *writer; /* NULL: the log has been taken by a member of the new run */
    struct filesystem *writer_files;
    uint64_t start_hash;
    struct buf turns; /* each has the hash of its inputs, the head, and the outbox */
    size_t read;
    struct turn_log *next;
};

static struct mem *log_mem; /* NULL: no log is written */
static struct turn_log *logs;
static struct {
    void (*give_up)(void *data);
    void *data;
} lending;

void native_log_turns(struct mem *mem)
{
    log_mem = mem;
}

void native_lend_members(void (*give_up)(void *data), void *data)
{
    log_mem = NULL;
    lending.give_up = give_up;
    lending.data = data;
}

static uint64_t hash_range(const void *from, const void *to, uint64_t hash)
{
    return hash64(from, (size_t)((const char *)to - (const char *)from), hash);
}

static uint64_t hash_start(const struct stub_shared *shared)
{
    const struct stub_start *start = &shared->start;
    const struct stub_failpoints *f = &shared->failpoints;
    uint64_t hash = hash_range(start, start->text + start->text_len, 0);
    hash = hash_range(start->text + sizeof(start->text), start + 1, hash);
    hash = hash_range(f, f->counters + f->counter_count, hash);
    return hash_range(f->patches, f->patches + f->patch_count, hash);
}

static uint64_t hash_message(const struct stub_message *message, uint64_t hash)
{
    /* The real path of a window has the ID of the supervisor in it. */
    const bool names_window = message->kind == STUB_ANSWER &&
                              message->args[STUB_ASKED] == STUB_FILE_MAP && message->args[0] > 0;
    hash = hash64_mix(hash64_mix(hash, message->kind), message->thread);
    hash = hash64(message->args, sizeof(message->args), hash);
    return names_window ? hash : hash64(message->payload, message->len, hash);
}

static uint64_t hash_inputs(const struct native *native)
{
    const struct stub_shared *shared = native->child.shared;
    uint64_t hash = filesystem_windows_hash(native_filesystem(native));
    hash = hash64_mix(hash64_mix(hash, (uint64_t)shared->clock_ns), (uint64_t)shared->horizon_ns);
    hash = hash64_mix(hash64_mix(hash, (uint64_t)shared->wall_offset_ns), shared->salt);
    for (size_t at = 0; at < shared->inbox_len;) {
        const struct stub_message *message = (const void *)(shared->inbox + at);
        hash = hash_message(message, hash);
        at += stub_message_size(message->len);
    }
    return hash;
}

/* Gives the member the process of the log's writer, in place of the one that it would start. */
static void take_log(struct native *native, struct turn_log *log)
{
    child_move(&native->child, &log->writer->child);
    memset(native->child.shared, 0, HEAD_BYTES);
    native->log = log;
    log->writer = NULL;
}

void turn_log_begin(struct native *native)
{
    if (native_is_application(native) || (log_mem == NULL && lending.give_up == NULL)) {
        return;
    }
    const uint64_t start_hash = hash_start(native->child.shared);
    if (log_mem != NULL) {
        native->log = mem_alloc(log_mem, sizeof(*native->log));
        *native->log = (struct turn_log){.writer = native,
                                         .writer_files = native_filesystem(native),
                                         .start_hash = start_hash,
                                         .turns.mem = log_mem,
                                         .next = logs};
        logs = native->log;
        return;
    }
    for (struct turn_log *log = logs; log != NULL && native->log == NULL; log = log->next) {
        if (log->writer != NULL && log->start_hash == start_hash) {
            take_log(native, log);
        }
    }
}

void turn_log_drop(struct native *native)
{
    struct turn_log *log = native->log;
    if (log != NULL && log->writer != NULL) {
        log->writer = NULL;
        buf_fini(&log->turns);
    }
    native->log = NULL;
}

void turn_log_require_process(const struct native *native)
{
    const struct turn_log *log = native->log;
    if (log != NULL && log->writer == NULL && log->read < log->turns.len) {
        turn_enter(NULL);
        lending.give_up(lending.data);
    }
}

void turn_log_note_change(struct native *native)
{
    turn_log_require_process(native);
    if (native->log != NULL && native->log->writer != NULL) {
        turn_log_drop(native);
    }
}

bool turn_log_begin_turn(struct native *native)
{
    struct turn_log *log = native->log;
    struct stub_shared *shared = native->child.shared;
    if (log == NULL) {
        return false;
    }
    if (log->writer != NULL) {
        buf_add_u64(&log->turns, hash_inputs(native));
        return false;
    }
    if (log->read == log->turns.len) {
        filesystem_take_windows(native_filesystem(native), log->writer_files);
        native->log = NULL;
        return false;
    }
    struct reader r = reader_of(slice_from(buf_slice(&log->turns), log->read));
    if (read_u64(&r) != hash_inputs(native)) {
        lending.give_up(lending.data);
    }
    raw_value_read(&r, shared, HEAD_BYTES);
    raw_value_read(&r, shared->outbox, shared->outbox_len);
    log->read = log->turns.len - r.len;
    return true;
}

void turn_log_end_turn(struct native *native)
{
    struct turn_log *log = native->log;
    const struct stub_shared *shared = native->child.shared;
    if (log == NULL) {
        return;
    }
    if (shared->state != STUB_RUNS || shared->outbox_len > sizeof(shared->outbox) ||
        log->turns.len > LOG_BYTES_MAX) {
        turn_log_drop(native);
        return;
    }
    buf_add(&log->turns, shared, HEAD_BYTES);
    buf_add(&log->turns, shared->outbox, shared->outbox_len);
}

bool turn_log_is_written(struct child *child)
{
    return container_of(child, struct native, child)->log != NULL;
}

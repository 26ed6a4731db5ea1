#include "syncs.h"

#include <errno.h>
#include <poll.h>
#include <seccomp.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"

#define NOMINAL_NS MS_NS /* the time of a sync that `slow: {factor: N}` multiplies */

struct sync_listener {
    uv_poll_t poll;
    uv_timer_t timer;
    struct syncs *syncs;
    int fd;
    int open_handles;
    struct seccomp_notif *request;
    struct seccomp_notif_resp *response;
};

int syncs_intercept(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    if (filter == NULL) {
        return -ENOSYS;
    }
    int err = seccomp_attr_set(filter, SCMP_FLTATR_API_SYSRAWRC, 1);
    err = err != 0 ? err : seccomp_rule_add(filter, SCMP_ACT_NOTIFY, SCMP_SYS(fsync), 0);
    err = err != 0 ? err : seccomp_rule_add(filter, SCMP_ACT_NOTIFY, SCMP_SYS(fdatasync), 0);
    err = err != 0 ? err : seccomp_load(filter);
    int fd = err != 0 ? err : seccomp_notify_fd(filter);
    seccomp_release(filter);
    return fd;
}

int syncs_available(void)
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        int fd = syncs_intercept();
        _exit(fd < 0 ? -fd : 0);
    }
    if (pid < 0 || waitpid(pid, &status, 0) < 0) {
        return -errno;
    }
    return WIFEXITED(status) ? -WEXITSTATUS(status) : -EPERM;
}

/* True if the path of the synced file, below the machine's directory, contains `part`. */
static bool concerns(const struct syncs *syncs, const struct sync_call *call, const char *part)
{
    char path[PATH_MAX];
    if (part == NULL) {
        return true;
    }
    ssize_t len = readlink(call->path, path, sizeof(path) - 1);
    path[len > 0 ? len : 0] = '\0';
    return slice_starts_with(slice_str(path), syncs->dir) &&
           strstr(path + strlen(syncs->dir), part) != NULL;
}

static int64_t draw_time_ns(struct syncs *syncs, const struct sync_call *call)
{
    int64_t time_ns = rng_range(&syncs->rng, 0, syncs->usual_max_ns);
    for (size_t i = 0; i < syncs->faults.count; i++) {
        const struct disk_fault *f = &syncs->faults.items[i].fault;
        if (f->kind == DISK_FAULT_SLOW && concerns(syncs, call, f->file)) {
            time_ns += f->factor * NOMINAL_NS + rng_range(&syncs->rng, f->low_ns, f->high_ns);
        }
    }
    return time_ns;
}

static struct sync_fault *fault_for(struct syncs *syncs, const struct sync_call *call,
                                    enum disk_fault_kind kind)
{
    for (size_t i = 0; i < syncs->faults.count; i++) {
        struct sync_fault *f = &syncs->faults.items[i];
        if (f->fault.kind == kind && concerns(syncs, call, f->fault.file)) {
            return f;
        }
    }
    return NULL;
}

/* A signal interrupts a waiting call. Its answer then fails, and the thread calls again. */
static void answer(struct syncs *syncs, const struct sync_call *call)
{
    struct sync_listener *l = syncs->listener;
    struct sync_fault *f = fault_for(syncs, call, DISK_FAULT_FAIL);
    int err = 0;
    *l->response = (struct seccomp_notif_resp){.id = call->id};
    if (f != NULL) {
        l->response->error = f->fault.err == ERR_NO_SPACE ? -ENOSPC : -EIO;
    } else if (syncs->durable != NULL && seccomp_notify_id_valid(l->fd, call->id) == 0) {
        err = durable_sync(syncs->durable, call->path);
    }
    if (seccomp_notify_respond(l->fd, l->response) != 0) {
        return;
    }
    syncs->err = err != 0 ? err : syncs->err;
    syncs->count++;
    syncs->failed += f != NULL;
    if (f != NULL && f->fault.count != DISK_FOR_EVER && --f->fault.count == 0) {
        *f = syncs->faults.items[--syncs->faults.count];
    }
}

/* Answers the calls whose time is over, unless they are stalled. */
static void answer_due(uv_timer_t *timer)
{
    struct syncs *syncs = ((struct sync_listener *)timer->data)->syncs;
    int64_t now_ns = (int64_t)uv_hrtime();
    int64_t next_ns = INT64_MAX;
    size_t kept = 0;
    for (size_t i = 0; i < syncs->calls.count; i++) {
        const struct sync_call *call = &syncs->calls.items[i];
        bool stalled = fault_for(syncs, call, DISK_FAULT_STALL) != NULL;
        if (!stalled && call->due_ns <= now_ns) {
            answer(syncs, call);
            continue;
        }
        next_ns = !stalled && call->due_ns < next_ns ? call->due_ns : next_ns;
        syncs->calls.items[kept++] = *call;
    }
    syncs->calls.count = kept;
    if (next_ns != INT64_MAX) {
        uv_timer_start(timer, answer_due, (uint64_t)((next_ns - now_ns) / MS_NS) + 1, 0);
    }
}

static void take(struct syncs *syncs, const struct seccomp_notif *request)
{
    struct sync_call call = {.id = request->id};
    fmt(call.path, sizeof(call.path), "/proc/%u/fd/%d", request->pid, (int)request->data.args[0]);
    for (size_t i = 0; i < syncs->calls.count; i++) {
        if (strcmp(syncs->calls.items[i].path, call.path) == 0) {
            syncs->calls.items[i].id = call.id; /* the same call, after a signal */
            return;
        }
    }
    if (syncs->trap_left > 0 && concerns(syncs, &call, syncs->trap_file) &&
        --syncs->trap_left == 0) {
        syncs->trapped(syncs);
        return;
    }
    call.due_ns = (int64_t)uv_hrtime() + draw_time_ns(syncs, &call);
    *ARRAY_PUSH(syncs->mem, syncs->calls) = call;
    answer_due(&syncs->listener->timer);
}

static void on_readable(uv_poll_t *handle, int status, int events)
{
    struct sync_listener *l = handle->data;
    /* libuv also reports the end of the process as readable, and receiving would block then. */
    struct pollfd state = {.fd = l->fd, .events = POLLIN};
    (void)events;
    if (status != 0) {
        uv_poll_start(handle, UV_READABLE, on_readable); /* a signal has interrupted the poll */
    }
    (void)poll(&state, 1, 0);
    memset(l->request, 0, sizeof(*l->request));
    if ((state.revents & POLLHUP) != 0) {
        uv_poll_stop(handle);
    } else if ((state.revents & POLLIN) != 0 && seccomp_notify_receive(l->fd, l->request) == 0) {
        take(l->syncs, l->request);
    }
}

void syncs_attach(struct syncs *syncs, uv_loop_t *loop, int descriptor)
{
    struct sync_listener *l = mem_alloc(syncs->mem, sizeof(*l));
    *l = (struct sync_listener){.syncs = syncs, .fd = descriptor, .open_handles = 2};
    int err = seccomp_notify_alloc(&l->request, &l->response);
    err = err != 0 ? err : uv_poll_init(loop, &l->poll, descriptor);
    ASSERT(err == 0);
    uv_timer_init(loop, &l->timer);
    l->poll.data = l;
    l->timer.data = l;
    uv_poll_start(&l->poll, UV_READABLE, on_readable);
    syncs->listener = l;
}

static void on_closed(uv_handle_t *handle)
{
    struct sync_listener *l = handle->data;
    if (--l->open_handles == 0) {
        (void)close(l->fd);
        seccomp_notify_free(l->request, l->response);
        mem_free(l->syncs->mem, l);
    }
}

void syncs_detach(struct syncs *syncs)
{
    if (syncs->listener != NULL) {
        uv_close((uv_handle_t *)&syncs->listener->poll, on_closed);
        uv_close((uv_handle_t *)&syncs->listener->timer, on_closed);
    }
    syncs->listener = NULL;
    syncs->calls.count = 0;
    syncs->trap_left = 0;
}

uint32_t syncs_fault_add(struct syncs *syncs, const struct disk_fault *fault)
{
    *ARRAY_PUSH(syncs->mem, syncs->faults) = (struct sync_fault){++syncs->last_number, *fault};
    return syncs->last_number;
}

void syncs_fault_end(struct syncs *syncs, uint32_t number)
{
    for (size_t i = syncs->faults.count; i-- > 0;) {
        if (number == 0 || syncs->faults.items[i].number == number) {
            syncs->faults.items[i] = syncs->faults.items[--syncs->faults.count];
        }
    }
    for (size_t i = 0; i < syncs->calls.count && !syncs_has_fault(syncs, DISK_FAULT_SLOW); i++) {
        syncs->calls.items[i].due_ns = 0;
    }
    if (syncs->listener != NULL) {
        answer_due(&syncs->listener->timer);
    }
}

bool syncs_has_fault(const struct syncs *syncs, enum disk_fault_kind kind)
{
    for (size_t i = 0; i < syncs->faults.count; i++) {
        if (syncs->faults.items[i].fault.kind == kind) {
            return true;
        }
    }
    return false;
}

void syncs_trap(struct syncs *syncs, uint64_t n, const char *file)
{
    syncs->trap_left = n;
    syncs->trap_file = file;
}

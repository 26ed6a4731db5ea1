/* A run is not forked, and starts from the beginning, if a simulated disk has spilled to a
 * temporary file, shared memory is in swap, or a program has written to a private mapping of a
 * simulated file. A fork could change its result then. */
#define _GNU_SOURCE /* for SOCK_CLOEXEC */
#include "runner/checkpoint.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child/cpu_time.h"
#include "child/fork.h"
#include "native/checkpoint.h"
#include "operator/runbook.h"
#include "run.h"
#include "timeline/adoption.h"

/* Requests and responses: a length, and that many bytes -----------------------------------------*/

static bool send_all(int fd, struct slice bytes)
{
    while (bytes.len > 0) {
        ssize_t sent = send(fd, bytes.ptr, bytes.len, MSG_NOSIGNAL);
        if (sent >= 0) {
            bytes = slice_from(bytes, (size_t)sent);
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

static bool receive_all(int fd, void *into, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t got = recv(fd, (char *)into + done, len - done, 0);
        if (got > 0) {
            done += (size_t)got;
        } else if (got == 0 || errno != EINTR) {
            return false;
        }
    }
    return true;
}

static bool send_message(int fd, struct slice message)
{
    return send_all(fd, slice_of(&message.len, sizeof(message.len))) && send_all(fd, message);
}

static bool receive_message(int fd, struct buf *out)
{
    size_t len = 0;
    if (!receive_all(fd, &len, sizeof(len)) || !receive_all(fd, buf_reserve(out, len + 1), len)) {
        return false;
    }
    out->len += len;
    return true;
}

/* The process of the checkpoint, and its forks --------------------------------------------------*/

static bool no_fork_is(const char *value)
{
    const char *no_fork = getenv("QUORATE_NO_FORK");
    return no_fork != NULL && strcmp(no_fork, value) == 0;
}

struct serving {
    const struct checkpoint_options *options;
    int fd;
    int64_t at_ns; /* of the checkpoint, or of the one to which it advances */
    struct buf request;
    bool has_request; /* that waits for the next checkpoint */
    bool is_fork;
    int64_t cpu_ns; /* of the checkpoint, before the present fork */
};

static bool receive_request(struct serving *serving)
{
    buf_clear(&serving->request);
    return receive_all(serving->fd, &serving->at_ns, sizeof(serving->at_ns)) &&
           receive_message(serving->fd, &serving->request);
}

/* A response begins with the CPU time of the checkpoint so far. An empty one is a refusal. */
static bool send_response(const struct serving *serving, int64_t cpu_ns, struct slice response)
{
    return send_all(serving->fd, slice_of(&cpu_ns, sizeof(cpu_ns))) &&
           send_message(serving->fd, response);
}

[[noreturn]] static void end_fork(const struct serving *serving, struct slice response)
{
    const int64_t cpu_ns = serving->cpu_ns + cpu_time_ns() + native_copies_cpu_ns();
    _exit(send_response(serving, cpu_ns, response) ? 0 : 1);
}

static void refuse_in_fork(void *serving)
{
    native_end_all();
    end_fork(serving, slice_str(""));
}

[[noreturn]] static void report_in_fork(const struct serving *serving, struct run *run)
{
    const struct checkpoint_options *options = serving->options;
    struct buf response = {.mem = serving->request.mem};
    /* If the machine has refused something, the checkpoint's own memory may be the reason. */
    if (run->platform->trouble != NULL && run->platform->trouble_kind == NULL) {
        _exit(1);
    }
    run->journal->platform.cpu_ns += native_copies_cpu_ns();
    options->report(run, buf_slice(&serving->request), options->data, &response);
    end_fork(serving, buf_slice(&response));
}

[[noreturn]] static void run_anew(struct serving *serving)
{
    native_lend_members(refuse_in_fork, serving);
    struct run *run =
        serving->options->create(buf_slice(&serving->request), serving->options->data);
    run_go(run);
    report_in_fork(serving, run);
}

/* Returns in a fork, which then continues the run, or to advance to a later checkpoint. */
static void serve(struct run *run, void *data)
{
    struct serving *serving = data;
    const int64_t at_ns = serving->at_ns;
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct checkpoint_options *options = serving->options;
    if (options->create != NULL) {
        native_keep_lendable();
    }
    const bool is_wanted =
        !options->has_to_pay || no_fork_is("0") || native_checkpoint_pays(options->create != NULL);
    struct native_checkpoint *world = is_wanted ? native_checkpoint_take(mem_pool_mem(pool)) : NULL;
    enum native_fork result = world != NULL ? NATIVE_FORK_EXITED : NATIVE_FORK_FAILED;
    while (result == NATIVE_FORK_EXITED && (serving->has_request || receive_request(serving))) {
        const bool is_accepted = options->accepts == NULL ||
                                 options->accepts(run, buf_slice(&serving->request), options->data);
        serving->has_request = is_accepted && serving->at_ns > at_ns;
        serving->cpu_ns = native_checkpoint_cpu_ns(world);
        if (!is_accepted) {
            result = send_response(serving, serving->cpu_ns, slice_str("")) ? result
                                                                            : NATIVE_FORK_FAILED;
        } else if (!serving->has_request) {
            result = native_checkpoint_fork(world);
        } else if (native_checkpoint_resume(world)) {
            mem_pool_free(pool);
            options->adapt(run, buf_slice(&serving->request), options->data);
            run_pause_at(run, serving->at_ns - 1, serve, serving);
            return;
        } else {
            result = NATIVE_FORK_FAILED;
        }
    }
    if (result != NATIVE_FORK_INSIDE) {
        native_end_all();
        _exit(0);
    }
    if (options->create != NULL) {
        run_anew(serving);
    }
    serving->is_fork = true;
    run_start_clocks(run);
    options->adapt(run, buf_slice(&serving->request), options->data);
}

/* Only this process and its forks see the changes. */
static struct scenario *own_scenario(const struct run *run)
{
    return (struct scenario *)(uintptr_t)run->s;
}

/* Returns a run of a copy of the scenario, so that the original can still be compared and adopted.
 */
static struct run *new_adaptable_run(const struct checkpoint_options *options, struct mem *mem)
{
    struct scenario *copy = mem_alloc(mem, sizeof(*copy));
    *copy = *options->s;
    copy->apps = mem_zalloc(mem, copy->app_count + 1, sizeof(copy->apps[0]));
    for (size_t i = 0; i < copy->app_count; i++) {
        copy->apps[i] = options->s->apps[i];
    }
    struct run *run = run_new(copy, &options->run);
    run->journal->given = options->s;
    timeline_prepare_adoption(run->timeline, own_scenario(run));
    return run;
}

[[noreturn]] static void run_process(const struct checkpoint_options *options, int fd)
{
    struct mem *mem = mem_pool_mem(mem_pool_new(UINT64_MAX, -1));
    struct serving serving = {
        .options = options, .fd = fd, .at_ns = options->at_ns, .request = {.mem = mem}};
    native_log_turns(options->create != NULL ? mem : NULL);
    struct run *run = options->accepts != NULL ? new_adaptable_run(options, mem)
                                               : run_new(options->s, &options->run);
    run_pause_at(run, options->at_ns - 1, serve, &serving);
    run_go(run);
    if (!serving.is_fork) {
        _exit(1);
    }
    report_in_fork(&serving, run);
}

void run_adopt_seed(struct run *run, uint64_t seed)
{
    run->journal->options.seed = seed;
}

static void take_name(struct run *run, const struct scenario *other)
{
    struct scenario *own = own_scenario(run);
    run->journal->given = other;
    own->name = other->name;
    own->case_name = other->case_name;
    own->about = other->about;
    own->path = other->path;
    own->text = other->text;
    own->written_keys = other->written_keys;
    own->root = other->root;
    own->sweep = other->sweep;
}

int64_t run_shared_ns(const struct run *run, const struct scenario *other)
{
    const int64_t shared_ns = timeline_shared_ns(run->timeline, other);
    return shared_ns > run->journal->zero_ns ? shared_ns - run->journal->zero_ns : -1;
}

bool run_can_adopt(const struct run *run, const struct scenario *other)
{
    return run->journal->phase == RUN_TIMELINE &&
           timeline_shared_ns(run->timeline, other) > journal_now(run->journal);
}

void run_adopt(struct run *run, const struct scenario *other)
{
    const bool is_unmodified = journal_can(run->journal, RUNS_PROGRAM);
    timeline_adopt(run->timeline, own_scenario(run), other,
                   is_unmodified ? unmodified_steps(run, other) : other->steps);
    take_name(run, other);
    run->has_new_end = true;
}

static bool adopt_point(struct run *run, struct scenario *own, const struct scenario *other)
{
    const size_t swept = scenario_swept_step(other);
    own->steps[swept] = other->steps[swept];
    return run->journal->steps[swept].firings == 0;
}

static bool adopt_fault(struct run *run, struct scenario *own, const struct scenario *other)
{
    return runbook_adopt_fault(run->timeline, own, other);
}

static void adopt(struct run *run, const struct scenario *other,
                  bool (*adopt_steps)(struct run *run, struct scenario *own,
                                      const struct scenario *other))
{
    if (!adopt_steps(run, own_scenario(run), other)) {
        _exit(1);
    }
    take_name(run, other);
}

void run_adopt_case(struct run *run, const struct scenario *other)
{
    adopt(run, other, adopt_point);
}

void run_adopt_runbook_case(struct run *run, const struct scenario *other)
{
    adopt(run, other, adopt_fault);
}

/* The caller's side -----------------------------------------------------------------------------*/

static int64_t open_cpu_ns;

int64_t checkpoints_cpu_ns(void)
{
    return open_cpu_ns;
}

void checkpoint_open(struct checkpoint *checkpoint, const struct checkpoint_options *options)
{
    int ends[2];
    *checkpoint = (struct checkpoint){.is_open = true, .owner = getpid(), .at_ns = options->at_ns};
    if (no_fork_is("1") || !target_can(options->run.target, HAS_VIRTUAL_TIME) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return;
    }
    pid_t pid = fork_bound();
    if (pid == 0) {
        close(ends[0]);
        run_process(options, ends[1]);
    }
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return;
    }
    checkpoint->pid = pid;
    checkpoint->fd = ends[0];
}

static void end_process(struct checkpoint *checkpoint)
{
    if (checkpoint->pid == 0) {
        return;
    }
    shutdown(checkpoint->fd, SHUT_RDWR); /* later checkpoints have inherited the descriptor */
    if (checkpoint->owner == getpid()) {
        close(checkpoint->fd);
        while (waitpid(checkpoint->pid, NULL, 0) < 0 && errno == EINTR) {
        }
        checkpoint->pid = 0;
        open_cpu_ns -= checkpoint->cpu_ns;
    }
}

bool checkpoint_send(struct checkpoint *checkpoint, struct slice request)
{
    const bool is_sent =
        checkpoint->pid != 0 &&
        send_all(checkpoint->fd, slice_of(&checkpoint->at_ns, sizeof(checkpoint->at_ns))) &&
        send_message(checkpoint->fd, request);
    if (!is_sent) {
        end_process(checkpoint);
    }
    return is_sent;
}

bool checkpoint_receive(struct checkpoint *checkpoint, struct buf *response)
{
    const size_t before = response->len;
    int64_t cpu_ns = 0;
    if (!receive_all(checkpoint->fd, &cpu_ns, sizeof(cpu_ns)) ||
        !receive_message(checkpoint->fd, response)) {
        end_process(checkpoint);
        return false;
    }
    open_cpu_ns += cpu_ns - checkpoint->cpu_ns;
    checkpoint->cpu_ns = cpu_ns;
    return response->len > before;
}

bool checkpoint_fork(struct checkpoint *checkpoint, struct slice request, struct buf *response)
{
    return checkpoint_send(checkpoint, request) && checkpoint_receive(checkpoint, response);
}

void checkpoint_close(struct checkpoint *checkpoint)
{
    end_process(checkpoint);
    checkpoint->is_open = false;
}

/* Starts the process of a search, and ends it at a signal or a limit. The answer so far is in
 * shared memory, so it outlives that process. */
#define _GNU_SOURCE /* for MAP_ANONYMOUS */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/macros.h"
#include "base/text.h"
#include "child/fork.h"
#include "child/procfs.h"
#include "impl.h"

#define TICK_NS    (250 * MS_NS)
#define MEMORY_MAX (UINT64_C(4) << 30)
/* Most searches need less than their share, so the budget is divided into at most so many. */
#define SHARES_MAX 2

/* The search may be killed while it writes one copy. */
struct board {
    struct cause copies[2];
    struct cause_table tables[2];
    atomic_uint newest;
};

static struct board *board;
static sigset_t mask_before;
static unsigned holders;
static bool has_searched;

bool cause_budget_parse(const char *text, struct cause_budget *budget)
{
    static const char *const on[] = {"on", "true"};
    static const char *const off[] = {"off", "false", "0"};
    int64_t ns = text_is_among(text, on, COUNT(on)) ? CAUSE_BUDGET_NS : 0;
    if (ns == 0 && !text_is_among(text, off, COUNT(off)) &&
        (duration_parse(slice_str(text), &ns) != 0 || ns < 0)) {
        return false;
    }
    budget->total_ns = ns;
    budget->is_given = true;
    return true;
}

/* Signals ---------------------------------------------------------------------------------------*/

static sigset_t held_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGCHLD);
    return set;
}

/* Returns the signal that has come within this time, or -1. */
static int await_signal(int64_t ns)
{
    const sigset_t set = held_signals();
    return sigtimedwait(&set, NULL, &(struct timespec){ns / SEC_NS, ns % SEC_NS});
}

void cause_hold_signals(void)
{
    const sigset_t set = held_signals();
    if (holders++ == 0) {
        sigprocmask(SIG_BLOCK, &set, &mask_before);
    }
}

void cause_release_signals(void)
{
    if (--holders == 0) {
        while (has_searched && await_signal(0) > 0) {
        }
        sigprocmask(SIG_SETMASK, &mask_before, NULL);
    }
}

/* The process of the search ---------------------------------------------------------------------*/

static void publish(const struct search *search)
{
    const unsigned next = atomic_load(&board->newest) ^ 1;
    board->copies[next] = search->cause;
    if (search->study != NULL) {
        board->tables[next] = search->study->table;
    }
    board->copies[next].cpu_ns = search_cpu_ns();
    atomic_store(&board->newest, next);
}

static struct cause published(void)
{
    return board->copies[atomic_load(&board->newest)];
}

[[noreturn]] static void search_in_child(const struct cause_subject *given,
                                         const struct cause_budget *budget, int64_t share_ns)
{
    const struct run_options *o = &given->options;
    struct cause_subject subject = *given;
    /* No experiment prints, or writes files on the real machine. */
    subject.options = run_options_default(o->seed);
    subject.options.target = o->target;
    subject.options.apps = o->apps;
    subject.options.events_limit = o->events_limit;
    subject.options.until_ns = o->until_ns;
    subject.options.recorded_files = o->recorded_files;
    subject.options.known = o->known;
    subject.options.known_to_campaign = o->known_to_campaign;
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    (void)dup2(null, STDOUT_FILENO);
    (void)dup2(null, STDERR_FILENO);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGTERM, SIG_IGN);
    sigprocmask(SIG_SETMASK, &mask_before, NULL);
    /* Ctrl-C must not kill a simulated program, which would change the result of its run. */
    (void)setpgid(0, 0);
    search_go(&(struct search){.mem = mem_pool_mem(mem_pool_new(MEMORY_MAX, -1)),
                               .subject = &subject,
                               .budget_ns = share_ns,
                               .cores = target_can(o->target, HAS_VIRTUAL_TIME) ? budget->jobs : 1,
                               .study = budget->study,
                               .publish = publish,
                               .cause = published()});
    _exit(0);
}

/* Waits until the search has exited, or has to be killed. Returns its answer. */
static struct cause supervise(struct cause_budget *budget, const struct cause_subject *subject,
                              pid_t pid, int64_t share_ns, int64_t wall_ns)
{
    const int64_t began_ns = wall_now_ns();
    enum cause_obstacle obstacle = OBSTACLES;
    int status = -1;
    while (obstacle == OBSTACLES && waitpid(pid, &status, WNOHANG) == 0) {
        const int64_t passed_ns = wall_now_ns() - began_ns;
        if (passed_ns >= wall_ns) {
            obstacle = OBSTACLE_TIME_LIMIT;
        } else if (passed_ns > share_ns && procfs_family_cpu_ns(pid) > share_ns) {
            obstacle = OBSTACLE_BUDGET; /* the search itself only checks it between runs */
        } else {
            const int number = await_signal(MIN(TICK_NS, wall_ns - passed_ns));
            budget->is_interrupted = number == SIGINT || number == SIGTERM;
            budget->signal = budget->is_interrupted ? number : 0;
            obstacle = budget->is_interrupted ? OBSTACLE_INTERRUPTED : obstacle;
        }
        if (budget->progress != NULL && passed_ns >= TICK_NS) {
            const struct cause so_far = published();
            budget->progress(budget, subject, &so_far);
        }
    }
    const bool is_killed = obstacle != OBSTACLES;
    const int64_t cpu_ns = is_killed ? procfs_family_cpu_ns(pid) : 0;
    if (is_killed) {
        kill(pid, SIGKILL);
        while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
        }
    }
    struct cause cause = published();
    cause.cpu_ns = MAX(cause.cpu_ns, cpu_ns);
    if (status != 0) {
        cause.obstacle = is_killed ? obstacle : OBSTACLE_CRASHED;
    }
    return cause;
}

/* Returns OBSTACLES if a search can begin. */
static enum cause_obstacle obstacle_of(const struct cause_budget *budget,
                                       const struct cause_subject *subject, int64_t wall_ns)
{
    if (!target_can(subject->options.target, HAS_VIRTUAL_TIME) && budget->study == NULL) {
        return OBSTACLE_REAL_PROCESSES;
    }
    if (pods_are_rendered(&subject->options.apps.member) && !budget->is_given) {
        return OBSTACLE_SIDE_EFFECTS;
    }
    if (budget->is_interrupted) {
        return OBSTACLE_INTERRUPTED;
    }
    if (wall_ns <= 0) {
        return OBSTACLE_TIME_LIMIT;
    }
    return budget->spent_ns >= budget->total_ns ? OBSTACLE_BUDGET : OBSTACLES;
}

struct cause cause_find(struct cause_budget *budget, const struct cause_subject *subject,
                        size_t later, int64_t wall_ns)
{
    struct cause cause = {.obstacle = obstacle_of(budget, subject, wall_ns),
                          .budget_ns = budget->total_ns};
    if (cause.obstacle != OBSTACLES) {
        return cause;
    }
    cause.obstacle = OBSTACLE_CRASHED;
    board = mmap(NULL, sizeof(*board), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (board == MAP_FAILED) {
        return cause;
    }
    board->copies[0] = cause;
    const int64_t share_ns =
        (budget->total_ns - budget->spent_ns) / (int64_t)MIN(later + 1, SHARES_MAX);
    cause_hold_signals();
    has_searched = true;
    const pid_t pid = fork_bound();
    if (pid == 0) {
        search_in_child(subject, budget, share_ns);
    }
    if (pid > 0) {
        cause = supervise(budget, subject, pid, share_ns, wall_ns);
    }
    if (budget->study != NULL) {
        budget->study->table = board->tables[atomic_load(&board->newest)];
    }
    if (budget->progress != NULL) {
        budget->progress(budget, subject, NULL);
    }
    cause_release_signals();
    munmap(board, sizeof(*board));
    budget->spent_ns += cause.cpu_ns;
    return cause;
}

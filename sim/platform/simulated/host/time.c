/* Clocks and timers. The timers of each process are in a heap, sorted by the time of its host's
 * clock; the engine has one event, for the earliest of them. */
#include "base/assert.h"
#include "base/duration.h"
#include "impl.h"

__extension__ typedef __int128 wide;

#define MILLION 1000000

int64_t host_clock_at(const struct host *host, int64_t engine_ns)
{
    int64_t passed = engine_ns - host->base_ns;
    if (host->drift_ppm != 0) {
        passed += (int64_t)((wide)passed * host->drift_ppm / MILLION);
    }
    return host->base_mono_ns + passed;
}

/* Returns the first engine time at which the host's clock shows mono_ns or more. */
static int64_t engine_time(const struct host *host, int64_t mono_ns)
{
    if (mono_ns <= host->base_mono_ns) {
        return host->base_ns;
    }
    int64_t ahead = mono_ns - host->base_mono_ns;
    if (ahead > INT64_MAX / 4) {
        /* the clock reaches this time so far in the future that the timer never expires */
        return INT64_MAX / 2;
    }
    if (host->drift_ppm == 0) {
        return host->base_ns + ahead;
    }
    int64_t rate = MILLION + host->drift_ppm;
    int64_t at_ns = host->base_ns + (int64_t)(((wide)ahead * MILLION + rate - 1) / rate);
    while (host_clock_at(host, at_ns) < mono_ns) {
        /* one nanosecond may be missing, because the conversion in each direction rounds */
        at_ns++;
    }
    return at_ns;
}

int64_t host_now_ns(const struct host *host)
{
    return host_clock_at(host, host->world->engine.now_ns);
}

int64_t host_wall_ns(const struct host *host)
{
    return host_now_ns(host) + host->wall_offset_ns;
}

/* Makes the present time the base of the host's clock, so that a change of its drift or offset
 * affects only later times. */
static void rebase(struct host *host)
{
    int64_t mono_ns = host_now_ns(host);
    host->base_ns = host->world->engine.now_ns;
    host->base_mono_ns = mono_ns;
}

static void rearm_all(struct host *host)
{
    struct world *world = host->world;
    for (size_t i = 0; i < world->node_count; i++) {
        struct process *process = world->nodes[i]->process;
        if (process != NULL && process->host == host && process != world->current) {
            process_rearm(process);
        } else if (process != NULL && process->host == host) {
            process->timers_moved = true;
        }
    }
}

void host_clock_restart(struct host *host)
{
    struct rng rng = {.key = host_boot_key(host)};
    int64_t wall_ns = host_wall_ns(host);
    host->base_ns = host->world->engine.now_ns;
    host->base_mono_ns = rng_range(&rng, SEC_NS, 10 * SEC_NS);
    host->wall_offset_ns = wall_ns - host->base_mono_ns;
}

void host_clock_drift(struct host *host, int32_t ppm)
{
    ASSERT(ppm > -MILLION / 2 && ppm < MILLION);
    rebase(host);
    /* The wall clock is the monotonic clock plus an offset, so it drifts too. */
    host->drift_ppm = ppm;
    rearm_all(host);
}

void host_clock_forward(struct host *host, int64_t by_ns)
{
    ASSERT(by_ns >= 0);
    rebase(host);
    host->base_mono_ns += by_ns;
    rearm_all(host);
}

void host_wall_jump(struct host *host, int64_t by_ns)
{
    host->wall_offset_ns += by_ns;
    for (size_t i = 0; i < host->world->node_count; i++) {
        struct process *process = host->world->nodes[i]->process;
        if (process != NULL && process->host == host) {
            process_fire(process, process->wall_timer);
        }
    }
}

void node_at_wall_jump(struct node *node, struct env_timer *timer)
{
    node->process->wall_timer = timer;
}

/* The timers of a process. */

void process_rearm(struct process *process)
{
    struct engine *engine = &process->world->engine;
    const struct heap_item *first = heap_min(&process->timers);
    process->timers_moved = false;
    if (first == NULL) {
        engine_cancel(engine, &process->timer);
        return;
    }
    int64_t at_ns = engine_time(process->host, first->key);
    at_ns = at_ns < engine->now_ns ? engine->now_ns : at_ns;
    if (engine_is_set(&process->timer) &&
        (process->timer.parked || process->timer.at_ns == at_ns)) {
        return;
    }
    engine_set(engine, &process->timer, at_ns);
}

void process_fire(struct process *process, struct env_timer *timer)
{
    if (timer != NULL) {
        heap_remove(&process->timers, &timer->item);
        heap_push(&process->timers, &timer->item, host_now_ns(process->host));
        process_rearm(process);
    }
}

void sim_timer_set(struct env *env, struct env_timer *timer, int64_t deadline_ns)
{
    struct process *process = env_enter(env);
    heap_remove(&process->timers, &timer->item);
    heap_push(&process->timers, &timer->item, deadline_ns);
    process->timers_moved = true;
}

void sim_timer_stop(struct env *env, struct env_timer *timer)
{
    struct process *process = env_enter(env);
    heap_remove(&process->timers, &timer->item);
    process->timers_moved = true;
}

static void fire(struct process *process, void *ctx)
{
    struct env_timer *timer = ctx;
    (void)process;
    timer->fire(timer);
}

void timer_event(struct engine_event *event)
{
    struct process *process = container_of(event, struct process, timer);
    struct node *node = process->node;
    /* libuv fires timers in a turn of their own, so an open turn is closed first. The process may
     * end when its turn is closed. */
    cpu_close_turn(process);
    if (node->process != process) {
        return;
    }
    struct heap_item *first = heap_min(&process->timers);
    if (first == NULL || first->key > host_now_ns(process->host)) {
        /* no timer is due any more, because the clock was changed while the process was paused */
        process_rearm(process);
        return;
    }
    heap_remove(&process->timers, first);
    process->timers_moved = true;
    engine_trace(&process->world->engine, process->node->number, "timer", "fires");
    process_turn(process, fire, container_of(first, struct env_timer, item));
}

/* The processor of a machine, and turns with several callbacks. After a random number of turns, a
 * process is busy for a while. The events that arrive meanwhile are due together, as if one wait of
 * libuv's loop had returned them: their callbacks run in one turn, and the program's turn-end
 * callback follows after the last. A paused process that resumes gets its events in the same way.
 */
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"
#include "impl.h"

/* Draws after how many turns the process is busy the next time. */
static void draw_next(struct process *process)
{
    const struct cpu *cpu = &process->host->cpu;
    process->turns_to_busy = 1 + rng_below(&process->cpu_rng, 2 * (uint64_t)cpu->turns);
}

void cpu_init(struct process *process)
{
    const struct node *node = process->node;
    uint64_t who = hash64(node->name, strlen(node->name), node->incarnation);
    process->cpu_rng = engine_rng(&process->world->engine, "host.cpu", who);
    draw_next(process);
}

void host_cpu_slow(struct host *host, uint32_t turns, int64_t busy_max_ns)
{
    ASSERT(turns > 0 && busy_max_ns >= 0);
    host->cpu = (struct cpu){turns, busy_max_ns};
    for (size_t i = 0; i < host->world->node_count; i++) {
        struct process *process = host->world->nodes[i]->process;
        if (process != NULL && process->host == host) {
            draw_next(process);
        }
    }
}

void host_cpu_heal(struct host *host)
{
    const struct world_options *options = &host->world->options;
    host_cpu_slow(host, options->cpu_turns, options->cpu_busy_max_ns);
}

static void busy_over(struct engine_event *event)
{
    struct process *process = container_of(event, struct process, busy);
    process->is_busy = false;
    if (!process->node->paused) {
        cpu_wake(process);
    }
}

static void turn_over(struct engine_event *event)
{
    cpu_close_turn(container_of(event, struct process, turn_over));
}

void cpu_wake(struct process *process)
{
    struct engine *engine = &process->world->engine;
    size_t waited = process->is_busy ? 0 : engine_thaw(engine, process->node->number);
    if (waited < 2) {
        return;
    }
    engine_trace(engine, process->node->number, "turn", "takes in %zu events", waited);
    /* `turn_over` runs after the events that have waited, and before those that their callbacks
     * cause. */
    process->turn_open = true;
    process->turn_over.run = turn_over;
    process->turn_over.kind = ENGINE_TURN;
    process->turn_over.node = process->node->number;
    engine_set(engine, &process->turn_over, engine->now_ns);
}

static void no_call(struct process *process, void *ctx)
{
    (void)process;
    (void)ctx;
}

void cpu_close_turn(struct process *process)
{
    if (process->turn_open) {
        process->turn_open = false;
        engine_cancel(&process->world->engine, &process->turn_over);
        process_turn(process, no_call, NULL);
    }
}

void cpu_turn_done(struct process *process)
{
    struct engine *engine = &process->world->engine;
    int64_t busy_max_ns = process->host->cpu.busy_max_ns;
    if (process->never_busy || process->turn_open || process->is_busy ||
        --process->turns_to_busy > 0) {
        return;
    }
    draw_next(process);
    if (busy_max_ns > 0) {
        process->is_busy = true;
        process->busy.run = busy_over;
        process->busy.kind = ENGINE_TURN;
        engine_freeze(engine, process->node->number);
        engine_set(engine, &process->busy,
                   engine->now_ns + rng_range(&process->cpu_rng, 0, busy_max_ns));
    }
}

void cpu_fini(struct process *process)
{
    engine_cancel(&process->world->engine, &process->busy);
    engine_cancel(&process->world->engine, &process->turn_over);
}

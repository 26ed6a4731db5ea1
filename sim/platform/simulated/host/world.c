/* The world: creates and frees hosts, nodes, the network and the engine. */
#define _DEFAULT_SOURCE /* for madvise */
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"

/* Number of freed bytes that the C library keeps for later worlds. If it returned them to the
 * system, each world would have to wait until the system has zeroed the same pages again. */
#define KEPT_BYTES      (256 << 20)
#define HUGE_PAGE_BYTES ((size_t)2 << 20)

struct world_options world_options_default(uint64_t seed)
{
    return (struct world_options){
        .seed = seed,
        /* the date 2026-01-01, in nanoseconds since 1970 */
        .wall_start_ns = INT64_C(1767225600) * SEC_NS,
        .node_memory_max = UINT64_C(1) << 32,
        .memory_fill = -1,
        .turn_cpu_max_ns = 10 * SEC_NS,
        .cpu_turns = 20,
        .cpu_busy_max_ns = MS_NS,
        .net = net_options_default,
        .disk = disk_options_default,
    };
}

/* Extends the heap once, and asks for huge pages there. They save page faults and misses of the
 * TLB. The C library keeps the freed block, and most runs need no more than that. */
static void prepare_heap(void)
{
    static bool prepared;
    if (prepared) {
        return;
    }
    prepared = true;
    mallopt(M_MMAP_THRESHOLD, KEPT_BYTES / 8);
    mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
    const size_t bytes = KEPT_BYTES / 8 - 2 * HUGE_PAGE_BYTES;
    void *block = aligned_alloc(HUGE_PAGE_BYTES, bytes);
    if (block != NULL) {
        (void)madvise(block, bytes, MADV_HUGEPAGE); /* fails if the system has none */
    }
    free(block);
}

struct world *world_new(const struct world_options *options)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct world *world = mem_zalloc(mem, 1, sizeof(*world));
    world->pool = pool;
    world->mem = mem;
    world->options = *options;
    map_init(&world->node_names, mem);
    engine_init(&world->engine, mem, options->seed);
    world->net = net_new(&world->engine, &world->options.net);
    prepare_heap();
    tripwire_link();
    watchdog_start(options->turn_cpu_max_ns);
    return world;
}

void world_free(struct world *world)
{
    ASSERT(world->current == NULL);
    watchdog_stop(world->options.turn_cpu_max_ns);
    world->sink = NULL;
    for (size_t i = 0; i < world->node_count; i++) {
        struct node *node = world->nodes[i];
        if (node->process != NULL) {
            node->process->ended = NULL;
            process_end(node->process, NODE_CRASHED, -9, false);
        }
        buf_fini(&node->output[ENV_STDOUT]);
        buf_fini(&node->output[ENV_STDERR]);
    }
    net_free(world->net);
    for (size_t i = 0; i < world->host_count; i++) {
        disk_free(world->hosts[i]->disk);
    }
    engine_fini(&world->engine);
    mem_pool_free(world->pool);
}

void world_forget(struct world *world)
{
    ASSERT(world->current == NULL);
    for (size_t i = 0; i < world->node_count; i++) {
        struct process *process = world->nodes[i]->process;
        if (process != NULL) {
            /* The disk requests of the process end first, because they refer to its memory. */
            disk_process_end(process->host->disk, process->node->number, false);
            process_detach(process);
            mem_pool_free(process->pool);
            process->pool = mem_pool_new(0, -1);
            process->env.mem = mem_pool_mem(process->pool);
        }
    }
    for (size_t i = 0; i < world->host_count; i++) {
        disk_forget(world->hosts[i]->disk);
    }
    /* After a large run, freed memory is returned to the system here, because the C library would
     * keep it. */
    if (mallinfo2().fordblks > KEPT_BYTES) {
        (void)malloc_trim(0);
    }
}

struct engine *world_engine(struct world *world)
{
    return &world->engine;
}

struct net *world_net(struct world *world)
{
    return world->net;
}

struct mem *world_mem(struct world *world)
{
    return world->mem;
}

void world_sink_set(struct world *world, struct world_sink *sink)
{
    world->sink = sink;
}

enum engine_end world_run(struct world *world, int64_t until_ns, uint64_t count)
{
    return engine_run(&world->engine, until_ns, count);
}

struct node *world_first_fault(struct world *world)
{
    return world->first_fault;
}

/* Machines (hosts) of the world. */

int host_new(struct world *world, const char *name, const char *address, struct host **result)
{
    if (net_resolve(world->net, address) != 0) {
        return ERR_EXISTS;
    }
    struct host *host = mem_zalloc(world->mem, 1, sizeof(*host));
    host->world = world;
    host->name = text_copy(world->mem, name);
    host->address = text_copy(world->mem, address);
    host->machine = net_machine_add(world->net);
    host->on = true;
    host->cpu = (struct cpu){world->options.cpu_turns, world->options.cpu_busy_max_ns};
    host->disk = disk_new(&world->engine, host->machine, &world->options.disk);
    /* Every machine's monotonic clock starts at a different time, so a program that compares the
     * monotonic clocks of two machines fails at once. */
    struct rng rng = engine_rng(&world->engine, "host.clock", host->machine);
    host->base_ns = world->engine.now_ns;
    host->base_mono_ns = rng_range(&rng, SEC_NS, 1000000 * SEC_NS);
    host->wall_offset_ns = world->options.wall_start_ns + world->engine.now_ns - host->base_mono_ns;
    world->hosts =
        mem_resize(world->mem, world->hosts, (world->host_count + 1) * sizeof(struct host *));
    world->hosts[world->host_count++] = host;
    *result = host;
    return net_name_add(world->net, host->machine, address);
}

int host_address_add(struct host *host, const char *address)
{
    return net_name_add(host->world->net, host->machine, address);
}

struct host *host_by_address(struct world *world, const char *address)
{
    uint32_t machine = net_resolve(world->net, address);
    for (size_t i = 0; i < world->host_count && machine != 0; i++) {
        if (world->hosts[i]->machine == machine) {
            return world->hosts[i];
        }
    }
    return NULL;
}

struct host *host_find(struct world *world, const char *name)
{
    for (size_t i = 0; i < world->host_count; i++) {
        if (strcmp(world->hosts[i]->name, name) == 0) {
            return world->hosts[i];
        }
    }
    return host_by_address(world, name);
}

struct world *host_world(const struct host *host)
{
    return host->world;
}

const char *host_name(const struct host *host)
{
    return host->name;
}

const char *host_address(const struct host *host)
{
    return host->address;
}

uint32_t host_machine(const struct host *host)
{
    return host->machine;
}

struct disk *host_disk(struct host *host)
{
    return host->disk;
}

uint64_t host_boot_key(const struct host *host)
{
    return rng_hash(engine_rng(&host->world->engine, "host.boot", host->machine).key,
                    host->reboots);
}

bool host_is_on(const struct host *host)
{
    return host->on;
}

void host_power_off(struct host *host)
{
    struct world *world = host->world;
    if (!host->on) {
        return;
    }
    if (world->current != NULL && world->current->host == host) {
        host->power_pending = true;
        return;
    }
    host->power_pending = false;
    host->on = false;
    for (size_t i = 0; i < world->node_count; i++) {
        struct node *node = world->nodes[i];
        if (node->host == host && node->process != NULL) {
            process_end(node->process, NODE_CRASHED, -9, true);
        }
    }
    net_machine_up(world->net, host->machine, false);
    disk_power_off(host->disk);
    engine_trace(&world->engine, 0, "power", "%s is off", host->name);
}

void host_power_on(struct host *host)
{
    if (!host->on) {
        host->on = true;
        host->reboots++;
        if (disk_is_mounted(host->disk)) {
            host_clock_restart(host);
        }
        net_machine_up(host->world->net, host->machine, true);
        engine_trace(&host->world->engine, 0, "power", "%s is on", host->name);
    }
}

/* Creates and ends the platform, and implements its machines: power and disks. */
#include <errno.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/duration.h"
#include "base/text.h"
#include "impl.h"

/* What time limits assume of a machine that is busy, but does not starve any process. */
#define LATENCY_NS (10 * MS_NS)
#define SYNC_NS    (20 * MS_NS)
#define SLACK_NS   (250 * MS_NS)

static const char *path_of(struct processes *p, const char *kind, size_t number)
{
    return text_printf(p->platform.mem, "%s/%s-%zu", p->workdir.path, kind, number);
}

static void on_trapped(struct syncs *syncs)
{
    task_signal(&container_of(syncs, struct real_machine, syncs)->server->task, SIGNAL_KILL);
}

static void add_machine(struct machine *machine)
{
    struct processes *p = processes_of(machine);
    struct real_machine *m = (struct real_machine *)machine;
    m->dir = path_of(p, "machine", machine_number(machine));
    m->durable = (struct durable){.mem = p->platform.mem, .dir = m->dir};
    m->syncs = (struct syncs){.mem = p->platform.mem,
                              .dir = m->dir,
                              .durable = p->options.power_fails ? &m->durable : NULL,
                              .rng = engine_rng(&p->engine, "syncs", machine->index),
                              .usual_max_ns = p->options.sync_max_ns,
                              .trapped = on_trapped};
    if (p->platform.trouble == NULL && mkdir(m->dir, 0700) != 0) {
        loop_check(p, -errno, "create a directory in TMPDIR");
    }
}

static void add_task(struct task *task)
{
    struct real_task *t = (struct real_task *)task;
    struct mem *mem = task->machine->platform->mem;
    list_init(&t->link);
    buf_init(&t->output[0], mem);
    buf_init(&t->output[1], mem);
    buf_init(&t->line, mem);
}

static bool start(struct task *task, const struct task_start *how)
{
    struct real_task *t = (struct real_task *)task;
    if (machine_of(t)->off) {
        return false;
    }
    buf_clear(&t->output[0]);
    buf_clear(&t->output[1]);
    if (how->tool != NULL) {
        return tool_start(t, how);
    }
    if (how->program == NULL) {
        return program_start(t, how);
    }
    guest_start(t, how);
    return true;
}

static void send_signal(struct task *task, enum task_signal signal)
{
    struct real_task *t = (struct real_task *)task;
    if (t->child != NULL) {
        program_signal(t, signal);
    } else {
        guest_signal(t, signal);
    }
}

static void trap_sync(struct task *task, const char *file, uint64_t n)
{
    syncs_trap(&((struct real_machine *)task->machine)->syncs, n, file);
}

static struct slice output(const struct task *task, enum env_output from)
{
    return buf_slice(&((const struct real_task *)task)->output[from != ENV_STDOUT]);
}

static void real_url(struct platform *platform, const char *url, struct buf *out)
{
    addresses_to_real(&((struct processes *)platform)->addresses, slice_str(url), SIDE_OUTER, out);
}

static void power(struct machine *machine, bool on)
{
    struct processes *p = processes_of(machine);
    struct real_machine *m = (struct real_machine *)machine;
    if (m->off != on) {
        return;
    }
    m->off = !on;
    network_power(m);
    if (on) {
        return;
    }
    for (size_t i = 0; i < p->platform.tasks.count; i++) {
        if (p->platform.tasks.items[i]->machine == machine) {
            task_signal(p->platform.tasks.items[i], SIGNAL_KILL);
        }
    }
    if (p->options.power_fails) {
        loop_check(p, durable_restore(&m->durable), "undo the unsynced writes of a member");
    }
}

/* Disks -----------------------------------------------------------------------------------------*/

static uint32_t disk_fault(struct machine *machine, const struct disk_fault *fault)
{
    return syncs_fault_add(&((struct real_machine *)machine)->syncs, fault);
}

static void disk_heal(struct machine *machine, uint32_t number)
{
    syncs_fault_end(&((struct real_machine *)machine)->syncs, number);
}

/* A disk whose syncs are stalled still counts as working: reads and writes pass, so nothing says
 * that the member cannot serve a request. */
static bool disk_is(const struct machine *machine, enum disk_quality quality)
{
    return quality != DISK_IS_WELL ||
           ((const struct real_machine *)machine)->syncs.faults.count == 0;
}

static struct disk_totals disk_totals(const struct machine *machine)
{
    const struct syncs *syncs = &((const struct real_machine *)machine)->syncs;
    return (struct disk_totals){.requests = syncs->count, .failures = syncs->failed};
}

static void disk_flush(struct machine *machine)
{
    struct real_machine *m = (struct real_machine *)machine;
    if (m->syncs.durable != NULL) {
        loop_check(processes_of(machine), durable_sync_all(&m->durable), "read a member's files");
    }
}

/* An image is the path of a directory, which is removed with that of the run. */
static struct image *disk_save(struct machine *machine)
{
    struct processes *p = processes_of(machine);
    const char *path = path_of(p, "image", ++p->images);
    loop_check(p, tree_copy(((struct real_machine *)machine)->dir, path), "copy a member's files");
    return (struct image *)(uintptr_t)path;
}

static void disk_load(struct machine *machine, const struct image *image)
{
    struct real_machine *m = (struct real_machine *)machine;
    durable_clear(&m->durable);
    tree_remove(m->dir);
    int err = image != NULL ? tree_copy((const char *)image, m->dir) : 0;
    err = image == NULL && mkdir(m->dir, 0700) != 0 ? -errno : err;
    loop_check(processes_of(machine), err, "replace a member's files");
    disk_flush(machine);
}

static void free_image(struct platform *platform, struct image *image)
{
    if (!((struct processes *)platform)->finished) {
        tree_remove((const char *)image);
    }
}

/* The platform ----------------------------------------------------------------------------------*/

static void finish(struct platform *platform)
{
    struct processes *p = (struct processes *)platform;
    if (p->finished) {
        return;
    }
    p->finished = true;
    starvation_sample(p);
    external_finish(p);
    while (!list_empty(&p->children)) {
        child_kill(container_of(p->children.next, struct real_task, link)->child);
    }
    for (size_t i = 0; i < platform->tasks.count; i++) {
        loop_retire((struct real_task *)platform->tasks.items[i]);
    }
    for (size_t i = 0; i < platform->machines.count; i++) {
        durable_clear(&((struct real_machine *)platform->machines.items[i])->durable);
    }
    network_fini(p);
    uv_timer_stop(&p->alarm);
    uv_timer_stop(&p->sampler);
    uv_timer_stop(&p->lease_timer);
    uv_run(p->loop, UV_RUN_NOWAIT); /* clears a uv_stop */
    uv_world_free(p->world);
    addresses_fini(&p->addresses);
    workdir_fini(&p->workdir);
    (void)signal(SIGPIPE, p->sigpipe);
    *ARRAY_PUSH(platform->mem, platform->counters) =
        (struct platform_counter){"servers.cpu_ns", (uint64_t)p->servers_cpu_ns};
}

static void free_platform(struct platform *platform)
{
    finish(platform);
    mem_pool_free(((struct processes *)platform)->pool);
}

static const struct platform_ops driver = {
    .machine_size = sizeof(struct real_machine),
    .task_size = sizeof(struct real_task),
    .add_machine = add_machine,
    .add_task = add_task,
    .start = start,
    .advance = loop_advance,
    .finish = finish,
    .free = free_platform,
    .power = power,
    .signal = send_signal,
    .output = output,
    .link_distance = network_distance,
    .link_fault = network_fault,
    .heal_links = network_heal_links,
    .link_reset = network_reset,
    .link_is = network_is,
    .disk_fault = disk_fault,
    .disk_heal = disk_heal,
    .disk_is = disk_is,
    .disk_totals = disk_totals,
    .disk_save = disk_save,
    .disk_load = disk_load,
    .free_image = free_image,
    .trap_sync = trap_sync,
    .real_url = real_url,
    .give_file = given_file_write,
    .read_own_files = external_read_files,
    .disk_flush = disk_flush,
    .disk_put = given_file_put,
};

/* Each connection of a client needs three descriptors of this process. */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

static void enter_from_poller(struct polling *polling)
{
    loop_enter(container_of(polling, struct processes, polling));
}

int processes_check_seccomp(void)
{
    return syncs_available();
}

int processes_check_namespaces(void)
{
    return switch_check();
}

struct platform *processes_new(const struct processes_options *options)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct processes *p = mem_zalloc(mem, 1, sizeof(*p));
    engine_init(&p->engine, mem, options->seed);
    platform_init(&p->platform, &driver, mem, &p->engine);
    p->platform.latency_max_ns = LATENCY_NS;
    p->platform.sync_max_ns = SYNC_NS + options->sync_max_ns;
    p->platform.slack_ns = SLACK_NS;
    p->options = *options;
    p->pool = pool;
    p->addresses.mem = mem;
    p->sigpipe = signal(SIGPIPE, SIG_IGN);
    list_init(&p->children);
    struct timespec wall;
    clock_gettime(CLOCK_REALTIME, &wall);
    p->platform.wall_start_ns = wall.tv_sec * SEC_NS + wall.tv_nsec;
    polling_init(&p->polling, &p->engine, options->target->etcd);
    p->polling.enter = enter_from_poller;
    raise_descriptor_limit();
    loop_check(p, workdir_init(&p->workdir), "create a directory in TMPDIR");
    loop_init(p);
    starvation_init(p);
    uv_timer_init(p->loop, &p->lease_timer);
    network_init(p);
    return &p->platform;
}

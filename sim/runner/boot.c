/* The warm-up; see runner.h. If the scenario names a leader, leadership is transferred to that
 * member during the warm-up, by `quoratectl move-leader`. */
#include "run.h"

#include "base/duration.h"

bool boot_ready(const struct run *run)
{
    size_t leader = cluster_leader(&run->cluster);
    if (leader == SIZE_MAX) {
        return false;
    }
    for (size_t i = 0; i < run->s->listed_count; i++) {
        const struct member *m = &run->members[i];
        if (!m->running || !m->published || m->term != run->members[leader].term ||
            m->leader != run->members[leader].id) {
            return false;
        }
    }
    return true;
}

static void begin_timeline(struct run *run)
{
    run->phase = RUN_TIMELINE;
    if (run->stranger != NULL && !run->s->cold) {
        (void)foreign_dir(run);
    }
    /* Output rows about the warm-up are only shown with --story. */
    for (size_t i = 0; i < run->rows.count; i++) {
        run->rows.items[i].kind = ROW_STORY;
    }
    size_t leader = cluster_leader(&run->cluster);
    if (leader != SIZE_MAX) {
        const struct member *m = &run->members[leader];
        row_add(run, ROW_PLAIN, m->spec->name,
                run_text(run, "leader, term %llu", (unsigned long long)m->term));
    }
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        run->notes[i].disk_requests_before =
            m->host != NULL ? machine_disk_totals(m->host).requests : 0;
    }
    probes_begin(run);
    loads_begin(run);
    steps_begin(run);
    if (run->nemesis != NULL) {
        nemesis_begin(run);
    }
    if (run->options.application != NULL) {
        application_begin(run);
    }
    if (run->options.console != NULL) {
        console_begin(run);
    }
}

static void not_formed(struct run *run, const char *why)
{
    run_fail(run, VERDICT_STALLED, "boot", "not-formed", "",
             run_text(run, "the cluster had not formed when the timeline was to begin: %s", why));
}

void boot_end(struct run *run)
{
    if (!run->s->cold && !boot_ready(run)) {
        not_formed(run, "not every listed member serves and follows one leader");
        return;
    }
    if (run->s->leader_given && cluster_leader(&run->cluster) != run->s->leader) {
        not_formed(run, "leadership could not be handed to the member that was to have it");
        return;
    }
    begin_timeline(run);
}

static void on_zero(struct engine_event *event)
{
    boot_end(container_of(event, struct run, boot_event));
}

static void on_handed(struct task *node, void *data)
{
    (void)node;
    ((struct run *)data)->real.transferring = false;
}

void boot_transfer(struct run *run)
{
    const char *words[] = {
        "move-leader", run_text(run, "%llx", (unsigned long long)run->members[run->s->leader].id)};
    run->real.transferring = true;
    ctl_launch(run, "move-leader", UINT64_C(1) << cluster_leader(&run->cluster), words, 2, 0,
               on_handed, run);
}

/* Called LINKS_OLD_NS before the timeline begins. If the cluster has formed and another member
 * leads than the scenario demands, transfers leadership by `quoratectl move-leader`. */
static void on_half(struct engine_event *event)
{
    struct run *run = container_of(event, struct run, boot_event);
    size_t leader = cluster_leader(&run->cluster);
    event->run = on_zero;
    engine_set(run->engine, event, run->zero_ns);
    if (boot_ready(run) && run->s->leader_given && leader != run->s->leader) {
        boot_transfer(run);
    }
}

static void start_members(struct run *run)
{
    if (run->s->cold) {
        run->boot_event.run = run_is_real(run) ? real_warm_up : on_zero;
        engine_set(run->engine, &run->boot_event, run->zero_ns);
        return;
    }
    for (size_t i = 0; i < run->s->listed_count; i++) {
        if (!run_start(run, &run->members[i], NULL)) {
            not_formed(run, "a listed member could not be started");
        }
    }
    run->boot_event.run = run_is_real(run) ? real_warm_up : on_half;
    engine_set(run->engine, &run->boot_event, run_is_real(run) ? 0 : run->zero_ns - LINKS_OLD_NS);
}

void boot_begin(struct run *run)
{
    run->phase = RUN_BOOTING;
    run->boot_event.kind = ENGINE_STEP;
    foreign_begin(run);
    if (run->service != NULL) {
        service_begin(run, start_members);
    } else {
        start_members(run);
    }
}

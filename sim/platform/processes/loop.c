/* Runs the engine's events in real time, between the turns of libuv's loop. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"

static void on_news(struct engine_event *event)
{
    (void)event;
}

static void on_alarm(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

void loop_init(struct processes *p)
{
    p->world = uv_world_new(NULL);
    p->loop = uv_world_loop(p->world);
    p->origin_ns = (int64_t)uv_hrtime();
    p->news.run = on_news;
    uv_timer_init(p->loop, &p->alarm);
}

void loop_enter(struct processes *p)
{
    engine_move_clock(&p->engine, processes_now(p));
    if (!engine_is_set(&p->news)) {
        engine_set(&p->engine, &p->news, p->engine.now_ns);
    }
    uv_stop(p->loop);
}

bool loop_check(struct processes *p, int err, const char *action)
{
    if (err != 0 && p->platform.trouble == NULL) {
        p->platform.trouble = text_printf(p->platform.mem, "cannot %s: %s", action, strerror(-err));
    }
    return err == 0;
}

void loop_retire(struct real_task *t)
{
    struct processes *p = processes_of(t->task.machine);
    if (t->node != NULL) {
        uv_node_crash(t->node);
        *ARRAY_PUSH(p->platform.mem, p->retired) = t->node;
        t->node = NULL;
    }
}

static void free_retired(struct processes *p)
{
    for (size_t i = p->retired.count; i-- > 0;) {
        if (uv_node_end(p->retired.items[i]).ended) {
            uv_node_free(p->retired.items[i]);
            p->retired.items[i] = p->retired.items[--p->retired.count];
        }
    }
}

static bool has_trouble(struct processes *p)
{
    loop_check(p, p->addresses.err, "reserve a port on " LOOPBACK);
    loop_check(p, p->proxy.err, "pass on a connection");
    loop_check(p, p->packets.err, "open a connection in a network namespace");
    list_each (it, &p->children) {
        loop_check(p, machine_of(container_of(it, struct real_task, link))->syncs.err,
                   "read a file that a member has synced");
    }
    return p->platform.trouble != NULL;
}

enum engine_end loop_advance(struct platform *platform, int64_t until_ns, uint64_t count)
{
    struct processes *p = (struct processes *)platform;
    uint64_t first = p->engine.event;
    while (!has_trouble(p)) {
        int64_t now_ns = processes_now(p);
        engine_move_clock(&p->engine, now_ns);
        enum engine_end end = engine_run(&p->engine, now_ns < until_ns ? now_ns : until_ns,
                                         count - (p->engine.event - first));
        if (end != ENGINE_UNTIL && end != ENGINE_RAN_DRY) {
            return end;
        }
        if (now_ns >= until_ns) {
            return ENGINE_UNTIL;
        }
        int64_t next_ns = engine_next_ns(&p->engine);
        int64_t wait_ns = (next_ns < until_ns ? next_ns : until_ns) - p->engine.now_ns;
        uv_timer_start(&p->alarm, on_alarm, wait_ns > 0 ? (uint64_t)(wait_ns / MS_NS) + 1 : 0, 0);
        uv_run(p->loop, UV_RUN_DEFAULT);
        free_retired(p);
    }
    return ENGINE_STOPPED;
}

#include "load.h"

#include "base/duration.h"
#include "base/text.h"

/* If puts are late because all clients were busy, they are made up for later, but at most those of
 * this time. */
#define ARREARS_NS (100 * MS_NS)

static void print_bar(struct load *load, bool last)
{
    uint64_t seconds = (uint64_t)((env_now_ns(load->ctl->env) - load->start_ns) / SEC_NS);
    uint64_t all = load->puts > 0 ? load->puts : (uint64_t)(load->duration_ns / SEC_NS);
    uint64_t at = load->puts > 0 ? load->served : seconds;
    at = last || at > all ? all : at;
    uint64_t percent = at * 10000 / all;
    ctl_printf(load->ctl, "\r %llu / %llu  %3llu.%02llu%%", (unsigned long long)at,
               (unsigned long long)all, (unsigned long long)percent / 100,
               (unsigned long long)percent % 100);
    if (last) {
        char took[32];
        duration_format(took, sizeof(took), (int64_t)seconds * SEC_NS);
        ctl_printf(load->ctl, " %s\n", took);
    }
}

static void on_bar(struct env_timer *timer)
{
    struct load *load = timer->data;
    print_bar(load, false);
    env_timer_set(load->ctl->env, timer, env_now_ns(load->ctl->env) + SEC_NS);
}

static void finish(struct load *load)
{
    struct env *env = load->ctl->env;
    env_timer_stop(env, &load->pace);
    env_timer_stop(env, &load->bar);
    load->took_ns = env_now_ns(env) - load->start_ns;
    print_bar(load, true);
    load->done(load);
}

static void count_error(struct load *load, struct slice text)
{
    struct mem *mem = load->ctl->mem;
    for (size_t i = 0; i < load->errors.count; i++) {
        if (slice_eq_str(text, load->errors.items[i].text)) {
            load->errors.items[i].count++;
            return;
        }
    }
    *ARRAY_PUSH(mem, load->errors) = (struct load_error){text_copy_slice(mem, text), 1};
}

static void answered(struct client_call *call);

static void put(struct load *load)
{
    struct session *session = load->idle.items[--load->idle.count];
    struct env *env = load->ctl->env;
    Etcdserverpb__PutRequest request;
    size_t prefix = strlen(load->prefix);
    store_u64(load->key.ptr + prefix, rng_u64(&load->rng));
    etcdserverpb__put_request__init(&request);
    request.key = pb_bytes(buf_slice(&load->key));
    request.value = pb_bytes(buf_slice(&load->value));
    session->index = (size_t)env_now_ns(env);
    session->call.done = answered;
    session->call.data = session;
    load->started++;
    load->running++;
    client_start(session->client, &session->call, &client_put, &request.base, INT64_MAX);
}

static bool is_over(const struct load *load)
{
    return load->puts > 0 ? load->started == load->puts
                          : env_now_ns(load->ctl->env) - load->start_ns >= load->duration_ns;
}

/* Starts all puts that are due, or as many as there are idle clients. */
static void go_on(struct load *load)
{
    int64_t now_ns = env_now_ns(load->ctl->env);
    bool over = is_over(load);
    if (load->rate > 0 && !over) {
        int64_t interval_ns = SEC_NS / (int64_t)load->rate;
        load->next_ns = load->next_ns < now_ns - ARREARS_NS ? now_ns - ARREARS_NS : load->next_ns;
        for (; load->next_ns <= now_ns && load->waiting < load->clients; load->waiting++) {
            load->next_ns += interval_ns;
        }
        env_timer_set(load->ctl->env, &load->pace,
                      load->next_ns > now_ns ? load->next_ns : now_ns + MS_NS);
    }
    while (load->idle.count > 0 && (load->rate > 0 ? load->waiting > 0 : !is_over(load))) {
        load->waiting -= load->rate > 0 ? 1 : 0;
        put(load);
    }
    if (over && load->running == 0 && load->waiting == 0) {
        finish(load);
    }
}

static void answered(struct client_call *call)
{
    struct session *session = ctl_done(call);
    if (session == NULL) {
        return;
    }
    struct load *load = session->ctl->job;
    int64_t took_ns = env_now_ns(session->ctl->env) - (int64_t)session->index;
    if (call->status == GRPC_OK) {
        double us = (double)took_ns / US_NS;
        load->served++;
        load->sum_us += us;
        load->squares_us += us * us;
        load->slowest_ns = took_ns > load->slowest_ns ? took_ns : load->slowest_ns;
    } else {
        count_error(load, ctl_error(session));
    }
    client_call_fini(call);
    load->running--;
    *ARRAY_PUSH(session->ctl->mem, load->idle) = session;
    go_on(load);
}

static void on_pace(struct env_timer *timer)
{
    go_on(timer->data);
}

void load_init(struct load *load)
{
    buf_init(&load->key, load->ctl->mem);
    buf_init(&load->value, load->ctl->mem);
}

void load_start(struct load *load)
{
    struct ctl *ctl = load->ctl;
    list_each (it, &ctl->sessions) {
        *ARRAY_PUSH(ctl->mem, load->idle) = container_of(it, struct session, link);
    }
    buf_add_str(&load->key, load->prefix);
    memset(buf_reserve(&load->key, load->key_bytes), 0, load->key_bytes);
    load->key.len += load->key_bytes;
    memset(buf_reserve(&load->value, load->value_bytes), 0, load->value_bytes);
    load->value.len = load->value_bytes;
    load->rng = env_random(ctl->env, "ctl.load");
    load->pace.fire = on_pace;
    load->pace.data = load;
    load->bar.fire = on_bar;
    load->bar.data = load;
    load->start_ns = env_now_ns(ctl->env);
    load->next_ns = load->start_ns;
    on_bar(&load->bar);
    go_on(load);
}

void load_fini(struct load *load)
{
    struct mem *mem = load->ctl->mem;
    env_timer_stop(load->ctl->env, &load->pace);
    env_timer_stop(load->ctl->env, &load->bar);
    for (size_t i = 0; i < load->errors.count; i++) {
        mem_free(mem, load->errors.items[i].text);
    }
    mem_free(mem, load->errors.items);
    mem_free(mem, load->idle.items);
    buf_fini(&load->key);
    buf_fini(&load->value);
}

/* Runs the random clients of sim/workloads against real servers, and checks their answers by the
 * model.
 *
 *   model_clients etcd|quorated ENDPOINTS SEED CLIENTS SECONDS KIND=PER_SECOND...
 *
 * The kinds are those of `mix` from random-range on. The cluster must be new. Prints the number of
 * answers of each method. Exit codes: 0; 1 an answer is impossible; 2 wrong arguments. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/duration.h"
#include "load/load.h"
#include "responses/responses.h"
#include "scenario/scenario.h"
#include "uv_world/uv_world.h"

#define FIRST_KIND 6 /* index of the first KIND in argv */
#define ARGS       8

struct session {
    struct mem *mem;
    struct uv_world *world;
    struct call_log log;
    struct rng rng;
    const char *endpoints;
    int64_t clients;
    int64_t length_ns;
    int64_t per_second[LOAD_OPS];
};

static int64_t now_ns(void *data)
{
    struct timespec now;
    (void)data;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SEC_NS + now.tv_nsec;
}

static bool read_kind(struct session *s, struct slice word)
{
    struct slice name = slice_cut(&word, '=');
    enum load_op op = workload_named(name);
    return op < LOAD_OPS && workload_has(op, WORK_SEEDED) &&
           slice_to_i64(word, &s->per_second[op]) == 0;
}

static const char *draw_requests(struct session *s)
{
    struct buf text = {.mem = s->mem};
    buf_add_str(&text, "--requests=");
    for (int64_t at_ns = 0; at_ns < s->length_ns; at_ns += MS_NS) {
        for (size_t kind = 0; kind < LOAD_OPS; kind++) {
            if (rng_range(&s->rng, 1, 1000 * s->clients) <= s->per_second[kind]) {
                buf_printf(&text, "%lld %zu %lld 0 ", (long long)at_ns, kind,
                           (long long)rng_range(&s->rng, 1, LOAD_SEED_MAX));
            }
        }
    }
    return buf_cstr(&text);
}

static void drop_output(void *data, enum env_output to, struct slice text)
{
    (void)data;
    (void)to;
    (void)text;
}

static void start_client(struct session *s, int number)
{
    struct buf name = {.mem = s->mem};
    struct buf endpoints = {.mem = s->mem};
    buf_printf(&name, "--name=client.%d", number);
    buf_printf(&endpoints, "--endpoints=%s", s->endpoints);
    const char *args[ARGS] = {"load",           buf_cstr(&name),    buf_cstr(&endpoints),
                              draw_requests(s), "--key=load",       "--keys=6",
                              "--mix=1",        "--session=lasting"};
    struct uv_node_options options = {
        .program = &load_program,
        .args = memcpy(mem_alloc(s->mem, sizeof(args)), args, sizeof(args)),
        .arg_count = ARGS,
        .output = drop_output,
        .observer = &call_log_client(&s->log, args[1] + strlen("--name="), SOURCE_LOAD)->observer,
        .log_level = LOG_ERROR};
    uv_world_start(s->world, &options);
}

static void print_counts(const struct call_log *log)
{
    for (int method = 0; method < METHOD_COUNT; method++) {
        size_t served = 0;
        size_t refused = 0;
        for (size_t i = 0; i < log->calls.count; i++) {
            const struct call *call = &log->calls.items[i];
            bool ok = call->end == CALL_END_OK || call->first_message != CALL_NONE;
            served += call->method == method && ok;
            refused += call->method == method && call->end == CALL_END_ERROR;
        }
        if (served + refused > 0) {
            printf("%s: %zu served, %zu refused\n", call_method_name((enum call_method)method),
                   served, refused);
        }
    }
}

static int run(struct session *s, bool etcd)
{
    struct responses_facts facts = {.etcd = etcd, .zero_ns = now_ns(NULL)};
    struct responses_verdict verdict = {0};
    call_log_init(&s->log, s->mem, now_ns, NULL);
    s->world = uv_world_new(&(struct uv_world_options){0});
    for (int i = 1; i <= s->clients; i++) {
        start_client(s, i);
    }
    (void)uv_world_run(s->world, s->length_ns);
    uv_world_free(s->world);
    print_counts(&s->log);
    responses_check(&s->log, &facts, &verdict);
    printf("checked %zu answers, %zu of them in part\n", verdict.checked, verdict.inexact);
    for (int i = 0; i < RESPONSES_CHECKS; i++) {
        if (verdict.skipped[i] != NULL) {
            printf("not checked: %s\n", verdict.skipped[i]);
        }
    }
    if (verdict.rule != NULL) {
        puts(verdict.text);
    }
    return verdict.rule != NULL;
}

int main(int argc, char **argv)
{
    struct session s = {0};
    uint64_t seed = 0;
    int64_t seconds = 0;
    bool valid = argc > FIRST_KIND && slice_to_u64(slice_str(argv[3]), &seed) == 0 &&
                 slice_to_i64(slice_str(argv[4]), &s.clients) == 0 &&
                 slice_to_i64(slice_str(argv[5]), &seconds) == 0;
    for (int i = FIRST_KIND; i < argc; i++) {
        valid = valid && read_kind(&s, slice_str(argv[i]));
    }
    if (!valid) {
        (void)fputs("usage: model_clients etcd|quorated ENDPOINTS SEED CLIENTS SECONDS "
                    "KIND=PER_SECOND...\n",
                    stderr);
        return 2;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    s.mem = mem_pool_mem(pool);
    s.rng = rng_stream(seed, "requests", 0);
    s.endpoints = argv[2];
    s.length_ns = seconds * SEC_NS;
    int code = run(&s, strcmp(argv[1], "etcd") == 0);
    mem_pool_free(pool);
    return code;
}

#include "churn.h"

#include "base/assert.h"
#include "base/fmt.h"

void churn_fail(struct churn *c, const char *checker, const char *rule, const char *format, ...)
{
    va_list args;
    if (c->checker != NULL) {
        return;
    }
    c->checker = checker;
    c->rule = rule;
    va_start(args, format);
    vsnprintf(c->text, sizeof(c->text), format, args);
    va_end(args);
}

struct task *churn_machine(struct churn *c, const char *name, const char *address)
{
    return task_new(machine_new(c->platform, name, address), name);
}

static uint32_t one_of(struct rng *rng, const uint32_t *values, size_t count)
{
    return values[rng_below(rng, count)];
}

#define ONE_OF(rng, ...)                         \
    one_of(rng, (const uint32_t[]){__VA_ARGS__}, \
           sizeof((const uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

/* Draws the parameters of a run. Each seed switches some kinds of failures off, because one kind
 * can hide the effects of another. */
static void draw(struct draws *d, uint64_t seed)
{
    struct rng rng = rng_stream(seed, "churn.draws", 0);
    d->members = (int)ONE_OF(&rng, 1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7);
    d->strict = rng_chance(&rng, 400000);
    d->pre_vote = rng_chance(&rng, 500000);
    d->append_max = (int)ONE_OF(&rng, 1, 2, 3, 4, 1024, 1024);
    d->snapshot_count = (int)ONE_OF(&rng, 10, 20, 40, 1000, 100000);
    d->catchup = (int)ONE_OF(&rng, 1, 5, 20, 5000);
    d->learners_max = (int)ONE_OF(&rng, 1, 1, 2, 3);
    d->election_ms = (int)ONE_OF(&rng, 250, 400, 600, 1000);
    d->heartbeat_ms = d->election_ms / 10;
    d->fall_ppm = ONE_OF(&rng, 0, 3000, 8000, 15000);
    d->slow_ppm = ONE_OF(&rng, 0, 0, 4000, 10000);
    d->cut_ppm = ONE_OF(&rng, 0, 20000, 50000, 100000);
    d->wipe_ppm = ONE_OF(&rng, 0, 0, 5000, 20000);
    d->strike_ppm = ONE_OF(&rng, 0, 50000, 200000, 500000);
    d->noise = rng_chance(&rng, 600000);
    d->bursts = rng_chance(&rng, 700000);
    d->storm_ns = rng_range(&rng, 1000, 4000) * MS_NS;
    d->calm_ns = rng_range(&rng, 300, 2000) * MS_NS;
    d->operators = (int)ONE_OF(&rng, 1, 2);
    d->segment_bytes = (int)ONE_OF(&rng, 1024, 4096, 65536, 67108864);
    d->log_memory = (int)ONE_OF(&rng, 1, 1000, 2097152);
}

static void draw_world(const struct churn *c, struct world_options *options)
{
    struct rng rng = rng_stream(c->seed, "churn.world", 0);
    options->disk.drop_ppm = ONE_OF(&rng, 100000, 500000, 1000000);
    options->disk.tear_ppm = ONE_OF(&rng, 0, 300000);
    options->disk.name_drop_ppm = 300000;
    options->disk.sync_max_ns = (int64_t)ONE_OF(&rng, 1, 2, 10, 40) * MS_NS;
    options->net.latency_max_ns = (int64_t)ONE_OF(&rng, 1, 3, 15) * MS_NS;
    options->node_memory_max = UINT64_C(64) << 20;
}

static void add_flag(struct churn *c, const char *name, int64_t value)
{
    size_t i = c->flag_list.count++;
    ASSERT(i < FLAGS);
    snprintf(c->flag_values[i], sizeof(c->flag_values[i]), "%lld", (long long)value);
    c->flags[i] = (struct flag){.name = name, .value = c->flag_values[i]};
}

static void add_switch(struct churn *c, const char *name, bool on)
{
    ASSERT(c->flag_list.count < FLAGS);
    c->flags[c->flag_list.count++] = (struct flag){.name = name, .value = on ? "true" : "false"};
}

static void describe_flags(struct churn *c)
{
    const struct draws *d = &c->draws;
    c->flag_list.items = c->flags;
    add_flag(c, "election-timeout", d->election_ms);
    add_flag(c, "heartbeat-interval", d->heartbeat_ms);
    add_flag(c, "max-append-entries", d->append_max);
    add_flag(c, "max-learners", d->learners_max);
    add_flag(c, "snapshot-count", d->snapshot_count);
    add_flag(c, "experimental-snapshot-catchup-entries", d->catchup);
    add_flag(c, "wal-segment-bytes", d->segment_bytes);
    add_flag(c, "log-memory-bytes", d->log_memory);
    add_switch(c, "pre-vote", d->pre_vote);
    add_switch(c, "strict-reconfig-check", d->strict);
}

static void describe_place(struct churn *c, int i)
{
    struct place *p = &c->places[i];
    fmt(p->name, sizeof(p->name), "n%d", i);
    fmt(p->host, sizeof(p->host), "10.0.0.%d", i + 1);
    fmt(p->client_url, sizeof(p->client_url), "http://%s:2379", p->host);
    fmt(p->peer_urls[0], sizeof(p->peer_urls[0]), "http://%s:2380", p->host);
    fmt(p->peer_urls[1], sizeof(p->peer_urls[1]), "http://%s:2390", p->host);
    fmt(p->listened, sizeof(p->listened), "%s,%s", p->peer_urls[0], p->peer_urls[1]);
    p->flag = (struct flag){.name = "listen-peer-urls", .value = p->listened};
    p->slow_until_ns = NOT_PLANNED_NS;
    p->retire_ns = NOT_PLANNED_NS;
    c->specs[i] = (struct member_spec){.name = p->name,
                                       .listed = i < c->draws.members,
                                       .startable = true,
                                       .host = p->host,
                                       .peer_url = p->peer_urls[0],
                                       .client_url = p->client_url,
                                       .flags = {&p->flag, 1}};
}

static void build_cluster(struct churn *c)
{
    describe_flags(c);
    for (int i = 0; i < PLACES; i++) {
        describe_place(c, i);
    }
    cluster_init(&c->cluster, journal_new(c->mem), c->platform, c->specs, PLACES, &c->flag_list);
    c->cluster.observed = churn_observed;
    c->cluster.ended = churn_ended;
    for (int i = 0; i < c->draws.members; i++) {
        bool started = member_start(&c->cluster.members[i], NULL);
        ASSERT(started);
    }
}

void churn_build(struct churn *c, uint64_t seed)
{
    struct world_options options = world_options_default(seed);
    memset(c, 0, sizeof(*c));
    c->seed = seed;
    c->rng = rng_stream(seed, "churn.faults", 0);
    c->rng_op = rng_stream(seed, "churn.operate", 0);
    c->rng_plan = rng_stream(seed, "churn.plan", 0);
    draw(&c->draws, seed);
    draw_world(c, &options);
    c->cut_until_ns = NOT_PLANNED_NS;
    c->strike_place = -1;
    c->platform = simulated_with(NULL, &options);
    c->world = simulated_world(c->platform);
    c->mem = world_mem(c->world);
    c->history = history_new(c->mem);
    c->sink.output = client_output;
    world_sink_set(c->world, &c->sink);
    build_cluster(c);
    for (int i = 0; i < OPERATORS; i++) {
        char name[16];
        char address[32];
        snprintf(name, sizeof(name), "op%d", i);
        snprintf(address, sizeof(address), "10.0.2.%d", i + 1);
        c->operators[i] = (struct operator){.churn = c, .look = true};
        c->operators[i].node = churn_machine(c, name, address);
    }
    for (int i = 0; i < CLIENTS; i++) {
        char name[16];
        char address[32];
        snprintf(name, sizeof(name), "c%d", i);
        snprintf(address, sizeof(address), "10.0.1.%d", i + 1);
        c->clients[i].node = churn_machine(c, name, address);
    }
}

void churn_free(struct churn *c)
{
    c->over = true;
    cluster_fini(&c->cluster);
    history_free(c->history);
    mem_free(c->mem, c->requests);
    world_free(c->world);
}

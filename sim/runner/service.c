/* The discovery service of a scenario with `discovery`: a cluster of one server, which is no member
 * of the cluster under test. Its events are not judged; what counts is that the members find each
 * other. */
#include "run.h"

#include "base/assert.h"

#define ADDRESS "10.253.0.1"
#define CLIENTS "http://" ADDRESS ":2379"
#define PEERS   "http://" ADDRESS ":2380"
#define TOKEN   "/_etcd/registry/token"

void service_make(struct run *run)
{
    if (run->s->discovery > 0) {
        run->service = task_new(machine_new(run->platform, "discovery", ADDRESS), "discovery");
        run->cluster.discovery = CLIENTS "/v2/keys" TOKEN;
    }
}

void service_start(struct run *run)
{
    static const char *const args[] = {
        "quorated",
        "--enable-discovery-service",
        "--listen-client-urls=" CLIENTS,
        "--advertise-client-urls=" CLIENTS,
        "--listen-peer-urls=" PEERS,
        "--initial-advertise-peer-urls=" PEERS,
    };
    const struct task_start start = {.args = args, .arg_count = sizeof(args) / sizeof(args[0])};
    if (run->service->state != TASK_RUNNING) {
        bool started = task_start(run->service, &start);
        ASSERT(started);
    }
}

void service_crash(struct run *run)
{
    if (run->service->state == TASK_RUNNING) {
        task_signal(run->service, SIGNAL_KILL);
    }
}

static void on_token(struct task *node, void *data)
{
    struct run *run = data;
    if (run->phase == RUN_OVER) {
        return;
    }
    ASSERT(node->exit_code == 0);
    run->service_ready(run);
}

void service_begin(struct run *run, void (*ready)(struct run *run))
{
    const char *words[] = {"--endpoints=" CLIENTS, "put", TOKEN "/_config/size",
                           run_text(run, "%llu", (unsigned long long)run->s->discovery)};
    run->service_ready = ready;
    service_start(run);
    /* The service is another cluster, so this call is not part of the history. */
    (void)cluster_command(&run->cluster, task_new(run->client_host, "token"), 0, words, 4,
                          slice_str(""), on_token, run);
}

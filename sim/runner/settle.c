/* The settle phase, after the timeline. All network faults end, and a random quorum of the voters
 * is healed; other members stay as they are. Then the cluster must make progress: a write is
 * acknowledged, the members of the quorum agree on their state, and all keys can be read, for the
 * check that no acknowledged write is missing. Progress is not demanded if too few voters for a
 * quorum can be started. */
#include "base/duration.h"
#include "nemesis.h"

static void on_read(struct task *node, void *data)
{
    struct run *run = data;
    if (run->phase == RUN_OVER) {
        return;
    }
    bool ok = node->exit_code == 0;
    settle_answered(&run->settle, ok);
    if (ok) {
        run->settled = true;
        run->stopping = true;
        ledger_judge(run, task_output(node, ENV_STDOUT));
    }
}

/* Runs quoratectl on the healed members, as a user if authentication may still be enabled. */
static void command(struct run *run, const char *name, const char *const *words, size_t count,
                    void (*ended)(struct task *node, void *data))
{
    ctl_launch(run, name, run->settle.set, words, count, run->settle_tries - 1, ended, run);
}

/* Reads all keys with their revisions, for ledger_judge. */
static void read_all(struct run *run)
{
    const char *words[] = {"get", "", "--prefix", "--keys-only", "--write-out=json"};
    command(run, run_text(run, "ledger-%zu", ++run->ledger_tries), words, 5, on_read);
}

static void on_put(struct task *node, void *data)
{
    struct run *run = data;
    size_t op = run->ops.count - 1;
    if (run->phase == RUN_OVER) {
        return;
    }
    while (strcmp(run->ops.items[op].client, "settle") != 0) {
        op--;
    }
    bool ok = node->exit_code == 0;
    op_end(run, op, ok ? LOAD_OK : LOAD_UNKNOWN, "");
    settle_answered(&run->settle, ok);
}

static void on_ledger_due(struct engine_event *event)
{
    struct run *run = container_of(event, struct run, ledger_due);
    run->leases_ended = leases_left_ns(run) == 0;
    read_all(run);
}

/* Reads all keys when the leases of clients must have ended, unless there is no time to wait. */
static void read_after_leases(struct run *run)
{
    int64_t left_ns = leases_left_ns(run);
    int64_t limit_ns = run->end_ns + run->s->settle_ns - run_now(run) - OP_TIMEOUT_NS;
    run->leases_ended = left_ns == 0;
    if (run->leases_ended || left_ns > limit_ns) {
        read_all(run);
        return;
    }
    run->ledger_due.run = on_ledger_due;
    run->ledger_due.kind = ENGINE_STEP;
    engine_set(run->engine, &run->ledger_due, run_now(run) + left_ns);
}

static bool has_quota(const struct run *run)
{
    const char *quota = member_flag(&run->s->members[0], &run->s->flags, "quota-backend-bytes");
    return quota != NULL && strcmp(quota, "0") != 0;
}

static void put(struct run *run)
{
    static const char *const disarm[] = {"alarm", "disarm"};
    const char *words[] = {"put", "settle", run_text(run, "%zu", ++run->settle_tries)};
    op_add(run, (struct op){.client = "settle",
                            .kind = "put",
                            .arg = run_text(run, "put settle %zu", run->settle_tries),
                            .service = SERVICE_WRITES,
                            .settling = true,
                            .call_ns = run_now(run),
                            .return_ns = NEVER_NS,
                            .outcome = LOAD_UNKNOWN,
                            .result = ""});
    /* If the quota is reached, puts are refused. `alarm disarm` needs an entry of the log, too. */
    command(run, run_text(run, "settle-%zu", run->settle_tries), has_quota(run) ? disarm : words,
            has_quota(run) ? 2 : 3, on_put);
}

static void call(struct settle *settle, enum settle_stage stage)
{
    struct run *run = container_of(settle, struct run, settle);
    if (stage == SETTLE_WRITE) {
        put(run);
    } else if (stage == SETTLE_READ) {
        read_after_leases(run);
    } else {
        run->settled = true; /* no quorum can be started, so the cluster need not make progress */
        run->stopping = true;
    }
}

void settle_begin(struct run *run)
{
    run->phase = RUN_SETTLING;
    loads_end(run);
    /* `every_config` is set because a voter may still need the vote of a removed member that was
     * killed before the others knew of its removal. */
    run->settle = (struct settle){
        .cluster = &run->cluster, .rng = &run->rng, .call = call, .every_config = true};
    if (settle_start(&run->settle)) {
        fault_add(run, "settle", "settle", "");
    } else {
        run->settled = true;
        run->stopping = true;
    }
}

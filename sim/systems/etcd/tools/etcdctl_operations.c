/* Draws the commands of etcdctl with which operators inspect and maintain a cluster, and mistyped
 * commands. */
#include "base/macros.h"
#include "etcdctl.h"
#include "scenario/target.h"
#include "target/target.h"

#define SNAPSHOT_FILE TASK_OWN_DIR "/snapshot.db"

/* Begins a command that goes through its endpoints, or with --cluster through all members. */
static void begin_round(struct etcdctl *e, enum call_method method, const char *words)
{
    struct etcdctl_command *c = e->command;
    struct timeline *t = timeline_of(e);
    etcdctl_begin(e, COMMAND_REPORT, method, words);
    bool may_leave = e->instance->process.endpoint == NULL;
    c->endpoints = may_leave && etcdctl_option(e, 2, "--cluster") ? 0 : etcdctl_endpoint_count(e);
    c->limit_ns *= 1 + (int64_t)(t->member_count + t->s->instance_count);
}

static void draw_format(struct etcdctl *e)
{
    e->command->format = (enum etcdctl_format)ONE_OF(&e->rng, OUTPUT_JSON, OUTPUT_SIMPLE,
                                                     OUTPUT_FIELDS, OUTPUT_TABLE);
}

static void draw_hash(struct etcdctl *e)
{
    Etcdserverpb__HashKVRequest request;
    etcdserverpb__hash_kvrequest__init(&request);
    begin_round(e, METHOD_HASH_KV, "endpoint hashkv");
    if (one_in(e, 2)) {
        request.revision = etcdctl_revision(e);
        etcdctl_add(e, "--rev=%lld", (long long)request.revision);
    }
    etcdctl_expect(e, &request.base);
}

/* Alarms have no table, and their response may lack its header. */
static void draw_alarms(struct etcdctl *e, const char *words)
{
    bool has_fields = !avoids(e, AVOID_HEADERLESS_FIELDS) && one_in(e, 3);
    etcdctl_begin(e, COMMAND_REPORT, METHOD_ALARM, words);
    e->command->format = has_fields
                             ? OUTPUT_FIELDS
                             : (enum etcdctl_format)ONE_OF(&e->rng, OUTPUT_JSON, OUTPUT_SIMPLE);
}

static void draw_members(struct etcdctl *e)
{
    bool has_proxy = instances_resolve(timeline_of(e), &e->instance->spec->endpoints, false) != 0;
    etcdctl_begin(e, COMMAND_REPORT, METHOD_MEMBER_LIST, "member list");
    if (e->command->format == OUTPUT_FIELDS && has_proxy && avoids(e, AVOID_HEADERLESS_FIELDS)) {
        e->command->format = OUTPUT_SIMPLE;
    }
}

void etcdctl_status(struct etcdctl *e)
{
    draw_format(e);
    switch (rng_below(&e->rng, 5)) {
    case 0: begin_round(e, METHOD_STATUS, "endpoint status"); break;
    case 1: begin_round(e, METHOD_RANGE, "endpoint health"); break;
    case 2: draw_hash(e); break;
    case 3: draw_members(e); break;
    default: draw_alarms(e, "alarm list");
    }
}

static void draw_move(struct etcdctl *e)
{
    struct timeline *t = timeline_of(e);
    Etcdserverpb__MoveLeaderRequest request;
    etcdserverpb__move_leader_request__init(&request);
    request.targetid = t->journal->members[rng_below(&e->rng, t->member_count)].id;
    etcdctl_begin(e, COMMAND_REPORT, METHOD_MOVE_LEADER, "move-leader");
    etcdctl_add(e, "%llx", (unsigned long long)request.targetid);
    etcdctl_expect(e, &request.base);
    e->command->limit_ns *= 1 + (int64_t)etcdctl_endpoint_count(e); /* it searches the leader */
}

void etcdctl_maintenance(struct etcdctl *e)
{
    e->command->format = one_in(e, 2) ? OUTPUT_SIMPLE : OUTPUT_JSON;
    switch (rng_below(&e->rng, 5)) {
    case 0: draw_alarms(e, "alarm disarm"); break;
    case 1:
    case 2: begin_round(e, METHOD_DEFRAGMENT, "defrag"); break;
    default: draw_move(e);
    }
}

/* Snapshots -------------------------------------------------------------------------------------*/

static void draw_inspection(struct etcdctl *e)
{
    etcdctl_begin(e, COMMAND_INSPECT, METHOD_SNAPSHOT, "snapshot status");
    etcdctl_add(e, SNAPSHOT_FILE);
    e->command->saver = e->previous;
}

static void inspect_if_saved(struct etcdctl *e)
{
    struct timeline *t = timeline_of(e);
    if (e->command->code == 0 && !e->command->signaled &&
        target_tool(t->journal->options.target, TOOL_RESTORE, t->mem) != NULL) {
        e->sequel = draw_inspection;
    }
}

void etcdctl_snapshot(struct etcdctl *e)
{
    etcdctl_pick_endpoint(e);
    etcdctl_begin(e, COMMAND_REPORT, METHOD_SNAPSHOT, "snapshot save");
    etcdctl_add(e, SNAPSHOT_FILE);
    e->follow_up = inspect_if_saved;
}

/* Mistyped commands -----------------------------------------------------------------------------*/

void etcdctl_misuse(struct etcdctl *e)
{
    static const char *const lines[] = {"unknown",
                                        "get",
                                        "get k --unknown",
                                        "get k l --prefix",
                                        "get k --prefix --from-key",
                                        "get k --sort-by=x",
                                        "get k --order=x",
                                        "get k --consistency=x",
                                        "get k --limit=x",
                                        "get k --write-out=x",
                                        "put",
                                        "put k",
                                        "put k v --lease=x",
                                        "put k v --ignore-value",
                                        "del",
                                        "del k l --prefix",
                                        "compaction",
                                        "compaction x",
                                        "watch",
                                        "watch k l --prefix",
                                        "watch k --",
                                        "lease grant",
                                        "lease grant x",
                                        "lease revoke x",
                                        "lease timetolive",
                                        "lease keep-alive x",
                                        "lock",
                                        "elect",
                                        "elect e",
                                        "make-mirror",
                                        "member add",
                                        "member add m",
                                        "member remove x",
                                        "member update 1",
                                        "member promote x",
                                        "move-leader",
                                        "move-leader x",
                                        "alarm list x",
                                        "snapshot save",
                                        "user add",
                                        "user get",
                                        "user grant-role u",
                                        "role add",
                                        "role grant-permission r x k",
                                        "role grant-permission r read",
                                        "role revoke-permission r",
                                        "auth enable x"};
    /* The last one has the trigger of a known bug. */
    static const char *const transactions[] = {"",
                                               "x\n\n\n\n",
                                               "x(\"k\") = \"1\"\n\n\n\n",
                                               "mod(k) = 1\n\n\n\n",
                                               "mod(\"k\") = \"x\"\n\n\n\n",
                                               "\nput\n\n\n",
                                               "\nx k\n\n\n",
                                               "\nget k --unknown\n\n\n",
                                               "\nput k \"\\q\"\n\n\n",
                                               "\nput k v\n",
                                               "mod(\"k\") >= \"1\"\n\n\n\n"};
    if (one_in(e, 4)) {
        size_t count = COUNT(transactions) - avoids(e, AVOID_ODD_COMPARISONS);
        etcdctl_begin(e, COMMAND_MISUSE, METHOD_TXN, "txn");
        e->instance->process.input = slice_str(transactions[rng_below(&e->rng, count)]);
    } else {
        etcdctl_begin(e, COMMAND_MISUSE, METHOD_RANGE, PICK(e, lines));
    }
    e->command->name = "misuse";
}

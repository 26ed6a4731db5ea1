/* `quorate scenario new NAME`: writes a first scenario, with comments. */
#include "cmd.h"
#include "command.h"

#include <string.h>

#include "base/text.h"
#include "outfile/outfile.h"
#include "scenario/name.h"
#include "scenario/printed_command.h"
#include "shipped/shipped.h"

#define PLATFORM_LINE \
    "on: sim:etcd    # simulates the etcd in your PATH; `sim` is the built-in server\n"

static const char body[] =
    "about: The leader crashes while clients read and write. Writes pause for one election.\n"
    "\n"
    "members: [n1, n2, n3]\n"
    "# leader: n1                               # the leader at 0s; default: random\n"
    "# sites: {east: [n1, n2], west: [n3]}      # faults can hit a whole site\n"
    "# round-trip: {east <-> west: 80ms}\n"
    "# tls: members                             # with an application: true\n"
    "flags: {election-timeout: 1000, heartbeat-interval: 100}    # etcd's; also "
    "quota-backend-bytes: 2MB\n"
    "\n"
    "# Clients run from 0s to the end, and use all members unless you name some: `endpoints: [n1, "
    "n2]`.\n"
    "# Every run checks their responses, and that no acknowledged write is lost.\n"
    "load:\n"
    "  - {name: app, clients: 2, rate: 20/s open, mix: {put: 1, get: 3}, timeout: 2s, retries: 3}\n"
    "  # - {name: big, rate: 1/s, keys: 50, values: 9KiB, mix: {put: 5, delete: 1, list: 1}, "
    "until: 9s}\n"
    "  # - {name: owner, hold: lease, ttl: 10s}    # or hold: lock; or hold: watch, without ttl\n"
    "\n"
    "# Faults and commands. `for` is the duration of a fault; `as` labels a step. A member is a "
    "name, a\n"
    "# list, leader, follower, followers or all. Quote values with a comma, and comparisons.\n"
    "timeline:\n"
    "  - {at: 1s, ctl: put color blue, expect: ok}    # any etcdctl command; or error, timeout, "
    "empty\n"
    "  - {at: 5s, crash: leader, for: 10s, as: outage}    # or stop, pause, power-off\n"
    "  # - {at: 20s, ctl: lease grant 60, as: grant}\n"
    "  # - {at: 21s, ctl: put owner me --lease=grant --endpoints=n2, as: written}\n"
    "  # - {at: 22s, ctl: get owner --rev=written, expect: {contains: me}}\n"
    "  # - {at: 20s, ctl: compaction 9999, expect: {error: future revision}}    # or compaction "
    "newest\n"
    "  # - {at: 22s, ctl: member add n4 --learner}    # also member remove, member promote, "
    "move-leader\n"
    "  # - {at: 23s, start: n4}                       # by name; without data: {member: n3, dir: "
    "empty}\n"
    "  # - {at: 20s, partition: {isolate: follower}, for: 1s, every: 2s, times: 3}\n"
    "  # - {at: 20s, partition: [[n1], [n2, n3]], for: 3s}    # or partition: n1 -> n2, or n1 <-> "
    "n2\n"
    "  # - {at: 20s, link: n3 <-> other-members, loss: 10%, rate: 4Mbit/s, for: 3s}\n"
    "  # - {at: 20s, link: clients <-> n1, delay: 100ms..200ms, for: 3s}    # one "
    "load: isolate: app\n"
    "  # - {at: 20s, disk: {member: leader, slow: 50ms}, for: 3s}    # or stall: true, full: true\n"
    "  # - {at: 20s, disk: {member: n3, fail: {op: sync}}}           # or rot: {file: wal}\n"
    "  # - {at: 20s, cpu: {member: n2, slow: 20ms}, for: 3s}\n"
    "  # - {at: 20s, clock: {member: n2, offset: -30s}, for: 3s}     # or jump: 1h, without `for`\n"
    "  # - {at: 20s, expire-certificate: n3, for: 3s}                # needs `tls`\n"
    "  # - {at: 20s, restart: {member: n1, down: 2s, flags: {snapshot-count: 100}}}\n"
    "  # - {at: 20s, rolling-restart: {member: all, pause: 1s}}\n"
    "  # - {at: 20s, host: n1, ctl: snapshot save backup.db --endpoints=n1}\n"
    "  # - {at: 21s, crash: all}\n"
    "  # - {at: 22s, host: n1, ctl: snapshot restore backup.db --name n1 --data-dir restored\n"
    "  #     --initial-cluster n1 --initial-advertise-peer-urls n1}\n"
    "  # - {at: 23s, start: {member: n1, data: restored}, expect: {lost: \">= 0\"}}    # writes it "
    "may lose\n"
    "until: 30s\n"
    "\n"
    "# Your expectations, `during` an interval or `at: end`. To check a key earlier, use a `ctl` "
    "step.\n"
    "expect:\n"
    "  - {during: 0s .. outage, latency: {app: {p99: \"<= 500ms\"}}}    # or p50, max\n"
    "  - {at: end, longest-write-outage: \"<= 10s\", served: {app: \">= 99%\"}, keys: {color: "
    "blue}}\n"
    "  # - {during: 1s .. 4s, writes: must, linearizable-reads: must}    # or cannot\n"
    "  # - {at: end, elections: \"<= 5\", time-without-leader: \"<= 9s\", voters: 3}\n"
    "  # - {at: end, lost: 0, losses: {owner: 0}}    # of a lease or lock; a watch has "
    "missed-events: 0\n";

/* Returns the shipped scenario `service` after its name. */
static const char *service_body(void)
{
    return strstr(shipped_embedded_text("embedded:/applications/service.yaml"), "about:");
}

static int create(const char *given, bool is_service, struct mem *mem)
{
    const char *slash = strrchr(given, '/');
    struct slice name = slice_str(slash != NULL ? slash + 1 : given);
    size_t suffix = slice_ends_with(name, ".yaml") ? 5 : slice_ends_with(name, ".yml") ? 4 : 0;
    struct buf word = {.mem = mem};
    struct buf text = {.mem = mem};
    struct buf said = {.mem = mem};
    name.len -= suffix;
    const char *path = text_printf(mem, "%s%s", given, suffix > 0 ? "" : ".yaml");
    buf_add_str(&word, given[0] == '-' ? "./" : "");
    text_shell_word(&word, path);
    if (!scenario_name_is_valid(name)) {
        cmd_say(stderr, "quorate: " SCENARIO_NAME_RULE "\n");
        return EXIT_INVALID;
    }
    buf_printf(&text, "version: 2\nscenario: \"%.*s\"\n" PLATFORM_LINE "%s", (int)name.len,
               (const char *)name.ptr, is_service ? service_body() : body);
    struct buf why = {.mem = mem};
    int err = outfile_write(path, OUTFILE_NEW, buf_slice(&text), &why);
    if (err != 0) {
        buf_printf(&said, "quorate: cannot create %s", buf_cstr(&why));
    } else if (is_service) {
        buf_printf(&said, "wrote %s; add your checks, and run it with:\n  ", buf_cstr(&word));
        printed_command_write(
            &(struct printed_command){.verb = "campaign",
                                      .scenario = path,
                                      .options = " --seeds 1..20 --app service=COMMAND"},
            &said);
    } else {
        buf_printf(&said, "wrote %s; run it with: ", buf_cstr(&word));
        printed_command_write(&(struct printed_command){.verb = "run", .scenario = path}, &said);
    }
    buf_add_u8(&said, '\n');
    cmd_show(err != 0 ? stderr : stdout, &said);
    return err != 0 ? EXIT_INVALID : EXIT_PASS;
}

struct new_options {
    bool is_service;
};

static int run_new(const struct command *command, int count, char **words)
{
    struct new_options options = {0};
    if (command_parse(command, &options, count, words) < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    int code = create(words[0], options.is_service, mem_pool_mem(pool));
    mem_pool_free(pool);
    return code;
}

static const struct option option_list[] = {
    {.name = "--service",
     .at = offsetof(struct new_options, is_service),
     .text = "write a scenario with the faults that break long-running etcd clients, and room for "
             "your checks"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the file was written"},
    {EXIT_INVALID, "the name is not valid, or the file exists or cannot be created"},
    {0, NULL}};

const struct command command_scenario_new = {
    .name = "scenario new",
    .summary = "create a scenario from a commented template",
    .operands = "NAME",
    .operands_min = 1,
    .operands_max = 1,
    .text = "Writes NAME.yaml, a passing scenario with three members, a workload, a leader\n"
            "crash and some expectations. NAME may include a directory. An existing file is\n"
            "never overwritten. To test your own program, use --service.",
    .options = option_list,
    .exits = exits,
    .examples = "quorate scenario new failover\nquorate run failover.yaml\nquorate scenario new "
                "my-service --service",
    .run = run_new};

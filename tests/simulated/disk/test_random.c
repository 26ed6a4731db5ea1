/* Random disk faults on clusters of 1, 3 and 5 members under load.
 *
 * Members lose power, alone or all at once; unsynced writes are then kept, dropped, torn or
 * replaced by other bytes, and unsynced names are lost. Writes and syncs fail; disks are slow,
 * throttled or stalled. Any number of members may have these faults at the same time, because none
 * of them destroys durable data. Corruption destroys data until it is repaired, so a byte is only
 * changed if the other members hold every committed entry, and if the member can know that the byte
 * was durable. No acknowledged write may be lost, a member starts or logs why it does not, and at
 * the end all have the same state.
 *
 * If the other members hold every committed entry, there are also faults that a process cannot
 * detect at once: false syncs, misdirected writes, and reads that return old or flipped bytes. A
 * member that starts on a disk with these faults has lost entries that it acknowledged, or refuses
 * to start and logs what to do. Members that refuse are replaced at the end as their log says:
 * member remove, an empty disk, member add. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/rng.h"
#include "ctl/ctl.h"
#include "disk/fault.h"
#include "support/ledger.h"
#include "support/load_program.h"
#include "support/seeds.h"

#define ROUNDS 40

struct story {
    struct world_sink sink;
    struct sim_cluster cluster;
    struct rng rng;
    uint64_t seed;
    int64_t back_ns[SIM_MEMBERS_MAX];   /* when the member starts again; -1: not planned */
    int64_t healed_ns[SIM_MEMBERS_MAX]; /* when the faults of its disk end; -1: it has none */
    /* Number of the member's failed disk requests up to its last start. */
    uint64_t failed[SIM_MEMBERS_MAX];
    char said[SIM_MEMBERS_MAX][256]; /* the last error that the member logged */
    char told[SIM_MEMBERS_MAX][128]; /* the file to which the member wrote last */
    /* Offset in the file `told`. Later records show that the bytes before it were durable. */
    uint64_t covered[SIM_MEMBERS_MAX];
    /* true if the member was started on damaged data, or on a disk that had lost data */
    bool corrupt_start[SIM_MEMBERS_MAX];
    /* Amount of the member's data that false syncs had lost up to its last start. */
    uint64_t broken[SIM_MEMBERS_MAX];
    /* The member's disk has a fault that the process cannot detect at once. */
    bool loses_writes[SIM_MEMBERS_MAX];
    /* The member started on a disk that had lost writes without an error, so its newer writes may
     * contradict those of the other members. */
    bool lost_writes[SIM_MEMBERS_MAX];
    member_id_t ids[SIM_MEMBERS_MAX];
    uint64_t base[SIM_MEMBERS_MAX]; /* value of `covered` when the cluster first served */
    uint64_t stopped;               /* how often a member ended by itself */
    uint64_t dark;                  /* number of power failures */
    uint64_t corrupt;               /* how often a member ended because of corruption */
    uint64_t charged;               /* number of faults that a member cannot detect at once */
    uint64_t replaced;              /* number of members that were replaced at the end */
};

static struct disk *disk_of(const struct story *s, size_t i)
{
    return host_disk(s->cluster.members[i].host);
}

static void on_log(struct world_sink *sink, struct node *node, const struct log_line *line,
                   int64_t wall_ns)
{
    struct story *s = container_of(sink, struct story, sink);
    (void)wall_ns;
    for (size_t i = 0; i < s->cluster.count; i++) {
        if (s->cluster.members[i].node == node && line->level == LOG_ERROR) {
            snprintf(s->said[i], sizeof(s->said[i]), "%s", line->message);
        }
    }
}

static void on_event(struct sim_cluster *cluster, struct sim_member *member,
                     const struct obs_event *event)
{
    struct story *s = container_of(cluster, struct story, cluster);
    size_t i = (size_t)(member - cluster->members);
    if (event->kind == OBS_PERSISTED && event->persisted.file != NULL) {
        snprintf(s->told[i], sizeof(s->told[i]), "%s", event->persisted.file);
        s->covered[i] = event->persisted.offset;
    }
}

/* True if this member's disk could be lost now, because a quorum without it holds every committed
 * entry. */
static bool can_lose(struct story *s, size_t i)
{
    for (size_t k = 0; k < s->cluster.count; k++) {
        invariants_damaged(s->cluster.members[k].place,
                           s->lost_writes[k] || !disk_is_sound(disk_of(s, k)));
    }
    return invariants_can_lose(s->cluster.members[i].place, NULL);
}

/* True if the member may restart on this disk after the disk has lost data without an error: see
 * invariants_can_forget. */
static bool can_forget(struct story *s, size_t i)
{
    return can_lose(s, i) && invariants_can_forget(s->cluster.members[i].place, NULL);
}

static void start(struct story *s, size_t i)
{
    if (!disk_is_sound(disk_of(s, i)) && !can_forget(s, i)) {
        /* Ends the disk fault before the start, because entries were committed since it began that
         * only this member could restore. */
        disk_heal(disk_of(s, i));
    }
    uint64_t broken = disk_counts(disk_of(s, i))->false_syncs_lost;
    bool corrupt = !disk_is_sound(disk_of(s, i)) || broken != s->broken[i];
    s->corrupt_start[i] = s->corrupt_start[i] || corrupt;
    s->lost_writes[i] = broken != s->broken[i] || (corrupt && s->loses_writes[i]);
    if (corrupt) {
        invariants_amnesia(s->cluster.members[i].place);
    }
    s->broken[i] = broken;
    s->failed[i] = disk_counts(disk_of(s, i))->failed;
    s->said[i][0] = '\0';
    sim_member_start(&s->cluster, i);
}

/* Checks a member that ended by itself. It must have had a reason: its disk failed a request or
 * held corrupt data, and the member logged an error. */
static void check_end(struct story *s, size_t i)
{
    const struct sim_member *member = &s->cluster.members[i];
    if (node_state(member->node) != NODE_EXITED) {
        /* the member lost its power or still runs; ledger_sound finds other failures at the end */
        return;
    }
    bool corrupt = s->corrupt_start[i] || !disk_is_sound(disk_of(s, i));
    /* Broken rules are checked first, because their messages say more than the one below. */
    ledger_sound(&s->cluster, s->seed);
    bool failed = disk_counts(disk_of(s, i))->failed > s->failed[i];
    if ((!corrupt && !failed) || s->said[i][0] == '\0') {
        ledger_fail(s->seed, "ended without a disk fault, or without an error in its log: ",
                    slice_str(s->said[i]));
    }
    s->corrupt += corrupt && !failed;
}

static void power_off(struct story *s, size_t i)
{
    struct sim_member *member = &s->cluster.members[i];
    bool ran = node_state(member->node) == NODE_RUNNING;
    if (!ran) {
        check_end(s, i);
    }
    if (host_is_on(member->host)) {
        if (disk_has_false_syncs(disk_of(s, i)) && !can_forget(s, i)) {
            disk_keep_false_syncs(disk_of(s, i));
        }
        host_power_off(member->host);
        s->dark++;
    }
    if (ran) {
        s->back_ns[i] = sim_now_ns(&s->cluster) + rng_range(&s->rng, 10 * MS_NS, SEC_NS);
    }
}

/* Corrupts a byte of the member's log, if the other members could replace its data. Later records
 * show that the byte was durable, so the member must detect the damage. */
static void rot(struct story *s, size_t i)
{
    /* The first entries are spared. They define the cluster, and a member that lost them would
     * refuse to start for good. */
    uint64_t room = s->covered[i] > s->base[i] ? s->covered[i] - s->base[i] : 1;
    uint64_t place = s->base[i] + rng_below(&s->rng, room);
    const struct disk_fault fault = {.kind = DISK_FAULT_CORRUPT,
                                     .key = rng_u64(&s->rng),
                                     .count = 1,
                                     .file = s->told[i],
                                     .bytes = 1,
                                     .offset = place,
                                     .below = s->covered[i]};
    if (s->covered[i] > s->base[i] && can_lose(s, i)) {
        (void)disk_fault_add(disk_of(s, i), &fault);
    }
}

/* Adds a fault that a process cannot detect at once, if the other members could replace this
 * member's data: false syncs, misdirected writes, old or flipped bytes in reads. */
static void mislead(struct story *s, size_t i)
{
    static const enum disk_fault_kind kinds[] = {DISK_FAULT_FALSE_SYNC, DISK_FAULT_MISDIRECT,
                                                 DISK_FAULT_STALE, DISK_FAULT_FLIP};
    struct disk_fault fault = {.key = rng_u64(&s->rng), .bytes = 1};
    fault.kind = kinds[rng_below(&s->rng, 4)];
    fault.count = rng_chance(&s->rng, 500000) ? 1 + rng_below(&s->rng, 5) : DISK_FOR_EVER;
    if (can_lose(s, i)) {
        (void)disk_fault_add(disk_of(s, i), &fault);
        s->loses_writes[i] = true;
        s->charged++;
    }
}

/* Adds a random fault to the member's disk, and plans its end. */
static void hurt(struct story *s, size_t i)
{
    static const enum disk_op ops[] = {DISK_WRITE, DISK_SYNC, DISK_SYNC_DIR, DISK_OPEN};
    struct disk_fault fault = {.key = rng_u64(&s->rng), .count = DISK_FOR_EVER};
    uint64_t kind = rng_below(&s->rng, 10);
    s->healed_ns[i] = sim_now_ns(&s->cluster) + rng_range(&s->rng, 50 * MS_NS, 1500 * MS_NS);
    switch (kind) {
    case 0:
    case 1:
        fault.kind = DISK_FAULT_FAIL;
        fault.op = ops[rng_below(&s->rng, 4)];
        fault.err = rng_chance(&s->rng, 300000) ? ERR_NO_SPACE : ERR_IO;
        fault.count = kind == 0 ? 1 : DISK_FOR_EVER;
        break;
    case 2:
        fault.kind = DISK_FAULT_SLOW;
        fault.high_ns = rng_range(&s->rng, MS_NS, 300 * MS_NS);
        fault.factor = 2;
        break;
    case 3:
        fault.kind = DISK_FAULT_RATE;
        fault.bytes = 2000 + rng_below(&s->rng, 100000);
        break;
    case 4: fault.kind = DISK_FAULT_STALL; break;
    case 5:
    case 6:
        /* A member only notices corruption when it starts, so this fault lasts 2 s longer than
         * others. */
        s->healed_ns[i] += 2 * SEC_NS;
        rot(s, i);
        return;
    case 7:
    case 8:
        s->healed_ns[i] += 2 * SEC_NS;
        mislead(s, i);
        return;
    default: fault.kind = DISK_FAULT_SHORT; break;
    }
    (void)disk_fault_add(disk_of(s, i), &fault);
}

/* True if the member is down and may be restarted. A member that ran on undetected damage may not,
 * because its newer writes may contradict the other members. */
static bool may_start(const struct story *s, size_t i)
{
    return node_state(s->cluster.members[i].node) != NODE_RUNNING && !s->lost_writes[i];
}

static void look_after(struct story *s, size_t i)
{
    struct sim_member *member = &s->cluster.members[i];
    int64_t now = sim_now_ns(&s->cluster);
    if (s->healed_ns[i] >= 0 && now >= s->healed_ns[i]) {
        disk_heal(disk_of(s, i));
        s->healed_ns[i] = -1;
        s->loses_writes[i] = false;
    }
    if (node_state(member->node) == NODE_EXITED && s->back_ns[i] < 0) {
        check_end(s, i);
        s->stopped++;
        s->back_ns[i] = now + rng_range(&s->rng, 10 * MS_NS, SEC_NS);
    }
    if (may_start(s, i) && s->back_ns[i] >= 0 && now >= s->back_ns[i]) {
        s->back_ns[i] = -1;
        start(s, i);
    }
}

static void go_through_it(struct story *s)
{
    struct rng *rng = &s->rng;
    for (int round = 0; round < ROUNDS; round++) {
        sim_run_until(&s->cluster,
                      sim_now_ns(&s->cluster) + rng_range(rng, 20 * MS_NS, 250 * MS_NS));
        bool all = rng_chance(rng, 60000);
        uint64_t dark = rng_below(rng, s->cluster.count * 3);
        uint64_t hurts = rng_below(rng, s->cluster.count * 2);
        for (size_t i = 0; i < s->cluster.count; i++) {
            if (all || dark == i) {
                power_off(s, i);
            }
            if (hurts == i && s->healed_ns[i] < 0) {
                hurt(s, i);
            }
            look_after(s, i);
        }
    }
}

/* Ends all faults and starts all members that may start. */
static void settle(struct story *s)
{
    for (size_t i = 0; i < s->cluster.count; i++) {
        disk_heal(disk_of(s, i));
        if (may_start(s, i)) {
            check_end(s, i);
            start(s, i);
        }
    }
    sim_run_until(&s->cluster, sim_now_ns(&s->cluster) + SEC_NS);
    for (size_t i = 0; i < s->cluster.count; i++) {
        /* A member that was ending because of an earlier fault when its disk was healed is started
         * too. */
        if (may_start(s, i)) {
            check_end(s, i);
            start(s, i);
        }
    }
}

static void draw_disks(struct story *s)
{
    for (size_t i = 0; i < s->cluster.count; i++) {
        struct disk_options *options = disk_options(disk_of(s, i));
        options->drop_ppm = (uint32_t)rng_below(&s->rng, 400000);
        options->tear_ppm = (uint32_t)rng_below(&s->rng, 400000);
        options->trash_ppm = (uint32_t)rng_below(&s->rng, 200000);
        options->name_drop_ppm = (uint32_t)rng_below(&s->rng, 1000000);
        s->back_ns[i] = -1;
        s->healed_ns[i] = -1;
        start(s, i);
    }
}

/* Runs a command of quoratectl, which has to succeed. */
static void operate(struct story *s, struct node *ctl, const char *verb, const char *what,
                    const char *url)
{
    const char *const args[] = {"quoratectl",
                                "--endpoints",
                                s->cluster.endpoints,
                                "--command-timeout=20s",
                                "member",
                                verb,
                                what,
                                url,
                                NULL};
    sim_client_start(ctl, &ctl_program, args);
    if (!sim_run_until_ended(&s->cluster, ctl, 60 * SEC_NS) || node_exit_code(ctl) != 0) {
        ledger_fail(s->seed, verb, node_output(ctl, ENV_STDERR));
    }
}

/* Writes --initial-cluster, "m0=http://10.0.0.1:2380,…", for the present members and the joining
 * one. */
static void name_members(const struct story *s, const bool *gone, size_t joins, char *text,
                         size_t cap)
{
    size_t len = 0;
    for (size_t i = 0; i < s->cluster.count; i++) {
        if (!gone[i] || i == joins) {
            len +=
                (size_t)snprintf(text + len, cap - len, "%s%s=http://10.0.0.%zu:2380",
                                 len > 0 ? "," : "", host_name(s->cluster.members[i].host), i + 1);
        }
    }
}

/* If the cluster has no leader, also starts the members that ran on undetected damage. A member
 * that discarded corrupt entries has no vote until they are committed again, which can leave no
 * quorum. The other members hold everything that was committed. */
static void let_the_misled_help(struct story *s)
{
    if (sim_run_until_led(&s->cluster, SEC_NS)) {
        return;
    }
    for (size_t i = 0; i < s->cluster.count; i++) {
        if (node_state(s->cluster.members[i].node) != NODE_RUNNING) {
            invariants_amnesia(s->cluster.members[i].place);
            start(s, i);
        }
    }
    sim_run_until(&s->cluster, sim_now_ns(&s->cluster) + 7 * SEC_NS);
}

/* Replaces the members that refuse to start, or that ended after undetected damage. All of them are
 * removed before the first is added again, because no member can be added while one is down. */
static void replace_who_is_gone(struct story *s, struct node *ctl)
{
    bool gone[SIM_MEMBERS_MAX] = {false};
    char id[32];
    char url[64];
    char initial[256];
    /* A membership change is refused until the links between the other members have been up for
     * five seconds. */
    sim_run_until(&s->cluster, sim_now_ns(&s->cluster) + 7 * SEC_NS);
    let_the_misled_help(s);
    for (size_t i = 0; i < s->cluster.count; i++) {
        gone[i] = node_state(s->cluster.members[i].node) != NODE_RUNNING;
        if (gone[i]) {
            check_end(s, i);
            snprintf(id, sizeof(id), "%llx", (unsigned long long)s->ids[i]);
            operate(s, ctl, "remove", id, NULL);
        }
    }
    for (size_t i = 0; i < s->cluster.count; i++) {
        struct sim_member *member = &s->cluster.members[i];
        if (!gone[i]) {
            continue;
        }
        snprintf(url, sizeof(url), "--peer-urls=http://10.0.0.%zu:2380", i + 1);
        operate(s, ctl, "add", host_name(member->host), url);
        disk_wipe(disk_of(s, i));
        invariants_amnesia(member->place);
        name_members(s, gone, i, initial, sizeof(initial));
        sim_member_start_as(&s->cluster, i, initial, "existing");
        gone[i] = false;
        s->replaced++;
        sim_run_until(&s->cluster, sim_now_ns(&s->cluster) + 7 * SEC_NS);
    }
}

struct sums {
    uint64_t acknowledged;
    uint64_t stopped;
    uint64_t dark;
    uint64_t corrupt;
    uint64_t charged;
    uint64_t replaced;
};

static void run_seed(uint64_t seed, struct sums *sums)
{
    static struct story story;
    struct story *s = &story;
    struct world_options options = world_options_default(seed);
    *s = (struct story){.seed = seed, .rng = rng_stream(seed, "test.disk", 0)};
    size_t count = 1 + 2 * (size_t)rng_below(&s->rng, 3);
    sim_cluster_init(&s->cluster, &options, count, true);
    s->sink.log = on_log;
    s->cluster.tap = on_event;
    world_sink_set(s->cluster.world, &s->sink);
    draw_disks(s);
    sim_run_until_served(&s->cluster);
    memcpy(s->base, s->covered, sizeof(s->base));
    for (size_t i = 0; i < count; i++) {
        /* remembers the ID for `member remove`; 0: the member ended before it opened its data */
        s->ids[i] = s->cluster.members[i].id;
    }
    struct node *client = sim_client_new(&s->cluster, "client");
    struct node *reader = sim_client_new(&s->cluster, "reader");
    const char *const args[] = {
        "load", "--endpoints", s->cluster.endpoints, "--clients", "3", "--value", "100", "--puts",
        "300",  NULL};
    sim_client_start(client, &load_program, args);
    go_through_it(s);
    settle(s);
    replace_who_is_gone(s, sim_client_new(&s->cluster, "operator"));
    node_stop(client, 15);
    if (!sim_run_until_ended(&s->cluster, client, 10 * SEC_NS)) {
        ledger_fail(seed, "the clients did not end", slice_str(""));
    }
    sums->acknowledged += ledger_check(&s->cluster, reader, seed, node_output(client, ENV_STDOUT));
    ledger_agree(&s->cluster, seed);
    sums->stopped += s->stopped;
    sums->dark += s->dark;
    sums->corrupt += s->corrupt;
    sums->charged += s->charged;
    sums->replaced += s->replaced;
    sim_cluster_fini(&s->cluster);
}

static void test_acknowledged_writes_survive_random_disk_faults(void **state)
{
    struct sums sums = {0};
    (void)state;
    uint64_t seeds = seeds_to_run(300, 5000);
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        run_seed(seed, &sums);
    }
    printf(
        "%llu puts acknowledged, all found; %llu power failures; %llu times a member stopped by "
        "itself, %llu of them because of corruption, and restarted; %llu undetectable faults, %llu "
        "members replaced\n",
        (unsigned long long)sums.acknowledged, (unsigned long long)sums.dark,
        (unsigned long long)sums.stopped, (unsigned long long)sums.corrupt,
        (unsigned long long)sums.charged, (unsigned long long)sums.replaced);
    /* With fewer acknowledged puts and faults, the runs would show nothing. */
    assert_true(sums.acknowledged > seeds * 50);
    assert_true(sums.dark > seeds * 5);
    assert_true(sums.stopped > seeds / 2);
    assert_true(sums.corrupt > seeds / 10);
    assert_true(sums.charged > seeds / 3);
    assert_true(sums.replaced > seeds / 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_acknowledged_writes_survive_random_disk_faults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

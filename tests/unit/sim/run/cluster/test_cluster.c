/* The functions that drive a simulated cluster: how members join, how the settle phase works, and
 * which disks may be emptied. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/text.h"
#include "cluster/cluster.h"
#include "disk/fault.h"
#include "host/host.h"
#include "simulated/simulated.h"
#include "systems/systems.h"

#define MEMBERS 5
#define ALL     7 /* the set of n1, n2 and n3 */

struct fixture {
    struct world *world;
    struct cluster cluster;
    struct settle settle;
    struct rng rng;
    struct task *client;
    struct flag_list flags;
    bool busy;
    int code;
};

static const struct member_spec specs[MEMBERS] = {
    {.name = "n1",
     .listed = true,
     .startable = true,
     .host = "10.0.0.1",
     .peer_url = "http://10.0.0.1:2380",
     .client_url = "http://10.0.0.1:2379"},
    {.name = "n2",
     .listed = true,
     .startable = true,
     .host = "10.0.0.2",
     .peer_url = "http://10.0.0.2:2380",
     .client_url = "http://10.0.0.2:2379"},
    {.name = "n3",
     .listed = true,
     .startable = true,
     .host = "10.0.0.3",
     .peer_url = "http://10.0.0.3:2380",
     .client_url = "http://10.0.0.3:2379"},
    {.name = "n4",
     .startable = true,
     .host = "10.0.0.4",
     .peer_url = "http://10.0.0.4:2380",
     .client_url = "http://10.0.0.4:2379"},
    {.name = "n5",
     .startable = true,
     .host = "10.0.0.5",
     .peer_url = "http://10.0.0.5:2380",
     .client_url = "http://10.0.0.5:2379"},
};

static void on_observed(struct cluster *cluster, struct member *m, const struct obs_event *e)
{
    (void)cluster;
    assert_null(cluster_observe(m, e));
}

static void on_ended(struct cluster *cluster, struct member *m)
{
    (void)cluster;
    (void)m;
}

static void run_for(struct fixture *f, int64_t ns)
{
    (void)world_run(f->world, world_engine(f->world)->now_ns + ns, UINT64_MAX);
}

static void client_ended(struct task *node, void *data)
{
    struct fixture *f = data;
    f->busy = false;
    f->code = node->exit_code;
}

static void wait_for_client(struct fixture *f)
{
    for (int i = 0; i < 1000 && f->busy; i++) {
        run_for(f, 10 * MS_NS);
    }
    assert_false(f->busy);
    assert_int_equal(f->code, 0);
}

static void put(struct fixture *f)
{
    const char *const words[] = {"put", "key", "value"};
    f->busy = true;
    assert_true(
        cluster_command(&f->cluster, f->client, ALL, words, 3, slice_str(""), client_ended, f));
    wait_for_client(f);
}

static void add(struct fixture *f, size_t member)
{
    const char *const words[] = {"member", "add", specs[member].name, "--peer-urls",
                                 specs[member].peer_url};
    f->busy = true;
    assert_true(
        cluster_command(&f->cluster, f->client, ALL, words, 5, slice_str(""), client_ended, f));
    wait_for_client(f);
    member_added(&f->cluster.members[member], node_output(simulated_node(f->client), ENV_STDOUT));
    assert_true(f->cluster.members[member].view->added);
}

/* Starts three members. They accept a new member even if the one added before it has not
 * started. */
static int setup(void **state)
{
    static struct fixture f;
    static struct flag flag = {.name = "strict-reconfig-check", .value = "false"};
    struct world_options options = world_options_default(1);
    memset(&f, 0, sizeof(f));
    f.flags = (struct flag_list){&flag, 1};
    struct platform *platform = simulated_with(NULL, &options);
    f.world = simulated_world(platform);
    f.rng = rng_stream(1, "test", 0);
    cluster_init(&f.cluster, journal_new(world_mem(f.world), &quorated_system), platform, specs,
                 MEMBERS, &f.flags);
    f.cluster.observed = on_observed;
    f.cluster.ended = on_ended;
    f.client = task_new(machine_new(platform, "client", "10.1.0.1"), "client");
    for (size_t i = 0; i < 3; i++) {
        assert_true(member_start(&f.cluster.members[i], NULL));
    }
    run_for(&f, 5 * SEC_NS);
    assert_int_not_equal(journal_leader(f.cluster.journal), SIZE_MAX);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    cluster_fini(&f->cluster);
    world_free(f->world);
    return 0;
}

static void test_refused_member_joins_with_the_list_from_the_error(void **state)
{
    struct fixture *f = *state;
    struct member *m = &f->cluster.members[3];
    add(f, 3);
    add(f, 4); /* changes the member list, so that --initial-cluster of n4 is out of date */
    m->start_ns = 0;
    cluster_tend(&f->cluster, UINT64_MAX);
    run_for(f, 2 * SEC_NS);
    assert_false(m->view->running);
    assert_false(m->view->ever_booted);
    member_take_refusal(m);
    assert_int_equal(f->cluster.list.count, 5);
    assert_ptr_equal(cluster_listed(&f->cluster, 3)->peer_url, m->settings[0].value);
    m->start_ns = 0;
    cluster_tend(&f->cluster, UINT64_MAX);
    run_for(f, 5 * SEC_NS);
    assert_true(m->view->published);
    assert_true(config_votes(&f->cluster.journal->newest, m->view->id));
}

static void test_member_with_an_emptied_disk_is_no_new_one(void **state)
{
    struct fixture *f = *state;
    struct member *m = &f->cluster.members[2];
    char line[128];
    (void)snprintf(line, sizeof(line), "%llx, started, n3, %s, %s, false\n",
                   (unsigned long long)m->view->id, specs[2].peer_url, specs[2].client_url);
    cluster_take_list(&f->cluster, slice_str(line));
    member_replace_disk(m, NULL);
    member_join_listed(m);
    assert_true(m->view->added && m->view->wiped);
    assert_false(member_is_new(m));
}

static void test_removed_member_is_added_again_on_its_machine(void **state)
{
    struct fixture *f = *state;
    struct member *m = &f->cluster.members[2];
    const member_id_t old = m->view->id;
    const char *const words[] = {
        "member", "remove", text_printf(f->cluster.journal->mem, "%llx", (unsigned long long)old)};
    f->busy = true;
    assert_true(
        cluster_command(&f->cluster, f->client, 3, words, 3, slice_str(""), client_ended, f));
    wait_for_client(f);
    add(f, 2);
    assert_true(m->view->running && m->view->id == old); /* the removed member has not ended yet */
    run_for(f, 2 * SEC_NS);
    assert_false(m->view->running);
    assert_true(m->view->id != old && config_votes(&f->cluster.journal->newest, m->view->id));
    assert_true(member_has_old_data(m));
    assert_false(cluster_counts_on(&f->cluster, old));
    member_renew(m);
    assert_true(member_start(m, NULL));
    run_for(f, 2 * SEC_NS);
    assert_true(m->view->published && m->joined);
    assert_int_equal(journal_find_ever(f->cluster.journal, old), 2);
}

static void ignore_call(struct settle *settle, enum settle_stage stage)
{
    (void)settle;
    (void)stage;
}

static void test_vote_of_an_ended_member_is_missed_only_if_the_informed_voter_lags(void **state)
{
    struct fixture *f = *state;
    struct member_view *views = f->cluster.journal->members;
    struct oracle_config old = views[0].config;
    const char *const words[] = {
        "member", "remove",
        text_printf(f->cluster.journal->mem, "%llx", (unsigned long long)views[2].id)};
    f->busy = true;
    assert_true(
        cluster_command(&f->cluster, f->client, 3, words, 3, slice_str(""), client_ended, f));
    wait_for_client(f);
    run_for(f, 5 * SEC_NS);
    assert_false(views[2].running);
    /* n1 has not learned of the removal, and needs three votes of four; one voter never started. */
    old.voters[old.voter_count++] = UINT64_MAX;
    views[0].config = old;
    f->settle = (struct settle){
        .cluster = &f->cluster, .rng = &f->rng, .every_config = true, .call = ignore_call};
    views[0].last = views[1].last + 1;
    assert_false(settle_start(&f->settle));
    views[0].last = views[1].last;
    assert_true(settle_start(&f->settle));
}

static void test_member_with_the_last_copy_cannot_be_wiped(void **state)
{
    struct fixture *f = *state;
    put(f);
    put(f);
    run_for(f, SEC_NS);
    assert_true(cluster_can_wipe(&f->cluster, 0));
    member_replace_disk(&f->cluster.members[1], NULL);
    assert_false(cluster_can_wipe(&f->cluster, 0));
    assert_false(cluster_can_lose(&f->cluster, 0, NULL));
}

static void settle_ended(struct task *node, void *data)
{
    struct fixture *f = data;
    settle_answered(&f->settle, node->exit_code == 0);
}

static void settle_call(struct settle *settle, enum settle_stage stage)
{
    struct fixture *f = container_of(settle, struct fixture, settle);
    const char *const write[] = {"put", "key", "value"};
    const char *const read[] = {"get", "key"};
    bool writes = stage == SETTLE_WRITE;
    assert_true(writes || stage == SETTLE_READ);
    assert_true(cluster_command(&f->cluster, f->client, settle->set, writes ? write : read,
                                writes ? 3 : 2, slice_str(""), settle_ended, f));
}

static void test_settling_starts_and_heals_a_quorum(void **state)
{
    struct fixture *f = *state;
    for (size_t i = 0; i < 3; i++) {
        member_power_off(&f->cluster.members[i]);
    }
    f->settle = (struct settle){.cluster = &f->cluster, .rng = &f->rng, .call = settle_call};
    assert_true(settle_start(&f->settle));
    run_for(f, 20 * SEC_NS);
    assert_int_equal(f->settle.stage, SETTLE_DONE);
    assert_int_equal(__builtin_popcountll(f->settle.set), 2);
    assert_int_equal(journal_running(f->cluster.journal), f->settle.set);
}

/* etcd's applied index shows a snapshot only with the next entry, which may never come. */
static void test_settling_waits_for_the_last_write_as_an_entry_or_in_a_snapshot(void **state)
{
    struct fixture *f = *state;
    struct member_view *lagging = &f->cluster.journal->members[0];
    put(f);
    run_for(f, SEC_NS);
    f->settle = (struct settle){.cluster = &f->cluster,
                                .rng = &f->rng,
                                .call = ignore_call,
                                .rest = REST_HEALED,
                                .under_load = true,
                                .stage = SETTLE_AGREE,
                                .written = lagging->applied};
    lagging->applied = f->settle.written - 2;
    lagging->installed = f->settle.written - 1;
    assert_true(settle_start(&f->settle));
    run_for(f, SEC_NS);
    assert_int_equal(f->settle.stage, SETTLE_AGREE);
    lagging->installed = f->settle.written;
    run_for(f, SEC_NS);
    assert_int_equal(f->settle.stage, SETTLE_READ);
}

static void test_no_progress_is_demanded_without_a_quorum(void **state)
{
    struct fixture *f = *state;
    member_replace_disk(&f->cluster.members[0], NULL);
    member_replace_disk(&f->cluster.members[1], NULL);
    f->settle = (struct settle){.cluster = &f->cluster, .rng = &f->rng, .call = settle_call};
    assert_false(settle_start(&f->settle));
    assert_int_equal(f->settle.stage, SETTLE_EXEMPTED);
}

/* Lets the disk of n1 lose writes that it had reported as durable. n1 does not run afterwards. */
static void lose_writes(struct fixture *f)
{
    struct disk *disk = host_disk(simulated_host(f->cluster.members[0].host));
    const struct disk_fault lie = {.kind = DISK_FAULT_FALSE_SYNC, .count = DISK_FOR_EVER};
    assert_int_not_equal(disk_fault_add(disk, &lie), 0);
    for (int i = 0; i < 10; i++) {
        put(f);
    }
    member_power_off(&f->cluster.members[0]);
    assert_true(disk_counts(disk)->false_syncs_lost > 0);
}

/* Such a member may refuse to start, for example because a segment of its log is missing. */
static void test_settling_does_not_need_a_member_that_lost_durable_data(void **state)
{
    struct fixture *f = *state;
    lose_writes(f);
    for (int i = 0; i < 10; i++) {
        f->settle = (struct settle){.cluster = &f->cluster, .rng = &f->rng};
        assert_true(settle_look(&f->settle));
        assert_int_equal(f->settle.set, ALL & ~1); /* n2 and n3 */
    }
}

static void test_a_new_disk_does_not_count_as_damaged(void **state)
{
    struct fixture *f = *state;
    struct member *m = &f->cluster.members[0];
    lose_writes(f);
    member_heal(m);
    member_replace_disk(m, NULL);
    assert_true(member_start(m, NULL));
    assert_false(m->view->on_damaged_disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_refused_member_joins_with_the_list_from_the_error,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_member_with_an_emptied_disk_is_no_new_one, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_removed_member_is_added_again_on_its_machine, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            test_vote_of_an_ended_member_is_missed_only_if_the_informed_voter_lags, setup,
            teardown),
        cmocka_unit_test_setup_teardown(test_member_with_the_last_copy_cannot_be_wiped, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_settling_starts_and_heals_a_quorum, setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_settling_waits_for_the_last_write_as_an_entry_or_in_a_snapshot, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_progress_is_demanded_without_a_quorum, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_settling_does_not_need_a_member_that_lost_durable_data,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_new_disk_does_not_count_as_damaged, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Plans for membership changes: the result of each order of steps. Scenarios that play the same
 * steps must agree with every cell of the table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "plan/plan.h"
#include "runner/runner.h"
#include "support/seeds.h"

#define SCENARIO_SEED 40 /* a seed that the plan itself does not use */

struct fixture {
    struct mem_pool *pool;
    struct plan plan;
    struct buf why;
};

static struct fixture *begin(const char *members, const char *down, const char *unstarted)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct fixture *f = mem_zalloc(mem_pool_mem(pool), 1, sizeof(*f));
    f->pool = pool;
    plan_init(&f->plan, mem_pool_mem(pool));
    f->plan.seeds = FEWER_IF_SANITIZED(3, 1);
    buf_init(&f->why, mem_pool_mem(pool));
    assert_int_equal(plan_take_members(&f->plan, members, &f->why), 0);
    assert_int_equal(plan_take_process(&f->plan, down, PLAN_DOWN, &f->why), 0);
    assert_int_equal(plan_take_process(&f->plan, unstarted, PLAN_UNSTARTED, &f->why), 0);
    return f;
}

static void end(struct fixture *f)
{
    mem_pool_free(f->pool);
}

static struct fixture *make(const char *members, const char *down, const char *unstarted,
                            const char *wish)
{
    struct fixture *f = begin(members, down, unstarted);
    assert_int_equal(plan_take_wish(&f->plan, wish, &f->why), 0);
    assert_int_equal(plan_make(&f->plan, &f->why), 0);
    assert_true(f->plan.orders.count > 0);
    return f;
}

/* Checks the steps of an order. `words` has them as text, separated by semicolons. */
static void assert_steps(const struct fixture *f, size_t order, const char *words)
{
    struct buf got;
    buf_init(&got, f->plan.mem);
    for (size_t i = 0; i < f->plan.orders.items[order].count; i++) {
        buf_add_str(&got, i > 0 ? "; " : "");
        plan_step_words(&f->plan, f->plan.orders.items[order].rows[i].step, &got);
    }
    assert_string_equal(buf_cstr(&got), words);
}

static void test_a_single_voter_gets_a_learner_first(void **state)
{
    (void)state;
    struct fixture *f = make("node01", "", "", "add infra2");
    const struct plan_order *orders = f->plan.orders.items;
    const struct plan_order *voter = &orders[2];
    assert_int_equal(f->plan.orders.count, 3);
    assert_steps(f, 0, "add infra2 --auto-promote; start infra2");
    assert_steps(f, 1, "add infra2 --learner; start infra2; promote infra2");
    for (size_t i = 0; i < 2; i++) {
        assert_true(plan_is_safe(&orders[i]));
        assert_true(orders[i].rows[0].can_undo);
        assert_int_equal(orders[i].rows[0].result.quorum, 1);
        assert_int_equal(orders[i].rows[orders[i].count - 1].result.quorum, 2);
    }
    /* The last step is marked as a trap: a learner that is down can be promoted, too, and then the
     * cluster has no quorum. */
    assert_true(orders[1].rows[2].is_trap);
    assert_steps(f, 2, "add infra2; start infra2");
    assert_false(plan_is_safe(voter));
    assert_true(voter->stalls);
    assert_false(voter->rows[0].result.writes);
    assert_int_equal(voter->rows[0].result.quorum, 2);
    assert_false(voter->rows[0].can_undo);
    assert_true(voter->rows[1].result.writes);
    end(f);
}

static void test_stock_etcd_does_not_promote(void **state)
{
    (void)state;
    struct fixture *f = begin("node01", "", "");
    f->plan.etcd = true;
    assert_int_equal(plan_take_wish(&f->plan, "add infra2", &f->why), 0);
    assert_int_equal(plan_make(&f->plan, &f->why), 0);
    assert_int_equal(f->plan.orders.count, 2);
    assert_steps(f, 0, "add infra2 --learner; start infra2; promote infra2");
    end(f);
}

static void test_a_dead_member_is_removed_before_another_is_added(void **state)
{
    (void)state;
    struct fixture *f = make("n1,n2,n3", "n3", "", "replace n3 n4");
    assert_steps(f, 0, "remove n3; add n4 --auto-promote; start n4");
    assert_true(plan_is_safe(&f->plan.orders.items[0]));
    for (size_t i = 0; i < f->plan.orders.count; i++) {
        const struct plan_order *order = &f->plan.orders.items[i];
        if (order->rows[0].step.verb != PLAN_ADD) {
            continue;
        }
        assert_true(order->refused);
        assert_non_null(strstr(order->rows[0].result.error, "unhealthy cluster"));
        assert_int_equal(order->count, 2);
        assert_true(order->rows[1].lax);
        assert_false(order->rows[1].result.writes);
        end(f);
        return;
    }
    fail_msg("no order adds before it removes");
}

static void test_a_running_member_is_replaced_by_adding_the_new_one_first(void **state)
{
    (void)state;
    struct fixture *f = make("n1,n2,n3", "", "", "replace n3 n4");
    assert_steps(f, 0, "add n4 --auto-promote; start n4; remove n3");
    assert_int_equal(f->plan.orders.items[0].exposed, 0);
    end(f);
}

static void test_a_stalled_cluster_gets_cures_that_work(void **state)
{
    (void)state;
    struct fixture *f = make("node01,infra2", "", "infra2", "remove infra2");
    assert_false(f->plan.before.result.writes);
    assert_int_equal(f->plan.orders.items[0].rows[0].result.outcome, PLAN_UNANSWERED);
    for (size_t i = 0; i < f->plan.services.count; i++) {
        const struct plan_service *service = &f->plan.services.items[i];
        bool needs_quorum = i < 2; /* the first two services are writes and linearizable reads */
        assert_int_equal(service->served, !needs_quorum);
        assert_false(service->served_later);
    }
    assert_int_equal(f->plan.services.count, 5);
    assert_int_equal(f->plan.cures.count, 3);
    for (size_t i = 0; i < 3; i++) {
        assert_true(f->plan.cures.items[i].works);
    }
    end(f);
}

/* Scenarios ------------------------------------------------------------------------------------ */

static void compare_one(const struct fixture *f, const struct plan_step *steps, size_t count,
                        bool lax, const struct plan_result *expected)
{
    struct buf text;
    struct buf mistakes;
    struct scenario *s = NULL;
    size_t wrong = 0;
    buf_init(&text, f->plan.mem);
    buf_init(&mistakes, f->plan.mem);
    plan_scenario(&f->plan, steps, count, lax, expected, &text);
    int err = scenario_parse(buf_slice(&text), "plan.yaml", &s, &mistakes, &wrong);
    if (err != 0) {
        fail_msg("%s\n%s", buf_cstr(&text), buf_cstr(&mistakes));
    }
    struct run_options options = run_options_default(SCENARIO_SEED);
    struct run *run = run_new(s, &options);
    run_go(run);
    if (run_summary(run).verdict != VERDICT_PASS) {
        struct buf reason;
        buf_init(&reason, f->plan.mem);
        run_reason(run, &reason);
        fail_msg("%s\n%s", buf_cstr(&text), buf_cstr(&reason));
    }
    run_free(run);
    scenario_free(s);
}

/* Compares the result of each step, and of the crash of each voter after it, with a scenario.
 * Returns the number of scenarios. */
static size_t compare_order(const struct fixture *f, const struct plan_order *order)
{
    struct plan_step steps[PLAN_STEPS_MAX + 1];
    size_t compared = 0;
    for (size_t i = 0; i < order->count; i++) {
        const struct plan_row *row = &order->rows[i];
        /* the step before was refused, so the scenario leaves it out */
        size_t count = row->lax ? i - 1 : i;
        steps[count++] = row->step;
        compare_one(f, steps, count, row->lax, &row->result);
        compared++;
        for (size_t m = 0; m < f->plan.member_count && row->result.writes; m++) {
            struct plan_result dead = row->result;
            bool votes = (row->voters_up >> m & 1) != 0;
            if (row->result.outcome == PLAN_DONE && votes) {
                dead.writes = (row->fatal >> m & 1) == 0;
                steps[count] = (struct plan_step){PLAN_DIE, m};
                compare_one(f, steps, count + 1, row->lax, &dead);
                compared++;
            }
        }
    }
    return compared;
}

static void test_scenarios_agree_with_every_cell(void **state)
{
    static const struct {
        const char *members;
        const char *down;
        const char *wish;
    } plans[] = {{"n1", "", "grow 3"},
                 {"n1,n2,n3", "n3", "replace n3 n4"},
                 {"n1,n2,n3", "", "replace n3 n4"},
                 {"n1,n2,n3,n4", "n4", "remove n1"}};
    size_t compared = 0;
    (void)state;
    for (size_t i = 0; i < FEWER_IF_SANITIZED(sizeof(plans) / sizeof(plans[0]), 2); i++) {
        struct fixture *f = make(plans[i].members, plans[i].down, "", plans[i].wish);
        for (size_t k = 0; k < f->plan.orders.count; k++) {
            compared += compare_order(f, &f->plan.orders.items[k]);
        }
        end(f);
    }
    assert_true(compared > FEWER_IF_SANITIZED(50, 25));
}

/* Input ---------------------------------------------------------------------------------------- */

static void test_member_list_is_read(void **state)
{
    static const char json[] = "{\"header\":{\"cluster_id\":1},\"members\":["
                               "{\"ID\":255,\"name\":\"n1\",\"peerURLs\":[\"http://"
                               "10.0.0.1:2380\"],\"clientURLs\":[\"x\"]},"
                               "{\"ID\":256,\"peerURLs\":[\"http://10.0.0.2:2380\"]},"
                               "{\"ID\":257,\"name\":\"n3\",\"peerURLs\":[\"http://"
                               "10.0.0.3:2380\"],\"isLearner\":true},"
                               "{\"ID\":258,\"peerURLs\":[\"http://10.0.0.4:2380\"],"
                               "\"isLearner\":true,\"autoPromote\":true}]}\n";
    (void)state;
    struct fixture *f = begin("", "", "");
    assert_int_equal(plan_take_list(&f->plan, slice_str(json), &f->why), 0);
    assert_int_equal(f->plan.member_count, 4);
    assert_string_equal(f->plan.members[0].id, "ff");
    assert_string_equal(f->plan.members[0].peer_url, "http://10.0.0.1:2380");
    assert_string_equal(f->plan.members[1].name, "100");
    assert_int_equal(f->plan.now.process[1], PLAN_UNSTARTED);
    assert_int_equal(f->plan.now.role[2], PLAN_LEARNER);
    assert_int_equal(f->plan.now.role[3], PLAN_WAITING);
    for (size_t len = 0; len + 2 < sizeof(json); len++) {
        struct fixture *cut = begin("", "", "");
        assert_int_equal(plan_take_list(&cut->plan, slice_of(json, len), &cut->why), ERR_USAGE);
        end(cut);
    }
    end(f);
}

static void test_mistakes_are_told(void **state)
{
    static const char *const wishes[][2] = {
        {"add n1", "n1 is there already"},
        {"add n4=http://$(x):1", "is not a member"},
        {"add -x", "is not a member"},
        {"remove n9", "n9 is not among the members"},
        {"remove", "is not a change"},
        {"", "is not a change"},
        {"grow 3", "`grow N` needs a number of voters from 4 to 9"},
        {"grow 10", "`grow N` needs a number of voters from 4 to 9"},
        {"replace n1 n2", "n2 is there already"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(wishes) / sizeof(wishes[0]); i++) {
        struct fixture *f = begin("n1,n2,n3", "", "");
        assert_int_equal(plan_take_wish(&f->plan, wishes[i][0], &f->why), ERR_USAGE);
        assert_non_null(strstr(buf_cstr(&f->why), wishes[i][1]));
        end(f);
    }
    struct fixture *f = begin("n1,n2,n3", "", "n2,n3");
    assert_int_equal(plan_make(&f->plan, &f->why), ERR_USAGE);
    assert_non_null(strstr(buf_cstr(&f->why), "no cluster gets into this state"));
    end(f);
}

static void test_initial_cluster_is_out_of_date_after_a_second_addition(void **state)
{
    (void)state;
    struct fixture *f = begin("n1,n2,n3", "", "");
    f->plan.lax = true;
    assert_int_equal(plan_take_wish(&f->plan, "grow 5", &f->why), 0);
    assert_int_equal(plan_make(&f->plan, &f->why), 0);
    const struct plan_order *worst = &f->plan.orders.items[f->plan.orders.count - 1];
    assert_steps(f, f->plan.orders.count - 1, "add n4; add n5; start n4");
    assert_string_equal(worst->rows[2].result.error,
                        "its settings are out of date, as others were added since");
    end(f);
}

static void test_too_many_orders_are_refused(void **state)
{
    static const char *const wishes[] = {"replace a f", "replace b g", "replace c h", "replace d i",
                                         "remove e"};
    (void)state;
    struct fixture *f = begin("a,b,c,d,e", "", "");
    f->plan.seeds = 1;
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(plan_take_wish(&f->plan, wishes[i], &f->why), 0);
    }
    assert_int_equal(plan_make(&f->plan, &f->why), ERR_USAGE);
    assert_non_null(strstr(buf_cstr(&f->why), "more than 1000 orders"));
    end(f);
}

static void test_a_member_that_takes_over_a_url_or_name_is_added_after_the_removal(void **state)
{
    (void)state;
    struct fixture *f =
        make("n1,n2,n3=http://a:2380,n3=http://c:2380", "", "", "replace n3 n4=https://C:2380");
    for (size_t i = 0; i < f->plan.orders.count; i++) {
        assert_int_equal(f->plan.orders.items[i].rows[0].step.verb, PLAN_REMOVE);
    }
    end(f);
    f = begin("n1,n2,n3=http://c:2380", "n3", "");
    f->plan.seeds = 1;
    assert_int_equal(plan_take_wish(&f->plan, "replace n2 n2", &f->why), 0);
    assert_int_equal(plan_take_wish(&f->plan, "replace n3", &f->why), 0);
    assert_int_equal(plan_make(&f->plan, &f->why), 0);
    assert_string_equal(f->plan.members[4].peer_url, "http://c:2380");
    assert_true(plan_is_safe(&f->plan.orders.items[0]));
    assert_int_equal(f->plan.orders.items[0].rows[0].step.member, 2);
    end(f);
    f = begin("n1=http://a:2380", "", "");
    assert_int_equal(plan_take_wish(&f->plan, "add n2=http://a:2380", &f->why), 0);
    assert_int_equal(plan_make(&f->plan, &f->why), ERR_USAGE);
    assert_non_null(strstr(buf_cstr(&f->why), "n2 would have the peer URL of n1"));
    end(f);
}

static void test_grow_counts_earlier_changes_and_keeps_the_domain(void **state)
{
    (void)state;
    struct fixture *f = begin("db01.example.com,b,c", "", "");
    assert_int_equal(plan_take_wish(&f->plan, "replace c d", &f->why), 0);
    assert_int_equal(plan_take_wish(&f->plan, "grow 5", &f->why), 0);
    assert_int_equal(f->plan.member_count, 6);
    assert_string_equal(f->plan.members[5].name, "db03.example.com");
    end(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_member_that_takes_over_a_url_or_name_is_added_after_the_removal),
        cmocka_unit_test(test_grow_counts_earlier_changes_and_keeps_the_domain),
        cmocka_unit_test(test_a_single_voter_gets_a_learner_first),
        cmocka_unit_test(test_stock_etcd_does_not_promote),
        cmocka_unit_test(test_a_dead_member_is_removed_before_another_is_added),
        cmocka_unit_test(test_a_running_member_is_replaced_by_adding_the_new_one_first),
        cmocka_unit_test(test_a_stalled_cluster_gets_cures_that_work),
        cmocka_unit_test(test_scenarios_agree_with_every_cell),
        cmocka_unit_test(test_member_list_is_read),
        cmocka_unit_test(test_mistakes_are_told),
        cmocka_unit_test(test_initial_cluster_is_out_of_date_after_a_second_addition),
        cmocka_unit_test(test_too_many_orders_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

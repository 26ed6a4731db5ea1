/* Turns of a simulated process that consist of several callbacks. */
#include <string.h>

#include "host_fixture.h"

static struct env_disk_req requests[2];
static struct env_timer timer;
static char order[16]; /* d: a disk request was done, t: the timer fired, e: the turn ended */
static size_t steps;

static void step(char what)
{
    assert_true(steps + 1 < sizeof(order));
    order[steps++] = what;
    order[steps] = '\0';
}

static void done(struct env_disk_req *req, int status)
{
    (void)req;
    (void)status;
    step('d');
}

static void fire(struct env_timer *at)
{
    (void)at;
    step('t');
}

static void turn_end(void *data)
{
    (void)data;
    step('e');
}

static void ask_twice(struct env *env)
{
    steps = 0;
    env_at_turn_end(env, turn_end, NULL);
    for (int i = 0; i < 2; i++) {
        requests[i] = (struct env_disk_req){.done = done};
        env_disk_stat(env, &requests[i], "file");
    }
}

static void ask_and_set_timer(struct env *env)
{
    ask_twice(env);
    timer = (struct env_timer){.fire = fire};
    env_timer_set(env, &timer, env_now_ns(env) + SEC_NS);
}

/* Starts the program, pauses it after its first turn, and resumes it when its events are due. */
static void pause_for(struct fixture *f, void (*start)(struct env *env), int64_t ns)
{
    begin_program(f, start);
    run_for(f, 0);
    node_pause(f->node);
    run_for(f, ns);
    assert_string_equal(order, "e");
    node_resume(f->node);
    run_for(f, 10 * SEC_NS);
}

static void test_idle_process_ends_its_turn_after_each_callback(void **state)
{
    struct fixture *f = *state;
    host_cpu_slow(f->host, 1, 0);
    run_program(f, ask_twice);
    assert_string_equal(order, "edede");
}

static void test_events_that_have_waited_are_one_turn(void **state)
{
    pause_for(*state, ask_twice, SEC_NS / 2);
    assert_string_equal(order, "edde");
}

static void test_busy_process_gets_its_events_in_one_turn(void **state)
{
    struct fixture *f = *state;
    host_cpu_slow(f->host, 1, 3600 * SEC_NS);
    begin_program(f, ask_twice);
    run_for(f, 2 * 3600 * SEC_NS);
    assert_string_equal(order, "edde");
}

static void test_timers_have_a_turn_of_their_own(void **state)
{
    pause_for(*state, ask_and_set_timer, 2 * SEC_NS);
    assert_string_equal(order, "eddete");
}

static void test_crash_of_a_busy_process_does_not_delay_the_next_one(void **state)
{
    struct fixture *f = *state;
    host_cpu_slow(f->host, 1, 3600 * SEC_NS);
    begin_program(f, ask_twice);
    run_for(f, MS_NS);
    node_crash(f->node);
    host_cpu_heal(f->host);
    run_program(f, ask_twice);
    assert_int_equal(steps > 0 && order[steps - 1] == 'e', 1);
    assert_non_null(strchr(order, 'd'));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOST_CASE(test_idle_process_ends_its_turn_after_each_callback),
        HOST_CASE(test_events_that_have_waited_are_one_turn),
        HOST_CASE(test_busy_process_gets_its_events_in_one_turn),
        HOST_CASE(test_timers_have_a_turn_of_their_own),
        HOST_CASE(test_crash_of_a_busy_process_does_not_delay_the_next_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

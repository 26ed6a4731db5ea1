/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "polling/views.h"

struct member {
    struct observer observer;
    struct view view;
    size_t events[OBS_KIND_COUNT];
    index_t config_index;
};

static void on_event(struct observer *observer, const struct obs_event *e)
{
    struct member *m = (struct member *)observer;
    m->events[e->kind]++;
    m->config_index = e->kind == OBS_CONFIG ? e->config.index : m->config_index;
}

static void show(struct member *m, struct newest_config *newest, index_t applied, size_t voters)
{
    struct polled state = {.id = 1, .leader = 1, .term = 2, .commit = applied, .applied = applied};
    for (; state.config.voter_count < voters; state.config.voter_count++) {
        state.config.voters[state.config.voter_count] = state.config.voter_count + 1;
    }
    m->observer.event = on_event;
    m->view.observer = &m->observer;
    view_update(&m->view, newest, &state);
}

static void test_only_changes_are_reported(void **state)
{
    struct newest_config newest = {.index = 0};
    struct member a = {.config_index = 0};
    (void)state;
    show(&a, &newest, 5, 3);
    show(&a, &newest, 5, 3);
    show(&a, &newest, 9, 3);
    assert_int_equal(a.events[OBS_PUBLISHED], 1);
    assert_int_equal(a.events[OBS_ROLE], 1);
    assert_int_equal(a.events[OBS_CONFIG], 1);
    assert_int_equal(a.events[OBS_APPLY], 2);
}

static void test_the_configuration_of_a_lagging_member_is_not_the_newest(void **state)
{
    struct newest_config newest = {.index = 0};
    struct member a = {.config_index = 0};
    struct member b = {.config_index = 0};
    (void)state;
    show(&a, &newest, 20, 4);
    show(&b, &newest, 10, 3);
    assert_true(b.config_index < a.config_index);
    show(&b, &newest, 15, 4);
    assert_int_equal(b.config_index, a.config_index);
}

static void test_a_member_that_skips_an_undone_change_has_the_newest_configuration(void **state)
{
    struct newest_config newest = {.index = 0};
    struct member a = {.config_index = 0};
    struct member b = {.config_index = 0};
    (void)state;
    show(&b, &newest, 10, 3);
    show(&a, &newest, 11, 4);
    show(&a, &newest, 12, 3);
    show(&b, &newest, 12, 3);
    assert_int_equal(a.config_index, 12);
    assert_int_equal(b.config_index, 12);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_changes_are_reported),
        cmocka_unit_test(test_the_configuration_of_a_lagging_member_is_not_the_newest),
        cmocka_unit_test(test_a_member_that_skips_an_undone_change_has_the_newest_configuration),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include "base/fmt.h"
#include "polling/views.h"

struct member {
    struct observer observer;
    struct view view;
    size_t events[OBS_KIND_COUNT];
    index_t config_index;
    revision_t revision;
};

static void on_event(struct observer *observer, const struct obs_event *e)
{
    struct member *m = (struct member *)observer;
    m->events[e->kind]++;
    m->revision = e->kind == OBS_APPLY ? e->apply.revision : m->revision;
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

static void test_an_old_revision_is_not_reported_with_a_new_index(void **state)
{
    struct newest_config newest = {.index = 0};
    struct member a = {.observer.event = on_event, .view.observer = &a.observer, .revision = -1};
    struct polled poll = {.id = 1, .applied = 9, .revision = 4, .revision_is_old = true};
    (void)state;
    view_update(&a.view, &newest, &poll);
    assert_int_equal(a.revision, 0);
    poll.revision_is_old = false;
    view_update(&a.view, &newest, &poll);
    assert_int_equal(a.revision, 4);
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

/* A member with the ID 1, and the roles, votes and commits that were reported of it. */
struct told {
    struct observer observer;
    struct view view;
    struct newest_config newest;
    char text[512];
};

static void on_told(struct observer *observer, const struct obs_event *e)
{
    struct told *t = (struct told *)observer;
    char *end = t->text + strlen(t->text);
    size_t room = sizeof(t->text) - (size_t)(end - t->text);
    if (e->kind == OBS_ROLE) {
        fmt(end, room, "%s %d/%d; ", obs_role_name(e->role.role), (int)e->role.term,
            (int)e->role.leader);
    } else if (e->kind == OBS_VOTE) {
        fmt(end, room, "vote %d/%d; ", (int)e->vote.term, (int)e->vote.candidate);
    } else if (e->kind == OBS_COMMIT) {
        fmt(end, room, "commit %d; ", (int)e->commit.index);
    } else if (e->kind == OBS_BOOT) {
        fmt(end, room, "boot; ");
    }
}

static void send_to_2(struct told *t, enum etcd_message_type type, term_t term, index_t commit)
{
    const struct etcd_message m = {
        .type = type, .from = 1, .to = 2, .term = term, .commit = commit};
    view_message(&t->view, &m, true);
}

static void answer(struct told *t, term_t applied_term, member_id_t leader)
{
    view_update(&t->view, &t->newest,
                &(struct polled){.id = 1, .leader = leader, .term = applied_term});
    t->view.poll_is_outdated = false;
}

static void test_messages_show_an_election_before_any_poll(void **state)
{
    struct told t = {.observer.event = on_told, .view.observer = &t.observer};
    (void)state;
    send_to_2(&t, ETCD_PRE_VOTE_RESULT, 9, 0); /* has the term of the other member */
    send_to_2(&t, ETCD_PRE_VOTE, 5, 0);
    send_to_2(&t, ETCD_VOTE, 5, 0);
    send_to_2(&t, ETCD_APPEND, 5, 7);
    send_to_2(&t, ETCD_APPEND, 5, 8);
    assert_string_equal(t.text, "boot; pre-candidate 4/0; candidate 5/0; vote 5/1; leader 5/1; "
                                "commit 7; commit 8; ");
}

static void test_a_follower_campaigns_again_only_with_a_pre_vote_for_its_leader(void **state)
{
    struct told t = {.observer.event = on_told, .view.observer = &t.observer};
    const struct etcd_message to_3 = {.type = ETCD_PRE_VOTE, .from = 1, .to = 3, .term = 5};
    (void)state;
    send_to_2(&t, ETCD_HEARTBEAT_RESULT, 4, 0);
    view_message(&t.view, &to_3, true);
    send_to_2(&t, ETCD_HEARTBEAT_RESULT, 4, 0);
    view_message(&t.view, &to_3, true);
    assert_string_equal(t.text, "boot; follower 4/2; pre-candidate 4/0; follower 4/2; ");
    send_to_2(&t, ETCD_PRE_VOTE, 5, 0);
    assert_string_equal(t.text,
                        "boot; follower 4/2; pre-candidate 4/0; follower 4/2; pre-candidate 4/0; ");
}

static void test_late_messages_and_polls_change_nothing(void **state)
{
    struct told t = {.observer.event = on_told, .view.observer = &t.observer};
    (void)state;
    send_to_2(&t, ETCD_HEARTBEAT, 5, 0);
    answer(&t, 4, 0);
    send_to_2(&t, ETCD_HEARTBEAT_RESULT, 4, 0);
    answer(&t, 4, 1);
    assert_string_equal(t.text, "boot; leader 5/1; ");
    answer(&t, 4, 0); /* it has stepped down, which no message shows */
    send_to_2(&t, ETCD_HEARTBEAT, 5, 0);
    assert_string_equal(t.text, "boot; leader 5/1; follower 5/0; ");
}

static void test_a_candidate_that_gets_a_higher_term_follows(void **state)
{
    struct told t = {.observer.event = on_told, .view.observer = &t.observer};
    const struct etcd_message m = {.type = ETCD_VOTE, .from = 3, .to = 1, .term = 7};
    (void)state;
    send_to_2(&t, ETCD_VOTE, 5, 0);
    t.view.poll_is_outdated = false;
    answer(&t, 6, 0);
    view_message(&t.view, &m, false);
    answer(&t, 7, 0);
    assert_string_equal(t.text, "boot; candidate 5/0; vote 5/1; candidate 6/0; follower 7/0; ");
}

static void test_a_follower_that_cannot_send_has_the_term_of_its_leader(void **state)
{
    struct told t = {.observer.event = on_told, .view.observer = &t.observer};
    const struct etcd_message m = {.type = ETCD_HEARTBEAT, .from = 3, .to = 1, .term = 6};
    (void)state;
    view_message(&t.view, &m, false);
    answer(&t, 4, 2);
    answer(&t, 4, 3);
    assert_string_equal(t.text, "boot; follower 4/2; follower 6/3; ");
}

static void test_plain_entries_begin_after_a_gap_a_change_or_a_snapshot(void **state)
{
    static const struct {
        struct etcd_message message;
        struct plain_entries plain;
    } steps[] = {{{.type = ETCD_APPEND, .previous = 4, .index = 6}, {4, 6}},
                 {{.type = ETCD_APPEND, .previous = 6, .index = 9}, {4, 9}},
                 {{.type = ETCD_APPEND, .previous = 6, .index = 8, .change = 7}, {7, 9}},
                 {{.type = ETCD_APPEND, .previous = 1, .index = 3, .change = 2}, {7, 9}},
                 {{.type = ETCD_SNAPSHOT, .index = 20}, {20, 20}}};
    struct view view = {.id = 0};
    (void)state;
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        view_message(&view, &steps[i].message, false);
        assert_memory_equal(&view.plain, &steps[i].plain, sizeof(view.plain));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_plain_entries_begin_after_a_gap_a_change_or_a_snapshot),
        cmocka_unit_test(test_messages_show_an_election_before_any_poll),
        cmocka_unit_test(test_a_follower_campaigns_again_only_with_a_pre_vote_for_its_leader),
        cmocka_unit_test(test_late_messages_and_polls_change_nothing),
        cmocka_unit_test(test_a_candidate_that_gets_a_higher_term_follows),
        cmocka_unit_test(test_a_follower_that_cannot_send_has_the_term_of_its_leader),
        cmocka_unit_test(test_an_old_revision_is_not_reported_with_a_new_index),
        cmocka_unit_test(test_only_changes_are_reported),
        cmocka_unit_test(test_the_configuration_of_a_lagging_member_is_not_the_newest),
        cmocka_unit_test(test_a_member_that_skips_an_undone_change_has_the_newest_configuration),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

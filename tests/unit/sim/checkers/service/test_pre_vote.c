/* The roles that etcd's messages show, against the flag --pre-vote. */
#include "support/told.h"

#include "journal/rule_results.h"
#include "service/service.h"
#include "systems/systems.h"

struct state {
    enum obs_role role;
    term_t term;
    member_id_t leader;
};

/* True if the flag is blamed after a member has gone through these three states. */
static bool is_blamed(struct state first, struct state second, struct state third)
{
    static const bool reads_messages = true;
    static const struct target target = {.etcd = true, .simulated = true, .version = "etcd 3.7.1"};
    struct flag flag = {.name = "pre-vote", .value = "true"};
    struct member_spec spec = {.name = "n1"};
    const struct scenario scenario = {.members = &spec, .member_count = 1, .flags = {&flag, 1}};
    const struct state states[] = {first, second, third};
    struct engine engine = {0};
    struct mem_pool *pool = mem_pool_new(1 << 26, -1);
    struct journal *journal = journal_new(mem_pool_mem(pool), system_of(&target));
    journal->engine = &engine;
    journal->s = journal->given = &scenario;
    journal->options.target = &target;
    journal->platform.reads_messages = &reads_messages;
    journal->member_count = 1;
    struct member_view *m = &journal->members[0];
    *m = (struct member_view){.spec = &spec, .id = 1, .running = true, .config.voter_count = 3};
    struct facts facts = {.journal = journal};
    struct service_checkers *checkers = service_new(&facts);
    for (size_t i = 0; i < 3; i++) {
        m->role = states[i].role;
        m->term = states[i].term;
        m->leader = states[i].leader;
        service_observed(checkers, m, &(struct obs_event){.kind = OBS_ROLE});
    }
    bool has_failed = rule_has_failed(journal, RULE_FLAG);
    mem_pool_free(pool);
    return has_failed;
}

#define ASKS(term)            ((struct state){OBS_PRE_CANDIDATE, term, 0})
#define FOLLOWS(term, leader) ((struct state){OBS_FOLLOWER, term, leader})
#define CAMPAIGNS(term)       ((struct state){OBS_CANDIDATE, term, 0})

/* Its rejection has the new term, and leaves before its requests for votes. */
static void test_a_candidate_may_first_reject_the_pre_vote_of_a_rival(void **state)
{
    (void)state;
    assert_false(is_blamed(ASKS(2), FOLLOWS(3, 0), CAMPAIGNS(3)));
}

/* A response to the old leader has waited for its connection, and leaves after the pre-votes. */
static void test_a_late_message_does_not_undo_the_pre_votes(void **state)
{
    (void)state;
    assert_false(is_blamed(ASKS(2), FOLLOWS(2, 7), CAMPAIGNS(3)));
}

static void test_a_follower_needs_new_pre_votes_to_campaign(void **state)
{
    (void)state;
    assert_true(is_blamed(FOLLOWS(2, 0), FOLLOWS(3, 0), CAMPAIGNS(3)));
    assert_true(is_blamed(ASKS(2), FOLLOWS(3, 7), CAMPAIGNS(4)));
    assert_true(is_blamed(ASKS(2), FOLLOWS(4, 0), CAMPAIGNS(5)));
    assert_true(is_blamed(ASKS(2), FOLLOWS(3, 0), CAMPAIGNS(4)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_candidate_may_first_reject_the_pre_vote_of_a_rival),
        cmocka_unit_test(test_a_late_message_does_not_undo_the_pre_votes),
        cmocka_unit_test(test_a_follower_needs_new_pre_votes_to_campaign),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Answers that no correct member gives, for rules that no other test breaks. */
#include "support/changed.h"

#include "pb/rpc.pb-c.h"
#include "systems/checker.h"

#define HEAD "version: 2\nscenario: t\n"

/* Makes the last request look acknowledged at once. */
static void acknowledge(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct op *op = &journal->ops.items[journal->ops.count - 1];
    op->outcome = LOAD_OK;
    op->return_ns = op->call_ns + 10 * MS_NS;
}

static void test_no_write_passes_without_a_quorum(void **state)
{
    (void)state;
#define DOWN(members)                                                                       \
    HEAD "members: [n1, n2, n3]\nleader: n1\nuntil: 9s\nsettle: none\ntimeline: [{at: 0s, " \
         "ctl: put a 1}, {at: 1s, crash: " members "}, {at: 2s, ctl: put a 2}]\n"
    play_changed(DOWN("[n2, n3]"), 8 * SEC_NS, acknowledge, "oracle/cannot/writes");
    BROKEN(RULE_CANNOT);
    play_changed(DOWN("n3"), 8 * SEC_NS, acknowledge, "");
}

/* Gives the last put a revision that only an application with unread calls can explain. */
static void add_revisions(struct engine_event *event)
{
    static const char *const application[] = {"true", NULL};
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_PUT);
    Etcdserverpb__PutResponse *response = call_response(call, journal->mem);
    response->header->revision = 40000000;
    replace_answer(journal, call, response);
    journal->options.apps.beside = application;
    journal->lacks_app_calls = true;
}

static void test_a_run_whose_answers_cannot_be_ordered_is_undecided(void **state)
{
    (void)state;
    play_changed(HEAD "members: [n1]\nuntil: 2s\ntimeline: [{at: 0s, ctl: put a 1}]\n", SEC_NS,
                 add_revisions, "linearizability/undecided");
    BROKEN(RULE_DECIDED);
}

/* Gives two members one URL in the answer to an addition, before its command has ended. */
static void repeat_url(struct engine_event *event)
{
    struct journal *journal = run_of(event)->journal;
    struct call *call = last_call(journal, METHOD_MEMBER_ADD);
    if (call == NULL || call->end != CALL_END_OK) {
        engine_set(journal->engine, event, journal_now(journal) + 100);
        return;
    }
    Etcdserverpb__MemberAddResponse *response = call_response(call, journal->mem);
    response->members[0]->peerurls[0] = response->members[1]->peerurls[0];
    replace_answer(journal, call, response);
}

static void test_an_added_member_has_a_url_of_its_own(void **state)
{
    (void)state;
    play_changed(HEAD
                 "members: [n1]\nuntil: 2s\n"
                 "timeline: [{at: 1s, ctl: 'member add n2 --learner --peer-urls=${n2.peer}'}]\n",
                 SEC_NS, repeat_url, "config/one-url");
    BROKEN(RULE_ONE_URL);
}

/* Checks the backups of the last second of a passing run again, after a change of the first key
 * that a read has shown. The checker of answers would object first if the change were made during
 * the run. */
static void compare_backups(const char *text)
{
    struct fixture f;
    setup(&f, text, false);
    go(&f);
    assert_int_equal(run_summary(f.run).verdict, VERDICT_PASS);
    struct journal *journal = f.run->journal;
    struct call *call = journal->calls.calls.items;
    Etcdserverpb__RangeResponse *response = NULL;
    for (; response == NULL || response->n_kvs == 0; call++) {
        response = call->method == METHOD_RANGE ? call_response(call, journal->mem) : NULL;
    }
    response->kvs[0]->version++;
    replace_answer(journal, call - 1, response);
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        call = &journal->calls.calls.items[i];
        if (call->method == METHOD_SNAPSHOT && call->sent_ns < journal->end_ns - SEC_NS) {
            call->end = CALL_END_ABANDONED;
        }
    }
    journal->tally = (struct rule_tally){0};
    check_backups(f.run->checkers->facts);
    evidence_note(&journal->tally);
    teardown(&f);
}

#define BACKUPS(until)                      \
    HEAD "members: [n1, n2]\nuntil: " until \
         "\nload: [{rate: 400/s open}, {mix: {random-maintenance: 1}, rate: 100/s open}]\n"

static void test_a_backup_is_compared_only_with_near_answers(void **state)
{
    (void)state;
    compare_backups(BACKUPS("3s"));
    BROKEN(RULE_BACKUP);
    BEYOND(EXEMPTION_FAR_ANSWERS);
    compare_backups(BACKUPS("6s"));
    EXEMPTED(EXEMPTION_FAR_ANSWERS);
}

static void test_a_backup_is_compared_unless_the_cluster_was_forced(void **state)
{
    (void)state;
#define RESTART(down, flags, expect)                                                          \
    BACKUPS("3s")                                                                             \
    "timeline: [{at: 500ms, crash: " down "}, {at: 600ms, start: {member: n1, flags: {" flags \
    "}}" expect "}]\n"
    compare_backups(RESTART("[n1, n2]", "force-new-cluster: true", ", expect: {lost: '>= 0'}"));
    UNCHECKED(RULE_BACKUP, NEEDS_ONE_EPOCH);
    compare_backups(RESTART("n1", "", ""));
    BROKEN(RULE_BACKUP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_write_passes_without_a_quorum),
        cmocka_unit_test(test_a_run_whose_answers_cannot_be_ordered_is_undecided),
        cmocka_unit_test(test_an_added_member_has_a_url_of_its_own),
        cmocka_unit_test(test_a_backup_is_compared_only_with_near_answers),
        cmocka_unit_test(test_a_backup_is_compared_unless_the_cluster_was_forced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

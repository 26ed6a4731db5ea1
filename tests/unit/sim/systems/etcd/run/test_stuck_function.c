/* The function that the identifier of a stall names, for forged samples of goroutines. */
#include "goroutines.h"
#include "journal/stalls.h"
#include "journals.h"

#define ETCD           "go.etcd.io/etcd/server/v3/"
#define PUT            "\tgo.etcd.io/etcd/api/v3/etcdserverpb._KV_Put_Handler\n"

#define SYNCS_WAL      "syscall.Syscall\t" ETCD "wal.(*WAL).sync\n"
#define SYNCS_DATABASE "syscall.Syscall\tgo.etcd.io/bbolt.fdatasync\n"
#define AWAITS_WAL     "runtime.chanrecv\t" ETCD "etcdserver.(*EtcdServer).applyAll\n"
#define AWAITS_LOCK    "sync.(*Mutex).Lock\t" ETCD "mvcc.(*store).Write\n"
#define AWAITS_QUORUM \
    "runtime.selectgo\t" ETCD "etcdserver.(*EtcdServer).processInternalRaftRequestOnce" PUT
#define HANGS "time.Sleep\t" ETCD "v3rpc.(*kvServer).Put" PUT

static void assert_cause(enum rule_name rule, const char *stacks, const char *expected)
{
    begin("3.5.30");
    struct buf function = {.mem = mem};
    unsigned rank = goroutines_find_stuck(slice_str(stacks), &function);
    *PUSH(journal, journal->audit.stacks) = (struct stack_sample){
        .text = "", .stuck_function = function.len > 0 ? buf_cstr(&function) : NULL, .rank = rank};
    fails(RULE_SETTLE, "stalled");
    journal->failures.items->row = rule_at(rule);
    stalls_name_causes(journal);
    assert_string_equal(journal->failures.items->cause.name, expected);
    mem_pool_free(pool);
}

static void test_an_fsync_in_progress_is_not_the_cause(void **state)
{
    (void)state;
    assert_cause(RULE_SETTLE, SYNCS_DATABASE AWAITS_LOCK, "no-stuck-goroutine");
    assert_cause(RULE_SETTLE, SYNCS_WAL AWAITS_WAL, "no-stuck-goroutine");
    assert_cause(RULE_SETTLE, SYNCS_DATABASE AWAITS_LOCK HANGS, "v3rpc.kvServer.Put");
}

static void test_a_wait_that_no_fsync_explains_is_the_cause(void **state)
{
    (void)state;
    assert_cause(RULE_SETTLE, AWAITS_WAL AWAITS_QUORUM, "etcdserver.EtcdServer.applyAll");
    assert_cause(RULE_SETTLE, SYNCS_WAL AWAITS_LOCK, "mvcc.store.Write");
}

static void test_a_waiting_request_is_not_the_cause_of_a_failed_election(void **state)
{
    (void)state;
    assert_cause(RULE_ELECTION_ENDS, AWAITS_QUORUM, "no-stuck-goroutine");
    assert_cause(RULE_ELECTION_ENDS, AWAITS_QUORUM AWAITS_LOCK, "mvcc.store.Write");
    assert_cause(RULE_SETTLE, AWAITS_QUORUM,
                 "etcdserver.EtcdServer.processInternalRaftRequestOnce");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_fsync_in_progress_is_not_the_cause),
        cmocka_unit_test(test_a_wait_that_no_fsync_explains_is_the_cause),
        cmocka_unit_test(test_a_waiting_request_is_not_the_cause_of_a_failed_election),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

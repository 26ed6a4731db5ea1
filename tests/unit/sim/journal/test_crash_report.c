/* The message of a crash is found in the formats of common runtimes and servers. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "journal/crash_lines.h"
#include "journal/crash_report.h"
#include "journal/exit_output.h"
#include "journal/journal.h"

#define BEFORE "INFO a fatal mistake would be to stop here\n"

/* The output is `head`, 300 times `frame`, and `tail`. An empty `wanted` stands for no report. */
static void assert_message(int code, const char *head, const char *frame, const char *tail,
                           const char *wanted)
{
    struct mem_pool *pool = mem_pool_new(1 << 20, 0);
    struct buf printed = {.mem = mem_pool_mem(pool)};
    struct crash_report report = {.lines = {.mem = printed.mem}, .message = {.mem = printed.mem}};
    buf_add_str(&printed, head);
    for (int i = 0; i < 300; i++) {
        buf_add_str(&printed, frame);
    }
    buf_add_str(&printed, tail);
    assert_int_equal(crash_report_find(buf_slice(&printed), buf_slice(&printed), code, &report),
                     *wanted != '\0');
    if (report.message.len == 0) {
        buf_add_slice(&report.message, last_lines_of(slice_str(buf_cstr(&report.lines)), 1));
    }
    assert_string_equal(buf_cstr(&report.message), wanted);
    mem_pool_free(pool);
}

static void test_panics_and_exceptions(void **state)
{
    (void)state;
    assert_message(101, "thread 'main' panicked at src/a.rs:1:2:\nno entry\nstack backtrace:\n",
                   "   7: core::panicking::panic_fmt\n", "note: Some details are omitted\n",
                   "no entry. It panicked at a.rs:1:2");
    assert_message(-SIGABRT, BEFORE "thread 'w' panicked at 'no entry', src/a.rs:1:2\n",
                   "  frame\n", "", "panicked at 'no entry', src/a.rs:1:2");
    assert_message(-SIGABRT,
                   "terminate called after throwing an instance of 'Gap'\n  what():  no entry\n",
                   "  frame\n", "", "no entry");
    assert_message(1, "Exception in thread \"main\" java.io.IOException: no entry\n",
                   "\tat a.B.c(B.java:1)\n", "\t... 3 more\n",
                   "Exception in thread \"main\" java.io.IOException: no entry");
}

static void test_dumps_of_crash_handlers(void **state)
{
    (void)state;
    assert_message(
        -SIGABRT,
        "InnoDB: Assertion failure in file a.cc line 1\nInnoDB: Failing assertion: page\n"
        "[ERROR] mysqld got signal 6 ;\n",
        "Max open files 1024\n", "", "assertion: page");
    assert_message(-SIGSEGV,
                   "=== VALKEY BUG REPORT START ===\n1:M # === ASSERTION FAILED ===\n"
                   "1:M # ==> a.c:1 'myself' is not true\n",
                   "used_memory:1\n", "", "a.c:1 'myself' is not true");
    assert_message(-SIGABRT,
                   "{\"s\":\"F\",\"ctx\":\"conn\",\"msg\":\"Invariant failure\",\"expr\":\"ok\"}\n"
                   "{\"s\":\"F\",\"msg\":\"Got signal: 6\"}\n",
                   "{\"s\":\"I\",\"msg\":\"Frame\"}\n", "", "Invariant failure,expr:ok}");
    assert_message(-SIGSEGV, "INFO serving\nmysqld got signal 11 ;\n", "Fatal hint\n", "",
                   "mysqld got signal 11 ;");
    assert_message(-SIGABRT, "no entry\nmysqld got signal 6 ;\n", "Fatal hint\n", "", "no entry");
}

static void test_any_line_before_frames(void **state)
{
    (void)state;
    assert_message(-SIGABRT, "no entry\nBacktrace:\n", "#12 0x7f00 in fatal_error ()\n", "\n",
                   "no entry");
    assert_message(1, BEFORE "no entry\n", "server(main+0x1f) [0x4000]\n", "", "no entry");
}

static void test_the_message_is_the_one_that_has_ended_the_process(void **state)
{
    (void)state;
    assert_message(101, "panicked at a.rs:1:2:\nno metrics\n", "INFO serving\n",
                   "panicked at b.rs:1:2:\nno entry\n"
                   "panicked at c.rs:1:2:\nunwrap on PoisonError\n",
                   "no entry. It panicked at b.rs:1:2");
    assert_message(101, "panicked at b.rs:1:2:\nassertion `left == right` failed\n", "  1: a::b\n",
                   "", "assertion `left == right` failed. It panicked at b.rs:1:2");
    assert_message(-SIGABRT, "panicked at a.rs:1:2:\nFATAL: no metrics\n", "INFO serving\n",
                   "no entry\n", "");
    assert_message(-SIGABRT, "panic_on_oom=false\nnon-fatal: slow\nbad block [0x1f00]\n",
                   "server[0x4000]\n", "", "bad block [0x1f00]");
}

static void test_ordinary_exits_have_no_report(void **state)
{
    (void)state;
    assert_message(1, BEFORE, "INFO serving\n", "no entry\n", "");
    assert_message(1, "Error: cannot start\nCaused by:\n", "    1: cannot open the log\n", "", "");
    assert_message(0, "thread 'w' panicked at src/a.rs:1:2:\nbad request\n", "", "done\n", "");
    assert_message(1, "INFO serving\n0x1f00 is no block\n", "", "", "");
    assert_message(-SIGABRT, "", "", "", "");
}

static void test_only_an_errno_stands_for_a_disk_error(void **state)
{
    static const char *const errors[] = {"InnoDB: fdatasync() returned 5",
                                         "fsync() returned -5.",
                                         "cannot write (errno=5)",
                                         "{\"errno\":5,\"op\":\"write\"}",
                                         "failed (OS error 5)",
                                         "Operating system error number 5 in a file operation",
                                         "write: Input/output error"};
    static const char *const others[] = {"fdatasync() returned 50",
                                         "fsync() returned 5.2 s late",
                                         "fsync() returned 5ms late",
                                         "write() returned 5",
                                         "apply() returned 5",
                                         "raft error 5",
                                         "paxos error 5",
                                         "errno 15",
                                         "errno=0, 5 entries",
                                         "errno\n5 entries",
                                         "got signal 5",
                                         "errno"};
    (void)state;
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        assert_true(last_words_name_error(slice_str(errors[i]), "input/output error", 5));
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_false(last_words_name_error(slice_str(others[i]), "input/output error", 5));
    }
}

static void test_a_later_error_or_fault_comes_before_a_survived_message(void **state)
{
    (void)state;
    assert_message(-SIGABRT, "FATAL no port\nINFO serving\nERROR gap\n", "a[0x4000]\n", "",
                   "ERROR gap. Earlier: FATAL no port");
    assert_message(-SIGABRT, "panicked at a.rs:1:2:\nno port\nnote: run with it\ngap\n",
                   "a[0x4000]\n", "", "gap. Earlier: no port. It panicked at a.rs:1:2");
    assert_message(-SIGABRT, "panicked at a.rs:1:2:\nno port\n", " INFO serving\n", "gap\n", "");
    assert_message(-SIGABRT, "FATAL no port\n", "[0x7f12ab] serving\n", "gap\n", "");
    assert_message(-SIGABRT,
                   "FATAL no port\n# A fatal error has been detected by the JRE:\n#\n"
                   "# SIGSEGV (0xb)\n# Problematic frame:\n# C [a.so+0x1] put\n",
                   "#\n", "", "# SIGSEGV (0xb). # C [a.so+0x1] put");
    assert_message(1, "Exception in thread \"main\" a.B: no server\nCaused by: a.C: no log\n",
                   "\tat a.B.c(B.java:1)\n", "Caused by: a.D: gap\n\t... 3 more\n",
                   "Exception in thread \"main\" a.B: no server. Caused by: a.D: gap");
}

#define EIO_TEXT "Input/output error"
#define FRAMES   "server(main+0x1f) [0x4000]\n#1 0x4000 in main ()\n  2: a::b\n"

static bool aborts_for_disk(const char *output)
{
    return crash_log_ends_with_error(crash_log_of(slice_str(output), -SIGABRT), EIO_TEXT, 5);
}

static void test_only_the_message_and_the_errors_next_to_it_explain_an_abort(void **state)
{
    static const char *const explained[] = {
        "cannot write: " EIO_TEXT "\n" FRAMES,
        "[ERROR] [FATAL] InnoDB: fdatasync() returned 5\n[ERROR] mysqld got signal 6 ;\nhints\n",
        "ERROR write: " EIO_TEXT "\nFATAL cannot continue\n" FRAMES,
        "# fsync: " EIO_TEXT
        "\n!!!\nRAFT PANIC\n!!!\n\nno log\n= BUG REPORT START =\nsignal: 6\nend\n",
        "fsync: " EIO_TEXT "\nFATAL cannot continue\nsee the manual\n" FRAMES,
        "F0102 a.cc:1] Check failed: ok " EIO_TEXT "\n*** Check failure stack trace: ***\n"
        "    @ 0x4000 a::b()\n*** Aborted at 1\n*** SIGABRT received\n",
        "=== VALKEY BUG REPORT START ===\n# Guru Meditation: " EIO_TEXT "\nused_memory:1\n",
        "got signal 1\nterminate called after throwing\n  what():  " EIO_TEXT "\n" FRAMES};
    static const char *const unexplained[] = {
        "WARN " EIO_TEXT "\n" FRAMES,
        "cannot write (errno=5), retrying\n",
        "WARN " EIO_TEXT "\nFATAL gap\n" FRAMES,
        "ERROR " EIO_TEXT "\ngap\n" FRAMES,
        "fsync: " EIO_TEXT ", retrying\nPANIC\ngap\n" FRAMES,
        "fsync: " EIO_TEXT "\nPANIC\ndouble free or corruption\n" FRAMES,
        "fsync: " EIO_TEXT "\nPANIC\nno log\n= BUG REPORT START =\ncrashed by signal: 11\n",
        "ERROR " EIO_TEXT "\nINFO serving\nFATAL gap\n" FRAMES,
        "FATAL " EIO_TEXT "\n[0x7f12ab] serving\n",
        "FATAL " EIO_TEXT "\n0x7f12ab the log has a gap\n",
        "FATAL " EIO_TEXT "\n INFO serving\n",
        "ERROR " EIO_TEXT "\ngot signal 11\n" FRAMES,
        "ERROR " EIO_TEXT "\n=== REDIS BUG REPORT START ===\ncrashed by signal: 11\n",
        "ERROR " EIO_TEXT "\n# A fatal error has been detected by the JRE:\n# Internal Error\n",
        "ERROR " EIO_TEXT "\n==1==ERROR: AddressSanitizer: heap-use-after-free\n" FRAMES,
        "ERROR " EIO_TEXT "\nF0102 a.cc:1] Check failed: commit <= last\n" FRAMES,
        "ERROR " EIO_TEXT "\n{\"s\":\"F\",\"msg\":\"Invariant failure\"}\n" FRAMES};
    (void)state;
    for (size_t i = 0; i < sizeof(explained) / sizeof(explained[0]); i++) {
        assert_true(aborts_for_disk(explained[i]));
    }
    for (size_t i = 0; i < sizeof(unexplained) / sizeof(unexplained[0]); i++) {
        assert_false(aborts_for_disk(unexplained[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_panics_and_exceptions),
        cmocka_unit_test(test_dumps_of_crash_handlers),
        cmocka_unit_test(test_any_line_before_frames),
        cmocka_unit_test(test_the_message_is_the_one_that_has_ended_the_process),
        cmocka_unit_test(test_a_later_error_or_fault_comes_before_a_survived_message),
        cmocka_unit_test(test_only_the_message_and_the_errors_next_to_it_explain_an_abort),
        cmocka_unit_test(test_ordinary_exits_have_no_report),
        cmocka_unit_test(test_only_an_errno_stands_for_a_disk_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

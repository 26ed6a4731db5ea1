/* Several processes use one results file at the same time. */
#define _DEFAULT_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <sqlite3.h>

#include "base/mem.h"
#include "resultdb/read.h"

#define FILE_NAME "build-test-sharing.db"
#define WRITERS   8
#define ROUNDS    20

/* Called in each of several processes: opens the file when the pipe `wait_for` closes, so that all
 * do it at the same time. Returns 0 if the file was opened. */
static int open_at_once(int wait_for)
{
    struct mem_pool *pool = mem_pool_new(1 << 22, -1);
    struct resultdb *store = NULL;
    struct buf why;
    char byte;
    buf_init(&why, mem_pool_mem(pool));
    (void)!read(wait_for, &byte, 1);
    int err = resultdb_open(FILE_NAME, mem_pool_mem(pool), &store, &why);
    if (err != 0) {
        print_error("%s\n", buf_cstr(&why));
    }
    resultdb_close(store);
    mem_pool_free(pool);
    return err == 0 ? 0 : 1;
}

static void test_processes_that_make_the_same_file_all_succeed(void **state)
{
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        int ends[2];
        int failed = 0;
        unlink(FILE_NAME);
        assert_int_equal(pipe(ends), 0);
        for (int i = 0; i < WRITERS; i++) {
            pid_t child = fork();
            assert_true(child >= 0);
            if (child == 0) {
                close(ends[1]);
                _exit(open_at_once(ends[0]));
            }
        }
        close(ends[0]);
        close(ends[1]);
        for (int i = 0; i < WRITERS; i++) {
            int status = 0;
            assert_true(wait(&status) > 0);
            failed += status != 0;
        }
        assert_int_equal(failed, 0);
    }
    unlink(FILE_NAME);
}

/* Another process holds the file's lock for 200 ms when the reader opens it. */
static void test_a_reader_waits_for_a_writer(void **state)
{
    struct mem_pool *pool = mem_pool_new(1 << 22, -1);
    struct resultdb *store = NULL;
    struct resultdb_run run;
    struct buf why;
    sqlite3 *writer = NULL;
    (void)state;
    unlink(FILE_NAME);
    buf_init(&why, mem_pool_mem(pool));
    assert_int_equal(resultdb_open(FILE_NAME, mem_pool_mem(pool), &store, &why), 0);
    resultdb_close(store);
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        sqlite3_open(FILE_NAME, &writer);
        sqlite3_exec(writer, "BEGIN EXCLUSIVE", NULL, NULL, NULL);
        (void)!write(ends[1], "x", 1);
        usleep(200000);
        sqlite3_exec(writer, "COMMIT", NULL, NULL, NULL);
        _exit(0);
    }
    char byte;
    assert_int_equal(read(ends[0], &byte, 1), 1);
    assert_int_equal(resultdb_read_run(FILE_NAME, "x", mem_pool_mem(pool), &run, &why),
                     ERR_NOT_FOUND);
    assert_int_equal(waitpid(child, NULL, 0), child);
    close(ends[0]);
    close(ends[1]);
    mem_pool_free(pool);
    unlink(FILE_NAME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_processes_that_make_the_same_file_all_succeed),
        cmocka_unit_test(test_a_reader_waits_for_a_writer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

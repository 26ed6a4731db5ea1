/* A write with a sync is two requests to the simulated disk, so each of them can fail, and the
 * power can fail between them. */
#include <string.h>

#include "disk/fault.h"
#include "env/env.h"
#include "host_fixture.h"

#define TEXT "written"
#define ALL  1000000

/* The program's file and request, and the result of the request. */
static struct {
    struct env *env;
    struct env_file file;
    struct env_disk_req req;
    unsigned ended;
    int status;
} program;

static void ended(struct env_disk_req *req, int status)
{
    (void)req;
    program.ended++;
    program.status = status;
}

static void opened(struct env_disk_req *req, int status)
{
    const struct slice text = slice_str(TEXT);
    assert_int_equal(status, 0);
    req->done = ended;
    env_disk_write_sync(program.env, req, &program.file, 0, &text, 1);
}

static void start(struct env *env)
{
    memset(&program, 0, sizeof(program));
    program.env = env;
    program.req.done = opened;
    env_disk_open(env, &program.req, &program.file, "log", ENV_OPEN_WRITE | ENV_OPEN_CREATE);
}

/* Returns how many bytes of the file remain after a power failure that drops unsynced writes. */
static size_t bytes_left(struct fixture *f)
{
    uint8_t bytes[16];
    size_t count = 0;
    host_power_off(f->host);
    assert_int_equal(disk_read_durable(host_disk(f->host), "log", 0, bytes, sizeof(bytes), &count),
                     0);
    assert_memory_equal(bytes, TEXT, count);
    return count;
}

static struct disk *disk_that_drops_writes(const struct fixture *f)
{
    struct disk *disk = host_disk(f->host);
    disk_options(disk)->drop_ppm = ALL;
    disk_options(disk)->name_drop_ppm = 0;
    return disk;
}

static void test_written_bytes_are_durable(void **state)
{
    struct fixture *f = *state;
    (void)disk_that_drops_writes(f);
    run_program(f, start);
    assert_int_equal(program.ended, 1);
    assert_int_equal(program.status, 0);
    assert_false(program.req.sync_failed);
    assert_int_equal(bytes_left(f), strlen(TEXT));
}

static void test_failed_write_is_not_synced(void **state)
{
    struct fixture *f = *state;
    struct disk *disk = disk_that_drops_writes(f);
    disk_fail(disk, DISK_WRITE, 1, ERR_NO_SPACE, NULL);
    run_program(f, start);
    assert_int_equal(program.ended, 1);
    assert_int_equal(program.status, ERR_NO_SPACE);
    assert_false(program.req.sync_failed);
    assert_int_equal(disk_counts(disk)->requests[DISK_SYNC], 0);
}

static void test_failed_sync_is_told_from_a_failed_write(void **state)
{
    struct fixture *f = *state;
    disk_fail(disk_that_drops_writes(f), DISK_SYNC, 1, ERR_NO_SPACE, NULL);
    run_program(f, start);
    assert_int_equal(program.ended, 1);
    assert_int_equal(program.status, ERR_NO_SPACE);
    assert_true(program.req.sync_failed);
    assert_int_equal(bytes_left(f), 0);
}

static void cut_power(void *data)
{
    host_power_off(data);
}

static void test_power_can_fail_between_write_and_sync(void **state)
{
    struct fixture *f = *state;
    struct disk *disk = disk_that_drops_writes(f);
    disk_at_request(disk, 3, cut_power, f->host); /* after opening and writing the file */
    run_program(f, start);
    assert_int_equal(program.ended, 0);
    assert_int_equal(disk_counts(disk)->writes_dropped, 1);
    assert_int_equal(bytes_left(f), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOST_CASE(test_written_bytes_are_durable),
        HOST_CASE(test_failed_write_is_not_synced),
        HOST_CASE(test_failed_sync_is_told_from_a_failed_write),
        HOST_CASE(test_power_can_fail_between_write_and_sync),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

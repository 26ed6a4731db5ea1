/* A Go binary in which the simulator does not find its way must not run as if it were tested. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "native/failpoints.h"
#include "native_fixture.h"

#define NO_POINTS     "cannot put preemption points into "
#define NO_FAILPOINTS "cannot put failpoints into "

struct change {
    const char *from; /* NULL: none */
    const char *to;
};

static void find_etcd(char *path, size_t size)
{
    *path = '\0';
    for (struct slice rest = slice_str(getenv("PATH")); rest.len > 0 && access(path, X_OK) != 0;) {
        struct slice folder = slice_cut(&rest, ':');
        fmt(path, size, "%.*s/etcd", (int)folder.len, (const char *)folder.ptr);
    }
}

/* Runs a copy of a binary in which each occurrence of a text is replaced. */
static struct outcome run_changed(const char *path, struct change change, bool has_failpoints)
{
    char copy[] = "/tmp/quorate-go-XXXXXX";
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct stat status;
    FILE *file = fopen(path, "rb");
    assert_int_equal(stat(path, &status), 0);
    size_t size = (size_t)status.st_size;
    char *bytes = mem_alloc(mem_pool_mem(pool), size);
    assert_int_equal(fread(bytes, 1, size, file), size);
    size_t count = 0;
    for (char *at = bytes;
         change.from != NULL &&
         (at = memmem(at, size - (size_t)(at - bytes), change.from, strlen(change.from))) != NULL;
         count++) {
        memcpy(at, change.to, strlen(change.to));
    }
    assert_true(change.from == NULL || count > 0);
    int fd = mkstemp(copy);
    assert_int_equal(write(fd, bytes, size), size);
    struct setup setup = {.path = copy};
    if (has_failpoints) {
        setup.options.failpoints = failpoints_new(mem_pool_mem(pool));
        failpoints_use(setup.options.failpoints, NULL);
    }
    struct outcome outcome = run_alone(setup, "--version");
    assert_int_equal(fclose(file) | close(fd) | unlink(copy), 0);
    mem_pool_free(pool);
    return outcome;
}

static void assert_given_up(struct outcome outcome, const char *text, const char *reason)
{
    assert_int_equal(outcome.fault, NODE_UNSUPPORTED);
    assert_string_equal(outcome.output, "");
    assert_non_null(strstr(outcome.fault_text, text));
    assert_non_null(strstr(outcome.fault_text, reason));
}

static void test_unknown_function_table_is_given_up(void **state)
{
    (void)state;
    assert_given_up(run_changed(GO_GUEST, (struct change){"\xfb\xff\xff\xff", "\xe0"}, false),
                    NO_POINTS, "go version -m");
}

static void test_missing_function_for_channels_is_given_up(void **state)
{
    (void)state;
    assert_given_up(run_changed(GO_GUEST, (struct change){"runtime.chanrecv", "runtime.x"}, false),
                    NO_POINTS, "channels");
}

static void test_unknown_prologue_is_given_up(void **state)
{
    (void)state;
    /* An earlier function gets the name, and is one without a check of the stack. */
    assert_given_up(
        run_changed(GO_GUEST, (struct change){"runtime.nothing_", "runtime.selectgo"}, false),
        NO_POINTS, "channels");
}

static void test_missing_part_of_the_runtime_matters_only_with_failpoints(void **state)
{
    static const struct {
        struct change change;
        const char *reason;
    } cases[] = {
        {{"runtime.entersyscallblock", "runtime.x"}, "runtime.entersyscallblock"},
        {{"runtime.morestack_noctxt", "runtime.x"}, "stack checks"},
    };
    char etcd[4096];
    (void)state;
    find_etcd(etcd, sizeof(etcd));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_given_up(run_changed(etcd, cases[i].change, true), NO_FAILPOINTS, cases[i].reason);
    }
    assert_string_equal(run_changed(etcd, cases[0].change, false).fault_text, "");
    assert_string_equal(run_changed(etcd, (struct change){0}, true).fault_text, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unknown_function_table_is_given_up),
        cmocka_unit_test(test_missing_function_for_channels_is_given_up),
        cmocka_unit_test(test_unknown_prologue_is_given_up),
        cmocka_unit_test(test_missing_part_of_the_runtime_matters_only_with_failpoints),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

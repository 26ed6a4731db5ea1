/* A campaign that is ended by a signal keeps its results and prints how many runs were not done,
 * and it can be resumed. */
#define _DEFAULT_SOURCE
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/mem.h"
#include "campaign/campaign.h"

#define RESUMED_SEEDS 20

struct listener {
    struct campaign_sink sink; /* must be the first field: callbacks get a pointer to it */
    /* number of runs done when the signal was sent; 0: it was not sent yet */
    uint64_t done;
    uint64_t told; /* number of runs done at the last call of on_progress */
};

static void on_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    struct listener *listener = (struct listener *)sink;
    assert_true(progress->done >= listener->told && progress->total == 1000000);
    listener->told = progress->done;
    if (progress->done > 0 && listener->done == 0) {
        listener->done = progress->done;
        raise(SIGTERM);
    }
}

static void test_signal_ends_campaign_and_keeps_results(void **state)
{
    char path[] = "quorate-signal-XXXXXX.yaml";
    int fd = mkstemps(path, 5);
    static const char text[] = "version: 2\nscenario: one\nmembers: [n1]\n"
                               "timeline:\n  - {at: 1s, ctl: put color blue, expect: ok}\n";
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 28, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct listener listener = {{.progress = on_progress}, 0, 0};
    struct campaign_options options = {.seed_first = 1,
                                       .seed_last = 1000000,
                                       .jobs = 2,
                                       .shard = 1,
                                       .shards = 1,
                                       .build = "test",
                                       .sink = &listener.sink};
    struct buf out;
    struct buf why;
    (void)state;
    assert_true(fd >= 0 && write(fd, text, sizeof(text) - 1) == (ssize_t)sizeof(text) - 1);
    assert_int_equal(close(fd), 0);
    buf_init(&out, mem);
    buf_init(&why, mem);
    struct campaign *c = campaign_new(mem, &options);
    int err = campaign_add(c, path, &why);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(err, 0);
    assert_int_equal(campaign_go(c, &why), 0);
    campaign_tell(c, false, &out);
    assert_int_equal(campaign_exit(c), 8);
    assert_true(listener.done > 0 && listener.told >= listener.done && listener.told < 1000000);
    assert_non_null(strstr(buf_cstr(&out), "stopped by a signal: "));
    assert_non_null(strstr(buf_cstr(&out), " of 1 000 000 runs done (seeds 1.."));
    assert_non_null(strstr(buf_cstr(&out), " NOT run\n"));
    campaign_junit(c, &out);
    assert_non_null(
        strstr(buf_cstr(&out), "<error type=\"unfinished\" message=\"stopped by a signal"));
    campaign_free(c);
    buf_fini(&out);
    buf_fini(&why);
    assert_int_equal(mem->count, 0);
    mem_pool_free(pool);
}

struct interrupter {
    struct campaign_sink sink;
    uint64_t stop_at; /* the number of counted runs at which it sends the signal */
    uint64_t counted;
    int64_t wall_ns[RESUMED_SEEDS + 1]; /* by seed; a repeated run would have another one */
};

static void ignore_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    (void)sink;
    (void)progress;
}

static void on_counted(struct campaign_sink *sink, const struct campaign_run *run)
{
    struct interrupter *it = (struct interrupter *)sink;
    assert_true(it->wall_ns[run->seed] == 0 || it->wall_ns[run->seed] == run->summary->wall_ns);
    it->wall_ns[run->seed] = run->summary->wall_ns;
    if (++it->counted == it->stop_at) {
        raise(SIGTERM);
    }
}

/* Returns the exit code, and leaves the summary in `out`. */
static int run_resumable(struct interrupter *it, const char *path, const char *db, struct buf *out)
{
    const struct campaign_options options = {.seed_first = 1,
                                             .seed_last = RESUMED_SEEDS,
                                             .jobs = 1,
                                             .shard = 1,
                                             .shards = 1,
                                             .build = "test",
                                             .db = db,
                                             .sink = &it->sink,
                                             .only_summaries = true,
                                             .repeats_open_failures = true,
                                             .is_resumable = true,
                                             .resumes = true};
    struct campaign *c = campaign_new(out->mem, &options);
    it->counted = 0;
    buf_clear(out);
    assert_int_equal(campaign_add(c, path, out), 0);
    assert_int_equal(campaign_go(c, out), 0);
    campaign_tell(c, true, out);
    int code = campaign_exit(c);
    campaign_free(c);
    return code;
}

static void test_resumed_campaign_counts_its_earlier_runs_without_repeating_them(void **state)
{
    char path[] = "quorate-resume-XXXXXX.yaml";
    char db[] = "quorate-resume-XXXXXX";
    static const char text[] =
        "version: 2\nscenario: one\nmembers: [n1]\n"
        "timeline:\n  - {at: 1s, ctl: get color, expect: {contains: blue}}\n";
    int fd = mkstemps(path, 5);
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 28, -1);
    struct buf out = {.mem = mem_pool_mem(pool)};
    struct interrupter it = {.sink = {.progress = ignore_progress, .counted = on_counted},
                             .stop_at = 5};
    (void)state;
    assert_true(fd >= 0 && write(fd, text, sizeof(text) - 1) == (ssize_t)sizeof(text) - 1);
    assert_int_equal(close(fd), 0);
    assert_int_equal(close(mkstemp(db)), 0);
    assert_int_equal(run_resumable(&it, path, db, &out), 7);
    assert_in_range(it.counted, it.stop_at, RESUMED_SEEDS - 1);
    assert_non_null(strstr(buf_cstr(&out), "started from the beginning: "));
    it.stop_at = 0;
    assert_int_equal(run_resumable(&it, path, db, &out), 7);
    assert_int_equal(it.counted, RESUMED_SEEDS);
    assert_non_null(strstr(buf_cstr(&out), "resumed after "));
    memset(it.wall_ns, 0, sizeof(it.wall_ns));
    assert_int_equal(run_resumable(&it, path, db, &out), 7);
    assert_non_null(strstr(buf_cstr(&out), "started from the beginning: "));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(unlink(db), 0);
    buf_fini(&out);
    assert_int_equal(mem_pool_mem(pool)->count, 0);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_signal_ends_campaign_and_keeps_results),
        cmocka_unit_test(test_resumed_campaign_counts_its_earlier_runs_without_repeating_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

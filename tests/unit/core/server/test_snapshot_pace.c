/* The sizes of snapshot pieces, on a model of a link. The election timeout is 1 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/macros.h"
#include "base/rng.h"
#include "snapshot/pace.h"

#define KIB  INT64_C(1024)
#define MIB  (1024 * KIB)
#define WIDE (1024 * MIB)

struct transfer {
    struct snapshot_pace pace;
    int64_t now_ns;
    int64_t bytes_per_second;
    int64_t rtt_ns;
    int64_t jitter_ns; /* each direction adds up to this delay */
    uint64_t seed;
    int64_t longest_piece_ns; /* the longest time for which a piece has occupied the link */
};

static struct transfer begin(int64_t bytes_per_second, int64_t rtt_ns)
{
    struct transfer t = {.bytes_per_second = bytes_per_second, .rtt_ns = rtt_ns};
    snapshot_pace_init(&t.pace, SEC_NS);
    return t;
}

static int64_t jitter_ns(const struct transfer *t, uint64_t direction)
{
    uint64_t random = rng_hash(2 * t->seed + direction, (uint64_t)t->now_ns);
    return (int64_t)(random % (uint64_t)(t->jitter_ns + 1));
}

/* Returns the time that these bytes take. */
static int64_t receive(struct transfer *t, int64_t bytes)
{
    int64_t start_ns = t->now_ns;
    t->longest_piece_ns = 0;
    while (bytes > 0) {
        uint32_t want = snapshot_pace_ask(&t->pace, t->now_ns);
        int64_t piece_ns = want * SEC_NS / t->bytes_per_second;
        t->longest_piece_ns = MAX(t->longest_piece_ns, piece_ns);
        t->now_ns += t->rtt_ns + jitter_ns(t, 0) + jitter_ns(t, 1) + piece_ns;
        snapshot_pace_answered(&t->pace, want, t->now_ns);
        bytes -= want;
    }
    return t->now_ns - start_ns;
}

static void test_pieces_reach_their_maximum_on_wide_links(void **state)
{
    (void)state;
    struct transfer near = begin(WIDE, MS_NS / 10);
    struct transfer far = begin(WIDE, 600 * MS_NS);
    receive(&near, 8 * MIB);
    assert_int_equal(near.pace.window.size, SNAPSHOT_WANT_MAX);
    assert_in_range(receive(&far, 8 * MIB), 0, 5 * far.rtt_ns);
    assert_int_equal(far.pace.window.size, SNAPSHOT_WANT_FAR);
}

static void test_narrow_links_are_used_but_leave_time_for_heartbeats(void **state)
{
    (void)state;
    for (int64_t rate = 16 * KIB; rate <= 4 * MIB; rate *= 2) {
        for (int64_t rtt_ns = MS_NS; rtt_ns <= 625 * MS_NS; rtt_ns *= 5) {
            struct transfer t = begin(rate, rtt_ns);
            assert_in_range(receive(&t, 60 * rate), 0, 130 * SEC_NS);
            /* The time of the first piece counts as latency. */
            int64_t first_ns = SNAPSHOT_WANT_MIN * SEC_NS / rate;
            assert_in_range(t.longest_piece_ns, 0, rtt_ns + 2 * first_ns + 200 * MS_NS);
        }
    }
}

static void test_jitter_does_not_keep_pieces_small(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        struct transfer t = begin(WIDE, MS_NS);
        t.jitter_ns = 480 * MS_NS;
        t.seed = seed;
        assert_in_range(receive(&t, 4 * MIB), 0, 20 * SEC_NS);
    }
}

static void test_pieces_grow_again_after_the_latency_has_risen(void **state)
{
    (void)state;
    struct transfer t = begin(WIDE, MS_NS);
    receive(&t, 64 * KIB);
    t.rtt_ns = 800 * MS_NS;
    assert_in_range(receive(&t, 16 * MIB), 0, 12 * SEC_NS);
}

static void test_pieces_shrink_when_the_link_narrows(void **state)
{
    (void)state;
    struct transfer t = begin(WIDE, MS_NS);
    receive(&t, 8 * MIB);
    t.bytes_per_second = 256 * KIB;
    receive(&t, MIB + 64 * KIB);
    receive(&t, MIB);
    assert_in_range(t.longest_piece_ns, 0, 200 * MS_NS);
}

static void test_a_late_piece_is_timed_from_the_request_that_it_answers(void **state)
{
    (void)state;
    struct transfer t = begin(WIDE, MS_NS);
    receive(&t, 8 * MIB);
    struct snapshot_pace late = t.pace;
    struct snapshot_pace lost = t.pace;
    uint32_t first = snapshot_pace_ask(&late, t.now_ns);
    assert_int_equal(snapshot_pace_ask(&late, t.now_ns + SEC_NS), first / 2);
    snapshot_pace_answered(&late, first, t.now_ns + SEC_NS + MS_NS);
    assert_in_range(late.window.size, 0, first / 4);
    (void)snapshot_pace_ask(&lost, t.now_ns);
    uint32_t second = snapshot_pace_ask(&lost, t.now_ns + SEC_NS);
    snapshot_pace_answered(&lost, second, t.now_ns + SEC_NS + MS_NS);
    assert_int_equal(lost.window.size, first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pieces_reach_their_maximum_on_wide_links),
        cmocka_unit_test(test_narrow_links_are_used_but_leave_time_for_heartbeats),
        cmocka_unit_test(test_jitter_does_not_keep_pieces_small),
        cmocka_unit_test(test_pieces_grow_again_after_the_latency_has_risen),
        cmocka_unit_test(test_pieces_shrink_when_the_link_narrows),
        cmocka_unit_test(test_a_late_piece_is_timed_from_the_request_that_it_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

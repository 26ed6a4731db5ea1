/* The calls of random clients are written down so that they mean the same, and stay consistent when
 * some are removed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/duration.h"
#include "fields.h"
#include "impl.h"
#include "journal/call_fields.h"
#include "journal/journal.h"
#include "runner/moments.h"

#define HEAD "version: 2\nscenario: t\nfrom: {seed: 1}\n"

struct fixture {
    struct mem_pool *pool;
    struct shrink shrink;
    struct shrinking sh;
};

static struct run *play(const struct scenario *s)
{
    struct run_options options = run_options_default(1);
    struct run *run = run_new(s, &options);
    run_go(run);
    if (run_summary(run).verdict != VERDICT_PASS) {
        fail_msg("%s", run_summary(run).reason);
    }
    return run;
}

/* Makes the run of the scenario the smallest one, although it passes. */
static void setup(struct fixture *f, const char *text)
{
    struct scenario *s = NULL;
    size_t count = 0;
    f->pool = mem_pool_new(UINT64_C(1) << 30, -1);
    f->shrink = (struct shrink){.mem = mem_pool_mem(f->pool), .build = "test"};
    f->sh = (struct shrinking){.shrink = &f->shrink};
    buf_init(&f->shrink.text, f->shrink.mem);
    if (scenario_parse(slice_str(text), "t.yaml", &s, &f->shrink.text, &count) != 0) {
        fail_msg("%s", buf_cstr(&f->shrink.text));
    }
    struct run *run = play(s);
    best_take(&f->sh, run);
    run_free(run);
    scenario_free(s);
}

static void teardown(struct fixture *f)
{
    shrinking_end(&f->sh);
    mem_pool_free(f->pool);
}

static const char *written(const struct draft *d)
{
    struct buf out = {.mem = d->mem};
    draft_write(d, &out);
    return buf_cstr(&out);
}

static void assert_has(const struct draft *d, const char *part)
{
    if (strstr(written(d), part) == NULL) {
        fail_msg("no \"%s\" in:\n%s", part, written(d));
    }
}

/* Asserts that the unary items of the transcript were sent, in their order and with their fields.
 */
static void assert_sent(const struct call_list *list, const struct run *run, struct mem *mem)
{
    const struct call_log *log = &run_journal(run)->calls;
    size_t at = 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct call_item *item = &list->items[i];
        bool found = item->streams || strstr(item->fields, "${") != NULL;
        for (; !found && at < log->calls.count; at++) {
            struct buf fields = {.mem = mem};
            call_fields(call_request(&log->calls.items[at], mem), &fields);
            found = strcmp(buf_cstr(&fields), item->fields) == 0 &&
                    strcmp(call_method_name(log->calls.items[at].method), item->method) == 0;
        }
        if (!found) {
            fail_msg("not sent: %s %s", item->method, item->fields);
        }
    }
}

static void test_each_kind_of_request_is_sent_again_as_it_was_written_down(void **state)
{
    (void)state;
    for (size_t op = 0; op < LOAD_OPS; op++) {
        struct fixture f;
        struct draft d;
        char text[200];
        snprintf(text, sizeof(text),
                 HEAD "members: 1\nuntil: 3s\nprobe: {put: 1s}\n"
                      "load: {mix: {%s: 1}, rate: %d/s open}\n",
                 workloads[op].name, strcmp(workloads[op].name, "random-txn") == 0 ? 50 : 2);
        setup(&f, text);
        draft_init(&d, &f.sh.best);
        assert_true(draft_transcribe(&d, &f.sh.best, MANNER_TIMED));
        d.s.until_ns *= 2;
        struct scenario *s = draft_read(&d, d.mem);
        if (s == NULL) {
            fail_msg("a mistake in:\n%s", written(&d));
        }
        assert_int_equal(s->load_count, 0);
        struct run *run = play(s);
        assert_sent(&f.sh.best.transcript, run, d.mem);
        run_free(run);
        scenario_free(s);
        draft_fini(&d);
        teardown(&f);
    }
}

static void test_leases_get_small_ids_also_in_the_keys_of_locks(void **state)
{
    struct fixture f;
    struct draft d;
    (void)state;
    setup(&f, HEAD "members: 1\nuntil: 3s\nload: {mix: {random-lock: 1}, rate: 5/s open}\n");
    draft_init(&d, &f.sh.best);
    draft_transcribe(&d, &f.sh.best, MANNER_SIMPLE);
    assert_has(&d, ", ID: 1}");
    assert_has(&d, ", lease: 1}");
    size_t small = 0;
    /* The others are keys of leases that a member has granted for a lock without one. */
    for (const char *at = written(&d); (at = strstr(at, "-mutex/")) != NULL; at++) {
        small += strspn(at + strlen("-mutex/"), "0123456789abcdef") == 1 ? 1 : 0;
    }
    assert_in_range(small, 3, 100);
    draft_fini(&d);
    teardown(&f);
}

#define WRITES                                                                          \
    HEAD "members: 1\nuntil: 5s\ntimeline:\n  - {at: 1s, calls: [{Put: {key: a}}, "     \
         "{DeleteRange: {key: absent}}, {Put: {key: b}}, 1s, {Put: {key: c}}, "         \
         "{Compact: {revision: 3}}, {Watch: {create_request: {key: a, start_revision: " \
         "3}}}, {Range: {key: a, revision: 4}}]}\n"

static void test_revisions_follow_the_removal_of_writes(void **state)
{
    static const struct {
        size_t removed;
        const char *compact;
        const char *watch;
        const char *range;
    } cases[] = {{0, "{revision: 2}", "start_revision: 2}", "a, revision: 3}"},
                 {1, "{revision: 3}", "start_revision: 3}", "a, revision: 4}"},
                 {2, "{revision: 2}", "start_revision: 3}", "a, revision: 3}"},
                 {3, "{revision: 3}", "start_revision: 3}", "a, revision: 3}"}};
    struct fixture f;
    (void)state;
    setup(&f, WRITES);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct draft d;
        draft_init(&d, &f.sh.best);
        assert_true(draft_remove_calls(&d, cases[i].removed, cases[i].removed + 1));
        assert_has(&d, cases[i].compact);
        assert_has(&d, cases[i].watch);
        assert_has(&d, cases[i].range);
        draft_fini(&d);
    }
    teardown(&f);
}

static void test_writes_are_folded_into_one(void **state)
{
    struct fixture f;
    struct draft d;
    (void)state;
    setup(&f, WRITES);
    draft_init(&d, &f.sh.best);
    assert_true(draft_fold_calls(&d, 0, 4));
    assert_has(&d, "{Put: {key: a}, times: 3},\n      1.00");
    assert_has(&d, "{Compact: {revision: 3}}");
    draft_fini(&d);
    teardown(&f);
}

static void test_a_list_is_split_at_a_fault_unless_a_stream_is_open(void **state)
{
    struct fixture f;
    struct draft d;
    (void)state;
    setup(&f, HEAD "members: 1\nuntil: 6s\ntimeline:\n"
                   "  - {at: 1s, calls: [{Put: {key: a}}, 1s, {Watch: {create_request: {key: a}}}, "
                   "1s, {Put: {key: b}}]}\n"
                   "  - {at: 1500ms, pause: n1, for: 10ms, as: first}\n"
                   "  - {after: first + 1s, pause: n1, for: 10ms}\n");
    draft_init(&d, &f.sh.best);
    assert_true(draft_split_calls(&d, 0));
    assert_int_equal(draft_steps(&d), 4);
    assert_has(&d, "{at: 1s, calls: {Put: {key: a}}, as: calls1}\n  - {at: 1.5s, pause");
    assert_has(&d, "as: calls2}\n  - {after: first + 1s, pause");
    draft_fini(&d);
    teardown(&f);
}

static void test_only_a_transaction_with_one_branch_is_unnested(void **state)
{
    static const char text[] = "{success: [{request_txn: {compare: [{}]}}, {request_txn: {}}, "
                               "{request_txn: {success: [{a: 1}], failure: [{b: 2}]}}, "
                               "{request_txn: {failure: [{c: 3}, {d: 4}]}}, {e: 5}]}";
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    size_t count = 0;
    (void)state;
    for (struct field field = {0}; field_next(text, &field);) {
        const char *flat = field_unnest(mem_pool_mem(pool), text, &field);
        count += flat != NULL;
        assert_true(flat == NULL || strstr(flat, "[{b: 2}]}}, {c: 3}, {d: 4}, {e: 5}]}") != NULL);
    }
    assert_int_equal(count, 1);
    mem_pool_free(pool);
}

static void test_each_field_can_be_removed(void **state)
{
    static const char text[] = "{a: \"x, }\\\"\", b: [{}, {c: 1}], d: {text: e, bytes: 9}}";
    static const char *const rests[] = {"{b: [{}, {c: 1}], d: {text: e, bytes: 9}}",
                                        "{a: \"x, }\\\"\", d: {text: e, bytes: 9}}",
                                        "{a: \"x, }\\\"\", b: [{c: 1}], d: {text: e, bytes: 9}}",
                                        "{a: \"x, }\\\"\", b: [{}], d: {text: e, bytes: 9}}",
                                        "{a: \"x, }\\\"\", b: [{}, {}], d: {text: e, bytes: 9}}",
                                        "{a: \"x, }\\\"\", b: [{}, {c: 1}]}",
                                        "{a: \"x, }\\\"\", b: [{}, {c: 1}], d: {bytes: 9}}",
                                        "{a: \"x, }\\\"\", b: [{}, {c: 1}], d: e}"};
    struct mem_pool *pool = mem_pool_new(1 << 20, -1);
    struct field field = {0};
    (void)state;
    for (size_t i = 0; i < sizeof(rests) / sizeof(rests[0]); i++) {
        assert_true(field_next(text, &field));
        assert_string_equal(field_remove(mem_pool_mem(pool), text, &field), rests[i]);
    }
    assert_false(field_next(text, &field));
    mem_pool_free(pool);
}

static void test_recurring_steps_and_requests_are_valid_files(void **state)
{
    struct fixture f;
    (void)state;
    setup(&f, HEAD "members: 3\nload: {mix: {put: 1}, rate: 20/s open}\nuntil: 3s\ntimeline:\n"
                   "  - {at: 100ms, ctl: put a 1}\n"
                   "  - {at: 200ms, crash: leader, for: 100ms}\n"
                   "  - {when: election(leader), after: 2ms, within: 5s, pause: n2, for: 10ms}\n"
                   "  - {at: 400ms, link: n1 <-> n2, reset: true, for: 1ms}\n"
                   "  - {at: 500ms, partition: {isolate: n3}}\n");
    for (uint64_t seed = 0; seed < 200; seed++) {
        struct rng rng = rng_stream(seed, "test", 0);
        struct draft d;
        draft_init(&d, &f.sh.best);
        d.s.until_ns = 60 * SEC_NS;
        recur_all_requests(&d, 2);
        for (size_t i = 0; i < d.s.step_count; i++) {
            recur_densely(&d, i, i > 0, &rng);
        }
        struct scenario *s = draft_read(&d, d.mem);
        if (s == NULL) {
            fail_msg("%s", written(&d));
            return;
        }
        assert_in_range(s->loads[0].rate, 30, 50);
        assert_true(is_recurring(&s->steps[4]) && s->steps[4].duration.present);
        scenario_free(s);
        draft_fini(&d);
    }
    teardown(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recurring_steps_and_requests_are_valid_files),
        cmocka_unit_test(test_each_kind_of_request_is_sent_again_as_it_was_written_down),
        cmocka_unit_test(test_leases_get_small_ids_also_in_the_keys_of_locks),
        cmocka_unit_test(test_revisions_follow_the_removal_of_writes),
        cmocka_unit_test(test_writes_are_folded_into_one),
        cmocka_unit_test(test_a_list_is_split_at_a_fault_unless_a_stream_is_open),
        cmocka_unit_test(test_each_field_can_be_removed),
        cmocka_unit_test(test_only_a_transaction_with_one_branch_is_unnested),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

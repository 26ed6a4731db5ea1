/* The checker does not visit the deleted keys of a long range. It has to be as strict as if it did.
 */
#include "limit.h"

#include <stdio.h>

#include "base/rng.h"
#include "model/key_space.h"

#define DEAD_KEYS 40
#define LAST      (2 * DEAD_KEYS + 1) /* revision */

static void leave_dead_keys(void)
{
    for (int i = 0; i < DEAD_KEYS; i++) {
        char key[32];
        snprintf(key, sizeof(key), "'key':'cc%c%c'", 'a' + i / 8, 'a' + i % 8);
        ok(METHOD_PUT, key, 2 * i + 2, "");
        ok(METHOD_DELETE_RANGE, key, 2 * i + 3, "'deleted':1");
    }
}

LIMIT(an_empty_answer_ends_the_doubt_about_a_key, "linearizability: wrong-count")
{
    leave_dead_keys();
    ask(METHOD_PUT, A);
    ask(METHOD_PUT, "'key':'AAAA'");
    if (wrong) {
        ok(METHOD_RANGE, ALL, LAST + 1, "");
    }
    ok(METHOD_PUT, B, LAST + 2, "");
    ok(METHOD_RANGE, A ",'count_only':true", LAST + 2, "'count':1");
}

LIMIT(the_doubt_returns_with_the_next_gap, "linearizability: wrong-count")
{
    leave_dead_keys();
    ask(METHOD_PUT, A);
    ask(METHOD_PUT, "'key':'AAAA'");
    ok(METHOD_RANGE, ALL, LAST + 1, "");
    ok(METHOD_RANGE, ALL ",'count_only':true", LAST + 2, wrong ? "'count':2" : "'count':1");
}

LIMIT(an_empty_answer_says_nothing_of_earlier_revisions, "linearizability: wrong-count")
{
    leave_dead_keys();
    ask(METHOD_PUT, A);
    ask(METHOD_DELETE_RANGE, A);
    ok(METHOD_RANGE, ALL, LAST + 2, "");
    ok(METHOD_PUT, B, LAST + 3, "");
    ok(METHOD_RANGE,
       wrong ? A ",'count_only':true,'revision':83" : A ",'count_only':true,'revision':82",
       LAST + 3, "'count':1");
}

/* Revision 82 is the put of one of two keys. Only A is changed before the empty answer. */
LIMIT(an_empty_answer_says_nothing_of_a_key_before_its_deletion, "linearizability: wrong-count")
{
    leave_dead_keys();
    ask(METHOD_PUT, A);
    ask(METHOD_PUT, B);
    ok(METHOD_PUT, A, LAST + 2, "");
    ok(METHOD_DELETE_RANGE, A, LAST + 3, "'deleted':1");
    ok(METHOD_RANGE, ALL, LAST + 3, "");
    ok(METHOD_PUT, "'key':'AAAA'", LAST + 4, "");
    ok(METHOD_RANGE,
       wrong ? B ",'count_only':true,'revision':82" : A ",'count_only':true,'revision':82",
       LAST + 4, "'count':1");
}

static struct model_key *any_key(struct model *m, struct rng *rng, uint64_t near)
{
    char name[16];
    snprintf(name, sizeof(name), "%04u", (unsigned)(near + rng_below(rng, 30)));
    return model_key(m, slice_str(name));
}

static void test_the_keys_of_a_revision_are_those_that_a_scan_finds(void **state)
{
    struct mem_pool *own = mem_pool_new(1 << 26, -1);
    struct model m = {.mem = mem_pool_mem(own),
                      .history = mem_pool_mem(own),
                      .key_size = sizeof(struct model_key),
                      .version_size = sizeof(struct model_version)};
    struct rng rng = rng_stream(1, "keys", 0);
    size_t found = 0;
    (void)state;
    model_init(&m);
    for (uint64_t i = 0; i < 3000; i++) {
        int64_t revision = (int64_t)(rng_below(&rng, 10) == 0 ? rng_below(&rng, i + 1) : i) + 1;
        model_insert(&m, any_key(&m, &rng, i / 10), revision)->version = rng_below(&rng, 4) == 0;
        struct model_range range = {any_key(&m, &rng, rng_below(&rng, i / 10 + 1))->name,
                                    any_key(&m, &rng, i / 10)->name};
        revision = rng_range(&rng, 1, (int64_t)i + 1);
        struct model_key *got = model_first_at(&m, range, revision);
        MODEL_EACH (key, &m, range) {
            if (model_get(key, revision) != NULL) {
                assert_ptr_equal(got, key);
                got = model_next_at(got, range, revision);
                found++;
            }
        }
        assert_null(got);
    }
    assert_true(found > 10000);
    mem_pool_free(own);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_empty_answer_ends_the_doubt_about_a_key),
        cmocka_unit_test(test_the_doubt_returns_with_the_next_gap),
        cmocka_unit_test(test_an_empty_answer_says_nothing_of_earlier_revisions),
        cmocka_unit_test(test_an_empty_answer_says_nothing_of_a_key_before_its_deletion),
        cmocka_unit_test(test_the_keys_of_a_revision_are_those_that_a_scan_finds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* How steps and conditions name a call of an application. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "parse.h"

static struct parsed parse_step(const char *step)
{
    char text[512];
    fmt(text, sizeof(text),
        HEAD "apps: {w: {instances: 2}, ctl: {tool: etcdctl}}\ntimeline:\n  - {%s}\n", step);
    return parse(text);
}

static void test_stars_stand_for_parts_of_a_key(void **state)
{
    static const struct {
        const char *pattern;
        const char *key;
        bool matches;
    } rows[] = {
        {"/a", "/a", true},          {"/a", "/ab", false},       {"/ab", "/a", false},
        {"/a/*", "/a/17", true},     {"/a/*", "/a/", true},      {"/a/*", "/a/1/b", false},
        {"/a/*/b", "/a/1/b", true},  {"/a/**", "/a/1/b", true},  {"**/b", "/a/1/b", true},
        {"**/b", "/a/1/c", false},   {"j-*-*", "j-1-2-3", true}, {"*a*a*b", "aaaaaa", false},
        {"/*/x**", "/a/b/x", false}, {"/*/x***", "/a/x/b", true}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (call_key_matches(rows[i].pattern, slice_str(rows[i].key)) != rows[i].matches) {
            fail_msg("%s with the key %s", rows[i].pattern, rows[i].key);
        }
    }
}

static void test_a_pattern_can_have_any_byte(void **state)
{
    (void)state;
    struct parsed p = parse_step("lose-request: {key: '\\x00\\x2A\xc3\xa4\\x41'}");
    struct buf key = {.mem = mem_pool_mem(p.pool)};
    assert_non_null(p.s);
    const struct call_selector *call = &p.s->steps[0].action.call.call;
    buf_add_str(&key, "other\n");
    call_key_write(&key, slice_of("\0*\xc3\xa4"
                                  "A",
                                  5));
    assert_true(call_selector_matches(call, "Txn", buf_cstr(&key)));
    assert_false(call_selector_matches(call, APP_CALL_WATCH_EVENT, buf_cstr(&key)));
    buf_clear(&key);
    call_key_write(&key, slice_of("\0x\xc3\xa4"
                                  "A",
                                  5));
    assert_false(call_selector_matches(call, "Txn", buf_cstr(&key)));
    parsed_free(&p);
}

static void test_a_call_that_cannot_come_is_rejected(void **state)
{
    static const char *const rows[][2] = {
        {"lose-request: Put", "takes a call"},
        {"lose-response: 1", "takes a call"},
        {"lose-request: {method: put}", "\"Put\""},
        {"lose-request: {method: []}", "empty"},
        {"lose-request: {from: n1}", "is no application"},
        {"lose-request: {from: w.3}", "unknown instance"},
        {"lose-request: {from: w.leader}", "`leads`"},
        {"lose-request: {from: ctl}", "cannot be named"},
        {"lose-request: {method: WatchEvent}", "has no request"},
        {"lose-request: {method: LeaseGrant, key: a}", "LeaseGrant has no key"},
        {"lose-request: {key: a, prefix: a}", "choose one"},
        {"lose-request: {key: 'a\\x4'}", "begins a byte"},
        {"lose-request: {nth: 0}", "`nth`"},
        {"lose-request: {within: 0s}", "longer than 0s"},
        {"lose-request: {}, for: 1s", "can be undone"},
        {"when: 'sent(w)', within: 1s", "write a call as in"},
        {"when: 'sent(w, Put, a)', within: 1s", "write a call as in"},
        {"when: 'sent(w, Put, 0)', within: 1s", "write a call as in"},
        {"when: 'sent(w, Put, \"\")', within: 1s", "1 to 1024 characters"},
        {"when: 'served(w, Get)', within: 1s", "unknown method"},
        {"when: 'unanswered(w, WatchEvent)', within: 1s", "has no request"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct parsed p = parse_step(rows[i][0]);
        if (p.s != NULL || strstr(buf_cstr(&p.mistakes), rows[i][1]) == NULL) {
            fail_msg("%s: %s", rows[i][0], buf_cstr(&p.mistakes));
        }
        parsed_free(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stars_stand_for_parts_of_a_key),
        cmocka_unit_test(test_a_pattern_can_have_any_byte),
        cmocka_unit_test(test_a_call_that_cannot_come_is_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

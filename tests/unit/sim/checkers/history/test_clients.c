/* The check of clients' histories: two methods for linearizability, serializable reads, and
 * writes that take effect twice. The histories are read from text, as `quorate history check`
 * does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "clients/clients.h"

static struct mem_pool *pool;
static struct history *h;
static struct clients_verdict verdict;

static int setup(void **state)
{
    (void)state;
    pool = mem_pool_new(UINT64_C(1) << 28, -1);
    h = history_new(mem_pool_mem(pool));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    history_free(h);
    assert_int_equal(mem_pool_mem(pool)->bytes, 0);
    mem_pool_free(pool);
    return 0;
}

#define unit(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static int try_read(const char *text, struct buf *mistake)
{
    char json[4096];
    size_t len = strlen(text);
    assert_true(len < sizeof(json));
    for (size_t i = 0; i <= len; i++) {
        json[i] = (char)(text[i] == '\'' ? '"' : text[i]);
    }
    return history_read(h, slice_str(json), mistake, mistake);
}

/* Adds lines of JSON to the history. In `text`, ' stands for ". */
static void add(const char *text)
{
    struct buf mistake;
    buf_init(&mistake, mem_pool_mem(pool));
    if (try_read(text, &mistake) != 0) {
        fail_msg("%s", buf_cstr(&mistake));
    }
    buf_fini(&mistake);
}

static void check(void)
{
    const struct value_search_limits limits = value_search_limits_default();
    clients_check(h, &limits, &verdict);
}

static void expect_good(void)
{
    check();
    if (verdict.result != HISTORY_LINEARIZABLE) {
        print_error("%s\n", verdict.text);
    }
    assert_int_equal(verdict.result, HISTORY_LINEARIZABLE);
    assert_string_equal(verdict.checker, "");
    assert_string_equal(verdict.rule, "");
    assert_string_equal(verdict.text, "");
}

static void expect_bad(const char *checker, const char *rule, const char *words)
{
    check();
    assert_int_equal(verdict.result, HISTORY_VIOLATED);
    assert_string_equal(verdict.checker, checker);
    assert_string_equal(verdict.rule, rule);
    if (strstr(verdict.text, words) == NULL) {
        print_error("missing: %s\nin: %s\n", words, verdict.text);
    }
    assert_non_null(strstr(verdict.text, words));
    assert_non_null(strstr(verdict.text, "  called "));
}

#define PUT_1 "{'op':'put','key':'x','value':'1','call':10,'return':20,'revision':2,'member':7}\n"
#define PUT_2 "{'op':'put','key':'x','value':'2','call':30,'return':40,'revision':3,'member':7}\n"

static void test_both_methods_agree_on_a_good_history(void **state)
{
    (void)state;
    add(PUT_1 PUT_2
        "\n{'client':'c','op':'get','key':'x','call':50,'return':60,'revision':3,"
        "'kvs':[{'key':'x','value':'2','create':2,'mod':3,'version':2}]}\n"
        "{'op':'delete','key':'a','end':'z','call':70,'return':80,'deleted':1,'revision':4}\n"
        "{'op':'put','key':'y','value':'3','call':90}");
    expect_good();
    assert_true(verdict.has_revisions);
    assert_string_equal(verdict.methods, "revision check passed, value check passed");
    assert_int_equal(verdict.answered, 4);
    assert_int_equal(verdict.unknown, 1);
}

static void test_transactions_with_right_compares_are_accepted(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','expected':'','value':'1','call':10,'return':20,'revision':2}\n"
        "{'op':'put','key':'x','expected':'1','value':'2','call':30,'return':90,'revision':3}\n"
        "{'op':'put','key':'x','expected':'1','value':'9','call':30}\n"
        "{'op':'get','key':'x','expected':'1','call':30,'return':90,'revision':3,"
        "'kvs':[{'key':'x','value':'2','create':2,'mod':3,'version':2}]}\n"
        "{'op':'put','key':'x','expected':'3','value':'4','call':50,'return':90,'revision':5}\n"
        "{'op':'put','key':'x','expected':'2','value':'3','call':50,'return':90,'revision':4}\n");
    expect_good();
    assert_string_equal(verdict.methods, "revision check passed, value check passed");
}

/* The first value of the key is unknown, because no client read it. The unanswered transaction was
 * called first, but expected another value, so it cannot have created the key. */
static void test_a_transaction_that_expected_a_value_did_not_create_the_key(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','expected':'8','value':'9','call':1}\n"
        "{'op':'put','key':'x','value':'1','call':2}\n"
        "{'op':'put','key':'x','value':'2','call':30,'return':40,'revision':3}\n"
        "{'op':'get','key':'x','call':50,'return':60,'revision':3,"
        "'kvs':[{'key':'x','value':'2','create':2,'mod':3,'version':2}]}\n");
    expect_good();
}

static void test_an_unanswered_delete_may_let_an_unanswered_transaction_create_the_key(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','value':'1','call':10,'return':20}\n"
        "{'op':'delete','key':'x','call':30}\n"
        "{'op':'put','key':'x','expected':'','value':'2','call':30}\n"
        "{'op':'get','key':'x','call':50,'return':60,'kvs':[{'key':'x','value':'2'}]}\n");
    expect_good();
}

static void test_a_transaction_against_its_compare_is_reported(void **state)
{
    (void)state;
    add(PUT_1 PUT_2
        "{'op':'put','key':'x','expected':'1','value':'3','call':50,'return':60,'revision':4}\n");
    expect_bad("linearizability", "wrong-compare", "although its compares do not hold");
    assert_string_equal(verdict.methods, "revision check FAILED, value check FAILED");
}

static void test_a_transaction_that_ignores_a_true_compare_is_reported(void **state)
{
    (void)state;
    add(PUT_1 "{'op':'get','key':'x','expected':'1','call':30,'return':40,'revision':2,"
              "'kvs':[{'key':'x','value':'1','create':2,'mod':2,'version':1}]}\n");
    expect_bad("linearizability", "wrong-compare", "although its compares hold");
    assert_string_equal(verdict.methods, "revision check FAILED, value check FAILED");
}

/* Two clients replace the same value, as if the compares had been made before either write. */
static void test_two_swaps_from_one_value_are_reported_by_values_alone(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','value':'1','call':10,'return':20}\n"
        "{'op':'put','key':'x','expected':'1','value':'2','call':30,'return':60}\n"
        "{'op':'put','key':'x','expected':'1','value':'3','call':30,'return':60}\n");
    expect_bad("linearizability", "no-order", "");
}

static void test_values_alone_show_a_stale_read(void **state)
{
    (void)state;
    add(PUT_1 PUT_2 "{'op':'get','key':'x','call':50,'return':60,'revision':2,"
                    "'kvs':[{'key':'x','value':'1','create':2,'mod':2,'version':1}]}");
    expect_bad("linearizability", "stale-read",
               "a second check that ignores revisions confirms it");
    assert_string_equal(verdict.methods, "revision check FAILED, value check FAILED");
}

static void test_only_revisions_show_a_wrong_version(void **state)
{
    (void)state;
    add(PUT_1 "{'op':'get','key':'x','call':50,'return':60,'revision':2,"
              "'kvs':[{'key':'x','value':'1','create':2,'mod':2,'version':5}]}");
    expect_bad("linearizability", "wrong-value",
               "a second check that ignores revisions finds no violation");
}

static void test_without_revisions_values_decide(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','value':'1','call':10,'return':20}\n"
        "{'op':'get','key':'x','call':30,'return':40,'kvs':[{'key':'x','value':'1'}]}\n");
    expect_good();
    assert_false(verdict.has_revisions);
    assert_string_equal(verdict.methods, "revision check skipped, value check passed");
    add("{'op':'get','key':'x','call':50,'return':60}\n");
    expect_bad(
        "linearizability", "no-order",
        "then x is absent, and the first request below cannot follow: the second must still read "
        "that\n");
}

static void test_a_history_without_answers_is_undecided(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','value':'1','call':10}\n");
    check();
    assert_int_equal(verdict.result, HISTORY_UNDECIDED);
    assert_string_equal(verdict.text, "no request got a response");
}

static void test_a_search_at_its_limit_is_undecided_only_without_a_witness(void **state)
{
    (void)state;
    const struct value_search_limits none = {.steps = 0, .states = 0, .wants = 0};
    add(PUT_1);
    clients_check(h, &none, &verdict);
    assert_int_equal(verdict.result, HISTORY_LINEARIZABLE);
    add("{'op':'put','key':'x','value':'3','call':10,'return':20}\n"
        "{'op':'get','key':'x','call':30,'return':40,'kvs':[{'key':'x','value':'1'}]}\n");
    clients_check(h, &none, &verdict);
    assert_int_equal(verdict.result, HISTORY_UNDECIDED);
    assert_true(strlen(verdict.text) > 0);
}

/* Tests of the rule that a write takes effect at most once. */

static void test_a_write_that_took_effect_twice_is_reported(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','value':'1','call':10}\n"
        "{'op':'get','key':'x','call':30,'return':40,'revision':2,"
        "'kvs':[{'key':'x','value':'1','create':2,'mod':2,'version':1}]}");
    expect_good();
    add("{'op':'get','key':'x','call':50,'return':60,'revision':3,"
        "'kvs':[{'key':'x','value':'1','create':2,'mod':3,'version':2}]}");
    expect_bad("client", "twice", "took effect at another revision too");
}

static void test_an_acknowledged_write_that_takes_effect_again_is_reported(void **state)
{
    (void)state;
    add(PUT_1 "{'op':'get','key':'x','call':50,'return':60,'revision':3,"
              "'kvs':[{'key':'x','value':'1','create':2,'mod':3,'version':2}]}");
    expect_bad("client", "twice", "\"x\" of revision 3");
}

static void test_two_puts_of_the_same_value_may_both_take_effect(void **state)
{
    (void)state;
    add(PUT_1 "{'op':'put','key':'x','value':'1','call':21}\n"
              "{'op':'get','key':'x','call':50,'return':60,'revision':3,"
              "'kvs':[{'key':'x','value':'1','create':2,'mod':3,'version':2}]}");
    expect_good();
}

/* Histories with serializable reads. */

#define READ_OLD(MEMBER, CALL, RETURN)                                           \
    "{'op':'get','serializable':true,'key':'x','call':" CALL ",'return':" RETURN \
    ",'revision':2,'member':" MEMBER                                             \
    ",'kvs':[{'key':'x','value':'1','create':2,'mod':2,'version':1}]}\n"
#define READ_NEW(MEMBER, CALL, RETURN)                                           \
    "{'op':'get','serializable':true,'key':'x','call':" CALL ",'return':" RETURN \
    ",'revision':3,'member':" MEMBER                                             \
    ",'kvs':[{'key':'x','value':'2','create':2,'mod':3,'version':2}]}\n"

static void test_members_may_return_different_old_revisions(void **state)
{
    (void)state;
    add(PUT_1 PUT_2 READ_OLD("8", "50", "60") READ_NEW("7", "50", "60") READ_OLD("8", "70", "80")
            READ_NEW("8", "90", "95"));
    expect_good();
}

static void test_a_member_that_returns_an_older_revision_is_reported(void **state)
{
    (void)state;
    add(PUT_1 PUT_2 READ_NEW("8", "50", "60") READ_OLD("8", "55", "65"));
    expect_good();
    add(READ_OLD("8", "70", "80"));
    expect_bad("serializable-reads", "backwards", "a member returned revision 3");
}

static void test_a_member_that_answered_a_write_must_show_it(void **state)
{
    (void)state;
    add(PUT_1 PUT_2 READ_OLD("7", "50", "60"));
    expect_bad("serializable-reads", "backwards", "put x 2");
}

static void test_a_restarted_member_may_return_an_older_revision(void **state)
{
    (void)state;
    add(PUT_1 PUT_2 READ_NEW("8", "50", "60") "{'started':8,'at':65}\n" READ_OLD("8", "70", "80"));
    expect_good();
}

static void test_a_read_of_a_write_not_yet_called_is_reported(void **state)
{
    (void)state;
    add(PUT_1 READ_NEW("8", "21", "35") PUT_2);
    expect_good();
    add(READ_NEW("9", "21", "29"));
    expect_bad("serializable-reads", "future-read", "was sent only after the read had returned");
}

static void test_a_serializable_read_of_a_state_that_never_existed_is_reported(void **state)
{
    (void)state;
    add("{'op':'put','key':'a','value':'1','call':10,'return':20,'revision':2}\n"
        "{'op':'put','key':'b','value':'1','call':30,'return':40,'revision':3}\n"
        "{'op':'get','serializable':true,'key':'a','end':'c','call':50,'return':60,'revision':3,"
        "'kvs':[{'key':'b','value':'1','create':3,'mod':3,'version':1}]}\n");
    expect_bad("linearizability", "lost-write",
               "a second check that ignores revisions confirms it");
}

static void test_a_store_may_have_been_used_before(void **state)
{
    (void)state;
    add("{'op':'put','key':'x','value':'1','call':10,'return':20,'revision':7000000050}\n"
        "{'op':'put','key':'x','value':'2','call':30,'return':40,'revision':7000000059}\n");
    expect_good();
    add("{'op':'get','key':'y','call':50,'return':60,'revision':7000000058}\n");
    expect_bad("linearizability", "stale-read",
               "revision 58, although revision 59 had been returned before it was sent (add "
               "7000000000 to");
}

static void test_revisions_of_headers_alone_show_a_member_that_goes_back(void **state)
{
    (void)state;
    add(PUT_1 PUT_2 "{'op':'get','serializable':true,'key':'x','value':'1','call':50,'return':60,'"
                    "revision':2}");
    expect_good();
    add("{'op':'get','serializable':true,'key':'x','value':'1','call':50,'return':60,'revision':2,'"
        "member':7}");
    expect_bad("serializable-reads", "backwards", "a member returned revision 3");
}

/* Tests of the text form of histories. */

#define GET "{'op':'get','key':'x','call':50,'return':60,"

static void test_the_value_of_a_get_is_what_it_shows(void **state)
{
    (void)state;
    add(GET "'value':null}" GET "'value':''}");
    add("{'op':'put','key':'x','value':'1','call':10,'return':55}" GET "'value':'1'}");
    add(GET "'value':'','kvs':[{'key':'x','value':'1'}]}");
    add(GET "'expected':'7','value':'8','kvs':[{'key':'x','value':'1'}]}");
    expect_good();
    add(GET "'value':'2'}");
    expect_bad("linearizability", "no-order", "x=2");
}

static void test_json_is_read_in_any_layout_and_spelling(void **state)
{
    (void)state;
    add("[\n {\n  'client': 4, '\\u006fp': 'put', 'key': '\\u0078', 'value': '1', 'end': null,\n"
        "  'call': 1e1, 'return': '20', 'revision': 2.0, 'member': 18446744073709551615},\n"
        " {'op':'put','key':'x','value':'2','call':30,'return':null,'kvs':null}\n]\n");
    add(GET "'revision':2,'kvs':[{'key':'x','value':'1','create':2,'mod':2,'version':1}]}");
    expect_good();
    assert_string_equal(verdict.methods, "revision check passed, value check passed");
}

static void test_what_is_ignored_gets_one_warning(void **state)
{
    struct buf warnings = {.mem = mem_pool_mem(pool)};
    (void)state;
    assert_int_equal(
        try_read(
            "{'op':'put','key':'x','value':'1','call':1,'return':2,'deleted':0,'limited':false}\n"
            "{'op':'put','key':'y','value':'1','call':1,'return':2,'serializable':true}\n"
            "{'op':'put','key':'y','value':'1','call':1,'return':2,'serializable':true}\n" GET
            "'end':'z','kvs':[{'key':'y','value':'1'},{'key':'x','value':'1'}]}\n"
            "{'op':'get','key':'x','call':5,'value':'9'}",
            &warnings),
        0);
    assert_string_equal(buf_cstr(&warnings),
                        "line 2: serializable is ignored, except in a get\n"
                        "line 4: kvs are not sorted by key; their order is not checked\n"
                        "line 5: a response without a return time is ignored\n");
    buf_fini(&warnings);
    expect_good();
}

static void test_malformed_lines_are_reported_with_their_number(void **state)
{
    static const char *const bad[][2] = {
        {"{'op':'put','key':'x','value':'1','call':10}\n\n{'op':'pot','key':'x','call':1}",
         "line 3: op is put, delete or get, not \"pot\""},
        {"{'op':'get','key':'x'}", "line 1: call is missing"},
        {"{'op':'get','call':1}", "line 1: a key is missing"},
        {"{'op':'get','key':'x','call':5,'return':4}", "line 1: its `return` is before its `call`"},
        {"{'op':'get','key':'x','call':5,'outcome':'ok'}",
         "line 1: a request with outcome ok needs a return time"},
        {"{'op':'get','key':'x','call':5,'outcome':'fine'}",
         "line 1: outcome is ok, refused or unknown, not \"fine\""},
        {"{'op':'get','key':'x','call':-5}",
         "line 1: call is a whole number from 0 to below 2^62, not -5"},
        {"{'op':'get','key':7,'call':5}", "line 1: key is a string in quotes, not 7"},
        {"{'op':'get','key':'x','call':5,'colour':1}", "line 1: unknown field: colour"},
        {"{'op':'get','key':'x','call':5,'kvs':[{'value':'1'}]}",
         "line 1: kvs are objects with a key"},
        {"{'op':'get','key':'x','call':5,'kvs':[{'key':'x','lease':1}]}",
         "line 1: unknown field in kvs: lease"},
        {"{'op':'get','key':'x','call':5,'kvs':{}}", "line 1: kvs is an array, not {}"},
        {"{'op':'get','key':'x','call':5,'serializable':1}",
         "line 1: serializable is true or false, not 1"},
        {"{'op':'delete','key':'x','call':5,'return':6}",
         "line 1: a completed delete needs `deleted`, the number of keys that it deleted"},
        {"{'op':'put','key':'x','end':'y','value':'1','call':5}",
         "line 1: a put cannot have `end`"},
        {"{'op':'put','key':'x','call':5} and", "line 1: the JSON is malformed before: and"},
        {"{'op':'put','call':NaN}", "line 1: the JSON is malformed before: NaN}"},
        {"{'op':'put',\n", "line 1: the JSON is malformed or cut off"},
        {"[1]", "line 1: a request is a JSON object, not 1"},
        {"[{'op':'put','key':'x','call':5}\n",
         "line 2: the history is cut off: its bracket is not closed"},
        {"{'op':'get','key':'x','call':0.5}",
         "line 1: call is a whole number from 0 to below 2^62, not 0.5"},
        {GET "'value':'1','kvs':[]}", "line 1: value and kvs of this get differ"},
        {GET "'value':'1','end':'y'}",
         "line 1: a get with an end shows its keys in kvs, not in value"},
        {GET "'kvs':[{'key':'x'}]}",
         "line 1: a key in kvs has no value; gets of keys alone are not checked"},
        {"{'op':'put','key':'x','call':1}\n" GET "'value':''}",
         "line 2: value is ambiguous as \"\" in a get, because a put writes \"\"; show the key in "
         "kvs, or none"},
        {"{'op':'put','key':'x','call':1,'expected':null}",
         "line 1: expected is ambiguous as null: write \"\" if the key must not exist, and leave "
         "it out for a plain put"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct buf mistake;
        buf_init(&mistake, mem_pool_mem(pool));
        assert_int_equal(try_read(bad[i][0], &mistake), ERR_INVALID);
        assert_string_equal(buf_cstr(&mistake), bad[i][1]);
        buf_fini(&mistake);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        unit(test_both_methods_agree_on_a_good_history),
        unit(test_values_alone_show_a_stale_read),
        unit(test_only_revisions_show_a_wrong_version),
        unit(test_without_revisions_values_decide),
        unit(test_transactions_with_right_compares_are_accepted),
        unit(test_a_transaction_that_expected_a_value_did_not_create_the_key),
        unit(test_an_unanswered_delete_may_let_an_unanswered_transaction_create_the_key),
        unit(test_a_transaction_against_its_compare_is_reported),
        unit(test_a_transaction_that_ignores_a_true_compare_is_reported),
        unit(test_two_swaps_from_one_value_are_reported_by_values_alone),
        unit(test_a_history_without_answers_is_undecided),
        unit(test_a_search_at_its_limit_is_undecided_only_without_a_witness),
        unit(test_a_write_that_took_effect_twice_is_reported),
        unit(test_an_acknowledged_write_that_takes_effect_again_is_reported),
        unit(test_two_puts_of_the_same_value_may_both_take_effect),
        unit(test_members_may_return_different_old_revisions),
        unit(test_a_member_that_returns_an_older_revision_is_reported),
        unit(test_a_member_that_answered_a_write_must_show_it),
        unit(test_a_restarted_member_may_return_an_older_revision),
        unit(test_a_read_of_a_write_not_yet_called_is_reported),
        unit(test_a_serializable_read_of_a_state_that_never_existed_is_reported),
        unit(test_a_store_may_have_been_used_before),
        unit(test_revisions_of_headers_alone_show_a_member_that_goes_back),
        unit(test_the_value_of_a_get_is_what_it_shows),
        unit(test_json_is_read_in_any_layout_and_spelling),
        unit(test_what_is_ignored_gets_one_warning),
        unit(test_malformed_lines_are_reported_with_their_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Member lists in the formats of etcdctl 3.4 and 3.5, and of etcd's HTTP APIs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/plan.h"

#define ROW_A  "ab, started, a.test, http://a:1,http://a:2, http://a:3, false"
#define ROW_B  "10, unstarted, , http://b:1, , true"
#define JSON_A "\"name\":\"a.test\",\"peerURLs\":[\"http://a:1\",\"http://a:2\"]"
#define JSON_B "\"peerURLs\":[\"http://b:1\"]"
#define A      "ab a.test http://a:1,http://a:2 voter up; "
#define BOTH   A "10 10 http://b:1 learner unstarted; "
#define VOTERS A "10 10 http://b:1 voter unstarted; this format may show learners like voters"

/* Checks the beginning of the error, or else of the members followed by the warnings. */
static void check(const char *text, const char *expected)
{
    static const char *const roles[] = {"absent", "learner", "waiting", "voter"};
    static const char *const processes[] = {"unstarted", "down", "up"};
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 24, -1);
    struct plan plan;
    struct buf got;
    plan_init(&plan, mem_pool_mem(pool));
    buf_init(&got, plan.mem);
    if (plan_take_list(&plan, slice_str(text), &got) == 0) {
        for (size_t i = 0; i < plan.member_count; i++) {
            const struct plan_member *m = &plan.members[i];
            buf_printf(&got, "%s %s %s %s %s; ", m->id, m->name, m->peer_url,
                       roles[plan.now.role[i]], processes[plan.now.process[i]]);
        }
        buf_add_slice(&got, buf_slice(&plan.warnings));
    }
    if (!slice_starts_with(buf_slice(&got), expected)) {
        fail_msg("%s\ngives %s", text, buf_cstr(&got));
    }
    mem_pool_free(pool);
}

static void test_every_format_gives_the_same_members(void **state)
{
    (void)state;
    check(ROW_A "\r" ROW_B, BOTH);
    check("+--+\n| ID | STATUS | NAME | PEER ADDRS | CLIENT ADDRS | IS LEARNER |\n+--+\n"
          "| ab | started | a.test | http://a:1,http://a:2 | http://a:3 | false |\n"
          "| 10 | unstarted | | http://b:1 | | true |\n+--+\n",
          BOTH);
    check("\"MemberID\" : 171\n\"ID\" : 171\n\"Name\" : \"a.test\"\n\"PeerURL\" : \"http://a:1\"\n"
          "\"PeerURL\" : \"http://a:2\"\n\n\"ID\" : 16\n\"Name\" : \"\"\n"
          "\"PeerURL\" : \"http://b:1\"\n\"IsLearner\" : true\n",
          BOTH);
    check("{\"members\":[{\"ID\":\"171\"," JSON_A "},{\"ID\":\"16\",\"isLearner\":true," JSON_B
          "}]}",
          BOTH);
    check("[\n{\"id\":171," JSON_A "},\n{\"id\":16,\"isLearner\":true," JSON_B "}]", BOTH);
    check("\022\043\010\253\001\022\006a.test\032\012http://a:1\032\012http://a:2"
          "\022\020\010\020\032\012http://b:1\050\001",
          BOTH);
    check(ROW_B ", waits for promotion", "10 10 http://b:1 waiting");
}

static void test_formats_without_learners_get_a_warning(void **state)
{
    (void)state;
    check("{\"members\":[{\"ID\":\"ab\"," JSON_A "},{\"ID\":\"10\",\"clientURLS\":null," JSON_B
          "}]}",
          VOTERS);
    check("ab: name=a.test peerURLs=http://a:1,http://a:2 isLeader=true\n10[unstarted]: "
          "peerURLs=http://b:1",
          VOTERS);
}

static void test_lines_around_a_pasted_list_are_used_or_named(void **state)
{
    (void)state;
    check("{\"level\":\"warn\"}\r\n[me@a ~]$ etcdctl member list\r\n  " ROW_A "\r\n> " ROW_B,
          BOTH "line 2 of the member list is ignored: \"[me@a");
    check(ROW_A "\na:3 is unhealthy: failed to commit proposal",
          "ab a.test http://a:1,http://a:2 voter down; a.test counts as down");
    check("1, started, default, a:1, a:2, false\n2, started, default, b:1, b:2, false",
          "1 1 a:1 voter up; 2 2 b:1 voter up; the name");
}

static void test_refusals_name_their_cause(void **state)
{
    (void)state;
    check("\n", "the input is empty");
    check("Error: context deadline exceeded\n", "the input is an error message: Error: context");
    check("a:3, ab, 3.5.16, 20 kB, true, false, 2, 5, 5, \n",
          "the input is from `endpoint status`");
    check("[{\"Endpoint\":\"a:3\",\"Status\":{}}]", "the input is from `endpoint status`");
    check(ROW_A "\n10, started, b, http://b:1, http://b\n:2, true",
          "line 2 of the member list is cut");
    check(ROW_A "\n10, sta", "line 2 of the member list is cut");
    check(ROW_A "\n" ROW_A, "member ab is listed twice");
    check("{\"members\":[\n{\"name\":7}]}", "line 2 of the member list has malformed JSON");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_format_gives_the_same_members),
        cmocka_unit_test(test_formats_without_learners_get_a_warning),
        cmocka_unit_test(test_lines_around_a_pasted_list_are_used_or_named),
        cmocka_unit_test(test_refusals_name_their_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

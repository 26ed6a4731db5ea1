/* Finds a test suite that the cluster has never served. Suites skip their tests if they find no
 * server that works, and exit with 0 all the same. */
#include "base/text.h"
#include "impl.h"
#include "journal/attempts.h"

static bool is_explained_by_fault(const struct journal *journal, const struct app_request *request)
{
    const struct oracle_sample *sample = journal_sample_at(journal, request->sent_ns);
    return is_near_fault(journal, request->sent_ns, 0) ||
           is_near_fault(journal, request->end_ns, 0) || sample == NULL ||
           sample->answer.writes != ORACLE_SOUND;
}

/* Only the simulator sees the bytes of a suite, and the connections that a fault has prevented. */
static bool has_connected(const struct journal *journal, const struct instance_view *suite)
{
    if (journal_can(journal, HAS_VIRTUAL_TIME)) {
        return instance_tried_member(suite);
    }
    return suite->connected || journal_first_fault_ns(journal) != INT64_MAX;
}

/* True if the command has contacted an instance, or has only asked for faults. On real processes,
 * where connections are not seen, that is assumed. */
static bool tests_application(const struct journal *journal, const struct instance_view *suite)
{
    return journal->s->app_count > 0 &&
           (suite->reached_instance || !journal_can(journal, HAS_VIRTUAL_TIME) ||
            (suite->asked_steps > 0 && !has_connected(journal, suite)));
}

const char *localhost_hint(const struct journal *journal)
{
    return journal->s->localhost && !journal_can(journal, HAS_VIRTUAL_TIME)
               ? "; on real processes, localhost:2379 does not lead to the cluster"
               : "";
}

void check_suite(struct journal *journal, const struct instance_view *suite)
{
    const struct app_requests *requests = &suite->requests;
    if (tests_application(journal, suite)) {
        return;
    }
    if (!has_connected(journal, suite)) {
        fail_unmet(
            journal, "the application never connected to a member",
            text_printf(
                journal->mem,
                "has it skipped its tests? It has to use ETCDCTL_ENDPOINTS, and the simulator "
                "gives it other variables only with `-- env NAME=VALUE COMMAND`%s",
                localhost_hint(journal)));
        return;
    }
    bool is_served = requests->got_more_than_version;
    bool got_any = requests->got_page;
    const struct app_request *refused = NULL;
    ARRAY_EACH (request, requests->list) {
        bool has_failed = request->result == APP_FAILED || request->is_denied;
        is_served |= app_request_got_service(request) && request->method != METHOD_AUTHENTICATE;
        got_any |= app_request_got_service(request);
        refused = has_failed && !is_explained_by_fault(journal, request) ? request : refused;
    }
    if (is_served || (refused == NULL && !requests->was_refused_page) ||
        attempts_may_fail(journal, SIZE_MAX) || rule_has_failed(journal, RULE_KIND_SERVED)) {
        return;
    }
    fail_unserved(
        journal, refused != NULL ? app_request_name(refused) : "page", (struct position){0},
        text_printf(
            journal->mem,
            "no request of the application succeeded%s, although the cluster worked; has it "
            "skipped its tests?",
            got_any ? EXCEPT_PREPARATIONS : ""),
        refused != NULL ? refused->error : "an HTTP status of 4xx");
}

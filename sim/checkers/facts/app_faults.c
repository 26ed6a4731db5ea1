/* When faults can delay the calls of an application, although the cluster is healthy. */
#include "impl.h"
#include "journal/fault_ends.h"
#include "scenario/action.h"

#define SILENCE_MARGIN_NS (5 * SEC_NS)

/* Returns for how long after its end the fault can still hold up a message. */
static int64_t aftermath_ns(const struct journal *journal, const struct action *action,
                            int64_t length_ns)
{
    const struct action_row *row = action != NULL ? &action_rows[action->kind] : NULL;
    const int64_t lag_ns = row != NULL && row->lag_ns != NULL ? row->lag_ns(action) : 0;
    /* TCP doubles its pauses, so the next retransmission can be twice as far away as the fault was
     * long. */
    return MIN(lag_ns, journal_now(journal)) + 2 * length_ns + SILENCE_MARGIN_NS;
}

static struct app_fault app_fault_of(const struct facts *facts, const struct fault *fault)
{
    const struct journal *journal = facts->journal;
    const struct action *action =
        fault->step != 0 ? &journal->s->steps[fault->step - 1].action : NULL;
    struct app_fault found = {.instances = fault->instances | fault->instance_links,
                              .from_ns = fault->from_ns,
                              .end_ns = fault->from_ns,
                              .quiet_ns = fault->from_ns};
    if (!fault->once && (action == NULL || !action_only_resets(action))) {
        found.end_ns = MIN(fault_end_ns(journal, fault), journal_now(journal));
        found.quiet_ns = found.end_ns + aftermath_ns(journal, action, found.end_ns - found.from_ns);
    }
    found.quiet_ns += facts->limits.retransmit_ns;
    return found;
}

void app_faults_find(struct facts *facts)
{
    facts->app_faults.count = 0;
    ARRAY_EACH (fault, facts->journal->faults) {
        if ((fault->instances | fault->instance_links) != 0 && fault_harms(fault)) {
            *PUSH(facts->journal, facts->app_faults) = app_fault_of(facts, fault);
        }
    }
}

/* A response to a call that was sent after the fault proves the connection in both directions. A
 * call without any response may be on a connection that the fault has ended silently. */
static bool has_got_over(const struct app_fault *fault, const struct call *call, bool has_response,
                         int64_t time_ns)
{
    if (!has_response) {
        return call->sent_ns >= fault->quiet_ns;
    }
    return call->sent_ns > fault->end_ns || time_ns >= fault->quiet_ns;
}

int64_t facts_app_undisturbed_until(const struct facts *facts, const struct call *call,
                                    int64_t time_ns)
{
    const struct call_client *client = call->route->client;
    const bool has_response = call_first_response_ns(client->log, call) <= time_ns;
    int64_t until_ns = client->stopped_ns != 0 ? client->stopped_ns : INT64_MAX;
    ARRAY_EACH (fault, facts->app_faults) {
        if ((fault->instances & instance_bit(client->group)) != 0 &&
            !has_got_over(fault, call, has_response, time_ns)) {
            until_ns = MIN(until_ns, fault->from_ns);
        }
    }
    return MAX(until_ns, time_ns);
}

int64_t facts_app_arrived_by(const struct facts *facts, const struct call *call, int64_t sent_ns)
{
    int64_t arrived_ns = sent_ns;
    ARRAY_EACH (fault, facts->app_faults) {
        if (call_is_of_application(call) &&
            (fault->instances & instance_bit(call->route->client->group)) != 0 &&
            fault->from_ns <= arrived_ns + facts->limits.forward_ns) {
            arrived_ns = MAX(arrived_ns, fault->quiet_ns);
        }
    }
    return arrived_ns;
}

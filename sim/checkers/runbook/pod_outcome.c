/* Checks the cluster that the pods have left, once they all serve. */
#include "pod_history.h"

/* Returns the members for EXEMPTION_FAULT_IN_SCALE_DOWN. */
static uint64_t left_by_faults(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    const uint64_t replicas = pod_replicas_at(journal, INT64_MAX);
    uint64_t members = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct pod_event *deletion = pod_event_before(journal, DELETIONS, i, INT64_MAX);
        const struct pod_event *gone =
            pod_event_before(journal, KIND(POD_EVENT_GONE), i, INT64_MAX);
        if ((replicas & bit(i)) == 0 && survey_lists(&journal->survey, i) && deletion != NULL &&
            gone != NULL && pod_was_hindered(facts, i, deletion->time_ns, gone->time_ns)) {
            members |= bit(i);
        }
    }
    return members;
}

/* Returns the last scale-down of one of these members that has no pod; NULL: none. */
static const struct pod_event *scale_down_of(const struct journal *journal, uint64_t members)
{
    const struct pod_event *last = NULL;
    members &= ~pod_replicas_at(journal, INT64_MAX);
    ARRAY_EACH (event, journal->pods->events) {
        if (event->kind == POD_EVENT_SCALED_DOWN && (members & bit(event->member)) != 0) {
            last = event;
        }
    }
    return last;
}

static void fail(struct journal *journal, struct remains *remains)
{
    const struct pod_event *scale_down = scale_down_of(journal, remains->members);
    struct breach breach = {
        .what = journal_text(journal, "in the end, %s", buf_cstr(&remains->words)),
        .details = "let each pod add only its own member, and remove the one that it replaces",
        .place = "absent",
        .members = remains->members,
        .origin = {.to_ns = journal->survey.time_ns, .why = "no scale-down explains it"}};
    if (scale_down != NULL) {
        breach.details = REMOVAL_ADVICE;
        breach.place = "not-removed";
        breach.origin.from_ns = breach.origin.acted_ns = scale_down->time_ns;
        breach.origin.culprit = "the scale-down";
        breach.origin.why = journal_text(journal, "deletes the pod %s, and leaves its member",
                                         journal->members[scale_down->member].spec->name);
    }
    rule_broken(journal, RULE_POD_COMPLETE, breach);
}

/* True if the absent members can be those that the scenario itself has added. */
static bool are_of_scenario(const struct journal *journal, uint64_t absent)
{
    return scale_down_of(journal, absent) == NULL &&
           (absent & pod_replicas_at(journal, INT64_MAX)) == 0 &&
           member_request_is_of_scenario(
               member_request_before(journal, METHOD_MEMBER_ADD, journal->survey.time_ns));
}

void check_pod_outcome(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    if (journal->pods->events.count == 0 || !journal->survey.is_taken) {
        return; /* the run has no pods, or has ended before they all served */
    }
    const uint64_t exempt = left_by_faults(facts);
    struct remains remains = remains_of_absent(journal, exempt);
    if (remains.words.len > 0 && !are_of_scenario(journal, remains.members)) {
        fail(journal, &remains);
        return;
    }
    if (journal->runbook->trial.put_error != NULL) {
        fail_put(journal, RULE_POD_COMPLETE, "all pods run, but their cluster refuses writes");
    } else if (exempt != 0) {
        const char *text =
            journal_text(journal, "a fault hit the scale-down, and nothing has removed %s since",
                         names_of(journal, exempt));
        rule_exempted_as(journal, RULE_POD_COMPLETE, EXEMPTION_FAULT_IN_SCALE_DOWN, text, 1);
    } else {
        rule_held(journal, RULE_POD_COMPLETE);
    }
    remains_add_flaws(journal, &remains);
    if (remains.words.len > 0) {
        journal_add_caveat(journal, CAVEAT_UNFINISHED,
                           journal_text(journal, "in the end, %s", buf_cstr(&remains.words)), 1);
    }
}

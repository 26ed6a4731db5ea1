/* The checkers that read the journal after the timeline and after the run. Each declares its
 * inputs, and runs whenever the run has produced them, whatever the others have found. */
#include "stores/checkers.h"
#include "base/macros.h"
#include "checkers/checkers.h"
#include "impl.h"

/* What a checker needs beside the journal. */
enum input {
    INPUT_TIMELINE = 1 << 0,  /* the timeline has run to its end */
    INPUT_WHOLE_RUN = 1 << 1, /* the run has gone through all its phases */
    INPUT_SETTLED = 1 << 2,   /* a healed quorum has made progress */
    INPUT_ONE_STATE = 1 << 3  /* the members have one state to compare responses with */
};

struct checker {
    const char *name;
    void (*check)(const struct facts *facts);
    unsigned inputs;
    /* The checker also needs the preconditions of this rule; RULE_COUNT: none. It asks rule_applies
     * for those of its rules that have other preconditions. */
    enum rule_name rule;
};

/* Raft's rules are checked at each event, by the check of the cluster epoch. */
static void count_raft(const struct facts *facts)
{
    for (size_t i = 0; i < facts->journal->epochs.count; i++) {
        invariants_add_held(facts->journal->epochs.items[i].check, &facts->journal->tally);
    }
}

/* After a stall that is a known bug of etcd, continues with the next write that has succeeded. */
static void check_all_predictions(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct op *ops = journal->ops.items;
    for (size_t next = 0; next < journal->ops.count;) {
        size_t failures = journal->failures.count;
        next = check_predictions(facts, next);
        etcd_name_failures(journal, failures);
        if (journal->failures.count == failures ||
            journal->failures.items[failures].match.bug == NULL) {
            return;
        }
        int64_t stalled_ns = journal->failures.items[failures].time_ns;
        while (next < journal->ops.count &&
               (ops[next].service != SERVICE_WRITES || ops[next].outcome != LOAD_OK ||
                ops[next].return_ns == NEVER_NS || ops[next].call_ns < stalled_ns)) {
            next++;
        }
    }
}

static const struct checker after_timeline[] = {
    {"stable-leader", check_stable_leaders, 0, RULE_STABLE_LEADER},
    {"unfinished-steps", check_leftovers, INPUT_TIMELINE, RULE_EXPECT_END},
    {"recovery-losses", check_lost_writes, INPUT_TIMELINE, RULE_EPOCH_LOST},
    {"expected-state", check_ends, INPUT_TIMELINE, RULE_EXPECT_END},
    {"expected-intervals", check_intervals, INPUT_TIMELINE, RULE_EXPECT_DURING},
    {"expected-metrics", check_expected_figures, INPUT_TIMELINE, RULE_EXPECT_FIGURE},
};

/* Of failures with the same verdict the first is shown, so the most specific checkers lead. */
static const struct checker after_run[] = {
    {"history", check_histories, 0, RULE_COUNT},
    {"final-state", check_final_state, 0, RULE_AUDIT_AGREE},
    {"final-losses", check_final_losses, INPUT_ONE_STATE, RULE_AUDIT_AGREE},
    {"member-responses", check_member_answers, INPUT_ONE_STATE, RULE_MEMBER_STATE},
    {"admission", check_admission, 0, RULE_LEARNER_SERVES},
    {"broken-calls", check_broken_calls, 0, RULE_GRPC},
    {"http-responses", check_http_responses, 0, RULE_HTTP_RESPONSE},
    {"limits", check_enforced, 0, RULE_LIMITS},
    {"written-files", check_written_files, 0, RULE_FILE_DURABLE},
    {"backups", check_backups, INPUT_ONE_STATE, RULE_COUNT},
    {"application-history", check_app_history, INPUT_WHOLE_RUN, RULE_APPLICATION_HISTORY},
    {"history-decided", check_undecided, 0, RULE_DECIDED},
    {"retries", check_repeats, 0, RULE_TWICE},
    {"resumed-watches", check_resumed_watches, INPUT_ONE_STATE, RULE_RESUMES},
    {"client-output", check_client_checks, INPUT_ONE_STATE, RULE_COUNT},
    {"etcdctl", check_etcdctl, INPUT_ONE_STATE, RULE_ETCDCTL_OUTPUT},
    {"proxy-cache", check_proxy_cache, INPUT_ONE_STATE, RULE_PROXY_CACHE},
    {"availability", check_all_predictions, 0, RULE_SERVED},
    {"refusals", check_refusals, 0, RULE_REFUSAL},
    {"leader-transfers", check_transfers, 0, RULE_TRANSFER},
    {"strict-reconfiguration", check_strict_check, 0, RULE_STRICT_CHECK},
    {"unanswered-calls", check_unanswered, 0, RULE_CALL_PROMPT},
    {"split-brain", check_split_brain, 0, RULE_ONE_CLUSTER},
    {"reconnects", check_reconnects, 0, RULE_RECONNECTS},
    {"open-calls", check_open_calls, 0, RULE_PATIENCE},
    {"warnings", check_warnings, 0, RULE_WARNING},
    {"alarms", check_alarm_members, 0, RULE_COUNT},
    {"etcd-storage", check_etcd_storage, 0, RULE_FILE_DURABLE},
    {"flags", check_flag_effects, 0, RULE_FLAG},
    {"idle-run", check_vacuous, INPUT_TIMELINE | INPUT_WHOLE_RUN, RULE_SOME_SUCCESS},
    {"untested-expectations", check_untested, INPUT_TIMELINE, RULE_EXPECT_TESTED},
    {"untested-applications", check_applications, INPUT_TIMELINE | INPUT_WHOLE_RUN,
     RULE_APPLICATION_TESTED},
    {"data-races", check_races, 0, RULE_NODE_RACE},
};

static const struct checker of_stores[] = {
    {"store-history", check_store_history, 0, RULE_STORE_LINEARIZABLE},
    {"store-leaders", check_store_leaders, 0, RULE_STORE_ONE_LEADER},
    {"store-quorum", check_store_quorum, 0, RULE_STORE_QUORUM},
    {"store-recovery", check_store_recovery, 0, RULE_STORE_RECOVERS},
};

/* Returns why the run lacks one of these inputs; NULL if it has all. */
static const char *missing_input(const struct journal *journal, unsigned inputs)
{
    if ((inputs & INPUT_TIMELINE) != 0 && journal->timeline_incomplete) {
        return "a failure ended the timeline early";
    }
    if ((inputs & INPUT_WHOLE_RUN) != 0 && journal->halted) {
        return "a failure ended the run early";
    }
    if ((inputs & INPUT_SETTLED) != 0 && (!journal->settle.done || journal->settle.healed == 0)) {
        return "the cluster did not settle";
    }
    if ((inputs & INPUT_ONE_STATE) != 0 && journal->split != NULL) {
        return "the members' states have diverged";
    }
    return NULL;
}

/* Returns why the run lacks a precondition of the rule; NULL if it has all. */
static const char *missing_precondition(struct journal *journal, enum rule_name rule)
{
    if (rule == RULE_COUNT && !journal_can(journal, HAS_ETCD_API)) {
        return need_at(NEED_ETCD_API)->lack;
    }
    if (rule == RULE_COUNT || rule_applies(journal, rule)) {
        return NULL;
    }
    return need_at((enum need)__builtin_ctz(journal->tally.rules[rule].lacks))->lack;
}

/* Adds the checker to the caveat of this reason. */
static void report_skip(struct journal *journal, const char *name, const char *reason)
{
    const char *start = journal_text(journal, "checkers skipped because %s:", reason);
    for (size_t i = 0; i < journal->caveats.count; i++) {
        struct caveat *caveat = &journal->caveats.items[i];
        if (slice_starts_with(slice_str(caveat->text), start)) {
            caveat->text = journal_text(journal, "%s, %s", caveat->text, name);
            return;
        }
    }
    journal_add_caveat(journal, CAVEAT_NOT_CHECKED, journal_text(journal, "%s %s", start, name), 1);
}

static struct checker_result run_checker(const struct facts *facts, const struct checker *checker)
{
    struct journal *journal = facts->journal;
    const char *reason = missing_precondition(journal, checker->rule); /* rules_end reports it */
    if (reason != NULL) {
        return (struct checker_result){checker->name, CHECKER_SKIPPED, reason};
    }
    reason = missing_input(journal, checker->inputs);
    if (reason != NULL) {
        report_skip(journal, checker->name, reason);
        return (struct checker_result){checker->name, CHECKER_SKIPPED, reason};
    }
    size_t failures = journal->failures.count;
    size_t deferred = journal->deferred.count;
    checker->check(facts);
    etcd_name_failures(journal, failures);
    bool failed = journal->failures.count > failures || journal->deferred.count > deferred;
    return (struct checker_result){checker->name, failed ? CHECKER_FAILED : CHECKER_PASSED, NULL};
}

static void run_checkers(const struct facts *facts, const struct checker *list, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct checker_result result = run_checker(facts, &list[i]);
        *PUSH(facts->journal, facts->journal->checkers) = result;
    }
}

void checkers_after_timeline(const struct facts *facts)
{
    run_checkers(facts, after_timeline, COUNT(after_timeline));
}

void checkers_after_run(const struct facts *facts)
{
    count_raft(facts);
    if (!journal_can(facts->journal, HAS_ETCD_API)) {
        run_checkers(facts, of_stores, COUNT(of_stores));
    }
    run_checkers(facts, after_run, COUNT(after_run));
}

/* Reports each declared key or watch that an instance lacks, or that the run has not tested. */
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/shared_watches.h"
#include "rules/remedy.h"

#define RUNS_WITHOUT_LOSS 10 /* after which a campaign with random faults has tested too little */
#define RESTORE_ADVICE \
    "restore with --bump-revision and --mark-compacted, which make a watcher read again"

static const char *subject_of(const struct journal *journal, const struct holding_check *check)
{
    return holding_is_shared(&check->holding)
               ? check->app->name
               : journal->instances[__builtin_ctzll(check->instances)].name;
}

/* True if the instance may hold it by calls that were not read. */
static bool may_be_unread(const struct journal *journal, const struct holding_check *check)
{
    for (uint64_t rest = check->instances; rest != 0; rest &= rest - 1) {
        const struct instance_view *view = &journal->instances[__builtin_ctzll(rest)];
        if (view->requests.has_unread_connection || view->requests.keys->has_unread_message ||
            (!view->connected && view->reached_instance)) {
            return true;
        }
    }
    return false;
}

static enum holding_state state_of(const struct journal *journal, const struct holding_check *check)
{
    const enum holding_state state = check->status.state;
    const bool is_missing = state >= HOLDING_NEVER_HELD && state <= HOLDING_OUTDATED;
    return is_missing && may_be_unread(journal, check) ? HOLDING_UNREAD : state;
}

/* The place ends with the way in which the check has failed, so that --known accepts only that. */
static const char *place_of(struct journal *journal, const struct holding_check *check,
                            const char *way)
{
    struct buf place = {.mem = journal->mem};
    buf_printf(&place, "%s/", check->app->name);
    fingerprint_add_words(slice_str(holding_text(&check->holding, journal->mem)), &place);
    buf_printf(&place, "/%s", way);
    return buf_cstr(&place);
}

static void fail_untested(struct journal *journal, const struct holding_check *check,
                          const char *reason, const char *advice)
{
    const char *place = place_of(journal, check,
                                 check->status.state == HOLDING_HELD
                                     ? "never-expired"
                                     : holding_state_name(state_of(journal, check)));
    if (!journal_has_failure(journal, rule_at(RULE_HOLDS_TESTED), place)) {
        const char *text = text_printf(journal->mem, "`%s` of %s was not tested: %s",
                                       holding_text(&check->holding, journal->mem),
                                       subject_of(journal, check), reason);
        rule_broken(journal, RULE_HOLDS_TESTED,
                    (struct breach){.text = text, .advice = advice, .place = place});
    }
}

static const char *advice_for_lacking(struct journal *journal, const struct holding_check *check)
{
    const struct app_keys *keys = journal->instances[check->status.instance].requests.keys;
    if (check->status.state == HOLDING_SELDOM || check->status.state == HOLDING_SKIPPED) {
        return "resume each watch after the last revision that the program has seen";
    }
    if (check->has_lapsed) {
        return "in that time a key was there, but was not kept alive";
    }
    if (check->holding.kind == HOLDING_LEASED && check->holding.count == 0 &&
        app_keys_has_queued(keys, check->holding.prefix)) {
        return text_printf(journal->mem,
                           "if a waiter for this lock may be without a key, declare %s=1+",
                           holding_text(&check->holding, journal->mem));
    }
    if (check->holding.kind != HOLDING_LEASED && !holding_is_shared(&check->holding) &&
        watchers_of(journal, check->app, check->span).has_standby) {
        struct holding shared = check->holding;
        shared.is_of_leader = check->app->patterns[SIGN_LEADS] != NULL;
        shared.allows_more = !shared.is_of_leader;
        shared.count = shared.is_of_leader ? 0 : 1;
        return text_printf(journal->mem, "if a standby needs no watch, declare %s",
                           holding_text(&shared, journal->mem));
    }
    if (check->status.state == HOLDING_LOST && check->status.why != NULL &&
        !check->status.is_deleted) {
        return check->holding.kind == HOLDING_LEASED ? REMEDY_LOST_LEASE : REMEDY_LOST_WATCH;
    }
    return "If it needs longer, raise `settle`.";
}

/* The run may have gone on at once with faults for other checks, which explain nothing. */
static void fail_holds(struct journal *journal, const struct holding_check *check,
                       struct breach breach)
{
    failure_backdate(journal, rule_broken(journal, RULE_APPLICATION_HOLDS, breach),
                     check->failed_ns - 1);
}

static void fail_lacking(struct journal *journal, const struct holding_check *check)
{
    const struct holding_status *status = &check->status;
    const struct instance_view *view = &journal->instances[status->instance];
    const char *place = place_of(journal, check, holding_state_name(check->status.state));
    char waited[32];
    if (journal_has_failure(journal, rule_at(RULE_APPLICATION_HOLDS), place)) {
        return;
    }
    duration_format(waited, sizeof(waited), check->waited_ns / SEC_NS * SEC_NS);

    const char *text =
        text_printf(journal->mem, "%s\n%s\n`holds` has %s; it ran for another %s after the faults",
                    holding_complaint(journal, check->app, &check->holding, status),
                    holding_loss(journal, &check->holding, status),
                    holding_text(&check->holding, journal->mem), waited);
    fail_holds(
        journal, check,
        (struct breach){.text = text,
                        .advice = advice_for_lacking(journal, check),
                        .tail = check->tail != NULL && *check->tail != '\0' ? check->tail : NULL,
                        .place = place,
                        .instance = view->name,
                        .origin = {.from_ns = status->sound_ns,
                                   .to_ns = MAX(status->lost_ns, status->skipped_ns)}});
}

static const char *advice_for_never_held(struct journal *journal, const struct holding_check *check)
{
    ARRAY_EACH (note, journal->holding_notes) {
        if ((*note)->app == check->app->name && (*note)->line.count > 0) {
            return text_printf(journal->mem,
                               "check the prefix for a typo; what it was seen to hold fits %s",
                               holding_note_options(*note, journal->mem));
        }
    }
    return "check the prefix for a typo, and give it as the members see it, with any namespace; "
           "`replay --calls` lists the calls";
}

/* Without a fault at one of its calls, a mistyped prefix is the likelier cause. */
static void fail_never_held(struct journal *journal, const struct holding_check *check)
{
    const struct call_hit *hit = NULL;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct call_hit *one = &journal->steps[i].call;
        hit = one->count > 0 && (check->instances & bit(one->instance)) != 0 ? one : hit;
    }
    const char *place = place_of(journal, check, holding_state_name(check->status.state));
    if (hit == NULL) {
        fail_untested(journal, check,
                      check->holding.kind == HOLDING_LEASED
                          ? "it never had a leased key with this prefix"
                          : "it never watched this prefix",
                      advice_for_never_held(journal, check));
    } else if (!journal_has_failure(journal, rule_at(RULE_APPLICATION_HOLDS), place)) {
        const char *text = text_printf(
            journal->mem, "%s has never held `%s`, after a fault at its %s",
            subject_of(journal, check), holding_text(&check->holding, journal->mem), hit->method);
        fail_holds(
            journal, check,
            (struct breach){
                .text = text,
                .advice = text_printf(
                    journal->mem,
                    "let the program check the result of its %s, and try again until it succeeds",
                    hit->method),
                .tail = check->tail != NULL && *check->tail != '\0' ? check->tail : NULL,
                .place = place,
                .instance = journal->instances[hit->instance].name,
                .origin = {.from_ns = hit->time_ns, .to_ns = hit->time_ns}});
    }
}

/* Counts the instances for which the same line of `holds` was checked, and those that had lost it.
 */
struct siblings {
    size_t running;
    size_t losers;
};

static struct siblings siblings_of(const struct journal *journal, const struct holding_check *check)
{
    struct siblings all = {0};
    ARRAY_EACH (item, journal->holding_checks) {
        const struct holding_check *other = *item;
        if (holding_checks_are_siblings(other, check)) {
            all.running += other->status.state != HOLDING_NOT_RUNNING;
            all.losers += other->status.was_ever_lost;
        }
    }
    return all;
}

static void note_unwatched(struct journal *journal, const struct holding_check *check,
                           enum exemption_name exemption, const struct watched_range *range,
                           const char *reason)
{
    if (range != NULL) {
        const char *text =
            text_printf(journal->mem, "%s no longer watches %s, which `%s` allows: %s",
                        check->app->name, holding_short_key(journal, range->span.begin),
                        holding_text(&check->holding, journal->mem), reason);
        rule_exempted_as(journal, RULE_APPLICATION_HOLDS, exemption, text, 1);
    }
}

static void note_exemptions(struct journal *journal, const struct holding_check *check)
{
    const struct holding_exemptions *exempted = &check->status.exempted;
    note_unwatched(journal, check, EXEMPTION_WATCH_CLOSED, exempted->closed,
                   "it closed that watch itself, and has another");
    note_unwatched(journal, check, EXEMPTION_WATCH_RENAMED, exempted->renamed,
                   "it has watched other keys instead since a restart");
    if (check->was_outdated) {
        const char *text =
            text_printf(journal->mem,
                        "%s did not read %s again after a restore had dropped writes, until the "
                        "final outage; " RESTORE_ADVICE,
                        check->app->name, holding_short_key(journal, check->holding.prefix));
        rule_exempted_as(journal, RULE_HOLDS_TESTED, EXEMPTION_UNANNOUNCED_RESTORE, text, 1);
    }
    if (exempted->has_won) {
        rule_exempted(journal, RULE_APPLICATION_HOLDS, EXEMPTION_LOCK_WON);
    }
}

/* A standby that would not watch as the leader shows that only in a term of its own. */
static void note_lone_leader(struct journal *journal, const struct holding_check *check)
{
    uint64_t leaders = 0;
    ARRAY_EACH (e, journal->instance_events) {
        if (e->state == INSTANCE_LEADING && e->instance - check->app->first < check->app->count) {
            leaders |= bit(e->instance);
        }
    }
    if (check->app->count > 1 && __builtin_popcountll(leaders) == 1) {
        const char *text = text_printf(
            journal->mem,
            "only %s has led, so `%s` was not checked after a takeover; stop the leader in a "
            "step, or declare its leased key with `final-outage: true`",
            journal->instances[__builtin_ctzll(leaders)].name,
            holding_text(&check->holding, journal->mem));
        journal_add_caveat(journal, CAVEAT_APPLICATION, text, 1);
    }
}

static void note_held(struct journal *journal, const struct holding_check *check)
{
    const char *what = holding_text(&check->holding, journal->mem);
    const bool was_lost = check->app->has_final_outage || siblings_of(journal, check).losers > 0;
    rule_held(journal, RULE_APPLICATION_HOLDS);
    note_exemptions(journal, check);
    if (check->holding.is_of_leader) {
        note_lone_leader(journal, check);
    }
    if (check->outlasted_outage) {
        fail_untested(journal, check, "its lease did not expire in the final outage",
                      "use a shorter TTL, or raise `settle` above it");
    } else if (was_lost) {
        rule_held(journal, RULE_HOLDS_TESTED);
    } else {
        rule_exempted_as(journal, RULE_HOLDS_TESTED, EXEMPTION_NEVER_LOST,
                         text_printf(journal->mem,
                                     "no fault took `%s` from %s; `final-outage: true` does", what,
                                     check->app->name),
                         1);
    }
    if (scenario_draws_faults(journal->given) && (check->instances & bit(check->app->first)) != 0) {
        add_evidence(journal,
                     text_printf(journal->mem,
                                 "a fault that takes `%s` from %s, as `final-outage` does", what,
                                 check->app->name),
                     was_lost, EVIDENCE_CHANCES / RUNS_WITHOUT_LOSS);
    }
}

static void check_one(struct journal *journal, const struct holding_check *check)
{
    switch (state_of(journal, check)) {
    case HOLDING_NO_CLUSTER:
        fail_untested(
            journal, check, "the run ended without a recovered cluster",
            "`holds` needs the recovery phase, and a cluster that serves reads and writes");
        break;
    case HOLDING_UNREAD:
        fail_untested(journal, check, "its calls could not be read",
                      "`holds` needs the simulator, and connections to etcd's members without a "
                      "proxy on another host; otherwise check the output with `finally`");
        break;
    case HOLDING_NOT_RUNNING:
        if (siblings_of(journal, check).running == 0) {
            fail_untested(journal, check, "no instance was running at the end",
                          "if a supervisor would start it again, give the application `restart`");
        }
        break;
    case HOLDING_NEVER_HELD: fail_never_held(journal, check); break;
    case HOLDING_PARTIAL:
        fail_untested(
            journal, check, "it reads the whole prefix, but has only watched parts of it",
            "a watch needs a range end, as from --prefix or WithPrefix; or declare the parts");
        break;
    case HOLDING_OUTDATED:
        fail_untested(journal, check,
                      "a restore has dropped writes, and it has not read the range since",
                      "its cache may be stale for good; " RESTORE_ADVICE);
        break;
    case HOLDING_UNCONFIRMED:
        fail_untested(journal, check, "its lease was neither kept alive nor did it expire",
                      "use a shorter TTL, or raise `settle` above it");
        break;
    case HOLDING_LOST:
    case HOLDING_SELDOM:
    case HOLDING_SKIPPED:
    case HOLDING_NO_LEADER:
    case HOLDING_TOO_MANY: fail_lacking(journal, check); break;
    case HOLDING_HELD: note_held(journal, check); break;
    }
}

void check_application_holdings(struct journal *journal)
{
    ARRAY_EACH (check, journal->holding_checks) {
        check_one(journal, *check);
    }
}

bool holds_has_reported_loss(struct journal *journal, size_t instance, bool is_of_watch)
{
    ARRAY_EACH (item, journal->holding_checks) {
        const struct holding_check *check = *item;
        const enum holding_state state = check->status.state;
        const bool is_loss =
            state == HOLDING_LOST || state == HOLDING_NEVER_HELD || state == HOLDING_NO_LEADER;
        if (is_loss && (check->instances & bit(instance)) != 0 &&
            (!is_of_watch || check->holding.kind != HOLDING_LEASED) &&
            journal_has_failure(journal, rule_at(RULE_APPLICATION_HOLDS),
                                place_of(journal, check, holding_state_name(state)))) {
            return true;
        }
    }
    return false;
}

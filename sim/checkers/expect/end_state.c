/* Checks the expectations for the end of the timeline. */
#include "base/assert.h"
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "figures/outcome.h"
#include "impl.h"
#include "journal/past_roles.h"

static struct failure *fail_end(struct journal *journal, enum rule_name rule, struct position at,
                                const char *what, const char *expected, const char *got)
{
    /* Without a quorum there is no leader. */
    const bool lacks_leader = journal_leader(journal) == SIZE_MAX &&
                              (strcmp(what, "leader") == 0 || strcmp(expected, "leader") == 0);
    const struct explanation quorum =
        lacks_leader ? failure_lost_quorum(journal, journal->end_ns, journal->end_ns)
                     : (struct explanation){0};
    const char *text = text_printf(journal->mem, "%s at the end was not as expected", what);
    return rule_broken(journal, rule,
                       (struct breach){.at = at,
                                       .text = text,
                                       .expected = expected,
                                       .got = got,
                                       .why = quorum.why,
                                       .advice = quorum.advice,
                                       .name = rule != RULE_EXPECT_MAY ? what : NULL,
                                       .origin.to_ns = journal->end_ns});
}

static void meet_end(struct journal *journal, enum rule_name rule, struct position at,
                     const char *what, const char *got)
{
    rule_met(journal, rule, at, text_printf(journal->mem, "%s at the end", what), got);
}

static void check_number(struct journal *journal, enum rule_name rule, const struct compare *c,
                         const char *what, int64_t got)
{
    if (c->op == COMPARE_NONE || !rule_applies_so_far(journal, rule)) {
        return;
    }
    const char *expected =
        text_printf(journal->mem, "%s %lld", scenario_compare_name(c->op), (long long)c->value);
    if (scenario_compare(c, got)) {
        meet_end(journal, rule, c->at, what,
                 text_printf(journal->mem, "%lld (expected %s)", (long long)got, expected));
    } else {
        fail_end(journal, rule, c->at, what, expected,
                 text_printf(journal->mem, "%lld", (long long)got));
    }
}

static void check_leader(struct journal *journal, const struct end_expect *e)
{
    size_t leader = journal_leader(journal);
    size_t wanted = e->leader == END_LEADER_MEMBER ? e->leader_member : SIZE_MAX;
    bool by_site = e->leader == END_LEADER_SITE;
    const char *got = leader == SIZE_MAX ? "none" : journal->members[leader].spec->name;
    if (e->leader == END_LEADER_UNASKED) {
        return;
    }
    if (by_site ? leader != SIZE_MAX && journal->members[leader].spec->site == e->leader_member
                : leader == wanted) {
        meet_end(journal, RULE_EXPECT_END, e->leader_at, "leader", got);
        return;
    }
    fail_end(journal, RULE_EXPECT_END, e->leader_at, "leader",
             by_site              ? journal->s->sites[e->leader_member].name
             : wanted == SIZE_MAX ? "none"
                                  : journal->members[wanted].spec->name,
             got);
}

static void check_roles(struct journal *journal, const struct end_expect *e)
{
    for (size_t i = 0; i < e->role_count; i++) {
        const struct role_expect *r = &e->roles[i];
        const struct member_view *m = &journal->members[r->member];
        const char *got = m->running ? member_role_word(journal, m) : "down";
        const char *what = text_printf(journal->mem, "role of %s", m->spec->name);
        if (strcmp(got, scenario_role_name(r->role)) == 0) {
            meet_end(journal, RULE_EXPECT_END, r->at, what, got);
        } else {
            const struct role_change *last = role_at(journal, r->member, journal->end_ns);
            struct failure *failure =
                fail_end(journal, RULE_EXPECT_END, r->at, what, scenario_role_name(r->role), got);
            failure->origin.from_ns =
                last != NULL ? MAX(last->time_ns, journal->zero_ns) : journal->zero_ns;
            failure->origin.members = bit(r->member);
            const struct explanation exit = failure_exits(journal, bit(r->member), journal->end_ns);
            failure->origin.why = exit.why;
            failure->origin.advice = exit.advice;
        }
    }
}

/* Checks a number that the rest of the timeline can only raise. */
static void check_growing(struct journal *journal, enum rule_name rule, const struct compare *c,
                          const char *what, int64_t got)
{
    if (!timeline_is_cut(journal) || is_exceeded_for_good(c, got)) {
        check_number(journal, rule, c, what, got);
    }
}

void check_ends(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    int64_t ok = 0;
    for (size_t i = 0; i < journal->ops.count; i++) {
        ok +=
            journal->ops.items[i].return_ns != NEVER_NS && journal->ops.items[i].outcome == LOAD_OK;
    }
    const bool is_cut = timeline_is_cut(journal);
    int64_t whole = (is_cut ? journal->until_ns : journal->end_ns) - journal->zero_ns;
    int64_t may = oracle_track_share(&journal->oracle.predicted, ORACLE_MAY, journal->zero_ns,
                                     journal->end_ns);
    for (size_t i = 0; i < journal->s->end_count; i++) {
        const struct end_expect *e = &journal->s->ends[i];
        if (!is_cut) {
            check_leader(journal, e);
            check_number(journal, RULE_EXPECT_END, &e->voters, "voters",
                         (int64_t)journal->newest.voter_count);
            check_number(journal, RULE_EXPECT_END, &e->quorum, "quorum",
                         (int64_t)oracle_quorum(journal->newest.voter_count));
        }
        check_growing(journal, RULE_EXPECT_END, &e->ops_ok, "ops-ok", ok);
        /* The percentage is rounded up, so that 15.1 % is not accepted as 15 %. */
        check_growing(journal, RULE_EXPECT_MAY, &e->oracle_may, "oracle-may",
                      whole > 0 && may > 0 ? (may * 100 - 1) / whole + 1 : 0);
        if (!is_cut) {
            check_roles(journal, e);
        }
    }
}

static void check_loss(struct journal *journal, const struct compare *c,
                       const struct run_outcome *o)
{
    const int64_t lost = o->lost_writes;
    const struct figure figure = {
        .bounds = {MAX(lost, 0), lost == NOT_MEASURED || (lost > 0 && o->losses_are_least)
                                     ? FIGURE_UNBOUNDED
                                     : lost}};
    const struct figure_expect limit = {.compare = *c, .step = 1};
    if (figure_against(&figure, &limit) != LIMIT_UNDECIDED) {
        check_growing(journal, RULE_EXPECT_END, c, "lost", figure.bounds.lower);
    } else if (journal->settle.done && journal->settle.healed != 0 && journal->epochs.count > 1 &&
               history_lacks_calls(journal)) {
        const char *text = "lost at the end cannot be checked: it is not known which writes were "
                           "acknowledged to the clients whose calls are not checked";
        rule_broken(journal, RULE_EXPECT_BOUNDS,
                    (struct breach){.at = c->at,
                                    .text = text,
                                    .advice = "expect `lost` in the `start` step of the new "
                                              "cluster, which counts revisions"});
    } else if (!timeline_is_cut(journal) && journal_goes_on(journal)) {
        const char *text = "lost at the end cannot be checked: the lost writes are only known if "
                           "the cluster recovers after the timeline, and its keys are read";
        rule_broken(
            journal, RULE_EXPECT_BOUNDS,
            (struct breach){
                .at = c->at,
                .text = text,
                .advice = "leave a quorum that can be started, and do not write `settle: none`"});
    }
}

void check_expected_losses(struct journal *journal)
{
    for (size_t i = 0; i < journal->s->end_count; i++) {
        const struct compare *c = &journal->s->ends[i].lost;
        if (c->op != COMPARE_NONE) {
            struct figures figures = figures_of_run(journal);
            const struct run_outcome outcome = outcome_of_run(journal, &figures);
            check_loss(journal, c, &outcome);
            figures_fini(&figures);
        }
    }
}

void check_expected_key(struct journal *journal, const struct key_expect *e, const char *got)
{
    const char *what = text_printf(journal->mem, "key %s", e->key);
    const char *expected = e->value != NULL ? e->value : "no such key";
    if (got == NULL) {
        meet_end(journal, RULE_EXPECT_KEY, e->at, what, expected);
        return;
    }
    struct failure *failure = fail_end(journal, RULE_EXPECT_KEY, e->at, what, expected, got);
    failure->key = e->key;
}

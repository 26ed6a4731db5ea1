#include "cases/expand.h"
#include "figures.h"
#include "syntax/schema.h"
#include "syntax/spellings.h"

#include "base/macros.h"

/* Expectations of a step ------------------------------------------------------------------------*/

struct step_expect_reading {
    struct step_expect *e;
    enum action_kind action;
};

#define IN_EXPECT(field) IN_PART(expect_part, struct step_expect, field)

static void *expect_part(void *into, const struct tree *t)
{
    (void)t;
    return ((struct step_expect_reading *)into)->e;
}

static void read_stdout(struct parser *p, void *into, const struct tree *t)
{
    value_any_text(p, t, "`stdout`", &((struct step_expect_reading *)into)->e->stdout_text);
}

static void read_took(struct parser *p, void *into, const struct tree *t)
{
    value_range(p, t, "`took`", false, &((struct step_expect_reading *)into)->e->took);
}

static void read_outcome(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"ok", "refused", "unknown"};
    int choice = value_choice(p, t, "outcome", names, 3);
    if (choice >= 0) {
        ((struct step_expect_reading *)into)->e->outcome = (enum step_outcome)(choice + 1);
    }
}

static void refuse_lost(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    diagnostic_add(p->m, t->at,
                   "`lost` belongs to the `start` of the member that begins a new cluster epoch");
}

static const struct key_rule command_keys[] = {
    {"error", IN_EXPECT(errors), "texts",
     "The command must fail with an error that contains one of these strings"},
    {"exit", IN_EXPECT(exit), "comparison", "Expected exit code"},
    {"stdout", read_stdout, "text", "Exact expected output"},
    {"contains", IN_EXPECT(contains), "texts", "Strings that must all appear in the output"},
    {"took", read_took, "span", "Expected duration of the command"},
    {"outcome", read_outcome, "=ok | =refused | =unknown",
     "Expected result: ok, refused (had no effect) or unknown (may have taken effect)"},
    {"lost", refuse_lost, NULL, NULL},
};

static const struct key_rule log_keys[] = {
    {"etcd", IN_EXPECT(etcd_logs), "texts", "Strings that must all appear in the log of etcd"},
    {"quorated", IN_EXPECT(logs), "texts", "Strings that must all appear in the log of quorated"},
};

static void read_log(struct parser *p, void *into, const struct tree *t)
{
    struct step_expect *e = ((struct step_expect_reading *)into)->e;
    const size_t before = p->m->count;
    if (t->kind != TREE_MAP) {
        value_texts(p, t, "`log`", &e->logs);
        return;
    }
    MAP_READ(p, t, "`log`", log_keys, into);
    if (p->m->count == before && (e->logs.count == 0 || e->etcd_logs.count == 0)) {
        diagnostic_add(p->m, t->at,
                       "`log` as a map needs texts for both `etcd` and `quorated`; for one "
                       "server, write only the texts");
    }
}

static const struct key_rule start_keys[] = {
    {"error", IN_EXPECT(errors), "texts",
     "The member must exit with an error, and have logged one of these strings"},
    {"exit", IN_EXPECT(exit), "comparison", "Expected exit code"},
    {"log", read_log, "texts | log-by-server",
     "Strings that must all appear in the member's log. To allow an exit, add `exit`"},
    {"within", IN_EXPECT(within_ns), "duration", "How long the member is watched; default: 5s"},
    {"lost", IN_EXPECT(lost), "comparison",
     "Number of committed writes that the new cluster epoch may lose; default: 0"},
};

static const struct key_rule exit_keys[] = {
    {"exit", IN_EXPECT(exit), "comparison", "Expected exit code"},
    {"log", read_log, "texts | log-by-server", "Strings that must all appear in the member's log"},
};

static void find_placeholders(struct parser *p, struct step_expect *e, const struct tree *t,
                              enum action_kind action)
{
    for (size_t i = 0; i < t->count; i++) {
        find_placeholders(p, e, t->items[i], action);
    }
    if (t->kind == TREE_SCALAR && strstr(t->text, "${") != NULL) {
        e->has_placeholders = true;
        if (action == ACTION_CTL) {
            results_read_known(p, t);
        }
    }
}

static const char *const other_results[] = {"success", "fail", "fails", "failure"};

#define OK_WORDS    " ok success "
#define ERROR_WORDS " error fail fails failure "

static void read_result(struct parser *p, struct step_expect *e, const struct tree *t)
{
    if (is_among_words(t->text, OK_WORDS)) {
        e->ok = true;
    } else if (is_among_words(t->text, ERROR_WORDS)) {
        e->exit = (struct compare){COMPARE_GE, 1, t->at};
    } else if (strcmp(t->text, "empty") == 0) {
        /* A command that fails prints nothing either. */
        e->exit = (struct compare){COMPARE_EQ, 0, t->at};
        e->stdout_text = "";
    } else if (strcmp(t->text, "timeout") == 0) {
        text_list_add(&e->errors, "deadline exceeded", p->mem);
        text_list_add(&e->errors, "timed out", p->mem);
    } else {
        diagnostic_add(p->m, t->at,
                       "`expect` is ok, error, timeout, empty or a map, for instance {error: "
                       "\"no leader\"} with a part of the error's text");
    }
}

static void read_start_result(struct parser *p, struct step_expect_reading *r, const struct tree *t)
{
    const struct map_role role = {.what = "what is expected of a start", .kind = MAP_RESULT};
    struct step_expect *e = r->e;
    const size_t before = p->m->count;
    if (t->kind != TREE_SCALAR) {
        MAP_READ_AS(p, t, role, start_keys, r);
    }
    e->ok = t->kind == TREE_SCALAR && is_among_words(t->text, OK_WORDS);
    e->fails =
        e->errors.count > 0 || (t->kind == TREE_SCALAR && is_among_words(t->text, ERROR_WORDS));
    if (e->fails && e->exit.op == COMPARE_NONE) {
        e->exit = (struct compare){COMPARE_GE, 1, t->at};
    }
    e->present = e->ok || e->exit.op != COMPARE_NONE || e->logs.count > 0;
    if (!e->present && (e->within_ns != 0 || e->lost.op == COMPARE_NONE) && p->m->count == before) {
        diagnostic_add(p->m, t->at,
                       "`expect` of a start is ok, error, or a map with `error`, `exit` or `log`; "
                       "or with `lost`, if the start begins a new cluster epoch");
    }
}

void step_expect_read(struct parser *p, struct step_expect *e, const struct tree *t,
                      enum action_kind action)
{
    struct step_expect_reading r = {e, action};
    e->at = t->at;
    if (action != ACTION_CTL && action != ACTION_START && action != ACTION_EXIT) {
        diagnostic_add(p->m, t->at,
                       "`expect` belongs to `ctl`, `transfer`, `compact`, `start` or `exit`; "
                       "expectations about an interval go under the scenario's own `expect`");
        return;
    }
    e->present = action != ACTION_CTL || t->kind != TREE_MAP || t->count > 0;
    find_placeholders(p, e, t, action);
    if (action == ACTION_EXIT) {
        MAP_READ(p, t, "what is expected of an exit", exit_keys, &r);
        return;
    }
    if (action == ACTION_START) {
        read_start_result(p, &r, t);
        return;
    }
    if (t->kind == TREE_SCALAR) {
        read_result(p, e, t);
        return;
    }
    const struct map_role role = {.what = "what is expected of a step", .kind = MAP_RESULT};
    MAP_READ_AS(p, t, role, command_keys, &r);
    if (e->errors.count > 0 && e->outcome == STEP_OUTCOME_OK) {
        diagnostic_add(p->m, t->at, "`error` and `outcome: ok` contradict each other");
    }
    if (e->errors.count > 0 && e->exit.op == COMPARE_EQ && e->exit.value == 0) {
        diagnostic_add(p->m, t->at, "`error` and `exit: 0` contradict each other");
    }
}

/* Expectations of an interval, and of the end of the run ----------------------------------------*/

struct expect_reading {
    const struct tree *during;
    const struct tree *at;
    struct interval_expect interval;
    struct end_expect end;
    struct figure_expects figures; /* allowed with both */
    /* the first key that is only allowed with an interval (`during`); NULL: none */
    const struct tree *of_interval;
    const struct tree *of_end;
};

static void keep_during(struct parser *p, void *into, const struct tree *t)
{
    (void)p;
    ((struct expect_reading *)into)->during = t;
}

static void keep_at(struct parser *p, void *into, const struct tree *t)
{
    (void)p;
    ((struct expect_reading *)into)->at = t;
}

static void read_limit(struct parser *p, void *into, const struct tree *t)
{
    int64_t *limit_ns = into;
    if (value_duration(p, t, "`must`", limit_ns) && *limit_ns == 0) {
        diagnostic_add(p->m, t->at, "`must: 0` leaves no time to respond; for instance {must: 1s}");
    }
}

static const struct key_rule limit_keys[] = {
    {"must", read_limit, "duration", "Every request must succeed within this time"},
};

static void read_demand(struct parser *p, struct expect_reading *r, const struct tree *t,
                        enum service service)
{
    static const char *const names[] = {"must", "cannot", "may"};
    r->of_interval = t;
    if (t->kind == TREE_MAP) {
        size_t before = p->m->count;
        bool read = MAP_READ(p, t, "a `must` with a time limit", limit_keys,
                             &r->interval.limit_ns[service]);
        if (read && p->m->count == before && t->count == 0) {
            diagnostic_add(p->m, t->at, "a `must` with a time limit is written {must: 1s}");
        }
        r->interval.demand[service] = DEMAND_MUST;
        r->interval.demand_at[service] = t->at;
        return;
    }
    int choice = value_choice(p, t, "demand", names, 3);
    if (choice >= 0) {
        r->interval.demand[service] = (enum demand)(choice + 1);
        r->interval.demand_at[service] = t->at;
    }
}

static void read_writes(struct parser *p, void *into, const struct tree *t)
{
    read_demand(p, into, t, SERVICE_WRITES);
}

static void read_linearizable(struct parser *p, void *into, const struct tree *t)
{
    read_demand(p, into, t, SERVICE_LINEARIZABLE);
}

static void read_serializable(struct parser *p, void *into, const struct tree *t)
{
    read_demand(p, into, t, SERVICE_SERIALIZABLE);
}

static void read_member_changes(struct parser *p, void *into, const struct tree *t)
{
    read_demand(p, into, t, SERVICE_MEMBERS);
}

/* Returns the name in "!= NAME" or "not NAME", or NULL. */
static const char *negated_name(const char *text)
{
    static const char *const negations[] = {"!=", "not "};
    for (size_t i = 0; i < COUNT(negations); i++) {
        if (slice_starts_with(slice_str(text), negations[i])) {
            text += strlen(negations[i]);
            return text + strspn(text, " ");
        }
    }
    return NULL;
}

static void read_leader(struct parser *p, void *into, const struct tree *t)
{
    struct expect_reading *r = into;
    struct who who;
    const char *text;
    r->of_end = t;
    r->end.leader_at = t->at;
    if (!value_text(p, t, "`leader`", &text)) {
        return;
    }
    const char *other = negated_name(text);
    if (other != NULL && member_spec_find(p->s, other) >= 0) {
        diagnostic_add(p->m, t->at,
                       "to expect that another member leads, add the step {when: 'leader != none "
                       "and leader != %s', within: 10s} after the fault",
                       other);
    } else if (other != NULL && strcmp(other, "none") == 0) {
        diagnostic_add(p->m, t->at,
                       "to expect that some member leads, add the step {when: 'leader != none', "
                       "within: 10s} after the fault");
    } else if (strcmp(text, "none") == 0) {
        r->end.leader = END_LEADER_NONE;
    } else if (who_at(p, text, t->at, &who)) {
        if (who.kind != WHO_MEMBER && who.kind != WHO_SITE) {
            diagnostic_add(p->m, t->at, "`leader` is a member's name, a site or `none`");
            return;
        }
        r->end.leader = who.kind == WHO_SITE ? END_LEADER_SITE : END_LEADER_MEMBER;
        r->end.leader_member = who.member;
    }
}

#define COMPARE_KEY(field, name, unit)                                           \
    static void read_##field(struct parser *p, void *into, const struct tree *t) \
    {                                                                            \
        struct expect_reading *r = into;                                         \
        r->of_end = t;                                                           \
        value_compare(p, t, name, unit, &r->end.field);                          \
    }
COMPARE_KEY(voters, "`voters`", 0)
COMPARE_KEY(quorum, "`quorum`", 0)
COMPARE_KEY(ops_ok, "`ops-ok`", 0)
COMPARE_KEY(lost, "`lost`", 0)
COMPARE_KEY(oracle_may, "`oracle-may`", '%')

static const char *const roles[] = {"follower", "pre-candidate", "candidate", "leader", "learner"};

static void read_roles(struct parser *p, void *into, const struct tree *t)
{
    struct expect_reading *r = into;
    r->of_end = t;
    if (t->kind != TREE_MAP) {
        diagnostic_add(p->m, t->at, "`roles` is a map from members to roles, not %s",
                       tree_kind_name(t));
        return;
    }
    r->end.roles = mem_zalloc(p->mem, t->count, sizeof(r->end.roles[0]));
    for (size_t i = 0; i < t->count; i++) {
        struct who who;
        int role = value_choice(p, t->items[i], "role", roles, 5);
        if (!who_at(p, t->keys[i]->text, t->keys[i]->at, &who) || role < 0) {
            continue;
        }
        if (who.kind != WHO_MEMBER) {
            diagnostic_add(p->m, t->keys[i]->at, "`roles` takes names of members");
            continue;
        }
        r->end.roles[r->end.role_count++] =
            (struct role_expect){who.member, (enum scenario_role)role, t->keys[i]->at};
    }
}

#define FIGURE_KEY(field, kind)                                                    \
    static void read_##field(struct parser *p, void *into, const struct tree *t)   \
    {                                                                              \
        figure_expect_read(p, &((struct expect_reading *)into)->figures, kind, t); \
    }
FIGURE_KEY(served, FIGURE_SERVED)
FIGURE_KEY(write_outage, FIGURE_WRITE_OUTAGE)
FIGURE_KEY(elections, FIGURE_ELECTIONS)
FIGURE_KEY(database, FIGURE_DATABASE)
FIGURE_KEY(database_used, FIGURE_DATABASE_USED)
FIGURE_KEY(failed_proposals, FIGURE_FAILED_PROPOSALS)
FIGURE_KEY(pending_proposals, FIGURE_PENDING_PROPOSALS)
FIGURE_KEY(wal_sync, FIGURE_WAL_SYNC)
FIGURE_KEY(backend_commit, FIGURE_BACKEND_COMMIT)
FIGURE_KEY(slow_requests, FIGURE_SLOW_REQUESTS)
FIGURE_KEY(slow_syncs, FIGURE_SLOW_SYNCS)
FIGURE_KEY(late_heartbeats, FIGURE_LATE_HEARTBEATS)
FIGURE_KEY(without_leader, FIGURE_WITHOUT_LEADER)
FIGURE_KEY(watch_delay_p99, FIGURE_WATCH_DELAY_P99)
FIGURE_KEY(watch_delay_max, FIGURE_WATCH_DELAY_MAX)
FIGURE_KEY(watch_staleness, FIGURE_WATCH_STALENESS)
FIGURE_KEY(missed_events, FIGURE_MISSED_EVENTS)
FIGURE_KEY(losses, FIGURE_HOLD_LOSSES)
FIGURE_KEY(without_holder, FIGURE_WITHOUT_HOLDER)
FIGURE_KEY(holder_gap, FIGURE_HOLDER_GAP)
FIGURE_KEY(most_leaders, FIGURE_MOST_LEADERS)
FIGURE_KEY(several_leaders, FIGURE_SEVERAL_LEADERS)
FIGURE_KEY(leader_changes, FIGURE_LEADER_CHANGES)
FIGURE_KEY(calls_served, FIGURE_CALLS_SERVED)
FIGURE_KEY(calls_failed, FIGURE_CALLS_FAILED)
FIGURE_KEY(calls_rejected, FIGURE_CALLS_REJECTED)
FIGURE_KEY(calls_in_faults, FIGURE_CALLS_IN_FAULTS)
FIGURE_KEY(lost_leases, FIGURE_LOST_LEASES)
FIGURE_KEY(canceled_watches, FIGURE_CANCELED_WATCHES)
FIGURE_KEY(unserved, FIGURE_UNSERVED)
FIGURE_KEY(open_connections, FIGURE_OPEN_CONNECTIONS)
FIGURE_KEY(watch_lag, FIGURE_WATCH_LAG)

static void read_latency(struct parser *p, void *into, const struct tree *t)
{
    latency_expect_read(p, &((struct expect_reading *)into)->figures, t);
}

/* Reads a map of expected keys. A key without a value must not exist. */
static void read_keys(struct parser *p, void *into, const struct tree *t)
{
    struct expect_reading *r = into;
    r->of_end = t;
    if (t->kind != TREE_MAP || t->count == 0) {
        diagnostic_add(p->m, t->at,
                       "`keys` is a map from keys to values, for instance {color: blue}");
        return;
    }
    r->end.keys = mem_zalloc(p->mem, t->count, sizeof(r->end.keys[0]));
    for (size_t i = 0; i < t->count; i++) {
        struct key_expect *k = &r->end.keys[r->end.key_count++];
        *k = (struct key_expect){.key = t->keys[i]->text, .at = t->keys[i]->at};
        (void)placeholders_fill(p, k->key, k->at, "a key of `keys`", true);
        if (t->items[i]->kind != TREE_NULL) {
            value_any_text(p, t->items[i], "a key's value", &k->value);
        }
    }
}

/* Reads the value of `during`: "A .. B" with two points in time, or the label of a step with `for`,
 * which means the time of its effect. */
static void read_during(struct parser *p, struct interval_expect *e, const struct tree *t)
{
    const char *text;
    size_t steps = p->s->step_count;
    if (!value_text(p, t, "`during`", &text)) {
        return;
    }
    e->text = text;
    const char *dots = strstr(text, "..");
    if (dots == NULL) {
        if (!value_point(p, t, 0, t->len, steps, &e->from)) {
            return;
        }
        if (e->from.kind != POINT_STEP || e->from.offset_ns != 0 ||
            !p->s->steps[e->from.step].duration.present) {
            diagnostic_add(p->m, t->at,
                           "`during` has two ends, for instance 5s .. 10s, or is the "
                           "label of a step with `for`");
            return;
        }
        e->to = e->from;
        e->to.kind = POINT_STEP_END;
        return;
    }
    size_t at = (size_t)(dots - text);
    bool good = value_point(p, t, 0, at, steps, &e->from);
    good = value_point(p, t, at + 2, t->len - at - 2, steps, &e->to) && good;
    if (good && e->from.kind == POINT_ABSOLUTE && e->to.kind == POINT_ABSOLUTE &&
        e->from.offset_ns >= e->to.offset_ns) {
        diagnostic_add(p->m, t->at, "this interval ends before it begins");
    }
    if (good && p->s->until_given && e->to.kind == POINT_ABSOLUTE &&
        e->to.offset_ns > p->s->until_ns) {
        diagnostic_add(p->m, e->to.at, "this interval ends after the run does (`until`)");
    }
}

static void keep_end(struct parser *p, struct expect_reading *r, const struct tree *t)
{
    struct scenario *s = p->s;
    if (strcmp(r->at->text, "end") != 0) {
        diagnostic_add(p->m, r->at->at,
                       "an expectation has `at: end`; at another time, a step checks a condition: "
                       "{at: 10s, when: leader == n1, within: 1ms}");
        return;
    }
    if (r->of_interval != NULL) {
        diagnostic_add(p->m, r->of_interval->at,
                       "this belongs to an interval (`during`), not to the "
                       "end");
    }
    r->end.at = t->at;
    r->end.figures = r->figures;
    s->ends[s->end_count++] = r->end;
}

static void interval_add(struct parser *p, const struct interval_expect *e)
{
    struct scenario *s = p->s;
    s->intervals = mem_resize(p->mem, s->intervals, (s->interval_count + 1) * sizeof(*e));
    s->intervals[s->interval_count++] = *e;
}

static int round_of(const struct parser *p, const struct point *point)
{
    return point->kind == POINT_ABSOLUTE ? 0 : p->s->steps[point->step].round;
}

/* Reports time limits that are not shorter than the interval. A request is only checked if its
 * limit ends within the interval, so with such a limit no request would be checked. */
static void refuse_long_limits(struct parser *p, const struct interval_expect *e)
{
    bool absolute = e->from.kind == POINT_ABSOLUTE && e->to.kind == POINT_ABSOLUTE;
    for (int i = 0; i < SERVICE_COUNT && absolute; i++) {
        if (e->limit_ns[i] > 0 && e->to.offset_ns > e->from.offset_ns &&
            e->limit_ns[i] >= e->to.offset_ns - e->from.offset_ns) {
            diagnostic_add(
                p->m, e->demand_at[i],
                "this limit is as long as the interval, so no late response could be detected");
        }
    }
}

/* Adds the expectation for an interval. If the interval names labels inside `repeat`, it is added
 * once for each round. */
static void keep_interval(struct parser *p, struct expect_reading *r, const struct tree *t)
{
    struct interval_expect *e = &r->interval;
    size_t before = p->m->count;
    read_during(p, e, r->during);
    if (r->of_end != NULL) {
        diagnostic_add(p->m, r->of_end->at,
                       "this is checked at the end (`at: end`), not during an interval");
    } else if (t->count == 1) {
        diagnostic_add(p->m, t->at,
                       "nothing is expected here: writes, linearizable-reads, serializable-reads, "
                       "member-changes, or a metric such as served");
    }
    e->at = t->at;
    e->figures = r->figures;
    refuse_long_limits(p, e);
    if (p->m->count > before) {
        return;
    }
    int rounds = round_of(p, &e->from);
    rounds = round_of(p, &e->to) > rounds ? round_of(p, &e->to) : rounds;
    for (p->round = 1; p->round <= rounds; p->round++) {
        read_during(p, e, r->during);
        interval_add(p, e);
    }
    p->round = 0;
    if (rounds == 0) {
        interval_add(p, e);
    }
}

static const struct key_rule expectation_keys[] = {
    {"during", keep_during, "text", "Interval to check, such as 5s .. 10s or the label of a fault"},
    {"at", keep_at, "=end", "Checks the expectation at the end of the timeline"},
    {"writes", read_writes, "demand", "Whether writes must, may or cannot succeed"},
    {"linearizable-reads", read_linearizable, "demand",
     "Whether linearizable reads must, may or cannot succeed"},
    {"serializable-reads", read_serializable, "demand",
     "Whether serializable reads must, may or cannot succeed"},
    {"member-changes", read_member_changes, "demand",
     "Whether membership changes must, may or cannot succeed"},
    {"leader", read_leader, "text", "Expected leader: a member, a site or none"},
    {"voters", read_voters, "comparison", "Number of voters"},
    {"quorum", read_quorum, "comparison", "Quorum size"},
    {"roles", read_roles, "{role}", "Expected role of each member"},
    {"ops-ok", read_ops_ok, "comparison", "Number of acknowledged requests"},
    {"lost", read_lost, "comparison", "Number of acknowledged writes that the cluster has lost"},
    {"oracle-may", read_oracle_may, "comparison",
     "Percentage of time in which the oracle could not predict availability"},
    {"served", read_served, "comparison | {comparison}", "Percentage of requests that succeeded"},
    {"latency", read_latency, "{span | {span}}",
     "Request latency (p50, p99 or max), for all client groups or by group name"},
    {"longest-write-outage", read_write_outage, "span | {span}",
     "Longest time without an acknowledged write"},
    {"database-bytes", read_database, "comparison | ~text",
     "Database size at the last metrics scrape or `endpoint status`"},
    {"database-used-bytes", read_database_used, "comparison | ~text",
     "Database size in use, excluding free pages"},
    {"failed-proposals", read_failed_proposals, "comparison",
     "Increase in failed Raft proposals on the worst member"},
    {"pending-proposals", read_pending_proposals, "comparison",
     "Peak number of pending Raft proposals on any member"},
    {"wal-sync-p99", read_wal_sync, "span", "p99 WAL fsync latency of the slowest member"},
    {"backend-commit-p99", read_backend_commit, "span",
     "p99 backend commit latency of the slowest member"},
    {"slow-requests", read_slow_requests, "comparison",
     "Number of etcd warnings that applying a request took too long"},
    {"slow-syncs", read_slow_syncs, "comparison", "Number of etcd warnings about a slow fdatasync"},
    {"late-heartbeats", read_late_heartbeats, "comparison",
     "Number of etcd warnings about a late heartbeat"},
    {"elections", read_elections, "comparison", "Number of times that a member became leader"},
    {"time-without-leader", read_without_leader, "span",
     "Total time in which no leader was connected to a quorum"},
    {"watch-delay-p99", read_watch_delay_p99, "span | {span}",
     "p99 delay between a put's response and its watch event"},
    {"watch-delay-max", read_watch_delay_max, "span | {span}",
     "Maximum delay between a put's response and its watch event"},
    {"watch-staleness", read_watch_staleness, "span | {span}",
     "Longest time that a client with `hold: watch` had not seen an acknowledged put"},
    {"missed-events", read_missed_events, "comparison | {comparison}",
     "Number of puts that the worst client with `hold: watch` never saw"},
    {"losses", read_losses, "comparison | {comparison}",
     "Number of times that clients lost a lease, lock or leadership"},
    {"time-without-holder", read_without_holder, "span | {span}",
     "Total time in which no client held the lease, lock or leadership"},
    {"longest-without-holder", read_holder_gap, "span | {span}",
     "Longest period in which no client held the lease, lock or leadership"},
    {"most-leaders", read_most_leaders, "comparison | {comparison}",
     "Maximum number of application instances that were leader at once"},
    {"time-with-several-leaders", read_several_leaders, "span | {span}",
     "Total time in which an application had more than one leader"},
    {"leader-changes", read_leader_changes, "comparison | {comparison}",
     "Number of times that an application's leadership moved to another instance"},
    {"calls-served", read_calls_served, "comparison | {comparison}",
     "Number of an application's calls that were served"},
    {"calls-failed", read_calls_failed, "comparison | {comparison}",
     "Number of an application's calls that failed or timed out"},
    {"calls-rejected", read_calls_rejected, "comparison | {comparison}",
     "Number of an application's calls that etcd rejected as invalid"},
    {"calls-in-faults", read_calls_in_faults, "comparison | {comparison}",
     "Number of an application's calls that were under way during a fault"},
    {"lost-leases", read_lost_leases, "comparison | {comparison}",
     "Number of leases that an application lost"},
    {"canceled-watches", read_canceled_watches, "comparison | {comparison}",
     "Number of an application's watches that a member canceled"},
    {"longest-unserved", read_unserved, "span | {span}",
     "Longest time in which an instance was not served although the cluster could serve"},
    {"open-connections", read_open_connections, "comparison | {comparison}",
     "Most connections to members that an instance had open at once"},
    {"watch-lag", read_watch_lag, "span | {span}",
     "Longest time for which an instance lacked a committed change under a watch of `holds`"},
    {"keys", read_keys, "{nothing | text}",
     "Expected values of keys; a key without a value must not exist"},
};

void expects_read(struct parser *p, struct expansion *e, const struct tree *t)
{
    const struct map_role role = {.what = "an expectation", .kind = MAP_EXPECTATION};
    struct expanded *items = NULL;
    if (t->kind != TREE_LIST) {
        diagnostic_add(p->m, t->at, "`expect` is a list, not %s: [{at: end, elections: 0}]",
                       tree_kind_name(t));
        return;
    }
    size_t count = expand_list(e, t, false, &items);
    p->s->ends = mem_zalloc(p->mem, count + 1, sizeof(p->s->ends[0]));
    p->s->expects = mem_zalloc(p->mem, count + 1, sizeof(p->s->expects[0]));
    for (size_t i = 0; i < count; i++) {
        struct tree *item = usual_expectation(p, items[i].tree);
        if (take_restated_checks(p, item) && item->count == 1) {
            continue;
        }
        p->s->expects[p->s->expect_count++] = item;
        struct expect_reading r = {0};
        if (!MAP_READ_AS(p, item, role, expectation_keys, &r)) {
            continue;
        }
        if ((r.during == NULL) == (r.at == NULL)) {
            diagnostic_add(p->m, item->at,
                           "an expectation has either `during: A .. B` or "
                           "`at: end`");
        } else if (r.at != NULL) {
            keep_end(p, &r, item);
        } else {
            keep_interval(p, &r, item);
        }
    }
}

void expects_schema(struct json *j)
{
    static const struct key_rule condition[] = {
        {"if", NULL, "text", "Applies only to the `vary` cases that match this condition"}};
    schema_tables(j, "expectation", "", expectation_keys,
                  sizeof(expectation_keys) / sizeof(expectation_keys[0]), condition, 1);
    SCHEMA_TABLE(j, "of-command", "", command_keys);
    SCHEMA_TABLE(j, "of-start", "", start_keys);
    SCHEMA_TABLE(j, "log-by-server", "etcd quorated", log_keys);
    SCHEMA_TABLE(j, "limit", "must", limit_keys);
    schema_words(j, "result", other_results, 4);
    static const char *const other_demands[] = {"ok",   "succeed", "available",
                                                "fail", "fails",   "unavailable"};
    schema_words(j, "other-demand", other_demands, 6);
    schema_words(j, "role", roles, 5);
}

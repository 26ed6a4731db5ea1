#include "run.h"

#include "base/assert.h"
#include "base/duration.h"

/* Text of failures, with their place in the scenario file ---------------------------------------*/

static void add_line(struct buf *out, const char *name, const char *text)
{
    buf_printf(out, "\n%-9s ", name);
    for (const char *at = text; *at != '\0'; at++) {
        /* What a program printed may have several lines; each is indented. */
        if (*at == '\n' && at[1] == '\0') {
            break;
        }
        if (*at == '\n') {
            buf_printf(out, "\n%-9s ", "");
        } else {
            buf_add_u8(out, (uint8_t)*at);
        }
    }
}

static void add_quoted(struct buf *out, const char *name, const char *text)
{
    struct buf line;
    buf_init(&line, out->mem);
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '\n') {
            buf_add_str(&line, "\\n");
        } else {
            buf_add_u8(&line, (uint8_t)*at);
        }
    }
    add_line(out, name, buf_cstr(&line));
    buf_fini(&line);
}

static void add_place(struct run *run, struct position at, struct buf *out)
{
    buf_printf(out, "%s:%d:%d: ", run->s->path, at.line, at.column);
}

static void add_why(struct run *run, int64_t time_ns, struct buf *out)
{
    const struct sight *sight = sight_at(run, time_ns);
    if (sight == NULL || sight->newest.voter_count == 0) {
        return;
    }
    struct buf why;
    buf_init(&why, run->mem);
    words_quorum(run, sight, &why);
    add_line(out, "why", buf_cstr(&why));
}

static const char *place_of(struct run *run, struct position at)
{
    return run_text(run, "line-%d", at.line);
}

/* Expectations of steps -------------------------------------------------------------------------*/

static void fail_step(struct run *run, size_t index)
{
    static const char *const kinds[] = {
        "when", "ctl",  "start",    "stop", "crash", "power",     "pause", "partition", "heal",
        "link", "exit", "save-dir", "disk", "dns",   "discovery", "clock", "cpu",       "crash"};
    const struct step *step = &run->s->steps[index];
    struct step_state *st = &run->steps[index];
    struct buf text;
    struct buf title;
    struct buf expected;
    int64_t at = st->fired_ns != NEVER_NS ? st->fired_ns : run_now(run);
    buf_init(&text, run->mem);
    buf_init(&title, run->mem);
    buf_init(&expected, run->mem);
    add_place(run, step->at, &text);
    buf_printf(&text, "step \"%s\" at ",
               step->label != NULL ? step->label : scenario_step_title(run->s, index, &title));
    words_time(run, at, &text);
    buf_add_str(&text, "s was not as expected");
    if (step->label != NULL || step->action.kind == ACTION_CTL) {
        add_line(&text, kinds[step->action.kind], scenario_step_title(run->s, index, &title));
    }
    if (step->trigger.kind == TRIGGER_WHEN && st->fired_ns == NEVER_NS) {
        char within[32];
        duration_format(within, sizeof(within), step->trigger.within_ns);
        buf_printf(&expected, "%s within %s", step->trigger.when_text, within);
    } else {
        words_step_expected(&step->expect, &expected);
    }
    if (expected.len > 0) {
        add_quoted(&text, "expected", buf_cstr(&expected));
    }
    add_quoted(&text, "got", st->got);
    add_why(run, at, &text);
    run_fail(run, VERDICT_UNMET, "step", kinds[step->action.kind], place_of(run, step->at),
             buf_cstr(&text));
}

static void got_ctl(struct run *run, struct step_state *st, int code)
{
    struct op *op = &run->ops.items[st->op];
    struct buf got;
    buf_init(&got, run->mem);
    int64_t took = op->return_ns - op->call_ns;
    buf_printf(&got, "exit %d after ", code);
    if (took < SEC_NS) {
        buf_printf(&got, "%lldms", (long long)((took + MS_NS / 2) / MS_NS));
    } else {
        int64_t ms = (took + MS_NS / 2) / MS_NS;
        buf_printf(&got, "%lld.%03llds", (long long)(ms / 1000), (long long)(ms % 1000));
    }
    /* The output is shown even if it is empty when the step expects some. */
    const struct step_expect *e = &run->s->steps[st->index].expect;
    bool asked = code == 0 && (e->stdout_text != NULL || e->contains.count > 0);
    if (*op->result != '\0' || asked) {
        buf_printf(&got, code == 0 ? "   stdout \"%s\"" : "   Error: %s", op->result);
    }
    st->got = buf_cstr(&got);
}

static bool any_contained(const struct text_list *list, const char *text)
{
    for (size_t i = 0; i < list->count; i++) {
        if (run_output_has(text, list->items[i])) {
            return true;
        }
    }
    return false;
}

static bool all_contained(const struct text_list *list, const char *text)
{
    for (size_t i = 0; i < list->count; i++) {
        if (!run_output_has(text, list->items[i])) {
            return false;
        }
    }
    return true;
}

static bool ctl_is_met(struct run *run, const struct step_expect *e, const struct op *op, int code,
                       const char *out)
{
    static const enum load_outcome outcomes[] = {LOAD_OK, LOAD_OK, LOAD_REFUSED, LOAD_UNKNOWN};
    int64_t took = op->return_ns - op->call_ns;
    return (!e->ok || code == 0) &&
           (e->errors.count == 0 || (code != 0 && any_contained(&e->errors, op->result))) &&
           scenario_compare(&e->exit, code) &&
           (e->stdout_text == NULL || strcmp(e->stdout_text, out) == 0) &&
           all_contained(&e->contains, out) &&
           (!e->took.present ||
            (took >= e->took.low && took - run->platform->slack_ns <= e->took.high)) &&
           (e->outcome == OUTCOME_NONE || outcomes[e->outcome] == op->outcome);
}

/* Returns true if the result of a `start` or `exit` step meets the step's expectations. To be
 * called when the member's process has ended or the time limit of the step is over. */
static bool start_is_met(struct run *run, size_t index)
{
    const struct step_expect *e = &run->s->steps[index].expect;
    struct step_state *st = &run->steps[index];
    struct member *m = &run->members[run->s->steps[index].action.who.items[0].member];
    const char *log = run_copy(run, task_output(m->node, ENV_STDERR));
    bool must_exit = e->exit.op != COMPARE_NONE || run->s->steps[index].action.kind == ACTION_EXIT;
    engine_cancel(run->engine, &st->late);
    run->notes[m->index].waiting_exit = SIZE_MAX;
    if (*st->got != '\0' && (must_exit || !m->running)) {
        return false;
    }
    st->got = m->running ? run_text(run, "still running; log \"%s\"", log)
                         : run_text(run, "exit %d, log \"%s\"", m->node->exit_code, log);
    return (!must_exit || scenario_compare(&e->exit, m->node->exit_code)) &&
           ((run_is_real(run) && run->options.target->etcd) || all_contained(&e->logs, log));
}

/* Judges the expectations of a step. To be called when the step's command, process or condition has
 * its final result. */
void judge_step(struct run *run, size_t index)
{
    const struct step *step = &run->s->steps[index];
    struct step_state *st = &run->steps[index];
    if (st->judged || step->drawn || run->phase != RUN_TIMELINE) {
        return;
    }
    st->judged = true;
    st->met = true;
    if (step->trigger.kind == TRIGGER_WHEN && st->fired_ns == NEVER_NS) {
        st->met = false;
    } else if (step->action.kind == ACTION_CTL && *st->got != '\0') {
        st->met = false; /* quoratectl could not be started, so it has no exit code */
    } else if (step->action.kind == ACTION_CTL) {
        int code = st->node->exit_code;
        struct slice out = task_output(st->node, ENV_STDOUT);
        got_ctl(run, st, code);
        st->met = !step->expect.present ||
                  ctl_is_met(run, &step->expect, &run->ops.items[st->op], code, run_copy(run, out));
    } else if (step->action.kind == ACTION_EXIT) {
        st->met = start_is_met(run, index);
    } else if (step->action.kind == ACTION_START) {
        st->met = step->expect.present ? start_is_met(run, index) : *st->got == '\0';
    }
    if (!st->met) {
        fail_step(run, index);
    }
}

/* Intervals: `expect` with the availability of a service between two points of the timeline -----*/

struct interval_judging {
    struct run *run;
    const struct interval_expect *e;
    enum service service;
    int64_t from;
    int64_t to;
    int64_t bound;
    size_t attempts;
    const struct op *wrong;
};

static void judge_op(struct interval_judging *j, const struct op *op)
{
    bool returned = op->return_ns != NEVER_NS;
    bool ok = returned && op->outcome == LOAD_OK;
    if (j->e->demand[j->service] == DEMAND_CANNOT) {
        j->attempts++;
        j->wrong = j->wrong == NULL && ok && op->return_ns < j->to ? op : j->wrong;
        return;
    }
    if (ok && op->return_ns <= op->call_ns + j->bound) {
        j->attempts++;
        return;
    }
    /* A request that was answered late or never counts only if its time limit ended within the
     * interval. */
    if (op->call_ns + j->bound < j->to) {
        j->attempts++;
        j->wrong = j->wrong == NULL ? op : j->wrong;
    }
}

/* Returns the first time during the request at which writes could not succeed, or else the time of
 * its call. */
static int64_t time_to_explain(const struct run *run, const struct op *op)
{
    int64_t end_ns = op->return_ns != NEVER_NS ? op->return_ns : run->end_ns;
    for (size_t i = 0; i < run->sights.count; i++) {
        const struct sight *sight = &run->sights.items[i];
        if (sight->time_ns > op->call_ns && sight->time_ns < end_ns &&
            sight->answer.writes == ORACLE_NEVER) {
            return sight->time_ns;
        }
    }
    return op->call_ns;
}

static void fail_interval(struct interval_judging *j)
{
    struct run *run = j->run;
    const struct op *op = j->wrong;
    const char *demand = scenario_demand_name(j->e->demand[j->service]);
    struct buf text;
    buf_init(&text, run->mem);
    add_place(run, j->e->demand_at[j->service], &text);
    buf_printf(&text, "%s %s be served during %s", scenario_service_name(j->service), demand,
               j->e->text);
    struct buf got;
    buf_init(&got, run->mem);
    buf_printf(&got, "%s: %s, called at ", op->client, op->arg);
    words_time(run, op->call_ns, &got);
    if (op->return_ns == NEVER_NS) {
        buf_add_str(&got, ", never answered");
    } else {
        buf_printf(&got, ", %s at ", load_outcome_name(op->outcome));
        words_time(run, op->return_ns, &got);
        if (op->outcome != LOAD_OK) {
            buf_printf(&got, ": %s", op->result);
        }
    }
    char bound[32];
    duration_format(bound, sizeof(bound), j->bound);
    add_line(&text, "expected",
             j->e->demand[j->service] == DEMAND_CANNOT
                 ? "nothing called inside is acknowledged inside"
                 : run_text(run, "each request called inside is acknowledged within %s", bound));
    add_line(&text, "got", buf_cstr(&got));
    bool served = j->e->demand[j->service] == DEMAND_CANNOT;
    add_why(run, served ? op->call_ns : time_to_explain(run, op), &text);
    run_fail(run, VERDICT_UNMET, "expect", scenario_service_name(j->service),
             place_of(run, j->e->demand_at[j->service]), buf_cstr(&text));
    fail_op(run, op);
}

static void judge_interval(struct run *run, const struct interval_expect *e, enum service service)
{
    struct interval_judging j = {.run = run,
                                 .e = e,
                                 .service = service,
                                 .from = point_ns(run, &e->from),
                                 .to = point_ns(run, &e->to)};
    enum demand demand = e->demand[service];
    if (demand == DEMAND_NONE || demand == DEMAND_MAY) {
        return;
    }
    j.bound = service == SERVICE_SERIALIZABLE ? run->bound_local_ns : run->bound_ns;
    j.bound = e->limit_ns[service] > 0 ? e->limit_ns[service] + run->platform->slack_ns : j.bound;
    if (j.from == NEVER_NS || j.to == NEVER_NS) {
        struct buf text;
        buf_init(&text, run->mem);
        add_place(run, e->at, &text);
        buf_printf(
            &text,
            "the interval %s has no beginning or no end: a step that it names did not finish",
            e->text);
        run_fail(run, VERDICT_UNMET, "expect", "interval", place_of(run, e->at), buf_cstr(&text));
        return;
    }
    for (size_t i = 0; i < run->ops.count; i++) {
        const struct op *op = &run->ops.items[i];
        /* Requests of `load` clients with a lasting connection may take longer, because the client
         * has to reconnect. They are judged only in intervals in which requests must not
         * succeed. */
        bool counts = op->usual || op->fresh || (op->load && demand == DEMAND_CANNOT);
        if (op->service == service && counts && op->call_ns >= j.from && op->call_ns < j.to) {
            judge_op(&j, op);
        }
    }
    if (j.wrong != NULL) {
        fail_interval(&j);
    } else if (j.attempts < ATTEMPTS_MIN) {
        struct buf text;
        buf_init(&text, run->mem);
        add_place(run, e->demand_at[service], &text);
        buf_printf(&text,
                   "%s during %s: %zu attempt%s, too few to judge by (at least %d; a `probe` makes "
                   "them)",
                   scenario_service_name(service), e->text, j.attempts, j.attempts == 1 ? "" : "s",
                   ATTEMPTS_MIN);
        run_fail(run, VERDICT_UNDECIDED, "expect", "attempts", place_of(run, e->demand_at[service]),
                 buf_cstr(&text));
    }
}

void judge_intervals(struct run *run)
{
    for (size_t i = 0; i < run->s->interval_count; i++) {
        for (int service = 0; service < SERVICE_COUNT; service++) {
            judge_interval(run, &run->s->intervals[i], (enum service)service);
        }
    }
}

/* Expectations at the end of the run ------------------------------------------------------------*/

static void fail_end(struct run *run, struct position at, const char *what, const char *expected,
                     const char *got)
{
    struct buf text;
    buf_init(&text, run->mem);
    add_place(run, at, &text);
    buf_printf(&text, "%s at the end was not as expected", what);
    add_line(&text, "expected", expected);
    add_line(&text, "got", got);
    add_why(run, run->end_ns, &text);
    run_fail(run, VERDICT_UNMET, "expect", what, place_of(run, at), buf_cstr(&text));
}

static void judge_number(struct run *run, const struct compare *c, const char *what, int64_t got)
{
    if (!scenario_compare(c, got)) {
        fail_end(run, c->at, what,
                 run_text(run, "%s %lld", scenario_compare_name(c->op), (long long)c->value),
                 run_text(run, "%lld", (long long)got));
    }
}

static void judge_leader(struct run *run, const struct end_expect *e)
{
    size_t leader = cluster_leader(&run->cluster);
    size_t wanted = e->leader == END_LEADER_MEMBER ? e->leader_member : SIZE_MAX;
    if (e->leader == END_LEADER_UNASKED || leader == wanted) {
        return;
    }
    fail_end(run, e->leader_at, "leader",
             wanted == SIZE_MAX ? "none" : run->members[wanted].spec->name,
             leader == SIZE_MAX ? "none" : run->members[leader].spec->name);
}

static void judge_roles(struct run *run, const struct end_expect *e)
{
    for (size_t i = 0; i < e->role_count; i++) {
        const struct role_expect *r = &e->roles[i];
        const struct member *m = &run->members[r->member];
        const char *got = m->running ? obs_role_name(m->role) : "down";
        if (strcmp(got, scenario_role_name(r->role)) != 0) {
            fail_end(run, r->at, run_text(run, "role of %s", m->spec->name),
                     scenario_role_name(r->role), got);
        }
    }
}

/* Judges which share of the requests of a group of `load` was served. The percentage is rounded
 * down, so that 100% means all. */
static void judge_served(struct run *run, const struct served_expect *e)
{
    int64_t ok = 0;
    int64_t count = 0;
    for (size_t i = 0; i < run->clients.count; i++) {
        const struct probe *client = &run->clients.items[i];
        for (size_t k = 0; k < client->ops.count && client->group == e->group; k++) {
            const struct op *op = &run->ops.items[client->ops.items[k]];
            ok += op->return_ns != NEVER_NS && op->outcome == LOAD_OK;
            count++;
        }
    }
    judge_number(run, &e->percent,
                 run_text(run, "percentage served of %s", run->s->loads[e->group].name),
                 count > 0 ? ok * 100 / count : 0);
}

static void judge_ends(struct run *run)
{
    int64_t ok = 0;
    for (size_t i = 0; i < run->ops.count; i++) {
        ok += run->ops.items[i].return_ns != NEVER_NS && run->ops.items[i].outcome == LOAD_OK;
    }
    int64_t whole = run->end_ns - run->zero_ns;
    int64_t may = oracle_track_share(&run->predicted, ORACLE_MAY, run->zero_ns, run->end_ns);
    for (size_t i = 0; i < run->s->end_count; i++) {
        const struct end_expect *e = &run->s->ends[i];
        judge_leader(run, e);
        judge_number(run, &e->voters, "voters", (int64_t)run->cluster.newest.voter_count);
        judge_number(run, &e->quorum, "quorum",
                     (int64_t)oracle_quorum(run->cluster.newest.voter_count));
        judge_number(run, &e->ops_ok, "ops-ok", ok);
        /* The percentage is rounded up, so that 15.1 % is not accepted as 15 %. */
        if (!run_is_real(run)) {
            judge_number(run, &e->oracle_may, "oracle-may",
                         whole > 0 ? (may * 100 + whole - 1) / whole : 0);
        }
        judge_roles(run, e);
        for (size_t k = 0; k < e->served_count; k++) {
            judge_served(run, &e->served[k]);
        }
    }
}

void judge_key(struct run *run, const struct key_expect *e, const char *got)
{
    fail_end(run, e->at, run_text(run, "key %s", e->key),
             e->value != NULL ? e->value : "the key does not exist", got);
}

/* Judges a command that runs until it is interrupted, such as `watch`, by what it has printed. */
static void judge_endless(struct run *run, size_t index)
{
    const struct step_expect *e = &run->s->steps[index].expect;
    struct step_state *st = &run->steps[index];
    const char *out = run_copy(run, task_output(st->node, ENV_STDOUT));
    bool must_end = e->ok || e->errors.count > 0 || e->exit.op != COMPARE_NONE || e->took.present ||
                    e->outcome != OUTCOME_NONE;
    st->got = run_text(run, "it had not finished when the run ended; stdout \"%s\"", out);
    st->judged = true;
    st->met = !must_end && all_contained(&e->contains, out) &&
              (e->stdout_text == NULL || strcmp(e->stdout_text, out) == 0);
    if (!st->met) {
        fail_step(run, index);
    }
}

/* Judges the steps that have not fired or not finished by the end of the timeline. */
static void judge_leftovers(struct run *run)
{
    for (size_t i = 0; i < run->s->step_count && run->failures.count == 0; i++) {
        struct step_state *st = &run->steps[i];
        const struct trigger *trigger = &run->s->steps[i].trigger;
        bool recurs = trigger->kind == TRIGGER_EVERY || trigger->each;
        if (st->judged || recurs || run->s->steps[i].drawn ||
            (st->phase == STEP_FINISHED && !run->s->steps[i].expect.present)) {
            continue;
        }
        if (st->line.endless && st->node != NULL) {
            judge_endless(run, i);
            continue;
        }
        if (*st->got == '\0') {
            st->got = st->phase == STEP_WAITING
                          ? "it never fired: the step that it waits for did not finish"
                      : st->phase == STEP_WATCHED
                          ? "its condition was still false when the run ended"
                          : "it had not finished when the run ended";
        }
        st->judged = true;
        fail_step(run, i);
    }
}

void judge_end(struct run *run)
{
    oracle_track_end(&run->writes, run->end_ns);
    oracle_track_end(&run->serializable, run->end_ns);
    oracle_track_end(&run->led.track, run->end_ns);
    run->predicted.mem = run->mem;
    oracle_track_join(&run->predicted, &run->writes, &run->led.track);
    if (run->failures.count > 0 || run->cut_short) {
        return;
    }
    judge_leftovers(run);
    epochs_judge(run);
    if (run->failures.count == 0) {
        judge_ends(run);
        judge_intervals(run);
    }
}

/* Contradictions between the oracle and the results of clients --------------------------------- */

static void contradict(struct run *run, const struct op *op, const char *rule, enum verdict verdict,
                       int64_t bound)
{
    struct buf text;
    struct buf why;
    char within[32];
    buf_init(&text, run->mem);
    buf_init(&why, run->mem);
    duration_format(within, sizeof(within), bound);
    if (verdict == VERDICT_UNSAFE) {
        buf_printf(&text,
                   "%s acknowledged though it CANNOT pass\n"
                   "rule: nothing is decided without a leader and a quorum that run and are "
                   "connected (thesis 3.5)\n",
                   scenario_service_name(op->service));
    } else {
        buf_printf(&text,
                   "%s not served within %s though they MUST pass\n"
                   "rule: a quorum that runs and is connected elects a leader and serves (thesis "
                   "3.4, 3.9)\n",
                   scenario_service_name(op->service), within);
    }
    buf_printf(&text, "%s: %s, called ", op->client, op->arg);
    words_time(run, op->call_ns, &text);
    if (op->return_ns == NEVER_NS) {
        buf_add_str(&text, ", never answered");
    } else {
        buf_printf(&text, ", %s ", load_outcome_name(op->outcome));
        words_time(run, op->return_ns, &text);
        if (op->outcome != LOAD_OK && *op->result != '\0') {
            buf_printf(&text, ": %.*s", (int)strcspn(op->result, "\n"), op->result);
        }
    }
    const struct sight *sight = sight_at(run, op->call_ns);
    if (sight != NULL) {
        words_quorum(run, sight, &why);
        buf_printf(&text, "\n%s", buf_cstr(&why));
    }
    run_fail(run, verdict, "oracle", rule, scenario_service_name(op->service), buf_cstr(&text));
    fail_op(run, op);
}

/* True if the disks of all running members worked between these times. A failed disk stops only
 * writes, so a read may succeed although the oracle answered *cannot*. */
static bool disks_worked(const struct run *run, int64_t from_ns, int64_t to_ns)
{
    for (size_t i = 0; i < run->sights.count; i++) {
        const struct sight *sight = &run->sights.items[i];
        int64_t end_ns = i + 1 < run->sights.count ? sight[1].time_ns : INT64_MAX;
        if (sight->time_ns <= to_ns && end_ns >= from_ns &&
            (sight->running & ~sight->disk_works) != 0) {
            return false;
        }
    }
    return true;
}

/* True if the request was served although the oracle says that it could not be. What it says about
 * the present leader applies to every client, the rest only to usual requests. */
static bool was_impossible(const struct run *run, const struct op *op)
{
    bool local = op->service == SERVICE_SERIALIZABLE;
    const struct oracle_track *track = local ? &run->serializable : &run->writes;
    if (op->return_ns == NEVER_NS || op->return_ns > run->end_ns || op->outcome != LOAD_OK) {
        return false;
    }
    bool cannot = (op->usual &&
                   oracle_track_during(track, op->call_ns,
                                       op->return_ns + run->platform->slack_ns) == ORACLE_CANNOT) ||
                  (!local && oracle_track_during(&run->led.track, op->call_ns, op->return_ns) ==
                                 ORACLE_CANNOT);
    return cannot &&
           (op->service == SERVICE_WRITES || disks_worked(run, op->call_ns, op->return_ns));
}

static int64_t end_of(const struct op *op)
{
    return op->return_ns != NEVER_NS ? op->return_ns : INT64_MAX;
}

/* True if another membership change was in progress at the same time. As in etcd, the leader then
 * ignores the later one, whose client waits until its timeout. */
static bool met_other_change(const struct run *run, const struct op *op)
{
    for (size_t i = 0; i < run->ops.count && op->service == SERVICE_MEMBERS; i++) {
        const struct op *other = &run->ops.items[i];
        if (other != op && other->service == SERVICE_MEMBERS && other->call_ns <= end_of(op) &&
            op->call_ns <= end_of(other)) {
            return true;
        }
    }
    return false;
}

static void judge_foresight(struct run *run, const struct op *op)
{
    const struct oracle_track *track =
        op->service == SERVICE_SERIALIZABLE ? &run->serializable : &run->writes;
    int64_t bound = track->bound_ns;
    int64_t limit = op->call_ns + bound;
    bool returned = op->return_ns != NEVER_NS && op->return_ns <= run->end_ns;
    if (was_impossible(run, op)) {
        contradict(run, op, "cannot", VERDICT_UNSAFE, bound);
        return;
    }
    if (!op->usual || (returned && op->outcome == LOAD_OK && op->return_ns <= limit) ||
        (returned && op->outcome == LOAD_REFUSED)) {
        return;
    }
    int64_t failed = returned && op->return_ns < limit ? op->return_ns : limit;
    if (failed <= run->end_ns && !met_other_change(run, op) &&
        oracle_track_during(track, op->call_ns, failed + run->platform->slack_ns) == ORACLE_MUST) {
        contradict(run, op, "must", VERDICT_STALLED, bound);
    }
}

void judge_oracle(struct run *run)
{
    for (size_t i = 0; i < run->ops.count && run->end_ns > run->zero_ns; i++) {
        const struct op *op = &run->ops.items[i];
        size_t failures = run->failures.count;
        if (!op->settling && op->service != SERVICE_COUNT && op->call_ns < run->end_ns) {
            judge_foresight(run, op);
        }
        if (run->failures.count > failures) {
            return; /* stop here: further contradictions would repeat the same failure */
        }
    }
}

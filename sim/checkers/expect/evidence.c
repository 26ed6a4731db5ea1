/* Compares what the scenario has asked for with what has happened, so that a pass means that
 * something was tested. What the seed has chosen goes into journal.evidence, for the campaign. */
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/attempts.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

#define LONG_RECOVERY_NS (60 * SEC_NS)
#define CATCH_UP_NS      (10 * SEC_NS) /* from its start, after which a new member should be a voter */
#define RARE_FACTOR      4 /* a fault is rare if it comes once in more than so many runs */
#define CHANGE_WEIGHT    4 /* of a random membership change, in the chances of a request */

void add_evidence(struct journal *journal, const char *what, bool is_seen, size_t chances)
{
    if (is_seen || chances > 0) {
        *PUSH(journal, journal->evidence) =
            (struct evidence){what, is_seen, (uint32_t)MIN(chances, EVIDENCE_CHANCES)};
    }
}

/* True if other rules check each response, so that an ok or a refusal can be trusted. */
static bool has_checked_responses(const struct journal *journal)
{
    return (journal->system->lacks & NEEDS_ETCD_API) == 0;
}

static bool has_quorum(const struct journal *journal, int64_t time_ns)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    return sample != NULL && sample->answer.writes == ORACLE_SOUND;
}

/* True if the cluster could have served the request. `served_ns` is when the last request before it
 * was sent that was served. The oracle's *must* would not do, because it leaves a store its whole
 * recovery time after each fault. The rules about etcd's API check whether a refusal is right. */
static bool could_serve(const struct journal *journal, const struct op *op, int64_t served_ns)
{
    if (op->return_ns == NEVER_NS || op->return_ns > journal->end_ns || served_ns == NEVER_NS ||
        (op->outcome == LOAD_REFUSED && has_checked_responses(journal))) {
        return false;
    }
    ARRAY_EACH (fault, journal->faults) {
        bool lasts = fault->to_ns == NEVER_NS && !fault->once;
        if (fault_harms(fault) && !fault->hits_one_call && fault->from_ns <= op->return_ns &&
            (lasts || MAX(fault->from_ns, fault->to_ns) + fault->lag_ns >= served_ns)) {
            return false;
        }
    }
    return has_quorum(journal, op->call_ns) && has_quorum(journal, op->return_ns);
}

static bool shows_service(const struct op *op)
{
    return op->outcome == LOAD_OK && op->return_ns != NEVER_NS &&
           (op->service == SERVICE_WRITES || op->service == SERVICE_LINEARIZABLE);
}

/* The warm-up has shown that the cluster serves. */
static int64_t served_at_first_ns(const struct journal *journal)
{
    return journal->s->cold ? NEVER_NS : journal->zero_ns;
}

void fail_unserved(struct journal *journal, const char *kind, struct position at, const char *what,
                   const char *error)
{
    if (!journal_has_failure(journal, rule_at(RULE_KIND_SERVED), kind)) {
        rule_broken(journal, RULE_KIND_SERVED,
                    (struct breach){.at = at,
                                    .text = what,
                                    .place = kind,
                                    .got = error,
                                    .advice = "the run has not tested this; if the failures are "
                                              "intended, say so in `expect`"});
    }
}

/* Requests --------------------------------------------------------------------------------------*/

/* The requests of one kind of one group. */
struct attempts {
    bool is_served;
    bool is_served_after_fault;
    size_t chances;
    size_t chances_after_fault;
    size_t failed_after_fault; /* with or without a chance */
    size_t failed_with_quorum; /* of those */
    const struct op *last;     /* that had a chance */
};

static void count_attempts(const struct journal *journal, struct attempts *all)
{
    int64_t fault_ns = journal_first_fault_ns(journal);
    int64_t served_ns = served_at_first_ns(journal);
    ARRAY_EACH (op, journal->ops) {
        size_t slot = op->settling ? SIZE_MAX : attempt_slot(journal, op);
        struct attempts *a = slot != SIZE_MAX ? &all[slot] : NULL;
        if (a != NULL && attempt_has_succeeded(op, slot)) {
            a->is_served = true;
            a->is_served_after_fault |= op->call_ns > fault_ns;
        } else if (a != NULL && op->outcome != LOAD_OK && !a->is_served_after_fault &&
                   could_serve(journal, op, served_ns)) {
            a->chances++;
            a->chances_after_fault += op->call_ns > fault_ns;
            a->last = op;
        }
        if (a != NULL && op->outcome != LOAD_OK && op->call_ns > fault_ns) {
            a->failed_after_fault++;
            a->failed_with_quorum += has_quorum(journal, op->call_ns);
        }
        served_ns = shows_service(op) ? op->call_ns : served_ns;
    }
}

/* A store's recovery time may outlast the timeline, so that no request has a chance. Returns what
 * its failed requests count for then. With a very long one, bad luck is no explanation. */
static size_t excused_chances(const struct journal *journal, const struct attempts *a)
{
    int64_t timeline_ns = journal->end_ns - journal->zero_ns;
    if (!journal->system->declares_recovery_time) {
        return 0;
    }
    if (journal->oracle.bound_ns > MAX(LONG_RECOVERY_NS, timeline_ns) &&
        a->failed_with_quorum >= EVIDENCE_CHANCES) {
        return EVIDENCE_CHANCES;
    }
    return faults_are_drawn(journal) && a->failed_after_fault >= EVIDENCE_CHANCES
               ? EVIDENCE_CHANCES / 2
               : 0;
}

/* True if a store has failed so many requests that its recovery time is no excuse. */
static bool is_never_served(const struct journal *journal, const struct attempts *a)
{
    return journal->system->declares_recovery_time && !a->is_served &&
           a->failed_with_quorum >= 2 * EVIDENCE_CHANCES;
}

static void check_attempts(struct journal *journal, size_t group, enum load_op kind,
                           const struct attempts *a)
{
    const struct scenario *s = journal->s;
    const struct load_spec *load = group < s->load_count ? &s->loads[group] : NULL;
    const char *name = workloads[kind].name;
    bool is_drawn = s->swarm || recording_is_exempt(journal, RULE_KIND_SERVED) ||
                    workload_has(kind, WORK_SEEDED);
    const char *whose = load == NULL ? " of `probe`"
                        : s->swarm   ? ""
                                     : text_printf(journal->mem, " of %s", load->name);
    if (a->is_served) {
        rule_held(journal, RULE_KIND_SERVED);
    } else if (!is_drawn && a->chances >= REQUEST_CHANCES) {
        fail_unserved(
            journal, name, load != NULL ? load->at : s->probe.at,
            text_printf(journal->mem,
                        "no `%s`%s succeeded, although the cluster could have served %zu of them",
                        name, whose, a->chances),
            a->last->result);
        return;
    }
    add_evidence(journal, text_printf(journal->mem, "a `%s`%s that succeeds", name, whose),
                 a->is_served, is_never_served(journal, a) ? EVIDENCE_CHANCES : a->chances);
    /* A group with its own endpoints may have lost them for good. */
    if (a->is_served && (load == NULL || load->endpoints.count == 0)) {
        add_evidence(
            journal,
            text_printf(journal->mem, "a `%s`%s that succeeds after the first fault", name, whose),
            a->is_served_after_fault, a->chances_after_fault + excused_chances(journal, a));
    }
}

static void check_requests(struct journal *journal)
{
    size_t slots = attempt_slot_count(journal);
    struct attempts *all = mem_zalloc(journal->mem, slots, sizeof(*all));
    count_attempts(journal, all);
    for (size_t i = 0; i < slots; i++) {
        if ((all[i].is_served || all[i].chances > 0 || is_never_served(journal, &all[i])) &&
            !attempts_may_fail(journal, i / LOAD_OPS)) {
            check_attempts(journal, i / LOAD_OPS, (enum load_op)(i % LOAD_OPS), &all[i]);
        }
    }
    mem_free(journal->mem, all);
}

/* Membership changes ----------------------------------------------------------------------------*/

static bool changes_like(enum call_method method, const struct oracle_config *before,
                         const struct oracle_config *after)
{
    const struct oracle_config *larger = method == METHOD_MEMBER_REMOVE ? before : after;
    const struct oracle_config *smaller = method == METHOD_MEMBER_REMOVE ? after : before;
    bool found = false;
    for (size_t i = 0; i < larger->voter_count + larger->learner_count; i++) {
        member_id_t id =
            i < larger->voter_count ? larger->voters[i] : larger->learners[i - larger->voter_count];
        found |=
            method == METHOD_MEMBER_PROMOTE
                ? config_votes(after, id) && config_has(before, id) && !config_votes(before, id)
                : !config_has(smaller, id);
    }
    return found;
}

/* True if a configuration has changed in this way. A command may also take effect after its
 * timeout. */
static bool has_changed(const struct journal *journal, enum call_method method)
{
    const struct oracle_config *newest = NULL;
    ARRAY_EACH (change, journal->configs) {
        bool is_examined = journal->examination.removal_ns != 0 &&
                           change->time_ns >= journal->examination.removal_ns;
        if (is_examined || (newest != NULL && change->config.index <= newest->index)) {
            continue;
        }
        if (newest != NULL && change->time_ns >= journal->zero_ns &&
            changes_like(method, newest, &change->config)) {
            return true;
        }
        newest = &change->config;
    }
    return false;
}

static const struct call *call_of(const struct journal *journal, const struct step_record *st,
                                  enum call_method method)
{
    for (size_t i = st->client != NULL ? st->client->calls_before : SIZE_MAX;
         i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->queued_ns > MAX(st->finished_ns, st->fired_ns)) {
            break;
        }
        if (call->route->client == st->client && call->method == method) {
            return call;
        }
    }
    return NULL;
}

/* Only a member can be removed, and only a learner promoted. */
static bool fits_membership(const struct journal *journal, const struct call *call)
{
    const struct oracle_config *config = &journal_sample_at(journal, call->queued_ns)->newest;
    if (call->method == METHOD_MEMBER_ADD) {
        return true;
    }
    void *request = call_request(call, journal->mem);
    member_id_t id = call->method == METHOD_MEMBER_REMOVE
                         ? ((Etcdserverpb__MemberRemoveRequest *)request)->id
                         : ((Etcdserverpb__MemberPromoteRequest *)request)->id;
    pb_free(journal->mem, request);
    return config_has(config, id) && (call->method == METHOD_MEMBER_REMOVE
                                          ? config->voter_count > 1 || !config_votes(config, id)
                                          : !config_votes(config, id));
}

static int64_t served_before_ns(const struct journal *journal, size_t index)
{
    while (index-- > 0) {
        if (shows_service(&journal->ops.items[index])) {
            return journal->ops.items[index].call_ns;
        }
    }
    return served_at_first_ns(journal);
}

static void check_changes(struct journal *journal, enum call_method method, const char *name)
{
    bool is_served = has_changed(journal, method);
    size_t drawn_chances = 0;
    size_t written = SIZE_MAX; /* a step that had a chance */
    for (size_t i = 0; i < journal->s->step_count && !is_served; i++) {
        const struct step *step = &journal->s->steps[i];
        const struct step_record *st = &journal->steps[i];
        const struct call *call = st->op != SIZE_MAX ? call_of(journal, st, method) : NULL;
        is_served = call != NULL && call->end == CALL_END_OK && has_checked_responses(journal);
        if (call != NULL && !step->expect.present && step->action.ctl.script == NULL &&
            could_serve(journal, &journal->ops.items[st->op], served_before_ns(journal, st->op)) &&
            fits_membership(journal, call)) {
            drawn_chances += step->drawn ? CHANGE_WEIGHT : 0;
            written = step->drawn ? written : i;
        }
    }
    if (is_served) {
        rule_held(journal, RULE_KIND_SERVED);
    } else if (written != SIZE_MAX) {
        const struct op *op = &journal->ops.items[journal->steps[written].op];
        fail_unserved(
            journal, name, journal->s->steps[written].at,
            text_printf(journal->mem,
                        "no `member %s` took effect, although the cluster could have served it",
                        name),
            op->outcome != LOAD_OK ? op->result
                                   : "ok, but `status` never showed it in `voters` or `learners`");
    }
    add_evidence(journal, text_printf(journal->mem, "a `member %s` that takes effect", name),
                 is_served, drawn_chances);
}

/* A store may add a voter as a learner first. If it never promotes it, its quorums stay the same.
 */
static void check_promotion(struct journal *journal)
{
    const struct oracle_config *newest = &journal->newest;
    bool has_added = false;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct step_record *st = &journal->steps[i];
        const struct call *call =
            st->op != SIZE_MAX ? call_of(journal, st, METHOD_MEMBER_ADD) : NULL;
        if (call == NULL) {
            continue;
        }
        Etcdserverpb__MemberAddRequest *request = call_request(call, journal->mem);
        bool is_learner = request->islearner;
        pb_free(journal->mem, &request->base);
        if (is_learner || journal->s->steps[i].drawn) {
            return;
        }
        has_added = true;
    }
    bool is_overdue = false;
    ARRAY_EACH (change, journal->roles) {
        const struct member_view *m = &journal->members[change->member];
        is_overdue |= !change->down && change->time_ns + CATCH_UP_NS <= journal->end_ns &&
                      m->running && config_has(newest, m->id) && !config_votes(newest, m->id);
    }
    add_evidence(journal, "an added voter that `status` moves from `learners` to `voters`",
                 has_changed(journal, METHOD_MEMBER_PROMOTE),
                 has_added && is_overdue ? EVIDENCE_CHANCES : 0);
}

/* The steps that the nemesis draws have the position of their kind. */
static bool has_drawn(const struct journal *journal, const struct nemesis_spec *spec)
{
    for (size_t i = journal->given->step_count; i < journal->s->step_count; i++) {
        const struct position at = journal->s->steps[i].at;
        if (position_equal(at, spec->at) && journal->steps[i].firings > 0) {
            return true;
        }
    }
    return false;
}

/* Each kind of random fault has to occur in some run, unless the seed chooses the kinds. If it is
 * far rarer than a run is long, even one run without it is too little. */
static void check_random_kinds(struct journal *journal)
{
    const struct scenario *given = journal->given;
    if (given->swarm || given->plan.subsets || given->plan.is_optional) {
        return;
    }
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        const struct nemesis_spec *spec = &given->nemesis[kind];
        if (scenario_draws_kind(given, kind, &journal->options.apps)) {
            const bool is_rare = spec->mean_ns / RARE_FACTOR > journal->end_ns - journal->zero_ns;
            struct buf what = {.mem = journal->mem};
            buf_add_str(&what, "a random fault of the kind ");
            scenario_nemesis_words(given, kind, &what);
            buf_add_str(&what, " (lower its `mean-every`, or write `optional: true` in `nemesis`)");
            add_evidence(journal, buf_cstr(&what), has_drawn(journal, spec),
                         is_rare ? EVIDENCE_CHANCES : 1);
        }
    }
}

void check_evidence(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    check_requests(journal);
    check_changes(journal, METHOD_MEMBER_ADD, "add");
    check_changes(journal, METHOD_MEMBER_REMOVE, "remove");
    check_changes(journal, METHOD_MEMBER_PROMOTE, "promote");
    if (!has_checked_responses(journal)) {
        check_promotion(journal);
    }
    check_application_evidence(journal);
    check_load_groups(journal);
    check_random_kinds(journal);
}

/* The step `undo-all`: withdraws what applications have asked for, and then repairs the cluster
 * with ordinary steps, one at a time, until it is as the first of their steps found it.
 *
 * It then waits for connections between members that are still silent, until TCP has resumed or
 * reset them. That can take as long as a partition has lasted, and at most 2 minutes. After a
 * fault of a member, the cluster must have been healthy for 6 s, because etcd refuses membership
 * changes until then. After 2 more minutes, the step gives up. */
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "run.h"
#include "timeline/repair.h"

#define LOOK_NS  (20 * MS_NS)
#define RETRY_NS SEC_NS /* after a command has failed */
/* An etcd that is removed sooner after its start may need 5 s to exit, for a request to a peer. */
#define STARTUP_NS    SEC_NS
#define PATIENCE_NS   (2 * MIN_NS)
#define STARTS_MAX    3 /* of a member that exits again, before it is replaced */
#define TRANSFERS_MAX 3

struct membership {
    uint64_t voters;
    uint64_t learners;
};

/* The state of one `undo-all`. */
struct repairs {
    struct membership wanted;
    int64_t began_ns;
    int64_t deadline_ns;
    int64_t healthy_since_ns; /* NEVER_NS: the cluster is not healthy */
    size_t step;              /* the one in progress; SIZE_MAX: none */
    bool lists_next;
    size_t starts[SCENARIO_MEMBERS_MAX];
    size_t transfers;
};

struct undoing {
    struct run *run;
    struct engine_event look;
    size_t first_step; /* the first that has not been withdrawn */

    /* Since the last `undo-all` that has succeeded. */
    bool has_origin;
    struct membership origin;
    size_t leader; /* SIZE_MAX: there was none */
    bool has_disturbed_members;
    bool has_changed_membership;

    struct repairs repairs;
    const char *failure; /* of the last `undo-all`; NULL: it has succeeded */
};

static struct membership membership_of(const struct timeline *t)
{
    struct membership now = {0};
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member *m = &t->members[i];
        member_id_t id = member_is_new(m) ? m->added_id : m->view->id;
        if (m->view->kept_down) {
            continue; /* no step has added or stopped it, so there is nothing to undo */
        }
        if (config_votes(&t->journal->newest, id)) {
            now.voters |= bit(i);
        } else if (config_has(&t->journal->newest, id)) {
            now.learners |= bit(i);
        }
    }
    return now;
}

static bool has_lost_data(const struct repairs *r, const struct member *m)
{
    return !member_is_new(m) && (m->view->wiped || m->rejects_log ||
                                 (!m->view->running && r->starts[m->index] >= STARTS_MAX));
}

static enum repair repair_of(const struct undoing *u, const struct member *m)
{
    const struct repairs *r = &u->repairs;
    const struct membership now = membership_of(u->run->timeline);
    uint64_t own = bit(m->index);
    bool is_present = ((now.voters | now.learners) & own) != 0;
    bool is_learner = (r->wanted.learners & own) != 0;
    if ((r->wanted.voters & own) == 0 && !is_learner) {
        /* A further voter may be needed for the quorum that removes it. */
        bool is_needed = is_present && journal_leader(u->run->journal) == SIZE_MAX &&
                         !m->view->running && r->starts[m->index] < STARTS_MAX;
        return is_needed ? REPAIR_START : is_present ? REPAIR_REMOVE : REPAIR_NONE;
    }
    if (is_present && (has_lost_data(r, m) || (is_learner && (now.voters & own) != 0))) {
        return REPAIR_REMOVE;
    }
    enum repair next = member_next_repair(m);
    return next == REPAIR_PROMOTE && is_learner ? REPAIR_NONE : next;
}

static void add_step(struct undoing *u, const char *keys)
{
    struct buf errors = {.mem = u->run->mem};
    size_t index = control_add_step(u->run, keys, &errors);
    if (index != SIZE_MAX) {
        struct step *step = &nemesis_scenario(u->run->nemesis)->steps[index];
        step->is_literal = false; /* a repair must not destroy the last copy of an entry */
        step->action.ctl.as_root = true;
        u->run->timeline->steps[index].is_repair = true;
    } else {
        u->failure =
            text_printf(u->run->journal->mem, "`%s` is needed, but %s", keys, buf_cstr(&errors));
    }
    buf_fini(&errors);
    u->repairs.step = index;
    u->has_disturbed_members = true;
}

static const char *keys_of_repair(struct journal *journal, enum repair repair, const char *name)
{
    switch (repair) {
    case REPAIR_START: return text_printf(journal->mem, "start: %s", name);
    case REPAIR_REMOVE: return text_printf(journal->mem, "ctl: \"member remove ${%s.id}\"", name);
    case REPAIR_JOIN: return text_printf(journal->mem, "start: {member: %s, dir: empty}", name);
    case REPAIR_PROMOTE:
        return text_printf(journal->mem, "ctl: \"member promote ${%s.id}\", via: leader", name);
    default:
        return text_printf(journal->mem, "ctl: \"member add %s --learner --peer-urls=${%s.peer}\"",
                           name, name);
    }
}

/* Begins the most urgent repair, if that can succeed now. Returns false if none is left. */
static bool repair_next(struct undoing *u)
{
    struct timeline *t = u->run->timeline;
    uint64_t away = members_kept_away(t);
    const struct member *chosen = NULL;
    enum repair first = REPAIR_NONE;
    for (size_t i = 0; i < t->member_count; i++) {
        enum repair repair = (away & bit(i)) == 0 ? repair_of(u, &t->members[i]) : REPAIR_NONE;
        if (repair < first) {
            first = repair;
            chosen = &t->members[i];
        }
    }
    bool is_too_early = first == REPAIR_REMOVE && chosen->view->running &&
                        journal_now(t->journal) < chosen->started_ns + STARTUP_NS;
    if (chosen != NULL && !is_too_early && repair_may_succeed(t, chosen, first)) {
        size_t *starts = &u->repairs.starts[chosen->index];
        *starts = first == REPAIR_START ? *starts + 1 : 0;
        u->repairs.lists_next = first == REPAIR_ADD;
        if (first == REPAIR_KILL) {
            member_crash(&t->members[chosen->index]);
        } else {
            add_step(u, keys_of_repair(t->journal, first, chosen->spec->name));
        }
    }
    return chosen != NULL;
}

/* Returns the members that are to serve, and do not. */
static uint64_t missing_members(const struct undoing *u)
{
    const struct timeline *t = u->run->timeline;
    uint64_t set = (u->repairs.wanted.voters | u->repairs.wanted.learners) & ~members_kept_away(t);
    for (size_t i = 0; i < t->member_count; i++) {
        if (members_have_joined(t, bit(i)) && !t->members[i].view->stopping) {
            set &= ~bit(i);
        }
    }
    return set;
}

/* Returns a running member whose connection to another one is still silent; NULL: none. */
static const struct member *silent_member(const struct timeline *t)
{
    const uint64_t running = journal_running(t->journal) & ~members_kept_away(t);
    for (uint64_t from = running; from != 0; from &= from - 1) {
        const struct member *m = &t->members[__builtin_ctzll(from)];
        for (uint64_t to = running & ~bit(m->index); to != 0; to &= to - 1) {
            if (machine_link_is(m->host, t->members[__builtin_ctzll(to)].host,
                                LINK_IS_RECOVERING)) {
                return m;
            }
        }
    }
    return NULL;
}

/* Returns true if it has begun to give the leadership back. */
static bool restore_leader(struct undoing *u)
{
    const struct timeline *t = u->run->timeline;
    if (!u->has_disturbed_members || u->leader == SIZE_MAX ||
        u->leader == journal_leader(t->journal) ||
        (u->repairs.wanted.voters & ~members_kept_away(t) & bit(u->leader)) == 0 ||
        !t->journal->system->has_grpc_clients || u->repairs.transfers == TRANSFERS_MAX) {
        return false;
    }
    u->repairs.transfers++;
    add_step(u, text_printf(t->journal->mem, "transfer: %s", t->members[u->leader].spec->name));
    return true;
}

/* Returns true when the cluster has been healthy for so long that it would change its membership.
 */
static bool advance(struct undoing *u)
{
    struct repairs *r = &u->repairs;
    int64_t now_ns = journal_now(u->run->journal);
    if (r->lists_next) {
        r->lists_next = false;
        add_step(u, "ctl: member list");
        return false;
    }
    const bool is_silent = u->has_disturbed_members && silent_member(u->run->timeline) != NULL;
    if (is_silent) {
        r->deadline_ns = MIN(now_ns, r->began_ns + TCP_RTO_MAX_NS) + PATIENCE_NS;
    }
    if (repair_next(u) || missing_members(u) != 0 || is_silent || restore_leader(u)) {
        r->healthy_since_ns = NEVER_NS;
        return false;
    }
    r->healthy_since_ns = r->healthy_since_ns == NEVER_NS ? now_ns : r->healthy_since_ns;
    return !u->has_disturbed_members || now_ns >= r->healthy_since_ns + LINKS_OLD_NS;
}

/* True while the last step is in progress, or its command has only just failed. */
static bool awaits_step(const struct undoing *u)
{
    const struct journal *journal = u->run->journal;
    if (u->repairs.step == SIZE_MAX) {
        return false;
    }
    const struct step_record *step = &journal->steps[u->repairs.step];
    bool has_failed = step->fired_ns == NEVER_NS ||
                      (step->op != SIZE_MAX && journal->ops.items[step->op].outcome != LOAD_OK);
    return step->finished_ns == NEVER_NS ||
           (has_failed && journal_now(journal) < step->finished_ns + RETRY_NS);
}

static const char *why_unhealthy(const struct undoing *u)
{
    struct journal *journal = u->run->journal;
    size_t op = u->repairs.step != SIZE_MAX ? journal->steps[u->repairs.step].op : SIZE_MAX;
    uint64_t missing = missing_members(u);
    if (journal_leader(journal) == SIZE_MAX) {
        return "it has no leader";
    }
    if (op != SIZE_MAX && journal->ops.items[op].outcome != LOAD_OK) {
        return text_printf(journal->mem, "`%s` failed: %s", journal->ops.items[op].arg,
                           journal->ops.items[op].result);
    }
    const struct member *silent = silent_member(u->run->timeline);
    if (silent != NULL) {
        return text_printf(journal->mem, "a connection of %s to another member is still silent",
                           silent->spec->name);
    }
    return missing != 0 ? text_printf(journal->mem, "%s has not joined",
                                      journal->members[__builtin_ctzll(missing)].spec->name)
                        : "its members or its leader keep changing";
}

/* A later test may add these members again, which needs an empty disk. */
static void empty_further_members(const struct undoing *u)
{
    struct timeline *t = u->run->timeline;
    uint64_t wanted = u->repairs.wanted.voters | u->repairs.wanted.learners;
    for (size_t i = 0; i < t->member_count && u->has_changed_membership; i++) {
        if ((wanted & bit(i)) == 0 && t->members[i].view->ever_started &&
            t->members[i].data_id != 0) {
            member_replace_disk(&t->members[i], NULL);
        }
    }
}

static void finish(struct undoing *u)
{
    struct run *run = u->run;
    lost_responses_withdraw(run->timeline);
    added_steps_forget(run);
    if (u->failure == NULL) {
        empty_further_members(u);
        u->has_origin = u->has_disturbed_members = u->has_changed_membership = false;
    }
    journal_add_row(run->journal, u->failure == NULL ? ROW_STORY : ROW_PLAIN, "step",
                    u->failure == NULL ? "undo-all: the cluster is healthy" : "undo-all gives up");
}

static void on_look(struct engine_event *event)
{
    struct undoing *u = container_of(event, struct undoing, look);
    struct journal *journal = u->run->journal;
    if (journal->phase != RUN_TIMELINE) {
        return;
    }
    if (journal_now(journal) >= u->repairs.deadline_ns) {
        u->failure = text_printf(journal->mem, "the cluster is not healthy after 2m: %s\n",
                                 why_unhealthy(u));
    }
    if (u->failure != NULL || (!awaits_step(u) && advance(u))) {
        finish(u);
    } else {
        engine_set(u->run->engine, event, journal_now(journal) + LOOK_NS);
    }
}

static void note_disturbances(struct undoing *u)
{
    const struct timeline *t = u->run->timeline;
    for (size_t i = u->first_step; i < t->s->step_count; i++) {
        const struct step *step = &t->s->steps[i];
        size_t op = t->journal->steps[i].op;
        const char *command = op != SIZE_MAX ? t->journal->ops.items[op].kind : "";
        if (!step->is_asked || t->steps[i].is_repair || t->journal->steps[i].fired_ns == NEVER_NS) {
            continue;
        }
        u->has_changed_membership |= strcmp(command, "member") == 0;
        u->has_disturbed_members |=
            action_effects(&step->action) != 0 || strcmp(command, "move-leader") == 0;
    }
}

/* The application's turn is over by now, so its own process may be hit. */
static void on_begin(struct engine_event *event)
{
    struct undoing *u = container_of(event, struct undoing, look);
    struct run *run = u->run;
    if (run->journal->phase != RUN_TIMELINE) {
        return;
    }
    note_disturbances(u);
    journal_add_step_row(run->journal, ROW_SAYS_HARMLESS, 0, "undo-all");
    steps_withdraw(run->timeline, u->first_step);
    lost_responses_withdraw(run->timeline);
    added_steps_forget(run);
    u->first_step = run->s->step_count;
    u->failure = NULL;
    u->repairs = (struct repairs){
        .wanted = u->has_changed_membership ? u->origin : membership_of(run->timeline),
        .began_ns = journal_now(run->journal),
        .deadline_ns = journal_now(run->journal) + PATIENCE_NS,
        .healthy_since_ns = NEVER_NS,
        .step = SIZE_MAX};
    event->run = on_look;
    engine_set(run->engine, event, journal_now(run->journal) + 1);
}

void undo_all_note_origin(struct run *run)
{
    if (run->undoing == NULL) {
        run->undoing = mem_zalloc(run->mem, 1, sizeof(*run->undoing));
        run->undoing->run = run;
        run->undoing->first_step = run->s->step_count;
        run->undoing->look.kind = ENGINE_STEP;
    }
    struct undoing *u = run->undoing;
    if (!u->has_origin) {
        u->has_origin = true;
        u->origin = membership_of(run->timeline);
        u->leader = journal_leader(run->journal);
    }
}

void undo_all_begin(struct run *run)
{
    undo_all_note_origin(run);
    engine_cancel(run->engine, &run->undoing->look);
    run->undoing->look.run = on_begin;
    engine_set(run->engine, &run->undoing->look, journal_now(run->journal) + 1);
}

bool undo_all_is_over(const struct run *run, const char **failure)
{
    *failure = run->undoing->failure;
    return !engine_is_set(&run->undoing->look);
}

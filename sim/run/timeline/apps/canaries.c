/* Decides when a canary tries an instance, and records the tries.
 *
 * A command costs a process for each try. With `sparse-canary` it runs only where the verdict needs
 * it: until its first success, while a limit on `longest-unserved` applies, and a few times
 * after the faults. */
#include "timeline/canaries.h"

#include "apps_impl.h"
#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "canary_client.h"
#include "canary_rounds.h"
#include "clients/clients_impl.h"
#include "journal/canary.h"
#include "journal/holdings.h"

#define TICK_NS          (250 * MS_NS) /* tries begin at multiples of it */
#define HTTP_PAUSE_NS    SEC_NS
#define COMMAND_PAUSE_NS (2 * SEC_NS)
#define STEADY_NS        MIN_NS
#define NO_TRY_NS        INT64_MAX
#define CHANGES_SHOWN    10 /* of one instance, without --verbose */

/* The check after the faults at one instance, or with NAME.any at all of an application. */
struct check {
    struct canary_rounds rounds;
    struct prober *server; /* is tried alone, because it has served last; may be NULL */
};

struct prober {
    struct canary_client client;
    struct canary_record *record;
    int64_t idle_ns;    /* see struct canary_try; NEVER_NS: it does not wait for a try */
    int64_t watched_ns; /* when it first saw the instance run; NEVER_NS: not yet */
    size_t changes;     /* between success and failure */
    bool is_failing;
    struct check *check; /* NULL: it is not in one */
    bool has_failed_round;
};

struct canaries {
    struct timeline *t;
    struct machine *machine;
    ARRAY(struct prober *) probers;
    struct engine_event tick;
    int64_t check_ns; /* when the check after the faults began; NEVER_NS: not yet */
    bool follows_final_outage;
};

/* The pauses between tries ----------------------------------------------------------------------*/

/* Returns the lowest of these limits on the application's longest-unserved; INT64_MAX: none. */
static int64_t lowest_limit_ns(const struct scenario *s, const struct figure_expects *limits,
                               const struct app_spec *app)
{
    int64_t limit_ns = INT64_MAX;
    ARRAY_EACH (e, *limits) {
        if (e->kind == FIGURE_UNSERVED &&
            (e->group == GROUP_EACH || scenario_group_app(s, e->group) == app)) {
            limit_ns = MIN(limit_ns, e->compare.value);
        }
    }
    return limit_ns;
}

static bool is_in_interval(const struct journal *journal, const struct interval_expect *e)
{
    const int64_t now_ns = journal->phase == RUN_TIMELINE ? journal_now(journal) : journal->end_ns;
    const int64_t from_ns = journal_point_ns(journal, &e->from);
    const int64_t to_ns = journal_point_ns(journal, &e->to);
    /* A step that recurs moves the end of its interval each time. */
    const struct trigger *last =
        e->to.kind != POINT_ABSOLUTE ? &journal->s->steps[e->to.step].trigger : NULL;
    const bool may_move = last != NULL && (last->kind == TRIGGER_EVERY || last->each);
    return from_ns != NEVER_NS && from_ns <= now_ns &&
           (to_ns == NEVER_NS || now_ns <= to_ns || may_move);
}

static int64_t present_limit_ns(const struct journal *journal, const struct app_spec *app)
{
    const struct scenario *s = journal->s;
    int64_t limit_ns = INT64_MAX;
    for (size_t i = 0; i < s->end_count; i++) {
        limit_ns = MIN(limit_ns, lowest_limit_ns(s, &s->ends[i].figures, app));
    }
    for (size_t i = 0; i < s->interval_count; i++) {
        if (is_in_interval(journal, &s->intervals[i])) {
            limit_ns = MIN(limit_ns, lowest_limit_ns(s, &s->intervals[i].figures, app));
        }
    }
    return limit_ns;
}

static bool is_sparse(const struct prober *p)
{
    return p->record->canary.port == 0 && p->client.instance->app->has_sparse_canary;
}

static int64_t usual_pause_ns(const struct prober *p)
{
    return p->record->canary.port == 0 ? COMMAND_PAUSE_NS : HTTP_PAUSE_NS;
}

/* Returns how long the prober waits after a try in the timeline. An outage above a limit always
 * meets a try, because the pause is at most half of the limit. */
static int64_t timeline_pause_ns(const struct journal *journal, const struct prober *p)
{
    const struct app_spec *app = p->client.instance->app;
    const int64_t usual_ns = usual_pause_ns(p);
    const int64_t limit_ns = present_limit_ns(journal, app);
    int64_t pause_ns = is_sparse(p) ? NO_TRY_NS : usual_ns;
    if (limit_ns != INT64_MAX) {
        pause_ns =
            MIN(p->is_failing && p->record->successes > 0 ? usual_ns : pause_ns, limit_ns / 2);
    }
    if (p->record->successes == 0) {
        const int64_t age_ns = journal_now(journal) - p->watched_ns;
        pause_ns = MIN(pause_ns, is_sparse(p) ? MAX(age_ns / 3, SEC_NS) : age_ns / 8);
    }
    return pause_ns;
}

static int64_t check_limit_ns(const struct timeline *t)
{
    return MAX(RECOVERY_FURTHER_NS, t->s->settle_ns);
}

/* Returns how long the canary has to keep succeeding, which is as long as `holds` has to last. */
static int64_t steady_ns(const struct timeline *t, const struct app_spec *app)
{
    int64_t longest_ns = STEADY_NS;
    ARRAY_EACH (held, t->journal->holding_checks) {
        if ((*held)->app == app) {
            longest_ns = MAX(longest_ns, 2 * (*held)->status.ttl_ns);
        }
    }
    return MIN(longest_ns, check_limit_ns(t));
}

/* The check after the faults --------------------------------------------------------------------*/

/* False while a step keeps the instance down or paused, and after it has exited for good. */
static bool should_serve(const struct instance *instance)
{
    return instance_goes_on(instance) && !instance->paused;
}

static void cancel_try(struct prober *p)
{
    if (p->client.is_open) {
        p->record->tries.count--;
        canary_client_cancel(&p->client);
    }
    p->idle_ns = NEVER_NS;
}

static void conclude(struct canaries *all, struct prober *p, enum canary_state state)
{
    /* A member that has not recovered may be the one that the instance needs. */
    const bool is_excused = state == CANARY_FAILS && !all->t->journal->settle.done;
    cancel_try(p);
    p->record->missed_ns =
        p->check->rounds.has_relapsed ? steady_ns(all->t, p->client.instance->app) : 0;
    p->check = NULL;
    p->record->state = is_excused ? CANARY_NO_CLUSTER : state;
    p->record->waited_ns = journal_now(all->t->journal) - all->check_ns;
    p->record->tail = app_process_tail(&p->client.instance->process);
}

static void take_success(struct canaries *all, struct prober *p)
{
    struct check *check = p->check;
    const bool is_last = canary_rounds_succeed(&check->rounds, journal_now(all->t->journal),
                                               steady_ns(all->t, p->client.instance->app));
    check->server = p;
    ARRAY_EACH (item, all->probers) {
        struct prober *each = *item;
        if (each->check != check) {
            continue;
        }
        each->has_failed_round = false;
        if (is_last) {
            conclude(all, each, each == p ? CANARY_SUCCEEDS : CANARY_NOT_NEEDED);
        } else if (each != p) {
            cancel_try(each);
        }
    }
}

/* Ends the round if it has failed at each instance that should serve. */
static void take_failures(struct canaries *all, struct check *check)
{
    ARRAY_EACH (p, all->probers) {
        if ((*p)->check == check && !(*p)->has_failed_round &&
            should_serve((*p)->client.instance)) {
            return;
        }
    }
    const bool is_last = canary_rounds_fail(&check->rounds, journal_now(all->t->journal));
    ARRAY_EACH (item, all->probers) {
        struct prober *p = *item;
        if (p->check != check) {
            continue;
        }
        if (is_last) {
            conclude(all, p, p->has_failed_round ? CANARY_FAILS : CANARY_NOT_RUNNING);
        }
        p->has_failed_round = false;
    }
}

/* Lets the other instances of the check have their tries. */
static void pass_over(struct prober *p)
{
    if (p->check->server == p) {
        p->check->server = NULL;
    }
}

/* Tries -----------------------------------------------------------------------------------------*/

static void note_change(struct journal *journal, struct prober *p, const char *failure)
{
    const char *text = failure != NULL ? text_printf(journal->mem, "fails the canary: %s", failure)
                                       : "passes the canary";
    const bool is_starting = p->record->successes == 0 && failure != NULL;
    const bool is_shown = !is_starting && p->changes++ < CHANGES_SHOWN;
    journal_add_row(journal, is_shown ? ROW_PLAIN : ROW_STORY, p->client.instance->spec->name,
                    text);
}

static void on_done(struct canary_client *client, const char *failure)
{
    struct prober *p = container_of(client, struct prober, client);
    struct timeline *t = client->instance->process.timeline;
    struct canary_record *record = p->record;
    if (!should_serve(client->instance)) {
        record->tries.count--;
        p->idle_ns = NEVER_NS;
        return;
    }
    struct canary_try *try = &record->tries.items[record->tries.count - 1];
    try->to_ns = p->idle_ns = journal_now(t->journal);
    try->failure = failure;
    engine_digest(t->engine, failure != NULL);
    if (record->tries.count == 1 || p->is_failing != (failure != NULL)) {
        note_change(t->journal, p, failure);
    }
    p->is_failing = failure != NULL;
    if (failure == NULL) {
        record->successes++;
        record->first_success_ns = MIN(record->first_success_ns, try->to_ns);
        record->last_success_ns = try->to_ns;
    }
    if (p->check != NULL && failure == NULL) {
        take_success(t->canaries, p);
    } else if (p->check != NULL) {
        p->has_failed_round = true;
        pass_over(p);
    }
}

/* The pause counts from the beginning of a try that has succeeded, so such tries keep their rhythm.
 */
static bool is_due(const struct prober *p, int64_t pause_ns, int64_t now_ns)
{
    const size_t count = p->record->tries.count;
    const struct canary_try *last = count > 0 ? &p->record->tries.items[count - 1] : NULL;
    if (last == NULL || last->to_ns != p->idle_ns) {
        return true;
    }
    return now_ns + TICK_NS - last->from_ns > pause_ns;
}

static void begin_try(struct journal *journal, struct prober *p)
{
    *PUSH(journal, p->record->tries) =
        (struct canary_try){p->idle_ns, journal_now(journal), INT64_MAX, NULL};
    canary_client_start(&p->client);
}

static void look_in_timeline(struct journal *journal, struct prober *p)
{
    const int64_t now_ns = journal_now(journal);
    if (!should_serve(p->client.instance)) {
        cancel_try(p);
        return;
    }
    if (p->client.is_open) {
        return;
    }
    p->watched_ns = p->watched_ns != NEVER_NS ? p->watched_ns : now_ns;
    p->idle_ns = p->idle_ns != NEVER_NS ? p->idle_ns : now_ns;
    const int64_t pause_ns = timeline_pause_ns(journal, p);
    if (pause_ns == NO_TRY_NS) {
        p->idle_ns = NEVER_NS;
    } else if (is_due(p, pause_ns, now_ns)) {
        begin_try(journal, p);
    }
}

static void look_in_check(struct canaries *all, struct prober *p)
{
    const struct instance *instance = p->client.instance;
    const int64_t now_ns = journal_now(all->t->journal);
    struct check *check = p->check;
    if (!should_serve(instance)) {
        cancel_try(p);
        pass_over(p);
        if (!instance->starts_again && !engine_is_set(&instance->due)) {
            conclude(all, p, CANARY_NOT_RUNNING);
        }
    } else if (p->has_failed_round) {
        take_failures(all, check);
    } else if (!p->client.is_open && (check->server == NULL || check->server == p)) {
        p->idle_ns = p->idle_ns != NEVER_NS ? p->idle_ns : now_ns;
        if (now_ns >= check->rounds.due_ns) {
            begin_try(all->t->journal, p);
        }
    }
}

static void on_tick(struct engine_event *event)
{
    struct canaries *all = container_of(event, struct canaries, tick);
    struct timeline *t = all->t;
    const bool is_checking = all->check_ns != NEVER_NS;
    if (t->journal->phase == RUN_OVER || (is_checking && !canaries_are_pending(t))) {
        return;
    }
    ARRAY_EACH (p, all->probers) {
        if (!is_checking) {
            look_in_timeline(t->journal, *p);
        } else if ((*p)->check != NULL) {
            look_in_check(all, *p);
        }
    }
    engine_set(t->engine, event, journal_now(t->journal) + TICK_NS);
}

/* All canaries ----------------------------------------------------------------------------------*/

static void add_prober(struct canaries *all, struct instance *instance, struct canary canary)
{
    struct mem *mem = all->t->mem;
    struct prober *p = mem_alloc(mem, sizeof(*p));
    struct canary_record *record = instance->process.view->canary = mem_alloc(mem, sizeof(*record));
    *record = (struct canary_record){
        .canary = canary, .first_success_ns = INT64_MAX, .last_success_ns = NEVER_NS};
    *p = (struct prober){.record = record, .idle_ns = NEVER_NS, .watched_ns = NEVER_NS};
    canary_client_init(&p->client, &record->canary, instance, all->machine, on_done);
    *ARRAY_PUSH(mem, all->probers) = p;
}

void canaries_make(struct timeline *t)
{
    const struct app_commands *commands = &t->journal->options.apps;
    if (commands->canaries.count == 0 || pod_network_of(t->platform) == NULL) {
        return;
    }
    t->canaries = mem_alloc(t->mem, sizeof(*t->canaries));
    *t->canaries = (struct canaries){.t = t,
                                     .machine = client_machine_new(t, "canary.host", "10.255.0.3"),
                                     .tick = {.run = on_tick, .kind = ENGINE_STEP},
                                     .check_ns = NEVER_NS};
    for (size_t i = 0; i < t->s->instance_count; i++) {
        struct canary canary;
        if (canary_of(t->s, t->instances[i].app, commands, &canary)) {
            add_prober(t->canaries, &t->instances[i], canary);
        }
    }
}

bool canaries_have_machine(const struct timeline *t, const struct machine *machine)
{
    return t->canaries != NULL && t->canaries->machine == machine;
}

void canaries_begin(struct timeline *t)
{
    if (t->canaries != NULL) {
        engine_set(t->engine, &t->canaries->tick, journal_now(t->journal) + TICK_NS);
    }
}

/* An open try has waited until now, which the metrics have to count. */
void canaries_end(struct timeline *t)
{
    if (t->canaries != NULL) {
        engine_cancel(t->engine, &t->canaries->tick);
        ARRAY_EACH (p, t->canaries->probers) {
            canary_client_cancel(&(*p)->client);
            (*p)->idle_ns = NEVER_NS;
        }
    }
}

static bool has_passed(const struct canary_record *record)
{
    return record->state == CANARY_SUCCEEDS || record->state == CANARY_NOT_NEEDED;
}

static struct check *check_for(struct canaries *all, const struct prober *p)
{
    ARRAY_EACH (other, all->probers) {
        if (p->record->canary.is_of_any && (*other)->check != NULL &&
            (*other)->client.instance->app == p->client.instance->app) {
            return (*other)->check;
        }
    }
    struct check *check = mem_alloc(all->t->mem, sizeof(*check));
    *check = (struct check){.rounds = {.due_ns = all->check_ns,
                                       .limit_ns = all->check_ns + check_limit_ns(all->t),
                                       .pause_ns = usual_pause_ns(p),
                                       .is_sparse = is_sparse(p),
                                       .since_ns = all->check_ns}};
    return check;
}

void canaries_begin_check(struct timeline *t, bool follows_final_outage)
{
    struct canaries *all = t->canaries;
    if (all == NULL || all->follows_final_outage || !cluster_may_serve_instances(t)) {
        return;
    }
    all->check_ns = journal_now(t->journal);
    all->follows_final_outage = follows_final_outage;
    ARRAY_EACH (item, all->probers) {
        struct prober *p = *item;
        if (!follows_final_outage || has_passed(p->record)) {
            p->check = check_for(all, p);
            p->has_failed_round = false;
            p->record->state = CANARY_NO_CLUSTER;
            p->record->follows_final_outage = follows_final_outage;
        }
    }
    if (canaries_are_pending(t)) {
        journal_add_row(t->journal, ROW_PLAIN, "settle", "no fault is left; waits for the canary");
        engine_set(t->engine, &all->tick, all->check_ns);
    }
}

bool canaries_are_pending(const struct timeline *t)
{
    for (size_t i = 0; t->canaries != NULL && i < t->canaries->probers.count; i++) {
        if (t->canaries->probers.items[i]->check != NULL) {
            return true;
        }
    }
    return false;
}

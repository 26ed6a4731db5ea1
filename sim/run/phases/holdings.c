/* Checks `holds` after the faults, and carries out the final outage.
 *
 * Random faults do not make a given lease expire in every run, or a compaction pass a given watch.
 * The final outage does: it cuts the instances off until their leased keys are gone, compacts the
 * history, and resets their connections. While a mirror reconnects, it also writes after each of
 * its requests, so that a gap between a read and the next watch is never empty.
 *
 * A check that fails does not end the others, because --known may accept its failure. */
#include "holdings.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "instance_roles.h"
#include "journal/holdings.h"
#include "journal/shared_watches.h"
#include "pb/rpc.pb-c.h"
#include "phases/request.h"
#include "timeline/canaries.h"
#include "timeline/instances.h"

#define LOOK_AGAIN_NS SEC_NS
#define RECHECK_NS    (60 * SEC_NS)
#define EXPIRY_NS     (5 * SEC_NS) /* after its TTL, in which both sides give a lease up */
#define OUTAGE_LABEL  "final-outage"
#define OUTAGE_KEY    "quorate-final-outage"
/* A watch may begin at the compacted revision, and an instance may be one revision ahead. */
#define OUTAGE_WRITES 3
/* Responses to a mirror that reconnects are delayed for long enough that a write overtakes them. */
#define GAP_DELAY_NS   (100 * MS_NS)
#define GAP_LOOK_NS    (20 * MS_NS)
#define GAP_WRITES_MAX 200
#define GAP_WAIT_NS    (150 * SEC_NS) /* more than the longest back-off of gRPC */

/* What has become of a check so far. */
struct finding {
    bool has_failed;
    bool is_final;              /* the check is not made again */
    struct holding_check first; /* the check when it first failed */
};

struct waiting {
    const struct phase_host *host;
    struct timeline *t;
    struct journal *journal;
    struct final_request *request;
    struct finding *findings; /* as in journal.holding_checks */
    int64_t limit_ns;
    int64_t healed_ns;     /* when the last fault ended */
    int64_t since_ns;      /* from when renewals and closed watches count */
    int64_t steady_ns;     /* since when the run waits to check again; 0: it does not yet */
    bool has_begun_outage; /* of all instances */
};

static void add_checks(struct timeline *t, const struct app_spec *app,
                       const struct holding *holding)
{
    const bool is_read = journal_can(t->journal, HAS_VIRTUAL_TIME) && t->member_count > 0 &&
                         (t->journal->system->lacks & NEEDS_ETCD_API) == 0;
    for (size_t i = 0; i < app->count && (i == 0 || !holding_is_shared(holding)); i++) {
        struct holding_check *check = mem_alloc(t->mem, sizeof(*check));
        *check = (struct holding_check){
            .app = app,
            .holding = *holding,
            .span = key_span_of_prefix(holding->prefix, t->mem),
            .instances = holding_is_shared(holding) ? app_instances(app) : bit(app->first + i),
            .status.state = is_read ? HOLDING_NO_CLUSTER : HOLDING_UNREAD};
        *PUSH(t, t->journal->holding_checks) = check;
    }
}

void holdings_plan(struct timeline *t)
{
    for (size_t i = 0; i < t->s->app_count; i++) {
        const struct holding_list list =
            holdings_of(t->s, &t->s->apps[i], &t->journal->options.apps, t->mem);
        ARRAY_EACH (holding, list) {
            add_checks(t, &t->s->apps[i], holding);
        }
    }
}

/* Returns those of the instances that run or are about to, and brings their watches up to date. */
static uint64_t look_at_instances(struct timeline *t, uint64_t set)
{
    uint64_t running = 0;
    for (size_t i = 0; i < t->s->instance_count; i++) {
        const struct instance *instance = &t->instances[i];
        if ((set & bit(i)) != 0 && (instance_goes_on(instance) || instance->starts_again)) {
            task_report_broken_connections(instance->process.task);
            running |= bit(i);
        }
    }
    return running;
}

void holdings_survey(struct timeline *t)
{
    for (size_t i = 0; i < t->s->app_count && t->member_count > 0; i++) {
        const struct app_spec *app = &t->s->apps[i];
        const bool is_service = app->tool == APP_NO_TOOL && !app_serves_load(t->s, i);
        const uint64_t running = is_service ? look_at_instances(t, app_instances(app)) : 0;
        if (running != 0) {
            holding_note_update(t->journal, app, running);
        }
    }
}

/* One look --------------------------------------------------------------------------------------*/

static void pass_time(const struct waiting *w, int64_t duration_ns)
{
    const int64_t until_ns = journal_now(w->journal) + duration_ns;
    do {
        w->journal->stopping = false;
        phase_advance(w->host, until_ns);
    } while (w->journal->stopping && journal_now(w->journal) < until_ns &&
             applications_go_on(w->t));
}

static bool send_request(const struct waiting *w, enum final_kind kind, const char *argument)
{
    uint64_t voters = 0;
    for (size_t i = 0; i < w->journal->member_count; i++) {
        const struct member_view *m = &w->journal->members[i];
        const bool is_voter =
            m->epoch == w->journal->epoch && config_votes(&w->journal->newest, m->id);
        voters |= m->running && is_voter ? bit(i) : 0;
    }
    w->request->kind = kind;
    w->request->key = argument;
    return voters != 0 && final_request_repeat(w->host, w->request, voters);
}

/* Returns the keys under the prefix, which the caller frees; NULL: the cluster does not serve. */
static Etcdserverpb__RangeResponse *read_prefix(const struct waiting *w, struct slice prefix)
{
    const struct call_log *log = &w->journal->calls;
    if (!send_request(w, FINAL_READ_PREFIX, text_copy_slice(w->journal->mem, prefix))) {
        return NULL;
    }
    for (size_t i = log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        if (call->route->client == w->request->client && call->method == METHOD_RANGE) {
            return call_response(call, w->t->mem);
        }
    }
    return NULL;
}

static struct holding_status
status_of_watch(const struct waiting *w, const struct holding_check *check, enum holding_kind kind)
{
    const struct watch_times times = {w->since_ns, w->steady_ns};
    if (holding_is_shared(&check->holding)) {
        struct shared_watch shared = {check->app, check->holding, check->span, times};
        shared.holding.kind = kind;
        return shared_watch_status(w->journal, &shared);
    }
    return watch_status(w->journal, (size_t)__builtin_ctzll(check->instances), kind, check->span,
                        times);
}

/* The compaction of the final outage is what tells an outdated mirror to read again. */
static void look_at_watch(const struct waiting *w, struct holding_check *check)
{
    check->status = status_of_watch(w, check, check->holding.kind);
    if (check->app->has_final_outage && !w->has_begun_outage) {
        check->was_outdated = check->status.state == HOLDING_OUTDATED;
        check->status.state = check->was_outdated ? HOLDING_HELD : check->status.state;
    }
}

static struct finding *finding_of(const struct waiting *w, struct holding_check *const *item)
{
    return &w->findings[item - w->journal->holding_checks.items];
}

/* Updates the status of each check. Returns false if the cluster does not serve. */
static bool look(const struct waiting *w)
{
    Etcdserverpb__RangeResponse *keys = NULL;
    struct slice prefix = slice_str("");
    ARRAY_EACH (item, w->journal->holding_checks) {
        struct holding_check *check = *item;
        if (finding_of(w, item)->is_final) {
            continue;
        }
        if (look_at_instances(w->t, check->instances) == 0) {
            check->status = (struct holding_status){.state = HOLDING_NOT_RUNNING};
            continue;
        }
        if (check->holding.kind != HOLDING_LEASED) {
            look_at_watch(w, check);
            continue;
        }
        if (keys == NULL || !slice_eq(prefix, check->holding.prefix)) {
            pb_free(w->t->mem, (void *)keys);
            prefix = check->holding.prefix;
            keys = read_prefix(w, prefix);
        }
        if (keys == NULL) {
            return false;
        }
        leased_check_update(w->journal, check, keys, w->since_ns);
    }
    pb_free(w->t->mem, (void *)keys);
    return applications_go_on(w->t);
}

/* Leaves out the checks that are final. */
static size_t count_in_state(const struct waiting *w, enum holding_state state)
{
    size_t count = 0;
    ARRAY_EACH (check, w->journal->holding_checks) {
        count += (*check)->status.state == state && !finding_of(w, check)->is_final;
    }
    return count;
}

/* True if the check does not hold, and has not failed in this way before. */
static bool is_awaited(const struct waiting *w, struct holding_check *const *item)
{
    const struct finding *finding = finding_of(w, item);
    const enum holding_state state = (*item)->status.state;
    return state != HOLDING_HELD && state != HOLDING_NOT_RUNNING && !finding->is_final &&
           !(finding->has_failed && finding->first.status.state == state);
}

static bool awaits_any(const struct waiting *w)
{
    ARRAY_EACH (item, w->journal->holding_checks) {
        if (is_awaited(w, item)) {
            return true;
        }
    }
    return false;
}

static bool is_any_left(const struct waiting *w)
{
    ARRAY_EACH (item, w->journal->holding_checks) {
        if (!finding_of(w, item)->is_final) {
            return true;
        }
    }
    return false;
}

static void take_tail(const struct waiting *w, struct holding_check *check)
{
    check->tail = app_process_tail(&w->t->instances[check->status.instance].process);
}

/* A watch that only misses events can still be lost, which is another failure. */
static void note_failures(const struct waiting *w)
{
    ARRAY_EACH (item, w->journal->holding_checks) {
        struct holding_check *check = *item;
        struct finding *finding = finding_of(w, item);
        if (is_awaited(w, item)) {
            const enum holding_state state = check->status.state;
            take_tail(w, check);
            check->failed_ns = journal_now(w->journal);
            finding->is_final =
                finding->has_failed || (state != HOLDING_SKIPPED && state != HOLDING_SELDOM);
            finding->first = finding->has_failed ? finding->first : *check;
            finding->has_failed = true;
        }
    }
}

/* A key that has just appeared needs time to be confirmed or to expire, so the limit is twice as
 * long while there is one. Returns false if the cluster does not serve. */
static bool await_all(struct waiting *w, int64_t began_ns)
{
    int64_t waited_ns = 0;
    bool is_close = false;
    w->since_ns = began_ns;
    do {
        const int64_t pause_ns = is_close ? 0 : MIN(waited_ns / 8, w->limit_ns - waited_ns);
        pass_time(w, MAX(pause_ns, LOOK_AGAIN_NS));
        if (!look(w)) {
            return false;
        }
        waited_ns = journal_now(w->journal) - began_ns;
        is_close = count_in_state(w, HOLDING_UNCONFIRMED) > 0;
    } while (awaits_any(w) && waited_ns < w->limit_ns * (is_close ? 2 : 1));
    ARRAY_EACH (check, w->journal->holding_checks) {
        if (!finding_of(w, check)->is_final) {
            (*check)->waited_ns = journal_now(w->journal) - w->healed_ns;
        }
    }
    if (awaits_any(w) && !send_request(w, FINAL_READ, OUTAGE_KEY)) {
        return false;
    }
    note_failures(w);
    return true;
}

static int64_t longest_ttl(const struct waiting *w, uint64_t instances)
{
    int64_t ttl_ns = 0;
    ARRAY_EACH (check, w->journal->holding_checks) {
        if (((*check)->instances & instances) != 0 && !finding_of(w, check)->is_final) {
            ttl_ns = MAX(ttl_ns, (*check)->status.ttl_ns);
        }
    }
    return ttl_ns;
}

/* A new watch or keep-alive may end soon, as with a context that has a deadline, and a second
 * leader may come late. Returns false if the cluster does not serve. */
static bool recheck(struct waiting *w)
{
    const int64_t pause_ns = MAX(RECHECK_NS, 2 * longest_ttl(w, UINT64_MAX));
    w->steady_ns = journal_now(w->journal);
    if (w->has_begun_outage) {
        canaries_begin_check(w->t, true); /* which has to last for the same time */
    }
    pass_time(w, MIN(pause_ns, w->limit_ns));
    journal_add_row(w->journal, ROW_PLAIN, "settle", "checks `holds` again");
    return await_all(w, journal_now(w->journal));
}

/* The final outage ------------------------------------------------------------------------------*/

static void block(struct machine *instance, struct machine *member)
{
    const struct net_fault blocked = {.blocked = true};
    machine_link_fault(instance, member, OUTAGE_LABEL, &blocked);
    machine_link_fault(member, instance, OUTAGE_LABEL, &blocked);
}

static void delay_responses(struct machine *instance, struct machine *member)
{
    const struct net_fault delay = {.delay_min_ns = GAP_DELAY_NS, .delay_max_ns = GAP_DELAY_NS};
    machine_link_fault(member, instance, OUTAGE_LABEL, &delay);
}

static void visit_links(struct timeline *t, uint64_t instances,
                        void (*visit)(struct machine *instance, struct machine *member))
{
    for (; instances != 0; instances &= instances - 1) {
        for (size_t i = 0; i < t->member_count; i++) {
            if (t->members[i].host != NULL) {
                visit(t->instances[__builtin_ctzll(instances)].machine, t->members[i].host);
            }
        }
    }
}

/* Returns the index of the fault in the journal. */
static size_t begin_outage(const struct waiting *w, uint64_t instances)
{
    struct buf names = {.mem = w->t->mem};
    for (uint64_t rest = instances; rest != 0; rest &= rest - 1) {
        buf_printf(&names, "%s%s", rest != instances ? ", " : "",
                   w->journal->instances[__builtin_ctzll(rest)].name);
    }
    struct fault *fault =
        journal_add_fault(w->journal, OUTAGE_LABEL, "partition", buf_cstr(&names));
    fault->title = text_printf(w->journal->mem, "final outage: isolate %s", fault->target);
    fault->instance_links = instances;
    journal_add_row(w->journal, ROW_PLAIN, "settle", fault->title);
    visit_links(w->t, instances, block);
    return w->journal->faults.count - 1;
}

static void end_outage(struct waiting *w, uint64_t instances, size_t fault)
{
    (void)platform_heal_links(w->t->platform, OUTAGE_LABEL);
    visit_links(w->t, instances, machine_link_reset);
    w->since_ns = w->healed_ns = w->journal->faults.items[fault].to_ns = journal_now(w->journal);
    journal_add_row(w->journal, ROW_PLAIN, "settle",
                    "final outage: heal, and reset the connections");
    ARRAY_EACH (check, w->journal->holding_checks) {
        (*check)->has_lapsed &= finding_of(w, check)->is_final;
    }
}

static bool await_expiries(const struct waiting *w)
{
    const int64_t began_ns = journal_now(w->journal);
    bool has_keys = true;
    for (int64_t waited_ns = 0; has_keys && waited_ns < w->limit_ns;) {
        pass_time(w, MAX(waited_ns / 8, 2 * LOOK_AGAIN_NS));
        if (!look(w)) {
            return false;
        }
        has_keys = false;
        ARRAY_EACH (item, w->journal->holding_checks) {
            struct holding_check *check = *item;
            check->outlasted_outage =
                check->app->has_final_outage && !finding_of(w, item)->is_final &&
                check->holding.kind == HOLDING_LEASED && check->status.count > 0;
            has_keys |= check->outlasted_outage;
        }
        waited_ns = journal_now(w->journal) - began_ns;
    }
    return true;
}

static bool compact(const struct waiting *w)
{
    for (size_t i = 0; i < OUTAGE_WRITES; i++) {
        if (!send_request(w, FINAL_PUT, OUTAGE_KEY)) {
            return false;
        }
    }
    Etcdserverpb__RangeResponse *newest = read_prefix(w, slice_str(OUTAGE_KEY));
    const long long revision =
        newest != NULL && newest->header != NULL ? newest->header->revision : 0;
    pb_free(w->t->mem, (void *)newest);
    if (revision == 0 ||
        !send_request(w, FINAL_COMPACT, text_printf(w->journal->mem, "%lld", revision))) {
        return false;
    }
    journal_add_row(
        w->journal, ROW_PLAIN, "settle",
        text_printf(w->journal->mem, "final outage: compact at revision %lld", revision));
    pass_time(w, LOOK_AGAIN_NS); /* for the other members */
    return true;
}

/* Returns the instances of the outage that have yet to watch a mirror again. */
static uint64_t unwatched_mirrors(const struct waiting *w)
{
    uint64_t instances = 0;
    ARRAY_EACH (item, w->journal->holding_checks) {
        const struct holding_check *check = *item;
        if (check->app->has_final_outage && check->holding.kind == HOLDING_MIRROR &&
            !finding_of(w, item)->is_final && look_at_instances(w->t, check->instances) != 0) {
            const struct holding_status status = status_of_watch(w, check, HOLDING_WATCH);
            const bool may_await_reset = journal_now(w->journal) < w->since_ns + LOOK_AGAIN_NS;
            instances |= status.state != HOLDING_HELD || may_await_reset ? check->instances : 0;
        }
    }
    return instances;
}

static size_t count_requests(const struct waiting *w, uint64_t instances)
{
    size_t count = 0;
    for (; instances != 0; instances &= instances - 1) {
        count += w->journal->instances[__builtin_ctzll(instances)].requests.list.count;
    }
    return count;
}

static bool write_into_gaps(const struct waiting *w)
{
    const uint64_t instances = unwatched_mirrors(w);
    size_t followed = count_requests(w, instances);
    size_t writes = 0;
    int64_t look_ns = 0;
    bool has_served = true;
    visit_links(w->t, instances, delay_responses);
    while (has_served && writes < GAP_WRITES_MAX && applications_go_on(w->t) &&
           journal_now(w->journal) < w->since_ns + GAP_WAIT_NS) {
        if (journal_now(w->journal) >= look_ns) {
            if (unwatched_mirrors(w) == 0) {
                break;
            }
            look_ns = journal_now(w->journal) + LOOK_AGAIN_NS;
        }
        const size_t sent = count_requests(w, instances);
        pass_time(w, GAP_LOOK_NS);
        if (sent > followed) {
            followed = sent;
            writes++;
            has_served = send_request(w, FINAL_PUT, OUTAGE_KEY);
        }
    }
    (void)platform_heal_links(w->t->platform, OUTAGE_LABEL);
    return has_served;
}

/* Returns false if the cluster does not serve. */
static bool run_outage(struct waiting *w)
{
    uint64_t instances = 0;
    bool has_watch = false;
    ARRAY_EACH (check, w->journal->holding_checks) {
        if ((*check)->app->has_final_outage && !finding_of(w, check)->is_final) {
            instances |= look_at_instances(w->t, (*check)->instances);
            has_watch |= (*check)->holding.kind != HOLDING_LEASED;
        }
    }
    if (instances == 0) {
        return true;
    }
    const size_t fault = begin_outage(w, instances);
    w->has_begun_outage = true;
    const bool has_served = await_expiries(w) && (!has_watch || compact(w));
    end_outage(w, instances, fault);
    return has_served && write_into_gaps(w) && await_all(w, w->since_ns);
}

/* Returns false if the cluster does not serve. */
static bool isolate_one(struct waiting *w, size_t instance)
{
    const int64_t ttl_ns = longest_ttl(w, bit(instance));
    if (ttl_ns == 0 || ttl_ns > w->limit_ns || look_at_instances(w->t, bit(instance)) == 0) {
        return true;
    }
    const size_t fault = begin_outage(w, bit(instance));
    pass_time(w, ttl_ns + EXPIRY_NS);
    const bool has_served = look(w);
    end_outage(w, bit(instance), fault);
    return has_served && await_all(w, w->since_ns);
}

/* An outage of all instances also ends the leader's lease, which wakes each waiter. So the leader
 * is first cut off alone, and then each successor. After as many turns as there are instances, the
 * leadership has returned to one that had lost it. The waiters that have had no turn follow, or
 * else the next in line. Returns false if the cluster does not serve. */
static bool isolate_by_role(struct waiting *w, const struct app_spec *app)
{
    uint64_t isolated = 0;
    for (size_t turn = 0; true; turn++) {
        const uint64_t running = look_at_instances(w->t, app_instances(app));
        if (running == 0) {
            return true;
        }
        size_t next = foremost_instance(w->journal, app, running);
        if (turn >= app->count) {
            const uint64_t waiters = running & ~bit(next);
            const uint64_t spared = waiters & ~isolated;
            if (waiters == 0 || (spared == 0 && turn > app->count)) {
                return true;
            }
            next = foremost_instance(w->journal, app, spared != 0 ? spared : waiters);
        }
        isolated |= bit(next);
        if (!isolate_one(w, next)) {
            return false;
        }
    }
}

static bool isolate_each(struct waiting *w)
{
    for (size_t i = 0; i < w->t->s->app_count; i++) {
        const struct app_spec *app = &w->t->s->apps[i];
        if (app->has_final_outage && app->count > 1 && !isolate_by_role(w, app)) {
            return false;
        }
    }
    return true;
}

/* Leaves each check with its first failure, and adds a check for each second one. */
static void conclude(const struct waiting *w, bool has_served)
{
    const size_t count = w->journal->holding_checks.count;
    for (size_t i = 0; i < count; i++) {
        struct holding_check *check = w->journal->holding_checks.items[i];
        const struct finding *finding = &w->findings[i];
        if (finding->has_failed && finding->is_final &&
            check->status.state != finding->first.status.state && w->journal->settle.done) {
            struct holding_check *second = mem_alloc(w->t->mem, sizeof(*second));
            *second = *check;
            *PUSH(w->t, w->journal->holding_checks) = second;
        }
        if (finding->has_failed) {
            *check = finding->first;
        } else {
            take_tail(w, check);
        }
        /* A member that has not recovered may be the one that the instance needs. */
        if ((!has_served && !finding->has_failed) ||
            (!w->journal->settle.done && check->status.state != HOLDING_HELD)) {
            check->status.state = HOLDING_NO_CLUSTER;
        }
    }
}

void holdings_await(const struct phase_host *host, int64_t began_ns)
{
    struct timeline *t = host->timeline;
    struct waiting w = {.host = host,
                        .t = t,
                        .journal = t->journal,
                        .healed_ns = began_ns,
                        .limit_ns = MAX(RECOVERY_FURTHER_NS, t->s->settle_ns)};
    w.findings = mem_zalloc(t->mem, w.journal->holding_checks.count + 1, sizeof(*w.findings));
    if (count_in_state(&w, HOLDING_NO_CLUSTER) == 0 || !t->s->settle) {
        return;
    }
    w.request = final_request_new(t, "holds");
    journal_add_row(w.journal, ROW_PLAIN, "settle", "no fault is left; checks `holds`");
    conclude(&w, await_all(&w, began_ns) && isolate_each(&w) && run_outage(&w) &&
                     (!is_any_left(&w) || recheck(&w)));
}

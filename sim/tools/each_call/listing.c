/* Finds the distinct calls of a run, and for each the occurrence that its cases hit.
 *
 * Calls are distinct by stage, sender, method and the pattern of their key. The occurrence is the
 * first that has succeeded, because a fault at a call that fails anyway tests little. */
#include "base/hash.h"
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"
#include "journal/canary.h"
#include "journal/command.h"
#include "scenario/holdings.h"

#define ROWS_MAX      5000         /* of one run, and of one priority */
#define STEADY_NS     (8 * SEC_NS) /* from the end of the start to the outage */
#define OUTAGE_MIN_NS (15 * SEC_NS)
#define EXPIRY_NS     (5 * SEC_NS) /* after its TTL, in which both sides give a lease up */
/* A call of the steady state belongs to the recovery if it follows the first served call this soon.
 */
#define RECOVERY_NS   (10 * SEC_NS)
#define BREAK_WAIT_NS (3 * SEC_NS)

/* An occurrence of a call. */
struct found {
    struct call_row row;
    size_t instance;
    size_t request;
    int64_t sent_ns;
    bool is_served;
    bool is_earlier_watch; /* which has had its first event in this stage */
    uint64_t kind;         /* the hash of what makes it distinct, except for an instance's name */
};

struct listing {
    struct call_table *table;
    const struct journal *journal;
    struct mem *mem;
    int64_t armed_ns[STAGES]; /* from when the steps of each stage count occurrences */
    ARRAY(struct found) found;
    struct map places; /* by kind and sender: the index in `found`, plus 1 */
    /* For each instance, when it began and ceased to lead, in turns. */
    ARRAY(int64_t) changes[SCENARIO_INSTANCES_MAX];
    const struct request_lease *leases[SCENARIO_INSTANCES_MAX];
    struct call_shape *shapes[SCENARIO_INSTANCES_MAX]; /* one for each request */
    struct holding_list holdings[APP_COMMANDS_MAX];
    size_t counts[ROW_PRIORITIES]; /* of `found` */
};

static const struct app_requests *requests_of(const struct listing *l, size_t instance)
{
    return &l->journal->instances[instance].requests;
}

static const struct app_spec *app_of(const struct listing *l, size_t instance)
{
    return &l->table->s->apps[l->table->s->instances[instance].app];
}

/* Senders ---------------------------------------------------------------------------------------*/

bool app_has_roles(const struct app_spec *app)
{
    return app->count > 1 && app->patterns[SIGN_LEADS] != NULL;
}

static bool leads_at(const struct listing *l, size_t instance, int64_t time_ns)
{
    size_t earlier = 0;
    ARRAY_EACH (change_ns, l->changes[instance]) {
        earlier += *change_ns <= time_ns;
    }
    return earlier % 2 == 1;
}

/* Without roles, only a renewal does not show whether its sender holds a lock or waits for it. So
 * each instance has a row for that, and other calls are those of any instance. */
static const char *sender_at(const struct listing *l, size_t instance, enum call_method method,
                             int64_t time_ns)
{
    const struct app_spec *app = app_of(l, instance);
    if (app_has_roles(app)) {
        return text_printf(l->mem, "%s.%s", app->name,
                           leads_at(l, instance, time_ns) ? "leader" : "followers");
    }
    const bool is_own = app->count > 1 && method == METHOD_LEASE_KEEP_ALIVE;
    return is_own ? l->table->s->instances[instance].name : app->name;
}

static struct listing *listing_new(struct call_table *table, const struct journal *journal)
{
    struct listing *l = mem_zalloc(journal->mem, 1, sizeof(*l));
    l->table = table;
    l->journal = journal;
    l->mem = journal->mem;
    map_init(&l->places, l->mem);
    for (size_t i = 0; i < table->s->instance_count; i++) {
        const struct app_requests *all = requests_of(l, i);
        l->leases[i] = request_leases_read(journal, all);
        l->shapes[i] = mem_zalloc(l->mem, all->list.count + 1, sizeof(l->shapes[i][0]));
        for (size_t k = 0; k < all->list.count; k++) {
            l->shapes[i][k] = call_shape_of(journal, all, k, l->mem);
        }
    }
    for (size_t i = 0; i < table->s->app_count; i++) {
        l->holdings[i] = holdings_of(table->s, &table->s->apps[i], &table->campaign->apps, l->mem);
    }
    ARRAY_EACH (event, journal->instance_events) {
        const size_t i = event->instance;
        if (i < table->s->instance_count &&
            (event->state == INSTANCE_LEADING) != (l->changes[i].count % 2 == 1)) {
            *ARRAY_PUSH(l->mem, l->changes[i]) = event->time_ns;
        }
    }
    return l;
}

/* Occurrences -----------------------------------------------------------------------------------*/

static uint64_t hash_text(const char *text, uint64_t seed)
{
    return text != NULL ? hash64(text, strlen(text) + 1, seed) : seed;
}

bool is_same_text(const char *a, const char *b)
{
    return a != NULL && b != NULL ? strcmp(a, b) == 0 : a == b;
}

static struct found found_at(const struct listing *l, enum call_stage stage, size_t instance,
                             size_t request)
{
    const struct app_request *r = &requests_of(l, instance)->list.items[request];
    const struct call_shape shape = l->shapes[instance][request];
    struct call_row row = {.stage = stage,
                           .app = app_of(l, instance),
                           .sender = sender_at(l, instance, r->method, r->sent_ns),
                           .method = r->method,
                           .operation = shape.operation,
                           .key = shape.key,
                           .has_succeeded = shape.has_succeeded,
                           .time_ns = journal_time(l->journal, r->sent_ns)};
    row.priority = row_priority_of(&row, r->keys, l->holdings[row.app - l->table->s->apps], l->mem);
    uint64_t kind = hash_text(app_has_roles(row.app) ? row.sender : row.app->name, stage);
    kind = hash_text(row.key, hash_text(row.operation, hash_text(app_request_name(r), kind)));
    return (struct found){row, instance, request, r->sent_ns, r->result == APP_SERVED, false, kind};
}

static bool is_better(const struct found *a, const struct found *b)
{
    if (a->row.priority != b->row.priority) {
        return a->row.priority < b->row.priority;
    }
    if (a->row.has_succeeded != b->row.has_succeeded) {
        return a->row.has_succeeded;
    }
    return a->is_served != b->is_served ? a->is_served : a->sent_ns < b->sent_ns;
}

static void add_found(struct listing *l, const struct found *found)
{
    const uint64_t key = hash_text(found->row.sender, found->kind);
    const size_t place = (uintptr_t)map_get(&l->places, key);
    l->table->callers |= app_instances(found->row.app);
    if (place == 0 && l->counts[found->row.priority] == ROWS_MAX) {
        l->table->has_unlisted_calls = true;
    } else if (place == 0) {
        l->counts[found->row.priority]++;
        *ARRAY_PUSH(l->mem, l->found) = *found;
        (void)map_put(&l->places, key, (void *)(uintptr_t)l->found.count);
    } else if (is_better(found, &l->found.items[place - 1])) {
        l->found.items[place - 1] = *found;
    }
}

static bool is_listed(const struct listing *l, const struct app_request *r)
{
    return r->method != APP_CONNECT && r->sent_ns < l->journal->end_ns;
}

static bool step_would_match(const struct call_row *row, const struct app_request *r,
                             const struct call_shape *shape)
{
    const char *method = call_method_name(row->method);
    const char *keys = row->operation != NULL ? shape->keys : r->keys;
    /* Most keys of a large program already differ before the first `*`. */
    if ((row->operation != NULL && !is_same_text(shape->operation, row->operation)) ||
        (row->key != NULL && strncmp(row->key, keys, strcspn(row->key, "*")) != 0 &&
         strchr(keys, '\n') == NULL)) {
        return false;
    }
    return call_selector_matches(&(struct call_selector){.methods = {&method, 1}, .key = row->key},
                                 method, keys);
}

/* Sets the occurrence as a step counts it. */
static void count_earlier(const struct listing *l, const struct found *found, struct call_row *row)
{
    const struct app_request *own = &requests_of(l, found->instance)->list.items[found->request];
    const bool is_any = strcmp(row->sender, row->app->name) == 0;
    const bool needs_success = row->method == METHOD_TXN && row->has_succeeded;
    for (size_t i = row->app->first; i < row->app->first + row->app->count; i++) {
        ARRAY_EACH (r, requests_of(l, i)->list) {
            const struct call_shape *shape = &l->shapes[i][r - requests_of(l, i)->list.items];
            if (r->method != own->method || r->sent_ns < l->armed_ns[row->stage] ||
                r->sent_ns > own->end_ns || !step_would_match(row, r, shape) ||
                (!is_any && strcmp(sender_at(l, i, r->method, r->sent_ns), row->sender) != 0)) {
                continue;
            }
            const bool is_not_later = i == found->instance && r <= own;
            row->nth_request += r->sent_ns < own->sent_ns || is_not_later;
            row->nth_response +=
                found->is_served && r->result == APP_SERVED &&
                (shape->has_succeeded || !needs_success) &&
                (r->end_ns < own->end_ns || (r->end_ns == own->end_ns && is_not_later));
        }
    }
}

static int64_t longest_ttl_of(const struct listing *l, size_t instance)
{
    int64_t ttl_ns = 0;
    for (size_t i = 0; i < requests_of(l, instance)->list.count; i++) {
        ttl_ns = MAX(ttl_ns, l->leases[instance][i].ttl_ns);
    }
    return ttl_ns;
}

/* Rows ------------------------------------------------------------------------------------------*/

/* Returns a row of this stage for the same call; NULL: there is none. */
static const struct call_row *row_like(const struct call_table *table, enum call_stage stage,
                                       const struct call_row *row)
{
    ARRAY_EACH (other, table->listed) {
        if (other->stage == stage && other->app == row->app && other->method == row->method &&
            is_same_text(other->operation, row->operation) && is_same_text(other->key, row->key) &&
            (!app_has_roles(row->app) || strcmp(other->sender, row->sender) == 0)) {
            return other;
        }
    }
    return NULL;
}

/* A watch is broken at its second event, so that it has a revision of its own to resume from. After
 * the outage it is broken at the first, while it may still be catching up. */
static void plan_break(const struct listing *l, const struct found *found, struct call_row *row)
{
    const struct app_requests *all = requests_of(l, found->instance);
    const int64_t created_ns = all->list.items[found->request].end_ns;
    const struct watch_events events =
        watch_events_of(l->journal, all, found->request, l->armed_ns[row->stage]);
    struct watch_break *watch = &row->watch;
    watch->sender = row->sender;
    if (events.count > 0) {
        watch->sender = sender_at(l, found->instance, METHOD_WATCH, events.last_ns);
        const bool is_one_role = strcmp(watch->sender, row->sender) == 0;
        watch->sender = text_copy(l->table->mem, watch->sender);
        watch->nth_event = row->stage <= STAGE_STEADY && is_one_role ? events.count : 1;
        watch->time_ns = journal_time(l->journal, events.last_ns);
    } else {
        watch->wait_ns = MIN(BREAK_WAIT_NS, (events.end_ns - created_ns) / 2 / MS_NS * MS_NS);
        watch->time_ns = row->time_ns + watch->wait_ns;
        watch->rewritten_key = watch_unleased_key(l->journal, all, found->request, l->table->mem);
    }
}

static void add_row(const struct listing *l, const struct found *found)
{
    struct call_table *table = l->table;
    struct call_row row = found->row;
    row.sender = text_copy(table->mem, row.sender);
    row.key = row.key != NULL ? text_copy(table->mem, row.key) : NULL;
    row.lease = lease_in_use_at(requests_of(l, found->instance), l->leases[found->instance],
                                found->request, l->mem);
    if (!found->is_earlier_watch) {
        count_earlier(l, found, &row);
    }
    const bool is_repeated =
        row.stage == STAGE_STEADY && row_like(table, STAGE_START, &row) != NULL;
    if (row.method == METHOD_WATCH && row.has_succeeded && !is_repeated) {
        plan_break(l, found, &row);
    }
    *ARRAY_PUSH(table->mem, table->listed) = row;
}

static int compare_found(const void *a, const void *b, void *ctx)
{
    const struct call_row *one = a;
    const struct call_row *other = b;
    (void)ctx;
    if (one->stage != other->stage) {
        return one->stage < other->stage ? -1 : 1;
    }
    return (one->time_ns > other->time_ns) - (one->time_ns < other->time_ns);
}

/* If not all instances renew a lease, it depends on timing which do. So that row names none. */
static void add_rows(struct listing *l)
{
    sort_stable(l->found.items, l->found.count, sizeof(struct found), compare_found, NULL, l->mem);
    for (size_t i = 0; i < l->found.count; i++) {
        struct found *found = &l->found.items[i];
        size_t instances = 0;
        bool is_first = true;
        ARRAY_EACH (other, l->found) {
            instances += other->kind == found->kind;
            is_first &= other->kind != found->kind || other >= found;
        }
        const bool is_of_some = !app_has_roles(found->row.app) && instances < found->row.app->count;
        found->row.sender = is_of_some ? found->row.app->name : found->row.sender;
        if (!is_of_some || is_first) {
            add_row(l, found);
        }
    }
}

/* The run without faults ------------------------------------------------------------------------*/

static void note_localhost(struct call_table *table, const struct journal *journal)
{
    for (size_t i = 0; i < table->s->instance_count; i++) {
        const struct who_list *endpoints = &table->s->instances[i].endpoints;
        struct who first = endpoints->count > 0 ? endpoints->items[0] : (struct who){0};
        if (journal->instances[i].used_localhost) {
            table->pinned_members |= first.kind == WHO_MEMBER ? bit(first.member) : UINT64_MAX;
        }
    }
}

static const char *login_of(const struct call_table *table, const struct journal *journal)
{
    const char *password = root_password(&journal->calls, 0, journal->mem);
    if (password != NULL) {
        return text_printf(table->mem, "root:%s", password);
    }
    for (size_t i = 0; i < table->s->load_count; i++) {
        if (table->s->loads[i].user != NULL) {
            return table->s->loads[i].user;
        }
    }
    return NULL;
}

/* The outage begins STEADY_NS after the instances have started, and outlasts their leases of up to
 * TTL_MAX_NS, so that the calls after it include those with which they register again. */
static void plan_outage(struct listing *l, int64_t started_ns)
{
    struct call_table *table = l->table;
    int64_t led_ns = INT64_MAX;
    bool has_long_lease = false;
    for (size_t i = 0; i < table->s->instance_count; i++) {
        const struct canary_record *canary = l->journal->instances[i].canary;
        if (canary != NULL && canary->first_success_ns < l->journal->end_ns) {
            started_ns = MAX(started_ns, canary->first_success_ns);
        }
        table->ttl_ns = MAX(table->ttl_ns, longest_ttl_of(l, i));
        has_long_lease |= requests_of(l, i)->longest_ttl_s > TTL_MAX_NS / SEC_NS;
        led_ns = l->changes[i].count > 0 ? MIN(led_ns, l->changes[i].items[0]) : led_ns;
    }
    started_ns = MAX(started_ns, led_ns < l->journal->end_ns ? led_ns : started_ns);
    table->outage_at_ns = (journal_time(l->journal, started_ns) + STEADY_NS) / SEC_NS * SEC_NS;
    table->outage_ns = MAX(OUTAGE_MIN_NS, table->ttl_ns + EXPIRY_NS);
    if (has_long_lease) {
        text_list_add(&table->notes, "No fault outlasts a lease of more than five minutes.",
                      table->mem);
    }
}

void list_first_calls(struct call_table *table, const struct journal *journal)
{
    struct listing *l = listing_new(table, journal);
    int64_t started_ns = journal->zero_ns;
    for (size_t i = 0; i < table->s->instance_count; i++) {
        table->has_assertions |= journal->instances[i].wrote_assertions;
        if ((table->tested & bit(i)) == 0) {
            continue;
        }
        const struct app_requests *all = requests_of(l, i);
        const int64_t start_end_ns = instance_start_end_ns(journal, i, journal->zero_ns);
        started_ns = start_end_ns < journal->end_ns ? MAX(started_ns, start_end_ns) : started_ns;
        for (size_t k = 0; k < all->list.count; k++) {
            const struct app_request *r = &all->list.items[k];
            if (is_listed(l, r)) {
                const struct found found =
                    found_at(l, r->sent_ns <= start_end_ns ? STAGE_START : STAGE_STEADY, i, k);
                add_found(l, &found);
            }
        }
    }
    add_rows(l);
    table->cut_off = table->callers;
    table->login = login_of(table, journal);
    note_localhost(table, journal);
    plan_outage(l, started_ns);
}

/* The run with the outage -----------------------------------------------------------------------*/

/* Returns NEVER_NS if the step has not fired. */
static int64_t fired_ns(const struct journal *journal, const char *label)
{
    for (size_t i = 0; i < journal->s->step_count; i++) {
        if (is_same_text(journal->s->steps[i].label, label)) {
            return journal->steps[i].fired_ns;
        }
    }
    return NEVER_NS;
}

/* A standby waits with a watch, whose only event is the end of the leader. */
static void find_waking_watch(struct listing *l, size_t instance, size_t request)
{
    const struct watch_events events =
        watch_events_of(l->journal, requests_of(l, instance), request, l->armed_ns[STAGE_TAKEOVER]);
    struct found found = found_at(l, STAGE_TAKEOVER, instance, request);
    const struct call_row *row = row_like(l->table, STAGE_START, &found.row);
    if (events.count > 0 && events.last_ns < l->armed_ns[STAGE_RECOVERY] && row != NULL &&
        row->watch.nth_event == 0) {
        found.is_earlier_watch = true;
        add_found(l, &found);
    }
}

static void find_takeover_calls(struct listing *l, size_t instance)
{
    const struct app_requests *all = requests_of(l, instance);
    for (size_t k = 0; k < all->list.count; k++) {
        const struct app_request *r = &all->list.items[k];
        if (!is_listed(l, r) || r->result != APP_SERVED ||
            r->end_ns >= l->armed_ns[STAGE_RECOVERY]) {
            continue;
        }
        if (r->sent_ns >= l->armed_ns[STAGE_TAKEOVER]) {
            const struct found found = found_at(l, STAGE_TAKEOVER, instance, k);
            const struct call_row *steady = row_like(l->table, STAGE_STEADY, &found.row);
            if (steady == NULL || (found.row.has_succeeded && !steady->has_succeeded)) {
                add_found(l, &found);
            }
        } else if (r->method == METHOD_WATCH) {
            find_waking_watch(l, instance, k);
        }
    }
}

static void find_recovery_calls(struct listing *l, size_t instance)
{
    const struct app_requests *all = requests_of(l, instance);
    int64_t until_ns = INT64_MAX;
    for (size_t k = 0; k < all->list.count; k++) {
        const struct app_request *r = &all->list.items[k];
        if (!is_listed(l, r) || r->sent_ns < l->armed_ns[STAGE_RECOVERY]) {
            continue;
        }
        until_ns = r->result == APP_SERVED ? MIN(until_ns, r->end_ns + RECOVERY_NS) : until_ns;
        const struct found found = found_at(l, STAGE_RECOVERY, instance, k);
        if (r->sent_ns <= until_ns || row_like(l->table, STAGE_STEADY, &found.row) == NULL) {
            add_found(l, &found);
        }
    }
}

void list_recovery_calls(struct call_table *table, const struct journal *journal, bool has_passed)
{
    struct listing *l = listing_new(table, journal);
    l->armed_ns[STAGE_TAKEOVER] = fired_ns(journal, OUTAGE_LABEL);
    l->armed_ns[STAGE_RECOVERY] = fired_ns(journal, HEALED_LABEL);
    if (l->armed_ns[STAGE_RECOVERY] == NEVER_NS) {
        return;
    }
    patience_measure(table, journal, l->armed_ns[STAGE_TAKEOVER], l->armed_ns[STAGE_RECOVERY]);
    for (size_t i = 0; has_passed && i < table->s->instance_count; i++) {
        if (app_has_roles(app_of(l, i))) {
            find_takeover_calls(l, i);
        }
        if ((table->tested & bit(i)) != 0) {
            find_recovery_calls(l, i);
        }
    }
    add_rows(l);
}

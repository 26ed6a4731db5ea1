/* Reads the calls and lines of the user's programs from a recorded run. */
#include "anchors.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "journal/call_keys.h"
#include "journal/journal.h"
#include "journal/key_pattern.h"
#include "pb/rpc.pb-c.h"
#include "runner/misses.h"
#include "runner/moments.h"

#define CALLS_MAX 100000 /* of one instance */

static int64_t time_of(const struct journal *journal, int64_t engine_ns)
{
    return engine_ns == NEVER_NS || engine_ns == INT64_MAX ? INT64_MAX
                                                           : journal_time(journal, engine_ns);
}

static const char *first_pattern(const char *keys, struct mem *mem)
{
    struct slice rest = slice_str(keys);
    return rest.len > 0 ? key_pattern(slice_cut(&rest, '\n'), mem) : NULL;
}

static const char *operation_of(enum call_method method)
{
    switch (method) {
    case METHOD_RANGE:
    case METHOD_TXN: return key_operation_methods[KEY_GET]; /* unless name_txn finds a write */
    case METHOD_PUT: return key_operation_methods[KEY_PUT];
    case METHOD_DELETE_RANGE: return key_operation_methods[KEY_DELETE];
    default: return NULL;
    }
}

/* A Txn is named by its first write, so that taking a lock differs from releasing it. */
static void name_txn(const struct call *call, struct seen_call *seen, struct mem *mem)
{
    void *request = call_request(call, mem);
    struct buf key = {.mem = mem};
    const char *operation = txn_operation(request, &key);
    if (strcmp(operation, "put") == 0) {
        seen->operation = key_operation_methods[KEY_PUT];
    } else if (strcmp(operation, "delete") == 0) {
        seen->operation = key_operation_methods[KEY_DELETE];
    }
    seen->key = key.len > 0 ? first_pattern(buf_cstr(&key), mem) : seen->key;
    pb_free(mem, request);
    buf_fini(&key);
}

static void add_watch_events(struct observation *seen, const struct journal *journal,
                             const struct call *call, size_t instance, struct mem *mem)
{
    const struct call_log *log = &journal->calls;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *message = &log->messages.items[i];
        Etcdserverpb__WatchResponse *response =
            message->received ? call_message_unpack(log, message, mem) : NULL;
        if (response != NULL && response->n_events > 0 && response->events[0]->kv != NULL) {
            struct buf key = {.mem = mem};
            call_key_write(&key, pb_slice(response->events[0]->kv->key));
            *ARRAY_PUSH(mem, seen->calls) =
                (struct seen_call){.sent_ns = time_of(journal, message->at_ns),
                                   .end_ns = time_of(journal, message->at_ns),
                                   .instance = instance,
                                   .method = APP_CALL_WATCH_EVENT,
                                   .key = first_pattern(buf_cstr(&key), mem),
                                   .is_served = true};
            buf_fini(&key);
        }
        pb_free(mem, (void *)response);
    }
}

static void add_calls(struct observation *seen, const struct journal *journal, size_t instance,
                      struct mem *mem)
{
    const struct app_requests *all = &journal->instances[instance].requests;
    struct map streams; /* of watches, whose events have been added */
    map_init(&streams, mem);
    for (size_t i = 0; i < MIN(all->list.count, CALLS_MAX); i++) {
        const struct app_request *r = &all->list.items[i];
        if (r->method == APP_CONNECT || r->sent_ns >= journal->end_ns) {
            continue;
        }
        const struct call *call =
            r->call != CALL_NONE ? &journal->calls.calls.items[r->call] : NULL;
        struct seen_call *added = ARRAY_PUSH(mem, seen->calls);
        *added = (struct seen_call){.sent_ns = time_of(journal, r->sent_ns),
                                    .end_ns = time_of(journal, r->end_ns),
                                    .instance = instance,
                                    .method = app_request_name(r),
                                    .operation = operation_of(r->method),
                                    .key = first_pattern(r->keys, mem),
                                    .is_served = r->result == APP_SERVED,
                                    .is_unanswered = r->result == APP_FAILED,
                                    .waits = app_request_waits(r)};
        if (call != NULL && r->method == METHOD_TXN) {
            name_txn(call, added, mem);
        } else if (call != NULL && r->method == METHOD_WATCH &&
                   map_get(&streams, r->call + UINT64_C(1)) == NULL) {
            (void)map_put(&streams, r->call + UINT64_C(1), seen);
            add_watch_events(seen, journal, call, instance, mem);
        }
    }
}

static int compare_sent(const void *a, const void *b, void *ctx)
{
    const struct seen_call *one = a;
    const struct seen_call *other = b;
    (void)ctx;
    return (one->sent_ns > other->sent_ns) - (one->sent_ns < other->sent_ns);
}

/* Returns the instances of the user's programs, which etcd's own tools are not. */
static uint64_t programs_of(const struct journal *journal)
{
    const struct scenario *s = journal->s;
    uint64_t set = 0;
    for (size_t i = 0; i < MIN(journal->instance_count, SCENARIO_INSTANCES_MAX); i++) {
        const bool is_own =
            i >= s->instance_count || (s->apps[s->instances[i].app].tool == APP_NO_TOOL &&
                                       !app_serves_load(s, s->instances[i].app));
        set |= is_own ? bit(i) : 0;
    }
    return set;
}

static const struct failure *failure_of(const struct shrink *shrink, const struct journal *journal)
{
    ARRAY_EACH (f, journal->failures) {
        if (run_fails_alike(shrink->fails, f->checker)) {
            return f;
        }
    }
    return NULL;
}

static uint64_t culprits_of(const struct journal *journal, const struct failure *f)
{
    const struct scenario *s = journal->s;
    uint64_t set = 0;
    for (size_t i = 0; f != NULL && i < MIN(journal->instance_count, SCENARIO_INSTANCES_MAX); i++) {
        if ((f->origin.instances & bit(i)) != 0 ||
            (f->instance != NULL && strcmp(f->instance, journal->instances[i].name) == 0)) {
            set |= i < s->instance_count ? app_instances(&s->apps[s->instances[i].app]) : bit(i);
        }
    }
    set &= programs_of(journal);
    return set != 0 ? set : programs_of(journal);
}

static bool limits_scope(const struct failure *f, unsigned scopes)
{
    return f != NULL && f->limit != NULL && (figure_types[f->limit->kind].scopes & scopes) != 0;
}

bool is_failure_of_application(const struct shrinking *sh, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    const struct failure *f = failure_of(sh->shrink, journal);
    if (f == NULL || programs_of(journal) == 0 || journal->s->runbook ||
        !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return false;
    }
    const struct slice fingerprint = slice_str(f->checker);
    return slice_starts_with(fingerprint, "application/") ||
           (slice_starts_with(fingerprint, "expect/") &&
            (f->limit == NULL || limits_scope(f, OF_APP | OF_CALLS)));
}

bool step_is_missed(const struct run *run, size_t step)
{
    const struct journal *journal = run_journal(run);
    return action_is_armed_first(&journal->s->steps[step].action)
               ? run_step_is_idle(run, step)
               : journal->steps[step].fired_ns == NEVER_NS;
}

static void read_run(struct observation *seen, const struct run *run, struct mem *mem)
{
    const struct journal *journal = run_journal(run);
    const uint64_t programs = programs_of(journal);
    for (size_t i = 0; i < SCENARIO_INSTANCES_MAX; i++) {
        if ((programs & bit(i)) != 0) {
            add_calls(seen, journal, i, mem);
        }
    }
    sort_stable(seen->calls.items, seen->calls.count, sizeof(struct seen_call), compare_sent, NULL,
                mem);
    ARRAY_EACH (event, journal->instance_events) {
        if (event->instance < MIN(journal->s->instance_count, SCENARIO_INSTANCES_MAX)) {
            *ARRAY_PUSH(mem, seen->lines) = (struct seen_line){
                time_of(journal, event->time_ns), event->instance, event->state == INSTANCE_LEADING,
                event->line != NULL ? text_copy(mem, event->line) : NULL};
        }
    }
    seen->steps = mem_zalloc(mem, journal->s->step_count + 1, sizeof(seen->steps[0]));
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct step_record *step = &journal->steps[i];
        seen->steps[i] = (struct seen_step){
            time_of(journal, step->fired_ns), time_of(journal, step->finished_ns),
            time_of(journal, step->ended_ns), step_is_missed(run, i)};
    }
    seen->length_ns = MAX(journal_time(journal, journal->end_ns), 0);
}

/* A failure such as a forbidden line is reported a little after its origin. */
static int64_t began_ns(const struct journal *journal, const struct failure *f)
{
    return time_of(journal, f->origin.to_ns > 0 ? MIN(f->origin.to_ns, f->time_ns) : f->time_ns);
}

struct observation observe(struct shrinking *sh, const struct scenario *s, uint64_t seed,
                           struct mem *mem)
{
    struct run_options options = attempt_options(sh, seed);
    options.record = true;
    struct run *run = run_new(s, &options);
    run_go(run);
    const struct journal *journal = run_journal(run);
    const struct failure *f = failure_of(sh->shrink, journal);
    struct run_summary sum = run_summary(run);
    /* The trials could not see a worse failure that follows. */
    sum.verdict = sh->stops_early ? sh->shrink->verdict : sum.verdict;
    struct observation seen = {.fails = fails_the_same(sh->shrink, &sum),
                               .reach = sum.reach,
                               .culprits = culprits_of(journal, f),
                               .is_about_leaders = limits_scope(f, OF_APP)};
    seen.failure_ns = f != NULL ? began_ns(journal, f) : INT64_MAX;
    read_run(&seen, run, mem);
    run_free(run);
    sh->shrink->runs++;
    return seen;
}

bool seen_leads(const struct observation *seen, size_t instance, int64_t time_ns)
{
    bool leads = false;
    ARRAY_EACH (line, seen->lines) {
        leads = line->instance == instance && line->time_ns < time_ns ? line->leads : leads;
    }
    return leads;
}

bool call_is_disturbed(const struct seen_call *call)
{
    return call->is_unanswered || (!call->waits && call->end_ns - call->sent_ns >= STALL_NS);
}

static bool is_same_text(const char *a, const char *b)
{
    return a != NULL && b != NULL ? strcmp(a, b) == 0 : a == b;
}

bool calls_are_alike(const struct seen_call *a, const struct seen_call *b)
{
    return a->operation == b->operation &&
           (a->operation != NULL || is_same_text(a->method, b->method)) &&
           is_same_text(a->key, b->key);
}

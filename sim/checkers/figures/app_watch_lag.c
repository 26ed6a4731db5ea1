/* How far the declared watches of an application were behind a working quorum.
 *
 * An instance lacks a change from its commit until it receives the key at that revision or a later
 * one, in an event or a read. A `watch`, unlike a `mirror`, may skip revisions, so a new watch that
 * begins after the change also ends the wait. So does a restore that drops the change.
 *
 * The lag is the part of that time in which the instance had to follow the key (watch_duty.h) and a
 * leader had a quorum. As for longest-unserved, it does not matter what keeps the instance from the
 * quorum: otherwise a program that notices a fault would look worse than one that does not. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "figures/app_calls.h"
#include "impl.h"
#include "key_changes.h"
#include "watch_duty.h"

#define KEY_SHOWN_BYTES ((size_t)60)

/* The time in which an instance has lacked a change. */
struct lack {
    const struct key_change *change;
    int64_t to_ns;                    /* INT64_MAX: it still does */
    const struct key_receipt *ending; /* NULL: none has ended it */
    struct lack *next;                /* of the same key */
};

/* The changes of one key that the instance lacks, oldest first. */
struct queue {
    struct lack *first;
    struct lack *last;
};

/* Counts only the time within its periods. */
struct stopwatch {
    struct periods periods;
    int64_t *before_ns; /* the sum of the periods before each, and then of all */
};

struct lag {
    struct bounds bounds;
    bool is_tested;    /* the instance had to receive a change of the interval */
    struct lack worst; /* valid if the lower bound is not 0 */
};

struct following {
    const struct measuring *m;
    struct mem *mem;
    const struct app_spec *app;
    ARRAY(struct declared_watch) declared;
    struct key_changes changes;
    struct periods serving;
    bool is_hidden; /* the application may use a proxy */
};

/* What the instance has lacked -----------------------------------------------------------------*/

struct inbox {
    struct mem *mem;
    struct map queues;         /* by key */
    struct span_index waiting; /* the queues that are not empty */
};

static void await(struct inbox *inbox, struct lack *lack)
{
    const uint64_t hash = key_span_hash(lack->change->span, 0);
    struct queue *queue = map_get(&inbox->queues, hash);
    if (queue == NULL) {
        queue = mem_zalloc(inbox->mem, 1, sizeof(*queue));
        (void)map_put(&inbox->queues, hash, queue);
    }
    if (queue->first == NULL) {
        queue->first = lack;
        span_index_add(&inbox->waiting, lack->change->span, queue, inbox->mem);
    } else {
        queue->last->next = lack;
    }
    queue->last = lack;
}

/* A member of an earlier epoch has other changes at the same revisions. */
static void receive(struct inbox *inbox, const struct key_receipt *receipt, size_t epoch)
{
    SPANS_IN (entry, inbox->waiting, receipt->span) {
        struct queue *queue = entry->item;
        for (; queue->first != NULL; queue->first = queue->first->next) {
            struct lack *lack = queue->first;
            if (lack->to_ns <= receipt->time_ns) {
                continue;
            }
            if (lack->change->revision > receipt->revision || lack->change->epoch > epoch) {
                break;
            }
            lack->to_ns = receipt->time_ns;
            lack->ending = receipt;
        }
        if (queue->first == NULL) {
            span_index_remove(&inbox->waiting, entry);
        }
    }
}

/* Returns one item for each change. Those outside of the span have none. */
static struct lack *lacks_of(const struct following *f, const struct declared_watch *declared,
                             const struct app_keys *keys)
{
    const struct journal *journal = f->m->journal;
    const bool takes_brief = !instance_has_listed(keys, declared->span);
    struct lack *lacks = mem_zalloc(f->mem, f->changes.count, sizeof(*lacks));
    struct inbox inbox = {.mem = f->mem};
    map_init(&inbox.queues, f->mem);
    for (size_t i = 0, next = 0; i <= f->changes.count; i++) {
        const struct key_change *change = i < f->changes.count ? &f->changes.items[i] : NULL;
        const int64_t until_ns =
            change != NULL ? change->time_ns : journal_observed_ns(journal) + 1;
        for (; next < keys->receipts.count && keys->receipts.items[next].time_ns < until_ns;
             next++) {
            const struct key_receipt *r = &keys->receipts.items[next];
            if ((r->kind != RECEIPT_BRIEF_READ || takes_brief) &&
                (r->kind != RECEIPT_WATCH || declared->holding.kind == HOLDING_WATCH)) {
                receive(&inbox, r, epoch_of_answer(journal, r->member_id, r->time_ns));
            }
        }
        if (change != NULL && key_span_covers(declared->span, change->span)) {
            lacks[i] = (struct lack){.change = change, .to_ns = change->dropped_ns};
            await(&inbox, &lacks[i]);
        }
    }
    return lacks;
}

/* How much of that counts -----------------------------------------------------------------------*/

static struct stopwatch stopwatch_of(const struct periods *a, const struct periods *b,
                                     struct mem *mem)
{
    struct stopwatch s = {.periods = periods_common(a, b, mem)};
    s.before_ns = mem_zalloc(mem, s.periods.count + 1, sizeof(*s.before_ns));
    for (size_t i = 0; i < s.periods.count; i++) {
        s.before_ns[i + 1] = s.before_ns[i] + s.periods.items[i].to_ns - s.periods.items[i].from_ns;
    }
    return s;
}

static int64_t stopwatch_at(const struct stopwatch *s, int64_t time_ns)
{
    const size_t i = periods_first_until(&s->periods, time_ns);
    const bool runs = i < s->periods.count && s->periods.items[i].from_ns < time_ns;
    return s->before_ns[i] + (runs ? time_ns - s->periods.items[i].from_ns : 0);
}

/* `since_ns` is when the instance first had to follow the prefix. */
static void count_lack(const struct measuring *m, const struct stopwatch *s, int64_t since_ns,
                       const struct lack *lack, struct lag *lag)
{
    const struct journal *journal = m->journal;
    const int64_t from_ns = lack->change->time_ns;
    if (from_ns >= m->to_ns || lack->to_ns < from_ns) {
        return;
    }
    const int64_t lag_ns = stopwatch_at(s, lack->to_ns) - stopwatch_at(s, from_ns);
    lag->is_tested |= from_ns >= MAX(m->from_ns, since_ns) &&
                      (lag_ns > 0 || periods_meet(&s->periods, from_ns, from_ns));
    if (lag_ns > lag->bounds.lower) {
        lag->bounds.lower = lag_ns;
        lag->worst = *lack;
    }
    int64_t most_ns = lag_ns;
    if (lack->to_ns > journal->end_ns && periods_meet(&s->periods, journal->end_ns, INT64_MAX)) {
        const int64_t waited_ns =
            lag_ns + MIN(lack->to_ns, journal_observed_ns(journal)) - journal->end_ns;
        most_ns = lack->to_ns <= journal_observed_ns(journal) ? waited_ns : FIGURE_UNBOUNDED;
        lag->bounds.unseen |= unseen_after(waited_ns, UNSEEN_EVENT);
    }
    lag->bounds.upper = MAX(lag->bounds.upper, most_ns);
}

/* Returns the events that the watches of the range ask for. */
static unsigned events_of(const struct watched_range *range)
{
    unsigned events = 0;
    for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
        events |= watch->events;
    }
    return events;
}

/* A `watch` may filter out puts or deletions, but not both. */
static bool needs(const struct declared_watch *declared, unsigned events,
                  const struct key_change *change)
{
    return declared->holding.kind == HOLDING_MIRROR || events == 0 ||
           (events & (change->is_deletion ? WATCHES_DELETIONS : WATCHES_PUTS)) != 0;
}

static void follow_prefix(const struct following *f, const struct declared_watch *declared,
                          size_t instance, struct lag *lag)
{
    const struct app_requests *all = &f->m->journal->instances[instance].requests;
    const struct periods duty = duty_of_instance(f->m->journal, declared, instance, f->mem);
    if (duty.count == 0) {
        return;
    }
    const struct stopwatch whole = stopwatch_of(&duty, &f->serving, f->mem);
    const bool is_for_parts = duty_is_for_parts(f->m->journal, all, declared->span);
    struct {
        struct stopwatch stopwatch;
        unsigned events;
    } *parts = mem_zalloc(f->mem, all->keys->ranges.count, sizeof(*parts));
    unsigned events = 0;
    SPANS_IN (entry, all->keys->range_index, declared->span) {
        const struct watched_range *range = entry->item;
        if (is_for_parts) {
            const struct periods needed = duty_for_part(all, range, f->mem);
            parts[range->index].stopwatch = stopwatch_of(&whole.periods, &needed, f->mem);
            parts[range->index].events = events_of(range);
        } else if (key_span_covers(range->span, declared->span)) {
            events |= events_of(range);
        }
    }
    const struct lack *lacks = lacks_of(f, declared, all->keys);
    const int64_t since_ns = duty.items[0].from_ns;
    for (const struct lack *lack = lacks; lack < lacks + f->changes.count; lack++) {
        if (lack->change != NULL && is_for_parts) {
            SPANS_IN (entry, all->keys->range_index, lack->change->span) {
                const struct watched_range *range = entry->item;
                if (needs(declared, parts[range->index].events, lack->change)) {
                    count_lack(f->m, &parts[range->index].stopwatch, since_ns, lack, lag);
                }
            }
        } else if (lack->change != NULL && needs(declared, events, lack->change)) {
            count_lack(f->m, &whole, since_ns, lack, lag);
        }
    }
}

static struct lag lag_of(const struct following *f, size_t instance)
{
    const struct app_requests *all = &f->m->journal->instances[instance].requests;
    struct lag lag = {0};
    if (f->is_hidden || all->has_unread_connection || all->keys->has_unread_message) {
        return (struct lag){.bounds = {0, FIGURE_UNBOUNDED, UNSEEN_TRAFFIC}, .is_tested = true};
    }
    ARRAY_EACH (declared, f->declared) {
        follow_prefix(f, declared, instance, &lag);
    }
    if (history_lacks_calls(f->m->journal)) {
        lag.bounds.upper = FIGURE_UNBOUNDED;
        lag.bounds.unseen |= UNSEEN_WRITES;
    }
    return lag;
}

/* The figure ------------------------------------------------------------------------------------*/

bool app_declares_watch(const struct journal *journal, size_t group)
{
    const struct app_spec *app = scenario_group_app(journal->s, group);
    return app != NULL && holdings_have_watch(journal->s, app, &journal->options.apps);
}

static struct following following_of(const struct measuring *m, size_t group, struct mem *mem)
{
    const struct journal *journal = m->journal;
    struct following f = {.m = m,
                          .mem = mem,
                          .app = scenario_group_app(journal->s, group),
                          .serving = serving_times(m, mem),
                          .is_hidden = app_unseen_instance(journal, group, true) != NULL};
    const struct holding_list list = holdings_of(journal->s, f.app, &journal->options.apps, mem);
    struct span_index spans = {0};
    ARRAY_EACH (holding, list) {
        if (holding->kind != HOLDING_LEASED) {
            const struct declared_watch declared = declared_watch_of(journal, f.app, *holding, mem);
            span_index_add(&spans, declared.span, NULL, mem);
            *ARRAY_PUSH(mem, f.declared) = declared;
        }
    }
    f.changes = key_changes_in(journal, &spans, mem);
    return f;
}

void measure_watch_lag(struct measuring *m, size_t group)
{
    if (!app_declares_watch(m->journal, group) || m->journal->member_count == 0 ||
        m->journal->instance_count == 0 || !journal_can(m->journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct following f = following_of(m, group, mem_pool_mem(pool));
    struct lag *lags = mem_zalloc(f.mem, f.app->count, sizeof(*lags));
    bool is_tested = false;
    for (size_t i = 0; i < f.app->count; i++) {
        lags[i] = lag_of(&f, f.app->first + i);
        is_tested |= lags[i].is_tested;
    }
    for (size_t i = 0; i < f.app->count; i++) {
        struct bounds b = lags[i].bounds;
        if (!is_tested) { /* an older change can miss a limit, but not meet it */
            b.upper = FIGURE_UNBOUNDED;
            b.unseen = UNSEEN_CHANGE;
        }
        if (lags[i].is_tested || b.lower > 0) {
            figure_add_instance(m, FIGURE_WATCH_LAG, group, f.app->first + i, b);
        }
    }
    mem_pool_free(pool);
}

int64_t app_rated_watch_lag_ns(const struct journal *journal, size_t group, int64_t harmless_ns)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct following f = following_of(&whole, group, mem_pool_mem(pool));
    const struct periods serving = f.serving;
    int64_t longest_ns = 0;
    for (size_t i = f.app->first; i < f.app->first + f.app->count; i++) {
        f.serving = app_times_outside_moves(journal, &journal->instances[i].requests, &serving,
                                            harmless_ns, f.mem);
        longest_ns = MAX(longest_ns, lag_of(&f, i).bounds.lower);
    }
    mem_pool_free(pool);
    return longest_ns;
}

/* Explanations ----------------------------------------------------------------------------------*/

/* Returns the member that held the instance's newest watch of the change's key at its commit. */
static const char *watched_member(const struct app_requests *all, const struct key_change *change)
{
    const char *member = NULL;
    SPANS_IN (entry, all->keys->range_index, change->span) {
        const struct watched_range *range = entry->item;
        for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
            if (watch->created_ns <= change->time_ns &&
                key_watch_end(all, watch) > change->time_ns) {
                member = all->list.items[all->watches.items[watch->index].request].member;
            }
        }
    }
    return member;
}

static const char *ending_words(const struct key_receipt *ending)
{
    if (ending == NULL) {
        return "a restore dropped it";
    }
    switch (ending->kind) {
    case RECEIPT_READ:
    case RECEIPT_BRIEF_READ: return "a read";
    case RECEIPT_WATCH: return "a new watch skipped it";
    default: return "an event";
    }
}

static void write_lack(const struct following *f, size_t instance, const struct lack *lack,
                       struct buf *out)
{
    const struct journal *journal = f->m->journal;
    const struct instance_view *view = &journal->instances[instance];
    const char *member = watched_member(&view->requests, lack->change);
    const struct slice key = lack->change->span.begin;
    buf_printf(out, "%s lacked the %s of %s%s that was committed at ", view->name,
               lack->change->is_deletion ? "deletion" : "put",
               holding_key_text(slice_of(key.ptr, MIN(key.len, KEY_SHOWN_BYTES)), f->mem),
               key.len > KEY_SHOWN_BYTES ? "..." : "");
    format_time(journal, lack->change->time_ns, out);
    buf_add_str(out, "s, ");
    if (lack->to_ns > journal_observed_ns(journal)) {
        buf_add_str(out, "and did not receive it");
    } else {
        buf_printf(out, "until %s at ", ending_words(lack->ending));
        format_time(journal, lack->to_ns, out);
        buf_add_str(out, "s");
    }
    if (member != NULL) {
        buf_printf(out, "; its watch was on %s", member);
    } else {
        buf_add_str(out, "; it had no watch of that key at the commit");
    }
}

struct failure_origin explain_watch_lag(const struct measuring *m, const struct figure *figure,
                                        struct buf *out)
{
    struct failure_origin origin = {.from_ns = m->from_ns, .to_ns = m->to_ns};
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct following f = following_of(m, figure->group, mem_pool_mem(pool));
    for (size_t i = f.app->first; i < f.app->first + f.app->count && origin.instances == 0; i++) {
        const struct lag lag = lag_of(&f, i);
        if (lag.bounds.lower > 0 && lag.bounds.lower >= figure->value) {
            origin.from_ns = MAX(origin.from_ns, lag.worst.change->time_ns);
            origin.to_ns = MIN(origin.to_ns, lag.worst.to_ns);
            origin.acted_ns = origin.from_ns;
            origin.instances = bit(i);
            write_lack(&f, i, &lag.worst, out);
        }
    }
    mem_pool_free(pool);
    return origin;
}

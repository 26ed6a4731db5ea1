#include "journal/held_spans.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "held_ranges.h"

static void add_span(const struct journal *journal, struct held_line *line, int64_t from_ns,
                     int64_t to_ns, enum held_state state)
{
    to_ns = MIN(to_ns, journal_now(journal));
    if (from_ns < to_ns) {
        *ARRAY_PUSH(journal->mem, line->spans) = (struct held_span){from_ns, to_ns, state};
    }
}

static void add_keys(const struct journal *journal, const struct app_keys *keys,
                     struct slice prefix, struct held_line *line)
{
    ARRAY_EACH (item, keys->leased) {
        const struct leased_key *key = *item;
        if (key_has_prefix(key->key, prefix)) {
            add_span(journal, line, key->from_ns,
                     leased_key_end(keys, key, journal_now(journal)).time_ns, HELD_YES);
        }
    }
}

/* Watches of parts of the prefix count only if the instance has never watched all of it. */
static void add_watches(const struct journal *journal, const struct app_requests *all,
                        struct key_span prefix, struct held_line *line)
{
    bool has_whole = false;
    SPANS_IN (entry, all->keys->range_index, prefix) {
        has_whole |= key_span_covers(entry->span, prefix);
    }
    SPANS_IN (entry, all->keys->range_index, prefix) {
        const struct watched_range *range = entry->item;
        if (has_whole && !key_span_covers(range->span, prefix)) {
            continue;
        }
        for (const struct key_watch *watch = range->first; watch != NULL; watch = watch->next) {
            if (!watch->is_compacted || all->watches.items[watch->index].event_ns != 0) {
                add_span(journal, line, watch->created_ns, key_watch_end(all, watch), HELD_YES);
            }
        }
    }
}

static int by_beginning(const void *a, const void *b, void *ctx)
{
    const struct held_span *x = a;
    const struct held_span *y = b;
    (void)ctx;
    return (x->from_ns > y->from_ns) - (x->from_ns < y->from_ns);
}

static void join_spans(const struct journal *journal, struct held_line *line)
{
    struct held_span *spans = line->spans.items;
    size_t kept = 0;
    sort_stable(spans, line->spans.count, sizeof(*spans), by_beginning, NULL, journal->mem);
    for (size_t i = 0; i < line->spans.count; i++) {
        if (kept > 0 && spans[i].from_ns <= spans[kept - 1].to_ns) {
            spans[kept - 1].to_ns = MAX(spans[kept - 1].to_ns, spans[i].to_ns);
        } else {
            spans[kept++] = spans[i];
        }
    }
    line->spans.count = kept;
}

/* Gives the line this state from that time on, or only the times in which it has a span. */
static void mark_from(const struct journal *journal, struct held_line *line, int64_t time_ns,
                      enum held_state state)
{
    struct held_line marked = {.name = line->name};
    ARRAY_EACH (span, line->spans) {
        add_span(journal, &marked, span->from_ns, MIN(span->to_ns, time_ns), span->state);
        if (state == HELD_SKIPPED) {
            add_span(journal, &marked, MAX(span->from_ns, time_ns), span->to_ns, state);
        }
    }
    if (state == HELD_LOST) {
        add_span(journal, &marked, time_ns, INT64_MAX, state);
    }
    *line = marked;
}

/* The check knows more than the spans: another watch may cover the prefix, but not be the one that
 * the instance needs. */
static void mark_failures(const struct journal *journal, size_t instance,
                          const struct holding_check *of, struct held_line *line)
{
    ARRAY_EACH (item, journal->holding_checks) {
        const struct holding_status *status = &(*item)->status;
        if (!holding_checks_are_siblings(*item, of) || status->instance != instance) {
            continue;
        }
        if (status->state == HOLDING_SKIPPED) {
            mark_from(journal, line, status->skipped_ns, HELD_SKIPPED);
        } else if (status->state == HOLDING_LOST && status->lost_ns != 0 && status->count == 0) {
            mark_from(journal, line, status->lost_ns, HELD_LOST);
        }
    }
}

static bool is_first_of(const struct journal *journal, struct holding_check *const *item,
                        size_t instance)
{
    for (auto earlier = journal->holding_checks.items; earlier < item; earlier++) {
        if (((*earlier)->instances & bit(instance)) != 0 &&
            holding_checks_are_siblings(*earlier, *item)) {
            return false;
        }
    }
    return ((*item)->instances & bit(instance)) != 0;
}

struct held_lines held_lines_of(const struct journal *journal, size_t instance)
{
    const struct app_requests *all = &journal->instances[instance].requests;
    struct held_lines lines = {0};
    if (instance >= journal->s->instance_count || all->keys == NULL || all->has_unread_connection) {
        return lines;
    }
    ARRAY_EACH (item, journal->holding_checks) {
        const struct holding_check *check = *item;
        const struct holding *holding = &check->holding;
        if (check->status.state == HOLDING_UNREAD || !is_first_of(journal, item, instance)) {
            continue;
        }
        struct held_line line = {
            .name = text_printf(journal->mem, "%s %s", holding_kind_names[holding->kind],
                                holding->prefix.len > 0
                                    ? holding_key_text(holding->prefix, journal->mem)
                                    : "\"\"")};
        if (holding->kind == HOLDING_LEASED) {
            add_keys(journal, all->keys, holding->prefix, &line);
        } else {
            add_watches(journal, all, check->span, &line);
        }
        join_spans(journal, &line);
        mark_failures(journal, instance, check, &line);
        *ARRAY_PUSH(journal->mem, lines) = line;
    }
    return lines;
}

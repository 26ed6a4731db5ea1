/* Suggests a `holds` line from what the instances of an application were seen to hold, and lists
 * what they lack at the end. These are guesses, so they only ever become warnings.
 *
 * The line has to fit other seeds and instances. So a prefix ends before the first part of a key
 * that looks like an ID or an address, and a leased key stands for its directory. */
#include <ctype.h>

#include "base/each.h"
#include "base/macros.h"
#include "held_ranges.h"
#include "journal/journal.h"
#include "journal/shared_watches.h"

#define PREFIXES_MAX    4   /* of one kind in a line */
#define CANDIDATES_MAX  256 /* the first keys and ranges of each instance */
#define SUGGESTED_BYTES 200 /* of a prefix */
#define RECENT_NS       (15 * SEC_NS)

/* Lines -----------------------------------------------------------------------------------------*/

static void remove_at(struct holding_list *line, size_t at)
{
    line->count--;
    memmove(&line->items[at], &line->items[at + 1], (line->count - at) * sizeof(line->items[0]));
}

/* Of two suggestions for the same keys, keeps the one that fewer instances have to meet. */
static void merge_counts(struct holding *holding, const struct holding *other)
{
    holding->count = MAX(holding->count, other->count);
    holding->allows_more |= other->allows_more;
    holding->is_of_leader = (holding->is_of_leader || other->is_of_leader) && holding->count == 0;
}

/* Replaces the prefixes of this kind that have the longest directory in common by that directory.
 */
static void join_closest(struct holding_list *line, enum holding_kind kind, struct mem *mem)
{
    struct holding joined = {.kind = kind};
    for (size_t i = 1; i < line->count; i++) {
        const struct holding *pair = &line->items[i - 1];
        const struct slice common =
            key_directory(key_common_prefix(pair[0].prefix, pair[1].prefix));
        if (pair[0].kind == kind && pair[1].kind == kind && common.len > joined.prefix.len) {
            joined.prefix = common;
        }
    }
    for (size_t i = line->count; i-- > 0;) {
        if (line->items[i].kind == kind && key_has_prefix(line->items[i].prefix, joined.prefix)) {
            if (kind != HOLDING_LEASED) {
                merge_counts(&joined, &line->items[i]);
            }
            remove_at(line, i);
        }
    }
    joined.is_joined = true;
    holding_line_add(line, joined, mem);
}

void holding_line_add(struct holding_list *line, struct holding holding, struct mem *mem)
{
    size_t at = 0;
    size_t of_kind = 1;
    for (size_t i = line->count; i-- > 0;) {
        struct holding *other = &line->items[i];
        if (other->kind == holding.kind && other->is_joined &&
            key_has_prefix(holding.prefix, other->prefix)) {
            if (holding.kind != HOLDING_LEASED) {
                merge_counts(other, &holding);
            }
            return;
        }
        if (slice_eq(other->prefix, holding.prefix) &&
            (other->kind == HOLDING_LEASED) == (holding.kind == HOLDING_LEASED)) {
            holding.kind = MAX(holding.kind, other->kind);
            merge_counts(&holding, other);
            remove_at(line, i);
        }
    }
    ARRAY_EACH (other, *line) {
        of_kind += other->kind == holding.kind;
        at += other->kind < holding.kind ||
              (other->kind == holding.kind && slice_cmp(other->prefix, holding.prefix) < 0);
    }
    (void)ARRAY_PUSH(mem, *line);
    memmove(&line->items[at + 1], &line->items[at], (line->count - 1 - at) * sizeof(holding));
    line->items[at] = holding;
    if (of_kind > PREFIXES_MAX) {
        join_closest(line, holding.kind, mem);
    }
}

const char *holding_note_options(const struct holding_note *note, struct mem *mem)
{
    struct buf text = {.mem = mem};
    holdings_write_options(&note->line, note->needs_name ? note->app : NULL, &text);
    return buf_cstr(&text);
}

const char *holding_note_key(const struct holding_note *note, struct mem *mem)
{
    struct buf text = {.mem = mem};
    holdings_write_key(&note->line, &text);
    return buf_cstr(&text);
}

const char *holding_note_doubt(const struct holding_note *note)
{
    ARRAY_EACH (holding, note->line) {
        if (holding->kind == HOLDING_MIRROR) {
            return "If it keeps no copy of those keys, write `watch` in place of `mirror`.";
        }
    }
    return NULL;
}

void holding_note_json(const struct holding_note *note, struct mem *mem, struct json *j)
{
    json_key_cstr(j, "application", note->app);
    json_key_bool(j, "has_check", !note->has_no_check);
    json_key_cstr(j, "options", holding_note_options(note, mem));
    json_key_cstr(j, "key", holding_note_key(note, mem));
    json_key_array(j, "warnings");
    ARRAY_EACH (loss, note->losses) {
        json_cstr(j, *loss);
    }
    json_array_end(j);
}

/* Prefixes --------------------------------------------------------------------------------------*/

static struct slice stable_part(struct slice key)
{
    key.len = MIN(key.len, (size_t)SUGGESTED_BYTES);
    for (size_t start = 0, end = 0; start < key.len; start = ++end) {
        while (end < key.len && isalnum(key.ptr[end])) {
            end++;
        }
        if (key_word_looks_like_id(slice_of(key.ptr + start, end - start))) {
            /* A first word is a name rather than an ID, so only its number may vary. */
            const bool is_first = start <= 1;
            while (is_first && start < end && !isdigit(key.ptr[start])) {
                start++;
            }
            return slice_of(key.ptr, start);
        }
    }
    return key;
}

/* Leased keys -----------------------------------------------------------------------------------*/

struct survey {
    struct journal *journal;
    const struct app_spec *app;
    uint64_t running;
    int64_t fault_ns;
    struct holding_note *note;
};

static const struct app_keys *keys_of(const struct survey *s, uint64_t set)
{
    return s->journal->instances[__builtin_ctzll(set)].requests.keys;
}

/* False for a key that is meant to expire, and for a lock that is taken for one job. */
static bool is_kept(const struct survey *s, const struct app_keys *keys,
                    const struct leased_key *key)
{
    const struct slice directory = key_directory(stable_part(key->key));
    const int64_t now_ns = journal_now(s->journal);
    const struct leased_key_end end = leased_key_end(keys, key, now_ns);
    size_t releases = 0;
    for (size_t i = 0; i < MIN(keys->leased.count, (size_t)CANDIDATES_MAX); i++) {
        const struct leased_key *other = keys->leased.items[i];
        releases += slice_eq(key_directory(stable_part(other->key)), directory) &&
                    leased_key_end(keys, other, now_ns).is_release;
    }
    const bool is_old = key->from_ns + RECENT_NS < MIN(end.time_ns, now_ns);
    return (key->lease->is_kept_alive || key->is_repeated) && end.time_ns >= s->fault_ns &&
           (releases < 2 || (is_old && !end.is_release));
}

/* False if one key has only replaced the other. */
static bool were_kept_together(const struct leased_key *a, const struct leased_key *b)
{
    const int64_t from_ns = MAX(a->from_ns, b->from_ns);
    const bool were_renewed = MIN(a->lease->refreshed_ns, b->lease->refreshed_ns) > from_ns;
    return from_ns < MIN(a->to_ns, b->to_ns) &&
           (a->lease == b->lease || were_renewed || from_ns < MIN(a->from_ns, b->from_ns) + SEC_NS);
}

/* True if a key with another name was under the prefix together with this one. */
static bool has_neighbour(const struct app_keys *keys, const struct leased_key *key,
                          struct slice prefix)
{
    for (size_t i = 0; i < MIN(keys->leased.count, (size_t)CANDIDATES_MAX); i++) {
        const struct leased_key *other = keys->leased.items[i];
        if (key_has_prefix(other->key, prefix) && were_kept_together(key, other) &&
            !slice_eq(stable_part(other->key), stable_part(key->key))) {
            return true;
        }
    }
    return false;
}

/* Returns how many keys the instance has put under the prefix when it first registered. */
static uint64_t count_first_keys(const struct survey *s, const struct app_keys *keys,
                                 struct slice prefix)
{
    int64_t until_ns = INT64_MAX;
    uint64_t count = 0;
    for (size_t i = 0; i < keys->leased.count && keys->leased.items[i]->from_ns < until_ns; i++) {
        const struct leased_key *key = keys->leased.items[i];
        if (key_has_prefix(key->key, prefix)) {
            const struct leased_key_end end = leased_key_end(keys, key, journal_now(s->journal));
            until_ns = MIN(until_ns, key->from_ns + SEC_NS);
            count += end.time_ns >= until_ns && !(end.is_release && end.time_ns < s->fault_ns);
        }
    }
    return count;
}

/* True if only one instance can have the key, because others write it too or have no such key. */
static bool is_exclusive(const struct survey *s, struct slice key, const struct holding *holding)
{
    size_t writers = 0;
    for (uint64_t rest = s->running; rest != 0; rest &= rest - 1) {
        bool has_key = false;
        bool has_any = false;
        ARRAY_EACH (other, keys_of(s, rest)->leased) {
            has_key = has_key || slice_eq((*other)->key, key);
            has_any = has_any || key_has_prefix((*other)->key, holding->prefix);
        }
        if (!has_any) {
            return true;
        }
        writers += has_key;
    }
    return writers > 1;
}

/* True if an instance lacks the key because it has deleted it, as when it releases a lock. */
static bool is_released(const struct survey *s, const struct holding *holding)
{
    for (uint64_t rest = s->running; rest != 0; rest &= rest - 1) {
        const uint64_t instances =
            holding->count > 0 ? app_instances(s->app) : bit((size_t)__builtin_ctzll(rest));
        const struct holding_status status = leased_status(s->journal, instances, holding);
        if (status.state == HOLDING_LOST && status.is_deleted) {
            return true;
        }
    }
    return false;
}

static void suggest_leased(const struct survey *s, const struct app_keys *keys)
{
    for (size_t i = 0; i < MIN(keys->leased.count, (size_t)CANDIDATES_MAX); i++) {
        const struct leased_key *key = keys->leased.items[i];
        if (!is_kept(s, keys, key)) {
            continue;
        }
        struct holding holding = {.kind = HOLDING_LEASED, .prefix = stable_part(key->key)};
        const struct slice directory = key_directory(holding.prefix);
        if (directory.len > 1 && !has_neighbour(keys, key, directory)) {
            holding.prefix = directory;
        }
        const uint64_t each = count_first_keys(s, keys, holding.prefix);
        if (app_keys_has_queued(keys, holding.prefix)) { /* a waiter may lose its key and wait on */
            holding.count = 1;
            holding.allows_more = true;
        } else if (is_exclusive(s, key->key, &holding)) {
            holding.count = MAX(each, 1U);
        } else if (each > 1) {
            holding.count = each * s->app->count;
        }
        if (!is_released(s, &holding)) {
            holding_line_add(&s->note->line, holding, s->journal->mem);
        }
    }
}

/* Watches ---------------------------------------------------------------------------------------*/

/* False for a watch that the program has finished with or never held, or that waits for a lock. */
static bool is_standing(const struct survey *s, const struct app_requests *all,
                        const struct watched_range *range)
{
    const struct app_watch *last = &all->watches.items[range->last->index];
    const bool is_of_waiter = key_span_is_single(range->span) && !range->first->is_of_own_key &&
                              app_keys_has_lost_to(all->keys, range->span.begin);
    const bool is_in_loop =
        range->first != range->last && last->to_ns >= journal_now(s->journal) - RECENT_NS;
    return last->to_ns >= s->fault_ns && !is_of_waiter && !app_keys_has_won(all->keys, last) &&
           !watched_range_was_always_ahead(s->journal, all, range) &&
           (is_in_loop || !watched_range_is_finished(s->journal, all, range));
}

static bool is_watched_by_all(const struct survey *s, struct slice prefix)
{
    for (uint64_t rest = s->running; rest != 0; rest &= rest - 1) {
        bool is_watched = false;
        ARRAY_EACH (range, keys_of(s, rest)->ranges) {
            is_watched = is_watched || key_has_prefix((*range)->span.begin, prefix);
        }
        if (!is_watched) {
            return false;
        }
    }
    return true;
}

/* Says which instances watch the range. Returns false if that is not clear. */
static bool find_watchers(const struct survey *s, struct key_span span, struct holding *holding)
{
    const struct watchers watchers = watchers_of(s->journal, s->app, span);
    const bool has_moved = watchers.has_standby && watchers.ever > watchers.usual;
    if (!has_moved && is_watched_by_all(s, holding->prefix)) {
        return true;
    }
    if (watchers.has_standby && watchers_were_leaders(s->journal, s->app, span)) {
        holding->is_of_leader = true;
        return true;
    }
    holding->count = watchers.usual;
    holding->allows_more = true;
    return has_moved;
}

static void suggest_watches(const struct survey *s, const struct app_requests *all)
{
    for (size_t i = 0; i < MIN(all->keys->ranges.count, (size_t)CANDIDATES_MAX); i++) {
        const struct watched_range *range = all->keys->ranges.items[i];
        struct holding holding = {.prefix = stable_part(key_span_prefix(range->span))};
        if (is_standing(s, all, range) && find_watchers(s, range->span, &holding)) {
            const bool is_mirror =
                range->first->events == WATCHES_ALL && instance_has_listed(all->keys, range->span);
            holding.kind = is_mirror ? HOLDING_MIRROR : HOLDING_WATCH;
            holding_line_add(&s->note->line, holding, s->journal->mem);
        }
    }
}

/* The note --------------------------------------------------------------------------------------*/

/* True if `holds` has decided about this key or watch. */
static bool is_declared(const struct survey *s, enum holding_kind kind, struct slice key)
{
    ARRAY_EACH (check, s->journal->holding_checks) {
        const struct holding *declared = &(*check)->holding;
        if ((*check)->app == s->app &&
            (declared->kind == HOLDING_LEASED) == (kind == HOLDING_LEASED) &&
            (key_has_prefix(key, declared->prefix) || key_has_prefix(declared->prefix, key))) {
            return true;
        }
    }
    return false;
}

static struct holding_status recent_watch_status(const struct journal *journal, size_t instance,
                                                 enum holding_kind kind, struct key_span span)
{
    const struct watch_times times = {.since_ns = journal_now(journal) - RECENT_NS};
    return watch_status(journal, instance, kind, span, times);
}

/* A suggested prefix can be wider than the watches, which a `mirror` of a listed range forbids. */
static void weaken_partial_mirrors(const struct survey *s)
{
    struct mem *mem = s->journal->mem;
    struct holding_list line = {0};
    ARRAY_EACH (item, s->note->line) {
        struct holding holding = *item;
        for (uint64_t rest = s->running; rest != 0 && holding.kind == HOLDING_MIRROR;
             rest &= rest - 1) {
            const struct holding_status status =
                recent_watch_status(s->journal, (size_t)__builtin_ctzll(rest), holding.kind,
                                    key_span_of_prefix(holding.prefix, mem));
            holding.kind = status.state == HOLDING_PARTIAL ? HOLDING_WATCH : holding.kind;
        }
        holding_line_add(&line, holding, mem);
    }
    s->note->line = line;
}

/* Returns the status for this instance, or for all of them if they share it. */
static struct holding_status status_of(const struct survey *s, const struct holding *holding,
                                       size_t instance)
{
    struct journal *journal = s->journal;
    const struct key_span span = key_span_of_prefix(holding->prefix, journal->mem);
    if (holding->kind == HOLDING_LEASED) {
        return leased_status(journal, holding->count > 0 ? app_instances(s->app) : bit(instance),
                             holding);
    }
    if (holding_is_shared(holding)) {
        const struct watch_times times = {.since_ns = journal_now(journal) - RECENT_NS};
        return shared_watch_status(journal, &(struct shared_watch){s->app, *holding, span, times});
    }
    return recent_watch_status(journal, instance, holding->kind, span);
}

/* Names the first instance that lacks it. */
static void find_loss(const struct survey *s, const struct holding *holding)
{
    struct journal *journal = s->journal;
    for (uint64_t rest = s->running; rest != 0; rest &= rest - 1) {
        const struct holding_status status = status_of(s, holding, (size_t)__builtin_ctzll(rest));
        if (is_declared(s, holding->kind, status.key)) {
            continue;
        }
        if (status.state == HOLDING_SKIPPED ||
            (status.state == HOLDING_LOST && status.lost_ns + SEC_NS < journal_now(journal))) {
            text_list_add(&s->note->losses, holding_complaint(journal, s->app, holding, &status),
                          journal->mem);
            return;
        }
    }
}

static bool has_any_check(const struct journal *journal)
{
    bool has_check =
        journal->holding_checks.count > 0 || app_commands_has_single(&journal->options.apps);
    for (size_t i = 0; i < journal->s->instance_count; i++) {
        const struct app_spec *app = &journal->s->apps[journal->s->instances[i].app];
        has_check |= app->checks[APP_NEVER].count > 0 || app->checks[APP_FINALLY].count > 0 ||
                     app->patterns[SIGN_LEADS] != NULL || journal->instances[i].calls > 0 ||
                     journal->instances[i].wrote_assertions || journal->instances[i].canary != NULL;
    }
    return has_check;
}

static struct holding_note *note_of(struct journal *journal, const struct app_spec *app)
{
    ARRAY_EACH (note, journal->holding_notes) {
        if ((*note)->app == app->name) {
            return *note;
        }
    }
    struct holding_note *note = mem_alloc(journal->mem, sizeof(*note));
    *PUSH(journal, journal->holding_notes) = note;
    return note;
}

void holding_note_update(struct journal *journal, const struct app_spec *app, uint64_t running)
{
    const int64_t fault_ns = journal_first_fault_ns(journal);
    const struct survey s = {journal, app, running, MIN(fault_ns, journal->end_ns),
                             note_of(journal, app)};
    *s.note = (struct holding_note){.app = app->name,
                                    .needs_name = holdings_owner(journal->s, slice_str("")) != app,
                                    .has_no_check = !has_any_check(journal)};
    bool has_faults = fault_ns != INT64_MAX;
    ARRAY_EACH (check, journal->holding_checks) {
        has_faults |= (*check)->app == app && app->has_final_outage;
    }
    for (size_t i = app->first; i < app->first + app->count; i++) {
        suggest_leased(&s, journal->instances[i].requests.keys);
        suggest_watches(&s, &journal->instances[i].requests);
    }
    weaken_partial_mirrors(&s);
    for (size_t i = 0; i < s.note->line.count && has_faults && app->checks_recovery; i++) {
        find_loss(&s, &s.note->line.items[i]);
    }
}

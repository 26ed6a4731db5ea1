/* Says what an instance has lost, when, and during which faults. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/holdings.h"
#include "journal/journal.h"
#include "journal/lease_expiry.h"

#define KEY_BYTES_SHOWN 120

static const char *time_text(struct journal *journal, int64_t time_ns)
{
    struct buf text = {.mem = journal->mem};
    format_time(journal, time_ns, &text);
    buf_add_str(&text, "s");
    return buf_cstr(&text);
}

const char *holding_state_name(enum holding_state state)
{
    static const char *const names[] = {
        [HOLDING_NO_CLUSTER] = "no-cluster",   [HOLDING_UNREAD] = "unread",
        [HOLDING_NOT_RUNNING] = "not-running", [HOLDING_NEVER_HELD] = "never-held",
        [HOLDING_PARTIAL] = "partial",         [HOLDING_LOST] = "lost",
        [HOLDING_SELDOM] = "seldom",           [HOLDING_OUTDATED] = "outdated",
        [HOLDING_SKIPPED] = "skipped",         [HOLDING_TOO_MANY] = "too-many",
        [HOLDING_UNCONFIRMED] = "unconfirmed", [HOLDING_HELD] = "held",
        [HOLDING_NO_LEADER] = "no-leader"};
    return names[state];
}

const char *holding_short_key(struct journal *journal, struct slice key)
{
    key.len = MIN(key.len, (size_t)KEY_BYTES_SHOWN);
    return key.len > 0 ? holding_key_text(key, journal->mem) : "\"\"";
}

/* For a wrong number of leased keys, or of instances that watch. */
static const char *complaint_of_count(struct journal *journal, const struct app_spec *app,
                                      const struct holding *holding,
                                      const struct holding_status *status)
{
    const bool is_leased = holding->kind == HOLDING_LEASED;
    return text_printf(journal->mem, "%s has %llu %s%s %s %s instead of %s%llu", app->name,
                       (unsigned long long)status->count, is_leased ? "leased key" : "instance",
                       text_plural(status->count), is_leased ? "under" : "with a watch of",
                       holding_short_key(journal, holding->prefix),
                       holding->allows_more ? "at least " : "", (unsigned long long)holding->count);
}

const char *holding_complaint(struct journal *journal, const struct app_spec *app,
                              const struct holding *holding, const struct holding_status *status)
{
    const char *prefix = holding_short_key(journal, holding->prefix);
    const char *who = text_printf(journal->mem, "%s%s", holding->is_of_leader ? "the leader " : "",
                                  journal->instances[status->instance].name);
    if (status->state == HOLDING_NO_LEADER) {
        return text_printf(journal->mem, "%s has had no leader to watch %s since %s", app->name,
                           prefix, time_text(journal, status->lost_ns));
    }
    if (holding->count > 0 &&
        (status->state == HOLDING_LOST || status->state == HOLDING_TOO_MANY)) {
        return complaint_of_count(journal, app, holding, status);
    }
    if (status->state == HOLDING_SKIPPED) {
        return text_printf(journal->mem,
                           "%s has skipped revisions of %s: it knew them up to %lld, watched from "
                           "%lld at %s, and has not read the whole range since",
                           who, holding_short_key(journal, status->key),
                           (long long)status->seen_revision, (long long)status->start_revision,
                           time_text(journal, status->skipped_ns));
    }
    if (status->state == HOLDING_SELDOM) {
        return text_printf(journal->mem,
                           "%s has watched %s for less than half of the time since %s", who, prefix,
                           time_text(journal, status->lost_ns));
    }
    if (holding->kind != HOLDING_LEASED) {
        const char *more = status->further_ranges > 0
                               ? text_printf(journal->mem, ", and lacks %zu more under %s",
                                             status->further_ranges, prefix)
                               : "";
        return text_printf(journal->mem, "%s has had no watch of %s since %s%s", who,
                           holding_short_key(journal, status->key),
                           time_text(journal, status->lost_ns), more);
    }
    return status->why != NULL
               ? text_printf(journal->mem, "%s has kept no leased key under %s alive since %s", who,
                             prefix, time_text(journal, status->lost_ns))
               : text_printf(journal->mem, "%s has no leased key under %s", who, prefix);
}

static const char *words_without_loss(const struct holding *holding,
                                      const struct holding_status *status)
{
    if (status->state == HOLDING_SKIPPED) {
        return "that was its first watch";
    }
    if (holding->kind == HOLDING_LEASED) {
        return "its calls show no loss, so a late or foreign write may have changed the key";
    }
    return holding->is_of_leader
               ? "it began to lead then, and unlike an earlier leader never watched it"
               : "the other instances have never watched it";
}

/* Appends when the lost key has left the cluster, if it did so with its lease. */
static void add_expiry(const struct journal *journal, const struct holding_status *status,
                       struct buf *out)
{
    const struct app_keys *keys = journal->instances[status->instance].requests.keys;
    for (size_t i = keys->leased.count; i-- > 0;) {
        const struct leased_key *key = keys->leased.items[i];
        if (slice_eq(key->key, status->key) && key->from_ns <= status->lost_ns) {
            if (key->to_ns == INT64_MAX) {
                lease_expiry_write(journal, key->lease->id, status->lost_ns, out);
            }
            return;
        }
    }
}

const char *holding_loss(struct journal *journal, const struct holding *holding,
                         const struct holding_status *status)
{
    struct buf text = {.mem = journal->mem};
    if (status->state == HOLDING_TOO_MANY) {
        return holding->kind == HOLDING_LEASED ? "each of them has a lease of a running instance"
                                               : "a member holds a watch of each of them";
    }
    if (status->state == HOLDING_NO_LEADER) {
        buf_printf(&text, "%s stopped leading then", journal->instances[status->instance].name);

        return buf_cstr(&text);
    }
    if (status->state == HOLDING_SELDOM) {
        return "each watch starts from \"now\", so it misses the events of the pause before it";
    }
    if (status->why == NULL) {
        return words_without_loss(holding, status);
    }
    /* A key outlives its TTL while the cluster has no leader, but its holder cannot rely on it. */
    struct buf expiry = {.mem = journal->mem};
    if (holding->kind == HOLDING_LEASED) {
        add_expiry(journal, status, &expiry);
    }
    buf_printf(&text, "%s %s ", journal->instances[status->instance].name,
               expiry.len > 0 ? "could no longer rely on" : "lost");
    if (status->member != NULL) {
        buf_printf(&text, "its watch on %s", status->member);
    } else {
        buf_add_str(&text, holding_short_key(journal, status->key));
    }
    buf_printf(&text, " at %s", time_text(journal, status->lost_ns));

    buf_printf(&text, ": %s%s", status->why, buf_cstr(&expiry));
    if (status->flaw != NULL && status->state == HOLDING_LOST) {
        buf_printf(&text, "; its last watch %s", status->flaw);
    }
    return buf_cstr(&text);
}

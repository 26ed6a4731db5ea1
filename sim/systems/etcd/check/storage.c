/* Checks from etcd's files that its snapshots, purging and compaction keep up with their flags.
 * upkeep.c checks the same rules from the events of the built-in server. */
#include "journal/storage.h"
#include "base/bisect.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"
#include "service/deadlines.h"

#define PURGE_INTERVAL_NS (30 * SEC_NS) /* etcd also purges when it starts */

struct inspection {
    const struct facts *facts;
    struct journal *journal;
    size_t member;
    const struct member_storage *storage;
    uint64_t snapshot_count;
    uint64_t max_snapshots;
    uint64_t max_wals;
};

/* Counts a case. The text says what is wrong unless the rule holds. */
__attribute__((format(printf, 4, 5))) static void
conclude(const struct inspection *s, enum rule_name rule, bool holds, const char *format, ...)
{
    if (holds) {
        rule_held(s->journal, rule);
    } else {
        struct buf text = {.mem = s->journal->mem};
        va_list args;
        buf_printf(&text, "%s ", s->journal->members[s->member].spec->name);
        va_start(args, format);
        buf_vprintf(&text, format, args);
        va_end(args);
        rule_broken_once(s->journal, rule,
                         (struct breach){.what = buf_cstr(&text), .members = bit(s->member)});
    }
}

static bool had_sound_disk(const struct inspection *s, enum rule_name rule, int64_t from_ns,
                           int64_t to_ns)
{
    return rule_needs(s->journal, rule, NEED_SOUND_DISK,
                      !periods_meet(&s->facts->members[s->member].bad_disk, from_ns, to_ns) &&
                          !facts_hit(s->facts, s->member, DAMAGES_DATA, from_ns, to_ns));
}

/* True if one process served clients between the times, without a fault of its CPU or disk. */
static bool had_time(const struct inspection *s, enum rule_name rule, int64_t from_ns,
                     int64_t to_ns)
{
    const struct member_facts *m = &s->facts->members[s->member];
    return rule_applies(s->journal, rule) && !periods_meet(&m->closed, from_ns, to_ns) &&
           !periods_meet(&m->leaving, from_ns, to_ns) &&
           !periods_meet(&m->stalled, from_ns, to_ns) &&
           !facts_hit(s->facts, s->member, SLOWS_MEMBER, from_ns, to_ns) &&
           had_sound_disk(s, rule, from_ns, to_ns);
}

/* Returns the last listing up to this time, or an empty one. */
static const struct file_listing *listing_at(const struct inspection *s, int64_t time_ns)
{
    static const struct file_listing empty;
    size_t at;
    BISECT(at, s->storage->listings.count, s->storage->listings.items[at].time_ns <= time_ns);
    return at > 0 ? &s->storage->listings.items[at - 1] : &empty;
}

/* Snapshots and purging -------------------------------------------------------------------------*/

/* True if the member has worked on the entries of the earlier listing since. etcd takes a snapshot
 * only after a whole batch. An index that Raft has handed over is too high if the member has then
 * applied more writes than it got entries. */
static bool was_in_batch(const struct file_listing *then, const struct file_listing *now)
{
    int64_t entries = (int64_t)now->applied - (int64_t)then->applied;
    return now->revision - then->revision > entries ||
           (entries > 0 && now->applied <= then->commit);
}

static void check_snapshots(const struct inspection *s, const struct file_listing *now)
{
    const struct file_listing *then = listing_at(s, now->time_ns - s->facts->limits.upkeep_ns);
    const struct file_listing *start =
        listing_at(s, facts_started_ns(s->facts, s->member, now->time_ns));
    if (then->applied / 2 >= s->snapshot_count &&
        had_time(s, RULE_SNAPSHOTS, then->time_ns, now->time_ns) &&
        deadline_applies(s->facts, RULE_SNAPSHOTS, then->time_ns, now->time_ns)) {
        bool is_taken = now->snapshot + 2 * s->snapshot_count > then->applied;
        if (!is_taken && was_in_batch(then, now)) {
            rule_exempted(s->journal, RULE_SNAPSHOTS, EXEMPTION_LONG_BATCH);
        } else {
            conclude(s, RULE_SNAPSHOTS, is_taken,
                     "has taken no snapshot after entry %llu, although it applied entry %llu at %s "
                     "and --snapshot-count is %llu",
                     (unsigned long long)now->snapshot, (unsigned long long)then->applied,
                     failure_time(s->journal, then->time_ns),
                     (unsigned long long)s->snapshot_count);
        }
    }
    /* An earlier process may have been killed before its fsync. */
    if (then->snapshots.newest > start->snapshots.newest && start->unsynced == 0 &&
        had_time(s, RULE_FILE_DURABLE, then->time_ns, now->time_ns) &&
        had_sound_disk(s, RULE_FILE_DURABLE, start->time_ns, now->time_ns)) {
        conclude(s, RULE_FILE_DURABLE, now->unsynced == 0 || now->unsynced != then->unsynced,
                 "has not fsynced the file of its snapshot at entry %llu",
                 (unsigned long long)now->unsynced);
    }
}

static size_t surplus_of(const struct file_series *files, uint64_t most)
{
    return files->count > most ? MIN(files->count - (size_t)most, files->unlocked) : 0;
}

static size_t removed_between(const struct file_series *then, const struct file_series *now)
{
    size_t all = then->count + (now->created - then->created);
    return all > now->count ? all - now->count : 0;
}

/* Demands that the files which were surplus at `due_ns` are gone, if the member has run without a
 * fault since `running_ns`. */
static void check_purge(const struct inspection *s, const struct file_listing *now, int64_t due_ns,
                        int64_t running_ns)
{
    const struct file_listing *then = listing_at(s, due_ns);
    size_t snapshots = surplus_of(&then->snapshots, s->max_snapshots);
    size_t segments = surplus_of(&then->segments, s->max_wals);
    bool is_held = then->held_segments > 0 && then->segments.count - segments > s->max_wals;
    if ((snapshots + segments == 0 && !is_held) ||
        !had_time(s, RULE_OLD_FILES, running_ns, now->time_ns) ||
        !had_sound_disk(s, RULE_OLD_FILES, then->time_ns, now->time_ns)) {
        return;
    }
    if (is_held) {
        rule_exempted(s->journal, RULE_OLD_FILES, EXEMPTION_UNRECORDED_SNAPSHOT);
    }
    if (snapshots > 0) {
        conclude(s, RULE_OLD_FILES, removed_between(&then->snapshots, &now->snapshots) >= snapshots,
                 "does not purge snapshots: it has %zu at %s, and --max-snapshots is %llu",
                 now->snapshots.count, failure_time(s->journal, now->time_ns),
                 (unsigned long long)s->max_snapshots);
    }
    if (segments > 0) {
        conclude(s, RULE_OLD_FILES, removed_between(&then->segments, &now->segments) >= segments,
                 "does not purge WAL segments: it has %zu at %s, and --max-wals is %llu",
                 now->segments.count, failure_time(s->journal, now->time_ns),
                 (unsigned long long)s->max_wals);
    }
}

static void check_files(const struct inspection *s)
{
    int64_t audit_ns = s->journal->audit.began_ns;
    ARRAY_EACH (now, s->storage->listings) {
        if (audit_ns != 0 && now->time_ns > audit_ns) {
            return; /* the audit stops members without a record of that in the facts */
        }
        int64_t started_ns = facts_started_ns(s->facts, s->member, now->time_ns);
        int64_t recent_ns = now->time_ns - s->facts->limits.upkeep_ns;
        int64_t round_ns = recent_ns - limits_with_drift_ns(PURGE_INTERVAL_NS);
        check_snapshots(s, now);
        check_purge(s, now, MAX(started_ns, round_ns), recent_ns);
    }
}

/* Compaction ------------------------------------------------------------------------------------*/

/* Returns the end of the member's last prompt time of at least this length; 0: it had none. */
static int64_t prompt_until_ns(const struct inspection *s, int64_t length_ns, bool as_leader)
{
    int64_t until_ns = 0;
    ARRAY_EACH (time, s->facts->members[s->member].prompt) {
        int64_t to_ns = MIN(time->to_ns, s->journal->end_ns);
        if (to_ns - time->from_ns >= length_ns && (!as_leader || time->leader == s->member)) {
            until_ns = to_ns;
        }
    }
    return until_ns;
}

/* Returns the highest revision of a compaction that was acknowledged by this time. */
static revision_t acknowledged_compaction(struct journal *journal, int64_t time_ns)
{
    revision_t highest = 0;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call_is_checked(call) && call->method == METHOD_COMPACT && call->end == CALL_END_OK &&
            call->end_ns <= time_ns) {
            Etcdserverpb__CompactionRequest *request = call_request(call, journal->mem);
            highest = MAX(highest, request->revision);
            pb_free(journal->mem, &request->base);
        }
    }
    return highest;
}

static void check_compaction(const struct inspection *s)
{
    const struct compaction_state *db = &s->storage->compaction;
    const struct member_facts *known = &s->facts->members[s->member];
    int64_t to_ns = prompt_until_ns(s, s->facts->limits.upkeep_ns, false);
    int64_t from_ns = to_ns - s->facts->limits.upkeep_ns;
    revision_t due = acknowledged_compaction(s->journal, from_ns);
    if (db->finished > 0 && had_sound_disk(s, RULE_COMPACTION_ENDS, db->time_ns, db->time_ns)) {
        conclude(s, RULE_COMPACTION_ENDS, db->superseding == 0 || db->superseding >= db->finished,
                 "has finished the compaction at revision %lld, but its database still has a "
                 "record that revision %lld replaced",
                 (long long)db->finished, (long long)db->superseding);
    }
    bool is_large = has_small_batches(s->journal) || known->most_bytes > ORDINARY_STORE_BYTES;
    if (due > 0 && s->journal->epochs.count == 1 && s->journal->split == NULL &&
        !periods_meet(&known->installs, from_ns, db->time_ns) &&
        had_sound_disk(s, RULE_COMPACTION_ENDS, from_ns, db->time_ns) &&
        deadline_applies(s->facts, RULE_COMPACTION_ENDS, from_ns, to_ns) &&
        rule_needs(s->journal, RULE_COMPACTION_ENDS, NEED_ORDINARY, !is_large)) {
        conclude(s, RULE_COMPACTION_ENDS, db->finished >= due,
                 "has not finished the compaction at revision %lld, which was acknowledged before "
                 "%s; its database is compacted at revision %lld",
                 (long long)due, failure_time(s->journal, from_ns), (long long)db->finished);
    }
}

static void check_retention(const struct inspection *s)
{
    const struct compaction_state *db = &s->storage->compaction;
    int64_t limit_ns = retention_limit_ns(s->facts);
    int64_t to_ns = limit_ns != 0 ? prompt_until_ns(s, limit_ns, true) : 0;
    int64_t from_ns = to_ns - limit_ns;
    revision_t due = 0;
    ARRAY_EACH (poll, s->journal->polls) {
        if (poll->member == s->member && poll->time_ns <= from_ns) {
            due = poll->revision;
        }
    }
    if (due > 1 && s->journal->epochs.count == 1 &&
        !periods_meet(&s->facts->corrupt, from_ns, to_ns) &&
        had_sound_disk(s, RULE_AUTO_COMPACTION, from_ns, db->time_ns) &&
        deadline_applies(s->facts, RULE_AUTO_COMPACTION, from_ns, to_ns)) {
        conclude(s, RULE_AUTO_COMPACTION, db->scheduled >= due,
                 "led from %s to %s without compacting at revision %lld, which was older than "
                 "--auto-compaction-retention; its last compaction is at revision %lld",
                 failure_time(s->journal, from_ns), failure_time(s->journal, to_ns), (long long)due,
                 (long long)db->scheduled);
    }
}

void check_etcd_storage(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct inspection s = {.facts = facts,
                           .journal = journal,
                           .snapshot_count = flag_highest(journal, "snapshot-count"),
                           .max_snapshots = flag_highest(journal, "max-snapshots"),
                           .max_wals = flag_highest(journal, "max-wals")};
    for (; s.member < journal->member_count; s.member++) {
        s.storage = journal->members[s.member].storage;
        if (s.storage == NULL) {
            continue;
        }
        check_files(&s);
        if (s.storage->compaction.time_ns != 0) {
            check_compaction(&s);
            check_retention(&s);
        } else if (journal->members[s.member].running) {
            (void)rule_needs(journal, RULE_COMPACTION_ENDS, NEED_STORAGE, false);
        }
    }
}

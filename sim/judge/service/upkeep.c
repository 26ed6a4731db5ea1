/* The work by which a member keeps its memory and its disk from growing: snapshots, the removal of
 * old files, and compactions. No answer shows whether it is done. */
#include "base/duration.h"
#include "env/state_hash.h"
#include "impl.h"

#define SNAPSHOT_COUNT_DEFAULT 100000
#define CATCHUP_DEFAULT        5000
/* A member keeps fewer entries for followers if they have more bytes. */
#define CATCHUP_BYTES (UINT64_C(16) << 20)
/* A member keeps two snapshots, and removes the third when it has reported a new one. */
#define SNAPSHOTS_AT_REPORT 3
/* Files whose removal may still wait for the disk, or that a follower still reads. */
#define FILES_SLACK 3
/* No record of the key space counts fewer bytes. */
#define RECORD_BYTES 16
/* A step of a compaction and the pause after it. */
#define COMPACTION_STEP_NS (6 * MS_NS)

/* Returns the retention of periodic compaction if all members have the same; otherwise 0. */
static int64_t retention_ns(const struct journal *journal)
{
    const char *text = flag_common(journal, "auto-compaction-retention");
    int64_t time_ns = 0;
    bool periodic = text != NULL && !flag_is_given(journal, "auto-compaction-mode");
    return periodic && duration_parse(slice_str(text), &time_ns) == 0 ? time_ns : 0;
}

void upkeep_init(struct service_judges *judges)
{
    const struct journal *journal = judges->journal;
    uint64_t batch = flag_lowest(journal, "experimental-compaction-batch-limit", 1000);
    judges->upkeep = (struct upkeep_flags){
        .snapshot_count = flag_highest(journal, "snapshot-count", SNAPSHOT_COUNT_DEFAULT),
        .catchup_least =
            flag_lowest(journal, "experimental-snapshot-catchup-entries", CATCHUP_DEFAULT),
        .catchup_most =
            flag_highest(journal, "experimental-snapshot-catchup-entries", CATCHUP_DEFAULT),
        .compaction_batch = batch > 0 ? batch : 1,
        .retention_ns = retention_ns(journal)};
}

static void fail(struct journal *journal, enum rule_name rule, const char *what)
{
    rule_broken(journal, rule, (struct breach){.what = what});
}

/* Files -----------------------------------------------------------------------------------------*/

static void note_segment(struct service_judges *judges, struct upkeep *u, const struct obs_event *e)
{
    if (e->persisted.file == NULL) {
        return;
    }
    if (u->segment == NULL || strcmp(u->segment, e->persisted.file) != 0) {
        u->segment = journal_copy(judges->journal, slice_str(e->persisted.file));
        *PUSH(judges->journal, u->segment_ends) = 0;
    }
    index_t *end = &u->segment_ends.items[u->segment_ends.count - 1];
    *end = u->longest > *end ? u->longest : *end;
}

/* Returns how many segments have entries after this one; SIZE_MAX if some of them are older than
 * the process. */
static size_t segments_after(const struct upkeep *u, index_t index)
{
    size_t count = u->segment_ends.count;
    while (count > 0 && u->segment_ends.items[count - 1] > index) {
        count--;
    }
    return count == 0 ? SIZE_MAX : u->segment_ends.count - count;
}

/* The files that the member could remove at the mark have to be gone. */
static void judge_file_counts(struct service_judges *judges, const struct member_view *m)
{
    struct journal *journal = judges->journal;
    const struct upkeep *u = &judges->notes[m->index].upkeep;
    size_t snapshots = SNAPSHOTS_AT_REPORT + (u->taken - u->mark_taken) + journal->member_count;
    size_t segments = segments_after(u, u->needless);
    if (m->files.snapshots > snapshots) {
        fail(journal, RULE_OLD_FILES,
             journal_text(journal, "%s has %zu snapshots on its disk, and needs at most %zu",
                          m->spec->name, m->files.snapshots, snapshots));
    } else if (segments != SIZE_MAX && m->files.segments > segments + FILES_SLACK) {
        fail(journal, RULE_OLD_FILES,
             journal_text(journal, "%s has %zu segments of its log on its disk, and needs %zu",
                          m->spec->name, m->files.segments, segments));
    } else {
        rule_held(journal, RULE_OLD_FILES);
    }
}

static void judge_files(struct service_judges *judges, const struct member_view *m,
                        const struct obs_event *e)
{
    struct upkeep *u = &judges->notes[m->index].upkeep;
    const struct prompt_time *time = prompt_now(judges->facts, m->index);
    int64_t now_ns = journal_now(judges->journal);
    u->taken++;
    if (time != NULL && time->from_ns <= u->mark_ns && m->cpu_slow_ns == 0) {
        if (now_ns - u->mark_ns < judges->facts->limits.upkeep_ns) {
            return;
        }
        judge_file_counts(judges, m);
    }
    u->mark_ns = now_ns;
    u->mark_taken = u->taken;
    u->needless = u->snapshot < e->snapshot.first ? u->snapshot : e->snapshot.first - 1;
}

/* True if the entries of all calls together may exceed CATCHUP_BYTES. */
static bool may_have_large_log(struct service_judges *judges)
{
    struct journal *journal = judges->journal;
    struct buf scratch = {.mem = journal->mem};
    struct upkeep_flags *all = &judges->upkeep;
    for (; all->calls_summed < journal->calls.calls.count; all->calls_summed++) {
        const struct call *call = &journal->calls.calls.items[all->calls_summed];
        all->request_bytes += call_bytes_read(call->request, &scratch).len;
    }
    buf_fini(&scratch);
    return all->request_bytes >= CATCHUP_BYTES / 2 || has_other_clients(journal);
}

/* `first` is the first entry that the member can still send, after a snapshot at `index`. */
static void judge_kept_entries(struct service_judges *judges, const struct member_view *m,
                               index_t index, index_t first)
{
    const struct upkeep *u = &judges->notes[m->index].upkeep;
    uint64_t kept = index + 1 - first;
    bool too_few = kept < judges->upkeep.catchup_least && first > u->first;
    /* A leader also keeps the entries of followers that catch up from a snapshot. */
    bool too_many = kept > judges->upkeep.catchup_most && m->role != OBS_LEADER;
    if (too_few && may_have_large_log(judges)) {
        rule_excused(judges->journal, RULE_LOG_LENGTH, EXCUSE_LARGE_LOG);
    } else if (too_few || too_many) {
        fail(judges->journal, RULE_LOG_LENGTH,
             journal_text(judges->journal, "%s keeps %llu entries before its snapshot at %llu",
                          m->spec->name, (unsigned long long)kept, (unsigned long long)index));
    } else {
        rule_held(judges->journal, RULE_LOG_LENGTH);
    }
}

static void judge_snapshot(struct service_judges *judges, const struct member_view *m,
                           const struct obs_event *e)
{
    struct journal *journal = judges->journal;
    struct upkeep *u = &judges->notes[m->index].upkeep;
    bool is_new = e->snapshot.what == OBS_SNAPSHOT_TAKEN && e->snapshot.index > u->snapshot;
    if (m->files.known && e->snapshot.what != OBS_SNAPSHOT_RESTORED) {
        if (m->files.newest_is_durable) {
            rule_held(journal, RULE_FILE_DURABLE);
        } else {
            fail(journal, RULE_FILE_DURABLE,
                 journal_text(journal,
                              "%s relies on its snapshot at %llu, whose file is not durable",
                              m->spec->name, (unsigned long long)e->snapshot.index));
        }
    }
    if (is_new && m->files.known && !judges->facts->members[m->index].had_disk_fault) {
        judge_files(judges, m, e);
        judge_kept_entries(judges, m, e->snapshot.index, e->snapshot.first);
    }
    if (is_new && u->snapshot_due_ns != 0) {
        rule_held(journal, RULE_SNAPSHOTS);
    }
    u->first = e->snapshot.what != OBS_SNAPSHOT_RESTORED ? e->snapshot.first : u->first;
    u->snapshot = e->snapshot.index;
    u->snapshot_due_ns = 0;
}

/* Work that is due ------------------------------------------------------------------------------*/

/* True if the member has been prompt for longer than the limit since this time. */
static bool is_overdue(const struct service_judges *judges, const struct member_view *m,
                       int64_t since_ns, int64_t limit_ns)
{
    int64_t from_ns = journal_now(judges->journal) - limit_ns;
    const struct prompt_time *time =
        since_ns < from_ns ? prompt_now(judges->facts, m->index) : NULL;
    return time != NULL && time->from_ns < from_ns &&
           !facts_hit(judges->facts, m->index, SLOWS_MEMBER, from_ns, NOT_YET_NS);
}

static void judge_next_snapshot(struct service_judges *judges, const struct member_view *m,
                                const struct obs_event *e)
{
    struct journal *journal = judges->journal;
    const struct limits *limits = &judges->facts->limits;
    struct upkeep *u = &judges->notes[m->index].upkeep;
    /* After a failed snapshot, the next one is due so many entries later. */
    if ((m->applied - u->snapshot) / 2 < judges->upkeep.snapshot_count ||
        judges->facts->members[m->index].had_disk_fault) {
        return;
    }
    u->snapshot_due_ns = u->snapshot_due_ns != 0 ? u->snapshot_due_ns : journal_now(journal);
    if (is_overdue(judges, m, u->snapshot_due_ns,
                   limits->upkeep_ns + limits_carry_ns(limits, e->store.bytes))) {
        fail(journal, RULE_SNAPSHOTS,
             journal_text(journal, "%s has applied entry %llu, and its last snapshot is at %llu",
                          m->spec->name, (unsigned long long)m->applied,
                          (unsigned long long)u->snapshot));
        u->snapshot_due_ns = 0;
    }
}

/* True if a client may not have read an answer, for which a compaction waits: it has stopped
 * reading, or an earlier read of keys has only just been answered, or not yet. */
static bool may_have_slow_reader(const struct facts *facts, size_t member, int64_t from_ns)
{
    const struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        bool reads = (call->method == METHOD_RANGE || call->method == METHOD_TXN) &&
                     call->sent_order != CALL_NONE && call->sent_ns <= from_ns &&
                     call->end_ns >= journal_now(journal) - facts->limits.upkeep_ns;
        if ((reads || call->resumed_ns >= from_ns) && call->route->endpoint != NULL &&
            journal_find_endpoint(journal, call->route->endpoint) == member) {
            return true;
        }
    }
    return has_other_clients(journal) || facts_commands_have_hosts(facts) ||
           facts_client_fault(facts, member, 0, journal_now(journal));
}

static void judge_removal(struct service_judges *judges, const struct member_view *m,
                          const struct obs_store *store)
{
    struct journal *journal = judges->journal;
    struct upkeep *u = &judges->notes[m->index].upkeep;
    bool pending = store->removed <= store->compacted;
    /* A further compaction begins again at the revision of the one before. */
    bool begins = store->compacted != u->compacted && store->removed == u->compacted;
    /* Within a revision, progress shows only in the size. The limit below follows from the present
     * size, so it does not cover the time for records that are gone. */
    bool shrinks = store->bytes < u->bytes;
    u->compacted = store->compacted;
    u->bytes = store->bytes;
    if (!pending || !u->removes || begins || shrinks || store->removed != u->removed) {
        if (u->removes && store->removed != u->removed) {
            rule_held(journal, RULE_COMPACTION_ENDS);
        }
        u->removes = pending;
        u->removed = store->removed;
        u->removed_ns = journal_now(journal);
        return;
    }
    uint64_t steps = store->bytes / RECORD_BYTES / judges->upkeep.compaction_batch;
    int64_t limit_ns = judges->facts->limits.upkeep_ns + (int64_t)steps * COMPACTION_STEP_NS +
                       limits_carry_ns(&judges->facts->limits, store->bytes);
    if (!is_overdue(judges, m, u->removed_ns, limit_ns)) {
        return;
    }
    u->removes = false;
    if (may_have_slow_reader(judges->facts, m->index, u->removed_ns)) {
        rule_excused(journal, RULE_COMPACTION_ENDS, EXCUSE_UNREAD_ANSWER);
    } else {
        fail(journal, RULE_COMPACTION_ENDS,
             journal_text(journal, "%s is compacted at %lld, and still has the records of %lld",
                          m->spec->name, (long long)store->compacted, (long long)store->removed));
    }
}

static void judge_retention(struct service_judges *judges, const struct member_view *m,
                            const struct obs_store *store)
{
    struct journal *journal = judges->journal;
    struct upkeep *u = &judges->notes[m->index].upkeep;
    /* A revision waits for one retention until it is old enough, and for one until the next
     * compaction. The third is for the timers that count them. */
    int64_t limit_ns = 3 * judges->upkeep.retention_ns + judges->facts->limits.upkeep_ns;
    bool has_alarm = (m->state_hash & OBS_ALARM_BITS) != 0;
    if (m->role != OBS_LEADER || has_alarm || u->aging == 0 || store->compacted >= u->aging) {
        if (u->aging != 0 && store->compacted >= u->aging) {
            rule_held(journal, RULE_AUTO_COMPACTION);
        }
        u->aging = m->role == OBS_LEADER && !has_alarm ? m->revision : 0;
        u->aging_ns = journal_now(journal);
    } else if (is_overdue(judges, m, u->aging_ns, limit_ns)) {
        struct buf text = {.mem = journal->mem};
        buf_printf(&text, "the leader %s has not compacted at revision %lld, which it had at ",
                   m->spec->name, (long long)u->aging);
        format_time(journal, u->aging_ns, &text);
        fail(journal, RULE_AUTO_COMPACTION, buf_cstr(&text));
        u->aging = 0;
    }
}

void upkeep_observed(struct service_judges *judges, const struct member_view *m,
                     const struct obs_event *e)
{
    struct upkeep *u = &judges->notes[m->index].upkeep;
    switch (e->kind) {
    case OBS_BOOT:
        mem_free(judges->journal->mem, u->segment_ends.items);
        /* If the member starts from a snapshot, OBS_SNAPSHOT_RESTORED follows. */
        *u = (struct upkeep){.first = e->boot.first,
                             .longest = m->last > u->longest ? m->last : u->longest};
        break;
    case OBS_APPEND: u->longest = m->last > u->longest ? m->last : u->longest; break;
    case OBS_PERSISTED: note_segment(judges, u, e); break;
    case OBS_SNAPSHOT: judge_snapshot(judges, m, e); break;
    case OBS_APPLY:
        if (m->applied > u->snapshot) {
            judge_next_snapshot(judges, m, e);
        }
        judge_removal(judges, m, &e->store);
        if (judges->upkeep.retention_ns != 0) {
            judge_retention(judges, m, &e->store);
        }
        break;
    default: break;
    }
}

/* After the run ---------------------------------------------------------------------------------*/

void judge_written_files(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct step_record *step = &journal->steps[i];
        if (step->unsynced != NULL) {
            fail(journal, RULE_FILE_DURABLE,
                 journal_text(journal, "`%s` has succeeded, and the file %s is not durable",
                              journal->s->steps[i].action.ctl.text, step->unsynced));
            return;
        }
        if (step->files_synced > 0) {
            rule_held(journal, RULE_FILE_DURABLE);
        }
    }
}

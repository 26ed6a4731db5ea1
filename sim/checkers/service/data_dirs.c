/* Checks what becomes of a member whose data directory the operator has emptied, or forced to
 * begin a new cluster. */
#include "base/text.h"
#include "impl.h"

/* The member may no longer have what it has applied. */
static void forget(struct service_checkers *checkers, size_t member)
{
    checkers->notes[member].dir.applied = 0;
    for (size_t i = 0; i < checkers->journal->member_count; i++) {
        checkers->notes[i].dir.witnesses &= ~bit(member);
    }
}

static void note_boot(struct service_checkers *checkers, const struct member_view *m,
                      const struct obs_event *e)
{
    struct data_dir *dir = &checkers->notes[m->index].dir;
    bool is_other_log = e->boot.boot <= dir->boot || m->wiped;
    if (is_other_log || m->on_damaged_disk || m->epoch != dir->epoch) {
        forget(checkers, m->index);
    }
    if (m->id != dir->id || e->boot.last >= dir->published) {
        dir->witnesses = 0;
    } else if (e->boot.boot == 1) {
        for (size_t i = 0; i < checkers->journal->member_count; i++) {
            const struct data_dir *other = &checkers->notes[i].dir;
            bool knows = other->epoch == dir->published_in && other->applied >= dir->published;
            dir->witnesses |= knows ? bit(i) : 0;
        }
    }
    /* The flag means nothing for a log in which no entry is known to be committed. */
    dir->must_be_alone = m->forced && e->boot.commit > 0 && (dir->applied > 0 || dir->begins_epoch);
    dir->begins_epoch = false;
    dir->last = e->boot.last;
    dir->boot = e->boot.boot;
    dir->epoch = m->epoch;
}

static void check_publication(struct service_checkers *checkers, const struct member_view *m)
{
    struct journal *journal = checkers->journal;
    struct data_dir *dir = &checkers->notes[m->index].dir;
    size_t leader = journal_find_member(journal, m->leader);
    if (leader != SIZE_MAX && (dir->witnesses & bit(leader)) != 0 &&
        m->epoch == dir->published_in && !journal->members[leader].copied) {
        const char *details = text_printf(
            journal->mem,
            "%s has started with an empty log and serves clients, although its leader %s has entry "
            "%llu, by which it had joined with its earlier log",
            m->spec->name, journal->members[leader].spec->name, (unsigned long long)dir->published);
        rule_broken(journal, RULE_EMPTIED_DISK,
                    (struct breach){.details = details, .members = bit(m->index)});
    } else if (m->id != dir->id || m->epoch != dir->published_in || dir->witnesses != 0) {
        dir->id = m->id;
        dir->published = m->applied + 1; /* a member reports it before it applies the entry */
        dir->published_in = m->epoch;
    }
    dir->witnesses = 0;
}

void data_dirs_observed(struct service_checkers *checkers, const struct member_view *m,
                        const struct obs_event *e)
{
    struct data_dir *dir = &checkers->notes[m->index].dir;
    if (e->kind == OBS_APPLY && m->epoch != dir->epoch) {
        /* The process has moved to the epoch of a quorum with replaced disks. */
        forget(checkers, m->index);
        dir->epoch = m->epoch;
    }
    if (e->kind == OBS_APPLY && m->applied > dir->applied && !m->on_damaged_disk) {
        dir->applied = m->applied;
    } else if (e->kind == OBS_EPOCH) {
        dir->begins_epoch = true;
    } else if (e->kind == OBS_BOOT) {
        note_boot(checkers, m, e);
    } else if (e->kind == OBS_PUBLISHED) {
        check_publication(checkers, m);
    } else if (e->kind == OBS_EXIT && dir->witnesses != 0) {
        rule_held(checkers->journal, RULE_EMPTIED_DISK);
    }
}

static void check_alone(struct journal *journal, const struct member_view *m, size_t added)
{
    if (config_votes(&m->config, m->id) &&
        m->config.voter_count + m->config.learner_count <= 1 + added) {
        rule_held(journal, RULE_FORCED_ALONE);
        return;
    }
    const char *details = text_printf(
        journal->mem,
        "%s has applied its log after --force-new-cluster, but has %zu voters and %zu learners",
        m->spec->name, m->config.voter_count, m->config.learner_count);
    rule_broken(journal, RULE_FORCED_ALONE,
                (struct breach){.details = details, .members = bit(m->index)});
}

void data_dirs_update(struct service_checkers *checkers)
{
    struct journal *journal = checkers->journal;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        struct data_dir *dir = &checkers->notes[i].dir;
        /* The only voter also commits the rest of its log, which may remove a learner. */
        bool only_voter = m->config.voter_count == 1 && config_votes(&m->config, m->id);
        if (!dir->must_be_alone || m->replaying || (only_voter && m->applied < dir->last)) {
            continue;
        }
        dir->must_be_alone = false;
        check_alone(journal, m, 0);
    }
}

/* Returns how many members clients may have added since this time. */
static size_t added_since(const struct journal *journal, int64_t time_ns)
{
    size_t count = 0;
    ARRAY_EACH (call, journal->calls.calls) {
        count += call->method == METHOD_MEMBER_ADD && call->sent_order != CALL_NONE &&
                 call->end_ns >= time_ns;
    }
    return count;
}

void check_polled_forces(struct service_checkers *checkers)
{
    struct journal *journal = checkers->journal;
    for (size_t i = 0; i < journal->member_count && journal->epochs.count > 1; i++) {
        const struct member_view *m = &journal->members[i];
        const struct epoch *epoch = &journal->epochs.items[m->epoch];
        struct data_dir *dir = &checkers->notes[i].dir;
        /* The first revision is known once the member has applied its log. */
        if (m->forced && m->running && m->published && epoch->polled && epoch->first != 0 &&
            dir->epoch != m->epoch) {
            dir->epoch = m->epoch;
            check_alone(journal, m, added_since(journal, epoch->time_ns));
        }
    }
}

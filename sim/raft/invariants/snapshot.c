/* Checks snapshots: a member may only take a snapshot of entries that are committed, applied and
 * durable, and its content must equal the result of the entries through its index. */
#include "internal.h"

/* Replaces the whole log by an installed snapshot. Until the snapshot is durable, a restart may
 * read the old log again; of that log, only the committed part must still be there. */
static void replace_by_snapshot(struct invariants *c, struct member *m, index_t index)
{
    m->base = index;
    m->base_cell = c->committed.items[index - 1];
    cells_keep(m, 0);
    m->durable = m->durable < m->commit ? m->durable : m->commit;
    m->cut_low = m->durable + 1; /* a write of the old log may still be under way */
    m->own_term = 0;
    m->own_last = 0;
    m->commit = index > m->commit ? index : m->commit;
}

void invariants_snapshot(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    static const char *const verbs[] = {"takes", "installs", "restores"};
    index_t index = obs->snapshot.index;
    c->performed++;
    if (index == 0 || index > c->committed.count) {
        violate(c, RULE_COMMIT_SAME, "%s %s a snapshot at %llu, which is not committed",
                m->place->name, verbs[obs->snapshot.what], (unsigned long long)index);
        return;
    }
    struct cell cell = c->committed.items[index - 1];
    if (cell.term != 0 && cell.term != obs->snapshot.term) {
        violate(c, RULE_COMMIT_SAME,
                "%s %s a snapshot at %llu of term %llu, where an entry of term %llu was committed",
                m->place->name, verbs[obs->snapshot.what], (unsigned long long)index,
                (unsigned long long)obs->snapshot.term, (unsigned long long)cell.term);
    }
    if (obs->snapshot.what == OBS_SNAPSHOT_TAKEN) {
        c->tested[RULE_SNAPSHOT_COVERED]++;
        if (index > m->applied || index > m->durable) {
            violate(c, RULE_SNAPSHOT_COVERED,
                    "%s takes a snapshot at entry %llu, but has applied entry %llu, and its log is "
                    "durable through %llu",
                    m->place->name, (unsigned long long)index, (unsigned long long)m->applied,
                    (unsigned long long)m->durable);
        }
        invariants_state_at(c, m, index, obs);
        return;
    }
    if (index < m->applied || obs->snapshot.revision < m->revision) {
        violate(c, RULE_MONOTONIC,
                "%s %s a snapshot at %llu (revision %lld) after applying %llu (revision %lld)",
                m->place->name, verbs[obs->snapshot.what], (unsigned long long)index,
                (long long)obs->snapshot.revision, (unsigned long long)m->applied,
                (long long)m->revision);
        return;
    }
    if (obs->snapshot.what == OBS_SNAPSHOT_INSTALLED) {
        replace_by_snapshot(c, m, index);
    }
    m->applied = index;
    m->revision = obs->snapshot.revision;
    invariants_state_at(c, m, index, obs);
}

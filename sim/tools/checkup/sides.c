/* Groups the members by the history of their data. Raft makes members agree only if they began with
 * the same data and have kept it, so neither a majority nor an ID shows which side is right. */
#include "base/text.h"
#include "state_impl.h"

static bool has_applied_all(const struct member_status *status)
{
    return status->applied > 0 && status->index == status->applied;
}

bool member_has_applied_all(const struct profile_member *m)
{
    return has_applied_all(&m->status);
}

/* True if `a` has a higher revision, although `b` has applied every entry that `a` has. */
static bool has_extra_writes(const struct member_status *a, const struct member_status *b)
{
    return has_applied_all(a) && has_applied_all(b) && a->applied <= b->applied &&
           b->revision > 0 && a->revision > b->revision;
}

bool members_hashed_alike(const struct profile_member *a, const struct profile_member *b)
{
    return a->status.hash_revision > 0 && a->status.hash_revision == b->status.hash_revision &&
           a->status.hash_compacted == b->status.hash_compacted;
}

enum comparison members_compare(const struct profile_member *left,
                                const struct profile_member *right)
{
    const struct member_status *a = &left->status;
    const struct member_status *b = &right->status;
    bool are_alike = members_hashed_alike(left, right);
    if (are_alike && (a->hash != b->hash || a->hash_revision >= MAX(a->revision, b->revision))) {
        return a->hash == b->hash ? SAME_HASH : OTHER_DATA;
    }
    /* A hash of an earlier revision says nothing about the later ones. */
    if (has_extra_writes(a, b) || has_extra_writes(b, a)) {
        return OTHER_DATA;
    }
    if (are_alike || (a->hash != 0 && a->hash == b->hash)) {
        return SAME_HASH;
    }
    bool at_same_entry = has_applied_all(a) && has_applied_all(b) && a->applied == b->applied;
    return at_same_entry && a->revision > 0 && b->revision > 0 ? SAME_REVISION : INCOMPARABLE;
}

uint64_t member_revision(const struct profile_member *m)
{
    return MAX(m->revision, m->disk.revision);
}

uint64_t highest_revision(const struct profile *p, uint32_t set)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < p->total; i++) {
        highest = MAX(highest, (set >> i & 1) != 0 ? member_revision(&p->members[i]) : 0);
    }
    return highest;
}

bool member_lacks_writes(const struct profile_member *m)
{
    /* An empty database file says nothing about the WAL beside it. */
    return member_revision(m) == 1 && (m->revision == 1 || m->origin.loss != NULL);
}

bool member_forces_new_cluster(const struct profile_member *m)
{
    const char *value = resolved_setting(m->settings, "force-new-cluster");
    return value != NULL && !setting_is_off(value);
}

static bool has_served(const struct profile_member *m)
{
    return m->origin.life != NULL && m->origin.life->has_served;
}

uint64_t member_cluster(const struct profile_member *m)
{
    if (m->status.cluster_id != 0) {
        return m->status.cluster_id;
    }
    return m->origin.life != NULL ? m->origin.life->cluster_id : 0;
}

static bool began_as(const struct profile_member *m, enum log_origin origin)
{
    return m->origin.life != NULL && m->origin.life->origin == origin;
}

/* A member that has exited at its empty start has nothing, and misleads no other. */
static bool may_have_data(const struct profile *p, const struct profile_member *m)
{
    if (profile_member_responds(m)) {
        return m->role != MEMBERSHIP_UNIDENTIFIED;
    }
    bool is_empty = m->origin.life != NULL && log_origin_is_empty(m->origin.life->origin) &&
                    !has_served(m) && log_cause_of(m->log.fatal)->needs_new_data;
    bool is_unseen = m->role == MEMBERSHIP_UNLISTED && m->log.source == NULL &&
                     m->disk.revision == 0 && !member_forces_new_cluster(&p->members[0]);
    return m->role != MEMBERSHIP_UNIDENTIFIED && !m->is_assumed && !m->disk.is_gone && !is_empty &&
           !is_unseen && (!m->never_joined || has_served(m));
}

static bool agree(const struct profile_member *a, const struct profile_member *b)
{
    enum comparison data = members_compare(a, b);
    return data == SAME_HASH ||
           (a->health == HEALTH_UP && b->health == HEALTH_UP && data == SAME_REVISION);
}

/* True if the logs show that `m` already had its present data before `emptied` lost its own. */
static bool has_kept_data(const struct profile_member *m, const struct profile_member *emptied)
{
    const struct log_life *life = m->origin.life;
    return life != NULL && m->origin.loss == NULL && life->has_served &&
           life->served_ns != LOG_NO_TIME && life->served_ns < emptied->origin.loss->from_ns &&
           (life->origin != ORIGIN_FOUNDED || emptied->origin.earlier == NULL ||
            life->from_ns <= emptied->origin.earlier->served_ns);
}

/* True if an emptied member has its data back: it agrees with a member that has kept its own, or
 * has served in a cluster whose quorum has. */
static bool is_refilled(const struct profile *p, const struct profile_member *m)
{
    size_t keepers = 0;
    for (const struct profile_member *other = p->members; other < p->members + p->count; other++) {
        if (has_kept_data(other, m) && agree(m, other)) {
            return true;
        }
        keepers += has_kept_data(other, m);
    }
    return has_served(m) && 2 * keepers > p->count;
}

/* Each of the next functions returns why the history of `a` differs from that of `b`; NULL: the
 * files do not show that. */

static const char *identity_difference(const struct profile_member *a,
                                       const struct profile_member *b)
{
    if (member_cluster(a) != 0 && member_cluster(b) != 0 &&
        member_cluster(a) != member_cluster(b)) {
        return "have different cluster IDs";
    }
    return a->id != 0 && a->id == b->id ? "run with the same member ID" : NULL;
}

static const char *leader_difference(const struct profile_member *a, const struct profile_member *b)
{
    const struct member_status *x = &a->status;
    const struct member_status *y = &b->status;
    if (a->leads && b->leads) {
        return "both lead";
    }
    if (x->leader_id != 0 && y->leader_id != 0 && x->leader_id != y->leader_id &&
        x->term == y->term) {
        return "have different leaders in the same term";
    }
    bool has_same_leader = x->leader_id != 0 && x->leader_id == y->leader_id;
    return a->health == HEALTH_FOREIGN && !has_same_leader ? "are not in one cluster" : NULL;
}

/* For an emptied member `a`. What a member has after joining is from its leader. */
static const char *loss_difference(const struct profile_member *a, const struct profile_member *b)
{
    bool has_copy =
        a->health == HEALTH_UP && b->health == HEALTH_UP &&
        (began_as(a, ORIGIN_JOINED) ||
         (began_as(b, ORIGIN_JOINED) && b->origin.life->from_ns > a->origin.loss->from_ns));
    return b->origin.loss == NULL && !has_copy && !agree(a, b)
               ? "may have different data since that start"
               : NULL;
}

static const char *origin_difference(const struct profile_member *a, const struct profile_member *b)
{
    bool are_up = a->health == HEALTH_UP && b->health == HEALTH_UP;
    if (agree(a, b)) {
        return NULL;
    }
    if (began_as(a, ORIGIN_RESTORED) && began_as(b, ORIGIN_RESTORED)) {
        uint64_t other = b->origin.life->first_revision;
        return other > 0 && a->origin.life->first_revision > other
                   ? "were restored from different backups"
                   : NULL;
    }
    if (member_forces_new_cluster(a) && b->role == MEMBERSHIP_UNLISTED) {
        return "were separated by --force-new-cluster";
    }
    bool is_left_out = (began_as(a, ORIGIN_RESTORED) || began_as(a, ORIGIN_FORCED)) &&
                       has_served(b) && b->origin.life->served_ns != LOG_NO_TIME &&
                       b->origin.life->served_ns < a->origin.life->from_ns &&
                       !(are_up && began_as(b, ORIGIN_JOINED));
    return is_left_out ? "were separated by a restore or --force-new-cluster" : NULL;
}

/* The members are asked one after the other, so the index of one that responds proves nothing. */
static bool is_ahead_of_leader(const struct profile_member *m, const struct profile_member *leader)
{
    if (!leader->leads || leader->status.index == 0 || profile_member_responds(m)) {
        return false;
    }
    return (m->log.commit_index > leader->status.index && !m->log.starts_after_status) ||
           (leader->revision > 0 && m->disk.revision > leader->revision);
}

static const char *data_difference(const struct profile_member *a, const struct profile_member *b)
{
    if (members_compare(a, b) == OTHER_DATA) {
        return "have different hashes at the same revision, or revisions that do not fit their "
               "Raft indexes";
    }
    return is_ahead_of_leader(a, b) ? "do not fit together, because the leader is behind" : NULL;
}

static bool note_difference(const struct profile *p, struct sides *sides, size_t first,
                            size_t second)
{
    static const struct {
        const char *(*test)(const struct profile_member *a, const struct profile_member *b);
        bool is_of_clusters;
        bool is_lasting;
    } kinds[] = {{identity_difference, true, true},
                 {loss_difference, true, true},
                 {origin_difference, true, true},
                 {leader_difference, true, false},
                 {data_difference, false, false}};
    for (size_t i = 0; i < 2 * COUNT(kinds); i++) {
        size_t a = i % 2 == 0 ? first : second;
        size_t b = i % 2 == 0 ? second : first;
        bool applies = kinds[i / 2].test != loss_difference ||
                       ((sides->emptied & ~sides->refilled) >> a & 1) != 0;
        const char *reason = applies ? kinds[i / 2].test(&p->members[a], &p->members[b]) : NULL;
        if (reason == NULL) {
            continue;
        }
        sides->are_clusters |= kinds[i / 2].is_of_clusters;
        sides->is_lasting |= kinds[i / 2].is_lasting;
        if (sides->reason == NULL) {
            sides->reason = text_printf(p->mem, "%s and %s %s", p->members[first].name,
                                        p->members[second].name, reason);
        }
        return true;
    }
    return false;
}

enum fit {
    FIT_NONE,
    FIT_POSSIBLE,
    FIT_SAME_REVISION,
    FIT_SAME_DATA
};

static enum fit fit_of(const struct profile *p, struct sides *sides, size_t side, size_t member)
{
    const struct profile_member *m = &p->members[member];
    enum fit fit = FIT_POSSIBLE;
    for (size_t i = 0; i < p->total; i++) {
        if ((sides->sets[side] >> i & 1) == 0) {
            continue;
        }
        if (note_difference(p, sides, i, member)) {
            return FIT_NONE;
        }
        if (agree(&p->members[i], m)) {
            fit = FIT_SAME_DATA;
        } else if (m->revision > 0 && m->revision == p->members[i].revision) {
            fit = MAX(fit, FIT_SAME_REVISION);
        }
    }
    return fit;
}

struct sides profile_sides(const struct profile *p)
{
    struct sides sides = {0};
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *m = &p->members[i];
        if (!may_have_data(p, m)) {
            continue;
        }
        if (m->origin.loss != NULL) {
            sides.emptied |= 1U << i;
            sides.refilled |= is_refilled(p, m) ? 1U << i : 0;
        }
        size_t best = sides.count;
        enum fit best_fit = FIT_NONE;
        for (size_t side = 0; side < sides.count; side++) {
            enum fit fit = fit_of(p, &sides, side, i);
            best = fit > best_fit ? side : best;
            best_fit = MAX(best_fit, fit);
        }
        sides.count = MAX(sides.count, best + 1);
        sides.sets[best] |= 1U << i;
        sides.all |= 1U << i;
    }
    return sides;
}

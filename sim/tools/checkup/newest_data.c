/* Chooses the member from which a cluster without a quorum is rebuilt. Any other than the one with
 * the newest data loses acknowledged writes. */
#include "state_impl.h"

/* How far a member has got. A number is 0 while it is unknown. */
struct progress_mark {
    uint64_t revision;
    uint64_t index;      /* committed */
    bool index_is_exact; /* otherwise it may be higher */
};

static struct progress_mark progress_of(const struct profile_member *m)
{
    /* The commit index in its log is that of a WAL which it can no longer apply. */
    if (cause_needs_replacement(m) && !profile_member_responds(m)) {
        return (struct progress_mark){.revision = m->disk.revision};
    }
    return (struct progress_mark){
        .revision = MAX(m->revision, m->disk.revision),
        .index = m->status.present ? m->status.index : m->log.commit_index,
        .index_is_exact = m->status.present ? m->status.index > 0
                                            : m->log.commit_index > 0 && !m->log.has_advanced};
}

/* True if the files prove that `m` has all the writes of `other`. */
static bool covers(const struct profile_member *m, const struct profile_member *other)
{
    const struct progress_mark a = progress_of(m);
    const struct progress_mark b = progress_of(other);
    bool has_indexes = a.index_is_exact && b.index_is_exact;
    if (a.revision > 0 && b.revision > 0 && (a.revision != b.revision || !has_indexes)) {
        return a.revision >= b.revision;
    }
    return b.index_is_exact && a.index >= b.index;
}

bool member_may_have_database(const struct profile *p, const struct profile_member *m)
{
    enum log_sign sign = cause_sign(p, m);
    return !m->disk.is_gone &&
           ((sign != SIGN_DATA_LOST && sign != SIGN_DATABASE_CORRUPT) || m->disk.revision > 1);
}

static uint32_t members_with_data(const struct profile *p)
{
    uint32_t set = 0;
    for (size_t i = 0; i < p->total && p->members[i].role <= MEMBERSHIP_LEARNER; i++) {
        const struct profile_member *m = &p->members[i];
        bool is_stranger = m->never_joined || m->health == HEALTH_FOREIGN ||
                           cause_sign(p, m) == SIGN_CLUSTER_MISMATCH;
        if (!is_stranger && member_may_have_database(p, m)) {
            set |= 1U << i;
        }
    }
    return set;
}

/* Returns those of the set that may have writes which `m` lacks. */
static uint32_t rivals_of(const struct profile *p, const struct profile_member *m, uint32_t set)
{
    uint32_t rivals = 0;
    for (size_t i = 0; i < p->total; i++) {
        if ((set >> i & 1) != 0 && &p->members[i] != m && !covers(m, &p->members[i])) {
            rivals |= 1U << i;
        }
    }
    return rivals;
}

/* Returns the member of the set that has no rival in it, best one that responds; NULL: none. */
static const struct profile_member *newest_of(const struct profile *p, uint32_t set)
{
    const struct profile_member *best = NULL;
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *m = &p->members[i];
        if ((set >> i & 1) != 0 && rivals_of(p, m, set) == 0 &&
            (best == NULL || (profile_member_is_silent(best) && !profile_member_is_silent(m)))) {
            best = m;
        }
    }
    return best;
}

static void advise_evidence(struct advice *a, const struct profile_member *newest, uint32_t set)
{
    const struct profile *p = a->profile;
    struct buf text = {.mem = p->mem};
    for (size_t i = 0; i < p->total; i++) {
        const struct progress_mark at = progress_of(&p->members[i]);
        if ((set >> i & 1) == 0) {
            continue;
        }
        buf_printf(&text, "%s%s is at", text.len > 0 ? "; " : "", p->members[i].name);
        if (at.revision > 0) {
            buf_printf(&text, " revision %llu%s", (unsigned long long)at.revision,
                       at.index > 0 ? " and" : "");
        }
        if (at.index > 0) {
            buf_printf(&text, " commit index %llu%s", (unsigned long long)at.index,
                       at.index_is_exact ? "" : " or later");
        }
    }
    advise(a, "Use the data of %s, which is the newest: %s.", newest->name, buf_cstr(&text));
}

/* A running etcd locks its database, so a copy is read. */
static void advise_measurement(struct advice *a, const struct profile_member *m)
{
    if (m->status.present && a->profile->lacks_users) {
        advise(a, "Append the status of %s to the file `status`.", m->name);
        advise_etcdctl(a, m, "endpoint status -w json");
        return;
    }
    advise(a, "On %s, print the revision of its data, and save the output as %s/revision.%s",
           m->name, m->lacks_name ? "NAME" : m->name,
           m->lacks_name ? " Replace NAME with the member's name. Put the directory NAME beside "
                           "the file `status`, and pass their parent directory to the next checkup."
                         : "");
    advise_data_directory(a, m, false);
    advise_command(a, "f=$(mktemp) && cp \"$d/member/snap/db\" \"$f\"");
    advise_command(a, "%s snapshot status -w json \"$f\" && rm \"$f\"", advice_snapshot_tool(a));
}

static void advise_search(struct advice *a, uint32_t set)
{
    const struct profile *p = a->profile;
    advise(a,
           "Find out which of %s has the newest data; a restore from another one loses writes. If "
           "etcd has crashed on one and not run since, first let it run with its data for ten "
           "seconds, so that it applies its WAL. Start none whose WAL files are missing.",
           profile_names(p, set));
    for (size_t i = 0; i < p->total; i++) {
        if ((set >> i & 1) != 0 && progress_of(&p->members[i]).revision == 0) {
            advise_measurement(a, &p->members[i]);
        }
    }
    advise(a, "For a member whose disk is lost, write the word gone into that file. Then run the "
              "checkup again: it prints the recovery.");
}

/* True if the files show that one of the set has writes which `m` lacks. */
static bool is_behind(const struct profile *p, const struct profile_member *m, uint32_t set)
{
    for (size_t i = 0; i < p->total; i++) {
        const struct progress_mark own = progress_of(m);
        const struct progress_mark other = progress_of(&p->members[i]);
        bool is_ahead = own.revision > 0 && other.revision > 0
                            ? other.revision > own.revision
                            : own.index > 0 && other.index > own.index;
        if ((set >> i & 1) != 0 && is_ahead) {
            return true;
        }
    }
    return false;
}

/* The log of a member that has lost its WAL says nothing about its database. */
static void advise_recovery_from_backup(struct advice *a)
{
    const struct profile *p = a->profile;
    uint32_t unmeasured = 0;
    for (size_t i = 0; i < p->count; i++) {
        const struct profile_member *m = &p->members[i];
        if (cause_sign(p, m) == SIGN_DATA_LOST && !m->disk.is_gone && m->disk.revision == 0) {
            unmeasured |= 1U << i;
        }
    }
    if (unmeasured != 0) {
        advise_search(a, unmeasured);
        advise_if(a, "Only if no member has a database with your keys, restore a backup:");
    }
    advise_recovery(a, &p->members[0], true);
}

void advise_recovery_from_side(struct advice *a, uint32_t side)
{
    const struct profile *p = a->profile;
    for (size_t i = 0; i < p->total; i++) {
        side &= member_may_have_database(p, &p->members[i]) ? UINT32_MAX : ~(1U << i);
    }
    const struct profile_member *newest = newest_of(p, side);
    if (newest == NULL) {
        advise_search(a, side);
        return;
    }
    if (side != advice_bit(a, newest)) {
        advise_evidence(a, newest, side);
    }
    advise_recovery(a, newest, false);
}

void advise_recovery_from_newest(struct advice *a)
{
    const struct profile *p = a->profile;
    uint32_t set = members_with_data(p);
    const struct profile_member *newest = newest_of(p, set);
    uint32_t responding = 0;
    if (set == 0) {
        advise_recovery_from_backup(a);
        return;
    }
    if (newest != NULL) {
        if (set != advice_bit(a, newest)) {
            advise_evidence(a, newest, set);
        }
        advise_recovery(a, newest, false);
        if (set == advice_bit(a, newest) && cause_needs_replacement(newest)) {
            advise_if(a, "Only if the database of %s cannot be restored, restore a backup:",
                      newest->name);
            advise_recovery(a, newest, true);
        }
        return;
    }
    advise_search(a, set);
    /* Often the other machines are destroyed, and the operator knows it. */
    for (size_t i = 0; i < p->total; i++) {
        responding |= profile_member_responds(&p->members[i]) ? set & 1U << i : 0;
    }
    newest = newest_of(p, responding);
    if (newest != NULL && !is_behind(p, newest, set)) {
        advise_if(a, "Only if the data of %s is lost for good, rebuild the cluster from %s:",
                  profile_names(p, rivals_of(p, newest, set)), newest->name);
        advise_recovery(a, newest, false);
    }
}

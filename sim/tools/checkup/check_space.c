/* Findings about the quota and the disks. A full database has several causes, each with its own
 * cure. */
#include "base/text.h"
#include "state_impl.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

enum filling {
    FILLED_NO_MORE,
    FILLED_BY_LOW_QUOTA, /* one member has a lower quota than the others */
    FILLED_BY_FREE_PAGES,
    FILLED_BY_KEYS,
    FILLED_BY_UNKNOWN
};

static uint64_t quota_of(const struct profile *p, const struct profile_member *m)
{
    return m->quota_bytes > 0 ? m->quota_bytes : p->quota_bytes;
}

static double percent(uint64_t part, uint64_t whole)
{
    return 100.0 * (double)part / (double)whole;
}

/* Returns the member that is closest to its quota. */
static struct profile_member fullest(const struct profile *p)
{
    struct profile_member worst = {.name = "the backup", .quota_bytes = p->quota_bytes};
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *m = &p->members[i];
        if (m->health != HEALTH_FOREIGN &&
            percent(m->bytes, quota_of(p, m)) > percent(worst.bytes, worst.quota_bytes)) {
            worst = *m;
            worst.quota_bytes = quota_of(p, m);
        }
    }
    worst.bytes = worst.bytes > 0 ? worst.bytes : p->backup.bytes;
    return worst;
}

static uint64_t largest_quota(const struct profile *p)
{
    uint64_t largest = 0;
    for (size_t i = 0; i < p->count; i++) {
        largest = MAX(largest, p->members[i].quota_bytes);
    }
    return largest;
}

/* Kubernetes compacts through its API server. */
static bool compacts_itself(const struct profile *p)
{
    return p->kubernetes ||
           !setting_is_off(settings_value(p->settings, "auto-compaction-retention"));
}

static enum filling filling_of(const struct profile *p, const struct profile_member *m)
{
    if (m->bytes == 0 || (p->quota_assumed && p->no_space_alarm)) {
        return FILLED_BY_UNKNOWN;
    }
    if (percent(m->bytes, m->quota_bytes) < THRESHOLD_QUOTA_PERCENT) {
        return FILLED_NO_MORE;
    }
    if (largest_quota(p) / 2 >= m->quota_bytes) {
        return FILLED_BY_LOW_QUOTA;
    }
    bool has_room = percent(m->used_bytes, m->quota_bytes) < THRESHOLD_QUOTA_PERCENT * 0.9;
    if (m->used_bytes > 0 &&
        (has_room || percent(m->used_bytes, m->bytes) < THRESHOLD_IN_USE_PERCENT)) {
        return FILLED_BY_FREE_PAGES;
    }
    /* A few revisions can be most of the bytes, and many can be few, so their number tells nothing
     * unless there is none to compact. The advised compaction leaves one old revision. */
    bool has_no_history = m->compacted > 1 && m->revision > 0 && m->revision <= m->compacted + 1;
    return has_no_history && m->used_bytes > 0 ? FILLED_BY_KEYS : FILLED_BY_UNKNOWN;
}

bool space_is_reclaimable(const struct profile *p)
{
    const struct profile_member m = fullest(p);
    enum filling filling = filling_of(p, &m);
    return (filling == FILLED_BY_UNKNOWN && m.bytes > 0) || filling == FILLED_BY_FREE_PAGES;
}

static void advise_disarm(struct advice *a)
{
    if (a->profile->corrupt_alarm) {
        advise(a, "Repair the corruption before you disarm: `alarm disarm` clears both alarms.");
        return;
    }
    advise(a, "Clear the alarm%s.",
           a->profile->no_space_alarm ? "" : ", if `alarm list` shows NOSPACE and nothing else");
    advise_etcdctl(a, profile_contact(a->profile, NULL), "alarm disarm");
}

static void advise_quota(struct advice *a, uint64_t bytes)
{
    advise_rollout(a, "set %s. Each needs that much memory, and twice as much disk.",
                   advice_setting(a, NULL, "quota-backend-bytes",
                                  text_printf(a->profile->mem, "%lld", (long long)bytes)));
}

/* Returns 0 if the quota is already near the largest that etcd recommends. */
static uint64_t higher_quota(const struct profile_member *m)
{
    uint64_t needed = MAX(m->quota_bytes, m->bytes);
    if (needed >= THRESHOLD_QUOTA_GIB * GIB / 10 * 9) {
        return 0;
    }
    return MIN(2 * ((needed + MIB - 1) / MIB * MIB), THRESHOLD_QUOTA_GIB * GIB);
}

static void advise_room_for_keys(struct advice *a, const struct profile_member *m)
{
    if (higher_quota(m) == 0) {
        advise(
            a,
            "Delete keys that you no longer need, which works during the alarm too. etcd advises "
            "against a quota over %d GiB.",
            THRESHOLD_QUOTA_GIB);
        advise_compaction(a);
        advise_defragmentation(a);
    } else {
        advise_quota(a, higher_quota(m));
    }
}

static void advise_auto_compaction(struct advice *a)
{
    if (a->profile->kubernetes) {
        advise(a, "Check that the API servers compact: --etcd-compaction-interval must not be 0.");
    } else if (compacts_itself(a->profile)) {
        advise(a, "If that has freed much, lower auto-compaction-retention.");
    } else {
        advise(a, "So that it does not recur, give every member %s and %s at its next restart.",
               advice_setting(a, NULL, "auto-compaction-mode", "periodic"),
               advice_setting(a, NULL, "auto-compaction-retention", "1h"));
    }
}

/* A higher quota ends the alarm whatever fills the database, and keeps the old revisions. */
static void advise_quota_before_compaction(struct advice *a, const struct profile_member *m)
{
    advise_backup(a, profile_contact(a->profile, NULL));
    advise_quota(a, higher_quota(m));
    advise_disarm(a);
    advise(a, "Find out whether old revisions or live keys grow, or the database fills up again.");
    advise_if(a, "Only if the members lack the memory or disk for that, or to free space later:");
    advise_backup(a, profile_contact(a->profile, NULL));
    advise_compaction(a);
    advise_defragmentation(a);
    advise_disarm(a);
    advise_auto_compaction(a);
}

static void advise_space(struct advice *a, const struct profile_member *m, enum filling filling,
                         bool is_full)
{
    bool compacts = filling == FILLED_BY_UNKNOWN;
    bool may_raise_quota = compacts && a->profile->no_space_alarm && higher_quota(m) > 0;
    if (may_raise_quota && !a->profile->quota_assumed) {
        advise_quota_before_compaction(a, m);
        return;
    }
    if (may_raise_quota) {
        advise(a, "If clients need old revisions, raise quota-backend-bytes instead of the steps "
                  "below, which loses nothing. A new checkup with the metrics shows how.");
    }
    if (filling != FILLED_NO_MORE) {
        advise_backup(a, profile_contact(a->profile, NULL));
    }
    if (compacts) {
        advise_compaction(a);
    }
    if (compacts || filling == FILLED_BY_FREE_PAGES) {
        advise_defragmentation(a);
    } else if (filling == FILLED_BY_KEYS) {
        advise_room_for_keys(a, m);
    } else if (filling == FILLED_BY_LOW_QUOTA) {
        advise_quota(a, largest_quota(a->profile));
    }
    if (is_full) {
        advise_disarm(a);
    }
    if (compacts) {
        advise_auto_compaction(a);
    } else if (filling == FILLED_BY_KEYS) {
        advise(a, "Find the client that creates the keys, or the database fills up again.");
    }
    if (compacts || filling == FILLED_NO_MORE) {
        advise_if(a, "Only if it is still full after that, because live keys fill it:");
        if (compacts && !a->profile->quota_assumed) {
            advise_room_for_keys(a, m);
            advise_disarm(a);
        } else {
            advise(a, "Delete keys or raise quota-backend-bytes. A new checkup with the metrics "
                      "shows the steps.");
        }
    }
}

static void report_quota(struct cluster_state *s, const struct profile_member *m)
{
    static const char *const causes[] = {[FILLED_NO_MORE] = ", although there is room again",
                                         [FILLED_BY_LOW_QUOTA] = ": one member has a lower quota",
                                         [FILLED_BY_FREE_PAGES] = ": the file is fragmented",
                                         [FILLED_BY_KEYS] = ": live keys take the space",
                                         [FILLED_BY_UNKNOWN] = ""};
    const struct profile *p = s->profile;
    enum filling filling = filling_of(p, m);
    double share = percent(m->bytes, m->quota_bytes);
    bool is_full = p->no_space_alarm || share >= THRESHOLD_QUOTA_ALERT_PERCENT;
    struct state_finding *f;
    if (p->no_space_alarm) {
        f = finding_add(s, CHECK_NO_SPACE, SEVERITY_CRITICAL, "the NOSPACE alarm blocks writes%s",
                        causes[filling]);
    } else {
        f = finding_add(s, CHECK_LOW_SPACE, is_full ? SEVERITY_CRITICAL : SEVERITY_WARNING,
                        "you use %llu%% of the quota%s", (unsigned long long)MIN(share, 1e6),
                        causes[filling]);
    }
    if (m->bytes > 0) {
        finding_explain(f, "The database of %s has %s, and the quota is %s%s.", m->name,
                        checkup_size(s->mem, m->bytes), p->quota_assumed ? "assumed to be " : "",
                        checkup_size(s->mem, m->quota_bytes));
    }
    if (m->used_bytes > 0) {
        finding_explain(f, "%s are in use.", checkup_size(s->mem, m->used_bytes));
    }
    if (m->compacted > 0 && m->revision >= m->compacted && m->metrics.keys > 0) {
        finding_explain(f, "Keys: %llu; revisions not compacted: %llu.",
                        (unsigned long long)m->metrics.keys,
                        (unsigned long long)(m->revision - m->compacted));
    }
    if (filling == FILLED_BY_KEYS) {
        finding_explain(f, "Compaction and defragmentation alone will not help.");
    } else if (filling == FILLED_BY_UNKNOWN) {
        finding_explain(f, "The files cannot tell whether old revisions or live keys fill it.");
    }
    advise_space(&f->advice, m, filling, is_full);
}

static void check_database(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const struct profile_member m = fullest(p);
    uint64_t free_bytes = m.bytes - MIN(m.bytes, m.used_bytes);
    /* A database cannot grow far beyond its quota, so the assumed one is then wrong. */
    bool has_other_quota = p->quota_assumed && percent(m.bytes, m.quota_bytes) > 110;
    if (p->no_space_alarm ||
        (percent(m.bytes, m.quota_bytes) >= THRESHOLD_QUOTA_PERCENT && !has_other_quota)) {
        report_quota(s, &m);
    } else if (m.compacted == 1 && m.revision > THRESHOLD_REVISIONS) {
        struct state_finding *f = finding_add(s, CHECK_NO_COMPACTION, SEVERITY_WARNING,
                                              "your history was never compacted");
        finding_explain(f, "etcd keeps all %llu revisions, and grows until it reaches its quota.",
                        (unsigned long long)m.revision);
        advise_compaction(&f->advice);
        advise_auto_compaction(&f->advice);
    } else if (m.used_bytes > 0 && percent(m.used_bytes, m.bytes) < THRESHOLD_IN_USE_PERCENT &&
               free_bytes > MIN(THRESHOLD_FREE_MIB * MIB, m.quota_bytes / 4)) {
        struct state_finding *f =
            finding_add(s, CHECK_FRAGMENTED, SEVERITY_WARNING,
                        "the database is fragmented: %s of %s are in use",
                        checkup_size(s->mem, m.used_bytes), checkup_size(s->mem, m.bytes));
        finding_explain(
            f,
            "etcd reuses free pages, but they count against the quota and enlarge each snapshot.");
        advise_backup(&f->advice, profile_contact(p, NULL));
        advise_defragmentation(&f->advice);
    }
}

bool disk_lacks_room(const struct profile_member *m)
{
    return profile_member_available(m) && m->disk.bytes > 0 &&
           m->disk.free_bytes < m->used_bytes + THRESHOLD_WAL_MB * UINT64_C(1000000);
}

void assess_space(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    check_database(s);
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *m = &p->members[i];
        if (disk_lacks_room(m)) {
            struct state_finding *f = finding_add(s, CHECK_DISK_SPACE, SEVERITY_CRITICAL,
                                                  "the disk of %s has only %s free", m->name,
                                                  checkup_size(s->mem, m->disk.free_bytes));
            finding_explain(f, "A new WAL file, a snapshot or a defragmentation can fill it, and "
                               "etcd then exits.");
            advise(&f->advice, "Free or enlarge that volume. Delete nothing under member/.");
        }
    }
}

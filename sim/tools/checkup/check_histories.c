/* The finding about members whose data has different histories, or that have lost their data. etcd
 * cannot merge histories, so the operator chooses one, unless only one has had a write. */
#include "base/text.h"
#include "state_impl.h"

#define EACH_MEMBER(m, p, set)                                                              \
    for (const struct profile_member *m = (p)->members; m < (p)->members + (p)->total; m++) \
        if (((set) >> (m - (p)->members) & 1) != 0)

static bool is_single(uint32_t set)
{
    return __builtin_popcount(set) == 1;
}

static uint32_t members_in(const struct profile *p, enum health health)
{
    uint32_t set = 0;
    for (size_t i = 0; i < p->total; i++) {
        set |= p->members[i].health == health ? 1U << i : 0;
    }
    return set;
}

static const char *side_names(const struct profile *p, const struct sides *sides)
{
    struct buf out = {.mem = p->mem};
    for (size_t i = 0; i < sides->count; i++) {
        buf_printf(&out, "%s%s", i > 0 ? " | " : "", profile_names(p, sides->sets[i]));
    }
    return buf_cstr(&out);
}

static const char *loss_title(const struct profile *p, const struct sides *sides)
{
    bool are_empty = true;
    EACH_MEMBER (m, p, sides->emptied) {
        are_empty &= log_origin_is_empty(m->origin.loss->origin);
    }
    uint32_t others = 0;
    for (size_t i = 0; i < sides->count; i++) {
        others |= (sides->sets[i] & sides->emptied & ~sides->refilled) == 0
                      ? sides->sets[i] & ~sides->emptied
                      : 0;
    }
    others = sides->count > 1 ? others : 0;
    return text_printf(p->mem, "%s started again %s%s", profile_names(p, sides->emptied),
                       are_empty ? "without data" : "with older data or none",
                       others != 0 ? text_printf(p->mem, ", and %s may have the only copy",
                                                 profile_names(p, others))
                                   : "");
}

/* True if the files show a loss of data only for a minority, and no difference now. */
static bool is_minor_loss(const struct profile *p, const struct sides *sides)
{
    return sides->count == 1 && 2 * (size_t)__builtin_popcount(sides->emptied) < p->count &&
           (sides->refilled == sides->emptied || (sides->all & ~members_in(p, HEALTH_UP)) == 0);
}

/* True if that minority has its data back, from members whose logs show that they kept theirs. */
static bool is_repaired(const struct profile *p, const struct sides *sides)
{
    return is_minor_loss(p, sides) && sides->refilled == sides->emptied;
}

static struct state_finding *add_finding(struct cluster_state *s, const struct sides *sides)
{
    const struct profile *p = s->profile;
    uint32_t foreign = members_in(p, HEALTH_FOREIGN);
    bool all_lead = sides->count > 1;
    EACH_MEMBER (m, p, sides->all) {
        all_lead &= m->leads;
    }
    if (foreign != 0 && !p->is_split_evenly && !all_lead) {
        return finding_add(s, CHECK_SPLIT_BRAIN, SEVERITY_CRITICAL, "split brain: %s %s",
                           profile_names(p, foreign),
                           is_single(foreign) ? "runs as a separate cluster"
                                              : "run apart from the cluster");
    }
    if (foreign != 0) {
        return finding_add(s, CHECK_SPLIT_BRAIN, SEVERITY_CRITICAL,
                           "split brain: %s are not one cluster",
                           profile_names(p, all_lead ? sides->all : foreign));
    }
    /* Operators accept a past loss for good, so a present difference has another name. */
    if (sides->count > 1 && sides->emptied != sides->refilled) {
        return finding_add(s, CHECK_SPLIT_BRAIN, SEVERITY_CRITICAL, "%s", loss_title(p, sides));
    }
    if (sides->count == 1) {
        return finding_add(s, is_repaired(p, sides) ? CHECK_REFILLED_MEMBER : CHECK_LOST_DATA,
                           is_minor_loss(p, sides) ? SEVERITY_WARNING : SEVERITY_CRITICAL, "%s",
                           loss_title(p, sides));
    }
    if (sides->are_clusters) {
        return finding_add(s, CHECK_SPLIT_BRAIN, SEVERITY_CRITICAL, "split histories: %s",
                           sides->reason);
    }
    return finding_add(s, CHECK_CORRUPT, SEVERITY_CRITICAL, "%sthe members have different data: %s",
                       p->corrupt_alarm ? "the CORRUPT alarm blocks requests; " : "",
                       side_names(p, sides));
}

static void explain(struct state_finding *f, const struct sides *sides)
{
    const struct profile *p = f->advice.profile;
    if (sides->count > 1) {
        finding_explain(
            f,
            "%s. What a client sees depends on its endpoint, and neither a majority nor an "
            "ID shows which side has your keys.",
            sides->reason);
    } else if (is_repaired(p, sides)) {
        finding_explain(
            f, "The other members have kept theirs, and the files show no difference now.");
    } else if (is_minor_loss(p, sides)) {
        finding_explain(
            f, "The members do not differ now, but no log shows that another one has "
               "kept its data. If a quorum has lost it, all keys from before are missing.");
    } else if (sides->emptied != 0) {
        finding_explain(f,
                        "Keys from before that start may be missing, however healthy etcd looks.");
    }
    explain_copies(f);
    EACH_MEMBER (m, p, UINT32_MAX) {
        if (!profile_member_available(m) && !profile_member_responds(m)) {
            finding_explain(f, "\n%s.", cause_title(p, m));
            cause_explain(f, m);
        }
    }
}

static void advise_second_sample(struct advice *a, const struct sides *sides)
{
    uint32_t responding = 0;
    EACH_MEMBER (m, a->profile, sides->all) {
        responding |= m->status.present ? advice_bit(a, m) : 0;
    }
    if (!sides->is_lasting && __builtin_popcount(responding) > 1) {
        advise(
            a,
            "Ask again, because an election, a write or a compaction can make members differ for "
            "a moment. If they now have one leader and one hash, stop here.");
        advise_asking_each(a, responding, "said", "endpoint status -w json");
        advise_asking_each(a, responding, "hashes", "endpoint hashkv -w json");
        advise_command(a, "echo \"$said\" && echo \"$hashes\"");
    }
}

/* Adds the steps that keep this side, if the members outside of it have never had a write, and can
 * simply join it. Returns false otherwise. */
static bool advise_joining(struct advice *a, uint32_t side, uint32_t others)
{
    const struct profile *p = a->profile;
    uint32_t serving = side & members_in(p, HEALTH_UP) & ((1U << p->count) - 1);
    const struct profile_member *stray = &p->members[__builtin_ctz(others)];
    bool has_quorum = p->has_leader && 2 * (size_t)__builtin_popcount(serving) > p->count;
    if (!is_single(others) || !member_lacks_writes(stray) || member_forces_new_cluster(stray) ||
        p->corrupt_alarm || (!stray->never_joined && (!has_quorum || p->count == 1))) {
        return false;
    }
    const struct profile_member *via = &p->members[__builtin_ctz(has_quorum ? serving : side)];
    if (cause_needs_replacement(via) && !profile_member_responds(via)) {
        return false;
    }
    advise(a, "The next steps keep the data of %s, because %s has never had a write.",
           profile_names(p, side), stray->name);
    a->effects.reference = via;
    a->effects.assumes_no_data = true;
    if (!stray->never_joined) {
        advise_replacement(a, stray);
        return true;
    }
    if (!profile_member_responds(via)) {
        cause_advise(a, via);
    }
    advise_first_join(a, stray);
    advise_wait(a, stray->role == MEMBERSHIP_VOTER ? stray : via);
    return true;
}

static void advise_one_history(struct advice *a, const struct sides *sides)
{
    advise_second_sample(a, sides);
    for (size_t i = 0; i < sides->count; i++) {
        if (advise_joining(a, sides->sets[i], sides->all & ~sides->sets[i])) {
            return;
        }
    }
    advise_recovery(a, RECOVERY_OF_HISTORIES);
}

static void advise_accepting_loss(struct advice *a)
{
    advise(
        a,
        "The logs will go on showing that start. Once the cluster has your keys, or you can do "
        "without them, pass `--accept lost-data`. Drop it again when those logs are gone, because "
        "it also hides a later loss.");
}

/* If only some voters went back to their earlier directories, the others could overwrite them. */
static void advise_earlier_directories(struct advice *a)
{
    const struct profile *p = a->profile;
    struct buf list = {.mem = p->mem};
    for (const struct profile_member *m = p->members; m < p->members + p->count; m++) {
        if (m->origin.earlier_data_dir == NULL || m->origin.loss == NULL ||
            origin_is_back_in_directory(m)) {
            return;
        }
        buf_printf(&list, "%s%s on %s", text_comma(list.len), m->origin.earlier_data_dir, m->name);
    }
    advise(
        a,
        "Look at the earlier data-dir with the script `read-copy` of the checkup's guide: %s. If "
        "it has your keys, you need no restore: stop every member, set data-dir back on each, and "
        "only then start them. The writes since the change stay in the present data-dir.",
        buf_cstr(&list));
}

static void advise_search_for_lost_data(struct advice *a, uint32_t emptied, bool is_logged)
{
    advise(a,
           "Keep every data directory, and look for the earlier data of %s: a volume that is not "
           "mounted, another data-dir, or a backup.",
           profile_names(a->profile, emptied));
    advise_earlier_directories(a);
    if (is_logged) {
        advise_accepting_loss(a);
    }
    advise_if(a, "Only if you want to rebuild the cluster from what you find:");
    advise_recovery(a, RECOVERY_OF_HISTORIES);
}

/* Reports the members outside of `reported` whose revision went back, as after a restore. */
static void check_revisions(struct cluster_state *s, uint32_t reported)
{
    const struct profile *p = s->profile;
    uint32_t set = 0;
    EACH_MEMBER (m, p, ~reported) {
        set |= m->origin.drop.from > 0 ? 1U << (m - p->members) : 0;
    }
    if (set == 0) {
        return;
    }
    const struct profile_member *first = &p->members[__builtin_ctz(set)];
    const struct revision_drop *drop = &first->origin.drop;
    struct state_finding *f = finding_add(
        s, CHECK_LOST_DATA, SEVERITY_CRITICAL, "the %srevision of %s went back from %llu to %llu",
        drop->is_of_compaction ? "compacted " : "", first->name, (unsigned long long)drop->from,
        (unsigned long long)drop->to);
    f->is_of_histories = true;
    if (drop->is_of_compaction) {
        finding_explain(f, "Its data is from before a compaction that it has logged, so later "
                           "writes may be missing, however healthy etcd looks.");
    } else {
        finding_explain(
            f,
            "The writes after revision %llu may be missing, however healthy etcd looks, "
            "and there may have been more than the log shows.",
            (unsigned long long)drop->to);
    }
    explain_copies(f);
    advise_search_for_lost_data(&f->advice, set, true);
}

static void check_backup(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    if (p->backup.records > 0 && p->has_leader && highest_revision(p, UINT32_MAX) == 1) {
        struct state_finding *f = finding_add(s, CHECK_LOST_DATA, SEVERITY_CRITICAL,
                                              "the cluster is empty, but its backup has keys");
        f->is_of_histories = true;
        explain_copies(f);
        if (p->lacks_voters) {
            advise_collection(&f->advice);
        } else {
            advise_search_for_lost_data(&f->advice, (1U << p->count) - 1, false);
        }
    }
}

static bool any_member_was_asked(const struct profile *p)
{
    for (size_t i = 0; i < p->total; i++) {
        if (profile_member_responds(&p->members[i]) || p->members[i].status.failed) {
            return true;
        }
    }
    return false;
}

bool assess_histories(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const struct sides sides = profile_sides(p);
    if (sides.count < 2 && sides.emptied == 0 && members_in(p, HEALTH_FOREIGN) == 0) {
        check_revisions(s, 0);
        check_backup(s);
        return false;
    }
    struct state_finding *f = add_finding(s, &sides);
    struct advice *a = &f->advice;
    f->is_of_histories = true;
    explain(f, &sides);
    if (is_repaired(p, &sides)) {
        advise(
            a,
            "Find out why the data of %s was missing, because a quorum that loses its data loses "
            "every key. Then pass `--accept refilled-member`.",
            profile_names(p, sides.emptied));
        check_revisions(s, sides.emptied);
        return false;
    }
    if (is_minor_loss(p, &sides)) {
        advise(a,
               "Run the checkup again with the logs of all members from before that start, or "
               "look for a key from that time. If it is missing, stop the clients, keep every "
               "data directory, and look for a volume that is not mounted, or another data-dir.");
        advise_accepting_loss(a);
        return false;
    }
    if (!any_member_was_asked(p) || p->lacks_voters) {
        advise(a, "Start, restart or remove no member, and keep every data directory.");
        advise_collection(a);
    } else if (sides.count > 1) {
        advise_one_history(a, &sides);
    } else if (sides.emptied != 0) {
        advise_search_for_lost_data(a, sides.emptied, true);
    } else {
        advise_recovery(a, RECOVERY_OF_HISTORIES);
    }
    return sides.count > 1;
}

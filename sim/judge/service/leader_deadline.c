/* Compares the answers of members with what the oracle says about the present leader
 * (oracle_present): while it leads a quorum without faults, each write that one of these members
 * has accepted must be answered in time. This judges the writes of every client, whatever member
 * the client has chosen. */
#include "impl.h"

#include "base/duration.h"

#define GRPC_UNAVAILABLE 14

static void fail_write(struct service_judges *judges, const struct accepted *a, const char *what)
{
    struct buf text;
    char within[32];
    buf_init(&text, judges->journal->mem);
    duration_format(within, sizeof(within), a->delay_ns + a->extra_ns);
    const char *first = journal_text(judges->journal, "%s %s a write that MUST pass",
                                     judges->journal->members[a->member].spec->name, what);
    buf_add_str(&text, "accepted ");
    format_time(judges->journal, a->call_ns, &text);
    buf_printf(&text, ", due within %s, leader %s", within,
               judges->journal->members[judges->facts->leader.now.leader].spec->name);
    rule_broken(judges->journal, RULE_WRITE_DEADLINE,
                (struct breach){.what = first, .details = buf_cstr(&text)});
}

static bool is_late(const struct accepted *a, int64_t now_ns)
{
    return now_ns - a->call_ns > a->delay_ns + a->extra_ns;
}

void deadline_check(struct service_judges *judges)
{
    int64_t now_ns = journal_now(judges->journal);
    for (size_t i = 0; i < judges->accepted.count; i++) {
        struct accepted *a = &judges->accepted.items[i];
        if (!is_late(a, now_ns)) {
            continue;
        }
        /* The extra time grows for as long as a slow processor delays a deletion. */
        a->extra_ns = facts_deletion_ns(judges->facts, a->member, a->call_ns, now_ns) + a->level_ns;
        if (is_late(a, now_ns)) {
            fail_write(judges, a, "has not answered");
            judges->accepted.count = 0;
        } else if (!a->extended) {
            a->extended = true;
            rule_excused(judges->journal, RULE_WRITE_DEADLINE,
                         a->level_ns > 0 ? EXCUSE_FEATURE_LEVEL : EXCUSE_LARGE_DELETION);
        }
    }
}

/* Keeps the writes that still must be answered: the leader, the member that has accepted the write,
 * and further members, together a quorum, were prompt all the time since then. */
static void narrow(struct service_judges *judges, const struct present_leader *leader)
{
    size_t quorum = oracle_quorum(judges->journal->members[leader->now.leader].config.voter_count);
    size_t kept = 0;
    for (size_t i = 0; i < judges->accepted.count; i++) {
        struct accepted a = judges->accepted.items[i];
        uint64_t needed = bit(a.member) | bit(leader->now.leader);
        a.set &= leader->now.set;
        a.delay_ns = a.delay_ns > leader->delay_ns ? a.delay_ns : leader->delay_ns;
        if ((a.set & needed) == needed && (size_t)__builtin_popcountll(a.set) >= quorum) {
            judges->accepted.items[kept++] = a;
        }
    }
    judges->accepted.count = kept;
}

void deadline_update(struct service_judges *judges)
{
    if (judges->facts->leader.stays) {
        narrow(judges, &judges->facts->leader);
    } else {
        judges->accepted.count = 0;
    }
}

static void answered(struct service_judges *judges, const struct member_view *m,
                     const struct obs_event *e)
{
    for (size_t i = 0; i < judges->accepted.count; i++) {
        struct accepted *a = &judges->accepted.items[i];
        if (a->member != m->index || a->id != e->answer.id) {
            continue;
        }
        /* The member's clock may be faster than the simulation's. */
        bool ended = journal_now(judges->journal) >= a->end_ns - judges->facts->limits.write_ns;
        if (e->answer.status == GRPC_UNAVAILABLE && !judges->facts->leader.changed && !ended) {
            fail_write(judges, a, "has refused");
        } else if (!a->extended) {
            rule_held(judges->journal, RULE_WRITE_DEADLINE);
        }
        judges->accepted.count--;
        memmove(a, a + 1, (judges->accepted.count - i) * sizeof(*a));
        return;
    }
}

static bool is_write(const char *method)
{
    return strcmp(method, "Put") == 0 || strcmp(method, "DeleteRange") == 0 ||
           strcmp(method, "Txn") == 0;
}

/* Returns the time that a transaction may wait for a higher feature level. After an upgrade, the
 * first one that needs the level has to write an entry for it. */
static int64_t level_wait_ns(const struct service_judges *judges, const struct member_view *m)
{
    if (!judges->journal->epochs.items[m->epoch].complete) {
        return judges->facts->limits.level_ns;
    }
    bool upgraded = flag_is_given(judges->journal, "max-feature-level");
    return upgraded ? judges->facts->leader.delay_ns : 0;
}

void deadline_observed(struct service_judges *judges, const struct member_view *m,
                       const struct obs_event *e)
{
    const struct present_leader *leader = &judges->facts->leader;
    int64_t now_ns = journal_now(judges->journal);
    if (e->kind == OBS_ANSWER) {
        deadline_check(judges);
        answered(judges, m, e);
    } else if (e->kind == OBS_REQUEST && judges->journal->phase == RUN_TIMELINE &&
               leader->track.now == ORACLE_SOUND && (leader->track.set & bit(m->index)) != 0 &&
               is_write(e->request.method)) {
        bool txn = strcmp(e->request.method, "Txn") == 0;
        if (txn && facts_may_lack_level(judges->facts, now_ns)) {
            rule_excused(judges->journal, RULE_WRITE_DEADLINE, EXCUSE_FEATURE_LEVEL);
            return;
        }
        *PUSH(judges->journal, judges->accepted) =
            (struct accepted){.member = m->index,
                              .id = e->request.id,
                              .call_ns = now_ns,
                              .delay_ns = leader->delay_ns,
                              .end_ns = now_ns + e->request.left_ns,
                              .set = leader->track.set,
                              .level_ns = txn ? level_wait_ns(judges, m) : 0};
    }
}

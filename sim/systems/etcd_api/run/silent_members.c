/* Fails the run for a member without faults that the audit could not read, or that stays behind.
 * The settle phase demands progress only of a quorum of voters, and a learner's reads are local. */
#include "impl.h"

#include <strings.h>

#include "base/text.h"

static bool has_fault_in_force(const struct journal *journal)
{
    ARRAY_EACH (fault, journal->faults) {
        if (fault_harms(fault) && fault->to_ns == NEVER_NS && !fault->once) {
            return true;
        }
    }
    return false;
}

/* etcd stores the query and the fragment of a peer URL, but they do not change where it leads. */
static struct slice address_of(struct slice url)
{
    url = slice_cut(&url, '#');
    return slice_cut(&url, '?');
}

static bool has_address(const struct listed_member *listed, struct slice address)
{
    for (size_t i = 0; i < listed->peer_urls.count; i++) {
        const char *url = listed->peer_urls.items[i];
        if (address_of(slice_str(url)).len == address.len &&
            strncasecmp(url, (const char *)address.ptr, address.len) == 0) {
            return true;
        }
    }
    return false;
}

bool auditing_is_listed_at(const struct listed_member *listed, const char *urls)
{
    for (struct slice rest = slice_str(urls); rest.len > 0;) {
        if (!has_address(listed, address_of(slice_cut(&rest, ',')))) {
            return false;
        }
    }
    return true;
}

bool auditing_is_healthy(const struct auditing *a, size_t member)
{
    const struct member *m = &a->cluster->members[member];
    const struct member_view *v = m->view;
    const struct listed_member *listed = member_state_member(a->journal->audit.state, v->id);
    return v->running && !v->paused && !v->stopping && !v->wiped && !v->copied &&
           !v->misaddressed && !v->deaf_to_clients && !v->disk_is_damaged && !v->disk_has_failed &&
           !m->rejects_log && machine_disk_is(m->host, DISK_IS_WELL) && listed != NULL &&
           auditing_is_listed_at(listed, settle_peer_url(a->host->timeline, v));
}

/* Returns the learners that were read, and lack what was committed in the settle phase. */
static uint64_t lagging_learners(const struct auditing *a)
{
    const struct journal *journal = a->journal;
    uint64_t set = 0;
    EACH_MEMBER (i, journal->audit.read) {
        const struct member_view *m = &journal->members[i];
        if (!config_votes(&journal->newest, m->id) && config_has(&journal->newest, m->id) &&
            member_reached(m) < a->healing.written) {
            set |= bit(i);
        }
    }
    return set;
}

static uint64_t silent_members(const struct auditing *a)
{
    const struct journal *journal = a->journal;
    bool is_healed = a->healing.rest == REST_HEALED ||
                     (a->healing.rest == REST_UNCHANGED && !has_fault_in_force(journal));
    uint64_t silent = 0;
    if (!auditing_goes_on(a) || a->stalled != 0 || journal->audit.state == NULL ||
        journal->epochs.count > 1 || a->host->timeline->beyond_budget) {
        return 0;
    }
    EACH_MEMBER (i, (journal->audit.unread | lagging_learners(a)) & ~a->limited) {
        /* The fault of another member does not excuse a voter of a healthy quorum. */
        bool is_due = is_healed || (a->healing.rest == REST_UNCHANGED &&
                                    journal->oracle.healthy_since_ns[i] <= journal->audit.began_ns);
        silent |= is_due && auditing_is_healthy(a, i) ? bit(i) : 0;
    }
    return silent;
}

void auditing_check_silent_members(struct auditing *a)
{
    struct journal *journal = a->journal;
    int64_t began_ns = journal_now(journal);
    while (silent_members(a) != 0 &&
           journal_now(journal) < began_ns + TIMEOUTS_PER_PART * a->timeout_ns) {
        uint64_t serving = 0;
        bool only_lag = (silent_members(a) & journal->audit.unread) == 0;
        auditing_wait(a, only_lag ? a->timeout_ns / 40 : a->timeout_ns / 4);
        EACH_MEMBER (i, silent_members(a) & journal->audit.unread) {
            serving |= journal->members[i].published ? bit(i) : 0;
        }
        if (serving != 0) {
            auditing_compare_states(a);
        }
    }
    uint64_t silent = silent_members(a);
    if (silent == 0) {
        return;
    }
    size_t member = next_member(silent, 0);
    sample_stacks(a, UINT64_MAX);
    const bool lags = (journal->audit.unread & bit(member)) == 0;
    const char *what =
        text_printf(journal->mem, "%s runs without faults, and has %s for %llds",
                    name_of(a, member), lags ? "stayed behind its leader" : "served no read",
                    (long long)((journal_now(journal) - began_ns) / SEC_NS));
    rule_broken(journal, RULE_AUDIT_RESPONDS,
                (struct breach){.what = what,
                                .place = lags ? "catch-up" : "silent-member",
                                .members = silent,
                                .origin.from_ns = journal->audit.began_ns});
    a->stalled |= silent;
}

#include "base/duration.h"
#include "gaps.h"
#include "keys.h"
#include "leases.h"

#define OTHER_CLIENTS "some calls of applications are not in the history"
#define UNKNOWN_USERS "the user or the password of an application's call is not known"
#define OTHER_EPOCH   "it is not known which state a new cluster epoch began with"

static const struct {
    void (*run)(struct verifier *a);
    bool needed; /* later checks rely on it, so none runs after it has failed */
} checks[] = {
    {verifier_index, true},        {verifier_order, true},
    {lease_book_fill, true},       {verifier_replay, true},
    {verifier_permissions, true},  {verifier_watches, false},
    {verifier_locks, false},       {verifier_waiters, false},
    {verifier_lease_calls, false}, {verifier_errors, false},
    {verifier_members, false},     {verifier_alarms, false},
    {verifier_maintenance, false}, {verifier_partial_streams, false},
};

static bool has_unknown_origin(const struct responses_facts *facts, size_t epoch)
{
    while (epoch != 0 && facts->epochs[epoch].kept >= 0) {
        epoch = facts->epochs[epoch].parent;
    }
    return epoch != 0;
}

static void check_epoch(struct verifier *a)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem_pool *history = mem_pool_new(UINT64_MAX, -1);
    a->mem = mem_pool_mem(pool);
    arena_init(&a->arena, a->mem);
    a->scratch = &a->arena.mem;
    a->model = (struct model){.mem = a->mem,
                              .history = mem_pool_mem(history),
                              .scratch = a->scratch,
                              .key_size = sizeof(struct key),
                              .version_size = sizeof(struct version),
                              .lease_size = sizeof(struct lease)};
    model_init(&a->model);
    a->pendings = mem_zalloc(a->mem, 1, sizeof(*a->pendings));
    a->leases = mem_zalloc(a->mem, 1, sizeof(*a->leases));
    verifier_shorten_bumps(a);
    a->other_writers = a->facts->other_clients || has_unknown_origin(a->facts, a->epoch);
    for (size_t i = 0; i < sizeof(checks) / sizeof(checks[0]) && !a->stopped; i++) {
        checks[i].run(a);
        if (!checks[i].needed) {
            verifier_resume(a);
        }
    }
    /* This is last, because the others say more precisely what is wrong. */
    if (!a->stopped && a->verdict->rule == NULL) {
        gaps_count(a);
    }
    mem_pool_free(history); /* the check by values needs no versions, revisions or times */
    if (a->facts->unknown_users) {
        a->verdict->skipped[RESPONSES_PERMISSIONS] = UNKNOWN_USERS;
    }
    if (a->other_writers) {
        const char **skipped = a->verdict->skipped;
        skipped[RESPONSES_VALUES] = skipped[RESPONSES_PERMISSIONS] =
            skipped[RESPONSES_LEASE_TIMES] = a->facts->other_clients ? OTHER_CLIENTS : OTHER_EPOCH;
    } else if (a->newest > 0 && !a->facts->without_values) {
        verifier_values(a);
    }
    mem_pool_free(pool);
}

static const struct {
    enum rule_name rule;
    enum exemption_name exemption;
} skips[RESPONSES_CHECKS] = {
    [RESPONSES_REVISIONS] = {RULE_PHANTOM, EXEMPTION_ORDER_UNDECIDED},
    [RESPONSES_VALUES] = {RULE_NO_ORDER, EXEMPTION_VALUES_UNDECIDED},
    [RESPONSES_PERMISSIONS] = {RULE_AUTH_PERMITTED, EXEMPTION_PERMISSIONS_UNDECIDED},
    [RESPONSES_ERRORS] = {RULE_WRONG_ERROR, EXEMPTION_ERROR_UNDECIDED},
    [RESPONSES_LEASE_TIMES] = {RULE_LEASE_EARLY, EXEMPTION_LEASE_TIMES_UNKNOWN}};

const struct exemption *answers_skipped_exemption(enum responses_check check)
{
    return exemption_at(skips[check].exemption);
}

static void count_exemptions(struct responses_verdict *verdict)
{
    for (size_t i = 0; i < RESPONSES_CHECKS; i++) {
        tally_exempted(&verdict->tally, skips[i].rule, skips[i].exemption,
                       verdict->skipped[i] != NULL);
    }
    tally_exempted(&verdict->tally, RULE_WRONG_COUNT, EXEMPTION_UNANSWERED_WRITE, verdict->inexact);
    tally_exempted(&verdict->tally, RULE_LEASE_LATE, EXEMPTION_LATE_LEASE, verdict->late_lease);
}

void responses_check(const struct call_log *log, const struct responses_facts *facts,
                     struct responses_verdict *verdict)
{
    struct responses_facts all = *facts;
    all.election_ns = all.election_ns > 0 ? all.election_ns : SEC_NS;
    all.txn_ops_max = all.txn_ops_max > 0 ? all.txn_ops_max : 128;
    all.request_bytes_max = all.request_bytes_max > 0 ? all.request_bytes_max : (size_t)1536 * 1024;
    all.token_ttl_ns = all.token_ttl_ns > 0 ? all.token_ttl_ns : 300 * SEC_NS;
    all.epoch_count = all.epoch_count > 0 ? all.epoch_count : 1;
    *verdict = (struct responses_verdict){.call = CALL_NONE, .witness = CALL_NONE};
    for (size_t epoch = 0; epoch < all.epoch_count && verdict->rule == NULL; epoch++) {
        check_epoch(
            &(struct verifier){.log = log, .facts = &all, .verdict = verdict, .epoch = epoch});
    }
    count_exemptions(verdict);
}

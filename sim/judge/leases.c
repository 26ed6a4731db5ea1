/* Judges the leases of `load` clients at the end of a run. */
#include "base/duration.h"
#include "impl.h"

/* A leader does not notice a jump of its clock by less than this, and leases outlive one such jump
 * (core/server/lease/leases.c). */
#define UNNOTICED_NS (300 * MS_NS)

#define LAW                                                                                 \
    "a lease lives at least for its time to live after each renewal, and all its keys are " \
    "deleted "                                                                              \
    "together when it ends (etcd, API: Lease)"

static void fail(struct journal *journal, const struct op *op, const char *rule, const char *text)
{
    journal_fail(journal, VERDICT_UNSAFE, "lease", rule, "",
                 journal_text(journal, "lease: %s\nrule: %s\n%s", rule, LAW, text));
    journal_blame_op(journal, op);
}

void leases_judge_key(struct journal *journal, const struct op *op, const char *key)
{
    fail(journal, op, "late",
         journal_text(journal, "the key %s exists after the lease must have ended", key));
}

/* Returns how much too early a lease may end, because the clock of one member has made several
 * jumps in this time that were too short to be noticed. */
int64_t leases_early_ns(const void *data, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = data;
    int64_t most = UNNOTICED_NS;
    for (size_t m = 0; m < journal->member_count; m++) {
        int64_t sum = 0;
        for (size_t i = 0; i < journal->jumps.count; i++) {
            const struct clock_jump *jump = &journal->jumps.items[i];
            bool counts = (jump->victims & bit(m)) != 0 && jump->time_ns >= from_ns &&
                          jump->time_ns <= to_ns && jump->forward_ns < UNNOTICED_NS;
            sum += counts ? jump->forward_ns : 0;
        }
        most = sum > most ? sum : most;
    }
    return most - UNNOTICED_NS;
}

void leases_judge(struct journal *journal)
{
    /* A restored or forced cluster may lack the lease. */
    if (journal->epochs.count != 1) {
        return;
    }
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        if (strcmp(op->kind, "lease") != 0 || op->outcome != LOAD_OK) {
            continue;
        }
        int64_t renewed_ns = op->return_ns - op->mod * MS_NS;
        if (op->mod < op->create &&
            op->mod + leases_early_ns(journal, renewed_ns, op->return_ns) / MS_NS < op->create) {
            fail(journal, op, "early",
                 journal_text(journal,
                              "the keys were gone %lld ms after the last renewal, of %lld ms",
                              (long long)op->mod, (long long)op->create));
            return;
        }
        if (op->version != 0) {
            fail(journal, op, "keys", "one key of the lease was deleted before the other");
            return;
        }
    }
}

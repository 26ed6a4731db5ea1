/* What a simulation cannot show: the effect of a large database, and that of an outage on Patroni.
 */
#include "base/text.h"
#include "impl.h"

/* Restarts are simulated without data, which is close enough up to this size. */
#define QUICK_START_BYTES (UINT64_C(200) << 20)
/* The speed of the simulator's disks, which gives a lower bound. */
#define DISK_BYTES_PER_US 500

void answer_estimate(const struct checkup *c, struct answer *a, enum size_effect effect)
{
    static const char *const effects[] = {[SIZE_BLOCKS] = "each member blocks for",
                                          [SIZE_COPIES] = "copying the data adds",
                                          [SIZE_LOADS] = "loading the data delays each start by"};
    const struct profile *p = c->profile;
    int64_t defragmentation_ns = 0;
    int64_t snapshot_ns = 0;
    uint64_t used = 0;
    if (effect == SIZE_IRRELEVANT ||
        p->bytes <= (effect == SIZE_LOADS ? QUICK_START_BYTES : 2 * p->played_bytes)) {
        return;
    }
    for (size_t i = 0; i < p->total; i++) {
        defragmentation_ns = MAX(defragmentation_ns, p->members[i].metrics.defragmentation.mean_ns);
        snapshot_ns = MAX(snapshot_ns, p->members[i].metrics.snapshot.mean_ns);
        used = MAX(used, p->members[i].used_bytes);
    }
    uint64_t moved = effect == SIZE_COPIES || used == 0 ? p->bytes : used;
    int64_t floor_ns = (int64_t)(MIN(moved, UINT64_C(1) << 50) / DISK_BYTES_PER_US) * US_NS;
    bool by_snapshot = defragmentation_ns == 0 || (effect != SIZE_BLOCKS && snapshot_ns > 0);
    int64_t measured_ns = by_snapshot ? snapshot_ns : defragmentation_ns;
    const char *size = checkup_size(c->mem, p->bytes);
    a->lacks_estimate = measured_ns == 0;
    if (a->lacks_estimate) {
        a->estimate =
            text_printf(c->mem, "your %s are too large to simulate; even at 500MB/s, %s %s", size,
                        effects[effect], checkup_time(c->mem, floor_ns));
    } else {
        a->estimate = text_printf(
            c->mem, "estimate for your %s: %s %s or more (your %s took %s on average)", size,
            effects[effect], checkup_time(c->mem, MAX(measured_ns, floor_ns)),
            by_snapshot ? "snapshots" : "defragmentations", checkup_time(c->mem, measured_ns));
    }
}

enum demotion answer_demotion(const struct checkup *c, const struct answer *a)
{
    const struct patroni *patroni = &c->profile->patroni;
    int64_t outage_ns = play_worst(&a->event, FIGURE_WRITE_OUTAGE);
    if (patroni->ttl_s == 0 || a->of_bugs || a->partition_ns > 0 || outage_ns == NOT_MEASURED) {
        return DEMOTION_UNKNOWN;
    }
    if (patroni->failsafe_mode) {
        return DEMOTION_NO;
    }
    if (a->event.outcome.recovery == RECOVERY_NO_SPACE) {
        return DEMOTION_MAYBE; /* a full etcd still renews leases, but grants none */
    }
    if (a->consequence != NULL || a->event.outcome.recovery != RECOVERY_SERVES ||
        outage_ns > patroni_limit_s(patroni) * SEC_NS) {
        return DEMOTION_YES;
    }
    if (outage_ns > patroni_tolerance_s(patroni) * SEC_NS) {
        return DEMOTION_MAYBE;
    }
    return a->estimate != NULL ? DEMOTION_UNKNOWN : DEMOTION_NO;
}

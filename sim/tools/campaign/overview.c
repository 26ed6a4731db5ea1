/* The first lines of the summary of a campaign on etcd: the new failures, with the numbers under
 * which they are described below, and how many runs have met a known bug. */
#include "impl.h"

void overview_tell(const struct campaign *c, struct kind *const *order, size_t count,
                   struct buf *out)
{
    if (c->options.target == NULL || !c->options.target->etcd || c->kinds.count == 0) {
        return;
    }
    buf_printf(out, "\nnew failures:%s\n", count == 0 || order[0]->known ? " none" : "");
    for (size_t i = 0; i < count && !order[i]->known; i++) {
        const struct kind *k = order[i];
        buf_printf(out, "  %zu  %s  %s, in %zu run%s%s\n", i + 1, verdict_name(k->verdict),
                   k->identifier, k->runs.count, k->runs.count == 1 ? "" : "s",
                   kind_counts(k) ? "" : ", inherited");
    }
    buf_add_str(out, "known bugs of etcd: in ");
    campaign_number(c->with_known_bugs, out);
    buf_add_str(out, " of ");
    campaign_number(c->done, out);
    buf_printf(out, " run%s\n", c->done == 1 ? "" : "s");
}

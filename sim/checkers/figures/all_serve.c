#include "figures/all_serve.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define GAP_NS SEC_NS
/* A gap counts only if a write was tried so long before its end. Otherwise the client was idle. */
#define TRIED_NS (GAP_NS / 2)

static int64_t faults_end_ns(const struct journal *journal)
{
    int64_t end_ns = journal->zero_ns;
    ARRAY_EACH (fault, journal->faults) {
        const bool has_ended = fault->to_ns != NEVER_NS && fault->to_ns < journal->end_ns;
        if (fault_harms(fault) && fault->from_ns < journal->end_ns) {
            end_ns = MAX(end_ns, has_ended ? fault->to_ns : fault->from_ns);
        }
    }
    return end_ns;
}

static bool is_write_to(const struct journal *journal, const struct op *op, size_t member)
{
    const struct who_list *endpoints = op->load ? &journal->s->loads[op->group].endpoints : NULL;
    return endpoints != NULL && endpoints->count == 1 && endpoints->items->kind == WHO_MEMBER &&
           endpoints->items->member == member && op->service == SERVICE_WRITES;
}

/* True if a write to the member was waiting between these times. */
static bool was_tried(const struct journal *journal, size_t member, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (op, journal->ops) {
        if (is_write_to(journal, op, member) && op->call_ns <= to_ns &&
            request_end_ns(journal, op) > from_ns) {
            return true;
        }
    }
    return false;
}

/* Returns when the member's last gap has ended; the beginning of the timeline if it had none. */
static int64_t last_gap_end_ns(const struct journal *journal, size_t member)
{
    struct times acks = {0};
    *ARRAY_PUSH(journal->mem, acks) = journal->zero_ns;
    *ARRAY_PUSH(journal->mem, acks) = journal->end_ns;
    ARRAY_EACH (op, journal->ops) {
        if (is_write_to(journal, op, member) && request_is_served(journal, op) &&
            op->return_ns <= journal->end_ns) {
            *ARRAY_PUSH(journal->mem, acks) = request_end_ns(journal, op);
        }
    }
    times_sort(&acks, journal->mem);
    size_t at = acks.count - 1;
    while (at > 0 && !(acks.items[at] - acks.items[at - 1] > GAP_NS &&
                       was_tried(journal, member, acks.items[at - 1], acks.items[at] - TRIED_NS))) {
        at--;
    }
    const int64_t end_ns = acks.items[at];
    mem_free(journal->mem, acks.items);
    return end_ns;
}

int64_t time_until_all_serve_ns(const struct journal *journal)
{
    int64_t end_ns = journal->zero_ns;
    if (journal->end_ns <= journal->zero_ns || journal->s->listed_count == 0 ||
        journal->timeline_incomplete || journal->cut_short) {
        return ALL_SERVE_UNKNOWN;
    }
    for (size_t member = 0; member < journal->s->listed_count; member++) {
        if (!was_tried(journal, member, journal->zero_ns, journal->end_ns)) {
            return ALL_SERVE_UNKNOWN;
        }
        end_ns = MAX(end_ns, last_gap_end_ns(journal, member));
    }
    return end_ns >= journal->end_ns ? ALL_SERVE_NEVER : MAX(end_ns - faults_end_ns(journal), 0);
}

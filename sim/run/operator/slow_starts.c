/* The slow starts that a runbook's commands meet. */
#include "base/each.h"
#include "impl.h"
#include "timeline/slow_start.h"

void runbook_slow_down(struct runbook *r, size_t member)
{
    struct timeline *t = r->timeline;
    struct slow_start *slow = mem_alloc(t->mem, sizeof(*slow));
    slow_start_begin(slow, t, &t->members[member]);
    *PUSH(t, r->slow_starts) = slow;
}

void runbook_look(struct timeline *t)
{
    if (t->runbook == NULL) {
        return;
    }
    ARRAY_EACH (slow, t->runbook->slow_starts) {
        if ((*slow)->member != NULL) {
            slow_start_look(*slow);
            t->runbook->busy_ns = journal_now(t->journal);
        }
    }
}

/* When connections waited for a TCP retransmission although their links passed packets. */
#include "impl.h"

#include "base/each.h"
#include "base/macros.h"

/* All clients count as the member after the last one. */
static struct periods *periods_of(const struct wait_causes *causes, size_t a, size_t b)
{
    const size_t clients = causes->journal->member_count;
    a = MIN(a, clients);
    b = MIN(b, clients);
    return &causes->silences[MIN(a, b) * (clients + 1) + MAX(a, b)];
}

void retransmissions_init(struct wait_causes *causes)
{
    const struct journal *journal = causes->journal;
    const size_t count = (journal->member_count + 1) * (journal->member_count + 1);
    causes->silences = mem_zalloc(journal->mem, count, sizeof(struct periods));
    ARRAY_EACH (wait, journal->tcp.waits) {
        if (wait->closed_ns > wait->open_ns) {
            periods_add(periods_of(causes, wait->from, wait->to), journal->mem, wait->open_ns,
                        wait->closed_ns);
        }
    }
    for (size_t i = 0; i < count; i++) {
        periods_order(&causes->silences[i], journal->mem);
    }
}

void retransmissions_fini(struct wait_causes *causes)
{
    const struct journal *journal = causes->journal;
    for (size_t i = 0; i < (journal->member_count + 1) * (journal->member_count + 1); i++) {
        mem_free(journal->mem, causes->silences[i].items);
    }
    mem_free(journal->mem, causes->silences);
}

uint64_t retransmissions_at(const struct wait_causes *causes, size_t member, uint64_t others,
                            int64_t time_ns, int64_t *until_ns)
{
    uint64_t silent = 0;
    for (size_t i = 0; i < causes->journal->member_count; i++) {
        const struct periods *p = periods_of(causes, member, i);
        size_t at = periods_first_until(p, time_ns + 1);
        if ((others & bit(i)) != 0 && at < p->count) {
            bool has_begun = p->items[at].from_ns <= time_ns;
            *until_ns = MIN(*until_ns, has_begun ? p->items[at].to_ns : p->items[at].from_ns);
            silent |= has_begun ? bit(i) : 0;
        }
    }
    return silent;
}

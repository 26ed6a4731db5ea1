/* Finds outages in a series of attempts. Time in which nobody tries is no outage. */
#include "impl.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/sort.h"

/* A pause after a failed attempt belongs to the outage if it is as short as a retry's back-off. */
#define BACKOFF_NS SEC_NS

static int by_start(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    int64_t x = ((const struct attempt *)a)->from_ns;
    int64_t y = ((const struct attempt *)b)->from_ns;
    return (x > y) - (x < y);
}

static bool continues_outage(const struct attempt *attempt, int64_t idle_since_ns)
{
    int64_t pause_ns = attempt->repeats && !attempt->served ? REPETITION_NS : BACKOFF_NS;
    return attempt->from_ns - pause_ns <= idle_since_ns;
}

static void keep_longer(const struct measuring *m, int64_t from_ns, int64_t to_ns,
                        struct outage *longest)
{
    if (figure_overlap_ns(m, from_ns, to_ns) > outage_ns(longest)) {
        longest->from_ns = MAX(from_ns, m->from_ns);
        longest->to_ns = MIN(to_ns, m->to_ns);
    }
}

/* Returns since when the attempts have waited if an outage goes on at this time; INT64_MAX: none
 * does. Attempts that have begun later do not count. */
static int64_t outage_since_ns(const struct attempt_list *attempts, int64_t time_ns)
{
    int64_t ack_ns = NEVER_NS;
    ARRAY_EACH (a, *attempts) {
        ack_ns = a->served && a->to_ns <= time_ns ? MAX(ack_ns, a->to_ns) : ack_ns;
    }
    int64_t since_ns = INT64_MAX;
    bool goes_on = false;
    ARRAY_EACH (a, *attempts) {
        if (a->from_ns < time_ns && (a->served ? a->to_ns > time_ns : a->to_ns >= ack_ns)) {
            since_ns = MIN(since_ns, MAX(a->from_ns, ack_ns));
            goes_on |= a->to_ns + (a->repeats ? REPETITION_NS : 0) >= time_ns;
        }
    }
    return goes_on ? since_ns : INT64_MAX;
}

/* Looks at the time before each served attempt's response, and at that after the last one. */
struct outage longest_outage(const struct measuring *m, struct attempt_list *attempts)
{
    struct mem *mem = m->journal->mem;
    struct times acks = {0};
    sort_stable(attempts->items, attempts->count, sizeof(struct attempt), by_start, NULL, mem);
    ARRAY_EACH (attempt, *attempts) {
        if (attempt->served) {
            *ARRAY_PUSH(mem, acks) = attempt->to_ns;
        }
    }
    times_sort(&acks, mem);

    int64_t busy_until_ns = NEVER_NS; /* when all attempts that have begun so far have ended */
    struct outage longest = {0};
    size_t next = 0;
    for (size_t k = 0; k <= acks.count; k++) {
        int64_t ack_ns = k < acks.count ? acks.items[k] : INT64_MAX;
        bool waiting = k > 0 && busy_until_ns > acks.items[k - 1];
        int64_t from_ns = waiting ? acks.items[k - 1] : INT64_MAX;
        for (; next < attempts->count && attempts->items[next].from_ns <= ack_ns; next++) {
            const struct attempt *attempt = &attempts->items[next];
            if (!continues_outage(attempt, busy_until_ns)) {
                keep_longer(m, from_ns, busy_until_ns, &longest);
                from_ns = INT64_MAX;
            }
            from_ns = MIN(from_ns, attempt->from_ns);
            busy_until_ns = MAX(busy_until_ns, attempt->to_ns);
        }
        keep_longer(m, from_ns, MIN(ack_ns, busy_until_ns), &longest);
    }
    mem_free(mem, acks.items);
    mem_free(mem, attempts->items);
    return longest;
}

void add_last_outage(const struct measuring *m, struct attempt_list *attempts, struct bounds *b)
{
    const struct journal *journal = m->journal;
    const int64_t since_ns = outage_since_ns(attempts, journal->end_ns);
    if (since_ns == INT64_MAX) {
        mem_free(journal->mem, attempts->items);
        return;
    }
    int64_t served_ns = INT64_MAX;
    ARRAY_EACH (attempt, *attempts) {
        if (attempt->served && attempt->to_ns > journal->end_ns) {
            served_ns = MIN(served_ns, attempt->to_ns);
        }
    }
    const int64_t observed_ns = journal_observed_ns(journal);
    const bool goes_on =
        served_ns == INT64_MAX && outage_since_ns(attempts, observed_ns) != INT64_MAX;
    const struct measuring longer = {
        .journal = journal, .from_ns = m->from_ns, .to_ns = MIN(served_ns, observed_ns)};
    const struct outage whole = longest_outage(&longer, attempts);
    const int64_t upper = goes_on ? FIGURE_UNBOUNDED : outage_ns(&whole);
    if (goes_on || upper > b->upper) {
        b->upper = upper;
        b->unseen |= unseen_after(longer.to_ns - since_ns, UNSEEN_END);
    }
    if ((b->unseen & UNSEEN_END) != 0) {
        b->unseen &= ~(unsigned)UNSEEN_IN_FLIGHT;
    }
}

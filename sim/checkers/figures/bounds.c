/* What the bounds of figures mean for limits and for the outcome. */
#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define IN_FLIGHT_NS (250 * MS_NS)

unsigned unseen_after(int64_t waited_ns, enum unseen unseen)
{
    return waited_ns <= IN_FLIGHT_NS ? UNSEEN_IN_FLIGHT : unseen;
}

void add_rest_of_period(const struct measuring *m, int64_t counted_ns, int64_t over_ns,
                        struct bounds *b)
{
    const struct journal *journal = m->journal;
    const int64_t upper = over_ns <= journal_observed_ns(journal)
                              ? counted_ns + (over_ns - journal->end_ns)
                              : FIGURE_UNBOUNDED;
    if (m->to_ns == journal->end_ns && upper > b->upper) {
        b->upper = upper;
        b->unseen = (b->unseen & ~(unsigned)UNSEEN_IN_FLIGHT) | UNSEEN_END;
    }
}

/* An equality names the measured time, such as the timeout itself, and is no limit. */
struct figure figure_for_limit(const struct figure *figure, const struct figure_expect *limit)
{
    const bool is_equality = limit->compare.op == COMPARE_EQ || limit->compare.op == COMPARE_NE;
    struct figure f = *figure;
    f.bounds = f.awaited.unseen != 0 && !is_equality ? f.awaited : f.bounds;
    return f;
}

enum limit_result figure_against(const struct figure *figure, const struct figure_expect *limit)
{
    const struct bounds bounds = figure_for_limit(figure, limit).bounds;
    const struct compare *c = &limit->compare;
    const bool is_equality = c->op == COMPARE_EQ || c->op == COMPARE_NE;
    /* 0% means none, as 100% means all. */
    const int64_t step = is_equality && c->value != 0 ? limit->step : 1;
    const int64_t lower = bounds.lower / step * step;
    const int64_t upper = bounds.upper / step * step;
    const bool is_met = scenario_compare(c, lower);
    if (is_met != scenario_compare(c, upper) ||
        (is_equality && lower < c->value && c->value < upper)) {
        return LIMIT_UNDECIDED;
    }
    return is_met ? LIMIT_MET : LIMIT_MISSED;
}

#define WAIT_LONGER "end the faults earlier, or raise `until`"

const char *figure_explain_bounds(const struct figure *figure, struct buf *out)
{
    static const struct {
        enum unseen unseen;
        const char *clause;
        const char *remedy;
    } reasons[] = {
        {UNSEEN_RESPONSE, "some requests got neither a response nor a timeout",
         "give the group a `timeout`, or raise `until`"},
        {UNSEEN_EVENT, "a watcher has not yet received the events of some puts", WAIT_LONGER},
        {UNSEEN_RENEWAL, "the TTL of a lease ran out, and no renewal showed whether it exists",
         WAIT_LONGER},
        {UNSEEN_RETRY, "the last attempt of an instance failed, and it was not served again",
         WAIT_LONGER},
        {UNSEEN_END, "an outage was still going on when the timeline ended", WAIT_LONGER},
        {UNSEEN_IN_FLIGHT, "some requests or events were still in flight", WAIT_LONGER},
        {UNSEEN_BACKOFF, "after a failed attempt, an instance may have waited in its back-off",
         NULL},
        {UNSEEN_CANARY,
         "an outage began or ended between two tries of the canary, or a fault came "
         "before its first success",
         NULL},
        {UNSEEN_CALLS, "an instance could not connect, so calls may have failed unsent", NULL},
        {UNSEEN_TRAFFIC, "a connection could not be read", NULL},
        {UNSEEN_CHANGE, "no key under a declared watch changed in this time",
         "write such keys in a step with `every`"},
        {UNSEEN_WRITES, "a client may have made changes by calls that were not recorded", NULL},
        {UNSEEN_BUCKET, "the percentile lies beyond the last bucket of the histogram", NULL},
        {UNSEEN_TERM, "the term has grown by more than the elections that polling has shown", NULL},
        {UNSEEN_POLL, "a role changed at some time between two polls", NULL},
        {UNSEEN_TIMEOUT, "requests timed out, so their latency is unknown",
         "give the group a `timeout` above the limit, or put a limit on `served` instead"}};
    const char *joint = "";
    const char *remedy = NULL;
    for (size_t i = 0; i < COUNT(reasons); i++) {
        if ((figure->bounds.unseen & reasons[i].unseen) != 0) {
            buf_printf(out, "%s%s", joint, reasons[i].clause);
            joint = "; ";
            remedy = reasons[i].remedy != NULL ? reasons[i].remedy : remedy;
        }
    }
    return remedy;
}

/* Failed requests count like an outage that would cost the same share. */
static int64_t unserved_share_ns(const struct journal *journal, const struct figure *served)
{
    const bool counts = served->bounds.unseen == UNSEEN_RESPONSE &&
                        !journal->s->grades_applications &&
                        figure_fits_group(journal->s, FIGURE_LATENCY_MAX, served->group) &&
                        !requests_are_random(journal);
    const int64_t timeline_ns = journal->end_ns - journal->zero_ns;
    return counts ? timeline_ns / SHARE_WHOLE * (SHARE_WHOLE - served->bounds.lower) : 0;
}

int64_t worst_case_unserved_ns(const struct journal *journal, const struct figures *figures)
{
    int64_t worst_ns = 0;
    ARRAY_EACH (f, figures->list) {
        if (f->kind == FIGURE_UNSERVED) {
            /* The outcome rates the timeline; only a limit makes a run wait for what follows. */
            const int64_t most_ns = (f->bounds.unseen & (UNSEEN_END | UNSEEN_IN_FLIGHT)) != 0
                                        ? app_most_unserved_ns(journal, f->group)
                                        : f->bounds.upper;
            worst_ns = MAX(worst_ns, most_ns);
        } else if (f->kind == FIGURE_SERVED) {
            const int64_t share_ns = unserved_share_ns(journal, f);
            worst_ns = MAX(worst_ns, share_ns);
        }
    }
    /* An application of which no call could be read has no figures. */
    for (size_t i = 0; i < journal->instance_count; i++) {
        if (journal->instances[i].requests.has_unread_connection) {
            return journal->end_ns - journal->zero_ns;
        }
    }
    return worst_ns;
}

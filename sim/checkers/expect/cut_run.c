/* What is known about the timeline of a run that an option such as --until has cut short. */
#include "base/macros.h"
#include "figures/figures.h"
#include "impl.h"

bool timeline_is_cut(const struct journal *journal)
{
    const int64_t cut_ns = journal->options.until_ns;
    const bool is_cut_later =
        cut_ns != INT64_MAX && cut_ns > journal_time(journal, journal->end_ns);
    return journal->cut_short && journal->end_ns < journal->until_ns && !is_cut_later;
}

static bool names_recurring_step(const struct journal *journal, const struct point *point)
{
    if (point->kind == POINT_ABSOLUTE) {
        return false;
    }
    const struct trigger *trigger = &journal->s->steps[point->step].trigger;
    return trigger->kind == TRIGGER_EVERY || trigger->each;
}

static int64_t rest_ns(const struct journal *journal, int64_t now_ns, int64_t to_ns)
{
    to_ns = MIN(to_ns, journal->until_ns);
    return to_ns == INT64_MAX ? INT64_MAX : MAX(to_ns - now_ns, 0);
}

struct span span_of_timeline(const struct journal *journal)
{
    return (struct span){journal->zero_ns, journal->end_ns,
                         timeline_is_cut(journal) ? rest_ns(journal, journal->end_ns, INT64_MAX)
                                                  : 0};
}

struct span span_of_interval(const struct journal *journal, const struct interval_expect *e)
{
    if (!timeline_is_cut(journal)) {
        return (struct span){interval_from_ns(journal, e), journal_point_ns(journal, &e->to), 0};
    }
    struct span span = {interval_from_ns(journal, e), journal_point_ns(journal, &e->to), 0};
    /* The rest of the timeline decides when a recurring step fires for the last time. */
    span.from_ns = names_recurring_step(journal, &e->from) ? NEVER_NS : span.from_ns;
    if (span.to_ns != NEVER_NS && !names_recurring_step(journal, &e->to)) {
        span.rest_ns = rest_ns(journal, journal->end_ns, span.to_ns);
    } else {
        span.to_ns = span.to_ns != NEVER_NS ? span.to_ns : journal->end_ns + e->to.offset_ns;
        span.rest_ns = rest_ns(journal, MIN(span.to_ns, journal->end_ns), INT64_MAX);
    }
    span.to_ns = MIN(span.to_ns, journal->end_ns);
    return span;
}

bool span_is_final(const struct journal *journal, const struct span *span)
{
    return !journal->cut_short ||
           (span->rest_ns == 0 && !figures_have_open_request(journal, span->to_ns));
}

bool is_exceeded_for_good(const struct compare *limit, int64_t count)
{
    return count >= limit->value && !scenario_compare(limit, count) &&
           !scenario_compare(limit, INT64_MAX);
}

#include "runner/moments.h"

#include "run.h"

void run_diverge(struct run *run, int64_t from_ns, uint64_t variant)
{
    run->diverge_ns = from_ns;
    run->diverge_variant = variant;
    engine_diverge(run->engine, run->journal->zero_ns + from_ns, variant);
}

int64_t run_step_fired(const struct run *run, size_t step)
{
    int64_t fired_ns = run->journal->steps[step].fired_ns;
    return fired_ns != NEVER_NS ? journal_time(run->journal, fired_ns) : INT64_MAX;
}

int64_t run_failure_time(const struct run *run)
{
    return journal_time(run->journal, journal_worst_failure(run->journal)->time_ns);
}

const struct journal *run_journal(const struct run *run)
{
    return run->journal;
}

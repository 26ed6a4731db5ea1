#include "facts/failure_details.h"
#include "base/each.h"

const char *failure_why(struct journal *journal, int64_t time_ns)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    struct buf why = {.mem = journal->mem};
    if (sample != NULL && sample->newest.voter_count > 0) {
        format_quorum(journal, sample, &why);
    }
    return buf_cstr(&why);
}

int64_t failure_time_to_explain(const struct journal *journal, const struct op *op)
{
    int64_t end_ns = op->return_ns != NEVER_NS ? op->return_ns : journal->end_ns;
    ARRAY_EACH (sample, journal->oracle.samples) {
        if (sample->time_ns > op->call_ns && sample->time_ns < end_ns &&
            sample->answer.writes == ORACLE_NEVER) {
            return sample->time_ns;
        }
    }
    return op->call_ns;
}

const char *failure_time(const struct journal *journal, int64_t time_ns)
{
    struct buf text = {.mem = journal->mem};
    format_time(journal, time_ns, &text);
    return buf_cstr(&text);
}

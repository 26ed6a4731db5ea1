#include "facts/details.h"

void failure_add_line(struct buf *out, const char *name, const char *text)
{
    buf_printf(out, "\n%-9s ", name);
    for (const char *at = text; *at != '\0'; at++) {
        /* What a program printed may have several lines; each is indented. */
        if (*at == '\n' && at[1] == '\0') {
            break;
        }
        if (*at == '\n') {
            buf_printf(out, "\n%-9s ", "");
        } else {
            buf_add_u8(out, (uint8_t)*at);
        }
    }
}

void failure_add_why(struct journal *journal, int64_t time_ns, struct buf *out)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    if (sample == NULL || sample->newest.voter_count == 0) {
        return;
    }
    struct buf why;
    buf_init(&why, journal->mem);
    format_quorum(journal, sample, &why);
    failure_add_line(out, "why", buf_cstr(&why));
}

int64_t failure_time_to_explain(const struct journal *journal, const struct op *op)
{
    int64_t end_ns = op->return_ns != NEVER_NS ? op->return_ns : journal->end_ns;
    for (size_t i = 0; i < journal->oracle.samples.count; i++) {
        const struct oracle_sample *sample = &journal->oracle.samples.items[i];
        if (sample->time_ns > op->call_ns && sample->time_ns < end_ns &&
            sample->answer.writes == ORACLE_NEVER) {
            return sample->time_ns;
        }
    }
    return op->call_ns;
}

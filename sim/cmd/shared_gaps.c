#include "shared_gaps.h"

#include "base/each.h"
#include "base/text.h"

#define INDENT 2
#define WIDTH  100

static struct gap_pool *pool_of(struct shared_gaps *gaps, struct gap_pool wanted, struct mem *mem)
{
    for (size_t i = 0; i < gaps->list.count; i++) {
        struct gap_pool *it = &gaps->list.items[i];
        if (it->has_goals == wanted.has_goals && it->series == wanted.series &&
            it->target == wanted.target) {
            return it;
        }
    }
    struct gap_pool *added = ARRAY_PUSH(mem, gaps->list);
    *added = wanted;
    return added;
}

void shared_gaps_add(struct shared_gaps *gaps, const struct journal *journal, struct mem *mem)
{
    const struct target *target = journal->options.target;
    const bool is_decided = journal_worst_failure(journal) != NULL || journal->cut_short;
    struct buf packed = {.mem = mem};
    if (!journal->options.stands_alone) {
        const struct gap_pool sweep = {.series = journal->given->sweep.series, .target = target};
        gaps_pack(journal, &packed);
        gap_sums_add(&pool_of(gaps, sweep, mem)->sums, buf_slice(&packed), is_decided, mem);
    }
    if (journal->given->case_name != NULL && !journal->cut_short) {
        const struct gap_pool goals = {.has_goals = true, .target = target};
        buf_clear(&packed);
        goals_pack(journal, &packed);
        goal_sums_add(&pool_of(gaps, goals, mem)->goals, slice_str(""), buf_slice(&packed), mem);
    }
    buf_fini(&packed);
}

void shared_gaps_refuse(struct shared_gaps *gaps, size_t cases, const char *why)
{
    gaps->refused = cases;
    gaps->refusal = why;
}

enum verdict shared_gaps_verdict(const struct shared_gaps *gaps, struct buf *out)
{
    enum verdict verdict = VERDICT_PASS;
    struct buf text = {.mem = out->mem};
    if (gaps->refused > 0) {
        verdict = VERDICT_UNDECIDED;
        buf_printf(&text, "NOT TESTED  %zu case%s cannot run:\n%.*s", gaps->refused,
                   text_plural(gaps->refused), (int)strcspn(gaps->refusal, "\n"), gaps->refusal);
        text_wrap(out, buf_cstr(&text), INDENT, WIDTH - INDENT);
    }
    ARRAY_EACH (it, gaps->list) {
        const struct gap_sums sums =
            it->has_goals ? gap_sums_of_goals(&it->goals, out->mem) : it->sums;
        if (gap_sums_verdict(&sums) != VERDICT_PASS) {
            verdict = VERDICT_UNDECIDED;
            buf_clear(&text);
            buf_add_str(&text, "NOT TESTED  by any case:\n");
            gap_sums_write(&sums, &text);
            text_wrap(out, buf_cstr(&text), INDENT, WIDTH - INDENT);
        }
    }
    buf_fini(&text);
    return verdict;
}

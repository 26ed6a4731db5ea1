/* The outcomes of all experiments that the search has asked for, by series and seed. */
#include "impl.h"

size_t experiment_series(struct search *search, struct experiment e)
{
    const size_t count = search->suspects.count;
    bool *kept = set_copy(search, e.faults);
    for (size_t i = 0; i < count; i++) {
        kept[i] = (kept[i] || search->operations[i]) && i != e.without;
    }
    for (size_t i = 0; i < search->series.count; i++) {
        const struct experiment *other = &search->series.items[i].experiment;
        if (other->leader == e.leader && other->diverges_ns == e.diverges_ns &&
            memcmp(other->faults, kept, count) == 0) {
            mem_free(search->mem, kept);
            return i;
        }
    }
    e.faults = kept;
    *ARRAY_PUSH(search->mem, search->series) = (struct series){.experiment = e};
    return search->series.count - 1;
}

/* Returns the place of the outcome, which is valid until the next experiment. */
static struct outcome *outcome_at(struct search *search, size_t index, uint64_t seed)
{
    struct series *series = &search->series.items[index];
    while (series->outcomes.count <= seed) {
        *ARRAY_PUSH(search->mem, series->outcomes) = (struct outcome){.kind = OUTCOME_OPEN};
    }
    return &series->outcomes.items[seed];
}

void experiment_expect(struct search *search, struct experiment e)
{
    const size_t index = experiment_series(search, e);
    const struct series *series = &search->series.items[index];
    if (e.seed >= series->outcomes.count || series->outcomes.items[e.seed].runs == 0) {
        jobs_expect(search, index, e.seed);
    }
}

struct outcome experiment_make(struct search *search, struct experiment e)
{
    const size_t index = experiment_series(search, e);
    struct outcome *outcome = outcome_at(search, index, e.seed);
    if (outcome->runs > 0 || search->is_over) {
        return *outcome;
    }
    search->is_over = !jobs_make(search, index, e.seed, outcome);
    if (!search->is_over) {
        search->cause.runs += outcome->runs;
        search_publish(search);
    }
    return *outcome;
}

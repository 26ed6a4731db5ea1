/* Runs one experiment, in a process of its own: a generated scenario may crash the built-in server.
 */
#include "impl.h"
#include "runner/moments.h"

/* Seeds that are so far apart do not share a checkpoint. */
#define SEED_DISTANCE 1000003
#define EVENTS_SPARE  1000000
#define RUNS_MAX      3 /* of one experiment */

bool experiment_can_lead(const struct search *search, size_t member)
{
    const struct run_options *options = &search->subject->options;
    const struct scenario *s = search->s;
    return member < s->listed_count && !s->cold && s->discovery == 0 &&
           target_can(options->target, HAS_ETCD_API) && !members_are_pods(&options->apps.member);
}

/* Another seed would elect another leader, so that the same steps would hit other roles. It would
 * also give the faults other lengths. */
static void keep_situation(const struct search *search, struct scenario *s)
{
    if (experiment_can_lead(search, search->first_leader)) {
        s->leader_given = true;
        s->leader = search->first_leader;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        const struct step_record *st = &search->steps[i];
        if (st->firings == 1 && st->length_ns > 0 && !s->steps[i].until_recovered) {
            s->steps[i].duration.low = s->steps[i].duration.high = st->length_ns;
        }
    }
}

struct trial *trial_new(const struct search *search, const struct experiment *e)
{
    struct trial *trial = mem_alloc(search->mem, sizeof(*trial));
    *trial = (struct trial){.experiment = *e,
                            .s = variant_of(search, e->faults),
                            .options = search->subject->options,
                            .cut_ns = failed_run_cut_ns(search)};
    trial->options.events_limit = 4 * search->events + EVENTS_SPARE;
    if (experiment_first_seed(e) != 0) {
        trial->options.seed += e->seed * SEED_DISTANCE;
        keep_situation(search, &trial->s);
    }
    if (e->leader != NONE) {
        trial->s.leader_given = true;
        trial->s.leader = e->leader;
    }
    return trial;
}

void trial_prepare(const struct trial *trial, struct run *run)
{
    if (trial->experiment.diverges_ns != UNDIVERGED) {
        run_diverge(run, trial->experiment.diverges_ns, trial->experiment.seed);
    }
    if (trial->cut_ns != INT64_MAX) {
        run_cut_at(run, trial->cut_ns);
    }
}

struct run *trial_run(const struct trial *trial)
{
    struct run *run = run_new(&trial->s, &trial->options);
    trial_prepare(trial, run);
    run_go(run);
    return run;
}

struct outcome trial_conclude(const struct search *search, struct trial *trial, struct run *run)
{
    for (uint32_t runs = 1;; runs++) {
        const struct journal *journal = run_journal(run);
        struct outcome outcome = failed_run_compare(search, run);
        outcome.runs = runs;
        const bool was_cut_early =
            trial->cut_ns != INT64_MAX && !journal->steps[search->failed_step].checked;
        const bool repeats =
            outcome.kind != OUTCOME_FAILS &&
            (was_cut_early ||
             (runs < RUNS_MAX && variant_time_missed_steps(search, journal, &trial->s)));
        trial->cut_ns = was_cut_early ? INT64_MAX : trial->cut_ns;
        run_free(run);
        if (!repeats) {
            return outcome;
        }
        run = trial_run(trial);
    }
}

/* A campaign begins with the seeds whose failures its results file has as open; retests.c adds
 * fresh seeds later. It also records there what has become of each failure. */
#include "base/each.h"
#include "base/hash.h"
#include "impl.h"
#include "resultdb/failures.h"

#define SEEDS_PER_FAILURE 3

static uint64_t key_of(struct run_key run)
{
    return hash64(&run.seed, sizeof(run.seed), run.part);
}

bool repeats_are_planned(const struct campaign *c, struct run_key run)
{
    return c->planned.count > 0 && map_get(&c->planned, key_of(run)) != NULL;
}

static void plan_open_failure(struct campaign *c, struct run_key run)
{
    (void)map_put(&c->planned, key_of(run), c);
    *ARRAY_PUSH(c->mem, c->repeats) = run;
    c->open_failures++;
    c->total += run.seed - c->options.seed_first >= c->seeds;
}

uint64_t repeats_resume(struct campaign *c, uint64_t number, struct run_key run)
{
    if (number < REPEAT_NUMBER) {
        (void)map_put(&c->planned, key_of(run), c);
        return number;
    }
    plan_open_failure(c, run);
    return REPEAT_NUMBER + c->repeats_begun++;
}

static void add_open(void *ctx, const char *scenario, uint64_t seed)
{
    struct campaign *c = ctx;
    uint64_t index = seed - c->options.seed_first;
    for (size_t part = 0; part < c->parts.count; part++) {
        /* A seed of the campaign stays in its shard. Other seeds are repeated by each shard whose
         * file has them, because the files of shards are usually separate. */
        bool is_planned = index < c->seeds;
        bool is_ours = !is_planned || (index + part) % c->options.shards == c->options.shard - 1;
        const struct run_key run = {part, seed, is_planned};
        if (is_ours && strcmp(c->parts.items[part].s->name, scenario) == 0 &&
            !repeats_are_planned(c, run)) {
            plan_open_failure(c, run);
        }
    }
}

void repeats_add_open(struct campaign *c)
{
    struct slice on = slice_str(c->options.target != NULL ? c->options.target->name : "sim");
    if (c->options.repeats_open_failures &&
        resultdb_open_failures(c->store, slice_cut(&on, '='), SEEDS_PER_FAILURE, add_open, c) !=
            0) {
        buf_printf(&c->not_stored, "%s: %s; its open failures were not repeated", c->options.db,
                   resultdb_error(c->store));
    }
}

static bool has_failed(const struct campaign *c, uint64_t number)
{
    POINTER_EACH (k, c->kinds) {
        ARRAY_EACH (run, k->runs) {
            if (run->number == number) {
                return true;
            }
        }
    }
    return false;
}

void repeats_tell(const struct campaign *c, struct buf *out)
{
    size_t failed = 0;
    resume_tell(c, out);
    for (size_t i = 0; i < c->open_failures; i++) {
        failed += has_failed(c, REPEAT_NUMBER + i);
    }
    if (c->open_failures > 0) {
        buf_printf(out, "first repeated %zu run%s that had failed in %s: %zu failed again\n",
                   c->open_failures, c->open_failures == 1 ? "" : "s", c->options.db, failed);
    }
    POINTER_EACH (trial, c->trials) {
        if (trial->kept != NULL && !trial_is_open(trial) &&
            (trial->is_retested || !trial->is_accepted) && !trial->is_duplicate) {
            buf_printf(out, "closed as %s: %s\n",
                       trial->closed_as != NULL ? trial->closed_as : "inherited",
                       trial->kind->identifier);
            tell_retest(c, trial, 2, "", out);
        }
    }
}

int repeats_store_statuses(struct campaign *c)
{
    struct buf why = {.mem = c->mem};
    int err = resultdb_open(c->options.db, c->mem, &c->store, &why);
    POINTER_EACH (k, c->kinds) {
        for (size_t i = 0; i < k->runs.count && err == 0; i++) {
            const struct failed_run *run = &k->runs.items[i];
            err = resultdb_failure_status(c->store, c->parts.items[run->part].s->name, run->seed,
                                          k->identifier, k->status);
        }
    }
    if (err == 0 && c->baseline != NULL) {
        err = reference_save(c);
    }
    err = err == 0 ? shard_record(c) : err;
    if (err == 0 && shard_is_finished(c)) {
        err = open_failures_save(c);
    }
    if (err == 0 && c->options.is_resumable && shard_is_finished(c)) {
        err = resume_end(c);
    }
    resultdb_close(c->store);
    c->store = NULL;
    buf_fini(&why);
    return err;
}

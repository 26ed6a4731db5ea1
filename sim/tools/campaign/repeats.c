/* A campaign begins with the failures that its results file has as open, so that a rare one does
 * not vanish with the next night's seeds. It also records there what has become of each failure. */
#include "base/each.h"
#include "impl.h"
#include "resultdb/failures.h"

#define SEEDS_PER_FAILURE 3

static void add_open(void *ctx, const char *scenario, uint64_t seed)
{
    struct campaign *c = ctx;
    uint64_t index = seed - c->options.seed_first;
    for (size_t part = 0; part < c->parts.count; part++) {
        /* A seed of the campaign stays in its shard. Other seeds are repeated by each shard whose
         * file has them, because the files of shards are usually separate. */
        bool is_planned = index < c->seeds;
        bool is_ours = !is_planned || (index + part) % c->options.shards == c->options.shard - 1;
        if (is_ours && strcmp(c->parts.items[part].s->name, scenario) == 0) {
            *ARRAY_PUSH(c->mem, c->repeats) = (struct run_key){part, seed};
            c->open_failures++;
            c->total += !is_planned;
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

bool repeats_have(const struct campaign *c, uint64_t number)
{
    for (size_t i = 0; i < c->open_failures; i++) {
        if (c->repeats.items[i].part == number_part(c, number) &&
            c->repeats.items[i].seed == number_seed(c, number)) {
            return true;
        }
    }
    return false;
}

static bool has_failed(const struct campaign *c, uint64_t number)
{
    ARRAY_EACH (k, c->kinds) {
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
    for (size_t i = 0; i < c->open_failures; i++) {
        failed += has_failed(c, REPEAT_NUMBER + i);
    }
    if (c->open_failures > 0) {
        buf_printf(out, "began with %zu run%s that had failed in %s: %zu failed again\n",
                   c->open_failures, c->open_failures == 1 ? "" : "s", c->options.db, failed);
    }
}

const char *kind_status(const struct campaign *c, const struct kind *k)
{
    static const char *const names[] = {[TEST_UNDECIDED] = "undecided",
                                        [TEST_REGRESSION] = "regression",
                                        [TEST_INHERITED] = "inherited"};
    if (k->known) {
        return "accepted";
    }
    return c->baseline != NULL ? names[k->against_baseline] : "open";
}

int repeats_store_statuses(struct campaign *c)
{
    struct buf why = {.mem = c->mem};
    int err = c->kinds.count > 0 ? resultdb_open(c->options.db, c->mem, &c->store, &why) : 0;
    ARRAY_EACH (k, c->kinds) {
        for (size_t i = 0; i < k->runs.count && err == 0; i++) {
            const struct failed_run *run = &k->runs.items[i];
            err = resultdb_failure_status(c->store, c->parts.items[run->part].s->name, run->seed,
                                          k->identifier, kind_status(c, k));
        }
    }
    if (err == 0 && c->store != NULL && c->baseline != NULL) {
        err = shard_record(c);
    }
    resultdb_close(c->store);
    c->store = NULL;
    buf_fini(&why);
    return err;
}

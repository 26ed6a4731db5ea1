/* Reads `checkpoint`, the time until which a group of seeds shares one run.
 *
 * The seeds of a group also share the time of the next random fault, and the state of any random
 * generator that a program has already seeded. A failure before the checkpoint counts once for each
 * seed. Real processes ignore the key. */
#include "base/macros.h"
#include "syntax/schema.h"

#define DEFAULT_SEEDS 16

static const struct key_rule checkpoint_keys[] = {
    {"at", IN(struct checkpoint_spec, at_ns), "duration",
     "Time at which the seeds of a group start to differ"},
    {"seeds", NUMBER(IN(struct checkpoint_spec, seeds), 1, 1000000), "1..1000000",
     "How many consecutive seeds form a group; default: 16"},
};

void checkpoint_read(struct parser *p, const struct tree *t)
{
    struct scenario *s = p->s;
    s->checkpoint.seeds = DEFAULT_SEEDS;
    if (!MAP_READ(p, t, "`checkpoint`", checkpoint_keys, &s->checkpoint)) {
        return;
    }
    if (tree_get(t, "at") == NULL) {
        diagnostic_add(p->m, t->at, "`checkpoint` needs `at`, as in {at: 5s}");
    } else if (!s->until_given || s->until_ns <= s->checkpoint.at_ns) {
        diagnostic_add(
            p->m, t->at,
            "`checkpoint` needs an `until` that is later than `at`; otherwise the seeds of "
            "a group could all be the same run");
    } else if (s->focused && s->checkpoint.at_ns > 0) {
        diagnostic_add(
            p->m, t->at,
            "a swarm profile picks the length of the run, so `checkpoint` must be at 0s");
    }
}

void checkpoint_schema(struct json *j)
{
    schema_tables(j, "checkpoint", "", checkpoint_keys, COUNT(checkpoint_keys), NULL, 0);
}

/* Judges the locks of `load` clients at the end of a run. */
#include "check/locks.h"
#include "impl.h"

#define LAW "at each moment, a lock has one holder (etcd, concurrency API)"

/* Returns the request that released the lock which this request has taken. NULL: the client has not
 * released the lock, so it is not known until when the client relied on it. */
static const struct op *release_of(const struct journal *journal, size_t taken)
{
    const struct op *lock = &journal->ops.items[taken];
    for (size_t i = taken + 1; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        if (strcmp(op->kind, "unlock") == 0 && strcmp(op->arg, lock->result) == 0) {
            return op;
        }
    }
    return NULL;
}

void locks_judge(struct journal *journal)
{
    struct lock_held *held = mem_zalloc(journal->mem, journal->ops.count + 1, sizeof(*held));
    size_t *numbers = mem_zalloc(journal->mem, journal->ops.count + 1, sizeof(*numbers));
    size_t count = 0;
    size_t first;
    size_t second;
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        if (op->outcome == LOAD_OK && strcmp(op->kind, "lock") == 0) {
            const struct op *release = release_of(journal, i);
            numbers[count] = i;
            held[count++] =
                (struct lock_held){.name = slice_str(op->key),
                                   .from_ns = op->return_ns,
                                   .to_ns = release != NULL ? release->call_ns : op->return_ns};
        }
    }
    /* Locks are only judged if there is a single cluster epoch, because a new epoch may give a held
     * lock to another client. */
    if (journal->epochs.count == 1 && !locks_check(journal->mem, held, count, &first, &second)) {
        const struct op *a = &journal->ops.items[numbers[first]];
        const struct op *b = &journal->ops.items[numbers[second]];
        journal_fail(journal, VERDICT_UNSAFE, "lock", "two holders", "",
                     journal_text(journal, "lock: two holders\nrule: %s\n%s and %s hold %s", LAW,
                                  a->client, b->client, a->key));
        journal_blame_op(journal, b);
    }
    mem_free(journal->mem, numbers);
    mem_free(journal->mem, held);
}

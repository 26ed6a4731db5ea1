/* Futexes. Waiters are woken in the order in which they came. A futex belongs to one address
 * space, also if its memory is shared. */
#include <linux/futex.h>

#include "thread.h"

static uint64_t tickets;

static struct thread *first_waiter(const uint32_t *word, uint32_t bits)
{
    struct thread *first = NULL;
    for (struct thread *thread = threads; thread < threads_end; thread++) {
        if (thread->futex == word && thread->process->space == space &&
            (thread->futex_bits & bits) != 0 &&
            (first == NULL || thread->futex_ticket < first->futex_ticket)) {
            first = thread;
        }
    }
    return first;
}

long futex_wake(const uint32_t *word, long most, uint32_t bits)
{
    long count = 0;
    for (struct thread *thread; count < most && (thread = first_waiter(word, bits)) != NULL;) {
        thread->futex = NULL;
        thread->state = THREAD_READY;
        count++;
    }
    return count;
}

/* `limit` is relative to `base_ns`. */
static long wait(uint32_t *word, uint32_t expected, uint32_t bits, const struct timespec *limit,
                 int64_t base_ns)
{
    if (current->again) {
        return current->futex != NULL ? wait_until_limit(-ETIMEDOUT) : 0;
    }
    if (limit != NULL && clock_ns_of(limit) < 0) {
        return -EINVAL;
    }
    if (*word != expected) {
        return -EAGAIN;
    }
    wait_limit(limit != NULL ? MAX(0, clock_ns_of(limit) - base_ns) : -1);
    current->futex = word;
    current->futex_bits = bits;
    current->futex_ticket = tickets++;
    return wait_until_limit(-ETIMEDOUT);
}

static long requeue(const uint32_t *word, long woken, long moved, uint32_t *to)
{
    long count = futex_wake(word, woken, FUTEX_BITSET_MATCH_ANY);
    for (; moved > 0 && word != to; moved--, count++) {
        struct thread *thread = first_waiter(word, FUTEX_BITSET_MATCH_ANY);
        if (thread == NULL) {
            break;
        }
        thread->futex = to;
        thread->futex_ticket = tickets++;
    }
    return count;
}

long futex_call(long number, const long *args)
{
    if (number != SYS_futex) {
        return CALL_UNKNOWN;
    }
    uint32_t *word = (uint32_t *)args[0];
    uint32_t value = (uint32_t)args[2];
    const struct timespec *limit = (const struct timespec *)args[3];
    long clock = (args[1] & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    if (word == NULL) {
        return -EFAULT;
    }
    switch ((int)args[1] & FUTEX_CMD_MASK) {
    case FUTEX_WAIT: return wait(word, value, FUTEX_BITSET_MATCH_ANY, limit, 0);
    case FUTEX_WAIT_BITSET: return wait(word, value, (uint32_t)args[5], limit, clock_now_ns(clock));
    case FUTEX_WAKE: return futex_wake(word, value, FUTEX_BITSET_MATCH_ANY);
    case FUTEX_WAKE_BITSET: return futex_wake(word, value, (uint32_t)args[5]);
    case FUTEX_REQUEUE: return requeue(word, value, (int)args[3], (uint32_t *)args[4]);
    case FUTEX_CMP_REQUEUE:
        return *word == (uint32_t)args[5] ? requeue(word, value, (int)args[3], (uint32_t *)args[4])
                                          : -EAGAIN;
    default: call_missing("with priority inheritance or FUTEX_WAKE_OP");
    }
}

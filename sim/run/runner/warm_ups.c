#define _DEFAULT_SOURCE /* for MAP_ANONYMOUS */
#include "runner/warm_ups.h"

#include <stdatomic.h>
#include <sys/mman.h>
#include <unistd.h>

#include "scenario/difference.h"

/* What a checkpoint costs and saves, in thirds of a warm-up. */
#define OPENING_COST 3
#define REFUSAL_COST 1
#define FORK_GAIN    2
#define LOSS_MAX     (OPENING_COST * (WARM_UPS_MAX + 2))
/* After so many refusals in a row, a checkpoint gives way to one of a newer scenario. */
#define REFUSALS_MAX 2

struct slot {
    uint64_t kind; /* 0: the slot is free */
    uint64_t seed;
    uint64_t number; /* of its opening */
    struct checkpoint checkpoint;
    atomic_bool is_busy;
    uint64_t last_use;
    unsigned refusals;
};

/* It lies in shared memory. */
struct warm_ups {
    struct checkpoint_options options;
    pid_t owner;
    atomic_int_fast64_t gain;
    atomic_uint_fast64_t uses;
    struct slot slots[WARM_UPS_MAX];
};

/* A process has descriptors only for the checkpoints that were opened before its own start, or by
 * itself. So this is not in shared memory. */
static uint64_t openings;

struct warm_ups *warm_ups_new(const struct checkpoint_options *options)
{
    struct warm_ups *w =
        mmap(NULL, sizeof(*w), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (w == MAP_FAILED) {
        return NULL;
    }
    w->options = *options;
    w->owner = getpid();
    return w;
}

void warm_ups_free(struct warm_ups *w)
{
    for (size_t i = 0; w != NULL && i < WARM_UPS_MAX; i++) {
        checkpoint_close(&w->slots[i].checkpoint);
    }
    if (w != NULL) {
        munmap(w, sizeof(*w));
    }
}

uint64_t warm_up_kind(const struct scenario *s, const struct run_options *options)
{
    const bool can_lend = options->target != NULL && target_can(options->target, HAS_VIRTUAL_TIME);
    return can_lend ? scenario_warm_up_hash(s) : 0;
}

static bool try_lock(struct slot *slot)
{
    return !atomic_exchange(&slot->is_busy, true);
}

/* Locks and returns the least recently used slot that is not for these runs; NULL: all are busy. */
static struct slot *take_slot(struct warm_ups *w, uint64_t kind, uint64_t seed)
{
    struct slot *oldest = NULL;
    for (struct slot *slot = w->slots; slot < w->slots + WARM_UPS_MAX; slot++) {
        const bool is_wanted = slot->kind == kind && slot->seed == seed;
        if (!is_wanted && !slot->is_busy && (oldest == NULL || slot->last_use < oldest->last_use)) {
            oldest = slot;
        }
    }
    return oldest != NULL && try_lock(oldest) ? oldest : NULL;
}

void warm_ups_keep(struct warm_ups *w, const struct scenario *s, const struct run_options *options,
                   size_t count)
{
    const uint64_t kind = w != NULL && w->owner == getpid() ? warm_up_kind(s, options) : 0;
    size_t present = 0;
    for (size_t i = 0; i < WARM_UPS_MAX && kind != 0; i++) {
        present += w->slots[i].kind == kind && w->slots[i].seed == options->seed ? 1 : 0;
    }
    for (; kind != 0 && present < count && w->gain > -LOSS_MAX; present++) {
        struct slot *slot = take_slot(w, kind, options->seed);
        if (slot == NULL) {
            return;
        }
        struct checkpoint_options own = w->options;
        own.s = s;
        own.run = *options;
        own.has_to_pay = true;
        checkpoint_close(&slot->checkpoint);
        checkpoint_open(&slot->checkpoint, &own);
        slot->number = ++openings;
        slot->kind = kind;
        slot->seed = options->seed;
        slot->last_use = ++w->uses;
        slot->refusals = 0;
        slot->is_busy = false;
        w->gain -= OPENING_COST;
    }
}

static bool fork_from(struct warm_ups *w, struct slot *slot, struct slice request,
                      struct buf *response)
{
    const bool is_forked = checkpoint_fork(&slot->checkpoint, request, response);
    slot->last_use = ++w->uses;
    /* One that has failed keeps its slot, so that it is not opened again. */
    if (slot->checkpoint.pid != 0) {
        w->gain += is_forked ? FORK_GAIN : -REFUSAL_COST;
        slot->refusals = is_forked ? 0 : slot->refusals + 1;
    }
    if (slot->refusals == REFUSALS_MAX) {
        slot->kind = slot->last_use = 0;
    }
    return is_forked;
}

bool warm_ups_fork(struct warm_ups *w, const struct scenario *s, const struct run_options *options,
                   struct slice request, struct buf *response)
{
    const uint64_t kind = w != NULL ? warm_up_kind(s, options) : 0;
    for (size_t i = 0; i < WARM_UPS_MAX && kind != 0; i++) {
        struct slot *slot = &w->slots[i];
        if (!try_lock(slot)) {
            continue;
        }
        const bool fits =
            slot->kind == kind && slot->seed == options->seed && slot->number <= openings;
        const bool is_forked = fits && fork_from(w, slot, request, response);
        slot->is_busy = false;
        if (fits) {
            return is_forked;
        }
    }
    return false;
}

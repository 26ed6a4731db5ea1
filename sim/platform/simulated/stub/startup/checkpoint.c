/* The stub's side of a checkpoint; native/checkpoint.h has the whole picture. Each real process is
 * parked, and forks a copy of itself for every continuation of the run.
 *
 * Copies write to the same shared memory, which includes the variables of an application's stub. So
 * a parked process keeps its state on its stack, and restores that memory before the next fork. */
#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>

#include "parts.h"
#include "threads/thread.h"

#define CHECKPOINT (&SHARED->checkpoint)
/* Copying the whole heap in huge pages is faster than page faults only for a longer run. */
#define SHORT_FORK_TURNS 1000

static uint32_t turns_before_copy;

/* Shared memory without a file. The kernel places the three mappings above OWN_AT. */
struct saved {
    const struct saved *next;
    uint8_t *alias; /* a second mapping, which is writable whatever the program's is */
    uint64_t len;
    uint64_t page_count; /* the pages after these were empty */
    uint8_t *bytes;
    uint8_t resident[]; /* for each page, from mincore */
};

/* Only the first `used` bytes have been touched. The supervisor checks that none is in swap. */
static void save(const struct saved **list, uint64_t at, uint64_t len, uint64_t used)
{
    uint64_t header_bytes = page_up(sizeof(struct saved) + used / PAGE);
    long alias = REAL(mremap, at, 0, len, MREMAP_MAYMOVE);
    long memory = REAL(mmap, 0, header_bytes + used, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct saved *saved = (struct saved *)memory;
    if (alias < OWN_AT || memory < OWN_AT ||
        REAL(mprotect, alias, len, PROT_READ | PROT_WRITE) != 0 ||
        REAL(mincore, alias, used, saved->resident) != 0) {
        CHECKPOINT->has_failed = true;
        return;
    }
    *saved =
        (struct saved){*list, (uint8_t *)alias, len, used / PAGE, (uint8_t *)memory + header_bytes};
    for (uint64_t i = 0; i < saved->page_count; i++) {
        if ((saved->resident[i] & 1) != 0) {
            memcpy(saved->bytes + i * PAGE, saved->alias + i * PAGE, PAGE);
        }
    }
    REAL(madvise, memory, header_bytes + used, MADV_DONTFORK);
    REAL(madvise, alias, len, MADV_DONTFORK);
    *list = saved;
}

static const struct saved *save_all(const struct space *own)
{
    const struct saved *list = NULL;
    size_t next = 0;
    for (const struct mapping *one; (one = mapping_next_anonymous(own, &next)) != NULL;) {
        save(&list, one->at, one->len, one->len);
    }
    if (own == space && SHARED->start.is_application) {
        uint64_t len = page_up((uint64_t)variables_end - VARIABLES_AT);
        save(&list, OWN_AT, SHARED_OWN_BYTES, (uint64_t)memory_own(0) - OWN_AT);
        save(&list, VARIABLES_AT, len, len);
    }
    return list;
}

static void restore_all(const struct saved *list)
{
    for (const struct saved *saved = list; saved != NULL; saved = saved->next) {
        if (REAL(madvise, saved->alias, saved->len, MADV_REMOVE) != 0) {
            CHECKPOINT->has_failed = true;
        }
        for (uint64_t i = 0; i < saved->page_count; i++) {
            if ((saved->resident[i] & 1) != 0) {
                memcpy(saved->alias + i * PAGE, saved->bytes + i * PAGE, PAGE);
            }
        }
    }
    while (CHECKPOINT->fd_end > 0) {
        checkpoint_close(--CHECKPOINT->fd_end);
    }
}

static void drop_all(const struct saved *list)
{
    while (list != NULL) {
        const struct saved *saved = list;
        list = saved->next;
        REAL(munmap, saved->alias, saved->len);
        REAL(munmap, saved, saved->bytes + saved->page_count * PAGE - (const uint8_t *)saved);
    }
}

void checkpoint_close(long fd)
{
    if (fd >= STUB_CHECKPOINT_FDS || !CHECKPOINT->keeps_fd[fd]) {
        REAL(close, fd);
    }
}

void checkpoint_await_parked(size_t index)
{
    while (__atomic_load_n(&CHECKPOINT->orders[index], __ATOMIC_SEQ_CST) == STUB_ORDER_PARK) {
        REAL(futex, &CHECKPOINT->orders[index], FUTEX_WAIT, STUB_ORDER_PARK);
    }
}

static void report_done(uint32_t *order)
{
    __atomic_store_n(order, STUB_ORDER_DONE, __ATOMIC_SEQ_CST);
    REAL(futex, order, FUTEX_WAKE, INT32_MAX);
}

/* Reports that the last order is done, and returns the next one. */
static enum stub_order next_order(uint32_t *order)
{
    report_done(order);
    while (__atomic_load_n(order, __ATOMIC_SEQ_CST) == STUB_ORDER_DONE) {
        REAL(futex, order, FUTEX_WAIT, STUB_ORDER_DONE);
    }
    return *order;
}

void checkpoint_park(struct space *own, size_t index)
{
    const struct saved *saved = save_all(own);
    const struct space_program program = own->program;
    for (;;) {
        const enum stub_order order = next_order(&CHECKPOINT->orders[index]);
        if (order == STUB_ORDER_RESUME) {
            drop_all(saved);
            report_done(&CHECKPOINT->orders[index]);
            return;
        }
        if (order == STUB_ORDER_RESTORE) {
            restore_all(saved);
            continue;
        }
        long copy = REAL(clone, REAL_FORK_FLAGS);
        if (copy == 0) {
            break;
        }
        if (copy < 0) {
            CHECKPOINT->has_failed = true;
        } else {
            space_set_copy(own, (int32_t)copy);
        }
    }
    spaces_tie_to_supervisor();
    if (CHECKPOINT->has_short_forks) {
        turns_before_copy = SHORT_FORK_TURNS;
    } else {
        memory_copy_huge_pages(program.huge_at, program.huge_end);
    }
    traps_start_ticks();
}

void checkpoint_count_turn(void)
{
    if (turns_before_copy > 0 && --turns_before_copy == 0) {
        memory_copy_huge_pages(space->program.huge_at, space->program.huge_end);
    }
}

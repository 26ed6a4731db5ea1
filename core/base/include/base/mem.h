/* The allocator of a node, which its host provides, and base's implementation of it.
 *
 * All memory of a node comes from its `struct mem`, so that its use is counted and limited, and the
 * memory of a crashed node can be freed as a whole. An allocation never returns NULL: at the limit,
 * the node's turn ends (TURN_MEMORY). Sizes in data from outside are checked against smaller limits
 * before (base/limits.h). If the system has no memory left, no node is to blame: the process says
 * so and ends with MEM_EXIT_CODE. */
#ifndef BASE_MEM_H
#define BASE_MEM_H

#include <stddef.h>
#include <stdint.h>

#define MEM_EXIT_CODE 6

struct mem;

struct mem_ops {
    void *(*alloc)(struct mem *mem, size_t size);
    /* Resizes an allocation, like realloc. p may be NULL. */
    void *(*resize)(struct mem *mem, void *p, size_t size);
    void (*free)(struct mem *mem, void *p);
};

struct mem {
    const struct mem_ops *ops;
    uint64_t bytes;      /* number of bytes that are allocated and not yet freed */
    uint64_t bytes_peak; /* maximum of `bytes` so far */
    uint64_t bytes_max;  /* maximum of `bytes` that is allowed */
    uint64_t count;      /* number of allocations not yet freed */
};

/* Returns memory with unspecified contents, aligned to 16 bytes. A size of 0 gives a distinct
 * pointer. */
__attribute__((malloc, returns_nonnull)) static inline void *mem_alloc(struct mem *mem, size_t size)
{
    return mem->ops->alloc(mem, size);
}
/* Returns zeroed memory for `count` elements of `size` bytes. Asserts that the product does not
 * overflow. */
void *mem_zalloc(struct mem *mem, size_t count, size_t size)
    __attribute__((malloc, returns_nonnull));
__attribute__((returns_nonnull)) static inline void *mem_resize(struct mem *mem, void *p,
                                                                size_t size)
{
    return mem->ops->resize(mem, p, size);
}
/* Frees the memory. p may be NULL. */
static inline void mem_free(struct mem *mem, void *p)
{
    if (p != NULL) {
        mem->ops->free(mem, p);
    }
}
/* Returns a copy of the `len` bytes, followed by a NUL. */
char *mem_strdup(struct mem *mem, const char *s, size_t len) __attribute__((returns_nonnull));

/* Base's implementation of `struct mem`. It cuts small allocations from chunks, and can free all
 * allocations at once. In sanitizer builds, each allocation is a separate `malloc`. */
struct mem_pool;

/* Creates a pool. fill: the value to which new memory is set; -1: new memory is not set. A
 * determinism check runs the same seed with different values. */
struct mem_pool *mem_pool_new(uint64_t bytes_max, int fill);
struct mem *mem_pool_mem(struct mem_pool *pool);
/* Frees the pool and all its allocations. */
void mem_pool_free(struct mem_pool *pool);

#endif

#include "arena.h"

#include "base/list.h"

#define BLOCK_BYTES 8192
#define HEAD        16 /* bytes before an allocation, which hold its size */

static void *allocate(struct mem *mem, size_t size)
{
    struct arena *arena = container_of(mem, struct arena, mem);
    size_t needed = HEAD + (size + HEAD - 1) / HEAD * HEAD;
    if (needed > arena->size - arena->used) {
        arena->size = needed > BLOCK_BYTES ? needed : BLOCK_BYTES;
        arena->used = 0;
        *ARRAY_PUSH(arena->parent, arena->blocks) = mem_alloc(arena->parent, arena->size);
    }
    uint8_t *head = arena->blocks.items[arena->blocks.count - 1] + arena->used;
    arena->used += needed;
    memcpy(head, &size, sizeof(size));
    return head + HEAD;
}

static void *resize(struct mem *mem, void *old, size_t size)
{
    void *moved = allocate(mem, size);
    if (old != NULL) {
        size_t old_size;
        memcpy(&old_size, (uint8_t *)old - HEAD, sizeof(old_size));
        memcpy(moved, old, old_size < size ? old_size : size);
    }
    return moved;
}

static void release(struct mem *mem, void *p)
{
    (void)mem;
    (void)p;
}

void arena_init(struct arena *arena, struct mem *parent)
{
    static const struct mem_ops ops = {allocate, resize, release};
    *arena = (struct arena){.mem = {.ops = &ops, .bytes_max = UINT64_MAX}, .parent = parent};
}

void arena_empty(struct arena *arena)
{
    while (arena->blocks.count > 0) {
        mem_free(arena->parent, arena->blocks.items[--arena->blocks.count]);
    }
    arena->used = arena->size = 0;
}

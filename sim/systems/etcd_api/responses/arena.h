/* An allocator for many small things that are freed together. */
#ifndef RESPONSES_ARENA_H
#define RESPONSES_ARENA_H

#include "base/array.h"

struct arena {
    struct mem mem;
    struct mem *parent; /* owns the blocks */
    ARRAY(uint8_t *) blocks;
    size_t used; /* bytes of the last block */
    size_t size;
};

void arena_init(struct arena *arena, struct mem *parent);
/* Frees all allocations. */
void arena_empty(struct arena *arena);

#endif

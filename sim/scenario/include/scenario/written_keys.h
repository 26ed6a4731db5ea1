/* The keys that the steps of scenarios name in a write. */
#ifndef SCENARIO_WRITTEN_KEYS_H
#define SCENARIO_WRITTEN_KEYS_H

#include "base/map.h"
#include "scenario/scenario.h"

struct written_keys {
    struct text_list list; /* has each key once; for a lock or an election, its prefix */
    struct map hashes;     /* of the keys; its `mem` must be set, and holds them */
};

/* Adds the keys of one case. What it allocates from `scratch` is not freed. */
void written_keys_add(struct written_keys *keys, const struct scenario *s, struct mem *scratch);

#endif

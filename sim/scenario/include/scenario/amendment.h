/* Lets a command change the values of a scenario file, after its YAML is read and before they get
 * their meaning. scenario.text stays that of the file; scenario_write has the changes. */
#ifndef SCENARIO_AMENDMENT_H
#define SCENARIO_AMENDMENT_H

#include "scenario/scenario.h"
#include "scenario/tree.h"

struct amendment {
    /* `root` is a map. New nodes come from `mem`. */
    void (*apply)(const struct amendment *amendment, struct tree *root, struct diagnostics *m,
                  struct mem *mem);
};

/* Like scenario_parse_input. `amendment` may be NULL. */
int scenario_parse_amended(struct slice text, const char *path, const struct amendment *amendment,
                           struct scenario **out, struct buf *mistakes, size_t *count) MUST_CHECK;

/* Adds the entry with this index of the map `from` to `map`, or replaces the one with its key. */
void amendment_take(struct tree *map, const struct tree *from, size_t index, struct mem *mem);

#endif

/* The failpoints of all unmodified programs in a world; platform/failpoints.h describes the
 * functions. They are called outside of turns. Until failpoints_use, no program is changed.
 *
 * Of the programs that an application runs after one start, the first that has a function of
 * failpoints_use gets the failpoints in code; with random failpoints, the first that is written in
 * Go. */
#ifndef NATIVE_FAILPOINTS_H
#define NATIVE_FAILPOINTS_H

#include "fault/failpoint.h"
#include "host/host.h"

struct failpoints;

/* It is freed with `mem` as a whole, which has to live longer than the processes. */
struct failpoints *failpoints_new(struct mem *mem);
void failpoints_use(struct failpoints *all, const char *function);
void failpoints_add(struct failpoints *all, struct node *node, struct failpoint_trap *trap);
void failpoints_remove(struct failpoints *all, struct node *node, struct failpoint_trap *trap);
const char *failpoints_program(const struct failpoints *all, size_t index);
/* `path` is the program of a node that has not run yet, or of no node; NULL: it is not known. */
size_t failpoints_look(struct failpoints *all, struct node *node, const char *path,
                       const struct failpoint_use **uses);

#endif

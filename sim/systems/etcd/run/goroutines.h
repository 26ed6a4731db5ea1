/* Tells the goroutines of etcd that may be stuck from those that wait for work. */
#ifndef ETCD_GOROUTINES_H
#define ETCD_GOROUTINES_H

#include "base/slice.h"

/* All take the text of task_goroutines. */

/* Appends all stacks, with a line for each function. */
void goroutines_list(struct slice stacks, struct buf *out);
/* Appends a line for each of the most suspicious stacks, the likely cause first. */
void goroutines_describe(struct slice stacks, struct buf *out);
/* Appends the innermost function of etcd on the most suspicious stack that does not just wait for
 * the disk, if there is one. Returns its rank for a comparison between members: 0 is the most
 * suspicious. */
unsigned goroutines_find_stuck(struct slice stacks, struct buf *function);
/* True if a goroutine serves a request or waits for a lock. Then appends its innermost function of
 * etcd and how it waits, such as "mvcc.(*store).Read/lock". */
bool goroutines_find_busy(struct slice stacks, struct buf *name);

#endif

/* The real processes behind unmodified programs, and their CPU. */
#ifndef NATIVE_PROCESSES_H
#define NATIVE_PROCESSES_H

#include "host/host.h"

#define NATIVE_PROCESSES_MAX 257

/* Lets children of this process trace the programs that start from now on, also where Yama allows
 * that only to ancestors. */
void native_allow_ptrace(void);
/* While this is set, the Go programs that are opened get no preemption points, and are not blamed
 * for it. `quorate self-check` thus shows that the points have an effect. */
void native_omit_points(bool omit);
/* Sets the IDs of the node's real processes, and returns their number. */
size_t native_process_ids(struct node *node, int pids[NATIVE_PROCESSES_MAX]);
/* Append the model of the real CPU, and the cores on which programs may run. */
void native_describe_model(struct buf *out);
void native_describe_cores(struct buf *out);
/* True if a program has generated code, which can read the number of its real core, and may run on
 * more than one. */
bool native_may_show_core(void);

#endif

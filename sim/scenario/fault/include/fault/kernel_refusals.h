/* What the simulated kernel has refused in a run, although Linux can grant it. */
#ifndef FAULT_KERNEL_REFUSALS_H
#define FAULT_KERNEL_REFUSALS_H

#include "fault/hidden_files.h"

/* Each text is a list of names for people, separated by commas. */
struct kernel_refusals {
    struct buf absent_calls; /* optional system calls, which have failed with ENOSYS */
    struct buf features;
    struct buf probes; /* features that common libraries ask for, and then do without */
    struct hidden_files hidden_files;
    struct lacks *lacks; /* see fault/lacks.h */
};

#endif

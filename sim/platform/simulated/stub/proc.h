/* The files of /proc. */
#ifndef STUB_PROC_H
#define STUB_PROC_H

#include "thread.h"

#define PROC_TEXT_MAX (8 * PAGE)

struct proc_entry {
    const char *name; /* below /proc, or below the directory of a process */
    bool is_of_process;
    uint32_t type;
    const char *text;
    /* For a regular file without `text`: writes at most PROC_TEXT_MAX bytes, except for
     * maps_write, and returns their number. */
    size_t (*write)(char *out, const struct process *process);
};

/* The places of the entries that are no regular files. */
enum {
    PROC_ROOT = 1,
    PROC_PROCESS,
    PROC_DESCRIPTOR,
    PROC_DESCRIPTORS,
    PROC_PROGRAM,
    PROC_WORKING_DIR
};

/* From PROC_DESCRIPTORS on they have names, up to one without. */
extern const struct proc_entry proc_entries[];

#endif

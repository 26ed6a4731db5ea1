/* Files of the real machine that an application has looked for, and that the simulator hides. */
#ifndef FAULT_HIDDEN_FILES_H
#define FAULT_HIDDEN_FILES_H

#include "base/array.h"
#include "base/slice.h"

struct hidden_file {
    char *seen; /* the path at which the application has looked */
    char *real;
    size_t home_len; /* not 0: it has looked in its HOME, and `real` begins with the user's */
};

struct hidden_files {
    struct mem *mem;
    ARRAY(struct hidden_file) list; /* the newest lookup comes last */
};

#endif

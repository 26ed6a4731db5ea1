/* The directory of a run, $TMPDIR/quorate-run-XXXXXX, with a subdirectory for each machine.
 *
 * A forked copy of the runner removes it when the runner and all supervisors of children have
 * ended. If that process is killed too, the next run removes the directory: it is no longer locked.
 */
#ifndef PROCESSES_WORKDIR_H
#define PROCESSES_WORKDIR_H

#include <limits.h>
#include <sys/types.h>

#include "base/err.h"

struct workdir {
    char path[PATH_MAX];
    int in_use; /* the directory stays while any process has this descriptor open */
    pid_t cleaner;
};

/* These functions return 0 or a negative errno. */
int workdir_init(struct workdir *workdir) MUST_CHECK;
/* Removes the directory. All children have ended before. */
void workdir_fini(struct workdir *workdir);

/* Removes a directory with its contents. Symbolic links are not followed. */
void tree_remove(const char *path);
/* Copies the directories and regular files below `from` into the new directory `to`. Holes stay
 * holes. */
int tree_copy(const char *from, const char *to) MUST_CHECK;
/* Calls `visit` for each regular file below the directory, until it returns an error. */
int tree_each_file(const char *path, int (*visit)(void *data, const char *file),
                   void *data) MUST_CHECK;
/* Returns the offset after the last byte of a file that is not in a hole. */
off_t file_data_end(int fd);

#endif

#ifndef RUNNER_EXPORT_DIR_H
#define RUNNER_EXPORT_DIR_H

#include "outfile/outdir.h"
#include "scenario/scenario.h"

#define EXPORT_NOTE    ".exported" /* follows the name of a member */
#define EXPORT_HISTORY "history.json"
#define EXPORT_FAILED  "--files: cannot copy: "

/* Opens the directory of --files, or its subdirectory for the scenario's case. */
int export_dir_open(const struct scenario *s, const char *root, struct buf *why,
                    struct outdir **out) MUST_CHECK;

#endif

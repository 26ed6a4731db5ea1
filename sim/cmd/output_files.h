/* The functions of outfile/outfile.h for commands: each returns 0, or an error after a message on
 * stderr. */
#ifndef CMD_OUTPUT_FILES_H
#define CMD_OUTPUT_FILES_H

#include "outfile/outdir.h"

/* A NULL path, of an option that was not given, passes. */
int cmd_check_output(const char *path, enum outfile_format format, struct mem *mem) MUST_CHECK;
int cmd_write_output(const char *path, enum outfile_format format,
                     const struct buf *content) MUST_CHECK;
int cmd_make_directory(const char *path, struct mem *mem) MUST_CHECK;
/* Prints `why` if there is an error, and empties it. Returns `err`. */
int cmd_tell_error(int err, struct buf *why);

#endif

/* Reads and writes the files that a user names. Each function returns 0, or fails with a message.
 */
#ifndef MESSAGES_USER_FILES_H
#define MESSAGES_USER_FILES_H

#include "messages/messages.h"
#include "outfile/outdir.h"

/* Reads at most max + 1 bytes, so that the caller notices a file that is longer than max. The path
 * "-" is standard input. */
int user_file_read(const char *path, size_t max, struct buf *into,
                   struct messages *messages) MUST_CHECK;
/* Appends a text file to `into` as UTF-8, if it is UTF-8 or UTF-16, and otherwise as it is. Returns
 * ERR_LIMIT if the file is longer than max. */
int user_file_read_text(const char *path, size_t max, struct buf *into,
                        struct messages *messages) MUST_CHECK;

/* These are the functions of outfile/outfile.h. A NULL path, of an option that was not given,
 * passes the check. */
int user_file_check(const char *path, enum outfile_format format, struct mem *mem,
                    struct messages *messages) MUST_CHECK;
int user_file_write(const char *path, enum outfile_format format, const struct buf *content,
                    struct messages *messages) MUST_CHECK;
int user_file_make_directory(const char *path, struct mem *mem,
                             struct messages *messages) MUST_CHECK;

#endif

/* The files of the real machine that applications can read, and the names by which they see them.
 *
 *   /up/up/up/here  the working folder, wherever it is. Its parents are the three above it
 *   /path/NAME      a link to the program that the user's PATH finds for NAME
 *   /python-user    ~/.local, where `pip install --user` puts packages
 *   /usr, /opt, …   each other directory of the real root, except
 *                   /data, /dev, /etc, /proc, /run, /sys, /tmp and /var
 *
 * Within /data, /etc, /run, /tmp and /var, only what a command line or a link names is seen. So the
 * names do not depend on the user, the folder or the environment, and files that an application has
 * written on real processes are not found again. */
#ifndef FILESYSTEM_USER_FILES_H
#define FILESYSTEM_USER_FILES_H

#include "base/mem.h"
#include "base/slice.h"
#include "base/text_list.h"
#include "fault/installed_files.h"

#define USER_FOLDER   INSTALLED_WORKING_DIR
#define USER_PARENTS  "/up"
#define USER_PROGRAMS "/path"
#define USER_PYTHON   "/python-user"
#define USER_HOME     "/data" /* on the simulated disk, like /tmp */

/* The name of the line of user_files_checksums that has the entries of all listed directories. */
#define USER_LISTED "LISTED/"

/* For all applications of one world. It looks at each path once. */
struct user_files;

/* Takes the working folder, HOME and PATH from this process. */
struct user_files *user_files_new(void);
void user_files_free(struct user_files *files);
/* Returns the files of applications that see nothing but this real directory, as their `/`. They
 * belong to `files`, and are among its checksums. */
struct user_files *user_files_of_root(struct user_files *files, const char *root);
/* Shows the absolute paths that occur in the text, with the directories that hold them. */
void user_files_show(struct user_files *files, const char *text);
/* Shows exactly the paths of --host-file. */
void user_files_provide(struct user_files *files, struct text_list paths);
/* Returns the value of PATH for applications. */
const char *user_files_search_path(const struct user_files *files);
/* Appends a line CHECKSUM NAME for each file that applications have opened or run. Lines whose name
 * ends in a slash stand for the list of a folder, for PATH, or for USER_LISTED. */
void user_files_checksums(const struct user_files *files, struct buf *out);
/* Takes the checksums of an earlier run. The directories that it has listed then show only the
 * entries that they had. */
void user_files_repeat(struct user_files *files, const char *checksums);

#endif

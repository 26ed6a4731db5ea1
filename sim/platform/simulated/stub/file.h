/* What the parts of the stub for files share. The supervisor carries out every call on a file: see
 * stub/files.h for the messages. */
#ifndef STUB_FILE_H
#define STUB_FILE_H

#include <fcntl.h>

#include "stub.h"
#include "stub/files.h"

/* file_data.c */
/* Gives a file that the supervisor has opened a descriptor, and returns that. */
long file_adopt(long number, int flags);
/* Likewise for a file without a descriptor; NULL if there are too many files. */
struct file *file_adopt_unnamed(long number);
/* Returns the supervisor's number of the file; 0 for a socket, a pipe or the like. */
long file_number(const struct file *file);
/* Posts a message about a file of the supervisor. */
struct stub_message *file_post(uint32_t kind, long number, size_t len);
/* Copies bytes to the program's memory, and adds them to the hash. Those for an application
 * are left out: a new file in its folder must not change a run that does not use it. */
void file_give(long to, const void *bytes, size_t len);
/* For mail_await: copies the payload to the address in STUB_ECHO. */
long file_give_answer(const long *args, const struct stub_message *answer);
/* Carries out a call on a descriptor, or returns CALL_UNKNOWN. */
long file_data_call(long number, const long *args);

/* file_names.c */
/* Sends a request with the path at `text`, and waits for the answer as mail_await does. */
long file_ask_about_path(uint32_t kind, long text,
                         long (*finish)(const long *args, const struct stub_message *answer));

/* range_locks.c: carries out F_GETLK, F_SETLK or F_SETLKW. */
long range_lock(struct file *file, int command, struct flock *lock);

/* file_map.c */
long file_map(struct file *file, uint64_t at, uint64_t len, int prot, int flags, int64_t offset);

#endif

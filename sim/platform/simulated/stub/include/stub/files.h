/* The messages about files, which the stub sends and the module `filesystem` answers.
 *
 * The supervisor has all state of an open file, and the stub only its number, which is not 0. The
 * first argument is always such a number. If the payload is a path, with its NUL, the number is
 * that of the directory from which a relative path starts, or 0 for the first working directory. An
 * empty path means that file itself. Flags, structures and results are those of Linux. */
#ifndef STUB_FILES_H
#define STUB_FILES_H

#include "stub/protocol.h"

#define STUB_AT_POSITION (-1) /* as an offset: the position of the file, which then moves */
/* The index of an argument that the answer repeats, such as the address of a buffer. */
#define STUB_ECHO  5
#define STUB_ASKED 4 /* the index at which an answer has the kind of its request */
#define STUB_INODE                                                                \
    3 /* and at which that to an open has the inode of a regular file on the disk \
       */

/* The comments list the further arguments, the payload, and after a colon the answer. */
enum stub_file_kind {
    STUB_FILE_OPEN = STUB_FILES, /* flags, path: the number of the file */
    STUB_FILE_CLOSE,             /* ends one open or one mapping, and has no answer */
    STUB_FILE_READ,              /* offset, length: the bytes */
    STUB_FILE_WRITE,             /* offset, whether it appends, the bytes */
    STUB_FILE_SEEK,              /* offset, whence */
    STUB_FILE_SYNC,
    STUB_FILE_ALLOCATE, /* mode, offset, length */
    STUB_FILE_TRUNCATE, /* size */
    STUB_FILE_LOCK,     /* F_RDLCK, F_WRLCK or F_UNLCK; enum stub_lock_flags */
    /* : the path of a real file to map, and as result the file's number if a STUB_FILE_CLOSE has
     * to end the mapping */
    STUB_FILE_MAP,
    STUB_FILE_LIST,        /* length: the records of getdents64 */
    STUB_FILE_STAT,        /* unused, whether a link stands for itself, path: struct stat */
    STUB_FILE_SPACE,       /* path: struct statfs */
    STUB_FILE_ACCESS,      /* mode, path */
    STUB_FILE_READ_LINK,   /* path: the target */
    STUB_FILE_MAKE_DIR,    /* path */
    STUB_FILE_REMOVE,      /* whether it is a directory, path */
    STUB_FILE_RENAME,      /* directory of the new path, flags, the old and the new path */
    STUB_FILE_CHANGE_DIR,  /* path: the number of the directory, which is then open */
    STUB_FILE_WORKING_DIR, /* : the path */
    STUB_FILE_TROUBLE      /* from the supervisor: the payload says why the process cannot go on */
};

enum stub_lock_flags {
    STUB_LOCK_WAIT = 1,
    STUB_LOCK_TEST = 2,      /* takes no lock; the result is the type of a conflicting one */
    STUB_LOCK_BY_PROCESS = 4 /* a POSIX lock, which never conflicts within its process */
};

#endif

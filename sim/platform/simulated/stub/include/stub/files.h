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
#define STUB_ECHO 5
#define STUB_KEEPS_LINK                                                      \
    4 /* in a request: a link at the end of its first path stands for itself \
       */
/* From this bit on, that argument has the ID of the caller's user, on a machine that has users. */
#define STUB_USER_SHIFT 32
/* From this bit on, it has a byte with the caller's sandbox (AGENT_SET_SANDBOX). */
#define STUB_SANDBOX_SHIFT 1
/* Further indexes in an answer: the kind of its request, and the file that it has opened, made or
 * found. That inode is unique among all files, and odd for those that were created on the disk. */
#define STUB_ASKED      4
#define STUB_INODE      3
#define STUB_TYPE       2
#define STUB_IS_ON_DISK (INT64_C(1) << 32) /* is added to the type */
/* The result of an open, stat or access whose links lead to the path in the payload. The stub has
 * to repeat the call with that path. */
#define STUB_OTHER_PATH (-EREMOTE)
/* The index of RLIMIT_FSIZE in a write or an allocation. */
#define STUB_SIZE_LIMIT 4
/* The index of enum stub_transfer_flags in a read. */
#define STUB_READ_FLAGS 4
/* The index of whether a window is opened to map instructions. */
#define STUB_WINDOW_IS_CODE 4
/* Times for STUB_FILE_CHANGE. */
#define STUB_TIME_KEPT INT64_MIN
#define STUB_TIME_NOW  INT64_MAX

/* The comments list the further arguments, the payload, and after a colon the answer. */
enum stub_file_kind {
    STUB_FILE_OPEN = STUB_FILES, /* flags, mode, RESOLVE_ flags, path: the number of the file; 0 for
                                    a named pipe */
    STUB_FILE_CLOSE,             /* ends one open or one mapping, and has no answer */
    STUB_FILE_READ,              /* offset, length, whether the position stays: the bytes */
    STUB_FILE_WRITE,             /* offset, enum stub_transfer_flags, the bytes */
    STUB_FILE_SEEK,              /* offset, whence, whether the position stays */
    STUB_FILE_SYNC,              /* offset, length (0: up to the end), whether it is an fdatasync */
    STUB_FILE_ALLOCATE,          /* mode, offset, length */
    STUB_FILE_TRUNCATE,          /* size, RLIMIT_FSIZE */
    STUB_FILE_LOCK, /* for members: F_RDLCK, F_WRLCK or F_UNLCK; enum stub_lock_flags */
    /* whether it is for instructions: a struct stub_cpu_reads and the path of a real file to map,
     * which is empty for zeros, and then the path that the program has opened. The result is the
     * file's number if a STUB_FILE_CLOSE has to end the mapping. */
    STUB_FILE_MAP,
    /* enum stub_window, and to open it the real process and descriptor of a file in memory. It has
     * an answer only if a thread waits: a struct stub_cpu_reads, and the path of the file. */
    STUB_FILE_WINDOW,
    STUB_FILE_LIST,  /* length: the records of getdents64 */
    STUB_FILE_STAT,  /* path: struct stat */
    STUB_FILE_SPACE, /* path: struct statfs */
    /* mode, whether STUB_FILE_NOTICE is wanted from now on, whether STUB_OTHER_PATH is, path */
    STUB_FILE_ACCESS,
    STUB_FILE_CHANGE,       /* mode (-1 keeps it), times of access and modification, path */
    STUB_FILE_READ_LINK,    /* path: the target */
    STUB_FILE_MAKE_DIR,     /* mode, path */
    STUB_FILE_MAKE_NODE,    /* type and mode, path, and the target of a symbolic link */
    STUB_FILE_MAKE_MEMORY,  /* flags: the number of an open file without a name */
    STUB_FILE_CUT,          /* size, RLIMIT_FSIZE, path */
    STUB_FILE_REMOVE,       /* whether it is a directory, path */
    STUB_FILE_RENAME,       /* directory of the new path, flags, the old and the new path */
    STUB_FILE_LINK,         /* likewise */
    STUB_FILE_SYNC_ALL,     /* path */
    STUB_FILE_CHANGE_DIR,   /* path: the number of the directory, which is then open */
    STUB_FILE_WORKING_DIR,  /* : the path of any open file */
    STUB_FILE_WRITE_OUT,    /* offset, length, whether it waits for the drive */
    STUB_FILE_EVICT,        /* offset, length */
    STUB_FILE_CHANGE_OWNER, /* user and group (-1 keeps it), path */
    /* From the supervisor, without the number of a file. */
    /* inode, and mask, cookie and name as inotify has them; IN_EXCL_UNLINK: the file has no name */
    STUB_FILE_NOTICE,
    STUB_FILE_HOLES,  /* an array of struct stub_hole, which replaces the one before */
    STUB_FILE_TROUBLE /* the payload says why the process cannot go on */
};

/* The values of st_dev. Pipes, sockets and /proc have 0. */
enum stub_device {
    STUB_DEVICE_DISK = 1,
    STUB_DEVICE_HOST, /* the files that cannot be changed */
    STUB_DEVICE_SHARED_MEMORY,
    STUB_DEVICE_RUNTIME,
    STUB_DEVICE_MEMFD
};

/* The file systems in memory that an application has, and the path of each file of memfd_create. */
#define STUB_SHARED_MEMORY "/dev/shm"
#define STUB_RUNTIME_DIR   "/run"
#define STUB_MEMFD         "/dev/memfd"

/* Returns the device of an application's file that is not one of the host. */
static inline enum stub_device stub_device_of(const char *path)
{
    static const char *const mounts[] = {[STUB_DEVICE_SHARED_MEMORY] = STUB_SHARED_MEMORY,
                                         [STUB_DEVICE_RUNTIME] = STUB_RUNTIME_DIR,
                                         [STUB_DEVICE_MEMFD] = STUB_MEMFD};
    for (enum stub_device device = STUB_DEVICE_SHARED_MEMORY; device <= STUB_DEVICE_MEMFD;
         device++) {
        size_t len = 0;
        while (mounts[device][len] != '\0' && mounts[device][len] == path[len]) {
            len++;
        }
        if (mounts[device][len] == '\0' && (path[len] == '\0' || path[len] == '/')) {
            return device;
        }
    }
    return STUB_DEVICE_DISK;
}

enum stub_transfer_flags {
    STUB_APPENDS = 1,
    STUB_SYNCS_DATA = 2, /* as with O_DSYNC */
    STUB_SYNCS_ALL = 4,  /* as with O_SYNC */
    STUB_DIRECT = 8,
    STUB_MISALIGNED = 16 /* a buffer does not consist of whole sectors */
};

/* A window is the memory through which an application maps a file on the disk. It keeps that open.
 */
enum stub_window {
    STUB_WINDOW_OPEN,    /* unless the file has one */
    STUB_WINDOW_STORES,  /* the application may store to it from now on */
    STUB_WINDOW_REFUSED, /* a store to one of its holes has raised SIGBUS */
    STUB_WINDOW_CLOSE
};

/* Bytes of a file with a window, for which the full disk has no blocks. */
struct stub_hole {
    int64_t file;
    uint64_t from;
    uint64_t to;
};
#define STUB_HOLES_MAX 4096

enum stub_lock_flags {
    STUB_LOCK_WAIT = 1,
    STUB_LOCK_TEST = 2,      /* takes no lock; the result is the type of a conflicting one */
    STUB_LOCK_BY_PROCESS = 4 /* a POSIX lock, which never conflicts within its process */
};

#endif

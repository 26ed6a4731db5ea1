/* The file system of an unmodified program: Linux's calls on files, carried out on a simulated
 * disk.
 *
 * The disk is the root directory, and the first working directory. It holds the only copy of each
 * file, so its latencies, faults and power failures apply. Some directories lie below the disk,
 * and a member can only read them:
 *
 *   /lib, /lib64, /usr/lib, /usr/lib64  those of the real machine, for the dynamic linker
 *   /etc                                fixed texts, such as hosts, resolv.conf and passwd
 *   /dev                                null, zero, and random and urandom from the seed
 *   /sys                                the two processors
 *   /proc, the rest of /usr             empty; the stub has the files of /proc
 *
 * An application also has those of user_files.h, and starts in the user's working folder. Or it has
 * a root directory in their place, and of the list above only /dev, /proc, /sys and the files of
 * /etc about its network. When it changes any file outside of the first three, it gets a copy on
 * the disk. Nothing else of the real machine can be seen, and nothing is written to it. Owners are
 * constants except on the machines of runbooks, pods and images, inodes are numbered by the run,
 * and the seed decides the order of names in a directory.
 *
 * Only applications have /dev/shm, and shared mappings that can be written. Their locks are in the
 * stub. The module knows the disk and the engine, not nodes. It makes real system calls. */
#ifndef FILESYSTEM_FILESYSTEM_H
#define FILESYSTEM_FILESYSTEM_H

#include "disk/disk.h"
#include "disk/given_file.h"
#include "fault/hidden_files.h"
#include "fault/installed_files.h"
#include "fault/lacks.h"
#include "filesystem/user_files.h"
#include "stub/files.h"

struct filesystem;

/* It is valid until the next call of this module or event of the engine. */
struct filesystem_answer {
    enum stub_file_kind kind;
    uint32_t thread;
    int64_t result;
    int64_t echo;   /* args[STUB_ECHO] of the call */
    uint64_t inode; /* see STUB_INODE */
    uint32_t type;
    bool is_on_disk;
    struct slice payload;
    const char *synced; /* the path of the file that the call has synced or failed to; or NULL */
};

struct filesystem_options {
    struct mem *mem;   /* has to be freed as a whole, after disk_process_end */
    struct disk *disk; /* filesystem_new mounts it */
    uint32_t node;
    struct rng random;                       /* for /dev/urandom */
    struct user_files *user_files;           /* NULL: the program is no application */
    struct hidden_files *hidden_files;       /* receives those that it looks for; may be NULL */
    const struct installed_files *installed; /* may be NULL; a member has only its users */
    /* Receives the answers that filesystem_call does not return. It may end the process. */
    void (*answered)(void *data, const struct filesystem_answer *answer);
    const struct given_file *given; /* GIVEN_FILES_MAX entries, which may change; NULL: none */
    const char *hosts_text;         /* of /etc/hosts; NULL: the usual one */
    const char *resolver_text;      /* likewise of /etc/resolv.conf */
    int64_t (*wall_ns)(void *data);
    /* Receives what STUB_FILE_NOTICE tells the stub. */
    void (*noticed)(void *data, uint64_t inode, uint32_t mask, uint32_t cookie, const char *name);
    /* Receives the name of what a call has failed for, although Linux can grant it. May be NULL. */
    void (*refused)(void *data, const struct stub_refusal *refusal, const char *name);
    /* With `lacks`, receives each hidden file or missing command that the program asks for. */
    void (*lacked)(void *data, const struct lack *lack);
    struct lacks *lacks;
    /* Receives each path that a call has opened to write it, or whose name or mode it has changed.
     * May be NULL. */
    void (*changed)(void *data, uint32_t process, const char *path, bool is_removed);
    void *data;
};

struct filesystem *filesystem_new(const struct filesystem_options *options);
/* Makes this the first working directory in a root directory, and creates it if it is missing.
 * Returns 0 or a negative errno. */
int filesystem_enter(struct filesystem *fs, const char *directory);
/* Mounts the volumes of a chart's container, if this is its first process. Returns 0, or a negative
 * errno and sets *failed to the path. */
int filesystem_mount_volumes(struct filesystem *fs, const char **failed);
/* Closes the real files and cancels the events, when the process has ended. */
void filesystem_drop(struct filesystem *fs);

/* Begins a call of stub/files.h, and copies what it needs of the message. Returns the answer; NULL
 * if that comes later, or if the call has none. */
const struct filesystem_answer *filesystem_call(struct filesystem *fs,
                                                const struct stub_message *message);
/* Reports the updates of given files since the last call to the watches of inotify. */
void filesystem_note_updates(struct filesystem *fs);
/* Sets *holes to the payload of STUB_FILE_HOLES, and returns true if that has changed. */
bool filesystem_renew_holes(struct filesystem *fs, struct slice *holes);
/* Returns a hash of all changes so far to the files that a member maps. */
uint64_t filesystem_windows_hash(const struct filesystem *fs);
/* For a member whose process has mapped the files of `other`, and has made the same calls there as
 * here. It sees the files of `fs` from now on. */
void filesystem_take_windows(struct filesystem *fs, const struct filesystem *other);
/* How the name of the copy of a binary on the disk begins in the real /proc/PID/maps, after
 * "/memfd:". */
#define CODE_FILE_NAME "quorate-code"
/* A file that an application can run. The texts live as long as the file system. */
struct filesystem_program {
    /* For an ELF file on the disk, this is a copy in memory. NULL: it is another file there. */
    const char *real;
    const char *name; /* the path that the application sees, without links; NULL: see below */
    char disk_path[STUB_PATH_MAX]; /* likewise for a file on the disk; else empty */
    const char *follows;           /* as in struct installed_file */
    char start[256];               /* its first bytes, as many as Linux reads, and a NUL */
};
/* Finds the file at a path, which starts from the open directory with this number as in
 * stub/files.h, for the user with this ID in this sandbox. Returns 0 or a negative errno. */
int filesystem_find_program(struct filesystem *fs, uint32_t user, uint32_t sandbox, int64_t dir,
                            const char *name, struct filesystem_program *program);
/* The same for the dynamic linker that a program names. */
int filesystem_find_loader(struct filesystem *fs, int64_t dir, const char *name,
                           struct filesystem_program *program);
/* Appends a file of at most 1 MiB, without a request to the disk. Returns 0 or a negative errno. */
int filesystem_read_now(struct filesystem *fs, const char *name, struct buf *out);
/* Between these calls, opening the file for writing fails with ETXTBSY. */
void filesystem_hold_program(struct filesystem *fs, uint32_t process, const char *path);
void filesystem_release_program(struct filesystem *fs, uint32_t process);
/* Copies to the disk what the arguments and variables of etcd name, each of which ends in NUL.
 * Relative paths start from the open directory `dir`. */
void filesystem_share_named(struct filesystem *fs, int64_t dir, struct slice text);
/* As agent_find_file. */
int filesystem_find_now(struct filesystem *fs, const char *name, bool keeps_link,
                        struct buf *resolved);
/* Returns what the real machine lacks or has refused, so that the process cannot go on; or NULL. */
const char *filesystem_trouble(const struct filesystem *fs);

/* Lists the first STUB_SERVER_FILES_MAX regular files that are open on the disk, and returns their
 * number. */
struct stub_server_file;
uint32_t filesystem_list_open(const struct filesystem *fs, struct stub_server_file *out);
/* Returns the path of an open file; "" if there is none with this number. */
const char *filesystem_path(const struct filesystem *fs, int64_t number);

#endif

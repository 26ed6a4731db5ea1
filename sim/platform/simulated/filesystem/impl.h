/* Private to the file system.
 *
 *   filesystem.c  calls and open files          data.c     reads, writes, syncs, sizes and locks
 *   paths.c       what a path refers to         names.c    open, create, remove, rename
 *   inputs.c      supplied files                status.c   stat, statfs, listings
 *   window.c      mappings                      user_*.c   the real files of applications
 *   attributes.c  modes, times and notices      code_files.c  binaries on the disk
 *   lower.c       the tree below the disk       copies.c   copy on write
 *   given.c       certificates                  installed.c  files that the run supplies
 *   owners.c      users and their permissions  mounts.c   the volumes of a chart's container
 *   named_files.c  the files below the disk that a member needs
 */
#ifndef FILESYSTEM_IMPL_H
#define FILESYSTEM_IMPL_H

#include <errno.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/map.h"
#include "disk/kernel.h"
#include "disk/volumes.h"
#include "filesystem/filesystem.h"

#define FILE_BYTES_MAX (INT64_C(1) << 36)
#define DEEP_PATH_MAX  (4 * STUB_PATH_MAX) /* bytes of a path that is reached in several calls */
#define BLOCK_BYTES    4096
#define FILE_SECONDS   1700000000 /* the time of files that have none of their own */
#define FULL_DEVICE    "/dev/full"

/* Results of a call's function that the program never sees. */
#define CALL_LATER INT64_MIN       /* a request to the disk is outstanding */
#define CALL_AGAIN (INT64_MIN + 1) /* the call waits for another one, and is tried again */

enum source {
    SOURCE_DISK,
    SOURCE_REAL,
    SOURCE_TEXT,
    SOURCE_ZERO,
    SOURCE_RANDOM
};

/* A path of user_files.h. */
struct user_file {
    const char *seen;
    /* NULL: there is no such file. Outside of a root directory, these four describe the file at
     * which a link ends. */
    const char *real;
    const char *name; /* the path by which an application reaches `real` */
    uint32_t type;
    uint64_t size;
    uint32_t permissions;
    const char *target; /* of a link; NULL: it is none */
    bool is_used;
    uint32_t user; /* in a root directory, if it has another owner than that; else 0 */
    uint32_t group;
    uint32_t true_group; /* in a root directory, as the real machine has them */
    uint32_t true_permissions;
    int64_t seconds;             /* its mtime; 0: no program has asked for it yet */
    struct user_file *next_name; /* the known hard links of a file form a ring; NULL: it has none */
    uint64_t listing; /* hash of the names that an application has got; 0: it was not listed */
};

/* One of the paths that lead to a parent of the working folder. */
struct parent_path {
    const char *seen;
    size_t level; /* 1: the folder's own parent */
};

struct user_files {
    struct mem_pool *pool;
    struct mem *mem;
    const char *root;        /* the real root directory; NULL: these are the user's own files */
    unsigned root_number;    /* from 1 */
    struct user_files *next; /* the root directories form a list behind the user's own files */
    const char *folder;      /* the real working folder; "" for the root */
    const char *home;
    const char *search_path;      /* for applications */
    ARRAY(const char *) searched; /* the real directories behind USER_PROGRAMS */
    ARRAY(const char *) shown;    /* within hidden directories */
    struct map known;             /* struct user_file, by the hash of `seen` */
    ARRAY(struct user_file *) used;
    struct map newest_of_size; /* struct user_file, see object_seconds */
    struct map linked;         /* a struct user_file of each ring, by its real device and inode */
    ARRAY(struct parent_path) parent_paths;
    uint32_t root_owner; /* on the real machine */
    ARRAY(struct code_file *) code_files;
    const char *agent_path; /* of the code file with the agent; NULL: there is none yet */
    /* Hashes of the paths of listed directories and their entries, as keys; see user_listings.c. */
    struct map listed;
    struct buf listed_text;
    struct map listed_then; /* by the run that this one repeats */
};

struct ownership {
    uint32_t user;
    uint32_t group;
    uint32_t permissions; /* 0: the usual ones */
};

/* A file or directory. */
struct object {
    enum source source;
    uint32_t type; /* as in st_mode */
    uint64_t inode;
    uint64_t size;
    const char *text;            /* the content or target; for SOURCE_REAL the real path */
    bool can_be_copied;          /* it lies below the disk, and the program may change it */
    bool is_copy;                /* it is on the disk, and has the inode of its original */
    struct user_file *user_file; /* NULL: it is none */
    bool is_installed_program;   /* see installed.c */
    const char *follows;         /* as in struct installed_file */
    struct ownership installed;  /* of a file of installed.c; otherwise zero */
    int64_t modified_ns;         /* of a file that is not on the disk; 0: FILE_SECONDS */
    struct disk_status on_disk;  /* zero in an open_file, which outlives it */
};

struct open_file {
    uint32_t number;
    uint32_t references; /* of the stub, its mappings, and calls in progress */
    int flags;
    char *path;
    struct object object;       /* as it was when it was opened */
    struct disk_handle *handle; /* of a regular file on the disk; else NULL */
    int64_t position;
    bool is_moving;     /* an outstanding read or write will change the position */
    struct buf listing; /* of a directory: its records, from the first read on */
    struct disk_mirror mirror;
    /* The real file: an input, or the memory that the stub maps for a file on the disk; or -1. */
    int fd;
    uint64_t mirror_size;
    struct filesystem *fs;
};

struct call {
    struct list link;
    struct filesystem *fs;
    struct stub_message *message;
    uint32_t user;
    uint32_t sandbox;
    struct open_file *file; /* that of args[0]; NULL: the working directory */
    char *path;             /* absolute, without ".", ".." and repeated slashes */
    char *path_to;
    char *spelled;        /* see path_resolve */
    struct buf payload;   /* of the answer */
    struct object object; /* that the answer describes, or that the call removes or replaces */
    bool is_denied;       /* by call_check_access */
    bool wants_directory; /* a path that it removes or renames ends in a slash */
    bool moves;           /* it has set `is_moving` of its file */
    /* Returns the result after a request has succeeded. NULL: the result is 0. */
    int64_t (*then)(struct call *call, struct disk_req *req);
    struct engine_event again;
    int64_t again_ns;
};

/* Maps the hashes of paths to numbers in options.installed, from 1. */
struct installed_index {
    struct map files;
    struct map parents; /* for each directory above a file */
    size_t count;       /* of the files that it covers */
};

struct running_program {
    uint32_t process;
    uint64_t key; /* see object_key */
};

struct filesystem {
    struct filesystem_options options;
    struct mem *mem;
    struct disk *disk;
    char *first_dir; /* the working directory of a process that has not changed it */
    ARRAY(struct open_file *) files; /* the file with number n is at n - 1; NULL: closed */
    ARRAY(char *) real_paths;        /* of the real files that were seen, to number them */
    struct installed_index installed_index;
    ARRAY(struct running_program) running;
    struct list calls;
    uint32_t user;    /* for whom it is working on a call; between calls 0, which is root */
    uint32_t sandbox; /* of that caller */
    struct filesystem_answer answer;
    struct buf payload; /* of `answer` */
    struct buf synced;
    char trouble[160];
    const struct call *naming; /* the call that changes a name; others of that kind wait for it */
    struct engine_event collection; /* see window.c */
    bool is_collecting;
    uint64_t windows_hash;
    struct buf holes; /* the array of struct stub_hole that the stub has */
    bool has_watches;
    uint32_t renames;
    struct given_file given[GIVEN_FILES_MAX]; /* at the last filesystem_note_updates */
};

static inline bool is_application(const struct filesystem *fs)
{
    return fs->options.user_files != NULL;
}

static inline bool has_root(const struct filesystem *fs)
{
    return is_application(fs) && fs->options.user_files->root != NULL;
}

static inline bool has_root_user(const struct filesystem *fs)
{
    return fs->options.installed != NULL && fs->options.installed->has_root_user;
}

static inline uint32_t first_user(const struct filesystem *fs)
{
    return has_root_user(fs) ? fs->options.installed->first_user : 0;
}

/* Returns NULL outside of a chart's containers. */
static inline struct container_setup *setup_of(const struct filesystem *fs)
{
    return fs->options.installed != NULL ? fs->options.installed->setup : NULL;
}

/* Returns the user who owns what lies below the disk. Unpacking an image without root loses its
 * owners. */
static inline uint32_t image_owner(const struct filesystem *fs)
{
    return setup_of(fs) != NULL && setup_of(fs)->has_true_owners ? 0 : first_user(fs);
}

static inline uint32_t group_of(const struct filesystem *fs, uint32_t user)
{
    return has_root_user(fs) && user == first_user(fs) ? fs->options.installed->first_group : user;
}

static inline const struct sandbox *caller_sandbox(const struct filesystem *fs)
{
    return has_root_user(fs) ? installed_sandbox(fs->options.installed, fs->sandbox) : NULL;
}

/* filesystem.c */
/* Creates the missing directories of a path, and sets *path to it without links. */
int make_directories(struct filesystem *fs, struct slice name, char **path);
/* Returns a request to the disk for the call's path, or else for its file. */
struct disk_req *file_call_request(struct call *call, enum disk_op op);
/* Submits the request and returns CALL_LATER. */
int64_t call_submit(struct call *call, struct disk_req *req,
                    int64_t (*then)(struct call *call, struct disk_req *req));
/* Notes that the call fails although Linux can grant it, and returns `error`. */
int64_t call_refuse(const struct call *call, int error, enum stub_refusal_kind kind,
                    const char *name);
struct open_file *open_file_add(struct filesystem *fs, const char *path, int flags,
                                const struct object *object);
void open_file_release(struct open_file *file);
/* Returns NULL if no file with this number is open. */
struct open_file *open_file_numbered(const struct filesystem *fs, int64_t number);
/* Notes that a real system call has failed, with errno. Returns -EIO. */
int filesystem_refused(struct filesystem *fs, const char *what);
/* To be called when files have grown. Causes trouble if they are too large for this machine. */
void filesystem_limit_memory(struct filesystem *fs);

/* paths.c */
/* Sets *path to the absolute form of `name`, which starts from `dir` or the working directory. It
 * leads through no link, and ends in one only with `keeps_link`. `resolve` has the flags of
 * openat2. *spelled, unless that is NULL, becomes the same path with the links of the user's files
 * in it. */
int path_resolve(struct filesystem *fs, const struct open_file *dir, struct slice name,
                 bool keeps_link, uint64_t resolve, char **path, char **spelled);
/* Return an open file as it is now, and a file on the disk. */
struct object object_of_file(const struct open_file *file);
struct object object_on_disk(struct disk_status status);
/* Finds the file of a call with a path. An open file may have lost its name. */
int call_find(struct call *call, struct object *object);
/* The same, but returns STUB_OTHER_PATH if links have led to a path that only the stub may know. */
int call_find_or_refer(struct call *call, struct object *object);
/* Appends the target of a symbolic link. */
void link_read(const struct object *link, struct buf *out);
/* Finds the directory on the disk that holds a path. */
int path_find_parent(const struct filesystem *fs, const char *path, struct object *parent);
/* True if `path` is `dir`, or lies below it. */
bool path_is_within(const char *path, const char *dir);
int path_find(struct filesystem *fs, const char *path, struct object *object);
/* Returns 0 if a file with this path could be created. Its directory is then on the disk. */
int path_prepare_parent(struct filesystem *fs, const char *path);
/* Updates the paths of the open files after a rename. */
void paths_move(struct filesystem *fs, const char *from, const char *to, bool exchanges);

/* lower.c */
/* True for the file systems of the kernel, which hide the disk and cannot be changed. */
bool is_kernel_path(const struct filesystem *fs, const char *path);
int lower_find(struct filesystem *fs, const char *origin, struct object *object);
/* Sets `origin` to the place at which a path has to be looked for below the disk, or to "" if it is
 * the file of *status. */
int path_locate(const struct filesystem *fs, const char *path, struct disk_status *status,
                char origin[DEEP_PATH_MAX]);
/* True if a directory on the disk also lists the entries of its original. */
bool is_merged(const struct filesystem *fs, const struct object *dir);
/* Appends the entries of a directory that are not on the disk, each with a NUL. Returns the real
 * directory that has them, or NULL. */
struct user_file *lower_list(struct filesystem *fs, const char *path, struct buf *names);

/* copies.c */
enum copy_depth {
    COPY_NAME, /* is enough to remove a file; until then, its content stays below the disk */
    COPY_WHOLE
};
/* Brings the file at the path, which *object describes, onto the disk and updates *object. */
int copy_up(struct filesystem *fs, const char *path, enum copy_depth depth, struct object *object);
int copy_parents(struct filesystem *fs, const char *path);
/* Lets a file that was opened below the disk refer to its copy, if it has one by now. */
void open_file_follow_copy(struct open_file *file);

/* attributes.c */
uint32_t object_permissions(const struct object *object);
/* Returns attributes that can be changed; NULL if the file has none. */
struct disk_attributes *object_attributes(struct filesystem *fs, const struct object *object);
/* True if the file is on the disk, or can be copied there. */
bool object_can_change(const struct object *object);
/* Returns the inode as STUB_INODE has it. */
uint64_t object_key(const struct object *object);
/* Gives a new file on the disk its type, mode, owner and times. */
void object_begin(struct filesystem *fs, const struct object *object, uint32_t mode);
/* Gives a new file the group of a directory with S_ISGID. */
void object_inherit_group(const struct filesystem *fs, const char *path,
                          const struct object *object);
/* Set the times that an event of inotify changes, and tell the stub. The event concerns a file
 * itself, or else its name. */
void note_file_event(struct filesystem *fs, const char *path, const struct object *object,
                     uint32_t event);
void note_open_file_event(const struct open_file *file, uint32_t event);
void note_name_event(struct filesystem *fs, const char *path, const struct object *object,
                     uint32_t event);
/* Passes an event to the watches of a file or directory. */
void note_notice(struct filesystem *fs, const struct object *watched, uint32_t mask,
                 const char *name);
/* Tells the stub that a file has lost a name. `object` is as it was before. */
void note_unlinked(struct filesystem *fs, const struct object *object);

/* owners.c */
struct ownership object_ownership(const struct filesystem *fs, const struct object *object);
/* True if the caller has all of these: R_OK, W_OK and X_OK. */
bool object_allows(const struct filesystem *fs, const struct object *object, uint32_t wanted);
/* True if the caller may change the mode of the file. */
bool caller_owns(const struct filesystem *fs, const struct object *object);

/* mounts.c */
/* True for a program of this machine that the container's image does not have. */
bool mounts_hide_program(const struct filesystem *fs, const char *path);
bool path_is_read_only(const struct filesystem *fs, const char *path);
/* Returns 0, or the negative errno with which the mounts deny a call of this kind. */
int mounts_check(const struct call *call, enum file_access_kind kind);

/* running_programs.c */
bool object_is_running(const struct filesystem *fs, const struct object *object);

/* inputs.c */
/* True if the path lies in a read-only directory that is not on the disk. */
bool is_input(const char *path);
int input_find(struct filesystem *fs, const char *path, struct object *object);
/* Sets *fd to a descriptor for input_read, or to -1 if that needs none. */
int open_real(struct filesystem *fs, const struct object *object, int *fd);
int64_t input_read(struct open_file *file, int64_t offset, uint8_t *into, size_t len);
/* Calls `each` for the names in a directory, in byte order. */
void input_list(struct open_file *dir, void (*each)(struct open_file *dir, const char *name));

/* code_files.c */
/* Sets *real to the path of a real file with the same content; to NULL if that is no ELF file.
 * Returns 0 or an error. */
int code_file_find(struct filesystem *fs, const struct disk_status *file, const char **real);
/* Likewise for agent_image. */
int code_file_find_agent(struct filesystem *fs, const char **real);
void code_files_close(const struct user_files *files);

/* agent_image.S: the agent's program file. It is empty in a build without QUORATE_NATIVE. */
extern const uint8_t agent_image[], agent_image_end[];

/* installed.c */
#define NOT_INSTALLED 1 /* the installed files say nothing about the path */
/* Returns 0, a negative errno or NOT_INSTALLED. */
int installed_file_find(struct filesystem *fs, const char *origin, struct object *object);
/* Finds a directory that exists only because installed files lie below it. */
int installed_find_parent(struct filesystem *fs, const char *origin, struct object *object);
/* Replaces the object if a member is to read another text at this path. */
void installed_apply_edit(const struct filesystem *fs, const char *path, struct object *object);
/* Calls `each` for the installed names in a directory, some of them more than once. */
void installed_files_list(struct open_file *dir,
                          void (*each)(struct open_file *dir, const char *name));
void installed_copy_to_disk(struct filesystem *fs);

/* given.c */
void given_start(struct filesystem *fs);
/* True if the path is GIVEN_DIRECTORY or lies below it. */
bool is_given_path(const char *path);
int given_find(const struct filesystem *fs, const char *path, struct object *object);
void given_list(struct open_file *dir, void (*each)(struct open_file *dir, const char *name));
/* As note_file_event. */
void given_note_event(struct filesystem *fs, const char *path, const struct object *object,
                      uint32_t event);

/* window.c */
/* Turns the stores to all mapped files into writes. Returns the sum of their sizes. */
uint64_t windows_collect(struct filesystem *fs);

/* user_files.c */
/* True if the path belongs to those of user_files.h, whether or not there is such a file. */
bool is_user_path(struct filesystem *fs, const char *path);
int user_path_find(struct filesystem *fs, const char *path, struct object *object);
/* Returns NULL if there is no such file. */
struct user_file *user_file_at(struct user_files *files, const char *seen);
/* Returns a regular file under the path by which an application has asked for it. The checksums
 * have that name, which does not depend on the versions that links lead to. */
struct user_file *user_file_spelled(struct user_files *files, struct user_file *file,
                                    const char *spelled);
/* True if the user's PATH has it. Unlike a lookup, this shows no hidden directory. */
bool user_files_have_program(const struct user_files *files, const char *name);
struct user_files *user_files_empty(struct mem *mem);
/* Appends the name of the file for people, which is the same in every folder. */
void user_file_title(const struct user_files *files, const struct user_file *file, struct buf *out);

/* user_status.c */
/* Sets the type, size and permissions. */
void user_file_describe(struct user_file *file, const struct stat *status);
/* Returns the mtime of a file that is not on the disk. */
int64_t object_seconds(struct filesystem *fs, const struct object *object);
/* False for installed software, whose modes, times and hard links do not show. */
bool is_users_own(const struct user_file *file);

/* user_aliases.c */
void aliases_start(struct user_files *files);
void aliases_note_hard_link(struct user_files *files, struct user_file *file,
                            const struct stat *status);
/* Replaces the path if the disk has its file under another path of the same directory. */
void aliases_redirect(const struct filesystem *fs, struct buf *path);
/* Gives the path the copy of the file, if that was changed under another name. */
void aliases_link_copy(struct filesystem *fs, const char *path, const struct user_file *file);

/* user_root.c */
/* Looks at a file of a root directory for the first time. */
void root_examine(struct user_files *files, struct user_file *file);

/* user_content.c */
/* Finds PYTHON_HOOK, which each folder of Python's packages seems to have. */
#define PYTHON_HOOK "zz-quorate.pth"
int python_hook_find(const char *path, struct object *object);
/* Notes that the run depends on the content of the file. */
void user_file_use(struct user_files *files, struct user_file *file);
/* Returns false if the listing of a directory has to leave out this entry. Otherwise notes it. */
bool user_files_list(struct user_files *files, const char *dir, const char *name);
/* Changes bytes that were read from the file, if they depend on when it was installed. */
void user_file_adapt(const struct user_files *files, const struct user_file *file, int64_t offset,
                     uint8_t *bytes, size_t len);

/* The calls of stub/files.h. */
int64_t call_open(struct call *call);
int64_t call_make_dir(struct call *call);
int64_t call_make_node(struct call *call);
int64_t call_make_memory(struct call *call);
int64_t call_link(struct call *call);
int64_t call_cut(struct call *call);
int64_t call_change(struct call *call);
int64_t call_change_owner(struct call *call);
int64_t call_window(struct call *call);
int64_t call_sync_all(struct call *call);
int64_t call_remove(struct call *call);
int64_t call_rename(struct call *call);
int64_t call_change_dir(struct call *call);
int64_t call_working_dir(struct call *call);
int64_t call_read(struct call *call);
int64_t call_write(struct call *call);
int64_t call_seek(struct call *call);
int64_t call_sync(struct call *call);
int64_t call_write_out(struct call *call);
int64_t call_evict(struct call *call);
int64_t call_allocate(struct call *call);
int64_t call_truncate(struct call *call);
int64_t call_lock(struct call *call);
int64_t call_map(struct call *call);
int64_t call_list(struct call *call);
int64_t call_stat(struct call *call);
int64_t call_space(struct call *call);
int64_t call_access(struct call *call);
int64_t call_read_link(struct call *call);

/* True for /tmp, /etc and the other directories whose real files are hidden. */
bool is_hidden_top(const char *path);
/* True if an application is not shown what the real machine has at this path. */
bool is_hidden_path(const struct filesystem *fs, const char *path);

/* hidden_files.c */
/* True for /usr/bin and the other directories of a usual PATH. */
bool is_program_directory(struct slice path);
/* Notes that the program has not found this absolute path. */
void hidden_files_note(struct filesystem *fs, const char *path);
/* Likewise if the image of a chart's container may have it, and was not given. */
void image_file_note(struct filesystem *fs, const char *path, bool is_executed);
void hidden_files_note_call(const struct call *call, int64_t result);

/* access_check.c */
/* Returns 0, or the negative errno with which the run denies the call. */
int call_check_access(struct call *call);

#endif

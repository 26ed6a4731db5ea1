/* Files that the applications of a machine have from the start. They lie below its disk, so a
 * program that changes one gets a copy, and they hide the real machine's files of the same names.
 */
#ifndef FAULT_INSTALLED_FILES_H
#define FAULT_INSTALLED_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/array.h"

/* Where applications see the directory in which Quorate runs. */
#define INSTALLED_WORKING_DIR "/up/up/up/here"

enum installed_kind {
    INSTALLED_TEXT,
    INSTALLED_DIRECTORY, /* it has only the installed files below it */
    INSTALLED_LINK,
    INSTALLED_BINARY, /* a program of the real machine */
    INSTALLED_AGENT   /* the program of platform/agent.h */
};

struct installed_file {
    const char *path; /* its parent directories exist too */
    enum installed_kind kind;
    const char *text; /* the content, the link's target, or the real path of the binary */
    /* Of a binary: the path whose binary runs in its place until it is changed; NULL: none. */
    const char *follows;
    bool is_on_disk; /* it is copied there when the first application starts, so members see it */
    uint32_t owner;  /* the ID of its user and of its group */
    uint32_t permissions; /* 0: 0644, or 0755 for a directory or a program */
    size_t size;          /* of a content that may have NUL bytes; 0: it ends at the first */
};

/* What a process is about to do with a path. */
struct file_access {
    const char *path; /* after links */
    enum file_access_kind {
        ACCESS_LOOK, /* at its status */
        ACCESS_READ,
        ACCESS_WRITE,  /* also its creation, and a change of its mode or owner */
        ACCESS_RENAME, /* from or to this path */
        ACCESS_REMOVE
    } kind;
    bool is_by_member;
    uint32_t sandbox; /* of any other process, as in struct agent_setup */
    /* The receiver sets this if it has read a file of the real machine, on which the run depends.
     */
    const char *used_real_path;
};

struct installed_files {
    ARRAY(struct installed_file) list; /* a later one replaces an earlier one */
    /* Applications start as root and may become any user, and files have owners. Each user is in
     * only one group, which has the same ID. */
    bool has_root_user;
    /* They start with these IDs instead. That user owns an image, and is in that group. */
    uint32_t first_user;
    uint32_t first_group;
    bool is_container;    /* of a pod or an image; no runbook operates it */
    bool starts_as_init;  /* the first process has the ID 1 */
    uint32_t member_user; /* as which the next member starts */
    uint32_t data_user;   /* owns the files that the run itself has put on the disk */
    bool restores_data;   /* no member has started yet, so that includes the files of etcd's tool */
    bool has_default_endpoints; /* the first ETCDCTL_ENDPOINTS yields to etcdctl's --endpoints */
    bool reports_processes;     /* to platform.watch */
    /* True for a command that cannot work here, although it is not replaced. May be NULL. */
    bool (*refuses)(const char *name);
    uint32_t member_umask;
    /* Returns 0, or the negative errno with which the call fails. It may add files. May be NULL. */
    int (*check)(void *data, struct file_access *access);
    /* Receives each name or address that a program has tried and that no machine has. `port` is 0
     * for a lookup in DNS. May be NULL. */
    void (*missed_host)(void *data, const char *name, uint16_t port);
    void *check_data; /* for these two */
    /* A member that may open the file at this path reads this text instead. NULL: there is none. */
    const char *edited_path;
    const char *edited_text;
    /* Receives each path that a program has tried to read and has not found. May be NULL. */
    void (*missed)(const struct installed_files *files, const char *path);
};

/* `files` may be NULL. */
static inline bool installed_files_refuse(const struct installed_files *files, const char *name)
{
    return files != NULL && files->refuses != NULL && files->refuses(name);
}

#endif

/* What the files about scripted members (cluster/scripts.h) share. */
#ifndef CLUSTER_SCRIPTED_H
#define CLUSTER_SCRIPTED_H

#include "cluster/scripts.h"
#include "impl.h"
#include "raft_model/wal_summary.h"

struct given_variable {
    const char *name;
    const char *value;
    bool is_unknown; /* the process has logged that */
};

/* What the last process of a member was started with. */
struct given_start {
    struct flag_list arguments;
    ARRAY(struct given_variable) variables; /* those with the prefix ETCD_ and a value */
    struct text_list mistyped;              /* see member_mistyped_variables */
    const char *file_text;                  /* NULL: it has no configuration file */
    const char *logged; /* the line in which it lists its settings; NULL: it has logged none */
};

struct scripted {
    void (*start)(struct member *m, void *data);
    void *data;
    struct member_launch launch;    /* only its callbacks and its directory are valid */
    struct installed_files *files;  /* of its machine; NULL: it has none */
    const struct target *installed; /* the etcd of its last process; NULL: that of the run */
    struct given_tls *tls;          /* of all members; NULL: this one has never had TLS */
    const struct pod_names *names;  /* NULL: it has the address of its machine */
    struct given_start given_start;
    /* The JSON of the last member list that it has given, in that epoch and at that index. */
    struct buf list;
    size_t list_epoch;
    index_t list_applied;
    const char *wal_dir;
    struct wal_summary left; /* the durable WAL at the end of its last process */
    revision_t revision;     /* the last that this process has shown */
    bool was_stopped;        /* it has shut down cleanly */
    const char *segment;     /* the path of a segment that the process has; NULL: none was seen */
    uint64_t segment_inode;
    const char *database; /* its path */
    bool has_database;    /* when it was last looked for */
    /* The database of the last directory that has replaced its own; NULL: none. */
    const struct database_content *given;
    /* Those of its last start without data; empty: other data has taken the place of that. */
    struct flag_list initial_flags;
    const char *restored_url; /* the peer URL that a restore has given it; NULL: not known */
    /* The backup that has taken the place of its database while it has kept its WAL; NULL: none. */
    const struct database_content *overrun;
    bool has_unused_wal;            /* `snapshot restore` has written one beside that database */
    bool began_restored;            /* it has founded the first cluster on a restored snapshot */
    bool is_live_copy;              /* that directory was copied from a running member */
    ARRAY(struct wal_summary) ends; /* the WAL at the end of each of its processes */
};

static inline bool is_any_address(const char *host)
{
    return strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

/* scripts.c: events of the member's process. */
void scripted_start(struct member *m);
void scripted_logged(struct member *m, struct slice text);
void scripted_served(struct member *m);
/* The first comes before cluster.ended, and the second after it. */
void scripted_note_end(struct member *m);
void scripted_tell_end(struct member *m);

/* member_list.c */
struct list_entry {
    struct listed listed;
    const char *client_urls;
};

/* Reads the JSON of a member list into room for MEMBERS_MAX entries, and returns their number. */
size_t member_list_read(const struct cluster *cluster, struct slice json, struct list_entry *all);
/* Returns the address at which the member's process can listen. */
const char *member_own_address(const struct member *m);
/* True if one of the URLs leads to one of the listeners. */
bool member_listens_at(const struct member *m, const char *listeners, const char *urls);

/* given_binary.c */
/* Returns the server of the member's last or next process; NULL: the built-in one. */
const struct target *member_server(const struct member *m);
/* Returns false, and ends the run as unsupported, if the executed binary cannot be a member. */
bool given_binary_select(struct member *m, const struct member_launch *launch);
/* Ends the run if the member is too old to be checked. Until it serves, it may fail by itself. */
void given_binary_check_served(const struct member *m);

/* given_flags.c: returns the flags that etcd takes from the launch, each once. Those that place the
 * member are always there, and its directories are paths on the disk. */
struct flag_list given_flags(struct member *m, const struct member_launch *launch, struct mem *mem);
/* These keep what a process is started with, and what it logs about that, in its given_start. */
void given_start_keep(struct member *m, const struct member_launch *launch);
void given_start_logged(struct member *m, struct slice text);
/* Appends the content of the file that the launch calls `name`, and returns its path on the disk.
 */
const char *given_file_read(struct member *m, const struct member_launch *launch, const char *name,
                            struct buf *text);

/* given_listeners.c */
#define ADDED_ARGUMENTS_MAX 2
/* Adds the listeners without TLS that Quorate needs to the flags. Each also goes where etcd reads
 * the others: into the configuration file, into one of the variables, or else into `added`, the
 * arguments to append. */
void given_listeners_add(struct member *m, const struct member_launch *launch,
                         struct flag_list *flags, struct env_var *vars, const char **added);

/* given_certificates.c */
void given_certificates_note_start(struct member *m);
/* Sets view->tls_problem of all members by their present files. A timer does so too. */
void given_certificates_look(struct cluster *cluster);

/* given_data.c */
/* Notes what scripts have done to the data on which a process is about to start. */
void given_data_examine(struct member *m, const struct flag_list *flags);
void given_data_note_end(struct member *m);
/* Sets view->lost_directory if the WAL or the database of the running process is gone. */
void given_data_watch(struct member *m);

/* restored_data.c */
/* Returns the backup that a runbook has put in place of the member's data, if the member has not
 * served since; otherwise NULL. */
const struct database_content *restored_backup(const struct member *m);
/* To be called when a process has started, and has got its epoch. */
void restored_note_start(struct member *m);

#endif

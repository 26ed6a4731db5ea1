/* Finds the unmodified server program that a run tests, and says what can be done to it. */
#ifndef TARGET_TARGET_H
#define TARGET_TARGET_H

#include "scenario/target.h"

/* True if runs with this value of --on are simulated. */
bool target_names_simulator(const char *name);
/* Finds the program and asks it for its version; a program for the simulator is only run by
 * `ask_simulated`. Returns ERR_NOT_FOUND and appends a sentence to `why` if it cannot be used. The
 * texts are allocated from why->mem. */
int target_find(const char *name, target_ask_fn *ask_simulated, struct target *target,
                struct buf *why) MUST_CHECK;
/* Runs `driver describe`, and appends its stdout and stderr. Returns as target_ask_fn does. */
typedef int target_describe_fn(const char *driver, struct buf *out, struct buf *errors);
/* True if this value of --on means the driver of a store, which target_find_store then finds. */
bool target_names_store(const char *name);
int target_find_store(const char *name, target_describe_fn *describe, struct target *target,
                      struct buf *why) MUST_CHECK;
/* Adds a further server, or for a store a further driver, given as NAME=PATH. `find` takes a value
 * of --on. Errors and texts are as for target_find. */
int target_add_program(struct target *target, struct slice given,
                       int (*find)(const char *name, struct target *found, struct buf *why),
                       struct buf *why) MUST_CHECK;
/* Sets target.env and its variables. Returns ERR_USAGE, and says why, for a mistake.
 */
int target_set_variables(struct target *target, struct text_list given, struct buf *why) MUST_CHECK;
/* True if one of the servers' binaries contains the name, as it must if it reads a variable that
 * sets no flag. The log does not tell: etcd calls even ETCD_VERIFY unrecognized. */
bool target_names_variable(const struct target *target, const char *name);
/* Returns the path of the server's tool for this command; NULL: there is none. */
const char *target_tool(const struct target *target, enum tool_command command, struct mem *mem);
const char *target_etcdctl(const struct target *target, struct mem *mem);
/* Appends a line for each file that differs from those with which a run of `s` was stored. The last
 * line has no newline. */
void target_changed_files(const struct target *target, const struct scenario *s,
                          const char *version, const char *checksums, struct buf *out);
/* Hides the tools that were not beside this server when a run of `s` was stored with these
 * checksums. A seed picks other faults if it can restore a backup. */
void target_hide_new_tools(struct target *target, const struct scenario *s, const char *checksums,
                           struct mem *mem);
/* Appends a line CHECKSUM PATH for the backup with which members begin, if there is one. */
void target_add_backup_checksum(const struct scenario *s, struct buf *out);
/* True if the table of scenario/etcd_settings.h describes this program. The target may be NULL. */
bool target_has_known_settings(const struct target *target);
/* True if the flag only tunes sizes inside of quorated, and is not passed to this program. */
bool target_ignores(const struct target *target, struct slice flag);
/* etcd has no such flag, but a variable for the size of its WAL segments. */
#define WAL_SEGMENT_FLAG "wal-segment-bytes"
/* Returns the address of that variable in the binary, if the platform can set it; otherwise 0. */
uint64_t target_wal_segment_variable(const struct target *target);
/* Returns the size that this value of the flag means; 0: it is no number from 1 KiB to 1 GiB. */
uint64_t target_wal_segment_bytes(struct slice value);
/* True if this program gets the flag under another name than the written one; appends a sentence
 * about that. This function and target_ignores may run the program, once for each flag, so a run
 * calls them before it has a platform. */
bool target_renames(const struct target *target, const struct flag *flag, struct buf *how);
/* Returns the command line for this program, given that for the built-in server. It ends with NULL,
 * and borrows the texts of `args`, except those that this version spells in another way. */
const char **target_arguments(const struct target *target, const char *const *args,
                              size_t arg_count, bool has_default_logger, struct mem *mem,
                              size_t *count);
/* These take a result of target_arguments for etcd. They return the environment variables, or the
 * text of the configuration file, with the same meaning. */
struct flag_list target_flags_as_variables(const char *const *args, struct mem *mem);
const char *target_flags_as_file(const char *const *args, struct mem *mem);
/* Removes the flags that one of the target's servers lacks in every spelling. It runs them. */
void target_keep_known_flags(const struct target *target, struct flag_list *flags);
/* Returns false and appends the reason if members cannot be started with this flag. */
bool target_accepts(const struct target *target, const struct flag *flag, struct buf *why);

struct refusals {
    size_t count;
    size_t lacking_failpoints; /* of them: the program has no such function or lock */
    size_t first_reason;       /* its offset in the text */
    struct position first_at;
};

/* Appends a line `PATH:LINE:COLUMN: reason` for each part of the scenario that cannot be done to
 * this target. Indented lines continue a reason. The target may be NULL. */
struct refusals target_refusals(const struct target *target, const struct scenario *s,
                                struct buf *out);
/* Likewise for the first failpoint that the program of an application lacks. Returns 0 or 1. Sets
 * `first`, which may be NULL, if the reason has a position. */
size_t target_app_refusals(const struct app_commands *commands, const struct scenario *s,
                           struct position *first, struct buf *out);
/* Returns true and appends the reason if none of these binaries has the failpoint in a function
 * that the action names. Only a run shows which binaries a driver or a script starts. */
bool target_lacks_failpoint(const char *const *paths, size_t count, const struct action *a,
                            struct buf *why);
/* True if the platform shows all that the condition asks. The condition may be NULL. */
bool target_sees(const struct target *target, const struct scenario *s, const struct predicate *p,
                 struct mem *mem);
/* True if the fault treats single packets differently, which needs CAN_FAULT_PACKETS. */
bool target_fault_needs_packets(const struct net_fault *fault);
/* Clauses that say how a system can allow the network namespaces of real processes. */
extern const char target_namespaces_advice[];
/* True if a word of a command may name a file outside of its working directory. */
bool target_path_leads_outside(const char *word);
/* Removes the kinds of random faults that cannot be done. Appends their names to `removed`. */
void target_limit_nemesis(const struct target *target, struct scenario *s, struct buf *removed);

#endif

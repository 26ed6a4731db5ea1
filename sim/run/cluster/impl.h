/* Functions that the files of sim/run/cluster call in each other. */
#ifndef CLUSTER_IMPL_H
#define CLUSTER_IMPL_H

#include "cluster/scripts.h"
#include "raft_model/raft_model.h"

/* Polling uses this port and PLAINTEXT_CLIENT_PORT without TLS, so that no certificate hides the
 * state of a member. */
#define POLLED_PEER_PORT 61380

static inline int64_t cluster_now(const struct cluster *cluster)
{
    return cluster->platform->engine->now_ns;
}

/* process.c */
/* Returns a program name, --NAME=VALUE for each flag, and NULL. */
const char **flags_as_arguments(const struct flag_list *flags, struct mem *mem);
/* These append the variables of --env, and at most two for Go's collector, unless `vars` has them.
 * They return the new number of variables. */
size_t add_target_variables(const struct target *target, struct env_var *vars, size_t count);
size_t add_collector_variables(const struct journal *journal, struct env_var *vars, size_t count);
/* Starts the process with the arguments and variables of `start`, which amount to these flags. */
bool member_run(struct member *m, const struct flag_list *flags, struct task_start start);

/* start.c: returns the flags that the scenario gives the member. */
struct flag_list member_scenario_flags(const struct member *m, struct mem *mem);

/* member_exit.c */
/* Notes that a new member has an empty directory, and so has lost nothing. */
void member_become_new(struct member *m);

/* member_list.c */
/* The `listed` of a member's struct task_start. */
void member_listed(struct observer *observer, struct slice members);
/* Returns the first member whose machine one of the URLs leads to; SIZE_MAX: none. */
size_t cluster_member_of_urls(const struct cluster *cluster, struct slice urls);
/* True if one of these URLs is a listener at which the cluster's users expect the member. */
bool member_serves_at(const struct member *m, const char *listeners);
/* True if its clients have to use TLS there. */
bool member_serves_only_tls(const struct member *m, const char *listeners);
/* Sets view->misaddressed and view->deaf_to_clients. */
void member_note_listeners(struct member *m);
/* To be called when a process begins to serve clients. Sets runbook_record.opening. */
void member_note_opening(const struct member *m);

/* join.c */
/* Gives a new member the settings to join the newest configuration, as an operator does who lists
 * the members before the start. Steps in a file may have added it with any URL, so without random
 * faults this only follows a failed start. */
void member_join_newest(struct member *m);
/* Gives a member this ID of the newest configuration, and the settings to join. */
void member_join_as(struct member *m, member_id_t id);
/* Returns the set of members in a value of --initial-cluster; 0 if it has an unknown address. */
uint64_t cluster_members_in(const struct cluster *cluster, struct slice initial_cluster);

/* logged_config.c: `text` is one or more lines of the log of a polled member. */
void member_logged(struct member *m, struct slice text);
/* Sets `data_id` of an added member whose disk has the data of an earlier one that never responded
 * to a poll. */
void member_note_old_data(struct member *m);

/* epochs.c: cluster epochs */
void epochs_init(struct cluster *cluster);
void epochs_fini(struct cluster *cluster);
static inline struct epoch *epoch_at(const struct cluster *cluster, size_t index)
{
    return &cluster->journal->epochs.items[index];
}
/* Adds an epoch that the member begins, and returns its index. `epoch` has the check, the origin
 * and the IDs. */
size_t epoch_begin(struct member *m, struct epoch epoch);
/* Records that the process of the member, which has this ID and log, belongs to the epoch. */
void epoch_enter(struct member *m, member_id_t id, uint32_t log, size_t epoch);
/* Chooses the current epoch. To be called when a member has ended, or its epoch has changed. */
void epochs_choose(struct cluster *cluster);
/* Updates the member's epoch after one of its events. */
void epoch_observed(struct member *m, const struct obs_event *e);

/* backups.c */
/* Returns the command that has restored the member's data directory; NULL: there is none. */
const struct backup_command *backup_restored_for(const struct member *m);
/* True if the command restores what was saved with --etcd-format. */
bool backup_is_database(const struct member *m, const struct backup_command *restore);
/* Returns the epoch of the backup that this command has restored. */
size_t backup_epoch(const struct member *m, const struct backup_command *restore);
/* Returns epoch.saved_by for that backup. */
uint32_t backup_saved_by(const struct member *m, const struct backup_command *restore);

/* recovered_epochs.c */
/* Returns the epoch of a polled member that has started with --force-new-cluster or on a restored
 * directory, and begins it if it is new; SIZE_MAX: it has done neither. `used_in` is the epoch in
 * which its directory was last used, or SIZE_MAX. */
size_t recovery_epoch(struct member *m, size_t used_in);
/* To be called when a member of the epoch has reported its revision. */
void recovery_observed(struct member *m, struct epoch *epoch);
/* To be called when the process of a polled member has ended. */
void recovery_note_end(struct member *m);

/* restores.c */
/* Returns the command that has certainly written the member's data directory; NULL: none has. */
const struct backup_command *restore_of(const struct member *m);
void restore_note_start(struct member *m);
/* True if a restore has listed the member, and it has exited because it lacks the backup. */
bool restore_has_left_out(const struct member *m);
void restore_check_id(const struct member *m, member_id_t id);
/* To be called with OBS_SNAPSHOT. Raft's rules accept a first state with the asked revision. */
void restore_check_bump(const struct member *m, const struct obs_event *e);

/* epoch_assignment.c */
/* Assigns the member to a cluster epoch, and creates the epoch if this event begins it. To be
 * called with each event of a member before the event is checked. */
void epoch_route(struct member *m, const struct obs_event *e);
/* Returns a number that is equal for members that found the same cluster: as its ID does, it
 * depends on the token and the peer URLs, but not on their order or names. */
uint64_t epoch_signature(const char *token, const char *initial_cluster);
/* Assigns a member that will only be polled, by its disk and the values of these flags. To be
 * called when its process has started. epoch_guess_failed follows if it ends before it has created
 * a log. */
void epoch_guess(struct member *m, const char *state, const char *token,
                 const char *initial_cluster);
void epoch_guess_failed(struct member *m);
/* Moves the running process of a polled member to another epoch. */
void epoch_move_process(struct member *m, size_t index);

/* tls_*.c; only with TLS */
const char *tls_application_url(const struct member *m);
const struct tls_files *tls_member_files(const struct member *m);
/* Returns the path; NULL: no certificate expires in this run. */
const char *tls_revocation_list(const struct member *m);
/* Tells the log of calls whether the member takes the common name of a client as its user. */
void tls_note_client_cert_auth(const struct member *m, bool is_on);
/* Returns the value of a flag --listen-…-urls, with a port for polling if it begins with https. */
const char *tls_listen_urls(const struct member *m, const char *urls, bool of_peers);
/* Returns the value of --advertise-client-urls, with the URL of applications for the plaintext one.
 */
const char *tls_advertised_urls(const struct member *m, const char *urls);
/* Returns pairs ADVERTISED=PLAINTEXT of client URLs, separated by commas. */
const char *tls_plaintext_url_map(const struct cluster *cluster);
void tls_member_started(struct member *m);
/* Takes the links that certificates break out of the views of the members. */
void tls_survey(struct cluster *cluster);

/* observe.c: the `message` of a member's struct task_start. */
void member_message(struct observer *observer, const struct etcd_message *message, bool sent);
/* Passes the new violations of the member's epoch to cluster.violated. */
void member_pass_violations(struct member *m);

/* raft_model.c */
/* Begins to follow the process that has just started; `start` needs no host. */
void member_follow(struct member *m, struct raft_process_start start);
/* Returns how the model sees a machine. The `data` of its functions is the member. */
const struct raft_host *member_raft_host(void);
void member_unfollow(struct member *m);
void member_follow_message(struct member *m, const struct etcd_message *message, bool sent);
/* The `synced` and `stream` of a member's struct task_start. */
void member_synced(struct observer *observer);
void member_stream(struct observer *observer, member_id_t to, bool open);

/* token_keys.c: gives the member the key that this value of --auth-token names, if any. */
void member_give_token_key(const struct member *m, const char *auth_token);

#endif

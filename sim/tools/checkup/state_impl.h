#ifndef CHECKUP_STATE_IMPL_H
#define CHECKUP_STATE_IMPL_H

#include "impl.h"

#define FORMAT(at) __attribute__((format(printf, at, (at) + 1)))

/* state.c */
/* The result is valid until the next finding is added. */
struct state_finding *finding_add(struct cluster_state *s, enum state_check check,
                                  enum severity severity, const char *title, ...) FORMAT(4);
/* Appends sentences to its detail. */
void finding_explain(struct state_finding *f, const char *format, ...) FORMAT(2);
const char *finding_name(const struct state_finding *f);
/* Returns its severity, or "accepted". */
const char *finding_label(const struct state_finding *f);
/* Return the most urgent finding that is more than a note; NULL: there is none. */
const struct state_finding *findings_of_check(const struct cluster_state *s,
                                              enum state_check check);
const struct state_finding *findings_of_question(const struct cluster_state *s,
                                                 const char *question);
const struct state_finding *findings_first_open(const struct cluster_state *s);
/* True if the voters that the files show are up, and have a leader. */
bool findings_show_all_up(const struct cluster_state *s);
/* True if a file is unreadable or leaves a doubt, or if a status does not show all voters. */
bool findings_are_undecided(const struct cluster_state *s);
/* True if nothing speaks against an all-clear. */
bool findings_show_health(const struct cluster_state *s);
/* A reason to check the keys even of a healthy cluster. Both fields are NULL if there is none. */
struct health_caveat {
    const char *name;
    const char *sentence;
};
struct health_caveat findings_caveat(const struct cluster_state *s);
const char *findings_headline(const struct cluster_state *s);
/* Returns the sentences about the quorum, the leader, the version and the size. */
const char *findings_overview(const struct cluster_state *s);

/* comparison.c */
struct data_comparison {
    bool is_complete;     /* the hash of each voter was compared with that of another one */
    const char *sentence; /* what was not compared; NULL if it is complete */
    const char *command;  /* the lines for a shell that compare it; NULL: none can */
};
struct data_comparison comparison_of(const struct profile *p);
/* Returns a sentence if hashes differ for a reason that their format does not show; or NULL. */
const char *comparison_doubt(const struct profile *p);

/* check_*.c */
/* Returns true if the members have different histories. */
bool assess_histories(struct cluster_state *s);
/* Returns true if there is no quorum. */
bool assess_quorum(struct cluster_state *s);
void assess_members(struct cluster_state *s);
void assess_consistency(struct cluster_state *s);
void assess_space(struct cluster_state *s);
void assess_performance(struct cluster_state *s);
void assess_settings(struct cluster_state *s);
void assess_logs(struct cluster_state *s);
/* Returns "the logs show 2 times without a leader, ..."; NULL: they show none. */
const char *history_outages(const struct profile *p);
bool history_has_errors_of(const struct profile *p, const struct profile_member *m);
/* Asks for the files that show the voters and their state. */
void advise_collection(struct advice *a);
/* True if the database is nearly full, and a compaction and a defragmentation may free space. */
bool space_is_reclaimable(const struct profile *p);
bool disk_lacks_room(const struct profile_member *m);
bool disk_is_slow(const struct profile_member *m);
/* Returns an available follower whose disk is known to be fast; NULL: there is none. */
const struct profile_member *fast_follower(const struct profile *p);

/* log_account.c: without a log that has times, history_tell and history_page append nothing. */
struct json;
/* Lists at most so many events. */
void history_tell(const struct profile *p, size_t most, struct buf *out);
void history_errors_page(const struct profile *p, struct buf *out);
void history_page(const struct profile *p, const struct buf *charts, struct buf *out);
void history_json(const struct profile *p, struct json *j);

/* causes.c */
/* Returns why a member is unavailable, such as "m3 is down: its disk is full". */
const char *cause_title(const struct profile *p, const struct profile_member *m);
enum log_sign cause_sign(const struct profile *p, const struct profile_member *m);
/* Returns only the cause; NULL: the files show none. */
const char *cause_of(const struct profile *p, const struct profile_member *m);
bool cause_is_peer_url(const struct profile_member *m);
bool cause_is_certificate(const struct profile *p, const struct profile_member *m);
/* True if a peer has logged an error about the certificate of this member. */
bool cause_is_own_certificate(const struct profile *p, const struct profile_member *m);
/* True if it cannot return with the data that it has. */
bool cause_needs_replacement(const struct profile_member *m);
void cause_explain(struct state_finding *f, const struct profile_member *m);
/* For a missing leader without a known cause: adds that an election may be under way. */
void cause_explain_election(struct state_finding *f);
/* Appends the last line of the member, and that of its supervisor, if the files have them. */
void cause_quote_last_words(struct state_finding *f, const struct profile_member *m);
/* Adds the steps that bring it back with its data, or else says what has to be decided. */
void cause_advise(struct advice *a, const struct profile_member *m);
void cause_advise_certificates(struct advice *a, const struct profile_member *m);

/* advice.c: single steps. Commands are appended to the last step, and each runs only if the one
 * before it has succeeded. A step needs no variable of another, because it may run elsewhere. */
void advise(struct advice *a, const char *format, ...) FORMAT(2);
void advise_if(struct advice *a, const char *format, ...) FORMAT(2);
void advise_command(struct advice *a, const char *format, ...) FORMAT(2);
void advise_etcdctl(struct advice *a, const struct profile_member *via, const char *format, ...)
    FORMAT(3);
/* The commands up to advise_block_end run only if this test of the shell succeeds. */
void advise_block(struct advice *a, const char *format, ...) FORMAT(2);
void advise_block_end(struct advice *a);
/* Ends a step that has a test, which would fail without a message. */
void advise_ok(struct advice *a);
/* Ends a block and its step, which says so if the block's work was done before. */
void advise_block_ok(struct advice *a);
/* To be called after the last step. */
void advice_conclude(struct advice *a);
/* Returns the member to which commands about `m` go. */
const struct profile_member *advice_contact(const struct advice *a, const struct profile_member *m);
/* etcd is left running if the path `unless` exists, and is started only if the paths `needed` do.
 * Both are words for a shell, and `unless` may be NULL. */
void advise_stop(struct advice *a, const struct profile_member *m, const char *unless);
void advise_start(struct advice *a, const struct profile_member *m, const char *needed);
/* The commands between these two decide whether etcd is started. */
void advise_checked_start(struct advice *a, const struct profile_member *m, const char *check);
void advise_checked_start_end(struct advice *a, const struct profile_member *m);
/* Starts it only if it still has its data. */
void advise_stop_and_start(struct advice *a, const struct profile_member *m);
/* Stops a member that a distribution manages. */
void advise_managed_stop(struct advice *a, const struct profile_member *m);
/* The member must be a voter by then. */
void advise_wait(struct advice *a, const struct profile_member *m);
uint32_t advice_bit(const struct advice *a, const struct profile_member *m);
/* Returns a part of the names of files, by which a repeated step finds what it has done. */
const char *advice_tag(const struct advice *a);
/* Returns the binary that has `snapshot status`. */
const char *advice_snapshot_tool(const struct advice *a);
/* These return words for a shell; what the files do not say is a variable that has to be set. */
const char *advice_quoted(const struct advice *a, const char *word);
const char *advice_name(const struct advice *a, const struct profile_member *m);
const char *advice_endpoint(struct advice *a, const struct profile_member *m);
const char *advice_peer_urls(const struct advice *a, const struct profile_member *m);
const char *advice_directory(const struct advice *a, const struct profile_member *m,
                             const char *flag);
/* Returns a setting in the syntax of the member's files; `m` may be NULL. */
const char *advice_setting(const struct advice *a, const struct profile_member *m, const char *name,
                           const char *value);

/* By default, the kubelet reads the manifests of static pods every 20 seconds. */
#define KUBELET_PAUSE "sleep 30"

#define ADVICE_RULE                                                                        \
    "Paste one step at a time. Go on only if it shows no error and, if it has `echo ok`, " \
    "prints ok or that it was done before. After a failure, fix the cause and repeat "     \
    "that step, or all steps."

/* holdings.c: the commands expect the data directory in $d. */
/* Defines the shell function `revision FILE`. */
void advise_revision_function(struct advice *a);
/* Sets $held to the revision of its database with that function; 0: it has none. */
void advise_held_revision(struct advice *a, const struct profile_member *m);
/* Adds a command that fails with this message unless the test of the shell succeeds. */
void advise_guard(struct advice *a, const char *test, const char *otherwise);
/* Adds commands that fail if it has writes that the cluster of `via` lacks. */
void advise_expendable_data(struct advice *a, const struct profile_member *m,
                            const struct profile_member *via);
/* Adds commands that set $d, and fail if the user has named a wrong directory. */
void advise_checked_directory(struct advice *a, const struct profile_member *m);
/* Adds commands that set $d, and fail unless the stopped member has data that fits the cluster. */
void advise_intact_data(struct advice *a, const struct profile_member *m);
/* True if those commands also save its data, because the logs do not show a common history. */
bool advice_keeps_copy(const struct advice *a, const struct profile_member *m);

/* final_check.c */
/* Returns the voters that serve after the steps so far. */
uint32_t advice_serving_voters(const struct advice *a);
/* Adds the command that sets a variable to what these members respond to the same request. */
void advise_asking_each(struct advice *a, uint32_t set, const char *variable, const char *words);
/* If the steps since the last condition have changed the cluster, adds one that compares the
 * revisions and the numbers of keys. */
void advice_finish(struct advice *a);

/* data_directory.c: the commands expect the data directory in $d. */
/* Returns the path, as a word for a shell, to which the member's old data is moved. */
const char *advice_old_data(const struct advice *a, const struct profile_member *m);
/* The same for its WAL, and for the directory of a copy. */
const char *advice_wal(const struct advice *a, const struct profile_member *m);
const char *advice_saved_copy(const struct advice *a, const struct profile_member *m);
/* Adds commands that copy the stopped member's files into that directory plus the suffix. */
void advise_copy(struct advice *a, const struct profile_member *m, const char *suffix);
/* Adds the step after which the member cannot found a cluster with an empty directory. */
void advise_never_bootstrap(struct advice *a, const struct profile_member *m);
/* Adds the commands that set $d, and with `creates` make a missing directory. */
void advise_data_directory(struct advice *a, const struct profile_member *m, bool creates);
/* Adds a command that fails unless etcd closes its database within a minute. */
void advise_closed_database(struct advice *a, bool may_be_missing);
/* Adds the commands that move the data and the WAL aside. They set $w to a separate wal-dir. */
void advise_moving_aside(struct advice *a, const struct profile_member *m, bool may_be_missing);
/* Moves the member to a data directory that the user chooses. */
void advise_relocation(struct advice *a, const struct profile_member *m);

/* procedures.c: maintenance. */
/* True if a distribution manages etcd's membership. */
bool advice_is_managed(const struct advice *a);
void advise_backup(struct advice *a, const struct profile_member *from);
/* The same from a member that later steps stop. A repeated step keeps the file. */
void advise_single_backup(struct advice *a, const struct profile_member *from);
/* advise_quorum_caution belongs before it, and before any change of the member's settings. */
void advise_restart(struct advice *a, const struct profile_member *m);
/* Changes every member, and restarts one after the other. `change` continues the sentence "On every
 * member, ", and ends with a full stop. */
void advise_rollout(struct advice *a, const char *change, ...) FORMAT(2);
/* Says what must be so before a running voter is stopped. */
void advise_quorum_caution(struct advice *a);
void advise_defragmentation(struct advice *a);
void advise_compaction(struct advice *a);
void advise_timeouts(struct advice *a, int64_t election_ms);
void advise_upgrade(struct advice *a, const char *version);

/* membership_changes.c */
void advise_removal(struct advice *a, const struct profile_member *m);
void advise_promotion(struct advice *a, const struct profile_member *m);
/* Adds the command that gives the member its configured peer URL in the member list. */
void advise_peer_url_update(struct advice *a, const struct profile_member *m);
/* Removes the member if the cluster can do without its data, and adds it again without that. */
void advise_replacement(struct advice *a, const struct profile_member *m);
/* Adds a further voter, on a machine that the user chooses. */
void advise_growth(struct advice *a);

/* joiners.c */
/* Starts a member that the cluster lists, but that has no data of it. */
void advise_first_join(struct advice *a, const struct profile_member *m);
/* For files that cannot tell whether a cluster of one waits for its second member. */
void advise_possible_stall(struct advice *a);
/* Returns the only voter that has ever joined, if there are others and its data is intact. */
const struct profile_member *stalled_founder(const struct profile *p);

/* recovery.c */
enum recovery_case {
    RECOVERY_OF_QUORUM,    /* the files show only one history */
    RECOVERY_OF_HISTORIES, /* the copies may have different ones */
    RECOVERY_IMAGINED      /* for a what-if, about which the files say nothing */
};

/* Appends a line with the revision and the origin of each copy of the data. */
void explain_copies(struct state_finding *f);
/* Adds steps in words. Except for a what-if, their finding needs explain_copies. */
void advise_recovery(struct advice *a, enum recovery_case kind);

#endif

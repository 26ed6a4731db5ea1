/* Types and functions shared by the files of quoratectl; struct ctl is one run of one command. */
#ifndef CTL_PRIVATE_H
#define CTL_PRIVATE_H

#include "base/list.h"
#include "client/client.h"
#include "env/env.h"
#include "flags.h"
#include "pb/newer.pb-c.h"
#include "pb/rpc.pb-c.h"

/* Exit codes of etcdctl. */
enum exit_code {
    EXIT_OK = 0,
    EXIT_ERROR = 1,
    EXIT_CONNECTION = 2, /* no server could be reached, or this program does not have the feature */
    EXIT_INPUT = 3,      /* a line in the input of `txn` or `watch` is malformed */
    EXIT_FEATURE = 4,
    EXIT_INTERRUPTED = 5,
    EXIT_ARGUMENTS = 128
};

struct ctl;
struct question;

struct command {
    const char *group; /* name of the group, such as "member"; NULL: none */
    const char *name;  /* name of the command, such as "add" */
    const char *usage; /* names of the arguments in the usage text */
    const char *summary;
    uint64_t flags; /* local flags that the command accepts */
    /* Executes the command. It ends the program with ctl_exit or ctl_fail. NULL for a group. */
    void (*run)(struct ctl *ctl);
};

extern const struct command commands[];
extern const size_t command_count;

/* A client with one call. Commands that ask each endpoint use one session for each, as etcdctl
 * opens separate connections. */
struct session {
    struct ctl *ctl;
    struct client *client;
    struct client_call call;
    size_t index;             /* index of the endpoint, in commands that ask each endpoint */
    int64_t took_ns;          /* of the read of `endpoint health` */
    struct env_timer waiting; /* see ctl_explain_waiting */
    struct list link;
};

struct health {
    struct slice endpoint;
    char took[32];
    struct buf error; /* why the endpoint is not healthy; empty: it is healthy */
};

struct disarming {
    Etcdserverpb__AlarmMember message;
    bool gone; /* the alarm was disarmed by this command, not by another client */
};

/* Standard input; see input.c. */
struct typing {
    struct env_input input;
    struct buf bytes; /* bytes that were read from standard input */
    size_t used;      /* number of these bytes that the command has received */
    struct buf line;
    bool started;
    bool ended;
    bool hidden; /* the terminal does not show what is typed */
    void (*got)(struct ctl *ctl, const char *line);
    struct env_input *reader;
    struct env_timer more;
};

struct ctl {
    struct env *env;
    struct mem *mem;
    struct flags flags;
    const struct command *command;
    struct list sessions;
    size_t clients_open;
    bool exiting;
    int minor; /* see ctl_program_of */
    int exit_code;
    struct env_input input;
    struct typing typing;
    char *user; /* user name from --user; owned */
    char *password;
    struct discovery *discovery; /* endpoints that were found in DNS; NULL: none */
    struct env_tls *tls;         /* encryption of all connections; NULL: none */

    /* Fields that only some of the commands use. */
    uint64_t member; /* member ID given to `member …` and move-leader */
    /* Value that a command needs until its call: for put the value, if it is read from standard
     * input; for `user …` the password; for `role …` the end of a range; for `get --stream` the
     * encoded parts of the response. */
    struct buf value;
    struct slice name; /* user add: the name; role revoke-permission: the end of the range */
    void (*password_known)(struct ctl *ctl);
    /* `user get --detail`: the answer with the user's roles. */
    Etcdserverpb__AuthUserGetResponse *detail;
    int64_t revision;         /* compaction: the revision to compact */
    int64_t lease;            /* lease …: ID of the lease */
    struct disarming *alarms; /* alarm disarm: the alarms to disarm */
    size_t alarm_count;
    /* `endpoint …`: endpoints to send requests to; borrowed from flags or `members`. */
    struct slice *endpoints;
    size_t endpoint_count;
    size_t done_count;
    struct session *members; /* endpoint --cluster: session that got the member list */
    void (*endpoints_known)(struct ctl *ctl);
    /* `endpoint status`, `endpoint hashkv`: which of the two, and how to request and print it. */
    const struct question *question;
    struct session **answers; /* answer of each endpoint; NULL: its call failed */
    /* Session of the failed call whose error the program reports at its end. */
    struct session *last_failed;
    struct health *healths; /* endpoint health: the results, in the order of their arrival */
    bool failed;
    void *job;                         /* state of the command, if it has any; else NULL */
    void (*job_fini)(struct ctl *ctl); /* frees the job; set together with it */
};

/* Defined in ctl.c. */
void ctl_print(struct ctl *ctl, struct slice text);
void ctl_printf(struct ctl *ctl, const char *format, ...) __attribute__((format(printf, 2, 3)));
void ctl_warn(struct ctl *ctl, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* True if the call has reached its deadline, at the client or at a server that waited for a leader.
 */
bool ctl_was_late(const struct client_call *call);
/* If calls have reached their deadline, prints which endpoints could not be reached, and why. */
void ctl_tell_unreached(struct ctl *ctl);
/* Does the same, then prints "Error: " and the text to standard error, then exits like ctl_exit. */
void ctl_fail(struct ctl *ctl, enum exit_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Closes all sessions, frees everything and ends the program. The caller must return at once. */
void ctl_exit(struct ctl *ctl, enum exit_code code);
/* Creates a client for these endpoints. After an error, ends the program and returns NULL. */
struct session *ctl_session(struct ctl *ctl, const struct slice *endpoints, size_t count);
/* Like ctl_session, but the connections use `tls` instead of the certificates in the flags.
 * `login`: the client logs in with --user. */
struct session *ctl_connect(struct ctl *ctl, const struct slice *endpoints, size_t count,
                            struct env_tls *tls, bool login);
/* Starts a call on the session, with the command timeout. A transaction has no timeout, as in
 * etcdctl. */
void ctl_call(struct session *session, const struct client_method *method,
              const ProtobufCMessage *request, void (*done)(struct client_call *call));
/* To be called after the start of a call without a deadline: while no server can be reached,
 * prints the reasons after 5 s, and then once a minute. */
void ctl_explain_waiting(struct session *session);
/* Checks --write-out, creates a session with the endpoints of the flags and starts a call. After
 * an error, ends the program and returns NULL. */
struct session *ctl_ask(struct ctl *ctl, const struct client_method *method,
                        const ProtobufCMessage *request, void (*done)(struct client_call *call));
/* Returns the error text of a failed call. */
struct slice ctl_error(struct session *session);
/* Returns the session of a call; NULL if the program is already exiting. Each `done` callback
 * begins with this. */
struct session *ctl_done(struct client_call *call);
/* Like ctl_done, for commands that end with the error of a failed call: then it ends the program
 * and returns NULL. */
struct session *ctl_succeeded(struct client_call *call);

/* Standard input, defined in input.c. A command may read lines first and the rest afterwards. */
void ctl_input_init(struct ctl *ctl);
void ctl_input_fini(struct ctl *ctl);
void ctl_read_input(struct ctl *ctl, struct env_input *reader);
/* Reads a line and passes it to `got`; it is valid until the next line is read. If there is a
 * prompt, the terminal does not show what is typed. */
void ctl_read_line(struct ctl *ctl, const char *prompt,
                   void (*got)(struct ctl *ctl, const char *line));
/* Reads the user name and the password from the flags or the terminal, then continues with
 * ctl_discover. Defined in login.c. */
void ctl_login(struct ctl *ctl);
/* Finds the endpoints in DNS if --discovery-srv is given, then executes the command. Defined in
 * discover.c. */
void ctl_discover(struct ctl *ctl);
void ctl_discover_fini(struct ctl *ctl);

/* Returns the command with that name in the group (NULL: without a group), or the only one whose
 * name begins so; NULL if there is none. */
const struct command *ctl_command(const char *group, const char *name);
/* Finds the command among the words, skipping flags. Sets in *named the positions of the words that
 * name it, and *unknown to a word that is no command. Returns NULL if there is no command. */
const struct command *ctl_find_command(const char *const *words, size_t count, uint64_t *named,
                                       const char **unknown);

/* Sets ctl->endpoints from --endpoints or, with --cluster, from the member list; then calls
 * `known`. Checks --write-out first. After an error, ends the program. Defined in
 * command_endpoint.c. */
void ctl_find_endpoints(struct ctl *ctl, void (*known)(struct ctl *ctl));

/* Defined in command_kv.c. */
/* Fill in the request of get, put or del from the flags and arguments, whose bytes the request
 * borrows. `own` gets other bytes that the request needs. Return ERR_USAGE after ending the
 * program. */
int kv_get_request(struct ctl *ctl, const struct flags *flags, Etcdserverpb__RangeRequest *request,
                   struct buf *own) MUST_CHECK;
int kv_put_request(struct ctl *ctl, const struct flags *flags, struct slice value,
                   Etcdserverpb__PutRequest *request) MUST_CHECK;
int kv_delete_request(struct ctl *ctl, const struct flags *flags,
                      Etcdserverpb__DeleteRangeRequest *request, struct buf *own) MUST_CHECK;
/* Error message for a put without a value. */
#define PUT_USAGE "put command needs 1 argument and input from stdin or 2 arguments"

/* Reads the certificate files if the flags ask for TLS. If that fails, ends the program and
 * returns false. Defined in secure.c. */
bool ctl_secure(struct ctl *ctl);

/* Returns the first key after all keys with this prefix: the prefix up to its last byte below 0xff,
 * with that byte incremented (clientv3: getPrefix). If there is no such byte, returns one NUL,
 * which stands for all further keys. `end` has space for the prefix, and the result borrows it. */
ProtobufCBinaryData ctl_prefix_end(struct slice prefix, uint8_t *end);
/* Sets key and range_end from the words of a command; second may be NULL. `end` has space for the
 * first word, and range_end may borrow it. Defined in range.c. */
void ctl_range(const char *first, const char *second, bool prefix, bool from_key,
               ProtobufCBinaryData *key, ProtobufCBinaryData *range_end, uint8_t *end);

/* Defined in exec.c: append the reason why a command that the user gave to `watch` or `lock` has
 * failed, in the words of Go. */
void exec_end_text(struct buf *out, int code, int signal);
/* Like exec_end_text, if the command could not be started; `err` is the error of env_run. */
void exec_error_text(struct buf *out, const char *name, int err);

/* Defined in help.c. */
void help_root(struct ctl *ctl);
void help_command(struct ctl *ctl, const struct command *command);

/* Defined in print.c. */
bool print_is(const struct ctl *ctl, const char *format);
/* Checks --write-out. Returns 0, or ERR_USAGE after ending the program. */
int print_check_format(struct ctl *ctl);
/* Ends the program with the error "… not supported as output format". */
void print_unsupported(struct ctl *ctl);
/* Prints an answer as JSON or protobuf, which are possible for all messages. Returns false if
 * --write-out asks for another format. */
bool print_whole(struct ctl *ctl, const ProtobufCMessage *answer);
/* Appends the lines of a key and its value in the format `simple`. */
void print_add_kv(struct ctl *ctl, struct buf *out, const Mvccpb__KeyValue *kv);
/* Prints the keys of an answer. Returns false after ending the program because the format is not
 * supported. Does not exit otherwise. */
bool print_found(struct ctl *ctl, const Etcdserverpb__RangeResponse *answer);
/* Each function prints an answer in the chosen format, then ends the program. */
void print_put(struct ctl *ctl, const Etcdserverpb__PutResponse *answer);
void print_range(struct ctl *ctl, const Etcdserverpb__RangeResponse *answer);
void print_delete(struct ctl *ctl, const Etcdserverpb__DeleteRangeResponse *answer);
void print_txn(struct ctl *ctl, const Etcdserverpb__TxnResponse *answer);
void print_members(struct ctl *ctl, const Etcdserverpb__MemberListResponse *answer);
void print_move_leader(struct ctl *ctl, const Etcdserverpb__MoveLeaderResponse *answer,
                       uint64_t from);
/* Prints the result of a membership change: a line in the simple format, else the whole answer.
 * Does not exit. */
void print_change(struct ctl *ctl, const ProtobufCMessage *answer, const char *verb,
                  uint64_t member, uint64_t cluster);
void print_statuses(struct ctl *ctl);
void print_hashes(struct ctl *ctl);
void print_alarms(struct ctl *ctl, const Etcdserverpb__AlarmResponse *answer);
void print_healths(struct ctl *ctl);
struct backup_status;
void print_snapshot(struct ctl *ctl, const struct backup_status *status);
/* Number of columns for a member in the simple and table formats. */
#define MEMBER_COLUMNS 6
void print_member_columns(const Etcdserverpb__Member *member, struct buf *columns);

/* Defined in newer.c: what etcdctl 3.5 and 3.6 have added. */
#define MINOR_OLDEST 4
#define MINOR_NEWEST 6
/* Returns the local flags of a command, which may be NULL, in etcdctl 3.MINOR. */
uint64_t command_flags(const struct command *command, int minor);
/* Returns an answer of Status or HashKV as the message of pb/newer.proto, which the caller frees
 * with pb_free. Before 3.6 the further fields are empty. */
void *newer_answer(struct ctl *ctl, const ProtobufCMessage *answer);
void print_members_in_hex(struct ctl *ctl, const Etcdserverpb__MemberListResponse *answer);

/* Defined in print_lease.c. */
void print_lease_grant(struct ctl *ctl, const Etcdserverpb__LeaseGrantResponse *answer);
void print_lease_revoke(struct ctl *ctl, const Etcdserverpb__LeaseRevokeResponse *answer);
void print_lease_time(struct ctl *ctl, const Etcdserverpb__LeaseTimeToLiveResponse *answer);
void print_leases(struct ctl *ctl, const Etcdserverpb__LeaseLeasesResponse *answer);
/* Prints the answer to the renewal of a lease. Returns false after ending the program because the
 * format is not supported. Does not exit otherwise. */
bool print_lease_kept(struct ctl *ctl, const Etcdserverpb__LeaseKeepAliveResponse *answer);

/* Defined in print_watch.c. Prints the response to a watch; NULL: the watch has failed without one.
 * Returns false after ending the program because the format is not supported. Does not exit
 * otherwise. */
bool print_watch(struct ctl *ctl, const Etcdserverpb__WatchResponse *response);

/* Defined in print_auth.c. All functions except print_role_simple end the program. */
/* Prints the text if the format is `simple`, otherwise the whole answer. */
void print_done(struct ctl *ctl, const ProtobufCMessage *answer, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void print_auth_status(struct ctl *ctl, const Etcdserverpb__AuthStatusResponse *answer);
void print_users(struct ctl *ctl, const Etcdserverpb__AuthUserListResponse *answer);
void print_user(struct ctl *ctl, const char *name, const Etcdserverpb__AuthUserGetResponse *answer);
void print_roles(struct ctl *ctl, const Etcdserverpb__AuthRoleListResponse *answer);
void print_role(struct ctl *ctl, const char *name, const Etcdserverpb__AuthRoleGetResponse *answer);
void print_role_simple(struct ctl *ctl, const char *name,
                       const Etcdserverpb__AuthRoleGetResponse *answer);
void print_revoked(struct ctl *ctl, const ProtobufCMessage *answer, struct slice key,
                   struct slice end, const char *role);

/* Defined in print_fields.c. */
void fields_header(struct buf *out, const Etcdserverpb__ResponseHeader *header);
void fields_put(struct ctl *ctl, const Etcdserverpb__PutResponse *answer);
void fields_range(struct ctl *ctl, const Etcdserverpb__RangeResponse *answer);
void fields_delete(struct ctl *ctl, const Etcdserverpb__DeleteRangeResponse *answer);
void fields_txn(struct ctl *ctl, const Etcdserverpb__TxnResponse *answer);
void fields_members(struct ctl *ctl, const Etcdserverpb__MemberListResponse *answer);
void fields_status(struct ctl *ctl, struct slice endpoint,
                   const Etcdserverpb__StatusResponse *status);
void fields_hash(struct ctl *ctl, struct slice endpoint, const Etcdserverpb__HashKVResponse *hash);
void fields_health(struct ctl *ctl, const struct health *health);
void fields_watch(struct ctl *ctl, const Etcdserverpb__WatchResponse *response);

/* Defined in print_table.c. */
/* Prints rows * columns cells; the first row has the titles. */
void table_print(struct ctl *ctl, const struct buf *cells, size_t rows, size_t columns);

/* The functions that execute the commands. */
void command_put(struct ctl *ctl);
void command_get(struct ctl *ctl);
void command_del(struct ctl *ctl);
void command_compaction(struct ctl *ctl);
void command_txn(struct ctl *ctl);
void command_defrag(struct ctl *ctl);
void command_check_perf(struct ctl *ctl);
void command_check_datascale(struct ctl *ctl);
void command_make_mirror(struct ctl *ctl);
void command_completion_bash(struct ctl *ctl);
void command_alarm_list(struct ctl *ctl);
void command_alarm_disarm(struct ctl *ctl);
/* Asks the endpoints of the flags for the members. */
void ctl_ask_members(struct ctl *ctl, void (*done)(struct client_call *call));
void command_member_list(struct ctl *ctl);
void command_member_add(struct ctl *ctl);
void command_member_remove(struct ctl *ctl);
void command_member_promote(struct ctl *ctl);
void command_member_update(struct ctl *ctl);
void command_endpoint_status(struct ctl *ctl);
void command_endpoint_hashkv(struct ctl *ctl);
void command_endpoint_health(struct ctl *ctl);
void command_move_leader(struct ctl *ctl);
void command_lease_grant(struct ctl *ctl);
void command_lease_revoke(struct ctl *ctl);
void command_lease_timetolive(struct ctl *ctl);
void command_lease_list(struct ctl *ctl);
void command_lease_keep_alive(struct ctl *ctl);
void command_watch(struct ctl *ctl);
void command_lock(struct ctl *ctl);
void command_elect(struct ctl *ctl);
void command_snapshot_save(struct ctl *ctl);
void command_snapshot_status(struct ctl *ctl);
void command_snapshot_restore(struct ctl *ctl);
void command_auth_enable(struct ctl *ctl);
void command_auth_disable(struct ctl *ctl);
void command_auth_status(struct ctl *ctl);
void command_user_add(struct ctl *ctl);
void command_user_delete(struct ctl *ctl);
void command_user_get(struct ctl *ctl);
void command_user_list(struct ctl *ctl);
void command_user_passwd(struct ctl *ctl);
void command_user_grant_role(struct ctl *ctl);
void command_user_revoke_role(struct ctl *ctl);
void command_role_add(struct ctl *ctl);
void command_role_delete(struct ctl *ctl);
void command_role_get(struct ctl *ctl);
void command_role_list(struct ctl *ctl);
void command_role_grant_permission(struct ctl *ctl);
void command_role_revoke_permission(struct ctl *ctl);
void command_version(struct ctl *ctl);

#endif

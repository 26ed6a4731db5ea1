/* The state of the simulated platform. Private to sim/platform/simulated. */
#ifndef SIMULATED_IMPL_H
#define SIMULATED_IMPL_H

#include "base/map.h"
#include "base/text_list.h"
#include "host/host.h"
#include "native/failpoints.h"
#include "native/native.h"
#include "platform/ops.h"
#include "polling/polling.h"
#include "simulated/simulated.h"

struct opened_program {
    const char *path;
    struct native_program *program;
};

struct simulated {
    struct platform platform;
    struct world *world;
    struct world_sink sink;
    /* With an unmodified program as the server. */
    const struct target *target;           /* NULL: members are the built-in server */
    ARRAY(struct opened_program) programs; /* servers and their tools */
    struct failpoints *failpoints;
    struct polling polling;
    struct tls_keyring *keyring;
    struct native_tap tap;
    struct map message_routes; /* see message_trace.c */
    struct native_tap applications_tap;
    struct native_program *store; /* the processes of a driver; NULL: there is none */
    struct adapter *adapter;
    struct native_program *applications;   /* NULL: none was started */
    const char *recorded_files;            /* of struct simulated_options */
    struct text_list host_files;           /* likewise */
    ARRAY(struct given_file) client_files; /* a later one replaces an earlier one */
    bool is_finished;                      /* its processes are being released */
    bool detached;                         /* the run is over: ends of processes are not reported */
};

struct simulated_machine {
    struct machine machine;
    struct host *host;
    struct installation *installation; /* see agents.c; NULL: none */
    const char *hosts_text;            /* of struct pod_interface */
    const char *resolver_text;
};

/* What shows that the state of a member may have changed; see idle_polls.c. Each sign counts until
 * a time. */
struct signs {
    int64_t recent_ns; /* how long a message counts */
    int64_t leader_until_ns;
    int64_t voter_until_ns[MEMBERS_MAX]; /* in the order of the polled configuration */
    int64_t disk_until_ns;
    uint64_t disk_requests;
    index_t commit; /* the highest that the messages to it allow */
    term_t term;    /* the highest of their senders */
};

struct port_list {
    ARRAY(uint16_t) all;
};

static inline bool port_list_has(const struct port_list *ports, uint16_t port)
{
    for (size_t i = 0; i < ports->all.count; i++) {
        if (ports->all.items[i] == port) {
            return true;
        }
    }
    return false;
}

struct simulated_task {
    struct task task;
    struct node *node;
    bool is_application;
    struct native_program *program; /* of its last process, if that was a server or a tool */
    /* A member that is an unmodified program. */
    struct polled_process polled;
    struct task *poller; /* NULL: the task was never such a member */
    struct signs signs;
    uint16_t client_port;          /* the one without TLS that polls use */
    struct port_list client_ports; /* of all listeners of its last process */
    struct port_list peer_ports;
    void (*message)(struct observer *observer, const struct etcd_message *message, bool sent);
    void (*synced)(struct observer *observer);
    void (*stream)(struct observer *observer, member_id_t to, bool open);
    /* A member that a driver has started. */
    bool is_store;
    int crash_code; /* of any of its processes; 0: none has crashed */
    struct engine_event crash_due;
    /* A client of such members. */
    struct observer relay;
    struct observer *observer;
    struct observer *listener;    /* of an application */
    struct stand_in *stand_in;    /* likewise; may be NULL */
    ARRAY(struct dialer) dialers; /* its processes that connect to members; see app_dials.c */
    bool has_spoken_grpc;
    bool has_spoken_other;
    struct polling_wait end;
};

static inline struct simulated *simulated_of(const struct task *task)
{
    return (struct simulated *)task->machine->platform;
}

/* simulated.c */
/* Reports how the process of the task has ended, with this exit code. */
void simulated_report_end(struct simulated_task *t, int exit_code);

/* agents.c */
extern const struct agent_ops simulated_agents;
/* To be called right after the start of an application. */
void agents_note_start(struct simulated_task *t);
/* True for the machines of a runbook. */
bool machine_is_operated(const struct machine *machine);

/* app_requests.c */
struct native_tap *app_requests_tap(struct simulated *sim);

/* app_call_faults.c */
void call_faults_release(struct platform *platform, const void *holder);

/* app_connection_ends.c */
void connection_ends_report_broken(struct task *task);

/* app_dials.c */
void dials_report_waiting(struct platform *platform);

/* applications.c */
bool applications_start(struct simulated_task *t, struct node_start *node);
/* True for the machine of a member, on which scripts may run beside it. */
bool machine_has_member(const struct machine *machine);
/* Gives the files of the clients to the hosts of all applications, unless a member has its own
 * there. */
void applications_give_file(struct simulated *sim, const char *name, struct slice bytes,
                            bool is_update);
/* Passes on the unfinished line of a process that is about to be killed. */
void applications_end_line(struct simulated_task *t);
void applications_expect_server(struct simulated_task *t, struct stand_in *stand_in);
void applications_stand_in_log(struct task *task, uint32_t process, struct slice text);
void applications_stand_in_exit(struct task *task, uint32_t process, int code);
void applications_checksums(const struct platform *platform, struct buf *out);

/* failpoints.c */
extern const struct failpoint_ops simulated_failpoints;

/* messages.c */
/* Sets sim->tap, which passes on the Raft messages of members that are stock etcd. */
void messages_tap(struct simulated *sim);

/* pod_network.c */
extern const struct pod_network_ops simulated_pod_network;

/* quorated_messages.c */
enum message_kind quorated_message_kind(struct slice record);

/* message_trace.c: what becomes of a Raft message, at one end of its connection. */
void message_trace_sent(struct simulated *sim, const struct native_connection *c,
                        const struct etcd_message *message);
void message_trace_received(struct simulated *sim, const struct native_connection *c,
                            const struct etcd_message *message);
void message_trace_dropped(struct simulated *sim, const struct native_connection *c,
                           const struct etcd_message *message);
void message_trace_closed(struct simulated *sim, const struct native_connection *c);

/* unread_connections.c: `c` is the end that has connected, and `why` a clause. */
void unread_note(struct simulated *sim, const struct native_connection *c, const char *why);

/* idle_polls.c */
void quiet_begin(struct simulated_task *t, int64_t election_ns);
/* To be called with each message that the member receives. */
void quiet_note_message(struct simulated_task *t, const struct etcd_message *m);
bool quiet_member(struct polled_process *polled);

/* stores.c */
void stores_open(struct simulated *sim);
bool stores_start(struct simulated_task *t, const struct target *server,
                  const struct node_start *member);

/* unmodified.c */
/* Ends the run with platform.trouble, unless it has one. */
void unmodified_end_run(struct simulated *sim, const char *kind, const char *text);
void unmodified_open(struct simulated *sim, const struct target *target);
void unmodified_free(struct simulated *sim);
/* End the run because a program cannot be started, or its supervisor has aborted its node. */
void unmodified_refuse(struct simulated *sim, const char *program, const char *why);
void unmodified_give_up(const struct simulated_task *t, const struct native_program *program);
/* `node` is how the task would start beside built-in members. */
bool unmodified_start(struct simulated_task *t, const struct task_start *start,
                      struct node_start *node);
/* To be called before the node gets the signal. */
void unmodified_signal(struct simulated_task *t, enum task_signal signal);
bool unmodified_goroutines(struct task *task, struct buf *out);
bool unmodified_stacks(struct task *task, struct buf *out);

/* disk_paths.c: as machine_disk_resolve. */
void simulated_resolve_path(const struct machine *machine, const char *path, struct buf *out);

#endif

/* The state of the platform of real processes. Private to sim/platform/processes. */
#ifndef PROCESSES_IMPL_H
#define PROCESSES_IMPL_H

#include "child/child.h"
#include "child/procfs.h"
#include "platform/ops.h"
#include "polling/polling.h"
#include "processes/processes.h"
#include "proxy.h"
#include "switch.h"
#include "syncs.h"
#include "traffic/traffic.h"
#include "uv_world/uv_world.h"
#include "workdir.h"

struct real_machine {
    struct machine machine;
    const char *dir;
    bool off;
    bool paused;
    uint16_t client_port; /* the outer one of its server; 0: none */
    struct durable durable;
    struct syncs syncs;
    struct real_task *server; /* the server that was last started here; NULL: none */
};

/* How far a file of assertions or a history has been read. */
struct report_file {
    int fd;
    int writer; /* see struct task_report */
    int64_t offset;
    int64_t last_len; /* of the piece that ends there */
    uint64_t last_hash;
};

struct real_task {
    struct task task;
    struct list link;     /* in processes.children */
    struct buf output[2]; /* standard output and standard error */
    struct uv_node *node; /* a client, or the poller of a member; NULL: none */
    /* A child process. */
    struct child *child;
    struct buf line; /* the output after the last newline */
    int errors;      /* of a tool: the file that has its standard error */
    bool external;
    struct report_file reports[REPORT_HISTORY + 1];
    ARRAY(struct report_file) given; /* to the writers of assertions */
    int writers;
    int offered; /* with `has_offer`: the file for the next one */
    bool has_offer;
    bool killed;
    bool stopped;               /* it has got SIGTERM */
    struct procfs_waits *waits; /* at the last look */
    struct polled_process polled;
    struct env *poller; /* the env of `node`; NULL: it has not started yet */
    bool poller_woken;
    struct observer poller_handle;
    /* A client that has exited. Its end is reported when the members have been polled again. */
    struct polling_wait end;
    int code;
};

struct processes {
    struct platform platform;
    struct processes_options options;
    struct mem_pool *pool;
    struct engine engine;
    struct engine_event news; /* makes the engine's watch look at what a callback has changed */
    int64_t origin_ns;        /* the time of uv_hrtime that is time 0 of the engine */
    struct uv_world *world;   /* NULL: the platform has finished */
    uv_loop_t *loop;
    uv_timer_t alarm;
    uv_timer_t lease_timer; /* reports.c */
    bool finished;
    struct workdir workdir;
    struct addresses addresses;
    struct proxy proxy;
    struct packet_switch packets; /* with options.passes_packets */
    struct links packet_links;    /* its faults; the proxy then has none */
    struct polling polling;
    struct list children;
    ARRAY(struct uv_node *) retired; /* nodes to be freed when their sockets are closed */
    size_t images;
    int64_t servers_cpu_ns;
    void (*sigpipe)(int);
    /* starvation.c */
    uv_timer_t sampler;
    int64_t sampled_ns;
    struct procfs_waits waits;
};

static inline struct processes *processes_of(const struct machine *machine)
{
    return (struct processes *)machine->platform;
}
static inline struct real_machine *machine_of(const struct real_task *t)
{
    return (struct real_machine *)t->task.machine;
}
static inline uint32_t machine_number(const struct machine *machine)
{
    return (uint32_t)machine->index + 1;
}
static inline int64_t processes_now(const struct processes *p)
{
    return (int64_t)uv_hrtime() - p->origin_ns;
}

/* loop.c */
void loop_init(struct processes *p);
enum engine_end loop_advance(struct platform *platform, int64_t until_ns, uint64_t count);
/* To be called before each callback into the run: sets the engine's clock. */
void loop_enter(struct processes *p);
/* Ends the run if `err` is a negative errno, as an error of this machine. Returns err == 0. */
bool loop_check(struct processes *p, int err, const char *action);
/* Ends the node of the task, if it has one. */
void loop_retire(struct real_task *t);

/* network.c */
void network_init(struct processes *p);
void network_fini(struct processes *p);
/* Sets the namespaces in which a server of the machine starts. Returns false after an error. */
bool network_admit(struct real_machine *m, struct child_options *options);
/* Leads the connections to the outer port of the address to the server of the machine. */
void network_listen(struct real_machine *m, const struct address *address);
/* To be called when m->off has changed. */
void network_power(struct real_machine *m);
/* The operations of platform/ops.h on links. */
void network_distance(struct machine *from, struct machine *to, int64_t low_ns, int64_t high_ns);
void network_fault(struct machine *from, struct machine *to, const char *label,
                   const struct net_fault *fault);
bool network_heal_links(struct platform *platform, const char *label);
void network_reset(struct machine *a, struct machine *b);
bool network_is(const struct machine *from, const struct machine *to, enum link_quality quality);

/* program.c: servers and external programs */
bool program_start(struct real_task *t, const struct task_start *start);
/* Writes the variables with which etcdctl uses TLS, and returns their number; 0: it does not. */
#define TLS_VARS 3
size_t program_tls_vars(const struct processes *p, struct mem *mem, const char **out);
void program_signal(struct real_task *t, enum task_signal signal);
uint32_t program_dialler(struct proxy *proxy, const struct sockaddr_in *from,
                         const struct sockaddr_in *to, struct traffic **traffic);

/* external.c */
/* Appends the real value of a variable that says where a program is; false for other names. */
bool external_translate(struct real_machine *m, struct slice name, struct slice value,
                        struct buf *out);
/* Creates the directory of the programs of a machine, and appends its path. */
void external_add_directory(struct real_machine *m, struct buf *out);
/* Like proxy.dialler, for a connection to the client port of a member. */
uint32_t external_dialler(struct processes *p, const struct sockaddr_in *from,
                          const struct sockaddr_in *to, const struct machine *member,
                          struct traffic **traffic);
void external_look(struct proxy *proxy, struct traffic *traffic, bool answer, struct slice bytes);
/* Asks the programs that still run to end, and waits a moment. */
void external_finish(struct processes *p);

/* reports.c */
void reports_path(const struct real_machine *m, enum task_report_kind kind, char path[PATH_MAX]);
/* To be called before the program starts. */
void reports_begin(struct real_task *t);
void reports_read(struct real_task *t, bool has_ended);

/* external_files.c */
int external_read_files(struct machine *machine, file_visitor *visit, void *data);

/* tool.c: etcdutl and the like. Signals go through program_signal. */
bool tool_start(struct real_task *t, const struct task_start *start);

/* guest.c: clients inside of the runner */
void guest_start(struct real_task *t, const struct task_start *start);
void guest_signal(struct real_task *t, enum task_signal signal);

/* given_files.c */
const char *given_file_write(struct platform *platform, struct machine *machine, const char *name,
                             struct slice bytes, bool is_update);
void given_file_put(struct machine *machine, const char *name, struct slice bytes);

/* starvation.c */
void starvation_init(struct processes *p);
void starvation_sample(struct processes *p);

/* shortages.c: these set platform.trouble if a line of a member, or its end, shows a limit of this
 * machine. A negative `code` is a signal. */
void shortages_read(struct real_task *t, const char *line);
void shortages_ended(struct real_task *t, int code);

#endif

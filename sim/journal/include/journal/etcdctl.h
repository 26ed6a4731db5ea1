/* The commands that instances of `tool: etcdctl` have run, and what their calls say. */
#ifndef JOURNAL_ETCDCTL_H
#define JOURNAL_ETCDCTL_H

#include "journal/call.h"

#define ETCDCTL_TIMEOUT_S 2 /* --dial-timeout and --command-timeout */
/* `watch --interactive` prints this for a line that it rejects, and waits for the next one. */
#define ETCDCTL_INVALID_LINE "Invalid command"

/* The place of the failure if a gRPC proxy spins right after a compaction has ended its watch of
 * the resolver prefix. */
#define RESOLVER_SPINS "grpc-proxy-resolver-spins"

enum etcdctl_kind {
    COMMAND_UNARY,   /* makes one call, and prints its response */
    COMMAND_REPORT,  /* calls its method at one or more endpoints, and prints the main values */
    COMMAND_MISUSE,  /* has an invalid command line or input */
    COMMAND_INSPECT, /* reads the file that the command before it has saved */
    COMMAND_RENEWAL, /* `lease keep-alive --once` */
    COMMAND_KEEP_ALIVE,
    COMMAND_WATCH,
    COMMAND_MIRROR,
    COMMAND_CLAIM /* `lock` or `elect` */
};

enum etcdctl_format {
    OUTPUT_JSON,
    OUTPUT_SIMPLE,
    OUTPUT_FIELDS,
    OUTPUT_PROTOBUF,
    OUTPUT_TABLE
};

struct etcdctl_command {
    enum etcdctl_kind kind;
    const char *name; /* such as "lease-grant" */
    const char *line;
    const char *key;         /* the prefix of a watch, claim or mirror */
    const char *destination; /* the prefix to which a mirror writes */
    enum call_method method; /* of the calls that do its work */
    struct slice request;    /* the first such request, packed; a NULL `ptr`: it is not known */
    size_t endpoints;        /* at how many a report makes them; 0: at those of the member list */
    const struct etcdctl_command *saver; /* of COMMAND_INSPECT */

    enum etcdctl_format format;
    bool prints_hex;
    bool prints_only_values;
    bool is_interactive;
    bool has_single_quotes; /* in its input */
    bool has_password;

    /* Has the calls of only this command. Its log is not the journal's if the command's proxy
     * changes requests or responses. */
    const struct call_client *client;
    bool has_other_endpoints;
    int64_t limit_ns; /* after which its flags make it give up; 0: never */

    int64_t started_ns;
    int64_t due_ns;   /* it has had time to print what it had received by then; 0: not known */
    int64_t ended_ns; /* INT64_MAX: it still runs */
    bool signaled;    /* the run has told it to end, or has killed it */
    bool disturbed;   /* it was paused, or its clock had a fault */
    bool met_disk_error;
    bool left_failed_pages; /* an fsync has failed, and the file is still there */
    int code;
    const char *panic;   /* the first lines of its panic; NULL: it has not crashed */
    struct buf printed;  /* its lines in the format that it was asked for */
    struct buf messages; /* its other lines */
};

/* Returns the command's next call; the first after NULL; NULL after the last. */
const struct call *etcdctl_next_any(const struct etcdctl_command *c, const struct call *previous);
/* Likewise, but without the calls of Authenticate. */
const struct call *etcdctl_next_call(const struct etcdctl_command *c, const struct call *previous);
/* Returns the first call of the command's method; NULL: there is none. */
const struct call *etcdctl_first_request(const struct etcdctl_command *c);
/* True if that call has another request than the command line and input describe. */
bool etcdctl_has_wrong_request(const struct etcdctl_command *c, struct mem *mem);

/* These append a line for each change that a mirror has received, or has tried to write. The lines
 * have keys without the prefix of that side. */
void mirror_add_received(const struct etcdctl_command *c, struct buf *out);
void mirror_add_written(const struct etcdctl_command *c, struct buf *out);

/* The revisions for which one stream of a watch is responsible. */
struct watched_span {
    bool created; /* false: the stream has not begun a watch, and the revisions are 0 */
    int64_t first;
    int64_t through;     /* by its last event or notification; else first - 1 */
    int64_t first_event; /* 0: it has none */
    int64_t last_event;
    bool from_now; /* its request has no start revision */
    bool canceled; /* the server has refused or ended the watch */
};

struct watched_span watched_span_of(const struct call_log *log, const struct call *stream);
/* Returns the newest revision from `from` to `to` at which a key with the prefix has changed, by
 * acknowledged puts and the events of all watches; 0: none is known. */
int64_t known_change(const struct call_log *log, const char *prefix, int64_t from, int64_t to);

#endif

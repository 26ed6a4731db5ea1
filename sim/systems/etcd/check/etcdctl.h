/* What the files share that check the commands of etcdctl. */
#ifndef CHECKERS_ETCDCTL_H
#define CHECKERS_ETCDCTL_H

#include "base/duration.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/etcdctl.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

#define START_NS SEC_NS /* for a process to start and to exit */

/* The key of one `lock` or `elect`, by revisions. */
struct claim {
    const struct etcdctl_command *command;
    int64_t created;
    int64_t held;      /* at which it has printed its key; 0: it has not */
    int64_t last_seen; /* the newest at which the key is known to exist */
};

struct etcdctl_check {
    struct journal *journal;
    struct mem *mem; /* freed as a whole */
    const struct etcdctl_command *c;
    const struct call_log *log; /* of `c` */
    ARRAY(struct claim) claims;
};

#define EACH_CALL(call, j) \
    for (const struct call *call = NULL; ((call) = etcdctl_next_call((j)->c, call)) != NULL;)

static inline const struct call_message *next_message(const struct etcdctl_check *j,
                                                      const struct call *call,
                                                      const struct call_message *previous)
{
    uint32_t next = previous != NULL ? previous->next : call->first_message;
    return next != CALL_NONE ? &j->log->messages.items[next] : NULL;
}

/* etcdctl.c */
/* Ends a case of the rule; with a `mistake`, as broken. */
void conclude(struct etcdctl_check *j, enum rule_name rule, const char *place,
              const struct call *call, const char *mistake);

/* etcdctl_requests.c */
/* Returns false if the command has sent another request than it should have. */
bool check_etcdctl_request(struct etcdctl_check *j);
void check_short_command(struct etcdctl_check *j);

/* etcdctl_logins.c */
void check_logins(struct etcdctl_check *j);

/* etcdctl_output.c */
/* Takes the output for one response from *printed, and returns how it is wrong; NULL: it is not. */
const char *printed_difference(struct etcdctl_check *j, struct slice *printed,
                               const void *response);
/* Returns which of the main values of the response is not printed; NULL: all are. */
const char *printed_lack(struct etcdctl_check *j, struct slice printed,
                         const ProtobufCMessage *response);
/* Returns the beginning of the text as one printable line. */
const char *shown_line(struct etcdctl_check *j, struct slice text);

#endif

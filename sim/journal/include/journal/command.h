/* What commands have done, according to their calls. Neither their words nor their output count. */
#ifndef JOURNAL_COMMAND_H
#define JOURNAL_COMMAND_H

#include "journal/call.h"
#include "pb/rpc.pb-c.h"

/* The pointers are valid until the log grows. */
struct command_calls {
    size_t requests;         /* without logins and repeated attempts */
    const struct call *last; /* the last attempt of the last request; NULL: there is no request */
    bool logs_in;
};

struct command_calls command_calls(const struct call_client *client);

/* Returns a peer URL that two members of the answer have, which no cluster may accept, or NULL. */
const char *added_url_twice(const Etcdserverpb__MemberAddResponse *answer);

/* Returns a password of the user root, allocated from `mem`; NULL if no client has tried to enable
 * authentication, or root was never given one. A lost answer or a restore leaves open which
 * password is valid, so each `attempt` from 0 on gets the next older one, in a circle. That of a
 * script comes first (journal/root_login.h). */
const char *root_password(const struct call_log *log, size_t attempt, struct mem *mem);

#endif

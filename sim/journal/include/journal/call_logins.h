/* Finds the user of a call that was read from a connection, where it has only a token. */
#ifndef JOURNAL_CALL_LOGINS_H
#define JOURNAL_CALL_LOGINS_H

#include "journal/journal.h"

struct call_logins {
    struct journal *journal;
    struct map open;   /* by client_event.call */
    struct map tokens; /* by the address of their shared text */
};

void call_logins_init(struct call_logins *logins, struct journal *journal);
/* To be called with each event, before a log gets it. In CLIENT_SENT, it replaces the token by its
 * user and login. Returns false for a token that no login has returned; the call then has no user.
 */
bool call_logins_resolve(struct call_logins *logins, struct client_event *event);

#endif

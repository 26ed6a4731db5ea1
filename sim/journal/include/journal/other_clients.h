/* Whether the journal knows all requests of the clients whose calls are not in journal.calls. */
#ifndef JOURNAL_OTHER_CLIENTS_H
#define JOURNAL_OTHER_CLIENTS_H

#include "journal/journal.h"

/* True if such a client may have sent requests that were not read, as on real processes. */
bool others_have_unread_requests(const struct journal *journal);

#endif

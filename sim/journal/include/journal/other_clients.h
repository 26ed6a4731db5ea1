/* Whether the journal knows all requests of the clients beside Quorate's own. */
#ifndef JOURNAL_OTHER_CLIENTS_H
#define JOURNAL_OTHER_CLIENTS_H

#include "journal/journal.h"

/* True if such a client may have sent requests that were not read, as on real processes. */
bool others_have_unread_requests(const struct journal *journal);
/* As others_may_have_sent, for a promotion or update of the member with this ID. */
bool others_may_have_changed(const struct journal *journal, enum call_method method,
                             member_id_t id);

#endif

/* Which member has served a call, also behind etcd's gRPC proxy or gateway, or in a store. */
#ifndef JOURNAL_RESPONDER_H
#define JOURNAL_RESPONDER_H

#include "journal/journal.h"

bool call_went_to_proxy(const struct journal *journal, const struct call *call);
/* Returns the index of the member to which the call was sent; behind a proxy the one that its first
 * response names; in a store the last one to which it was passed on. SIZE_MAX: it is not known, as
 * after an error through a proxy. */
size_t call_responder(const struct journal *journal, const struct call *call);

#endif

/* The keys by which a scenario names a call of an application. */
#ifndef JOURNAL_CALL_KEYS_H
#define JOURNAL_CALL_KEYS_H

#include "journal/call.h"
#include "pb/pb.h"

#define CALL_KEYS_MAX 16

struct journal;

bool method_has_keys(enum call_method method);
/* Returns the keys `first`, and then those in the message (which may be NULL) and its parts: texts
 * of call_key_write, without repeats and separated by line feeds. A range counts by its first key,
 * and a lock or election by its name. The text lives as long as the journal. */
const char *call_keys_of(struct journal *journal, const char *first,
                         const ProtobufCMessage *message);
/* Returns "put" or "delete" for the first write of a Txn, and appends the text of its key. Returns
 * "get" if it has no write. */
const char *txn_operation(const ProtobufCMessage *txn, struct buf *key);

#endif

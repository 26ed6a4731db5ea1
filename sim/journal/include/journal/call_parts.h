/* Searches the messages of calls for their parts. */
#ifndef JOURNAL_CALL_PARTS_H
#define JOURNAL_CALL_PARTS_H

#include "journal/call.h"
#include "pb/pb.h"

struct part_visitor {
    void (*visit)(struct part_visitor *visitor, const ProtobufCMessage *part);
};

/* Visits a message, which may be NULL, and then all messages within it. */
void message_visit(const ProtobufCMessage *message, struct part_visitor *visitor);

/* True if the error of the call says that it had no effect, whatever the state of the cluster. */
bool call_is_refused(const struct call *call);

#endif

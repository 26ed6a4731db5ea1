/* Writes the calls of a run for people: requests, answers and the messages of streams. */
#ifndef JOURNAL_CALL_TEXT_H
#define JOURNAL_CALL_TEXT_H

#include "journal/call.h"
#include "journal/call_fields.h"
#include "scenario/scenario.h"

#define SUBJECTS_MAX 6

/* The keys and leases that a search or a failure is about. */
struct subjects {
    struct slice keys[SUBJECTS_MAX];
    size_t key_count;
    int64_t leases[SUBJECTS_MAX];
    size_t lease_count;
    bool few_values; /* this, no_compares and names_of as in struct fields_style */
    bool no_compares;
    bool long_values;
    const struct journal *names_of;
};

/* These ignore a repetition, and all after the first SUBJECTS_MAX. The key is not copied. */
void subjects_add_key(struct subjects *subjects, struct slice key);
void subjects_add_lease(struct subjects *subjects, int64_t lease);

/* Replaces each \xHH by its byte, as checkers write binary keys. */
struct slice key_unescape(struct slice key, struct mem *mem);

/* Return the key or the name of a lock, or the lease, in the message's own fields; empty or 0 if it
 * has none. */
struct slice part_key(const ProtobufCMessage *part);
int64_t part_lease(const ProtobufCMessage *part);

enum {
    CONCERNS_KEY = 1,   /* a part has one of the keys, or a range with it */
    CONCERNS_WRITE = 2, /* such a part puts or deletes */
    CONCERNS_LEASE = 4
};

/* Return a set of CONCERNS_…, for a message or NULL, and for all messages of a call. */
unsigned message_concerns(const ProtobufCMessage *message, const struct subjects *subjects);
unsigned call_concerns(const struct call_log *log, const struct call *call,
                       const struct subjects *subjects, struct mem *mem);

/* Returns the name of the member to which the call was sent, or else its endpoint. */
const char *call_member_name(const struct scenario *s, const struct call *call);

/* Returns one word, such as "ok" or "abandoned". */
const char *call_end_name(const struct call *call);

/* With `brief`, long lists show only the items that concern these subjects, or else their first. */
void call_write_request(const struct call *call, const struct subjects *brief, struct buf *out);
/* Writes how the call has ended, such as "revision 5 {deleted: 1}" or "error: …". */
void call_write_end(const struct call *call, const struct subjects *brief, struct buf *out);
void call_write_message(const struct call_log *log, const struct call_message *message,
                        const struct subjects *brief, struct buf *out);

#endif

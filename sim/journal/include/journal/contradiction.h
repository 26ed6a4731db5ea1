/* The calls that together prove an answer wrong, in words. */
#ifndef JOURNAL_CONTRADICTION_H
#define JOURNAL_CONTRADICTION_H

#include "base/array.h"
#include "base/slice.h"

#define OBJECTION_KEYS 2

/* Why the model rejects an answer. It has no pointers, so it outlives the checker's memory. */
struct objection {
    char what[1536];  /* one sentence */
    char model[1024]; /* a line about the model's state; may be empty */
    struct {
        uint8_t bytes[256];
        size_t len;
    } keys[OBJECTION_KEYS]; /* that it is about; longer ones are left out */
    size_t key_count;
    int64_t lease;  /* 0: none */
    int64_t missed; /* the revision of an event that a watch lacks; 0: none */
    int error;      /* if negative: the one that the model expects */
};

void objection_add_key(struct objection *objection, struct slice key);

/* The words that follow an objection if `regardless` is set. */
#define CONTRADICTION_PROVISO ", whatever the responses to the other calls were"

/* A message of a stream before the one that is the call's answer. */
struct contradicting_message {
    const char *text;
    int64_t at_ns;
    bool received; /* true: a response of the server; false: a request of the client */
};

struct contradicting_call {
    const char *client;
    const char *member; /* the name of the member that answered, or else the endpoint */
    const char *request;
    const char *answer; /* of a stream: its last message that matters; "": there is none */
    int64_t sent_ns;
    int64_t answered_ns; /* INT64_MAX: never */
    bool wrong;          /* the checker objects to this answer */
    bool witness;        /* this is the call that the wrong answer contradicts */
    bool cause;          /* members have diverged because of this call */
    ARRAY(struct contradicting_message) earlier; /* the last few, the oldest first */
    /* Only for the calls of a journal. */
    uint32_t index;   /* of the call */
    uint32_t message; /* index of the message that is `answer`, or CALL_NONE */
    /* For a stream of watches: the ID of the one that matters, or a negative number; and the index
     * of the message that has asked for it, or CALL_NONE for the first request. */
    int64_t watch_id;
    uint32_t creation;
};

struct contradiction {
    /* by the time of sending; none: no answer is wrong, or the calls were not searched */
    ARRAY(struct contradicting_call) calls;
    size_t among; /* number of all calls of the run */
    /* True if none of the calls can be left out, except a witness that is the only other one; false
     * if the search ended at its limit. */
    bool fewest;
    struct objection objection; /* given only these calls */
    bool regardless;            /* it holds whatever the answers to the other calls were */
    /* Only for contradiction_write; each may be NULL. */
    const char *fingerprint; /* of the failure */
    const char *divergence;  /* where members have diverged, in words */
};

/* Appends the lines that report/wrong_answer.h describes, with times since `zero_ns`. Appends
 * nothing if there are no calls. */
void contradiction_write(const struct contradiction *c, int64_t zero_ns, struct buf *out);
/* Adds a call at its place in the order of sending. */
void contradiction_add(struct contradiction *c, struct contradicting_call call, struct mem *mem);

#endif

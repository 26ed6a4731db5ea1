/* What a paused goroutine may be working on, as far as the calls of clients and its function tell.
 */
#ifndef NEMESIS_CONFLICT_OBJECTS_H
#define NEMESIS_CONFLICT_OBJECTS_H

#include "journal/journal.h"

enum conflict_topic {
    TOPIC_KEYS = 1 << 0,
    TOPIC_LEASES = 1 << 1,
    TOPIC_LOCKS = 1 << 2, /* and elections */
    TOPIC_USERS = 1 << 3,
    TOPIC_DATABASE = 1 << 4,
    TOPIC_MEMBERS = 1 << 5
};

/* The objects of the newest open call, or else of recent ones. Texts are plain, and are
 * NULL if no call has named such an object. */
struct conflict_objects {
    unsigned topics; /* of that call and of the function */
    bool has_caller; /* a client of `load` has just sent that call to the member */
    bool is_login_open;
    const char *key;       /* of a client of `load`; never NULL */
    const char *range_end; /* never NULL */
    const char *lease;
    const char *lock;
    const char *user; /* these two are never root */
    const char *role;
    revision_t revision; /* the highest in a recent response */
};

/* `function` is NULL for a pause at a file operation. */
struct conflict_objects conflict_objects_find(struct journal *journal, size_t member,
                                              const char *function);
/* True if the text is short, and needs no escapes between quotes. */
bool conflict_is_plain(struct slice text);

#endif

/* What alarms.c, alarm_changes.c and alarmed_writes.c share. */
#ifndef RESPONSES_ALARMS_H
#define RESPONSES_ALARMS_H

#include "verifier.h"

#define ACTIVATE   ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE
#define DEACTIVATE ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE

/* A request that raises or clears an alarm, and may have had an effect. */
struct alarm_change {
    const struct call *call;
    size_t latest; /* index of the one, up to this, whose effect may come last */
};

/* In the order of their sending. */
struct alarm_list {
    struct alarm_change *items;
    size_t count;
    size_t cap;
};

/* The changes of one alarm of one member. */
struct alarm {
    uint64_t member;
    int type;
    struct alarm_list raises;
    struct alarm_list clears;
};

struct alarm_changes {
    struct alarm *items;
    size_t count;
    size_t cap;
};

/* alarm_changes.c */
struct alarm_changes alarm_changes_of(struct verifier *a);
/* Returns an alarm without changes if no request names this one. */
const struct alarm *alarm_find(const struct alarm_changes *changes, uint64_t member, int type);
/* True if another request of the list may have taken effect before the call `before`, and after the
 * call `after`, which may be NULL. */
bool alarm_may_change(const struct alarm_list *list, const struct call *after,
                      const struct call *before);
/* Returns the last request that is `call` or was answered before it; NULL: there is none. */
const struct call *alarm_last_answered(const struct alarm_list *list, const struct call *call);
/* Returns when the first request was sent that may take effect after the call; CALL_NONE: none. */
uint32_t alarm_first_after(const struct alarm_list *list, const struct call *call);

/* alarmed_writes.c */
void verifier_alarmed_writes(struct verifier *a, const struct alarm_changes *changes);

#endif

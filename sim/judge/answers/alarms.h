/* What alarms.c and alarmed_writes.c share. */
#ifndef ANSWERS_ALARMS_H
#define ANSWERS_ALARMS_H

#include "audit.h"

#define ACTIVATE   ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE
#define DEACTIVATE ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE

/* A request that raises or clears an alarm, and may have had an effect. */
struct alarm_change {
    const struct exchange *by;
    Etcdserverpb__AlarmRequest *request;
};

struct alarm_changes {
    struct alarm_change *items;
    size_t count;
    size_t cap;
};

void audit_alarmed_writes(struct audit *a, const struct alarm_changes *changes);

#endif

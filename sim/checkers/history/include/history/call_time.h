/* The time by which, with its client, a call is identified in every list of calls. */
#ifndef HISTORY_CALL_TIME_H
#define HISTORY_CALL_TIME_H

#include "base/slice.h"

/* Appends seconds with microseconds. The failure page recognises a listed call by this text. */
void call_time_write(struct buf *out, int64_t time_ns);

#endif

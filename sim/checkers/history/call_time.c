#include "history/call_time.h"

#include <stdlib.h>

#include "base/duration.h"

void call_time_write(struct buf *out, int64_t time_ns)
{
    const long long us = time_ns / US_NS;
    buf_printf(out, "%s%lld.%06lld", us < 0 ? "-" : "", llabs(us) / 1000000, llabs(us) % 1000000);
}

#include "base/duration.h"
#include "disk/disk.h"

/* A solid-state disk with a volatile cache. A power failure drops a third of the unsynced writes,
 * tears a third and keeps a third. Real disks lose far fewer, but tests with real rates would
 * rarely find a bug. */
const struct disk_options disk_options_default = {
    .write_min_ns = 5 * US_NS,
    .write_max_ns = 30 * US_NS,
    .sync_min_ns = 300 * US_NS,
    .sync_max_ns = 1200 * US_NS,
    .read_min_ns = 20 * US_NS,
    .read_max_ns = 120 * US_NS,
    .meta_min_ns = 10 * US_NS,
    .meta_max_ns = 60 * US_NS,
    .bytes_per_second = UINT64_C(500000000),
    .capacity = UINT64_C(1) << 40,
    .drop_ppm = 333333,
    .tear_ppm = 333333,
    .name_drop_ppm = 500000,
};

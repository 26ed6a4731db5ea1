#include "raft_model/wal_summary.h"

#include "wal.h"

/* The entries that add the first members have this term, and leaders have later ones. Only a
 * restore writes a snapshot at the last of these entries. */
#define FOUNDING_TERM 1

struct wal_summary wal_summarize(const struct raft_process_start *start, bool durable,
                                 const struct wal_summary *earlier)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct wal_summary summary = {.continues = earlier->offset == 0};
    struct wal_reader reader;
    struct wal_record record;
    wal_reader_init(&reader, mem_pool_mem(pool), start);
    while (wal_reader_next(&reader, durable, &record)) {
        const uint64_t *numbers = record.fields.numbers;
        if (record.type == WAL_METADATA) {
            summary.member = numbers[METADATA_ID];
            summary.cluster = numbers[METADATA_CLUSTER];
        } else if (record.type == WAL_SNAPSHOT) {
            summary.restored_among =
                numbers[SNAPSHOT_TERM] == FOUNDING_TERM ? numbers[SNAPSHOT_INDEX] : 0;
        } else if (record.type == WAL_ENTRY || record.type == WAL_STATE) {
            summary.offset = reader.offset;
            summary.crc = reader.crc;
            summary.continues |= reader.offset == earlier->offset && reader.crc == earlier->crc;
        }
        if (record.type == WAL_ENTRY && numbers[ETCD_ENTRY_TERM] > FOUNDING_TERM) {
            summary.restored_among = 0;
        }
    }
    summary.continues &= summary.member == earlier->member && summary.cluster == earlier->cluster;
    mem_pool_free(pool);
    return summary;
}

/* Tells whose WAL a directory of etcd has, and how far it goes. */
#ifndef RAFT_MODEL_WAL_SUMMARY_H
#define RAFT_MODEL_WAL_SUMMARY_H

#include "raft_model/raft_model.h"

struct wal_summary {
    member_id_t member; /* 0: there is no WAL, or its beginning is unreadable */
    uint64_t cluster;
    /* The end of its last entry or hard state: the offset in a segment, and the CRC of all records
     * so far. */
    uint64_t offset;
    uint32_t crc;
    bool continues; /* it has the end of the earlier WAL */
    /* If `snapshot restore` has written it and it has had no leader since: the number of members.
     * Otherwise 0. */
    size_t restored_among;
};

/* Reads the WAL that a process would find, or with `durable` what a power failure would keep. */
struct wal_summary wal_summarize(const struct raft_process_start *start, bool durable,
                                 const struct wal_summary *earlier);

#endif

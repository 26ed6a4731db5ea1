/* Reads the history of keys in a database of etcd. core/backup/database.c describes its buckets. */
#ifndef CLUSTER_DATABASE_RECORDS_H
#define CLUSTER_DATABASE_RECORDS_H

#include "journal/backups.h"
#include "pb/rpc.pb-c.h"

struct database_visitor {
    /* Gets the puts and deletions in the order of their revisions. `kv` is valid during the call.
     */
    void (*record)(struct database_visitor *visitor, const Mvccpb__KeyValue *kv,
                   revision_t revision, bool is_deletion);
    void (*lease)(struct database_visitor *visitor, int64_t id, int64_t ttl_s); /* may be NULL */
    /* The results, as in struct database_content. */
    revision_t revision;
    revision_t compacted;
    revision_t bump;
    bool lacks_keys; /* the file is intact, but has no bucket for keys */
};

/* `file` has no checksum at its end. Returns false if it is no complete database. */
bool database_visit(struct slice file, struct database_visitor *visitor, struct mem *mem);

#endif

/* The writes to keys and leases that Quorate's own clients have sent: `probe`, `load`, steps and
 * phases. */
#ifndef JOURNAL_OWN_WRITES_H
#define JOURNAL_OWN_WRITES_H

#include "journal/journal.h"

enum own_write_kind {
    OWN_PUT,
    OWN_DELETE,
    OWN_GRANT,
    OWN_REVOKE
};

/* The slices are valid only during the visit. */
struct own_write {
    enum own_write_kind kind;
    const struct call *call;
    struct slice key;
    struct slice range_end;
    struct slice value;
    int64_t lease;
    bool keeps_lease;    /* of OWN_PUT: the key keeps the one that it has */
    int64_t deleted;     /* of OWN_DELETE: how many keys its response reports */
    int64_t ttl_s;       /* of OWN_GRANT, which is visited only with its response */
    revision_t revision; /* 0: it was not acknowledged, but may have taken effect */
};

/* Visits them in the order in which they were queued, but none that etcd has refused. Of a
 * transaction without a response, it visits both branches. */
void own_writes_visit(const struct journal *journal,
                      void (*visit)(void *data, const struct own_write *write), void *data);
/* Likewise for the calls of all clients. */
void all_writes_visit(const struct journal *journal,
                      void (*visit)(void *data, const struct own_write *write), void *data);
bool own_write_deletes(const struct own_write *write, struct slice key);
/* True for a write of `probe` or `load`. */
bool own_write_is_traffic(const struct own_write *write);

#endif

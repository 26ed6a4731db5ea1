/* Lists or checks the records of a data directory, with the parser that a member uses at its start.
 */
#ifndef WAL_WAL_REPORT_H
#define WAL_WAL_REPORT_H

#include "messages/messages.h"
#include "wal/wal_dir.h"

struct wal_out {
    bool json;
    struct buf text;         /* the line that is being written */
    struct messages *output; /* gets the lines of text */
    void (*show_json)(const struct buf *line);
};

/* Each returns the exit code of `quorate wal`. */
int wal_report_dump(struct wal_dir *dir, struct wal_out *out);
int wal_report_verify(struct wal_dir *dir, struct wal_out *out);

#endif

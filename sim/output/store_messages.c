/* Writes the Raft messages of a run into the table `message` of a results file. */
#include "impl.h"

#include "rafthttp/message_log.h"

#define ROW_BYTES 128 /* about the size of a row in the database */

/* The newest messages get an eighth of keep_bytes. */
uint64_t save_messages(const struct journal *journal, struct resultdb *store, int64_t number)
{
    const struct message_log *log = journal->platform.messages;
    if (log == NULL) {
        return 0;
    }
    const uint64_t most = journal->options.keep_bytes / 8 / ROW_BYTES;
    const size_t count = log->messages.count;
    const size_t first =
        journal->options.keep_bytes == 0 || count <= most ? 0 : count - (size_t)most;
    struct buf fields = {.mem = journal->mem};
    for (size_t i = first; i < count; i++) {
        const struct logged_message *m = &log->messages.items[i];
        buf_clear(&fields);
        etcd_message_write_fields(&m->message, &fields);
        RESULTDB_ROW(store, RESULTDB_MESSAGE, resultdb_int(number),
                     resultdb_int((int64_t)(log->forgotten + i + 1)), resultdb_text(m->sender),
                     resultdb_text(m->receiver), resultdb_text(etcd_message_name(&m->message)),
                     resultdb_int(journal_time(journal, m->sent_ns)),
                     m->received_ns != INT64_MAX
                         ? resultdb_int(journal_time(journal, m->received_ns))
                         : resultdb_null(),
                     resultdb_slice(buf_slice(&fields)));
    }
    buf_fini(&fields);
    return log->forgotten + first;
}

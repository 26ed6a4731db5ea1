/* Writes the calls of a run into the table `call` of a results file. */
#include "impl.h"

#include "journal/call_text.h"

#define ROW_BYTES  256 /* about the size of a row in the database */
#define TEXT_BYTES 240

/* The newest calls of each log get an eighth of keep_bytes. */
static size_t first_stored(const struct journal *journal, const struct call_log *log)
{
    const uint64_t most = journal->options.keep_bytes / 8 / ROW_BYTES;
    const size_t count = log->calls.count;
    return journal->options.keep_bytes == 0 || count <= most ? 0 : count - (size_t)most;
}

size_t calls_left_out(const struct journal *journal)
{
    return first_stored(journal, &journal->calls) + first_stored(journal, &journal->instance_calls);
}

static struct resultdb_value shortened(struct buf *text)
{
    if (text->len > TEXT_BYTES) {
        text->len = TEXT_BYTES;
        while ((text->ptr[text->len] & 0xC0) == 0x80 && text->len > 0) {
            text->len--; /* not within a character of UTF-8 */
        }
        buf_add_str(text, "...");
    }
    return resultdb_slice(buf_slice(text));
}

static void save_log(const struct journal *journal, const struct call_log *log, size_t calls_before,
                     struct resultdb *store, int64_t number)
{
    const struct subjects brief = {.names_of = journal};
    struct buf request = {.mem = journal->mem};
    struct buf response = {.mem = journal->mem};
    for (size_t i = first_stored(journal, log); i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        const int64_t sent_ns = call->sent_ns != INT64_MAX ? call->sent_ns : call->queued_ns;
        buf_clear(&request);
        buf_clear(&response);
        call_write_request(call, &brief, &request);
        call_write_end(call, &brief, &response);
        RESULTDB_ROW(store, RESULTDB_CALL, resultdb_int(number),
                     resultdb_int((int64_t)(calls_before + i) + 1),
                     resultdb_text(call->route->client->name),
                     resultdb_text(call_member_name(journal->s, call)),
                     resultdb_text(call_method_name(call->method)),
                     resultdb_int(journal_time(journal, sent_ns)),
                     call->end_ns != INT64_MAX ? resultdb_int(journal_time(journal, call->end_ns))
                                               : resultdb_null(),
                     resultdb_text(call_end_name(call)), shortened(&request), shortened(&response));
    }
    buf_fini(&request);
    buf_fini(&response);
}

void save_calls(const struct journal *journal, struct resultdb *store, int64_t number)
{
    save_log(journal, &journal->calls, 0, store, number);
    save_log(journal, &journal->instance_calls, journal->calls.calls.count, store, number);
}

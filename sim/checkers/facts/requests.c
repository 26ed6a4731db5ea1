#include "facts/requests.h"

#include "facts/flags.h"
#include "impl.h"
#include "journal/incident.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

const struct op *op_of_call(const struct journal *journal, const struct call *call)
{
    const struct call_client *client = call->route->client;
    const char *name = client->source == SOURCE_COMMAND ? "ctl" : client->name;
    for (size_t i = journal->ops.count; i > 0; i--) {
        const struct op *op = &journal->ops.items[i - 1];
        if (op->call_ns <= call->queued_ns && op->return_ns >= call->end_ns &&
            strcmp(op->client, name) == 0) {
            return op;
        }
    }
    return NULL;
}

bool requests_exceed_streams(const struct journal *journal)
{
    uint64_t limit = flag_lowest(journal, "max-concurrent-streams");
    ARRAY(const struct call *) open = {0};
    bool exceeds = false;
    for (size_t i = 0;
         i < journal->calls.calls.count && limit < journal->calls.calls.count && !exceeds; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        size_t kept = 0;
        size_t beside = 0;
        if (call->sent_order == CALL_NONE || !call_is_own(call)) {
            continue;
        }
        for (size_t k = 0; k < open.count; k++) {
            const struct call *other = open.items[k];
            if (other->end_ns > call->queued_ns) {
                open.items[kept++] = other;
                beside += other->route->client == call->route->client &&
                          strcmp(other->route->endpoint, call->route->endpoint) == 0;
            }
        }
        open.count = kept;
        *ARRAY_PUSH(journal->mem, open) = call;
        exceeds = beside >= limit;
    }
    mem_free(journal->mem, open.items);
    return exceeds;
}

size_t member_of(const struct journal *journal, const struct call *call)
{
    return call->sent_order != CALL_NONE && call_is_checked(call)
               ? journal_find_endpoint(journal, call->route->endpoint)
               : SIZE_MAX;
}

member_id_t target_of(const struct journal *journal, const struct call *call)
{
    /* All these requests begin with the ID. */
    Etcdserverpb__MemberRemoveRequest *request = call_request(call, journal->mem);
    member_id_t id = request->id;
    pb_free(journal->mem, &request->base);
    return id;
}

struct slice error_of(struct journal *journal, const struct call *call)
{
    struct buf scratch = {.mem = journal->mem};
    const char *text = call->end != CALL_END_OK
                           ? journal_shared(journal, call_bytes_read(call->answer, &scratch))
                           : "";
    buf_fini(&scratch);
    return slice_str(text);
}

uint64_t etcd_minor_of(const struct journal *journal, size_t member, int64_t time_ns)
{
    const char *version = incident_version(journal->incidents, member, time_ns);
    struct slice rest = slice_str(version != NULL ? version : "");
    uint64_t minor = 0;
    (void)slice_cut(&rest, '.');
    return slice_to_u64(slice_cut(&rest, '.'), &minor) == 0 ? minor : 0;
}

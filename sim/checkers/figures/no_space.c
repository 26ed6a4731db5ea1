#include "figures/no_space.h"

#include "impl.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

/* What an answer shows about the alarm NOSPACE. */
struct signs {
    struct part_visitor visitor;
    bool stored;
    bool disarmed;
};

static void find_signs(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct signs *signs = (struct signs *)visitor;
    signs->stored |= part->descriptor == &etcdserverpb__put_response__descriptor ||
                     part->descriptor == &etcdserverpb__lease_grant_response__descriptor;
    if (part->descriptor == &etcdserverpb__alarm_request__descriptor) {
        const Etcdserverpb__AlarmRequest *alarm = (const void *)part;
        signs->disarmed = alarm->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE &&
                          alarm->alarm == ETCDSERVERPB__ALARM_TYPE__NOSPACE;
    }
}

static struct signs signs_of(const struct call *call, struct mem *mem)
{
    struct signs signs = {.visitor.visit = find_signs};
    bool stores = call->method == METHOD_PUT || call->method == METHOD_TXN ||
                  call->method == METHOD_LEASE_GRANT;
    if (call->end == CALL_END_OK && (stores || call->method == METHOD_ALARM)) {
        ProtobufCMessage *message = stores ? call_response(call, mem) : call_request(call, mem);
        message_visit(message, &signs.visitor);
        pb_free(mem, message);
    }
    return signs;
}

struct no_space no_space_until(const struct journal *journal, int64_t until_ns)
{
    struct no_space periods = {0};
    struct no_space_period *open = NULL;
    int64_t served_ns = journal->zero_ns;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->end_ns > until_ns) {
            continue;
        }
        if (call_has_error(call, ERR_ETCD_NO_SPACE, journal->mem)) {
            if (open == NULL) {
                open = ARRAY_PUSH(journal->mem, periods);
                open->from_ns = call->sent_ns > served_ns ? call->sent_ns : served_ns;
            }
            open->to_ns = until_ns;
        } else if (open != NULL && call->end_ns >= open->from_ns) {
            const struct signs signs = signs_of(call, journal->mem);
            if (signs.disarmed || (signs.stored && call->end_ns < open->to_ns)) {
                open->to_ns = call->end_ns;
            }
            if (signs.stored) {
                served_ns = open->to_ns;
                open = NULL;
            }
        }
    }
    return periods;
}

struct no_space no_space_of(const struct journal *journal)
{
    return no_space_until(journal, journal->end_ns);
}

bool no_space_remains(const struct journal *journal)
{
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[i];
        bool refused = call_has_error(call, ERR_ETCD_NO_SPACE, journal->mem);
        bool counts = call->route->client->source != SOURCE_AUDIT;
        if (counts && (refused || signs_of(call, journal->mem).stored)) {
            return refused;
        }
    }
    return false;
}

int64_t no_space_during(const struct no_space *periods, int64_t from_ns, int64_t to_ns)
{
    const struct measuring interval = {.from_ns = from_ns, .to_ns = to_ns};
    int64_t ns = 0;
    for (size_t i = 0; i < periods->count; i++) {
        ns += figure_overlap_ns(&interval, periods->items[i].from_ns, periods->items[i].to_ns);
    }
    return ns;
}

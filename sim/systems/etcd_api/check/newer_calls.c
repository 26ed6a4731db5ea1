/* Calls that only newer servers support: RangeStream, and a MemberList with `linearizable`. A run
 * that sends them to an older server says that they were not checked. */
#include "base/text.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "pb/newer.pb-c.h"
#include "rules/bug.h"

/* The first minor versions of etcd with these calls. */
#define RANGE_STREAM_MINOR 7
#define MEMBER_LIST_MINOR  5

/* True if the member that got the call may lack what etcd has since 3.`since`. */
static bool went_to_older_server(const struct journal *journal, const struct call *call,
                                 unsigned since)
{
    unsigned minor =
        etcd_minor(incident_version(journal->incidents, member_of(journal, call), call->sent_ns));
    return minor != 0 && minor < since;
}

static void fail(struct journal *journal, enum rule_name rule, const struct call *call,
                 const struct call *earlier, const char *problem)
{
    const char *details = text_printf(journal->mem, "%s\n%s: %s to %s at %s", problem,
                                      call->route->client->name, call_method_name(call->method),
                                      call->route->endpoint, failure_time(journal, call->sent_ns));
    rule_broken_once(
        journal, rule,
        (struct breach){
            .details = details, .op = op_of_call(journal, call), .call = call, .earlier = earlier});
}

static bool has_unsupported_option(const struct call *call, struct mem *mem)
{
    Etcdserverpb__RangeRequest *r = call_request(call, mem);
    if (r == NULL) {
        return false;
    }
    bool by_key = r->sort_order == ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__ASCEND &&
                  r->sort_target == ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__KEY;
    bool sorts = r->sort_order != ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__NONE && !by_key;
    bool filters = (r->min_mod_revision | r->max_mod_revision | r->min_create_revision |
                    r->max_create_revision) != 0;
    pb_free(mem, &r->base);
    return sorts || filters;
}

void check_range_streams(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (call, journal->calls.calls) {
        bool is_refused = call->end == CALL_END_ERROR && call->status == GRPC_UNIMPLEMENTED;
        if (call->method != METHOD_RANGE_STREAM || !call_is_checked(call) ||
            (!is_refused && call->end != CALL_END_OK) ||
            !rule_applies(journal, RULE_STREAM_SERVED)) {
            continue;
        }
        if (is_refused && (member_of(journal, call) == SIZE_MAX ||
                           went_to_older_server(journal, call, RANGE_STREAM_MINOR))) {
            rule_exempted_as(journal, RULE_STREAM_SERVED, EXEMPTION_NO_RANGE_STREAM,
                             "not checked: RangeStream, which the server does not implement", 1);
        } else if (is_refused && !has_unsupported_option(call, journal->mem)) {
            fail(journal, RULE_STREAM_SERVED, call, NULL,
                 "the member refused a supported request as unimplemented");
        } else {
            rule_held(journal, RULE_STREAM_SERVED);
        }
    }
}

static bool is_linearizable_list(const struct call *call, struct mem *mem)
{
    if (call->method != METHOD_MEMBER_LIST) {
        return false;
    }
    struct buf scratch = {.mem = mem};
    ProtobufCMessage *request = NULL;
    int err = pb_unpack(mem, &newerpb__member_list_request__descriptor,
                        call_bytes_read(call->request, &scratch), &pb_limits_response, &request);
    bool is_linearizable = err == 0 && ((Newerpb__MemberListRequest *)request)->linearizable;
    pb_free(mem, request);
    buf_fini(&scratch);
    return is_linearizable;
}

/* A request to change the membership, which may have taken effect. */
struct change {
    const struct call *call;
    member_id_t id; /* 0: an addition without a response */
};

struct changes {
    struct journal *journal;
    ARRAY(struct change) list;
};

static member_id_t changed_member(const struct journal *journal, const struct call *call)
{
    if (call->method != METHOD_MEMBER_ADD) {
        return target_of(journal, call);
    }
    Etcdserverpb__MemberAddResponse *response = call_response(call, journal->mem);
    member_id_t id = response != NULL && response->member != NULL ? response->member->id : 0;
    pb_free(journal->mem, (ProtobufCMessage *)response);
    return id;
}

static bool may_be_removed(const struct changes *all, member_id_t id, uint32_t order)
{
    ARRAY_EACH (change, all->list) {
        if (change->call->method == METHOD_MEMBER_REMOVE && change->id == id &&
            change->call->sent_order < order) {
            return true;
        }
    }
    return others_may_have_sent(all->journal, METHOD_MEMBER_REMOVE);
}

/* True if the list, which is the response to `call`, agrees with an earlier change. */
static bool shows_change(const struct changes *all, const struct change *change,
                         const struct call *call, const Etcdserverpb__MemberListResponse *list)
{
    enum call_method method = change->call->method;
    for (size_t i = 0; i < list->n_members; i++) {
        if (list->members[i]->id == change->id) {
            return method != METHOD_MEMBER_REMOVE &&
                   !(method == METHOD_MEMBER_PROMOTE && list->members[i]->islearner);
        }
    }
    return may_be_removed(all, change->id, call->end_order);
}

static void check_list(const struct changes *all, const struct call *call)
{
    struct journal *journal = all->journal;
    Etcdserverpb__MemberListResponse *list = call_response(call, journal->mem);
    ARRAY_EACH (change, all->list) {
        if (list == NULL || change->call->end != CALL_END_OK ||
            change->call->end_order > call->sent_order) {
            continue;
        }
        if (shows_change(all, change, call, list)) {
            rule_held(journal, RULE_FRESH_MEMBERS);
        } else {
            fail(journal, RULE_FRESH_MEMBERS, call, change->call,
                 text_printf(
                     journal->mem, "a linearizable member list does not show the %s of %llx",
                     call_method_name(change->call->method), (unsigned long long)change->id));
        }
    }
    pb_free(journal->mem, (ProtobufCMessage *)list);
}

void check_member_lists(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct changes all = {.journal = journal};
    ARRAY_EACH (call, journal->calls.calls) {
        if (is_change(call->method) && !call_is_refused(call)) {
            *ARRAY_PUSH(journal->mem, all.list) =
                (struct change){call, changed_member(journal, call)};
        }
    }
    ARRAY_EACH (call, journal->calls.calls) {
        /* A proxy lists the proxies. */
        if (call->end != CALL_END_OK || !is_linearizable_list(call, journal->mem) ||
            member_of(journal, call) == SIZE_MAX || !rule_applies(journal, RULE_FRESH_MEMBERS)) {
            continue;
        }
        if (went_to_older_server(journal, call, MEMBER_LIST_MINOR)) {
            rule_exempted_as(journal, RULE_FRESH_MEMBERS, EXEMPTION_LOCAL_MEMBER_LIST,
                             "not checked: `linearizable` in MemberList, which the server ignores",
                             1);
        } else {
            check_list(&all, call);
        }
    }
    mem_free(journal->mem, all.list.items);
}

/* Who may call the methods that need no permission for keys, while authentication is enabled.
 *
 * The member that receives a call decides, before it proposes anything. Applying an entry must not
 * depend on these rules: older logs have such entries without a user, and members may differ in
 * their version and in --auth-strict. */
#include "auth/access.h"
#include "rpc/rpc.h"

enum caller {
    ANYBODY,
    USER,
    ROOT
};

struct rule {
    const ProtobufCMessageDescriptor *request;
    enum caller lax;    /* with --auth-strict=false */
    enum caller strict; /* as in etcd 3.4.45 */
};

/* LeaseKeepAlive is a stream, and checks its caller itself. */
static const struct rule rules[] = {
    {&etcdserverpb__authenticate_request__descriptor, ANYBODY, ANYBODY},
    {&newerpb__member_list_request__descriptor, ANYBODY, USER},
    {&etcdserverpb__status_request__descriptor, ANYBODY, ROOT},
    {&etcdserverpb__compaction_request__descriptor, USER, ROOT},
    {&etcdserverpb__move_leader_request__descriptor, USER, ROOT},
    {&etcdserverpb__lease_grant_request__descriptor, USER, USER},
    {&etcdserverpb__lease_revoke_request__descriptor, USER, USER},
    {&etcdserverpb__lease_leases_request__descriptor, USER, USER},
};

static const struct rule *alarm_rule(const Etcdserverpb__AlarmRequest *request)
{
    static const struct rule list = {NULL, ANYBODY, USER};
    static const struct rule disarm = {NULL, USER, ROOT};
    static const struct rule activate = {NULL, ROOT, ROOT};
    switch (request->action) {
    case ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET: return &list;
    case ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE: return &disarm;
    default: return &activate;
    }
}

/* Without the keys, the answer tells no more than that to a renewal. `etcd grpc-proxy` asks for it
 * with the token of a stream of renewals, which may have expired. */
static const struct rule *time_to_live_rule(const Etcdserverpb__LeaseTimeToLiveRequest *request)
{
    static const struct rule time = {NULL, ANYBODY, USER};
    static const struct rule keys = {NULL, USER, USER};
    return request->keys ? &keys : &time;
}

/* Returns NULL for the requests that their method, or the applying of their entry, checks. */
static const struct rule *rule_of(const ProtobufCMessage *request)
{
    if (request->descriptor == &etcdserverpb__alarm_request__descriptor) {
        return alarm_rule((const Etcdserverpb__AlarmRequest *)request);
    }
    if (request->descriptor == &etcdserverpb__lease_time_to_live_request__descriptor) {
        return time_to_live_rule((const Etcdserverpb__LeaseTimeToLiveRequest *)request);
    }
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        if (rules[i].request == request->descriptor) {
            return &rules[i];
        }
    }
    return NULL;
}

bool access_admits(struct grpc_call *call, const ProtobufCMessage *request, struct slice bytes)
{
    const struct rule *rule = rule_of(request);
    if (rule == NULL) {
        return !access_postponed(call, bytes);
    }
    enum caller needed = rpc_server(call)->config.auth_strict ? rule->strict : rule->lax;
    if (needed == ANYBODY) {
        access_touch(call);
        return true; /* even with an invalid token */
    }
    if (access_postponed(call, bytes)) {
        return false;
    }
    struct auth_who who;
    int rv = needed == ROOT ? access_root(call) : access_user(call, &who);
    if (rv != 0) {
        port_call_err(call, rv);
    }
    return rv == 0;
}

/* The paths of etcd's JSON API (google.api.http options in its rpc.proto). */
#include "http/http.h"
#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"
#include "pb/newer.pb-c.h"
#include "pb/rpc.pb-c.h"

static const struct gateway_route routes[] = {
    {"/kv/range", &etcdserverpb__kv__descriptor, "Range"},
    {"/kv/put", &etcdserverpb__kv__descriptor, "Put"},
    {"/kv/deleterange", &etcdserverpb__kv__descriptor, "DeleteRange"},
    {"/kv/txn", &etcdserverpb__kv__descriptor, "Txn"},
    {"/kv/compaction", &etcdserverpb__kv__descriptor, "Compact"},
    {"/watch", &etcdserverpb__watch__descriptor, "Watch"},
    {"/lease/grant", &etcdserverpb__lease__descriptor, "LeaseGrant"},
    {"/lease/revoke", &etcdserverpb__lease__descriptor, "LeaseRevoke"},
    {"/kv/lease/revoke", &etcdserverpb__lease__descriptor, "LeaseRevoke"},
    {"/lease/keepalive", &etcdserverpb__lease__descriptor, "LeaseKeepAlive"},
    {"/lease/timetolive", &etcdserverpb__lease__descriptor, "LeaseTimeToLive"},
    {"/kv/lease/timetolive", &etcdserverpb__lease__descriptor, "LeaseTimeToLive"},
    {"/lease/leases", &etcdserverpb__lease__descriptor, "LeaseLeases"},
    {"/kv/lease/leases", &etcdserverpb__lease__descriptor, "LeaseLeases"},
    {"/cluster/member/add", &etcdserverpb__cluster__descriptor, "MemberAdd"},
    {"/cluster/member/remove", &etcdserverpb__cluster__descriptor, "MemberRemove"},
    {"/cluster/member/update", &etcdserverpb__cluster__descriptor, "MemberUpdate"},
    {"/cluster/member/list", &etcdserverpb__cluster__descriptor, "MemberList"},
    {"/cluster/member/promote", &etcdserverpb__cluster__descriptor, "MemberPromote"},
    {"/maintenance/alarm", &etcdserverpb__maintenance__descriptor, "Alarm"},
    {"/maintenance/status", &etcdserverpb__maintenance__descriptor, "Status"},
    {"/maintenance/defragment", &etcdserverpb__maintenance__descriptor, "Defragment"},
    {"/maintenance/hash", &etcdserverpb__maintenance__descriptor, "Hash"},
    {"/maintenance/hashkv", &etcdserverpb__maintenance__descriptor, "HashKV"},
    {"/maintenance/downgrade", &etcdserverpb__maintenance__descriptor, "Downgrade"},
    {"/maintenance/snapshot", &etcdserverpb__maintenance__descriptor, "Snapshot"},
    {"/maintenance/transfer-leadership", &etcdserverpb__maintenance__descriptor, "MoveLeader"},
    {"/auth/enable", &etcdserverpb__auth__descriptor, "AuthEnable"},
    {"/auth/disable", &etcdserverpb__auth__descriptor, "AuthDisable"},
    {"/auth/status", &etcdserverpb__auth__descriptor, "AuthStatus"},
    {"/auth/authenticate", &etcdserverpb__auth__descriptor, "Authenticate"},
    {"/auth/user/add", &etcdserverpb__auth__descriptor, "UserAdd"},
    {"/auth/user/get", &etcdserverpb__auth__descriptor, "UserGet"},
    {"/auth/user/list", &etcdserverpb__auth__descriptor, "UserList"},
    {"/auth/user/delete", &etcdserverpb__auth__descriptor, "UserDelete"},
    {"/auth/user/changepw", &etcdserverpb__auth__descriptor, "UserChangePassword"},
    {"/auth/user/grant", &etcdserverpb__auth__descriptor, "UserGrantRole"},
    {"/auth/user/revoke", &etcdserverpb__auth__descriptor, "UserRevokeRole"},
    {"/auth/role/add", &etcdserverpb__auth__descriptor, "RoleAdd"},
    {"/auth/role/get", &etcdserverpb__auth__descriptor, "RoleGet"},
    {"/auth/role/list", &etcdserverpb__auth__descriptor, "RoleList"},
    {"/auth/role/delete", &etcdserverpb__auth__descriptor, "RoleDelete"},
    {"/auth/role/grant", &etcdserverpb__auth__descriptor, "RoleGrantPermission"},
    {"/auth/role/revoke", &etcdserverpb__auth__descriptor, "RoleRevokePermission"},
    {"/lock/lock", &v3lockpb__lock__descriptor, "Lock"},
    {"/lock/unlock", &v3lockpb__lock__descriptor, "Unlock"},
    {"/election/campaign", &v3electionpb__election__descriptor, "Campaign"},
    {"/election/proclaim", &v3electionpb__election__descriptor, "Proclaim"},
    {"/election/leader", &v3electionpb__election__descriptor, "Leader"},
    {"/election/observe", &v3electionpb__election__descriptor, "Observe"},
    {"/election/resign", &v3electionpb__election__descriptor, "Resign"},
};

/* The methods that have a message in pb/newer.proto. */
static const ProtobufCMethodDescriptor newer[] = {
    {"MemberList", &newerpb__member_list_request__descriptor,
     &etcdserverpb__member_list_response__descriptor},
    {"Status", &etcdserverpb__status_request__descriptor, &newerpb__status_response__descriptor},
    {"HashKV", &etcdserverpb__hash_kvrequest__descriptor, &newerpb__hash_kvresponse__descriptor},
    {"Snapshot", &etcdserverpb__snapshot_request__descriptor,
     &newerpb__snapshot_response__descriptor},
    {"Downgrade", &newerpb__downgrade_request__descriptor,
     &newerpb__downgrade_response__descriptor},
    {"UserAdd", &newerpb__auth_user_add_request__descriptor,
     &etcdserverpb__auth_user_add_response__descriptor},
    {"UserChangePassword", &newerpb__auth_user_change_password_request__descriptor,
     &etcdserverpb__auth_user_change_password_response__descriptor},
};

const ProtobufCMethodDescriptor *gateway_route_types(const struct gateway_route *route)
{
    for (size_t i = 0; i < sizeof(newer) / sizeof(newer[0]); i++) {
        if (strcmp(newer[i].name, route->method) == 0) {
            return &newer[i];
        }
    }
    return protobuf_c_service_descriptor_get_method_by_name(route->service, route->method);
}

const struct gateway_route *gateway_route_find(struct slice path)
{
    static const char *const versions[] = {"/v3/", "/v3beta/"};
    for (size_t i = 0; i < sizeof(versions) / sizeof(versions[0]); i++) {
        size_t version = strlen(versions[i]) - 1;
        for (size_t j = 0; j < sizeof(routes) / sizeof(routes[0]); j++) {
            if (slice_starts_with(path, versions[i]) &&
                slice_eq_str(slice_from(path, version), routes[j].path)) {
                return &routes[j];
            }
        }
    }
    return NULL;
}

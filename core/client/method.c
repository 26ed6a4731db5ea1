/* The methods, and which of them etcd's client repeats (its retry wrappers): reads, alarm and
 * move-leader, but not puts, deletes, transactions, compactions and membership changes. */
#include "client/client.h"
#include "client/newer.h"

#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"
#include "pb/rpc.pb-c.h"

#define METHOD(service, name, request_type, response_type, again)                                 \
    {                                                                                             \
        .path = "/etcdserverpb." service "/" name,                                                \
        .request = &etcdserverpb__##request_type##_request__descriptor,                           \
        .response = &etcdserverpb__##response_type##_response__descriptor, .repeatable = (again), \
    }

const struct client_method client_range = METHOD("KV", "Range", range, range, true);
const struct client_method client_put = METHOD("KV", "Put", put, put, false);
const struct client_method client_delete_range =
    METHOD("KV", "DeleteRange", delete_range, delete_range, false);
const struct client_method client_txn = METHOD("KV", "Txn", txn, txn, false);
const struct client_method client_compact = METHOD("KV", "Compact", compaction, compaction, false);
const struct client_method client_member_add =
    METHOD("Cluster", "MemberAdd", member_add, member_add, false);
const struct client_method client_member_remove =
    METHOD("Cluster", "MemberRemove", member_remove, member_remove, false);
const struct client_method client_member_update =
    METHOD("Cluster", "MemberUpdate", member_update, member_update, false);
const struct client_method client_member_list =
    METHOD("Cluster", "MemberList", member_list, member_list, true);
const struct client_method client_member_promote =
    METHOD("Cluster", "MemberPromote", member_promote, member_promote, false);
const struct client_method client_status = METHOD("Maintenance", "Status", status, status, true);
const struct client_method client_alarm = METHOD("Maintenance", "Alarm", alarm, alarm, true);
const struct client_method client_defragment =
    METHOD("Maintenance", "Defragment", defragment, defragment, false);
const struct client_method client_hash = METHOD("Maintenance", "Hash", hash, hash, true);
/* METHOD cannot be used for HashKV, because protobuf-c names its messages hash_kvrequest and
 * hash_kvresponse. */
const struct client_method client_hash_kv = {
    .path = "/etcdserverpb.Maintenance/HashKV",
    .request = &etcdserverpb__hash_kvrequest__descriptor,
    .response = &etcdserverpb__hash_kvresponse__descriptor,
    .repeatable = true,
};
const struct client_method client_move_leader =
    METHOD("Maintenance", "MoveLeader", move_leader, move_leader, true);
const struct client_method client_lease_grant =
    METHOD("Lease", "LeaseGrant", lease_grant, lease_grant, true);
const struct client_method client_lease_revoke =
    METHOD("Lease", "LeaseRevoke", lease_revoke, lease_revoke, true);
const struct client_method client_lease_time_to_live =
    METHOD("Lease", "LeaseTimeToLive", lease_time_to_live, lease_time_to_live, true);
const struct client_method client_lease_leases =
    METHOD("Lease", "LeaseLeases", lease_leases, lease_leases, true);
const struct client_method client_lease_keep_alive =
    METHOD("Lease", "LeaseKeepAlive", lease_keep_alive, lease_keep_alive, false);
const struct client_method client_watch = METHOD("Watch", "Watch", watch, watch, false);
const struct client_method client_snapshot =
    METHOD("Maintenance", "Snapshot", snapshot, snapshot, false);

#define RECIPE(package, name, type)                                                         \
    {                                                                                       \
        .path = "/" #package "." name, .request = &package##__##type##_request__descriptor, \
        .response = &package##__##type##_response__descriptor,                              \
    }
const struct client_method client_lock = RECIPE(v3lockpb, "Lock/Lock", lock);
const struct client_method client_unlock = RECIPE(v3lockpb, "Lock/Unlock", unlock);
const struct client_method client_campaign = RECIPE(v3electionpb, "Election/Campaign", campaign);
const struct client_method client_proclaim = RECIPE(v3electionpb, "Election/Proclaim", proclaim);
const struct client_method client_leader = RECIPE(v3electionpb, "Election/Leader", leader);
const struct client_method client_observe = RECIPE(v3electionpb, "Election/Observe", leader);
const struct client_method client_resign = RECIPE(v3electionpb, "Election/Resign", resign);

/* Changes of users and roles are not repeated. Authenticate is not either, because login.c repeats
 * logins itself. */
#define AUTH(name, type, again) METHOD("Auth", name, type, type, again)
const struct client_method client_auth_enable = AUTH("AuthEnable", auth_enable, false);
const struct client_method client_auth_disable = AUTH("AuthDisable", auth_disable, false);
const struct client_method client_auth_status = AUTH("AuthStatus", auth_status, true);
const struct client_method client_authenticate = AUTH("Authenticate", authenticate, false);
const struct client_method client_user_add = AUTH("UserAdd", auth_user_add, false);
const struct client_method client_user_get = AUTH("UserGet", auth_user_get, true);
const struct client_method client_user_list = AUTH("UserList", auth_user_list, true);
const struct client_method client_user_delete = AUTH("UserDelete", auth_user_delete, false);
const struct client_method client_user_change_password =
    AUTH("UserChangePassword", auth_user_change_password, false);
const struct client_method client_user_grant_role =
    AUTH("UserGrantRole", auth_user_grant_role, false);
const struct client_method client_user_revoke_role =
    AUTH("UserRevokeRole", auth_user_revoke_role, false);
const struct client_method client_role_add = AUTH("RoleAdd", auth_role_add, false);
const struct client_method client_role_get = AUTH("RoleGet", auth_role_get, true);
const struct client_method client_role_list = AUTH("RoleList", auth_role_list, true);
const struct client_method client_role_delete = AUTH("RoleDelete", auth_role_delete, false);
const struct client_method client_role_grant_permission =
    AUTH("RoleGrantPermission", auth_role_grant_permission, false);
const struct client_method client_role_revoke_permission =
    AUTH("RoleRevokePermission", auth_role_revoke_permission, false);

const struct client_method client_range_stream = {
    .path = "/etcdserverpb.KV/RangeStream",
    .request = &etcdserverpb__range_request__descriptor,
    .response = &newerpb__range_stream_response__descriptor,
    .repeatable = true,
};

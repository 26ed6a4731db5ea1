/* The methods of etcd's v3 API, by their paths in gRPC and in the JSON API. */
#include "base/macros.h"
#include "client/newer.h"
#include "impl.h"

#define ROW(name, ...)                        \
    {                                         \
        .method = &client_##name, __VA_ARGS__ \
    }
#define LISTENED .is_only_for_listeners = true

static const struct api_method methods[] = {
    ROW(range, .routes = {"kv/range"}),
    ROW(put, .routes = {"kv/put"}),
    ROW(delete_range, .routes = {"kv/deleterange"}),
    ROW(txn, .routes = {"kv/txn"}),
    ROW(compact, .routes = {"kv/compaction"}),
    ROW(range_stream, .streams = {false, true}),
    ROW(watch, .routes = {"watch"}, .streams = {true, true}),
    ROW(lease_grant, .routes = {"lease/grant"}),
    ROW(lease_revoke, .routes = {"lease/revoke", "kv/lease/revoke"}),
    ROW(lease_keep_alive, .routes = {"lease/keepalive"}, .streams = {true, true}),
    ROW(lease_time_to_live, .routes = {"lease/timetolive", "kv/lease/timetolive"}),
    ROW(lease_leases, .routes = {"lease/leases", "kv/lease/leases"}),
    ROW(member_add, .routes = {"cluster/member/add"}, LISTENED),
    ROW(member_remove, .routes = {"cluster/member/remove"}, LISTENED),
    ROW(member_update, .routes = {"cluster/member/update"}, LISTENED),
    ROW(member_promote, .routes = {"cluster/member/promote"}, LISTENED),
    ROW(member_list, .routes = {"cluster/member/list"},
        .newer = {&newerpb__member_list_request__descriptor}),
    ROW(alarm, .routes = {"maintenance/alarm"}),
    ROW(status, .routes = {"maintenance/status"},
        .newer = {NULL, &newerpb__status_response__descriptor}),
    ROW(defragment, .routes = {"maintenance/defragment"}),
    ROW(hash, .routes = {"maintenance/hash"}, LISTENED),
    ROW(hash_kv, .routes = {"maintenance/hashkv"},
        .newer = {NULL, &newerpb__hash_kvresponse__descriptor}),
    ROW(snapshot, .routes = {"maintenance/snapshot"}, .streams = {false, true},
        .newer = {NULL, &newerpb__snapshot_response__descriptor}),
    ROW(move_leader, .routes = {"maintenance/transfer-leadership"}),
    ROW(lock, .routes = {"lock/lock"}, LISTENED),
    ROW(unlock, .routes = {"lock/unlock"}, LISTENED),
    ROW(campaign, .routes = {"election/campaign"}, LISTENED),
    ROW(proclaim, .routes = {"election/proclaim"}, LISTENED),
    ROW(leader, .routes = {"election/leader"}, LISTENED),
    ROW(observe, .routes = {"election/observe"}, .streams = {false, true}, LISTENED),
    ROW(resign, .routes = {"election/resign"}, LISTENED),
    ROW(auth_enable, .routes = {"auth/enable"}),
    ROW(auth_disable, .routes = {"auth/disable"}),
    ROW(auth_status, .routes = {"auth/status"}),
    ROW(authenticate, .routes = {"auth/authenticate"}),
    ROW(user_add, .routes = {"auth/user/add"},
        .newer = {&newerpb__auth_user_add_request__descriptor}),
    ROW(user_get, .routes = {"auth/user/get"}),
    ROW(user_list, .routes = {"auth/user/list"}),
    ROW(user_delete, .routes = {"auth/user/delete"}),
    ROW(user_change_password, .routes = {"auth/user/changepw"},
        .newer = {&newerpb__auth_user_change_password_request__descriptor}),
    ROW(user_grant_role, .routes = {"auth/user/grant"}),
    ROW(user_revoke_role, .routes = {"auth/user/revoke"}),
    ROW(role_add, .routes = {"auth/role/add"}),
    ROW(role_get, .routes = {"auth/role/get"}),
    ROW(role_list, .routes = {"auth/role/list"}),
    ROW(role_delete, .routes = {"auth/role/delete"}),
    ROW(role_grant_permission, .routes = {"auth/role/grant"}),
    ROW(role_revoke_permission, .routes = {"auth/role/revoke"}),
};

/* gRPC's server does not insist on the first slash. */
static struct slice without_slash(struct slice path)
{
    return slice_from(path, slice_starts_with(path, "/") ? 1 : 0);
}

/* Returns the path after the version of the JSON API; empty: it has none. */
static struct slice route_of(struct slice path)
{
    static const char *const versions[] = {"/v3/", "/v3beta/", "/v3alpha/"};
    for (size_t i = 0; i < COUNT(versions); i++) {
        if (slice_starts_with(path, versions[i])) {
            return slice_from(path, strlen(versions[i]));
        }
    }
    return slice_str("");
}

static bool has_route(const struct api_method *api, struct slice route)
{
    return (api->routes[0] != NULL && slice_eq_str(route, api->routes[0])) ||
           (api->routes[1] != NULL && slice_eq_str(route, api->routes[1]));
}

const struct api_method *api_method_find(struct slice path, bool is_grpc)
{
    const struct slice name = is_grpc ? without_slash(path) : route_of(path);
    for (const struct api_method *api = methods; api < methods + COUNT(methods); api++) {
        if (is_grpc ? slice_eq_str(name, api->method->path + 1) : has_route(api, name)) {
            return api;
        }
    }
    return NULL;
}

bool api_has_path(struct slice path, bool is_grpc)
{
    const struct slice name = without_slash(path);
    return is_grpc
               ? slice_starts_with(name, "etcdserverpb.") || slice_starts_with(name, "v3lockpb.") ||
                     slice_starts_with(name, "v3electionpb.")
               : route_of(path).len > 0;
}

bool api_method_is_of_auth(const struct api_method *api)
{
    return slice_starts_with(slice_str(api->method->path), "/etcdserverpb.Auth/");
}

const ProtobufCMessageDescriptor *api_method_type(const struct api_method *api, bool answer)
{
    return answer ? api->method->response : api->method->request;
}

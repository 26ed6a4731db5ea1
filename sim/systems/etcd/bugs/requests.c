/* The known bugs of etcd that concern malformed and unusual requests. */
#include "evidence.h"
#include "journal/http_requests.h"

/* True if the member's process has got a WebSocket for a watch, from an application or a workload,
 * or has not responded to a malformed watch request. */
static bool has_odd_watch(const struct journal *journal, size_t member, int64_t time_ns)
{
    const struct incident *process =
        incident_during(journal->incidents, INCIDENT_PROCESS, member, INT64_MIN, time_ns);
    for (size_t i = 0; others_requests(journal, i) != NULL; i++) {
        const int64_t opened_ns = others_requests(journal, i)->websocket_watch_ns[member];
        if (opened_ns != 0 && opened_ns >= process->from_ns) {
            return true;
        }
    }
    ARRAY_EACH (response, journal->client_checks) {
        const struct client_check *sent = journal_request_of(journal, response);
        if (sent == NULL || sent->time_ns < process->from_ns) {
            continue;
        }
        const struct load_exchange *request = &sent->exchange;
        bool is_odd = strcmp(request->kind, "websocket-watch") == 0
                          ? response->exchange.status == 101
                          : strcmp(request->kind, "gateway-watch-broken") == 0 &&
                                response->exchange.is_silent;
        if (is_odd && strcmp(request->endpoint, journal->members[member].spec->client_url) == 0) {
            return true;
        }
    }
    return false;
}

static struct bug_match after_odd_watch(const struct bug *bug, struct journal *journal,
                                        const struct symptom *s)
{
    return has_odd_watch(journal, s->member, s->failure->time_ns) ? on_member(bug, journal, s)
                                                                  : NO_MATCH;
}

static const struct bug rows[] = {
    {.name = "long-name-stops-members",
     .what = "adding a user or role whose name is longer than 32 KiB makes every member exit",
     .scenario = "etcd-long-name-stops-members",
     .workaround = "Keep the names of users and roles short.",
     .evidence =
         "the member has exited because a key for the bucket of users or roles is too large",
     .avoided_by = AVOIDING(LONG_NAMES),
     .claims = CLAIMS({.signature = {"node/exit/failed-to-write-to-a-bucket-key-too-large",
                                     .texts = {"authRoles"}}},
                      {.signature = {"node/exit/failed-to-write-to-a-bucket-key-too-large",
                                     .texts = {"authUsers"}}})},
    {.name = "unknown-alarm-action-panics",
     .what = "an Alarm request with an unknown action makes the member that got it panic",
     .scenario = "etcd-unknown-alarm-action-panics",
     .evidence = "the member has dereferenced a nil pointer in the response of Alarm",
     .avoided_by = AVOIDING(ALARM_ACTIONS),
     .claims = CLAIMS({.signature = {"node/exit/nil-pointer-in-v3rpc.maintenanceServer.Alarm",
                                     .during = {INCIDENT_PROCESS, 0}}},
                      {.signature = {"node/exit/nil-pointer-in-etcdserverpb.AlarmResponse.",
                                     .during = {INCIDENT_PROCESS, 0}}})},
    {.name = "unknown-alarm-type-panics",
     .since = {"3.5.0"},
     .fixed = {"3.6.0"},
     .what = "activating an alarm of an unknown type makes every member panic",
     .scenario = "etcd-unknown-alarm-type-panics",
     .evidence = "the member has panicked with \"unimplemented alarm activation\"",
     .avoided_by = AVOIDING(ALARM_TYPES),
     .claims = CLAIMS({.signature = {"node/exit/", .texts = {"unimplemented alarm activation"}}})},
    {.name = "alarm-without-type",
     .pull = 13084,
     .fixed = {"3.5.0"},
     .what = "an alarm without a type is stored, and makes every member exit if it names no member",
     .scenario = "etcd-alarm-without-type",
     .evidence = "a response shows an alarm of the type NONE, or the member has exited because a "
                 "key for the bucket of alarms is empty",
     .avoided_by = AVOIDING(ALARM_WITHOUT_TYPE),
     .claims = CLAIMS({.deviation = DEVIATION_ALARM_WITHOUT_TYPE, .allows = as_reported},
                      {.signature = {"node/exit/failed-to-write-to-a-bucket-key-required",
                                     .texts = {"\"alarm\""}}})},
    {.name = "unknown-sort-target-panics",
     .pull = 13555,
     .fixed = {"3.6.0"},
     .what = "a range with an unknown sort target makes the member panic",
     .scenario = "etcd-unknown-sort-target-panics",
     .evidence = "the member has dereferenced a nil pointer while it sorted the result of a range",
     .avoided_by = AVOIDING(SORT_TARGETS),
     .claims = CLAIMS({.signature = {"node/exit/nil-pointer-in-",
                                     .texts = {"sort.Sort", "applierV3backend).Range"}}})},
    {.name = "missing-permission-panics",
     .pull = 13086,
     .fixed = {"3.4.25", "3.5.0"},
     .what = "RoleGrantPermission without a permission makes every member panic",
     .scenario = "etcd-missing-permission-panics",
     .evidence = "the member has dereferenced a nil pointer in RoleGrantPermission",
     .avoided_by = AVOIDING(MISSING_PERMISSION),
     .claims = CLAIMS({.signature = {"node/exit/nil-pointer-in-auth.authStore.RoleGrantPermission",
                                     .during = {INCIDENT_PROCESS, 0}}})},
    {.name = "invalid-member-update-panics",
     .issue = 9173,
     .what = "MemberUpdate accepts an invalid peer URL, or none, and every other member panics",
     .scenario = "etcd-generated-requests.member-update",
     .evidence = "the member has panicked with \"failed NewURLs\" while it updated a peer",
     .avoided_by = AVOIDING(INVALID_UPDATE),
     .claims = CLAIMS({.signature = {"node/exit/failed-newurls", .texts = {"UpdatePeer"}}})},
    {.name = "json-null-item-panics",
     .fixed = {"3.5.0"},
     .what = "the gateway's handler panics at a null in the lists of a transaction",
     .scenario = "etcd-generated-requests.null-item",
     .evidence = "such a request has got no response",
     .avoided_by = AVOIDING(JSON_NULL_ITEMS),
     .claims = CLAIMS(
         {.signature = {"http/response/gateway-null-item", .during = {INCIDENT_PROCESS, 0}}})},
    {.name = "gateway-watch-leaks",
     .what = "a watch stream of the gateway stays open after its client has left, if it is a "
             "WebSocket or malformed JSON leaves a part of its body unread",
     .scenario = "etcd-generated-requests.gateway-watch",
     .evidence =
         "a watch stream is left, and the process had got such a request without rejecting it",
     .needs = WITH_WATCHES,
     .avoided_by = AVOIDING(GATEWAY_WATCH),
     .claims = CLAIMS({.symptoms = SYMPTOM_LEAK,
                       .place = "v3rpc.(*watchServer).Watch/select",
                       .recognise = after_odd_watch},
                      {.symptoms = SYMPTOM_LEAK,
                       .place = "etcd_debugging_mvcc_watch_stream_total",
                       .recognise = after_odd_watch})},
    {.name = "invalid-peer-version-panics",
     .pull = 21829,
     .what = "the handlers under /raft panic if the header X-Server-Version or "
             "X-Min-Cluster-Version is not a version",
     .scenario = "etcd-generated-requests.peer-version",
     .evidence = "such a request has got no response",
     .avoided_by = AVOIDING(PEER_VERSION),
     .claims = CLAIMS(
         {.signature = {"http/response/peer-invalid-version", .during = {INCIDENT_PROCESS, 0}}})},
    {.name = "empty-lease-lookup-panics",
     .what = "the handler of /leases/internal panics at an empty body",
     .scenario = "etcd-generated-requests.lease-lookup",
     .evidence = "such a request has got no response",
     .avoided_by = AVOIDING(EMPTY_LEASE_LOOKUP),
     .claims = CLAIMS(
         {.signature = {"http/response/peer-lease-empty", .during = {INCIDENT_PROCESS, 0}}})},
    {.name = "huge-snapshot-length-panics",
     .fixed = {"3.5.0"},
     .what = "the handler of /raft/snapshot panics if the body announces more bytes than Go can "
             "allocate",
     .scenario = "etcd-generated-requests.snapshot-length",
     .evidence = "such a request has got no response",
     .avoided_by = AVOIDING(SNAPSHOT_LENGTH),
     .claims = CLAIMS(
         {.signature = {"http/response/peer-snapshot-huge", .during = {INCIDENT_PROCESS, 0}}})},
};

const struct bug_subject requests_bugs = {rows, COUNT(rows)};

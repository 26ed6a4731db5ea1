/* Tells which requests of a runbook change something, and what. */
#include "base/macros.h"
#include "base/text.h"
#include "client/event.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "timeline/instances.h"

#define V2_MEMBERS "/v2/members"

/* The methods that always write, beside those of the membership. Leases and locks only coordinate
 * scripts. */
static const struct {
    enum call_method method;
    const char *what;
    bool is_of_auth;
} writers[] = {{METHOD_PUT, "writes a key", false},
               {METHOD_DELETE_RANGE, "deletes keys", false},
               {METHOD_COMPACT, "compacts the history", false},
               {METHOD_AUTH_ENABLE, "enables authentication", true},
               {METHOD_AUTH_DISABLE, "disables authentication", true},
               {METHOD_USER_ADD, "adds a user", true},
               {METHOD_USER_DELETE, "deletes a user", true},
               {METHOD_USER_CHANGE_PASSWORD, "changes a password", true},
               {METHOD_USER_GRANT_ROLE, "grants a role", true},
               {METHOD_USER_REVOKE_ROLE, "revokes a role", true},
               {METHOD_ROLE_ADD, "adds a role", true},
               {METHOD_ROLE_DELETE, "deletes a role", true},
               {METHOD_ROLE_GRANT_PERMISSION, "grants a permission", true},
               {METHOD_ROLE_REVOKE_PERMISSION, "revokes a permission", true}};

static bool has_url_of(struct slice text, const char *host, struct mem *mem)
{
    char *part = text_printf(mem, "//%s:", host != NULL ? host : "?");
    const bool found = text_find(text, part) >= 0;
    mem_free(mem, part);
    return found;
}

/* Returns the member whose machine a URL in the text names; SIZE_MAX: none. */
static size_t member_in(const struct timeline *t, struct slice text)
{
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_spec *spec = t->members[i].spec;
        if (has_url_of(text, spec->host, t->mem) || has_url_of(text, spec->name, t->mem) ||
            has_url_of(text, spec->dns_name, t->mem)) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void describe(struct timeline *t, struct runbook_change *change, enum change_kind kind,
                     size_t member)
{
    static const char *const words[][2] = {[CHANGE_ADD_VOTER] = {"adds", " as a voter"},
                                           [CHANGE_ADD_LEARNER] = {"adds", " as a learner"},
                                           [CHANGE_PROMOTE] = {"promotes", ""},
                                           [CHANGE_REMOVE] = {"removes", ""},
                                           [CHANGE_UPDATE] = {"changes the peer URL of", ""},
                                           [CHANGE_MOVE_LEADER] = {"moves the leadership to", ""}};
    change->kind = kind;
    change->member = member;
    change->what = text_printf(t->journal->mem, "%s %s%s", words[kind][0],
                               member != SIZE_MAX ? t->members[member].spec->name : "a member",
                               words[kind][1]);
}

static bool read_v2(struct timeline *t, const struct watched_connection *c,
                    struct runbook_change *change)
{
    const bool deletes = slice_eq_str(c->verb, "DELETE");
    const bool posts = slice_eq_str(c->verb, "POST");
    uint64_t id = 0;
    if (!slice_starts_with(c->path, "/v2/") ||
        !(deletes || posts || slice_eq_str(c->verb, "PUT"))) {
        return false;
    }
    if (!slice_starts_with(c->path, V2_MEMBERS)) {
        change->what = "writes through the v2 API";
    } else if (posts) {
        describe(t, change, CHANGE_ADD_VOTER, member_in(t, c->body));
    } else {
        const struct slice rest = slice_from(c->path, MIN(c->path.len, strlen(V2_MEMBERS "/")));
        describe(t, change, deletes ? CHANGE_REMOVE : CHANGE_UPDATE,
                 slice_hex_to_u64(rest, &id) == 0 ? journal_find_member(t->journal, id) : SIZE_MAX);
    }
    return true;
}

struct write_search {
    struct part_visitor visitor;
    bool found;
};

static void find_write(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    container_of(visitor, struct write_search, visitor)->found |=
        part->descriptor == client_put.request || part->descriptor == client_delete_range.request;
}

static void describe_by_id(struct timeline *t, struct runbook_change *change, enum change_kind kind,
                           member_id_t id)
{
    describe(t, change, kind, journal_find_member(t->journal, id));
}

/* Sets change->what if the content of the request makes it a change. */
static void read_message(struct timeline *t, const struct client_event *event, const void *request,
                         struct runbook_change *change)
{
    const struct client_method *method = event->method;
    if (method == &client_member_add) {
        const Etcdserverpb__MemberAddRequest *add = request;
        describe(t, change, add->islearner ? CHANGE_ADD_LEARNER : CHANGE_ADD_VOTER,
                 member_in(t, event->bytes));
    } else if (method == &client_member_promote) {
        describe_by_id(t, change, CHANGE_PROMOTE,
                       ((const Etcdserverpb__MemberPromoteRequest *)request)->id);
    } else if (method == &client_member_remove) {
        describe_by_id(t, change, CHANGE_REMOVE,
                       ((const Etcdserverpb__MemberRemoveRequest *)request)->id);
    } else if (method == &client_member_update) {
        describe_by_id(t, change, CHANGE_UPDATE,
                       ((const Etcdserverpb__MemberUpdateRequest *)request)->id);
    } else if (method == &client_move_leader) {
        describe_by_id(t, change, CHANGE_MOVE_LEADER,
                       ((const Etcdserverpb__MoveLeaderRequest *)request)->targetid);
    } else if (method == call_methods[METHOD_LEASE_REVOKE]) {
        change->what = "revokes a lease";
        change->revoked_lease = ((const Etcdserverpb__LeaseRevokeRequest *)request)->id;
    } else if (method == &client_alarm) {
        const Etcdserverpb__AlarmRequest *alarm = request;
        const bool reads = alarm->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET;
        change->what = reads ? NULL : "changes an alarm";
        if (alarm->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE) {
            change->space_step = SPACE_DISARMING;
        }
    } else if (method == &client_txn) {
        struct write_search search = {{find_write}, false};
        message_visit(request, &search.visitor);
        change->what = search.found ? "writes keys" : NULL;
    }
}

bool request_change(struct timeline *t, const struct watched_connection *c,
                    const struct client_event *event, struct runbook_change *change)
{
    *change = (struct runbook_change){
        .kind = CHANGE_REQUEST, .time_ns = journal_now(t->journal), .member = SIZE_MAX};
    if (event->method == NULL) {
        return read_v2(t, c, change);
    }
    for (size_t i = 0; i < COUNT(writers); i++) {
        if (event->method == call_methods[writers[i].method]) {
            change->what = writers[i].what;
            change->is_of_auth = writers[i].is_of_auth;
            change->space_step =
                writers[i].method == METHOD_COMPACT ? SPACE_COMPACTION : SPACE_NONE;
            return true;
        }
    }
    if (event->method == &client_snapshot) {
        change->kind = CHANGE_SNAPSHOT;
        change->member = runbook_member_on(t, c->server);
        change->what = text_printf(t->journal->mem, "takes a snapshot of %s", c->server->name);
        return true;
    }
    if (event->method == &client_defragment) {
        change->what = text_printf(t->journal->mem, "defragments %s", c->server->name);
        change->space_step = SPACE_DEFRAGMENTATION;
        change->defragmented = runbook_member_on(t, c->server);
        return true;
    }
    ProtobufCMessage *request = NULL;
    if (pb_unpack(t->mem, event->method->request, event->bytes, &pb_limits_response, &request) ==
        0) {
        read_message(t, event, request, change);
        pb_free(t->mem, request);
    }
    return change->what != NULL;
}

const char *request_refusal(struct timeline *t, const struct watched_connection *c,
                            const struct client_event *event)
{
    /* These errors come before the request is proposed, or from applying it without an effect. */
    static const char *const harmless[] = {
        "unhealthy cluster", "not enough started members", "not supported for learner",
        "not leader",        "bad leader transferee",      "too many learner"};
    const struct call call = {.end = CALL_END_ERROR, .status = (uint8_t)event->status};
    if (event->kind != CLIENT_FINISHED) {
        return NULL;
    }
    if (event->method == NULL) {
        const bool is_refused =
            !slice_starts_with(c->status, "2") && !slice_starts_with(c->status, "5");
        return is_refused ? text_printf(t->journal->mem, "HTTP status %s", app_shown(t, c->status))
                          : NULL;
    }
    bool is_refused = event->status != GRPC_OK && (event->unprocessed || call_is_refused(&call));
    for (size_t i = 0; i < COUNT(harmless) && event->status != GRPC_OK; i++) {
        is_refused |= text_find(event->bytes, harmless[i]) >= 0;
    }
    return is_refused ? app_shown(t, event->bytes) : NULL;
}

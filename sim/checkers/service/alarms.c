/* Which member an alarm names. An operator frees space on that member, or replaces it, so an alarm
 * that no client has raised needs a cause there. */
#include "base/hash.h"
#include "base/text.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

#define NOSPACE ETCDSERVERPB__ALARM_TYPE__NOSPACE
#define CORRUPT ETCDSERVERPB__ALARM_TYPE__CORRUPT

struct naming {
    const struct facts *facts;
    struct journal *journal;
    struct map checked; /* the alarms that were checked, by a hash of member and type */
};

static bool was_raised(const struct facts *facts, member_id_t id, int type, int64_t time_ns)
{
    ARRAY_EACH (alarm, facts->alarms) {
        if (alarm->member == id && alarm->type == type && alarm->by->sent_ns <= time_ns) {
            return true;
        }
    }
    return false;
}

/* True if the member's keys have filled a quota, or it has warned of its quota or its disk. */
static bool lacked_space(const struct facts *facts, size_t member, int64_t time_ns)
{
    const struct journal *journal = facts->journal;
    ARRAY_EACH (w, journal->warnings) {
        if (w->member == member && w->time_ns <= time_ns &&
            (w->topic == ABOUT_QUOTA_REACHED || w->topic == ABOUT_DISK_NEARLY_FULL)) {
            return true;
        }
    }
    return facts->members[member].most_bytes >= flag_lowest(journal, "quota-backend-bytes");
}

/* Returns the most that an etcd member can have compared with its quota by this time: its database
 * and the cost of a request. UINT64_MAX: that is not known. */
static uint64_t most_needed_bytes(const struct facts *facts, size_t member, int64_t time_ns)
{
    uint64_t database =
        facts_database_during(facts, member, facts->journal->zero_ns, time_ns).most_bytes;
    uint64_t request = 0;
    ARRAY_EACH (call, facts->journal->calls.calls) {
        request = MAX(request, most_growth(call));
    }
    return database != UINT64_MAX ? database + request : UINT64_MAX;
}

static void check_alarm(struct naming *n, const struct call *call, member_id_t id, int type)
{
    struct journal *journal = n->journal;
    size_t member = journal_find_ever(journal, id);
    if (map_put(&n->checked, hash64_mix(id, (uint64_t)type), n) != NULL ||
        was_raised(n->facts, id, type, call->end_ns) || !rule_applies(journal, RULE_ALARM_MEMBER) ||
        !rule_needs(journal, RULE_ALARM_MEMBER, NEED_SOUND_DISK,
                    !facts_had(n->facts, DAMAGES_DATA, call->end_ns))) {
        return;
    }
    bool has_cause =
        type == NOSPACE && member != SIZE_MAX && lacked_space(n->facts, member, call->end_ns);
    if (facts_are_polled(n->facts) && !has_cause) {
        if (type == CORRUPT) {
            return; /* refusals.c checks its cause, and knows etcd's false alarms */
        }
        uint64_t bytes = member != SIZE_MAX ? most_needed_bytes(n->facts, member, call->end_ns) : 0;
        if (!rule_needs(journal, RULE_ALARM_MEMBER, NEED_FRESH_VIEW, bytes != UINT64_MAX)) {
            return;
        }
        has_cause = bytes >= flag_lowest(journal, "quota-backend-bytes");
    }
    if (has_cause) {
        rule_held(journal, RULE_ALARM_MEMBER);
        return;
    }
    const char *name = member != SIZE_MAX
                           ? journal->members[member].spec->name
                           : text_printf(journal->mem, "the ID %llx", (unsigned long long)id);
    fail_member_answer(
        journal, call, RULE_ALARM_MEMBER,
        text_printf(journal->mem,
                    "the %s alarm was raised for %s, where nothing can have caused it",
                    type == NOSPACE ? "NOSPACE" : "CORRUPT", name))
        ->members = member != SIZE_MAX ? bit(member) : 0;
}

/* The status has an alarm as "memberID:7 alarm:NOSPACE ". */
static void check_status(struct naming *n, const struct call *call)
{
    Etcdserverpb__StatusResponse *status = call_response(call, n->journal->mem);
    for (size_t i = 0; status != NULL && i < status->n_errors; i++) {
        struct slice rest = slice_str(status->errors[i]);
        member_id_t id = 0;
        if (slice_eq_str(slice_cut(&rest, ':'), "memberID") &&
            slice_to_u64(slice_cut(&rest, ' '), &id) == 0) {
            check_alarm(n, call, id, slice_starts_with(rest, "alarm:NOSPACE") ? NOSPACE : CORRUPT);
        }
    }
    pb_free(n->journal->mem, (ProtobufCMessage *)status);
}

static void check_list(struct naming *n, const struct call *call)
{
    Etcdserverpb__AlarmResponse *list = call_response(call, n->journal->mem);
    for (size_t i = 0; list != NULL && i < list->n_alarms; i++) {
        check_alarm(n, call, list->alarms[i]->memberid, (int)list->alarms[i]->alarm);
    }
    pb_free(n->journal->mem, (ProtobufCMessage *)list);
}

void check_alarm_members(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct naming n = {.facts = facts, .journal = journal};
    map_init(&n.checked, journal->mem);
    ARRAY_EACH (call, journal->calls.calls) {
        if (!call_is_checked(call)) {
            continue;
        }
        if (call->method == METHOD_STATUS) {
            check_status(&n, call);
        } else if (call->method == METHOD_ALARM) {
            check_list(&n, call);
        }
    }
    map_fini(&n.checked);
}

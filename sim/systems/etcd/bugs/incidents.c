/* Adds the faults and leaderships of a run to the incidents, which otherwise come from the logs. */
#include "evidence.h"

static void add_incident(struct journal *journal, enum incident_kind kind, size_t member,
                         int64_t from_ns, int64_t to_ns)
{
    *PUSH(journal, *journal->incidents) = (struct incident){
        kind, member, journal->members[member].spec->name, from_ns, to_ns, NULL, 0};
}

/* With a `package`, takes only failpoints in its functions. */
static void add_faults(const struct facts *facts, unsigned effect, const char *package,
                       enum incident_kind kind)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (f, journal->faults) {
        if (package != NULL &&
            (f->function == NULL || !slice_starts_with(slice_str(f->function), package))) {
            continue;
        }
        for (size_t m = 0; m < journal->member_count && (f->effects & effect) != 0; m++) {
            if ((f->victims & bit(m)) != 0) {
                add_incident(journal, kind, m, f->from_ns,
                             f->to_ns != NEVER_NS ? f->to_ns : INT64_MAX);
            }
        }
    }
}

void etcd_add_incidents(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct role_change *roles = journal->roles.items;
    add_faults(facts, PAUSES_MEMBER, NULL, INCIDENT_PAUSE);
    add_faults(facts, STRAINS_DISK, NULL, INCIDENT_DISK_FAULT);
    add_faults(facts, HOLDS_THREAD, "lease.", INCIDENT_LEASES_HELD);
    add_faults(facts, HOLDS_THREAD, "v3rpc.(*serverWatchStream).recvLoop", INCIDENT_WATCHES_HELD);
    add_faults(facts, SILENCES_HOST, NULL, INCIDENT_POWER_OFF);
    for (size_t m = 0; m < journal->member_count && journal_sees_elections(journal); m++) {
        add_incident(journal, INCIDENT_MESSAGES_READ, m, 0, INT64_MAX);
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        if (roles[i].down || roles[i].role != OBS_LEADER) {
            continue;
        }
        size_t next = i + 1;
        while (next < journal->roles.count && roles[next].member != roles[i].member) {
            next++;
        }
        add_incident(journal, INCIDENT_LEADER, roles[i].member, roles[i].time_ns,
                     next < journal->roles.count ? roles[next].time_ns : INT64_MAX);
    }
}

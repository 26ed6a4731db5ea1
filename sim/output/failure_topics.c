/* What belongs on the page of each rule. */
#include "env/state_hash.h"
#include "failure.h"
#include "journal/call_parts.h"

/* The first row that fits the rule counts. A new rule gets the row of its group or its subject. */
static const struct topic topics[] = {
    {"watch/",
     {CLUE_READER, CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_SENT, CLUE_STREAM, CLUE_WRITES, CLUE_LEASE,
      CLUE_HOLDER},
     0},
    {"audit/database/member", {CLUE_MEMBERSHIP, CLUE_RESTARTS}, 0},
    {"audit/", {CLUE_WRITES, CLUE_RESTARTS, CLUE_DAMAGE, CLUE_ALARMS, CLUE_STEPS}, 0},
    {"driver/", {CLUE_END_OF_LIST}, 0},
    {"store/lost-write",
     {CLUE_DAMAGE, CLUE_STEPS, CLUE_LEADERS, CLUE_CUT, CLUE_RESTARTS, CLUE_MEMBERSHIP},
     0},
    {"store/", {CLUE_STEPS, CLUE_LEADERS, CLUE_CUT, CLUE_RESTARTS, CLUE_MEMBERSHIP}, 0},
    {"application/tested", {CLUE_END_OF_LIST}, 0},
    {"application/decided", {CLUE_END_OF_LIST}, 0},
    {"application/", {CLUE_STEPS, CLUE_INSTANCE}, 0},
    {"expect/figure", {CLUE_STEPS, CLUE_INSTANCE, CLUE_LEADERS, CLUE_RESTARTS}, 0},
    {"client/resumes", {CLUE_CLIENT, CLUE_RESTARTS, CLUE_STEPS, CLUE_COMPACTIONS}, 0},
    {"client/", {CLUE_STEPS, CLUE_RESTARTS}, 0},
    {"http/", {CLUE_ALARMS, CLUE_STEPS, CLUE_LEADERS}, 0},
    {"lease/",
     {CLUE_RENEWALS, CLUE_LEADERS, CLUE_RESTARTS, CLUE_LEASE, CLUE_STEPS, CLUE_WRITES},
     0},
    {"lock/",
     {CLUE_LEASE, CLUE_LEASE, CLUE_HOLDER, CLUE_WRITES, CLUE_LEADERS, CLUE_RENEWALS, CLUE_LOCKS},
     0},
    {"auth/", {CLUE_RESTARTS, CLUE_PERMISSIONS, CLUE_ALARMS}, 0},
    {"linearizability/stale-read",
     {CLUE_READ, CLUE_CUT, CLUE_LEADERS, CLUE_STEPS, CLUE_ROLES, CLUE_RESTARTS, CLUE_CLIENT},
     PART_EVENTS},
    {"linearizability/wrong-error",
     {CLUE_ALARMS, CLUE_COMPACTIONS, CLUE_LEASE, CLUE_WRITES, CLUE_RESTARTS},
     0},
    {"answer/hash", {CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_MAINTENANCE}, 0},
    {"answer/backup", {CLUE_MAINTENANCE, CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_WRITES}, 0},
    {"answer/",
     {CLUE_RESTARTS, CLUE_LEASE, CLUE_RENEWALS, CLUE_WRITES, CLUE_MEMBERSHIP, CLUE_ALARMS},
     0},
    {"election/stable-leader",
     {CLUE_VOTES, CLUE_STEPS, CLUE_TRANSFERS, CLUE_MEMBERSHIP},
     PART_STALL | PART_EVENTS},
    {"election/check-quorum", {CLUE_STEPS, CLUE_MEMBERSHIP, CLUE_LEADERS}, 0},
    {"election/",
     {CLUE_VOTES, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_DAMAGE, CLUE_TRANSFERS},
     PART_EVENTS},
    {"oracle/must/election",
     {CLUE_VOTES, CLUE_STEPS, CLUE_RESTARTS, CLUE_WARNINGS, CLUE_MEMBERSHIP},
     PART_STALL | PART_EVENTS},
    {"durable/", {CLUE_DAMAGE, CLUE_LOG, CLUE_RESTARTS}, 0},
    {"state/read-index", {CLUE_LEADERS, CLUE_LOG, CLUE_RESTARTS}, 0},
    {"state/", {CLUE_RESTARTS, CLUE_ALARMS, CLUE_CHANGES, CLUE_DAMAGE, CLUE_COMPACTIONS}, 0},
    {"config/emptied-disk", {CLUE_RESTARTS, CLUE_RESTARTS, CLUE_DAMAGE, CLUE_STEPS}, PART_EVENTS},
    {"config/", {CLUE_MEMBERSHIP, CLUE_RESTARTS, CLUE_LEADERS, CLUE_STEPS}, PART_EVENTS},
    {"call/",
     {CLUE_STEPS, CLUE_ROLES, CLUE_LEADERS, CLUE_TRANSFERS, CLUE_RESTARTS, CLUE_STREAM, CLUE_READER,
      CLUE_WAITING, CLUE_MEMBERSHIP},
     0},
    {"limit/deadline", {CLUE_ROLES, CLUE_LEADERS, CLUE_STEPS, CLUE_WAITING}, 0},
    {"member/state",
     {CLUE_ROLES, CLUE_LEADERS, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_STEPS, CLUE_ALARMS},
     0},
    {"member/warning",
     {CLUE_STEPS, CLUE_RESTARTS, CLUE_DAMAGE, CLUE_COMPACTIONS, CLUE_MEMBERSHIP, CLUE_LEADERS},
     0},
    {"node/exit", {CLUE_DAMAGE, CLUE_WAITING, CLUE_STEPS, CLUE_RESTARTS, CLUE_MEMBERSHIP}, 0},
    {"node/",
     {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_WAITING, CLUE_CHANGES, CLUE_COMPACTIONS, CLUE_MEMBERSHIP},
     PART_EVENTS},
    {"Answers",
     {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_WRITES, CLUE_LEASE, CLUE_COMPACTIONS, CLUE_LEADERS,
      CLUE_HOLDER},
     0},
    {"Raft", {CLUE_DAMAGE, CLUE_LEADERS, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_LOG}, PART_EVENTS},
    {"Members and their roles",
     {CLUE_MEMBERSHIP, CLUE_CUT, CLUE_STEPS, CLUE_TRANSFERS, CLUE_LEADERS, CLUE_RESTARTS,
      CLUE_WARNINGS},
     0},
    {"Limits and upkeep",
     {CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_STEPS, CLUE_ALARMS, CLUE_WARNINGS},
     0},
    {"Being served",
     {CLUE_STEPS, CLUE_TRANSFERS, CLUE_ALARMS, CLUE_RESTARTS, CLUE_LEADERS, CLUE_WARNINGS,
      CLUE_MEMBERSHIP, CLUE_WAITING, CLUE_SERVED},
     PART_STALL},
    {"", {CLUE_END_OF_LIST}, PART_STALL | PART_REQUESTS}};

/* For a member that fails before it serves clients. */
static const struct topic topic_of_start = {"",
                                            {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_STEPS, CLUE_RESTARTS,
                                             CLUE_RESTARTS, CLUE_STEPS, CLUE_MEMBERSHIP},
                                            PART_EVENTS};

const struct topic topic_of_divergence = {
    "", {CLUE_ALARMS, CLUE_RESTARTS, CLUE_DAMAGE, CLUE_COMPACTIONS, CLUE_PERMISSIONS}, 0};

/* For an error that depends on the request alone. */
static const struct topic topic_of_request = {"", {CLUE_FAILED}, 0};

bool scene_has_clue(const struct scene *scene, enum clue clue)
{
    size_t i = 0;
    while (i < TOPIC_CLUES && scene->topic->clues[i] != clue) {
        i++;
    }
    return i < TOPIC_CLUES;
}

/* True if the last process of the member before this time has served clients. */
static bool has_served(const struct journal *journal, size_t member, int64_t time_ns)
{
    int64_t ended_ns = NEVER_NS;
    for (size_t i = 0; i < journal->roles.count && journal->roles.items[i].time_ns < time_ns; i++) {
        const struct role_change *c = &journal->roles.items[i];
        ended_ns = c->member == member && c->down ? c->time_ns : ended_ns;
    }
    for (size_t i = journal->rows.count; i-- > 0 && journal->rows.items[i].time_ns > ended_ns;) {
        const struct row *row = &journal->rows.items[i];
        if (row->event == ROW_SAYS_SERVING && row->members == bit(member)) {
            return true;
        }
    }
    return false;
}

const struct topic *topic_of(const struct scene *scene)
{
    const struct failure *f = scene->f;
    const struct topic *topic = topics;
    if (f->verdict == VERDICT_ABORTED && scene->members != 0 &&
        journal_can(scene->journal, SEES_EVENTS) &&
        !has_served(scene->journal, (size_t)__builtin_ctzll(scene->members), f->time_ns)) {
        return &topic_of_start;
    }
    if (*scene->operations != '\0' &&
        (f->objection->error == ERR_ETCD_DUPLICATE_KEY ||
         call_has_error(&scene->journal->calls.calls.items[scene->call], ERR_ETCD_DUPLICATE_KEY,
                        scene->mem))) {
        return &topic_of_request;
    }
    while (!slice_starts_with(slice_str(f->row->id), topic->prefix) &&
           strcmp(f->row->subject, topic->prefix) != 0) {
        topic++;
    }
    return topic;
}

/* A part of the server. */
struct server_part {
    unsigned state;   /* its bit in invariants_states.parts */
    const char *path; /* in the place of an assertion that has failed there */
};

/* Returns the part that calls of the method change. */
static struct server_part part_of(enum call_method m)
{
    static const struct server_part parts[] = {{1U << OBS_PART_USERS, "auth/"},
                                               {1U << OBS_PART_COUNT, "alarm"},
                                               {1U << OBS_PART_MEMBERS, "member"},
                                               {1U << OBS_PART_LEASES, "lease/"},
                                               {0, "core/watch/"},
                                               {1U << OBS_PART_KEYS, "core/mvcc/"}};
    return parts[m >= METHOD_AUTH_ENABLE                                   ? 0
                 : m == METHOD_ALARM                                       ? 1
                 : m >= METHOD_MEMBER_ADD && m <= METHOD_MEMBER_PROMOTE    ? 2
                 : m >= METHOD_LEASE_GRANT && m <= METHOD_LEASE_KEEP_ALIVE ? 3
                 : m == METHOD_WATCH                                       ? 4
                                                                           : 5];
}

bool scene_names_part(const struct scene *scene, enum call_method method)
{
    const struct failure *f = scene->f;
    const struct server_part part = part_of(method);
    return f->violation != NULL ? (f->violation->states.parts & part.state) != 0
                                : strstr(f->place, part.path) != NULL;
}

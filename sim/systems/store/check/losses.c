/* Finds the member that has most likely lost an acknowledged write of a store. */
#include "base/each.h"
#include "base/macros.h"
#include "journal/past_roles.h"
#include "journal/responder.h"
#include "store_history.h"

#define REPLICATION_NS (500 * MS_NS)
#define ELECTION_NS    SEC_NS       /* from the votes until a poll shows the leader */
#define RECOVERY_NS    (2 * SEC_NS) /* within which a member usually loads its files */

/* Returns the member's first power failure between these times; NULL: there is none. */
static const struct fault *next_power_failure(const struct journal *journal, size_t member,
                                              int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (fault, journal->faults) {
        if ((fault->effects & SILENCES_HOST) != 0 && (fault->victims & bit(member)) != 0 &&
            fault->from_ns >= from_ns && fault->from_ns < to_ns) {
            return fault;
        }
    }
    return NULL;
}

static const char *time_of(struct journal *journal, int64_t time_ns)
{
    struct buf text = {.mem = journal->mem};
    format_time(journal, time_ns, &text);
    return buf_cstr(&text);
}

static bool is_calm(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (change, journal->roles) {
        if (change->time_ns > from_ns && change->time_ns < to_ns &&
            (change->down || change->role == OBS_LEADER)) {
            return false;
        }
    }
    return true;
}

static void blame(struct failure_origin *origin, const struct journal *journal, size_t member,
                  const char *why)
{
    origin->culprit = journal->members[member].spec->name;
    origin->members |= bit(member);
    origin->why = why;
    origin->is_guess = true;
}

/* True if no fault began during the write or just after it. */
static bool had_time_to_replicate(const struct journal *journal, const struct call *write)
{
    const size_t member = call_responder(journal, write);
    ARRAY_EACH (fault, journal->faults) {
        if ((fault->effects & (CUTS_LINKS | ENDS_PROCESS | PAUSES_MEMBER)) != 0 &&
            fault->from_ns >= write->sent_ns && fault->from_ns <= write->end_ns + REPLICATION_NS) {
            return false;
        }
    }
    return leader_known_to(journal, member, write->end_ns) ==
           leader_at(journal, write->end_ns + REPLICATION_NS);
}

/* A quorum had the write, so the next leader that lacked it got a vote that it should not have got.
 * With three members, that came from the third. */
static void blame_voter(struct journal *journal, struct failure_origin *origin, size_t old,
                        const struct call *write, const struct call *read)
{
    const struct role_change *election = NULL;
    ARRAY_EACH (change, journal->roles) {
        if (election == NULL && !change->down && change->role == OBS_LEADER &&
            change->member != old && change->time_ns > write->end_ns &&
            change->time_ns <= read->end_ns + journal->platform.slack_ns) {
            election = change;
        }
    }
    if (election == NULL || journal->member_count != 3) {
        return;
    }
    const size_t voter = (size_t)__builtin_ctzll(~(bit(old) | bit(election->member)));
    origin->from_ns = origin->acted_ns = MAX(write->end_ns, election->time_ns - ELECTION_NS);
    origin->to_ns = election->time_ns;
    origin->members |= bit(election->member);
    blame(origin, journal, voter,
          journal_text(journal,
                       "must have voted for %s, which was elected at %ss without the write that %s "
                       "had acknowledged at %ss",
                       journal->members[election->member].spec->name,
                       time_of(journal, election->time_ns), journal->members[old].spec->name,
                       time_of(journal, write->end_ns)));
}

struct failure_origin origin_of_store_loss(struct journal *journal, const struct call *write,
                                           const struct call *read, int64_t kept_ns)
{
    struct failure_origin origin =
        origin_of_loss(journal, write, MIN(read->end_ns, kept_ns), journal->mem);
    if (origin.members == 0) {
        return origin;
    }
    const size_t acknowledger = leader_at(journal, write->end_ns);
    const size_t server = leader_at(journal, read->end_ns + journal->platform.slack_ns);
    const int64_t start_ns =
        server != SIZE_MAX ? next_start_ns(journal, server, write->end_ns) : INT64_MAX;
    const struct fault *power_failure =
        acknowledger != SIZE_MAX
            ? next_power_failure(journal, acknowledger, write->sent_ns, origin.to_ns)
            : NULL;
    /* A log loses only its end. If it has kept a later write, this one is missing from the state.
     */
    const bool is_hole = kept_ns != INT64_MAX && is_calm(journal, write->end_ns, kept_ns);
    if (origin.culprit == NULL && power_failure != NULL) {
        origin.to_ns = MAX(power_failure->from_ns, write->end_ns);
        blame(&origin, journal, acknowledger,
              journal_text(journal,
                           "acknowledged the write as the leader, and lost its power at %ss; %s",
                           time_of(journal, power_failure->from_ns), origin.why));
    } else if (start_ns < read->end_ns && (is_hole || origin.culprit == NULL)) {
        origin.from_ns = origin.acted_ns = origin.reloaded_ns = start_ns;
        origin.to_ns = MIN(read->end_ns, start_ns + RECOVERY_NS);
        blame(&origin, journal, server,
              journal_text(journal, "restarted at %ss, and later led without the write%s",
                           time_of(journal, start_ns),
                           is_hole ? ", although it had the next ones" : ""));
    } else if (origin.culprit != NULL && acknowledger != SIZE_MAX &&
               had_time_to_replicate(journal, write)) {
        blame_voter(journal, &origin, acknowledger, write, read);
    }
    return origin;
}

/* Which effects of faults were in force when. */
#include "impl.h"

/* Above this, a backlog can drain too slowly for a ping, although no single wait is recorded. */
#define HEAVY_LOSS_PPM 50000

static int64_t end_of(const struct fault *fault)
{
    return fault->once ? fault->from_ns : fault->to_ns != NEVER_NS ? fault->to_ns : NOT_YET_NS;
}

static bool meets(const struct fault *fault, unsigned effects, int64_t from_ns, int64_t to_ns)
{
    return (fault->effects & effects) != 0 && fault->from_ns <= to_ns && end_of(fault) >= from_ns;
}

bool facts_meet(const struct facts *facts, unsigned effects, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->faults.count; i++) {
        if (meets(&journal->faults.items[i], effects, from_ns, to_ns)) {
            return true;
        }
    }
    return false;
}

bool facts_may_affect(const struct facts *facts, uint64_t members, unsigned effects,
                      int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (fault, facts->journal->faults) {
        uint64_t hit = fault->victims | fault->client_links;
        bool has_place = (hit | fault->link_ends[0] | fault->link_ends[1]) != 0;
        if (meets(fault, effects, from_ns, to_ns) &&
            (!has_place || (hit & members) != 0 || fault_lies_between(fault, members, members))) {
            return true;
        }
    }
    return false;
}

bool facts_hit(const struct facts *facts, size_t member, unsigned effects, int64_t from_ns,
               int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    ARRAY_EACH (fault, journal->faults) {
        if (((fault->victims | fault->client_links) & bit(member)) != 0 &&
            meets(fault, effects, from_ns, to_ns)) {
            return true;
        }
    }
    return false;
}

bool facts_had(const struct facts *facts, unsigned effects, int64_t time_ns)
{
    return facts_meet(facts, effects, INT64_MIN, time_ns);
}

int64_t facts_lag_ns(const struct facts *facts, int64_t time_ns)
{
    const struct journal *journal = facts->journal;
    int64_t longest_ns = 0;
    ARRAY_EACH (fault, journal->faults) {
        if (fault->from_ns <= time_ns && fault->lag_ns > longest_ns) {
            longest_ns = fault->lag_ns;
        }
    }
    return longest_ns;
}

/* Returns the end of the waits for retransmissions that began during the fault; 0: none did. */
static int64_t waits_end_ns(const struct journal *journal, const struct fault *fault)
{
    if ((fault->effects & (CUTS_LINKS | LOSES_PACKETS | SILENCES_HOST)) == 0) {
        return 0;
    }
    int64_t since_ns = journal->tcp.waiting_since_ns;
    return since_ns != TCP_STILL_WAITS_NS && since_ns <= end_of(fault) ? INT64_MAX / 2
                                                                       : fault->waited_ns;
}

int64_t fault_silence_end_ns(const struct journal *journal, const struct fault *fault)
{
    int64_t end_ns = end_of(fault);
    return end_ns == NOT_YET_NS ? INT64_MAX / 2 : MAX(end_ns, waits_end_ns(journal, fault));
}

int64_t faults_linger_until_ns(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    int64_t until_ns = journal_now(journal);
    ARRAY_EACH (fault, journal->faults) {
        if (end_of(fault) != NOT_YET_NS) {
            int64_t lag_ns = (fault->effects & DELAYS_MESSAGES) != 0 ? fault->lag_ns : 0;
            lag_ns = lag_ns == ACTION_ENDLESS_LAG_NS ? facts->limits.request_timeout_ns : lag_ns;
            until_ns = MAX(until_ns, end_of(fault) + lag_ns);
        }
    }
    return until_ns;
}

bool facts_link_fault(const struct facts *facts, size_t a, size_t b, int64_t from_ns, int64_t to_ns)
{
    bool was_cut = links_were_cut(facts, a, b, from_ns, to_ns);
    ARRAY_EACH (fault, facts->journal->faults) {
        if (fault_lies_between(fault, bit(a), bit(b)) &&
            meets(fault, DELAYS_MESSAGES | (was_cut ? CUTS_LINKS : 0), from_ns, to_ns)) {
            return true;
        }
    }
    return false;
}

bool facts_delayed(const struct facts *facts, size_t member, uint64_t others, int64_t from_ns,
                   int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    ARRAY_EACH (fault, journal->faults) {
        if (!fault_lies_between(fault, bit(member), others)) {
            continue;
        }
        /* Such a cut keeps messages, which arrive after its end. */
        bool holds = (fault->effects & CUTS_LINKS) != 0 &&
                     ((fault->effects & DELAYS_MESSAGES) != 0 || journal->s->tcp_backoff);
        bool retransmits = (fault->effects & LOSES_PACKETS) != 0 && fault->from_ns <= to_ns &&
                           waits_end_ns(journal, fault) > from_ns;
        if (retransmits ||
            (fault->lag_ns > 0 && meets(fault, DELAYS_MESSAGES, from_ns - fault->lag_ns, to_ns)) ||
            (holds && end_of(fault) <= to_ns && fault_silence_end_ns(journal, fault) > from_ns)) {
            return true;
        }
    }
    return false;
}

bool facts_streams_may_hang(const struct facts *facts, size_t a, size_t b, int64_t from_ns,
                            int64_t to_ns)
{
    uint64_t members = bit(a) | bit(b);
    ARRAY_EACH (fault, facts->journal->faults) {
        if ((fault->effects & SILENCES_HOST) != 0 && (fault->victims & members) != 0 &&
            fault->from_ns <= to_ns &&
            MAX(fault->from_ns + facts->limits.etcd_stream_ns,
                waits_end_ns(facts->journal, fault)) > from_ns) {
            return true;
        }
    }
    return facts_delayed(facts, a, bit(b), from_ns, to_ns);
}

bool facts_client_fault(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    ARRAY_EACH (fault, journal->faults) {
        bool hits = (fault->client_links & bit(member)) != 0 ||
                    (journal->s->tcp_backoff && (fault->effects & SILENCES_HOST) != 0 &&
                     (fault->victims & bit(member)) != 0);
        if (hits && fault->from_ns <= to_ns &&
            from_ns - fault_silence_end_ns(journal, fault) <= facts->limits.retransmit_ns) {
            return true;
        }
    }
    return false;
}

/* True if the step may have begun the fault. The journal has only the time of its last firing. */
static bool may_have_begun(const struct journal *journal, size_t step, const struct fault *fault)
{
    const struct step_record *record = &journal->steps[step];
    return record->fired_ns == fault->from_ns ||
           (record->firings > 1 && record->fired_ns > fault->from_ns);
}

void faults_doubt_client_links(struct journal *journal)
{
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct action *a = &journal->s->steps[i].action;
        if (a->kind != ACTION_LINK || !action_names_clients(a)) {
            continue;
        }
        struct buf name = {.mem = journal->mem};
        scenario_step_name(journal->s, i, &name);
        ARRAY_EACH (fault, journal->faults) {
            if (fault->client_links != 0 && strcmp(fault->label, buf_cstr(&name)) == 0) {
                oracle_track_doubt(&journal->oracle.predicted, fault->from_ns,
                                   MIN(end_of(fault), journal->end_ns));
            }
        }
        buf_fini(&name);
    }
}

static bool reaches_clients(const struct action *a)
{
    return a->link.clients || action_names_clients(a) || action_has_end(a, WHO_SITE);
}

/* True if the fault is between clients and the member, and of this kind. */
static bool is_client_fault(const struct journal *journal, const struct fault *fault, size_t member,
                            bool (*is_of_kind)(const struct net_fault *f))
{
    if ((fault->client_links & bit(member)) == 0 || (fault->effects & LOSES_PACKETS) == 0) {
        return false;
    }
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct action *a = &journal->s->steps[i].action;
        if (a->kind == ACTION_LINK && is_of_kind(&a->link.fault) && reaches_clients(a) &&
            may_have_begun(journal, i, fault)) {
            return true;
        }
    }
    return false;
}

static bool loses_heavily(const struct net_fault *f)
{
    return f->loss_ppm > HEAVY_LOSS_PPM;
}

static bool rejects_with_resets(const struct net_fault *f)
{
    return f->reject_resets;
}

bool facts_client_loss(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct journal *journal = facts->journal;
    ARRAY_EACH (fault, journal->faults) {
        if (fault->from_ns <= to_ns && end_of(fault) >= from_ns &&
            is_client_fault(journal, fault, member, loses_heavily)) {
            return true;
        }
    }
    ARRAY_EACH (wait, journal->tcp.waits) {
        if (MIN(wait->from, wait->to) == member && MAX(wait->from, wait->to) == TCP_NO_MEMBER &&
            !wait->handshake && !wait->by_cut && wait->lost_ns <= to_ns + TCP_SHORT_WAIT_NS &&
            wait->until_ns >= from_ns) {
            return true;
        }
    }
    return false;
}

bool facts_client_half_open(const struct facts *facts, size_t member, int64_t from_ns,
                            int64_t to_ns)
{
    ARRAY_EACH (fault, facts->journal->faults) {
        if (meets(fault, BREAKS_CONNECTIONS, from_ns, to_ns) &&
            is_client_fault(facts->journal, fault, member, rejects_with_resets)) {
            return true;
        }
    }
    return false;
}

int64_t facts_unread_since_ns(const struct facts *facts, size_t member, int64_t time_ns)
{
    const struct journal *journal = facts->journal;
    int64_t since_ns = time_ns;
    for (bool moved = true; moved;) {
        moved = false;
        ARRAY_EACH (fault, journal->faults) {
            if ((fault->victims & bit(member)) != 0 &&
                meets(fault, PAUSES_MEMBER | SLOWS_MEMBER, since_ns - facts->limits.catch_up_ns,
                      since_ns - 1)) {
                since_ns = fault->from_ns;
                moved = true;
            }
        }
    }
    return since_ns;
}

int64_t facts_jumps_ns(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns,
                       int64_t below_ns)
{
    int64_t sum_ns = 0;
    ARRAY_EACH (jump, facts->journal->jumps) {
        bool counts = (jump->victims & bit(member)) != 0 && jump->time_ns >= from_ns &&
                      jump->time_ns <= to_ns && jump->forward_ns < below_ns;
        sum_ns += counts ? jump->forward_ns : 0;
    }
    return sum_ns;
}

bool facts_commands_have_hosts(const struct facts *facts)
{
    const struct scenario *s = facts->journal->s;
    for (size_t i = 0; i < s->step_count; i++) {
        if (s->steps[i].action.ctl.host != NULL) {
            return true;
        }
    }
    return false;
}

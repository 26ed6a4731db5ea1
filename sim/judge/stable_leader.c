/* Checks that a leader with a prompt quorum stays in office (thesis 3.4, 4.2.3, 6.2): it does not
 * step down by itself, and its prompt followers neither time out nor listen to a candidate. A
 * leader that learns of a later term does step down, so that is not judged. */
#include "impl.h"

static void fail(struct judge *judge, const struct member_view *m, const struct prompt_time *time,
                 const char *place, const char *what)
{
    struct journal *journal = judge->journal;
    struct buf text = {.mem = journal->mem};
    const char *first =
        journal_text(journal, "election: stable-leader\n%s %s", m->spec->name, what);
    buf_printf(&text, "%s has led such a quorum in term %llu since ",
               journal->members[time->leader].spec->name, (unsigned long long)time->term);
    format_time(journal, time->from_ns, &text);
    rule_broken(journal, RULE_STABLE_LEADER,
                (struct breach){.what = first, .details = buf_cstr(&text), .place = place});
}

/* True if the prompt time had lasted for the longest election timeout at `until_ns`, and heartbeats
 * arrive much faster than that. */
static bool is_steady(const struct journal *journal, const struct prompt_time *time,
                      int64_t until_ns)
{
    const struct oracle_timeouts *t = &journal->oracle.timeouts;
    int64_t way_ns = t->round_trip_ns + time->delay_ns - oracle_delay_ns(t);
    return 2 * way_ns < t->election_ns &&
           until_ns - time->from_ns > 2 * t->election_ns + aftermath_ns(journal, until_ns);
}

/* Returns the member's present prompt time if it is steady; otherwise NULL. */
static const struct prompt_time *steady_time(struct judge *judge, size_t member)
{
    const struct prompt_time *time = prompt_now(judge, member);
    return time != NULL && is_steady(judge->journal, time, journal_now(judge->journal)) ? time
                                                                                        : NULL;
}

static bool has_steady_quorum(struct judge *judge, const struct member_view *leader)
{
    size_t count = 0;
    for (size_t i = 0; i < judge->journal->member_count; i++) {
        count += config_votes(&leader->config, judge->journal->members[i].id) &&
                 steady_time(judge, i) != NULL;
    }
    return count >= oracle_quorum(leader->config.voter_count);
}

/* True if the leader may have told a voter to campaign, whose requests for votes pass leader
 * stickiness. It does so for a client, when it stops or is removed, for a faulty disk, and for a
 * sync that a pause or its clock makes look slow. */
static bool may_have_handed_over(const struct judge *judge, const struct prompt_time *time)
{
    const struct journal *journal = judge->journal;
    const struct judged_member *note = &judge->notes[time->leader];
    return note->transfer_term == time->term || note->had_disk_fault ||
           !config_votes(&journal->newest, journal->members[time->leader].id) ||
           journal->oracle.timeouts.sync_ns * 2 > journal->oracle.timeouts.election_ns;
}

void stable_leader_update(struct judge *judge)
{
    for (size_t i = 0; i < judge->journal->member_count; i++) {
        const struct member_view *m = &judge->journal->members[i];
        struct judged_member *note = &judge->notes[i];
        note->had_disk_fault = m->running && (note->had_disk_fault || !m->disk_is_well);
        note->has_campaigned = m->running && note->has_campaigned;
        if (m->paused || m->stopping || m->cpu_slow_ns > 0) {
            note->transfer_term = m->term;
        }
    }
}

static void judge_follower(struct judge *judge, const struct member_view *m,
                           const struct prompt_time *time)
{
    bool campaigns = m->role == OBS_PRE_CANDIDATE || m->role == OBS_CANDIDATE;
    if (!campaigns && (m->term <= time->term || m->leader != 0)) {
        return;
    }
    if (m->role != OBS_PRE_CANDIDATE && may_have_handed_over(judge, time)) {
        rule_excused(judge->journal, RULE_STABLE_LEADER, EXCUSE_HAND_OVER);
    } else if (campaigns) {
        fail(judge, m, time, "campaign", "campaigns although no fault delays its heartbeats");
    } else if (judge->notes[m->index].has_campaigned) {
        rule_excused(judge->journal, RULE_STABLE_LEADER, EXCUSE_FORMER_CANDIDATE);
    } else {
        fail(judge, m, time, "term", "takes the term of a candidate although it hears its leader");
    }
}

void stable_leader_observed(struct judge *judge, const struct member_view *m,
                            const struct obs_event *e)
{
    struct judged_member *note = &judge->notes[m->index];
    if (e->kind == OBS_TRANSFER) {
        note->transfer_term = m->term;
    }
    if (e->kind != OBS_ROLE) {
        return;
    }
    const struct prompt_time *time =
        rule_applies(judge->journal, RULE_STABLE_LEADER) ? steady_time(judge, m->index) : NULL;
    if (time != NULL && m->index != time->leader) {
        judge_follower(judge, m, time);
    } else if (time != NULL && m->role != OBS_LEADER && m->term == time->term &&
               config_votes(&m->config, m->id) && has_steady_quorum(judge, m)) {
        fail(judge, m, time, "step-down", "steps down although a quorum answers it");
    }
    note->has_campaigned =
        note->has_campaigned || m->role == OBS_PRE_CANDIDATE || m->role == OBS_CANDIDATE;
}

void stable_leader_end(struct judge *judge)
{
    struct journal *journal = judge->journal;
    for (size_t i = 0; i < journal->member_count; i++) {
        for (size_t k = 0; k < judge->notes[i].prompt.count; k++) {
            const struct prompt_time *time = &judge->notes[i].prompt.items[k];
            int64_t to_ns = time->to_ns < journal->end_ns ? time->to_ns : journal->end_ns;
            if (time->leader == i && is_steady(journal, time, to_ns)) {
                rule_held(journal, RULE_STABLE_LEADER);
            }
        }
    }
}

/* Checks that a leader steps down when it receives nothing from a quorum (thesis 6.2, check-quorum;
 * always on). This needs the true state of the links, which sim/check does not have. A leader
 * checks once in each election timeout, so it may take two of them to step down. The limit adds a
 * third one, a second and a round trip, for messages in flight and for slow clocks. Slow links or
 * links that hold records back could need more time, so scenarios with such steps are not
 * judged. */
#include "run.h"

#include "base/duration.h"

static bool links_are_plain(const struct run *run)
{
    for (size_t i = 0; i < run->s->step_count; i++) {
        switch (run->s->steps[i].action.kind) {
        case ACTION_WAIT:
        case ACTION_CTL:
        case ACTION_START:
        case ACTION_STOP:
        case ACTION_CRASH:
        case ACTION_POWER_OFF:
        case ACTION_PAUSE:
        case ACTION_PARTITION:
        case ACTION_HEAL:
        case ACTION_EXIT:
        case ACTION_SAVE_DIR:
        case ACTION_DNS:
        case ACTION_DISCOVERY: break;
        default: return false;
        }
    }
    return true;
}

static bool may_hear(const struct run *run, size_t leader, size_t k)
{
    const struct member *m = &run->members[k];
    return k == leader || (m->host != NULL && m->running && !m->paused &&
                           (run->view->open[k] & (UINT64_C(1) << leader)) != 0);
}

static bool leads_unheard(const struct run *run, size_t i)
{
    const struct member *m = &run->members[i];
    size_t heard = 0;
    if (!m->running || m->paused || m->role != OBS_LEADER || m->config.voter_count == 0) {
        return false;
    }
    for (size_t v = 0; v < m->config.voter_count; v++) {
        size_t k = cluster_find(&run->cluster, m->config.voters[v]);
        /* A voter that the simulator does not know counts as one that the leader hears. */
        heard += k == SIZE_MAX || may_hear(run, i, k);
    }
    return heard < oracle_quorum(m->config.voter_count);
}

void lost_end(struct run *run, struct member *m)
{
    int64_t bound = 3 * run->timeouts.election_ns + SEC_NS + run->timeouts.round_trip_ns;
    struct note *note = &run->notes[m->index];
    if (!note->unheard) {
        return;
    }
    note->unheard = false;
    if (run_now(run) - note->unheard_ns <= bound || !links_are_plain(run)) {
        return;
    }
    struct buf since;
    struct buf now;
    buf_init(&since, run->mem);
    buf_init(&now, run->mem);
    words_time(run, note->unheard_ns, &since);
    words_time(run, run_now(run), &now);
    run_fail(run, VERDICT_STALLED, "election", "check-quorum", "",
             run_text(run,
                      "election: check-quorum\n%s leads in term %llu, though from %s to %s nothing "
                      "reached it from a quorum of its voters\nrule: a leader that hears no quorum "
                      "for two election timeouts steps down (thesis 6.2)",
                      m->spec->name, (unsigned long long)note->unheard_term, buf_cstr(&since),
                      buf_cstr(&now)));
}

void lost_look(struct run *run)
{
    for (size_t i = 0; i < run->member_count && !run_is_real(run); i++) {
        struct note *note = &run->notes[i];
        if (!leads_unheard(run, i)) {
            lost_end(run, &run->members[i]);
        } else if (!note->unheard) {
            note->unheard = true;
            note->unheard_ns = run_now(run);
            note->unheard_term = run->members[i].term;
        }
    }
}

void lost_judge(struct run *run)
{
    for (size_t i = 0; i < run->member_count; i++) {
        lost_end(run, &run->members[i]);
    }
}

/* Records when each member was prompt, and when leaders changed their logs. */
#include "base/bisect.h"
#include "impl.h"

/* The leader's log is marked whenever it has grown by this part of its length. */
#define GROWTH_PARTS 16

static bool is_prompt(const struct facts *facts, const struct oracle_present *present, size_t i)
{
    const struct member_view *members = facts->journal->members;
    const struct oracle_member *o = &facts->following->view.members[i];
    return present->writes == ORACLE_SOUND && o->prompt && o->leader == present->leader &&
           o->running && o->published && !o->leaving &&
           config_has(&members[present->leader].config, o->id);
}

static struct prompt_time *open_time(const struct member_facts *m)
{
    struct prompt_time *last = m->prompt.count > 0 ? &m->prompt.items[m->prompt.count - 1] : NULL;
    return last != NULL && last->to_ns == NOT_YET_NS ? last : NULL;
}

const struct prompt_time *prompt_now(const struct facts *facts, size_t member)
{
    return open_time(&facts->members[member]);
}

void prompt_update(struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct oracle_present *present = &facts->leader.now;
    int64_t delay_ns = facts->leader.delay_ns;
    /* Polling shows a change late, and a Raft message shows it before it is applied. */
    int64_t slack_ns = journal->platform.slack_ns;
    bool lagging = false;
    for (size_t i = 0; i < journal->member_count; i++) {
        struct prompt_time *open = open_time(&facts->members[i]);
        bool prompt = is_prompt(facts, present, i);
        lagging = lagging || (journal->members[i].running && !prompt);
        if (open != NULL && prompt && open->term == journal->members[i].term &&
            open->delay_ns == delay_ns) {
            continue;
        }
        if (open != NULL) {
            open->to_ns = journal_now(journal) - slack_ns;
            if (open->to_ns < open->from_ns) {
                facts->members[i].prompt.count--;
            }
        }
        if (prompt) {
            *PUSH(journal, facts->members[i].prompt) =
                (struct prompt_time){journal_now(journal) + slack_ns, NOT_YET_NS, present->leader,
                                     journal->members[i].term, delay_ns};
        }
    }
    periods_note(&facts->following->lagging, journal->mem, journal_now(journal), lagging);
}

static void note_far_behind(struct facts *facts, const struct member_view *leader)
{
    struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->member_count && journal_sees_elections(journal); i++) {
        index_t longest = MAX(facts->following->longest[i], journal->members[i].acknowledged);
        periods_note(&facts->members[i].far_behind, journal->mem, journal_now(journal),
                     (longest + 1) * 10 < leader->commit * 9);
    }
}

void prompt_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e)
{
    struct journal *journal = facts->journal;
    index_t *grown = &facts->following->grown;
    enum obs_kind grows = facts_are_polled(facts) ? OBS_COMMIT : OBS_APPEND;
    index_t last = facts_are_polled(facts) ? m->commit : m->last;
    index_t *longest = &facts->following->longest[m->index];
    *longest = MAX(*longest, last);
    if (m->role != OBS_LEADER) {
        return;
    }
    if (e->kind == OBS_COMMIT) {
        note_far_behind(facts, m);
    }
    if (e->kind == OBS_CONFIG) {
        periods_add(&facts->changes, journal->mem, journal_now(journal), journal_now(journal));
    } else if (e->kind == grows && (last < *grown || last - *grown > *grown / GROWTH_PARTS)) {
        *grown = last;
        periods_add(&facts->growth, journal->mem, journal_now(journal), journal_now(journal));
    }
}

const struct prompt_time *prompt_after(const struct facts *facts, size_t member, int64_t time_ns)
{
    const struct member_facts *note = &facts->members[member];
    size_t at;
    BISECT(at, note->prompt.count, note->prompt.items[at].to_ns <= time_ns);
    return at < note->prompt.count ? &note->prompt.items[at] : NULL;
}

const struct prompt_time *prompt_during(const struct facts *facts, size_t member, int64_t from_ns,
                                        int64_t to_ns)
{
    const struct prompt_time *time = prompt_after(facts, member, to_ns);
    return time != NULL && time->from_ns <= from_ns && to_ns < facts->journal->end_ns ? time : NULL;
}

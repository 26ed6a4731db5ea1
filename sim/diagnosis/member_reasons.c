/* What the states of the members mean: who refuses a candidate, what
 * a member without progress waits for, whose disk was emptied, and what an ended process has said.
 */
#include "base/macros.h"
#include "rules/table.h"
#include "scene.h"

#define LOGGED_LINES 3

static const char *name_of(const struct journal *journal, size_t member)
{
    return journal->members[member].spec->name;
}

static bool is_connected(const struct journal *journal, size_t a, size_t b)
{
    return (journal->members[a].open_to & bit(b)) != 0 &&
           (journal->members[b].open_to & bit(a)) != 0;
}

/* Writes why the candidate gets no vote from this voter. Writes nothing if there is no reason. */
static void write_refusal(const struct journal *journal, size_t candidate, member_id_t id,
                          struct buf *out)
{
    size_t voter = journal_find_member(journal, id);
    if (voter == SIZE_MAX || voter == candidate) {
        return;
    }
    const struct record_member *own = &journal->record->members[candidate];
    const struct record_member *other = &journal->record->members[voter];
    const char *name = name_of(journal, voter);
    if (!journal->members[voter].running || journal->members[voter].paused) {
        buf_printf(out, "; %s %s", name,
                   journal->members[voter].running ? "is paused" : "does not run");
    } else if (!is_connected(journal, candidate, voter)) {
        buf_printf(out, "; %s is cut off from it", name);
    } else if (!config_votes(&journal->members[voter].config, id) &&
               journal_can(journal, SEES_EVENTS)) {
        buf_printf(out, "; %s does not know that it is a voter", name);
    } else if (own->durable_term == 0 || other->durable_term == 0) {
        return; /* a member reports the term of its last entry only when it writes */
    } else if (other->durable_term > own->durable_term ||
               (other->durable_term == own->durable_term && other->durable > own->durable)) {
        buf_printf(out, "; %s refuses it, because its own log is newer: entry %llu of term %llu",
                   name, (unsigned long long)other->durable,
                   (unsigned long long)other->durable_term);
    }
}

static void write_candidate(const struct journal *journal, size_t member, struct buf *out)
{
    const struct member_view *m = &journal->members[member];
    const struct record_member *own = &journal->record->members[member];
    buf_printf(out, "%s needs %zu of %zu votes", m->spec->name,
               oracle_quorum(m->config.voter_count), m->config.voter_count);
    if (journal_can(journal, SEES_EVENTS) && own->durable_term != 0) {
        buf_printf(out, ", with entry %llu of term %llu", (unsigned long long)own->durable,
                   (unsigned long long)own->durable_term);
    }
    size_t len = out->len;
    for (size_t i = 0; i < m->config.voter_count; i++) {
        write_refusal(journal, member, m->config.voters[i], out);
    }
    buf_add_str(out, out->len == len ? "; no fault separates it from a voter" : "");
}

/* Returns since when the member has applied nothing, although there was something to apply. */
static int64_t idle_since_ns(const struct journal *journal, size_t member)
{
    const struct record *record = journal->record;
    const struct member_view *m = &journal->members[member];
    int64_t appended_ns = NEVER_NS;
    for (size_t i = record->lines.count; i-- > 0;) {
        const struct record_line *line = &record->lines.items[i];
        if (line->node == m->node &&
            (strcmp(line->kind, "apply") == 0 || strcmp(line->kind, "start") == 0)) {
            return appended_ns != NEVER_NS ? appended_ns : line->time_ns;
        }
        /* Polls show no appends. */
        index_t index = line->fields.index;
        if ((strcmp(line->kind, "append") == 0 && index == m->applied + 1) ||
            (strcmp(line->kind, "apply") == 0 && index > m->applied)) {
            appended_ns = line->time_ns;
        }
    }
    return journal->zero_ns;
}

/* Writes the first step on the way of an entry that the member has not taken. */
static void write_awaited(const struct journal *journal, size_t member, size_t leader,
                          struct buf *text)
{
    const struct member_view *m = &journal->members[member];
    const struct record_member *own = &journal->record->members[member];
    if (m->paused) {
        buf_add_str(text, "it is paused");
    } else if (m->applied < m->commit) {
        buf_printf(text, "it does not apply the entries up to %llu, which it knows as committed",
                   (unsigned long long)m->commit);
    } else if (own->durable < own->last) {
        buf_printf(text, "it waits for its disk to sync the entries up to %llu",
                   (unsigned long long)own->last);
    } else if (leader == SIZE_MAX) {
        buf_add_str(text, "it waits for a leader");
    } else if (leader == member) {
        buf_printf(text, "as leader it waits for a quorum for the entries up to %llu",
                   (unsigned long long)own->last);
    } else if (!is_connected(journal, member, leader)) {
        buf_printf(text, "it is cut off from the leader %s", name_of(journal, leader));
    } else {
        buf_printf(text, "it waits for %s, whose link to it is open, and %s it as the leader",
                   name_of(journal, leader),
                   m->leader == journal->members[leader].id ? "knows" : "does not know");
    }
}

/* Names a member that is behind, and has applied nothing for an election timeout. */
static void write_idle(const struct scene *scene, size_t member, size_t leader, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct member_view *m = &journal->members[member];
    index_t last = journal->record->members[member].last;
    int64_t since_ns = idle_since_ns(journal, member);
    if ((m->applied >= journal->commit_max && m->applied >= last) || m->epoch != journal->epoch ||
        journal_now(journal) - since_ns < journal->oracle.timeouts.election_ns) {
        return;
    }
    buf_printf(out, "%s has stayed at entry %llu of %llu since ", m->spec->name,
               (unsigned long long)m->applied,
               (unsigned long long)(last > journal->commit_max ? last : journal->commit_max));
    format_time(journal, since_ns, out);
    buf_add_str(out, ": ");
    write_awaited(journal, member, leader, out);
}

static void write_running(const struct scene *scene, size_t i, size_t leader, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct member_view *m = &journal->members[i];
    if (m->stopping) {
        buf_printf(out, "%s was told to stop, and has not ended", m->spec->name);
    } else if (leader == SIZE_MAX && m->config.voter_count > 0 &&
               (m->role == OBS_CANDIDATE || m->role == OBS_PRE_CANDIDATE ||
                (config_votes(&m->config, m->id) && m->leader == 0))) {
        write_candidate(journal, i, out);
    } else if (leader != SIZE_MAX && i != leader &&
               journal->record->members[i].last + 1 < journal->record->members[leader].first) {
        buf_printf(out,
                   "%s waits for a snapshot: %s has compacted its log through entry %llu. Their "
                   "link is %s, and %s has applied nothing since ",
                   m->spec->name, name_of(journal, leader),
                   (unsigned long long)journal->record->members[leader].first - 1,
                   is_connected(journal, i, leader) ? "open" : "cut", m->spec->name);
        format_time(journal, idle_since_ns(journal, i), out);
    } else {
        write_idle(scene, i, leader, out);
    }
}

/* Names the members that the settle phase has cut off from those that it has healed, and returns
 * them. */
static uint64_t write_left_out(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    uint64_t healed = journal->settle.healed;
    uint64_t left_out = 0;
    for (size_t i = 0; i < journal->member_count && healed != 0; i++) {
        if ((healed & bit(i)) == 0 && journal->members[i].running &&
            !is_connected(journal, i, (size_t)__builtin_ctzll(healed))) {
            buf_printf(out, "%s %s",
                       left_out == 0 ? "the settle phase heals only a quorum, and leaves cut off:"
                                     : "",
                       name_of(journal, i));
            left_out |= bit(i);
        }
    }
    return left_out;
}

/* Adds the sentence in `text`, and empties that. Returns false if there is none. */
static bool add_reason(struct member_reasons *reasons, struct buf *text)
{
    if (text->len == 0) {
        return false;
    }
    *ARRAY_PUSH(text->mem, reasons->running) = buf_cstr(text);
    *text = (struct buf){.mem = text->mem};
    return true;
}

static struct member_reasons find_reasons(struct scene *scene)
{
    const struct journal *journal = scene->journal;
    size_t leader = journal_leader(journal);
    /* The faults that came after a call was due do not explain it. */
    bool later = scene->f->event < journal->engine->event ||
                 (scene->call != CALL_NONE && (scene->topic->parts & PART_STALL) == 0 &&
                  scene->f->verdict == VERDICT_STALLED && scene->time_ns < journal_now(journal));
    bool stalls =
        (scene->topic->parts & PART_STALL) != 0 ||
        (scene->f->verdict == VERDICT_STALLED && scene->f->row != rule_at(RULE_CHECK_QUORUM));
    bool is_general = (scene->topic->parts & PART_REQUESTS) != 0;
    struct buf text = {.mem = scene->mem};
    struct member_reasons reasons = {.are_later = later};
    uint64_t stuck = 0;
    uint64_t left_out = stalls && !later ? write_left_out(scene, &text) : 0;
    (void)add_reason(&reasons, &text);
    /* What became of members after a failed call does not explain it. */
    for (size_t i = 0; i < journal->member_count &&
                       (!later || (stalls && (scene->call == CALL_NONE || is_general)));
         i++) {
        const struct member_view *m = &journal->members[i];
        if (!stalls && (scene->members & bit(i)) == 0) {
            continue;
        }
        /* A member that is no voter delays no other. */
        bool matters = is_general || config_votes(&journal->newest, m->id) ||
                       (scene->f->members & bit(i)) != 0;
        if (!matters || (left_out & bit(i)) != 0) {
            continue;
        }
        if ((m->wiped || m->rejoining) && m->ever_started) {
            buf_printf(&text, "%s came back without its data: its disk was emptied or replaced",
                       m->spec->name);
            (void)add_reason(&reasons, &text);
        }
        if (m->running && stalls) {
            write_running(scene, i, leader, &text);
            if (add_reason(&reasons, &text)) {
                stuck |= bit(i);
                scene->from_ns =
                    later ? scene->from_ns : MIN(idle_since_ns(journal, i), scene->from_ns);
            }
        }
        if (m->ever_started && !m->running && !m->stopping &&
            scene->f->verdict != VERDICT_ABORTED) {
            *PUSH(scene, reasons.ended) =
                (struct ended_member){m, logged_last(scene->mem, m, LOGGED_LINES)};
        }
    }
    /* The rest of the evidence follows the members that lag behind a leader. */
    scene->members = stuck != 0 && leader != SIZE_MAX && !later ? stuck : scene->members;
    return reasons;
}

struct member_reasons scene_reasons(struct scene *scene)
{
    const struct journal *at_end = scene->journal;
    if (scene->is_past) {
        return (struct member_reasons){0}; /* the states of that time are gone */
    }
    if (scene->f->moment != NULL) {
        scene->journal = journal_at_moment(at_end, scene->f->moment, scene->mem);
    }
    const struct member_reasons reasons = find_reasons(scene);
    scene->journal = at_end;
    return reasons;
}

/* Counts the runs that provoke known bugs and try their remedies, and sums them up as one answer.
 */
#include "state_impl.h"

#include "base/sort.h"
#include "base/text.h"
#include "rules/bug.h"

#define WORKAROUND_PREFIX "avoid-"

static bool is_scenario_of(const struct bug *bug, enum trial trial, const struct scenario *s)
{
    struct slice name = slice_str(s->name);
    if (trial == TRIAL_WORKAROUND) {
        return slice_starts_with(name, WORKAROUND_PREFIX) &&
               strcmp(s->name + strlen(WORKAROUND_PREFIX), bug->name) == 0;
    }
    return bug->scenario != NULL && (slice_eq_str(name, bug->scenario) ||
                                     slice_eq_str(slice_cut(&name, '.'), bug->scenario));
}

static struct checkup_bug *bug_of(struct checkup *c, enum trial trial, const struct scenario *s)
{
    for (size_t i = 0; i < c->bugs.count; i++) {
        if (c->bugs.items[i].excluded == NULL && is_scenario_of(c->bugs.items[i].bug, trial, s)) {
            return &c->bugs.items[i];
        }
    }
    return NULL;
}

struct checkup_bug *checkup_bug_due(struct checkup *c, enum trial trial, const struct scenario *s)
{
    struct checkup_bug *b = bug_of(c, trial, s);
    if (b == NULL || b->shown[trial]) {
        return NULL;
    }
    if (trial == TRIAL_EVENT) {
        return b;
    }
    /* One lucky seed must not praise an upgrade that is known to have the bug, too. */
    bool futile = trial == TRIAL_UPGRADE && bug_affects(b->bug, c->target->programs[0].version);
    return b->shown[TRIAL_EVENT] && !futile && b->plays[trial].runs < b->plays[TRIAL_EVENT].runs
               ? b
               : NULL;
}

void checkup_count_bug(struct checkup *c, enum trial trial, const struct campaign_run *run)
{
    const struct run_summary *sum = run->summary;
    struct checkup_bug *b = bug_of(c, trial, run->s);
    struct play *play = &b->plays[trial];
    play->title = trial == TRIAL_UPGRADE
                      ? text_printf(c->mem, "Upgrade to %s.", sum->target->version)
                  : trial == TRIAL_WORKAROUND ? text_printf(c->mem, "%s", run->s->about)
                                              : b->bug->what;
    play_count_run(c, play, run);
    b->shown[trial] |= sum->match.bug == b->bug;
    for (size_t i = 0; i < sum->further_count; i++) {
        b->shown[trial] |= sum->further[i].match.bug == b->bug;
    }
}

static bool is_avoided(const struct checkup_bug *b, enum trial trial)
{
    return b->plays[trial].runs > 0 && b->plays[trial].verdict == VERDICT_PASS;
}

const char *trial_result(struct mem *mem, const struct checkup_bug *b, enum trial trial)
{
    const struct play *play = &b->plays[trial];
    if (play->runs == 0) {
        return "not simulated";
    }
    if (play->bug == NULL && play->failure != NULL) {
        return text_printf(mem, "%s (%s)", verdict_name(play->verdict), play->failure);
    }
    return b->shown[trial]        ? "shows"
           : play->bug != NULL    ? text_printf(mem, "meets %s", play->bug->name)
           : trial == TRIAL_EVENT ? "not seen"
                                  : "avoids it";
}

/* True if a later release with the same first two numbers corrects the bug. */
static bool has_patch(const struct checkup *c, const struct bug *bug)
{
    const char *version = c->profile->version;
    const char *fix = bug_fix(bug, version);
    return fix != NULL && strncmp(fix, version, strlen("3.4.")) == 0;
}

/* Returns the play that decides the status of a bug. */
static const struct play *deciding_play(const struct checkup_bug *b)
{
    for (enum trial trial = 0; trial < TRIALS; trial++) {
        if (play_has_new_failure(&b->plays[trial])) {
            return &b->plays[trial];
        }
    }
    return &b->plays[TRIAL_EVENT];
}

/* A bug that was not seen counts like one that showed, because its runs may have missed a race. */
static enum answer_status status_of(const struct checkup *c, const struct checkup_bug *b,
                                    bool accepted)
{
    const struct play *play = deciding_play(b);
    bool open = c->runs_bugs && b->bug->scenario != NULL && !b->shown[TRIAL_EVENT] &&
                (play->runs == 0 || play->unexplained);
    bool acts = b->is_likely && has_patch(c, b->bug);
    if (b->excluded != NULL) {
        return ANSWER_OK;
    }
    if (play_has_new_failure(play)) {
        return ANSWER_FAILED;
    }
    if (acts && !accepted) {
        return ANSWER_ACT;
    }
    if (open) {
        return ANSWER_UNKNOWN;
    }
    return acts ? ANSWER_ACCEPTED : ANSWER_EXPECTED;
}

static int worst_first(const void *left, const void *right, void *checkup)
{
    const struct checkup_bug *a = left;
    const struct checkup_bug *b = right;
    int order = (int)status_of(checkup, b, false) - (int)status_of(checkup, a, false);
    return order != 0 ? order : (int)b->impact - (int)a->impact;
}

static void sum_remedies(const struct checkup *c, struct play *remedy)
{
    size_t played[TRIALS] = {0};
    size_t avoided[TRIALS] = {0};
    for (size_t i = 0; i < c->bugs.count; i++) {
        for (enum trial trial = TRIAL_WORKAROUND; trial < TRIALS; trial++) {
            played[trial] += c->bugs.items[i].plays[trial].runs > 0;
            avoided[trial] += is_avoided(&c->bugs.items[i], trial);
        }
    }
    remedy->name = "known-bugs-remedy";
    remedy->title = "workarounds";
    remedy->runs = avoided[TRIAL_WORKAROUND] + avoided[TRIAL_UPGRADE];
    remedy->finding =
        text_printf(c->mem, "%zu of %zu avoid their bug in its scenario, %s",
                    avoided[TRIAL_WORKAROUND], played[TRIAL_WORKAROUND],
                    c->target->program_count == 0
                        ? "--program new=PATH simulates an upgrade"
                        : text_printf(c->mem, "%s avoids %zu", c->target->programs[0].version,
                                      avoided[TRIAL_UPGRADE]));
}

void bugs_answer(struct checkup *c, struct answer *a)
{
    size_t possible = 0;
    size_t shown = 0;
    size_t patched = 0;
    struct buf urgent = {.mem = c->mem};
    struct buf unfixed = {.mem = c->mem};
    const char *fix = NULL;
    const char *trouble = "";
    sort_stable(c->bugs.items, c->bugs.count, sizeof(c->bugs.items[0]), worst_first, c, c->mem);
    for (size_t i = 0; i < c->bugs.count; i++) {
        const struct checkup_bug *b = &c->bugs.items[i];
        const struct play *play = deciding_play(b);
        enum answer_status status = status_of(c, b, a->accepted);
        possible += b->excluded == NULL;
        patched += b->excluded == NULL && has_patch(c, b->bug);
        shown += b->shown[TRIAL_EVENT];
        a->event.runs += b->plays[TRIAL_EVENT].runs;
        if (status_of(c, b, false) == ANSWER_ACT) {
            const char *own_fix = bug_fix(b->bug, c->profile->version);
            fix = fix == NULL || version_is_before(fix, own_fix) ? own_fix : fix;
            buf_printf(&urgent, "%s%s", text_comma(urgent.len), b->bug->name);
        } else if (b->is_likely && b->excluded == NULL && !has_patch(c, b->bug)) {
            buf_printf(&unfixed, "%s%s", text_comma(unfixed.len), b->bug->name);
        }
        if (status > a->status) {
            a->status = status;
            a->event.command = play->command;
            a->event.verdict = play->verdict;
            a->event.failure = play->failure;
            a->event.bug = play->bug;
            trouble = status == ANSWER_FAILED || status == ANSWER_UNKNOWN
                          ? text_printf(c->mem, "%s: %s. ", b->bug->name,
                                        trial_result(c->mem, b, (enum trial)(play - b->plays)))
                          : "";
        }
    }
    struct buf text = {.mem = c->mem};
    buf_printf(&text, "%setcd %.20s has %zu known bugs that your files do not rule out", trouble,
               c->profile->version, possible);
    if (c->runs_bugs) {
        buf_printf(&text, " (%zu reproduced)", shown);
        sum_remedies(c, &a->remedy);
    }
    buf_printf(&text, "; patch releases fix %zu. ", patched);
    if (fix != NULL) {
        buf_printf(&text, "Your ordinary use can trigger %s: upgrade to %s or later",
                   buf_cstr(&urgent), fix);
        advise_upgrade(&a->runbook,
                       text_printf(c->mem, "the latest patch release, at least %s,", fix));
        advice_finish(&a->runbook);
    } else {
        buf_add_str(&text, "None of those is likely with the use that the files show");
    }
    if (unfixed.len > 0) {
        buf_printf(&text, ". No patch release fixes %s, which your use can trigger",
                   buf_cstr(&unfixed));
    }
    a->event.finding = buf_cstr(&text);
}

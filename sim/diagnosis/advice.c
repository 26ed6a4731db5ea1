/* Advice from what is already known about a failure. */
#include "diagnosis/advice.h"

#include <ctype.h>

#include "base/each.h"
#include "journal/endpoints.h"
#include "rules/remedy.h"
#include "rules/table.h"
#include "scenario/command.h"
#include "scene.h"

#define ADVICE_MAX 260 /* bytes, beyond which no further sentence is added */

/* Appends a sentence, unless it is empty, or the advice would become too long. */
static void add_sentence(struct buf *out, const char *text)
{
    if (*text == '\0' || (out->len > 0 && out->len + strlen(text) > ADVICE_MAX)) {
        return;
    }
    const bool is_word = strspn(text, "abcdefghijklmnopqrstuvwxyz") == strcspn(text, " ,") &&
                         !slice_starts_with(slice_str(text), "etcd");
    /* A full stop would be pasted with the value of a final option. */
    const char *last_word = strrchr(text, ' ');
    const bool needs_stop = strchr(".?", text[strlen(text) - 1]) == NULL &&
                            (last_word == NULL || strchr(last_word, '=') == NULL);
    buf_printf(out, "%s%c%s%s", out->len > 0 ? " " : "",
               is_word && out->len > 0 ? toupper(*text) : *text, text + 1, needs_stop ? "." : "");
}

static void add_fix(const struct bug_match *match, struct buf *out)
{
    const char *fix = bug_fix(match->bug, match->version);
    if (fix != NULL) {
        const bool skips = etcd_minor(fix) > etcd_minor(match->version) + 1;
        buf_printf(out, "Upgrade to etcd %s, which has the fix%s.", fix,
                   skips ? ", one minor version at a time" : "");
    }
    add_sentence(out, match->bug->workaround != NULL ? match->bug->workaround : "");
}

static void add_unsynced(const struct journal *journal, struct buf *out)
{
    const char *flag = journal->system->no_fsync_flag;
    uint64_t unsynced = 0;
    for (size_t i = 0; i < journal->member_count && flag != NULL; i++) {
        const struct member_view *m = &journal->members[i];
        const char *value = member_view_flag(m, &journal->s->flags, flag);
        const bool is_set = value != NULL && strspn(value, "1tT") > 0; /* as Go reads a switch */
        unsynced |= is_set && (m->spec->listed || m->running) ? bit(i) : 0;
    }
    if (unsynced != 0) {
        format_members(journal, unsynced, out);
        buf_printf(out, " ran with --%s, which gives up durability. Remove that flag.", flag);
    }
}

/* Errors ----------------------------------------------------------------------------------------*/

static bool expects_its_error(const struct scene *scene, const char *error)
{
    for (size_t i = 0; scene->step != NULL && i < scene->step->expect.errors.count; i++) {
        if (strstr(error, scene->step->expect.errors.items[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns the texts in which the failure quotes what clients got, without what was expected. */
static const char *client_errors(const struct scene *scene)
{
    const struct failure *f = scene->f;
    if (f->command != NULL && scene->instance == NULL) {
        return f->command_error != NULL && !expects_its_error(scene, f->command_error)
                   ? f->command_error
                   : "";
    }
    const struct slice got =
        f->layout.got != 0 ? reason_line(f->text, f->layout.got) : slice_str("");
    return text_printf(scene->mem, "%s\n%s\n%s\n%s\n%s", f->what, f->log == NULL ? f->details : "",
                       text_copy_slice(scene->mem, got), f->why,
                       scene->origin.why != NULL ? scene->origin.why : "");
}

static unsigned premises_of(const struct scene *scene, const struct voter_states *voters)
{
    const struct ctl_action *ctl = scene->f->command_error != NULL ? scene->f->command : NULL;
    unsigned premises = scene->instance != NULL ? PREMISE_APPLICATION : 0;
    premises |= ctl != NULL && ctl_action_is(ctl, "member", "add") ? PREMISE_ADDS : 0;
    premises |= ctl != NULL && ctl_action_is(ctl, "member", "remove") ? PREMISE_REMOVES : 0;
    premises |= ctl != NULL && ctl_action_is(ctl, "defrag", NULL) ? PREMISE_DEFRAGMENTS : 0;
    premises |= ctl == NULL || !ctl_action_is(ctl, "compaction", NULL) ? PREMISE_READS : 0;
    /* Only a command has one time at which it got the error. */
    premises |= ctl != NULL && voters->absent == 0 ? PREMISE_ALL_VOTERS : 0;
    premises |= voters->absent != 0 && voters->has_quorum ? PREMISE_ABSENT_VOTER : 0;
    premises |=
        voters->unstarted != 0 && voters->unstarted == voters->absent ? PREMISE_UNSTARTED_VOTER : 0;
    ARRAY_EACH (epoch, scene->journal->epochs) {
        const bool is_later =
            epoch != scene->journal->epochs.items && epoch->time_ns <= scene->failed_ns;
        premises |= is_later ? PREMISE_RESTORED : 0;
    }
    return premises;
}

static void add_question(const struct log_symptom *symptom, struct buf *out)
{
    if (symptom != NULL && *symptom->questions != '\0') {
        add_sentence(out, text_printf(out->mem, "See `quorate explain '%s'`", symptom->words));
    }
}

void scene_write_remedy(const struct scene *scene, const char *text, uint64_t members,
                        struct buf *out)
{
    struct buf names = {.mem = scene->mem};
    format_members(scene->journal, members, &names);
    buf_add_str(out, scenario_replace(scene->mem, text, "@", buf_cstr(&names)));
}

static void add_remedy(const struct scene *scene, struct buf *out)
{
    const struct voter_states voters = voter_states_at(scene->journal, scene->origin.from_ns);
    const struct slice errors = slice_str(client_errors(scene));
    const struct remedy *remedy = remedy_of(errors, premises_of(scene, &voters));
    if (remedy == NULL) {
        return;
    }
    scene_write_remedy(scene, remedy->text, voters.absent, out);
    if ((remedy->premises & PREMISE_APPLICATION) == 0) {
        add_question(log_symptom_of(slice_str(remedy->words)), out);
    }
}

/* Returns the symptom in the last words of a member that has exited; NULL: they have none. */
static const struct log_symptom *logged_symptom(const struct scene *scene)
{
    const struct failure *f = scene->f;
    const bool is_store = f->exited != NULL && f->exited->final_lines != NULL;
    const bool is_misleading = f->match.bug != NULL && !f->match.bug->hazard;
    if (f->log == NULL || is_store || is_misleading) {
        return NULL;
    }
    /* A removed member shuts down in order, so its reason is not among the last lines. */
    const struct journal *journal = scene->journal;
    const char *earlier =
        scene->step != NULL ? journal->steps[scene->step - journal->s->steps].output : NULL;
    for (struct slice rest = slice_str(earlier != NULL ? earlier : ""); rest.len > 0;) {
        const struct log_symptom *symptom = log_symptom_of(slice_cut(&rest, '\n'));
        if (symptom != NULL && symptom->sign == SIGN_REMOVED) {
            return symptom;
        }
    }
    const struct log_symptom *last = log_symptom_of(slice_str(f->log));
    return last != NULL && last->sign != SIGN_NONE && last->sign < SIGN_FATAL_END ? last : NULL;
}

const struct log_cause *scene_logged_cause(const struct scene *scene)
{
    const struct log_symptom *symptom = logged_symptom(scene);
    return symptom != NULL ? log_cause_of(symptom->sign) : NULL;
}

const struct log_cause *scene_error_cause(const struct scene *scene)
{
    const char *error = scene->f->command != NULL ? client_errors(scene) : "";
    const struct log_symptom *symptom = log_symptom_of(slice_str(error));
    const bool is_alarm =
        symptom != NULL && (symptom->sign == SIGN_QUOTA || symptom->sign == SIGN_CORRUPT_ALARM);
    return is_alarm ? log_cause_of(symptom->sign) : NULL;
}

static void add_logged_fix(const struct scene *scene, struct buf *out)
{
    const struct log_cause *cause = scene_logged_cause(scene);
    if (cause != NULL && __builtin_popcountll(scene->origin.members) == 1) {
        buf_add_str(out, "On ");
        format_members(scene->journal, scene->origin.members, out);
        buf_printf(out, ", %s.", cause->fix);
        add_question(logged_symptom(scene), out);
    }
}

const char *scene_advice(const struct scene *scene, const struct tcp_story *tcp)
{
    const struct failure *f = scene->f;
    const bool is_unsafe = f->verdict == VERDICT_UNSAFE;
    struct buf out = {.mem = scene->mem};
    if (scene->wrong_response != NULL) {
        return diagnosis_of(scene->journal, scene->wrong_response)->advice;
    }
    if (f->match.bug != NULL) {
        add_fix(&f->match, &out);
    }
    const struct log_symptom *logged = logged_symptom(scene);
    const bool has_bad_data =
        logged != NULL &&
        (logged->sign == SIGN_DATA_LOST || logged->sign == SIGN_WAL_CORRUPT ||
         logged->sign == SIGN_DATABASE_CORRUPT || logged->sign == SIGN_DATABASE_DIFFERS);
    if (out.len == 0 && (is_unsafe || has_bad_data)) {
        add_unsynced(scene->journal, &out);
    }
    const char *lesson = scene_lesson(scene).advice;
    add_sentence(&out, out.len == 0 && lesson != NULL ? lesson : "");
    if (out.len == 0 && *f->advice == '\0') {
        add_logged_fix(scene, &out);
    }
    if (out.len == 0 && !is_unsafe && f->exited == NULL) {
        add_remedy(scene, &out);
    }
    if (out.len == 0 && (*f->advice == '\0' || scene->instance != NULL)) {
        scene_advise_on_fault(scene, &out);
    }
    add_sentence(&out, out.len == 0 && scene->origin.advice != NULL ? scene->origin.advice : "");
    /* A checker that knows the cause has the better advice. */
    if (*f->why != '\0') {
        add_sentence(&out, f->advice);
        add_sentence(&out, tcp->is_major ? tcp->whole : "");
    } else if (lesson == NULL) {
        add_sentence(&out, tcp->advice);
        add_sentence(&out, f->advice);
    }
    return buf_cstr(&out);
}

/* Runs that pass --------------------------------------------------------------------------------*/

static bool started_in_timeline(const struct journal *journal, size_t member)
{
    const struct oracle_sample *last = journal_sample_at(journal, journal->end_ns - 1);
    bool started = last != NULL && (last->ever_started & bit(member)) != 0;
    /* The last step and the settle phase start members at the same instant. */
    for (size_t i = 0; i < journal->s->step_count; i++) {
        started |= journal->s->steps[i].action.kind == ACTION_START &&
                   (journal->steps[i].victims & bit(member)) != 0;
    }
    return started;
}

/* Explains a stall whose cause is a voter that had not been started yet. */
static const char *unstarted_voter_lesson(const struct journal *journal, struct mem *mem)
{
    for (size_t i = 0; i < journal->oracle.samples.count; i++) {
        const struct oracle_sample *sample = &journal->oracle.samples.items[i];
        if (sample->time_ns < journal->zero_ns || sample->answer.writes != ORACLE_NEVER) {
            continue;
        }
        for (size_t v = 0; v < sample->newest.voter_count; v++) {
            size_t k = journal_find_member(journal, sample->newest.voters[v]);
            if (k != SIZE_MAX && !journal->s->members[k].listed &&
                (sample->ever_started & bit(k)) == 0) {
                struct buf text = {.mem = mem};
                buf_add_str(
                    &text, "A member counts from the commit of `member add`, not from its start. ");
                buf_printf(&text,
                           started_in_timeline(journal, k)
                               ? "Add %s with --learner and promote it later, so that writes need "
                                 "not wait for it."
                               : "To recover without losing data, start %s with the settings that "
                                 "the command printed.",
                           journal->members[k].spec->name);
                return buf_cstr(&text);
            }
        }
    }
    return "";
}

const char *diagnosis_advice(const struct journal *journal, const struct failure *f,
                             struct mem *mem)
{
    if (f != NULL) {
        return diagnosis_of(journal, f)->advice;
    }
    return journal->failures.count == 0 && !journal->cut_short
               ? unstarted_voter_lesson(journal, mem)
               : "";
}

/* Tries the patterns of `never`, `sometimes`, `finally` and `printed` on the lines of instances,
 * and those of `printed` also on the logs of members. */
#include <ctype.h>

#include "apps_impl.h"
#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "journal/rule_results.h"
#include "steps/steps_impl.h"
#include "timeline/instances.h"

/* Time that a run continues after a line matches `never`, to capture a whole traceback. */
#define SEQUEL_NS (20 * MS_NS)
/* Time from that failure to the end of the run, in which its consequences can show. */
#define ENDING_NS (2 * SEC_NS)
/* A date and a time at the start of a line, with what separates them from the message. */
#define TIMESTAMP "^\\[?[-0-9/ T]*[0-9]{2}:[0-9]{2}:[0-9]{2}[-+0-9.,:Z]*]?[- :|\t]+"

static regex_t *compile(struct timeline *t, const char *const *patterns, size_t count)
{
    regex_t *compiled = mem_zalloc(t->mem, count + 1, sizeof(compiled[0]));
    for (size_t i = 0; i < count; i++) {
        int err = regcomp(&compiled[i], patterns[i], REG_EXTENDED | REG_NOSUB);
        ASSERT(err == 0);
    }
    return compiled;
}

static bool matches(const regex_t *pattern, const char *line)
{
    return regexec(pattern, line, 0, NULL, 0) == 0;
}

void app_checks_make(struct timeline *t)
{
    struct app_checks *checks = t->app_checks = mem_zalloc(t->mem, 1, sizeof(*checks));
    checks->patterns = mem_zalloc(t->mem, t->s->app_count + 1, sizeof(checks->patterns[0]));
    map_init(&checks->goals, t->mem);
    const int err = regcomp(&checks->timestamp, TIMESTAMP, REG_EXTENDED);
    ASSERT(err == 0);
    for (size_t k = 0; k < t->s->app_count; k++) {
        const struct app_spec *app = &t->s->apps[k];
        for (enum app_check check = 0; check < APP_CHECKS; check++) {
            checks->patterns[k].of[check] =
                compile(t, app->checks[check].items, app->checks[check].count);
        }
        checks->patterns[k].first_goal = t->journal->goals.count;
        for (size_t i = 0; i < app->checks[APP_SOMETIMES].count; i++) {
            *PUSH(t, t->journal->goals) = (struct app_goal){
                .name = text_printf(t->journal->mem, "%s prints \"%s\"", app->name,
                                    app->checks[APP_SOMETIMES].items[i])};
        }
    }
}

void app_checks_free(struct timeline *t)
{
    for (size_t k = 0; k < t->s->app_count; k++) {
        for (enum app_check check = 0; check < APP_CHECKS; check++) {
            for (size_t i = 0; i < t->s->apps[k].checks[check].count; i++) {
                regfree(&t->app_checks->patterns[k].of[check][i]);
            }
        }
    }
    for (size_t i = 0; i < t->app_checks->awaited.count; i++) {
        regfree(t->app_checks->awaited.items[i].pattern);
    }
    regfree(&t->app_checks->timestamp);
}

void app_checks_give_up(struct timeline *t, const char *what, const char *text, const char *advice)
{
    if (!journal_has_failure(t->journal, rule_at(RULE_APPLICATION_DECIDED), what)) {
        rule_broken(t->journal, RULE_APPLICATION_DECIDED,
                    (struct breach){.text = text, .advice = advice, .place = what});
    }
}

/* Conditions ------------------------------------------------------------------------------------*/

static struct awaited_line *awaited_line_of(struct timeline *t, const struct predicate *p)
{
    struct app_checks *checks = t->app_checks;
    for (size_t i = 0; i < checks->awaited.count; i++) {
        if (checks->awaited.items[i].predicate == p) {
            return &checks->awaited.items[i];
        }
    }
    struct awaited_line *added = PUSH(t, checks->awaited);
    *added = (struct awaited_line){p, compile(t, &p->pattern, 1), NEVER_NS};
    return added;
}

void printed_reset(struct timeline *t, const struct predicate *p)
{
    if (p != NULL && p->op == PRED_PRINTED) {
        awaited_line_of(t, p)->printed_ns = NEVER_NS;
    } else if (p != NULL) {
        printed_reset(t, p->a);
        printed_reset(t, p->b);
    }
}

void printed_forget(struct timeline *t, const struct predicate *p)
{
    if (p != NULL && p->op == PRED_PRINTED) {
        struct awaited_line *awaited = awaited_line_of(t, p);
        regfree(awaited->pattern);
        *awaited = t->app_checks->awaited.items[--t->app_checks->awaited.count];
    } else if (p != NULL) {
        printed_forget(t, p->a);
        printed_forget(t, p->b);
    }
}

bool printed_since(struct timeline *t, const struct predicate *p, int64_t since_ns)
{
    int64_t printed_ns = awaited_line_of(t, p)->printed_ns;
    return printed_ns != NEVER_NS && printed_ns >= since_ns;
}

static void read_awaited(struct timeline *t, uint64_t members, uint64_t instances, const char *line)
{
    for (size_t i = 0; i < t->app_checks->awaited.count; i++) {
        struct awaited_line *awaited = &t->app_checks->awaited.items[i];
        const struct who *who = &awaited->predicate->who;
        const uint64_t meant = who_is_instance(who) ? instance_resolve(t, who) & instances
                                                    : who_resolve(t, who) & members;
        if (meant != 0 && matches(awaited->pattern, line)) {
            awaited->printed_ns = journal_now(t->journal);
            t->changed = true;
        }
    }
}

void printed_note_member(struct timeline *t, const struct member *m, const char *line)
{
    read_awaited(t, bit(m->index), 0, line);
}

/* Checks ----------------------------------------------------------------------------------------*/

/* A match of `never` does not end a run with a history, which may show a worse failure. */
static bool has_history(const struct scenario *s)
{
    for (size_t k = 0; k < s->app_count; k++) {
        if (s->apps[k].history) {
            return true;
        }
    }
    return false;
}

/* Ends the timeline, or a later wait for an application. The cluster is still checked. */
static void on_ending(struct engine_event *event)
{
    struct app_checks *checks = container_of(event, struct app_checks, ending);
    struct timeline *t = checks->timeline;
    bool is_in_timeline = t->journal->end_ns == 0;
    bool awaits_command = t->awaits_application && t->application->task->state == TASK_RUNNING;
    checks->has_ended_run = true;
    t->journal->timeline_incomplete |= is_in_timeline;
    t->journal->stopping |= is_in_timeline || awaits_command || checks->awaits_finally;
}

void app_checks_flush(struct timeline *t)
{
    struct app_checks *checks = t->app_checks;
    struct instance *instance = checks->forbidden.instance;
    struct buf place = {.mem = t->mem};
    if (instance == NULL) {
        return;
    }
    checks->forbidden.instance = NULL;
    engine_cancel(t->engine, &checks->forbidden.due);
    buf_printf(&place, "%s/", instance->app->name);
    fingerprint_add_words(slice_str(checks->forbidden.pattern), &place);
    const char *text =
        text_printf(t->journal->mem, "%s printed a line that matches \"%s\" of `never`\n%s",
                    instance->spec->name, checks->forbidden.pattern, checks->forbidden.line);
    rule_broken(t->journal, RULE_APPLICATION_NEVER,
                (struct breach){.text = text,
                                .instance = instance->spec->name,
                                .tail = app_process_tail(&instance->process),
                                .place = buf_cstr(&place),
                                .origin = {.to_ns = checks->forbidden.time_ns}});
    if (!engine_is_set(&checks->ending) && !checks->has_ended_run && !has_history(t->s)) {
        checks->timeline = t;
        checks->ending = (struct engine_event){.run = on_ending, .kind = ENGINE_STEP};
        engine_set(t->engine, &checks->ending, journal_now(t->journal) + ENDING_NS);
    }
}

static void on_sequel_over(struct engine_event *event)
{
    app_checks_flush(container_of(event, struct app_checks, forbidden.due)
                         ->forbidden.instance->process.timeline);
}

static void note_forbidden(struct instance *instance, const char *pattern, const char *line)
{
    struct timeline *t = instance->process.timeline;
    struct app_checks *checks = t->app_checks;
    app_checks_flush(t);
    checks->forbidden.instance = instance;
    checks->forbidden.pattern = pattern;
    checks->forbidden.time_ns = journal_now(t->journal);
    checks->forbidden.line = app_shown(t, slice_str(line));
    checks->forbidden.due = (struct engine_event){.run = on_sequel_over, .kind = ENGINE_STEP};
    engine_set(t->engine, &checks->forbidden.due, journal_now(t->journal) + SEQUEL_NS);
    journal_add_row(t->journal, ROW_PLAIN, instance->spec->name,
                    text_printf(t->journal->mem, "matches `never`: %s", checks->forbidden.line));
}

/* True if the pattern anchors a word, as in ^ERROR, ^(a|b) or ^\[ERROR. */
static bool anchors_word(const char *pattern)
{
    for (const char *at = strchr(pattern, '^'); at != NULL; at = strchr(at + 1, '^')) {
        const char *word = at + 1 + strspn(at + 1, "(");
        word += slice_starts_with(slice_str(word), "\\[") ? 2 : 0;
        if (isalpha((unsigned char)*word) && (at == pattern || at[-1] != '[')) {
            return true;
        }
    }
    return false;
}

static bool matches_after_timestamp(struct timeline *t, const regex_t *pattern, const char *line)
{
    regmatch_t stamp;
    return regexec(&t->app_checks->timestamp, line, 1, &stamp, 0) == 0 &&
           matches(pattern, line + stamp.rm_eo);
}

static void note_missed_line(struct instance *instance, const char *pattern, const char *line)
{
    struct timeline *t = instance->process.timeline;
    app_checks_give_up(
        t, "anchored",
        text_printf(t->journal->mem,
                    "\"%s\" of `never` misses this line of %s only because of its timestamp\n%s",
                    pattern, instance->spec->name, app_shown(t, slice_str(line))),
        "write (^| ) in place of the ^ in the pattern");
}

void app_checks_note_unread(struct timeline *t)
{
    for (size_t k = 0; k < t->s->app_count; k++) {
        const struct app_spec *app = &t->s->apps[k];
        if (app->checks[APP_NEVER].count > 0 && !t->app_checks->patterns[k].has_read_line) {
            journal_add_caveat_at(
                t->journal, CAVEAT_NO_OUTPUT, app->at.line,
                text_printf(t->journal->mem,
                            "%s has printed no line, so `never` has checked nothing", app->name));
        }
    }
}

void app_checks_read(struct instance *instance, const char *line)
{
    struct timeline *t = instance->process.timeline;
    const struct pattern_list *lists = instance->app->checks;
    struct app_patterns *patterns = &t->app_checks->patterns[instance->spec->app];
    if (!patterns->has_read_line) {
        patterns->has_read_line = true;
        instances_look(t);
    }
    for (size_t i = 0; i < lists[APP_NEVER].count; i++) {
        if ((patterns->broken & bit(i)) != 0) {
            continue;
        }
        if (matches(&patterns->of[APP_NEVER][i], line)) {
            patterns->broken |= bit(i);
            note_forbidden(instance, lists[APP_NEVER].items[i], line);
        } else if ((patterns->missed & bit(i)) == 0 && anchors_word(lists[APP_NEVER].items[i]) &&
                   matches_after_timestamp(t, &patterns->of[APP_NEVER][i], line)) {
            patterns->missed |= bit(i);
            note_missed_line(instance, lists[APP_NEVER].items[i], line);
        } else {
            rule_held(t->journal, RULE_APPLICATION_NEVER);
        }
    }
    for (size_t i = 0; i < lists[APP_SOMETIMES].count; i++) {
        struct app_goal *goal = &t->journal->goals.items[patterns->first_goal + i];
        goal->reached = goal->reached || matches(&patterns->of[APP_SOMETIMES][i], line);
    }
    for (size_t i = 0; i < lists[APP_FINALLY].count; i++) {
        if ((instance->finally_left & bit(i)) != 0 &&
            matches(&patterns->of[APP_FINALLY][i], line)) {
            instance->finally_left &= ~bit(i);
            rule_met(t->journal, RULE_APPLICATION_FINALLY, instance->app->at,
                     text_printf(t->journal->mem, "\"%s\" of `finally` for %s",
                                 lists[APP_FINALLY].items[i], instance->spec->name),
                     "printed after the faults");
            journal_add_row(t->journal, ROW_PLAIN, instance->spec->name,
                            text_printf(t->journal->mem, "matches `finally`: %s",
                                        app_shown(t, slice_str(line))));
            instances_look(t);
        }
    }
    read_awaited(t, 0, bit((size_t)(instance - t->instances)), line);
}

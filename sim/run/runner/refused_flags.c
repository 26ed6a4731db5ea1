/* Finds flags in a scenario that quorated refuses, before the run. Each member is started once in a
 * separate world and runs until it has read its flags. If it refuses them, its own error message is
 * reported. */
#include "run.h"

#include "base/text.h"
#include "scenario/service_addresses.h"
#include "server/flags.h"

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || c == '-';
}

/* True if the text contains the flag with its hyphen, as in "-pre-vote: parse error". */
static bool names_flag(const char *text, const char *name)
{
    size_t len = strlen(name);
    for (const char *at = strstr(text, name); at != NULL; at = strstr(at + 1, name)) {
        if (at > text && at[-1] == '-' && !is_letter(at[len])) {
            return true;
        }
    }
    return false;
}

static const struct flag *find_named(const struct flag_list *list, const char *text)
{
    for (size_t i = list->count; i > 0; i--) {
        if (names_flag(text, list->items[i - 1].name)) {
            return &list->items[i - 1];
        }
    }
    return NULL;
}

/* Returns the help text of a flag whose value the server could not parse, after a separator. */
static const char *help_for(struct run *run, const struct flag *flag, const char *why)
{
    for (size_t i = 0;
         flag != NULL && strstr(why, "invalid value") != NULL && server_flag_name(i) != NULL; i++) {
        if (strcmp(server_flag_name(i), flag->name) == 0) {
            return text_printf(run->journal->mem, ". %s", server_flag_text(i));
        }
    }
    return "";
}

static size_t tell_refusal(struct run *run, const struct member *m, const struct action *action,
                           struct buf *out)
{
    struct slice printed = task_output(m->node, ENV_STDERR);
    ptrdiff_t end = slice_find(printed, '\n');
    const char *why =
        text_copy_slice(run->journal->mem, end < 0 ? printed : slice_of(printed.ptr, (size_t)end));
    const struct flag *flag = action != NULL ? find_named(&action->flags, why) : NULL;
    struct position at = action != NULL ? action->at : m->spec->at;
    flag = flag != NULL ? flag : find_named(&m->spec->flags, why);
    flag = flag != NULL ? flag : find_named(&run->s->flags, why);
    at = flag != NULL ? flag->at : at;
    const char *line =
        text_printf(run->journal->mem, "%s:%d:%d: quorated refuses its flags: %s%s\n", run->s->path,
                    at.line, at.column, why, help_for(run, flag, why));
    /* The same flag may apply to several members and steps: it is reported once. */
    return text_add_once(out, line) ? 1 : 0;
}

static size_t try_flags(struct run *run, struct member *m, const struct action *action,
                        struct buf *out)
{
    size_t refused = 0;
    if (m->host == NULL || !timeline_start_member(run->timeline, m, action)) {
        return 0;
    }
    (void)platform_advance(run->platform, journal_now(run->journal), UINT64_MAX);
    if (m->node->state == TASK_EXITED && m->node->exit_code != 0) {
        refused = tell_refusal(run, m, action, out);
    }
    task_signal(m->node, SIGNAL_KILL);
    m->view->running = false;
    return refused;
}

/* True if the simulator cannot make the scenario's machines; target_refusals says why. */
static bool has_shared_address(const struct scenario *s)
{
    bool is_shared = false;
    for (size_t i = 0; i < s->member_count; i++) {
        is_shared |= s->members[i].startable && scenario_service_at(s, s->members[i].host) != NULL;
    }
    return is_shared;
}

static size_t check_flags(const struct scenario *s, bool all, struct buf *mistakes)
{
    if (has_shared_address(s)) {
        return 0;
    }
    struct run_options options = run_options_default(1);
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct scenario plain = *s;
    scenario_set_tls(&plain, TLS_NOWHERE, mem_pool_mem(pool));
    struct run *run = run_new(&plain, &options);
    size_t refused = 0;
    run->engine->watch = NULL;
    run->journal->phase = RUN_OVER; /* in this phase no event is checked */
    for (size_t i = 0; i < run->journal->member_count; i++) {
        struct member *m = &run->timeline->members[i];
        refused += all || m->spec->listed ? try_flags(run, m, NULL, mistakes) : 0;
    }
    for (size_t i = 0; i < s->step_count && all; i++) {
        const struct step *step = &s->steps[i];
        /* A start with expectations may test that a flag is refused. */
        if (step->action.flags.count > 0 && !step->expect.present) {
            const struct who *who = &step->action.who.items[0];
            refused +=
                try_flags(run, &run->timeline->members[who->kind == WHO_MEMBER ? who->member : 0],
                          &step->action, mistakes);
        }
    }
    run_free(run);
    mem_pool_free(pool);
    return refused;
}

size_t run_check_flags(const struct scenario *s, struct buf *mistakes)
{
    return check_flags(s, true, mistakes);
}

size_t run_check_warm_up(const struct scenario *cases, struct buf *mistakes)
{
    size_t refused = 0;
    for (const struct scenario *s = cases; s != NULL; s = s->next) {
        refused += s->cold ? 0 : check_flags(s, false, mistakes);
    }
    return refused;
}

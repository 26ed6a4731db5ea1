/* Steps that come as text during a run, from a person or from an application.
 *
 * "crash: leader, for: 2s" is parsed as the last step of a file that has the run's members, and
 * those earlier steps to which it may refer. Then it is added to the run. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "run.h"
#include "scenario/command.h"

#define KEPT_MAX 200 /* steps in that file, which is parsed again for each new one */

struct added_steps {
    struct buf file;
    ARRAY(size_t) kept;              /* for each step of the file: its index in the run */
    ARRAY(struct scenario *) parsed; /* for each added step: the owner of its memory */
};

/* Appends the member with the parts of its URLs, because the flags of a step may contain them. */
static void add_member(const struct member_spec *m, size_t index, struct buf *file)
{
    /* One that cannot start may share its address with another, which a file must not say. */
    if (!m->startable) {
        buf_printf(file, "  %s: {peer: \"0.0.0.%zu:2380\"}\n", m->name, index + 1);
        return;
    }
    const char *host = scenario_url_host(m->host, file->mem);
    buf_printf(file, "  %s: {peer: \"%s:%d\"", m->name, host, (int)m->peer_port);
    if (m->client_port != m->peer_port) { /* `member add` may take the default port of clients */
        buf_printf(file, ", client: \"%s:%d\"", host, (int)m->client_port);
    }
    if (m->dns_name != NULL) {
        buf_printf(file, ", name: \"%s\"", m->dns_name);
    }
    buf_add_str(file, "}\n");
}

static void begin_file(const struct scenario *s, struct buf *file)
{
    buf_add_str(file, "version: 2\nscenario: added\n");
    if (s->tls != TLS_NOWHERE) {
        buf_printf(file, "tls: %s\n", s->tls == TLS_ALL || s->has_tls_port ? "true" : "members");
    }
    buf_add_str(file, s->listed_count > 0 ? "members:\n" : "members: []\n");
    for (size_t i = 0; i < s->member_count; i++) {
        buf_add_str(file, i == s->listed_count ? "spares:\n" : "");
        add_member(&s->members[i], i, file);
    }
    buf_add_str(file, s->site_count > 0 ? "sites:\n" : "");
    for (size_t i = 0; i < s->site_count; i++) {
        const char *separator = "";
        buf_printf(file, "  %s: [", s->sites[i].name);
        for (size_t k = 0; k < s->member_count; k++) {
            if (s->members[k].site == i) {
                buf_printf(file, "%s%s", separator, s->members[k].name);
                separator = ", ";
            }
        }
        buf_add_str(file, "]\n");
    }
    buf_add_str(file, s->app_count > 0 ? "apps:\n" : "");
    for (size_t i = 0; i < s->app_count; i++) {
        buf_printf(file, "  %s: {instances: %llu%s}\n", s->apps[i].name,
                   (unsigned long long)s->apps[i].count,
                   s->apps[i].patterns[SIGN_LEADS] != NULL ? ", leads: any" : "");
    }
    if (s->control) {
        buf_printf(file, "control: true\nuntil: %lldms\n", (long long)(s->until_ns / MS_NS + 1));
    }
    buf_add_str(file, "timeline:\n");
}

/* True if a later step may refer to this one, or needs the member that it adds. */
static bool is_kept(const struct step *step)
{
    const struct ctl_action *ctl = &step->action.ctl;
    return step->label != NULL || ctl->host != NULL || ctl_action_is(ctl, "member", "add");
}

static bool awaits_line(const struct predicate *p)
{
    return p != NULL && (p->op == PRED_PRINTED || awaits_line(p->a) || awaits_line(p->b));
}

/* True if the step moves its member to an address that another machine has, or has had. */
static bool takes_used_address(const struct run *run, const struct action *a)
{
    if (a->address == NULL) {
        return false;
    }
    const size_t member = a->who.items[0].member;
    const struct machine *owner = machine_find(run->platform, a->address);
    bool is_used = owner != NULL && owner != run->timeline->members[member].host;
    for (size_t i = 0; i < run->s->step_count; i++) {
        const struct action *other = &run->s->steps[i].action;
        const struct step_record *record = &run->journal->steps[i];
        const bool was_skipped = record->phase == STEP_FINISHED && record->fired_ns == NEVER_NS;
        is_used |= other->address != NULL && !was_skipped && other->who.items[0].member != member &&
                   strcmp(other->address, a->address) == 0;
    }
    return is_used;
}

/* Returns the member whose disk the step copies; NULL: none. */
static const struct member_spec *copied_member(const struct scenario *s, const struct action *a)
{
    if (a->kind == ACTION_SAVE_DIR) {
        return &s->members[a->who.items[0].member];
    }
    if (a->disk.clone) {
        return &s->members[a->disk.clone_of];
    }
    return a->dir == DIR_MEMBER ? &s->members[a->dir_of] : NULL;
}

/* Returns why the last step of the file cannot be added to the run; NULL: it can. */
static const char *why_unfit(struct run *run, const struct scenario *s, bool is_asked)
{
    const struct added_steps *added = run->added_steps;
    if (s->step_count != added->kept.count + 1 || s->app_count != run->s->app_count) {
        return "this is not a single step";
    }
    const struct step *step = &s->steps[added->kept.count];
    const struct trigger *trigger = &step->trigger;
    if (s->member_count != run->s->member_count) {
        return text_printf(run->journal->mem, "the last member that can be added is %s",
                           run->s->members[run->s->member_count - 1].name);
    }
    if (step->round != 0 ||
        (trigger->kind != TRIGGER_AT && !(is_asked && trigger->kind == TRIGGER_WHEN))) {
        return "the step runs at once, so it cannot have a trigger";
    }
    if (trigger->each || awaits_line(trigger->when) || action_has_failpoint(&step->action)) {
        return "`each`, `printed` and failpoints work only in the scenario's file";
    }
    if (is_asked && (step->expect.present || step->action.kind == ACTION_EXIT)) {
        return "`expect` and `exit` work only in the scenario's file; check the response instead";
    }
    if (step->action.dir == DIR_FOREIGN && run->timeline->stranger == NULL) {
        return "`dir: foreign` works only if a step in the scenario's file has it too";
    }
    const struct member_spec *copied = copied_member(run->s, &step->action);
    if (copied != NULL && !copied->startable) {
        return text_printf(run->journal->mem, "%s has no disk, because no machine has its peer URL",
                           copied->name);
    }
    if (takes_used_address(run, &step->action)) {
        return text_printf(run->journal->mem, "%s is the address of another machine",
                           step->action.address);
    }
    if (is_kept(step) && added->kept.count == KEPT_MAX) {
        return "too many steps have had `as` or `host`, or have added a member";
    }
    return run->s->step_count < run->journal->step_limit ? NULL
                                                         : "the run has reached its limit of steps";
}

/* Returns the file with the new step; NULL after appending why not. */
static struct scenario *parse(struct run *run, bool is_asked, struct buf *errors)
{
    struct scenario *s = NULL;
    struct buf mistakes = {.mem = run->mem};
    size_t count = 0;
    if (scenario_parse(buf_slice(&run->added_steps->file), "added", &s, &mistakes, &count) == 0 &&
        target_refusals(run->journal->options.target, s, &mistakes).count == 0) {
        const char *why = why_unfit(run, s, is_asked);
        if (why == NULL) {
            return s;
        }
        buf_printf(errors, "%s\n", why);
    }
    for (struct slice rest = buf_slice(&mistakes); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        (void)slice_cut(&line, ' '); /* the place in a file that the user does not see */
        buf_add_slice(errors, line);
        buf_add_u8(errors, '\n');
    }
    buf_fini(&mistakes);
    scenario_free(s);
    return NULL;
}

/* Replaces the indexes of steps in the file by those in the run. */
static void renumber(const struct added_steps *added, struct action *a)
{
    if (a->kind == ACTION_HEAL && !a->heal_all) {
        a->heal_step = added->kept.items[a->heal_step];
    }
    if (a->dir == DIR_HOST || a->dir == DIR_SAVED) {
        a->dir_of = added->kept.items[a->dir_of];
    }
    for (size_t i = 0; i < a->ctl.use_count; i++) {
        a->ctl.uses[i].step = added->kept.items[a->ctl.uses[i].step];
    }
}

size_t added_steps_add(struct run *run, const char *keys, bool is_asked, struct buf *errors)
{
    if (run->added_steps == NULL) {
        run->added_steps = mem_alloc(run->mem, sizeof(*run->added_steps));
        *run->added_steps = (struct added_steps){.file = {.mem = run->mem}};
        begin_file(run->s, &run->added_steps->file);
    }
    struct added_steps *added = run->added_steps;
    size_t before = added->file.len;
    buf_printf(&added->file, "  - {at: %lldms, %s }\n",
               (long long)(journal_time(run->journal, journal_now(run->journal)) / MS_NS), keys);
    struct scenario *s = parse(run, is_asked, errors);
    if (s == NULL) {
        added->file.len = before;
        return SIZE_MAX;
    }
    scenario_set_tls(s, run->s->tls, run->mem);
    if (scenario_hides_plaintext(run->s)) {
        scenario_move_plaintext(s, run->mem);
    }
    size_t index = nemesis_scenario(run->nemesis)->step_count++;
    struct step *step = &nemesis_scenario(run->nemesis)->steps[index];
    struct action *a = &step->action;
    *step = s->steps[added->kept.count];
    *PUSH(run, added->parsed) = s;
    if (is_kept(step)) {
        *PUSH(run, added->kept) = index;
    } else {
        added->file.len = before;
    }
    renumber(added, a);
    if (a->ctl.host != NULL && machine_find(run->platform, a->ctl.host) == NULL) {
        network_add_command_host(run->timeline, a->ctl.host);
    }
    step->drawn = !step->expect.present; /* so it is skipped if it makes no sense */
    step->is_asked = is_asked;
    step->is_literal = true;
    step_init(run->timeline, index);
    return index;
}

void added_steps_forget(struct run *run)
{
    if (run->added_steps != NULL) {
        run->added_steps->kept.count = 0;
        buf_clear(&run->added_steps->file);
        begin_file(run->s, &run->added_steps->file);
    }
}

void added_steps_free(struct added_steps *added)
{
    for (size_t i = 0; added != NULL && i < added->parsed.count; i++) {
        scenario_free(added->parsed.items[i]);
    }
}

/* Reads the actions of steps that run quoratectl: `ctl`, and its short forms `transfer` and
 * `compact`. */
#include "base/text.h"
#include "ctl/line.h"
#include "scenario/command.h"
#include "steps/steps.h"
#include "syntax/map_edits.h"

/* Looks up the members that the command names by ${…}. To be called when a member that the command
 * itself adds is already known. */
static void resolve_words(struct parser *p, struct ctl_action *ctl)
{
    for (size_t i = 0; i < ctl->word_count; i++) {
        for (size_t j = 0; j < ctl->words[i].count; j++) {
            struct word_part *part = &ctl->words[i].parts[j];
            if (part->kind == PART_TEXT || part->kind == PART_REVISION) {
                continue;
            }
            int member = member_spec_find(p->s, part->text);
            if (member < 0 && part->kind == PART_ID &&
                is_among_words(part->text, " leader follower ")) {
                part->kind = PART_FOLLOWER;
            } else if (member < 0) {
                diagnostic_add(p->m, part->at, "unknown member \"%s\"; known here: %s", part->text,
                               known_members(p));
            } else {
                part->member = (size_t)member;
            }
        }
    }
}

bool step_expects_failure(const struct step *step)
{
    const struct step_expect *e = &step->expect;
    return e->errors.count > 0 || e->outcome > STEP_OUTCOME_OK ||
           (e->exit.op != COMPARE_NONE && !(e->exit.op == COMPARE_EQ && e->exit.value == 0));
}

enum who_kind word_part_role(const struct word_part *part)
{
    return strcmp(part->text, "leader") == 0 ? WHO_LEADER : WHO_FOLLOWER;
}

bool step_may_test_its_line(const struct step *step)
{
    const struct tree *expect = tree_get(step->source, "expect");
    return step_expects_failure(step) && (expect == NULL || expect->kind == TREE_MAP);
}

void command_check(struct parser *p, const struct step_reading *r)
{
    if (r->refusal != NULL && !step_may_test_its_line(r->step)) {
        diagnostic_add(p->m, r->action->at,
                       "quoratectl refuses this line: %s; see `quoratectl --help`", r->refusal);
    }
    if (step_may_test_its_line(r->step)) {
        r->step->action.ctl.minor = 0;
    }
}

void action_ctl(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    struct ctl_action *ctl = &r->step->action.ctl;
    struct buf text;
    if (!action_begin(p, r, t, ACTION_CTL, "ctl")) {
        return;
    }
    if (t->kind == TREE_LIST) {
        buf_init(&text, p->mem);
        ctl->words = mem_zalloc(p->mem, t->count, sizeof(ctl->words[0]));
        for (size_t i = 0; i < t->count; i++) {
            const char *word;
            if (!value_any_text(p, t->items[i], "a word of `ctl`", &word) ||
                !word_plain(p, t->items[i], &ctl->words[i])) {
                return;
            }
            buf_printf(&text, "%s%s", i > 0 ? " " : "", word);
            ctl->word_count = i + 1;
        }
        ctl->text = mem_strdup(p->mem, buf_cstr(&text), text.len);
        buf_fini(&text);
    } else if (!value_text(p, t, "`ctl`", &ctl->text) ||
               !words_split(p, t, &ctl->words, &ctl->word_count)) {
        return;
    }
    if (ctl->word_count == 0) {
        diagnostic_add(p->m, t->at,
                       "`ctl` is a command line of quoratectl, for instance "
                       "`put color blue`; it is empty");
        return;
    }
    r->refusal = ctl_action_parse(ctl, p->mem);
    struct tree *usual = command_read_names(p, r);
    r->refusal = usual != NULL ? ctl_action_parse(ctl, p->mem) : r->refusal;
    const struct ctl_line *line = ctl->line;
    ctl->minor = line->minor;
    enum tool_command tool = scenario_tool_command(ctl);
    if (r->refusal != NULL && tool != TOOL_NONE &&
        (tool != TOOL_RESTORE || ctl_line_flag(line, "initial-memory-map-size") != NULL)) {
        r->refusal = NULL; /* only the tools of etcd have this; they are asked before a run */
    }
    if (!line->is_refused && ctl_line_is(line, "member", "add") && line->argument != NULL) {
        member_announce(p, t, ctl, line->argument);
    }
    resolve_words(p, ctl);
    if (usual != NULL && p->s->member_count > 0) {
        ctl->text = words_as_line(p->s, ctl, p->mem);
        map_set(p, usual, "ctl", tree_text(p->mem, t->at, ctl->text));
        r->step->source = usual;
    }
}

void action_ctl_via(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    if (action_begin(p, r, t, ACTION_CTL_VIA, "ctl-via") && strcmp(t->text, "none") != 0) {
        value_whos(p, t, &r->step->action.ctl.via);
    }
}

/* Sets the command of the step to two words: quoratectl's subcommand and its argument. */
static void set_command(struct parser *p, struct ctl_action *ctl, const char *name,
                        struct word_part argument)
{
    const struct word_part parts[] = {{.kind = PART_TEXT, .text = name}, argument};
    ctl->words = mem_zalloc(p->mem, 2, sizeof(ctl->words[0]));
    ctl->word_count = 2;
    ctl->as_root = true;
    for (size_t i = 0; i < 2; i++) {
        ctl->words[i].parts = mem_alloc(p->mem, sizeof(parts[0]));
        ctl->words[i].parts[0] = parts[i];
        ctl->words[i].count = 1;
    }
    (void)ctl_action_parse(ctl, p->mem);
}

/* Reads `transfer: n2`, short for `move-leader ID`, sent to the leader. */
void action_transfer(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    struct ctl_action *ctl = &r->step->action.ctl;
    struct who who;
    if (!action_begin(p, r, t, ACTION_CTL, "transfer") || !value_who(p, t, &who)) {
        return;
    }
    bool follower = who.kind == WHO_FOLLOWER;
    if (!follower && !who_is_named(p->s, &who)) {
        diagnostic_add(p->m, t->at,
                       "`transfer` takes the new leader: a member's name, a site or `follower`");
        return;
    }
    const char *name = scenario_who_name(p->s, &who);
    set_command(p, ctl, "move-leader",
                (struct word_part){.kind = follower ? PART_FOLLOWER : PART_ID,
                                   .text = name,
                                   .member = who.member,
                                   .at = t->at});
    ctl->text = text_printf(p->mem, "move-leader ${%s.id}", name);
    who_add(p, &ctl->via, (struct who){.kind = WHO_LEADER, .at = t->at});
}

/* Reads the revision of a `compact` step: a number, `newest`, or `newest - 100`. */
static bool read_revision(const char *text, struct word_part *part)
{
    static const char newest[] = "newest";
    uint64_t number = 0;
    if (slice_to_u64(slice_str(text), &number) == 0) {
        *part = (struct word_part){.kind = PART_TEXT, .text = text};
        return true;
    }
    struct slice rest = slice_str(text);
    *part = (struct word_part){.kind = PART_REVISION, .text = text};
    if (!slice_starts_with(rest, newest)) {
        return false;
    }
    rest = slice_from(rest, sizeof(newest) - 1);
    if (rest.len == 0) {
        return true;
    }
    if (!slice_starts_with(rest, " - ") || slice_to_u64(slice_from(rest, 3), &number) != 0 ||
        number > INT64_MAX) {
        return false;
    }
    part->back = (int64_t)number;
    return true;
}

/* Reads `compact: REVISION`, short for `compaction REVISION`. */
void action_compact(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    struct ctl_action *ctl = &r->step->action.ctl;
    struct word_part part;
    const char *text;
    if (!action_begin(p, r, t, ACTION_CTL, "compact") || !value_text(p, t, "`compact`", &text)) {
        return;
    }
    if (!read_revision(text, &part)) {
        diagnostic_add(p->m, t->at,
                       "`compact` takes a revision, `newest`, or how far behind it, for instance "
                       "`newest - 100`; not \"%s\"",
                       text);
        return;
    }
    set_command(p, ctl, "compaction", part);
    ctl->text = text_printf(p->mem, "compaction %s", text);
}

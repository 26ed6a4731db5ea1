/* The part of a failure page that leads into the run: damaged files, the origin, and the commands
 * that stop a replay at the right member and time. */
#include "base/duration.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "failure.h"
#include "journal/past_roles.h"
#include "journal/stalls.h"
#include "rules/table.h"

#define DAMAGES_SHOWN 6
#define LEAD_NS       SEC_NS /* by which gdb is attached before a failure that has no call */
#define LABEL_COLUMNS 9

/* Returns the culprit, or else an involved member or instance; NULL: there is none. */
static const char *process_to_debug(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct failure_origin *o = &scene->origin;
    const struct call *call =
        scene->call != CALL_NONE ? &journal->calls.calls.items[scene->call] : NULL;
    const uint64_t asked = call != NULL ? call_member_set(journal, call) & o->members : 0;
    if (o->culprit != NULL) {
        return o->culprit;
    }
    if (o->instances != 0) {
        return journal->instances[__builtin_ctzll(o->instances)].name;
    }
    return o->members != 0
               ? journal->members[__builtin_ctzll(asked != 0 ? asked : o->members)].spec->name
               : NULL;
}

/* Returns a time before the process acts. gdb does not follow a restart, so it is after the exit of
 * the previous process. */
static int64_t attach_ns(const struct scene *scene, const char *name)
{
    const struct journal *journal = scene->journal;
    const int64_t acted_ns = scene->origin.acted_ns;
    int64_t from_ns =
        acted_ns >= journal->zero_ns ? MAX(acted_ns - LEAD_NS, journal->zero_ns) : acted_ns;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->sent_ns == acted_ns) {
            return acted_ns; /* the next call that it gets is the one that matters */
        }
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if (strcmp(journal->members[i].spec->name, name) == 0) {
            from_ns = MAX(from_ns, last_exit_ns(journal, i, acted_ns) + MS_NS);
        }
    }
    ARRAY_EACH (e, journal->instance_events) {
        if (e->state == INSTANCE_DOWN && e->time_ns < acted_ns &&
            strcmp(journal->instances[e->instance].name, name) == 0) {
            from_ns = MAX(from_ns, e->time_ns + MS_NS);
        }
    }
    return MIN(from_ns, acted_ns - 1);
}

/* `at_ns` is rounded down to a millisecond. A time in the warm-up is left out. */
static void add_command(const struct journal *journal, const char *label, int64_t at_ns,
                        const char *option, const char *value, struct buf *out)
{
    long long ms = journal_time(journal, at_ns) / MS_NS;
    buf_printf(out, "%-8s quorate replay --db ", label);
    text_shell_word(out, journal->stored.path);
    buf_add_u8(out, ' ');
    text_shell_word(out, journal->stored.id);
    if (at_ns >= journal->zero_ns) {
        buf_printf(out, " --until %lld.%03llds", ms / 1000, ms % 1000);
    }
    buf_printf(out, " %s ", option);
    text_shell_word(out, value);
    app_commands_add_options(&journal->options.apps, journal->s, out);
    buf_add_u8(out, '\n');
}

/* Damage to a member that has no part in the failure would only mislead. */
static bool is_damage(const struct scene *scene, const struct record_line *line)
{
    const size_t member = scene_member_of(scene->journal, line->node);
    const bool is_involved = member == SIZE_MAX || scene->origin.members == 0 ||
                             (scene->origin.members & bit(member)) != 0;
    return strcmp(line->kind, "damage") == 0 && line->time_ns <= scene->origin.to_ns && is_involved;
}

int64_t page_damages(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const struct record *record = journal->record;
    int64_t last_ns = NEVER_NS;
    size_t left = 0;
    for (size_t i = 0; record != NULL && i < record->lines.count; i++) {
        left += is_damage(scene, &record->lines.items[i]);
    }
    if (left > DAMAGES_SHOWN) {
        buf_printf(out,
                   "\nfiles hit by power failures and disk faults (the last %d of %zu; --kinds "
                   "damage lists all)\n",
                   DAMAGES_SHOWN, left);
    } else if (left > 0) {
        buf_add_str(out, "\nfiles hit by power failures and disk faults\n");
    }
    for (size_t i = 0; left > 0; i++) {
        const struct record_line *line = &record->lines.items[i];
        if (is_damage(scene, line) && left-- <= DAMAGES_SHOWN) {
            struct buf text = {.mem = scene->mem};
            format_time(journal, line->time_ns, &text);
            buf_printf(&text, "  %s  %s",
                       line->node != 0 ? journal->platform.node_names.items[line->node - 1] : "",
                       line->text);
            page_text(buf_cstr(&text), 4, out);
            last_ns = line->time_ns;
        }
    }
    return last_ns;
}

static void add_origin(const struct scene *scene, struct buf *out)
{
    struct buf culprit = {.mem = scene->mem};
    buf_add_str(out, "when:    ");
    origin_write_interval(scene, out);
    buf_add_str(out, "\nculprit: ");
    origin_write_culprit(scene, &culprit);
    text_wrap(out, buf_cstr(&culprit), LABEL_COLUMNS, PRINT_WIDTH - LABEL_COLUMNS);
}

void page_inspection(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    int64_t damaged_ns = page_damages(scene, out);
    const struct failure_origin *o = &scene->origin;
    /* The state that a metric is about is already changing at the end of its interval. */
    int64_t before_ns = scene->f->row == rule_at(RULE_EXPECT_FIGURE)
                            ? o->from_ns + (o->to_ns - o->from_ns) / 2
                            : o->to_ns - 1;
    add_origin(scene, out);
    if (journal->stored.path == NULL || !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    if (damaged_ns != NEVER_NS) {
        add_command(journal, "files:", damaged_ns + MS_NS - 1, "--files", "files", out);
    }
    if (journal->member_count > 0 && journal->system->ctl != NULL &&
        before_ns >= journal->zero_ns) {
        char command[64];
        fmt(command, sizeof(command), "%s endpoint status -w table", journal->system->ctl);
        add_command(journal, "ask:", before_ns, "--exec", command, out);
    }
    const char *name = process_to_debug(scene);
    if (name != NULL) {
        add_command(journal, "debug:", attach_ns(scene, name), "--debug", name, out);
    }
}

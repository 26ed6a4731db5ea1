/* The part of a failure page that leads into the run: damaged files, and the commands that stop a
 * replay at the right member and time. */
#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "failure.h"

#define DAMAGES_SHOWN 6
#define LEAD_NS       SEC_NS /* by which gdb is attached before a failure that has no call */

/* The process that most likely holds the cause, and a time before it. */
struct suspect {
    const char *name; /* NULL: there is none */
    int64_t from_ns;
};

/* gdb does not follow a restart, so the time is after the exit of the previous process. */
static struct suspect suspect_member(const struct scene *scene, size_t member)
{
    const struct journal *journal = scene->journal;
    struct suspect suspect = {journal->members[member].spec->name, scene->failed_ns - LEAD_NS};
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *change = &journal->roles.items[i];
        if (change->member == member && change->down && change->time_ns < scene->failed_ns) {
            suspect.from_ns = MAX(suspect.from_ns, change->time_ns + MS_NS);
        }
    }
    return suspect;
}

static struct suspect suspect_instance(const struct scene *scene, const char *name)
{
    const struct journal *journal = scene->journal;
    struct suspect suspect = {name, scene->failed_ns - LEAD_NS};
    for (size_t i = 0; i < journal->instance_events.count; i++) {
        const struct instance_event *e = &journal->instance_events.items[i];
        if (e->state == INSTANCE_DOWN && e->time_ns < scene->failed_ns &&
            strcmp(journal->instances[e->instance].name, name) == 0) {
            suspect.from_ns = MAX(suspect.from_ns, e->time_ns + MS_NS);
        }
    }
    return suspect;
}

static struct suspect suspect_of(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    uint32_t index = scene->diverged.count > 0 ? scene->diverged.calls[0] : scene->call;
    if (scene->f->instance != NULL) {
        return suspect_instance(scene, scene->f->instance);
    }
    if (index != CALL_NONE && journal->calls.calls.items[index].route->endpoint != NULL) {
        const struct call *call = &journal->calls.calls.items[index];
        size_t member = journal_find_endpoint(journal, call->route->endpoint);
        if (member != SIZE_MAX && call->sent_ns != INT64_MAX) {
            return (struct suspect){journal->members[member].spec->name, call->sent_ns};
        }
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((scene->f->members & bit(i)) != 0) {
            return suspect_member(scene, i);
        }
    }
    return (struct suspect){0};
}

const char *scene_culprit(const struct scene *scene)
{
    return suspect_of(scene).name;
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

static bool is_damage(const struct scene *scene, const struct record_line *line)
{
    return strcmp(line->kind, "damage") == 0 && line->time_ns <= scene->failed_ns;
}

/* Lists the last files that faults have damaged. Returns the time of the last damage, or NEVER_NS.
 */
static int64_t add_damages(const struct scene *scene, struct buf *out)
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

void page_inspection(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    int64_t damaged_ns = add_damages(scene, out);
    int64_t before_ns = scene->failed_ns - 1;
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
    const struct suspect suspect = suspect_of(scene);
    if (suspect.name != NULL) {
        add_command(journal, "debug:", MIN(suspect.from_ns, before_ns), "--debug", suspect.name,
                    out);
    }
}

/* What systemctl prints about units. */
#include <fnmatch.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "unit.h"

#define COLUMNS_MAX 5
#define DATE        "%a %Y-%m-%d %H:%M:%S UTC"

static const struct {
    const char *active;
    const char *sub;
} states[] = {[UNIT_START_PRE] = {"activating", "start-pre"},
              [UNIT_START] = {"activating", "start"},
              [UNIT_START_POST] = {"activating", "start-post"},
              [UNIT_STOP] = {"deactivating", "stop"},
              [UNIT_RUNNING] = {"active", "running"},
              [UNIT_SIGTERM] = {"deactivating", "stop-sigterm"},
              [UNIT_SIGKILL] = {"deactivating", "stop-sigkill"},
              [UNIT_AUTO_RESTART] = {"activating", "auto-restart"},
              [UNIT_DEAD] = {"inactive", "dead"}};

static bool has_failed(const struct unit *u)
{
    return u->phase == UNIT_DEAD && u->result != RESULT_SUCCESS;
}

const char *unit_active_state(const struct unit *u)
{
    return has_failed(u) ? "failed" : states[u->phase].active;
}

static const char *sub_state(const struct unit *u)
{
    return has_failed(u) ? "failed" : states[u->phase].sub;
}

static const char *load_state(const struct unit *u)
{
    if (u->is_masked) {
        return "masked";
    }
    if (u->file.path == NULL) {
        return u->is_other ? "loaded" : "not-found";
    }
    return u->file.is_bad ? "bad-setting" : "loaded";
}

const char *unit_result_name(const struct unit *u)
{
    static const char *const names[] = {"success",  "exit-code", "signal",         "timeout",
                                        "protocol", "resources", "start-limit-hit"};
    return names[u->result];
}

void unit_log(const struct unit *u, const char *format, ...)
{
    struct buf text = {.mem = u->host->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    buf_add_u8(&text, '\n');
    system_log_add(u->host, (struct log_source){u->name, "systemd", 1}, buf_slice(&text));
    buf_fini(&text);
}

void unit_add_status(const struct unit *u, uint64_t lines, struct buf *out)
{
    const char *mark = u->phase == UNIT_DEAD ? "○" : "●";
    buf_printf(out, "%s %s - %s\n", has_failed(u) ? "×" : mark, u->name, u->file.description);
    buf_printf(out, "     Loaded: %s (%s; %s; preset: enabled)\n", load_state(u),
               u->file.path != NULL ? u->file.path : "", unit_file_state(u->host, u->name));
    buf_printf(out, "     Active: %s (%s%s)", unit_active_state(u), has_failed(u) ? "Result: " : "",
               has_failed(u) ? unit_result_name(u) : sub_state(u));
    if (u->starts > 0 && (u->phase == UNIT_RUNNING || u->phase == UNIT_DEAD)) {
        buf_printf(out, " since %s; %llds ago", system_log_date(u->host, DATE, u->since_ns),
                   (long long)((journal_now(u->host->journal) - u->since_ns) / SEC_NS));
    }
    buf_add_u8(out, '\n');
    if (u->main > 0) {
        buf_printf(out, "   Main PID: %d (%s)\n", u->main, u->sources[0].identifier);
    }
    buf_add_u8(out, '\n');
    system_log_print_unit(u->host, u->name, lines, out);
}

static const char *start_property(const struct unit *u)
{
    struct mem *mem = u->host->mem;
    const struct systemd_commands *commands = &u->file.content.commands[UNIT_START];
    struct words args = {0};
    if (commands->count == 0) {
        return "";
    }
    ARRAY_EACH (arg, commands->items[0].args) {
        words_add(mem, &args, arg->text);
    }
    return text_printf(mem, "{ path=%s ; argv[]=%s ; ignore_errors=%s ; pid=%d }",
                       commands->items[0].program.text, words_join(mem, args.items),
                       commands->items[0].may_fail ? "yes" : "no", u->group);
}

static const char *variables_property(const struct unit *u)
{
    struct words vars = {0};
    ARRAY_EACH (variable, u->file.content.variables) {
        vars_put(u->host->mem, &vars, variable->name, variable->value);
    }
    return words_join(u->host->mem, vars.items);
}

/* Each file has a line of its own. */
static const char *files_property(const struct unit *u, bool only_values)
{
    struct buf text = {.mem = u->host->mem};
    const char *between = only_values ? "\n" : "\nEnvironmentFiles=";
    ARRAY_EACH (path, u->file.content.variable_files) {
        buf_printf(&text, "%s%s (ignore_errors=%s)", text.len > 0 ? between : "",
                   path->text + strspn(path->text, "-"), *path->text == '-' ? "yes" : "no");
    }
    return buf_cstr(&text);
}

const char *unit_add_properties(const struct unit *u, const char *wanted, bool only_values,
                                struct buf *out)
{
    struct journal *journal = u->host->journal;
    const char *const properties[][2] = {
        {"Type", u->file.type},
        {"Restart", u->file.restart},
        {"MainPID", text_printf(journal->mem, "%d", MAX(u->main, 0))},
        {"Result", unit_result_name(u)},
        {"NRestarts", text_printf(journal->mem, "%llu", (unsigned long long)u->restarts)},
        {"ExecMainPID", text_printf(journal->mem, "%d", u->group)},
        {"ExecMainStatus", text_printf(journal->mem, "%d", MAX(u->main_code, -u->main_code))},
        {"ExecStart", start_property(u)},
        {"Environment", variables_property(u)},
        {"EnvironmentFiles", files_property(u, only_values)},
        {"UMask", text_printf(journal->mem, "%04o", unit_umask(u))},
        {"WorkingDirectory", unit_setting(&u->file, "WorkingDirectory", "")},
        {"OOMScoreAdjust", unit_setting(&u->file, "OOMScoreAdjust", "0")},
        {"Nice", unit_setting(&u->file, "Nice", "0")},
        {"User", unit_setting(&u->file, "User", "")},
        {"Group", unit_setting(&u->file, "Group", "")},
        {"PrivateTmp", unit_setting(&u->file, "PrivateTmp", "no")},
        {"ProtectHome", unit_setting(&u->file, "ProtectHome", "no")},
        {"ProtectSystem", unit_setting(&u->file, "ProtectSystem", "no")},
        {"KillMode", unit_setting(&u->file, "KillMode", "control-group")},
        {"Id", u->name},
        {"Names", u->name},
        {"Description", u->file.description},
        {"LoadState", load_state(u)},
        {"ActiveState", unit_active_state(u)},
        {"SubState", sub_state(u)},
        {"FragmentPath", u->file.path != NULL ? u->file.path : ""},
        {"SourcePath", ""},
        {"UnitFileState", unit_file_state(u->host, u->name)}};
    for (struct slice rest = slice_str(wanted); rest.len > 0;) {
        const struct slice name = slice_cut(&rest, ' ');
        size_t i = 0;
        while (i < COUNT(properties) && !slice_eq_str(name, properties[i][0])) {
            i++;
        }
        if (i == COUNT(properties)) {
            return journal_shared(journal, name);
        }
    }
    for (size_t i = 0; i < COUNT(properties); i++) {
        if (*wanted == '\0' || word_is_in(properties[i][0], wanted)) {
            buf_printf(out, "%s%s%s\n", only_values ? "" : properties[i][0], only_values ? "" : "=",
                       properties[i][1]);
        }
    }
    return NULL;
}

/* Tables ----------------------------------------------------------------------------------------*/

struct unit_row {
    const char *cells[COLUMNS_MAX]; /* the name, the states, and a last one; the rest is NULL */
    bool has_failed;
};

static bool is_selected(const struct unit_selection *selection, const struct unit_row *row,
                        size_t columns)
{
    bool has_name = selection->patterns == NULL;
    bool has_state = *selection->states == '\0' &&
                     (selection->has_inactive || strcmp(row->cells[2], "inactive") != 0);
    for (const char *const *pattern = selection->patterns; !has_name && *pattern != NULL;
         pattern++) {
        has_name = fnmatch(*pattern, row->cells[0], 0) == 0;
    }
    for (size_t i = 1; i + 1 < columns; i++) {
        has_state |= word_is_in(row->cells[i], selection->states);
    }
    return has_name && has_state &&
           (*selection->types == '\0' ||
            word_is_in(strrchr(row->cells[0], '.') + 1, selection->types));
}

/* The row has no name if the table lacks this entry of the units' directories. */
static struct unit_row row_of(struct host *host, const char *name, bool of_file)
{
    const char *state =
        unit_name_with_type(host->journal, name) == name ? unit_file_state(host, name) : "";
    if (*state == '\0' || (!of_file && strcmp(state, "alias") == 0)) {
        return (struct unit_row){0};
    }
    if (of_file) {
        return (struct unit_row){{name, state, word_is_in(state, "alias static") ? "-" : "enabled"},
                                 false};
    }
    const struct unit *u = unit_named(host, name);
    return (struct unit_row){
        {name, load_state(u), unit_active_state(u), sub_state(u), u->file.description},
        has_failed(u)};
}

size_t units_add_table(struct host *host, bool of_files, const struct unit_selection *selection,
                       struct buf *out)
{
    static const struct unit_row file_titles = {{"UNIT FILE", "STATE", "PRESET"}, false};
    static const struct unit_row unit_titles = {{"UNIT", "LOAD", "ACTIVE", "SUB", "DESCRIPTION"},
                                                false};
    const size_t columns = of_files ? 3 : COLUMNS_MAX;
    const struct words names = unit_files_list(host, "");
    ARRAY(struct unit_row) rows = {0};
    int widths[COLUMNS_MAX] = {0};
    size_t count = 0;
    if (selection->has_legend) {
        *ARRAY_PUSH(host->mem, rows) = of_files ? file_titles : unit_titles;
    }
    ARRAY_EACH (name, names) {
        const struct unit_row row = row_of(host, *name, of_files);
        if (row.cells[0] != NULL && is_selected(selection, &row, columns)) {
            *ARRAY_PUSH(host->mem, rows) = row;
            count++;
        }
    }
    ARRAY_EACH (row, rows) {
        for (size_t i = 0; i + 1 < columns; i++) {
            widths[i] = MAX(widths[i], (int)strlen(row->cells[i]));
        }
    }
    ARRAY_EACH (row, rows) {
        if (selection->has_marks && !of_files) {
            buf_add_str(out, row->has_failed ? "● " : "  ");
        }
        for (size_t i = 0; i < columns; i++) {
            buf_printf(out, "%-*s%c", widths[i], row->cells[i], i + 1 < columns ? ' ' : '\n');
        }
    }
    if (selection->has_legend) {
        buf_printf(out, "\n%zu %s listed.\n", count, of_files ? "unit files" : "loaded units");
    }
    mem_free(host->mem, rows.items);
    return count;
}

/* Prints help texts and the manual page, from the tables of the commands. */
#define _DEFAULT_SOURCE
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/each.h"
#include "base/fmt.h"
#include "base/mem.h"
#include "base/roff.h"
#include "base/text.h"
#include "cmd.h"
#include "command.h"
#include "option_groups.h"

#define WIDTH_MIN   80 /* that of the paragraphs, which are not wrapped anew */
#define WIDTH_MAX   100
#define TERM_MAX    100
#define ANY_OPTIONS " [OPTION]..."

static const char summary[] =
    "test etcd, its applications and other Raft stores with fault injection";
static const char about[] =
    "quorate tests etcd and its applications (run --app) with fault injection. With\n"
    "--on sim:etcd, it runs your unmodified etcd under deterministic simulation, so a\n"
    "scenario file and a seed reproduce a run exactly. With --on sim:store=DRIVER, it\n"
    "runs another Raft store, such as NATS or your own, through a small driver.\n"
    "Without --on or the key `on`, a scenario runs on quorated, the built-in server.\n"
    "To get started: quorate run leader-crash --on sim:etcd";

static const struct {
    const struct command *first;
    const char *title;
} groups[] = {
    {&command_checkup, "if you operate etcd"},
    {&command_scenario_new, "if you write a scenario"},
    {&command_explain, "if a run has failed"},
    {&command_merge, "if you set up CI"},
    {&command_sweep, "if you develop etcd or another Raft store"},
    {&command_wal_verify, "if you operate quorated"},
    {&command_completion, "if you use bash or zsh"},
};

/* Returns the width of tables. A pager takes only stdout, so stderr tells its width. */
static size_t line_width(void)
{
    struct winsize size = {0};
    const int terminal = isatty(STDOUT_FILENO) == 1 ? STDOUT_FILENO : STDERR_FILENO;
    if (ioctl(terminal, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_col > WIDTH_MAX) {
        return WIDTH_MAX;
    }
    return size.ws_col < WIDTH_MIN ? WIDTH_MIN : size.ws_col;
}

/* Prints a row of a table, such as "  --seed N       the seed". */
static void add_row(FILE *to, const char *term, size_t width, const char *text)
{
    cmd_say(to, "  %-*s  ", (int)width, term);
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 20, -1);
    struct buf line = {.mem = mem_pool_mem(pool)};
    struct buf wrapped = {.mem = line.mem};
    for (; *text != '\0'; text++) {
        buf_add_u8(&line, *text == '\n' ? ' ' : (uint8_t)*text);
    }
    text_wrap(&wrapped, buf_cstr(&line), width + 4, line_width() - width - 4);
    cmd_say(to, "%s", buf_cstr(&wrapped));
    mem_pool_free(pool);
}

/* Writes an option with the placeholder for its value to `out`: "--seed N". */
static void option_term(const struct option *o, char *out)
{
    fmt(out, TERM_MAX, "%s%s%s", o->name, o->value != NULL ? " " : "",
        o->value != NULL ? o->value : "");
}

/* Returns what follows the command's name in its usage line. That names the optional options only
 * if the command has no shared ones, and all fit into the line. The shared options include the
 * command after `--`. */
static const char *usage_arguments(const struct command *command)
{
    struct buf line = {.mem = option_memory()};
    struct buf optional = {.mem = line.mem};
    bool has_shared = false;
    const struct option_list own = options_of_group(command, NULL);
    ARRAY_EACH (o, own) {
        char term[TERM_MAX];
        option_term(*o, term);
        if ((*o)->needed) {
            buf_printf(&line, " %s", term);
        } else {
            buf_printf(&optional, " [%s]", term);
        }
    }
    ARRAY_EACH (group, option_groups) {
        has_shared = has_shared || options_of_group(command, group).count > 0;
    }
    if (*command->operands != '\0') {
        buf_printf(&line, " %s", command->operands);
    }
    const size_t len = strlen("usage: quorate ") + strlen(command->name) + line.len + optional.len;
    if (has_shared) {
        buf_add_str(&line, ANY_OPTIONS " [-- COMMAND...]");
    } else {
        buf_add_str(&line, len > WIDTH_MIN ? ANY_OPTIONS : buf_cstr(&optional));
    }
    return buf_cstr(&line);
}

void command_usage(const struct command *command, FILE *to)
{
    const char *arguments = usage_arguments(command);
    cmd_say(to, "usage: quorate %s%s\n", command->name, arguments);
    if (strstr(arguments, ANY_OPTIONS) != NULL) {
        cmd_say(to, "quorate %s --help lists the options\n", command->name);
    }
}

/* Prints the command's options of this group under their heading; NULL: its own options. */
static void add_options(FILE *to, const struct command *command, const struct option_group *group)
{
    const struct option_list options = options_of_group(command, group);
    char term[TERM_MAX];
    size_t width = 0;
    if (options.count == 0) {
        return;
    }
    if (group != NULL) {
        cmd_say(to, "\noptions for %s:\n", group->subject);
    } else {
        cmd_say(to, "\noptions:\n");
    }
    ARRAY_EACH (o, options) {
        option_term(*o, term);
        width = strlen(term) > width ? strlen(term) : width;
    }
    ARRAY_EACH (o, options) {
        option_term(*o, term);
        add_row(to, term, width, (*o)->text);
    }
}

void command_help(const struct command *command, FILE *to)
{
    char term[TERM_MAX];
    cmd_say(to, "usage: quorate %s%s\n\n%s\n", command->name, usage_arguments(command),
            command->text);
    add_options(to, command, NULL);
    ARRAY_EACH (group, option_groups) {
        add_options(to, command, group);
    }
    cmd_say(to, "\nexit codes:\n");
    for (const struct exit_code *e = command->exits; e->text != NULL; e++) {
        fmt(term, sizeof(term), "%d", e->code);
        add_row(to, term, 1, e->text);
    }
    cmd_say(to, "\nexamples:\n");
    for (const char *line = command->examples; *line != '\0';) {
        size_t len = strcspn(line, "\n");
        cmd_say(to, "  %.*s\n", (int)len, line);
        line += len + (line[len] == '\n' ? 1 : 0);
    }
}

void program_help(const struct command *const *commands, size_t count, FILE *to)
{
    cmd_say(to, "usage: quorate COMMAND [OPTION]...\n\n");
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < sizeof(groups) / sizeof(groups[0]); k++) {
            if (groups[k].first == commands[i]) {
                cmd_say(to, "\n%s:\n", groups[k].title);
            }
        }
        add_row(to, commands[i]->name, 15, commands[i]->summary);
    }
    cmd_say(to, "\n%s\n", about);
    cmd_say(to, "\nquorate COMMAND --help explains a command, with its options and exit codes.\n"
                "quorate --help=man prints all of it as a manual page.\n"
                "quorate -C DIR COMMAND runs the command in that directory.\n"
                "quorate --version prints the version and the build.\n");
}

/* The manual page -------------------------------------------------------------------------------*/

static void add_manual_options(struct option_list options, struct buf *out)
{
    ARRAY_EACH (o, options) {
        roff_item(out, (*o)->name, (*o)->value, (*o)->text);
    }
}

/* Names the groups of the section SHARED OPTIONS that the command takes. */
static void add_manual_groups(const struct command *command, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    ARRAY_EACH (group, option_groups) {
        if (options_of_group(command, group).count > 0) {
            buf_printf(&text, "%s for %s", text.len == 0 ? "It also takes the SHARED OPTIONS" : ";",
                       group->subject);
        }
    }
    if (text.len > 0) {
        buf_add_u8(&text, '.');
        roff_text(out, buf_cstr(&text));
    }
}

static void add_manual(const struct command *command, struct buf *out)
{
    char term[TERM_MAX];
    fmt(term, sizeof(term), "quorate %s", command->name);
    roff_subsection(out, term);
    buf_add_str(out, ".PP\n");
    const char *arguments = usage_arguments(command);
    roff_term(out, term, *arguments != '\0' ? arguments + 1 : NULL);
    buf_add_u8(out, '\n');
    roff_text(out, command->text);
    add_manual_options(options_of_group(command, NULL), out);
    add_manual_groups(command, out);
    buf_add_str(out, ".PP\nExit codes:\n");
    for (const struct exit_code *e = command->exits; e->text != NULL; e++) {
        fmt(term, sizeof(term), "%d", e->code);
        roff_item(out, term, NULL, e->text);
    }
    buf_add_str(out, ".PP\nExamples:\n");
    roff_lines(out, command->examples);
}

void program_manual(const struct command *const *commands, size_t count, FILE *to)
{
    struct mem_pool *pool = mem_pool_new((uint64_t)1 << 24, -1);
    struct buf out;
    buf_init(&out, mem_pool_mem(pool));
    roff_head(&out, "quorate", summary);
    roff_section(&out, "SYNOPSIS");
    roff_term(&out, "quorate", "COMMAND");
    buf_add_str(&out, "\n[");
    roff_term(&out, "", "OPTION");
    buf_add_str(&out, "]...\n");
    roff_section(&out, "DESCRIPTION");
    roff_text(&out, about);
    roff_section(&out, "COMMANDS");
    for (size_t i = 0; i < count; i++) {
        add_manual(commands[i], &out);
    }
    roff_section(&out, "SHARED OPTIONS");
    ARRAY_EACH (group, option_groups) {
        char title[TERM_MAX];
        fmt(title, sizeof(title), "Options for %s", group->subject);
        roff_subsection(&out, title);
        add_manual_options(options_of_group(&command_run, group), &out);
    }
    roff_section(&out, "SEE ALSO");
    buf_add_str(&out, ".BR quorated (1),\n.BR quoratectl (1)\n");
    (void)fwrite(out.ptr, 1, out.len, to);
    mem_pool_free(pool);
}

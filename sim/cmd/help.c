/* Prints help texts and the manual page, from the tables of the commands. */
#include <string.h>

#include "base/fmt.h"
#include "base/mem.h"
#include "base/roff.h"
#include "base/text.h"
#include "cmd.h"
#include "command.h"

#define WIDTH    80
#define TERM_MAX 100

static const char summary[] =
    "test etcd, its applications and other Raft stores with fault injection";
static const char about[] =
    "quorate tests etcd and its applications with fault injection. With --on\n"
    "sim:etcd, it runs your unmodified etcd under deterministic simulation, so a\n"
    "scenario file and a seed reproduce a run exactly. With --on sim:store=DRIVER, it\n"
    "runs another Raft store, such as NATS or your own, through a small driver.\n"
    "Without --on, scenarios run on quorated, the built-in Raft server.\n"
    "To get started: quorate run leader-crash --on sim:etcd";

static const struct {
    const struct command *first;
    const char *title;
} groups[] = {
    {&command_checkup, "if you run etcd"},
    {&command_scenario_new,
     "if you write a scenario, or an application that uses etcd (run --app)"},
    {&command_explain, "if you change etcd, or a run has failed"},
    {&command_test, "if you test etcd, an application or another Raft store in CI"},
    {&command_wal_verify, "if you run quorated"},
    {&command_completion, "if you use bash or zsh"},
};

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
    text_wrap(&wrapped, buf_cstr(&line), width + 4, WIDTH - width - 4);
    cmd_say(to, "%s", buf_cstr(&wrapped));
    mem_pool_free(pool);
}

/* Writes an option with the placeholder for its value to `out`: "--seed N". */
static void option_term(const struct option *o, char *out)
{
    fmt(out, TERM_MAX, "%s%s%s", o->name, o->value != NULL ? " " : "",
        o->value != NULL ? o->value : "");
}

/* Returns `o` or the first option after it that help texts show; NULL if there is none. */
static const struct option *shown(const struct option *o)
{
    while (o != NULL && o->name != NULL && o->text == NULL) {
        o++;
    }
    return o == NULL || o->name == NULL ? NULL : o;
}

static size_t add_usage_options(FILE *to, const struct command *command, bool needed, size_t at,
                                size_t indent)
{
    for (const struct option *o = shown(command_options(command)); o != NULL; o = shown(o + 1)) {
        char term[TERM_MAX];
        char word[TERM_MAX + 2];
        option_term(o, term);
        if (o->needed != needed) {
            continue;
        }
        fmt(word, sizeof(word), "%s%s%s", needed ? "" : "[", term, needed ? "" : "]");
        if (at + 1 + strlen(word) > WIDTH) {
            cmd_say(to, "\n%*s", (int)indent, "");
            at = indent;
        }
        cmd_say(to, " %s", word);
        at += 1 + strlen(word);
    }
    return at;
}

void command_usage(const struct command *command, FILE *to)
{
    size_t at = strlen("usage: quorate ") + strlen(command->name);
    size_t indent = at;
    cmd_say(to, "usage: quorate %s", command->name);
    at = add_usage_options(to, command, true, at, indent);
    if (*command->operands != '\0') {
        cmd_say(to, " %s", command->operands);
        at += 1 + strlen(command->operands);
    }
    add_usage_options(to, command, false, at, indent);
    cmd_say(to, "\n");
}

void command_help(const struct command *command, FILE *to)
{
    char term[TERM_MAX];
    size_t width = 0;
    command_usage(command, to);
    cmd_say(to, "\n%s\n", command->text);
    for (const struct option *o = shown(command_options(command)); o != NULL; o = shown(o + 1)) {
        option_term(o, term);
        width = strlen(term) > width ? strlen(term) : width;
    }
    cmd_say(to, "%s", width > 0 ? "\noptions:\n" : "");
    for (const struct option *o = shown(command_options(command)); o != NULL; o = shown(o + 1)) {
        option_term(o, term);
        add_row(to, term, width, o->text);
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
    cmd_say(to, "usage: quorate COMMAND [OPTION]...\n\n%s\n", about);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < sizeof(groups) / sizeof(groups[0]); k++) {
            if (groups[k].first == commands[i]) {
                cmd_say(to, "\n%s:\n", groups[k].title);
            }
        }
        add_row(to, commands[i]->name, 15, commands[i]->summary);
    }
    cmd_say(to, "\nquorate COMMAND --help explains a command, with its options and exit codes.\n"
                "quorate --help=man prints all of it as a manual page.\n"
                "quorate -C DIR COMMAND runs the command in that directory.\n"
                "quorate --version prints the version and the build.\n");
}

/* The manual page -------------------------------------------------------------------------------*/

static void add_manual(const struct command *command, struct buf *out)
{
    char term[TERM_MAX];
    fmt(term, sizeof(term), "quorate %s", command->name);
    roff_subsection(out, term);
    buf_add_str(out, ".PP\n");
    roff_term(out, term, NULL);
    for (int pass = 0; pass < 2; pass++) {
        for (const struct option *o = shown(command_options(command)); o != NULL;
             o = shown(o + 1)) {
            if (o->needed == (pass == 0)) {
                buf_add_str(out, o->needed ? "\n" : "\n[");
                roff_term(out, o->name, o->value);
                buf_add_str(out, o->needed ? "" : "]");
            }
        }
        if (pass == 0 && *command->operands != '\0') {
            buf_add_u8(out, '\n');
            roff_term(out, "", command->operands);
        }
    }
    buf_add_u8(out, '\n');
    roff_text(out, command->text);
    for (const struct option *o = shown(command_options(command)); o != NULL; o = shown(o + 1)) {
        roff_item(out, o->name, o->value, o->text);
    }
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
    roff_section(&out, "SEE ALSO");
    buf_add_str(&out, ".BR quorated (1),\n.BR quoratectl (1)\n");
    (void)fwrite(out.ptr, 1, out.len, to);
    mem_pool_free(pool);
}

/* `quorate completion SHELL` prints the script that completes command lines in a shell. The script
 * calls `quorate --complete`, which finds the candidates in the tables of the commands. */
#include <string.h>

#include "base/mem.h"
#include "candidates.h"
#include "cmd.h"
#include "command.h"
#include "completion.h"

/* Adds the first words of the commands, or the second words of those that begin with `group`. */
static void add_commands(struct candidates *c, const struct command *const *commands, size_t count,
                         const char *group)
{
    const char *previous = "";
    for (size_t i = 0; i < count; i++) {
        const char *name = commands[i]->name;
        const char *first = mem_strdup(c->lines.mem, name, strcspn(name, " "));
        const char *second = strchr(name, ' ');
        if (group == NULL && strcmp(first, previous) != 0) {
            candidates_add(c, first, second == NULL ? commands[i]->summary : NULL);
        } else if (group != NULL && second != NULL && strcmp(first, group) == 0) {
            candidates_add(c, second + 1, commands[i]->summary);
        }
        previous = first;
    }
}

static void add_options(struct candidates *c, const struct command *command)
{
    for (const struct option *o = command_options(command); o->name != NULL; o++) {
        if (o->text != NULL) {
            candidates_add(c, o->name, o->text);
        }
    }
    candidates_add(c, "--help", "explain this command");
}

/* Advances c->typed to the part of the value that is completed: the last item of a list, or the
 * path after a `=`. */
static void add_values(struct candidates *c, const struct option *o)
{
    const char *comma = strrchr(c->typed, ',');
    if (comma != NULL && (o->list || strstr(o->value, ",...") != NULL)) {
        c->typed = comma + 1;
    }
    const char *equals = strchr(c->typed, '=');
    if (equals != NULL && (strchr(o->value, '=') != NULL || strcmp(o->value, "PLATFORM") == 0)) {
        c->typed = equals + 1;
        c->files = true;
    } else if (o->choices != NULL) {
        candidates_add_words(c, o->choices);
    } else if (o->complete != NULL) {
        o->complete(c);
    } else {
        candidates_of_placeholder(c, o->value);
    }
}

/* `words` lie between the name of the command and the word that is completed. */
static void add_arguments(struct candidates *c, const struct command *command, int count,
                          char **words)
{
    size_t operands = 0;
    const char *value = NULL;
    for (int i = 0; i < count; i++) {
        const struct option *o = command_find_option(command, words[i], &value);
        if (strcmp(words[i], "--") == 0) {
            c->files = true;
            return;
        }
        if (o == NULL) {
            operands += words[i][0] != '-';
        } else if (o->value != NULL && value == NULL && ++i == count) {
            add_values(c, o);
            return;
        }
    }
    const struct option *o = command_find_option(command, c->typed, &value);
    if (o != NULL && o->value != NULL && value != NULL) {
        c->typed = value;
        add_values(c, o);
    } else if (c->typed[0] == '-' || operands >= command->operands_max) {
        add_options(c, command);
    } else if (command->complete != NULL) {
        command->complete(c);
    } else {
        candidates_of_placeholder(c, command->operands);
    }
}

static void add_candidates(struct candidates *c, const struct command *const *commands,
                           size_t command_count, int count, char **words)
{
    if (count == 0 && c->typed[0] == '-') {
        candidates_add_words(c, "--help --version");
        return;
    }
    const int skipped = count > 0 && strcmp(words[0], "help") == 0;
    for (size_t i = 0; i < command_count && skipped == 0; i++) {
        int taken = command_named_by(commands[i], count, words);
        if (taken > 0) {
            add_arguments(c, commands[i], count - taken, words + taken);
            return;
        }
    }
    if (count - skipped <= 1) {
        add_commands(c, commands, command_count, count > skipped ? words[skipped] : NULL);
    }
}

void program_complete(const struct command *const *commands, size_t command_count, int count,
                      char **words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    const char *word = count > 0 ? words[count - 1] : "";
    struct candidates c = {.typed = word, .lines = {.mem = mem_pool_mem(pool)}};
    add_candidates(&c, commands, command_count, count > 0 ? count - 1 : 0, words);
    cmd_say(stdout, "%.*s\n%s\n", (int)(c.typed - word), word, c.files ? "files" : "words");
    cmd_say(stdout, "%s", buf_cstr(&c.lines));
    mem_pool_free(pool);
}

static void candidates_of_shells(struct candidates *c)
{
    candidates_add_words(c, "bash zsh");
}

static int run(const struct command *command, int count, char **words)
{
    if (command_parse(command, NULL, count, words) < 0) {
        return EXIT_INVALID;
    }
    const bool is_bash = strcmp(words[0], "bash") == 0;
    if (!is_bash && strcmp(words[0], "zsh") != 0) {
        (void)option_refuse("SHELL", "bash or zsh", words[0], cmd_messages());
        return EXIT_INVALID;
    }
    (void)fputs(is_bash ? completion_bash : completion_zsh, stdout);
    return EXIT_PASS;
}

static const struct exit_code exits[] = {
    {EXIT_PASS, "the script was printed"}, {EXIT_INVALID, "an error in the command"}, {0, NULL}};

const struct command command_completion = {
    .name = "completion",
    .summary = "print the tab completion script for bash or zsh",
    .operands = "SHELL",
    .operands_min = 1,
    .operands_max = 1,
    .complete = candidates_of_shells,
    .text = "Prints a script that completes commands, options, platforms and the names of\n"
            "shipped scenarios. SHELL is bash or zsh. If your shell has not found the\n"
            "installed script, add the first example to ~/.bashrc, or the second to ~/.zshrc\n"
            "after compinit.",
    .exits = exits,
    .examples = "source <(quorate completion bash)\nsource <(quorate completion zsh)",
    .run = run};

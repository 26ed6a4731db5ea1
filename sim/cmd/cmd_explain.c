/* `quorate explain [NAME]`: prints rows of the table of rules, or the questions for a message of
 * etcd. */
#include "candidates.h"
#include "cmd.h"
#include "command.h"
#include "etcd_bugs/table.h"
#include "platform_table.h"

#include "base/mem.h"
#include "rules/bug_match.h"
#include "rules/explain.h"
#include "symptoms.h"

struct explaining {
    bool json;
    bool markdown;
    bool platforms;
};

static bool names_bug(const char *name)
{
    for (size_t i = 0; i < bug_count() && name != NULL; i++) {
        if (bug_is_called(bug_at(i), slice_str(name))) {
            return true;
        }
    }
    return false;
}

static void write_bugs_json(const char *name, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_array(&j, "bugs");
    for (size_t i = 0; i < bug_count(); i++) {
        if (bug_is_called(bug_at(i), slice_str(name))) {
            bug_write_json(bug_at(i), &j);
        }
    }
    json_array_end(&j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}

static void write_bugs_text(const char *name, struct buf *out)
{
    for (size_t i = 0; i < bug_count(); i++) {
        if (bug_is_called(bug_at(i), slice_str(name))) {
            buf_add_str(out, out->len > 0 ? "\n" : "");
            bug_write_text(bug_at(i), out);
        }
    }
}

static int explain_platforms(const struct explaining *e, const char *name, struct buf *out)
{
    if (name != NULL) {
        cmd_say(stderr, "quorate: --platforms prints the whole table; it takes no NAME\n");
        return EXIT_INVALID;
    }
    if (e->json) {
        platform_table_json(out);
        cmd_json(out);
    } else {
        (e->markdown ? platform_table_markdown : platform_table_text)(out);
        cmd_show(stdout, out);
    }
    return EXIT_PASS;
}

static int explain_message(const struct explaining *e, const char *name, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    struct symptom_log *log = NULL;
    if (strcmp(name, "-") != 0) {
        buf_add_str(&text, name);
    } else {
        log = mem_zalloc(out->mem, 1, sizeof(*log));
        if (symptoms_read_log(name, &text, log) != 0) {
            return EXIT_INVALID;
        }
    }
    if (!symptoms_explain(buf_slice(&text), log, e->json, out)) {
        cmd_say(stderr,
                "quorate: no rule, fingerprint, exemption, warning, precondition or etcd bug is "
                "named \"%s\"; `quorate explain` lists the rules\n"
                "No shipped question has it as a symptom either; `quorate scenario list questions` "
                "lists them\n",
                name);
        return EXIT_INVALID;
    }
    if (e->json) {
        cmd_json(out);
    } else {
        cmd_show(stdout, out);
    }
    return EXIT_PASS;
}

static int explain(const struct explaining *e, const char *name, struct buf *out)
{
    struct rule_choice choice;
    rules_choose_all(&choice);
    if (e->markdown && (name != NULL || e->json)) {
        cmd_say(stderr, "quorate: --markdown prints all rules; it takes no NAME and no --json\n");
        return EXIT_INVALID;
    }
    if (e->platforms) {
        return explain_platforms(e, name, out);
    }
    bool has_rules = name == NULL || (strcmp(name, "-") != 0 && rules_choose(name, &choice));
    if (!has_rules && !names_bug(name)) {
        return explain_message(e, name, out);
    }
    if (e->json) {
        if (has_rules) {
            rules_write_json(&choice, out);
        } else {
            write_bugs_json(name, out);
        }
        cmd_json(out);
        return EXIT_PASS;
    }
    if (e->markdown) {
        rules_write_markdown(out);
    } else if (name == NULL) {
        rules_write_list(out);
    } else {
        if (has_rules) {
            rules_write_text(&choice, out);
        }
        write_bugs_text(name, out);
        if (strpbrk(name, "/-") == NULL) { /* plain words may also be those of a message */
            (void)symptoms_explain(slice_str(name), NULL, false, out);
        }
    }
    cmd_show(stdout, out);
    return EXIT_PASS;
}

static int run(const struct command *command, int count, char **words)
{
    struct explaining e = {0};
    int operands = command_parse(command, &e, count, words);
    if (operands < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct buf name = {.mem = mem_pool_mem(pool)};
    struct buf out = {.mem = name.mem};
    /* Some fingerprints have blanks, and need no quotes here. */
    for (int i = 0; i < operands; i++) {
        buf_printf(&name, "%s%s", i > 0 ? " " : "", words[i]);
    }
    int code = explain(&e, operands > 0 ? buf_cstr(&name) : NULL, &out);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--json",
     .at = offsetof(struct explaining, json),
     .text = "print one JSON object with rules, exemptions (`excuses`), warnings (`caveats`) and "
             "preconditions (`needs`)"},
    {.name = "--markdown",
     .at = offsetof(struct explaining, markdown),
     .text = "print all rules as a page of the manual"},
    {.name = "--platforms",
     .at = offsetof(struct explaining, platforms),
     .text = "print the features of each platform instead of rules"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "NAME was explained, or the log has no known symptom"},
    {EXIT_INVALID, "NAME is unknown, or an error in the command"},
    {0, NULL}};

const struct command command_explain = {
    .name = "explain",
    .summary = "explain an etcd message, a fingerprint or a rule",
    .operands = "[NAME]",
    .complete = candidates_of_rules_and_bugs,
    .operands_max = SIZE_MAX,
    .text = "Prints a rule's guarantee, scope, verdict, preconditions and exemptions. NAME is\n"
            "a failure's fingerprint, or all or part of a rule ID. It can also be a warning,\n"
            "an exemption, a precondition, or the name or issue number of a known etcd bug.\n"
            "Without NAME, all rules are listed.\n\n"
            "NAME can also be an etcd error message or log line, or - to read a log from\n"
            "standard input. The command then lists the errors of the log, and prints the\n"
            "shipped scenarios that cover the symptoms, with their advice.",
    .options = options,
    .exits = exits,
    .examples = "quorate explain \"database space exceeded\"\n"
                "quorate explain lease/early\nquorate explain late-call\nquorate explain watch/",
    .run = run};

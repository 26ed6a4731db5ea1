/* `quorate explain [NAME]`: prints rows of the table of rules, known bugs, a campaign, a verdict,
 * or the questions for a message of etcd. One name can be several of these. */
#include "candidates.h"
#include "cmd.h"
#include "command.h"
#include "etcd_bugs/table.h"
#include "explain/platform_table.h"

#include "base/mem.h"
#include "explain/symptoms.h"
#include "explain/topics.h"
#include "rules/bug_match.h"
#include "rules/explain.h"

struct explaining {
    bool json;
    bool markdown;
    bool platforms;
};

static bool names_bug(const char *name)
{
    for (size_t i = 0; i < bug_count(); i++) {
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

static int explain_log(const struct explaining *e, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    struct symptom_log *log = mem_zalloc(out->mem, 1, sizeof(*log));
    int err = symptoms_read_log("-", &text, log, cmd_messages());
    if (err == 0) {
        (void)symptoms_explain(buf_slice(&text), log, e->json, out, cmd_messages());
    }
    return err;
}

/* Appends the rules, bugs and symptoms that have this name, if any. */
static void explain_failure(const struct explaining *e, const char *name, struct buf *out)
{
    struct rule_choice choice;
    rules_choose_all(&choice);
    bool has_rules = rules_choose(name, &choice);
    if (!has_rules && !names_bug(name)) {
        (void)symptoms_explain(slice_str(name), NULL, e->json, out, cmd_messages());
    } else if (e->json && has_rules) {
        rules_write_json(&choice, out);
    } else if (e->json) {
        write_bugs_json(name, out);
    } else {
        if (has_rules) {
            rules_write_text(&choice, out);
        }
        write_bugs_text(name, out);
        if (strpbrk(name, "/-") == NULL) { /* plain words may also be those of a message */
            (void)symptoms_explain(slice_str(name), NULL, false, out, cmd_messages());
        }
    }
}

static void explain_name(const struct explaining *e, const char *name, struct buf *out)
{
    struct buf more = {.mem = out->mem};
    topics_explain(name, e->json, out);
    explain_failure(e, name, &more);
    if (out->len > 0 && more.len > 0 && e->json) { /* joins the two objects */
        out->len -= strlen("}\n");
        more.ptr[0] = ',';
    } else if (out->len > 0 && more.len > 0) {
        buf_printf(out, "\n\"%s\" also matches:\n\n", name);
    }
    buf_add_slice(out, buf_slice(&more));
}

static void explain_all_rules(const struct explaining *e, struct buf *out)
{
    if (e->json) {
        struct rule_choice choice;
        rules_choose_all(&choice);
        rules_write_json(&choice, out);
    } else {
        (e->markdown ? rules_write_markdown : rules_write_list)(out);
    }
}

static int explain(const struct explaining *e, const char *name, struct buf *out)
{
    if (e->markdown && (name != NULL || e->json)) {
        cmd_say(stderr, "quorate: --markdown prints all rules; it takes no NAME and no --json\n");
        return EXIT_INVALID;
    }
    if (e->platforms) {
        return explain_platforms(e, name, out);
    }
    if (name == NULL) {
        explain_all_rules(e, out);
    } else if (strcmp(name, "-") != 0) {
        explain_name(e, name, out);
    } else if (explain_log(e, out) != 0) {
        return EXIT_INVALID;
    }
    if (out->len == 0) {
        cmd_say(
            stderr,
            "quorate: no rule, fingerprint, exemption, warning, precondition, etcd bug, "
            "campaign, verdict or finding is named \"%s\"; `quorate explain` lists the rules, and "
            "`quorate scenario list` the campaigns\n"
            "No shipped question has it as a symptom either; `quorate scenario list questions` "
            "lists them\n",
            name != NULL ? name : "");
        return EXIT_INVALID;
    }
    if (e->json) {
        cmd_json(out);
    } else {
        cmd_show(stdout, out);
    }
    return EXIT_PASS;
}

static void complete(struct candidates *c)
{
    candidates_of_rules_and_bugs(c);
    for (size_t i = 0; topics_name(i) != NULL; i++) {
        candidates_add(c, topics_name(i), NULL);
    }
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
             "preconditions (`needs`), or with the `campaign`, the `verdict` or the `finding`"},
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
    .summary = "explain a verdict, a campaign, a rule or an etcd message",
    .operands = "[NAME]",
    .complete = complete,
    .operands_max = SIZE_MAX,
    .text = "Prints a rule's guarantee, scope, verdict, preconditions and exemptions. NAME is\n"
            "a failure's fingerprint, or all or part of a rule ID. It can also be a warning,\n"
            "an exemption, a precondition, or the name or issue number of a known etcd bug.\n"
            "Without NAME, all rules are listed.\n\n"
            "For a verdict, it prints the meaning, the exit code and where to look next. For\n"
            "a campaign of `quorate scenario list`, it prints what that tests and needs, and\n"
            "the command that runs it. For a finding of a checkup, it prints the meaning.\n\n"
            "NAME can also be an etcd error message or log line, or - to read a log from\n"
            "standard input. The command then lists the errors of the log, and prints the\n"
            "shipped scenarios that cover the symptoms, with their advice.",
    .options = options,
    .exits = exits,
    .examples = "quorate explain stalled\nquorate explain hunt\n"
                "quorate explain \"database space exceeded\"\n"
                "quorate explain lease/early\nquorate explain late-call\nquorate explain watch/",
    .run = run};

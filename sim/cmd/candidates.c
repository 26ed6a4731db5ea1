#include "candidates.h"

#include <string.h>

#include "base/text.h"
#include "campaign/campaign.h"
#include "checkup/checkup.h"
#include "etcd_bugs/table.h"
#include "inputs/installed.h"
#include "journal/call.h"
#include "journal/known.h"
#include "rules/bug.h"
#include "rules/rule.h"
#include "scenario/abilities.h"
#include "shipped/shipped.h"

void candidates_add(struct candidates *c, const char *word, const char *text)
{
    if (!slice_starts_with(slice_str(word), c->typed)) {
        return;
    }
    buf_printf(&c->lines, "%s%s", word, text != NULL ? "\t" : "");
    for (; text != NULL && *text != '\0'; text++) {
        buf_add_u8(&c->lines, *text == '\n' ? ' ' : (uint8_t)*text);
    }
    buf_add_u8(&c->lines, '\n');
}

static void add_joined(struct candidates *c, struct slice first, const char *second)
{
    char *word =
        text_printf(c->lines.mem, "%.*s%s", (int)first.len, (const char *)first.ptr, second);
    candidates_add(c, word, NULL);
    mem_free(c->lines.mem, word);
}

void candidates_add_words(struct candidates *c, const char *words)
{
    for (struct slice rest = slice_str(words); rest.len > 0;) {
        add_joined(c, text_word(&rest), "");
    }
}

static void candidates_of_platforms(struct candidates *c)
{
    for (enum platform_kind p = 0; p < PLATFORM_KINDS; p++) {
        if (p != ON_SIM_STORE) {
            candidates_add(c, platform_names[p], NULL);
        }
        if (p != ON_BUILT_IN) {
            add_joined(c, slice_str(platform_names[p]), "=");
        }
    }
}

enum shipped_kind {
    SHIPPED_SCENARIOS = 1,
    SHIPPED_PATHS = 2,    /* "raft/", after which a scenario's name follows */
    SHIPPED_CAMPAIGNS = 4 /* "raft" */
};

/* Adds these kinds of entries of a shipped directory, each after `prefix`. */
static void add_shipped(struct candidates *c, const char *directory, const char *prefix,
                        unsigned kinds)
{
    struct directory_names list;
    struct buf path = {.mem = c->lines.mem};
    struct buf word = {.mem = path.mem};
    buf_printf(&path, "%s/%s", shipped_directory(), directory);
    const size_t directory_len = path.len;
    (void)shipped_list(buf_cstr(&path), path.mem, &list);
    for (size_t i = 0; i < list.names.count; i++) {
        const char *name = list.names.items[i];
        const size_t ending = campaign_yaml_ending(name);
        path.len = directory_len;
        buf_add_str(&path, name);
        buf_clear(&word);
        buf_printf(&word, "%s%.*s", prefix, (int)(strlen(name) - ending), name);
        const bool is_directory = ending == 0 && shipped_path_is_directory(buf_cstr(&path));
        if ((ending > 0 && (kinds & SHIPPED_SCENARIOS) != 0) ||
            (is_directory && (kinds & SHIPPED_CAMPAIGNS) != 0)) {
            candidates_add(c, buf_cstr(&word), NULL);
        }
        if (is_directory && (kinds & SHIPPED_PATHS) != 0) {
            add_joined(c, buf_slice(&word), "/");
        }
    }
}

static void add_shipped_names(struct candidates *c, unsigned kinds)
{
    const char *slash = strrchr(c->typed, '/');
    const size_t len = slash != NULL ? (size_t)(slash + 1 - c->typed) : 0;
    const char *directory = mem_strdup(c->lines.mem, c->typed, len);
    c->files = true;
    if (c->typed[0] == '.' || c->typed[0] == '/') {
        return;
    }
    add_shipped(c, directory, directory, kinds);
    /* Most scenarios also have a name without their directory. All would be too long a list. */
    for (size_t i = 0; slash == NULL && c->typed[0] != '\0' && installed_group(i) != NULL; i++) {
        add_shipped(c, installed_group(i), "", kinds & SHIPPED_SCENARIOS);
    }
}

void candidates_of_scenarios(struct candidates *c)
{
    add_shipped_names(c, SHIPPED_SCENARIOS | SHIPPED_PATHS);
}

void candidates_of_campaigns(struct candidates *c)
{
    add_shipped_names(c, SHIPPED_CAMPAIGNS);
}

static void candidates_of_scenarios_and_campaigns(struct candidates *c)
{
    add_shipped_names(c, SHIPPED_SCENARIOS | SHIPPED_PATHS | SHIPPED_CAMPAIGNS);
}

void candidates_of_methods(struct candidates *c)
{
    for (enum call_method method = 0; method < METHOD_COUNT; method++) {
        candidates_add(c, call_method_name(method), NULL);
    }
}

static void candidates_of_bugs(struct candidates *c)
{
    for (size_t i = 0; i < bug_count(); i++) {
        candidates_add(c, bug_at(i)->name, NULL);
    }
}

void candidates_of_rules_and_bugs(struct candidates *c)
{
    candidates_of_bugs(c);
    for (size_t i = 0; i < rule_count(); i++) {
        candidates_add(c, rule_at(i)->id, NULL);
    }
}

static void candidates_of_known_failures(struct candidates *c)
{
    candidates_add(c, KNOWN_ETCD_BUGS, NULL);
    candidates_of_rules_and_bugs(c);
    c->files = true;
}

static void candidates_of_questions(struct candidates *c)
{
    for (size_t i = 0; checkup_question_name(i) != NULL; i++) {
        candidates_add(c, checkup_question_name(i), NULL);
    }
}

static void candidates_of_files(struct candidates *c)
{
    c->files = true;
}

void candidates_of_placeholder(struct candidates *c, const char *placeholder)
{
    /* The first row that is a part of the placeholder applies. */
    static const struct {
        const char *part;
        void (*add)(struct candidates *c);
    } rows[] = {
        {"SCENARIO|DIR", candidates_of_scenarios_and_campaigns},
        {"SCENARIO", candidates_of_scenarios},
        {"PLATFORM", candidates_of_platforms},
        {"ENTRY", candidates_of_known_failures},
        {"BUG", candidates_of_bugs},
        {"QUESTION", candidates_of_questions},
        {"FILE", candidates_of_files},
        {"DIR", candidates_of_files},
        {"DB", candidates_of_files},
        {"ETCD", candidates_of_files},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (strstr(placeholder, rows[i].part) != NULL) {
            rows[i].add(c);
            return;
        }
    }
}

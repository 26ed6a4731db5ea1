#include "suite/suite_file.h"

#include <strings.h>

#include "base/text.h"
#include "scenario/check_script.h"
#include "scenario/encoding.h"
#include "scenario/given_secrets.h"
#include "scenario/holdings.h"
#include "scenario/inputs.h"
#include "scenario/pasted.h"
#include "scenario/runbook_effect.h"
#include "scenario/tree.h"

#define EXAMPLE      "tests: {failover: {scenarios: [failover.yaml], seeds: 1..50}}"
#define KEYS_MAX     128  /* of both commands together */
#define SETTINGS_MAX 1000 /* of one test */

/* The options of `campaign` and `runbook` that concern their output and exit code. */
static const char *const foreign_keys[] = {
    "shard",   "db",    "junit",    "annotate", "code-quality", "json",  "list",
    "verbose", "brief", "baseline", "resume",   "probes",       "rules", "blame"};

struct reading {
    struct suite_file *file;
    const struct tree *root;
    struct diagnostics *errors;
    struct mem *mem;
};

static const struct option *options_of(const struct reading *r, bool is_runbook)
{
    return is_runbook ? r->file->tables.runbook : r->file->tables.campaign;
}

static const struct option *find_option(const struct option *options, const char *key)
{
    for (const struct option *o = options; o->name != NULL; o++) {
        if (o->text != NULL && o->name[1] == '-' && strcmp(o->name + 2, key) == 0) {
            return o;
        }
    }
    return NULL;
}

static bool is_foreign(const char *key)
{
    return text_is_among(key, foreign_keys, sizeof(foreign_keys) / sizeof(foreign_keys[0]));
}

static bool is_key(const struct reading *r, const char *key, bool is_runbook)
{
    return strcmp(key, "scenarios") == 0 || strcmp(key, is_runbook ? "runbook" : "command") == 0 ||
           (find_option(options_of(r, is_runbook), key) != NULL && !is_foreign(key));
}

static const char *similar_key(const struct reading *r, const char *word)
{
    const char *keys[KEYS_MAX] = {"tests", "scenarios", "command", "runbook", "blame"};
    size_t count = 5;
    for (int is_runbook = 0; is_runbook <= 1; is_runbook++) {
        for (const struct option *o = options_of(r, is_runbook); o->name != NULL; o++) {
            if (count < KEYS_MAX && is_key(r, o->name + 2, is_runbook)) {
                keys[count++] = o->name + 2;
            }
        }
    }
    const char *key = diagnostic_suggest(word + strspn(word, "-"), keys, count);
    return key != NULL && strcmp(key, word) != 0 ? key : NULL;
}

static void refuse_key(struct reading *r, const struct tree *key)
{
    const char *word = key->text;
    if (strcmp(word, "blame") == 0) {
        diagnostic_add(r->errors, key->at,
                       "`blame` concerns the whole suite; move it to the top of the file");
    } else if (is_foreign(word) && find_option(r->file->tables.test, word) != NULL) {
        diagnostic_add(r->errors, key->at,
                       "`%s` concerns the whole suite; run `quorate test --%s` instead", word,
                       word);
    } else if (is_foreign(word)) {
        diagnostic_add(r->errors, key->at,
                       "`quorate test` has no `%s`; run `quorate campaign --%s` for that", word,
                       word);
    } else if (strcmp(word, "seed") == 0 || strcmp(word, "seeds") == 0) {
        diagnostic_add(r->errors, key->at,
                       "write `seeds: A..B` for scenarios, and `seed: N` for a runbook");
    } else if (is_key(r, word, true) || is_key(r, word, false)) {
        diagnostic_add(r->errors, key->at, "`%s` is only for a test %s `runbook`; remove it", word,
                       is_key(r, word, true) ? "with" : "without");
    } else if (similar_key(r, word) != NULL) {
        diagnostic_add(r->errors, key->at, "unknown key \"%s\"; did you mean `%s`?", word,
                       similar_key(r, word));
    } else {
        diagnostic_add(r->errors, key->at,
                       "unknown key \"%s\"; tests stand below `tests`, and `quorate test --help` "
                       "lists their keys",
                       word);
    }
}

/* Values ----------------------------------------------------------------------------------------*/

static bool takes_pairs(const struct option *o)
{
    return o->input != NULL && o->input->is_pair;
}

static bool takes_several(const struct option *o)
{
    return (o->list || o->repeats) && strcmp(o->name, "--on") != 0;
}

void suite_file_write_form(const struct option *option, struct buf *out)
{
    buf_printf(out, "`%s: ", option->name + 2);
    if (option->value == NULL) {
        buf_add_str(out, "true`");
    } else if (takes_pairs(option)) {
        const char *equals = strchr(option->value, '=');
        const char *name = option->input == run_input_named("--holds") ? "KIND" : "NAME";
        buf_printf(out, "{%s: %s}`", name, equals + strspn(equals, "=]"));
    } else {
        buf_printf(out, takes_several(option) ? "[%s]`" : "%s`", option->value);
    }
}

static void refuse_value(struct reading *r, const struct option *o, const struct tree *t)
{
    struct buf form = {.mem = r->mem};
    suite_file_write_form(o, &form);
    diagnostic_add(r->errors, t->at, "`%s` cannot have %s here; write %s", o->name + 2,
                   t->kind == TREE_SCALAR ? "this text" : tree_kind_name(t), buf_cstr(&form));
    buf_fini(&form);
}

static void add_setting(struct reading *r, struct suite_entry *e, struct suite_setting setting)
{
    if (e->settings.count == SETTINGS_MAX) {
        diagnostic_add(r->errors, e->at, "this test has more than %d values", SETTINGS_MAX);
    } else {
        *ARRAY_PUSH(r->mem, e->settings) = setting;
    }
}

/* `true` and `yes` are also programs, so such a canary would run and test nothing. */
static bool looks_like_switch(const char *text)
{
    static const char *const words[] = {"true", "false", "yes", "no", "y", "n", "on", "off"};
    const struct slice word = text_trim(slice_str(text));
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (word.len == strlen(words[i]) &&
            strncasecmp((const char *)word.ptr, words[i], word.len) == 0) {
            return true;
        }
    }
    return false;
}

static void add_value(struct reading *r, struct suite_entry *e, struct suite_setting setting,
                      const struct tree *t)
{
    struct buf pair = {.mem = r->mem};
    if (t->kind != TREE_SCALAR) {
        refuse_value(r, setting.option, t);
        return;
    }
    if (setting.option->input == run_input_named("--canary") && looks_like_switch(t->text)) {
        diagnostic_add(r->errors, t->at,
                       "`canary` is not a switch; write `canary: \":8080/users\"` or `canary: "
                       "COMMAND`, or `null` for none");
        return;
    }
    setting.at = t->at;
    setting.value = t->text;
    if (setting.name != NULL) {
        buf_printf(&pair, "%s=%s", setting.name, t->text);
        setting.value = buf_cstr(&pair);
    }
    add_setting(r, e, setting);
}

/* `holds` has the form of the scenario's key: a kind may have a list, and a prefix a count or a
 * role. A name of `effect` may have a list too. */
static void add_pair(struct reading *r, struct suite_entry *e, struct suite_setting setting,
                     const struct tree *t)
{
    const bool nests = setting.option->input == run_input_named("--holds");
    const bool is_effect = setting.option->input == run_input_named("--effect");
    if (is_effect && t->kind == TREE_NULL) {
        diagnostic_add(r->errors, t->at, "%s", runbook_effect_lacks_value(setting.name, r->mem));
        return;
    }
    const char *joined = is_effect ? runbook_effect_value(t, r->mem) : NULL;
    t = joined != NULL ? tree_text(r->mem, t->at, joined) : t;
    const bool is_list = nests && t->kind == TREE_LIST && t->count > 0;
    for (size_t i = 0; i < (is_list ? t->count : 1); i++) {
        const struct tree *item = is_list ? t->items[i] : t;
        if (nests && item->kind == TREE_SCALAR && strchr(item->text, ',') != NULL) {
            diagnostic_add(r->errors, item->at, HOLDING_LIST_ADVICE);
            continue;
        }
        if (!nests || item->kind != TREE_MAP || item->count == 0) {
            add_value(r, e, setting, item);
            continue;
        }
        for (size_t k = 0; k < item->count; k++) {
            struct suite_setting counted = setting;
            const struct tree *count = item->items[k];
            if (count->kind == TREE_SCALAR && strcmp(count->text, "leader") == 0) {
                counted.name = text_printf(r->mem, "%s" HOLDING_BY_LEADER, setting.name);
                add_value(r, e, counted, item->keys[k]);
            } else {
                counted.name = text_printf(r->mem, "%s=%s", setting.name, item->keys[k]->text);
                add_value(r, e, counted, count);
            }
        }
    }
}

static void read_switch(struct reading *r, struct suite_entry *e, struct suite_setting setting,
                        const struct tree *t)
{
    if (strcasecmp(t->text, "true") == 0) {
        add_setting(r, e, setting);
    } else if (strcasecmp(t->text, "false") != 0) {
        refuse_value(r, setting.option, t);
    }
}

/* The names of a test are added to those of the default. Either map may be NULL. */
static void read_pairs(struct reading *r, struct suite_entry *e, const struct option *o,
                       const struct tree *defaults, const struct tree *own)
{
    for (size_t i = 0; defaults != NULL && i < defaults->count; i++) {
        const char *name = defaults->keys[i]->text;
        if (tree_get(own, name) == NULL) {
            add_pair(r, e, (struct suite_setting){.option = o, .name = name, .is_default = true},
                     defaults->items[i]);
        }
    }
    for (size_t i = 0; own != NULL && i < own->count; i++) {
        const char *name = own->keys[i]->text;
        if (own->items[i]->kind != TREE_NULL || tree_get(defaults, name) == NULL) {
            add_pair(r, e, (struct suite_setting){.option = o, .name = name}, own->items[i]);
        }
    }
}

/* Returns the test's own value, or else the default; NULL: there is none, or `null` has removed it.
 */
static const struct tree *value_of(const struct reading *r, const struct tree *test,
                                   const char *key)
{
    const struct tree *own = tree_get(test, key);
    const struct tree *common = tree_get(r->root, key);
    if (own == NULL) {
        return common;
    }
    return own->kind == TREE_NULL && own->len > 0 ? NULL : own;
}

/* With pods, an image is that of etcd's container. */
static bool has_service(const struct reading *r, const struct tree *test)
{
    const bool has_pods = value_of(r, test, "manifest") != NULL ||
                          value_of(r, test, "render") != NULL ||
                          value_of(r, test, "start-command") != NULL;
    return value_of(r, test, "app") != NULL || (value_of(r, test, "image") != NULL && !has_pods);
}

static void read_option(struct reading *r, struct suite_entry *e, const struct tree *test,
                        const struct option *o)
{
    const char *key = o->name + 2;
    const struct tree *t = value_of(r, test, key);
    const struct tree *common = tree_get(r->root, key);
    if (t == NULL) {
        return;
    }
    const bool is_of_service =
        o->input == run_input_named("--holds") || o->input == run_input_named("--canary");
    if (is_of_service && tree_get(test, key) == NULL && !has_service(r, test)) {
        return;
    }
    if (o->input == run_input_named("--effect") && tree_get(test, key) == NULL && !e->is_runbook) {
        return;
    }
    const struct suite_setting setting = {
        .option = o, .at = t->at, .is_default = tree_get(test, key) == NULL};
    const bool is_empty = (t->kind == TREE_MAP || t->kind == TREE_LIST) && t->count == 0;
    if (o->value == NULL) {
        read_switch(r, e, setting, t);
    } else if (is_empty && o->input == run_input_named("--effect")) {
        diagnostic_add(r->errors, t->at,
                       "an empty `effect` would check nothing; write `effect: {NAME: VALUE}`, or "
                       "`effect: none` if nothing may change");
    } else if (t->kind == TREE_MAP && takes_pairs(o)) {
        read_pairs(r, e, o, common != NULL && common->kind == TREE_MAP ? common : NULL,
                   tree_get(test, key));
    } else if (t->kind == TREE_LIST && takes_several(o)) {
        for (size_t i = 0; i < t->count; i++) {
            add_value(r, e, setting, t->items[i]);
        }
    } else {
        add_value(r, e, setting, t);
    }
}

static void read_scenarios(struct reading *r, struct suite_entry *e, const struct tree *t)
{
    const size_t count = t->kind == TREE_LIST ? t->count : 1;
    if (count == 0 || count > SETTINGS_MAX) {
        diagnostic_add(r->errors, t->at, "`scenarios` needs 1 to %d files or directories",
                       SETTINGS_MAX);
        return;
    }
    if (count > 1 && e->is_runbook) {
        diagnostic_add(r->errors, t->at,
                       "a runbook has at most one scenario; write a test for each");
    }
    for (size_t i = 0; i < count; i++) {
        const struct tree *item = t->kind == TREE_LIST ? t->items[i] : t;
        if (item->kind != TREE_SCALAR || item->len == 0) {
            diagnostic_add(
                r->errors, item->at,
                "write files, directories or shipped names, as in `scenarios: [failover.yaml]`");
        }
        *ARRAY_PUSH(r->mem, e->scenarios) = (struct suite_path){item->text, item->at};
    }
}

static void read_command(struct reading *r, struct suite_entry *e, const char *key,
                         const struct tree *t)
{
    const struct slice line = text_trim(slice_str(t->text));
    bool is_valid = t->kind == TREE_LIST && t->count > 0;
    e->command_at = t->at;
    if (t->kind == TREE_SCALAR && line.len > 0) {
        e->command = check_script_arguments(line, r->mem);
        if (check_script_ends_in_tee(line)) {
            diagnostic_add(
                r->errors, t->at,
                CHECK_SCRIPT_TEE_ERROR ", or write `%s: [bash, -eo, pipefail, -c, LINE]`", key);
        }
        return;
    }
    const char **words = mem_zalloc(r->mem, t->count + 1, sizeof(*words));
    for (size_t i = 0; i < t->count; i++) {
        is_valid = is_valid && t->items[i]->kind == TREE_SCALAR;
        words[i] = t->items[i]->text;
    }
    e->command = words;
    if (!is_valid) {
        diagnostic_add(r->errors, t->at,
                       "write a command line or a list of its words, as in `%s: ./script.sh n3`",
                       key);
    }
}

/* Tests -----------------------------------------------------------------------------------------*/

static void read_options(struct reading *r, struct suite_entry *e, const struct tree *test)
{
    const struct option *options = options_of(r, e->is_runbook);
    const struct option *platform = find_option(options, "on");
    for (size_t i = 0; i < test->count; i++) {
        if (!is_key(r, test->keys[i]->text, e->is_runbook)) {
            refuse_key(r, test->keys[i]);
        }
    }
    read_option(r, e, test, platform);
    for (const struct option *o = options; o->name != NULL; o++) {
        if (o != platform && is_key(r, o->name + 2, e->is_runbook)) {
            read_option(r, e, test, o);
        }
    }
}

static void read_test(struct reading *r, const struct tree *name, const struct tree *test)
{
    struct suite_entry *e = ARRAY_PUSH(r->mem, r->file->entries);
    const struct tree *runbook = tree_get(test, "runbook");
    const struct tree *scenarios =
        runbook != NULL ? tree_get(test, "scenarios") : value_of(r, test, "scenarios");
    const struct tree *command = runbook != NULL ? runbook : value_of(r, test, "command");
    *e = (struct suite_entry){.name = name->text, .at = name->at, .is_runbook = runbook != NULL};
    if (name->len > SUITE_NAME_MAX || strspn(e->name, SUITE_NAME_START) == 0 ||
        strspn(e->name, SUITE_NAME_REST) < name->len) {
        diagnostic_add(r->errors, e->at,
                       "name a test with at most %d letters, digits, `_`, and after the first of "
                       "these `-` and `.`",
                       SUITE_NAME_MAX);
    }
    if (test->kind != TREE_MAP || (scenarios == NULL && runbook == NULL)) {
        diagnostic_add(r->errors, e->at,
                       "this test runs nothing; write {scenarios: [%s]} or {runbook: COMMAND}",
                       command != NULL ? "controlled" : "FILE");
    }
    if (test->kind != TREE_MAP) {
        return;
    }
    read_options(r, e, test);
    if (scenarios != NULL) {
        read_scenarios(r, e, scenarios);
    }
    if (command != NULL) {
        read_command(r, e, e->is_runbook ? "runbook" : "command", command);
    }
}

/* A default that no test takes would be ignored silently. */
static void check_default(struct reading *r, const struct tree *key)
{
    const struct suite_file *file = r->file;
    bool is_taken =
        file->entries.count == 0 && (is_key(r, key->text, true) || is_key(r, key->text, false));
    for (size_t i = 0; i < file->entries.count && !is_taken; i++) {
        const bool is_runbook = file->entries.items[i].is_runbook;
        is_taken = is_key(r, key->text, is_runbook) &&
                   !(is_runbook && strcmp(key->text, "scenarios") == 0);
    }
    if (strcmp(key->text, "runbook") == 0 || (!is_taken && strcmp(key->text, "scenarios") == 0)) {
        diagnostic_add(r->errors, key->at, "move `%s` into a test below `tests`", key->text);
    } else if (!is_taken) {
        refuse_key(r, key);
    }
}

static void read_blame(struct reading *r, const struct tree *t)
{
    if (t->kind != TREE_SCALAR || !cause_budget_parse(t->text, &r->file->blame)) {
        diagnostic_add(r->errors, t->at, "`blame` must be on, off, or a CPU time such as 30s");
    }
}

static void read_root(struct reading *r)
{
    const struct tree *root = r->root;
    const struct tree *tests = tree_get(root, "tests");
    if (tests == NULL || tests->kind != TREE_MAP || tests->count == 0) {
        diagnostic_add(r->errors, tests != NULL ? tests->at : root->at,
                       "the file needs named tests, as in `" EXAMPLE "`");
    } else if (tests->count > SUITE_TESTS_MAX) {
        diagnostic_add(r->errors, tests->at,
                       "more than %d tests; let one test list several scenarios", SUITE_TESTS_MAX);
    } else {
        for (size_t i = 0; i < tests->count; i++) {
            read_test(r, tests->keys[i], tests->items[i]);
        }
    }
    for (size_t i = 0; i < root->count && root->kind == TREE_MAP; i++) {
        if (strcmp(root->keys[i]->text, "blame") == 0) {
            read_blame(r, root->items[i]);
        } else if (strcmp(root->keys[i]->text, "tests") != 0) {
            check_default(r, root->keys[i]);
        }
    }
}

int suite_file_parse(struct suite_file *file, struct buf *errors)
{
    struct diagnostics found = {.mem = errors->mem, .if_empty = "write `" EXAMPLE "`"};
    struct reading r = {.file = file, .errors = &found, .mem = errors->mem};
    struct buf text = {.mem = r.mem};
    struct buf why = {.mem = r.mem};
    struct text_place place;
    if (file->text.len > SCENARIO_BYTES_MAX) {
        diagnostic_add(&found, (struct position){1, 1}, "longer than 1 MiB");
    } else if (text_decode(file->text, &text, &place, &why) != 0) {
        diagnostic_add(&found, (struct position){place.line, place.column}, "%s", buf_cstr(&why));
    } else if (!pasted_report_invisible(buf_slice(&text), &found)) {
        r.root = tree_read(buf_slice(&text), &found, r.mem);
    }
    if (r.root != NULL) {
        given_secrets_in_tree(r.root, r.mem);
        read_root(&r);
    }
    diagnostic_print(&found, file->path, errors);
    for (size_t i = 0; i < found.kept; i++) {
        *ARRAY_PUSH(r.mem, file->errors) =
            (struct suite_error){found.items[i].text, found.items[i].at};
    }
    return found.count == 0 ? 0 : ERR_INVALID;
}

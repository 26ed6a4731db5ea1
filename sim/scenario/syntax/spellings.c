#include "spellings.h"

#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "server/flags.h"

/* docs/reference/scenarios.md lists all of these. */
static const struct {
    const char *map;
    const char *words;
    const char *key;
} synonyms[] = {
    {"scenario", " name ", "scenario"},
    {"scenario", " description ", "about"},
    {"scenario", " nodes servers ", "members"},
    {"scenario", " regions zones ", "sites"},
    {"scenario", " rtt ", "round-trip"},
    {"scenario", " workload clients ", "load"},
    {"scenario", " applications ", "apps"},
    {"scenario", " steps faults events ", "timeline"},
    {"scenario", " duration ", "until"},
    {"scenario", " expectations ", "expect"},
    {"application", " replicas count ", "instances"},
    {"load", " value-size ", "values"},
    {"load", " retry ", "retries"},
    {"load", " endpoint ", "endpoints"},
    {"load", " at start ", "from"},
    {"load", " stop ", "until"},
    {"load", " duration ", "for"},
    {"mix", " read reads ", "get"},
    {"mix", " write writes ", "put"},
    {"mix", " del ", "delete"},
    {"step", " name label ", "as"},
    {"step", " duration ", "for"},
    {"step", " etcdctl quoratectl ", "ctl"},
    {"step", " endpoint endpoints ", "via"},
    {"step", " kill ", "crash"},
    {"step", " freeze ", "pause"},
    {"step", " power-loss ", "power-off"},
    {"step", " move-leader ", "transfer"},
    {"step", " latency ", "delay"},
    {"step", " bandwidth ", "rate"},
    {"step", " packet-loss ", "loss"},
    {"disk", " latency delay ", "slow"},
    {"disk", " corrupt ", "rot"},
    {"disk", " ignore-fsync ", "lie"},
    {"clock", " skew ", "offset"},
    {"disk", " members ", "member"},
    {"clock", " members ", "member"},
    {"cpu", " members ", "member"},
    {"start", " members ", "member"},
    {"restart", " members ", "member"},
    {"members", " members ", "member"},
    {"expectation", " availability ", "served"},
    {"expectation", " db-size ", "database-bytes"},
    {"expectation", " lost-writes ", "lost"},
    {"expectation", " reads ", "linearizable-reads"},
};

/* The actions whose value can be a map. Its `options` may also stand beside the action, and the
 * keys of STEP_KEYS also inside of it. */
static const struct action_map {
    const char *action;
    const char *map;
    const char *options;
} action_maps[] = {
    {"restart", "restart", " by down flags program "},
    {"rolling-restart", "restart", " by down flags program pause "},
    {"start", "start", " dir data address peer flags program "},
    {"crash", "crash", " call probe sync file "},
    {"clock", "clock", " offset skew drift jump forward "},
    {"cpu", "cpu", " slow "},
    {"disk", "disk",
     " slow delay rate stall short-reads flip stale misdirect rot lie tear drop trash names full "
     "copy-on-write fail clone wipe ignore-fsync "},
    {"partition", "partition", " "},
    {"stop", "members", " "},
    {"pause", "members", " "},
    {"power-off", "members", " "},
};
#define STEP_KEYS " at after when as for duration expect keep "

/* Steps that stand for a command with a member as its last word. */
static const struct {
    const char *key;
    const char *command;
} member_commands[] = {{"remove-member", "member remove"},
                       {"promote", "member promote"},
                       {"defrag", "defrag --endpoints"}};

#define SHORT_STEPS   " isolate disconnect wipe remove-member promote defrag wait sleep "
#define PERCENTILES   " p50 p99 "
#define INTERVAL_ENDS " from after to until before "
#define MUST_WORDS    " ok succeed available "
#define CANNOT_WORDS  " fail fails unavailable "

/* Expectations that every run checks, with the value that says so. */
static const struct {
    const char *key;
    const char *value;
    bool needs_audit;
} restated_checks[] = {{"verdict", "pass", false},
                       {"violations", "0", false},
                       {"linearizable", "true", false},
                       {"consistent", "true", true}};

struct tree *usual_keys(struct parser *p, const struct tree *t, const char *map)
{
    if (t->kind != TREE_MAP) {
        return tree_shared(t);
    }
    struct tree *out = tree_copy_map(t, p->mem);
    for (size_t row = 0; row < COUNT(synonyms); row++) {
        for (size_t i = 0; i < out->count && strcmp(synonyms[row].map, map) == 0;) {
            const bool is_other = is_among_words(out->keys[i]->text, synonyms[row].words);
            if (!is_other || map_rename_at(p, out, i, synonyms[row].key)) {
                i++;
            }
        }
    }
    return out;
}

/* The top of a file, members and expectations ---------------------------------------------------*/

static bool is_loose_flag(const char *key, const struct key_rule *rules, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rules[i].name, key) == 0) {
            return false;
        }
    }
    for (size_t i = 0; server_flag_name(i) != NULL; i++) {
        if (strcmp(server_flag_name(i), key) == 0) {
            return true;
        }
    }
    return false;
}

void usual_flags(struct parser *p, struct tree *t, const struct key_rule *rules, size_t count)
{
    for (size_t i = 0; t->kind == TREE_MAP && i < t->count;) {
        const struct tree *given = tree_get(t, "flags");
        if (t->items[i]->kind != TREE_SCALAR || (given != NULL && given->kind != TREE_MAP) ||
            !is_loose_flag(t->keys[i]->text, rules, count)) {
            i++;
            continue;
        }
        struct tree *flags =
            given != NULL ? tree_copy_map(given, p->mem) : tree_empty(p, TREE_MAP, t->keys[i]->at);
        map_move_at(p, t, i, flags);
        map_set(p, t, "flags", flags);
    }
}

struct tree *usual_scenario(struct parser *p, const struct tree *t)
{
    struct tree *root = usual_keys(p, t, "scenario");
    const struct tree *expect = tree_get(root, "expect");
    if (expect != NULL && expect->kind == TREE_MAP) {
        struct tree *list = tree_empty(p, TREE_LIST, expect->at);
        tree_append(p, list, NULL, expect);
        map_set(p, root, "expect", list);
    }
    return root;
}

/* `{from: 5s, to: 9s}` is `during: 5s .. 9s`. */
static void join_interval(struct parser *p, struct tree *e)
{
    map_rename(p, e, "after", "from");
    map_rename(p, e, "until", "to");
    map_rename(p, e, "before", "to");
    const struct tree *from = map_take(e, "from");
    const struct tree *to = map_take(e, "to");
    const char *text = text_printf(p->mem, "%s .. %s", from != NULL ? from->text : "0s",
                                   to != NULL ? to->text : "end");
    map_set(p, e, "during", tree_text(p->mem, e->at, text));
}

/* `errors: "< 5%"` is `served: "> 95%"`. A number of requests other than 0 is no share. */
static void invert_failures(struct parser *p, struct tree *e, const char *key)
{
    static const char *const forms[][2] = {{"<=", ">="}, {"<", ">"}, {">=", "<="}, {">", "<"}};
    const struct tree *t = tree_get(e, key);
    if (t == NULL || t->kind != TREE_SCALAR || tree_get(e, "served") != NULL) {
        return;
    }
    const char *served = is_among_words(t->text, " 0 0% ") ? "100%" : NULL;
    for (size_t i = 0; i < COUNT(forms) && served == NULL && text_ends_with(t->text, "%"); i++) {
        const char *number = t->text + strspn(t->text, "<=> ");
        uint64_t hundredths = 0;
        if (slice_starts_with(slice_str(t->text), forms[i][0]) &&
            fixed_point_read(number, strlen(number) - 1, 2, &hundredths) && hundredths <= 10000) {
            const unsigned rest = (unsigned)(10000 - hundredths);
            served = text_printf(p->mem, "%s %u.%02u%%", forms[i][1], rest / 100, rest % 100);
        }
    }
    if (served != NULL) {
        map_set(p, e, key, tree_text(p->mem, t->at, served));
        map_rename(p, e, key, "served");
    }
}

static void usual_demands(struct parser *p, struct tree *e)
{
    for (size_t i = 0; i < e->count; i++) {
        const struct tree *t = e->items[i];
        if (!is_among_words(e->keys[i]->text,
                            " writes linearizable-reads serializable-reads member-changes ")) {
            continue;
        }
        if (is_among_words(t->text, MUST_WORDS)) {
            map_set(p, e, e->keys[i]->text, tree_text(p->mem, t->at, "must"));
        } else if (is_among_words(t->text, CANNOT_WORDS)) {
            map_set(p, e, e->keys[i]->text, tree_text(p->mem, t->at, "cannot"));
        }
    }
}

bool take_restated_checks(struct parser *p, struct tree *e)
{
    const struct tree *at = e->kind == TREE_MAP ? tree_get(e, "at") : NULL;
    const size_t before = e->count;
    for (size_t i = 0; i < COUNT(restated_checks) && at != NULL && strcmp(at->text, "end") == 0;
         i++) {
        const struct tree *t = map_take(e, restated_checks[i].key);
        if (t != NULL && strcmp(t->text, restated_checks[i].value) != 0) {
            diagnostic_add(p->m, t->at, "a run passes only with %s: %s", restated_checks[i].key,
                           restated_checks[i].value);
        } else if (t != NULL && restated_checks[i].needs_audit &&
                   (p->s->audit == AUDIT_NONE || !p->s->settle)) {
            diagnostic_add(p->m, t->at, "`audit: none` and `settle: none` turn this check off");
        }
    }
    return e->count < before;
}

struct tree *usual_expectation(struct parser *p, const struct tree *t)
{
    struct tree *e = usual_keys(p, t, "expectation");
    if (e->kind != TREE_MAP || e->count == 0) {
        return e;
    }
    if (p->s->app_count == 0) {
        map_rename(p, e, "leader-changes", "elections");
    }
    if (map_has_any(e, PERCENTILES) && tree_get(e, "latency") == NULL) {
        struct tree *latency = tree_empty(p, TREE_MAP, e->at);
        map_move(p, e, PERCENTILES, latency);
        map_set(p, e, "latency", latency);
    }
    invert_failures(p, e, "errors");
    invert_failures(p, e, "failed");
    usual_demands(p, e);
    if (map_has_any(e, INTERVAL_ENDS) && !map_has_any(e, " at during ")) {
        join_interval(p, e);
    }
    if (!map_has_any(e, " at during ")) {
        map_set(p, e, "at", tree_text(p->mem, e->at, "end"));
    }
    return e;
}

/* Steps -----------------------------------------------------------------------------------------*/

static void replace(struct parser *p, struct tree *step, const char *old, const char *key,
                    const struct tree *value)
{
    map_set(p, step, old, value);
    map_rename(p, step, old, key);
}

static const struct tree *command_of(struct parser *p, const char *command,
                                     const struct tree *member)
{
    struct tree *words = tree_empty(p, TREE_LIST, member->at);
    for (struct slice rest = slice_str(command); rest.len > 0;) {
        const char *word = text_copy_slice(p->mem, text_word(&rest));
        tree_append(p, words, NULL, tree_text(p->mem, member->at, word));
    }
    /* Without the sign, a name such as db1 would be a hexadecimal ID. */
    if (member_spec_find(p->s, member->text) >= 0) {
        member = tree_text(p->mem, member->at, text_printf(p->mem, "$%s", member->text));
    }
    tree_append(p, words, NULL, member);
    return words;
}

static void write_out_short_step(struct parser *p, struct tree *step)
{
    static const char *const isolations[] = {"isolate", "disconnect"};
    for (size_t i = 0; i < COUNT(isolations); i++) {
        const struct tree *who = tree_get(step, isolations[i]);
        if (who != NULL) {
            replace(p, step, isolations[i], "partition", map_of(p, "isolate", who));
        }
    }
    if (tree_get(step, "wipe") != NULL && tree_get(step, "disk") == NULL) {
        struct tree *disk = map_of(p, "member", tree_get(step, "wipe"));
        map_set(p, disk, "wipe", tree_text(p->mem, disk->at, "true"));
        replace(p, step, "wipe", "disk", disk);
    }
    for (size_t i = 0; i < COUNT(member_commands); i++) {
        const struct tree *who = tree_get(step, member_commands[i].key);
        if (who != NULL && who->kind == TREE_SCALAR) {
            replace(p, step, member_commands[i].key, "ctl",
                    command_of(p, member_commands[i].command, who));
        }
    }
    /* Beside an action, the wait could be meant before it or after it. */
    if (step->count == 1 || (step->count == 2 && tree_get(step, "as") != NULL)) {
        map_rename(p, step, "wait", "after");
        map_rename(p, step, "sleep", "after");
    }
}

static void arrange_action(struct parser *p, struct tree *step, const struct action_map *row)
{
    const struct tree *value = tree_get(step, row->action);
    const bool is_restart = strcmp(row->map, "restart") == 0;
    const bool only_stops = is_among_words(row->action, " stop crash pause power-off ");
    if (strcmp(row->action, "rolling-restart") == 0 && strcmp(value->text, "true") == 0 &&
        member_spec_find(p->s, "true") < 0) {
        value = tree_text(p->mem, value->at, "all");
        map_set(p, step, row->action, value);
    }
    if (only_stops) {
        map_rename(p, step, "down", "for");
    }
    if (value->kind != TREE_MAP && !map_has_any(step, row->options) &&
        !(is_restart && tree_get(step, "for") != NULL)) {
        return;
    }
    struct tree *map =
        value->kind == TREE_MAP ? tree_copy_map(value, p->mem) : map_of(p, "member", value);
    map_move(p, map, STEP_KEYS, step);
    map_rename(p, step, "duration", "for");
    if (is_restart) {
        map_rename(p, step, "for", "down");
    }
    map_move(p, step, row->options, map);
    map = usual_keys(p, map, row->map);
    const bool is_plain = only_stops && map->count == 1 && map_has_any(map, " member members ");
    map_set(p, step, row->action, is_plain ? map->items[0] : map);
}

/* `until` of a step that fires at a known time is the end of its fault. */
static void end_at_until(struct parser *p, struct tree *step)
{
    const struct tree *until = tree_get(step, "until");
    const struct tree *at = tree_get(step, "at");
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    if (until == NULL || at == NULL || map_has_any(step, " every when ") ||
        duration_parse(slice_str(at->text), &from_ns) != 0 || from_ns < 0) {
        return;
    }
    if (!value_duration(p, until, "`until`", &to_ns)) {
        (void)map_take(step, "until");
    } else if (to_ns <= from_ns) {
        diagnostic_add(p->m, until->at, "this step ends before it begins");
        (void)map_take(step, "until");
    } else {
        char length[32];
        duration_format(length, sizeof(length), to_ns - from_ns);
        replace(p, step, "until", "for", tree_text(p->mem, until->at, length));
    }
}

struct tree *usual_step(struct parser *p, const struct tree *t)
{
    struct tree *step = usual_keys(p, t, "step");
    if (step->kind != TREE_MAP) {
        return step;
    }
    if (map_has_any(step, SHORT_STEPS)) {
        write_out_short_step(p, step);
    }
    end_at_until(p, step);
    for (size_t i = 0; i < COUNT(action_maps); i++) {
        if (tree_get(step, action_maps[i].action) != NULL) {
            arrange_action(p, step, &action_maps[i]);
        }
    }
    return step;
}

/* For the schema --------------------------------------------------------------------------------*/

const char *synonyms_of(const char *map, const char *key)
{
    for (size_t i = 0; i < COUNT(synonyms); i++) {
        if (strcmp(synonyms[i].map, map) == 0 && strcmp(synonyms[i].key, key) == 0) {
            return synonyms[i].words;
        }
    }
    return NULL;
}

void further_keys_of(const char *map, struct buf *out)
{
    const bool is_step = strcmp(map, "step") == 0;
    bool is_action = false;
    for (size_t i = 0; i < COUNT(action_maps); i++) {
        buf_add_str(out, is_step ? action_maps[i].options + 1 : "");
        is_action = is_action || strcmp(map, action_maps[i].map) == 0;
    }
    if (is_step) {
        buf_printf(out, "%stimes count until ", &SHORT_STEPS[1]);
    } else if (is_action) {
        buf_add_str(out, &STEP_KEYS[1]);
    } else if (strcmp(map, "flags") == 0) {
        buf_add_str(out, "--.+ .+_.+ ");
    } else if (strcmp(map, "expectation") == 0) {
        buf_printf(out, "%s%serrors failed ", &PERCENTILES[1], &INTERVAL_ENDS[1]);
        for (size_t i = 0; i < COUNT(restated_checks); i++) {
            buf_printf(out, "%s ", restated_checks[i].key);
        }
    }
    for (size_t i = 0; is_among_words(map, " scenario member ") && server_flag_name(i) != NULL;
         i++) {
        buf_printf(out, "%s ", server_flag_name(i));
    }
}
